//! Refuses a change that would create a group by mistake. An empty group's rule applies to nobody, and a user
//! who is moved into it loses the rules of the group that was meant.
//!
//! A rule or a scope must name a group that exists. Putting users into a group may create it, unless the name
//! looks like a typing error, or a user would leave a group that is in use for it.

use std::sync::Arc;

use watchword_api::quoted;
use watchword_core::command::{AddSource, ChangeUser, EditSource};
use watchword_core::{Command, State};

use crate::{AdminError, Result};

/// Checks the names of groups in `command`.
pub fn check_group_names(state: &State, command: &Command) -> Result<()> {
    match command {
        Command::Change(change) => check_group_names(state, &change.command),
        Command::IfUnchanged(guarded) => check_group_names(state, &guarded.command),
        Command::AddUser(user) => check_spelling(state, user.profile.groups.iter()),
        Command::ChangeUser(edit) => check_move(state, edit),
        Command::AddSource(AddSource(put)) | Command::EditSource(EditSource(put)) => {
            check_spelling(state, put.source.group_names())
        }
        _ => match command.groups_referred_to().into_iter().find(|name| is_new(state, name)) {
            Some(name) => Err(AdminError::invalid(group_not_found(state, name))),
            None => Ok(()),
        },
    }
}

/// `apply` refuses a blank name.
fn is_new(state: &State, name: &str) -> bool {
    !name.trim().is_empty() && state.group_by_name(name).is_none()
}

fn check_spelling<'a>(state: &State, names: impl Iterator<Item = &'a Arc<str>>) -> Result<()> {
    for name in names.filter(|name| is_new(state, name)) {
        if let Some((_, meant)) = state.groups().find(|(_, group)| is_typo(name, &group.name)) {
            return Err(not_found(name, &format!("did you mean {:?}?", meant.name)));
        }
    }
    Ok(())
}

fn check_move(state: &State, edit: &ChangeUser) -> Result<()> {
    let (Some(groups), Some(user)) = (&edit.change.groups, state.user(edit.user)) else {
        return Ok(());
    };
    check_spelling(state, groups.iter())?;
    let Some(new) = groups.iter().find(|name| is_new(state, name)) else { return Ok(()) };
    let mut left = user.profile.groups.iter().filter(|name| !groups.contains(name));
    match left.find(|name| !state.uses_of_group(name).is_empty()) {
        Some(left) => Err(not_found(new, &format!("the user would leave {left:?} for it."))),
        None => Ok(()),
    }
}

fn not_found(name: &str, doubt: &str) -> AdminError {
    let reason = format!(
        "group {name:?} not found; {doubt} To create it, run: watchword group add {}",
        quoted(name)
    );
    AdminError::field("groups", reason)
}

/// Names such as `team-1` and `team-2`, `wiki-ro` and `wiki-rw`, or `hr` and `pr` differ on purpose.
fn is_typo(typed: &str, group: &str) -> bool {
    let words = |name: &str| -> Vec<String> {
        name.split(|it: char| !it.is_alphanumeric())
            .filter(|it| !it.is_empty())
            .map(str::to_lowercase)
            .collect()
    };
    let typed = words(typed);
    let group = words(group);
    if typed.concat() == group.concat() {
        return true;
    }
    let mut differing = typed.iter().zip(&group).filter(|(one, other)| one != other);
    let (Some((one, other)), None) = (differing.next(), differing.next()) else { return false };
    let digits = |word: &str| word.chars().filter(char::is_ascii_digit).collect::<String>();
    let is_swap = || strsim::hamming(one, other) == Ok(2);
    typed.len() == group.len()
        && digits(one) == digits(other)
        && strsim::osa_distance(one, other) == 1
        && (one.len().max(other.len()) >= 4 || is_swap())
}

/// A group is suggested if its name differs from the typed one by so many letters at most.
const TYPOS_MAX: usize = 2;

/// Says that no group has this name, and suggests a similar one.
pub fn group_not_found(state: &State, name: &str) -> String {
    match similar_group(state, name) {
        Some(similar) => format!("group {name:?} not found; did you mean {similar:?}?"),
        None => format!("group {name:?} not found; create or sync the group first"),
    }
}

/// The group whose name is closest to `typed`, if one is close.
fn similar_group<'a>(state: &'a State, typed: &str) -> Option<&'a str> {
    let typed = typed.to_lowercase();
    let names = state.groups().map(|(_, group)| &*group.name);
    let candidates = names.filter(|name| name.len().abs_diff(typed.len()) <= TYPOS_MAX);
    let (typos, name) =
        candidates.map(|it| (strsim::levenshtein(&it.to_lowercase(), &typed), it)).min()?;
    (typos <= TYPOS_MAX).then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typing_errors_are_told_from_similar_names() {
        for (typed, group) in [
            ("staf", "staff"),
            ("Staff", "staff"),
            ("vnp", "vpn"),
            ("vpn users", "VPN-Users"),
            ("vpn-user", "VPN-Users"),
        ] {
            assert!(is_typo(typed, group), "{typed}");
        }
        for (typed, group) in [
            ("team2", "team1"),
            ("wiki-rw", "wiki-ro"),
            ("hr", "pr"),
            ("vpn-admins", "vpn"),
            ("sales", "staff"),
        ] {
            assert!(!is_typo(typed, group), "{typed}");
        }
    }
}
