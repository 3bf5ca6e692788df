//! Adds an LDAP directory from its domain, an account and its password, and has the portal and the
//! console use it.

use std::sync::Arc;

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, Advice, ConnectedDirectory, DirectoryLockout, DirectoryServer, DirectoryServers,
    Remedy,
};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::command::{AddDirectory, PutDirectory};
use watchword_core::directory::{Bind, DirectoryKind, Ldap, Search, Trust};
use watchword_core::id::DirectoryId;
use watchword_directory::{Description, Location, Lockout, Survey};
use watchword_keys::Owner;
use zeroize::Zeroizing;

use super::ldap::parse_domain;
use super::survey::{discover, refusal, view};
use super::{TIMEOUT_MS, lockout};
use crate::Directories;

#[compiled_here]
impl Handler<api::ConnectDirectory> for Directories {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ConnectDirectory,
    ) -> Result<ConnectedDirectory> {
        let spec = op.body;
        let password = Zeroizing::new(spec.password);
        let account = account(&spec.account, &password)?;
        let domain = parse_domain(&spec.location.domain)?;
        let state = caller.state_for(api::ConnectDirectory::NEEDS).await?;
        let id = DirectoryId(caller.draw()?);
        let name = spec.name.as_deref().map(str::trim).filter(|name| !name.is_empty());
        // Before the directory sees the password. A copy of this request finds its own directory.
        if let Some((_, other)) =
            state.directory_by_name(name.unwrap_or(&domain)).filter(|(other, _)| *other != id)
        {
            return Err(Refusal::DirectoryExists(other.name.clone()).into());
        }

        let (location, survey) = discover(&spec.location).await?;
        let Some(server) = survey.ready().next().cloned() else {
            return Err(none_ready(&survey));
        };
        let base = spec.base.as_deref().unwrap_or_default().trim();
        let found = location.describe(&server, account, &domain, base).await.map_err(refusal)?;
        let by_authority = trust_authorities(&location, &survey, &found).await;
        let has_switched = by_authority.is_some();
        let (location, survey) = by_authority.unwrap_or((location, survey));

        let known = [name.unwrap_or_default(), &*domain, found.domain.as_str(), &*server.host];
        let name = known.into_iter().find(|name| !name.is_empty()).unwrap_or_default().to_owned();
        let sealed = || caller.keys.seal(Owner::DirectorySecret(id), password.as_bytes());
        let account = match account {
            Some(_) => Some((Arc::from(found.account.as_str()), sealed()?)),
            None => None,
        };
        let (base, filter) = (found.base.as_str().into(), found.filter.as_str().into());
        let kind = DirectoryKind::Ldap(Ldap {
            servers: survey.servers.iter().map(|server| server.address.clone()).collect(),
            trust: location.trust.clone(),
            bind: Bind::Search(Search { base, filter, account }),
            timeout_ms: TIMEOUT_MS,
            domain: location.domain.clone(),
            preset: Some(found.preset),
        });
        caller
            .propose(AddDirectory(PutDirectory { id, name: name.as_str().into(), kind }).into())
            .await?;

        let servers = view(&survey);
        let mut advice = lockout::advice(&state, &name, &found.lockouts);
        advice.extend(remarks(&name, &found, &servers));
        advice.extend(trust_remark(&name, &location.trust, has_switched));
        let lockout =
            |&Lockout { failures, seconds }: &Lockout| DirectoryLockout { failures, seconds };
        let lockouts = found.lockouts.iter().map(lockout).collect();
        let directory = caller.call(self, api::ShowDirectory { name }).await?.record;
        let (advice, findings) = (Advice::sentences(&advice), advice);
        Ok(ConnectedDirectory { directory, found: servers, lockouts, advice, findings })
    }
}

/// The account and its password. A bind with an empty password would check nothing, and succeed.
fn account<'a>(name: &'a str, password: &'a str) -> Result<Option<(&'a str, &'a str)>> {
    let missing = |name, reason: &str| Err(AdminError::field(name, reason));
    match (name.trim(), password) {
        ("", "") => Ok(None),
        ("", _) => missing("account", "a service account is required when a password is specified"),
        (_, "") => missing("password", "the service account password is required"),
        account => Ok(Some(account)),
    }
}

/// Replaces accepted fingerprints by the authorities that the directory publishes, if these have
/// issued the accepted certificates. Renewed certificates and new controllers then work by themselves.
async fn trust_authorities(
    location: &Location,
    survey: &Survey,
    found: &Description,
) -> Option<(Location, Survey)> {
    if !matches!(location.trust, Trust::Fingerprints(_)) || found.authorities.is_empty() {
        return None;
    }
    let trust = Trust::Authorities(found.authorities.as_slice().into());
    let location = Location { trust, ..location.clone() };
    let second = location.survey().await.ok()?;
    let loses_none = survey.ready().all(|server| second.ready().any(|other| other == server));
    loses_none.then_some((location, second))
}

fn none_ready(survey: &Survey) -> AdminError {
    let found = view(survey);
    let lacks_tls = survey.servers.iter().flat_map(|it| &it.trouble).any(|it| it.lacks_tls);
    let troubles: Vec<_> = found.servers.iter().map(trouble).collect();
    let remedy = match found.untrusted().next() {
        Some(_) => {
            "If a fingerprint matches the server's certificate, trust that fingerprint, or \
             provide the CA certificate"
        }
        None if lacks_tls => {
            // Connecting without TLS is no way out: a domain that requires signing rejects it.
            "Install a certificate on the server. On a domain controller, enroll a Kerberos \
             Authentication certificate from your enterprise CA (AD CS), or import a Server \
             Authentication certificate for its DNS name, with the private key, into the local \
             computer's Personal store. Then connect again"
        }
        None => {
            "Check the hostname and the firewall; nodes require LDAP with TLS on port 389 or 636"
        }
    };
    let troubles = troubles.join("; ");
    AdminError::field(
        "location/servers",
        format!("{troubles}. {remedy}. The password was not sent"),
    )
}

fn trouble(DirectoryServer { server, detail, fingerprint, .. }: &DirectoryServer) -> String {
    match fingerprint {
        Some(fingerprint) => format!("{server}: {detail} (SHA-256 fingerprint {fingerprint})"),
        None => format!("{server}: {detail}"),
    }
}

/// What does not work yet, although the directory was added.
fn remarks(name: &str, found: &Description, servers: &DirectoryServers) -> Vec<Advice> {
    let untrusted = servers.untrusted().map(|server| {
        let text = format!("{}; to use that server, trust its certificate", trouble(server));
        Advice::new(text, Remedy::TrustDirectory { directory: name.to_owned() })
    });
    let empty = (!found.shows_people).then(|| {
        format!(
            "no users found under {}; check that the service account has read permission",
            found.base
        )
        .into()
    });
    untrusted.chain(empty).collect()
}

fn trust_remark(name: &str, trust: &Trust, has_switched: bool) -> Option<Advice> {
    match trust {
        Trust::Authorities(_) if has_switched => Some(
            "Watchword now trusts the issuing CA published in the directory, so renewed \
             certificates and new servers are trusted automatically"
                .to_owned()
                .into(),
        ),
        Trust::Fingerprints(_) => Some(Advice::new(
            "when a server's certificate is renewed, you must trust the new certificate",
            Remedy::TrustDirectory { directory: name.to_owned() },
        )),
        Trust::System | Trust::Authorities(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use watchword_directory::{ServerCheck, ServerTrouble};

    use super::*;
    use crate::directory::ldap::parse_server;

    #[test]
    fn the_firewall_is_not_blamed_for_a_server_without_a_certificate() {
        for lacks_tls in [true, false] {
            let address = parse_server("ldap://dc1", false).expect("a server");
            let trouble = Some(ServerTrouble {
                reason: String::new(),
                fingerprint: None,
                lacks_tls,
                is_rejected: false,
            });
            let servers = vec![ServerCheck { address, is_in_site: false, trouble }];
            let said = none_ready(&Survey { site: None, servers, dns_failure: None }).to_string();
            let remedies = (said.contains("Install a certificate"), said.contains("firewall"));
            assert_eq!(remedies, (lacks_tls, !lacks_tls), "{said}");
            assert_eq!(said.contains("Personal store"), lacks_tls, "{said}");
            assert!(!said.contains("unprotected"), "{said}");
        }
    }
}
