//! The names of people: how a typed name becomes one, and further names.

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, UserView};
use watchword_base::compiled_here;
use watchword_core::State;
use watchword_core::access::role::UserScope;
use watchword_core::command::{AssignApplicationName, ChangeNames};
use watchword_core::id::UserId;
use watchword_core::user::name::UserName;
use watchword_core::user::name_index::FullName;

use super::user_by_id;
use crate::Users;

/// The names of a new user.
pub(crate) struct NewNames {
    /// The name by which others see the user.
    pub(crate) shown: UserName,
    /// Further names, with their domains.
    pub(crate) others: Vec<FullName>,
}

#[compiled_here]
impl Handler<api::EditNames> for Users {
    async fn handle(&self, caller: &Caller, op: api::EditNames) -> Result<UserView> {
        let name = op.user.as_str();
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::EditNames::NEEDS, name)?;
        let names = |typed: &[String]| {
            typed.iter().map(|name| FullName::canonical(name)).collect::<Result<Vec<_>, _>>()
        };
        let (add, remove) = (names(&op.body.add)?, names(&op.body.remove)?);
        let chosen = op.body.application_name.as_deref().map(FullName::canonical).transpose()?;
        // A source owns the aliases of its users, but not their application names.
        if chosen.is_none() || !add.is_empty() || !remove.is_empty() {
            caller.propose(ChangeNames { user, add, remove }.into()).await?;
        }
        if let Some(name) = chosen {
            let name = name.to_string().into();
            caller.propose(AssignApplicationName { user, name }.into()).await?;
        }
        user_by_id(caller, user).await
    }
}

/// The names of a new user who is called `typed` and has these `aliases`. `is_shared`: somebody else
/// who is added along with this one has the name, too.
pub(crate) fn new_names(
    state: &State,
    typed: &str,
    aliases: &[String],
    is_shared: bool,
) -> Result<NewNames> {
    let name = username(typed)?;
    let others = aliases.iter().map(|alias| FullName::canonical(alias));
    let mut others = others.collect::<Result<Vec<_>, _>>()?;
    if !name.has_domain() {
        return Ok(NewNames { shown: name.bare().clone(), others });
    }
    let shown = match state.occupant(name.bare().as_str()) {
        Ok(None) if !is_shared => name.bare().clone(),
        Ok(_) | Err(_) => name.to_user_name(),
    };
    others.insert(0, name);
    Ok(NewNames { shown, others })
}

/// The name by which others will see the user `id`, who is to be called `typed`.
pub(crate) fn shown_name(state: &State, id: UserId, typed: &str) -> Result<UserName> {
    let name = username(typed)?;
    let is_free =
        state.occupant(name.bare().as_str()).is_ok_and(|one| one.is_none_or(|one| one == id));
    Ok(if is_free || !name.has_domain() { name.bare().clone() } else { name.to_user_name() })
}

/// The user name after which a page of users begins: `name` is the last of the page before.
pub(crate) fn first_after(state: &State, reach: &UserScope, name: &str) -> Result<UserName> {
    Ok(match state.named(name).filter(|(_, user)| reach.covers(Some(user))) {
        Some((_, user)) => user.name.clone(),
        // The user was deleted meanwhile, or the caller must not learn whose name this is.
        None => FullName::canonical(name)?.to_user_name(),
    })
}

/// Reads the field `username`.
fn username(typed: &str) -> Result<FullName> {
    FullName::canonical(typed).map_err(|error| AdminError::field("username", error.to_string()))
}
