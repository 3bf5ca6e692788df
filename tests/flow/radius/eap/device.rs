//! A device that logs in by EAP, together with what its access point adds.

use std::sync::Arc;

use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use watchword_core::client::EapMethod;
use watchword_eap::peer::{Peer, Profile};
use watchword_eap::{InnerMethod, MTU_DEFAULT, Method};
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;

use super::SERVER;
use crate::harness::chap::said;
use crate::harness::{Accepted, Answer, Asked, Nas, Question, SECRET, Sent};

/// RFC 2548 section 2.4.
const MS_MPPE_SEND_KEY: u8 = 16;
const MS_MPPE_RECV_KEY: u8 = 17;

pub(crate) struct Device {
    pub(crate) peer: Peer,
    outer_name: String,
    /// Its MAC address.
    pub(super) address: &'static str,
    pub(crate) access_point: &'static str,
    /// The shared secret of the access point.
    pub(super) secret: &'static str,
    /// The EAP packet that it sends next.
    pub(super) next: Vec<u8>,
    pub(super) state: Option<Vec<u8>>,
}

impl Device {
    pub(super) fn new(
        method: EapMethod,
        outer_name: &str,
        user: (&str, &str),
        trust: Arc<ClientConfig>,
    ) -> Self {
        let methods = match method {
            EapMethod::TtlsMschapv2 => (Method::Ttls, InnerMethod::Mschapv2),
            EapMethod::Mschapv2 => (Method::Mschapv2, InnerMethod::Mschapv2),
            EapMethod::TtlsPap => (Method::Ttls, InnerMethod::Pap),
            EapMethod::PeapMschapv2 => (Method::Peap, InnerMethod::Mschapv2),
            EapMethod::PeapGtc => (Method::Peap, InnerMethod::Gtc),
        };
        Self::speaking(methods, outer_name, user, trust)
    }

    /// The same with any method and any inner one.
    pub(super) fn speaking(
        (method, inner_method): (Method, InnerMethod),
        outer_name: &str,
        (name, typed): (&str, &str),
        trust: Arc<ClientConfig>,
    ) -> Self {
        let peer = Peer::new(Profile {
            method,
            inner_method,
            outer_name: outer_name.into(),
            name: name.into(),
            answers: vec![typed.into()],
            tls: Some((trust, ServerName::try_from(SERVER).expect("a name"))),
            mtu: MTU_DEFAULT,
        });
        let (address, access_point) = ("02-00-00-00-00-01", "first floor");
        let (next, outer_name) = (peer.start(), outer_name.to_owned());
        Self { peer, outer_name, address, access_point, secret: SECRET, next, state: None }
    }

    /// The same device, but it sends what `tamper` makes of each message inside the tunnel.
    pub(super) fn tampering(
        self,
        tamper: impl FnMut(Vec<u8>) -> Vec<u8> + Send + Sync + 'static,
    ) -> Self {
        Self { peer: self.peer.tampering(tamper), ..self }
    }

    /// The request of the next round.
    pub(crate) fn question(&self) -> Question {
        let question = Question::named(&self.outer_name)
            .with(AttributeType::CALLING_STATION_ID, self.address.as_bytes())
            .with(AttributeType::NAS_IDENTIFIER, self.access_point.as_bytes());
        let parts = self.next.chunks(253).map(|part| (AttributeType::EAP_MESSAGE, part));
        let state = self.state.as_deref().map(|state| (AttributeType::STATE, state));
        parts.chain(state).fold(question, |question, (kind, value)| question.with(kind, value))
    }

    /// Takes the answer to a round. An accept must have the device's keys, and nothing else of
    /// Microsoft's.
    pub(crate) fn take(&mut self, answer: &Answer, sent: &Sent) {
        let message = message(answer);
        if answer.code == Asked {
            self.state = answer.first(AttributeType::STATE).map(<[u8]>::to_vec);
            self.next = self.peer.respond(&message).expect("the device can answer");
        } else if answer.code == Accepted {
            assert_eq!(message[0], 3, "an EAP-Success");
            let keys = self.peer.keys().expect("the device has keys");
            let mut said = said(&answer.bytes, sent, self.secret);
            said.sort();
            let (send, receive) = (keys.send.to_vec(), keys.receive.to_vec());
            assert_eq!(said, [(MS_MPPE_SEND_KEY, send), (MS_MPPE_RECV_KEY, receive)]);
        } else {
            assert_eq!(message[0], 4, "an EAP-Failure");
        }
    }

    /// One round.
    pub(crate) async fn round(&mut self, nas: &Nas) -> Answer {
        let sent = nas.send(&self.question());
        let answer = nas.receive(&sent).await;
        self.take(&answer, &sent);
        answer
    }

    /// All rounds that are left, at these nodes in turn. Returns the last answer.
    pub(crate) async fn finish_at(&mut self, nas: &Nas, nodes: &[usize]) -> Answer {
        for node in nodes.iter().cycle().take(50) {
            let answer = self.round(&nas.at(*node)).await;
            if answer.code != Asked {
                return answer;
            }
        }
        panic!("the handshake does not end")
    }

    /// All rounds that are left, at the first node.
    pub(super) async fn finish(&mut self, nas: &Nas) -> Code {
        self.finish_at(nas, &[0]).await.code
    }
}

/// The EAP packet in an answer.
pub(super) fn message(answer: &Answer) -> Vec<u8> {
    answer.all(AttributeType::EAP_MESSAGE).flatten().copied().collect()
}
