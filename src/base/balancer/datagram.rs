//! The PROXY protocol over UDP.
//!
//! Only a header in each datagram keeps senders from writing their own. But many balancers, such
//! as nginx by default, send one only at the beginning of a session, perhaps in a datagram of its
//! own. A session is one port of the balancer, so the node remembers whom the last header from each
//! port has named.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::header::{self, Header};
use super::{Balancers, HeaderFault};

/// An idle session is remembered for at least this long, as by nginx (`proxy_timeout`).
const IDLE: Duration = Duration::from_secs(600);
/// Sessions of one generation.
const SESSIONS_MAX: usize = 65_536;

/// A datagram, as far as the PROXY protocol goes.
#[derive(Debug, PartialEq, Eq)]
pub enum Datagram<'a> {
    /// It has this sender and payload.
    From(SocketAddr, &'a [u8]),
    /// It is a header and nothing else.
    OnlyHeader,
    /// A balancer has sent it without a header. This is the sender that its session has named.
    NoHeader(Option<SocketAddr>),
}

/// Finds the senders of the datagrams at some sockets.
pub struct DatagramSessions {
    balancers: Balancers,
    sessions: Mutex<Generations>,
}

/// The number of our socket, and the balancer's end.
type Session = (u16, SocketAddr);

/// The senders of sessions. When the newer map is old or full, it replaces the older one.
#[derive(Default)]
struct Generations {
    newer: HashMap<Session, SocketAddr>,
    older: HashMap<Session, SocketAddr>,
    since: Duration,
}

impl DatagramSessions {
    /// Knows no sessions yet.
    pub fn new(balancers: Balancers) -> Self {
        Self { balancers, sessions: Mutex::default() }
    }

    /// The balancers whose headers count.
    pub fn balancers(&self) -> &Balancers {
        &self.balancers
    }

    /// Reads a datagram that has come from `peer` to the socket that the caller calls `socket`.
    /// `now` is any clock that does not run backwards.
    ///
    /// # Errors
    /// When its header is malformed, or is not a balancer's.
    pub fn read<'a>(
        &self,
        socket: u16,
        peer: SocketAddr,
        datagram: &'a [u8],
        now: Duration,
    ) -> Result<Datagram<'a>, HeaderFault> {
        if !header::has_signature(datagram) {
            return Ok(match self.balancers.contains(peer.ip()) {
                true => Datagram::NoHeader(self.sessions(now).renew((socket, peer))),
                false => Datagram::From(peer, datagram),
            });
        }
        if !self.balancers.contains(peer.ip()) {
            return Err(HeaderFault::Unlisted);
        }
        let Header::Whole { bytes, source } = header::read(datagram)? else {
            return Err(HeaderFault::Malformed);
        };
        let source = source.unwrap_or(peer);
        self.sessions(now).newer.insert((socket, peer), source);
        Ok(match datagram.get(bytes..) {
            None | Some([]) => Datagram::OnlyHeader,
            Some(payload) => Datagram::From(source, payload),
        })
    }

    fn sessions(&self, now: Duration) -> MutexGuard<'_, Generations> {
        let mut sessions = self.sessions.lock().unwrap_or_else(PoisonError::into_inner);
        let age = now.saturating_sub(sessions.since);
        if age >= IDLE || sessions.newer.len() >= SESSIONS_MAX {
            let newer = std::mem::take(&mut sessions.newer);
            sessions.older = if age < 2 * IDLE { newer } else { HashMap::new() };
            sessions.since = now;
        }
        sessions
    }
}

impl Generations {
    /// The sender of `session`, which is no longer idle.
    fn renew(&mut self, session: Session) -> Option<SocketAddr> {
        let source = *self.newer.get(&session).or_else(|| self.older.get(&session))?;
        self.newer.insert(session, source);
        Some(source)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::balancer::tests::balancers;

    const NAMED: &[u8] = b"PROXY TCP4 192.0.2.7 10.0.0.10 1645 1812\r\nrequest";
    const START: Duration = Duration::ZERO;

    fn address(text: &str) -> SocketAddr {
        text.parse().expect("an address")
    }

    fn sessions() -> DatagramSessions {
        DatagramSessions::new(balancers("10.0.0.5").0)
    }

    #[test]
    fn only_a_listed_balancer_can_name_the_sender_of_a_datagram() {
        let (sessions, other) = (sessions(), address("10.0.0.6:40000"));
        let read = |peer, datagram| sessions.read(0, peer, datagram, START);
        assert_eq!(read(other, NAMED), Err(HeaderFault::Unlisted));
        assert_eq!(read(other, b"request"), Ok(Datagram::From(other, b"request")));
        let (balancer, gateway) = (address("10.0.0.5:40000"), address("192.0.2.7:1645"));
        assert_eq!(read(balancer, NAMED), Ok(Datagram::From(gateway, b"request")));
        assert_eq!(read(balancer, b"PROXY UNKNOWN\r\n?"), Ok(Datagram::From(balancer, b"?")));
        assert_eq!(read(balancer, &NAMED[..20]), Err(HeaderFault::Malformed));
    }

    #[test]
    fn a_header_counts_for_its_session_while_that_is_in_use() {
        let (sessions, gateway) = (sessions(), address("192.0.2.7:1645"));
        let (port, other_port) = (address("10.0.0.5:40000"), address("10.0.0.5:40001"));
        let bare = |socket, peer, now| sessions.read(socket, peer, b"request", now);
        let only_header = NAMED.strip_suffix(b"request").expect("it ends so");
        assert_eq!(sessions.read(0, port, only_header, START), Ok(Datagram::OnlyHeader));
        assert_eq!(bare(0, other_port, START), Ok(Datagram::NoHeader(None)));
        assert_eq!(bare(1, port, START), Ok(Datagram::NoHeader(None)));
        for turn in 0..4 {
            assert_eq!(bare(0, port, IDLE * turn), Ok(Datagram::NoHeader(Some(gateway))));
        }
        assert_eq!(bare(0, port, IDLE * 5), Ok(Datagram::NoHeader(None)));
    }
}
