//! One run of a source: groups, newcomers and changes as they are read, then those who leave a group,
//! then the leavers, then its result.
//!
//! A disabled account counts as soon as it is read. Others who lose something come last, because only a
//! complete read proves an absence, and so that the brake knows how many they are.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use tokio::time::sleep;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{PreviewView, listed};
use watchword_base::error_chain::chain;
use watchword_base::{clock, random};
use watchword_cluster::{ProposeError, off_thread};
use watchword_core::Refusal;
use watchword_core::access::actor::Actor;
use watchword_core::command::{BatchFence, EditSource, EndRun, EndSessions, PutSource, SyncGroups};
use watchword_core::group::GroupOrigin;
use watchword_core::id::{ObjectId, SourceId};
use watchword_core::limits::SOURCE_PROBLEMS_MAX;
use watchword_core::state::State;
use watchword_core::sync::{
    PersonOutcome, PersonProblem, Presence, RunReport, RunTicket, SourcePerson, SyncEffect,
    SyncSource,
};
use watchword_directory::{ReadError, ReadSummary};

use super::batch::{Compared, ENTRY_PEOPLE_MAX, ToCome};
use super::feed::{Feed, FeedStep};
use super::invitation::invitation_obstacle;
use super::outdated_session::users_to_sign_out;
use super::pace::Pace;
use super::preview::Tally;
use super::schedule::is_due;
use super::target::Target;
use super::{SyncError, Synchroniser, metrics};

/// How often a run checks that it still counts while it waits for its directory.
const LOOK: Duration = Duration::from_millis(500);
/// Groups in one entry. Logins wait while it is applied, and each rename reads all users.
const ENTRY_GROUPS_MAX: usize = 8;
/// The method in the reports of a source that gave up syncrepl. Each run takes it over from the last
/// report, so the text must not change. The cursor cannot hold this: a failed run stores none, and a
/// full sync drops it.
const FALLBACK_METHOD: &str = "modifyTimestamp as a fallback";

/// How a run has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RunEnding {
    /// Nothing speaks against the next run.
    Over,
    /// The directory has refused the account's password.
    AccountRefused,
}

/// Leavers with their reports.
type Leavers = BTreeMap<ObjectId, SourcePerson>;

/// A run that is under way.
struct Run<'a> {
    sync: &'a Synchroniser,
    id: SourceId,
    target: Target<'a>,
    /// Present in a preview.
    tally: Option<Tally>,
    source: Arc<SyncSource>,
    ticket: RunTicket,
    /// Whether the source has never had a run or a user.
    is_first: bool,
    /// Whether a syncrepl search lost its connection, in this run or an earlier one.
    has_fallen_back: bool,
    pace: Pace<'a>,
    report: RunReport,
    /// The synced groups that got new names, each as "old to new".
    renames: Vec<String>,
    /// The leavers so far.
    leavers: Leavers,
    /// Those who stay, but leave a mirrored group.
    movers: BTreeMap<ObjectId, Compared>,
    /// People whose names others have, with what was done to them. The names may be free at the end.
    contested: BTreeMap<ObjectId, (Compared, PersonOutcome)>,
}

impl Synchroniser {
    /// Makes a run if one is due, and records its result.
    ///
    /// # Errors
    /// When the cluster has not taken an entry. Nothing is recorded then, and the run is still due.
    pub(super) async fn run_source(&self, id: SourceId) -> Result<RunEnding> {
        let Some((mut run, feed)) = Run::begin(self, id).await? else {
            return Ok(RunEnding::Over);
        };
        let ticket = run.ticket;
        let done = tokio::select! {
            biased;
            done = run.carry_out(&feed) => done,
            () = self.until_superseded(id, ticket) => return Ok(RunEnding::Over),
        };
        let mut ending = RunEnding::Over;
        let cursor = match done {
            Ok(cursor) => Some(cursor),
            Err(SyncError::Admin(error)) if is_interruption(&error) => return Err(error),
            Err(error) => {
                if matches!(&error, SyncError::Read(error) if error.is_refused()) {
                    ending = RunEnding::AccountRefused;
                    run.note(
                        "Sync is paused for 30 minutes to prevent a lockout of the service \
                         account. To resume sooner, correct the password or start a sync \
                         manually.",
                    );
                }
                if matches!(error, SyncError::Read(ReadError::SyncreplDisconnect(_))) {
                    run.has_fallen_back = true;
                }
                run.report.failure = Some(chain(&error).into());
                None
            }
        };
        run.end(cursor).await?;
        Ok(ending)
    }

    /// Makes a full run on a copy of `state` in which the source `id` is like `draft`, and says what it did.
    pub async fn preview_source(
        &self,
        state: &State,
        id: SourceId,
        draft: &SyncSource,
    ) -> Result<PreviewView> {
        let draft = Arc::new(SyncSource { is_paused: false, ..draft.clone() });
        // A preview keeps no cursor, and could not record that syncrepl failed.
        let allows_syncrepl = false;
        let feed = Feed::new(self, state, id, &draft, None, allows_syncrepl)?;
        let target = Target::copy(state.clone());
        target.change(EditSource(PutSource { id, source: SyncSource::clone(&draft) })).await?;
        let ticket = target.state().source_status(id).ok_or(Refusal::SourceUnknown)?.ticket(0);
        let tally = Some(Tally::new(state.clone(), id, draft.clone()));
        let mut run = Run { tally, ..Run::new(self, target, (id, draft), ticket) };
        match run.carry_out(&feed).await {
            // The end of a run releases the leavers who need no longer wait.
            Ok(cursor) => {
                let node = self.replica.node();
                let report = RunReport::default();
                run.target
                    .change(EndRun { source: id, run: ticket, node, report, cursor: Some(cursor) })
                    .await?;
            }
            Err(SyncError::Admin(error)) => return Err(error),
            Err(error) => {
                return Ok(PreviewView { failure: Some(chain(&error)), ..Default::default() });
            }
        }
        run.note_groups();
        let after = run.target.state();
        let Run { tally, report, .. } = run;
        let view = off_thread(move || tally.map(|tally| tally.finish(&after, &report)));
        view.await.ok().flatten().ok_or(AdminError::UnexpectedResult)
    }

    /// Waits until a change of the source has ended the run. It need not wait for a controller that
    /// hangs, if an administrator has just named another.
    async fn until_superseded(&self, id: SourceId, ticket: RunTicket) {
        let counts =
            move |state: &State| state.source_status(id).is_some_and(|it| it.admits(&ticket));
        while self.replica.cluster.look(counts) {
            sleep(LOOK).await;
        }
    }
}

impl<'a> Run<'a> {
    fn new(
        sync: &'a Synchroniser,
        target: Target<'a>,
        (id, source): (SourceId, Arc<SyncSource>),
        ticket: RunTicket,
    ) -> Self {
        Self {
            sync,
            id,
            target,
            tally: None,
            source,
            ticket,
            is_first: false,
            has_fallen_back: false,
            pace: Pace::new(&sync.replica.cluster),
            report: RunReport::default(),
            renames: Vec::new(),
            leavers: BTreeMap::new(),
            movers: BTreeMap::new(),
            contested: BTreeMap::new(),
        }
    }

    /// The run with its feed. `None`: no run is due after all. The state of a new leader may have
    /// been old.
    async fn begin(sync: &'a Synchroniser, id: SourceId) -> Result<Option<(Self, Feed)>> {
        let (state, started) = (sync.replica.state().await?, clock::now());
        let found = state.source(id).zip(state.source_status(id));
        let Some((source, status)) = found.filter(|_| is_due(&state, id, started)) else {
            return Ok(None);
        };
        let is_syncrepl_on = state.settings().sync_syncrepl() != 0;
        // A run with the setting off clears the fallback, so that an administrator can try again.
        let has_fallen_back = is_syncrepl_on
            && status.last_run.as_ref().is_some_and(|last| &*last.method == FALLBACK_METHOD);
        let allows_syncrepl = is_syncrepl_on && !has_fallen_back;
        let feed = Feed::new(sync, &state, id, source, status.cursor.clone(), allows_syncrepl)?;
        let ticket = status.ticket(u64::from_be_bytes(random::bytes()?));
        let mut run = Self {
            // Below feature level 6, a node must check each link before it proposes it.
            is_first: status.last_run.is_none()
                && state.linked_count(id) == 0
                && state.rules().links_by_identity,
            has_fallen_back,
            report: RunReport { started, ..RunReport::default() },
            ..Self::new(sync, Target::Cluster(&sync.replica), (id, source.clone()), ticket)
        };
        if status.run.is_some() {
            run.note(
                "This sync resumed an interrupted sync, whose changes are not included in these \
                 counts.",
            );
        }
        Ok(Some((run, feed)))
    }

    /// Reads the source and changes the users. Returns the cursor for the next run.
    async fn carry_out(&mut self, feed: &Feed) -> Result<Arc<[u8]>, SyncError> {
        let mut steps = feed.steps();
        let mut step = steps.next().await;
        let summary = loop {
            match step.ok_or(SyncError::Unfinished)?? {
                FeedStep::Groups(groups) => {
                    self.send_groups(&groups).await?;
                    step = steps.next().await;
                }
                FeedStep::People(people) => {
                    // An error of the next step waits until this batch is applied and counted.
                    let next = async { Ok::<_, SyncError>(steps.next().await) };
                    (step, ()) = tokio::try_join!(next, self.take(people))?;
                }
                FeedStep::End(summary) => break summary,
            }
        };
        let cursor = summary.map(|summary| self.summarise(summary)).unwrap_or_default();
        self.send_movers().await?;
        self.send_leavers().await?;
        self.retry_contested().await?;
        self.target.approve_overdue(self.id, self.sync.replica.node()).await?;
        Ok(cursor)
    }

    async fn send_groups(&mut self, groups: &[GroupOrigin]) -> Result<(), SyncError> {
        let (source, run, node) = (self.id, self.ticket, self.sync.replica.node());
        for batch in groups.chunks(ENTRY_GROUPS_MAX) {
            let began = tokio::time::Instant::now();
            let command = SyncGroups { source, run, node, groups: batch.to_vec() };
            let before = self.target.state();
            self.target.change(command).await?;
            let after = self.target.state();
            for origin in batch {
                let [old, new] =
                    [&before, &after].map(|it| it.group_by_origin(source, origin.object));
                let Some(((_, old), (_, new))) = old.zip(new) else { continue };
                self.report.counts.groups += u64::from(old.origin != new.origin);
                if old.name != new.name {
                    self.renames.push(format!("\"{}\" to \"{}\"", old.name, new.name));
                }
            }
            self.pace.give_way(began).await;
        }
        Ok(())
    }

    /// Applies reports, except those of people who are missing, and of movers.
    async fn take(&mut self, people: Vec<SourcePerson>) -> Result<(), SyncError> {
        let began = tokio::time::Instant::now();
        self.report.counts.read += people.len() as u64;
        let outdated = users_to_sign_out(&self.target.state(), self.id, &people);
        for user in outdated {
            self.target.change(EndSessions { user }).await?;
        }
        let mut staying = Vec::with_capacity(people.len());
        for one in self.compare(people).await? {
            let object = one.person.object;
            self.leavers.remove(&object);
            self.movers.remove(&object);
            if let Some((earlier, outcome)) = self.contested.remove(&object) {
                self.count(&self.target.state(), &earlier, &outcome);
            }
            if let Some(tally) = &mut self.tally {
                tally.note_read(&one.person);
            }
            if one.forecast.leaves && one.person.presence != Presence::Disabled {
                self.leavers.insert(object, one.person);
            } else if one.forecast.memberships.departures.is_empty() {
                staying.push(one);
            } else {
                self.movers.insert(object, one);
            }
        }
        self.send_staying(staying, ToCome::default()).await?;
        self.pace.give_way(began).await;
        Ok(())
    }

    /// Applies the reports of people who stay, and notes those whose names are taken.
    async fn send_staying(
        &mut self,
        staying: Vec<Compared>,
        to_come: ToCome,
    ) -> Result<(), SyncError> {
        let outcomes = self.propose(&staying, to_come).await?;
        let state = self.target.state();
        for (one, outcome) in staying.into_iter().zip(outcomes) {
            let is_contested = match outcome.problem {
                Some(PersonProblem::NameTaken(_)) => true,
                // Those beyond the limit get their turn in later runs.
                Some(PersonProblem::MailShared(_)) => self.contested.len() < SOURCE_PROBLEMS_MAX,
                _ => false,
            };
            if is_contested {
                self.contested.insert(one.person.object, (one, outcome));
            } else {
                self.count(&state, &one, &outcome);
            }
        }
        Ok(())
    }

    async fn compare(&self, people: Vec<SourcePerson>) -> Result<Vec<Compared>, SyncError> {
        let (id, source) = (self.id, &self.source);
        if !self.is_first {
            return self.target.compare(id, source, people).await;
        }
        // Nearly everybody is new, and `apply` would only repeat the comparison.
        let state = self.target.state();
        Ok(people.into_iter().map(|it| Compared::presuming_new(&state, id, source, it)).collect())
    }

    async fn send_movers(&mut self) -> Result<(), SyncError> {
        let mut to_come = ToCome::default();
        to_come.add(self.movers.values());
        let mut movers = std::mem::take(&mut self.movers).into_values();
        while movers.len() > 0 {
            let began = tokio::time::Instant::now();
            let batch: Vec<_> = movers.by_ref().take(ENTRY_PEOPLE_MAX).collect();
            to_come.subtract(&batch);
            self.send_staying(batch, to_come.clone()).await?;
            self.pace.give_way(began).await;
        }
        Ok(())
    }

    async fn send_leavers(&mut self) -> Result<(), SyncError> {
        let (doubtful, certain) = self.take_leavers();
        self.send(certain, false).await?;
        let state = self.target.state();
        let is_everybody = is_everybody(doubtful.len(), present_count(&state, self.id));
        let is_many = u32::try_from(doubtful.len()).unwrap_or(u32::MAX) > self.source.leaver_limit;
        if !state.rules().narrows_at_once {
            return self.send(doubtful, true).await;
        }
        if is_everybody || is_many {
            self.note(
                "Many users are no longer visible in the directory, and will be disabled within a \
                 day. Check the base DN and the service account's read permissions.",
            );
        }
        self.send(doubtful, is_everybody || is_many).await
    }

    /// The leavers who may wait, and the others. The former have vanished. Below feature level 6, their
    /// entries were created again, and they could not be relinked once they have left.
    fn take_leavers(&mut self) -> (Leavers, Leavers) {
        let state = self.target.state();
        let leavers = std::mem::take(&mut self.leavers).into_iter();
        if state.rules().narrows_at_once {
            return leavers.partition(|(_, report)| report.presence == Presence::Vanished);
        }
        let newcomers = self.contested.values().map(|(one, _)| &one.person);
        let predecessors: BTreeSet<_> =
            newcomers.filter_map(|it| state.predecessor(self.id, it)).collect();
        leavers.partition(|(object, _)| predecessors.contains(object))
    }

    /// Applies the reports of leavers, in entries that all wait if `must_wait`.
    async fn send(&mut self, leavers: Leavers, must_wait: bool) -> Result<(), SyncError> {
        let mut leavers = leavers.into_values();
        while leavers.len() > 0 {
            let began = tokio::time::Instant::now();
            let people: Vec<_> = leavers.by_ref().take(ENTRY_PEOPLE_MAX).collect();
            let compared = self.target.compare(self.id, &self.source, people).await?;
            let vanished = if must_wait { usize::MAX } else { 0 };
            let to_come = ToCome { vanished, ..ToCome::default() };
            let outcomes = self.propose(&compared, to_come).await?;
            let state = self.target.state();
            for (one, outcome) in compared.iter().zip(&outcomes) {
                self.count(&state, one, outcome);
            }
            self.pace.give_way(began).await;
        }
        Ok(())
    }

    /// Tries again those whose names were taken. The holders may have left since, or have been
    /// renamed in a later batch.
    async fn retry_contested(&mut self) -> Result<(), SyncError> {
        if self.contested.is_empty() {
            return Ok(());
        }
        let firsts: Vec<_> = std::mem::take(&mut self.contested).into_values().collect();
        let people = firsts.iter().map(|(one, _)| one.person.clone()).collect();
        let compared = self.target.compare(self.id, &self.source, people).await?;
        let outcomes = self.propose(&compared, ToCome::default()).await?;
        let state = self.target.state();
        for ((again, second), (one, first)) in compared.iter().zip(outcomes).zip(firsts) {
            match first.effect {
                SyncEffect::Unchanged | SyncEffect::PassedOver => {
                    self.count(&state, again, &second)
                }
                effect => self.count(&state, &one, &PersonOutcome { effect, ..second }),
            }
        }
        Ok(())
    }

    async fn propose(&self, compared: &[Compared], to_come: ToCome) -> Result<Vec<PersonOutcome>> {
        let (actor, fence) = (Actor::Node(self.sync.replica.node()), BatchFence::Run(self.ticket));
        let outcomes =
            self.target.propose_people(&actor, self.id, fence, compared, to_come).await?;
        if self.tally.is_none() {
            metrics::count_outcomes(&self.source.name, &outcomes);
        }
        Ok(outcomes)
    }

    /// Counts the final outcome of a report, which has led to `state`.
    fn count(&mut self, state: &State, one: &Compared, outcome: &PersonOutcome) {
        if let Some(tally) = &mut self.tally {
            tally.add(state, one, outcome);
        }
        // A SCIM client has sent something newer meanwhile.
        if outcome.problem != Some(PersonProblem::ChangedMeanwhile) {
            self.report.counts.add(outcome.effect);
        }
    }

    /// Takes what the reader says into the report, and returns the cursor.
    fn summarise(&mut self, summary: ReadSummary) -> Arc<[u8]> {
        let ReadSummary { cursor, server, method, full, entries, notes } = summary;
        self.report.server = server.into();
        self.report.method = method.to_string().into();
        self.report.full_reason = full.map(|reason| reason.to_string().into());
        self.report.counts.read = entries;
        self.report.notes.extend(notes.into_iter().map(Arc::from));
        cursor.into()
    }

    fn note(&mut self, sentence: &str) {
        // Only the first notes are kept, and a directory may have many.
        self.report.notes.insert(0, sentence.into());
    }

    /// Says what has become of the synced groups, after a run and after a preview.
    fn note_groups(&mut self) {
        if let Some(note) = missing_groups_note(&self.target.state(), self.id) {
            self.note(&note);
        }
        if !self.renames.is_empty() {
            self.note(&format!("Synced groups renamed: {}.", listed(&self.renames, "and")));
        }
    }

    /// Records the result.
    async fn end(mut self, cursor: Option<Arc<[u8]>>) -> Result<()> {
        for (_, outcome) in self.contested.values() {
            self.report.counts.add(outcome.effect);
        }
        if self.has_fallen_back {
            self.report.method = FALLBACK_METHOD.into();
            self.note(
                "Syncrepl is off for this source because a server closed the connection during a \
                 syncrepl search. To retry, set sync.syncrepl to 0, run a sync, set it to 1, and \
                 run a full sync.",
            );
        }
        let (sync, id) = (self.sync, self.id);
        if let Some(why) = sync.replica.cluster.look(|state| invitation_obstacle(state, id)) {
            self.note(&format!("Cannot send invitations: {why}."));
        }
        self.note_groups();
        // A SCIM client sends its people later, and the note would outlast that.
        let is_read = cursor.is_some() && self.source.directory().is_some();
        if is_read && sync.replica.cluster.look(|state| state.linked_count(id)) == 0 {
            self.note(
                "This sync source has no users yet. Check the sync rules and the skipped users.",
            );
        }
        let Self { source, ticket, report, .. } = self;
        let (name, counts, failure) = (&*source.name, report.counts, report.failure.clone());
        let end = EndRun { source: id, run: ticket, node: sync.replica.node(), report, cursor };
        sync.replica.propose_alone(end.into()).await?;
        metrics::count_run(name, failure.is_some());
        match failure.as_deref() {
            Some(error) => tracing::warn!(source = name, error, "a run of a source has failed"),
            None => tracing::debug!(source = name, ?counts, "a run of a source has ended"),
        }
        Ok(())
    }
}

/// Names the mirrored groups that the directory no longer has. A SCIM client deletes groups outside
/// runs, so a note about these would go stale.
fn missing_groups_note(state: &State, id: SourceId) -> Option<String> {
    state.source(id)?.directory()?;
    let groups = state.groups_of_source(id).map(|(_, group)| group);
    let missing = groups.filter(|group| group.origin.as_ref().is_some_and(|it| it.is_missing));
    let mut names: Vec<&str> = missing.map(|group| &*group.name).collect();
    names.sort_unstable();
    (!names.is_empty()).then(|| {
        format!(
            "Synced groups not found in the directory: {}. Link each to another directory group, \
             or remove it.",
            listed(&names, "and")
        )
    })
}

/// How many users of a source are no leavers, and do not wait to become leavers.
fn present_count(state: &State, id: SourceId) -> usize {
    state.linked_count(id).saturating_sub(state.leaver_count(id) + state.waiting_count(id))
}

/// Whether all `present` users of a directory are `missing` at once. That looks like an accident,
/// even if they are too few for the brake.
fn is_everybody(missing: usize, present: usize) -> bool {
    missing > 1 && missing >= present
}

/// Whether the error says nothing about the source. Another run then takes over, perhaps at another
/// node, and a caller who waits gets the result of that run.
fn is_interruption(error: &AdminError) -> bool {
    match error {
        AdminError::Propose(error) => {
            !matches!(error, ProposeError::TooLong { .. } | ProposeError::Malformed { .. })
        }
        AdminError::Refused(refusal) => matches!(
            refusal,
            Refusal::RunSuperseded | Refusal::SourcePaused(_) | Refusal::SourceUnknown
        ),
        error => matches!(error, AdminError::Removed),
    }
}
