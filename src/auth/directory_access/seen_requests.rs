//! The requests with a password that other nodes have sent lately. After a broken connection, one may
//! arrive again. It must not reach the directory again, so it gets the answer of its first copy.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared, WeakShared};
use tokio::time::sleep;
use watchword_base::clock;
use zeroize::Zeroizing;

/// How long an id is kept at least. Its sender has given up by then.
const KEPT: Duration = Duration::from_secs(120);
/// How long an answer is kept, which may hold session keys. A broken connection is noticed sooner.
const ANSWER_KEPT: Duration = Duration::from_secs(15);

/// The work on a request, which ends with the encoded answer.
type Work = BoxFuture<'static, Zeroizing<Vec<u8>>>;

#[derive(Default)]
pub(super) struct SeenRequests(Mutex<Generations>);

#[derive(Default)]
struct Generations {
    newer: BTreeMap<[u8; 16], WeakShared<Work>>,
    older: BTreeMap<[u8; 16], WeakShared<Work>>,
    /// When `newer` was begun, by the monotonic clock.
    begun: Duration,
}

impl SeenRequests {
    /// The answer to the request `id`. Only its first copy starts `work`. `None`: the answer is no longer kept.
    pub(super) fn answer(&self, id: [u8; 16], work: Work) -> Option<Shared<Work>> {
        let now = clock::monotonic();
        let mut seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if now.saturating_sub(seen.begun) >= KEPT {
            seen.older = std::mem::take(&mut seen.newer);
            seen.begun = now;
        }
        if let Some(first) = seen.newer.get(&id).or(seen.older.get(&id)) {
            return first.upgrade();
        }
        let answer = work.shared();
        seen.newer.insert(id, answer.downgrade()?);
        tokio::spawn(keep(answer.clone()));
        Some(answer)
    }
}

/// Finishes the work even if the connection of its request breaks, and then holds the answer.
async fn keep(answer: Shared<Work>) {
    drop(answer.clone().await);
    sleep(ANSWER_KEPT).await;
    drop(answer);
}
