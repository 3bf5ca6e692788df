//! Looks entries up in a directory, and names the sources of passwords.

use std::sync::Arc;

use watchword_api::{DirectoryEntry, DirectoryEntryKind, PasswordSource, PasswordSources, TextOf};
use watchword_core::Refusal;
use watchword_core::client::{FirstFactor, Source};
use watchword_core::directory::{Bind, Directory, DirectoryKind, Ldap};
use watchword_core::id::{DirectoryId, ObjectId};
use watchword_core::state::State;
use watchword_directory::{BrowsedEntry, EntryKind, EntrySearch};

use crate::find::find_directory;
use crate::{AdminError, Caller, Result};

/// The one group or unit that an administrator means by `typed`: a name, a path, a distinguished
/// name or an id.
pub async fn find_entry(
    caller: &Caller,
    state: &State,
    id: DirectoryId,
    kind: DirectoryEntryKind,
    typed: &str,
) -> Result<DirectoryEntry> {
    let typed = typed.trim();
    let exact = match typed.replace('-', "").parse::<ObjectId>() {
        Ok(object) => Some(EntrySearch::Id(object)),
        Err(_) => typed.contains('=').then_some(EntrySearch::Dn(typed)),
    };
    let mut found = Vec::new();
    for search in exact.into_iter().chain([EntrySearch::Name(typed)]) {
        if found.is_empty() {
            found = browse(caller, state, id, kind, search).await?;
        }
    }
    // A path such as Staff/Sales, or a name with its domain, such as CORP\Sales.
    if let (true, Some((_, name))) = (found.is_empty(), typed.rsplit_once(['/', '\\'])) {
        found = browse(caller, state, id, kind, EntrySearch::Name(name)).await?;
        let end = format!("/{}", typed.trim_start_matches('/')).to_lowercase();
        let is_meant = |entry: &DirectoryEntry| {
            !typed.contains('/') || format!("/{}", entry.path.to_lowercase()).ends_with(&end)
        };
        found.retain(is_meant);
    }
    let directory = &directory(state, id)?.name;
    match <[_; 1]>::try_from(found) {
        Ok([only]) => Ok(only),
        Err(none) if none.is_empty() => {
            Err(AdminError::invalid(format!("{kind} {typed:?} not found in directory {directory}")))
        }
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

pub async fn browse(
    caller: &Caller,
    state: &State,
    id: DirectoryId,
    kind: DirectoryEntryKind,
    search: EntrySearch<'_>,
) -> Result<Vec<DirectoryEntry>> {
    let directory = directory(state, id)?;
    ldap_of(directory)?;
    let class = match kind {
        DirectoryEntryKind::Group => EntryKind::Group,
        DirectoryEntryKind::Unit => EntryKind::Unit,
        DirectoryEntryKind::Account => EntryKind::Account,
    };
    let found = caller.reach.directories.browse(id, directory, class, &search).await?;
    let view = |BrowsedEntry { id, dn, path, description }| {
        let (name, path) = (path.last().cloned().unwrap_or_default(), path.join("/"));
        DirectoryEntry { kind, id: uuid(id), dn, name, path, description }
    };
    Ok(found.ok_or_else(|| cannot_search(directory))?.into_iter().map(view).collect())
}

/// An id as directories' own tools show it (RFC 9562 section 4).
pub fn uuid(id: ObjectId) -> String {
    id.to_uuid()
}

pub fn directory(state: &State, id: DirectoryId) -> Result<&Directory> {
    let directory = state.directory(id).ok_or(Refusal::DirectoryUnknown)?;
    Ok(directory.as_ref())
}

pub fn cannot_search(directory: &Directory) -> AdminError {
    AdminError::invalid(format!(
        "cannot search directory {}, because it uses a bind template; configure a base DN, a \
         user filter and a service account",
        directory.name
    ))
}

/// Looks up the directories that `text` names.
pub fn resolve_first_factor(state: &State, text: &TextOf<PasswordSources>) -> Result<FirstFactor> {
    let Ok(PasswordSources(named)) = text.parse();
    if named.is_empty() {
        return Ok(FirstFactor::None);
    }
    let is_keyword = |named: &PasswordSource| {
        matches!(named, PasswordSource::Directory(name) if name == PasswordSources::USER_SOURCE)
            && state.directory_by_name(PasswordSources::USER_SOURCE).is_none()
    };
    if named.iter().any(is_keyword) {
        if named.len() > 1 {
            return Err(AdminError::invalid("user-source cannot be combined with other sources"));
        }
        return Ok(FirstFactor::UserSource(state.user_sources()));
    }
    let source = |named: &PasswordSource| match named {
        PasswordSource::Local => Ok(Source::Local),
        PasswordSource::Directory(name) => {
            find_directory(state, name).map(|(id, _)| Source::Directory(id))
        }
    };
    let sources: Arc<[Source]> = named.iter().map(source).collect::<Result<_, _>>()?;
    if let Some((_, others)) = sources.split_last()
        && let Some(name) = others.iter().find_map(|source| hides_strangers(state, source))
    {
        return Err(AdminError::invalid(format!(
            "directory {name} must be last in the list, because its bind template cannot \
             distinguish an unknown user from an incorrect password; move it to the end, or \
             configure a base DN and a user filter"
        )));
    }
    Ok(FirstFactor::Sources(sources))
}

/// The name of a directory that does not say whether it knows a user. An LDAP server does not say
/// it when users bind by the names of their entries. Active Directory, which takes other names,
/// does.
fn hides_strangers<'a>(state: &'a State, source: &Source) -> Option<&'a str> {
    let Source::Directory(id) = source else { return None };
    let directory = state.directory(*id)?;
    match &directory.kind {
        DirectoryKind::Ldap(Ldap { bind: Bind::Template(template), .. }) => {
            template.contains('=').then_some(&*directory.name)
        }
        DirectoryKind::Ldap(_) | DirectoryKind::Radius(_) | DirectoryKind::Winbind(_) => None,
    }
}

/// The inverse of [`resolve_first_factor`].
pub fn first_factor_text(state: &State, first: &FirstFactor) -> TextOf<PasswordSources> {
    if let FirstFactor::UserSource(_) = first {
        return PasswordSources::USER_SOURCE.into();
    }
    let named = |source: &Source| match source {
        Source::Local => PasswordSource::Local,
        Source::Directory(id) => {
            PasswordSource::Directory(state.directory(*id).map_or("?", |it| &it.name).to_owned())
        }
    };
    TextOf::new(PasswordSources(first.sources().iter().map(named).collect()))
}

/// The settings of a directory that must be one of LDAP.
pub fn ldap_of(directory: &Directory) -> Result<&Ldap> {
    match &directory.kind {
        DirectoryKind::Ldap(ldap) => Ok(ldap),
        DirectoryKind::Radius(_) | DirectoryKind::Winbind(_) => Err(AdminError::invalid(format!(
            "directory {} is not an LDAP directory",
            directory.name
        ))),
    }
}
