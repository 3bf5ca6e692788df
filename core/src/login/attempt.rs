//! The bounded record of every decision.
//!
//! Administrators read it, and a copy of a request gets the decision of the first copy from it. One
//! structure serves both: the index by request names the place of the attempt in the record.

use std::fmt;
use std::sync::Arc;

use smol_str::SmolStr;

use crate::alone::DecidedAlone;
use crate::client::{CONSOLE, PORTAL};
use crate::gateway::GatewayIdentity;
use crate::id::{ClientId, DeviceId, EnrolmentId, RequestId, UserId};
use crate::limits::DECISION_MS;
use crate::login::browser::Browser;
use crate::login::decision_index::Decisions;
use crate::mutant::Mutant;
use crate::node::NodeId;
use crate::persistent_map::OrdMap;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// One decided attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// The leader's time of the entry that decided it.
    pub time: Timestamp,
    /// The request it answers.
    pub request: RequestId,
    /// The client, or the administrator's console, that has sent the request.
    pub asker: Asker,
    /// The user name as presented.
    pub username: SmolStr,
    /// The user, if the name is known.
    pub user: Option<UserId>,
    /// The user's address, as the client says (Calling-Station-Id), or otherwise the client's
    /// address.
    pub remote: SmolStr,
    /// The user's browser, if the login was at a page.
    pub browser: Browser,
    /// Whether a session in that browser has stood in for the password.
    pub is_of_session: bool,
    /// Whether the user has shown the local password.
    pub has_local_password: bool,
    /// Whether a stored password has replaced the directory's check; see [`crate::outage`].
    pub is_emergency: bool,
    /// The decision.
    pub verdict: Verdict,
    /// Whether a directory's reply is held for it; see [`crate::login::challenge::held_reply`].
    pub has_reply: bool,
    /// There if a deputy has decided it, and has handed it in at `time`.
    pub alone: Option<Arc<DecidedAlone>>,
    /// How long before `time` it happened. Only an incomplete sign-in is recorded late.
    pub delay_ms: u32,
    /// The node that has received the request. `None` before feature level 5.
    pub node: Option<NodeId>,
    /// The gateway or server that has sent the request. `None` at a page, and before feature level 6.
    pub gateway: Option<Arc<GatewayIdentity>>,
}

impl Attempt {
    /// When the client got this decision.
    pub fn decided(&self) -> Timestamp {
        let happened = Timestamp(self.time.0.saturating_sub(self.delay_ms.into()));
        self.alone.as_ref().map_or(happened, |alone| alone.time)
    }

    /// Whether another request has taken its place. Then it is a step of a login, and no refusal.
    pub fn is_superseded(&self) -> bool {
        self.verdict == Verdict::Refused(Reason::Superseded)
    }

    /// Removes the name, and all that tells where the person was. A gateway may stand in a home.
    pub(crate) fn forget_name_and_place(&mut self) {
        self.username = SmolStr::default();
        self.remote = SmolStr::default();
        self.browser = Browser::default();
        self.gateway = None;
    }
}

/// The sender of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Asker {
    /// A client.
    Client(ClientId),
    /// An administrator who tests a login.
    AdminTest,
    /// A client that has its user confirm something else, such as a payment. This lets nobody in.
    Event(ClientId),
    /// Somebody who has signed in at this client, and shows the second factor once more. This lets
    /// nobody in.
    StepUp(ClientId),
    /// A user who tries a method before it counts. This lets nobody in.
    Trial(EnrolmentId),
    /// A help desk that verifies its caller by a passcode, an SMS or a call. This lets nobody in. An
    /// approval in the app is an event of the console.
    HelpDesk,
}

impl Asker {
    /// The client, if it is one.
    pub fn client(self) -> Option<ClientId> {
        match self {
            Self::Client(client) | Self::Event(client) | Self::StepUp(client) => Some(client),
            Self::Trial(_) => Some(PORTAL),
            Self::HelpDesk => Some(CONSOLE),
            Self::AdminTest => None,
        }
    }

    /// Whether it is a login. Everything else only confirms something.
    pub fn is_login(self) -> bool {
        matches!(self, Self::Client(_) | Self::AdminTest)
    }

    /// Whether it is one of the nodes' own pages, or the command line.
    pub fn is_at_own_pages(self) -> bool {
        match self {
            Self::Client(client) | Self::StepUp(client) => [CONSOLE, PORTAL].contains(&client),
            Self::Trial(_) => true,
            Self::AdminTest | Self::Event(_) | Self::HelpDesk => false,
        }
    }

    /// Whether a user who has a PIN must give it with a passcode. A method that is being tried opens
    /// nothing, and nobody reads a PIN to a help desk.
    pub fn takes_pin(self) -> bool {
        !matches!(self, Self::Trial(_) | Self::HelpDesk)
    }

    /// Whether the user must show a second factor, which nothing can replace.
    pub fn needs_second(self) -> bool {
        !self.is_login() || self == Self::Client(CONSOLE)
    }
}

/// The decision about a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The user may enter.
    Accepted(Acceptance),
    /// The user may not enter.
    Refused(Reason),
}

/// The basis of an accept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Acceptance {
    /// A passcode of this device.
    Passcode(DeviceId),
    /// A one-time bypass.
    Bypass,
    /// The name belongs to no user, and the client lets such names pass.
    UnknownUser,
    /// The first factor, where the client demands no other.
    FirstFactor,
    /// The first factor, of a user who comes from a network that the client trusts.
    TrustedNetwork,
    /// The first factor, of a user who has recently shown both.
    Remembered,
    /// The user approved the login in this app.
    Approved(DeviceId),
    /// The user approved the login in a call to this phone.
    Called(DeviceId),
    /// A passcode that was sent by SMS to this phone.
    Texted(DeviceId),
    /// The user approved the login by an SMS from this phone.
    Replied(DeviceId),
    /// A recovery code of this sheet.
    Recovery(DeviceId),
    /// Answers to these questions.
    Answered(DeviceId),
    /// The first factor alone, because the client exempts the user from the second.
    Exempt(Exemption),
    /// A new PIN, after an attempt in which everything was right but the PIN had to be changed.
    NewPin,
    /// A passkey.
    Passkey(DeviceId),
    /// The code of an invitation, at the portal.
    Invited,
    /// The user has approved another bind of the same [burst](crate::login::challenge::burst).
    Burst,
    /// A passkey that has verified its user, without a password.
    PasskeyAlone(DeviceId),
    /// The first factor, in a browser that is remembered.
    Browser,
    /// A second factor that the user has shown earlier in the same [session](crate::web).
    Session,
    /// The client's [old server](crate::login::access::old_server) has accepted a user who has not moved yet.
    OldServer,
    /// A temporary access pass.
    AccessPass,
}

/// Why a user was exempt from the second factor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exemption {
    /// The user is disabled.
    Disabled,
    /// No provider has accepted the text or the call.
    Undelivered,
    /// The user has never had a device.
    Unenrolled,
    /// An administrator has exempted this user.
    User,
}

impl fmt::Display for Acceptance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passcode(device) => write!(f, "passcode of {device}"),
            Self::Approved(device) => write!(f, "approved by {device}"),
            Self::Called(device) => write!(f, "approved by a call to {device}"),
            Self::Replied(device) => write!(f, "approved by a text from {device}"),
            Self::Texted(device) => write!(f, "passcode texted to {device}"),
            Self::Recovery(device) => write!(f, "recovery code of {device}"),
            Self::Passkey(device) => write!(f, "passkey {device}"),
            Self::PasskeyAlone(device) => write!(f, "passkey {device} alone"),
            other => f.write_str(other.name()),
        }
    }
}

impl Acceptance {
    /// Returns the name of the basis, without the device.
    pub fn name(self) -> &'static str {
        match self {
            Self::Passcode(_) => "passcode",
            Self::Bypass => "one-time bypass",
            Self::UnknownUser => "unknown user, let in by the client's policy",
            Self::FirstFactor => "first factor alone, as the client demands no other",
            Self::TrustedNetwork => "first factor, from a trusted network",
            Self::Remembered => "first factor, both were shown lately",
            Self::Approved(_) => "approved in the app",
            Self::Called(_) => "approved in a call",
            Self::Texted(_) => "passcode by text",
            Self::Replied(_) => "approved by a text",
            Self::Recovery(_) => "recovery code",
            Self::Answered(_) => "answers to questions",
            Self::Exempt(Exemption::Disabled) => "first factor alone, of a disabled user",
            Self::Exempt(Exemption::Undelivered) => {
                "first factor alone, as nobody could be texted or called"
            }
            Self::Exempt(Exemption::Unenrolled) => {
                "first factor alone, of a user who has no device yet"
            }
            Self::Exempt(Exemption::User) => "first factor alone, of an exempt user",
            Self::NewPin => "new PIN",
            Self::Passkey(_) => "passkey",
            Self::Invited => "code of an invitation",
            Self::Burst => "approved together with another bind",
            Self::PasskeyAlone(_) => "passkey alone",
            Self::Browser => "first factor, in a remembered browser",
            Self::Session => "signed in already",
            Self::OldServer => "accepted by the old server",
            Self::AccessPass => "temporary access pass",
        }
    }

    /// The device that showed the second factor, if one did.
    pub fn device(self) -> Option<DeviceId> {
        match self {
            Self::Passcode(device)
            | Self::Approved(device)
            | Self::Called(device)
            | Self::Texted(device)
            | Self::Replied(device)
            | Self::Recovery(device)
            | Self::Answered(device)
            | Self::Passkey(device)
            | Self::PasskeyAlone(device) => Some(device),
            Self::Bypass
            | Self::UnknownUser
            | Self::FirstFactor
            | Self::TrustedNetwork
            | Self::Remembered
            | Self::Browser
            | Self::Session
            | Self::OldServer
            | Self::Exempt(_)
            | Self::NewPin
            | Self::Invited
            | Self::AccessPass
            | Self::Burst => None,
        }
    }
}

/// Why an attempt was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum Reason {
    /// No user has this name.
    #[error("unknown user")]
    UserUnknown,
    /// No user can have this name.
    #[error("malformed user name")]
    UserNameMalformed,
    /// The user is disabled.
    #[error("user disabled")]
    UserDisabled,
    /// The user is blocked.
    #[error("user blocked")]
    UserBlocked,
    /// Too many failed passwords.
    #[error("locked after failed passwords")]
    PasswordLocked,
    /// Too many failed passcodes.
    #[error("locked after failed passcodes")]
    PasscodeLocked,
    /// The password is wrong.
    #[error("wrong password")]
    PasswordWrong,
    /// No source that the client asks knows a password of the user.
    #[error("user has no password")]
    PasswordMissing,
    /// The user has a local password, but the client asks only directories, and none knows the user.
    #[error("user is not in the application's directories")]
    NotInDirectory,
    /// The directory refuses the password because it has expired.
    #[error("password expired")]
    PasswordExpired,
    /// The directory accepts the password only for changing it.
    #[error("password must be changed")]
    PasswordMustChange,
    /// The user is disabled in the directory.
    #[error("disabled in the directory")]
    DirectoryDisabled,
    /// The user's account has expired in the directory.
    #[error("expired in the directory")]
    DirectoryExpired,
    /// The user is locked in the directory.
    #[error("locked in the directory")]
    DirectoryLocked,
    /// The directory lets the user in only at other hours, or only from other places.
    #[error("not allowed by the directory now")]
    DirectoryRestricted,
    /// No source that the client asks can check a password in the form in which the client sent it.
    #[error("nobody can check this kind of password")]
    PasswordUncheckable,
    /// The directory accepted another user than the request names.
    #[error("the directory accepted another user")]
    IdentityDiffers,
    /// The passcode is wrong.
    #[error("wrong passcode")]
    PasscodeWrong,
    /// This passcode, or a later one, was accepted already.
    #[error("passcode used already")]
    PasscodeUsed,
    /// The passcode belongs to a time or counter that is too far away.
    #[error("passcode outside the window")]
    PasscodeOutsideWindow,
    /// A passkey that is not synced has signed with a counter that is not newer than its last one.
    #[error("the counter of the security key went back")]
    CounterFell,
    /// The policy needs a device-bound passkey, and this one has started to report itself as synced.
    #[error("the passkey is now synced, but must be device-bound")]
    PasskeySynced,
    /// The request holds no passcode, and the client cannot be asked for one.
    #[error("no passcode given")]
    PasscodeMissing,
    /// The PIN is wrong or missing.
    #[error("wrong PIN")]
    PinWrong,
    /// A question was answered wrongly.
    #[error("wrong answer")]
    AnswerWrong,
    /// Everything was right, with a PIN that has to be changed.
    #[error("the PIN must be changed")]
    PinExpired,
    /// The user holds no device.
    #[error("user has no device")]
    DeviceMissing,
    /// The user holds devices, but the client allows none of their kind.
    #[error("the client does not allow this second factor")]
    FactorNotAllowed,
    /// The device was revoked while the passcode was on its way.
    #[error("device revoked")]
    DeviceRevoked,
    /// The challenge has expired.
    #[error("challenge expired")]
    ChallengeExpired,
    /// The challenge was answered before.
    #[error("challenge answered already")]
    ChallengeAnswered,
    /// The State attribute names no challenge of this cluster, or one that belongs to another
    /// client.
    #[error("unknown challenge")]
    ChallengeUnknown,
    /// The client was removed while the request was on its way.
    #[error("client removed")]
    ClientRemoved,
    /// The request was decided long ago; somebody has kept it and sends it again.
    #[error("request replayed")]
    RequestReplayed,
    /// The user has declined the login.
    #[error("declined by the user")]
    Declined,
    /// The user has reported that somebody else is trying to log in.
    #[error("reported as fraud")]
    FraudReported,
    /// The user has approved with another number than the login shows.
    #[error("wrong number in the app")]
    NumberWrong,
    /// The user was asked, and has not answered in time.
    #[error("not answered in time")]
    Unanswered,
    /// No provider has accepted the text or the call.
    #[error("the user's phone could not be texted or called")]
    Undelivered,
    /// A provider has accepted the text, and reports that it did not arrive.
    #[error("the text did not arrive")]
    TextLost,
    /// The phone was busy.
    #[error("the phone was busy")]
    PhoneBusy,
    /// The user has not answered the call.
    #[error("nobody answered the phone")]
    PhoneUnanswered,
    /// Somebody answered the call and hung up.
    #[error("the call was ended without an answer")]
    PhoneHungUp,
    /// Somebody answered the call and pressed nothing.
    #[error("nothing was pressed in the call")]
    PhoneSilent,
    /// Somebody spoke in the call and pressed no key: probably an answering machine.
    #[error("a machine answered the phone, it seems")]
    PhoneMachine,
    /// Somebody answered the call, and the last keys meant nothing.
    #[error("nothing right was pressed in the call")]
    PhoneWrongKeys,
    /// The client sent another request of the same login, which is decided instead.
    #[error("went on by another request")]
    Superseded,
    /// The user has not answered earlier questions yet.
    #[error("too many logins wait for the user's answer")]
    TooManyQuestions,
    /// The user approved the login, but the client did not continue it.
    #[error("approved, but the login did not go on")]
    Abandoned,
    /// Several users have the name, and the domain is missing.
    #[error("several users have this name; the domain is missing")]
    NameShared,
    /// The application does not need the login any more.
    #[error("cancelled by the application")]
    Cancelled,
    /// The name of a bind means nobody in the directory, several people, or an entry that the
    /// directory's search for users does not find.
    #[error("the directory has no single person with this name")]
    EntryUnknown,
    /// The name of a bind means an entry, but the user of that name is somebody else.
    #[error("the user of this name is not the person in the directory")]
    EntryMismatch,
    /// The password was right, but the user is in none of the groups that may use the client.
    #[error("not in a group that may use this application")]
    NotInGroup,
    /// The passcode is right, but a site may be [alone](crate::alone), and its time step is not this
    /// side's. That is no failure.
    #[error("passcode belongs to the other side of a cut; the next one is needed")]
    NotItsTurn,
    /// A deputy cannot know whether the cluster has used this factor up. That is no failure.
    #[error("not possible while the site is alone")]
    NeedsCluster,
    /// The user was prompted for the second factor, and no answer arrived.
    #[error("prompt not answered")]
    PromptUnanswered,
    /// No server of a directory responded, so the client got no decision.
    #[error("directory unavailable")]
    DirectoryUnavailable,
    /// The node had no quorum, or was not ready, so the client got no decision.
    #[error("cluster unavailable")]
    ClusterUnavailable,
    /// The node was overloaded, or had an internal error, so the client got no decision.
    #[error("server error")]
    NodeFailed,
    /// A user has the name, but not in the domain that was typed.
    #[error("unknown domain")]
    DomainUnknown,
    /// The policy denies the network that the user comes from.
    #[error("network denied by policy")]
    NetworkDenied,
    /// The user's end date has come.
    #[error("account expired")]
    AccountEnded,
    /// The user's [guess budget](super::lockout::guess_budget) is used up, and the method can be guessed.
    #[error("too many passcodes were guessed")]
    GuessBudgetSpent,
    /// The user has not signed in for too long.
    #[error("disabled for inactivity")]
    Inactive,
    /// Too many names have failed from this address. A node says so by itself, without an entry.
    #[error("address throttled")]
    Throttled,
    /// After a long [gap](crate::gap), the user's directory has not been synced yet.
    #[error("waiting for the directory sync after a restore")]
    AwaitingSync,
    /// The gateway was blocked while the sign-in was under way, or while its site was offline.
    #[error("gateway blocked")]
    GatewayBlocked,
}

impl Reason {
    /// Whether Watchword did not reach the user, who may log in with another factor instead.
    pub fn is_unreached(self) -> bool {
        matches!(
            self,
            Self::Undelivered
                | Self::PhoneBusy
                | Self::PhoneUnanswered
                | Self::PhoneHungUp
                | Self::PhoneSilent
                | Self::PhoneMachine
        )
    }
}

/// The time at which a request was decided.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PastDecision<'a> {
    /// In the last [`DECISION_MS`], as this attempt: a copy of the request gets the same answer.
    Lately(u64, &'a Attempt),
    /// Earlier. No client waits that long; somebody has kept the packet.
    LongAgo,
}

/// Attempts per block of the record.
const BLOCK: usize = 64;

/// The latest attempts, numbered from zero, and the index by request of the recent ones.
#[derive(Clone, Default)]
pub struct Attempts {
    /// Full blocks by number; block `n` holds attempts `n * BLOCK ..`.
    blocks: OrdMap<u64, Arc<Vec<Attempt>>>,
    /// The block being filled.
    tail: Arc<Vec<Attempt>>,
    /// Number of the next attempt.
    next: u64,
    decisions: Decisions,
    /// Numbers of attempts that a later attempt of the same login continued.
    pub(crate) steps: OrdMap<u64, ()>,
    /// What programs have told the users of attempts. Few attempts have a step or a text, so these are no
    /// fields of each. Both outlive their attempts until the next one is noted, and digests depend on that.
    pub(crate) explanations: OrdMap<u64, Arc<str>>,
    /// Attempts before this number name nobody any more.
    pub(crate) expired: u64,
    /// Numbers of the steps whose users have been asked for something else, and have not answered.
    pub(crate) awaited: OrdMap<u64, ()>,
}

impl Attempts {
    /// Number that the next attempt will get: all attempts ever recorded.
    pub fn next(&self) -> u64 {
        self.next
    }

    /// Number of the oldest attempt still kept.
    pub fn first(&self) -> u64 {
        self.blocks.get_min().map_or(self.next - self.tail.len() as u64, |&(n, _)| n * BLOCK as u64)
    }

    /// Attempts before this number are older than the history. They name nobody any more, and only
    /// serve to recognise a request that somebody replays.
    pub fn expired(&self) -> u64 {
        self.expired
    }

    /// The attempt numbered `number`, while it is kept.
    pub fn get(&self, number: u64) -> Option<&Attempt> {
        let block = match self.blocks.get(&(number / BLOCK as u64)) {
            Some(block) => block,
            None if (self.next - self.tail.len() as u64..self.next).contains(&number) => &self.tail,
            None => return None,
        };
        block.get((number % BLOCK as u64) as usize)
    }

    /// Attempts from number `from` on, oldest first.
    pub fn iter_from(&self, from: u64) -> impl Iterator<Item = (u64, &Attempt)> {
        let from = from.max(self.first());
        let tail = self.next - self.tail.len() as u64;
        // Block by block: to find each attempt by its number would take ten times as long.
        let full = (from / BLOCK as u64..tail.div_ceil(BLOCK as u64))
            .filter_map(|block| Some((block * BLOCK as u64, self.blocks.get(&block)?)));
        let all = full.chain([(tail, &self.tail)]);
        let numbered = all.flat_map(|(first, block)| (first..).zip(block.iter()));
        numbered.skip_while(move |(number, _)| *number < from)
    }

    /// The latest decision on `request` while it is kept.
    pub fn decision(&self, request: RequestId, now: Timestamp) -> Option<PastDecision<'_>> {
        let number = self.decisions.find(request)?;
        let attempt = self.get(number)?;
        let is_over = now.ms_since(attempt.time) >= DECISION_MS;
        Some(if is_over { PastDecision::LongAgo } else { PastDecision::Lately(number, attempt) })
    }

    /// The attempt that has decided `request`, with its number, while it is kept. The refusal of a
    /// late copy does not take its place: a decided result never changes.
    pub fn of_request(&self, request: RequestId) -> Option<(u64, &Attempt)> {
        if Mutant::DecideAgain.is_active() {
            return self.decisions.find(request).and_then(|last| Some((last, self.get(last)?)));
        }
        let number = self.decisions.find_first(request)?;
        let is_decision = |one: &&Attempt| one.verdict != Verdict::Refused(Reason::RequestReplayed);
        Some((number, self.get(number).filter(is_decision)?))
    }

    /// Appends `attempt`, keeps at most about `keep` (whole blocks), and returns its number.
    pub(crate) fn record(&mut self, attempt: Attempt, keep: u64) -> u64 {
        let number = self.next;
        self.append(attempt);
        while self.blocks.len() as u64 * BLOCK as u64 > keep {
            let Some(&(block, _)) = self.blocks.get_min() else { break };
            self.decisions.forget_before((block + 1) * BLOCK as u64);
            self.blocks.remove(&block);
        }
        number
    }

    /// Corrects the times of attempts that a clock stamped while it ran ahead.
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let is_ahead = |block: &[Attempt]| {
            block.last().is_some_and(|attempt| shift.moment(attempt.time) != attempt.time)
        };
        let correct_time = |block: &mut Arc<Vec<Attempt>>| {
            for attempt in Arc::make_mut(block) {
                attempt.time = shift.moment(attempt.time);
                if shift.corrects_all_times
                    && let Some(alone) = &mut attempt.alone
                {
                    Arc::make_mut(alone).time = shift.moment(alone.time);
                }
            }
        };
        let blocks: Vec<_> = self.blocks.iter().filter(|(_, block)| is_ahead(block)).collect();
        let blocks: Vec<_> = blocks.into_iter().map(|(&number, _)| number).collect();
        for number in blocks {
            self.blocks.get_mut(&number).into_iter().for_each(correct_time);
        }
        correct_time(&mut self.tail);
    }

    /// Removes what names a person from the attempts that are theirs.
    pub(crate) fn forget_names(&mut self, is_theirs: impl Fn(&Attempt) -> bool + Copy) {
        let forget = |block: &mut Arc<Vec<Attempt>>| {
            for attempt in Arc::make_mut(block).iter_mut().filter(|attempt| is_theirs(attempt)) {
                attempt.forget_name_and_place();
            }
        };
        let blocks = self.blocks.iter().filter(|(_, block)| block.iter().any(is_theirs));
        let blocks: Vec<_> = blocks.map(|(number, _)| *number).collect();
        for number in blocks {
            self.blocks.get_mut(&number).into_iter().for_each(forget);
        }
        forget(&mut self.tail);
        let explained = self.explanations.iter().map(|(&number, _)| number);
        let explained: Vec<_> =
            explained.filter(|&number| self.get(number).is_some_and(is_theirs)).collect();
        explained.iter().for_each(|number| drop(self.explanations.remove(number)));
    }

    /// Removes user, name, address and text from the attempts before `time`.
    pub(crate) fn anonymise_before(&mut self, time: Timestamp) {
        let from = self.expired.max(self.first());
        let recent = self.iter_from(from).find(|(_, attempt)| attempt.time >= time);
        self.expired = recent.map_or(self.next, |(number, _)| number);
        for number in from..self.expired {
            let block = self.blocks.get_mut(&(number / BLOCK as u64)).unwrap_or(&mut self.tail);
            if let Some(attempt) = Arc::make_mut(block).get_mut((number % BLOCK as u64) as usize) {
                attempt.user = None;
                attempt.forget_name_and_place();
            }
        }
        forget_before(&mut self.explanations, self.expired);
    }

    /// Drops the texts of attempts that are no longer kept.
    pub(crate) fn forget_stray_explanations(&mut self) {
        let first = self.first();
        forget_before(&mut self.explanations, first);
    }

    /// Notes that a later attempt has continued the login of attempt `number`.
    pub(crate) fn note_step(&mut self, number: u64) {
        let first = self.first();
        self.steps.insert(number, ());
        forget_before(&mut self.steps, first);
    }

    /// Notes what a program has told the user of attempt `number`.
    pub(crate) fn explain(&mut self, number: u64, text: Arc<str>) {
        let first = self.first();
        self.explanations.insert(number, text);
        forget_before(&mut self.explanations, first);
    }

    fn append(&mut self, attempt: Attempt) {
        // A deputy's accept must not be repeated for somebody who has kept the request.
        if attempt.alone.is_none() {
            self.decisions.insert(attempt.request, self.next);
        }
        let tail = Arc::make_mut(&mut self.tail);
        tail.push(attempt);
        self.next += 1;
        if tail.len() == BLOCK {
            let full = std::mem::replace(&mut self.tail, Arc::new(Vec::with_capacity(BLOCK)));
            self.blocks.insert((self.next - 1) / BLOCK as u64, full);
        }
    }

    /// The record whose oldest attempt has the number `first`; `None` if no record can begin there.
    pub(crate) fn from_records(first: u64, attempts: Vec<Attempt>) -> Option<Self> {
        first.checked_add(attempts.len() as u64)?;
        if !first.is_multiple_of(BLOCK as u64) {
            return None;
        }
        let mut record = Self { next: first, ..Self::default() };
        attempts.into_iter().for_each(|attempt| record.append(attempt));
        Some(record)
    }
}

/// Drops the notes about attempts that are no longer kept.
fn forget_before<T: Clone>(notes: &mut OrdMap<u64, T>, first: u64) {
    while let Some(&oldest) = notes.get_min().map(|(number, _)| number)
        && oldest < first
    {
        notes.remove(&oldest);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn attempt(number: u64, time: u64) -> Attempt {
        let mut request = [0; 16];
        request[..8].copy_from_slice(&number.to_be_bytes());
        Attempt {
            time: Timestamp(time),
            request: RequestId(request),
            asker: Asker::AdminTest,
            username: "alice".into(),
            user: None,
            remote: "".into(),
            browser: Browser::default(),
            verdict: Verdict::Refused(Reason::UserUnknown),
            has_reply: false,
            is_of_session: false,
            has_local_password: false,
            is_emergency: false,
            gateway: None,
            alone: None,
            delay_ms: 0,
            node: None,
        }
    }

    #[test]
    fn the_record_is_bounded_and_numbered_without_gaps() {
        let mut record = Attempts::default();
        for number in 0..5_000 {
            assert_eq!(record.record(attempt(number, number), 1_000), number);
        }
        let kept: Vec<u64> = record.iter_from(0).map(|(number, _)| number).collect();
        assert!(kept.len() >= 769 && kept.len() <= 1_000 + 2 * BLOCK, "{}", kept.len());
        assert_eq!(kept, (record.first()..5_000).collect::<Vec<_>>());
        let decided = |number| record.decision(attempt(number, 0).request, Timestamp(5_000));
        assert!(decided(record.first()).is_some());
        assert_eq!(decided(record.first() - 1), None, "it goes with its attempt");
    }

    #[test]
    fn a_decision_is_repeated_for_a_while_and_known_for_longer() {
        let mut record = Attempts::default();
        record.record(attempt(7, 1_000), 1_000);
        let first = record.get(0).expect("kept");
        let decided = |now| record.decision(first.request, Timestamp(now));
        assert_eq!(decided(60_999), Some(PastDecision::Lately(0, first)));
        assert_eq!(decided(61_000), Some(PastDecision::LongAgo));
    }

    #[test]
    fn a_request_decided_anew_keeps_its_newer_decision() {
        let mut record = Attempts::default();
        record.record(attempt(1, 0), 1_000);
        record.record(attempt(1, DECISION_MS), 1_000);
        record.record(attempt(2, DECISION_MS), 1_000);
        let found = record.decision(attempt(1, 0).request, Timestamp(DECISION_MS));
        assert!(matches!(found, Some(PastDecision::Lately(1, _))), "{found:?}");
    }

    #[test]
    fn the_refusal_of_a_late_copy_does_not_replace_the_decision() {
        let mut record = Attempts::default();
        let request = attempt(1, 0).request;
        let replayed = Verdict::Refused(Reason::RequestReplayed);
        record.record(attempt(1, 0), 1_000);
        // Far enough that the index has both in its runs.
        for _ in 0..300 {
            record.record(Attempt { verdict: replayed, ..attempt(1, DECISION_MS) }, 1_000);
            assert_eq!(record.of_request(request), Some((0, &attempt(1, 0))));
        }
        record.record(attempt(2, DECISION_MS), 128);
        assert_eq!(record.of_request(request), None, "only late copies are left");
    }

    #[test]
    fn the_stored_form_restores_the_same_record() {
        let mut record = Attempts::default();
        for number in 0..1_500 {
            record.record(attempt(number, number * 100), 700);
        }
        let state = crate::State { attempts: record.clone(), ..Default::default() };
        let copy =
            crate::State::decode(&state.encode().expect("encodes")).expect("decodes").attempts;
        assert_eq!((copy.first(), copy.next()), (record.first(), record.next()));
        let request = attempt(copy.first(), 0).request;
        assert!(copy.decision(request, Timestamp(0)).is_some());
        assert!(copy.iter_from(0).eq(record.iter_from(0)));
    }
}
