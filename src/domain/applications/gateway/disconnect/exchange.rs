//! One Disconnect-Request on the wire, and what its answer means.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryFutureExt};
use tokio::net::UdpSocket;
use tokio::time::{Interval, interval, timeout};
use watchword_base::clock;
use watchword_base::random::{self, RandomError};
use watchword_core::client::Client;
use watchword_core::gateway::{
    DisconnectOutcome, SESSION_NOT_FOUND, SessionAttribute, SessionValue,
};
use watchword_core::state::State;
use watchword_keys::{KeyError, Keyring, Owner};
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::{Code, PACKET_BYTES_MAX, Packet};
use watchword_radius::request::{MessageAuthenticatorRule, Request};
use watchword_radius::secret::{Secret, SecretError};
use watchword_radius::vendor::{CISCO_AV_PAIR, VENDOR_CISCO};
use watchword_radius::writer::{AttributeWriter, BuildError};

use super::schedule::Job;

/// The pause before the same packet is sent again.
const RETRANSMISSION: Duration = Duration::from_secs(1);
/// How long one try waits for its answer.
const TIMEOUT: Duration = Duration::from_millis(2_900);

/// Sends a packet to an address, repeatedly, and returns all datagrams that come back.
pub type Exchange = Arc<dyn Fn(SocketAddr, Vec<u8>) -> Replies + Send + Sync>;

/// Those datagrams. Anybody may have sent them.
pub type Replies = BoxStream<'static, io::Result<Vec<u8>>>;

/// Why a request was not sent.
#[derive(Debug, thiserror::Error)]
pub(super) enum SendError {
    #[error("the application has no shared secret")]
    NoSecret,
    #[error("cannot decrypt the shared secret")]
    Key(#[from] KeyError),
    #[error("cannot use the shared secret")]
    Secret(#[from] SecretError),
    #[error(transparent)]
    Random(#[from] RandomError),
    #[error("cannot build the request")]
    Build(#[from] BuildError),
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// The secret for this try. While a secret is being replaced, the tries alternate, because a gateway has either.
pub(super) fn secret(state: &State, keys: &Keyring, job: &Job) -> Result<Secret, SendError> {
    let client = job.request.client;
    let radius = state.client(client).and_then(Client::radius).ok_or(SendError::NoSecret)?;
    let secrets: Vec<_> = radius.secrets(clock::now()).collect();
    let sealed = if job.tries.is_multiple_of(2) { secrets.first() } else { secrets.last() };
    Ok(Secret::new(&keys.open(Owner::ClientSecret(client), sealed.ok_or(SendError::NoSecret)?)?)?)
}

/// Sends `job`, and waits for an answer that was made with `secret`. `None`: there was none.
pub(super) async fn send(
    exchange: &Exchange,
    job: &Job,
    secret: &Secret,
) -> Result<Option<DisconnectOutcome>, SendError> {
    let mut buffer = Vec::new();
    let [identifier] = random::bytes()?;
    let mut request = Request::disconnect(&mut buffer, identifier);
    job.request.values.iter().try_for_each(|value| push(&mut request.attributes, value))?;
    // Gateways reject replays by this (RFC 5176 section 6.3).
    let seconds = u32::try_from(clock::now().0 / 1000).unwrap_or(u32::MAX);
    request.attributes.push_u32(AttributeType::EVENT_TIMESTAMP, seconds)?;
    let (bytes, sent) = request.sign(secret);
    let mut replies = exchange(job.request.destination, bytes.to_vec());
    let answer = async {
        while let Some(datagram) = replies.next().await {
            if let Ok(reply) =
                sent.verify_reply(&datagram?, secret, MessageAuthenticatorRule::Optional)
            {
                return Ok(Some(outcome(&reply, job)));
            }
        }
        Ok(None)
    };
    timeout(TIMEOUT, answer).await.unwrap_or(Ok(None))
}

fn push(attributes: &mut AttributeWriter<'_>, value: &SessionValue) -> Result<(), BuildError> {
    let kind = match value.attribute {
        SessionAttribute::UserName | SessionAttribute::EapIdentity => AttributeType::USER_NAME,
        SessionAttribute::SessionId => AttributeType::ACCT_SESSION_ID,
        SessionAttribute::AuditSessionId => {
            return attributes.push_vendor(VENDOR_CISCO, CISCO_AV_PAIR, &value.bytes);
        }
        SessionAttribute::CallingStation => AttributeType::CALLING_STATION_ID,
        SessionAttribute::FramedAddress => AttributeType::FRAMED_IP_ADDRESS,
        SessionAttribute::NasAddress if value.bytes.len() == 4 => AttributeType::NAS_IP_ADDRESS,
        SessionAttribute::NasAddress => AttributeType::NAS_IPV6_ADDRESS,
        SessionAttribute::NasIdentifier => AttributeType::NAS_IDENTIFIER,
    };
    attributes.push(kind, &value.bytes)
}

fn outcome(reply: &Packet<'_>, job: &Job) -> DisconnectOutcome {
    if reply.code == Code::DisconnectAck {
        return DisconnectOutcome::Disconnected;
    }
    let cause = reply.first_u32(AttributeType::ERROR_CAUSE);
    // strongSwan gives no cause.
    let is_not_found = matches!(cause, Some(SESSION_NOT_FOUND) | None);
    if is_not_found && !job.is_complete {
        // A FortiGate says this of a live tunnel if the request lacks the user's address.
        DisconnectOutcome::Unidentified
    } else if is_not_found && !job.is_confirmed {
        // Without accounting, most sessions on record have ended long ago.
        DisconnectOutcome::NotFound
    } else {
        DisconnectOutcome::Rejected(cause)
    }
}

/// Exchanges over a socket of its own: strongSwan takes a request with a known port and identifier for a copy.
/// It sends from the address at which the node answers RADIUS, because that is the one which gateways know.
pub(super) fn over_udp(listeners: &[SocketAddr], to: SocketAddr, request: Vec<u8>) -> Replies {
    let any = if to.is_ipv4() {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED)
    } else {
        IpAddr::V6(Ipv6Addr::UNSPECIFIED)
    };
    let usable = listeners.iter().map(SocketAddr::ip).filter(|ip| ip.is_ipv4() == to.is_ipv4());
    let usable: Vec<_> = usable.filter(|ip| !ip.is_loopback() || to.ip().is_loopback()).collect();
    // Among several, the routing table knows best.
    let from = if let [only] = *usable { only } else { any };
    let replies = UdpSocket::bind(SocketAddr::new(from, 0)).map_ok(move |socket| {
        let sending = Sending { socket, to, request, ticks: interval(RETRANSMISSION) };
        stream::unfold(sending, async |mut sending| Some((sending.next_reply().await, sending)))
    });
    replies.try_flatten_stream().boxed()
}

struct Sending {
    socket: UdpSocket,
    to: SocketAddr,
    request: Vec<u8>,
    ticks: Interval,
}

impl Sending {
    async fn next_reply(&mut self) -> io::Result<Vec<u8>> {
        let mut reply = Vec::with_capacity(PACKET_BYTES_MAX);
        loop {
            tokio::select! {
                biased;
                _ = self.ticks.tick() => {
                    self.socket.send_to(&self.request, self.to).await?;
                }
                received = self.socket.recv_buf_from(&mut reply) => return received.map(|_| reply),
            }
        }
    }
}
