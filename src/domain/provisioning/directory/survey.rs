//! Finds the servers of an LDAP directory, and says which of them this node can use.

use std::time::Duration;

use watchword_admin_kit::directory::ldap_of;
use watchword_admin_kit::find::find_directory;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{
    self as api, DirectoryLocation, DirectoryServer, DirectoryServerState, DirectoryServers,
};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::directory::{LdapServer, Security, Trust};
use watchword_core::limits::DIRECTORY_SERVERS_MAX;
use watchword_directory::{Location, ServerCheck, SetupError, Survey};
use watchword_keys::tls::changed_trust;

use super::TIMEOUT_MS;
use super::health::check_directory;
use super::ldap::{parse_domain, parse_server};
use crate::Directories;

#[compiled_here]
impl Handler<api::DiscoverDirectory> for Directories {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::DiscoverDirectory,
    ) -> Result<DirectoryServers> {
        caller.state_for(api::DiscoverDirectory::NEEDS).await?;
        Ok(view(&discover(&op.body).await?.1))
    }

    fn repetition(_: &api::DiscoverDirectory) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::ListDirectoryServers> for Directories {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ListDirectoryServers,
    ) -> Result<DirectoryServers> {
        let state = caller.state_for(api::ListDirectoryServers::NEEDS).await?;
        let (id, directory) = find_directory(&state, &op.name)?;
        ldap_of(directory)?;
        Ok(view(&check_directory(caller, id, directory).await?))
    }
}

/// Finds the servers of a directory that is not saved yet.
pub(super) async fn discover(typed: &DirectoryLocation) -> Result<(Location, Survey)> {
    let location = parse_location(typed, "ldap")?;
    let survey = location.survey().await.map_err(refusal)?;
    // Some firewalls let only port 636 pass, and some servers listen only there.
    let secure = parse_location(typed, "ldaps")?;
    let differs = secure.servers.is_empty() || secure.servers != location.servers;
    if !survey.has_answer()
        && !typed.unprotected
        && differs
        && let Ok(second) = secure.survey().await
        && second.has_answer()
    {
        return Ok((secure, second));
    }
    Ok((location, survey))
}

/// `scheme` is for servers that come without one, from DNS or from the administrator.
fn parse_location(typed: &DirectoryLocation, scheme: &str) -> Result<Location> {
    let domain = parse_domain(&typed.domain)?;
    let server = |text: &String| match text.trim() {
        url if url.contains("://") => parse_server(url, typed.unprotected),
        host if host.ends_with(":636") => parse_server(&format!("ldaps://{host}"), false),
        host => parse_server(&format!("{scheme}://{host}"), typed.unprotected),
    };
    let servers = typed.servers.iter().filter(|text| !text.trim().is_empty());
    let servers: Vec<LdapServer> = servers.map(server).collect::<Result<_, _>>()?;
    if domain.is_empty() && servers.is_empty() {
        let reason = "enter the domain name, such as corp.example.org".to_owned();
        return Err(AdminError::field("location/domain", reason));
    }
    if servers.len() > DIRECTORY_SERVERS_MAX {
        let reason = format!("a directory can have at most {DIRECTORY_SERVERS_MAX} servers");
        return Err(AdminError::field("location/servers", reason));
    }
    let [authorities, fingerprints] = [&typed.authorities, &typed.fingerprints]
        .map(|texts| (!texts.is_empty()).then_some(texts.as_slice()));
    Ok(Location {
        domain: if servers.is_empty() { domain } else { "".into() },
        servers: servers.into(),
        security: match (scheme, typed.unprotected) {
            ("ldaps", _) => Security::Tls,
            (_, true) => Security::None,
            (_, false) => Security::StartTls,
        },
        trust: changed_trust(&Trust::System, authorities, fingerprints)?,
        timeout: Duration::from_millis(TIMEOUT_MS),
    })
}

/// Says what has failed, and what to do.
pub(super) fn refusal(error: SetupError) -> AdminError {
    let reason = chain(&error);
    match error {
        SetupError::Directory(error) => error.into(),
        SetupError::Dns(_) => AdminError::field(
            "location/domain",
            format!(
                "{reason}. Enter the fully qualified domain name, such as corp.example.org, and \
                 check that this node uses the domain's DNS servers; or enter a server manually"
            ),
        ),
        SetupError::Account { .. } => AdminError::field("account", reason),
        SetupError::NoBase { .. } | SetupError::Unreadable { .. } => {
            AdminError::field("base", reason)
        }
        SetupError::Trust(_) | SetupError::Server(_) => AdminError::invalid(reason),
    }
}

pub(super) fn view(survey: &Survey) -> DirectoryServers {
    let server = |ServerCheck { address, is_in_site, trouble }: &ServerCheck| DirectoryServer {
        server: address.to_string(),
        state: match trouble {
            None => DirectoryServerState::Ready,
            Some(trouble) if trouble.fingerprint.is_some() => DirectoryServerState::Untrusted,
            Some(trouble) if trouble.is_rejected => DirectoryServerState::Rejected,
            Some(_) => DirectoryServerState::Unreachable,
        },
        is_in_site: *is_in_site,
        detail: trouble.as_ref().map(|trouble| trouble.reason.clone()).unwrap_or_default(),
        fingerprint: trouble.as_ref().and_then(|trouble| trouble.fingerprint.clone()),
    };
    DirectoryServers {
        site: survey.site.clone(),
        servers: survey.servers.iter().map(server).collect(),
        dns_failure: survey.dns_failure.as_ref().map(|error| chain(error)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_that_are_given_by_hand_replace_dns() {
        let servers = ["dc1", " dc2:636 ", "ldaps://dc3", ""].map(str::to_owned).to_vec();
        let typed = DirectoryLocation { domain: "corp.test".into(), servers, ..Default::default() };
        let location = parse_location(&typed, "ldap").expect("is a location");
        let urls: Vec<_> = location.servers.iter().map(ToString::to_string).collect();
        assert_eq!(urls, ["ldap://dc1:389", "ldaps://dc2:636", "ldaps://dc3:636"]);
        assert!(location.domain.is_empty());
        assert!(parse_location(&DirectoryLocation::default(), "ldap").is_err());
    }
}
