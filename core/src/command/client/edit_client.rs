//! Edits a client.

use std::mem::discriminant;

use ipnet::IpNet;

use super::put_client::{authorize_for, store_client};
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::{Client, ClientKind, RadiusCapabilities, RadiusClient, WebProtocol, built_in};
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, ClientFields, Moment, PutClient, RadiusFields, Refusal};
use crate::format::Rules;
use crate::id::ClientId;
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::Timestamp;

/// Replaces a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EditClient(pub PutClient);

impl EditClient {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for EditClient {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self(put) = self;
        let client = state.client(put.id).ok_or(Refusal::ClientUnknown)?;
        let (capabilities, ranges) = match (&client.kind, &put.fields) {
            (ClientKind::Radius(old), ClientFields::Radius(new))
                if is_same_holder(state.rules(), old, new) =>
            {
                (old.capabilities, &*new.addresses)
            }
            _ => (RadiusCapabilities::default(), &[][..]),
        };
        let old = client.clone();
        store_client(state, at, put, capabilities)?;
        if state.client(put.id).is_some_and(|new| new.name != old.name) {
            state.note_former_client_name(put.id, old.name.clone());
        }
        end_what_rests_on(state, put.id, &old);
        state.follow_gateway_client(put.id, &old);
        state.capabilities.retain_addresses(put.id, |address| {
            ranges.iter().any(|range| range.contains(&address))
        });
        if state.rules().survives_client_edits
            && let Some(client) = state.client_mut(put.id)
        {
            client.valid_since = Some(match still_sends(&old.kind, &client.kind, at.now) {
                true => old.valid_since.unwrap_or(old.revision),
                false => at.index,
            });
        }
        Ok(())
    }

    fn secrets(&self, state: &State) -> Vec<&Sealed> {
        self.0.secrets(state)
    }
}

impl Audited for EditClient {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_for(self.0.id, state, actor)
    }

    fn action(&self) -> &'static str {
        "client.edit"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.0.name, Target::Client(self.0.id))
    }
}

/// Ends the browsers, sessions and tokens that only the `old` record of a client allowed.
pub(in crate::command) fn end_what_rests_on(state: &mut State, id: ClientId, old: &Client) {
    let Some(new) = state.client(id) else { return };
    let ends_tokens = old.web().is_some() && !keeps_tokens(old, new);
    let ends_older_tokens = old.web().is_some() && !old.policy.asks_alike(&new.policy);
    let is_told = |it: &Client| it.oidc().is_some_and(|it| !it.backchannel_logout_uri.is_empty());
    let ends_logouts = is_told(old) && !is_told(new);
    // A browser keeps only the kind of its factor, not how strong that was.
    let needs_better_passkey = new.policy.passkeys != old.policy.passkeys
        || (state.rules().grades_passkeys && new.policy.starts_to_require_passkey(&old.policy));
    if new.policy.remember_browser_ms < old.policy.remember_browser_ms || needs_better_passkey {
        state.browsers.end_all_at(id);
    }
    if built_in(id).is_some() {
        state.revoke_sessions_outside_policy(id, &old.policy);
    }
    if ends_tokens || ends_older_tokens {
        state.accesses.at_clients.end_at(id, |session| ends_tokens || session.evidence.is_none());
    }
    if ends_logouts {
        state.accesses.logouts.forget_client(id);
    }
}

/// Whether requests that a client sent as `old` still count for `new`: its secrets, addresses and
/// NAS-Identifiers are still valid, and the rules for signing are the same.
fn still_sends(old: &ClientKind, new: &ClientKind, now: Timestamp) -> bool {
    match (old, new) {
        (ClientKind::Radius(old), ClientKind::Radius(new)) => {
            let counts = |secret: &Sealed| new.secrets(now).any(|one| one == secret);
            let covers = |address: &IpNet| new.addresses.iter().any(|one| one.contains(address));
            old.secrets(now).all(counts)
                && old.addresses.iter().all(covers)
                && (new.nas_identifiers.is_empty() || old.nas_identifiers == new.nas_identifiers)
                && old.require_message_authenticator == new.require_message_authenticator
                && old.limit_proxy_state == new.limit_proxy_state
        }
        (ClientKind::Radsec(old), ClientKind::Radsec(new)) => old.certificate == new.certificate,
        (ClientKind::Sdk, ClientKind::Sdk) | (ClientKind::Adfs(_), ClientKind::Adfs(_)) => true,
        (ClientKind::Web(_), ClientKind::Web(_)) => true,
        (ClientKind::Ldap(old), ClientKind::Ldap(new)) => {
            let covers = |address: &IpNet| new.addresses.iter().any(|one| one.contains(address));
            old.addresses.iter().all(covers) && (old.require_tls || !new.require_tls)
        }
        (ClientKind::PrivacyIdea(old), ClientKind::PrivacyIdea(new)) => {
            let covers = |address: &IpNet| new.addresses.iter().any(|one| one.contains(address));
            old.addresses.iter().all(covers)
        }
        (
            ClientKind::Radius(_)
            | ClientKind::Radsec(_)
            | ClientKind::Sdk
            | ClientKind::Ldap(_)
            | ClientKind::PrivacyIdea(_)
            | ClientKind::Adfs(_)
            | ClientKind::Web(_),
            _,
        ) => false,
    }
}

/// Whether the tokens and cookies of a web application outlast its change. They do not if it changes
/// something that their evidence does not cover, such as who checks the password. Users whose sessions are
/// enough get new ones without a question.
fn keeps_tokens(old: &Client, new: &Client) -> bool {
    let Some((before, after)) = old.web().zip(new.web()) else { return false };
    let is_alike = match (&before.protocol, &after.protocol) {
        (WebProtocol::Oidc(before), WebProtocol::Oidc(after)) => {
            after.offline_ms >= before.offline_ms && after.audience == before.audience
        }
        (before, after) => discriminant(before) == discriminant(after),
    };
    let mut with_old_rules = new.policy.clone();
    with_old_rules.set_rules(old.policy.rules());
    is_alike
        && before.second_factor_ms == after.second_factor_ms
        && old.policy.asks_alike(&with_old_rules)
}

/// Whether the client still has the capabilities that it showed under the old secret. Another secret may
/// belong to another device, unless the old one stays valid beside it.
fn is_same_holder(rules: Rules, old: &RadiusClient, new: &RadiusFields) -> bool {
    let Some(kept) = &new.previous_secret else { return old.secret == new.secret };
    let was_previous = old.previous_secret.as_ref().is_some_and(|one| one.secret == kept.secret);
    [&kept.secret, &new.secret].contains(&&old.secret)
        || (was_previous && rules.skips_unused_secrets)
}
