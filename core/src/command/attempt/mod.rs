//! The command that decides an attempt: the only place where "accepted" is decided.
//!
//! The node that proposes it has examined the request against its own state, which may be old. So
//! its finding is only a claim. `apply` checks everything again that may have changed since: an old
//! state can delay a refusal, but never cause an accept. The passcode's step or counter, the
//! failure counters, the challenge, the bypass and the record of the attempt change together.

mod check;
mod consequence;

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

pub(super) use check::{Examinable, check_first, examinable, shown_before};
pub(super) use consequence::{count_failure, hold, use_question};

use super::{Applied, Decision, EXACT_FEATURE_LEVEL, FIRST_FEATURE_LEVEL, Moment, challenge};
use crate::factor::recovery::RecoveryDigest;
use crate::history::record::Record;
use crate::id::{DeviceId, DirectoryId, RequestId, UserId};
use crate::limits::CHALLENGE_MS_MAX;
use crate::login::attempt::{Asker, Attempt, Decided, Exemption, Reason, Verdict};
use crate::login::challenge::ChallengeRef;
use crate::login::open_challenge::{LoginMark, OpenChallenge, TextDigest};
use crate::login::policy;
use crate::login::recent_accepts::AcceptedLogin;
use crate::login::unfinished::{SoFar, Unfinished, texts_of};
use crate::mutant::Mutant;
use crate::state::State;
use crate::user::activation::CodeDigest;

use check::{Ruling, decide};
use consequence::{reply, settle};

/// What a node found out about one request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conclude {
    /// The request; a copy of it gets the same decision.
    pub request: RequestId,
    /// Who asked.
    pub asker: Asker,
    /// Revision of the client that the examination relied on; zero for the console.
    pub client_revision: u64,
    /// The user name as presented, cut to the longest that is stored.
    pub username: SmolStr,
    /// The user it names, or `None` when it names nobody.
    pub user: Option<UserId>,
    /// Where the user is, as the client says.
    pub remote: SmolStr,
    /// Whether the client has signed `remote`. If not, somebody else may have written it, and it
    /// counts for nothing.
    pub is_remote_signed: bool,
    /// The challenge that the request answers.
    pub challenge: Option<ChallengeRef>,
    /// What the node found.
    pub finding: Finding,
    /// A directory's reply that goes to the client with the verdict; see [`crate::login::held_reply`].
    pub reply: Option<Arc<[u8]>>,
}

impl Conclude {
    /// Where the user is, if that is known.
    fn place(&self) -> Option<&str> {
        policy::place(&self.remote, self.is_remote_signed)
    }

    /// Returns the feature level from which on this is known.
    pub(super) fn feature_level(&self) -> u32 {
        match self.asker {
            Asker::Event(_) | Asker::Again(_) | Asker::Trial(_) => EXACT_FEATURE_LEVEL,
            Asker::Client(_) | Asker::Console => self.finding.feature_level(),
        }
    }
}

/// What a node found.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Finding {
    /// Both factors were shown.
    Proven {
        /// The first factor.
        first: FirstProof,
        /// The second factor, or its replacement.
        second: Proof,
        /// Revision of the PIN that was shown with the second factor.
        pin: Option<u64>,
    },
    /// A reason to refuse.
    Failed(Reason),
    /// The user has shown everything in an earlier login, but the PIN had expired. The user has
    /// changed it since.
    Renewed {
        /// Number of that login's attempt.
        attempt: u64,
        /// Revision of the new PIN.
        pin: u64,
    },
}

impl Finding {
    /// Both factors were shown, and no PIN.
    pub fn proven(first: FirstProof, second: Proof) -> Self {
        Self::Proven { first, second, pin: None }
    }
}

impl Finding {
    /// Returns the second factor if the user has typed it. When the client asks again, it sends the
    /// same.
    pub fn typed(self) -> Option<Proof> {
        match self {
            Self::Proven { second, .. } => Some(second).filter(|second| second.is_typed()),
            Self::Failed(_) | Self::Renewed { .. } => None,
        }
    }

    /// Returns the feature level from which on this is known.
    pub(super) fn feature_level(self) -> u32 {
        match self {
            Self::Proven { first, second, .. } => first.feature_level().max(second.feature_level()),
            Self::Failed(_) | Self::Renewed { .. } => FIRST_FEATURE_LEVEL,
        }
    }
}

/// How the first factor was shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FirstProof {
    /// The client says that it has checked the factor.
    Client,
    /// The local password with this revision matched.
    Password {
        /// Revision of the password that was compared.
        revision: u64,
    },
    /// A directory has accepted the password.
    Directory {
        /// The directory.
        directory: DirectoryId,
        /// Its revision when it was asked.
        revision: u64,
    },
    /// As `Client`, but in a request that the client has signed. From feature level 2 on.
    Signed,
}

impl FirstProof {
    /// Whether only the client has checked the factor.
    pub fn is_vouched(self) -> bool {
        matches!(self, Self::Client | Self::Signed)
    }

    /// Returns the feature level from which on this is known.
    pub(super) fn feature_level(self) -> u32 {
        match self {
            Self::Client | Self::Password { .. } | Self::Directory { .. } => FIRST_FEATURE_LEVEL,
            Self::Signed => EXACT_FEATURE_LEVEL,
        }
    }
}

/// How the second factor was shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Proof {
    /// A passcode of the device matched at this time step or counter.
    Passcode {
        /// The device.
        device: DeviceId,
        /// Time step (TOTP) or counter (HOTP).
        moving_factor: u64,
    },
    /// The bypass with this revision replaces it.
    Bypass {
        /// Revision of the bypass.
        revision: u64,
    },
    /// No user has this name, and the client accepts such names with the first factor alone.
    UnknownUser,
    /// The client demands no second factor.
    NotDemanded,
    /// The user comes from a network that the client trusts.
    TrustedNetwork,
    /// The user has shown both factors recently.
    Remembered,
    /// The user has approved the login in an app, in a call or by a text. Only an answer to an open
    /// challenge leads to this.
    Approved {
        /// The app, or the telephone.
        device: DeviceId,
    },
    /// The user has typed something that may be the passcode from the text. `apply` compares it.
    Texted {
        /// Digest of the text that the user has typed.
        passcode: TextDigest,
    },
    /// A recovery code of this sheet.
    Recovery {
        /// The sheet.
        device: DeviceId,
        /// Digest of the code.
        code: RecoveryDigest,
    },
    /// The user has answered as many of these questions as the settings want.
    Answered {
        /// The questions.
        device: DeviceId,
    },
    /// The client exempts the user. Only an answer to an open challenge may give as the reason that
    /// no provider could send the text or make the call.
    Exempt(Exemption),
    /// The client exempts users whom no provider reaches, and no provider can reach this one.
    OutOfReach,
    /// A signature of this passkey. From feature level 2 on.
    Passkey {
        /// The passkey.
        device: DeviceId,
        /// Its counter.
        counter: u32,
    },
    /// The code of an invitation, at the portal: the help desk has given it to the user, who has no
    /// other second factor at hand. From feature level 2 on.
    Invited {
        /// Digest of the code.
        code: CodeDigest,
    },
}

impl Proof {
    /// Returns the feature level from which on this is known.
    fn feature_level(self) -> u32 {
        match self {
            Self::Passkey { .. } | Self::Invited { .. } => EXACT_FEATURE_LEVEL,
            _ => FIRST_FEATURE_LEVEL,
        }
    }
}

impl Proof {
    /// Whether the user has shown a second factor, now or in answer to this login. Everything else
    /// only replaces one.
    pub fn is_shown(self) -> bool {
        match self {
            Self::Passcode { .. }
            | Self::Approved { .. }
            | Self::Texted { .. }
            | Self::Recovery { .. }
            | Self::Answered { .. }
            | Self::Passkey { .. }
            | Self::Invited { .. } => true,
            Self::Bypass { .. }
            | Self::UnknownUser
            | Self::NotDemanded
            | Self::TrustedNetwork
            | Self::Remembered
            | Self::Exempt(_)
            | Self::OutOfReach => false,
        }
    }
}

impl Proof {
    /// Whether it is a passcode or a code that the user has typed.
    fn is_typed(self) -> bool {
        match self {
            Self::Passcode { .. }
            | Self::Texted { .. }
            | Self::Recovery { .. }
            | Self::Invited { .. } => true,
            Self::Approved { .. }
            | Self::Passkey { .. }
            | Self::Answered { .. }
            | Self::Bypass { .. }
            | Self::UnknownUser
            | Self::NotDemanded
            | Self::TrustedNetwork
            | Self::Remembered
            | Self::Exempt(_)
            | Self::OutOfReach => false,
        }
    }
}

/// The node has examined the request against something that has changed since.
pub(super) struct Stale;

pub(super) fn conclude(state: &mut State, at: Moment, command: &Conclude) -> Applied {
    conclude_after(state, at, command, None)
}

/// Decides a request of the login `mark`. If this login was accepted a moment ago, its client has
/// not got the answer, and gets the same one again.
pub(super) fn conclude_login(
    state: &mut State,
    at: Moment,
    command: &Conclude,
    mark: LoginMark,
) -> Applied {
    let before = let_in(state, at, command, mark);
    let concluded = match before {
        // The first request has closed the question that this one answers.
        Some(_) => {
            conclude_after(state, at, &Conclude { challenge: None, ..command.clone() }, before)
        }
        None => conclude(state, at, command),
    };
    if let Applied::Concluded(decision) = concluded
        && let Decision { verdict: Verdict::Accepted(_), attempt, repeated: false, .. } = decision
        && let Some(second) = command.finding.typed()
    {
        // This works for one minute in all, however often the client asks.
        let since = before.map_or(at.now, |before| before.since);
        state.accepted_logins.note(AcceptedLogin { mark, second, since, attempt }, at.now);
    }
    concluded
}

/// Returns the login that this request repeats, if it was accepted a moment ago: for the same user,
/// client and session, and with the same passcode.
fn let_in(state: &State, at: Moment, command: &Conclude, mark: LoginMark) -> Option<AcceptedLogin> {
    let login = state.accepted_logins.find(&mark, command.finding.typed()?, at.now)?;
    let earlier = state.attempts.get(login.attempt)?;
    let whose = (command.user?, command.asker);
    (earlier.user.map(|user| (user, earlier.asker)) == Some(whose)).then_some(login)
}

fn conclude_after(
    state: &mut State,
    at: Moment,
    command: &Conclude,
    before: Option<AcceptedLogin>,
) -> Applied {
    let decided = state.attempts.decision(command.request, at.now);
    let ruling = match decided.filter(|_| !Mutant::ForgetDecisions.is_active()) {
        Some(Decided::Lately(attempt, earlier)) => {
            return Applied::Concluded(Decision::again(attempt, earlier));
        }
        // Otherwise somebody who has captured a packet could send it again, and lock its user out
        // with a passcode that is wrong by now.
        Some(Decided::LongAgo) => Verdict::Refused(Reason::RequestReplayed).into(),
        None => match decide(state, at, command, before) {
            Ok(ruling) => ruling,
            Err(Stale) => return Applied::Stale,
        },
    };
    Applied::Concluded(finish(state, at, command, ruling))
}

/// Decides each request as if it came alone.
pub(super) fn conclude_all(state: &mut State, at: Moment, all: &[Conclude]) -> Applied {
    let conclude = |command| match conclude(state, at, command) {
        Applied::Concluded(decision) => Some(decision),
        _ => None,
    };
    Applied::ConcludedAll(all.iter().map(conclude).collect())
}

/// Refuses a login although something may have changed since a node examined it. No node examines
/// it again.
pub(super) fn refuse(state: &mut State, at: Moment, command: &Conclude, reason: Reason) -> Applied {
    let finding = Finding::Failed(reason);
    let command = Conclude { finding, reply: None, ..command.clone() };
    Applied::Concluded(finish(state, at, &command, Verdict::Refused(reason).into()))
}

/// Refuses the request of a challenge that was just closed, because another request continues the
/// login. After this, a copy of the old request asks the user no more.
pub(super) fn supersede(state: &mut State, at: Moment, open: &OpenChallenge) {
    let request = Conclude { challenge: None, ..open.unanswered.clone() };
    refuse(state, at, &request, Reason::Superseded);
}

fn finish(state: &mut State, at: Moment, command: &Conclude, ruling: Ruling) -> Decision {
    let verdict = ruling.verdict;
    // A copy of the request may be accepted by a bypass while the user is still being asked in an
    // app.
    if let Some(id) = state.open_challenges.of_request(command.request).map(|open| open.id)
        && !Mutant::KeepAnswered.is_active()
    {
        state.open_challenges.take(id);
    }
    match ruling.again {
        None => settle(state, at, command, verdict),
        // The earlier attempt has used up the passcode, and has had all other consequences, too.
        Some(attempt) => state.note_step(attempt),
    }
    let has_reply = reply(state, at, command, verdict);
    let attempt = record(state, at, command, verdict, has_reply);
    link(state, at, command, ruling, attempt);
    if let Verdict::Accepted(_) = verdict {
        challenge::end_given_up(state, at, command);
    }
    Decision { verdict, attempt, repeated: false, has_reply }
}

fn record(
    state: &mut State,
    at: Moment,
    command: &Conclude,
    verdict: Verdict,
    has_reply: bool,
) -> u64 {
    let attempt = Attempt {
        time: at.now,
        request: command.request,
        asker: command.asker,
        username: command.username.clone(),
        user: command.user,
        remote: command.remote.clone(),
        verdict,
        has_reply,
    };
    let keep = state.settings.attempts_kept();
    let number = state.attempts.record(attempt.clone(), keep);
    state.tell(Record::Attempt { number, attempt });
    number
}

/// Links the attempts of one login: the earlier ones were steps to this one, and another may
/// follow.
fn link(state: &mut State, at: Moment, command: &Conclude, ruling: Ruling, attempt: u64) {
    if !state.is_exact() {
        return;
    }
    let before = command.challenge.and_then(|challenge| state.unfinished.take(challenge.id));
    if let Some(before) = before {
        state.note_step(before.attempt);
        if let SoFar::Over(_) = before.so_far {
            state.unfinished.keep(Unfinished { attempt, ..before }, at.now);
        }
    }
    // The texts stay until they lapse: the client may not get this answer, and then asks again.
    let mut texted = command.challenge.map(|challenge| texts_of(challenge.id));
    while let Some(login) = texted.and_then(|id| state.unfinished.get(id)).copied() {
        state.note_step(login.attempt);
        texted = match login.so_far {
            SoFar::Texted(text) => Some(texts_of(text.challenge)),
            SoFar::Shown { .. } | SoFar::Unasked | SoFar::Over(_) => None,
        };
    }
    let so_far = match (ruling.verdict, ruling.shown) {
        (_, Some((first, second))) => SoFar::Shown { first, second },
        (Verdict::Refused(reason), None) if reason.is_unreached() => SoFar::Unasked,
        _ => return,
    };
    let expires = at.now.plus_ms(CHALLENGE_MS_MAX);
    let challenge = ChallengeRef::going_on_from(command.request);
    state.unfinished.keep(Unfinished { challenge, attempt, so_far, expires }, at.now);
}
