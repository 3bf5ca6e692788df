//! The EAP methods of a client, and what they need.

use std::sync::Arc;

use watchword_api::{Advice, ClientType, Remedy, listed};
use watchword_core::client::{Client, ClientPolicy, EapMethod, FirstFactor, Source};
use watchword_core::directory::DirectoryKind;
use watchword_core::state::State;

use crate::AdminError;

pub(super) fn parse(names: &[String]) -> Result<Arc<[EapMethod]>, AdminError> {
    let mut methods = Vec::new();
    for name in names.iter().map(|name| name.trim()) {
        let Some(method) = EapMethod::named(name) else {
            let all = listed(EapMethod::ALL.map(EapMethod::name), "or");
            return Err(mistake(format!("{name:?} is not an EAP method; choose {all}")));
        };
        if !methods.contains(&method) {
            methods.push(method);
        }
    }
    Ok(methods.into())
}

/// Refuses methods that could never work for such a client.
pub(super) fn check(kind: ClientType, policy: &ClientPolicy) -> Result<(), AdminError> {
    if policy.eap.is_empty() {
        Ok(())
    } else if !matches!(kind, ClientType::Radius | ClientType::Radsec) {
        Err(mistake("only RADIUS clients send EAP"))
    } else if policy.first_factor == FirstFactor::None {
        Err(mistake(
            "with EAP, the gateway never sees the password; let Watchword or a directory check it",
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
    if state.https().certificate.is_none()
        && let Some(methods) = those(EapMethod::has_tunnel)
    {
        let text = format!(
            "application {name} cannot use {methods} until the cluster has a certificate for all nodes to present"
        );
        return Some(Advice::new(text, Remedy::UploadCertificate));
    }
    let methods = those(|method| !method.carries_text())?;
    (!checks_mschap(state, &policy.first_factor)).then(|| {
        let text = format!(
            "application {name} offers {methods}, but an LDAP directory cannot verify MS-CHAPv2; add a \
             winbind directory, or allow only EAP-TTLS with PAP and PEAP with GTC"
        );
        Advice::new(text, Remedy::edit_application(name, &[("eap", "ttls-pap,peap-gtc")]))
    })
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
