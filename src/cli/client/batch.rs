//! Sends one batch of an import, and repeats it while its outcome is unknown.
//!
//! All attempts have one idempotency key. So the node adds each row once, and reports a row as
//! added even if an earlier attempt has added it.

use std::time::Duration;

use hyper::StatusCode;
use watchword_api::{CallError, Operation, RowOutcome};
use watchword_base::{clock, random};
use watchword_core::id::RequestId;

use crate::Failure;
use crate::client::connection::{CallResult, Connection};
use crate::client::transport::TransportError;

/// How long one batch may fail before the import gives up.
const STALL_TIMEOUT: Duration = Duration::from_secs(300);
/// The pause before the first retry. It doubles with each further one.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// Returns the outcome of each row. `warn` gets the reason before the first retry.
pub(crate) fn send_batch<O: Operation<Answer = Vec<RowOutcome>>>(
    node: &Connection,
    batch: &O,
    warn: impl Fn(&str),
) -> Result<Vec<RowOutcome>, Failure> {
    let own_key = RequestId(random::bytes()?).to_string();
    let mut sender = BatchSender { node, batch, warn, failing_since: None };
    let outcomes = sender.send(node.idempotency_key().unwrap_or(&own_key));
    outcomes.map_err(|error| {
        let Failure(reason) = node.explain(&error);
        let advice = sender.failing_since.map(|_| "; run the import again to complete it");
        Failure::new(format!("{reason}{}", advice.unwrap_or_default()))
    })
}

struct BatchSender<'a, O, W> {
    node: &'a Connection,
    batch: &'a O,
    warn: W,
    /// When the first attempt failed, by the monotonic clock.
    failing_since: Option<Duration>,
}

impl<O: Operation<Answer = Vec<RowOutcome>>, W: Fn(&str)> BatchSender<'_, O, W> {
    fn send(&mut self, key: &str) -> CallResult<O> {
        let mut pause = PAUSE_MIN;
        loop {
            let error = match self.node.try_call(self.batch.clone(), Some(key)) {
                Err(error) if is_transient(&error) => error,
                result => return result,
            };
            let since = *self.failing_since.get_or_insert_with(|| {
                (self.warn)(&self.node.explain(&error).0);
                clock::monotonic()
            });
            if clock::monotonic().saturating_sub(since) > STALL_TIMEOUT {
                return Err(error);
            }
            #[expect(
                clippy::disallowed_methods,
                reason = "no node tells when it can answer again"
            )]
            std::thread::sleep(pause);
            pause = PAUSE_MAX.min(pause * 2);
        }
    }
}

/// Whether the same request may succeed a little later. A node that is not running needs an
/// administrator, so the import ends.
fn is_transient(error: &CallError<TransportError>) -> bool {
    const STATUSES: [StatusCode; 5] = [
        StatusCode::REQUEST_TIMEOUT,
        StatusCode::TOO_MANY_REQUESTS,
        StatusCode::BAD_GATEWAY,
        StatusCode::SERVICE_UNAVAILABLE,
        StatusCode::GATEWAY_TIMEOUT,
    ];
    matches!(error, CallError::Transport(TransportError::Broken(_)))
        || error.status().is_some_and(|status| STATUSES.contains(&status))
}
