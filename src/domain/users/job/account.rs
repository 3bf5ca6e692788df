//! Tells whether a user is still as an import has added them.

use serde::{Deserialize, Serialize};
use watchword_admin_kit::Result;
use watchword_core::id::UserId;
use watchword_core::sha256::sha256;
use watchword_core::{Refusal, State};
use watchword_keys::Owner;

use super::Jobs;

/// All that somebody could have changed about a user. A new data key changes none of it.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Account {
    digest: [u8; 32],
    /// A digest of the password's hash, and whether there is an NT hash.
    password: Option<([u8; 32], bool)>,
}

impl Jobs {
    pub(super) fn account_of(&self, state: &State, id: UserId) -> Result<Account> {
        let (user, digest) =
            state.user(id).zip(state.account_digest(id)).ok_or(Refusal::UserUnknown)?;
        let password = match &user.password {
            Some(password) => {
                let hash = self.replica.keys.open(Owner::UserPassword(id), &password.hash)?;
                Some((sha256(hash.as_slice()), password.nt_hash.is_some()))
            }
            None => None,
        };
        Ok(Account { digest, password })
    }
}
