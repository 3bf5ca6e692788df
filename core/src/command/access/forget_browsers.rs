//! Ends remembered browsers.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::id::{AccessId, BrowserId, UserId};
use crate::state::State;
use crate::user::self_service::SelfService;

/// Makes a user show the second factor again, in one browser or in all.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForgetBrowsers {
    /// The user.
    pub user: UserId,
    /// The browser. `None`: all of them.
    pub browser: Option<BrowserId>,
}

impl ForgetBrowsers {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for ForgetBrowsers {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { user, browser } = *self;
        state.user(user).ok_or(Refusal::UserUnknown)?;
        if browser.is_some_and(|id| state.browsers.of(user).all(|one| one.id != id)) {
            return Err(Refusal::BrowserUnknown);
        }
        state.browsers.forget_of(user, |one| browser.is_none_or(|id| one.id == id));
        Ok(())
    }
}

impl Audited for ForgetBrowsers {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "browser.forget"
    }

    fn subject(&self, state: &State) -> Subject {
        let target = Target::Browsers(self.user, self.browser);
        Subject { target, ..Subject::user(state, self.user) }
    }

    fn self_service(&self, _: &State, user: UserId, _: AccessId) -> Option<SelfService> {
        (self.user == user).then(|| SelfService::harmless(None))
    }
}
