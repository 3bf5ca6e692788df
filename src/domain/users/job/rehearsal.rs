//! A preview is the run without its commit: the same steps propose the same signed changes, but to a draft.

use std::sync::Arc;

use watchword_admin_kit::caller::draft::Draft;
use watchword_admin_kit::outbox::time_of;
use watchword_admin_kit::{Caller, Result};
use watchword_api::SendingForecast;
use watchword_core::{Command, State};

use super::Jobs;
use super::later_changes::LaterChanges;
use super::requester::Requester;
use super::step::{Plan, Step};
use super::store::SharedJob;
use crate::outbox::MessageCounts;

/// What the rows so far would have done.
pub(super) struct Rehearsal {
    /// It proposes to the draft.
    pub(super) worker: Caller,
    pub(super) draft: Arc<Draft>,
    base: State,
    /// Until an upgrade is finished, invitations do not go through the outbox.
    direct_emails: u64,
}

impl Rehearsal {
    pub(super) fn new(caller: &Caller, base: State, job: &SharedJob) -> Result<Self> {
        let worker = Requester::of(&caller.context.actor)?.acting(caller, &caller.context.from);
        let worker = worker.with_context(job.lock().context_for(&worker.context));
        let (worker, draft) = worker.with_draft(base.clone())?;
        Ok(Self { worker, draft, base, direct_emails: 0 })
    }

    pub(super) fn state(&self) -> State {
        self.draft.state()
    }

    pub(super) async fn propose(&self, command: Command) -> Result<()> {
        // A draft would name a group before it checks the permission.
        self.worker.check(&self.state(), &command)?;
        Box::pin(self.worker.propose(command)).await?;
        self.draft.forget_changes();
        Ok(())
    }

    /// The messages of all rows. `None`: there are none.
    pub(super) fn sending(&self) -> Option<SendingForecast> {
        let state = self.state();
        let now = time_of(&state);
        let mut added = MessageCounts::added(&self.base, &state, now);
        added.emails += self.direct_emails;
        Some(added.forecast(&self.base, now)).filter(|it| !it.is_empty())
    }
}

impl Jobs {
    /// Makes `step` in the draft, and returns its plan. `None`: there is nothing to do.
    pub(super) async fn rehearse_step(
        &self,
        rehearsal: &mut Rehearsal,
        step: &Step,
    ) -> Result<Option<Plan>> {
        let state = rehearsal.state();
        let later = LaterChanges::default();
        let Some(plan) = self.plan(&rehearsal.worker, &state, step, &later).await? else {
            return Ok(None);
        };
        rehearsal.propose(plan.command.clone()).await?;
        if plan.invitation.as_ref().is_some_and(|it| it.command.email.is_none()) {
            rehearsal.direct_emails += 1;
        }
        Ok(Some(plan))
    }
}
