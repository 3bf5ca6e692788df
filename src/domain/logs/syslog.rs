//! Sends all logins and changes to a syslog server: RFC 5424 over TLS (RFC 5425) or TCP (RFC 6587).
//!
//! The leader reads them from its archive, and the log records how far it has come. The next leader
//! goes on from there. So a record may arrive twice, but none is left out.
//!
//! A receiver must be able to drop duplicates and to notice a loss. Numbers alone allow neither, because
//! after a restore they count on from an earlier one. So each message has an `id` that follows from its record,
//! and each number has a message, even if its record is not shown.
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
use watchword_core::format::Format;
use watchword_core::history::record::Record;
use watchword_core::history::visibility::Visibility;
use watchword_core::login::attempt::Asker;
use watchword_core::settings::Settings;
use watchword_core::sha256::sha256_of;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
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
    let state = cluster.state();
    let mut batch = Batch::new(&state, node, records.start, is_counted);
    cluster.visit_visible_history(
        &Visibility::of(&state).with_any_time(),
        records.clone(),
        Order::OldestFirst,
        None,
        |_| true,
        |number, record| {
            batch.add(number, &record);
            ControlFlow::Continue(())
        },
    )?;
    batch.omit_until(records.end);
    Ok(batch.frames)
}

/// The messages for consecutive numbers.
struct Batch<'a> {
    state: &'a State,
    node: u64,
    is_counted: bool,
    /// The first number that has no message yet.
    next: u64,
    frames: Vec<u8>,
}

/// What a message says about its record.
struct Message {
    priority: u8,
    time: Option<Timestamp>,
    kind: &'static str,
    content: Value,
}

impl<'a> Batch<'a> {
    fn new(state: &'a State, node: u64, first: u64, is_counted: bool) -> Self {
        Self { state, node, is_counted, next: first, frames: Vec::new() }
    }

    fn add(&mut self, number: u64, record: &Record) {
        self.omit_until(number);
        self.push(&record.encode(Format::NEWEST), message(self.state, number, record));
    }

    /// Stands in for records that were erased, have expired or are damaged.
    fn omit_until(&mut self, end: u64) {
        while self.next < end {
            let omitted =
                Message { priority: INFO, time: None, kind: "omitted", content: json!({}) };
            self.push(&self.state.nodes().epoch().to_be_bytes(), omitted);
        }
    }

    fn push(&mut self, identity: &[u8], Message { priority, time, kind, content }: Message) {
        let Self { state, node, next: number, .. } = *self;
        let hash = sha256_of(&[&number.to_be_bytes(), identity]);
        let id = hash.first_chunk().copied().map_or(0, u128::from_be_bytes);
        let epoch = state.nodes().epoch();
        let json =
            json!({"id": format!("{id:032x}"), "epoch": epoch, "record": number, kind: content});
        let json = json.to_string();
        let json = output::json(&json);
        let time = time.map_or_else(|| "-".to_owned(), rfc3339);
        let line = format!("<{priority}>1 {time} node-{node} watchword - {kind} - {json}");
        self.frames.extend(frame(&line, self.is_counted).bytes());
        self.next += 1;
    }
}

/// Ends a message with a line feed, at which Splunk and Logstash split. The length includes it, so a
/// server that counts finds the next length right behind it (RFC 6587 section 3.4).
fn frame(message: &str, is_counted: bool) -> String {
    if is_counted { format!("{} {message}\n", message.len() + 1) } else { format!("{message}\n") }
}

fn message(state: &State, number: u64, record: &Record) -> Message {
    let note = |kind, content| Message { priority: INFO, time: None, kind, content };
    match record {
        Record::Attempt { number, attempt } => {
            // Other explanations have only their own messages.
            let label = state.explanation(*number).filter(|_| attempt.asker == Asker::AdminTest);
            let label = label.map(|text| &**text);
            let view = attempt::view(state, (*number, attempt), state.went_on(*number), label);
            let priority = if view.accepted || view.continued { INFO } else { NOTICE };
            let kind = if attempt.asker.is_login() { "login" } else { "confirmation" };
            let view = AttemptView { advice: String::new(), next_step: String::new(), ..view };
            Message { priority, time: Some(attempt.decided()), kind, content: json!(view) }
        }
        Record::Event(event) => {
            let content = json!(audit::view(number, event));
            Message { priority: NOTICE, time: Some(event.time), kind: "change", content }
        }
        Record::WentOn { attempt, .. } => note("continued", json!({"number": attempt})),
        Record::Explained { attempt, text, .. } => {
            let text = match state.attempts().get(*attempt) {
                Some(explained) => attempt::explanation(state, explained, text),
                None => text.to_string(),
            };
            note("explained", json!({"number": attempt, "text": text}))
        }
        Record::Signed(signed) => {
            let digest = format!("{:?}", signed.digest);
            note("signed", json!({"records": signed.records, "digest": digest}))
        }
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::history::record::SignedDigest;

    use super::*;

    #[test]
    fn the_counted_bytes_of_a_message_end_with_a_line_feed() {
        assert_eq!(frame("<85>1 ü", true), "9 <85>1 ü\n");
        assert_eq!(frame("<85>1 ü", false), "<85>1 ü\n");
    }

    /// The JSON of the messages for the numbers 10 to 14, of which only these have records.
    fn messages(records: &[(u64, Record)]) -> Vec<Value> {
        let state = State::default();
        let mut batch = Batch::new(&state, 1, 10, false);
        records.iter().for_each(|(number, record)| batch.add(*number, record));
        batch.omit_until(15);
        let text = String::from_utf8(batch.frames).expect("text");
        let json = |line: &str| serde_json::from_str(&line[line.find('{').expect("an object")..]);
        text.lines().map(|line| json(line).expect("JSON")).collect()
    }

    fn went_on(attempt: u64) -> Record {
        Record::WentOn { attempt, user: None }
    }

    #[test]
    fn each_number_has_one_message() {
        let signed =
            SignedDigest { records: 3, digest: Default::default(), signatures: Vec::new() };
        let all = messages(&[(11, Record::Signed(Box::new(signed))), (13, went_on(1))]);
        let kinds = ["omitted", "signed", "omitted", "continued", "omitted"];
        assert_eq!(all.len(), kinds.len());
        for ((number, kind), message) in (10..).zip(kinds).zip(all) {
            assert!(message["record"] == number && message[kind].is_object(), "{message}");
        }
    }

    #[test]
    fn id_repeats_only_for_the_same_record_under_the_same_number() {
        let id = |number: u64, attempt| {
            let all = messages(&[(number, went_on(attempt))]);
            all.into_iter().find(|it| it["record"] == number).expect("a message")["id"].take()
        };
        assert_eq!(id(10, 1), id(10, 1));
        assert_ne!(id(10, 1), id(10, 2));
        assert_ne!(id(10, 1), id(11, 1));
    }
}
