//! Logins over the API.
//!
//! A program need not wait for its user. While the user is asked in an app or on the phone, the
//! login is in the log. So any node can tell the program what the user sees now, take an answer,
//! and tell the result, whichever node the program has asked first.
//!
//! A program can also have its user confirm an event, such as a payment. That lets nobody in. It is
//! approved in the app only, which shows what the program says about it.

mod directory_password;
pub(crate) mod login_handle;
mod own_password;
mod page;
mod passkey_first;
mod password_renewal;
mod request;
mod resume;
mod status;
mod ways;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use smol_str::SmolStr;
use watchword_core::command::{AnswerChallenge, ChallengeReport, Decision, Finding};
use watchword_core::id::{RequestId, UserId};
use watchword_core::login::attempt::{Asker, Reason};
use watchword_core::login::browser::Browser;
use watchword_core::state::State;
use watchword_core::{Applied, Command};
use watchword_keys::Keyring;
use zeroize::Zeroizing;

use crate::api_login::login_handle::LoginHandle;
pub use crate::api_login::page::{PageAction, PageRequest, PageStatus, Requirement, Way};
pub use crate::api_login::passkey_first::{FirstQuestion, PasskeyStart};
pub use crate::api_login::password_renewal::PasswordPrompt;
use crate::api_login::request::credential;
use crate::api_login::status::status_of;
pub use crate::api_login::status::{LoginStatus, OpenLogin, UserAction};
use crate::limit::write_rate::WriteLimits;
use crate::{
    BrowserProofs, Credential, Decider, DirectoryAccess, Error, Factors, Limits, Logins,
    Observations, PasskeyAnswer, Prompts, Replies, Request, Tickets,
};

/// A login that a program asks for, or an event.
#[derive(Clone)]
pub struct ApiLogin {
    /// The client that the program is. It says whether somebody may be let in.
    pub asker: Asker,
    /// Identifies the login. A copy of the request has the same, and is the same login.
    pub id: RequestId,
    /// The user's name, as it was typed.
    pub username: SmolStr,
    /// The address from which the user comes, if the program knows it.
    pub remote: SmolStr,
    /// The address from which the program calls. `None` at a page.
    pub server: Option<IpAddr>,
    /// The user's browser, if the login is at one of the nodes' own pages.
    pub browser: Browser,
    /// What the app tells the user besides. May be empty.
    pub text: SmolStr,
}

impl ApiLogin {
    /// A login that this node knows already.
    fn known(asker: Asker, id: RequestId, username: SmolStr) -> Self {
        let (remote, browser, text) = Default::default();
        Self { asker, id, username, remote, server: None, browser, text }
    }
}

/// What begins a login: what the user has typed, and what the program demands.
#[derive(Default)]
pub struct LoginInput {
    /// The password. `None`: the program has checked it, or does not need one.
    pub password: Option<Zeroizing<String>>,
    /// The passcode, or a word for how the user wants to be asked.
    pub passcode: Option<Zeroizing<String>>,
    /// Refuses an unknown user, even if the client's policy would not.
    pub require_user_match: bool,
    /// What the user's browser shows by itself.
    pub proofs: BrowserProofs,
    /// The program's own address. It stands in for a missing [`ApiLogin::remote`], but only to be denied.
    pub caller: SmolStr,
}

/// What a user of an open login answers.
pub enum UserAnswer {
    /// A text: the passcode, the new PIN, or a word for how the user wants to be asked.
    Typed(Zeroizing<String>),
    /// A signature of a passkey.
    Passkey(Box<PasskeyAnswer>),
}

/// Turns API calls and the steps of a browser into sign-ins. It keeps nothing between two calls.
pub struct ApiSignIns<'a> {
    logins: &'a Logins,
    decider: &'a Decider,
    keys: &'a Keyring,
    directories: &'a Arc<DirectoryAccess>,
    write_limits: &'a WriteLimits,
    factors: &'a Factors,
    replies: &'a Replies,
    tickets: &'a Tickets,
    limits: &'a Limits,
    prompts: &'a Prompts,
    observations: &'a Observations,
}

impl Logins {
    /// What the API needs, on this side.
    pub fn api(&self) -> ApiSignIns<'_> {
        let parts = &**self;
        ApiSignIns {
            logins: self,
            decider: &parts.decider,
            keys: &parts.node.keys,
            directories: &parts.directories,
            write_limits: &parts.node.write_limits,
            factors: &parts.factors,
            replies: &parts.replies,
            tickets: &parts.tickets,
            limits: &parts.limits,
            prompts: &parts.prompts,
            observations: &parts.observations,
        }
    }
}

impl ApiSignIns<'_> {
    /// Begins a login. A copy of the request gets the same answer, at any node.
    ///
    /// # Errors
    /// When nothing could be decided. That is no refusal: the program should ask another node.
    pub async fn begin_api_login(
        &self,
        login: &ApiLogin,
        typed: LoginInput,
    ) -> Result<LoginStatus, Error> {
        self.begin_adapted(login, typed, |_| {}).await
    }

    /// The same, with a change of the request.
    async fn begin_adapted(
        &self,
        login: &ApiLogin,
        typed: LoginInput,
        adapt: impl FnOnce(&mut Request),
    ) -> Result<LoginStatus, Error> {
        let rate = |state: &State| {
            let client = login.asker.client()?;
            Some((client, state.client(client)?.pace.rate_per_second?))
        };
        if let Some((client, rate)) = self.decider.look(rate) {
            self.write_limits.admit_api_login(client, rate)?;
        }
        let (require_user_match, proofs) = (typed.require_user_match, typed.proofs.clone());
        let caller = typed.caller.clone();
        let Some(mut request) = login.request(self.decider, credential(typed), None) else {
            return Err(Error::ClientChanged);
        };
        if request.remote.is_empty() {
            // All of the program's users share it, so it is never trusted, remembered or familiar.
            request.remote = caller.clone();
            request.is_remote_signed = false;
        }
        request.sender = caller;
        request.policy.require_user_match |= require_user_match;
        request.proofs = proofs;
        adapt(&mut request);
        let outcome = self.authenticate_once(request).await;
        self.status_after(login, outcome).await
    }

    /// Takes what the user has typed. `login.id` identifies the answer. `None`: there is no such
    /// login.
    ///
    /// # Errors
    /// As [`ApiSignIns::begin_api_login`].
    pub async fn answer_api_login(
        &self,
        login: &ApiLogin,
        name: &str,
        answer: UserAnswer,
    ) -> Result<Option<LoginStatus>, Error> {
        self.answer_adapted(login, name, answer, |_| {}).await
    }

    /// The same, with a change of the request.
    async fn answer_adapted(
        &self,
        login: &ApiLogin,
        name: &str,
        answer: UserAnswer,
        adapt: impl FnOnce(&mut Request),
    ) -> Result<Option<LoginStatus>, Error> {
        let is_empty = matches!(&answer, UserAnswer::Typed(text) if text.trim().is_empty());
        let name = match LoginHandle::parse(name) {
            // The user is asked out of band, but types something instead. Or the way has changed.
            Some(LoginHandle::Request(id)) => match self.find_login(login.asker, id).await? {
                Some(LoginStatus::Open(open)) if open.action.is_typed() => {
                    LoginHandle::parse(&open.name)
                }
                status @ Some(LoginStatus::Open(_)) if !is_empty => {
                    let id = status.as_ref().and_then(LoginStatus::awaited_request).unwrap_or(id);
                    match self
                        .open_challenge_of(login.asker, id)
                        .map(|open| self.typed_answer_token(&open))
                        .transpose()?
                    {
                        Some(Some(token)) => Some(LoginHandle::Token { token, asked: None }),
                        _ => return Ok(status),
                    }
                }
                other => return Ok(other),
            },
            name => name,
        };
        let Some(LoginHandle::Token { token, asked }) = name else { return Ok(None) };
        let Some(login) = self.login_of_token(login, &token, asked) else { return Ok(None) };
        let credential = match answer {
            UserAnswer::Typed(text) => Credential::Typed(Zeroizing::new(text.as_bytes().to_vec())),
            UserAnswer::Passkey(signature) => Credential::Passkey(signature),
        };
        let Some(mut request) = login.request(self.decider, credential, Some(&token)) else {
            return Ok(None);
        };
        adapt(&mut request);
        let outcome = self.authenticate_once(request).await;
        self.status_after(&login, outcome).await.map(Some)
    }

    /// The status of a login of this program. If it is open, waits for a change for at most
    /// `timeout`. `None`: there is no such login.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn login_status(
        &self,
        asker: Asker,
        name: &str,
        timeout: Duration,
    ) -> Result<Option<LoginStatus>, Error> {
        let until = tokio::time::Instant::now() + timeout;
        let id = match LoginHandle::parse(name) {
            Some(LoginHandle::Request(id)) => id,
            Some(LoginHandle::Token { token, asked }) => {
                return self.token_status(asker, name, &token, asked);
            }
            None => return Ok(None),
        };
        let status = self.find_login(asker, id).await?;
        let Some(awaited) = status.as_ref().and_then(LoginStatus::awaited_request) else {
            return Ok(status);
        };
        // One wait, and no loop: what has ended this wait could end the next one at once.
        let change = self.prompts.waiting.end(self.decider, awaited);
        let Ok(changed) = tokio::time::timeout_at(until, change).await else { return Ok(status) };
        changed?;
        self.find_login(asker, id).await
    }

    /// Ends an open login, because the program at `server` does not need it any more. `None`: there is
    /// no such login.
    ///
    /// # Errors
    /// When it cannot be recorded.
    pub async fn cancel(
        &self,
        asker: Asker,
        name: &str,
        server: Option<IpAddr>,
    ) -> Result<Option<LoginStatus>, Error> {
        let id = match LoginHandle::parse(name) {
            Some(LoginHandle::Request(id)) => id,
            Some(LoginHandle::Token { token, .. }) => {
                return self.cancel_typed(asker, name, &token, server).await;
            }
            None => return Ok(None),
        };
        self.decider.catch_up().await?;
        let requests = [id, self.id_after_number(id)?];
        if let Some(open) = requests.into_iter().find_map(|id| self.open_challenge_of(asker, id)) {
            let cancel = AnswerChallenge {
                challenge: open.id,
                answer: ChallengeReport::Cancelled,
                sms: None,
            }
            .into();
            // If somebody has answered meanwhile, the answer counts.
            let _decided: Applied = self.decider.propose(cancel).await?;
        }
        self.find_login(asker, id).await
    }

    /// Ends a login whose user should type something: its question takes no answer any more.
    async fn cancel_typed(
        &self,
        asker: Asker,
        name: &str,
        token: &[u8],
        server: Option<IpAddr>,
    ) -> Result<Option<LoginStatus>, Error> {
        let Some(login) = self.pending(asker, token) else { return Ok(None) };
        // Whoever cancels it again, at any node, gets the same answer.
        let id = self.keys.short_digest("cancelled", &[&login.challenge.id.0]).map(RequestId);
        let id = id.map_err(Error::Challenge)?;
        self.decider.catch_up().await?;
        let decided = self.decider.look(|state| {
            let (number, attempt) = state.attempts().of_request(id)?;
            Some(Decision::again(number, attempt))
        });
        if let Some(decision) = decided {
            return Ok(Some(status_of(decision)));
        }
        if self.token_status(asker, name, token, None)?.is_none() {
            return Ok(None);
        }
        let username =
            self.decider.look(|state| state.user(login.user).map(|_| state.own_name(login.user)));
        let Some(username) = username else { return Ok(None) };
        let program = ApiLogin { server, ..ApiLogin::known(asker, id, username) };
        let Some(request) = program.request(self.decider, Credential::Nothing, None) else {
            return Ok(None);
        };
        let (user, challenge) = (Some(login.user), Some(login.challenge));
        let finding = Finding::Failed(Reason::Cancelled);
        let cancel =
            Command::from(request.conclusion(self.decider, user, challenge, finding, None));
        match self.decider.propose(cancel).await? {
            Applied::Concluded(decision) => Ok(Some(status_of(decision))),
            // The client or the user was changed at this moment.
            _ => Err(Error::StateChanging),
        }
    }

    /// The user whose login goes on by this name. `None`: the name does not say it.
    pub fn user_of(&self, asker: Asker, name: &str) -> Option<UserId> {
        match LoginHandle::parse(name)? {
            LoginHandle::Token { token, .. } => self.pending(asker, &token).map(|login| login.user),
            LoginHandle::Request(_) => None,
        }
    }
}
