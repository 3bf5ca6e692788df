//! The leader's loop. Each round settles what has ended, records that with what starts, and only then sends.
//!
//! So a crash between any two steps loses nothing, and repeats at most the messages that were under way.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use tokio::task::{self, JoinError, JoinSet};
use tokio::time::sleep;
use watchword_admin_kit::outbox::{Finished, MessageSource};
use watchword_admin_kit::{Caller, Replica, Result};
use watchword_base::error_chain::chain;
use watchword_core::command::TrackMessages;
use watchword_core::id::ProviderId;
use watchword_core::login::challenge::open_challenge::{ChallengeMethod, OpenChallenge};
use watchword_core::outbox::{MessageId, MessageStatus, Priority, SendOutcome};
use watchword_core::provider::{Medium, ProviderEntry};
use watchword_delivery::{Deliveries, Fault};

use super::attempt::{Attempt, AttemptResult};
use super::backlog::{Backlog, Lane};
use super::pace::Pace;
use super::scan::Snapshot;
use super::{Records, Sources, sources};

/// Pause between two rounds in which no message ends.
const INTERVAL: Duration = Duration::from_millis(250);
/// Pause after the log has not taken an entry, as after an election or a jump of the clock.
const RECOVERY: Duration = Duration::from_secs(2);
/// How many messages a round starts, and how many it drops.
const BATCH_MAX: usize = 100;
/// Bulk SMS wait while the passcodes of this time have used their share of the pace.
const PASSCODE_WINDOW: Duration = Duration::from_secs(10);
const LEADER_LOST: &str =
    "the node that was sending it stopped before it had the provider's answer";

pub(crate) struct OutboxSender {
    replica: Replica,
    deliveries: Arc<Deliveries>,
    sources: Sources,
    records: Records,
    backlog: Backlog,
    paces: BTreeMap<ProviderId, Pace>,
    attempts: JoinSet<AttemptResult>,
    tasks: HashMap<task::Id, MessageId>,
    under_way: BTreeMap<MessageId, Turn>,
    /// What the log has yet to learn.
    ended: BTreeMap<MessageId, SendOutcome>,
}

/// The providers that a message was given.
#[derive(Clone)]
struct Turn {
    priority: Priority,
    provider: ProviderEntry,
    fallbacks: Vec<ProviderEntry>,
}

impl OutboxSender {
    pub(crate) fn new(caller: &Caller, records: Records) -> Self {
        Self {
            replica: caller.replica.clone(),
            deliveries: caller.reach.deliveries.clone(),
            sources: sources(caller),
            records,
            backlog: Backlog::default(),
            paces: BTreeMap::new(),
            attempts: JoinSet::new(),
            tasks: HashMap::new(),
            under_way: BTreeMap::new(),
            ended: BTreeMap::new(),
        }
    }

    /// Never returns. A former leader starts nothing, but still reports what it has sent.
    pub(crate) async fn run(mut self) {
        loop {
            tokio::select! {
                biased;
                Some(joined) = self.attempts.join_next_with_id() => self.note_result(joined),
                () = sleep(INTERVAL) => {}
            }
            while let Some(joined) = self.attempts.try_join_next_with_id() {
                self.note_result(joined);
            }
            let mut result = self.round().await;
            while let Err(error) = result {
                tracing::warn!(
                    error = chain(&error),
                    "cannot record the progress of the outbox; will retry"
                );
                sleep(RECOVERY).await;
                result = self.record(&[]).await;
                self.backlog = Backlog::default();
            }
        }
    }

    async fn round(&mut self) -> Result<()> {
        if !self.replica.leads() {
            self.backlog = Backlog::default();
            return self.record(&[]).await;
        }
        self.backlog.refresh(&self.snapshot()).await?;
        let snapshot = self.snapshot();
        self.drop_unneeded(&snapshot);
        let starting = self.choose(&snapshot);
        if let Err(error) = self.record(&starting).await {
            starting.into_iter().for_each(|id| self.end(id, SendOutcome::Postponed));
            return Err(error);
        }
        // A source that fails must not hold up the others.
        let mut result = Ok(());
        for source in self.sources.clone().iter() {
            let own: Vec<_> = starting.iter().copied().filter(|&id| source.owns(id)).collect();
            if let Err(error) = self.start(&**source, &own).await {
                own.into_iter().for_each(|id| self.end(id, SendOutcome::Postponed));
                result = Err(error);
            }
        }
        result
    }

    fn snapshot(&self) -> Snapshot {
        Snapshot::new(self.sources.clone(), self.replica.cluster.state(), &self.records)
    }

    fn is_busy(&self, id: MessageId) -> bool {
        self.under_way.contains_key(&id) || self.ended.contains_key(&id)
    }

    fn end(&mut self, id: MessageId, outcome: SendOutcome) {
        self.under_way.remove(&id);
        self.ended.insert(id, outcome);
    }

    fn drop_unneeded(&mut self, snapshot: &Snapshot) {
        while self.ended.len() < BATCH_MAX {
            let Some(id) = self.backlog.pop_unneeded() else { return };
            if !self.is_busy(id) && snapshot.is_unneeded(id) {
                let queued = snapshot.outbox.get(id).map(|record| record.queued);
                self.end(id, SendOutcome::Dropped(queued.unwrap_or_default()));
            }
        }
    }

    /// Takes the messages from the backlog for which providers have room now.
    fn choose(&mut self, snapshot: &Snapshot) -> Vec<MessageId> {
        let mut starting = Vec::new();
        for lane in self.backlog.lanes() {
            while starting.len() < BATCH_MAX && self.ended.len() < 2 * BATCH_MAX {
                let Some(turn) = self.next_turn(snapshot, lane) else { break };
                let wants_probe = self.pace_of(&turn.provider).wants_probe(lane.priority);
                let next =
                    if wants_probe { self.backlog.pop_probe(lane) } else { self.backlog.pop(lane) };
                let Some(id) = next else { break };
                if self.is_busy(id) || snapshot.due_recipient(id).is_none() {
                    continue;
                }
                if snapshot
                    .outbox
                    .get(id)
                    .is_some_and(|record| record.status == MessageStatus::Sending)
                {
                    self.end(id, SendOutcome::Unconfirmed(LEADER_LOST.into()));
                    continue;
                }
                self.pace_of(&turn.provider).spend(1, tokio::time::Instant::now());
                self.under_way.insert(id, turn);
                starting.push(id);
            }
        }
        starting
    }

    /// The first provider that works and has room today, if its pace allows a message of `lane` now.
    fn next_turn(&mut self, snapshot: &Snapshot, Lane { priority, medium }: Lane) -> Option<Turn> {
        let now = tokio::time::Instant::now();
        let mut providers = snapshot.state.carriers(medium);
        providers.retain(|entry| {
            let room = snapshot.outbox.usage(entry.0).room(
                entry.1.fields.allowance(),
                priority,
                snapshot.now,
            );
            room > self.unrecorded_units(entry.0) && !self.pace_of(entry).is_paused(priority, now)
        });
        let (provider, fallbacks) = providers.split_first()?;
        let alike = self
            .under_way
            .values()
            .filter(|it| it.provider.0 == provider.0 && it.priority == priority);
        let under_way = u32::try_from(alike.count()).unwrap_or(u32::MAX);
        let pace = self.pace_of(provider);
        if !pace.has_turn(priority, under_way, now) {
            return None;
        }
        let gives_way = (medium, priority) == (Medium::Text, Priority::Bulk)
            && pace.interval() * recent_passcodes(snapshot) >= PASSCODE_WINDOW;
        (!gives_way).then(|| Turn {
            priority,
            provider: provider.clone(),
            fallbacks: fallbacks.to_vec(),
        })
    }

    /// What `provider` may have got that its record does not show yet.
    fn unrecorded_units(&self, provider: ProviderId) -> u32 {
        let under_way = self.under_way.values().map(|turn| u32::from(turn.provider.0 == provider));
        let accepted = self.ended.values().map(|outcome| match *outcome {
            SendOutcome::Accepted(by, units) if by == provider => units,
            _ => 0,
        });
        under_way.chain(accepted).sum()
    }

    fn pace_of(&mut self, (id, provider): &ProviderEntry) -> &mut Pace {
        let pace = self
            .paces
            .entry(*id)
            .or_insert_with(|| Pace::new(provider, tokio::time::Instant::now()));
        if pace.revision < provider.revision {
            *pace = Pace::new(provider, tokio::time::Instant::now());
        }
        pace
    }

    async fn start(&mut self, source: &dyn MessageSource, starting: &[MessageId]) -> Result<()> {
        if starting.is_empty() {
            return Ok(());
        }
        source.prepare(starting).await?;
        self.replica.with_data_key(self.replica.cluster.state())?;
        let snapshot = self.snapshot();
        for &id in starting {
            let Some(attempt) = self.attempt(&snapshot, id).filter(|_| self.replica.leads()) else {
                self.end(id, SendOutcome::Postponed);
                continue;
            };
            let task = self.attempts.spawn(attempt.run(self.deliveries.clone()));
            self.tasks.insert(task.id(), id);
        }
        Ok(())
    }

    /// `None`: the message has changed since it was chosen.
    fn attempt(&self, snapshot: &Snapshot, id: MessageId) -> Option<Attempt> {
        let record =
            snapshot.outbox.get(id).filter(|record| record.status == MessageStatus::Sending)?;
        let source = snapshot.source_of(id)?.clone();
        let to = source.recipient(&snapshot.state, id, snapshot.now)?.address;
        let Turn { provider, fallbacks, .. } = self.under_way.get(&id)?.clone();
        Some(Attempt {
            id,
            source,
            state: snapshot.state.clone(),
            to,
            queued: record.queued,
            provider,
            fallbacks,
        })
    }

    /// Records what has ended, and what starts.
    async fn record(&mut self, starting: &[MessageId]) -> Result<()> {
        if starting.is_empty() && self.ended.is_empty() {
            return Ok(());
        }
        self.settle().await?;
        let mut entry = TrackMessages::default();
        for (&id, outcome) in &self.ended {
            if let SendOutcome::ProviderFailed(provider, reason) = outcome {
                entry.failures.push((*provider, reason.clone()));
            }
            entry.ended.push((id, outcome.clone()));
        }
        entry.started = starting
            .iter()
            .filter_map(|id| Some((*id, self.under_way.get(id)?.priority)))
            .collect();
        self.records.track(&self.replica, entry).await?;
        let snapshot = self.snapshot();
        for id in std::mem::take(&mut self.ended).into_keys() {
            self.backlog.follow(&snapshot, id);
        }
        Ok(())
    }

    /// Tells the sources of the messages that will not be tried again.
    async fn settle(&self) -> Result<()> {
        let Snapshot { mut outbox, now, .. } = self.snapshot();
        let mut finished = Vec::new();
        for (&id, outcome) in &self.ended {
            let status = outbox.finish(id, outcome, now);
            let is_finished = status.is_some() || matches!(outcome, SendOutcome::Dropped(_));
            finished.extend(is_finished.then_some(Finished { id, status }));
        }
        for source in self.sources.iter() {
            let own: Vec<_> = finished.iter().copied().filter(|it| source.owns(it.id)).collect();
            if !own.is_empty() {
                source.settle(&own, &outbox).await?;
            }
        }
        Ok(())
    }

    fn note_result(&mut self, joined: Result<(task::Id, AttemptResult), JoinError>) {
        let (task, result) = joined.unwrap_or_else(|error| {
            tracing::error!(%error, "sending a message has panicked");
            (error.id(), AttemptResult::unsent(SendOutcome::Unconfirmed("internal error".into())))
        });
        let Some(id) = self.tasks.remove(&task) else { return };
        if let Some((turn, reply)) = self.under_way.remove(&id).zip(result.reply) {
            let now = tokio::time::Instant::now();
            let pace = self.pace_of(&turn.provider);
            // The first segment was counted at the start.
            pace.spend(result.units.saturating_sub(1), now);
            match reply {
                Ok(()) | Err(Fault::Recipient) => pace.note_answer(),
                Err(Fault::Deferred) => pace.note_deferral(),
                Err(fault) if pace.revision == turn.provider.1.revision => {
                    pace.note_failure(turn.priority, fault, now)
                }
                Err(_) => {}
            }
        }
        self.end(id, result.outcome);
    }
}

/// How many sign-ins wait for an SMS that any node has sent within [`PASSCODE_WINDOW`].
fn recent_passcodes(snapshot: &Snapshot) -> u32 {
    let is_recent = |open: &&OpenChallenge| {
        matches!(open.asked, ChallengeMethod::Text { .. } | ChallengeMethod::Reply { .. })
            && Duration::from_millis(snapshot.now.ms_since(open.opened)) < PASSCODE_WINDOW
    };
    let count = snapshot.state.open_challenges().iter().filter(is_recent).count();
    u32::try_from(count).unwrap_or(u32::MAX)
}
