//! Finds out whose record was changed between two states. Both share what is the same, so this takes
//! about as long as there are changes.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::id::{SourceId, UserId};
use crate::persistent_map::{Change, OrdMap, changes};
use crate::sha256::sha256;
use crate::sparse::Sparse;
use crate::state::State;
use crate::sync::Standing;
use crate::time::Timestamp;
use crate::user::User;

/// All users, as they were at some moment.
#[derive(Clone)]
pub struct People {
    users: OrdMap<UserId, Arc<User>>,
}

impl State {
    /// All users, to find out later who has changed.
    pub fn people(&self) -> People {
        People { users: self.users.clone() }
    }

    /// A digest of all that somebody could change about the user `id`, apart from the password. Unlike the
    /// version of the record, a new data key does not change it, and an invitation or a used passcode does.
    pub fn account_digest(&self, id: UserId) -> Option<[u8; 32]> {
        let user = self.user(id)?;
        // Anybody can type a wrong password.
        let record = User {
            password: None,
            password_lockout: Sparse::default(),
            passcode_lockout: Sparse::default(),
            created: Timestamp(0),
            ..User::clone(user)
        };
        let devices = self.devices_of(user).map(|(_, it)| (it.label.clone(), it.oath().cloned()));
        let has_role = !self.grants(id).is_empty();
        let is_invited = self.activations.invites(id, self.time);
        let format = self.format();
        let mut bytes = format.encode(&(record, Vec::from_iter(devices), (has_role, is_invited)));
        // These tables are empty for a new user, and then add nothing.
        bytes.extend(self.notes(id).iter().flat_map(|note| note.text.bytes()));
        bytes.extend(self.deletion_hold(id).map(|_| b'h'));
        bytes.extend(self.exemptions_of(id).map(|_| b'e'));
        bytes.extend(self.entra_links.of(id).map(|_| b'l'));
        bytes.extend(self.unexpired_pass(id, self.time).map(|_| b'p'));
        Some(sha256(bytes))
    }
}

impl People {
    /// Users who have got other names, devices or a new profile since `earlier`, may log in otherwise,
    /// were added or are gone. What changes with each login does not count, such as a wrong guess.
    pub fn changed_since(&self, earlier: &Self) -> BTreeSet<UserId> {
        let mut changed = BTreeSet::new();
        for Change { key, before, after } in changes(&earlier.users, &self.users) {
            let is_same = before.zip(after).is_some_and(|(before, after)| {
                (&before.name, &before.names, &before.profile, &before.devices)
                    == (&after.name, &after.names, &after.profile, &after.devices)
                    && (before.enabled, &before.block, &before.bypass)
                        == (after.enabled, &after.block, &after.bypass)
                    && before.has_enrolled == after.has_enrolled
                    && secrets(before) == secrets(after)
                    && locks(before) == locks(after)
                    && closed_at(before) == closed_at(after)
                    && origin(before) == origin(after)
            });
            if !is_same {
                changed.insert(*key);
            }
        }
        changed
    }
}

/// When the user's locks end, or have ended.
fn locks(user: &User) -> [Option<Timestamp>; 2] {
    [&user.password_lockout, &user.passcode_lockout]
        .map(|lockout| lockout.locked_until(Timestamp(0)))
}

/// The last failure, if it has left the user locked out at unfamiliar locations.
fn closed_at(user: &User) -> Option<Timestamp> {
    let lockout = &user.password_lockout;
    lockout.passwords.filter(|passwords| passwords.is_closed).map(|_| lockout.last_failure)
}

/// The user's source, and whether it still has the user.
fn origin(user: &User) -> Option<(SourceId, Standing)> {
    user.link.as_ref().map(|link| (link.source, link.standing))
}

/// What decides where the user's password and PIN work.
fn secrets(user: &User) -> impl PartialEq + use<> {
    let password = user.password.as_ref().map(|it| (it.is_temporary, it.nt_hash.is_some()));
    (password, user.pin.as_ref().map(|pin| (pin.is_temporary, pin.set)))
}
