//! Sends all logins and changes to a syslog server: RFC 5424 over TLS (RFC 5425) or TCP (RFC 6587).
//!
//! The leader reads them from its archive, and the log records how far it has come. The next leader
//! goes on from there. So a record may arrive twice, with the same number, but none is left out.
//!
//! Syslog has no acknowledgement. So each batch has a connection of its own, and counts as delivered
//! when the server has answered its end (RFC 5425 section 4.4).

use std::io;
use std::ops::{ControlFlow, Range};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use watchword_admin_kit::address::{SYSLOG_PORT, host_and_port};
use watchword_admin_kit::history::{attempt, audit};
use watchword_admin_kit::{AdminError, LeaderTask, Replica, Result};
use watchword_api::AttemptView;
use watchword_base::clock::rfc3339;
use watchword_base::error_chain::chain;
use watchword_base::{compiled_here, output};
use watchword_cluster::{Cluster, HistoryError, Order, off_thread};
use watchword_core::command::NoteForwarded;
use watchword_core::directory::Trust;
use watchword_core::history::record::Record;
use watchword_core::history::visibility::Visibility;
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_delivery::Deliveries;
use watchword_keys::tls;
use watchword_keys::tls::parse_digests;

const PLAIN_PORT: u16 = 514;
/// Pause between two batches, unless there is more to send.
const PAUSE: Duration = Duration::from_secs(2);
/// Records of one batch at most.
const BATCH: u64 = 50_000;
/// How long the server may take for a batch.
const TIMEOUT: Duration = Duration::from_secs(30);
/// How long the server must keep the connection open behind a batch.
const LINGER: Duration = Duration::from_millis(500);
/// The facility `authpriv`, and the severities `notice` and `info` (RFC 5424 section 6.2.1).
const NOTICE: u8 = 10 * 8 + 5;
const INFO: u8 = 10 * 8 + 6;

/// Clones share everything.
#[derive(Clone)]
pub struct Syslog {
    replica: Replica,
    deliveries: Arc<Deliveries>,
    failure: Arc<Mutex<Option<String>>>,
}

#[compiled_here]
impl LeaderTask for Syslog {
    const INTERVAL: Duration = PAUSE;
    const FAILURE: &str = "cannot record the syslog position; records may be sent twice";

    async fn step(&mut self) -> Result<()> {
        loop {
            match self.forward().await {
                Ok(true) => {}
                Ok(false) => return Ok(()),
                // It happens at each change of leader, so it is no warning.
                Err(error) => {
                    tracing::debug!(error = chain(&error), "{}", Self::FAILURE);
                    return Ok(());
                }
            }
        }
    }

    fn follow(&mut self) {
        self.note(None);
    }
}

impl Syslog {
    pub fn new(replica: Replica, deliveries: Arc<Deliveries>) -> Self {
        Self { replica, deliveries, failure: Arc::default() }
    }

    /// Why the server has not taken the last batch of this node.
    pub fn failure(&self) -> Option<String> {
        self.failure.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn note(&self, failure: Option<String>) {
        let mut known = self.failure.lock().unwrap_or_else(PoisonError::into_inner);
        if let (None, Some(error)) = (&*known, &failure) {
            tracing::warn!(error, "cannot send records to the syslog server; will retry");
        }
        *known = failure;
    }

    /// Sends one batch. Returns whether there is more to send now.
    async fn forward(&self) -> Result<bool> {
        let (next, end) =
            self.replica.cluster.look(|state| (state.forwarded(), state.history().next()));
        let Some(next) = next.filter(|_| self.replica.leads()) else {
            self.note(None);
            return Ok(false);
        };
        let settings = self.replica.cluster.look(|state| state.settings().clone());
        let records = next..end.min(next + BATCH);
        if records.is_empty() || self.replica.cluster.lacks_history(&records) {
            return Ok(false);
        }
        let (cluster, node, batch) =
            (self.replica.cluster.clone(), self.replica.node(), records.clone());
        let is_counted = settings.syslog_is_counted();
        let frames = off_thread(move || frames(&cluster, node, batch, is_counted)).await;
        let sent = match frames.map_err(|_| AdminError::UnexpectedResult)? {
            Ok(frames) if frames.is_empty() => Ok(()),
            Ok(frames) => {
                match tokio::time::timeout(TIMEOUT, self.deliver(&settings, &frames)).await {
                    Ok(sent) => sent.map_err(|error| chain(&error)),
                    Err(_) => Err("the connection timed out".to_owned()),
                }
            }
            Err(error) => Err(chain(&error)),
        };
        self.note(sent.clone().err());
        if sent.is_ok() {
            self.replica.propose_alone(NoteForwarded { next: records.end }.into()).await?;
        }
        Ok(sent.is_ok() && records.end < end)
    }

    async fn deliver(&self, settings: &Settings, frames: &[u8]) -> io::Result<()> {
        let (server, fingerprint) = (settings.syslog_server(), settings.syslog_fingerprint());
        let usual = if settings.syslog_has_tls() { SYSLOG_PORT } else { PLAIN_PORT };
        let (host, port) = host_and_port(&server, usual).ok_or(io::ErrorKind::InvalidInput)?;
        let trust = match &*fingerprint {
            "" => Trust::System,
            digest => {
                Trust::Fingerprints(parse_digests(&[digest.to_owned()]).map_err(io::Error::other)?)
            }
        };
        let advice = "enter it in the setting syslog.fingerprint";
        let tls = settings.syslog_has_tls().then(|| tls::client(&trust, None, advice));
        let tls = tls.transpose().map_err(io::Error::other)?;
        let mut wire = self.deliveries.open(host, port, tls).await?;
        wire.write_all(frames).await?;
        wire.flush().await?;
        // An end that comes before ours is no answer: the server is full, or stops.
        if tokio::time::timeout(LINGER, wire.read(&mut [0])).await.is_ok() {
            return Err(io::Error::other(
                "the server closed the connection unexpectedly; it may be overloaded, or \
                 require TLS or a client certificate",
            ));
        }
        wire.shutdown().await?;
        // A server that closes without having read everything resets the connection.
        match wire.read(&mut [0]).await {
            Ok(0) => Ok(()),
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(()),
            Ok(_) => Err(io::Error::other("unexpected response; this may not be a syslog server")),
            Err(error) => Err(error),
        }
    }
}

/// The messages for these records. Blocks.
fn frames(
    cluster: &Cluster,
    node: u64,
    records: Range<u64>,
    is_counted: bool,
) -> Result<Vec<u8>, HistoryError> {
    let (state, mut frames) = (cluster.state(), Vec::new());
    let visibility = cluster.look(Visibility::of).with_any_time();
    cluster.visit_visible_history(
        &visibility,
        records,
        Order::OldestFirst,
        None,
        |_| true,
        |number, record| {
            if let Some((priority, time, kind, content)) = parts(&state, number, &record) {
                let json = json!({"record": number, kind: content}).to_string();
                let json = output::json(&json);
                let message =
                    format!("<{priority}>1 {time} node-{node} watchword - {kind} - {json}");
                frames.extend(frame(&message, is_counted).bytes());
            }
            ControlFlow::Continue(())
        },
    )?;
    Ok(frames)
}

/// Ends a message with a line feed, at which Splunk and Logstash split. The length includes it, so a
/// server that counts finds the next length right behind it (RFC 6587 section 3.4).
fn frame(message: &str, is_counted: bool) -> String {
    if is_counted { format!("{} {message}\n", message.len() + 1) } else { format!("{message}\n") }
}

/// Priority, time, kind and content of the message for a record.
fn parts(state: &State, number: u64, record: &Record) -> Option<(u8, String, &'static str, Value)> {
    Some(match record {
        Record::Attempt { number, attempt } => {
            let view = attempt::view(state, (*number, attempt), state.went_on(*number), None);
            let priority = if view.accepted || view.continued { INFO } else { NOTICE };
            let kind = if attempt.asker.is_login() { "login" } else { "confirmation" };
            let view = AttemptView { advice: String::new(), next_step: String::new(), ..view };
            (priority, rfc3339(attempt.decided()), kind, json!(view))
        }
        Record::Event(event) => {
            (NOTICE, rfc3339(event.time), "change", json!(audit::view(number, event)))
        }
        Record::WentOn { attempt, .. } => {
            (INFO, "-".to_owned(), "continued", json!({"number": attempt}))
        }
        Record::Explained { attempt, text, .. } => {
            (INFO, "-".to_owned(), "explained", json!({"number": attempt, "text": text}))
        }
        Record::Signed(_) => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_counted_bytes_of_a_message_end_with_a_line_feed() {
        assert_eq!(frame("<85>1 ü", true), "9 <85>1 ü\n");
        assert_eq!(frame("<85>1 ü", false), "<85>1 ü\n");
    }
}
