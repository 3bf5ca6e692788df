//! Undoes a change that its person has not made.

use std::sync::Arc;

use crate::command::audit::{Subject, record_own_change};
use crate::command::device::ownership::retire;
use crate::command::{Apply, Moment, Refusal};
use crate::history::event::{BY_USER, UserEventKind};
use crate::state::State;
use crate::user::Block;

/// A person who was notified of a change has neither made it nor asked for it. So everything ends that
/// may be an intruder's work, and nobody logs in until an administrator has helped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DisputeChange {
    /// The number of the notice.
    pub notice: u64,
}

impl DisputeChange {
    /// Its action in the audit log.
    pub const ACTION: &str = "user.object";
}

impl Apply for DisputeChange {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { notice: number } = *self;
        let user = state.disputable_notice(number, at.now).ok_or(Refusal::NoticeUnknown)?.user;
        let subject = Subject::user(state, user);
        let before = subject.fields(state);
        let blocks = state.dispute_blocks(user);
        for notice in state.notices.take_from(number, user) {
            for added in notice.added() {
                if state.owner_of(added) == Some(user) {
                    retire(state, added)?;
                }
            }
        }
        state.accesses.end_all_of(user, at.now);
        state.enrolments.end_all_of(user);
        // An administrator's block without an end keeps its reason.
        if let Some(record) = state.user_mut(user) {
            record.bypass = None;
            if blocks && record.block.as_ref().is_none_or(|block| block.until.is_some()) {
                let (reason, by): (Arc<str>, _) = ("did not make a change".into(), BY_USER.into());
                let kind = UserEventKind::Blocked { until: None, reason: reason.clone() };
                record.block = Some(Box::new(Block { reason, by, since: at.now, until: None }));
                state.record_event(at.now, user, &BY_USER.into(), kind);
            }
        }
        state.revoke_after_report(user, true, None);
        record_own_change(state, at, user, Self::ACTION, subject, &before);
        Ok(())
    }
}
