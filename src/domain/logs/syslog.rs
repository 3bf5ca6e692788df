//! Sends all logins and changes to the [syslog server](crate::syslog_server).
//!
//! The leader reads them from its archive, and the log records how far it has come. The next leader
//! goes on from there. So a record may arrive twice, but none is left out.
//!
//! A receiver must be able to drop duplicates and to notice a loss. Numbers alone allow neither, because
//! after a restore they count on from an earlier one. So each message has an `id` that follows from its record,
//! and each number has a message, even if its record is not shown.

use std::ops::{ControlFlow, Range};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use serde_json::json;
use watchword_admin_kit::history::{attempt, audit};
use watchword_admin_kit::{AdminError, LeaderTask, Replica, Result};
use watchword_api::AttemptView;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_cluster::{Cluster, HistoryError, Order, off_thread};
use watchword_core::command::NoteForwarded;
use watchword_core::format::Format;
use watchword_core::history::record::Record;
use watchword_core::history::visibility::Visibility;
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;
use watchword_delivery::Deliveries;

use crate::syslog_server::{INFO, Message, NOTICE, SyslogServer, message_id};

/// Pause between two batches, unless there is more to send.
const PAUSE: Duration = Duration::from_secs(2);
/// Records of one batch at most.
const BATCH: u64 = 50_000;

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
        let server = self.replica.cluster.look(|state| SyslogServer::of(state.settings()));
        let records = next..end.min(next + BATCH);
        if records.is_empty() || self.replica.cluster.lacks_history(&records) {
            return Ok(false);
        }
        let (cluster, node, batch) =
            (self.replica.cluster.clone(), self.replica.node(), records.clone());
        let is_counted = server.is_counted;
        let frames = off_thread(move || frames(&cluster, node, batch, is_counted)).await;
        let sent = match frames.map_err(|_| AdminError::UnexpectedResult)? {
            Ok(frames) => server.send(&self.deliveries, &frames).await,
            Err(error) => Err(chain(&error)),
        };
        self.note(sent.clone().err());
        if sent.is_ok() {
            self.replica.propose_alone(NoteForwarded { next: records.end }.into()).await?;
        }
        Ok(sent.is_ok() && records.end < end)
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

    fn push(&mut self, identity: &[u8], message: Message) {
        let envelope = json!({
            "id": message_id(&[&self.next.to_be_bytes(), identity]),
            "epoch": self.state.nodes().epoch(),
            "record": self.next,
        });
        self.frames.extend(message.frame(envelope, self.node, self.is_counted).bytes());
        self.next += 1;
    }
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
    use serde_json::Value;
    use watchword_core::history::record::SignedDigest;

    use super::*;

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
