//! Sends RADIUS accounting to the [syslog server](crate::syslog_server).
//!
//! Each node sends what it has received, so this needs no quorum.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde_json::{Value, json};
use watchword_admin_kit::Replica;
use watchword_api::GatewayIdentityView;
use watchword_auth::{AccountingRecord, FeedBatch};
use watchword_base::clock::{self, rfc3339};
use watchword_delivery::Deliveries;

use crate::syslog_server::{INFO, Message, SyslogServer, WARNING, message_id};

/// Pause between two batches, unless there is more to send.
const PAUSE: Duration = Duration::from_secs(2);
/// How long a node that stops tries to send what still waits.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(3);
/// Records of one batch at most.
const BATCH: usize = 10_000;
/// The values of Acct-Terminate-Cause, from 1 on (RFC 2866 section 5.10, RFC 3580 section 2.1).
const CAUSES: [&str; 22] = [
    "user_request",
    "lost_carrier",
    "lost_service",
    "idle_timeout",
    "session_timeout",
    "admin_reset",
    "admin_reboot",
    "port_error",
    "nas_error",
    "nas_request",
    "nas_reboot",
    "port_unneeded",
    "port_preempted",
    "port_suspended",
    "service_unavailable",
    "callback",
    "user_error",
    "host_request",
    "supplicant_restart",
    "reauthentication_failure",
    "port_reinitialized",
    "port_disabled",
];

/// This node's sender.
pub struct AccountingSender {
    replica: Replica,
    deliveries: Arc<Deliveries>,
    failure: Mutex<Option<String>>,
}

impl AccountingSender {
    pub fn new(replica: Replica, deliveries: Arc<Deliveries>) -> Self {
        Self { replica, deliveries, failure: Mutex::default() }
    }

    /// Why the server has not taken the last batch.
    pub fn failure(&self) -> Option<String> {
        self.last_failure().clone()
    }

    /// Never returns.
    pub async fn run(&self) {
        loop {
            tokio::time::sleep(PAUSE).await;
            let failure = self.send_waiting().await.err();
            let mut known = self.last_failure();
            if let (None, Some(error)) = (&*known, &failure) {
                tracing::warn!(error, "cannot send accounting to the syslog server; will retry");
            }
            *known = failure;
        }
    }

    /// Sends what still waits, after [`Self::run`] and the RADIUS listeners have stopped. Returns how many
    /// records may be lost, and logs that.
    pub async fn flush(&self) -> u64 {
        let error = match tokio::time::timeout(FLUSH_TIMEOUT, self.send_waiting()).await {
            Ok(Ok(())) => return 0,
            Ok(Err(error)) => error,
            Err(_) => "the server did not take them in time".to_owned(),
        };
        let records = self.replica.logins.observations.gateways.feed.clear();
        tracing::warn!(
            records,
            error,
            "stopping with accounting records that syslog has not received"
        );
        records
    }

    async fn send_waiting(&self) -> Result<(), String> {
        let feed = &self.replica.logins.observations.gateways.feed;
        loop {
            if !feed.is_enabled() {
                feed.clear();
                return Ok(());
            }
            let batch = feed.peek(BATCH);
            if batch.records.is_empty() && batch.dropped == 0 {
                return Ok(());
            }
            let server = self.replica.cluster.look(|state| SyslogServer::of(state.settings()));
            let frames = self.frames(&batch, server.is_counted).await;
            server.send(&self.deliveries, frames.as_bytes()).await?;
            feed.confirm(&batch);
            if batch.records.len() < BATCH {
                return Ok(());
            }
        }
    }

    async fn frames(&self, batch: &FeedBatch, is_counted: bool) -> String {
        let node = self.replica.node();
        let mut frames = String::new();
        for record in &batch.records {
            // Sign-ins share this thread.
            tokio::task::coop::consume_budget().await;
            let source = record.gateway.address.to_string();
            let envelope = json!({"id": message_id(&[&record.digest, source.as_bytes()])});
            frames += &message(record).frame(envelope, node, is_counted);
        }
        if batch.dropped > 0 {
            let now = clock::now();
            let envelope = json!({"id": message_id(&[&node.to_be_bytes(), &now.0.to_be_bytes()])});
            let content = json!({"records": batch.dropped});
            let loss =
                Message { priority: WARNING, time: Some(now), kind: "accounting_lost", content };
            frames += &loss.frame(envelope, node, is_counted);
        }
        frames
    }

    fn last_failure(&self) -> MutexGuard<'_, Option<String>> {
        self.failure.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What the gateway has not sent is left out.
fn message(record: &AccountingRecord) -> Message {
    let mut content = json!({
        "time": rfc3339(record.occurred),
        "status": record.status,
        "client": record.application,
        "gateway": GatewayIdentityView::from(&record.gateway),
        "username": record.username,
        "session": record.session,
        "remote": record.remote,
        "framed_address": record.framed_address,
        "framed_ipv6": record.framed_ipv6,
        "seconds": record.usage.seconds,
        "bytes_in": record.usage.bytes_in,
        "bytes_out": record.usage.bytes_out,
        "cause": record.terminate_cause.map(cause_name),
    });
    if let Value::Object(fields) = &mut content {
        fields.retain(|_, value| !value.is_null());
    }
    Message { priority: INFO, time: Some(record.occurred), kind: "accounting", content }
}

fn cause_name(cause: u32) -> String {
    let known = (1..).zip(CAUSES).find(|(number, _)| *number == cause);
    known.map_or_else(|| cause.to_string(), |(_, name)| name.to_owned())
}
