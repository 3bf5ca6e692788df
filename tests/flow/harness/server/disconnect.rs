//! The RFC 5176 ports of all gateways: they record each Disconnect-Request, and answer as the test says.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use futures::{StreamExt, stream};
use watchword_admin::Exchange;
use watchword_radius::attribute::AttributeType;
use watchword_radius::authenticator::MessageAuthenticator;
use watchword_radius::packet::{Code, Packet};
use watchword_radius::reply::Reply;
use watchword_radius::secret::Secret;

use crate::harness::{SECRET, Scene};

/// How the gateways answer.
#[derive(Clone, Copy, Default)]
pub(crate) enum DisconnectReply {
    #[default]
    Ack,
    /// With this Error-Cause.
    Nak(Option<u32>),
    /// An ACK from somebody who lacks the secret.
    Forged,
    /// An ACK, but only for the node with this number.
    OnlyFor(usize),
    Silence,
}

/// A request with a valid signature.
#[derive(Clone, Debug)]
pub(crate) struct DisconnectRequest {
    /// The number of the node that has sent it.
    pub(crate) node: usize,
    pub(crate) to: SocketAddr,
    /// Its attributes, without Message-Authenticator and Event-Timestamp.
    pub(crate) attributes: Vec<(AttributeType, Vec<u8>)>,
}

#[derive(Clone, Default)]
pub(crate) struct DisconnectPorts {
    reply: Arc<Mutex<DisconnectReply>>,
    received: Arc<Mutex<Vec<DisconnectRequest>>>,
}

impl Scene {
    pub(crate) fn disconnect_ports(&self) -> DisconnectPorts {
        self.world.disconnect_ports.clone()
    }
}

impl DisconnectPorts {
    pub(crate) fn answer(&self, reply: DisconnectReply) {
        *self.reply.lock().expect("not poisoned") = reply;
    }

    /// The requests since the last call.
    pub(crate) fn take(&self) -> Vec<DisconnectRequest> {
        std::mem::take(&mut self.received.lock().expect("not poisoned"))
    }

    /// The way there from the node with this number.
    pub(in crate::harness) fn exchange(self, node: usize) -> Exchange {
        Arc::new(move |to, bytes| {
            stream::iter(self.receive(node, to, &bytes).map(Ok)).chain(stream::pending()).boxed()
        })
    }

    fn receive(&self, node: usize, to: SocketAddr, bytes: &[u8]) -> Option<Vec<u8>> {
        let secret = |text: &str| Secret::new(text.as_bytes()).expect("a secret");
        let packet = Packet::parse(bytes).expect("a packet");
        assert_eq!(packet.code, Code::DisconnectRequest);
        assert!(packet.first(AttributeType::EVENT_TIMESTAMP).is_some());
        if !packet.request_authenticator_is_valid(&secret(SECRET)) {
            return None;
        }
        assert_eq!(packet.message_authenticator(&secret(SECRET)), MessageAuthenticator::Valid);
        let always = [AttributeType::MESSAGE_AUTHENTICATOR, AttributeType::EVENT_TIMESTAMP];
        let attributes = packet.attributes().filter(|it| !always.contains(&it.kind));
        let attributes = attributes.map(|it| (it.kind, it.value.to_vec())).collect();
        self.received.lock().expect("not poisoned").push(DisconnectRequest {
            node,
            to,
            attributes,
        });
        let (code, cause, key) = match *self.reply.lock().expect("not poisoned") {
            DisconnectReply::Ack => (Code::DisconnectAck, None, SECRET),
            DisconnectReply::OnlyFor(known) if known == node => (Code::DisconnectAck, None, SECRET),
            DisconnectReply::Nak(cause) => (Code::DisconnectNak, cause, SECRET),
            DisconnectReply::Forged => (Code::DisconnectAck, None, "a stranger's guess"),
            DisconnectReply::OnlyFor(_) | DisconnectReply::Silence => return None,
        };
        let mut buffer = Vec::new();
        let mut reply = Reply::start(&mut buffer, code, &packet);
        if let Some(cause) = cause {
            reply.attributes.push_u32(AttributeType::ERROR_CAUSE, cause).expect("fits");
        }
        Some(reply.sign(&secret(key)).expect("fits").to_vec())
    }
}
