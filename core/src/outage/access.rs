//! Who gets in during an emergency. The preview, the node and `apply` all ask [`Situation::outage_access`].

use super::{OutagePlan, StoredPassword};
use crate::client::{SecondFactor, Source};
use crate::factor::Factor;
use crate::id::{ClientId, DirectoryId, UserId};
use crate::login::access::front::Front;
use crate::login::access::{Access, Origin, Situation};
use crate::login::attempt::{Asker, Reason};
use crate::mutant::Mutant;
use crate::state::State;
use crate::sync::Standing;
use crate::time::Timestamp;
use crate::user::User;

/// Why a user would not get in during an emergency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OutageObstacle {
    /// The directory has no plan.
    #[error("the directory has no outage plan")]
    NoPlan,
    /// The plan does not name the application.
    #[error("the application is not in the outage plan")]
    ApplicationNotCovered,
    /// The user is in none of the plan's groups.
    #[error("not in a group of the outage plan")]
    NotInGroup,
    /// The application does not have this directory check the user's password.
    #[error("the application does not check this user's password in this directory")]
    OtherPasswordSource,
    /// The user could not sign in with the directory either.
    #[error("{0}")]
    Denied(Reason),
    /// The user has not signed in since the plan was set, or since the stored password was deleted.
    #[error("no stored password")]
    NoStoredPassword,
    /// The password has changed, and the user has not signed in since the directory stopped accepting the old one.
    #[error("password changed; it is stored at the first sign-in an hour or more later")]
    PasswordChanged,
    /// The user has not signed in for too long.
    #[error("stored password expired")]
    StoredPasswordExpired,
    /// The application's policy allows the user no second factor.
    #[error("the application requires only a password")]
    PasswordOnly,
    /// None of the user's methods works at the application, except perhaps security questions.
    #[error("no usable method")]
    NoMethod,
    /// A site in offline mode cannot know whether the emergency or the stored password has ended.
    #[error("not available in offline mode")]
    OfflineMode,
}

impl<'a> Situation<'a> {
    /// The password that would replace the check by `directory`, if its emergency were active.
    ///
    /// # Errors
    /// Why the user would not get in.
    pub fn outage_access(
        &self,
        directory: DirectoryId,
    ) -> Result<&'a StoredPassword, OutageObstacle> {
        let Self { state, policy, now, .. } = *self;
        let plan = state.outage_plan(directory).ok_or(OutageObstacle::NoPlan)?;
        let client = self.client.filter(|id| plan.clients.contains(id) && self.asker.is_login());
        let client = client.filter(|id| state.client(*id).is_some_and(OutagePlan::can_cover));
        let asker = Asker::Client(client.ok_or(OutageObstacle::ApplicationNotCovered)?);
        let (id, user) = self.user.ok_or(OutageObstacle::Denied(Reason::UserUnknown))?;
        state.check_outage_user(directory, id, now)?;
        if !self.asks_directory(user, directory) || state.front(asker) == Front::NoText {
            return Err(OutageObstacle::OtherPasswordSource);
        }
        if let Access::Denied(denial) = self.decide() {
            return Err(OutageObstacle::Denied(denial.reason()));
        }
        if *policy.second_factor_for(user) == SecondFactor::None {
            return Err(OutageObstacle::PasswordOnly);
        }
        let mut methods = Situation { asker, ..*self }.usable_methods();
        if methods.all(|method| method.factor() == Factor::Questions) {
            return Err(OutageObstacle::NoMethod);
        }
        state.valid_stored_password(directory, id, now)
    }

    /// The directory whose active emergency covers this user at this application, whether the user is ready or not.
    pub fn emergency(&self) -> Option<DirectoryId> {
        let client = self.asker.client().filter(|_| self.asker.is_login())?;
        let (_, user) = self.user?;
        self.state.outage_plans().find_map(|(id, plan)| {
            let is_covered = self.state.is_in_emergency(id, self.now)
                && plan.clients.contains(&client)
                && plan.covers(self.state, user)
                && self.asks_directory(user, id);
            is_covered.then_some(id)
        })
    }

    fn asks_directory(&self, user: &User, directory: DirectoryId) -> bool {
        // A local password that comes first decides by itself.
        let sources = self.policy.first_factor.sources_for(self.state, user).iter();
        let mut asked = sources.take_while(|it| **it != Source::Local || user.password.is_none());
        asked.any(|it| *it == Source::Directory(directory))
    }
}

impl State {
    /// [`Situation::outage_access`] for `user` at `client`, from an unknown address.
    ///
    /// # Errors
    /// Why the user would not get in.
    pub fn outage_access(
        &self,
        directory: DirectoryId,
        user: UserId,
        client: ClientId,
        now: Timestamp,
    ) -> Result<&StoredPassword, OutageObstacle> {
        self.user(user).ok_or(OutageObstacle::Denied(Reason::UserUnknown))?;
        let situation = Situation::at(self, client, Some(user), Origin::signed(""), now);
        situation.ok_or(OutageObstacle::ApplicationNotCovered)?.outage_access(directory)
    }

    /// The part of that which depends on no application.
    pub(crate) fn valid_stored_password(
        &self,
        directory: DirectoryId,
        user: UserId,
        now: Timestamp,
    ) -> Result<&StoredPassword, OutageObstacle> {
        let plan = self.check_outage_user(directory, user, now)?;
        let password = self.stored_password(user).filter(|it| it.directory == directory);
        let password =
            password.ok_or(match self.outages.passwords.barrier(user).password_changed {
                Some(_) => OutageObstacle::PasswordChanged,
                None => OutageObstacle::NoStoredPassword,
            })?;
        if plan.expiry_of(password) <= now && !Mutant::IgnorePasswordAge.is_active() {
            return Err(OutageObstacle::StoredPasswordExpired);
        }
        Ok(password)
    }

    /// The plan of `directory`, if it covers the user `id` at `now`.
    pub(super) fn check_outage_user(
        &self,
        directory: DirectoryId,
        id: UserId,
        now: Timestamp,
    ) -> Result<&OutagePlan, OutageObstacle> {
        let plan = self.outage_plan(directory).ok_or(OutageObstacle::NoPlan)?;
        if self.is_fork() {
            return Err(OutageObstacle::OfflineMode);
        }
        let user = self.user(id).filter(|user| plan.covers(self, user));
        let user = user.ok_or(OutageObstacle::NotInGroup)?;
        self.check_standing(id, now).map_err(OutageObstacle::Denied)?;
        // Otherwise the directory says when an account has ended or is gone, but now it cannot.
        if user.profile.valid_until.is_some_and(|end| end <= now) {
            return Err(OutageObstacle::Denied(Reason::AccountEnded));
        }
        if user.link.as_ref().is_some_and(|link| link.standing != Standing::Present) {
            return Err(OutageObstacle::Denied(Reason::NotInDirectory));
        }
        Ok(plan)
    }
}
