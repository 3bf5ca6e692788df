//! Finds the user behind an account in Entra: see [`State::entra_match`].
//!
//! [`State::entra_match`]: watchword_core::state::State::entra_match

use watchword_core::Applied;
use watchword_core::command::LinkEntraByName;
use watchword_core::id::UserId;
use watchword_core::web::{EntraAccount, EntraMatch};

use crate::Error;
use crate::web::WebTokens;

impl WebTokens {
    /// Whom `account` belongs to. `upn` is its name, if its own tenant vouches for that.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn entra_user(
        &self,
        account: &EntraAccount,
        upn: Option<&str>,
    ) -> Result<EntraMatch, Error> {
        self.decider.catch_up().await?;
        Ok(self.decider.look(|state| state.entra_match(account, upn)))
    }

    /// Whether `account` still belongs to `user`, whose login with a second factor this node has just
    /// redeemed. A match by name becomes a link.
    ///
    /// # Errors
    /// When nothing could be decided.
    pub async fn confirm_entra_user(
        &self,
        user: UserId,
        account: EntraAccount,
        upn: Option<&str>,
    ) -> Result<bool, Error> {
        match (self.decider.look(|state| state.entra_match(&account, upn)), upn) {
            (EntraMatch::ById(id), _) => Ok(id == user),
            (EntraMatch::ByName(id), Some(upn)) if id == user => {
                let link = LinkEntraByName { user, account, upn: upn.into() };
                Ok(matches!(self.decider.propose(link.into()).await?, Applied::Done))
            }
            _ => Ok(false),
        }
    }
}
