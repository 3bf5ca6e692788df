//! Times the work that a login gives the processor.
//!
//! The users are made up, and live in a state of their own that is thrown away. Nothing here can reach
//! the log or the real state. The fastest round counts, because other work may interrupt the others.

use std::time::Duration;

use watchword_base::clock;
use watchword_core::command::{
    AddUser, EnableFeature, Finding, FirstProof, FollowUp, LoginClaim, NewDevice, Proof,
};
use watchword_core::factor::{Algorithm, Generator};
use watchword_core::id::{DeviceId, RequestId, UserId};
use watchword_core::login::attempt::{Asker, Verdict};
use watchword_core::user::Profile;
use watchword_core::user::device::Kind;
use watchword_core::user::name::{NameError, UserName};
use watchword_core::{Applied, Command, Entry, State};
use watchword_keys::{KeyError, Keyring, Owner};

use crate::PasswordVerifierPool;

const ROUNDS: u8 = 3;
/// Each logs in once in each round.
const USERS: u8 = 250;
const DIGITS: u8 = 6;

/// Why nothing was measured.
#[derive(Debug, thiserror::Error)]
pub(super) enum RehearsalError {
    #[error(transparent)]
    Key(#[from] KeyError),
    #[error(transparent)]
    Name(#[from] NameError),
    #[error("unexpected result: {0}")]
    Unexpected(String),
    #[error("cannot hash a password")]
    Hash,
}

/// The time to compare one password with a hash of the usual cost.
pub(super) fn comparison(passwords: &PasswordVerifierPool) -> Result<Duration, RehearsalError> {
    fastest(|_| passwords.compare_with_dummy().then_some(()).ok_or(RehearsalError::Hash))
}

/// The time to check one passcode and to apply the decision, by the rules of the feature `level`.
pub(super) fn decision(keys: &Keyring, level: u32) -> Result<Duration, RehearsalError> {
    let mut stage = Stage { keys, state: State::default(), index: 0 };
    stage.apply(EnableFeature { level }.into())?;
    (0..USERS).try_for_each(|user| stage.add_user(user))?;
    let time = fastest(|round| (0..USERS).try_for_each(|user| stage.log_in(user, round)))?;
    Ok(time / u32::from(USERS))
}

fn fastest(
    mut work: impl FnMut(u8) -> Result<(), RehearsalError>,
) -> Result<Duration, RehearsalError> {
    let mut fastest = Duration::MAX;
    for round in 0..ROUNDS {
        let begun = clock::monotonic();
        work(round)?;
        fastest = fastest.min(clock::monotonic().saturating_sub(begun));
    }
    Ok(fastest)
}

/// The state that is thrown away.
struct Stage<'a> {
    keys: &'a Keyring,
    state: State,
    index: u64,
}

impl Stage<'_> {
    fn add_user(&mut self, user: u8) -> Result<(), RehearsalError> {
        let id = DeviceId([user; 16]);
        let key = self.keys.seal(Owner::DeviceKey(id), &[user; 20])?;
        let kind = Kind::hotp(key, Algorithm::Sha1, DIGITS, 0);
        let command = AddUser {
            id: UserId([user; 16]),
            name: UserName::canonical(&format!("user{user}"))?,
            profile: Profile::default(),
            password: None,
            enabled: true,
            devices: vec![NewDevice { id, serial: "".into(), label: "token".into(), kind }],
            aliases: Vec::new(),
        };
        self.apply(command.into())
    }

    fn log_in(&mut self, user: u8, round: u8) -> Result<(), RehearsalError> {
        let (username, moving_factor) = (format!("user{user}"), u64::from(round));
        let (found, device) = (self.state.find_user(&username)?, DeviceId([user; 16]));
        if let Some(key) = self.state.device(device).and_then(|token| token.key()) {
            let key = self.keys.open(Owner::DeviceKey(device), key)?;
            let generator = Generator::new(&key, Algorithm::Sha1, DIGITS);
            std::hint::black_box(generator.passcode(moving_factor));
        }
        let request = u128::from(self.index).wrapping_mul(u128::MAX / 0x9e37_79b9);
        let claim = LoginClaim {
            request: RequestId(request.to_le_bytes()),
            asker: Asker::AdminTest,
            client_revision: 0,
            username: username.into(),
            user: found,
            remote: "192.0.2.1".into(),
            is_remote_signed: true,
            browser: Default::default(),
            challenge: None,
            finding: Finding::proven(FirstProof::Client, Proof::Passcode { device, moving_factor }),
            reply: None,
            follow_up: FollowUp::default(),
            note: None,
            entrance: Default::default(),
            typed: Default::default(),
            node: None,
            gateway: None,
            gateway_session: None,
            test: None,
            is_emergency: false,
        };
        self.apply(claim.into())
    }

    /// Fails on a refusal, which would take another time.
    fn apply(&mut self, command: Command) -> Result<(), RehearsalError> {
        self.index += 1;
        match self.state.apply(self.index, &Entry { time: clock::now(), command }) {
            Applied::Done => Ok(()),
            Applied::Concluded(decision)
                if matches!(decision.verdict, Verdict::Accepted(_)) && !decision.repeated =>
            {
                Ok(())
            }
            other => Err(RehearsalError::Unexpected(format!("{other:?}"))),
        }
    }
}
