//! Ends a key or a session.

use crate::access::Holder;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target, client_name};
use crate::command::sync::put_source::authorize_source;
use crate::command::{AddKey, Apply, Moment, Refusal};
use crate::id::{AccessId, UserId};
use crate::state::State;
use crate::user::self_service::SelfService;

/// Ends a key or a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndAccess {
    /// The key or session.
    pub access: AccessId,
}

impl EndAccess {
    /// The permission that it needs for a session. A key needs that of [`AddKey`].
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for EndAccess {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        state.release_api_key(self.access);
        match state.accesses.end(self.access, at.now) {
            true => Ok(()),
            false => Err(Refusal::AccessUnknown),
        }
    }
}

impl Audited for EndAccess {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        let as_key = || state.check_permission(actor, AddKey::PERMISSION, None);
        match state.accesses.get(self.access).map(|access| &access.holder) {
            Some(&Holder::Person { user, .. }) => {
                state.check_permission(actor, Self::PERMISSION, Some(user))
            }
            Some(&Holder::Application { client, .. })
                if state.source_of_client(client).is_some() =>
            {
                authorize_source(state, actor).or_else(|_| as_key())
            }
            Some(Holder::Application { .. }) | None => as_key(),
        }
    }

    fn action(&self) -> &'static str {
        "access.end"
    }

    fn subject(&self, state: &State) -> Subject {
        let target = Target::Access(self.access);
        match state.accesses.get(self.access).map(|access| &access.holder) {
            Some(&Holder::Person { user, .. }) => Subject { target, ..Subject::user(state, user) },
            Some(&Holder::Application { client, .. }) => {
                Subject::new(client_name(state, client), target)
            }
            None => Subject::new("", Target::None),
        }
    }

    fn self_service(&self, state: &State, user: UserId, _: AccessId) -> Option<SelfService> {
        (state.accesses.get(self.access)?.person() == Some(user))
            .then(|| SelfService::harmless(None))
    }
}
