//! Logins that wait until their user has answered elsewhere: in an app, by text or in a call.
//!
//! ```text
//!   StartChallenge ─► open ──► AnswerChallenge ──► decided, like any attempt
//!                      │  nobody answers in time
//!                      └──────────────────────────► refused
//! ```
//!
//! A challenge is in the log before a node asks the user. So a copy of the request asks nobody
//! again, whichever node it reaches. The state keeps everything that the decision needs: the answer
//! may come to another node, and the first node may be down.
//!
//! If the login can show its user something, it shows a number that the user repeats in the app.
//! Then the user may answer before the client continues the login. The state keeps the answer until
//! then. The user types a texted passcode into the login itself.

use std::sync::Arc;

use crate::command::{FirstProof, LoginClaim};
use crate::expiring::{Expiring, ExpiringTable, Index};
use crate::id::{ChallengeId, DeviceId, RequestId, UserId};
use crate::login::challenge::burst::Follower;
use crate::persistent_map::{OrdMap, changes};
use crate::time::Timestamp;

/// How many [turned](OpenChallenge::has_turned) requests are remembered. The code that waits for
/// one looks after each batch of entries, so it needs only the latest.
const TURNS_KEPT: usize = 4_096;

/// Identifies the requests of one login. It is a keyed hash of the client, the user, how the user
/// wants to be asked, and everything that the client says about the session or the question that is
/// answered. A NAS that has given up on a request sends a new one, and its user must not be asked
/// again. No two open challenges have the same mark.
pub type LoginMark = [u8; 16];

/// A keyed digest of a texted passcode and its challenge.
pub type SmsDigest = [u8; 16];

/// How a user is asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChallengeMethod {
    /// In the user's apps.
    App {
        /// The number that the login shows and the user must repeat in the app: 10 to 99.
        number: Option<u8>,
    },
    /// With calls to the user's phones.
    Call {
        /// The running node that calls them, by the number of its process. Its calls end when the
        /// process ends.
        by: u64,
    },
    /// With a texted passcode, which the user types into the login.
    Text {
        /// The phone that gets the SMS.
        phone: DeviceId,
        /// The digest of the passcode.
        passcode: SmsDigest,
        /// Whether the user can type it now. If not, no provider has taken the text yet; if none
        /// does, the user is asked in another way.
        is_due: bool,
    },
    /// With a text that contains a passcode, which the user must send back.
    Reply {
        /// The phone that gets the SMS.
        phone: DeviceId,
        /// The digest of the passcode.
        passcode: SmsDigest,
    },
}

impl ChallengeMethod {
    /// Whether the login shows its user something, and then continues with another request.
    pub fn tells(self) -> bool {
        match self {
            Self::App { number } => number.is_some(),
            Self::Call { .. } | Self::Reply { .. } => false,
            Self::Text { is_due, .. } => is_due,
        }
    }

    /// The phone that gets the SMS.
    pub fn texted(self) -> Option<DeviceId> {
        match self {
            Self::Text { phone, .. } | Self::Reply { phone, .. } => Some(phone),
            Self::App { .. } | Self::Call { .. } => None,
        }
    }
}

/// A user's approval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Approval {
    /// The app that has signed it, or the phone that was called.
    pub device: DeviceId,
    /// Revision of the PIN that the user gave.
    pub pin: Option<u64>,
}

/// A login that waits for its user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenChallenge {
    /// The id of the challenge.
    pub id: ChallengeId,
    /// The conclusion if nobody answers in time. Its request is the latest of this login.
    pub unanswered: LoginClaim,
    /// How the first factor was shown.
    pub first: FirstProof,
    /// How the user is asked.
    pub asked: ChallengeMethod,
    /// How the user should be asked at first.
    pub asked_first: ChallengeMethod,
    /// The user's approval, if the login has not continued yet.
    pub approved: Option<Approval>,
    /// The mark of the login. Another request with the same mark is the same login.
    pub mark: LoginMark,
    /// The time at which its request came, by the clock of the node that received it.
    pub received: Timestamp,
    /// The time since which it waits.
    pub opened: Timestamp,
    /// The time until which it waits.
    pub expires: Timestamp,
    /// Whether the first factor is enough if nobody can reach the user.
    pub exempts_undelivered: bool,
    /// Phones that could not be reached, each with the random number of the node that reported it.
    /// Also the phone whose text was lost, with 0.
    pub missed: Arc<[(DeviceId, u64)]>,
    /// What a program tells the user about the login.
    pub explanation: Option<Arc<str>>,
    /// Further binds that wait for the same answer.
    pub followers: Arc<[Follower]>,
}

impl OpenChallenge {
    /// Whether its request waits for the answer. A request that has told the user something does
    /// not wait: the next one answers the challenge, and waits.
    pub fn is_waited_for(&self) -> bool {
        !self.asked.tells() || self.unanswered.challenge.is_some()
    }

    /// The phone whose text did not arrive, if the provider has reported that.
    pub fn lost_text(&self) -> Option<DeviceId> {
        self.asked.texted().filter(|phone| self.missed.iter().any(|(missed, _)| missed == phone))
    }

    /// Whether the way of asking changed while its request waited, so that the request must now
    /// tell the user something.
    pub fn has_turned(&self) -> bool {
        self.asked != self.asked_first && !self.is_waited_for()
    }
}

/// All logins that wait.
#[derive(Clone, Default)]
pub struct OpenChallenges {
    table: ExpiringTable<Arc<OpenChallenge>, ChallengeIndex>,
    /// The latest requests that have turned, by the time at which they did.
    turned: OrdMap<(Timestamp, RequestId), ()>,
}

#[derive(Clone, Default)]
struct ChallengeIndex {
    by_request: OrdMap<RequestId, ChallengeId>,
    by_mark: OrdMap<LoginMark, ChallengeId>,
    by_user: OrdMap<(UserId, ChallengeId), ()>,
}

impl Expiring for Arc<OpenChallenge> {
    type Key = ChallengeId;
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.expires, self.id)
    }
}

impl Index<Arc<OpenChallenge>> for ChallengeIndex {
    fn insert(&mut self, open: &Arc<OpenChallenge>) {
        self.by_request.insert(open.unanswered.request, open.id);
        self.by_mark.insert(open.mark, open.id);
        if let Some(user) = open.unanswered.user {
            self.by_user.insert((user, open.id), ());
        }
    }

    fn remove(&mut self, open: &Arc<OpenChallenge>) {
        self.by_request.remove(&open.unanswered.request);
        self.by_mark.remove(&open.mark);
        if let Some(user) = open.unanswered.user {
            self.by_user.remove(&(user, open.id));
        }
    }
}

impl OpenChallenges {
    /// The login with this id.
    pub fn get(&self, id: ChallengeId) -> Option<&Arc<OpenChallenge>> {
        self.table.record(&id)
    }

    /// The login that `request` waits for.
    pub fn of_request(&self, request: RequestId) -> Option<&Arc<OpenChallenge>> {
        self.get(*self.table.index().by_request.get(&request)?)
    }

    /// The login with this mark.
    pub fn of_login(&self, mark: &LoginMark) -> Option<&Arc<OpenChallenge>> {
        self.get(*self.table.index().by_mark.get(mark)?)
    }

    /// The login of `user` that the bind `request` follows.
    pub fn followed_by(&self, user: UserId, request: RequestId) -> Option<&Arc<OpenChallenge>> {
        let mut all = self.of_user(user);
        all.find(|open| open.followers.iter().any(|bind| bind.unanswered.request == request))
    }

    /// Logins that `user` has not answered.
    pub fn asking(&self, user: UserId) -> impl Iterator<Item = &Arc<OpenChallenge>> {
        self.of_user(user).filter(|open| open.approved.is_none())
    }

    /// All logins of `user` that wait.
    pub fn of_user(&self, user: UserId) -> impl Iterator<Item = &Arc<OpenChallenge>> {
        let from = (user, ChallengeId([0; 16]));
        let all = self.table.index().by_user.range(from..);
        all.take_while(move |((whose, _), ())| *whose == user)
            .filter_map(|(&(_, id), ())| self.get(id))
    }

    /// Returns the requests that have [turned](OpenChallenge::has_turned) at `since` or later. Also
    /// returns requests whose users approved when nobody seemed to wait any more.
    pub fn turned(&self, since: Timestamp) -> impl Iterator<Item = RequestId> {
        let from = (since, RequestId([0; 16]));
        let all = self.turned.range(from..);
        all.map(|(&(_, request), ())| request)
    }

    /// Returns the users whose logins have opened or changed since `earlier`. It skips the
    /// parts that both copies share.
    pub fn users_asked_since(&self, earlier: &Self) -> Vec<UserId> {
        let changed = changes(earlier.table.by_key(), self.table.by_key());
        changed.filter_map(|change| change.after?.unanswered.user).collect()
    }

    /// Returns the challenges that have expired at `now`, the oldest first.
    pub fn expired(&self, now: Timestamp) -> impl Iterator<Item = ChallengeId> {
        self.table.by_time().take_while(move |(expires, _)| *expires <= now).map(|&(_, id)| id)
    }

    /// How many logins wait.
    pub fn len(&self) -> usize {
        self.table.count()
    }

    /// Whether no login waits.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Adds a login, or changes one that waits.
    pub(crate) fn insert(&mut self, open: OpenChallenge) {
        if open.has_turned() {
            self.wake(open.unanswered.request, open.opened);
        }
        self.table.insert(Arc::new(open));
    }

    /// Forgets what `user` has approved. These logins wait for an answer again.
    pub(crate) fn forget_approvals(&mut self, user: UserId) {
        let ids: Vec<_> = self.of_user(user).map(|open| open.id).collect();
        for id in ids {
            if let Some(open) = self.table.record_mut(&id) {
                Arc::make_mut(open).approved = None;
            }
        }
    }

    /// Sets what the program of a login tells the user.
    pub(crate) fn explain(&mut self, id: ChallengeId, text: Arc<str>) {
        if let Some(open) = self.table.record_mut(&id) {
            Arc::make_mut(open).explanation = Some(text);
        }
    }

    /// Makes the node that waits for `request` look at it.
    pub(crate) fn wake(&mut self, request: RequestId, now: Timestamp) {
        self.turned.insert((now, request), ());
        if self.turned.len() > TURNS_KEPT
            && let Some(&oldest) = self.turned.get_min().map(|(turned, ())| turned)
        {
            self.turned.remove(&oldest);
        }
    }

    /// Removes a login, so that nobody answers it again.
    pub(crate) fn take(&mut self, id: ChallengeId) -> Option<Arc<OpenChallenge>> {
        self.table.remove(&id)
    }

    /// Returns all open challenges, by id.
    pub fn iter(&self) -> impl Iterator<Item = &OpenChallenge> {
        self.table.iter().map(Arc::as_ref)
    }

    pub(crate) fn from_records(records: Vec<OpenChallenge>) -> Self {
        let mut challenges = Self::default();
        for open in records {
            challenges.insert(open);
        }
        challenges
    }
}
