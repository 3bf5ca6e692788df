//! Grants or withdraws a bypass.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::check_text;
use crate::command::{Apply, Moment, RecordDigest, RecordVersion, Refusal, Text};
use crate::history::event::UserEventKind;
use crate::id::{AccessId, UserId};
use crate::state::State;
use crate::user::notice::NoticeKind;
use crate::user::self_service::{Offer, SelfService};
use crate::user::{Bypass, User};

/// Lets the user log in once without a second factor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GrantBypass {
    /// The user.
    pub user: UserId,
    /// The reason.
    pub reason: Arc<str>,
    /// The administrator who does it.
    pub by: Arc<str>,
    /// How long, in milliseconds.
    pub for_ms: u64,
}

impl GrantBypass {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for GrantBypass {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user: id, ref reason, ref by, for_ms } = *self;
        check_text(reason, true, Text::Reason)?;
        let until = state.capped_expiry(at.issuer, at.now.plus_ms(for_ms));
        let user = state.user_mut(id).ok_or(Refusal::UserUnknown)?;
        let (reason, revision, issuer) = (reason.clone(), at.index, at.issuer);
        let bypass = Bypass {
            reason: reason.clone(),
            by: by.clone(),
            until,
            revision,
            issuer,
            used_in: None,
        };
        user.bypass = Some(Box::new(bypass));
        // An administrator withdraws a bypass by replacing it with one that ends at once.
        let is_withdrawn = for_ms == 0;
        let kind = if is_withdrawn {
            UserEventKind::BypassWithdrawn
        } else {
            UserEventKind::Bypassed { until, reason }
        };
        state.record_event(at.now, id, by, kind);
        Ok(())
    }
}

impl Audited for GrantBypass {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        if self.for_ms == 0 { "user.withdraw_bypass" } else { "user.bypass" }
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

    fn self_service(&self, state: &State, user: UserId, _: AccessId) -> Option<SelfService> {
        if self.user != user {
            return None;
        }
        if self.for_ms == 0 {
            return Some(SelfService::harmless(None));
        }
        let is_too_long =
            |user: &Arc<User>| self.for_ms > state.settings.own_bypass_seconds_max(user) * 1000;
        let refusal = state.user(user).is_some_and(is_too_long).then_some(Refusal::NotOffered);
        Some(SelfService {
            refusal,
            ..SelfService::of(Offer::Bypass).announcing(NoticeKind::Bypass)
        })
    }
}
