//! Raft's timers: when a leader sends heartbeats, when a follower stands for election, and when it
//! listens to a candidate.
//!
//! openraft's own timers are fixed when it starts, so they are switched off. These follow the
//! measured round trips. They decide only *when* something is tried. Who gets a vote is still
//! decided by openraft, and no guarantee depends on a timer.
//!
//! An election needs a write at each voter. So a node that has voted allows for the voters' disks before it
//! campaigns, and waits longer after each election that has brought no leader.
//!
//! A node that must decide nothing never stands. A node that was taken out of service leaves
//! elections to the others, and stands only when none of them leads. Otherwise the cluster would
//! stop when its last nodes in service fail. A witness stands only when no full node can win.

use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use openraft::raft::TransferLeaderRequest;
use openraft::type_config::TypeConfigExt;
use openraft::{Instant as _, ServerState};

use crate::Cluster;
use crate::options::Timing;
use crate::raft_types::{Instant, Membership, NOBODY, NodeId, TypeConfig, Vote};
use crate::timeouts::VOTE_SYNCS;

/// Longest pause between two looks of a node that does not lead.
const LOOK: Duration = Duration::from_millis(100);
/// Round trips of one campaign: the pre-vote and the vote.
const CAMPAIGN_TRIPS: u32 = 2;
/// When a node that is out of service stands for election, as a multiple of the silence after which
/// a leader counts as gone. Until then the others have had time for three elections.
const LAST_RESORT: u32 = 4;
/// How often the pause between two elections doubles.
const DOUBLINGS_MAX: u32 = 3;

/// Runs the timers for as long as the replica runs.
pub(crate) async fn keep(cluster: Cluster) {
    // openraft's metrics would wake this task for each message of the leader.
    let mut changes = cluster.inner.raft.watch_vote_progress();
    let now = TypeConfig::now();
    let mut timer = ElectionTimer { vote: None, campaigned_at: now, led_at: now, undecided: None };
    while let Ok(pause) = timer.look(&cluster).await {
        // If openraft has stopped, the next look fails.
        drop(TypeConfig::timeout(pause, changes.changed()).await);
    }
}

/// The moments from which the next election is timed.
struct ElectionTimer {
    vote: Option<Vote>,
    /// The last campaign: this node's own, or one that has changed its vote.
    campaigned_at: Instant,
    /// The last moment at which there was a leader, or else the start of this node.
    led_at: Instant,
    undecided: Option<UndecidedElections>,
}

/// The elections in which this node has voted since it last knew a leader.
#[derive(Clone, Copy)]
struct UndecidedElections {
    count: u32,
    voted_at: Instant,
}

impl UndecidedElections {
    /// When the next campaign may begin, if a quorum takes `sync` for a write.
    fn end(self, timing: Timing, sync: Duration) -> Instant {
        let doublings = self.count.saturating_sub(1).min(DOUBLINGS_MAX);
        self.voted_at + sync * VOTE_SYNCS + timing.election_min * ((1 << doublings) - 1)
    }
}

impl ElectionTimer {
    /// Does what is due, and returns the time until the next look.
    async fn look(&mut self, cluster: &Cluster) -> Result<Duration, Fatal<TypeConfig>> {
        let (raft, timeouts) = (&cluster.inner.raft, cluster.timeouts());
        // This waits while openraft writes a vote, so a slow disk does not count as silence.
        let state = raft.with_raft_state(|state| (*state.vote_ref(), state.server_state));
        let (vote, role) = state.await?;
        let now = TypeConfig::now();
        self.note_vote(vote, now);
        if cluster.inner.runtimes.is_main_stalled() {
            // It can neither propose nor apply, so its heartbeats must not keep others from leading.
            return Ok(LOOK);
        }
        if role == ServerState::Leader {
            self.led_at = now;
            cluster.inner.contact.note_leading();
            raft.trigger().heartbeat().await?;
            return Ok(timeouts.election(None).heartbeat);
        }
        let last = cluster.inner.contact.last();
        let timing = timeouts.election(last.map(|message| message.leader));
        let mut free_at = self.campaigned_at + timeouts.for_any(Duration::ZERO, CAMPAIGN_TRIPS);
        if let Some(message) = last {
            self.led_at = self.led_at.max(message.at);
            free_at = free_at.max(message.at + timing.election_max);
        }
        if let Some(undecided) = self.undecided {
            free_at = free_at.max(undecided.end(timing, timeouts.sync()));
        }
        let members = raft.server_metrics().borrow_watched().membership_config.clone();
        let due = free_at + delay(timing, members.membership(), cluster.inner.node_id);
        if now < due {
            return Ok(LOOK.min(due - now));
        }
        if self.stands(cluster) {
            self.campaigned_at = now;
            cluster.end_lease().await?;
            raft.trigger().elect(true).await?;
        }
        Ok(LOOK)
    }

    fn note_vote(&mut self, vote: Vote, now: Instant) {
        let before = self.vote.replace(vote);
        if before != Some(vote) {
            self.campaigned_at = now;
        }
        if vote.committed {
            self.undecided = None;
        } else if before.is_some_and(|before| before.leader_id != vote.leader_id) {
            let count = self.undecided.map_or(0, |undecided| undecided.count).saturating_add(1);
            self.undecided = Some(UndecidedElections { count, voted_at: now });
        }
    }

    /// Whether this node stands for election now.
    fn stands(&self, cluster: &Cluster) -> bool {
        let is_last_resort =
            self.led_at.elapsed() >= cluster.timeouts().quorum_silence() * LAST_RESORT;
        if cluster.runs_as_witness() {
            return cluster.unfit().is_none() && cluster.witness_stands(is_last_resort);
        }
        let is_drained = cluster.inner.drained.load(Ordering::Relaxed);
        cluster.unfit().is_none() && (!is_drained || is_last_resort)
    }
}

/// How long `me` waits before a campaign. The voters take turns, the highest id first. If two
/// campaign in the same term nevertheless, openraft lets the higher id win, so votes never split.
fn delay(timing: Timing, members: &Membership, me: NodeId) -> Duration {
    let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    let before = count(members.voter_ids().filter(|id| *id > me).count());
    let voters = count(members.voter_ids().count()).max(1);
    // Only the first half of the range, so that the election is over by its end.
    let turn = timing.election_max.saturating_sub(timing.election_min) / 2 / voters;
    timing.election_min + turn * before
}

impl Cluster {
    /// Whether this node has heard a leader so recently that it refuses candidates. So a node that
    /// alone has lost the leader cannot depose it.
    pub(crate) fn is_led(&self) -> bool {
        self.inner.contact.last().is_some_and(|message| {
            message.at.elapsed() < self.timeouts().election(Some(message.leader)).election_max
        })
    }

    /// Ends openraft's own lease for the leader, which is fixed and far longer than
    /// [`is_led`](Self::is_led). openraft ends it when it hears that the leader hands over.
    /// Returns this node's vote.
    pub(crate) async fn end_lease(&self) -> Result<Vote, Fatal<TypeConfig>> {
        let raft = &self.inner.raft;
        let vote = raft.with_raft_state(|state| *state.vote_ref()).await?;
        let to_nobody = TransferLeaderRequest::<TypeConfig>::new(vote, NOBODY, None);
        // Only the successor can refuse.
        raft.handle_transfer_leader(to_nobody).await.map(|_| vote)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_doubles_with_each_undecided_election_and_allows_for_the_disks() {
        let voted_at = TypeConfig::now();
        let pause_ms = |count, sync_ms| {
            let undecided = UndecidedElections { count, voted_at };
            (undecided.end(Timing::default(), Duration::from_millis(sync_ms)) - voted_at)
                .as_millis()
        };
        assert_eq!([1, 2, 3, 4, 50].map(|count| pause_ms(count, 0)), [0, 300, 900, 2_100, 2_100]);
        assert_eq!(pause_ms(1, 2_000), 8_000);
    }

    #[test]
    fn the_voters_campaign_in_turn() {
        let members = Membership::new_with_defaults(vec![[1, 2, 5].into()], [9]);
        let ms = |me| delay(Timing::default(), &members, me).as_millis();
        assert_eq!([ms(5), ms(2), ms(1)], [300, 350, 400]);
    }
}
