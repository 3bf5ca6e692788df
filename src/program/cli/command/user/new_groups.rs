//! `--group` creates a group that does not exist, and scripts rely on that. A typing error must not.

use watchword_api::{GroupQuery, ListGroups, ShowGroup, quoted};

use crate::cli::client::connection::Connection;
use crate::cli::terminal::output::print_note;
use crate::cli::{Done, Failure};

/// The groups that a command is about to create.
pub(super) struct NewGroups(Vec<String>);

impl NewGroups {
    /// Finds those of `names` that do not exist, and refuses one that resembles a group that does.
    pub(super) fn among(node: &Connection, names: &[String]) -> Result<Self, Failure> {
        let is_missing = |name: &&String| {
            // Any other error is for the command itself to report.
            let shown = node.try_call(ShowGroup { name: name.trim().to_owned() }, None);
            !name.trim().is_empty()
                && shown.is_err_and(|error| error.status().is_some_and(|it| it == 404))
        };
        let new: Vec<String> = names.iter().filter(is_missing).cloned().collect();
        if !new.is_empty() {
            let groups = node.list(ListGroups { query: GroupQuery::default() }, usize::MAX)?.items;
            new.iter()
                .try_for_each(|name| refuse_typo(name, groups.iter().map(|it| it.name.as_str())))?;
        }
        Ok(Self(new))
    }

    /// For a command that creates no group.
    pub(super) fn refuse(&self) -> Done {
        self.0.first().map_or(Ok(()), |name| Err(Failure::new(format!("group {name:?} not found"))))
    }

    pub(super) fn announce(&self) {
        for name in &self.0 {
            print_note(&format!("group {name} is new"));
        }
    }
}

fn refuse_typo<'a>(name: &str, mut existing: impl Iterator<Item = &'a str>) -> Done {
    match existing.find(|group| is_typo(name, group)) {
        Some(meant) => Err(Failure::new(format!(
            "group {name:?} not found; did you mean {meant:?}? To create it, run: watchword group add {}",
            quoted(name)
        ))),
        None => Ok(()),
    }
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
