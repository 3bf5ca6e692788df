//! The status of a login over the API: from the log, from a token, or from the outcome of a request.

use watchword_base::clock;
use watchword_core::command::{Decision, OpenedChallenge};
use watchword_core::id::RequestId;
use watchword_core::limits::REPETITION_MS;
use watchword_core::login::attempt::{Acceptance, Asker, Attempt, Reason, Verdict};
use watchword_core::login::challenge::open_challenge::{ChallengeMethod, OpenChallenge};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use zeroize::Zeroizing;

use crate::api_login::ApiLogin;
use crate::api_login::login_handle::{DirectoryPrompt, LoginHandle};
use crate::out_of_band::PromptedLogin;
use crate::reply::challenge::{ChallengeToken, Expected, PromptKind, client_of};
use crate::{ApiSignIns, Credential, Error, Outcome, PasskeyQuestion};

/// The status of a login.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LoginStatus {
    /// The user may enter.
    Accepted {
        /// Why.
        by: Acceptance,
        /// Number of the attempt in the record.
        attempt: u64,
    },
    /// The user may not enter.
    Refused {
        /// Why; for the record, not for the user.
        reason: Reason,
        /// Number of the attempt in the record.
        attempt: u64,
    },
    /// The user must do something.
    Open(OpenLogin),
}

impl LoginStatus {
    /// The request that waits for an answer on the user's phone, if there is one.
    pub(super) fn awaited_request(&self) -> Option<RequestId> {
        match self {
            Self::Open(open) if !open.action.is_typed() => open.name.parse().ok(),
            Self::Open(_) | Self::Accepted { .. } | Self::Refused { .. } => None,
        }
    }
}

/// What the user of an open login sees.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenLogin {
    /// The name by which the program asks for the login again.
    pub name: String,
    /// What the user must do.
    pub action: UserAction,
    /// The question for the user, in the user's language; empty if there is nothing to type.
    pub prompt: String,
    /// The number that the program shows, and the user repeats in the app.
    pub number: Option<u8>,
    /// When it is too late.
    pub expires: Timestamp,
    /// What a page needs to ask for a passkey, if the user has one.
    pub passkeys: Option<PasskeyQuestion>,
    /// By what else the user can answer.
    pub ways: Vec<&'static str>,
}

/// What the user of an open login must do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UserAction {
    /// Approve the login in an app.
    App,
    /// Approve it in a call.
    Call,
    /// Answer a text.
    Reply,
    /// Type the passcode that was texted.
    Text,
    /// Type a token's passcode.
    Passcode,
    /// Type the present PIN, after a passkey that has not verified its user.
    PasskeyPin,
    /// Type a new PIN.
    NewPin,
    /// Answer a question.
    Question,
}

impl UserAction {
    /// Whether the user types the answer into the program.
    pub fn is_typed(self) -> bool {
        !matches!(self, Self::App | Self::Call | Self::Reply)
    }
}

impl ApiSignIns<'_> {
    /// The status of the sign-in that began with request `id`. Number matching continues under another id.
    pub(super) async fn find_login(
        &self,
        asker: Asker,
        id: RequestId,
    ) -> Result<Option<LoginStatus>, Error> {
        match self.find_request(asker, id).await? {
            status @ Some(LoginStatus::Refused { reason: Reason::Superseded, .. }) => {
                Ok(self.find_request(asker, self.id_after_number(id)?).await?.or(status))
            }
            status => Ok(status),
        }
    }

    /// The request as the state has it. Looks at a fresh state before it says that there is none.
    async fn find_request(
        &self,
        asker: Asker,
        id: RequestId,
    ) -> Result<Option<LoginStatus>, Error> {
        for is_fresh in [false, true] {
            if is_fresh {
                self.decider.catch_up().await?;
            }
            if let Some(open) = self.open_challenge_of(asker, id) {
                self.resume(&open).await?;
            }
            if let Some(decided) = self.decided_status(asker, id).await? {
                return Ok(Some(decided));
            }
            if let Some(open) = self.open_challenge_of(asker, id) {
                return self.open_status(&open).await.map(Some);
            }
        }
        Ok(None)
    }

    /// Whether `id` was decided so long ago that a copy must not get the decision. Without receipts,
    /// an idempotency key leads to the same id for ever, and would let its user in for ever.
    fn is_past_repetition(&self, id: RequestId) -> bool {
        let decided = self.decider.look(|state| Some(state.attempts().of_request(id)?.1.time));
        decided.is_some_and(|time| clock::now().ms_since(time) >= REPETITION_MS)
    }

    /// The status of a decided login. It goes on if only the PIN must be changed.
    async fn decided_status(
        &self,
        asker: Asker,
        id: RequestId,
    ) -> Result<Option<LoginStatus>, Error> {
        let known = self.decider.look(|state| {
            let (number, attempt) = state.attempts().of_request(id)?;
            let is_its = attempt.asker == asker;
            is_its.then(|| (decision_of(number, attempt), attempt.username.clone()))
        });
        let Some((decision, username)) = known else { return Ok(None) };
        let login = ApiLogin::known(asker, id, username);
        let nothing = Credential::Typed(Zeroizing::default());
        // Without its client, nobody needs to go on.
        let Some(request) = login.request(self.decider, nothing, None) else { return Ok(None) };
        match self.replies.outcome(&request, decision, None).await {
            Ok(Outcome::Accept { .. } | Outcome::Reject { .. }) | Err(Error::Superseded) => {
                Ok(Some(status_of(decision)))
            }
            Ok(challenge) => self.challenge_status(asker, &login.username, challenge).map(Some),
            Err(error) => Err(error),
        }
    }

    pub(super) fn open_challenge_of(&self, asker: Asker, id: RequestId) -> Option<OpenChallenge> {
        self.decider.look(|state| {
            let open = state.open_challenges().of_request(id)?;
            (open.unanswered.asker == asker).then(|| OpenChallenge::clone(open))
        })
    }

    /// What the user of a login sees that is in the log.
    async fn open_status(&self, open: &OpenChallenge) -> Result<LoginStatus, Error> {
        let (asker, username) = (open.unanswered.asker, &open.unanswered.username);
        let (action, number) = match open.asked {
            ChallengeMethod::App { number } => (UserAction::App, number),
            ChallengeMethod::Call { .. } => (UserAction::Call, None),
            ChallengeMethod::Reply { .. } => (UserAction::Reply, None),
            ChallengeMethod::Text { is_due: false, .. } => (UserAction::Text, None),
            ChallengeMethod::Text { is_due: true, .. } => {
                let login = ApiLogin::known(asker, open.unanswered.request, username.clone());
                let nothing = Credential::Typed(Zeroizing::default());
                let request = login.request(self.decider, nothing, None);
                let (Some(request), Some(user)) = (request, open.unanswered.user) else {
                    return Err(Error::ClientChanged);
                };
                let (first, challenge) = (open.first, open.unanswered.challenge);
                let prompted_login =
                    PromptedLogin { user, first, challenge, reply_attributes: None };
                let outcome = self
                    .prompts
                    .prompt_user(&request, prompted_login, OpenedChallenge::of(open))
                    .await?;
                return self.challenge_status(asker, username, outcome);
            }
        };
        let (expires, prompt) = (open.expires, String::new());
        let user = open.unanswered.user.filter(|_| !matches!(asker, Asker::Event(_)));
        let passkeys = match user {
            Some(user) => self.factors.passkey_question(asker, user, open.id)?,
            None => None,
        };
        let name = open.unanswered.request.to_string();
        let ways = user.map(|user| self.ways(asker, user)).unwrap_or_default();
        Ok(LoginStatus::Open(OpenLogin { name, action, prompt, number, expires, passkeys, ways }))
    }

    /// Translates the outcome of a request.
    pub(super) async fn status_after(
        &self,
        login: &ApiLogin,
        outcome: Result<Outcome, Error>,
    ) -> Result<LoginStatus, Error> {
        // The program shows a number in any case. So the login goes on at once, and the approval
        // alone decides it.
        let next =
            || Ok::<_, Error>(ApiLogin { id: self.id_after_number(login.id)?, ..login.clone() });
        let token = match &outcome {
            Ok(Outcome::Challenge { token, .. }) if self.is_number(login.asker, token) => token,
            // A copy of the request comes when the login has gone on.
            Err(Error::Superseded) => {
                let status = self.find_login(login.asker, next()?.id).await?;
                return status.ok_or(Error::Superseded);
            }
            _ => return self.status_of_outcome(login, outcome).await,
        };
        let next = next()?;
        let nothing = Credential::Typed(Zeroizing::default());
        let Some(request) = next.request(self.decider, nothing, Some(token)) else {
            return Err(Error::ClientChanged);
        };
        let outcome = self.authenticate_once(request).await;
        self.status_of_outcome(&next, outcome).await
    }

    /// The id under which a request goes on that has shown a number.
    pub(super) fn id_after_number(&self, request: RequestId) -> Result<RequestId, Error> {
        self.keys.short_digest("shown", &[&request.0]).map(RequestId).map_err(Error::Challenge)
    }

    async fn status_of_outcome(
        &self,
        login: &ApiLogin,
        outcome: Result<Outcome, Error>,
    ) -> Result<LoginStatus, Error> {
        match outcome {
            Ok(Outcome::Accept { by, attempt, .. }) => Ok(LoginStatus::Accepted { by, attempt }),
            // This node had not heard of the decision when the late copy came.
            Ok(Outcome::Reject { reason: reason @ Reason::RequestReplayed, attempt, .. })
                if !self.is_past_repetition(login.id) =>
            {
                let decided = self.decided_status(login.asker, login.id).await?;
                Ok(decided.unwrap_or(LoginStatus::Refused { reason, attempt }))
            }
            Ok(Outcome::Reject { reason, attempt, .. }) => {
                Ok(LoginStatus::Refused { reason, attempt })
            }
            Ok(challenge) => self.challenge_status(login.asker, &login.username, challenge),
            Err(Error::Unanswered) => match self.open_challenge_of(login.asker, login.id) {
                Some(open) => self.open_status(&open).await,
                // The user was quick.
                None => {
                    self.decided_status(login.asker, login.id).await?.ok_or(Error::StateChanging)
                }
            },
            Err(error) => Err(error),
        }
    }

    fn is_number(&self, asker: Asker, token: &[u8]) -> bool {
        let shown =
            |expected| matches!(expected, Expected::Factor { prompted: PromptKind::Number, .. });
        self.pending(asker, token).is_some_and(|login| shown(login.expected))
    }

    /// A login whose user must type something. `username` is the name that the program has sent.
    pub(super) fn challenge_status(
        &self,
        asker: Asker,
        username: &str,
        outcome: Outcome,
    ) -> Result<LoginStatus, Error> {
        let (token, prompt, expires) = match outcome {
            Outcome::Challenge { token, prompt, seconds } => {
                (token, prompt.trim().to_owned(), clock::now().plus_ms(seconds * 1000))
            }
            Outcome::DirectoryChallenge { token, reply_attributes } => {
                let seconds = self.decider.look(|state| state.settings().challenge_seconds());
                let asked = reply_attributes
                    .map(|reply_attributes| reply_attributes.message())
                    .unwrap_or_default();
                (token, asked, clock::now().plus_ms(seconds * 1000))
            }
            Outcome::Accept { .. } | Outcome::Reject { .. } => return Err(Error::UnexpectedResult),
        };
        let action = self.action_of(asker, &token);
        let ours = self.pending(asker, &token);
        let asked = ours.is_none().then(|| DirectoryPrompt { username: username.into(), expires });
        let name = LoginHandle::of_token(&token, asked);
        let passkeys = self.passkeys(asker, ours.as_ref())?;
        let ways = self.ways_of(asker, ours.as_ref());
        let number = None;
        Ok(LoginStatus::Open(OpenLogin { name, action, prompt, number, expires, passkeys, ways }))
    }

    fn action_of(&self, asker: Asker, token: &[u8]) -> UserAction {
        match self.pending(asker, token).map(|login| login.expected) {
            Some(Expected::Factor { prompted: PromptKind::Text, .. }) => UserAction::Text,
            Some(Expected::Factor { prompted: PromptKind::Number, .. }) => UserAction::App,
            Some(Expected::Pin(_)) => UserAction::NewPin,
            Some(Expected::PasskeyPin { .. }) => UserAction::PasskeyPin,
            Some(Expected::Answer(_)) | None => UserAction::Question,
            Some(Expected::Factor {
                prompted: PromptKind::Passcode | PromptKind::NextPasscode,
                ..
            }) => UserAction::Passcode,
        }
    }

    /// The status of a login whose user must type something. Its answer is a request of its own.
    pub(super) fn token_status(
        &self,
        asker: Asker,
        name: &str,
        token: &[u8],
        asked: Option<DirectoryPrompt>,
    ) -> Result<Option<LoginStatus>, Error> {
        let ours = self.pending(asker, token);
        let expires = match (&ours, asked) {
            (Some(login), _) => {
                // Only the side that has asked knows the login, and can end it.
                let is_open = |state: &State| {
                    login.cluster == state.decider_id()
                        && !state.answered_challenges().contains(login.challenge)
                };
                self.decider.look(is_open).then_some(login.challenge.expires)
            }
            // Only the directory knows whether it has got an answer.
            (None, Some(asked)) => {
                let token = ChallengeToken::open(self.keys, client_of(asker), token);
                token.map(|_| asked.expires)
            }
            (None, None) => None,
        };
        let Some(expires) = expires.filter(|expires| *expires > clock::now()) else {
            return Ok(None);
        };
        let passkeys = self.passkeys(asker, ours.as_ref())?;
        let (name, action) = (name.to_owned(), self.action_of(asker, token));
        let (prompt, number) = (String::new(), None);
        let ways = self.ways_of(asker, ours.as_ref());
        Ok(Some(LoginStatus::Open(OpenLogin {
            name,
            action,
            prompt,
            number,
            expires,
            passkeys,
            ways,
        })))
    }
}

/// An earlier decision. A program needs no attributes of a directory, which are held only for a
/// short time.
pub(super) fn decision_of(number: u64, attempt: &Attempt) -> Decision {
    Decision { has_reply: false, ..Decision::again(number, attempt) }
}

pub(super) fn status_of(decision: Decision) -> LoginStatus {
    let attempt = decision.attempt;
    match decision.verdict {
        Verdict::Accepted(by) => LoginStatus::Accepted { by, attempt },
        Verdict::Refused(reason) => LoginStatus::Refused { reason, attempt },
    }
}
