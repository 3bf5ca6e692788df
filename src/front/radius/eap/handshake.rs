//! One handshake: gives its rounds to the EAP server, and the server's claim to `auth`.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use watchword_auth::{Logins, Outcome, RelayedReply, Request};
use watchword_base::{clock, random};
use watchword_core::id::RequestId;
use watchword_eap::{Cause, Claim, MTU_DEFAULT, Server, Step, Verdict};
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Packet;
use zeroize::Zeroizing;

use super::failure::Failure;
use super::table::{Key, Stage};
use super::{EapReply, HandshakeState, Round, login, offer};
use crate::client::KnownClient;
use crate::drop_cause::DropCause;
use crate::handler::decide;
use crate::state_attribute;

/// What 802.1X adds to an EAP packet (RFC 3579 section 2.4).
const EAPOL_HEADER_BYTES: usize = 4;
/// More rounds than the server allows. It does not count packets that repeat an identifier.
const ROUNDS_MAX: usize = 256;
/// How long after the decision the gateway can still get the accept. The user may be blocked by then.
const GRANTED_TIME: Duration = Duration::from_secs(60);

/// A handshake, from its first round until copies of its last one need no answer any more.
pub(super) struct Handshake {
    state: HandshakeState,
    /// The client as it was at the latest round.
    client: Arc<KnownClient>,
    source: SocketAddr,
    /// The device's address, for reports.
    device: Option<String>,
    /// A hash of the EAP packet of each round. A gateway that turns to another node sends the same
    /// packet in a new request, so the request itself does not identify a round.
    rounds: Vec<u64>,
    phase: Phase,
}

enum Phase {
    Running(Box<Conversation>),
    Ended(Arc<EapReply>),
}

struct Conversation {
    server: Server,
    /// The claim that is not decided yet. Each attempt to decide it has this id.
    undecided: Option<(RequestId, Claim)>,
    /// The token of the question that the next claim answers.
    challenge: Option<Box<[u8]>>,
    /// The attributes for the accept. The device must confirm the result before it is sent.
    granted: Zeroizing<Vec<u8>>,
    /// On the clock that never jumps.
    granted_at: Duration,
    is_refused: bool,
}

/// What a round leads to.
pub(super) enum Next {
    Reply(Arc<EapReply>),
    /// Call [`Handshake::log_in`].
    Login(Box<Request>),
}

impl Handshake {
    pub(super) fn new(
        state: HandshakeState,
        client: Arc<KnownClient>,
        source: SocketAddr,
        server: Server,
    ) -> Self {
        let (undecided, challenge, granted, granted_at) = Default::default();
        let conversation =
            Conversation { server, undecided, challenge, granted, granted_at, is_refused: false };
        Self {
            state,
            client,
            source,
            device: None,
            rounds: Vec::new(),
            phase: Phase::Running(conversation.into()),
        }
    }

    pub(super) fn key(&self) -> Key {
        Key::new(self.client.id, self.state.token)
    }

    pub(super) fn stage(&self) -> Stage {
        match self.phase {
            Phase::Running(_) => Stage::Open,
            Phase::Ended(_) => Stage::Ended,
        }
    }

    /// Takes a round, or a copy of one.
    pub(super) fn receive(&mut self, logins: &Logins, round: Round<'_>) -> Result<Next, DropCause> {
        self.client = round.client.clone();
        self.device = self.device.take().or_else(|| round.device());
        let message = round.packet.concatenated(AttributeType::EAP_MESSAGE);
        let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(&message);
        let is_copy = self.rounds.last() == Some(&hash);
        // The gateway has its answer already. The server would take the copy for a violation.
        if !is_copy && self.rounds.contains(&hash) {
            return Err(DropCause::LateRound);
        }
        let conversation = match &mut self.phase {
            Phase::Running(conversation) => conversation,
            Phase::Ended(reply) if is_copy => {
                return Ok(Next::Reply(reply.clone()));
            }
            Phase::Ended(_) => return Ok(Next::Reply(Failure::Unknown.reject(logins, round))),
        };
        if !(is_copy && conversation.undecided.is_some()) {
            let step = conversation.server.receive(&message, mtu(&round.packet));
            if !is_copy && !matches!(step, Step::Discard) && self.rounds.len() < ROUNDS_MAX {
                self.rounds.push(hash);
            }
            let Step::Decide(claim) = step else {
                return self.reply(logins, step).map(Next::Reply);
            };
            let id = random::bytes().map_err(|_| DropCause::Undecided)?;
            conversation.undecided = Some((RequestId(id), claim));
        }
        match conversation.request(&self.client, round, logins) {
            Ok(request) => Ok(Next::Login(Box::new(request))),
            Err(cause) => {
                let step = Step::Failure { packet: watchword_eap::failure(&message), cause };
                self.reply(logins, step).map(Next::Reply)
            }
        }
    }

    /// Has `auth` decide the claim. If it cannot, a copy of the round tries again.
    pub(super) async fn log_in(
        &mut self,
        logins: &Logins,
        request: Request,
    ) -> Result<Arc<EapReply>, DropCause> {
        let cannot_prompt = request.cannot_prompt;
        let decided =
            decide(logins, request, &self.client, (self.source, clock::monotonic())).await?;
        let mut outcome = decided.map_err(|cause| cause.report(self.source)).ok();
        if cannot_prompt && matches!(outcome, Some(Outcome::DirectoryChallenge { .. })) {
            self.report(logins, &Failure::Protocol(Cause::CannotAsk));
            outcome = None;
        }
        let Phase::Running(conversation) = &mut self.phase else {
            return Err(DropCause::Undecided);
        };
        let step = conversation.conclude(outcome);
        self.reply(logins, step)
    }

    /// Reports a failure, unless it only follows from a refusal. Many devices fall silent after one.
    pub(super) fn report(&self, logins: &Logins, failure: &Failure) {
        let Phase::Running(conversation) = &self.phase else { return };
        // The identity that follows an EAP-Start begins a handshake of its own.
        let is_left =
            conversation.server.outer_name().is_none() && matches!(failure, Failure::Abandoned);
        // A device that has shown its password trusts the certificate, and gets long packets.
        let has_login = conversation.undecided.is_some() || !conversation.granted.is_empty();
        let timed_out = Failure::TimedOut;
        let failure =
            if has_login && matches!(failure, Failure::Abandoned) { &timed_out } else { failure };
        if !conversation.is_refused && !is_left {
            failure.report(logins, self.client.id, self.source, self.device.as_deref());
        }
    }

    fn reply(&mut self, logins: &Logins, step: Step) -> Result<Arc<EapReply>, DropCause> {
        let last = match (step, &self.phase) {
            (Step::Request(message), _) => {
                let state = state_attribute::write(self.state.to_bytes());
                return Ok(Arc::new(EapReply::Challenge { message, state }));
            }
            (Step::Success { packet, .. }, Phase::Running(conversation))
                if clock::monotonic().saturating_sub(conversation.granted_at) > GRANTED_TIME =>
            {
                self.report(logins, &Failure::Overdue);
                EapReply::Reject { message: watchword_eap::failure(&packet) }
            }
            (Step::Success { packet, keys }, Phase::Running(conversation)) => {
                let attributes = login::with_keys(&conversation.granted, &keys);
                EapReply::Accept { message: packet, attributes }
            }
            (Step::Failure { packet, cause }, _) => {
                self.report(logins, &Failure::Protocol(cause));
                EapReply::Reject { message: packet }
            }
            (Step::Success { .. } | Step::Decide(_) | Step::Discard, _) => {
                return Err(DropCause::LateRound);
            }
        };
        let last = Arc::new(last);
        self.phase = Phase::Ended(last.clone());
        Ok(last)
    }
}

impl Conversation {
    /// The login of the claim that is not decided yet.
    fn request(
        &self,
        client: &KnownClient,
        round: Round<'_>,
        logins: &Logins,
    ) -> Result<Request, Cause> {
        let (id, claim) = self.undecided.as_ref().ok_or(Cause::OutOfOrder("a sign-in request"))?;
        // The client's methods may have changed since the handshake began.
        let used = (claim.method, claim.inner_method);
        if !client.policy.eap.iter().any(|allowed| offer::parts(*allowed) == used) {
            let inner =
                claim.inner_method.map(|inner| format!(" with {inner}")).unwrap_or_default();
            return Err(Cause::NotOffered(format!("{}{inner}", claim.method)));
        }
        let mut request =
            login::request(*id, claim, client, round, logins).ok_or(Cause::Malformed("name"))?;
        request.challenge.clone_from(&self.challenge);
        Ok(request)
    }

    /// Tells the server the outcome of its claim. `None`: the login cannot go on.
    fn conclude(&mut self, outcome: Option<Outcome>) -> Step {
        let Some((_, claim)) = self.undecided.take() else { return Step::Discard };
        match outcome {
            Some(Outcome::Accept { grant, .. }) => {
                self.granted = login::granted(&grant, &claim.sent_name);
                self.granted_at = clock::monotonic();
                self.server.decide(Verdict::Accept(bytes_of(grant.reply_attributes.as_ref())))
            }
            Some(Outcome::Challenge { token, prompt, .. }) => {
                self.challenge = Some(token.into());
                self.server.decide(Verdict::Ask(&prompt))
            }
            Some(Outcome::DirectoryChallenge { token, reply_attributes }) => {
                self.challenge = Some(token.into());
                let prompt = reply_attributes.map(|said| said.message()).unwrap_or_default();
                self.server.decide(Verdict::Ask(&prompt))
            }
            Some(Outcome::Reject { reply_attributes, .. }) => {
                self.refuse(reply_attributes.as_ref())
            }
            None => self.refuse(None),
        }
    }

    fn refuse(&mut self, said: Option<&RelayedReply>) -> Step {
        self.is_refused = true;
        self.server.decide(Verdict::Refuse(bytes_of(said)))
    }
}

fn bytes_of(said: Option<&RelayedReply>) -> &[u8] {
    said.map(RelayedReply::as_bytes).unwrap_or_default()
}

/// The longest EAP packet that the gateway can pass on to the device.
fn mtu(packet: &Packet<'_>) -> usize {
    let framed = packet.first_u32(AttributeType::FRAMED_MTU);
    framed.map_or(MTU_DEFAULT, |mtu| (mtu as usize).saturating_sub(EAPOL_HEADER_BYTES))
}
