//! Where the votes and the lead go. Node 1 is the scene's node 0, and so on.

mod leader;
mod shown;
mod votes;

use std::time::Duration;

use watchword_api::{self as api, MemberEdit};
use watchword_core::node::NodeId;

use crate::harness::{Outcome, Scene};

async fn edit(at: &Scene, id: NodeId, body: MemberEdit) {
    at.perform(api::EditMember { id, body }).await.done();
}

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// Waits until `look` finds what is `expected`.
async fn becomes<T: PartialEq + std::fmt::Debug>(at: &Scene, look: impl Fn() -> T, expected: T) {
    for _ in 0..900 {
        if look() == expected {
            return;
        }
        at.wait(Duration::from_millis(100)).await;
    }
    assert_eq!(look(), expected);
}
