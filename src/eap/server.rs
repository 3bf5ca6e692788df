//! One conversation, from the identity to the success or failure.
//!
//! This keeps the order of the packets, and is the only place that makes a [`Step::Success`].

use watchword_base::text::sent;
use watchword_radius::mschap::CHALLENGE_BYTES;

use crate::inner::same_user;
use crate::negotiation::{Negotiation, Response};
use crate::packet::{self, IDENTITY, NAME_BYTES_MAX, REQUEST, RESPONSE, SUCCESS};
use crate::peap::NONCE_BYTES;
use crate::running::Running;
use crate::turn::{Context, Turn};
use crate::{Cause, Claim, Method, Offer, Step, Verdict};

/// The longest EAP packet that every link carries (RFC 3748 section 3.1).
pub const MTU_DEFAULT: usize = 1020;
/// The least Framed-MTU of RFC 2865.
pub(crate) const MTU_MIN: usize = 64;
/// With the other attributes, such a packet still fits into one datagram. Many networks drop IP
/// fragments.
const MTU_MAX: usize = 1280;
/// Random bytes that one conversation needs.
pub const RANDOM_BYTES: usize = CHALLENGE_BYTES + NONCE_BYTES;
/// wpa_supplicant gives up after as many. A login needs about ten.
pub(crate) const ROUNDS_MAX: usize = 100;
/// A longer prompt is cut, so that it needs no fragments. Some devices cannot join those inside a
/// tunnel.
const PROMPT_BYTES_MAX: usize = 900;

/// The server's side of one conversation.
pub struct Server {
    context: Context,
    outer_name: Option<String>,
    /// From the identity on, until the end.
    running: Option<(Negotiation<Method>, Running)>,
    phase: Phase,
    /// Empty before the first request.
    last_request: Vec<u8>,
    /// The identifier of the last response.
    answered: Option<u8>,
    rounds: usize,
    mtu: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Undecided,
    AwaitingVerdict,
    Accepted,
    Refused,
    Ended,
}

impl Server {
    /// A server that waits for the first packet: the device's identity, or an empty EAP-Start (RFC
    /// 3579 section 2.1). `random` must be new for each conversation.
    pub fn new(offer: Offer, random: [u8; RANDOM_BYTES]) -> Self {
        let challenge = random.first_chunk().copied().unwrap_or_default();
        let nonce = random.last_chunk().copied().unwrap_or_default();
        Self {
            context: Context { offer, identifier: 0, challenge, nonce },
            outer_name: None,
            running: None,
            phase: Phase::Undecided,
            last_request: Vec::new(),
            answered: None,
            rounds: 0,
            mtu: MTU_DEFAULT,
        }
    }

    /// Takes the device's next packet. `mtu` is the longest EAP packet that the link carries. This
    /// may sign with the certificate's key.
    pub fn receive(&mut self, packet: &[u8], mtu: usize) -> Step {
        if matches!(self.phase, Phase::AwaitingVerdict | Phase::Ended) {
            return Step::Discard;
        }
        self.mtu = mtu.clamp(MTU_MIN, MTU_MAX);
        self.rounds += 1;
        self.answer(packet).unwrap_or_else(|cause| self.fail(packet::failure(packet), cause))
    }

    /// Takes the answer to [`Step::Decide`]. The device may need some more rounds before the end.
    pub fn decide(&mut self, verdict: Verdict<'_>) -> Step {
        let (Phase::AwaitingVerdict, Some((_, running))) = (self.phase, &mut self.running) else {
            return Step::Discard;
        };
        let (phase, verdict) = match verdict {
            Verdict::Accept(_) => (Phase::Accepted, verdict),
            Verdict::Refuse(_) => (Phase::Refused, verdict),
            Verdict::Ask(prompt) => (Phase::Undecided, Verdict::Ask(cut(prompt, PROMPT_BYTES_MAX))),
        };
        self.phase = phase;
        let turn = running.decide(verdict, &self.context, self.mtu);
        let failure = packet::write_failure(self.answered.unwrap_or_default());
        turn.and_then(|turn| self.step(turn)).unwrap_or_else(|cause| self.fail(failure, cause))
    }

    /// The name that the device has given in the clear. It proves nothing.
    pub fn outer_name(&self) -> Option<&str> {
        self.outer_name.as_deref()
    }

    fn answer(&mut self, packet: &[u8]) -> Result<Step, Cause> {
        if self.rounds > ROUNDS_MAX {
            return Err(Cause::TooManyRounds);
        }
        if packet.is_empty() && self.answered.is_none() {
            return self.step(Turn::Send(vec![IDENTITY]));
        }
        let (identifier, body) = packet::read(RESPONSE, packet)?;
        if self.answered == Some(identifier) {
            // Our request was lost, and the gateway has sent the response again.
            return Ok(Step::Request(self.last_request.clone()));
        }
        if self.last_request.get(1).is_some_and(|asked| *asked != identifier) {
            return Err(Cause::OutOfOrder("a response"));
        }
        self.answered = Some(identifier);
        self.context.identifier = identifier.wrapping_add(1);
        let turn = match &mut self.running {
            None => self.begin(body)?,
            Some((negotiation, running)) => match negotiation.receive(body)? {
                Response::Data(data) => running.receive(data, &self.context, self.mtu)?,
                Response::Switch(method) => {
                    let (next, request) = Running::start(method, &self.context)?;
                    *running = next;
                    Turn::Send(request)
                }
            },
        };
        self.step(turn)
    }

    /// Takes the identity, and proposes the first method.
    fn begin(&mut self, body: &[u8]) -> Result<Turn, Cause> {
        let [IDENTITY, name @ ..] = body else {
            return Err(Cause::OutOfOrder("a non-identity response"));
        };
        self.outer_name = Some(cut(&sent(name), NAME_BYTES_MAX).to_owned());
        let Offer { methods, tls } = &self.context.offer;
        let methods = methods.iter().map(|(method, _)| (method.eap_type(), *method));
        let usable = methods.filter(|(_, method)| tls.is_some() || *method == Method::Mschapv2);
        let (negotiation, first) =
            Negotiation::start(usable).ok_or_else(|| Cause::NotOffered("EAP".into()))?;
        let (running, request) = Running::start(first, &self.context)?;
        self.running = Some((negotiation, running));
        Ok(Turn::Send(request))
    }

    fn step(&mut self, turn: Turn) -> Result<Step, Cause> {
        match (turn, &self.running) {
            (Turn::Send(body), _) => {
                self.last_request = packet::write(REQUEST, self.context.identifier, &body);
                Ok(Step::Request(self.last_request.clone()))
            }
            (Turn::Decide { mut name, credential, inner_method }, Some((_, running)))
                if self.phase == Phase::Undecided =>
            {
                let method = running.method();
                let identity = self.outer_name.as_deref().unwrap_or_default().as_bytes();
                // Without a tunnel, gateways such as strongSwan take the identity for the user.
                if method == Method::Mschapv2 {
                    name = same_user(identity, &name).ok_or(Cause::NameChanged)?;
                }
                let inner_method = (method != Method::Mschapv2).then_some(inner_method);
                self.phase = Phase::AwaitingVerdict;
                let (name, sent_name) = (sent(&name).into_owned(), name);
                Ok(Step::Decide(Claim { name, sent_name, credential, method, inner_method }))
            }
            (Turn::Done(keys), _) if self.phase == Phase::Accepted => {
                self.end();
                let packet = packet::write(SUCCESS, self.answered.unwrap_or_default(), &[]);
                Ok(Step::Success { packet, keys })
            }
            // No method does this. But whatever one does, only the caller's accept lets a user in.
            (Turn::Decide { .. } | Turn::Done(_), _) => Err(Cause::OutOfOrder("a response")),
        }
    }

    /// Fails at once, also where TLS has an alert to send. If the device did not answer that alert,
    /// the caller would never learn the cause.
    fn fail(&mut self, packet: Vec<u8>, cause: Cause) -> Step {
        // It does not matter how a device reacts to a refusal.
        let cause = if self.phase == Phase::Refused { Cause::Refused } else { cause };
        self.end();
        Step::Failure { packet, cause }
    }

    fn end(&mut self) {
        (self.phase, self.running, self.last_request) = (Phase::Ended, None, Vec::new());
    }
}

/// The start of `text`, with at most `bytes_max` bytes.
fn cut(text: &str, bytes_max: usize) -> &str {
    text.get(..text.floor_char_boundary(bytes_max)).unwrap_or_default()
}
