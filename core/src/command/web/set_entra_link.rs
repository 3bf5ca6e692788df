//! Links an account in Entra to a user, or removes that link.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::check_guid;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal, Violation};
use crate::id::UserId;
use crate::limits::USER_ENTRA_LINKS_MAX;
use crate::state::State;
use crate::web::{EntraAccount, EntraLink, EntraMatch};

/// Says whether an account belongs to a user: see [`State::entra_match`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetEntraLink {
    /// The user.
    pub user: UserId,
    /// The account.
    pub account: EntraAccount,
    /// False removes the link.
    pub is_linked: bool,
}

impl SetEntraLink {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
    /// The name of a new link in the history.
    pub(super) const ACTION: &'static str = "user.entra_link";

    /// Checks the form of both ids.
    ///
    /// # Errors
    /// When one is no GUID.
    pub fn check_fields(&self) -> Result<(), Violation> {
        check_guid("a tenant ID", &self.account.tenant).map_err(Violation::at("tenant"))?;
        check_guid("an object ID", &self.account.object).map_err(Violation::at("object"))
    }
}

impl Apply for SetEntraLink {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { user, ref account, is_linked } = *self;
        let invalid = |why: String| Err(Refusal::WebInvalid(why.into()));
        state.user(user).ok_or(Refusal::UserUnknown)?;
        self.check_fields().or_else(|violation| invalid(violation.reason))?;
        let is_theirs = state.entra_links.get(account).is_some_and(|link| link.user == user);
        match (is_linked, is_theirs, state.entra_match(account, None)) {
            (true, true, _) => {}
            (false, true, _) => state.entra_links.remove(account),
            (false, false, _) => {
                return invalid(format!("this user is not linked to {}", account.object));
            }
            (true, false, EntraMatch::ById(other)) if other != user => {
                let (object, other) = (&account.object, state.own_name(other));
                return invalid(format!("account {object} is already linked to {other}"));
            }
            (true, false, _) if state.entra_links.of(user).count() >= USER_ENTRA_LINKS_MAX => {
                return invalid(format!(
                    "a user can be linked to at most {USER_ENTRA_LINKS_MAX} Entra accounts"
                ));
            }
            (true, false, _) => {
                let account = account.clone();
                state.entra_links.insert(EntraLink { account, user, is_by_name: false });
            }
        }
        Ok(())
    }
}

impl Audited for SetEntraLink {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))?;
        // The account may be that of somebody whom a role for some groups does not cover.
        match self.is_linked {
            true => state.check_permission(actor, Self::PERMISSION, None),
            false => Ok(()),
        }
    }

    fn action(&self) -> &'static str {
        if self.is_linked { Self::ACTION } else { "user.entra_unlink" }
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::entra_links(state, self.user)
    }
}
