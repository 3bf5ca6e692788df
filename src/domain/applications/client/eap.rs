//! The EAP methods of a client, and what they need.

use std::sync::Arc;

use watchword_admin_kit::certificate::eap_defects;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{Advice, ClientType, Remedy, listed};
use watchword_core::client::{Client, ClientPolicy, EapMethod, FirstFactor, Source};
use watchword_core::directory::DirectoryKind;
use watchword_core::state::State;

pub(super) fn parse(names: &[String]) -> Result<Arc<[EapMethod]>> {
    let mut methods = Vec::new();
    for name in names.iter().map(|name| name.trim()) {
        let Some(method) = EapMethod::named(name) else {
            let all = listed(EapMethod::ALL.map(EapMethod::name), "or");
            return Err(mistake(format!("unknown EAP method {name:?}; choose {all}")));
        };
        if !methods.contains(&method) {
            methods.push(method);
        }
    }
    Ok(methods.into())
}

/// Refuses methods that could never work for such a client.
pub(super) fn check(kind: ClientType, policy: &ClientPolicy) -> Result<()> {
    if policy.eap.is_empty() {
        Ok(())
    } else if !matches!(kind, ClientType::Radius | ClientType::Radsec) {
        Err(mistake("EAP methods apply only to RADIUS applications"))
    } else if policy.first_factor == FirstFactor::None {
        Err(mistake(
            "EAP requires primary authentication by Watchword or a directory, because the \
             RADIUS client never sees the password",
        ))
    } else {
        Ok(())
    }
}

/// Warns of a method that cannot work as things are.
pub(super) fn advice(state: &State, client: &Client) -> Option<Advice> {
    let (name, policy) = (&client.name, &client.policy);
    let those = |fits: fn(EapMethod) -> bool| {
        let fitting = policy.eap.iter().filter(|method| fits(**method));
        Some(listed(fitting.map(|method| method.name()), "and")).filter(|it| !it.is_empty())
    };
    if state.presented_eap_certificate().is_none()
        && let Some(methods) = those(EapMethod::has_tunnel)
    {
        let text = format!(
            "application {name} cannot use {methods} until a cluster certificate is installed"
        );
        return Some(Advice::new(text, Remedy::UploadCertificate));
    }
    let methods = those(|method| !method.carries_text())?;
    (!checks_mschap(state, &policy.first_factor)).then(|| {
        let text = format!(
            "application {name} allows {methods}, but MS-CHAPv2 is not supported with an LDAP \
             directory; add a directory that uses winbind, or allow only EAP-TTLS with PAP and \
             PEAP with GTC"
        );
        let remedy = Remedy::edit_application(name, &[("eap", "ttls-pap,peap-gtc")]);
        Advice::new(text, remedy)
    })
}

/// Warns of a certificate that Windows may reject in the client's tunnels.
pub(super) fn certificate_advice(state: &State, client: &Client) -> Option<Advice> {
    if !client.policy.eap.iter().any(|method| method.has_tunnel()) {
        return None;
    }
    let text = format!(
        "Windows devices may reject the certificate for application {} because it has {}; upload \
         an EAP certificate that meets the Windows requirements",
        client.name,
        eap_defects(state)?
    );
    Some(Advice::new(text, Remedy::UploadEapCertificate))
}

/// The methods for a new client whose product usually sends `usual`. If its sources cannot check
/// MS-CHAPv2, these are the methods that carry the password.
pub(super) fn usable(state: &State, first_factor: &FirstFactor, usual: Vec<String>) -> Vec<String> {
    if checks_mschap(state, first_factor) {
        return usual;
    }
    let methods = EapMethod::ALL.into_iter().filter(|method| method.carries_text());
    methods.map(|method| method.name().to_owned()).collect()
}

/// Whether one of the sources can check a response of MS-CHAPv2.
fn checks_mschap(state: &State, first_factor: &FirstFactor) -> bool {
    first_factor.sources().iter().any(|source| match source {
        Source::Local => true,
        Source::Directory(id) => {
            state.directory(*id).is_some_and(|it| !matches!(it.kind, DirectoryKind::Ldap(_)))
        }
    })
}

fn mistake(reason: impl Into<String>) -> AdminError {
    AdminError::field("eap", reason)
}
