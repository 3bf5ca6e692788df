//! The id of a transaction. It is sealed for one client, and holds all that another node needs to go on.

use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize};
use watchword_core::format::codec;
use watchword_core::id::{ClientId, RequestId};
use watchword_core::login::attempt::{Reason, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::challenge::open_challenge::OpenChallenge;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_keys::{KeyError, Keyring, Owner};
use zeroize::Zeroizing;

use crate::reply::challenge::{ChallengeToken, PendingLogin};

const BYTES_MAX: usize = 1_024;

/// A login that a plug-in has begun.
#[derive(Serialize, Deserialize)]
pub(super) struct Transaction {
    /// The question, as it was at first.
    pub(super) token: ChallengeToken,
    /// A digest of the name with which the login began.
    pub(super) name: [u8; 16],
    /// `None`: the user only types the answer, so the log knows nothing of the question.
    pub(super) out_of_band: Option<OutOfBand>,
}

/// What a transaction knows of a question in an app, by SMS or in a call.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct OutOfBand {
    /// The request that has opened it.
    pub(super) request: RequestId,
    /// Until when the user may type a passcode, if that question gets no answer.
    pub(super) until: Timestamp,
}

/// What has become of the question of a transaction.
pub(super) enum Progress<'a> {
    /// The token alone says whether it can be answered.
    Typed,
    /// The user is being asked out of band, or has approved.
    Open(&'a OpenChallenge),
    /// The user was not reached, or has not answered. A passcode can still answer this challenge.
    Unanswered(ChallengeRef),
    /// It is over. If it was refused, this is why.
    Ended(Option<Reason>),
}

impl Transaction {
    pub(super) fn seal(&self, keys: &Keyring, client: ClientId) -> Result<String, KeyError> {
        let bytes = codec::encode(self).map(Zeroizing::new).map_err(|_| KeyError::Seal)?;
        Ok(BASE64URL_NOPAD.encode(keys.seal(Owner::Transaction(client), &bytes)?.as_bytes()))
    }

    /// The transaction with this id, if a node of this cluster has issued it to `client`.
    pub(super) fn open(keys: &Keyring, client: ClientId, id: &str) -> Option<Self> {
        let sealed = BASE64URL_NOPAD.decode(id.as_bytes()).ok()?;
        let clear = keys.open_bytes(Owner::Transaction(client), &sealed).ok()?;
        codec::decode::<_, BYTES_MAX>(&clear).ok()
    }

    /// `None`: a directory has asked the question.
    pub(super) fn login(&self) -> Option<PendingLogin> {
        match self.token {
            ChallengeToken::Pending(login) | ChallengeToken::Alias { login, .. } => Some(login),
            ChallengeToken::Directory(_) => None,
        }
    }

    /// Whether `username` names its user. `None`: it names no user, or a directory has asked the question.
    pub(super) fn is_of(&self, state: &State, username: &str) -> Option<bool> {
        Some(state.named(username)?.0 == self.login()?.user)
    }

    pub(super) fn progress<'a>(&self, state: &'a State) -> Progress<'a> {
        let (Some(login), Some(OutOfBand { request, until })) = (self.login(), self.out_of_band)
        else {
            return Progress::Typed;
        };
        if let Some(open) = state.open_challenges().get(login.challenge.id) {
            return Progress::Open(open);
        }
        let reason = state.attempts().of_request(request).and_then(|(_, it)| match it.verdict {
            Verdict::Refused(reason) => Some(reason),
            Verdict::Accepted(_) => None,
        });
        // If another request has gone on with the login, the first one is refused as superseded. So these
        // reasons show that nobody has got in.
        let is_unanswered = reason.is_some_and(|reason| {
            reason.is_unreached() || matches!(reason, Reason::Unanswered | Reason::TextLost)
        });
        if is_unanswered {
            Progress::Unanswered(ChallengeRef {
                id: ChallengeRef::going_on_from(request),
                expires: until,
            })
        } else {
            Progress::Ended(reason)
        }
    }
}
