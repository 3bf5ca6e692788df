//! Tells whether a user is still as an import has added them.
//!
//! The version of the record cannot tell: a new data key changes it, and a new invitation or a used
//! passcode does not.

use std::sync::Arc;

use watchword_core::history::Digest;
use watchword_core::id::UserId;
use watchword_core::sparse::Sparse;
use watchword_core::time::Timestamp;
use watchword_core::user::User;
use watchword_core::user::device::Oath;
use watchword_core::{Refusal, State};
use watchword_keys::Owner;

use super::Jobs;
use crate::AdminError;

/// All that somebody could have changed about a user, without anything that is sealed.
#[derive(Clone, PartialEq)]
pub(super) struct Account {
    record: User,
    /// A digest of the password's hash, and whether there is an NT hash.
    password: Option<(Digest, bool)>,
    /// The label of each device, and the counter of a token.
    devices: Vec<(Arc<str>, Option<Oath>)>,
    has_role: bool,
    is_invited: bool,
}

impl Jobs {
    pub(super) fn account_of(&self, state: &State, id: UserId) -> Result<Account, AdminError> {
        let user = state.user(id).ok_or(Refusal::UserUnknown)?;
        let password = match &user.password {
            Some(password) => {
                let hash = self.replica.keys.open(Owner::UserPassword(id), &password.hash)?;
                Some((Digest::default().then(hash.as_slice()), password.nt_hash.is_some()))
            }
            None => None,
        };
        let devices = state.devices_of(user);
        Ok(Account {
            // Anybody can type a wrong password.
            record: User {
                password: None,
                password_lockout: Sparse::default(),
                passcode_lockout: Sparse::default(),
                created: Timestamp(0),
                ..User::clone(user)
            },
            password,
            devices: devices.map(|(_, it)| (it.label.clone(), it.oath().cloned())).collect(),
            has_role: !state.grants(id).is_empty(),
            is_invited: state.activations().invites(id, state.time()),
        })
    }
}
