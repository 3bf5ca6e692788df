//! The authenticator app or hardware token in a user's hand.

use data_encoding::BASE32_NOPAD;
use fastrand::Rng;
use watchword_api::{DeviceKind, DeviceSpec};
use watchword_base::clock;
use watchword_core::factor::{Algorithm, Generator};
use watchword_core::time::Timestamp;

use super::calendar::DAY_MS;

pub(super) const STEP_MS: u64 = 30_000;
/// The default of `hotp.look_ahead`.
const LOOK_AHEAD: u64 = 10;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum TokenKind {
    Totp,
    Hotp,
}

#[derive(Clone)]
pub(crate) struct Token {
    pub(super) kind: TokenKind,
    key: [u8; 20],
    made: Timestamp,
    /// Whether the user had it when the latest campaign started.
    pub(super) predates_campaign: bool,
    /// What its clock gains in a day.
    pub(super) gain_ms: i64,
    /// The first counter or time step whose passcode the user has not entered.
    unused: u64,
    /// Passcodes that it has shown since the node last accepted one.
    pub(super) unaccepted: u64,
}

impl Token {
    pub(super) fn new(random: &mut Rng) -> Self {
        Self {
            kind: if random.u8(..3) == 0 { TokenKind::Hotp } else { TokenKind::Totp },
            key: std::array::from_fn(|_| random.u8(..)),
            made: clock::now(),
            predates_campaign: false,
            // A phone's clock is exact. A hardware token's is off by a minute or two a year.
            gain_ms: [0, 0, 0, 200, -200][random.usize(..5)],
            unused: 0,
            unaccepted: 0,
        }
    }

    pub(super) fn spec(&self) -> DeviceSpec {
        let kind = match self.kind {
            TokenKind::Totp => DeviceKind::Totp,
            TokenKind::Hotp => DeviceKind::Hotp,
        };
        DeviceSpec { key: Some(BASE32_NOPAD.encode(&self.key)), ..DeviceSpec::new(kind) }
    }

    /// How many time steps the user must wait until the passcode of `steps_late` steps ago is unused.
    pub(super) fn steps_to_wait(&self, steps_late: u64) -> u64 {
        match self.kind {
            TokenKind::Totp => (self.unused + steps_late).saturating_sub(self.position()),
            TokenKind::Hotp => 0,
        }
    }

    /// Takes the passcode that it showed `steps_late` time steps ago.
    pub(super) fn read(&mut self, steps_late: u64) -> String {
        let position = self.position() - steps_late;
        self.unused = position + 1;
        self.unaccepted += 1;
        self.passcode(position)
    }

    /// The passcode that [`read`](Self::read) would return.
    pub(super) fn peek(&self) -> String {
        self.passcode(self.position())
    }

    /// Whether `passcode` is one that a node could take for right.
    pub(super) fn is_near(&self, passcode: &str) -> bool {
        let near = self.position().saturating_sub(LOOK_AHEAD)..self.position() + LOOK_AHEAD;
        near.into_iter().any(|position| self.passcode(position) == passcode)
    }

    /// A restore advances HOTP counters, so the user presses the button until the token has caught up.
    pub(super) fn catch_up_with_restore(&mut self) {
        if self.kind == TokenKind::Hotp {
            self.unused += LOOK_AHEAD;
        }
    }

    fn position(&self) -> u64 {
        let now = clock::now();
        let age_days = i64::try_from(now.ms_since(self.made) / DAY_MS).expect("some years");
        match self.kind {
            TokenKind::Totp => now.0.saturating_add_signed(age_days * self.gain_ms) / STEP_MS,
            TokenKind::Hotp => self.unused,
        }
    }

    fn passcode(&self, position: u64) -> String {
        Generator::new(&self.key, Algorithm::Sha1, 6).passcode(position)
    }
}
