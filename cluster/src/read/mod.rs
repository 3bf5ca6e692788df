//! Reads that must be fresh.
//!
//! Code that decides something uses the state of [`Cluster::look`]. That state may be old, but
//! `apply` checks the decision again. Code that shows something that must be true now asks here:
//! the leader confirms with a quorum that it still leads (ReadIndex), and the read waits until
//! everything that was committed before it is applied. No clock is relied on.

mod confirmation;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use openraft::LinearizerOption;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{LinearizableReadError, RaftError};
use openraft::type_config::TypeConfigExt;
use serde::{Deserialize, Serialize};
use tokio::sync::OnceCell;
use watchword_base::compiled_here;
use watchword_core::State;
use watchword_core::mutant::Mutant;

use crate::Cluster;
use crate::peer::client;
use crate::raft_types::TypeConfig;
use crate::status;
use crate::witness::HAS_NO_STATE;

/// How long a fresh read waits for a leader, for its answer, and until this node has caught up with
/// it.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(3);
/// Pause before this node looks for the leader again.
const RETRY: Duration = Duration::from_millis(20);
/// How long readers gather at most while a round is under way. Otherwise, between distant nodes,
/// they would wait for the round trips of that round before their own.
const GATHER_MAX: Duration = Duration::from_millis(20);

/// Why a fresh read is not possible.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum ReadError {
    /// No leader is known, or it cannot be reached.
    #[error("the cluster leader is unreachable")]
    NoLeader,
    /// The leader did not reach a quorum.
    #[error("cannot reach a cluster quorum")]
    NoQuorum,
    /// This node has not caught up with the leader in time.
    #[error("this node is lagging behind the leader")]
    Lagging,
    /// This node has stopped.
    #[error("replication has stopped: {reason}")]
    Stopped {
        /// The reason.
        reason: String,
    },
}

/// What a round has learned, for all its readers.
type Round = OnceCell<Result<u64, ReadError>>;

/// Lets readers that come while the leader is being asked share the next round. The round under way
/// serves none of them, because its result may be older than their calls.
#[derive(Default)]
pub(crate) struct ReadRounds {
    /// The round that has not begun yet, and that new readers join.
    next: Mutex<Arc<Round>>,
    under_way: tokio::sync::Mutex<()>,
}

impl ReadRounds {
    /// Returns the result of a round that begins after this call.
    async fn share(
        &self,
        ask: impl AsyncFnOnce() -> Result<u64, ReadError>,
    ) -> Result<u64, ReadError> {
        let round = self.next().clone();
        // If the reader that asks gives up, another reader of the round asks again.
        let asking = async {
            let _turn = TypeConfig::timeout(GATHER_MAX, self.under_way.lock()).await;
            self.close(&round);
            ask().await
        };
        round.get_or_init(|| asking).await.clone()
    }

    /// Lets no more readers join `round`.
    fn close(&self, round: &Arc<Round>) {
        let mut next = self.next();
        if Arc::ptr_eq(&next, round) {
            *next = Arc::default();
        }
    }

    fn next(&self) -> MutexGuard<'_, Arc<Round>> {
        self.next.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Cluster {
    /// A copy of the state that holds everything that was committed before this call.
    ///
    /// # Errors
    /// As [`Cluster::catch_up`].
    pub async fn read(&self) -> Result<State, ReadError> {
        self.catch_up().await.map(|()| self.state())
    }

    /// Waits until this node's state holds everything that was committed before this call.
    ///
    /// # Errors
    /// When no leader can prove that it leads, or this node cannot catch up with it.
    #[compiled_here]
    pub async fn catch_up(&self) -> Result<(), ReadError> {
        if self.runs_as_witness() {
            return Err(ReadError::Stopped { reason: HAS_NO_STATE.to_owned() });
        }
        if Mutant::ReadLocally.is_active() {
            return Ok(());
        }
        let deadline = TypeConfig::now() + self.timeouts().for_failover(TIMEOUT);
        let index = TypeConfig::timeout_at(deadline, self.leaders_index()).await;
        let index = index.unwrap_or(Err(ReadError::NoLeader))?;
        let mut changes = self.changes();
        let caught_up = changes.wait_for(|applied| *applied >= index);
        match TypeConfig::timeout_at(deadline, caught_up).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(ReadError::Lagging),
        }
    }

    /// The index that a fresh read must wait for, as soon as there is a leader to tell it.
    async fn leaders_index(&self) -> Result<u64, ReadError> {
        let asked = &self.inner.read_rounds;
        loop {
            let index = asked.share(async || match self.read_index().await {
                Err(ReadError::NoLeader) => self.ask_read_index().await,
                index => index,
            });
            match index.await {
                // An election is over in a moment.
                Err(ReadError::NoLeader) => TypeConfig::sleep(RETRY).await,
                index => return index,
            }
        }
    }

    /// The index that a fresh read must wait for, if this node leads.
    pub(crate) async fn read_index(&self) -> Result<u64, ReadError> {
        if Mutant::TrustLeadership.is_active() {
            let leader = status::leader(&self.inner.raft.server_metrics().borrow_watched());
            let leads = leader.is_some_and(|(leader, _)| leader == self.inner.node_id);
            return if leads { Ok(self.inner.view.applied()) } else { Err(ReadError::NoLeader) };
        }
        // ReadIndex: no answer counts that a follower has given before now.
        let read_index = LinearizerOption::new(Some(Duration::ZERO), true)
            .with_wait_timeout(self.timeouts().quorum_silence());
        let read = tokio::select! {
            biased;
            read = self.inner.raft.ensure_linearizable(read_index) => read,
            Some(index) = self.confirm_lead() => return Ok(index),
        };
        match read {
            Ok(read) => Ok(read.log_id().index),
            Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(_))) => {
                Err(ReadError::NoLeader)
            }
            Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_))) => {
                Err(ReadError::NoQuorum)
            }
            Err(RaftError::Fatal(fatal)) => {
                Err(ReadError::Stopped { reason: self.stop_reason(&fatal) })
            }
        }
    }

    /// Asks the leader for the read index.
    async fn ask_read_index(&self) -> Result<u64, ReadError> {
        let leader = status::leader(&self.inner.raft.server_metrics().borrow_watched());
        // openraft still names a leader that has fallen silent.
        let leader = leader.filter(|(leader, _)| self.inner.contact.hears(*leader));
        let (leader, address) = leader.ok_or(ReadError::NoLeader)?;
        let peer = self.inner.network.peer(leader, &address);
        let mut peer = peer.ok_or(ReadError::NoLeader)?;
        let request = client::frame(&()).map_err(|_| ReadError::NoLeader)?;
        let answer = tokio::select! {
            answer = peer.read_index(request) => answer,
            () = self.inner.contact.lost(leader) => return Err(ReadError::NoLeader),
        };
        let answer = answer.and_then(|answer| client::open(&answer.into_inner()));
        answer.unwrap_or_else(|status| {
            self.inner.network.note(leader, &status);
            tracing::debug!(leader, %status, "cannot get a read index from the leader");
            Err(ReadError::NoLeader)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use tokio::time::{sleep, timeout};

    use super::*;

    const fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    /// A leader whose answer is the number of the question.
    struct Leader {
        rounds: ReadRounds,
        asked: Cell<u64>,
        round_trip: Duration,
    }

    impl Leader {
        fn at(round_trip: Duration) -> Self {
            Self { rounds: ReadRounds::default(), asked: Cell::new(0), round_trip }
        }

        /// Reads after a pause. Returns the answer, and how long it has taken.
        async fn read(&self, pause: Duration) -> (u64, Duration) {
            sleep(pause).await;
            let (begun, ask) = (tokio::time::Instant::now(), async || {
                let number = self.asked.get() + 1;
                self.asked.set(number);
                sleep(self.round_trip).await;
                Ok(number)
            });
            (self.rounds.share(ask).await.expect("an answer"), begun.elapsed())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn readers_share_a_round_that_begins_after_them() {
        let leader = Leader::at(ms(10));
        let (first, second, third, fourth) = tokio::join!(
            leader.read(ms(0)),
            leader.read(ms(2)),
            leader.read(ms(8)),
            leader.read(ms(12))
        );
        assert_eq!([first.0, second.0, third.0, fourth.0], [1, 2, 2, 3]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_reader_that_gives_up_does_not_end_the_round_for_the_others() {
        let leader = Leader::at(ms(10));
        let (_, impatient, patient) = tokio::join!(
            leader.read(ms(0)),
            timeout(ms(15), leader.read(ms(2))),
            leader.read(ms(4))
        );
        assert!(impatient.is_err());
        assert_eq!(patient.0, 3);
    }

    #[tokio::test(start_paused = true)]
    async fn a_reader_does_not_wait_for_the_round_trip_of_an_earlier_one() {
        let leader = Leader::at(ms(400));
        let (_, (round, took)) = tokio::join!(leader.read(ms(0)), leader.read(ms(2)));
        assert!(round == 2 && took < ms(450), "round {round} after {took:?}");
    }
}
