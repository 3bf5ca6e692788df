//! The connection for the searches and binds of sign-ins.
//!
//! The LDAP library can only be attached [through a socket pair](super::connection), which adds
//! system calls and wake-ups to each request. So one task here writes requests to the server and reads
//! the responses. The library still parses filters and entries.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::BytesMut;
use ldap3::asn1::{ASNTag, write};
use ldap3::{LdapResult, Scope, SearchEntry, parse_filter};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::{mpsc, oneshot};
use watchword_base::ber::{element, integer, tag};
use watchword_base::connect::Wire;
use zeroize::Zeroizing;

use super::bind::message::{simple_bind, wrap};
use super::message::{self, MessageError};
use super::password_policy;
use super::response::{ResponseMessage, ResponsePart};

/// The operation "Who am I?" (RFC 4532).
const WHO_AM_I: &[u8] = b"1.3.6.1.4.1.4203.1.11.3";
/// A sign-in only has to tell one entry from several.
const ENTRIES_MAX: u8 = 2;
/// Requests that are written together.
const WRITE_BATCH: usize = 64;
const READ_BYTES: usize = 4096;

/// A handle of the connection, which closes when the last handle is dropped.
///
/// Searches can run concurrently. A bind must be the only request (RFC 4511 section 4.2.1).
#[derive(Clone)]
pub(super) struct Channel(mpsc::UnboundedSender<Request>);

/// A search for up to two entries.
#[derive(Clone, Copy)]
pub(super) struct Query<'a> {
    pub(super) base: &'a str,
    pub(super) scope: Scope,
    pub(super) filter: &'a str,
    pub(super) attributes: &'a [&'a str],
}

/// All that the server has sent for one request.
pub(super) struct Response {
    pub(super) result: LdapResult,
    /// Of a search.
    pub(super) entries: Vec<SearchEntry>,
    /// Of an extended operation.
    pub(super) value: Option<Vec<u8>>,
}

struct Request {
    /// The operation and its controls.
    bytes: Zeroizing<Vec<u8>>,
    caller: Caller,
}

struct Caller {
    /// The tag of the message that ends the response.
    expects: u8,
    entries: Vec<SearchEntry>,
    response: oneshot::Sender<Response>,
}

/// The callers whose requests were sent, by message id.
#[derive(Default)]
struct Pending(Mutex<BTreeMap<u32, Caller>>);

impl Channel {
    pub(super) fn new(wire: Wire) -> Self {
        let (requests, queue) = mpsc::unbounded_channel();
        tokio::spawn(async move {
            let ((reader, writer), pending) = (tokio::io::split(wire), Pending::default());
            let ended = tokio::select! {
                biased;
                ended = read_responses(reader, &pending) => ended,
                ended = write_requests(writer, queue, &pending) => ended,
            };
            if let Err(error) = ended {
                tracing::debug!(%error, "an LDAP connection has ended");
            }
        });
        Self(requests)
    }

    pub(super) fn is_closed(&self) -> bool {
        self.0.is_closed()
    }

    /// Sends a simple bind that asks for the verdict of the password policy.
    pub(super) async fn bind(&self, name: &str, password: &str) -> io::Result<LdapResult> {
        let control = element(tag::OCTET_STRING, password_policy::request().ctype.as_bytes());
        let controls = element(tag::CONTROLS, &element(tag::SEQUENCE, &control));
        let bytes = [&simple_bind(name, password.as_bytes())[..], &controls].concat();
        Ok(self.call(bytes, tag::BIND_RESPONSE).await?.result)
    }

    pub(super) async fn search(&self, query: Query<'_>) -> io::Result<Response> {
        self.call(query.encode()?, tag::SEARCH_DONE).await
    }

    pub(super) async fn who_am_i(&self) -> io::Result<Response> {
        let bytes = element(tag::EXTENDED_REQUEST, &element(tag::REQUEST_NAME, WHO_AM_I));
        self.call(bytes, tag::EXTENDED_RESPONSE).await
    }

    async fn call(&self, bytes: Vec<u8>, expects: u8) -> io::Result<Response> {
        let (response, responded) = oneshot::channel();
        let caller = Caller { expects, entries: Vec::new(), response };
        let request = Request { bytes: Zeroizing::new(bytes), caller };
        self.0.send(request).map_err(|_| io::ErrorKind::NotConnected)?;
        Ok(responded.await.map_err(|_| io::ErrorKind::ConnectionAborted)?)
    }
}

impl Query<'_> {
    /// RFC 4511 section 4.5.1. Aliases are not dereferenced, and the caller limits the time.
    fn encode(&self) -> io::Result<Vec<u8>> {
        let filter = parse_filter(self.filter).map_err(|()| io::Error::other("invalid filter"))?;
        let text = |text: &&str| element(tag::OCTET_STRING, text.as_bytes());
        let mut fields = BytesMut::with_capacity(512);
        fields.extend_from_slice(&text(&self.base));
        fields.extend_from_slice(&[tag::ENUMERATED, 1, self.scope as u8, tag::ENUMERATED, 1, 0]);
        fields.extend_from_slice(&[tag::INTEGER, 1, ENTRIES_MAX, tag::INTEGER, 1, 0]);
        fields.extend_from_slice(&[tag::BOOLEAN, 1, 0]);
        write::encode_into(&mut fields, filter.into_structure())?;
        let attributes: Vec<_> = self.attributes.iter().flat_map(text).collect();
        fields.extend_from_slice(&element(tag::SEQUENCE, &attributes));
        Ok(element(tag::SEARCH_REQUEST, &fields))
    }
}

/// Ends with the last handle, or the last message id: none is used twice.
async fn write_requests(
    mut wire: impl AsyncWrite + Unpin,
    mut queue: mpsc::UnboundedReceiver<Request>,
    pending: &Pending,
) -> io::Result<()> {
    let (mut requests, mut ids) = (Vec::new(), 1..=i32::MAX.unsigned_abs());
    while !ids.is_empty() && queue.recv_many(&mut requests, WRITE_BATCH).await > 0 {
        let mut messages = Zeroizing::new(Vec::new());
        for (Request { bytes, caller }, id) in requests.drain(..).zip(&mut ids) {
            messages.extend_from_slice(&wrap(tag::SEQUENCE, &[&integer(tag::INTEGER, id), &bytes]));
            pending.callers().insert(id, caller);
        }
        wire.write_all(&messages).await?;
        wire.flush().await?;
    }
    wire.shutdown().await
}

/// Ends at the first invalid message.
async fn read_responses(mut wire: impl AsyncRead + Unpin, pending: &Pending) -> io::Result<()> {
    let mut bytes = BytesMut::with_capacity(READ_BYTES);
    while wire.read_buf(&mut bytes).await? > 0 {
        while let Some(length) = message::length(&bytes).map_err(io::Error::other)? {
            let message = bytes.split_to(length);
            let message = ResponseMessage::decode(&message).map_err(io::Error::other)?;
            pending.deliver(message).ok_or_else(|| io::Error::other(MessageError::Malformed))?;
        }
        bytes.reserve(READ_BYTES);
    }
    Ok(())
}

impl Pending {
    /// `None`: the message does not fit any request.
    fn deliver(&self, ResponseMessage { id, part }: ResponseMessage) -> Option<()> {
        let mut callers = self.callers();
        let caller = callers.get_mut(&id)?;
        match part {
            ResponsePart::Entry(entry) if caller.entries.len() < ENTRIES_MAX.into() => {
                caller.entries.push(entry);
            }
            ResponsePart::Entry(_) | ResponsePart::Ignored => {}
            ResponsePart::End { operation, result, value } => {
                let caller = callers.remove(&id).filter(|it| it.expects == operation)?;
                // The caller may have timed out.
                drop(caller.response.send(Response { result, entries: caller.entries, value }));
            }
        }
        Some(())
    }

    fn callers(&self) -> MutexGuard<'_, BTreeMap<u32, Caller>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUERY: Query<'_> =
        Query { base: "", scope: Scope::Subtree, filter: "(uid=jo)", attributes: &["1.1"] };

    fn message(id: u32, operation: u8, fields: &[u8]) -> Vec<u8> {
        element(tag::SEQUENCE, &[integer(tag::INTEGER, id), element(operation, fields)].concat())
    }

    fn entry(id: u32, dn: &str) -> Vec<u8> {
        let fields = [element(tag::OCTET_STRING, dn.as_bytes()), element(tag::SEQUENCE, b"")];
        message(id, tag::SEARCH_ENTRY, &fields.concat())
    }

    fn success(id: u32, operation: u8) -> Vec<u8> {
        message(id, operation, b"\x0a\x01\x00\x04\x00\x04\x00")
    }

    /// A server that waits for the first request, and then sends `bytes` one at a time.
    fn channel_to(bytes: Vec<u8>) -> Channel {
        let (ours, mut theirs) = tokio::io::duplex(READ_BYTES);
        tokio::spawn(async move {
            theirs.read_u8().await?;
            for byte in bytes {
                theirs.write_u8(byte).await?;
                tokio::task::yield_now().await;
            }
            io::Result::Ok(())
        });
        Channel::new(Box::new(ours))
    }

    #[tokio::test]
    async fn interleaved_responses_reach_their_own_searches() {
        let responses = [
            entry(2, "cn=a"),
            entry(1, "cn=jo"),
            message(1, tag::SEARCH_REFERENCE, &element(tag::OCTET_STRING, b"ldap://other")),
            entry(2, "cn=b"),
            entry(2, "cn=c"),
            success(2, tag::SEARCH_DONE),
            success(1, tag::SEARCH_DONE),
        ];
        let channel = channel_to(responses.concat());
        let names = async || {
            let found = channel.search(QUERY).await.expect("a response");
            Vec::from_iter(found.entries.into_iter().map(|entry| entry.dn))
        };
        let (first, second) = tokio::join!(names(), names());
        assert_eq!(first, ["cn=jo"]);
        assert_eq!(second, ["cn=a", "cn=b"]);
    }

    #[tokio::test]
    async fn only_its_own_response_makes_a_bind_succeed() {
        let own = success(1, tag::BIND_RESPONSE);
        assert_eq!(channel_to(own.clone()).bind("cn=jo", "secret").await.expect("bound").rc, 0);
        for other in [
            success(2, tag::BIND_RESPONSE),
            success(1, tag::SEARCH_DONE),
            success(0, tag::EXTENDED_RESPONSE),
            own[..own.len() - 1].to_vec(),
        ] {
            let channel = channel_to(other);
            assert!(channel.bind("cn=jo", "secret").await.is_err());
            assert!(channel.is_closed());
        }
    }
}
