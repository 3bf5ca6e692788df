//! Searches the groups, units and accounts of an LDAP directory.

use watchword_api::{self as api, DirectoryEntry, DirectoryEntryKind};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::directory::Directory;
use watchword_core::id::{DirectoryId, ObjectId};
use watchword_core::state::State;
use watchword_core::sync::DirectoryPreset;
use watchword_directory::{BrowsedEntry, EntryKind, EntrySearch};

use super::find_directory;
use super::survey::ldap_of;
use crate::{Admin, AdminError, Handler};

const LIMIT_DEFAULT: u16 = 100;
/// Active Directory sends no more for one search.
const LIMIT_MAX: u16 = 1_000;

#[compiled_here]
impl Handler<api::BrowseDirectory> for Admin {
    async fn handle(&self, op: api::BrowseDirectory) -> Result<Vec<DirectoryEntry>, AdminError> {
        let query = op.query;
        let state = self.state_for(api::BrowseDirectory::NEEDS).await?;
        let (id, _) = find_directory(&state, &op.name)?;
        let limit = query.limit.unwrap_or(LIMIT_DEFAULT);
        if !(1..=LIMIT_MAX).contains(&limit) {
            return Err(AdminError::invalid(format!(
                "the limit must be between 1 and {LIMIT_MAX}"
            )));
        }
        let parent = query.parent.as_deref().filter(|parent| !parent.is_empty());
        let search = EntrySearch::Words { words: query.search.trim(), parent, limit };
        self.browse(&state, id, query.kind, search).await
    }
}

impl Admin {
    /// The one group or unit that an administrator means by `typed`: a name, a path, a distinguished
    /// name or an id.
    pub(crate) async fn find_entry(
        &self,
        state: &State,
        id: DirectoryId,
        kind: DirectoryEntryKind,
        typed: &str,
    ) -> Result<DirectoryEntry, AdminError> {
        let typed = typed.trim();
        let exact = match typed.replace('-', "").parse::<ObjectId>() {
            Ok(object) => Some(EntrySearch::Id(object)),
            Err(_) => typed.contains('=').then_some(EntrySearch::Dn(typed)),
        };
        let mut found = Vec::new();
        for search in exact.into_iter().chain([EntrySearch::Name(typed)]) {
            if found.is_empty() {
                found = self.browse(state, id, kind, search).await?;
            }
        }
        // A path such as Staff/Sales, or a name with its domain, such as CORP\Sales.
        if let (true, Some((_, name))) = (found.is_empty(), typed.rsplit_once(['/', '\\'])) {
            found = self.browse(state, id, kind, EntrySearch::Name(name)).await?;
            let end = format!("/{}", typed.trim_start_matches('/')).to_lowercase();
            let is_meant = |entry: &DirectoryEntry| {
                !typed.contains('/') || format!("/{}", entry.path.to_lowercase()).ends_with(&end)
            };
            found.retain(is_meant);
        }
        let directory = &directory(state, id)?.name;
        match <[_; 1]>::try_from(found) {
            Ok([only]) => Ok(only),
            Err(none) if none.is_empty() => Err(AdminError::invalid(format!(
                "{kind} {typed:?} not found in directory {directory}"
            ))),
            Err(several) => {
                let paths: Vec<_> = several.into_iter().map(|entry| entry.path).collect();
                Err(AdminError::invalid(format!(
                    "multiple {kind}s named {typed:?} found in directory {directory}; specify \
                     one of these paths: {}",
                    paths.join("; ")
                )))
            }
        }
    }

    /// The product of a directory. One that was added by hand is asked for it.
    pub(crate) async fn preset_of(
        &self,
        state: &State,
        id: DirectoryId,
    ) -> Result<DirectoryPreset, AdminError> {
        let directory = directory(state, id)?;
        let preset = match ldap_of(directory)?.preset {
            Some(preset) => Some(preset),
            None => self.reach.directories.preset(id, directory).await?,
        };
        preset.ok_or_else(|| cannot_search(directory))
    }

    async fn browse(
        &self,
        state: &State,
        id: DirectoryId,
        kind: DirectoryEntryKind,
        search: EntrySearch<'_>,
    ) -> Result<Vec<DirectoryEntry>, AdminError> {
        let directory = directory(state, id)?;
        ldap_of(directory)?;
        let class = match kind {
            DirectoryEntryKind::Group => EntryKind::Group,
            DirectoryEntryKind::Unit => EntryKind::Unit,
            DirectoryEntryKind::Account => EntryKind::Account,
        };
        let found = self.reach.directories.browse(id, directory, class, &search).await?;
        let view = |BrowsedEntry { id, dn, path, description }| {
            let (name, path) = (path.last().cloned().unwrap_or_default(), path.join("/"));
            DirectoryEntry { kind, id: uuid(id), dn, name, path, description }
        };
        Ok(found.ok_or_else(|| cannot_search(directory))?.into_iter().map(view).collect())
    }
}

/// An id as directories' own tools show it (RFC 9562 section 4).
pub(crate) fn uuid(id: ObjectId) -> String {
    id.to_uuid()
}

fn directory(state: &State, id: DirectoryId) -> Result<&Directory, AdminError> {
    let directory = state.directory(id).ok_or(Refusal::DirectoryUnknown)?;
    Ok(directory.as_ref())
}

fn cannot_search(directory: &Directory) -> AdminError {
    AdminError::invalid(format!(
        "cannot search directory {}, because it uses a bind template; configure a base DN, a \
         user filter and a service account",
        directory.name
    ))
}
