//! The index by which users are found, sorted and counted.

pub mod cohort;
pub mod factor_set;
pub mod index;
mod index_text;
pub mod inventory;
pub mod order;
pub mod roster;
pub mod selection;
pub mod term;
pub mod user_flag;

use std::collections::HashSet;

use watchword_api::UserFilter;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::UserScope;
use watchword_core::id::UserId;
use watchword_core::state::State;

use self::index::UserIndex;
use self::selection::Selection;
use self::term::SearchTerm;
use self::user_flag::{FlagReader, covers};
use crate::{AdminError, Caller, Result};

/// The name of the one user whose full name is `typed`, for a filter that has found no records
/// under that name. `None` if `typed` is a user name. Changes never guess so.
///
/// # Errors
/// When several users have this full name.
pub async fn by_full_name(
    caller: &Caller,
    state: &State,
    permission: Permission,
    typed: Option<&str>,
) -> Result<Option<String>> {
    let reach = state.reach(&caller.context.actor, permission)?;
    let is_known = |name: &str| state.named(name).is_some_and(|(_, it)| reach.covers(Some(it)));
    let Some(typed) = typed.filter(|name| !is_known(name)) else { return Ok(None) };
    let (state, typed) = (state.clone(), typed.to_owned());
    let index = caller.index.of(&state);
    let names = watchword_cluster::off_thread(move || {
        let term = SearchTerm::new(&typed);
        let filter = UserFilter { q: Some(typed), ..UserFilter::default() };
        let flags = FlagReader::new(&state, None);
        let selection = Selection::new(&state, index.as_deref(), (&filter, &reach), flags);
        let found = selection.by_name(None).filter(|(_, it)| term.is_whole(&it.profile.full_name));
        found.take(5).map(|(id, _)| state.own_name(id).to_string()).collect::<Vec<_>>()
    });
    match &*names.await.map_err(|_| AdminError::UnexpectedResult)? {
        [] => Ok(None),
        [name] => Ok(Some(name.clone())),
        names => Err(AdminError::invalid(format!(
            "multiple users have this name, including {}; specify the username",
            names.join(", ")
        ))),
    }
}

/// The users whom `reach` covers. Blocks.
pub fn covered(state: &State, index: Option<&UserIndex>, reach: &UserScope) -> HashSet<UserId> {
    let others = index::unindexed(state, index).filter(|(_, user)| reach.covers(Some(user)));
    let mut covered: HashSet<_> = others.map(|(id, _)| id).collect();
    if let Some(index) = index {
        let is_covered = index.by_groups(|groups| covers(reach, groups));
        covered.extend(index.unchanged().filter(|line| is_covered(line)).map(|line| line.id));
    }
    covered
}
