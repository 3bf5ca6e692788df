//! Paces the entries that a leader streams to one peer.
//!
//! openraft hands over all that a peer lacks at once, a megabyte to a request. On a slow link,
//! heartbeats would wait behind that for longer than an election takes. So this cuts the requests
//! into small ones, and passes them on as a window allows. openraft takes the answer to each as a
//! partial success. The peer sees ordinary requests, whatever its release.

use std::collections::VecDeque;

use futures::{Stream, StreamExt};
use openraft::entry::RaftEntry as _;
use openraft::raft::AppendEntriesRequest;
use openraft::type_config::TypeConfigExt;
use tokio::sync::mpsc;

use super::window::{Pace, Window};
use crate::raft_types::{Instant, RaftEntry, TypeConfig};

type Request = AppendEntriesRequest<TypeConfig>;

/// A request may always be so long; with a larger window, an eighth of that.
const REQUEST_BYTES: usize = 16 * 1024;
/// About what a request and an entry take on the wire besides the commands.
const REQUEST_OVERHEAD: usize = 64;
const ENTRY_OVERHEAD: usize = 16;

/// Tells the paced stream of the peer's answers. The stream ends when this is dropped.
pub(crate) struct Answers(mpsc::UnboundedSender<Instant>);

impl Answers {
    /// Notes that one more request was answered.
    pub(crate) fn note(&self) {
        // The stream may have ended already.
        _ = self.0.send(TypeConfig::now());
    }
}

/// The same entries as in `requests`, at the pace of the link.
pub(crate) fn paced<S>(requests: S) -> (impl Stream<Item = Request> + Send + 'static, Answers)
where
    S: Stream<Item = Request> + Send + Unpin + 'static,
{
    let (to, answers) = mpsc::unbounded_channel();
    let pacer = Pacer { requests, rest: None, window: Window::new(Pace::ENTRIES), answers };
    (futures::stream::unfold(pacer, Pacer::next), Answers(to))
}

struct Pacer<S> {
    requests: S,
    /// The request that is being cut up, and its entries that are not sent yet.
    rest: Option<(Request, VecDeque<RaftEntry>)>,
    window: Window,
    answers: mpsc::UnboundedReceiver<Instant>,
}

impl<S: Stream<Item = Request> + Unpin> Pacer<S> {
    async fn next(mut self) -> Option<(Request, Self)> {
        let (mut request, mut entries) = match self.rest.take() {
            Some(rest) => rest,
            None => {
                let mut request = self.requests.next().await?;
                let entries = VecDeque::from(std::mem::take(&mut request.entries));
                (request, entries)
            }
        };
        while let Ok(at) = self.answers.try_recv() {
            self.window.answered(at);
        }
        while !self.window.has_room() {
            let at = self.answers.recv().await?;
            self.window.answered(at);
        }
        let (limit, mut bytes) = (REQUEST_BYTES.max(self.window.bytes() / 8), REQUEST_OVERHEAD);
        while bytes < limit
            && let Some(entry) = entries.pop_front()
        {
            bytes += ENTRY_OVERHEAD + entry.payload.length();
            request.entries.push(entry);
        }
        if !entries.is_empty() {
            let prev_log_id = request.entries.last().map(|last| last.log_id());
            self.rest = Some((Request { prev_log_id, entries: Vec::new(), ..request }, entries));
        }
        self.window.sent(bytes, TypeConfig::now());
        Some((request, self))
    }
}
