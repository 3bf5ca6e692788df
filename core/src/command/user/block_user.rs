//! Blocks a user.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::revocation::AccountEvent;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::check_text;
use crate::command::{Apply, Moment, RecordDigest, RecordVersion, Refusal, Text};
use crate::history::event::UserEventKind;
use crate::id::UserId;
use crate::state::State;
use crate::user::Block;

/// Refuses every attempt of the user until unblocked, or until a time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockUser {
    /// The user.
    pub user: UserId,
    /// The reason.
    pub reason: Arc<str>,
    /// The administrator who does it.
    pub by: Arc<str>,
    /// How long, in milliseconds; `None` for ever.
    pub for_ms: Option<u64>,
}

impl BlockUser {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for BlockUser {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user: id, ref reason, ref by, for_ms } = *self;
        check_text(reason, true, Text::Reason)?;
        state.check_owner_stays(id)?;
        let user = state.user_mut(id).ok_or(Refusal::UserUnknown)?;
        let until = for_ms.map(|ms| at.now.plus_ms(ms));
        let (reason, since) = (reason.clone(), at.now);
        user.block = Some(Box::new(Block { reason: reason.clone(), by: by.clone(), since, until }));
        state.record_event(at.now, id, by, UserEventKind::Blocked { until, reason });
        state.revoke(id, AccountEvent::ShutOut);
        Ok(())
    }
}

impl Audited for BlockUser {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.block"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::user(state, self.user)
    }

    fn reason(&self) -> Option<&Arc<str>> {
        Some(&self.reason)
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::User(self.user, Some(version)))
    }
}
