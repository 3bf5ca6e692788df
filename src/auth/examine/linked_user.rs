//! Which directories may check the password of a user who is linked to an entry, and how.
//!
//! A name may belong to somebody else in another domain, or in the same domain after a rename. That
//! person's password must not open this user's account.

use watchword_core::client::Source;
use watchword_core::directory::{Bind, Directory, DirectoryKind, Ldap};
use watchword_core::id::DirectoryId;
use watchword_core::mutant::Mutant;
use watchword_core::state::State;
use watchword_core::user::User;
use watchword_directory::EntryRef;

use crate::{Credential, Request};

/// How a directory is asked about a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Asking {
    /// By the name that the user has typed.
    ByName,
    /// By the id of the user's entry.
    ByEntry(EntryRef),
    /// Not at all: it could only know a namesake.
    Never,
}

impl Asking {
    /// How the client's directory `id` is asked about `user`, for `request`.
    pub(crate) fn of(
        state: &State,
        request: &Request,
        user: &User,
        id: DirectoryId,
        directory: &Directory,
    ) -> Self {
        let link = EntryRef::of(state, user);
        let Some((own, entry)) = link.filter(|_| !Mutant::BindByName.is_active()) else {
            return Self::ByName;
        };
        // LDAP can check nothing but a password, or whether there is an account.
        let asks_own = (matches!(request.credential, Credential::Typed(_))
            || request.passkey_alone().is_some())
            && request.policy.first_factor.sources().contains(&Source::Directory(own));
        match &directory.kind {
            // Another domain has the entry if the user has moved there since the last run.
            DirectoryKind::Ldap(Ldap { bind: Bind::Search(_), preset, .. })
                if asks_own
                    || *preset == Some(entry.preset)
                    || state.sources_of_directory(id).next().is_some() =>
            {
                Self::ByEntry(entry)
            }
            DirectoryKind::Ldap(_) | DirectoryKind::Winbind(_) if asks_own => Self::Never,
            // The administrator has chosen another keeper of passwords, which knows only names.
            DirectoryKind::Ldap(_) | DirectoryKind::Winbind(_) | DirectoryKind::Radius(_) => {
                Self::ByName
            }
        }
    }
}
