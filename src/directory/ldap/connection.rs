//! One connection to one LDAP server: TCP, TLS if it is configured, and a relay. The relay checks
//! what the server sends, and passes only valid messages to the LDAP library.
//!
//! ```text
//!   ldap3 ── socket pair ── relay (checks what comes) ── TLS ── TCP ── server
//! ```

use std::io;
use std::sync::Arc;

use ldap3::{Ldap, LdapConnAsync, LdapConnSettings, LdapError, StdStream};
use rustls::ClientConfig;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::UnixStream;
use watchword_core::directory::{LdapServer, Security};

use super::message::{self, MESSAGE_BYTES_MAX, MessageError};
use crate::Condition;
use crate::failover::{Fault, HasFault};
use watchword_base::connect::{Dial, Wire, over_tcp};
use watchword_keys::tls::{CertificateProblem, NameError, handshake, server_name};

/// `LDAPMessage {1, ExtendedRequest {StartTLS}}` (RFC 4511 section 4.14.1).
const START_TLS: &[u8] = b"\x30\x1d\x02\x01\x01\x77\x18\x80\x161.3.6.1.4.1.1466.20037";
/// Octets read at a time.
const CHUNK: usize = 16 * 1024;

/// Why there is no connection.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// TCP or TLS cannot be set up.
    #[error("connection failed")]
    Io(#[from] io::Error),
    /// Its certificate is not accepted.
    #[error(transparent)]
    Certificate(#[from] CertificateProblem),
    /// The server refuses to start TLS.
    #[error("the server rejected StartTLS")]
    StartTlsRefused,
    /// It does not send valid LDAP.
    #[error(transparent)]
    Message(#[from] MessageError),
    /// Its name cannot stand in a certificate.
    #[error(transparent)]
    Name(#[from] NameError),
    /// The library cannot use the connection.
    #[error(transparent)]
    Library(#[from] LdapError),
}

impl ConnectError {
    pub(super) fn condition(&self) -> Option<Condition> {
        match self {
            Self::Io(error) => Some(Condition::of_connection(error)),
            Self::Message(MessageError::Notice) => Some(Condition::Unreachable),
            Self::Certificate(_) | Self::Name(_) => Some(Condition::CertificateError),
            Self::StartTlsRefused | Self::Message(_) => Some(Condition::Misconfigured),
            Self::Library(_) => None,
        }
    }
}

impl HasFault for ConnectError {
    fn fault(&self) -> Fault {
        match self {
            Self::Io(_) | Self::Message(MessageError::Notice) => Fault::Passing,
            Self::Certificate(_) | Self::StartTlsRefused | Self::Message(_) | Self::Name(_) => {
                Fault::Lasting
            }
            Self::Library(_) => Fault::Ours,
        }
    }
}

/// Connects. The caller must limit the time.
pub(super) async fn connect(
    server: &LdapServer,
    tls: &Arc<ClientConfig>,
) -> Result<Ldap, ConnectError> {
    connect_within(server, tls, &over_tcp(), MESSAGE_BYTES_MAX).await
}

/// The same, for messages of at most `limit` bytes.
pub(super) async fn connect_within(
    server: &LdapServer,
    tls: &Arc<ClientConfig>,
    dial: &Dial,
    limit: usize,
) -> Result<Ldap, ConnectError> {
    hand_over(open(server, tls, dial).await?, limit).await
}

/// Connects without the library, for a caller that sends messages itself.
pub(super) async fn open(
    server: &LdapServer,
    tls: &Arc<ClientConfig>,
    dial: &Dial,
) -> Result<Wire, ConnectError> {
    let mut tcp = dial(server.host.clone(), server.port).await?;
    match server.security {
        Security::None => return Ok(tcp),
        Security::StartTls => start_tls(&mut tcp).await?,
        Security::Tls => {}
    }
    Ok(Box::new(secure(server, tls, tcp).await?))
}

async fn secure(
    server: &LdapServer,
    tls: &Arc<ClientConfig>,
    tcp: Wire,
) -> Result<tokio_rustls::client::TlsStream<Wire>, ConnectError> {
    let name = server_name(&server.host)?;
    let connected = handshake(tls, name, tcp).await;
    connected.map_err(|error| match CertificateProblem::behind(&error) {
        Some(problem) => problem.into(),
        None => error.into(),
    })
}

/// Asks the server to start TLS. No byte may follow the answer before TLS starts: anybody on the
/// network could have inserted it.
async fn start_tls(tcp: &mut Wire) -> Result<(), ConnectError> {
    tcp.write_all(START_TLS).await?;
    let mut bytes = Vec::new();
    let length = loop {
        if let Some(length) = message::length(&bytes)? {
            break length;
        }
        if tcp.read_buf(&mut bytes).await? == 0 {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
    };
    if bytes.len() > length {
        return Err(MessageError::Malformed.into());
    }
    message::check(&bytes)?;
    match message::is_extended_success(&bytes) {
        true => Ok(()),
        false => Err(ConnectError::StartTlsRefused),
    }
}

/// Gives the library its end of a socket pair, and relays between the other end and the server
/// until one of them ends.
async fn hand_over<S>(server: S, limit: usize) -> Result<Ldap, ConnectError>
where
    S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
{
    let (ours, theirs) = std::os::unix::net::UnixStream::pair()?;
    ours.set_nonblocking(true)?;
    let ours = UnixStream::from_std(ours)?;
    tokio::spawn(async move {
        if let Err(error) = relay(server, ours, limit).await {
            tracing::debug!(error = %error, "an LDAP connection has ended");
        }
    });
    let settings = LdapConnSettings::new().set_std_stream(StdStream::Unix(theirs));
    let (connection, ldap) = LdapConnAsync::with_settings(settings, "ldapi:///").await?;
    tokio::spawn(async move {
        // When the connection ends, the library reports that to all waiting requests.
        let _ = connection.drive().await;
    });
    Ok(ldap)
}

async fn relay<S>(server: S, library: UnixStream, limit: usize) -> Result<(), ConnectError>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let (from_server, mut to_server) = tokio::io::split(server);
    let (mut from_library, to_library) = library.into_split();
    tokio::select! {
        asked = tokio::io::copy(&mut from_library, &mut to_server) => {
            asked?;
            Ok(to_server.shutdown().await?)
        }
        answered = forward_valid(from_server, to_library, limit) => answered,
    }
}

/// Passes messages on, and ends at the first invalid one.
async fn forward_valid(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    limit: usize,
) -> Result<(), ConnectError> {
    let mut bytes = bytes::BytesMut::with_capacity(CHUNK);
    loop {
        let checked = checked(&bytes, limit)?;
        to.write_all(&bytes.split_to(checked)).await?;
        // At most one incomplete message stays in the buffer.
        bytes.reserve(CHUNK);
        if from.read_buf(&mut bytes).await? == 0 {
            return Ok(());
        }
    }
}

/// Returns how many of `bytes`, from the first on, are whole valid messages.
fn checked(bytes: &[u8], limit: usize) -> Result<usize, MessageError> {
    let mut checked = 0;
    while let Some(length) =
        message::length_within(bytes.get(checked..).unwrap_or_default(), limit)?
    {
        message::check(bytes.get(checked..checked + length).unwrap_or_default())?;
        checked += length;
    }
    Ok(checked)
}
