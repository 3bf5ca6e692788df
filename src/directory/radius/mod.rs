//! A RADIUS server as a directory. Watchword is a proxy that holds back the server's answer until
//! the user has passed the second factor.
//!
//! The server gets what the client has sent: a password, encrypted again for this server, or CHAP,
//! MS-CHAP and EAP unchanged. Besides yes or no, its reply can hold attributes for the client; see
//! [`watchword_radius::relay`].

#[cfg(test)]
mod failover_tests;
mod link;
mod server;
pub(crate) mod tls;

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::Semaphore;
use watchword_core::client::Requirement;
use watchword_core::directory::{RadiusServer, RadiusTarget};
use watchword_core::id::ClusterId;
use watchword_core::login::attempt::Reason;
use zeroize::Zeroizing;

pub(super) use server::{ServerError, Transport};

use super::condition::{self, Diagnosis};
use super::failover::{FailoverServer, first_answer};
use super::{Answer, Continuation, DirectoryError, Question, RelayedReply, Reply, contact};
use server::{Server, VerifiedReply};
use watchword_base::clock;
use watchword_base::text::sent;
use watchword_radius::attribute::{Attribute, AttributeType};
use watchword_radius::packet::{Authenticator, Code, Packet};
use watchword_radius::relay::{self, RelayError};
use watchword_radius::secret::Secret;
use watchword_radius::vendor::{self, VENDOR_MICROSOFT, VendorSpecific};
use watchword_radius::vendor_secret::VendorSecrets;

/// Logins that may ask one target at the same time. A slow target must not hold up all other
/// logins.
pub(super) const IN_FLIGHT_MAX: usize = 4_096;
/// RFC 2548 section 2.1.5.
const MS_CHAP_ERROR: u8 = 2;

/// The client of one target.
pub(super) struct RadiusDirectory {
    name: Arc<str>,
    servers: Vec<Arc<Server>>,
    /// The same servers at their accounting ports. These ports fail independently.
    accounting: Vec<Arc<Server>>,
    in_flight: Semaphore,
}

impl RadiusDirectory {
    /// Creates a client without connections.
    pub(super) fn new(name: Arc<str>, target: &RadiusTarget, transport: &Transport) -> Self {
        let timeout = Duration::from_millis(target.timeout_ms);
        let server = |(number, address): (u8, &RadiusServer), requirement| {
            let transport = transport.clone();
            Arc::new(Server::new(number, address, target.probe, requirement, transport, timeout))
        };
        let requirement = match transport {
            Transport::Udp(_) => target.require_message_authenticator,
            Transport::Tls(..) => Requirement::No,
        };
        // Over TLS there is one port for everything (RFC 6614 section 2.1).
        let is_tls = matches!(transport, Transport::Tls(..));
        let accounting = target.accounting_port.into_iter().flat_map(|port| {
            target.servers.iter().map(move |address| RadiusServer {
                port: if is_tls { address.port } else { port },
                ..address.clone()
            })
        });
        Self {
            name,
            servers: (0..).zip(&*target.servers).map(|one| server(one, requirement)).collect(),
            // The answer to accounting has no Message-Authenticator (RFC 2866).
            accounting: (0..)
                .zip(accounting)
                .map(|(number, address)| server((number, &address), Requirement::No))
                .collect(),
            in_flight: Semaphore::new(IN_FLIGHT_MAX),
        }
    }

    /// Notes which servers sign their replies. Any node may have found that out.
    pub(super) fn note_signs(&self, target: &RadiusTarget) {
        let known = self.servers.iter().zip(target.servers.iter());
        known.for_each(|(server, known)| server.note_signs(known.signs));
    }

    /// Asks the target. The answer to a server's question goes to the same server. `secrets` are
    /// the vendor attributes that the server encrypts.
    pub(super) async fn check(
        &self,
        question: &Question<'_>,
        secrets: &VendorSecrets,
    ) -> Result<Reply, DirectoryError> {
        let permit = self.in_flight.try_acquire();
        let _permit = permit.map_err(|_| DirectoryError::Overloaded(self.name.clone()))?;
        let answered = match question.continuation {
            Some(continuation) => {
                let server = self.servers.get(usize::from(continuation.server));
                first_answer(server.into_iter(), |server| ask(server, question, secrets)).await
            }
            None => {
                first_answer(self.servers.iter(), |server| ask(server, question, secrets)).await
            }
        };
        answered.map_err(|failure| self.unanswered(failure))
    }

    /// Passes on an accounting request.
    pub(super) async fn account(
        &self,
        attributes: &[u8],
        cluster: ClusterId,
    ) -> Result<(), DirectoryError> {
        let permit = self.in_flight.try_acquire();
        let _permit = permit.map_err(|_| DirectoryError::Overloaded(self.name.clone()))?;
        let told =
            first_answer(self.accounting.iter(), |server| server.account(attributes, cluster));
        told.await.map_err(|failure| self.unanswered(failure))
    }

    /// Whether any server answers Status-Server.
    pub(super) async fn answers_status(&self) -> bool {
        let probes: Vec<_> = self.servers.iter().map(|server| server.probe()).collect();
        join_all(probes).await.iter().any(Result::is_ok)
    }

    /// The same, with the reason if none does.
    pub(super) async fn probe(&self) -> Option<Diagnosis> {
        let mut probes = Vec::new();
        for server in &self.servers {
            probes.push(server.diagnose());
        }
        condition::of_servers(probes).await
    }

    /// The error when no server has answered. `failure` is that of the last one.
    fn unanswered(&self, failure: Option<ServerError>) -> DirectoryError {
        match failure {
            Some(source) => DirectoryError::Unreachable {
                directory: self.name.clone(),
                source: Box::new(source.into()),
            },
            None => DirectoryError::NoServer(self.name.clone()),
        }
    }

    /// Asks every server, until one refuses the password.
    pub(super) async fn try_each(
        &self,
        question: &Question<'_>,
    ) -> Vec<(String, Result<Answer, ServerError>)> {
        let mut said = Vec::new();
        for server in &self.servers {
            let asked = clock::monotonic();
            let answered = ask(server, question, &VendorSecrets::default()).await;
            server.note(asked, &answered);
            let answer = answered.map(|reply| reply.answer);
            let is_refused = matches!(answer, Ok(answer) if answer != Answer::Right);
            said.push((server.to_string(), answer));
            if is_refused {
                break;
            }
        }
        said
    }
}

async fn ask(
    server: &Arc<Server>,
    question: &Question<'_>,
    secrets: &VendorSecrets,
) -> Result<Reply, ServerError> {
    let VerifiedReply { reply: bytes, authenticator, link } = server.ask(question).await?;
    contact::note_answer();
    let unreadable = |source| ServerError::Unreadable { server: server.to_string(), source };
    // The link has already checked that this is the reply to the request.
    let packet = Packet::parse(&bytes).map_err(|error| server.not_a_packet(error))?;
    let number = server.number();
    let reply =
        read(&packet, link.secret(), &authenticator, secrets, number).map_err(unreadable)?;
    let signs = server.shows_that_it_signs(&packet).then_some(number);
    Ok(Reply { signs, ..reply })
}

/// Reads the reply to the request with `authenticator`.
fn read(
    packet: &Packet<'_>,
    secret: &Secret,
    authenticator: &Authenticator,
    secrets: &VendorSecrets,
    server: u8,
) -> Result<Reply, RelayError> {
    let taken = relay::take_reply(packet, secret, authenticator, secrets)?;
    Ok(match packet.code {
        Code::AccessAccept => Reply {
            identity: packet.first(AttributeType::USER_NAME).map(|name| sent(name).into()),
            said: said(taken),
            ..Answer::Right.into()
        },
        Code::AccessChallenge => {
            let state = packet.first(AttributeType::STATE).unwrap_or_default().into();
            let continuation = Some(Continuation { server, state });
            Reply { said: said(taken), continuation, ..Answer::Asks.into() }
        }
        _ => Reply { said: said(of_reject(&taken)), ..refusal(packet).into() },
    })
}

fn said(taken: Zeroizing<Vec<u8>>) -> Option<RelayedReply> {
    (!taken.is_empty()).then(|| RelayedReply::new(taken))
}

/// Keeps the attributes that a rejected client may get: messages, but nothing that configures a
/// session.
fn of_reject(taken: &[u8]) -> Zeroizing<Vec<u8>> {
    let is_told = |found: &Attribute<'_>| match found.kind {
        AttributeType::REPLY_MESSAGE | AttributeType::EAP_MESSAGE => true,
        AttributeType::PASSWORD_RETRY => true,
        AttributeType::VENDOR_SPECIFIC => VendorSpecific::parse(found.value).is_some_and(|one| {
            one.vendor == VENDOR_MICROSOFT && one.first(MS_CHAP_ERROR).is_some()
        }),
        _ => false,
    };
    relay::only(taken, is_told)
}

/// Why the target has rejected the user, according to MS-CHAP-Error (RFC 2759 section 6). Without
/// this attribute, the password is wrong.
fn refusal(packet: &Packet<'_>) -> Answer {
    let mut errors = vendor::microsoft(packet).filter(|sub| sub.kind == MS_CHAP_ERROR);
    let error = errors.next().and_then(|error| {
        // The first byte is the identifier of the MS-CHAP exchange.
        let text = std::str::from_utf8(error.value.get(1..)?).ok()?;
        text.split(' ').find_map(|part| part.strip_prefix("E="))?.parse::<u32>().ok()
    });
    match error {
        Some(646 | 649) => Answer::Refused(Reason::DirectoryRestricted),
        Some(647) => Answer::Refused(Reason::DirectoryDisabled),
        Some(648) => Answer::Refused(Reason::PasswordExpired),
        _ => Answer::Wrong,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use watchword_radius::reply::Reply as ReplyPacket;
    use watchword_radius::request::Request;

    fn reply(code: Code, error: Option<&str>) -> Vec<u8> {
        let secret = Secret::new(b"far").expect("not empty");
        let mut buffer = Vec::new();
        let (request, _) = Request::access(&mut buffer, 1, [2; 16], true).sign(&secret);
        let request = Packet::parse(request).expect("well formed");
        let mut buffer = Vec::new();
        let mut reply = ReplyPacket::start(&mut buffer, code, &request);
        if let Some(error) = error {
            let error = [b"\x07", error.as_bytes()].concat();
            reply.attributes.push_vendor(VENDOR_MICROSOFT, MS_CHAP_ERROR, &error).expect("fits");
        }
        reply.attributes.push(AttributeType::CLASS, b"staff").expect("fits");
        reply.attributes.push_text(AttributeType::REPLY_MESSAGE, "hello").expect("fits");
        reply.attributes.push(AttributeType::STATE, b"inner").expect("fits");
        reply.sign(&secret).expect("fits").to_vec()
    }

    fn read_reply(code: Code, error: Option<&str>) -> Reply {
        let bytes = reply(code, error);
        let secret = Secret::new(b"far").expect("not empty");
        let packet = Packet::parse(&bytes).expect("well formed");
        read(&packet, &secret, &[2; 16], &VendorSecrets::default(), 3).expect("opens")
    }

    fn kinds(reply: &Reply) -> Vec<u8> {
        let said = reply.said.as_ref().expect("something");
        relay::attributes(said.as_bytes()).map(|found| found.kind.0).collect()
    }

    #[test]
    fn a_reject_tells_why_and_configures_nothing() {
        for (error, answer) in [
            (None, Answer::Wrong),
            (Some("E=691 R=0 C=00112233445566778899aabbccddeeff V=3 M=no"), Answer::Wrong),
            (Some("E=648 R=0 V=3"), Answer::Refused(Reason::PasswordExpired)),
            (Some("E=647 R=0 V=3"), Answer::Refused(Reason::DirectoryDisabled)),
            (Some("E=646 R=0 V=3"), Answer::Refused(Reason::DirectoryRestricted)),
            (Some("E=bad"), Answer::Wrong),
            (Some(""), Answer::Wrong),
        ] {
            let reply = read_reply(Code::AccessReject, error);
            assert_eq!(reply.answer, answer, "{error:?}");
            let expected: &[u8] = if error.is_some() { &[26, 18] } else { &[18] };
            assert_eq!(kinds(&reply), expected);
        }
    }

    #[test]
    fn an_accept_is_passed_on_whole_and_a_challenge_with_its_place() {
        let accept = read_reply(Code::AccessAccept, None);
        assert_eq!((accept.answer, kinds(&accept)), (Answer::Right, vec![25, 18]));
        assert!(accept.continuation.is_none());
        let asks = read_reply(Code::AccessChallenge, None);
        assert_eq!(asks.answer, Answer::Asks);
        let continuation = asks.continuation.expect("a continuation");
        assert_eq!((continuation.server, &*continuation.state), (3, &b"inner"[..]));
    }
}
