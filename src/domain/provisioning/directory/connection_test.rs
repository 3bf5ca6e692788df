//! Tests a directory's new settings before they replace the present ones.
//!
//! A rejection proves that the new settings are wrong. Silence does not: the directory may be down, and
//! scripts prepare settings for servers that do not exist yet. So silence stops only a strict change,
//! and only if the present settings work.

use std::time::Duration;

use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::ConnectionTest;
use watchword_core::directory::{Bind, Directory, DirectoryKind, Ldap, Probe, RadiusTarget, USER};
use watchword_core::id::DirectoryId;
use watchword_core::limits::DIRECTORY_SERVERS_MAX;
use watchword_directory::check_filter;

use super::survey::refusal;

/// How long one test may take. Two must end before a proxy gives up on the request.
const TEST_TIMEOUT: Duration = Duration::from_secs(7);
/// How long one server may be silent in a test, so that time is left for the others.
const SERVER_TIMEOUT_MS: u64 = 4_000;

/// What a test has found.
enum Outcome {
    /// At least one server can be used.
    Works,
    /// None can, and one has rejected the settings for this reason.
    Rejected(String),
    /// None can be reached, for this reason.
    Unreachable(String),
}

/// Refuses to replace the settings of `directory` by `new`, if that would stop sign-ins.
pub(super) async fn test_before_saving(
    caller: &Caller,
    (id, directory): (DirectoryId, &Directory),
    new: &DirectoryKind,
    test: ConnectionTest,
) -> Result<()> {
    if !needs_test(&directory.kind, new, test) {
        return Ok(());
    }
    let reason = match try_connection(caller, id, directory, new).await? {
        Outcome::Works => return Ok(()),
        Outcome::Unreachable(_) if test != ConnectionTest::Strict => return Ok(()),
        Outcome::Rejected(reason) if bind_of(new) != bind_of(&directory.kind) => reason,
        // The change may be one step of a repair, such as the trust in a renewed certificate.
        Outcome::Rejected(reason) | Outcome::Unreachable(reason) => {
            match try_connection(caller, id, directory, &directory.kind).await? {
                Outcome::Works => reason,
                Outcome::Rejected(_) | Outcome::Unreachable(_) => return Ok(()),
            }
        }
    };
    Err(AdminError::invalid(format!(
        "the changes were not saved, because the connection test failed: {reason}. Correct the \
         settings, or skip the connection test"
    )))
}

async fn try_connection(
    caller: &Caller,
    id: DirectoryId,
    directory: &Directory,
    kind: &DirectoryKind,
) -> Result<Outcome> {
    let draft = Directory { kind: with_short_timeout(kind), ..directory.clone() };
    let outcome = tokio::time::timeout(TEST_TIMEOUT, try_draft(caller, id, &draft)).await;
    outcome.unwrap_or_else(|_| Ok(Outcome::Unreachable("the test timed out".to_owned())))
}

async fn try_draft(caller: &Caller, id: DirectoryId, draft: &Directory) -> Result<Outcome> {
    let directories = caller.reach.directories.for_draft();
    let Some(bind) = bind_of(&draft.kind) else {
        let silent = "no server responded; check the servers and the shared secret";
        let answers = directories.answers_status(id, draft).await?;
        return Ok(if answers { Outcome::Works } else { Outcome::Unreachable(silent.to_owned()) });
    };
    if let Bind::Search(search) = bind
        && check_filter(&search.filter.replace(USER, "user")).is_err()
    {
        return Ok(Outcome::Rejected(format!("{:?} is not a valid LDAP filter", search.filter)));
    }
    let survey = directories.survey(id, draft).await.map_err(refusal)?;
    if survey.ready().next().is_some() {
        return Ok(Outcome::Works);
    }
    let mut unreachable = Vec::new();
    for server in survey.servers {
        match server.trouble {
            Some(trouble) if trouble.is_rejected => {
                return Ok(Outcome::Rejected(trouble.reason));
            }
            Some(trouble) => unreachable.push(format!("{}: {}", server.address, trouble.reason)),
            None => {}
        }
    }
    Ok(Outcome::Unreachable(unreachable.join("; ")))
}

/// Whether the change concerns the connection, and a test could stop it. `apply` refuses a list of
/// servers that is empty or too long, with a better reason.
fn needs_test(old: &DirectoryKind, new: &DirectoryKind, test: ConnectionTest) -> bool {
    let is_valid = |servers: usize| (1..=DIRECTORY_SERVERS_MAX).contains(&servers);
    match (old, new) {
        (DirectoryKind::Ldap(old), DirectoryKind::Ldap(new)) => {
            // Without a search, there is nothing for a server to reject.
            let can_stop = match test {
                ConnectionTest::Strict => true,
                ConnectionTest::Lenient => matches!(new.bind, Bind::Search(_)),
                ConnectionTest::Skip => false,
            };
            let is_changed = *old != Ldap { timeout_ms: old.timeout_ms, ..new.clone() };
            can_stop && is_changed && is_valid(new.servers.len())
        }
        // A RADIUS server never rejects a wrong secret: it stays silent.
        (DirectoryKind::Radius(old), DirectoryKind::Radius(new)) => {
            test == ConnectionTest::Strict
                && new.probe == Probe::Status
                && (old.servers != new.servers || old.transport != new.transport)
                && is_valid(new.servers.len())
        }
        // An edit keeps the type, and winbind can be tested only with a user's password.
        _ => false,
    }
}

fn bind_of(kind: &DirectoryKind) -> Option<&Bind> {
    match kind {
        DirectoryKind::Ldap(ldap) => Some(&ldap.bind),
        DirectoryKind::Radius(_) | DirectoryKind::Winbind(_) => None,
    }
}

fn with_short_timeout(kind: &DirectoryKind) -> DirectoryKind {
    let timeout_ms = kind.timeout_ms().min(SERVER_TIMEOUT_MS);
    match kind.clone() {
        DirectoryKind::Ldap(ldap) => DirectoryKind::Ldap(Ldap { timeout_ms, ..ldap }),
        DirectoryKind::Radius(target) => {
            DirectoryKind::Radius(RadiusTarget { timeout_ms, ..target })
        }
        winbind @ DirectoryKind::Winbind(_) => winbind,
    }
}
