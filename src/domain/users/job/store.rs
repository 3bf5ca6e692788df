//! The jobs of this node, and the states through which each goes. Nothing here changes a user.

use std::cmp::Reverse;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;
use watchword_admin_kit::{ActorContext, AdminError, Caller, Result};
use watchword_api::{
    BulkAction, InvitationLoss, JOB_PAGE_ROWS, JobCounts, JobDetails, JobLosses, JobOutcome,
    JobRow, JobRowFilter, JobState, JobView, SendingForecast, UserLosses,
};
use watchword_base::clock::{self, rfc3339};
use watchword_base::random;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::command::ChangeOrigin;
use watchword_core::id::{RequestId, UserId};
use watchword_core::sealed::KeyId;
use watchword_core::time::Timestamp;
use watchword_core::user::unconfirmed::FileDigest;
use watchword_core::{Refusal, State};

use super::Jobs;
use super::file::JobFiles;
use super::holdings::Holdings;
use super::requester::Requester;
use super::step::Step;

/// How long a job is kept that nobody has started. It may hold passwords, and it gets out of date.
const UNSTARTED_KEPT: Duration = Duration::from_secs(3_600);
/// How long any other is kept after its end, and can be undone.
pub(super) const STARTED_KEPT: Duration = Duration::from_secs(24 * 3_600);
/// The jobs of one person at one node, by how far they are.
const ACTIVE_MAX: usize = 3;
const UNSTARTED_MAX: usize = 3;
const STARTED_MAX: usize = 20;

/// The jobs of this node, the latest first.
#[derive(Clone, Default)]
pub(super) struct JobStore {
    jobs: Arc<Mutex<Vec<SharedJob>>>,
    /// `None`: the node has no disk.
    pub(super) files: Option<JobFiles>,
    /// The files from before the restart whose key is missing so far. `None`: the folder was not read yet.
    unopened: Arc<tokio::sync::Mutex<Option<Vec<PathBuf>>>>,
    /// Held while a file is replaced, so that no earlier version overtakes a later one.
    saving: Arc<tokio::sync::Mutex<()>>,
}

/// What a file has of a job, besides its rows.
#[derive(Serialize, Deserialize)]
pub(super) struct SavedJob {
    pub(super) id: String,
    work: Work,
    owner: Requester,
    by: String,
    created: Timestamp,
    saved: Timestamp,
    first_record: u64,
    request: RequestId,
    state: JobState,
    is_undo: bool,
    problem: Option<String>,
    notes: Vec<String>,
    total: usize,
    #[serde(default)]
    details: JobDetails,
    #[serde(default)]
    sending: Option<SendingForecast>,
    #[serde(default)]
    ticket: Option<String>,
}

#[derive(Clone)]
pub(super) struct SharedJob(Arc<Mutex<Job>>);

pub(super) struct Job {
    /// It begins with the number of this node.
    pub(super) id: String,
    pub(super) work: Work,
    pub(super) details: JobDetails,
    pub(super) sending: Option<SendingForecast>,
    /// The reason or ticket of its changes: the latest that a request to prepare, start or undo it has given.
    pub(super) ticket: Option<String>,
    /// The file of an import. It is not saved: without it, importing the file again counts as a new decision.
    pub(super) file: Option<FileDigest>,
    pub(super) owner: Requester,
    by: String,
    created: Timestamp,
    /// The number of the first record of the history that its preparation has not seen.
    pub(super) first_record: u64,
    /// The ids of its changes follow from this, so that a step is safe to try again. It is a secret.
    pub(super) request: RequestId,
    state: JobState,
    pub(super) is_undo: bool,
    pub(super) is_stopping: bool,
    /// Fires when no task works on it any more.
    pub(super) rested: CancellationToken,
    /// When that was, by the monotonic clock.
    rested_at: Duration,
    /// For how long it had been at rest before the node restarted.
    earlier_rest: Duration,
    problem: Option<String>,
    pub(super) notes: Vec<String>,
    /// How many rows it has to check, or to work through.
    pub(super) total: usize,
    pub(super) items: Vec<Item>,
    /// The rows follow the erasures up to this [`State::erasure_count`].
    pub(super) erasure_count: u64,
    /// Whether its file may still have rows that were erased.
    pub(super) has_erased_rows: bool,
    /// The key with which this process has last saved it.
    file_key: Option<KeyId>,
}

/// What a job does.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Work {
    Import,
    /// An import that may undo what was taken from its users.
    OverwritingImport,
    /// With its group.
    Bulk(BulkAction, Option<String>),
}

/// One row of a job.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Item {
    pub(super) row: JobRow,
    /// Whom it is about, once that is known.
    #[serde(default)]
    pub(super) user: Option<UserId>,
    /// What is left to do.
    pub(super) steps: Vec<Step>,
    /// For each step that may have changed something, the steps that undo it.
    pub(super) undo: Vec<Vec<Step>>,
    /// What its user had before its first change, until it is done.
    #[serde(default)]
    pub(super) held: Option<Holdings>,
    /// The groups that this row of an import has created.
    #[serde(default)]
    pub(super) new_groups: Vec<String>,
}

impl Jobs {
    /// Adds a job of `caller` without rows. It is being prepared.
    pub(super) async fn add_job(
        &self,
        caller: &Caller,
        state: &State,
        work: Work,
    ) -> Result<SharedJob> {
        self.store.restore().await;
        let owner = Requester::of(&caller.context.actor)?.owner();
        let job = SharedJob(Arc::new(Mutex::new(Job {
            id: format!("{}-{:016x}", self.replica.node(), u64::from_be_bytes(random::bytes()?)),
            work,
            details: JobDetails::default(),
            sending: None,
            ticket: caller.context.ticket.as_deref().map(str::to_owned),
            file: None,
            owner: owner.clone(),
            by: caller.caller_name(state).to_string(),
            created: clock::now(),
            first_record: state.history().next(),
            request: RequestId(random::bytes()?),
            state: JobState::Preparing,
            is_undo: false,
            is_stopping: false,
            rested: CancellationToken::new(),
            rested_at: clock::monotonic(),
            earlier_rest: Duration::ZERO,
            problem: None,
            notes: Vec::new(),
            total: 0,
            items: Vec::new(),
            erasure_count: 0,
            has_erased_rows: false,
            file_key: None,
        })));
        let mut jobs = self.store.lock();
        // The new job will be one of each kind in its turn.
        let (mut active, mut unstarted, mut started) = (1, 1, 1);
        jobs.retain(|other| {
            let other = other.lock();
            let (count, max) = match other.state {
                _ if other.owner != owner => return true,
                JobState::Preparing | JobState::Running => (&mut active, usize::MAX),
                JobState::Ready | JobState::Cancelled => (&mut unstarted, UNSTARTED_MAX),
                JobState::Stopped | JobState::Done => (&mut started, STARTED_MAX),
            };
            *count += 1;
            self.store.keeps(&other, *count <= max)
        });
        if active > ACTIVE_MAX {
            return Err(AdminError::Conflict(format!(
                "you already have {ACTIVE_MAX} jobs running; wait for one to finish, or stop one"
            )));
        }
        jobs.insert(0, job.clone());
        Ok(job)
    }
}

impl JobStore {
    /// Those whose time is not over. The others are forgotten.
    pub(super) fn all(&self) -> Vec<SharedJob> {
        let mut jobs = self.lock();
        jobs.retain(|job| {
            let job = job.lock();
            self.keeps(&job, !job.has_expired())
        });
        jobs.clone()
    }

    /// Returns `is_kept`, and removes the file of a job that is not.
    fn keeps(&self, job: &Job, is_kept: bool) -> bool {
        if let Some(files) = self.files.as_ref().filter(|_| !is_kept) {
            files.remove(&job.id);
        }
        is_kept
    }

    /// Writes a job that has started to its file.
    pub(super) async fn save(&self, job: &SharedJob) -> Result<()> {
        self.save_if(job, |_| true).await
    }

    /// Replaces the file of a job if rows were erased from it, or if it may be sealed with an earlier key. A
    /// running job appends to its file, so it waits.
    pub(super) async fn save_if_outdated(&self, job: &SharedJob) -> Result<()> {
        let Some(files) = &self.files else { return Ok(()) };
        let key = files.key_id()?;
        let is_due = |job: &Job| {
            (job.has_erased_rows || job.file_key != Some(key))
                && matches!(job.state, JobState::Stopped | JobState::Done)
        };
        self.save_if(job, is_due).await
    }

    async fn save_if(&self, job: &SharedJob, is_due: impl Fn(&Job) -> bool) -> Result<()> {
        let Some(files) = &self.files else { return Ok(()) };
        let _saving = self.saving.lock().await;
        let (saved, items, had_erased_rows) = {
            let mut job = job.lock();
            if !is_due(&job) {
                return Ok(());
            }
            (job.for_file(), job.items.clone(), std::mem::take(&mut job.has_erased_rows))
        };
        let saved = files.save(saved, items).await;
        job.lock().has_erased_rows |= had_erased_rows && saved.is_err();
        job.lock().file_key = Some(saved?);
        Ok(())
    }

    /// Reads the jobs from before the restart. A file whose key this node's state lacks is tried again
    /// at the next call.
    pub(super) async fn restore(&self) {
        let Some(files) = &self.files else { return };
        let mut unopened = self.unopened.lock().await;
        if unopened.as_ref().is_some_and(Vec::is_empty) {
            return;
        }
        match files.load(unopened.clone()).await {
            Ok(loaded) => {
                let restored = loaded.jobs.into_iter().map(|(job, rows)| Job::restored(job, rows));
                let mut jobs = self.lock();
                jobs.extend(restored.map(|job| SharedJob(Arc::new(Mutex::new(job)))));
                jobs.sort_by_cached_key(|job| Reverse(job.lock().created));
                *unopened = Some(loaded.unopened);
            }
            Err(error) => tracing::warn!(%error, "cannot read the jobs from before the restart"),
        }
    }

    /// Forgets a job that has just come to rest when its time is over, also if nobody asks for jobs.
    pub(super) async fn forget_in_time(&self) {
        for kept in [UNSTARTED_KEPT, STARTED_KEPT - UNSTARTED_KEPT] {
            tokio::time::sleep(kept).await;
            self.all();
        }
    }

    fn lock(&self) -> MutexGuard<'_, Vec<SharedJob>> {
        self.jobs.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl SharedJob {
    pub(super) fn lock(&self) -> MutexGuard<'_, Job> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Job {
    /// `context`, for the changes of this job.
    pub(super) fn context_for(&self, context: &ActorContext) -> ActorContext {
        let mut context = context.clone();
        context.origin = match self.work {
            Work::Import => ChangeOrigin::Import,
            Work::OverwritingImport => ChangeOrigin::OverwritingImport,
            Work::Bulk(..) => ChangeOrigin::Manual,
        };
        context.file = self.file;
        context.ticket = self.ticket.as_deref().map(Into::into);
        context.job = Some(self.id.as_str().into());
        context
    }

    fn for_file(&self) -> SavedJob {
        // Saving it again must not prolong its life.
        let rest_ms = u64::try_from(self.rest_so_far().as_millis()).unwrap_or(u64::MAX);
        SavedJob {
            id: self.id.clone(),
            work: self.work.clone(),
            owner: self.owner.clone(),
            by: self.by.clone(),
            created: self.created,
            saved: Timestamp(clock::now().0.saturating_sub(rest_ms)),
            first_record: self.first_record,
            request: self.request,
            state: self.state,
            is_undo: self.is_undo,
            problem: self.problem.clone(),
            notes: self.notes.clone(),
            total: self.total,
            details: self.details.clone(),
            sending: self.sending.clone(),
            ticket: self.ticket.clone(),
        }
    }

    /// A job that was running is stopped: it continues with the rights of the administrator who resumes it.
    fn restored(saved: SavedJob, items: Vec<Item>) -> Self {
        let SavedJob {
            id,
            work,
            owner,
            by,
            created,
            saved,
            first_record,
            request,
            state,
            is_undo,
            problem,
            notes,
            total,
            details,
            sending,
            ticket,
        } = saved;
        let was_running = state.is_active();
        let rested = CancellationToken::new();
        rested.cancel();
        Self {
            id,
            work,
            details,
            sending,
            ticket,
            file: None,
            owner,
            by,
            created,
            first_record,
            request,
            state: if was_running { JobState::Stopped } else { state },
            is_undo,
            is_stopping: false,
            rested,
            rested_at: clock::monotonic(),
            earlier_rest: Duration::from_millis(clock::now().ms_since(saved)),
            problem: was_running
                .then(|| "the node restarted while the job was running".to_owned())
                .or(problem),
            notes,
            total,
            items,
            erasure_count: 0,
            has_erased_rows: false,
            file_key: None,
        }
    }

    /// Starts or continues it. Returns whether a task must run it: a second click does nothing.
    pub(super) fn start(&mut self, update: bool) -> Result<bool> {
        match self.state {
            JobState::Preparing => return Err(conflict("the preview is not complete yet")),
            JobState::Cancelled => return Err(conflict("this job was cancelled")),
            JobState::Running | JobState::Done => return Ok(false),
            JobState::Stopped => {}
            JobState::Ready => {
                for item in self.items.iter_mut().filter(|item| !item.steps.is_empty()) {
                    item.row.losses = UserLosses::default();
                    if item.row.outcome == JobOutcome::Changed && !update {
                        item.steps.clear();
                        item.row.fields.clear();
                        item.row.outcome = JobOutcome::Unchanged;
                        item.row.reason = Some("differs from the file; not updated".to_owned());
                    } else {
                        item.row.outcome = JobOutcome::Waiting;
                    }
                }
                self.total = self.count(JobOutcome::Waiting);
                // A new user is told nothing.
                if !update && !matches!(self.work, Work::Bulk(..)) {
                    self.sending = None;
                }
            }
        }
        self.run();
        Ok(true)
    }

    /// Turns it into its own undoing, or resumes that. Returns whether a task must run it.
    pub(super) fn undo(&mut self) -> Result<bool> {
        if self.is_undo {
            return self.start(false);
        }
        if !self.can_undo() {
            return Err(conflict(match self.state.is_active() {
                true => "this job is still running; stop it first",
                false => "this job has no changes to undo",
            }));
        }
        self.items.retain(Item::can_undo);
        for item in &mut self.items {
            item.steps = std::mem::take(&mut item.undo).into_iter().flatten().collect();
            item.row.fields.clear();
            let was_revoked = item.row.losses.invitation == Some(InvitationLoss::Revoked);
            let invitation = was_revoked.then_some(InvitationLoss::NotRestored);
            item.row.losses = UserLosses { invitation, ..UserLosses::default() };
            item.held = None;
            (item.row.outcome, item.row.reason) = (JobOutcome::Waiting, None);
        }
        (self.is_undo, self.total) = (true, self.items.len());
        self.file = None;
        self.sending = None;
        self.ticket = None;
        self.notes.clear();
        self.run();
        Ok(true)
    }

    /// Asks its task to stop, or cancels it if it has not started.
    pub(super) fn stop(&mut self) {
        match self.state {
            JobState::Preparing | JobState::Running => self.is_stopping = true,
            JobState::Ready => self.rest(JobState::Cancelled, None),
            JobState::Cancelled | JobState::Stopped | JobState::Done => {}
        }
    }

    fn run(&mut self) {
        (self.state, self.is_stopping, self.problem) = (JobState::Running, false, None);
        self.rested = CancellationToken::new();
    }

    /// Notes that no task works on it any more.
    pub(super) fn rest(&mut self, state: JobState, problem: Option<String>) {
        if state == JobState::Cancelled {
            (self.items, self.total) = (Vec::new(), 0);
            self.sending = None;
        }
        (self.state, self.problem, self.rested_at) = (state, problem, clock::monotonic());
        self.earlier_rest = Duration::ZERO;
        self.rested.cancel();
    }

    /// Whether a task works on it.
    pub(super) fn is_active(&self) -> bool {
        self.state.is_active()
    }

    fn rest_so_far(&self) -> Duration {
        if self.is_active() {
            return Duration::ZERO;
        }
        clock::monotonic().saturating_sub(self.rested_at) + self.earlier_rest
    }

    fn has_expired(&self) -> bool {
        let rest = self.rest_so_far();
        match self.state {
            JobState::Preparing | JobState::Running => false,
            JobState::Ready | JobState::Cancelled => rest >= UNSTARTED_KEPT,
            JobState::Stopped | JobState::Done => rest >= STARTED_KEPT,
        }
    }

    fn can_undo(&self) -> bool {
        !self.is_undo && !self.state.is_active() && self.items.iter().any(Item::can_undo)
    }

    fn with_outcome(&self, outcome: JobOutcome) -> impl Iterator<Item = &JobRow> {
        self.items.iter().map(|item| &item.row).filter(move |row| row.outcome == outcome)
    }

    pub(super) fn count(&self, outcome: JobOutcome) -> usize {
        self.with_outcome(outcome).count()
    }

    /// The job as shown. Without a filter, it has no rows.
    pub(super) fn view(&self, filter: Option<JobRowFilter>) -> JobView {
        let [refused, changed, added, waiting, unchanged] =
            JobOutcome::ALL.map(|outcome| self.count(outcome) as u64);
        let rows = filter.map(|JobRowFilter { outcome, skip }| {
            let shown =
                JobOutcome::ALL.into_iter().filter(|it| outcome.is_none_or(|one| one == *it));
            // Those who lose most come first.
            let rows = shown.flat_map(|outcome| {
                let severe = self.with_outcome(outcome).filter(|row| row.losses.is_severe());
                severe.chain(self.with_outcome(outcome).filter(|row| !row.losses.is_severe()))
            });
            rows.skip(skip.unwrap_or_default()).take(JOB_PAGE_ROWS).cloned().collect()
        });
        let (action, group) = match &self.work {
            Work::Import | Work::OverwritingImport => (None, None),
            Work::Bulk(action, group) => (Some(*action), group.clone()),
        };
        let total = self.total as u64;
        let mut losses = JobLosses::default();
        self.items.iter().for_each(|item| losses.count(&item.row.losses));
        JobView {
            id: self.id.clone(),
            action,
            group,
            details: self.details.clone(),
            losses,
            sending: self.sending.clone(),
            by: self.by.clone(),
            created: rfc3339(self.created),
            state: self.state,
            is_undo: self.is_undo,
            can_undo: self.can_undo(),
            problem: self.problem.clone(),
            notes: self.notes.clone(),
            to_confirm: self.items.iter().filter(|item| item.only_confirms()).count() as u64,
            total,
            done: match self.state {
                JobState::Preparing => self.items.len() as u64,
                JobState::Ready | JobState::Cancelled => 0,
                JobState::Running | JobState::Stopped | JobState::Done => {
                    total.saturating_sub(waiting)
                }
            },
            counts: JobCounts { refused, changed, added, unchanged, waiting },
            rows: rows.unwrap_or_default(),
        }
    }
}

impl Work {
    pub(super) fn needs(&self) -> Permission {
        match self {
            Self::Bulk(action, _) if !action.edits() => Permission::HelpUsers,
            Self::Bulk(..) | Self::Import | Self::OverwritingImport => Permission::EditUsers,
        }
    }

    /// Refuses somebody who may not do this work. A role for some groups adds nobody, and changes
    /// nobody's groups.
    pub(super) fn check(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        match self {
            Self::Bulk(action, _) if !action.regroups() => state.check_some(actor, self.needs()),
            Self::Bulk(..) | Self::Import | Self::OverwritingImport => {
                state.check_permission(actor, self.needs(), None)
            }
        }
    }
}

impl Item {
    pub(super) fn new(username: String, outcome: JobOutcome, steps: Vec<Step>) -> Self {
        let losses = UserLosses::default();
        let row =
            JobRow { line: None, username, outcome, reason: None, fields: Vec::new(), losses };
        let user = steps.iter().find_map(Step::user);
        Self { row, user, steps, undo: Vec::new(), held: None, new_groups: Vec::new() }
    }

    pub(super) fn refused(username: String, reason: String) -> Self {
        let mut item = Self::new(username, JobOutcome::Refused, Vec::new());
        item.row.reason = Some(reason);
        item
    }

    /// The row as a file has it. One that cannot be saved is skipped after a restart, but can still be undone.
    pub(super) fn for_file(&self) -> Self {
        if self.steps.iter().all(Step::can_be_saved) {
            return self.clone();
        }
        let reason = "the node restarted before this row was confirmed; import the file again";
        let row = JobRow {
            outcome: JobOutcome::Refused,
            reason: Some(reason.to_owned()),
            ..self.row.clone()
        };
        Self { row, steps: Vec::new(), ..self.clone() }
    }

    fn only_confirms(&self) -> bool {
        self.row.outcome == JobOutcome::Unchanged && !self.steps.is_empty()
    }

    fn can_undo(&self) -> bool {
        self.undo.iter().any(|steps| !steps.is_empty())
    }
}

fn conflict(reason: &str) -> AdminError {
    AdminError::Conflict(reason.to_owned())
}
