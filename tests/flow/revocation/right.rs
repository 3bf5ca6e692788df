//! Who could get in where, with which credential and role. It is read from the access function and from the
//! decrypted secrets, never from the tables that enforce a revocation.

use std::collections::{BTreeMap, BTreeSet};

use watchword_core::State;
use watchword_core::access::Holder;
use watchword_core::access::actor::Actor;
use watchword_core::id::{AccessId, ClientId, DeviceId, UserId};
use watchword_core::login::access::{Access, Origin, Situation};
use watchword_core::sealed::Sealed;
use watchword_core::time::Timestamp;
use watchword_core::user::User;
use watchword_core::user::device::{Device, Kind};
use watchword_keys::{Keyring, Owner};

/// The applications of a history.
pub(super) const APPLICATIONS: [&str; 3] = ["tunnel", "lab", "webmail"];

/// The plain text of a token's key or of a shared secret.
pub(super) type Secret = String;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Right {
    SignIn {
        user: UserId,
        application: &'static str,
        with: Credential,
    },
    Role {
        user: UserId,
        role: String,
    },
    /// The cluster has a token with this key, if only in stock.
    Token(Secret),
    ApiKey(AccessId),
    SharedSecret(Secret),
}

/// What a user shows beside the password.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Credential {
    Nothing,
    /// Any method that the user has or gets.
    SomeMethod,
    Token(Secret),
}

/// Decrypts each secret once, so it still knows those of a retired data key.
#[derive(Default)]
pub(super) struct Vault(BTreeMap<Vec<u8>, Secret>);

impl Vault {
    fn open(&mut self, keys: &Keyring, owner: Owner, sealed: &Sealed) -> Secret {
        let known = self.0.entry(sealed.as_bytes().to_vec()).or_insert_with(|| {
            let plain = keys.open(owner, sealed).expect("the node has the key");
            String::from_utf8_lossy(&plain).into_owned()
        });
        known.clone()
    }
}

/// Reads the rights in a state.
pub(super) struct Reader<'a> {
    pub(super) state: &'a State,
    pub(super) keys: &'a Keyring,
    pub(super) vault: &'a mut Vault,
}

impl Reader<'_> {
    /// All rights at the time `now`, if no further entry came.
    pub(super) fn rights(&mut self, now: Timestamp) -> BTreeSet<Right> {
        let state = self.state;
        let mut rights = BTreeSet::new();
        for application in APPLICATIONS {
            let Some((client, _)) = state.client_by_name(application) else { continue };
            for (user, record) in state.users_after(None) {
                for with in self.credentials(client, (user, record), now) {
                    rights.insert(Right::SignIn { user, application, with });
                }
            }
            rights.extend(self.shared_secrets(client, now).into_iter().map(Right::SharedSecret));
            let keys = state.accesses().keys_of(client).filter(|key| self.works(*key, now));
            rights.extend(keys.map(Right::ApiKey));
        }
        for (user, grants) in state.administrators().filter(|(user, _)| state.is_admitted(*user)) {
            if state.user(user).is_some_and(|user| user.has_ended(now)) {
                continue;
            }
            rights.extend(grants.iter().map(|it| Right::Role { user, role: it.role.to_string() }));
        }
        for (id, device) in state.devices() {
            rights.extend(self.key(id, device).map(Right::Token));
        }
        rights
    }

    /// `None`: it is no token.
    pub(super) fn key(&mut self, id: DeviceId, device: &Device) -> Option<Secret> {
        let Kind::Oath { key, .. } = &device.kind else { return None };
        Some(self.vault.open(self.keys, Owner::DeviceKey(id), key))
    }

    fn credentials(
        &mut self,
        client: ClientId,
        (id, user): (UserId, &User),
        now: Timestamp,
    ) -> Vec<Credential> {
        let state = self.state;
        let situation = Situation::at(state, client, Some(id), Origin::signed("192.0.2.1"), now);
        let allowed = match situation.expect("both exist").decide() {
            Access::Denied(_) => return Vec::new(),
            Access::Waived(_) => None,
            Access::SecondFactor { allowed, .. } => Some(allowed),
        };
        let mut credentials = vec![Credential::SomeMethod];
        if allowed.is_none() {
            credentials.push(Credential::Nothing);
        }
        for (id, device) in state.devices_of(user) {
            if allowed.as_ref().is_none_or(|allowed| allowed.allows(device.factor())) {
                credentials.extend(self.key(id, device).map(Credential::Token));
            }
        }
        credentials
    }

    fn shared_secrets(&mut self, id: ClientId, now: Timestamp) -> Vec<Secret> {
        let state = self.state;
        let Some(radius) = state.client(id).and_then(|client| client.radius()) else {
            return Vec::new();
        };
        let previous = radius.previous_secret.iter().filter(|previous| previous.until > now);
        let all = previous.map(|previous| &previous.secret).chain([&radius.secret]);
        all.map(|sealed| self.vault.open(self.keys, Owner::ClientSecret(id), sealed)).collect()
    }

    fn works(&self, key: AccessId, now: Timestamp) -> bool {
        let access = self.state.accesses().get(key).expect("it is listed");
        let Holder::Application { client, permissions, .. } = &access.holder else { return false };
        let actor = Actor::Application { client: *client, key };
        access.is_open(now)
            && permissions.iter().any(|it| self.state.check_some(&actor, *it).is_ok())
    }
}
