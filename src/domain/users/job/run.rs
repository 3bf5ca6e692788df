//! Works through the rows of a job, and waits while the cluster cannot decide.

use std::time::Duration;

use futures::future::join_all;
use watchword_admin_kit::mail::reminder::start_reminders;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{BulkAction, JobOutcome, JobState};
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_core::access::actor::Actor;
use watchword_core::command::ChangeOrigin;
use watchword_core::user::activation::CodeDigest;
use watchword_core::{Refusal, State};

use super::Jobs;
use super::later_changes::LaterChanges;
use super::step::Step;
use super::store::{Item, SharedJob, Work};
use crate::user::import_row::is_about_row;

/// Rows that are worked on at once. Their changes share the writes to the log.
const ROWS_AT_ONCE: usize = 64;
/// The same for invitations: mail servers limit the connections of one sender.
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
    /// The invitation that has been mailed.
    mailed: Option<CodeDigest>,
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
}

impl Jobs {
    /// Carries out the rows that wait, and returns the state in which that leaves the job.
    pub(super) async fn run_job(&self, worker: &Caller, job: &SharedJob) -> Result<JobState> {
        let (work, request, is_undo, length) = {
            let job = job.lock();
            (job.work.clone(), job.request, job.is_undo, job.items.len())
        };
        let at_once = match work {
            Work::Bulk(BulkAction::Invite | BulkAction::InviteAgain, _) => MAILS_AT_ONCE,
            Work::Bulk(..) | Work::Import | Work::OverwritingImport => ROWS_AT_ONCE,
        };
        let mut context = worker.context.without_receipt(request).for_row(usize::from(is_undo));
        context.origin = match work {
            Work::Import => ChangeOrigin::Import,
            Work::OverwritingImport => ChangeOrigin::OverwritingImport,
            Work::Bulk(..) => ChangeOrigin::Manual,
        };
        context.file = job.lock().file;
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
            let mut tries = Tries { item, place, number, mailed: None, remark: None };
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
            return Ok(true);
        }
        check_worker(worker, &state, &run.work)?;
        let Some(plan) = self.plan(worker, &state, step, &run.later).await? else {
            return Ok(false);
        };
        run.later.check(step)?;
        tries.remark = plan.remark;
        if !plan.undo.is_empty() {
            tries.set_undo(plan.undo);
            self.save_row(run, tries.place, tries.item).await?;
        }
        let Some(invitation) = plan.invitation else {
            return worker.propose(plan.command).await.map(|()| !plan.only_confirms);
        };
        // The new code ends the earlier one, so it is stored only when its mail has gone out.
        if tries.mailed != Some(invitation.digest) {
            let signed = worker.context.sign(&self.replica.cluster, plan.command.clone())?;
            self.mail_ahead(&state, signed, &invitation).await?;
            tries.mailed = Some(invitation.digest);
        }
        worker.propose(plan.command).await?;
        let codes = vec![(invitation.digest, invitation.seed)];
        if let Err(error) = start_reminders(&self.replica, codes, invitation.for_ms).await {
            tries.remark = Some(format!("cannot schedule reminders: {}", chain(&error)));
        }
        Ok(true)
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
