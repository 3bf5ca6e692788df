//! Plug-ins that speak privacyIDEA's protocol: their defaults, their checks, and what to enter in Windows.

use url::Url;
use watchword_api::{
    Advice, ClientSetup, ClientView, KeySpec, PRIVACYIDEA_PATH, PrivacyIdeaChange, Remedy,
};
use watchword_base::clock;
use watchword_core::access::Holder;
use watchword_core::client::{Client, ClientPolicy, FirstFactor, PrivacyIdeaClient};
use watchword_core::id::ClientId;
use watchword_core::state::State;

use super::setup::value;
use super::{invalid, parse_addresses};
use crate::AdminError;

/// Where the credential provider for Windows reads its settings.
const REGISTRY_KEY: &str = r"HKEY_LOCAL_MACHINE\SOFTWARE\NetKnights GmbH\PrivacyIDEA-CP";

/// Refuses rules that would be unsafe with these plug-ins, or could not work.
pub(super) fn check_policy(policy: &ClientPolicy) -> Result<(), AdminError> {
    if policy.first_factor == FirstFactor::None && !policy.number_matching {
        return Err(AdminError::field(
            "number_matching",
            "anyone at a logon screen could send push notifications to a user; keep number \
             matching on, or have Watchword verify the password first",
        ));
    }
    if !policy.trusted_networks.is_empty() {
        return Err(AdminError::field(
            "trusted_networks",
            "a plug-in does not say where its users are, so it can have no trusted networks; an RDP host in \
             such a network would let everybody in",
        ));
    }
    if policy.exemptions.undelivered {
        return invalid(
            "a plug-in cannot learn that a user is exempt after a call has failed; leave out the exemption \
             undelivered",
        );
    }
    Ok(())
}

/// `old` with these changes. `None`: the client is new.
pub(super) fn changed(
    old: Option<&PrivacyIdeaClient>,
    change: &PrivacyIdeaChange,
) -> Result<PrivacyIdeaClient, AdminError> {
    let addresses = match &change.addresses {
        Some(addresses) => parse_addresses(addresses)?,
        None => old.map(|old| old.addresses.clone()).unwrap_or_default(),
    };
    match addresses.is_empty() {
        true => Err(AdminError::field(
            "addresses",
            "name the addresses of the computers that have the plug-in",
        )),
        false => Ok(PrivacyIdeaClient { addresses }),
    }
}

pub(super) fn view(plug_in: &PrivacyIdeaClient, shown: ClientView) -> ClientView {
    ClientView { known_by: plug_in.addresses.iter().map(ToString::to_string).collect(), ..shown }
}

/// Refuses what only the key of a program can have.
pub(crate) fn check_key(spec: &KeySpec) -> Result<(), AdminError> {
    let has_permissions = spec.permissions.as_ref().is_some_and(|all| !all.is_empty());
    match has_permissions || !spec.groups.is_empty() || spec.certificate.is_some() {
        true => invalid(
            "the key of a plug-in is part of its path, and only asks for logins; leave out permissions, groups \
             and the certificate",
        ),
        false => Ok(()),
    }
}

/// The path for a plug-in that has `key`.
pub(crate) fn path(key: &str) -> String {
    format!("{PRIVACYIDEA_PATH}/{key}")
}

/// The registry values for the credential provider. `key` is one that was just made.
pub(super) fn setup(
    state: &State,
    id: ClientId,
    client: &Client,
    key: Option<&str>,
) -> ClientSetup {
    let url = Url::parse(&state.settings().app_url()).ok().filter(|url| url.scheme() == "https");
    let host = url.as_ref().and_then(Url::host_str).unwrap_or("HOST");
    let port = url.as_ref().and_then(Url::port_or_known_default).unwrap_or(443).to_string();
    let (empty, password) = match client.policy.first_factor {
        FirstFactor::None => ("1", "0"),
        FirstFactor::Sources(_) => ("0", "1"),
    };
    let path = path(key.unwrap_or("KEY"));
    let values = [
        ("Registry key", REGISTRY_KEY, "All values are strings (REG_SZ)."),
        ("hostname", host, "Windows must trust its certificate."),
        ("custom_port", port.as_str(), ""),
        ("path", path.as_str(), "A key is shown once, when it is made."),
        ("two_step_send_empty_password", empty, ""),
        ("two_step_send_password", password, ""),
        ("username_password", "1", "The password comes first."),
        ("send_upn", "0", "Required for security."),
        ("resolve_upn", "1", "Windows translates a UPN to the account name."),
        ("default_realm", "DOMAIN", "NetBIOS domain name. Several domains: use realm-mapping."),
        ("enable_reset", "1", "People can start again."),
        ("disable_passkey", "1", "Passkeys do not work here."),
        ("connect_timeout", "5000", "Milliseconds."),
    ];
    let values = values.map(|(name, text, note)| value(name, text, note));
    let no_url = url.is_none().then(|| {
        let text = "the public URL is not an HTTPS URL; set one, or enter a node's hostname and port in the plug-in";
        Advice::new(text, Remedy::edit_setting("app.url"))
    });
    let no_key = (!has_key(state, id)).then(|| {
        let application = client.name.to_string();
        let text = format!("application {application} has no valid API key");
        Advice::new(text, Remedy::CreateApiKey { application })
    });
    ClientSetup::new(values.into(), no_url.into_iter().chain(no_key))
}

fn has_key(state: &State, id: ClientId) -> bool {
    state.accesses().iter().any(|(_, key)| {
        key.is_open(clock::now())
            && matches!(key.holder, Holder::Application { client, .. } if client == id)
    })
}
