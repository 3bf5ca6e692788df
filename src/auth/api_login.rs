//! Logins that programs ask for over the API.
//!
//! A program need not wait for its user. While the user is asked in an app or on the telephone, the
//! login is in the log. So any node can tell the program what the user sees now, take an answer, and
//! tell the result, whichever node the program has asked first.
//!
//! A program can also have its user confirm an event, such as a payment. That lets nobody in. It is
//! approved in the app only, which shows what the program says about it.

use std::time::Duration;

use data_encoding::BASE64;
use smol_str::SmolStr;
use watchword_base::clock;
use watchword_core::command::{Decision, Finding, Opened, Report};
use watchword_core::factor::Factor;
use watchword_core::id::{RequestId, UserId};
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::open_challenge::{Asked, OpenChallenge};
use watchword_core::login::policy;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::device::Device;
use watchword_core::{Applied, Command};
use zeroize::Zeroizing;

use super::factor::passcode::{Pending, Prompted, Sought, Token};
use super::login_handle::{AskedBy, LoginName};
use super::out_of_band::Told;
use super::{
    Credential, Error, Logins, Outcome, PasskeyAnswer, PasskeyQuestion, Request, client_of,
    concluding,
};
use crate::Requester;

/// A login that a program asks for, or an event.
#[derive(Clone)]
pub struct ProgramLogin {
    /// The client that the program is. It says whether somebody may be let in.
    pub asker: Asker,
    /// Identifies the login. A copy of the request has the same, and is the same login.
    pub id: RequestId,
    /// The user's name, as it was typed.
    pub username: SmolStr,
    /// The address from which the user comes, if the program knows it.
    pub remote: SmolStr,
    /// What the app tells the user besides. May be empty.
    pub text: SmolStr,
}

impl ProgramLogin {
    /// A login that this node knows already.
    fn known(asker: Asker, id: RequestId, username: SmolStr) -> Self {
        Self { asker, id, username, remote: SmolStr::default(), text: SmolStr::default() }
    }
}

/// What a user has typed into a program.
#[derive(Default)]
pub struct Typed {
    /// The password. `None`: the program has checked it, or does not need one.
    pub password: Option<Zeroizing<String>>,
    /// The passcode, or a word for how the user wants to be asked.
    pub passcode: Option<Zeroizing<String>>,
}

/// What a user of an open login answers.
pub enum Reply {
    /// A text: the passcode, the new PIN, or a word for how the user wants to be asked.
    Typed(Zeroizing<String>),
    /// A signature of a passkey.
    Passkey(Box<PasskeyAnswer>),
}

/// How a login stands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Standing {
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

/// What the user of an open login sees.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenLogin {
    /// The name by which the program asks for the login again.
    pub name: String,
    /// What the user must do.
    pub asks: Asks,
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
pub enum Asks {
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
    /// Type a new PIN.
    NewPin,
    /// Answer a question.
    Question,
}

impl Asks {
    /// Whether the user types the answer into the program.
    pub fn is_typed(self) -> bool {
        !matches!(self, Self::App | Self::Call | Self::Reply)
    }
}

impl Logins {
    /// Begins a login. A copy of the request gets the same answer, at any node.
    ///
    /// # Errors
    /// When nothing could be decided. That is no refusal: the program should ask another node.
    pub async fn begin(&self, login: &ProgramLogin, typed: Typed) -> Result<Standing, Error> {
        let rate = |state: &State| {
            let client = login.asker.client()?;
            Some((client, state.client(client)?.pace.rate_per_second?))
        };
        if let Some((client, rate)) = self.cluster.look(rate) {
            self.bounds.ask(client, rate)?;
        }
        let Some(request) = self.of_program(login, credential(typed), None) else {
            return Err(Error::ClientChanged);
        };
        let outcome = self.authenticate(request).await;
        self.stands(login, outcome).await
    }

    /// Takes what the user has typed. `login.id` identifies the answer. `None`: there is no such
    /// login.
    ///
    /// # Errors
    /// As [`Logins::begin`].
    pub async fn answer_program(
        &self,
        login: &ProgramLogin,
        name: &str,
        answer: Reply,
    ) -> Result<Option<Standing>, Error> {
        let is_empty = matches!(&answer, Reply::Typed(text) if text.trim().is_empty());
        let name = match LoginName::parse(name) {
            // The user is asked elsewhere, but types something instead. Or the way has changed.
            Some(LoginName::Request(id)) => match self.look_for(login.asker, id).await? {
                Some(Standing::Open(open)) if open.asks.is_typed() => LoginName::parse(&open.name),
                standing @ Some(Standing::Open(_)) if !is_empty => {
                    match self
                        .open_of(login.asker, id)
                        .map(|open| self.way_out(&open))
                        .transpose()?
                    {
                        Some(Some(token)) => Some(LoginName::Token { token, asked: None }),
                        _ => return Ok(standing),
                    }
                }
                other => return Ok(other),
            },
            name => name,
        };
        let Some(LoginName::Token { token, asked }) = name else { return Ok(None) };
        let Some(login) = self.owner_of(login, &token, asked) else { return Ok(None) };
        let credential = match answer {
            Reply::Typed(text) => Credential::Typed(Zeroizing::new(text.as_bytes().to_vec())),
            Reply::Passkey(signature) => Credential::Passkey(signature),
        };
        let Some(request) = self.of_program(&login, credential, Some(&token)) else {
            return Ok(None);
        };
        let outcome = self.authenticate(request).await;
        self.stands(&login, outcome).await.map(Some)
    }

    /// How a login of this program stands. If it is open, waits for a change for at most `timeout`.
    /// `None`: there is no such login.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn standing(
        &self,
        asker: Asker,
        name: &str,
        timeout: Duration,
    ) -> Result<Option<Standing>, Error> {
        let until = tokio::time::Instant::now() + timeout;
        let id = match LoginName::parse(name) {
            Some(LoginName::Request(id)) => id,
            Some(LoginName::Token { token, asked }) => {
                return self.typed_standing(asker, name, &token, asked);
            }
            None => return Ok(None),
        };
        loop {
            let standing = self.look_for(asker, id).await?;
            let waits = matches!(&standing, Some(Standing::Open(open)) if !open.asks.is_typed());
            if !waits {
                return Ok(standing);
            }
            let ended = tokio::time::timeout_at(until, self.waiting.end(&self.cluster, id)).await;
            let Ok(ended) = ended else { return Ok(standing) };
            // The state says how.
            let _ended = ended?;
        }
    }

    /// Ends an open login, because the program does not need it any more. `None`: there is no such
    /// login.
    ///
    /// # Errors
    /// When it cannot be recorded.
    pub async fn cancel(&self, asker: Asker, name: &str) -> Result<Option<Standing>, Error> {
        let id = match LoginName::parse(name) {
            Some(LoginName::Request(id)) => id,
            Some(LoginName::Token { token, .. }) => {
                return self.cancel_typed(asker, name, &token).await;
            }
            None => return Ok(None),
        };
        self.cluster.catch_up().await?;
        if let Some(open) = self.open_of(asker, id) {
            let cancel = Command::AnswerChallenge { challenge: open.id, answer: Report::Cancelled };
            // If somebody has answered meanwhile, the answer counts.
            let _decided: Applied = self.propose(cancel).await?;
        }
        self.look_for(asker, id).await
    }

    /// Ends a login whose user should type something: its question takes no answer any more.
    async fn cancel_typed(
        &self,
        asker: Asker,
        name: &str,
        token: &[u8],
    ) -> Result<Option<Standing>, Error> {
        let Some(login) = self.pending(asker, token) else { return Ok(None) };
        // Whoever cancels it again, at any node, gets the same answer.
        let id = self.keys.short_digest("cancelled", &[&login.challenge.id.0]).map(RequestId);
        let id = id.map_err(Error::Challenge)?;
        self.cluster.catch_up().await?;
        let decided = self.cluster.look(|state| {
            let (number, attempt) = state.attempts().of_request(id)?;
            Some(Decision::again(number, attempt))
        });
        if let Some(decision) = decided {
            return Ok(Some(standing_of(decision)));
        }
        if self.typed_standing(asker, name, token, None)?.is_none() {
            return Ok(None);
        }
        let username =
            self.cluster.look(|state| state.user(login.user).map(|user| user.name.text()));
        let Some(username) = username else { return Ok(None) };
        let program = ProgramLogin::known(asker, id, username);
        let Some(request) = self.of_program(&program, Credential::Nothing, None) else {
            return Ok(None);
        };
        let (user, challenge) = (Some(login.user), Some(login.challenge));
        let finding = Finding::Failed(Reason::Cancelled);
        let cancel = Command::Conclude(concluding(&request, user, challenge, finding, None));
        match self.propose(cancel).await? {
            Applied::Concluded(decision) => Ok(Some(standing_of(decision))),
            // The client or the user was changed at this moment.
            _ => Err(Error::Unsettled),
        }
    }

    /// The user whose login goes on by this name. `None`: the name does not say it.
    pub fn user_of(&self, asker: Asker, name: &str) -> Option<UserId> {
        match LoginName::parse(name)? {
            LoginName::Token { token, .. } => self.pending(asker, &token).map(|login| login.user),
            LoginName::Request(_) => None,
        }
    }

    /// The login as the state has it. Looks at a fresh state before it says that there is none.
    async fn look_for(&self, asker: Asker, id: RequestId) -> Result<Option<Standing>, Error> {
        for is_fresh in [false, true] {
            if is_fresh {
                self.cluster.catch_up().await?;
            }
            if let Some(decided) = self.conclusion(asker, id).await? {
                return Ok(Some(decided));
            }
            if let Some(open) = self.open_of(asker, id) {
                return self.of_open(&open).await.map(Some);
            }
        }
        Ok(None)
    }

    /// How a login stands that was decided. It goes on if only the PIN must be changed.
    async fn conclusion(&self, asker: Asker, id: RequestId) -> Result<Option<Standing>, Error> {
        let known = self.cluster.look(|state| {
            let (number, attempt) = state.attempts().of_request(id)?;
            let is_its = attempt.asker == asker;
            is_its.then(|| (Decision::again(number, attempt), attempt.username.clone()))
        });
        let Some((decision, username)) = known else { return Ok(None) };
        let login = ProgramLogin::known(asker, id, username);
        let nothing = Credential::Typed(Zeroizing::default());
        // Without its client, nobody needs to go on.
        let Some(request) = self.of_program(&login, nothing, None) else { return Ok(None) };
        match self.outcome(&request, decision, None).await {
            Ok(Outcome::Accept { .. } | Outcome::Reject { .. }) | Err(Error::Superseded) => {
                Ok(Some(standing_of(decision)))
            }
            Ok(asks) => self.typed(asker, &login.username, asks).map(Some),
            Err(error) => Err(error),
        }
    }

    fn open_of(&self, asker: Asker, id: RequestId) -> Option<OpenChallenge> {
        self.cluster.look(|state| {
            let open = state.open_challenges().of_request(id)?;
            (open.unanswered.asker == asker).then(|| OpenChallenge::clone(open))
        })
    }

    /// What the user of a login sees that is in the log.
    async fn of_open(&self, open: &OpenChallenge) -> Result<Standing, Error> {
        let (asker, username) = (open.unanswered.asker, &open.unanswered.username);
        let (asks, number) = match open.asked {
            Asked::App { number } => (Asks::App, number),
            Asked::Call { .. } => (Asks::Call, None),
            Asked::Reply { .. } => (Asks::Reply, None),
            Asked::Text { is_due: false, .. } => (Asks::Text, None),
            Asked::Text { is_due: true, .. } => {
                let login = ProgramLogin::known(asker, open.unanswered.request, username.clone());
                let nothing = Credential::Typed(Zeroizing::default());
                let request = self.of_program(&login, nothing, None);
                let (Some(request), Some(user)) = (request, open.unanswered.user) else {
                    return Err(Error::ClientChanged);
                };
                let (first, challenge) = (open.first, open.unanswered.challenge);
                let told = Told { user, first, challenge, said: None };
                let outcome = self.tell(&request, told, Opened::of(open)).await?;
                return self.typed(asker, username, outcome);
            }
        };
        let (expires, prompt) = (open.expires, String::new());
        let user = open.unanswered.user.filter(|_| !matches!(asker, Asker::Event(_)));
        let passkeys = match user {
            Some(user) => self.passkey_question(asker, user, open.id)?,
            None => None,
        };
        let name = open.unanswered.request.to_string();
        let ways = user.map(|user| self.ways(asker, user)).unwrap_or_default();
        Ok(Standing::Open(OpenLogin { name, asks, prompt, number, expires, passkeys, ways }))
    }

    /// The ways in which `user` can answer, as far as the client takes them and a provider reaches the
    /// user.
    fn ways(&self, asker: Asker, user: UserId) -> Vec<&'static str> {
        let way = |device: &Device| match device.factor() {
            Factor::Totp | Factor::Hotp => "passcode",
            Factor::App => "app",
            Factor::Text => "text",
            Factor::Call => "call",
            Factor::Recovery => "codes",
            Factor::Questions => "questions",
            Factor::Passkey => "passkey",
        };
        self.cluster.look(|state| {
            let Some(client) = asker.client().and_then(|id| state.client(id)) else {
                return Vec::new();
            };
            let Some(record) = state.user(user) else { return Vec::new() };
            let policy = client.policy_for(asker);
            let reaches = |device: &Device| {
                let phone = device.phone();
                phone.is_none_or(|phone| !state.carriers(phone.contact.into()).is_empty())
            };
            let devices = state.devices_for(asker, record);
            let devices = devices.chain(state.app_tokens_for(asker, record));
            let devices = devices.map(|(_, device)| device);
            let usable = devices.filter(|one| policy.allows(record, one) && reaches(one));
            let mut ways: Vec<_> = usable.map(|device| way(device)).collect();
            if policy::is_invited(state, asker, user, clock::now()) {
                ways.push("invitation");
            }
            ways.sort_unstable();
            ways.dedup();
            ways
        })
    }

    /// A token that takes what the user types instead of answering elsewhere. Nobody answers an event so.
    fn way_out(&self, open: &OpenChallenge) -> Result<Option<Vec<u8>>, Error> {
        let is_event = matches!(open.unanswered.asker, Asker::Event(_));
        let Some(user) = open.unanswered.user.filter(|_| !is_event) else { return Ok(None) };
        let cluster = self.cluster.look(|state| state.nodes().cluster());
        let challenge = ChallengeRef { id: open.id, expires: open.expires };
        let sought = Sought::Factor { first: open.first, prompted: Prompted::Passcode };
        let token = Token::Pending(Pending::new(cluster, user, challenge, sought));
        let token = token.seal(&self.keys, client_of(open.unanswered.asker));
        token.map(Some).map_err(Error::Challenge)
    }

    /// Translates the outcome of a request.
    async fn stands(
        &self,
        login: &ProgramLogin,
        outcome: Result<Outcome, Error>,
    ) -> Result<Standing, Error> {
        // The program shows a number in any case. So the login goes on at once, and the approval
        // alone decides it.
        let next = || {
            let id = self.keys.short_digest("shown", &[&login.id.0]).map_err(Error::Challenge)?;
            Ok::<_, Error>(ProgramLogin { id: RequestId(id), ..login.clone() })
        };
        let token = match &outcome {
            Ok(Outcome::Challenge { token, .. }) if self.is_number(login.asker, token) => token,
            // A copy of the request comes when the login has gone on.
            Err(Error::Superseded) => {
                let standing = self.look_for(login.asker, next()?.id).await?;
                return standing.ok_or(Error::Superseded);
            }
            _ => return self.translated(login, outcome).await,
        };
        let next = next()?;
        let nothing = Credential::Typed(Zeroizing::default());
        let Some(request) = self.of_program(&next, nothing, Some(token)) else {
            return Err(Error::ClientChanged);
        };
        let outcome = self.authenticate(request).await;
        self.translated(&next, outcome).await
    }

    async fn translated(
        &self,
        login: &ProgramLogin,
        outcome: Result<Outcome, Error>,
    ) -> Result<Standing, Error> {
        match outcome {
            Ok(Outcome::Accept { by, attempt, .. }) => Ok(Standing::Accepted { by, attempt }),
            Ok(Outcome::Reject { reason, attempt, .. }) => {
                Ok(Standing::Refused { reason, attempt })
            }
            Ok(asks) => self.typed(login.asker, &login.username, asks),
            Err(Error::Unanswered) => match self.open_of(login.asker, login.id) {
                Some(open) => self.of_open(&open).await,
                // The user was quick.
                None => self.conclusion(login.asker, login.id).await?.ok_or(Error::Unsettled),
            },
            Err(error) => Err(error),
        }
    }

    fn pending(&self, asker: Asker, token: &[u8]) -> Option<Pending> {
        match Token::open(&self.keys, client_of(asker), token)? {
            Token::Pending(login) | Token::Presented { login, .. } => Some(login),
            Token::Asked(_) => None,
        }
    }

    fn is_number(&self, asker: Asker, token: &[u8]) -> bool {
        let shown = |sought| matches!(sought, Sought::Factor { prompted: Prompted::Number, .. });
        self.pending(asker, token).is_some_and(|login| shown(login.sought))
    }

    /// A login whose user must type something. `username` is the name that the program has sent.
    fn typed(&self, asker: Asker, username: &str, outcome: Outcome) -> Result<Standing, Error> {
        let (token, prompt, expires) = match outcome {
            Outcome::Challenge { token, prompt, seconds } => {
                (token, prompt.trim().to_owned(), clock::now().plus_ms(seconds * 1000))
            }
            Outcome::Asks { token, said } => {
                let seconds = self.cluster.look(|state| state.settings().challenge_seconds());
                let asked = said.map(|said| said.message()).unwrap_or_default();
                (token, asked, clock::now().plus_ms(seconds * 1000))
            }
            Outcome::Accept { .. } | Outcome::Reject { .. } => return Err(Error::UnexpectedResult),
        };
        let asks = self.asks(asker, &token);
        let ours = self.pending(asker, &token);
        let asked = ours.is_none().then(|| AskedBy { username: username.into(), expires });
        let name = LoginName::of_token(&token, asked);
        let passkeys = self.passkeys(asker, ours.as_ref())?;
        let ways = self.ways_of(asker, ours.as_ref());
        let number = None;
        Ok(Standing::Open(OpenLogin { name, asks, prompt, number, expires, passkeys, ways }))
    }

    /// What a page needs to ask for a passkey, if that answers the login.
    fn passkeys(
        &self,
        asker: Asker,
        login: Option<&Pending>,
    ) -> Result<Option<PasskeyQuestion>, Error> {
        match login.filter(|login| matches!(login.sought, Sought::Factor { .. })) {
            Some(login) => self.passkey_question(asker, login.user, login.challenge.id),
            None => Ok(None),
        }
    }

    /// The ways in which the user of a login can answer that asks for a second factor.
    fn ways_of(&self, asker: Asker, login: Option<&Pending>) -> Vec<&'static str> {
        let login = login.filter(|login| matches!(login.sought, Sought::Factor { .. }));
        login.map(|login| self.ways(asker, login.user)).unwrap_or_default()
    }

    fn asks(&self, asker: Asker, token: &[u8]) -> Asks {
        match self.pending(asker, token).map(|login| login.sought) {
            Some(Sought::Factor { prompted: Prompted::Text, .. }) => Asks::Text,
            Some(Sought::Factor { prompted: Prompted::Number, .. }) => Asks::App,
            Some(Sought::Pin(_)) => Asks::NewPin,
            Some(Sought::Answer(_)) | None => Asks::Question,
            Some(Sought::Factor { prompted: Prompted::Passcode, .. }) => Asks::Passcode,
        }
    }

    /// How a login stands whose user must type something. Its answer is a request of its own.
    fn typed_standing(
        &self,
        asker: Asker,
        name: &str,
        token: &[u8],
        asked: Option<AskedBy>,
    ) -> Result<Option<Standing>, Error> {
        let ours = self.pending(asker, token);
        let expires = match (&ours, asked) {
            (Some(login), _) => {
                let is_answered =
                    |state: &State| state.answered_challenges().contains(login.challenge);
                Some(login.challenge.expires).filter(|_| !self.cluster.look(is_answered))
            }
            // Only the directory knows whether it has got an answer.
            (None, Some(asked)) => {
                let token = Token::open(&self.keys, client_of(asker), token);
                token.map(|_| asked.expires)
            }
            (None, None) => None,
        };
        let Some(expires) = expires.filter(|expires| *expires > clock::now()) else {
            return Ok(None);
        };
        let passkeys = self.passkeys(asker, ours.as_ref())?;
        let (name, asks) = (name.to_owned(), self.asks(asker, token));
        let (prompt, number) = (String::new(), None);
        let ways = self.ways_of(asker, ours.as_ref());
        Ok(Some(Standing::Open(OpenLogin { name, asks, prompt, number, expires, passkeys, ways })))
    }

    /// The login that a token belongs to, under the name of its user. `None`: the token is none of
    /// this client's, or the user was deleted.
    fn owner_of(
        &self,
        login: &ProgramLogin,
        token: &[u8],
        asked: Option<AskedBy>,
    ) -> Option<ProgramLogin> {
        let username = match Token::open(&self.keys, client_of(login.asker), token)? {
            Token::Pending(pending) | Token::Presented { login: pending, .. } => {
                self.cluster.look(|state| state.user(pending.user).map(|user| user.name.text()))?
            }
            // It knows the user by the name with which the login began.
            Token::Asked(_) => asked?.username,
        };
        Some(ProgramLogin { username, ..login.clone() })
    }

    /// The request of a program. `None`: its client was removed.
    fn of_program(
        &self,
        login: &ProgramLogin,
        credential: Credential,
        challenge: Option<&[u8]>,
    ) -> Option<Request> {
        let requester = self.cluster.look(|state| {
            let client = state.client(login.asker.client()?)?;
            Some(Requester {
                asker: login.asker,
                revision: client.revision,
                policy: client.policy_for(login.asker).into_owned(),
                timeout: Duration::from_millis(client.pace.patience_ms),
            })
        })?;
        let mut request = Request::new(login.id, requester, login.username.clone(), credential);
        request.challenge = challenge.map(Into::into);
        request.remote = login.remote.clone();
        request.text = login.text.clone();
        // The program has proved who it is, over TLS.
        request.is_remote_signed = true;
        request.is_signed = true;
        request.comes_back = true;
        Some(request)
    }
}

/// Password and passcode in one text, from which both can be told without doubt. OpenVPN clients
/// send the same.
fn credential(typed: Typed) -> Credential {
    let text = match (typed.password, typed.passcode) {
        (None, None) => return Credential::Nothing,
        (None, Some(passcode)) => passcode,
        (Some(password), passcode) => {
            let encoded = |text: &str| Zeroizing::new(BASE64.encode(text.as_bytes()));
            let passcode = passcode.as_deref().map_or("", String::as_str);
            let (password, passcode) = (encoded(&password), encoded(passcode));
            Zeroizing::new(format!("SCRV1:{}:{}", *password, *passcode))
        }
    };
    Credential::Typed(Zeroizing::new(text.as_bytes().to_vec()))
}

fn standing_of(decision: Decision) -> Standing {
    let attempt = decision.attempt;
    match decision.verdict {
        Verdict::Accepted(by) => Standing::Accepted { by, attempt },
        Verdict::Refused(reason) => Standing::Refused { reason, attempt },
    }
}
