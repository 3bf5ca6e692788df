//! Sends the messages of a transfer as fast as its window allows. The peer answers each of them.

use std::time::Duration;

use futures::StreamExt;
use futures::channel::mpsc::UnboundedSender;
use openraft::type_config::TypeConfigExt;
use tonic::Status;
use watchword_proto::Frame;

use super::Frames;
use super::window::{Pace, Window};
use crate::raft_types::TypeConfig;

/// An attempt ends when nothing has come from the peer for so long. Keep-alives notice a dead
/// connection sooner; this is for a peer that is alive and stuck.
pub(super) const STALL_TIMEOUT: Duration = Duration::from_secs(30);

/// The sending end of a transfer.
pub(super) struct Pipe {
    outgoing: UnboundedSender<Frame>,
    answers: Frames,
    window: Window,
}

impl Pipe {
    /// A pipe on the two directions of one call.
    pub(super) fn new(outgoing: UnboundedSender<Frame>, answers: Frames) -> Self {
        Self { outgoing, answers, window: Window::new(Pace::BULK) }
    }

    /// Sends `frame` when there is room for it. Returns the answers that have come meanwhile.
    pub(super) async fn send(&mut self, frame: Frame) -> Result<Vec<Frame>, Status> {
        let mut answers = Vec::new();
        while !self.window.has_room() {
            answers.push(self.answer().await?);
        }
        self.window.sent(frame.data.len() + frame.chunk.len(), TypeConfig::now());
        // If the call has ended, the next answer says why.
        drop(self.outgoing.unbounded_send(frame));
        Ok(answers)
    }

    /// Waits for the answers to all that was sent.
    pub(super) async fn drain(&mut self) -> Result<Vec<Frame>, Status> {
        let mut answers = Vec::new();
        while !self.window.is_idle() {
            answers.push(self.answer().await?);
        }
        Ok(answers)
    }

    /// Sends `frame` after all before it was answered, and waits for its answer.
    pub(super) async fn ask(&mut self, frame: Frame) -> Result<Frame, Status> {
        self.drain().await?;
        self.send(frame).await?;
        self.answer().await
    }

    /// The same for the last message. The peer may work on it for as long as it needs.
    pub(super) async fn close(mut self, frame: Frame) -> Result<Frame, Status> {
        self.drain().await?;
        self.send(frame).await?;
        self.answers.next().await.ok_or_else(ended)?
    }

    async fn answer(&mut self) -> Result<Frame, Status> {
        let answer = next(&mut self.answers).await?.ok_or_else(ended)?;
        self.window.answered(TypeConfig::now());
        Ok(answer)
    }
}

/// The next message of the peer; `None` if it has ended the call.
pub(super) async fn next(frames: &mut Frames) -> Result<Option<Frame>, Status> {
    match TypeConfig::timeout(STALL_TIMEOUT, frames.next()).await {
        Ok(frame) => frame.transpose(),
        Err(_) => Err(Status::deadline_exceeded(format!("no progress for {STALL_TIMEOUT:?}"))),
    }
}

fn ended() -> Status {
    Status::unavailable("the peer closed the transfer")
}
