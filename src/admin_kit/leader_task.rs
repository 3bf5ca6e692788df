//! Work that only one node must do, and the one loop that runs it at the leader.

use std::time::Duration;

use tokio::time::sleep;
use watchword_base::error_chain::chain;

use crate::{Pending, Replica};

/// Background work of the leader. Two nodes may both lead for a moment, so a step must be safe to
/// repeat.
pub trait LeaderTask {
    /// Pause before each step.
    const INTERVAL: Duration;
    /// What the node's log says if a step fails. The next step is the retry.
    const FAILURE: &str;

    /// Does what is due. Implement it with `async fn`, under `#[compiled_here]`.
    fn step(&mut self) -> Pending<'_, ()>;

    /// Forgets what only a leader may remember. It replaces each step while another node leads.
    fn follow(&mut self) {}
}

impl Replica {
    /// Runs `task` whenever this node leads. Never returns.
    pub async fn lead<Task: LeaderTask>(&self, mut task: Task) {
        loop {
            sleep(Task::INTERVAL).await;
            if !self.leads() {
                task.follow();
            } else if let Err(error) = task.step().await {
                tracing::warn!(error = chain(&error), "{}", Task::FAILURE);
            }
        }
    }
}
