//! Challenges: the questions that a login asks through its client, and the sealed token with which
//! any node continues the login.

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use watchword_base::{clock, random};
use watchword_core::command::FirstProof;
use watchword_core::format::codec;
use watchword_core::id::{ChallengeId, ClientId, ClusterId, DeviceId, RequestId, UserId};
use watchword_core::login::attempt::Asker;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::sha256::sha256;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::name::UserName;
use watchword_directory::Continuation;
use watchword_keys::{KeyError, Keyring, Owner};

use crate::factor::method_order::Channel;
use crate::reply::generation;
use crate::request::login_context::UserLookup;
use crate::{Error, Outcome, Replies, Request};

/// Length of a name's digest in bytes. It can be short, because nobody gains anything from two
/// names with the same digest.
const NAME_DIGEST_BYTES: usize = 8;
const TOKEN_BYTES_MAX: usize = 512;
/// The longest address that a token carries. IP addresses and MAC addresses are much shorter.
const ADDRESS_BYTES_MAX: usize = 128;

/// The digest of a name in a token.
pub(crate) type NameDigest = [u8; NAME_DIGEST_BYTES];

/// The content of the token that comes with a challenge. It is sealed for the client that gets it.
/// It contains all that another node needs to continue the login, so the token itself needs no log
/// entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ChallengeToken {
    /// This cluster has asked something.
    Pending(PendingLogin),
    /// A directory has asked something.
    Directory(DirectoryToken),
    /// This cluster has asked a user whom the client knows by an alias.
    Alias {
        /// The login.
        login: PendingLogin,
        /// The digest of that name.
        name: NameDigest,
    },
}

/// A login that continues when its user has answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PendingLogin {
    /// The cluster that has asked. A cluster that was restored from a backup has the same data key,
    /// but another id. So has the fork of a deputy.
    pub(crate) cluster: ClusterId,
    /// Whose login it is.
    pub(crate) user: UserId,
    /// The challenge and its expiry.
    pub(crate) challenge: ChallengeRef,
    /// What was asked for.
    pub(crate) expected: Expected,
    /// The request for which attributes are kept until the answer; see
    /// [`watchword_core::login::challenge::held_reply`].
    pub(crate) reply: Option<RequestId>,
}

/// What a user was asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Expected {
    /// The second factor.
    Factor {
        /// How the first factor was shown.
        first: FirstProof,
        /// What the user was told to type.
        prompted: PromptKind,
    },
    /// A new PIN. All that the user has shown was right, but the present PIN must be changed.
    Pin(PinChange),
    /// The answer to a question.
    Answer(QuestionProgress),
    /// The present PIN. A passkey has signed the challenge, but has not verified its user.
    PasskeyPin {
        /// How the first factor was shown.
        first: FirstProof,
        /// The passkey.
        device: DeviceId,
        /// The counter of its signature.
        counter: u32,
    },
}

/// What a user was told to type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum PromptKind {
    /// A passcode of a token.
    Passcode,
    /// Only Enter, after the answer in the app.
    Number,
    /// The passcode that was texted.
    Text,
    /// The next passcode of a token, because the last one was the other side's.
    NextPasscode,
}

/// A question that a directory has asked. It must fit into RADIUS State together with the
/// directory's own State, so it is short.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DirectoryToken {
    /// The revision of the directory. No other directory has the same.
    pub(crate) directory: u64,
    /// Whose login it is.
    user: NameDigest,
    /// Where the directory continues.
    pub(crate) continuation: Continuation,
}

/// How far the user has got with a new PIN.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PinChange {
    /// Number of the attempt in which the user has shown both factors.
    pub(crate) attempt: u64,
    /// Revision of the PIN that the user must change.
    pub(crate) old: u64,
    /// The digest of the new PIN, if the user has typed it once.
    pub(crate) typed: Option<[u8; 16]>,
}

/// How far the user has got with the questions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct QuestionProgress {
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

impl Replies {
    /// The challenge that asks the user with the text `prompt`.
    pub(crate) fn issue_challenge(
        &self,
        request: &Request,
        login: PendingLogin,
        prompt: SmolStr,
    ) -> Result<Outcome, Error> {
        request.trace_step(format_args!("challenge sent to the user"));
        let seconds = login.challenge.expires.ms_since(clock::now()).div_ceil(1000);
        let token = match request.directory_answers.alias() {
            Some(name) => ChallengeToken::Alias { login, name: name_digest(name) },
            None => ChallengeToken::Pending(login),
        };
        let token = self.seal_token(request, &token)?;
        Ok(Outcome::Challenge { token, prompt, seconds })
    }

    /// Whether `token` is that of a challenge which this cluster has sent to `client`.
    pub fn has_issued(&self, client: ClientId, token: &[u8]) -> bool {
        ChallengeToken::open(&self.keys, client, token).is_some()
    }

    /// Whether the user may be asked anything. A name that is unknown here (`None`) always may.
    pub(crate) fn may_be_challenged(&self, request: &Request, user: Option<UserId>) -> bool {
        let Some(id) = user else { return true };
        self.decider.look(|state| {
            let now = clock::now().max(state.time());
            state.user(id).is_some_and(|user| request.admit(state, (id, user), now).is_ok())
        })
    }

    /// Whether the login still needs what it is about to ask for. The user may no longer need a
    /// token's passcode. Or the user is asked in another way by now: a copy of the request may have
    /// reached a node that knows a new phone already, and that node has sent a text.
    pub(crate) fn still_needs(&self, request: &Request, login: &PendingLogin) -> bool {
        let Expected::Factor { first, prompted } = login.expected else { return true };
        if prompted == PromptKind::NextPasscode {
            return true;
        }
        let now = clock::now();
        self.decider.look(|state| match UserLookup::in_state(state, request, now) {
            UserLookup::User(context) => {
                // A bypass does not count for a login that will change the password.
                let has_bypass = !context.needs_second
                    && !first.is_stored()
                    && state.bypass_under(&request.policy, &context.user, context.now).is_some()
                    && (context.user.devices.is_empty()
                        || state.password_expiry(context.id, first).is_none());
                context.id == login.user
                    && !has_bypass
                    && (request.wants_ticket
                        || matches!(context.channels(None).next(), Some(Channel::Passcode)))
            }
            UserLookup::Decided(_) | UserLookup::Unknown => false,
        })
    }

    /// The token as the client of `request` gets it.
    pub(crate) fn seal_token(
        &self,
        request: &Request,
        token: &ChallengeToken,
    ) -> Result<Vec<u8>, Error> {
        let is_of_program = request.is_polling && request.is_remote_signed;
        let address = if is_of_program { request.remote.as_str() } else { "" };
        self.seal_with_address(token, challenged_client(request), address)
    }

    /// Seals the user's `address` into `token`, because a program sends that only with its first request.
    pub(crate) fn seal_with_address(
        &self,
        token: &ChallengeToken,
        client: ClientId,
        address: &str,
    ) -> Result<Vec<u8>, Error> {
        let is_carried = (1..=ADDRESS_BYTES_MAX).contains(&address.len());
        let address = if is_carried { address } else { "" };
        let generation = token.user().and_then(|user| {
            self.decider
                .look(|state| state.rules().revokes_tickets.then(|| state.ticket_generation(user)))
        });
        let sealed = if is_carried || generation.is_some() {
            seal_content(&self.keys, client, &(token, address), generation)
        } else {
            token.seal(&self.keys, client)
        };
        sealed.map_err(Error::Challenge)
    }
}

impl ChallengeToken {
    /// Seals the token. The result has about 110 bytes, and RADIUS State has room for 253 (RFC 2865
    /// section 5.24).
    pub(crate) fn seal(&self, keys: &Keyring, client: ClientId) -> Result<Vec<u8>, KeyError> {
        seal_content(keys, client, self, None)
    }

    /// The token in `bytes`, if it was issued to `client` by a node of this cluster.
    pub(crate) fn open(keys: &Keyring, client: ClientId, bytes: &[u8]) -> Option<Self> {
        TokenContent::open(keys, client, bytes).map(|content| content.token)
    }

    fn user(&self) -> Option<UserId> {
        match self {
            Self::Pending(login) | Self::Alias { login, .. } => Some(login.user),
            Self::Directory(_) => None,
        }
    }
}

/// A token, with all that was sealed beside it.
pub(crate) struct TokenContent {
    pub(crate) token: ChallengeToken,
    /// The user's address. Empty: there is none.
    pub(crate) address: SmolStr,
    /// See [`State::ticket_generation`]. `None`: an upgrade was not finished.
    generation: Option<u64>,
}

impl TokenContent {
    pub(crate) fn open(keys: &Keyring, client: ClientId, bytes: &[u8]) -> Option<Self> {
        const LIMIT: usize = 2 * TOKEN_BYTES_MAX;
        let clear = keys.open_bytes(Owner::Challenge(client), bytes).ok()?;
        if let Some(((token, address), generation)) =
            generation::decode::<(_, String), LIMIT>(&clear)
        {
            return Some(Self { token, address: address.into(), generation });
        }
        let token = codec::decode::<_, TOKEN_BYTES_MAX>(&clear).ok()?;
        Some(Self { token, address: SmolStr::default(), generation: None })
    }

    /// Whether the user's sessions were revoked since it was issued. It then no longer stands for the password.
    pub(crate) fn is_revoked(&self, state: &State) -> bool {
        let issued = self.token.user().zip(self.generation);
        issued.is_some_and(|(user, issued)| generation::is_revoked(state, user, issued))
    }
}

fn seal_content(
    keys: &Keyring,
    client: ClientId,
    content: &impl Serialize,
    generation: Option<u64>,
) -> Result<Vec<u8>, KeyError> {
    let bytes = generation::encode(content, generation)?;
    Ok(keys.seal(Owner::Challenge(client), &bytes)?.as_bytes().to_vec())
}

impl PendingLogin {
    /// A login for which no attributes are kept yet.
    pub(crate) fn new(
        cluster: ClusterId,
        user: UserId,
        challenge: ChallengeRef,
        expected: Expected,
    ) -> Self {
        Self { cluster, user, challenge, expected, reply: None }
    }
}

impl DirectoryToken {
    /// What the directory of this revision has asked `user`.
    pub(crate) fn new(directory: u64, user: &UserName, continuation: Continuation) -> Self {
        Self { directory, user: name_digest(user), continuation }
    }

    /// Whether the directory has asked `user`.
    pub(crate) fn is_of(&self, user: &UserName) -> bool {
        self.user == name_digest(user)
    }
}

/// A new challenge.
pub(crate) fn new_challenge(expires: Timestamp) -> Result<ChallengeRef, KeyError> {
    Ok(ChallengeRef { id: ChallengeId(random::bytes()?), expires })
}

pub(crate) fn name_digest(user: &UserName) -> NameDigest {
    let digest = sha256(user.as_str());
    std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default())
}

/// The client that a challenge is bound to; the console counts as one.
pub(crate) fn challenged_client(request: &Request) -> ClientId {
    client_of(request.asker)
}

pub(crate) fn client_of(asker: Asker) -> ClientId {
    asker.client().unwrap_or(ClientId([0; 16]))
}
