//! How far the runs of a source have got.
//!
//! No entry begins a run. Instead, a run notes how many writes the source has seen. Its first
//! entry counts only if there has been no write since, and its later ones only if all writes
//! since are its own. So a batch of a deposed leader either comes before the new leader looks at the
//! state, or makes it look again, or changes nothing.

use std::sync::Arc;

use super::SyncEffect;
use crate::mutant::Mutant;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// How far the runs of a source have got.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SourceStatus {
    /// Log index of the last change of the source or its directory.
    pub revision: u64,
    /// Where the last successful run stopped reading. `None`: the next run reads everything.
    pub cursor: Option<Arc<[u8]>>,
    /// The last run that has ended.
    pub last_run: Option<Arc<RunReport>>,
    /// When it ended.
    pub ended: Option<Timestamp>,
    /// When the last successful run ended.
    pub succeeded: Option<Timestamp>,
    /// Since when every run has failed.
    pub failing_since: Option<Timestamp>,
    /// How many runs in a row have failed.
    pub failures: u32,
    /// How many runs were asked for.
    pub runs_requested: u64,
    /// How many of these requests came before the start of a run that has ended.
    pub runs_served: u64,
    /// Whether some people with a problem did not fit into the list.
    pub has_unlisted_problems: bool,
    /// The run that has written last, unless it has ended.
    pub run: Option<u64>,
    /// The time of the backup from which its users were restored, while later leavers may be among
    /// them. A directory's next successful run ends that. A SCIM client cannot be asked, so an
    /// administrator ends it by asking for a run.
    pub restored_from: Option<Timestamp>,
    /// When the linking of existing users was last switched on.
    pub(crate) linking_since: Timestamp,
    /// Counts the entries of runs and the changes of the source.
    pub(crate) writes: u64,
    /// Counts the batches that have made leavers wait.
    pub(crate) holds: u64,
    /// The leavers of this many of these batches are approved.
    pub(crate) approved: u64,
}

/// Identifies a run in its entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunTicket {
    pub(crate) run: u64,
    /// The writes that the source had seen when the run began.
    pub(crate) writes: u64,
    /// The requests that the run serves.
    pub(crate) requests: u64,
}

/// The result of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RunReport {
    /// When it began.
    pub started: Timestamp,
    /// The server that was read.
    pub server: Arc<str>,
    /// How changes were found, such as `DirSync`.
    pub method: Arc<str>,
    /// Why it read everything. `None`: it read only changes.
    pub full_reason: Option<Arc<str>>,
    /// What it did.
    pub counts: RunCounts,
    /// What else an administrator should know, in sentences.
    pub notes: Vec<Arc<str>>,
    /// Why it failed.
    pub failure: Option<Arc<str>>,
}

/// What a run did, in numbers of people.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RunCounts {
    /// Entries that were read.
    pub read: u64,
    /// New users.
    pub added: u64,
    /// Existing users who were linked.
    pub linked: u64,
    /// Users who were changed.
    pub changed: u64,
    /// Leavers who came back.
    pub returned: u64,
    /// Leavers who were disabled.
    pub left: u64,
    /// Leavers who began to wait for an approval.
    pub waiting: u64,
    /// People who were passed over.
    pub passed_over: u64,
    /// Synced groups that were renamed or moved, went missing or came back.
    pub groups: u64,
}

impl SourceStatus {
    /// The ticket of a run that begins now. Take it before comparing anybody with the state. `run`
    /// is drawn at random.
    pub fn ticket(&self, run: u64) -> RunTicket {
        RunTicket { run, writes: self.writes, requests: self.runs_requested }
    }

    /// Whether somebody waits for a run that has not ended yet.
    pub fn is_run_wanted(&self) -> bool {
        self.runs_requested > self.runs_served
    }

    /// Whether entries with this ticket still count.
    pub fn admits(&self, ticket: &RunTicket) -> bool {
        self.run == Some(ticket.run)
            || self.writes == ticket.writes
            || Mutant::TrustOldRun.is_active()
    }

    /// Notes a write by `run`, or by none. Entries of all other runs no longer count.
    pub(crate) fn note_write(&mut self, run: Option<u64>) {
        self.writes += 1;
        self.run = run;
    }

    /// Notes a change of the source or its directory. It ends the run that is under way.
    pub(crate) fn note_change(&mut self, index: u64, needs_full_run: bool) {
        self.revision = index;
        self.note_write(None);
        if needs_full_run {
            self.cursor = None;
            // The first run links existing users, so it waits until somebody asks for it.
            self.runs_requested += u64::from(self.runs_requested > 0);
        }
    }

    pub(super) fn correct_time(&mut self, shift: Shift) {
        for time in
            [&mut self.ended, &mut self.succeeded, &mut self.failing_since, &mut self.restored_from]
        {
            *time = time.map(|time| shift.moment(time));
        }
        self.linking_since = shift.moment(self.linking_since);
        if let Some(report) = self.last_run.as_mut().map(Arc::make_mut) {
            report.started = shift.moment(report.started);
        }
    }
}

impl RunCounts {
    /// Counts one person.
    pub fn add(&mut self, effect: SyncEffect) {
        *match effect {
            SyncEffect::Unchanged => return,
            SyncEffect::Added => &mut self.added,
            SyncEffect::Linked => &mut self.linked,
            SyncEffect::Changed => &mut self.changed,
            SyncEffect::Returned => &mut self.returned,
            SyncEffect::Left => &mut self.left,
            SyncEffect::Waiting => &mut self.waiting,
            SyncEffect::PassedOver => &mut self.passed_over,
        } += 1;
    }
}
