//! Whether sign-ins can use an LDAP directory, and for how much longer. The list of its servers, its
//! findings and its alerts all rest on one check.

use std::sync::Arc;
use std::time::Duration;

use watchword_admin_kit::{Caller, Result};
use watchword_api::{AlertCode, AlertView};
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here};
use watchword_core::directory::{Bind, Directory, DirectoryKind, Ldap, Search};
use watchword_core::id::DirectoryId;
use watchword_core::login::attempt::Reason;
use watchword_core::state::State;
use watchword_directory::{ServiceAccountStatus, Survey};

use super::survey::refusal;

/// The time from a node's start to its first check.
const FIRST_CHECK: Duration = Duration::from_secs(60);
/// The time between two checks. Each may count as a wrong password in the directory.
const CHECK_INTERVAL: Duration = Duration::from_secs(15 * 60);
/// How long before a password expires the alert begins.
const EXPIRY_WARNING: Duration = Duration::from_secs(14 * 24 * 60 * 60);

/// Checks the directories that are in use and have a service account, until the node stops.
#[compiled_here]
pub async fn watch_directories(caller: &Caller) {
    tokio::time::sleep(FIRST_CHECK).await;
    loop {
        let watched = caller.cluster.look(watched);
        for (id, directory) in watched {
            if let Err(error) = check_directory(caller, id, &directory).await {
                let (directory, error) = (&directory.name, chain(&error));
                tracing::warn!(%directory, error, "cannot check a directory");
            }
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// Checks each server as a sign-in would use it. This node's alerts follow the result.
pub(super) async fn check_directory(
    caller: &Caller,
    id: DirectoryId,
    directory: &Directory,
) -> Result<Survey> {
    let survey = caller.reach.directories.survey(id, directory).await.map_err(refusal)?;
    if survey.ready().next().is_some() {
        caller.logins.observations.recent_errors.clear_directory(&directory.name);
    }
    Ok(survey)
}

/// `alerts` with those about service accounts. A rejected account explains why its directory is
/// unavailable, so its alert replaces that one.
pub fn with_service_account_alerts(
    caller: &Caller,
    state: &State,
    mut alerts: Vec<AlertView>,
) -> Vec<AlertView> {
    for (id, directory) in watched(state) {
        let Some(alert) = service_account_alert(caller, id, &directory) else { continue };
        alerts.retain(|other| other.kind != alert.kind || other.subject != alert.subject);
        alerts.push(alert);
    }
    alerts
}

/// What is wrong with the service account, as far as this node has seen.
pub(super) fn service_account_alert(
    caller: &Caller,
    id: DirectoryId,
    directory: &Directory,
) -> Option<AlertView> {
    let ServiceAccountStatus { rejection, password_expiry } =
        caller.reach.directories.service_account(id, directory);
    let (name, now) = (&directory.name, clock::now());
    let account = format!("service account {} of directory \"{name}\"", account_of(directory)?);
    let renew = "Set a new password in the directory, and enter it in Watchword.";
    let expired = || {
        let text = format!("The password for {account} has expired. {renew}");
        AlertCode::ServiceAccountPasswordExpired.about(name, text)
    };
    match (rejection, password_expiry) {
        (Some(Reason::PasswordExpired), _) => Some(expired()),
        (Some(reason), _) => {
            let text = format!(
                "The {account} was rejected: {reason}. Check the account in the directory, and \
                 enter its current password in Watchword."
            );
            Some(AlertCode::ServiceAccountRejected.about(name, text))
        }
        (None, Some(expiry)) if expiry <= now => Some(expired()),
        (None, Some(expiry)) if expiry.ms_since(now) <= clock::in_ms(EXPIRY_WARNING) => {
            let text = format!(
                "The password for {account} expires at {}, and its users then cannot sign in. \
                 {renew}",
                clock::rfc3339(expiry)
            );
            Some(AlertCode::ServiceAccountPasswordExpiring.about(name, text))
        }
        (None, _) => None,
    }
}

/// The directories that have a service account, and that an application or a sync source uses.
fn watched(state: &State) -> Vec<(DirectoryId, Arc<Directory>)> {
    let is_used = |id: DirectoryId| {
        state.clients().any(|(_, client)| client.policy.asks(id))
            || state.sources_of_directory(id).next().is_some()
    };
    let all = state.directories().filter(|(id, it)| account_of(it).is_some() && is_used(*id));
    all.map(|(id, directory)| (id, directory.clone())).collect()
}

fn account_of(directory: &Directory) -> Option<&str> {
    match &directory.kind {
        DirectoryKind::Ldap(Ldap { bind: Bind::Search(Search { account, .. }), .. }) => {
            account.as_ref().map(|(name, _)| &**name)
        }
        DirectoryKind::Ldap(_) | DirectoryKind::Radius(_) | DirectoryKind::Winbind(_) => None,
    }
}
