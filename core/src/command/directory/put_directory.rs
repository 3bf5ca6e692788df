//! A directory that a command adds or replaces, and its checks.

use std::sync::Arc;

use crate::client::Source;
use crate::command::refusal::{check_count, check_text};
use crate::command::{Countable, Moment, Refusal, Text};
use crate::directory::{
    Bind, Directory, DirectoryKind, Ldap, RadiusTarget, RadiusTransport, Trust, USER, Winbind,
};
use crate::id::DirectoryId;
use crate::limits::{
    DIRECTORY_SERVERS_MAX, DIRECTORY_TIMEOUT_MS, KEY_BYTES_MAX, RADIUS_DIRECTORY_TIMEOUT_MS,
    SEALED_BYTES_MAX, TRUSTED_MAX, WINBIND_HELPERS,
};
use crate::state::State;

/// A directory to add, or the replacement for the one with this id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PutDirectory {
    /// Drawn at random by the proposer, or that of the directory to replace.
    pub id: DirectoryId,
    /// Unique name.
    pub name: Arc<str>,
    /// How nodes ask it.
    pub kind: DirectoryKind,
}

pub(super) fn store_directory(
    state: &mut State,
    at: Moment,
    put: &PutDirectory,
) -> Result<(), Refusal> {
    check_text(&put.name, true, Text::DirectoryName)?;
    let is_taken =
        |(id, other): (&DirectoryId, &Arc<Directory>)| *id != put.id && other.name == put.name;
    if Source::RESERVED.contains(&&*put.name) || put.name.contains(',') {
        return Err(Refusal::DirectoryNameReserved);
    }
    if state.directories.iter().any(is_taken) {
        return Err(Refusal::DirectoryExists(put.name.clone()));
    }
    let may_wait = matches!(put.kind, DirectoryKind::Radius(_)) && state.rules().has_old_servers;
    let timeouts = if may_wait { RADIUS_DIRECTORY_TIMEOUT_MS } else { DIRECTORY_TIMEOUT_MS };
    if !timeouts.contains(&put.kind.timeout_ms()) {
        return Err(Refusal::DirectoryMalformed);
    }
    match &put.kind {
        DirectoryKind::Ldap(ldap) => check_ldap(ldap)?,
        DirectoryKind::Radius(target) => check_target(target)?,
        DirectoryKind::Winbind(winbind) => check_winbind(winbind)?,
    }
    let relaying = state.clients().find(|(_, client)| client.ldap_directory() == Some(put.id));
    if let Some((_, client)) = relaying.filter(|_| !matches!(put.kind, DirectoryKind::Ldap(_))) {
        return Err(Refusal::DirectoryInUse(client.name.clone()));
    }
    // Any other kind would check only the password.
    let passing = state.old_servers().find(|(_, old)| old.directory == put.id);
    if let Some((client, _)) = passing.filter(|_| !matches!(put.kind, DirectoryKind::Radius(_))) {
        return Err(Refusal::DirectoryInUse(client.name.clone()));
    }
    let sources: Vec<_> = state.sources_of_directory(put.id).map(|(id, _)| id).collect();
    let can_search = matches!(put.kind, DirectoryKind::Ldap(Ldap { bind: Bind::Search(_), .. }));
    if let Some(&source) = sources.first().filter(|_| !can_search) {
        return Err(Refusal::UsedBySource(state.source_name(source)));
    }
    state.follow_outage_directory(put.id, &put.kind);
    // Another base or account may show other people.
    for source in sources {
        state
            .sources
            .record_mut(source)
            .into_iter()
            .for_each(|it| it.status.note_change(at.index, true));
    }
    let directory =
        Directory { name: put.name.clone(), revision: at.index, kind: put.kind.clone() };
    state.directories.insert(put.id, Arc::new(directory));
    state.directories_revision = at.index;
    Ok(())
}

fn check_ldap(ldap: &Ldap) -> Result<(), Refusal> {
    check_servers(ldap.servers.iter().map(|server| &*server.host))?;
    check_text(&ldap.domain, false, Text::Address)?;
    check_trust(&ldap.trust)?;
    let names_user = match &ldap.bind {
        Bind::Template(template) => {
            check_text(template, true, Text::BindName)?;
            template.contains(USER)
        }
        Bind::Search(search) => {
            check_text(&search.base, false, Text::BindName)?;
            check_text(&search.filter, true, Text::Filter)?;
            if let Some((name, password)) = &search.account {
                check_text(name, true, Text::BindName)?;
                if password.as_bytes().len() > SEALED_BYTES_MAX {
                    return Err(Refusal::DirectoryMalformed);
                }
            }
            search.filter.contains(USER)
        }
    };
    // With a filter or name that is the same for everybody, one password would let everybody in.
    if names_user { Ok(()) } else { Err(Refusal::DirectoryMalformed) }
}

/// Checks that at least one certificate is trusted, and not too many.
pub(in crate::command) fn check_trust(trust: &Trust) -> Result<(), Refusal> {
    let (trusted, fits) = match trust {
        Trust::System => (1, true),
        Trust::Authorities(certificates) => {
            let fits = certificates.iter().all(|certificate| certificate.len() <= KEY_BYTES_MAX);
            (certificates.len(), fits)
        }
        Trust::Fingerprints(digests) => (digests.len(), true),
    };
    check_count(trusted, TRUSTED_MAX, Countable::Trusted)?;
    if trusted > 0 && fits { Ok(()) } else { Err(Refusal::DirectoryMalformed) }
}

fn check_target(target: &RadiusTarget) -> Result<(), Refusal> {
    check_servers(target.servers.iter().map(|server| &*server.host))?;
    match &target.transport {
        RadiusTransport::Udp(secret) if secret.as_bytes().len() > SEALED_BYTES_MAX => {
            Err(Refusal::DirectoryMalformed)
        }
        RadiusTransport::Udp(_) => Ok(()),
        RadiusTransport::Tls(trust) => check_trust(trust),
    }
}

/// An administrator who may add directories must not be able to run other programs on the nodes.
fn check_winbind(winbind: &Winbind) -> Result<(), Refusal> {
    check_text(&winbind.domain, true, Text::BindName)?;
    check_text(&winbind.program, true, Text::BindName)?;
    let path = winbind.program.strip_prefix('/');
    let is_helper = path.is_some_and(|path| path.rsplit('/').next() == Some("ntlm_auth"));
    let fits = is_helper && WINBIND_HELPERS.contains(&winbind.helpers);
    if fits { Ok(()) } else { Err(Refusal::DirectoryMalformed) }
}

fn check_servers<'a>(mut hosts: impl ExactSizeIterator<Item = &'a str>) -> Result<(), Refusal> {
    check_count(hosts.len(), DIRECTORY_SERVERS_MAX, Countable::Servers)?;
    if hosts.len() == 0 {
        return Err(Refusal::DirectoryMalformed);
    }
    hosts.try_for_each(|host| check_text(host, true, Text::Address))
}
