//! Files a sign-in that has found no user under its name, so that an erasure reaches it.
//!
//! People mistype their domain, or try to sign in before they were added and after they were deleted. Such a
//! record gets an ID that follows from the name without its domain, and is erased like a user's record. The
//! record carries that ID: the folding of names may change with Unicode, and the digests must not.

use crate::id::UserId;
use crate::login::attempt::Attempt;
use crate::user::name::UserName;
use crate::user::naming::application::{NameDigest, digest};

/// Ends each such ID.
const MARK: [u8; 4] = *b"name";
/// Ends the ID of a word that an erasure takes out of [free text](super::free_text), and out of nothing else.
const WORD_MARK: [u8; 4] = *b"word";

impl UserId {
    /// Whether this is no user's ID, but that of a name under which sign-ins have found no user.
    pub fn is_typed_name(self) -> bool {
        self.0.ends_with(&MARK)
    }

    /// The ID of the same name as a word. Both begin alike, so the archive finds them by one key.
    pub(crate) fn as_word(mut self) -> Self {
        if let Some(end) = self.0.last_chunk_mut() {
            *end = WORD_MARK;
        }
        self
    }
}

/// The ID of the name in `attempt`, if that has found no user.
pub(crate) fn of_attempt(attempt: &Attempt) -> Option<UserId> {
    if attempt.user.is_some() { None } else { id_of(&attempt.username) }
}

/// The ID of a name as it was typed. `None`: nobody can have that name.
pub(crate) fn id_of(typed: &str) -> Option<UserId> {
    let name = UserName::canonical(typed).ok()?;
    Some(id_of_digest(digest(name.as_str())))
}

/// The same for the digest of a canonical name.
pub(crate) fn id_of_digest(mut name: NameDigest) -> UserId {
    if let Some(end) = name.last_chunk_mut() {
        *end = MARK;
    }
    UserId(name)
}
