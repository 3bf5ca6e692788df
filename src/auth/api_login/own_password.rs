//! Checks the change of a local password by somebody who has signed in.
//!
//! The current password is a guess like any other: an open session must not allow unlimited tries.

use tokio::time::timeout;
use watchword_base::{clock, random};
use watchword_core::Applied;
use watchword_core::command::{ChangePassword, Finding, LoginClaim};
use watchword_core::id::{RequestId, UserId};
use watchword_core::login::access::policy;
use watchword_core::login::attempt::Reason;
use watchword_core::state::State;
use watchword_core::user::name::UserName;
use watchword_directory::NewPasswordError;

use crate::api_login::ApiLogin;
use crate::{ApiSignIns, Credential, Error, Request};

impl ApiSignIns<'_> {
    /// The command that changes the password of `id` from `current` to `new`. `None`: that was done
    /// a moment ago.
    ///
    /// # Errors
    /// When the passwords cannot be compared, or a wrong one cannot be counted.
    pub async fn own_password_change(
        &self,
        login: &ApiLogin,
        id: UserId,
        (current, new): (&str, &str),
    ) -> Result<Result<Option<ChangePassword>, NewPasswordError>, Error> {
        let request = login.request(self.decider, Credential::Nothing, None);
        let request = request.ok_or(Error::ClientChanged)?;
        let name = UserName::canonical(&login.username).map_err(|_| Error::StateChanging)?;
        let turn = timeout(request.timeout, self.limits.user_locks.of(&name)).await;
        let _turn = turn.map_err(|_| Error::Timeout)?;
        self.limits.wait_for_guesses(request.named_user(self.decider)).await;
        self.decider.catch_up().await?;
        let now = clock::now();
        let user = self.decider.look(|state| state.user(id).cloned());
        let user = user.ok_or(Error::StateChanging)?;
        let Some(present) = &user.password else { return Ok(Err(NewPasswordError::Impossible)) };
        if policy::admit(&user, now, false).is_err() {
            return Ok(Err(NewPasswordError::Locked));
        }
        if self.factors.is_local_password(id, present, current).await? {
            let (old, chosen) =
                (present.revision, self.factors.chosen_password((id, &*user), Some(present), new));
            let change = |password| Some(ChangePassword { user: id, old, password });
            return Ok(chosen.await?.map(change));
        }
        // The same form again. At any other time, this would be a second guess in one try.
        let is_recent = self.decider.look(|state: &State| state.has_new_password(id, now));
        if is_recent && self.factors.is_local_password(id, present, new).await? {
            return Ok(Ok(None));
        }
        self.count_wrong_password(&request, id).await?;
        Ok(Err(NewPasswordError::CurrentWrong))
    }

    /// Records a wrong password of `user`, as an attempt of its own.
    pub(super) async fn count_wrong_password(
        &self,
        request: &Request,
        user: UserId,
    ) -> Result<(), Error> {
        let id = random::bytes().map_err(|error| Error::Challenge(error.into()))?;
        let wrong = Finding::Failed(Reason::PasswordWrong);
        let claim = request.conclusion(self.decider, Some(user), None, wrong, None);
        match self.decider.propose(LoginClaim { request: RequestId(id), ..claim }.into()).await? {
            Applied::Concluded(decision) => self.observations.count(&decision),
            _ => return Err(Error::StateChanging),
        }
        Ok(())
    }
}
