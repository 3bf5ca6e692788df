//! Brings a round to the node that holds its handshake.
//!
//! The holder answers within a second, if only to say that it still waits for the user. Then this node
//! asks again. So it notices soon when the holder dies, however long the user may take.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use metrics::{Counter, counter};
use serde::{Deserialize, Serialize};
use tokio::time::timeout;
use watchword_auth::{Logins, PeerRequest};
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;
use watchword_core::format::codec::{self, DecodeError, EncodeError};
use watchword_core::id::ClientId;
use watchword_core::node::NodeId;
use watchword_radius::packet::Packet;
use zeroize::Zeroizing;

use super::failure::Failure;
use super::{EapReply, Round};
use crate::client::KnownClient;
use crate::drop_cause::DropCause;
use crate::metrics::EAP_FORWARDED;

/// More than a question or an answer can have: each is about one RADIUS packet.
const MESSAGE_BYTES_MAX: usize = 16_384;
/// How long the holder waits for a decision before it answers without one.
const HOLD: Duration = Duration::from_secs(1);
/// How long it may take for its answer, besides the round trips.
const TIMEOUT: Duration = Duration::from_millis(2_500);

/// A round whose sender the forwarding node has checked.
#[derive(Serialize, Deserialize)]
pub(super) struct Question {
    pub(super) client: ClientId,
    source: SocketAddr,
    packet: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
enum Answer {
    Reply(Arc<EapReply>),
    /// The login is not decided yet.
    Pending,
    /// The round is a late copy.
    Late,
    /// The login could not be decided.
    Undecided,
    /// The holder cannot read the question, for this reason.
    Unreadable(String),
}

/// The side that forwards.
pub(super) struct Forwarder {
    logins: Logins,
    /// Each round that waits for a user holds a copy of this.
    waiting: Arc<()>,
    forwarded: Counter,
}

impl Forwarder {
    pub(super) fn new(logins: Logins) -> Self {
        Self { logins, waiting: Arc::default(), forwarded: counter!(EAP_FORWARDED) }
    }

    pub(super) fn waiting(&self) -> usize {
        Arc::strong_count(&self.waiting) - 1
    }

    /// Gets the reply to `round` from `holder`.
    pub(super) async fn forward(
        &self,
        holder: NodeId,
        round: Round<'_>,
    ) -> Result<Arc<EapReply>, DropCause> {
        self.forwarded.increment(1);
        let (until, mut waiting) = (tokio::time::Instant::now() + round.client.timeout, None);
        let packet = round.packet.bytes().to_vec();
        let question = Question { client: round.client.id, source: round.source, packet };
        let question = codec::encode(&question).map_err(|error| {
            log_unencodable(&error);
            DropCause::Undecided
        })?;
        loop {
            let asked = self
                .logins
                .decider
                .ask_holder(holder, PeerRequest::EapRound(&question), TIMEOUT)
                .await;
            match asked.and_then(|bytes| read_answer(holder, &Zeroizing::new(bytes))) {
                Ok(Answer::Reply(reply)) => return Ok(reply),
                Ok(Answer::Pending) if tokio::time::Instant::now() < until => {
                    waiting.get_or_insert_with(|| self.waiting.clone());
                }
                Ok(Answer::Pending | Answer::Undecided) => return Err(DropCause::Undecided),
                Ok(Answer::Late) => return Err(DropCause::LateRound),
                Ok(Answer::Unreadable(why)) => {
                    let why = format!("node {holder} cannot read the forwarded EAP message: {why}");
                    return Ok(Failure::HolderSilent(why).reject(&self.logins, round));
                }
                // This node may be the one that is cut off. Then another still reaches the holder.
                Err(_) if !self.logins.decider.can_decide() => return Err(DropCause::NotReady),
                Err(why) => return Ok(Failure::HolderSilent(why).reject(&self.logins, round)),
            }
        }
    }
}

impl Question {
    pub(super) fn round<'a>(
        &'a self,
        client: &'a Arc<KnownClient>,
    ) -> Result<Round<'a>, DropCause> {
        Ok(Round { client, packet: Packet::parse(&self.packet)?, source: self.source })
    }
}

pub(super) fn read_question(bytes: &[u8]) -> Result<Question, DecodeError> {
    codec::decode::<Question, MESSAGE_BYTES_MAX>(bytes)
}

/// The holder's answer to a question that it cannot read. The forwarding node reports the reason.
pub(super) fn write_refusal(error: &DecodeError) -> Vec<u8> {
    encode_answer(&Answer::Unreadable(chain(error)))
}

/// The holder's answer: the result of `answering`, if that comes in time.
pub(super) async fn write_answer(
    answering: impl Future<Output = Result<Arc<EapReply>, DropCause>>,
) -> Vec<u8> {
    let answer = match timeout(HOLD, answering).await {
        Ok(Ok(reply)) => Answer::Reply(reply),
        Ok(Err(DropCause::LateRound)) => Answer::Late,
        Ok(Err(_)) => Answer::Undecided,
        Err(_) => Answer::Pending,
    };
    encode_answer(&answer)
}

/// Empty if the answer cannot be encoded. The forwarding node then rejects the round.
fn encode_answer(answer: &Answer) -> Vec<u8> {
    codec::encode(answer).inspect_err(log_unencodable).unwrap_or_default()
}

fn read_answer(holder: NodeId, bytes: &[u8]) -> Result<Answer, String> {
    codec::decode::<Answer, MESSAGE_BYTES_MAX>(bytes).map_err(|error| {
        format!("the response from node {holder} cannot be read: {}", chain(&error))
    })
}

fn log_unencodable(error: &EncodeError) {
    log_throttle::once_a_second("eap_forward", |suppressed| {
        let error = chain(error);
        tracing::error!(error, suppressed, "EAP message for another node cannot be encoded");
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_forwarding_node_learns_why_its_question_cannot_be_read() {
        let Err(error) = read_question(b"\x09") else { panic!("no error") };
        let Ok(Answer::Unreadable(why)) = read_answer(2, &write_refusal(&error)) else {
            panic!("no refusal")
        };
        assert!(why.contains("format 9"), "{why}");
    }

    #[test]
    fn an_answer_that_cannot_be_read_has_its_reason() {
        let Err(why) = read_answer(2, &[]) else { panic!("no error") };
        assert_eq!(why, "the response from node 2 cannot be read: the record is empty");
    }
}
