//! Looks up the cells of a list that somebody has pasted. [`read_list`] decides what they mean together.

use std::collections::{BTreeSet, HashMap};

use watchword_admin_kit::find::find_user;
use watchword_admin_kit::search::term::searchable;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, LISTED_NAMES_MAX, UnmatchedLine, UserMatches};
use watchword_base::compiled_here;
use watchword_core::access::role::UserScope;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::user::name::NameError;
use watchword_core::user::name_index::FullName;
use watchword_import::{Candidate, CellKind, ListCell, ListEntry, Placement, Unplaced, read_list};

use crate::Search;
use crate::user::view;

/// So many of the users who share a name are named.
const NAMESAKES_SHOWN: usize = 5;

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
        matched.await.map_err(|_| AdminError::UnexpectedResult)?
    }

    fn repetition(_: &api::MatchUsers) -> Repetition {
        Repetition::Anew
    }
}

/// Blocks.
fn matches(state: &State, reach: &UserScope, lines: &[String]) -> Result<UserMatches> {
    let is_username =
        |text: &str| find_user(state, text).is_ok_and(|(_, user)| reach.covers(Some(user)));
    let entries = read_list(lines, &is_username)
        .map_err(|error| AdminError::field("lines", format!("cannot read the list: {error}")))?;
    if entries.len() > LISTED_NAMES_MAX {
        return Err(AdminError::field("lines", "the list has more than 5,000 names; split it"));
    }
    let lookup = Lookup::new(state, reach, &entries);
    let mut result = UserMatches::default();
    let mut seen = BTreeSet::new();
    for entry in entries {
        let placement = entry.place(&|cell| lookup.candidates(cell));
        let ListEntry { line, text, .. } = entry;
        match placement {
            Ok(Placement::User(id)) if seen.insert(id) => {
                result.users.extend(state.user(id).map(|user| view(state, id, user)));
            }
            Ok(Placement::User(_)) => {}
            Ok(Placement::Title) => result.titles.push(text),
            Ok(Placement::Header) => _ = result.header.get_or_insert(text),
            Err(why) => {
                result.unmatched.push(UnmatchedLine { line, text, reason: reason(state, &why) });
            }
        }
    }
    Ok(result)
}

/// The users whom the cells of one list can match, including those whom the caller may not see.
struct Lookup<'a> {
    state: &'a State,
    reach: &'a UserScope,
    by_mail: HashMap<String, Vec<UserId>>,
    by_full_name: HashMap<String, Vec<UserId>>,
    by_surname: HashMap<String, Vec<UserId>>,
}

impl<'a> Lookup<'a> {
    fn new(state: &'a State, reach: &'a UserScope, entries: &[ListEntry]) -> Self {
        let mut by_mail = HashMap::new();
        let mut by_full_name = HashMap::new();
        let mut by_surname = HashMap::new();
        for ListCell { text, .. } in entries.iter().flat_map(ListEntry::cells) {
            if text.contains('@') {
                by_mail.insert(text.to_lowercase(), Vec::new());
            }
            if text.starts_with(char::is_uppercase) {
                by_surname.insert(name_key(text), Vec::new());
            }
            by_full_name.insert(name_key(text), Vec::new());
        }
        for (id, user) in state.users_after(None) {
            let name = name_key(&user.profile.full_name);
            let surname = name.rsplit(' ').next().unwrap_or_default();
            let lists = [
                by_mail.get_mut(&user.profile.mail.to_lowercase()),
                by_full_name.get_mut(&name).filter(|_| !name.is_empty()),
                by_surname.get_mut(surname),
            ];
            lists.into_iter().flatten().for_each(|users| users.push(id));
        }
        Self { state, reach, by_mail, by_full_name, by_surname }
    }

    fn candidates(&self, cell: &ListCell) -> Vec<Candidate> {
        let candidate = |id| {
            let user = self.state.user(id)?;
            Some(Candidate {
                id,
                is_visible: self.reach.covers(Some(user)),
                has_mail: !user.profile.mail.is_empty(),
                has_full_name: !user.profile.full_name.is_empty(),
            })
        };
        self.users(cell).into_iter().filter_map(candidate).collect()
    }

    fn users(&self, ListCell { kind, text }: &ListCell) -> BTreeSet<UserId> {
        let listed = |index: &HashMap<String, Vec<UserId>>, key: String| -> BTreeSet<UserId> {
            index.get(&key).into_iter().flatten().copied().collect()
        };
        let mut accounts = self.accounts(text);
        if text.contains('@') {
            let owners = listed(&self.by_mail, text.to_lowercase());
            if *kind == CellKind::Mail && !owners.is_empty() {
                return owners;
            }
            // In a column of usernames, only an address that somebody else has raises a doubt.
            if *kind != CellKind::Username {
                accounts.retain(|id| !self.has_other_address(*id, text));
            }
            return &accounts | &owners;
        }
        let namesakes = listed(&self.by_full_name, name_key(text));
        match kind {
            CellKind::Username if accounts.is_empty() && text.contains(' ') => namesakes,
            CellKind::Username => accounts,
            // A name is often the username until somebody enters a better one.
            CellKind::FullName => {
                accounts.retain(|id| self.lacks_full_name(*id));
                &accounts | &namesakes
            }
            CellKind::Mail | CellKind::Any => {
                // `Martin` is the user `martin`, unless it is also somebody's surname.
                if !accounts.is_empty() && text.starts_with(char::is_uppercase) {
                    accounts.extend(listed(&self.by_surname, name_key(text)));
                }
                &accounts | &namesakes
            }
        }
    }

    /// The users who sign in as `name`: one, or namesakes in several domains.
    fn accounts(&self, name: &str) -> BTreeSet<UserId> {
        let find = |name: &str| find_user(self.state, name).ok().map(|(id, _)| id);
        if self.state.find_user(name) != Err(NameError::Shared) {
            return find(name).into_iter().collect();
        }
        let whole = FullName::canonical(name).ok().filter(|whole| !whole.has_domain());
        let alike = whole.iter().flat_map(|whole| self.state.called_alike(whole));
        let users: BTreeSet<_> = alike.filter_map(|name| find(&name)).collect();
        if users.len() > 1 { users } else { BTreeSet::new() }
    }

    /// A user signs in as `USERNAME@DOMAIN` without having that name. But if he has another address in that
    /// domain, this one is probably a colleague's.
    fn has_other_address(&self, id: UserId, address: &str) -> bool {
        let Some(user) = self.state.user(id) else { return false };
        let domain = |text: &str| text.rsplit_once('@').map(|(_, domain)| domain.to_lowercase());
        let mail = &*user.profile.mail;
        let is_own_name = FullName::canonical(address).is_ok_and(|name| user.names.contains(&name));
        !is_own_name
            && mail.to_lowercase() != address.to_lowercase()
            && domain(mail) == domain(address)
    }

    fn lacks_full_name(&self, id: UserId) -> bool {
        self.state.user(id).is_some_and(|user| user.profile.full_name.is_empty())
    }
}

/// The same for "Ann Koch" and "KOCH, Ann". "Paul Martin" and "Martin Paul" are different people.
fn name_key(text: &str) -> String {
    let (surname, first_name) = text.split_once(',').unwrap_or((text, ""));
    let name = searchable(&format!("{first_name} {surname}"));
    name.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn reason(state: &State, why: &Unplaced) -> String {
    let text = match why {
        Unplaced::Nobody => "no user has this username, email address or full name",
        Unplaced::Ambiguous(users) => {
            let names = users.iter().take(NAMESAKES_SHOWN).map(|id| state.own_name(*id));
            let names = names.collect::<Vec<_>>().join(", ");
            return format!("multiple users match, including {names}; use the exact username");
        }
        Unplaced::Contradiction(first, other) => {
            return format!(
                "“{first}” and “{other}” do not match the same user; correct the line, or add a \
                 header row that names the columns"
            );
        }
        Unplaced::Unconfirmed => {
            "the first name on this line may be a surname, or one of several users; put each user \
             on their own line, or add a header row that names the columns"
        }
        Unplaced::HeaderOrUser => {
            "this line could be a heading or a user; remove it, or start the list with the header \
             Username"
        }
        Unplaced::NoColumn => {
            "the header has no column of usernames, email addresses or full names"
        }
        Unplaced::Empty => "the cell that identifies the user is empty or truncated",
        Unplaced::Shifted => {
            "the cells do not line up with the header; put a name that contains a comma in \
             quotation marks"
        }
        Unplaced::Quote => "a quotation mark is missing or misplaced",
    };
    text.to_owned()
}
