//! Logins over RADIUS: sockets with up to 128 logins in flight each.
//!
//! RADIUS has 256 identifiers per socket (RFC 2865 section 3). Half of them are used at once, for
//! two reasons, both measured: 256 replies in a burst overflow a socket's receive buffer of the
//! size that Linux gives (about 200 fit), which would look like the server's loss; and an
//! identifier that is used again at once meets servers that have sent the reply but not yet cleared
//! the request away.
//!
//! A lane is a thread that blocks until there are replies. It starts the next logins, and blocks
//! again. So the lane costs nothing while the server works. (A loop that polls would take one of
//! the two cores that it shares with the server.) The socket's read timeout wakes the lane to look
//! for requests that are due to be sent again.

use std::collections::VecDeque;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroU32;
use std::time::{Duration, Instant};

use super::BenchError;
use super::batch_socket::{BATCH, BatchSocket};
use super::generator::{PendingLogin, Run, Target};
use super::totals::{Totals, Verdict};
use super::user_pool::Login;
use watchword_radius::attribute::AttributeType;
use watchword_radius::mschap::{self, NtHash};
use watchword_radius::packet::{Authenticator, Code, PACKET_BYTES_MAX};
use watchword_radius::relay;
use watchword_radius::request::{MessageAuthenticatorRule, Request, SentRequest};
use watchword_radius::secret::Secret;
use watchword_radius::writer::BuildError;

mod paced;

pub(super) use paced::Paced;

/// Logins in flight on one socket.
const WIDTH_MAX: u32 = 128;
/// Identifiers of one socket (RFC 2865 section 3).
const IDENTIFIERS: usize = 256;
/// How often a lane checks at most for requests to resend, and at least whether to end.
const TICK: Duration = Duration::from_millis(10);
/// How many ended requests an identifier remembers, to tell a late reply from a wrong one.
const PAST_MAX: usize = 8;

/// What every request has in common.
pub(super) struct Plan {
    pub secret: Secret,
    pub rule: MessageAuthenticatorRule,
    /// Requests carry a Message-Authenticator.
    pub is_signed: bool,
    /// What each request carries.
    pub shown: Credentials,
    /// Where the users are. `None`: requests do not say it.
    pub user_addresses: Option<UserAddresses>,
    pub timeout: Duration,
    pub retries: u32,
}

/// Consecutive addresses for Calling-Station-Id.
#[derive(Clone, Copy)]
pub(super) struct UserAddresses {
    pub first: Ipv4Addr,
    pub count: NonZeroU32,
}

impl UserAddresses {
    /// The address of the request with this authenticator, which is random.
    fn pick(self, authenticator: Authenticator) -> Ipv4Addr {
        let random = u128::from_be_bytes(authenticator) as u32;
        Ipv4Addr::from_bits(self.first.to_bits().wrapping_add(random % self.count))
    }
}

/// What a user sends to log in.
pub(super) enum Credentials {
    /// A passcode after this text: nothing, or a password and a comma.
    Passcode(String),
    /// A password.
    Password(String),
    /// An MS-CHAPv2 response that is computed from this hash.
    Mschapv2(NtHash),
}

/// Servers that speak RADIUS, and how to ask them.
pub(super) struct Radius<'a> {
    pub servers: &'a [SocketAddr],
    pub plan: &'a Plan,
}

/// What a lane begins with.
pub(super) struct LaneSetup {
    server: SocketAddr,
    width: u32,
    authenticators: Authenticators,
}

impl Target for Radius<'_> {
    type Lane = LaneSetup;

    /// As few sockets as one's width allows, equally wide, and at least one per server.
    fn prepare(&self, in_flight: u32) -> Result<Vec<LaneSetup>, BenchError> {
        let servers = u32::try_from(self.servers.len()).unwrap_or(u32::MAX).min(in_flight);
        let count = in_flight.div_ceil(WIDTH_MAX).max(servers).max(1);
        let seat = |(index, &server): (u32, &SocketAddr)| {
            let width = in_flight / count + u32::from(index < in_flight % count);
            // The system's random number generator needs a tenth of a second to start.
            Ok(LaneSetup { server, width, authenticators: Authenticators::new()? })
        };
        (0..count).zip(self.servers.iter().cycle()).map(seat).collect()
    }

    fn work(&self, run: &Run<'_>, seat: LaneSetup) -> Result<Totals, BenchError> {
        Lane::new(run, self.plan, seat)?.work()
    }
}

/// One socket and its requests.
struct Lane<'a> {
    run: &'a Run<'a>,
    plan: &'a Plan,
    server: SocketAddr,
    socket: BatchSocket,
    width: usize,
    in_flight: usize,
    slots: Vec<Slot>,
    /// First in, first out: an identifier rests as long as possible.
    free: VecDeque<u8>,
    /// The identifiers of the requests to send next.
    unsent: Vec<u8>,
    authenticators: Authenticators,
    next_look: Instant,
    tally: Totals,
}

/// One identifier.
#[derive(Default)]
struct Slot {
    /// The request as it was sent, to be sent again.
    bytes: Vec<u8>,
    flight: Option<SentLogin>,
    past: VecDeque<FinishedRequest>,
}

/// A login whose request is on its way.
struct SentLogin {
    flight: PendingLogin,
    sent: SentRequest,
    due: Instant,
    resent: u32,
}

/// An ended request, and its answer.
struct FinishedRequest {
    sent: SentRequest,
    code: Option<Code>,
}

/// What a datagram is.
enum DatagramKind {
    Answer(Code),
    Extra,
    Wrong(&'static str),
}

impl<'a> Lane<'a> {
    fn new(run: &'a Run<'a>, plan: &'a Plan, seat: LaneSetup) -> Result<Self, BenchError> {
        let LaneSetup { server, width, authenticators } = seat;
        let width = width.min(WIDTH_MAX) as usize;
        let socket = BatchSocket::connect(server, TICK).map_err(failed_at(server))?;
        Ok(Self {
            run,
            plan,
            server,
            socket,
            width,
            in_flight: 0,
            slots: std::iter::repeat_with(Slot::default).take(IDENTIFIERS).collect(),
            free: (0..=u8::MAX).collect(),
            unsent: Vec::new(),
            authenticators,
            next_look: Instant::now(),
            tally: Totals::new(),
        })
    }

    fn work(mut self) -> Result<Totals, BenchError> {
        let mut buffers = [[0; PACKET_BYTES_MAX]; BATCH];
        loop {
            self.start_logins(self.width, Instant::now())?;
            if self.is_done() {
                return Ok(self.finish());
            }
            self.receive(&mut buffers)?;
            self.resend_overdue(Instant::now())?;
        }
    }

    fn is_done(&self) -> bool {
        self.tally.stopped.is_some() && self.in_flight == 0 || self.run.interrupt.is_raised()
    }

    fn finish(mut self) -> Totals {
        self.tally.stopped.get_or_insert_with(Instant::now);
        Totals { unreachable: self.socket.unreachable, ..self.tally }
    }

    fn receive(&mut self, buffers: &mut [[u8; PACKET_BYTES_MAX]; BATCH]) -> Result<(), BenchError> {
        let replies = self.socket.receive(buffers).map_err(failed_at(self.server))?;
        let now = Instant::now();
        replies.for_each(|reply| self.handle(reply, now));
        Ok(())
    }

    /// Starts `count` logins, or as many as there is room for.
    fn start_logins(&mut self, count: usize, now: Instant) -> Result<(), BenchError> {
        let wanted = self.width.min(self.in_flight + count);
        while self.in_flight < wanted && self.tally.stopped.is_none() {
            let Some(flight) = self.run.next(&mut self.tally, now) else { break };
            self.start(flight)?;
            if self.unsent.len() == BATCH {
                self.send()?;
            }
        }
        self.send()
    }

    fn start(&mut self, flight: PendingLogin) -> Result<(), BenchError> {
        // There is always a free identifier, because fewer logins than that are in flight.
        let Some(identifier) = self.free.pop_front() else { return Ok(()) };
        let authenticator = self.authenticators.draw();
        let Some(slot) = self.slots.get_mut(usize::from(identifier)) else { return Ok(()) };
        let sent =
            build(&mut slot.bytes, self.run, self.plan, flight.login, identifier, authenticator)?;
        slot.flight = Some(SentLogin { flight, sent, due: flight.started, resent: 0 });
        self.in_flight += 1;
        self.unsent.push(identifier);
        Ok(())
    }

    /// Sends the unsent requests. The time of a new login begins here.
    fn send(&mut self) -> Result<(), BenchError> {
        let now = Instant::now();
        for &identifier in &self.unsent {
            let slot = self.slots.get_mut(usize::from(identifier));
            let Some(sent) = slot.and_then(|slot| slot.flight.as_mut()) else { continue };
            sent.due = now + self.plan.timeout;
            if sent.resent == 0 {
                sent.flight.started = now;
            }
        }
        let slots = self.unsent.drain(..).filter_map(|at| self.slots.get(usize::from(at)));
        self.socket.send(slots.map(|slot| slot.bytes.as_slice())).map_err(failed_at(self.server))
    }

    fn handle(&mut self, datagram: &[u8], now: Instant) {
        let plan = self.plan;
        let identifier = datagram.get(1).copied();
        let slot = identifier.and_then(|identifier| self.slots.get_mut(usize::from(identifier)));
        let (Some(identifier), Some(slot)) = (identifier, slot) else {
            self.tally.wrong("header_truncated");
            return;
        };
        match slot.judge(datagram, &plan.secret, plan.rule) {
            DatagramKind::Wrong(reason) => self.tally.wrong(reason),
            DatagramKind::Extra => self.tally.extra += 1,
            DatagramKind::Answer(code) => {
                let Some(flight) = slot.settle(Some(code)) else { return };
                self.free.push_back(identifier);
                self.in_flight -= 1;
                let verdict = match code {
                    Code::AccessAccept => Verdict::Accepted,
                    Code::AccessReject => Verdict::Refused,
                    // No other code passes the verification.
                    _ => Verdict::Asked,
                };
                self.run.count(&mut self.tally, flight, verdict, now);
                self.run.give_back(flight.login);
            }
        }
    }

    fn resend_overdue(&mut self, now: Instant) -> Result<(), BenchError> {
        if now < self.next_look {
            return Ok(());
        }
        let mut earliest = now + self.plan.timeout;
        for (identifier, slot) in (0..=u8::MAX).zip(&mut self.slots) {
            let Some(sent) = &mut slot.flight else { continue };
            if sent.due > now {
                earliest = earliest.min(sent.due);
                continue;
            }
            let counts = self.tally.counts(sent.flight.is_measured);
            if sent.resent < self.plan.retries {
                counts.retransmissions += 1;
                sent.resent += 1;
                self.unsent.push(identifier);
            } else if let Some(flight) = slot.settle(None) {
                counts.unknown += 1;
                self.free.push_back(identifier);
                self.in_flight -= 1;
                self.run.give_back(flight.login);
            }
        }
        self.next_look = earliest.max(now + TICK);
        self.send()
    }
}

impl Slot {
    /// Ends the login in flight. `None`: it got no answer.
    fn settle(&mut self, code: Option<Code>) -> Option<PendingLogin> {
        let SentLogin { flight, sent, .. } = self.flight.take()?;
        if self.past.len() == PAST_MAX {
            self.past.pop_front();
        }
        self.past.push_back(FinishedRequest { sent, code });
        Some(flight)
    }

    fn judge(
        &self,
        datagram: &[u8],
        secret: &Secret,
        rule: MessageAuthenticatorRule,
    ) -> DatagramKind {
        let reason = match &self.flight {
            None => "no matching request",
            Some(flight) => match flight.sent.verify_reply(datagram, secret, rule) {
                Ok(reply) => return DatagramKind::Answer(reply.code),
                Err(error) => error.name(),
            },
        };
        // A copy of a request gets a copy of the reply, possibly after the identifier was used
        // again.
        for past in self.past.iter().rev() {
            if let Ok(reply) = past.sent.verify_reply(datagram, secret, rule) {
                return match past.code {
                    Some(code) if code != reply.code => {
                        DatagramKind::Wrong("conflicts with an earlier response")
                    }
                    _ => DatagramKind::Extra,
                };
            }
        }
        DatagramKind::Wrong(reason)
    }
}

fn failed_at(server: SocketAddr) -> impl Fn(io::Error) -> BenchError {
    move |source| BenchError::Socket { server, source }
}

fn build(
    bytes: &mut Vec<u8>,
    run: &Run<'_>,
    plan: &Plan,
    login: Login,
    identifier: u8,
    authenticator: Authenticator,
) -> Result<SentRequest, BenchError> {
    let Some(user) = run.users.all.get(login.user as usize) else {
        return Err(BenchError::ThreadDied);
    };
    let mut request = Request::access(bytes, identifier, authenticator, plan.is_signed);
    let mut fill = || -> Result<(), BuildError> {
        request.attributes.push_text(AttributeType::USER_NAME, &user.name)?;
        match &plan.shown {
            Credentials::Passcode(prefix) => {
                let passcode = user.passcode(login.moving_factor);
                let typed = [prefix.as_bytes(), passcode.as_bytes()].concat();
                request.push_password(&typed, &plan.secret)?;
            }
            Credentials::Password(password) => {
                request.push_password(password.as_bytes(), &plan.secret)?;
            }
            Credentials::Mschapv2(hash) => {
                // The challenges only have to be unique, like the authenticator.
                let mut other = authenticator;
                other.reverse();
                let response = mschap::Login::respond(0, authenticator, other, &*user.name, hash);
                for found in relay::attributes(&response.to_attributes()) {
                    request.attributes.push(found.kind, found.value)?;
                }
            }
        }
        if let Some(addresses) = plan.user_addresses {
            let address = addresses.pick(authenticator).to_string();
            request.attributes.push_text(AttributeType::CALLING_STATION_ID, &address)?;
        }
        request.attributes.push_text(AttributeType::NAS_IDENTIFIER, "watchword-bench")
    };
    fill().map_err(|error| BenchError::Build {
        username: user.name.to_string(),
        reason: error.to_string(),
    })?;
    let (_, sent) = request.sign(&plan.secret);
    Ok(sent)
}

/// Request Authenticators: SplitMix64 from a random seed.
///
/// Those of a real NAS must be unpredictable, because they hide passwords from eavesdroppers. Here
/// they only have to be unique, in this run and the next. The system's generator would cost as much
/// as the rest of the request.
pub(super) struct Authenticators(u64);

impl Authenticators {
    pub(super) fn new() -> Result<Self, BenchError> {
        Ok(Self(u64::from_be_bytes(watchword_base::random::bytes()?)))
    }

    fn draw(&mut self) -> Authenticator {
        let [high, low] = [self.next(), self.next()].map(u128::from);
        (high << 64 | low).to_be_bytes()
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ mixed >> 31
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn requests_come_from_all_of_the_addresses_and_no_others() {
        let first = Ipv4Addr::new(198, 18, 0, 255);
        let addresses = UserAddresses { first, count: NonZeroU32::new(2).expect("not zero") };
        let mut authenticators = Authenticators(1);
        let seen: BTreeSet<_> = (0..100).map(|_| addresses.pick(authenticators.draw())).collect();
        assert_eq!(seen, BTreeSet::from([first, Ipv4Addr::new(198, 18, 1, 0)]));
    }
}
