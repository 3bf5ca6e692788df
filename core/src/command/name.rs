//! Commands about the names of people; see [`crate::user::name_index`].

use super::{Moment, NewUser, Refusal, user};
use crate::id::UserId;
use crate::state::State;
use crate::user::name_index::FullName;

/// Adds a user who has further names.
pub(super) fn add_user(
    state: &mut State,
    at: Moment,
    new: &NewUser,
    names: &[FullName],
) -> Result<(), Refusal> {
    names.iter().try_for_each(|name| state.check_name(new.id, name))?;
    check_count(names)?;
    user::add(state, at, new)?;
    names.iter().try_for_each(|name| state.add_name(new.id, name))
}

/// Gives a user further names, and takes others away: all or nothing.
pub(super) fn change(
    state: &mut State,
    id: UserId,
    add: &[FullName],
    remove: &[FullName],
) -> Result<(), Refusal> {
    state.user(id).ok_or(Refusal::UserUnknown)?;
    check_count(add)?;
    let mut next = state.clone();
    // Adding comes first, so that one name can replace another that is needed.
    add.iter().try_for_each(|name| next.add_name(id, name))?;
    remove.iter().try_for_each(|name| next.take_name(id, name))?;
    *state = next;
    Ok(())
}

fn check_count(names: &[FullName]) -> Result<(), Refusal> {
    super::check_count(names.len(), crate::limits::USER_NAMES_MAX, super::Countable::Names)
}
