//! Finds records by the names that callers give them.

use std::sync::Arc;

use watchword_core::client::Client;
use watchword_core::directory::Directory;
use watchword_core::id::{ClientId, DirectoryId, SourceId};
use watchword_core::outage::OutagePlan;
use watchword_core::state::State;
use watchword_core::sync::SyncSource;
use watchword_core::user::UserEntry;
use watchword_core::user::name::NameError;
use watchword_core::user::name_index::FullName;

use crate::{AdminError, Result};

/// The user called `name`, in any spelling. A sign-in may find a user under a domain that is not known
/// to be theirs. An administrator must not change somebody else by it.
pub fn find_user<'a>(state: &'a State, name: &str) -> Result<UserEntry<'a>> {
    let unknown = || AdminError::NotFound { what: "user", name: name.to_owned() };
    let whole = FullName::canonical(name)?;
    let found = match state.find_user(name) {
        Err(NameError::OtherDomain) => None,
        Err(NameError::Shared) if whole.has_domain() => None,
        Err(NameError::Shared) => {
            let all = state.called_alike(&whole).join(" and ");
            return Err(AdminError::invalid(format!("multiple users match {name}: {all}")));
        }
        found => found?,
    };
    let id = found.filter(|id| !state.is_from_elsewhere(*id, &whole)).ok_or_else(unknown)?;
    if !state.has_domain_of(id, name) {
        return Err(unknown());
    }
    Ok((id, state.user(id).ok_or_else(unknown)?))
}

pub fn find_source<'a>(state: &'a State, name: &str) -> Result<(SourceId, &'a Arc<SyncSource>)> {
    state
        .source_by_name(name)
        .ok_or_else(|| AdminError::NotFound { what: "sync source", name: name.to_owned() })
}

pub fn find_directory<'a>(
    state: &'a State,
    name: &str,
) -> Result<(DirectoryId, &'a Arc<Directory>)> {
    state
        .directory_by_name(name)
        .ok_or_else(|| AdminError::NotFound { what: "directory", name: name.to_owned() })
}

/// The outage plan of the directory `name`.
pub fn find_outage_plan<'a>(state: &'a State, name: &str) -> Result<(DirectoryId, &'a OutagePlan)> {
    let (id, _) = find_directory(state, name)?;
    let plan = state.outage_plan(id);
    Ok((
        id,
        plan.ok_or_else(|| AdminError::NotFound { what: "outage plan", name: name.to_owned() })?,
    ))
}

pub fn find_client<'a>(state: &'a State, name: &str) -> Result<(ClientId, &'a Client)> {
    state
        .client_by_name(name)
        .ok_or_else(|| AdminError::NotFound { what: "application", name: name.to_owned() })
}
