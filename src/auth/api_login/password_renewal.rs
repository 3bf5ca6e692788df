//! The step of a sign-in in which the user replaces an expired password.
//!
//! ```text
//!   old password ── second factor ── refused, and waits ── new password ── accepted
//! ```

use std::time::Duration;

use smol_str::SmolStr;
use tokio::time::timeout;
use watchword_base::clock;
use watchword_core::command::{Finding, FirstProof, LoginClaim, NewPassword, RenewPassword};
use watchword_core::id::{RequestId, UserId};
use watchword_core::login::access::policy;
use watchword_core::login::attempt::{Attempt, Reason, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command};
use watchword_directory::NewPasswordError;
use zeroize::Zeroizing;

use crate::api_login::ApiLogin;
use crate::api_login::directory_password::ExpiredPassword;
use crate::observe::metrics::count_password_change;
use crate::request::login_context::recent_decision;
use crate::{ApiSignIns, Credential, Error, Request};

/// How long a change waits for the other requests of its user.
const TURN_TIMEOUT: Duration = Duration::from_secs(30);

/// A sign-in that waits for a new password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PasswordPrompt {
    /// The request that was refused. It names the sign-in.
    pub request: RequestId,
    /// The user's name, as it was typed.
    pub username: SmolStr,
    /// Whether an administrator has set the password. If not, it is too old.
    pub is_reset: bool,
    /// The fewest characters, if the password is a local one.
    pub length_min: Option<u64>,
    /// When it is too late.
    pub expires: Timestamp,
}

/// The request that goes on with a refused attempt.
struct Renewal {
    user: UserId,
    request: Request,
    claim: LoginClaim,
}

impl ApiSignIns<'_> {
    /// What the sign-in asks whose request was `refused`. `None`: it cannot go on with a new password.
    pub fn password_prompt(&self, login: &ApiLogin, refused: RequestId) -> Option<PasswordPrompt> {
        let Renewal { user, claim, .. } = self.renewal(login, refused)?;
        self.decider.look(|state| {
            let first = state.password_to_renew(&claim, clock::now())?;
            let is_local = matches!(first, FirstProof::Password { .. });
            Some(PasswordPrompt {
                request: refused,
                username: claim.username.clone(),
                is_reset: state.password_expiry(user, first)? == Reason::PasswordMustChange,
                length_min: is_local.then(|| state.settings().password_length_min()),
                expires: claim.challenge?.expires,
            })
        })
    }

    /// Changes the password of the sign-in that was `refused`, and decides it. `sealed` is what
    /// [`ApiSignIns::seal_expired_password`] gave. Returns the request that names the sign-in from now
    /// on. `None`: it waits for no password, and nothing is changed.
    ///
    /// For a minute, the same password gets the same answer again, at any node.
    ///
    /// # Errors
    /// When nothing could be decided. A directory may have the new password by then, and the next
    /// try finds that out.
    pub async fn renew_password(
        &self,
        login: &ApiLogin,
        (refused, sealed): (RequestId, Option<&str>),
        new: &str,
    ) -> Result<Option<Result<RequestId, NewPasswordError>>, Error> {
        self.decider.catch_up().await?;
        let Some(renewal) = self.renewal(login, refused) else { return Ok(None) };
        let (id, user) = (renewal.request.id, renewal.user);
        let name = UserName::canonical(&renewal.request.username);
        let name = name.map_err(|_| Error::StateChanging)?;
        let turn = timeout(TURN_TIMEOUT, self.limits.user_locks.of(&name)).await;
        let _turn = turn.map_err(|_| Error::Timeout)?;
        let old = sealed.and_then(|sealed| self.open_expired_password(user, sealed));
        let due = self.decider.look(|state| state.password_to_renew(&renewal.claim, clock::now()));
        let changed = match (due, &old) {
            (Some(FirstProof::Password { .. }), _) => {
                self.replace_temporary(user, new).await?.map(Some)
            }
            (Some(FirstProof::Expired { directory, .. }), Some(old))
                if old.directory == directory =>
            {
                self.change_at_directory(&renewal.request, old, new).await?.map(|()| None)
            }
            _ => {
                return Ok(self
                    .is_repetition(&renewal, old.as_ref(), new)
                    .await?
                    .then_some(Ok(id)));
            }
        };
        let (claim, is_local) = (renewal.claim.clone(), old.is_none());
        let command = match changed {
            Ok(password) => Command::from(RenewPassword { claim, password }),
            // Somebody has changed it since. The new one was a guess at that, so it counts.
            Err(NewPasswordError::CurrentWrong) => Command::from(LoginClaim {
                finding: Finding::Failed(Reason::PasswordWrong),
                ..claim
            }),
            Err(error) => {
                count_password_change(is_local, error.name());
                return Ok(Some(Err(error)));
            }
        };
        let Applied::Concluded(decision) = self.decider.propose(command).await? else {
            return Err(Error::StateChanging);
        };
        self.observations.count(&decision);
        let is_changed = match decision.repeated {
            true => self.is_repetition(&renewal, old.as_ref(), new).await?,
            false => has_renewed(decision.verdict),
        };
        if is_changed && !decision.repeated {
            count_password_change(is_local, "changed");
        }
        Ok(is_changed.then_some(Ok(id)))
    }

    fn renewal(&self, login: &ApiLogin, refused: RequestId) -> Option<Renewal> {
        let earlier = |state: &State| Some(state.attempts().of_request(refused)?.1.clone());
        let attempt: Attempt = self.decider.look(earlier).filter(|it| it.asker == login.asker)?;
        let (user, challenge) = (attempt.user?, ChallengeRef::of_renewal(&attempt));
        // The log keeps this id, so it must not depend on the password.
        let id = RequestId(self.keys.short_digest("new password", &[&refused.0]).ok()?);
        let login = ApiLogin { id, username: attempt.username, ..login.clone() };
        let request = login.request(self.decider, Credential::Typed(Zeroizing::default()), None)?;
        let over = Finding::Failed(Reason::ChallengeExpired);
        let claim = LoginClaim {
            follow_up: request.follow_up(false),
            ..request.conclusion(self.decider, Some(user), Some(challenge), over, None)
        };
        Some(Renewal { user, request, claim })
    }

    /// Whether this sign-in has changed the password to `new` a moment ago. Another password is a
    /// wrong guess.
    async fn is_repetition(
        &self,
        Renewal { user: id, request, .. }: &Renewal,
        old: Option<&ExpiredPassword>,
        new: &str,
    ) -> Result<bool, Error> {
        let now = clock::now();
        let user = self.decider.look(|state| {
            recent_decision(state, request.id, now).filter(|it| has_renewed(it.verdict))?;
            state.user(*id).filter(|user| policy::admit(user, now, true).is_ok()).cloned()
        });
        let Some(user) = user else { return Ok(false) };
        let is_right = match (old, &user.password) {
            (Some(old), _) => self.is_directory_password(request, old, new).await?,
            (None, Some(present)) => self.factors.is_local_password(*id, present, new).await?,
            (None, None) => return Ok(false),
        };
        if !is_right {
            self.count_wrong_password(request, *id).await?;
        }
        Ok(is_right)
    }

    async fn replace_temporary(
        &self,
        id: UserId,
        new: &str,
    ) -> Result<Result<NewPassword, NewPasswordError>, Error> {
        let user = self.decider.look(|state| state.user(id).cloned());
        let user = user.ok_or(Error::StateChanging)?;
        let present = user.password.as_ref().ok_or(Error::StateChanging)?;
        self.factors.chosen_password((id, &*user), Some(present), new).await
    }
}

/// Whether a request that brought a new password and got this verdict has changed it.
fn has_renewed(verdict: Verdict) -> bool {
    matches!(verdict, Verdict::Accepted(_) | Verdict::Refused(Reason::PinExpired))
}
