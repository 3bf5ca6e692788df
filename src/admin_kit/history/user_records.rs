//! Finds the records of one user, or of a name that no user has any more. The records of a deleted
//! user stay, and so do logins with names that nobody ever had.

use watchword_cluster::HistoryKey;
use watchword_core::access::permission::Permission;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::user::name::UserName;
use watchword_core::user::name_index::FullName;

use crate::find::find_user;
use crate::{AdminError, Caller, Result};

/// A present or former user, found by name.
pub struct RecordOwner {
    /// The name as an administrator has typed it.
    typed: String,
    name: FullName,
    user: Option<UserId>,
}

impl RecordOwner {
    /// Finds the user who has or had this name, in any spelling, or this id.
    pub fn called(state: &State, typed: &str) -> Result<Self> {
        let user = match find_user(state, typed) {
            Ok((id, _)) => Some(id),
            // A former user can only be told from a namesake by the id.
            Err(AdminError::NotFound { .. }) => typed.parse().ok(),
            Err(error) => return Err(error),
        };
        Ok(Self { typed: typed.to_owned(), name: FullName::canonical(typed)?, user })
    }

    /// Stands for all former users who had this name, also if a present user has it now.
    pub fn formerly_called(typed: &str) -> Result<Self> {
        Ok(Self { typed: typed.to_owned(), name: FullName::canonical(typed)?, user: None })
    }

    /// Whether a record belongs to this user. `user` is the user in the record, if it was known,
    /// and `username` the name there.
    pub fn is(&self, state: &State, user: Option<UserId>, username: &str) -> bool {
        // Somebody who is there now has had the name earlier.
        let is_gone = || user.is_none_or(|user| state.user(user).is_none());
        self.has_signed_in(user, username) && (self.user.is_some() || is_gone())
    }

    /// Whether a sign-in is this user's. A name that no user has now also finds the sign-ins under it
    /// of a user who was renamed.
    pub fn has_signed_in(&self, user: Option<UserId>, username: &str) -> bool {
        if self.user.is_some() {
            return user == self.user;
        }
        self.may_be(username.as_bytes())
            && FullName::canonical(username).is_ok_and(|name| name.may_be(&self.name))
    }

    /// Whether a record with this name may belong to this user. It is quick, and may be wrong only if it says yes.
    pub fn may_be(&self, username: &[u8]) -> bool {
        self.user.is_some() || may_spell(username, self.bare_name().as_str())
    }

    /// The name that was asked for, without its domain.
    pub(crate) fn bare_name(&self) -> &UserName {
        self.name.bare()
    }

    /// By what the archive finds the records. `None`: only by reading all of them, because those of
    /// a deleted user have an id that nobody knows.
    pub fn key(&self) -> Option<HistoryKey> {
        self.user.map(|user| HistoryKey::id(user.0))
    }

    /// Refuses a name that neither a user nor any of the records has: most likely it is misspelt.
    pub fn check(&self, has_records: impl FnOnce() -> bool) -> Result<()> {
        if self.user.is_some() || has_records() {
            return Ok(());
        }
        Err(AdminError::NotFound { what: "user", name: self.typed.clone() })
    }
}

/// Refuses a role for some groups that asks for the records of somebody else. The refusal is the same
/// whether or not there is such a user.
pub fn check_record_owner(
    caller: &Caller,
    state: &State,
    permission: Permission,
    name: Option<&str>,
) -> Result<()> {
    // The name may be the id of a user whom the role covers.
    match name.filter(|name| !caller.is_permitted(state, permission, name.parse().ok())) {
        Some(name) => caller.find_visible(state, permission, name).map(drop),
        None => Ok(()),
    }
}

/// Whether `presented` may be a spelling of the name `bare`. One with only visible ASCII characters contains it.
fn may_spell(presented: &[u8], bare: &str) -> bool {
    let mut parts = presented.windows(bare.len().max(1));
    !presented.iter().all(u8::is_ascii_graphic)
        || parts.any(|part| part.eq_ignore_ascii_case(bare.as_bytes()))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn another_plain_name_is_no_spelling() {
        assert!(!may_spell(b"CORP\\ann", "jo") && may_spell(b"CORP\\Jo", "jo"));
    }

    proptest! {
        #[test]
        fn no_spelling_is_missed(presented in r"[!-~]{1,12}|[aB@\\./ üＡ\x{200b}]{1,8}") {
            if let Ok(name) = FullName::canonical(&presented) {
                prop_assert!(may_spell(presented.as_bytes(), name.bare().as_str()));
            }
        }
    }
}
