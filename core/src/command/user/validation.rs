//! Checks a user's name and profile.

use std::sync::Arc;

use crate::command::refusal::{check_count, check_text};
use crate::command::{Countable, Refusal, Text};
use crate::id::UserId;
use crate::limits::{MEMBERSHIPS_MAX, USER_GROUPS_MAX};
use crate::state::State;
use crate::user::Profile;
use crate::user::name::UserName;
use crate::user::name_index::FullName;

/// Refuses a name that another user has.
pub(super) fn check_name(state: &State, id: UserId, name: &UserName) -> Result<(), Refusal> {
    let taken = || Refusal::UserExists(name.as_str().into());
    if state.rules().has_full_names {
        let whole = FullName::canonical(name.as_str()).map_err(|_| taken())?;
        return state.check_name(id, &whole);
    }
    match state.user_names.get(name).is_some_and(|holder| *holder != id) {
        true => Err(taken()),
        false => Ok(()),
    }
}

/// The profile with sorted groups, if its texts are within bounds.
pub(crate) fn checked_profile(state: &State, profile: &Profile) -> Result<Profile, Refusal> {
    check_text(&profile.full_name, false, Text::Profile)?;
    check_text(&profile.mail, false, Text::Profile)?;
    let groups_max = if state.rules().has_groups { MEMBERSHIPS_MAX } else { USER_GROUPS_MAX };
    check_count(profile.groups.len(), groups_max, Countable::Groups)?;
    profile.groups.iter().try_for_each(|group| check_text(group, true, Text::Profile))?;
    let mut groups = profile.groups.to_vec();
    groups.sort_unstable();
    groups.dedup();
    Ok(Profile {
        full_name: compact(&profile.full_name),
        mail: compact(&profile.mail),
        groups: if groups.is_empty() { Arc::default() } else { groups.into() },
        language: profile.language,
        valid_until: profile.valid_until,
        attributes: profile.attributes.clone(),
    })
}

/// The text, where all empty ones share one allocation.
pub(in crate::command) fn compact(text: &Arc<str>) -> Arc<str> {
    if text.is_empty() { Arc::default() } else { text.clone() }
}
