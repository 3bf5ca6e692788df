//! Works through the rows of a job, and waits while the cluster cannot decide.

use std::time::Duration;

use futures::future::join_all;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{BulkAction, JobOutcome, JobState};
use watchword_base::clock;
use watchword_core::access::actor::Actor;
use watchword_core::{Refusal, State};

use super::Jobs;
use super::holdings::Holdings;
use super::later_changes::LaterChanges;
use super::new_groups;
use super::step::Step;
use super::store::{Item, SharedJob, Work};
use crate::user::import_row::is_about_row;
use crate::user::invitation::{PlannedInvitation, email_before_upgrade};

/// Rows that are worked on at once. Their changes share the writes to the log.
const ROWS_AT_ONCE: usize = 64;
/// The same for invitations that are mailed without the outbox: mail servers limit the connections of one sender.
const MAILS_AT_ONCE: usize = 8;
/// How long a step may fail before the job stops, and the pause between its tries.
const STALL_TIMEOUT: Duration = Duration::from_secs(300);
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// What the rows of a running job share.
struct Run<'a> {
    job: &'a SharedJob,
    work: Work,
    later: LaterChanges,
    /// For steps that must not run side by side; see [`Step::needs_turn`].
    turn: tokio::sync::Mutex<()>,
}

/// What a step knows from its earlier tries.
struct Tries<'a> {
    /// The row, and its place in the job.
    item: &'a mut Item,
    place: usize,
    /// The place of the step in the row.
    number: usize,
    /// The invitation that it has proposed.
    invitation: Option<PlannedInvitation>,
    /// What the step has left out.
    remark: Option<String>,
}

impl Tries<'_> {
    fn set_undo(&mut self, steps: Vec<Step>) {
        self.item.user = steps.iter().find_map(Step::user).or(self.item.user);
        if let Some(undo) = self.item.undo.get_mut(self.number) {
            *undo = steps;
        }
    }

    /// Follows a change that was made.
    async fn finish(&mut self, worker: &Caller) -> Result<()> {
        if let Some(PlannedInvitation { command, seed }) = self.invitation.take()
            && let Err(why) = email_before_upgrade(worker, &command, seed).await
        {
            self.remark = Some(format!("cannot send the email: {why}; resend the invitation"));
        }
        if let Some(held) = self.item.held.as_ref().filter(|held| !held.is_empty()) {
            let mut losses = held.lost_in(&worker.state().await?);
            losses.invitation = losses.invitation.or(self.item.row.losses.invitation);
            self.item.row.losses = losses;
        }
        Ok(())
    }
}

impl Jobs {
    /// Carries out the rows that wait, and returns the state in which that leaves the job.
    pub(super) async fn run_job(&self, worker: &Caller, job: &SharedJob) -> Result<JobState> {
        let (work, request, is_undo, length) = {
            let job = job.lock();
            (job.work.clone(), job.request, job.is_undo, job.items.len())
        };
        let is_invitation =
            matches!(work, Work::Bulk(BulkAction::Invite | BulkAction::InviteAgain, _));
        let has_outbox = self.replica.cluster.look(|state| state.rules().has_outbox);
        let at_once = if is_invitation && !has_outbox { MAILS_AT_ONCE } else { ROWS_AT_ONCE };
        let context = job.lock().context_for(&worker.context);
        let context = context.without_receipt(request).for_row(usize::from(is_undo));
        let later = self.later_changes(job).await?;
        self.store.save(job).await?;
        let run = Run { job, work, later, turn: tokio::sync::Mutex::default() };
        for first in (0..length).step_by(at_once) {
            let mut rows = Vec::new();
            for place in first..first + at_once {
                let item = job.lock().items.get(place).filter(|it| !it.steps.is_empty()).cloned();
                if let Some(item) = item {
                    let worker = worker.with_context(context.for_row(place));
                    rows.push(self.run_row(worker, &run, place, item));
                }
            }
            if job.lock().is_stopping && !rows.is_empty() {
                return Ok(JobState::Stopped);
            }
            join_all(rows).await.into_iter().collect::<Result<(), _>>()?;
        }
        let worker = worker.with_context(context.for_row(length));
        new_groups::remove_unused(&worker, job, &run.later).await?;
        Ok(JobState::Done)
    }

    /// An error stops the job. The row then still waits, but what it may have done can be undone.
    async fn run_row(
        &self,
        worker: Caller,
        run: &Run<'_>,
        place: usize,
        mut item: Item,
    ) -> Result<()> {
        let ran = self.run_steps(&worker, run, place, &mut item).await;
        let saved = self.save_row(run, place, &item).await;
        if let Some(stored) = run.job.lock().items.get_mut(place) {
            *stored = item;
        }
        ran.and(saved)
    }

    async fn save_row(&self, run: &Run<'_>, place: usize, item: &Item) -> Result<()> {
        let Some(files) = &self.store.files else { return Ok(()) };
        let id = run.job.lock().id.clone();
        files.append(id, place, item).await
    }

    async fn run_steps(
        &self,
        worker: &Caller,
        run: &Run<'_>,
        place: usize,
        item: &mut Item,
    ) -> Result<()> {
        item.undo.resize_with(item.steps.len(), Vec::new);
        let (mut outcome, mut reasons) = (None, Vec::new());
        for (number, step) in item.steps.clone().iter().enumerate() {
            let mut tries = Tries { item, place, number, invitation: None, remark: None };
            match self.run_step(worker, run, step, &mut tries).await {
                Ok(true) if matches!(step, Step::Add { .. }) => outcome = Some(JobOutcome::Added),
                Ok(true) => outcome = Some(JobOutcome::Changed),
                Ok(false) => tries.set_undo(Vec::new()),
                Err(error) if is_about_row(&error) => {
                    tries.set_undo(Vec::new());
                    self.replica.cluster.look(|state| check_worker(worker, state, &run.work))?;
                    reasons.push(error.to_string());
                }
                Err(error) => return Err(error),
            }
            reasons.extend(tries.remark);
        }
        let otherwise =
            if reasons.is_empty() { JobOutcome::Unchanged } else { JobOutcome::Refused };
        item.row.outcome = outcome.unwrap_or(otherwise);
        if outcome.is_none() {
            item.row.fields.clear();
        }
        if !reasons.is_empty() || matches!(run.work, Work::Bulk(..)) {
            item.row.reason = (!reasons.is_empty()).then(|| reasons.join("; "));
        }
        // They may hold passwords and keys.
        item.steps = Vec::new();
        item.held = None;
        Ok(())
    }

    /// Returns whether the step has changed something. All its tries have one request id, so it is made
    /// once, and a lost answer is no reason to report it wrongly.
    async fn run_step(
        &self,
        worker: &Caller,
        run: &Run<'_>,
        step: &Step,
        tries: &mut Tries<'_>,
    ) -> Result<bool> {
        let needs_turn = self.replica.cluster.look(|state| step.needs_turn(state));
        let _turn = if needs_turn { Some(run.turn.lock().await) } else { None };
        let since = clock::monotonic();
        loop {
            let worker = worker.with_context(worker.context.for_row(tries.number));
            let error = match self.try_step(&worker, run, step, tries).await {
                Err(error) if is_transient(&error) => error,
                result => return result,
            };
            if run.job.lock().is_stopping
                || clock::monotonic().saturating_sub(since) > STALL_TIMEOUT
            {
                // The change may still be made, so its undoing is kept.
                return Err(match error {
                    AdminError::Refused(refusal) => AdminError::NotNow(refusal),
                    error => error,
                });
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    async fn try_step(
        &self,
        worker: &Caller,
        run: &Run<'_>,
        step: &Step,
        tries: &mut Tries<'_>,
    ) -> Result<bool> {
        let state = worker.state().await?;
        if worker.context.is_repeated(&state) {
            tries.finish(worker).await?;
            return Ok(true);
        }
        check_worker(worker, &state, &run.work)?;
        let Some(plan) = self.plan(worker, &state, step, &run.later).await? else {
            return Ok(false);
        };
        run.later.check(step)?;
        tries.remark = plan.remark;
        tries.invitation = plan.invitation;
        if tries.item.held.is_none() {
            tries.item.held = step.user().map(|user| Holdings::of(&state, user));
        }
        if !matches!(run.work, Work::Bulk(..)) && !run.later.is_undo {
            tries.item.new_groups.extend(new_groups::created_by(&state, &plan.command));
        }
        if !plan.undo.is_empty() {
            tries.set_undo(plan.undo);
            self.save_row(run, tries.place, tries.item).await?;
        }
        worker.propose(plan.command).await?;
        tries.finish(worker).await?;
        Ok(!plan.only_confirms)
    }
}

/// Stops the job of somebody who has lost the right to it. Otherwise each row would be refused.
fn check_worker(worker: &Caller, state: &State, work: &Work) -> Result<()> {
    work.check(state, &worker.context.actor).map_err(|refusal| {
        let (name, needs) = (worker.caller_name(state), work.needs().name());
        AdminError::Conflict(match (refusal, &worker.context.actor) {
            (Refusal::AccessUnknown, Actor::Session { .. }) => {
                format!("the job was started by {name} in a session that is no longer active")
            }
            _ => format!("{name} no longer has the {needs} permission"),
        })
    })
}

/// Whether the same step may succeed a little later.
fn is_transient(error: &AdminError) -> bool {
    matches!(
        error,
        AdminError::Propose(_)
            | AdminError::Read(_)
            | AdminError::Refused(Refusal::ChangedMeanwhile | Refusal::DataKeyReplaced)
    )
}
