//! The second factor: which device a passcode belongs to, and the challenge that asks for one.
//!
//! The state that this reads may be old, so a match decides nothing: `apply` checks it.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use watchword_core::command::FirstProof;
use watchword_core::factor::{Generator, Passcode, hotp, totp};
use watchword_core::format::codec;
use watchword_core::id::{ChallengeId, ClientId, ClusterId, DeviceId, RequestId, UserId};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::sealed::Sealed;
use watchword_core::settings::Settings;
use watchword_core::time::Timestamp;
use watchword_core::user::device::{Device, Kind, Oath};
use watchword_core::user::name::UserName;
use zeroize::Zeroizing;

use watchword_base::random;
use watchword_directory::Continuation;
use watchword_keys::{KeyError, Keyring, Owner};

/// Length of a name's digest in bytes. It can be short, because nobody gains anything from two
/// names with the same digest.
const NAME_DIGEST_BYTES: usize = 8;
const TOKEN_BYTES_MAX: usize = 512;

/// The digest of a name in a token.
pub(crate) type NameDigest = [u8; NAME_DIGEST_BYTES];

/// The result of comparing a passcode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PasscodeMatch {
    /// The right one for this device at this time step or counter.
    Fresh {
        /// The device.
        device: DeviceId,
        /// Time step or counter.
        moving_factor: u64,
    },
    /// It was right once, but it was used, or a later one was.
    Used,
    /// It belongs to none of the user's devices.
    Wrong,
}

/// Looks for `passcode` on all of a user's `devices` at `now`. A fresh match on any device wins
/// over a used one on another.
pub(crate) fn match_passcode(
    settings: &Settings,
    keys: &Keyring,
    devices: &[(DeviceId, Arc<Device>)],
    passcode: &Passcode,
    now: Timestamp,
) -> Result<PasscodeMatch, KeyError> {
    let mut best = PasscodeMatch::Wrong;
    for &(id, ref device) in devices {
        let Kind::Oath { key, oath } = &device.kind else { continue };
        let generator = generator(keys, id, key, oath)?;
        match match_device(settings, id, oath, &generator, passcode, now) {
            PasscodeMatch::Wrong => {}
            PasscodeMatch::Used => best = PasscodeMatch::Used,
            fresh @ PasscodeMatch::Fresh { .. } => return Ok(fresh),
        }
    }
    Ok(best)
}

fn match_device(
    settings: &Settings,
    device: DeviceId,
    oath: &Oath,
    generator: &Generator,
    passcode: &Passcode,
    now: Timestamp,
) -> PasscodeMatch {
    match oath {
        Oath::Totp(token) => {
            let window = u32::try_from(settings.totp_window_steps()).unwrap_or(0);
            let current = totp::step(now, token.period_seconds);
            let steps = totp::window(current, token.drift, window);
            match totp::find(generator, passcode, steps, token.last_step) {
                Some(totp::Match::New(step)) => {
                    PasscodeMatch::Fresh { device, moving_factor: step }
                }
                Some(totp::Match::Used) => PasscodeMatch::Used,
                None => PasscodeMatch::Wrong,
            }
        }
        Oath::Hotp(token) => {
            let window = settings.hotp_look_ahead();
            match hotp::find(generator, passcode, token.next_counter, window) {
                Some(counter) => PasscodeMatch::Fresh { device, moving_factor: counter },
                None if hotp::is_used(generator, passcode, token.next_counter, window) => {
                    PasscodeMatch::Used
                }
                None => PasscodeMatch::Wrong,
            }
        }
    }
}

/// The generator of a device's passcodes.
pub fn generator(
    keys: &Keyring,
    id: DeviceId,
    key: &Sealed,
    oath: &Oath,
) -> Result<Generator, KeyError> {
    let key = keys.open(Owner::DeviceKey(id), key)?;
    Ok(Generator::new(&key, oath.algorithm(), oath.digits()))
}

/// The content of the token that comes with a challenge. It is sealed for the client that gets it.
/// It contains all that another node needs to continue the login, so the token itself needs no log
/// entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Token {
    /// This cluster has asked something.
    Pending(Pending),
    /// A directory has asked something.
    Asked(AskedToken),
    /// This cluster has asked a user something. The client knows this user by another name.
    Presented {
        /// The login.
        login: Pending,
        /// The digest of that name.
        name: NameDigest,
    },
}

/// A login that continues when its user has answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Pending {
    /// The cluster that has asked. A cluster that was restored from a backup has the same data key,
    /// but another id.
    pub(crate) cluster: ClusterId,
    /// Whose login it is.
    pub(crate) user: UserId,
    /// The challenge and its expiry.
    pub(crate) challenge: ChallengeRef,
    /// What was asked for.
    pub(crate) sought: Sought,
    /// The request for which attributes are kept until the answer; see [`watchword_core::login::held_reply`].
    pub(crate) reply: Option<RequestId>,
}

/// What a user was asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Sought {
    /// The second factor.
    Factor {
        /// How the first factor was shown.
        first: FirstProof,
        /// What the user was told to type.
        prompted: Prompted,
    },
    /// A new PIN. All that the user has shown was right, but the present PIN must be changed.
    Pin(SoughtPin),
    /// The answer to a question.
    Answer(SoughtAnswer),
}

/// What a user was told to type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Prompted {
    /// A passcode of a token.
    Passcode,
    /// Only Enter, after the answer in the app.
    Number,
    /// The passcode that was texted.
    Text,
}

/// A question that a directory has asked. It must fit into RADIUS State together with the
/// directory's own State, so it is short.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AskedToken {
    /// The revision of the directory. No other directory has the same.
    pub(crate) directory: u64,
    /// Whose login it is.
    user: NameDigest,
    /// Where the directory continues.
    pub(crate) continuation: Continuation,
}

/// How far the user has got with a new PIN.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SoughtPin {
    /// Number of the attempt in which the user has shown both factors.
    pub(crate) attempt: u64,
    /// Revision of the PIN that the user must change.
    pub(crate) old: u64,
    /// The digest of the new PIN, if the user has typed it once.
    pub(crate) typed: Option<[u8; 16]>,
}

/// How far the user has got with the questions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SoughtAnswer {
    /// How the first factor was shown.
    pub(crate) first: FirstProof,
    /// The device that contains the questions.
    pub(crate) device: DeviceId,
    /// One bit for each question that was asked.
    pub(crate) asked: u8,
    /// The number of the question that the user must answer now.
    pub(crate) latest: u8,
    /// Whether an answer was wrong. The user learns this only after the last question.
    pub(crate) is_wrong: bool,
}

/// A new challenge.
pub(crate) fn new_challenge(expires: Timestamp) -> Result<ChallengeRef, KeyError> {
    Ok(ChallengeRef { id: ChallengeId(random::bytes()?), expires })
}

impl Pending {
    /// A login for which no attributes are kept yet.
    pub(crate) fn new(
        cluster: ClusterId,
        user: UserId,
        challenge: ChallengeRef,
        sought: Sought,
    ) -> Self {
        Self { cluster, user, challenge, sought, reply: None }
    }
}

impl AskedToken {
    /// What the directory of this revision has asked `user`.
    pub(crate) fn new(directory: u64, user: &UserName, continuation: Continuation) -> Self {
        Self { directory, user: name_digest(user), continuation }
    }

    /// Whether the directory has asked `user`.
    pub(crate) fn is_of(&self, user: &UserName) -> bool {
        self.user == name_digest(user)
    }
}

pub(crate) fn name_digest(user: &UserName) -> NameDigest {
    let digest = Sha256::digest(user.as_str());
    std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default())
}

impl Token {
    /// Seals the token. The result has about 110 bytes, and RADIUS State has room for 253 (RFC 2865
    /// section 5.24).
    pub(crate) fn seal(&self, keys: &Keyring, client: ClientId) -> Result<Vec<u8>, KeyError> {
        let bytes = codec::encode(self).map(Zeroizing::new).map_err(|_| KeyError::Seal)?;
        Ok(keys.seal(Owner::Challenge(client), &bytes)?.as_bytes().to_vec())
    }

    /// The token in `bytes`, if it was issued to `client` by a node of this cluster.
    pub(crate) fn open(keys: &Keyring, client: ClientId, bytes: &[u8]) -> Option<Self> {
        let clear = keys.open_bytes(Owner::Challenge(client), bytes).ok()?;
        codec::decode::<_, TOKEN_BYTES_MAX>(&clear).ok()
    }
}
