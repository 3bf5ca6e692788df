//! Finds the users in a list that somebody has pasted from a spreadsheet or an email.

use std::collections::{BTreeSet, HashMap, HashSet};

use watchword_admin_kit::find::find_user;
use watchword_admin_kit::search::term::searchable;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, LISTED_NAMES_MAX, UnmatchedLine, UserMatches};
use watchword_base::compiled_here;
use watchword_core::access::role::UserScope;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::user::name::NameError;

use crate::Search;
use crate::user::view;

/// A first line that matches nobody is a header if it has one of these words.
const HEADINGS: [&str; 22] = [
    "employee",
    "employees",
    "leaver",
    "leavers",
    "person",
    "benutzer",
    "mitarbeiter",
    "nom",
    "nombre",
    "usuario",
    "user",
    "users",
    "username",
    "name",
    "names",
    "mail",
    "email",
    "login",
    "account",
    "upn",
    "userprincipalname",
    "samaccountname",
];

#[compiled_here]
impl Handler<api::MatchUsers> for Search {
    async fn handle(&self, caller: &Caller, op: api::MatchUsers) -> Result<UserMatches> {
        let state = caller.state_for(api::MatchUsers::NEEDS).await?;
        let reach = state.reach(&caller.context.actor, api::MatchUsers::NEEDS)?;
        if op.body.lines.len() > LISTED_NAMES_MAX {
            return Err(AdminError::field("lines", "the list has more than 5,000 lines; split it"));
        }
        let matched =
            watchword_cluster::off_thread(move || matches(&state, &reach, &op.body.lines));
        matched.await.map_err(|_| AdminError::UnexpectedResult)
    }

    fn repetition(_: &api::MatchUsers) -> Repetition {
        Repetition::Anew
    }
}

/// Blocks.
fn matches(state: &State, reach: &UserScope, lines: &[String]) -> UserMatches {
    let lines = (1..).zip(lines).map(|(number, line)| (number, line.trim_end()));
    let lines: Vec<_> = lines.filter(|(_, line)| line.contains(char::is_alphanumeric)).collect();
    let by_username = |cell: &str| {
        let found = find_user(state, cell).ok().filter(|(_, user)| reach.covers(Some(user)));
        found.map(|(id, _)| id)
    };
    let others = lines.iter().filter(|(_, line)| by_username(line).is_none());
    let others = others.flat_map(|(_, line)| [unquoted(line), first_cell(line)]);
    let described = by_description(state, reach, others.map(key).collect());
    let candidates = |cell: &str| match by_username(cell) {
        Some(id) => vec![id],
        None => described.get(&key(cell)).cloned().unwrap_or_else(Vec::new),
    };

    let mut result = UserMatches::default();
    let mut seen = BTreeSet::new();
    for (place, &(line, text)) in lines.iter().enumerate() {
        // A row whose first cell is empty names nobody.
        let whole = if text.starts_with(['\t', ';']) { "" } else { unquoted(text) };
        let mut found = candidates(whole);
        if found.is_empty() {
            found = candidates(first_cell(text));
        }
        let is_shared =
            state.find_user(text) == Err(NameError::Shared) && *reach == UserScope::Everybody;
        let reason = match *found {
            _ if is_recipient_list(text) => {
                "the line has several addresses; put each on its own line".to_owned()
            }
            [id] => {
                let user = state.user(id).filter(|_| seen.insert(id));
                result.users.extend(user.map(|user| view(state, id, user)));
                continue;
            }
            [] if place == 0 && is_header(text) => {
                result.header = Some(text.to_owned());
                continue;
            }
            [] if is_shared => "multiple users have this username; include the domain".to_owned(),
            [] => "no user has this username, email address or full name".to_owned(),
            _ => {
                let names: Vec<_> = found.iter().take(5).map(|&id| state.own_name(id)).collect();
                format!("multiple users match, including {}", names.join(", "))
            }
        };
        result.unmatched.push(UnmatchedLine { line, text: text.to_owned(), reason });
    }
    result
}

/// The users whose email address or full name has one of these keys.
fn by_description(
    state: &State,
    reach: &UserScope,
    keys: HashSet<String>,
) -> HashMap<String, Vec<UserId>> {
    let mut found = HashMap::<_, Vec<_>>::new();
    if keys.is_empty() {
        return found;
    }
    for (id, user) in state.users_after(None).filter(|(_, user)| reach.covers(Some(user))) {
        let texts = [&user.profile.mail, &user.profile.full_name];
        for key in texts
            .into_iter()
            .filter(|it| !it.is_empty())
            .map(|it| key(it))
            .filter(|it| keys.contains(it))
        {
            found.entry(key).or_default().push(id);
        }
    }
    found
}

/// The same for "Ann Koch" and "KOCH, Ann".
fn key(text: &str) -> String {
    let text = searchable(text);
    let words = text.split(|letter: char| letter.is_whitespace() || letter == ',');
    let mut words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    words.sort_unstable();
    words.join(" ")
}

/// The first column of a row, or the address in `Ann Koch <ann@example.org>`. Other columns may name somebody
/// else, such as a manager. A comma separates only if the row has no space or has an address, because it is also
/// part of "Koch, Ann".
fn first_cell(line: &str) -> &str {
    let first = line.split(['\t', ';']).next().unwrap_or(line);
    let address = first.split_once('<').and_then(|(_, rest)| rest.split_once('>'));
    let is_list = first == line && (line.contains('@') || !line.contains(' '));
    unquoted(match (address, first.split_once(',')) {
        (Some((address, _)), _) => address,
        (None, Some((first, _))) if is_list => first,
        (None, _) => first,
    })
}

/// Whether `line` is like the recipients of an email.
fn is_recipient_list(line: &str) -> bool {
    line.split("; ").filter(|part| part.contains('@')).count() > 1
}

fn unquoted(text: &str) -> &str {
    text.trim_matches(|letter: char| {
        letter.is_whitespace() || "\"\u{feff}\u{200b}".contains(letter)
    })
}

fn is_header(line: &str) -> bool {
    let line = line.to_lowercase();
    !line.contains(['@', '.'])
        && line.split(|it: char| !it.is_alphabetic()).any(|word| HEADINGS.contains(&word))
}
