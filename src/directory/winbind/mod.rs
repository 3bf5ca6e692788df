//! A Windows domain as a directory. Samba's winbind runs on the node's host and asks the domain
//! controllers.
//!
//! The node asks winbind through the program `ntlm_auth`, always with MS-CHAPv2. If the client has
//! sent a password, this module computes the MS-CHAPv2 response itself, because winbind gives the
//! reason of a refusal only for responses. With a yes, the controller also returns the digest of
//! the user's NT hash; the session's keys are made from it.
//!
//! ```text
//!   MS-CHAP2-Response ──────────────┐
//!   password ─ becomes a response ──┴─► ntlm-server-1 ──► User-Session-Key ─► S=, keys
//!   MS-CHAP2-CPW ─► ntlm-change-password-1 ─► then the login that comes with it
//! ```

mod helper;
mod nt_status;
mod pool;

use std::sync::Arc;
use std::time::Duration;

use data_encoding::{BASE64, HEXLOWER, HEXLOWER_PERMISSIVE};
use tokio::sync::Semaphore;
use watchword_core::directory::Winbind;
use watchword_core::login::attempt::Reason;
use zeroize::Zeroizing;

use super::failover::{Fault, HasFault, ServerHealth};
use super::name::without_domain;
use super::{Answer, Condition, DirectoryError, Question, RelayedReply, Reply, contact, text};
use helper::{HelperError, Purpose};
use nt_status::Refusal;
use pool::Pool;
use watchword_base::clock;
use watchword_base::random::{self, RandomError};
use watchword_radius::mschap::{
    ErrorCode, Login, MschapRequest, NtHash, PasswordChange, SessionKey,
};

/// Logins that may ask one domain at the same time. A slow domain must not hold up all other
/// logins.
const WAITING_MAX: usize = 1_024;

/// Why winbind has not checked a password.
#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    /// A helper has failed.
    #[error(transparent)]
    Helper(#[from] HelperError),
    /// All helpers are busy.
    #[error("timed out waiting for a free {0} helper process")]
    Busy(String),
    /// The domain has not said whether the password is right.
    #[error("the domain could not verify the password: {0}")]
    Undecided(String),
    /// A helper has the password and has not answered in time, although the domain answers other
    /// logins.
    #[error("a {0} helper process timed out while verifying the password")]
    Unanswered(String),
    /// No random numbers can be drawn.
    #[error(transparent)]
    Random(#[from] RandomError),
}

impl ServerError {
    /// What it says about the domain. `None`: it may concern only this request.
    pub(crate) fn condition(&self) -> Option<Condition> {
        match self {
            Self::Undecided(text) if nt_status::lacks_controller(text) => {
                Some(Condition::Unreachable)
            }
            Self::Helper(HelperError::Timeout(_)) => Some(Condition::Unreachable),
            Self::Helper(_) => Some(Condition::Misconfigured),
            Self::Busy(_) | Self::Unanswered(_) => Some(Condition::Busy),
            Self::Undecided(_) | Self::Random(_) => None,
        }
    }

    /// Whether the request has reached no domain controller.
    fn is_undelivered(&self) -> bool {
        match self {
            Self::Undecided(text) => nt_status::lacks_controller(text),
            Self::Busy(_) | Self::Helper(HelperError::Start { .. } | HelperError::Untrusted(_)) => {
                true
            }
            Self::Helper(_) | Self::Unanswered(_) | Self::Random(_) => false,
        }
    }
}

impl HasFault for ServerError {
    fn fault(&self) -> Fault {
        match self {
            // Winbind itself avoids controllers that fail, and this may concern one user only.
            Self::Undecided(_) | Self::Busy(_) => Fault::Request,
            Self::Helper(HelperError::Start { .. } | HelperError::Untrusted(_)) => Fault::Lasting,
            Self::Helper(HelperError::Timeout(_)) => Fault::Silent,
            Self::Helper(HelperError::Pipe { .. } | HelperError::Unexpected { .. }) => {
                Fault::Passing
            }
            Self::Unanswered(_) => Fault::Unanswered,
            Self::Random(_) => Fault::Ours,
        }
    }
}

/// The client of one domain.
pub(super) struct WinbindDirectory {
    name: Arc<str>,
    domain: Arc<str>,
    logins: Pool,
    changes: Pool,
    waiting: Semaphore,
    health: ServerHealth,
}

/// The domain's answer to one login.
enum Verdict {
    Right(SessionKey),
    Refused(Refusal),
}

impl WinbindDirectory {
    /// Creates a client. Helpers start when they are needed.
    pub(super) fn new(name: Arc<str>, winbind: &Winbind) -> Self {
        let timeout = Duration::from_millis(winbind.timeout_ms);
        let pool = |purpose, count| Pool::new(winbind.program.clone(), purpose, count, timeout);
        Self {
            name,
            domain: winbind.domain.clone(),
            logins: pool(Purpose::Login, winbind.helpers),
            // Changes are rare.
            changes: pool(Purpose::Change, 1),
            waiting: Semaphore::new(WAITING_MAX),
            health: ServerHealth::default(),
        }
    }

    /// Asks the domain.
    pub(super) async fn check(&self, question: &Question<'_>) -> Result<Reply, DirectoryError> {
        let permit = self.waiting.try_acquire();
        let _permit = permit.map_err(|_| DirectoryError::Overloaded(self.name.clone()))?;
        self.ask(question).await.map_err(|source| DirectoryError::Unreachable {
            directory: self.name.clone(),
            source: Box::new(source.into()),
        })
    }

    /// The same, for an administrator who tests the directory.
    pub(super) async fn try_each(
        &self,
        question: &Question<'_>,
    ) -> Vec<(String, Result<Answer, ServerError>)> {
        let answered = self.ask(question).await;
        vec![(self.to_string(), answered.map(|reply| reply.answer))]
    }

    async fn ask(&self, question: &Question<'_>) -> Result<Reply, ServerError> {
        let (asked, answers_logins) = (clock::monotonic(), self.health.answers_logins());
        contact::note_password_sent();
        let answered = self.answer(question).await.map_err(|error| match error {
            // The domain may have counted a wrong password. If it answers no login at all, the user
            // is not to blame.
            ServerError::Helper(HelperError::Timeout(program)) if answers_logins => {
                ServerError::Unanswered(program)
            }
            other => other,
        });
        // A change takes two requests, and the first may have arrived.
        if answered.as_ref().is_err_and(ServerError::is_undelivered)
            && !question.relayed.changes_password()
        {
            contact::note_password_undelivered();
        }
        self.health.note(self, asked, &answered);
        answered
    }

    async fn answer(&self, question: &Question<'_>) -> Result<Reply, ServerError> {
        let Some(user) = without_domain(question.name) else {
            return Ok(Answer::Unknown.into());
        };
        let user = user.as_str();
        if let Some(password) = question.password {
            let password = text(password);
            if password.is_empty() {
                return Ok(Answer::Wrong.into());
            }
            let (challenge, peer) = (random::bytes()?, random::bytes()?);
            let login = Login::respond(0, challenge, peer, user, &NtHash::of(&password));
            return Ok(match self.log_in(user, user.as_bytes(), &login).await? {
                Verdict::Right(_) => Answer::Right.into(),
                Verdict::Refused(refusal) => Reply {
                    windows_may_allow: refusal.windows_may_allow(),
                    ..answer(refusal).into()
                },
            });
        }
        let Some(sent) = question.relayed.mschap() else {
            return Ok(Answer::Uncheckable.into());
        };
        if let MschapRequest::Change(change) = &sent
            && let Some(refusal) = self.change(user, change).await?
        {
            let code = match refusal {
                Refusal::NewPassword => Some(ErrorCode::ChangingPassword),
                Refusal::Login(_) | Refusal::Workstation => None,
            };
            return refuse(refusal, &sent, code);
        }
        // The user's device has computed the response from this spelling of the name.
        let name = question.relayed.user_name().unwrap_or(user.as_bytes());
        Ok(match self.log_in(user, name, sent.login()).await? {
            Verdict::Refused(refusal) => return refuse(refusal, &sent, None),
            Verdict::Right(key) => {
                let said = RelayedReply::new(sent.login().success(name, &key));
                Reply { said: Some(said), ..Answer::Right.into() }
            }
        })
    }

    /// Asks the domain to check a response. `name` is the spelling that the response was computed
    /// from.
    async fn log_in(&self, user: &str, name: &[u8], login: &Login) -> Result<Verdict, ServerError> {
        let challenge = HEXLOWER.encode(&login.challenge_hash(name));
        let response = HEXLOWER.encode(&login.nt_response);
        let question = format!(
            "LANMAN-Challenge: {challenge}\nNT-Response: {response}\nUsername:: {}\nNT-Domain:: {}\n\
             Request-User-Session-Key: Yes\n",
            BASE64.encode(user.as_bytes()),
            BASE64.encode(self.domain.as_bytes()),
        );
        let said = self.logins.ask(&question).await?;
        contact::note_answer();
        if said.get("Authenticated") == Some("Yes") {
            let key = said.get("User-Session-Key").and_then(session_key);
            return match key {
                Some(key) => Ok(Verdict::Right(key)),
                None => Err(self.logins.unexpected("no session key").into()),
            };
        }
        refusal(said.get("Authentication-Error")).map(Verdict::Refused)
    }

    /// Changes a password. Returns why the domain refuses that, if it does.
    async fn change(
        &self,
        user: &str,
        change: &PasswordChange,
    ) -> Result<Option<Refusal>, ServerError> {
        let new_password = Zeroizing::new(HEXLOWER.encode(&change.new_password));
        let old_hash = Zeroizing::new(HEXLOWER.encode(&change.old_hash));
        let question = Zeroizing::new(format!(
            "username:: {}\nnt-domain:: {}\nnew-nt-password-blob: {}\nold-nt-hash-blob: {}\n",
            BASE64.encode(user.as_bytes()),
            BASE64.encode(self.domain.as_bytes()),
            *new_password,
            *old_hash,
        ));
        let said = self.changes.ask(&question).await?;
        if said.get("Password-Change") == Some("Yes") {
            return Ok(None);
        }
        refusal(said.get("Password-Change-Error")).map(Some)
    }
}

impl std::fmt::Display for WinbindDirectory {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "winbind for {}", self.domain)
    }
}

fn session_key(hexadecimal: &str) -> Option<SessionKey> {
    let bytes = HEXLOWER_PERMISSIVE.decode(hexadecimal.as_bytes()).ok()?;
    SessionKey::parse(&Zeroizing::new(bytes))
}

/// Reads why the domain refuses. If the text says nothing about the user, the domain has not
/// decided.
fn refusal(error: Option<&str>) -> Result<Refusal, ServerError> {
    let error = error.unwrap_or("no reason given");
    let undecided = || ServerError::Undecided(error.chars().take(200).collect());
    nt_status::read(error).ok_or_else(undecided)
}

fn answer(refusal: Refusal) -> Answer {
    match refusal {
        Refusal::Login(answer) => answer,
        Refusal::Workstation => Answer::Refused(Reason::DirectoryRestricted),
        Refusal::NewPassword => Answer::Refused(Reason::PasswordMustChange),
    }
}

/// The reply to a client that has sent MS-CHAPv2. It says if the password has expired, so that the
/// user's device offers to change it.
fn refuse(
    refusal: Refusal,
    sent: &MschapRequest,
    code: Option<ErrorCode>,
) -> Result<Reply, ServerError> {
    let answer = answer(refusal);
    let code = code.or(match answer {
        Answer::Refused(Reason::PasswordExpired | Reason::PasswordMustChange) => {
            Some(ErrorCode::PasswordExpired)
        }
        Answer::Refused(Reason::DirectoryDisabled) => Some(ErrorCode::AccountDisabled),
        Answer::Refused(Reason::DirectoryRestricted) => Some(ErrorCode::RestrictedLogonHours),
        // The RADIUS front then answers that name or password is wrong.
        _ => None,
    });
    let said = match code {
        Some(code) => Some(RelayedReply::new(sent.login().error(code, random::bytes()?))),
        None => None,
    };
    Ok(Reply { said, ..answer.into() })
}
