//! Sign-ins that end without a decision: a prompt that nobody answers, or an outage.
//!
//! The node keeps a note in memory. If the sign-in log gets a result from the same user, application
//! and address in time, the sign-in has continued, here or at another node, and the note is dropped.
//! Otherwise the node adds it to the log, as soon as there is a quorum.
//!
//! Anyone can type a name during an outage. So each user has a few places of their own for each
//! reason, and all unknown names share a small pool: a flood of names displaces no user's notes.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio_util::sync::CancellationToken;
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here};
use watchword_core::command::{Finding, IncompleteLogin, RecordIncomplete};
use watchword_core::id::UserId;
use watchword_core::login::attempt::{Asker, Attempt, Attempts, Reason, Verdict};
use watchword_core::time::Timestamp;

use crate::{Error, Observations, Outcome, Request};

/// Pause between two checks of the notes.
const INTERVAL: Duration = Duration::from_secs(5);
/// How long a client has to fail over to another node, or an answer to reach the log.
const GRACE_MS: u64 = 20_000;
/// Notes of one user with the same reason.
const USER_NOTES_MAX: usize = 4;
/// With notes of so many users, each further one gets a single place for each reason.
const USERS_AT_FULL_QUOTA_MAX: usize = 16_384;
/// Notes of all unknown names with the same reason.
const UNKNOWN_NOTES_MAX: usize = 32;
/// Sign-ins in one entry. An entry has room for a hundred.
const ENTRY_LOGINS_MAX: usize = 64;

/// The notes of one node.
#[derive(Default)]
pub(crate) struct IncompleteLogins(Mutex<Notes>);

#[derive(Default)]
struct Notes {
    by_user: HashMap<Option<UserId>, Vec<Note>>,
    /// The first attempt that was not compared with all notes. `None`: there are no notes.
    unread_from: Option<u64>,
}

struct Note {
    login: IncompleteLogin,
    /// The number of the first attempt that can be its result.
    from: u64,
    /// A result after this time belongs to another sign-in.
    deadline: Timestamp,
}

/// The state of things when a request arrived.
#[derive(Clone, Copy)]
pub(crate) struct Arrival {
    time: Timestamp,
    next_attempt: u64,
}

impl Observations {
    /// Call it before a request is examined.
    pub(crate) fn arrival(&self) -> Arrival {
        let next_attempt = self.decider.look(|state| state.attempts().next());
        Arrival { time: clock::now(), next_attempt }
    }

    /// Keeps a note if `result` leaves the sign-in without a record.
    pub(crate) fn note_if_incomplete(
        &self,
        request: &Request,
        arrival: Arrival,
        result: &Result<Outcome, Error>,
    ) {
        let prompt =
            || Duration::from_secs(self.decider.look(|it| it.settings().challenge_seconds()));
        let (reason, wait) = match result {
            Ok(Outcome::Accept { .. } | Outcome::Reject { .. }) => return,
            Ok(Outcome::Challenge { seconds, .. }) => {
                (Reason::PromptUnanswered, Duration::from_secs(*seconds))
            }
            Ok(Outcome::DirectoryChallenge { .. }) => (Reason::PromptUnanswered, prompt()),
            Err(error) => match outage_of(error) {
                Some(reason @ Reason::DirectoryUnavailable) => (reason, request.timeout),
                // The client may fail over to a node that prompts the user.
                Some(reason) => (reason, request.timeout.max(prompt())),
                None => return,
            },
        };
        let Asker::Client(client) = request.asker else { return };
        // The log ends a push, an SMS or a call by itself. A fork's attempts have other numbers.
        let needs_note =
            self.decider.look(|state| state.open_challenges().of_request(request.id).is_none());
        if !needs_note || self.decider.is_fork() {
            return;
        }
        let claim = request.conclusion(
            &self.decider,
            request.named_user(&self.decider),
            None,
            Finding::Failed(reason),
            None,
        );
        let login = IncompleteLogin {
            request: claim.request,
            time: arrival.time,
            client,
            username: claim.username,
            user: claim.user,
            remote: claim.remote,
            browser: claim.browser,
            node: claim.node,
            gateway: claim.gateway,
            is_emergency: claim.is_emergency,
            reason,
        };
        let deadline = clock::now().plus_ms(wait.as_secs() * 1000 + GRACE_MS);
        self.incomplete.notes().add(Note { login, from: arrival.next_attempt, deadline });
    }

    /// Adds this node's incomplete sign-ins to the sign-in log, until `stop`.
    #[compiled_here]
    pub async fn record_incomplete(self: Arc<Self>, stop: CancellationToken) {
        let recording = async {
            loop {
                tokio::time::sleep(INTERVAL).await;
                if let Err(error) = self.record_due().await {
                    tracing::debug!(
                        error = chain(&error),
                        "cannot record incomplete sign-ins; will retry"
                    );
                    // A deputy may have decided them, and needs a moment to report that.
                    while self.decider.catch_up().await.is_err() {
                        tokio::time::sleep(INTERVAL).await;
                    }
                    tokio::time::sleep(Duration::from_millis(GRACE_MS)).await;
                }
            }
        };
        stop.run_until_cancelled(recording).await;
    }

    async fn record_due(&self) -> Result<(), Error> {
        let now = clock::now();
        if self.due(now).is_empty() {
            return Ok(());
        }
        // Another node may have decided them, or recorded them.
        self.decider.catch_up().await?;
        for logins in self.due(now).chunks(ENTRY_LOGINS_MAX) {
            self.decider.propose(RecordIncomplete(logins.to_vec()).into()).await?;
        }
        self.incomplete.notes().retain(|note| note.deadline > now);
        Ok(())
    }

    /// The sign-ins that have no result, and can no longer get one at `now`.
    fn due(&self, now: Timestamp) -> Vec<IncompleteLogin> {
        if self.incomplete.notes().by_user.is_empty() {
            return Vec::new();
        }
        let state = self.decider.state();
        let mut notes = self.incomplete.notes();
        notes.drop_continued(state.attempts());
        let due = notes.by_user.values().flatten().filter(|note| note.deadline <= now);
        let mut due: Vec<_> = due.map(|note| note.login.clone()).collect();
        due.sort_by_key(|login| (login.time, login.request));
        due
    }
}

impl IncompleteLogins {
    fn notes(&self) -> MutexGuard<'_, Notes> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Notes {
    fn add(&mut self, note: Note) {
        let places = match note.login.user {
            None => UNKNOWN_NOTES_MAX,
            Some(_) if self.by_user.len() < USERS_AT_FULL_QUOTA_MAX => USER_NOTES_MAX,
            Some(_) => 1,
        };
        let notes = self.by_user.entry(note.login.user).or_default();
        let alike = || notes.iter().filter(|other| other.login.reason == note.login.reason);
        let is_retry = alike().any(|other| other.is_retried_by(&note.login));
        if !is_retry && alike().count() < places {
            self.unread_from = Some(self.unread_from.map_or(note.from, |it| it.min(note.from)));
            notes.push(note);
        }
    }

    /// Drops the notes of the sign-ins that have a result among `attempts`.
    fn drop_continued(&mut self, attempts: &Attempts) {
        let Some(unread_from) = self.unread_from else { return };
        // The node was away for long, and cannot tell any more. No record is better than a wrong one.
        if unread_from < attempts.first() {
            self.retain(|note| note.from >= attempts.first());
        }
        for (number, attempt) in attempts.iter_from(unread_from) {
            // The name of a newcomer was unknown when the note was made.
            for user in [attempt.user, None] {
                if let Some(notes) = self.by_user.get_mut(&user) {
                    notes.retain(|note| !note.has_result(number, attempt));
                }
            }
        }
        self.unread_from = Some(attempts.next());
        self.retain(|_| true);
    }

    fn retain(&mut self, keeps: impl Fn(&Note) -> bool) {
        self.by_user.retain(|_, notes| {
            notes.retain(&keeps);
            !notes.is_empty()
        });
        if self.by_user.is_empty() {
            *self = Self::default();
        }
    }
}

impl Note {
    fn is_retried_by(&self, later: &IncompleteLogin) -> bool {
        let login = &self.login;
        later.time <= self.deadline
            && (later.client, &later.remote) == (login.client, &login.remote)
            && (login.user.is_some() || later.username == login.username)
    }

    fn has_result(&self, number: u64, attempt: &Attempt) -> bool {
        let login = &self.login;
        // Another node's record of the same sign-in may be a little older than this note.
        let earliest = login.time.0.saturating_sub(self.deadline.ms_since(login.time));
        number >= self.from
            && (earliest..=self.deadline.0).contains(&attempt.decided().0)
            && attempt.asker == Asker::Client(login.client)
            // An answer over the REST API names no address.
            && (attempt.remote == login.remote || attempt.remote.is_empty())
            && (login.user.is_some() || attempt.username == login.username)
            && (login.reason != Reason::PromptUnanswered || follows_prompt(attempt, login.time))
    }
}

/// Whether `attempt` can be the end of a prompt at `prompted`. An unanswered prompt shows that somebody
/// knows the password, so a result that anyone can cause must not take its place.
fn follows_prompt(attempt: &Attempt, prompted: Timestamp) -> bool {
    use Reason::*;
    let Verdict::Refused(reason) = attempt.verdict else { return true };
    match reason {
        DirectoryUnavailable | ClusterUnavailable | NodeFailed => attempt.decided() >= prompted,
        PasscodeWrong
        | PasscodeUsed
        | PasscodeOutsideWindow
        | PasscodeMissing
        | CounterFell
        | PasskeySynced
        | PinWrong
        | PinExpired
        | AnswerWrong
        | DeviceRevoked
        | NotItsTurn
        | ChallengeExpired
        | ChallengeAnswered
        | PromptUnanswered
        | PasswordExpired
        | PasswordMustChange
        | NotInGroup
        | NetworkDenied
        | AccountEnded
        | AwaitingSync
        | Declined
        | FraudReported
        | NumberWrong
        | Unanswered
        | TextLost
        | PhoneWrongKeys
        | Abandoned
        | Superseded
        | Cancelled => true,
        other => other.is_unreached(),
    }
}

/// The outage that `error` stands for. `None`: the sign-in continues, or the client is at fault.
fn outage_of(error: &Error) -> Option<Reason> {
    match error {
        Error::Directory(_) => Some(Reason::DirectoryUnavailable),
        Error::Propose(_) | Error::Read(_) | Error::NodeUnfit(_) => {
            Some(Reason::ClusterUnavailable)
        }
        Error::Timeout
        | Error::Overloaded
        | Error::StateChanging
        | Error::Key { .. }
        | Error::Password
        | Error::ReplyLost
        | Error::Reply(_)
        | Error::Challenge(_)
        | Error::Web(_)
        | Error::UnexpectedResult => Some(Reason::NodeFailed),
        Error::Unanswered
        | Error::PasswordNeeded
        | Error::Superseded
        | Error::RateLimited
        | Error::Busy
        | Error::ClientChanged => None,
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::id::{ClientId, RequestId};

    use super::*;

    fn note(user: Option<u8>, number: u16, reason: Reason) -> Note {
        let login = IncompleteLogin {
            request: RequestId([0; 16]),
            time: Timestamp(0),
            client: ClientId([1; 16]),
            username: format!("name-{number}").into(),
            user: user.map(|user| UserId([user; 16])),
            remote: format!("remote-{number}").into(),
            gateway: None,
            is_emergency: false,
            browser: Default::default(),
            node: None,
            reason,
        };
        Note { login, from: 0, deadline: Timestamp(GRACE_MS) }
    }

    #[test]
    fn a_flood_of_names_and_addresses_displaces_no_other_note() {
        let mut notes = Notes::default();
        for number in 0..10_000 {
            notes.add(note(None, number, Reason::DirectoryUnavailable));
            notes.add(note(Some(1), number, Reason::DirectoryUnavailable));
        }
        notes.add(note(Some(1), 0, Reason::PromptUnanswered));
        notes.add(note(Some(2), 0, Reason::DirectoryUnavailable));
        notes.add(note(Some(2), 0, Reason::DirectoryUnavailable));
        let count = |user: Option<u8>| notes.by_user[&user.map(|user| UserId([user; 16]))].len();
        assert_eq!([None, Some(1), Some(2)].map(count), [UNKNOWN_NOTES_MAX, USER_NOTES_MAX + 1, 1]);
    }
}
