//! Delivery hosts. They can reach the internet, and ask providers for nodes that cannot.
//!
//! ```text
//!   node ◄── TLS, both sides show certificates ── host ── providers
//!        ── Order ──►
//!        ◄── Answer ──
//! ```
//!
//! The host connects to the nodes, at the port for apps, so no node has to reach the host. It
//! stores nothing: each order tells it how to ask the provider. A provider names the keys or
//! certificates of the hosts that may ask it, and the first one that is connected gets the order.
//! An order goes to one host only. If that host disconnects, nobody knows whether the message was
//! sent.

mod host;
mod node;

use std::io;

pub use host::{RelayConfig, serve};
pub(super) use node::RemoteCall;
pub(super) use node::{Hosts, RemoteProvider};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::mpsc;
use watchword_core::user::device::Phone;

use super::mail::MailTimeouts;
use super::message::{Message, ProviderAccess};
use super::sms_report::SmsReport;
use super::{CallError, CallEvent, Fault, ProviderError, Sound};
use watchword_base::error_chain::chain;

/// The name of this protocol in TLS (RFC 7301).
pub const PROTOCOL: &[u8] = b"watchword-delivery/1";
/// Longest frame, in bytes: an order with the longest recording, in base64.
const FRAME_BYTES_MAX: u32 = 256 * 1024;
/// Frames that wait to be written.
const FRAMES_MAX: usize = 1_024;

/// Why the connection between a node and a host has ended.
#[derive(Debug, thiserror::Error)]
pub enum RelayError {
    /// The connection has broken, or a frame is malformed.
    #[error("the connection was lost")]
    Io(#[from] io::Error),
    /// No provider names the host with this key.
    #[error("no provider uses the delivery host with SHA-256 key fingerprint {0}")]
    Stranger(String),
    /// The other side was silent for too long.
    #[error("the peer is not responding")]
    Silent,
    /// The other side has closed the connection.
    #[error("the peer closed the connection")]
    Left,
}

/// A message from a node to a host.
#[derive(Serialize, Deserialize)]
enum Order {
    /// Send this message.
    Send {
        access: ProviderAccess,
        message: Message,
        #[serde(default)]
        timeouts: MailTimeouts,
    },
    /// Call this phone.
    Call { access: ProviderAccess, phone: Phone, page: String },
    /// In that call: play this, and wait for keys.
    Ask { sound: Sound, patience_ms: u64 },
    /// In that call: play this, and hang up.
    Finish { sound: Sound },
    /// Connect to the provider, and report the SMS of users. The host does not answer this.
    Listen { access: ProviderAccess },
    /// The node does not need the result any more.
    Drop,
    /// The answer to [`HostMessage::Ping`].
    Pong,
    /// No provider names the host with this key.
    Stranger(String),
}

/// A message from a host to a node.
#[derive(Serialize, Deserialize)]
enum HostMessage {
    /// Whether the provider has accepted the message.
    Sent(Result<(), Failure>),
    /// Whether the user has answered the call.
    Called(Result<(), NoCall>),
    /// The provider calls by itself.
    Placed,
    /// The keys that the user has pressed.
    Heard(CallEvent),
    /// The call is over.
    Finished,
    /// A provider's report about an SMS. It answers no order.
    Text(SmsReport),
    /// The host is still there. This answers no order either.
    Ping,
}

/// [`ProviderError`] in a frame.
#[derive(Serialize, Deserialize)]
enum Failure {
    Connect(String),
    Refused(Refusal),
    Unknown(String),
    Gone,
    Malformed(String),
}

/// A provider's refusal. Its cause travels in [`Frame`], because hosts and nodes of the first
/// release ignore unknown fields there.
#[derive(Clone, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
struct Refusal {
    said: String,
    fault: Fault,
}

impl From<String> for Refusal {
    fn from(said: String) -> Self {
        Self { said, fault: Fault::Recipient }
    }
}

impl From<Refusal> for String {
    fn from(refusal: Refusal) -> Self {
        refusal.said
    }
}

impl HostMessage {
    /// The provider's refusal, if this is one.
    fn refusal(&mut self) -> Option<&mut Refusal> {
        match self {
            Self::Sent(Err(Failure::Refused(refusal)))
            | Self::Called(Err(NoCall::Provider(Failure::Refused(refusal)))) => Some(refusal),
            _ => None,
        }
    }
}

/// [`CallError`] in a frame.
#[derive(Serialize, Deserialize)]
enum NoCall {
    Provider(Failure),
    Busy,
    Unanswered,
    Declined,
    Mute,
}

impl From<ProviderError> for Failure {
    fn from(error: ProviderError) -> Self {
        match error {
            ProviderError::Connect(error) => Self::Connect(chain(&error)),
            ProviderError::Refused { fault, said, .. } => Self::Refused(Refusal { said, fault }),
            ProviderError::Unknown(reason) => Self::Unknown(reason),
            ProviderError::Gone => Self::Gone,
            ProviderError::Malformed(reason) => Self::Malformed(reason),
            error @ (ProviderError::InvalidSetting(..)
            | ProviderError::Key(_)
            | ProviderError::Trust(_)) => Self::Malformed(chain(&error)),
        }
    }
}

impl From<Failure> for ProviderError {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Connect(reason) => Self::Connect(io::Error::other(reason)),
            Failure::Refused(Refusal { said, fault }) => Self::refused(fault, said),
            Failure::Unknown(reason) => Self::Unknown(reason),
            Failure::Gone => Self::Gone,
            Failure::Malformed(reason) => Self::Malformed(reason),
        }
    }
}

impl From<CallError> for NoCall {
    fn from(error: CallError) -> Self {
        match error {
            CallError::Provider(error) => Self::Provider(error.into()),
            CallError::Delivery(error) => Self::Provider(Failure::Malformed(chain(&error))),
            CallError::Busy => Self::Busy,
            CallError::Unanswered => Self::Unanswered,
            CallError::Declined => Self::Declined,
            CallError::Mute => Self::Mute,
        }
    }
}

impl From<NoCall> for CallError {
    fn from(why: NoCall) -> Self {
        match why {
            NoCall::Provider(failure) => Self::Provider(failure.into()),
            NoCall::Busy => Self::Busy,
            NoCall::Unanswered => Self::Unanswered,
            NoCall::Declined => Self::Declined,
            NoCall::Mute => Self::Mute,
        }
    }
}

/// One message, and the number of its order.
#[derive(Serialize, Deserialize)]
struct Frame<T> {
    order: u64,
    said: T,
    /// The cause of a provider's refusal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    fault: Option<Fault>,
}

impl Frame<HostMessage> {
    /// The message, with the cause of a refusal.
    fn answer(mut self) -> HostMessage {
        if let (Some(refusal), Some(fault)) = (self.said.refusal(), self.fault) {
            refusal.fault = fault;
        }
        self.said
    }
}

/// The queue of frames to write.
#[derive(Clone)]
struct FrameQueue(mpsc::Sender<Vec<u8>>);

impl FrameQueue {
    /// Writes the queued frames to `stream`, until the last sender is dropped or the connection
    /// breaks.
    fn new(mut stream: impl AsyncWrite + Unpin + Send + 'static) -> Self {
        let (frames, mut waiting) = mpsc::channel::<Vec<u8>>(FRAMES_MAX);
        tokio::spawn(async move {
            while let Some(frame) = waiting.recv().await {
                if stream.write_all(&frame).await.is_err() || stream.flush().await.is_err() {
                    return;
                }
            }
            drop(stream.shutdown().await);
        });
        Self(frames)
    }

    /// Queues a message. Returns false if it cannot be sent.
    fn say<T: Serialize>(&self, order: u64, said: T) -> bool {
        self.enqueue(&Frame { order, said, fault: None })
    }

    /// The same for an answer that may be a provider's refusal.
    fn answer(&self, order: u64, mut said: HostMessage) -> bool {
        let fault = said.refusal().map(|refusal| refusal.fault);
        self.enqueue(&Frame { order, said, fault })
    }

    fn enqueue(&self, frame: &Frame<impl Serialize>) -> bool {
        let Ok(text) = serde_json::to_vec(frame) else { return false };
        let Some(length) = u32::try_from(text.len()).ok().filter(|one| *one <= FRAME_BYTES_MAX)
        else {
            return false;
        };
        self.0.try_send([&length.to_be_bytes()[..], &text].concat()).is_ok()
    }
}

/// Reads the next frame. If the connection ends between two frames, the other side has closed it
/// properly.
async fn read<T: DeserializeOwned>(
    stream: &mut (impl AsyncRead + Unpin),
) -> Result<Frame<T>, RelayError> {
    let length = match stream.read_u32().await {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Err(RelayError::Left),
        length => length?,
    };
    if length > FRAME_BYTES_MAX {
        return Err(io::Error::from(io::ErrorKind::InvalidData).into());
    }
    let mut text = vec![0; length as usize];
    stream.read_exact(&mut text).await?;
    Ok(serde_json::from_slice(&text).map_err(io::Error::from)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends an answer between a node and a host, where either may be of the first release.
    #[test]
    fn whose_doing_it_is_travels_where_the_first_release_passes_over_it() {
        #[derive(Serialize, Deserialize)]
        struct First {
            order: u64,
            said: serde_json::Value,
        }
        let fault = Fault::Moment { after_ms: Some(3_000) };
        let refusal = Failure::Refused(Refusal { said: "429".to_owned(), fault });
        let frame = Frame { order: 1, said: HostMessage::Sent(Err(refusal)), fault: Some(fault) };
        let text = serde_json::to_string(&frame).expect("a frame");
        let error = |text: &str| match serde_json::from_str::<Frame<HostMessage>>(text)
            .map(Frame::answer)
        {
            Ok(HostMessage::Sent(Err(failure))) => ProviderError::from(failure),
            _ => panic!("{text}"),
        };
        assert_eq!(error(&text).fault(), fault);
        let first: First = serde_json::from_str(&text).expect("it is read");
        assert_eq!(first.said.to_string(), r#"{"Sent":{"Err":{"Refused":"429"}}}"#);
        let first = serde_json::to_string(&first).expect("a frame");
        assert_eq!(error(&first).fault(), Fault::Recipient);
    }
}
