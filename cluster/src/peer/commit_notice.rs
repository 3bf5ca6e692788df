//! Saves the messages that only tell a follower that logins are committed.
//!
//! openraft sends such a notice after each commit, and the follower answers it. That is half of
//! all messages, although the next entries would bring the same news. So a notice waits a moment
//! for them. It does not wait if the follower has a caller who waits for the commit, nor after any
//! change other than a login: that should show on all nodes at once.
//!
//! No promise depends on this. A follower's state may always be a little old, and Raft allows any
//! message to be late or lost.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::stream::{self, BoxStream, Fuse};
use futures::{Stream, StreamExt};
use openraft::raft::AppendEntriesRequest;
use openraft::type_config::TypeConfigExt;
use tokio::sync::watch;
use watchword_core::Command;

use crate::log::payload::Payload;
use crate::raft_types::{NodeId, RaftEntry, TypeConfig};

type Request = AppendEntriesRequest<TypeConfig>;

/// How long a notice waits for entries at most.
const DELAY_MAX: Duration = Duration::from_millis(2);

/// For each follower, the index of the last entry that it waits for. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct CommitNotices(Arc<Mutex<BTreeMap<NodeId, watch::Sender<u64>>>>);

impl CommitNotices {
    /// Notes that `node` has a caller who waits until the entry at `index` is applied there.
    pub(crate) fn note_awaited(&self, node: NodeId, index: u64) {
        self.all().entry(node).or_default().send_modify(|last| *last = index.max(*last));
    }

    /// The `requests` of one stream to `node`, without the notices that a later request replaces.
    pub(super) fn merged(
        &self,
        node: NodeId,
        requests: impl Stream<Item = Request> + Send + Unpin + 'static,
    ) -> BoxStream<'static, Request> {
        let awaited = self.all().entry(node).or_default().subscribe();
        let merger = NoticeMerger { requests: requests.fuse(), awaited, told: None, urgent: None };
        stream::unfold(merger, NoticeMerger::next).fuse().boxed()
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<NodeId, watch::Sender<u64>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

struct NoticeMerger<S> {
    requests: Fuse<S>,
    awaited: watch::Receiver<u64>,
    /// The commit index in the last request that was sent.
    told: Option<u64>,
    /// The index of the last entry that is not known to be a login.
    urgent: Option<u64>,
}

impl<S: Stream<Item = Request> + Unpin> NoticeMerger<S> {
    async fn next(mut self) -> Option<(Request, Self)> {
        let mut request = self.requests.next().await?;
        if let Some(told) = self.told
            && self.told >= self.urgent
        {
            let mut due = pin!(due(&mut self.awaited, told));
            while request.entries.is_empty() {
                tokio::select! {
                    biased;
                    later = self.requests.next() => match later {
                        Some(later) => request = later,
                        None => break,
                    },
                    () = &mut due => break,
                }
            }
        }
        let other = request.entries.iter().rfind(|entry| !is_login(entry));
        let before = request.prev_log_id.map(|id| id.index);
        self.urgent = other.map(|entry| entry.log_id.index).or(self.urgent).or(before);
        self.told = request.leader_commit.map(|id| id.index);
        Some((request, self))
    }
}

/// Waits until a follower that knows of the commits up to `told` must get its notice.
async fn due(awaited: &mut watch::Receiver<u64>, told: u64) {
    drop(TypeConfig::timeout(DELAY_MAX, awaited.wait_for(|index| *index > told)).await);
    // The leader begins its next batch when it answers the last one. Let those entries come first.
    tokio::task::yield_now().await;
}

fn is_login(entry: &RaftEntry) -> bool {
    let Payload::Normal(logged) = &entry.payload else { return false };
    matches!(logged.entry().command, Command::Conclude(_) | Command::ConcludeAll(_))
}

#[cfg(test)]
mod tests {
    use futures::channel::mpsc::{UnboundedSender, unbounded};
    use openraft::entry::RaftEntry as _;
    use watchword_core::Entry;
    use watchword_core::command::{Checkpoint, ConcludeAll};
    use watchword_core::format::Format;
    use watchword_core::time::Timestamp;

    use super::*;
    use crate::log::block::log_id;
    use crate::log::encoded_command::EncodedCommand;
    use crate::raft_types::Vote;

    const FOLLOWER: NodeId = 2;

    /// A stream to the follower, which has got entry 6 and knows that entry 5 is committed.
    struct Replication {
        notices: CommitNotices,
        leader: UnboundedSender<Request>,
        sent: BoxStream<'static, Request>,
    }

    impl Replication {
        async fn after(command: Command) -> Self {
            let (notices, (leader, requests)) = (CommitNotices::default(), unbounded());
            let sent = notices.merged(FOLLOWER, requests);
            let mut replication = Self { notices, leader, sent };
            replication.send(5, Some(command));
            assert_eq!(replication.next().await, (5, 1, Duration::ZERO));
            replication
        }

        /// Has the leader say that all up to `committed` is committed, and send `command` behind it.
        fn send(&self, committed: u64, command: Option<Command>) {
            let entry = |command| {
                let entry = Entry { time: Timestamp(1), command };
                let logged = EncodedCommand::new(entry, Format::NEWEST).expect("encodes");
                RaftEntry::new(log_id(1, 1, committed + 1), Payload::Normal(logged))
            };
            let last = Some(log_id(1, 1, committed));
            let request = Request {
                vote: Vote::new_committed(1, 1),
                prev_log_id: last,
                entries: command.into_iter().map(entry).collect(),
                leader_commit: last,
            };
            self.leader.unbounded_send(request).expect("the stream is open");
        }

        /// The commit index of the next message, the number of its entries, and its delay.
        async fn next(&mut self) -> (u64, usize, Duration) {
            let begun = tokio::time::Instant::now();
            let request = self.sent.next().await.expect("a message");
            (request.leader_commit.expect("a commit").index, request.entries.len(), begun.elapsed())
        }
    }

    fn login() -> Command {
        ConcludeAll(Vec::new()).into()
    }

    #[tokio::test(start_paused = true)]
    async fn the_commit_of_a_login_travels_with_the_next_entries_or_a_moment_later() {
        let mut replication = Replication::after(login()).await;
        replication.send(6, None);
        replication.send(6, Some(login()));
        assert_eq!(replication.next().await, (6, 1, Duration::ZERO));
        replication.notices.note_awaited(FOLLOWER + 1, 7);
        replication.send(7, None);
        assert_eq!(replication.next().await, (7, 0, DELAY_MAX));
    }

    #[tokio::test(start_paused = true)]
    async fn a_follower_that_waits_for_a_commit_is_told_at_once() {
        let mut replication = Replication::after(login()).await;
        replication.send(6, None);
        let notices = replication.notices.clone();
        let answer = async { notices.note_awaited(FOLLOWER, 6) };
        assert_eq!(tokio::join!(replication.next(), answer).0, (6, 0, Duration::ZERO));
    }

    #[tokio::test(start_paused = true)]
    async fn the_commit_of_another_change_is_told_at_once() {
        let mut replication = Replication::after(Checkpoint.into()).await;
        replication.send(6, None);
        assert_eq!(replication.next().await, (6, 0, Duration::ZERO));
    }

    #[tokio::test(start_paused = true)]
    async fn a_stream_that_ends_still_brings_its_last_notice() {
        let mut replication = Replication::after(login()).await;
        replication.send(6, None);
        replication.leader.close_channel();
        assert_eq!(replication.next().await, (6, 0, Duration::ZERO));
        assert!(replication.sent.next().await.is_none());
    }
}
