//! Searches the groups, units and accounts of an LDAP directory.

use watchword_admin_kit::directory::{browse, cannot_search, directory, ldap_of};
use watchword_admin_kit::find::find_directory;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, DirectoryEntry};
use watchword_base::compiled_here;
use watchword_core::id::DirectoryId;
use watchword_core::state::State;
use watchword_core::sync::DirectoryPreset;
use watchword_directory::EntrySearch;

use crate::Directories;

const LIMIT_DEFAULT: u16 = 100;
/// Active Directory sends no more for one search.
const LIMIT_MAX: u16 = 1_000;

#[compiled_here]
impl Handler<api::BrowseDirectory> for Directories {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::BrowseDirectory,
    ) -> Result<Vec<DirectoryEntry>> {
        let query = op.query;
        let state = caller.state_for(api::BrowseDirectory::NEEDS).await?;
        let (id, _) = find_directory(&state, &op.name)?;
        let limit = query.limit.unwrap_or(LIMIT_DEFAULT);
        if !(1..=LIMIT_MAX).contains(&limit) {
            return Err(AdminError::invalid(format!(
                "the limit must be between 1 and {LIMIT_MAX}"
            )));
        }
        let parent = query.parent.as_deref().filter(|parent| !parent.is_empty());
        let search = EntrySearch::Words { words: query.search.trim(), parent, limit };
        browse(caller, &state, id, query.kind, search).await
    }
}

/// The product of a directory. One that was added by hand is asked for it.
pub(crate) async fn preset_of(
    caller: &Caller,
    state: &State,
    id: DirectoryId,
) -> Result<DirectoryPreset> {
    let directory = directory(state, id)?;
    let preset = match ldap_of(directory)?.preset {
        Some(preset) => Some(preset),
        None => caller.reach.directories.preset(id, directory).await?,
    };
    preset.ok_or_else(|| cannot_search(directory))
}
