//! The accounts that users have in Microsoft Entra: see [`State::entra_match`].

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, EntraAccountOrigin, EntraAccountView};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::command::SetEntraLink;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::web::{EntraAccount, EntraLink};

use crate::Users;

#[compiled_here]
impl Handler<api::ListEntraAccounts> for Users {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ListEntraAccounts,
    ) -> Result<Vec<EntraAccountView>> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::ListEntraAccounts::NEEDS, &op.user)?;
        Ok(views(&state, user))
    }
}

#[compiled_here]
impl Handler<api::LinkEntraAccount> for Users {
    async fn handle(&self, caller: &Caller, op: api::LinkEntraAccount) -> Result<()> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::LinkEntraAccount::NEEDS, &op.user)?;
        let (tenant, object) = (guid(&op.body.tenant).into(), guid(&op.body.object).into());
        let account = EntraAccount { tenant, object };
        let link = SetEntraLink { user, account, is_linked: true };
        link.check_fields()?;
        caller.propose(link.into()).await.map_err(|error| match error {
            // Both ids are well-formed, so the account is taken, or one too many.
            AdminError::Refused(Refusal::WebInvalid(reason)) => {
                AdminError::field("object", &*reason)
            }
            other => other,
        })
    }
}

#[compiled_here]
impl Handler<api::UnlinkEntraAccount> for Users {
    async fn handle(&self, caller: &Caller, op: api::UnlinkEntraAccount) -> Result<()> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::UnlinkEntraAccount::NEEDS, &op.user)?;
        let object = guid(&op.object);
        let link = state.entra_links().of(user).find(|link| *link.account.object == *object);
        let account = match link.map(|link| link.account.clone()) {
            Some(account) => account,
            None if state.imported_entra_object(user).is_some_and(|id| **id == *object) => {
                return Err(AdminError::Conflict(format!(
                    "{object} is this user's externalId from a SCIM source; change it in the \
                     identity provider"
                )));
            }
            None => return Err(AdminError::NotFound { what: "Entra account", name: object }),
        };
        caller.propose(SetEntraLink { user, account, is_linked: false }.into()).await
    }
}

/// The accounts of `user`.
pub fn views(state: &State, user: UserId) -> Vec<EntraAccountView> {
    let linked = |link: &EntraLink| EntraAccountView {
        tenant: Some(link.account.tenant.to_string()),
        object: link.account.object.to_string(),
        origin: match link.is_by_name {
            true => EntraAccountOrigin::Name,
            false => EntraAccountOrigin::Administrator,
        },
    };
    let imported = state.imported_entra_object(user).map(|object| EntraAccountView {
        tenant: None,
        object: object.to_string(),
        origin: EntraAccountOrigin::Scim,
    });
    state.entra_links().of(user).map(linked).chain(imported).collect()
}

/// Windows writes GUIDs in capitals and braces.
fn guid(typed: &str) -> String {
    typed.trim().trim_matches(['{', '}']).to_ascii_lowercase()
}
