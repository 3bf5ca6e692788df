//! Records that an administrator tests a phone, a provider or a password.

use smol_str::SmolStr;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::check_text;
use crate::command::{Apply, Moment, Refusal, Text};
use crate::id::{DeviceId, ProviderId, UserId};
use crate::state::State;

/// Puts a test into the history, and changes nothing else. A test can cost money, disturb somebody or
/// lock somebody out, so the node makes it only after this.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoteTest {
    /// A test of a user's phone.
    Phone(DeviceId),
    /// A test of a provider, with a number that the administrator has typed.
    Provider(ProviderId),
    /// A test of a sign-in.
    SignIn {
        /// The user whom the name means, if there is one.
        user: Option<UserId>,
        /// The name that the administrator has typed.
        name: SmolStr,
    },
    /// A test of a password at the servers of a directory, where no lockout of ours protects the account.
    Directory {
        /// The user whom the name means, if there is one.
        user: Option<UserId>,
        /// The name that the administrator has typed.
        name: SmolStr,
    },
}

impl Apply for NoteTest {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        match *self {
            Self::Phone(id) => state.device(id).map(|_| ()).ok_or(Refusal::DeviceUnknown),
            Self::Provider(id) => state.provider(id).map(|_| ()).ok_or(Refusal::ProviderUnknown),
            Self::SignIn { ref name, .. } | Self::Directory { ref name, .. } => {
                check_text(name, false, Text::Profile)
            }
        }
    }
}

impl Audited for NoteTest {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        match *self {
            Self::Phone(id) => {
                state.check_permission(actor, Permission::HelpUsers, state.owner_of(id))
            }
            Self::Provider(_) => state.check_permission(actor, Permission::EditProviders, None),
            Self::SignIn { user, .. } => state.check_permission(actor, Permission::HelpUsers, user),
            Self::Directory { user, .. } => {
                state.check_permission(actor, Permission::EditDirectories, user)
            }
        }
    }

    fn action(&self) -> &'static str {
        match self {
            Self::Phone(_) => "device.test",
            Self::Provider(_) => "provider.test",
            Self::SignIn { .. } => "user.test",
            Self::Directory { .. } => "user.test_password",
        }
    }

    fn subject(&self, state: &State) -> Subject {
        match *self {
            Self::Phone(id) => Subject::device(state, id),
            Self::Provider(id) => {
                let name = state.provider(id).map(|provider| &*provider.fields.name);
                Subject::new(name.unwrap_or_default(), Target::None)
            }
            Self::SignIn { user, ref name } | Self::Directory { user, ref name } => user
                .map_or_else(|| Subject::new(name, Target::None), |id| Subject::person(state, id)),
        }
    }
}
