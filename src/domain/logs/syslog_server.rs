//! The syslog server, and the form of its messages: RFC 5424 over TLS (RFC 5425) or TCP (RFC 6587).
//!
//! Syslog has no acknowledgement. So each batch has a connection of its own, and counts as delivered
//! when the server has answered its end (RFC 5425 section 4.4).

use std::io;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use watchword_admin_kit::address::{SYSLOG_PORT, host_and_port};
use watchword_base::clock::{self, rfc3339};
use watchword_base::error_chain::chain;
use watchword_base::output;
use watchword_core::directory::Trust;
use watchword_core::node::NodeId;
use watchword_core::settings::Settings;
use watchword_core::sha256::sha256_of;
use watchword_core::time::Timestamp;
use watchword_delivery::{Alert, AlertStatus, Deliveries};
use watchword_keys::tls;
use watchword_keys::tls::parse_digests;

const PLAIN_PORT: u16 = 514;
/// How long the server may take for a batch.
const TIMEOUT: Duration = Duration::from_secs(30);
/// How long the server must keep the connection open behind a batch.
const LINGER: Duration = Duration::from_millis(500);
/// The facility `authpriv`, with each severity (RFC 5424 section 6.2.1).
const CRITICAL: u8 = 10 * 8 + 2;
pub(crate) const WARNING: u8 = 10 * 8 + 4;
pub(crate) const NOTICE: u8 = 10 * 8 + 5;
pub(crate) const INFO: u8 = 10 * 8 + 6;

/// The server that the settings name.
pub struct SyslogServer {
    /// `HOST[:PORT]`.
    pub address: Arc<str>,
    has_tls: bool,
    fingerprint: Arc<str>,
    /// Whether each message has its length in front.
    pub(crate) is_counted: bool,
}

/// What a message says.
pub(crate) struct Message {
    pub(crate) priority: u8,
    pub(crate) time: Option<Timestamp>,
    pub(crate) kind: &'static str,
    pub(crate) content: Value,
}

impl SyslogServer {
    pub fn of(settings: &Settings) -> Self {
        Self {
            address: settings.syslog_server(),
            has_tls: settings.syslog_has_tls(),
            fingerprint: settings.syslog_fingerprint(),
            is_counted: settings.syslog_is_counted(),
        }
    }

    /// Sends an alert in the name of `node`. That needs no quorum.
    pub async fn send_alert(
        &self,
        deliveries: &Deliveries,
        node: NodeId,
        alert: &Alert,
    ) -> Result<(), String> {
        let priority = match alert.status {
            Some(AlertStatus::Resolved) => NOTICE,
            _ if alert.is_critical => CRITICAL,
            _ => WARNING,
        };
        let content = json!(alert);
        let envelope = json!({"id": message_id(&[content.to_string().as_bytes()])});
        let message = Message { priority, time: Some(clock::now()), kind: "alert", content };
        self.send(deliveries, message.frame(envelope, node, self.is_counted).as_bytes()).await
    }

    /// Sends a batch of [frames](Message::frame). The error says why it may not have arrived.
    pub(crate) async fn send(&self, deliveries: &Deliveries, frames: &[u8]) -> Result<(), String> {
        match tokio::time::timeout(TIMEOUT, self.deliver(deliveries, frames)).await {
            Ok(sent) => sent.map_err(|error| chain(&error)),
            Err(_) => Err("the connection timed out".to_owned()),
        }
    }

    async fn deliver(&self, deliveries: &Deliveries, frames: &[u8]) -> io::Result<()> {
        let usual = if self.has_tls { SYSLOG_PORT } else { PLAIN_PORT };
        let (host, port) =
            host_and_port(&self.address, usual).ok_or(io::ErrorKind::InvalidInput)?;
        let trust = match &*self.fingerprint {
            "" => Trust::System,
            digest => {
                Trust::Fingerprints(parse_digests(&[digest.to_owned()]).map_err(io::Error::other)?)
            }
        };
        let advice = "enter it in the setting syslog.fingerprint";
        let tls = self.has_tls.then(|| tls::client(&trust, None, advice));
        let tls = tls.transpose().map_err(io::Error::other)?;
        let mut wire = deliveries.open(host, port, tls).await?;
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

impl Message {
    /// The message as `node` sends it. Its content joins the fields of `envelope`, under its kind. Text from
    /// elsewhere stands only in JSON strings, without control characters.
    pub(crate) fn frame(self, mut envelope: Value, node: NodeId, is_counted: bool) -> String {
        let Self { priority, time, kind, content } = self;
        if let Some(fields) = envelope.as_object_mut() {
            fields.insert(kind.to_owned(), content);
        }
        let json = envelope.to_string();
        let json = output::json(&json);
        let time = time.map_or_else(|| "-".to_owned(), rfc3339);
        framed(&format!("<{priority}>1 {time} node-{node} watchword - {kind} - {json}"), is_counted)
    }
}

/// The `id` by which a receiver drops duplicates.
pub(crate) fn message_id(identity: &[&[u8]]) -> String {
    let id = sha256_of(identity).first_chunk().copied().map_or(0, u128::from_be_bytes);
    format!("{id:032x}")
}

/// Ends a message with a line feed, at which Splunk and Logstash split. The length includes it, so a
/// server that counts finds the next length right behind it (RFC 6587 section 3.4).
fn framed(message: &str, is_counted: bool) -> String {
    if is_counted { format!("{} {message}\n", message.len() + 1) } else { format!("{message}\n") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_counted_bytes_of_a_message_end_with_a_line_feed() {
        assert_eq!(framed("<85>1 ü", true), "9 <85>1 ü\n");
        assert_eq!(framed("<85>1 ü", false), "<85>1 ü\n");
    }
}
