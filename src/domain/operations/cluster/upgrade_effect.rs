//! Finds whom the safe defaults of the newest feature level affect, before the upgrade is finished.

use std::collections::BTreeSet;

use watchword_admin_kit::access::key_owner::owner_commands;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{UpgradeEffect, UpgradeEffectCode as Code};
use watchword_base::clock;
use watchword_cluster::{Cluster, off_thread};
use watchword_core::access::permission::Permission;
use watchword_core::command::EnableFeature;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::id::{ClientId, UserId};
use watchword_core::state::State;

/// Finishes the upgrade on a copy of the state, and compares the two.
pub(super) async fn find(cluster: &Cluster) -> Result<Vec<UpgradeEffect>> {
    let state = cluster.read_archived().await?;
    let before = state.clone();
    let finish = EnableFeature { level: FEATURE_LEVEL }.into();
    let finishing = off_thread(move || before.foresee(clock::now(), finish));
    let mut upgraded = finishing.await.map_err(|_| AdminError::UnexpectedResult)??;
    for command in owner_commands(cluster, &upgraded).await? {
        upgraded = upgraded.foresee(clock::now(), command.into())?;
    }
    off_thread(move || effects(&state, &upgraded)).await.map_err(|_| AdminError::UnexpectedResult)
}

/// `upgraded` is `state` after the upgrade. It reads all users, so it blocks.
fn effects(state: &State, upgraded: &State) -> Vec<UpgradeEffect> {
    let mut effects = enrolment(state, upgraded);
    effects.push(of_users(state, Code::BlockStays, state.users_with_default_block_end()));
    effects.extend(ldap(state));
    effects.extend(radius(state));
    let domains = state.unknown_upstream_domains().into_iter().map(String::from);
    effects.push(UpgradeEffect { code: Code::DomainUnknown, affected: domains.collect() });
    let held = upgraded.held_keys().map(|key| key.to_string());
    effects.push(UpgradeEffect { code: Code::KeyHeld, affected: held.collect() });
    if upgraded.idle_minutes() != state.idle_minutes() {
        let administrators = state.administrators().map(|(id, _)| id);
        effects.push(of_users(state, Code::IdleTimeout, administrators));
    }
    let unproven = state.sources().flat_map(|(id, _)| state.users_without_permanent_id(id));
    effects.push(of_users(state, Code::ReturnNeedsConfirmation, unproven.map(|(id, _)| id)));
    let withheld = state.withheld_identifiers().into_iter().map(|it| it.user);
    effects.push(of_users(state, Code::IdentifierWithheld, withheld));
    effects.retain(|effect| !effect.affected.is_empty());
    effects
}

/// The permission to see whom an effect concerns.
pub(super) fn needs(code: Code) -> Permission {
    match code {
        Code::LdapNeedsTls
        | Code::LdapWindowEnds
        | Code::KeyHeld
        | Code::UnsignedDropped
        | Code::ReplyValueHidden => Permission::SeeClients,
        Code::IdleTimeout => Permission::SeeAdministrators,
        Code::InvitationOnRequest
        | Code::InvitationNeeded
        | Code::BlockStays
        | Code::ReturnNeedsConfirmation
        | Code::IdentifierWithheld
        | Code::DomainUnknown
        | Code::Other => Permission::SeeUsers,
    }
}

fn enrolment(state: &State, upgraded: &State) -> Vec<UpgradeEffect> {
    if !state.has_open_enrolment_by_default() {
        return Vec::new();
    }
    let mut on_request = Vec::new();
    let mut by_administrator = Vec::new();
    for (id, user) in state.users_after(None) {
        // Administrators have always needed an invitation.
        if user.has_enrolled || !state.is_admitted(id) || !state.grants(id).is_empty() {
            continue;
        }
        if upgraded.may_request_invitation(id) {
            on_request.push(id);
        } else if state.activations().of_user(id, state.time()).is_none()
            || upgraded.portal_obstacle(user).is_some()
        {
            by_administrator.push(id);
        }
    }
    vec![
        of_users(state, Code::InvitationNeeded, by_administrator),
        of_users(state, Code::InvitationOnRequest, on_request),
    ]
}

fn ldap(state: &State) -> [UpgradeEffect; 2] {
    let mut needs_tls = UpgradeEffect { code: Code::LdapNeedsTls, affected: Vec::new() };
    let mut loses_window = UpgradeEffect { code: Code::LdapWindowEnds, affected: Vec::new() };
    for change in state.ldap_default_changes() {
        if change.needs_tls {
            needs_tls.affected.push(application_name(state, change.client));
        }
        if change.loses_window {
            loses_window.affected.push(application_name(state, change.client));
        }
    }
    [needs_tls, loses_window]
}

fn radius(state: &State) -> [UpgradeEffect; 2] {
    let unsigned = state.addresses_with_unsigned_devices().into_iter();
    let unsigned =
        unsigned.map(|(id, address)| format!("{address} ({})", application_name(state, id)));
    let hiding = state.applications_with_hidden_reply_values().into_iter();
    let hiding = hiding.map(|id| application_name(state, id));
    [
        UpgradeEffect { code: Code::UnsignedDropped, affected: unsigned.collect() },
        UpgradeEffect { code: Code::ReplyValueHidden, affected: hiding.collect() },
    ]
}

fn application_name(state: &State, id: ClientId) -> String {
    state.client(id).map(|client| client.name.to_string()).unwrap_or_default()
}

fn of_users(state: &State, code: Code, users: impl IntoIterator<Item = UserId>) -> UpgradeEffect {
    let names: BTreeSet<_> = users.into_iter().map(|id| state.own_name(id).to_string()).collect();
    UpgradeEffect { code, affected: names.into_iter().collect() }
}
