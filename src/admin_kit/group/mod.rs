//! Checks the groups that a request names.

pub mod name_check;

use std::sync::Arc;

use watchword_api as api;
use watchword_core::access::role::UserScope;
use watchword_core::state::State;

use crate::{Caller, Result};

/// Those of `groups` that have no users, as a mistyped name has. None for a caller who may not see
/// all users.
pub async fn empty_groups(
    caller: &Caller,
    state: &State,
    groups: &[Arc<str>],
) -> Result<Vec<Arc<str>>> {
    let reach = state.reach(&caller.context.actor, api::ListUsers::NEEDS);
    if groups.is_empty() || !matches!(reach, Ok(UserScope::Everybody)) {
        return Ok(Vec::new());
    }
    let mut empty = groups.to_vec();
    empty.retain(|name| state.group_by_name(name).is_none_or(|(_, it)| it.members == 0));
    Ok(empty)
}
