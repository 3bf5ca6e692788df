//! Whether an accepted sign-in has relied on an edit that was in effect at its time.

use ipnet::IpNet;

use super::form::{client_field, group_id, user_field};
use super::{Edit, RecordKey};
use crate::client::{ClientPolicy, network_of};
use crate::format::{Format, Stored};
use crate::login::attempt::{Acceptance, Attempt, Exemption};
use crate::state::State;
use crate::user::Block;

/// How a sign-in depends on an edit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reliance {
    /// The edit has stood in for a factor. So whoever made it may be the one who signed in, and what the
    /// session changes depends on the edit, too.
    Factor,
    /// The edit has only let the user in, who has shown their own factors.
    Admission,
}

/// How `attempt`, which was accepted `by` this, relies on `edit`. The edit must be one of its user, its
/// application, that application's policy, or its hardware token. `policy` is the present one.
pub(super) fn of(
    state: &State,
    edit: &Edit,
    attempt: &Attempt,
    by: Acceptance,
    policy: Option<&ClientPolicy>,
) -> Option<Reliance> {
    match edit.slot.record {
        RecordKey::User(_) | RecordKey::HardwareToken(_) if edit.is_creation() => {
            Some(Reliance::Factor)
        }
        _ if edit.is_creation() => Some(Reliance::Admission),
        RecordKey::User(_) => on_user(state, edit, attempt, by, policy),
        _ => on_rules(state, edit, attempt, by),
    }
}

fn on_user(
    state: &State,
    edit: &Edit,
    attempt: &Attempt,
    by: Acceptance,
    policy: Option<&ClientPolicy>,
) -> Option<Reliance> {
    let is_added = edit.after.is_some();
    let is_factor = match edit.slot.field.as_str() {
        // The record of a sign-in that ends with a new PIN does not name its method.
        user_field::METHODS | user_field::PIN if by == Acceptance::NewPin => is_added,
        user_field::METHODS => is_added && by.device().is_some() && item(edit) == by.device(),
        user_field::PASSWORD => attempt.has_local_password,
        user_field::BYPASS => by == Acceptance::Bypass,
        user_field::PASS => by == Acceptance::AccessPass,
        user_field::INVITATION => by == Acceptance::Invited,
        user_field::RESENDS => is_added && by == Acceptance::Invited,
        user_field::EXEMPTIONS => is_added && by == Acceptance::Exempt(Exemption::User),
        _ => false,
    };
    let admits = match edit.slot.field.as_str() {
        user_field::ENABLED => after(edit) == Some(true),
        user_field::BLOCK => after::<Option<Block>>(edit) == Some(None),
        user_field::GROUPS => policy.is_some_and(|policy| {
            let ruled = policy.second_factor_of.iter().map(|(group, _)| group);
            let mut named = policy.allowed_groups.iter().chain(ruled);
            is_added && named.any(|group| item(edit) == Some(group_id(state, group)))
        }),
        _ => false,
    };
    if is_factor { Some(Reliance::Factor) } else { admits.then_some(Reliance::Admission) }
}

fn on_rules(state: &State, edit: &Edit, attempt: &Attempt, by: Acceptance) -> Option<Reliance> {
    let is_added = edit.after.is_some();
    let is_from_network =
        || item::<IpNet>(edit).is_some_and(|it| network_of(&[it], &attempt.remote).is_some());
    let is_in_group = || {
        let groups = attempt.user.and_then(|id| state.user(id)).map(|user| &user.profile.groups);
        groups.is_some_and(|all| all.iter().any(|group| item(edit) == Some(group_id(state, group))))
    };
    let is_factor = match edit.slot.field.as_str() {
        client_field::TRUSTED_NETWORKS => {
            is_added && by == Acceptance::TrustedNetwork && is_from_network()
        }
        client_field::SECOND_FACTOR => by == Acceptance::FirstFactor,
        client_field::GROUP_RULES => by == Acceptance::FirstFactor && is_in_group(),
        client_field::USER_MATCH => by == Acceptance::UnknownUser,
        client_field::REMEMBERING => by == Acceptance::Remembered,
        client_field::REMEMBER_BROWSER => by == Acceptance::Browser,
        client_field::EXEMPT_DISABLED => by == Acceptance::Exempt(Exemption::Disabled),
        client_field::EXEMPT_UNDELIVERED => by == Acceptance::Exempt(Exemption::Undelivered),
        client_field::EXEMPT_UNENROLLED => by == Acceptance::Exempt(Exemption::Unenrolled),
        client_field::OLD_SERVER => by == Acceptance::OldServer,
        _ => false,
    };
    let admits = match edit.slot.field.as_str() {
        client_field::DENIED_NETWORKS => !is_added && is_from_network(),
        client_field::ALLOWED_GROUPS => is_added && is_in_group(),
        _ => false,
    };
    if is_factor { Some(Reliance::Factor) } else { admits.then_some(Reliance::Admission) }
}

fn item<T: Stored>(edit: &Edit) -> Option<T> {
    Format::decode(edit.slot.item.as_deref()?)
}

fn after<T: Stored>(edit: &Edit) -> Option<T> {
    Format::decode(edit.after.as_deref()?)
}
