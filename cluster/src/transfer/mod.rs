//! Brings a node the data that it lacks: the snapshot, the entries of the log, and the archive.
//!
//! Any of them may take hours on a slow link. So no transfer has a deadline: it ends only when it
//! makes no progress, and the next attempt goes on from there. And none may crowd out the logins
//! and heartbeats on the same link.
//!
//! * `window`: how much may be on its way; `pipe`: sends messages at that pace
//! * `chunk`, `snapshot_sender`, `snapshot_receiver`, `spool`: the snapshot
//! * `sealed`: the snapshot to a witness, or from one
//! * `snapshot_hold`: keeps the log that the receiver of a snapshot needs next
//! * `entries`: the log; `archive`: the history
//! * `progress`: what operators see; `watch`: follows a node until it has caught up

pub(crate) mod archive;
pub(crate) mod chunk;
pub(crate) mod entries;
mod pipe;
pub(crate) mod progress;
pub(crate) mod sealed;
pub(crate) mod snapshot_hold;
pub(crate) mod snapshot_receiver;
pub(crate) mod snapshot_sender;
pub(crate) mod spool;
pub(crate) mod watch;
mod window;

use std::sync::{Arc, OnceLock};

use futures::stream::{self, BoxStream, Stream, StreamExt};
use tonic::Status;
use watchword_proto::Frame;

/// The messages that a peer sends in one call. It must not be read again after an error.
pub(crate) type Frames = BoxStream<'static, Result<Frame, Status>>;

/// The `answers` of a call, and at their end the `failure` that has ended its requests, if any has.
/// Without it, openraft would take the end for a success, and send the same requests again at once.
pub(crate) fn then_failure(
    answers: impl Stream<Item = Result<Frame, Status>> + Send + 'static,
    failure: Arc<OnceLock<Status>>,
) -> Frames {
    let last = stream::iter([failure]).flat_map(|it| stream::iter(it.get().cloned().map(Err)));
    answers.chain(last).boxed()
}
