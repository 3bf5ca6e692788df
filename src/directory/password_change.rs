//! A user's own change of a password at a directory: whether it is possible, and how it ends.

use serde::{Deserialize, Serialize};
use watchword_base::compiled_here;
use watchword_core::directory::{Bind, Directory, DirectoryKind, Security};
use watchword_core::id::DirectoryId;

use crate::{Directories, DirectoryClient, DirectoryError, EntryRef, text};

/// A change that a user asks for.
#[derive(Clone, Copy)]
pub struct PasswordReplacement<'a> {
    /// The user's name, as the user typed it.
    pub name: &'a str,
    /// The user's entry. A directory that searches looks for it, and not for the name.
    pub entry: Option<EntryRef>,
    /// The present password.
    pub old: &'a str,
    /// The new one.
    pub new: &'a str,
}

/// Why a password was not changed. The texts are for its user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum NewPasswordError {
    /// It has fewer characters than this.
    #[error("This password is too short. Use at least {0} characters.")]
    ShorterThan(u64),
    /// The same, but the directory does not say how many it wants.
    #[error("This password is too short. Choose a longer one.")]
    TooShort,
    /// It is too long.
    #[error("This password is too long. Choose a shorter one.")]
    TooLong,
    /// It is a common password, or close to one.
    #[error(
        "This password is common or easy to guess. Choose another, such as several unrelated words."
    )]
    Guessable,
    /// It has too few kinds of character, or a name of its user.
    #[error(
        "This password is too simple. Mix upper and lower case, numbers and symbols, and leave out your name."
    )]
    TooSimple,
    /// It is the present one, or an earlier one.
    #[error("You have used this password before. Choose a different one.")]
    UsedBefore,
    /// The present one is not old enough.
    #[error("Your password was changed too recently. Try again later, or contact your help desk.")]
    TooRecent,
    /// It breaks a rule that the directory does not name.
    #[error(
        "This password is not allowed. You may have used it before, or it may be easy to guess."
    )]
    NotAllowed,
    /// The present password is another.
    #[error("Your current password is incorrect.")]
    CurrentWrong,
    /// The user is locked.
    #[error("There have been too many incorrect attempts. Try again later.")]
    Locked,
    /// The directory takes no change from these nodes.
    #[error(
        "Your password cannot be changed here. Change it on your work computer, or contact your help desk."
    )]
    Impossible,
}

impl NewPasswordError {
    /// Its name in metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::ShorterThan(_) | Self::TooShort => "too short",
            Self::TooLong => "too long",
            Self::TooSimple | Self::Guessable => "too simple",
            Self::UsedBefore => "used before",
            Self::TooRecent => "too recent",
            Self::NotAllowed => "not allowed",
            Self::CurrentWrong => "wrong password",
            Self::Locked => "locked",
            Self::Impossible => "impossible",
        }
    }
}

/// Whether users can change their passwords at `directory`, as far as its settings show.
pub fn changes_passwords(directory: &Directory) -> bool {
    let DirectoryKind::Ldap(settings) = &directory.kind else { return false };
    // Such a template names a user of Active Directory, who cannot bind with an expired password.
    // And there is no account that could pass the change on.
    let lacks_account = matches!(&settings.bind, Bind::Template(name) if !name.contains('='));
    !lacks_account && settings.servers.iter().all(|server| server.security != Security::None)
}

impl Directories {
    /// Has `directory` change a password as its user's own change, so that its policy applies.
    ///
    /// # Errors
    /// When it does not answer. The password may have been changed nevertheless.
    #[compiled_here]
    pub async fn change_password(
        &self,
        id: DirectoryId,
        directory: &Directory,
        change: &PasswordReplacement<'_>,
    ) -> Result<Result<(), NewPasswordError>, DirectoryError> {
        // For an empty one, the server would draw a password (RFC 3062 section 3).
        if change.new.is_empty() {
            return Ok(Err(NewPasswordError::TooShort));
        }
        let (old, new) = (text(change.old.as_bytes()), text(change.new.as_bytes()));
        match self.client(id, directory)? {
            DirectoryClient::Ldap(client) if changes_passwords(directory) && !old.is_empty() => {
                client
                    .change_password(PasswordReplacement { old: &old, new: &new, ..*change })
                    .await
            }
            _ => Ok(Err(NewPasswordError::Impossible)),
        }
    }
}
