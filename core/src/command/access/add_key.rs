//! Adds an API key.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::{Access, Holder};
use crate::client::{CONSOLE, built_in};
use crate::command::audit::{Audited, Subject, Target, client_name};
use crate::command::refusal::{check_count, check_text};
use crate::command::sync::put_source::{authorize_source, authorize_steering};
use crate::command::{Apply, Countable, Moment, Refusal, Text};
use crate::id::{AccessId, ClientId};
use crate::limits::{KEY_MS, KEYS_MAX, USER_GROUPS_MAX};
use crate::state::State;

/// Gives a program a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddKey {
    /// Drawn at random by the proposer.
    pub id: AccessId,
    /// SHA-256 of the secret.
    pub digest: [u8; 32],
    /// The client that has it.
    pub client: ClientId,
    /// A name for people.
    pub label: Arc<str>,
    /// What it allows.
    pub permissions: Vec<Permission>,
    /// The groups whose users it covers. Empty: it covers everybody.
    pub groups: Vec<Arc<str>>,
    /// How long it counts, in milliseconds; `None`: until somebody removes it.
    pub for_ms: Option<u64>,
}

impl AddKey {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for AddKey {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if state.accesses.get(self.id).is_some() {
            return Err(Refusal::IdTaken);
        }
        let client = state.client(self.client).ok_or(Refusal::ClientUnknown)?;
        // Anybody at a computer can read the key of a plug-in, so it must allow nothing else.
        let is_for_plug_in =
            client.privacyidea().is_some() && self.permissions.is_empty() && self.groups.is_empty();
        // A login at the console opens a session, and that is for people alone.
        let has_keys =
            (client.kind.calls_api() || is_for_plug_in) && built_in(self.client).is_none();
        if !has_keys && !is_for_mirror(self.client, &self.permissions) {
            return Err(Refusal::ClientHasNoKeys(client.name.clone()));
        }
        check_count(state.accesses.keys() + 1, KEYS_MAX, Countable::Keys)?;
        check_text(&self.label, false, Text::Label)?;
        check_count(self.groups.len(), USER_GROUPS_MAX, Countable::Groups)?;
        self.groups.iter().try_for_each(|group| check_text(group, true, Text::Profile))?;
        if self.for_ms.is_some_and(|ms| !KEY_MS.contains(&ms)) {
            return Err(Refusal::KeyLasts);
        }
        state.admit_api_key(&self.digest)?;
        let mut permissions = self.permissions.clone();
        permissions.sort_unstable();
        permissions.dedup();
        let mut groups = self.groups.clone();
        groups.sort_unstable();
        groups.dedup();
        let holder = Holder::Application {
            client: self.client,
            permissions: permissions.into(),
            groups: groups.into(),
        };
        let access = Access {
            digest: self.digest,
            holder,
            label: self.label.clone(),
            browser: Default::default(),
            since: at.now,
            until: self.for_ms.map(|ms| at.now.plus_ms(ms)),
            used: None,
            shown: None,
            web: None,
            withheld: Arc::default(),
            voucher: None,
            evidence: None,
        };
        state.accesses.open(self.id, access, at.now);
        if state.rules().holds_keys {
            state.set_key_owner(self.id, state.key_owner_for(at.issuer));
        }
        Ok(())
    }
}

impl Audited for AddKey {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_key(state, actor, self.client, &self.permissions)
    }

    fn action(&self) -> &'static str {
        "key.add"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::new(client_name(state, self.client), Target::Access(self.id))
    }
}

/// Checks that `actor` may have `client` get a key with these permissions.
pub(super) fn authorize_key(
    state: &State,
    actor: &Actor,
    client: ClientId,
    permissions: &[Permission],
) -> Result<(), Refusal> {
    // The token of a SCIM source can do nothing that its administrator cannot.
    if let Some((source, _)) = state.source_of_client(client) {
        authorize_steering(state, actor, source)?;
        if permissions == [Permission::Provision] {
            return authorize_source(state, actor);
        }
    }
    if !is_for_mirror(client, permissions) {
        state.check_permission(actor, AddKey::PERMISSION, None)?;
    }
    // Nobody can give away what they do not have.
    permissions.iter().try_for_each(|given| state.check_permission(actor, given.granted_by(), None))
}

/// A mirror signs nobody in, so it needs no application of its own.
fn is_for_mirror(client: ClientId, permissions: &[Permission]) -> bool {
    client == CONSOLE && permissions == [Permission::MirrorBackups]
}
