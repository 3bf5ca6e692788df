//! Plug-ins that speak privacyIDEA's protocol: their defaults, their checks, and what to enter in Windows.

use url::Url;
use watchword_admin_kit::{AdminError, Result};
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

/// Where the credential provider for Windows reads its settings.
const REGISTRY_KEY: &str = r"HKEY_LOCAL_MACHINE\SOFTWARE\NetKnights GmbH\PrivacyIDEA-CP";

/// Refuses rules that would be unsafe with these plug-ins, or could not work.
pub(super) fn check_policy(policy: &ClientPolicy) -> Result<()> {
    if policy.first_factor == FirstFactor::None && !policy.number_matching {
        return Err(AdminError::field(
            "number_matching",
            "anyone with access to the logon screen could trigger push notifications; keep \
             number matching enabled, or configure primary authentication in Watchword",
        ));
    }
    if !policy.trusted_networks.is_empty() {
        return Err(AdminError::field(
            "trusted_networks",
            "trusted networks are not supported, because plug-ins do not report the user's IP \
             address; an RDP host in a trusted network would exempt all users from MFA",
        ));
    }
    if policy.exemptions.undelivered {
        return invalid(
            "plug-ins cannot apply an exemption after a failed voice call; remove the \
             \"undelivered\" exemption",
        );
    }
    Ok(())
}

/// `old` with these changes. `None`: the client is new.
pub(super) fn changed(
    old: Option<&PrivacyIdeaClient>,
    change: &PrivacyIdeaChange,
) -> Result<PrivacyIdeaClient> {
    let addresses = match &change.addresses {
        Some(addresses) => parse_addresses(addresses)?,
        None => old.map(|old| old.addresses.clone()).unwrap_or_default(),
    };
    match addresses.is_empty() {
        true => Err(AdminError::field(
            "addresses",
            "enter the IP addresses of the computers that run the plug-in",
        )),
        false => Ok(PrivacyIdeaClient { addresses }),
    }
}

pub(super) fn view(plug_in: &PrivacyIdeaClient, shown: ClientView) -> ClientView {
    ClientView { known_by: plug_in.addresses.iter().map(ToString::to_string).collect(), ..shown }
}

/// Refuses what only the key of a program can have.
pub(crate) fn check_key(spec: &KeySpec) -> Result<()> {
    let has_permissions = spec.permissions.as_ref().is_some_and(|all| !all.is_empty());
    match has_permissions || !spec.groups.is_empty() || spec.certificate.is_some() {
        true => invalid(
            "a plug-in's API key is part of its URL path and is used only for authentication; \
             omit permissions, groups and the certificate",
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
        FirstFactor::Sources(_) | FirstFactor::UserSource(_) => ("0", "1"),
    };
    let path = path(key.unwrap_or("KEY"));
    let values = [
        ("Registry key", REGISTRY_KEY, "All values are strings (REG_SZ)."),
        ("hostname", host, "Windows must trust this host's certificate."),
        ("custom_port", port.as_str(), ""),
        ("path", path.as_str(), "The API key is shown only once, when it is created."),
        ("two_step_send_empty_password", empty, ""),
        ("two_step_send_password", password, ""),
        // After a wrong password there is no transaction, so each passcode would count as a password.
        (
            "otp_fail_return_to_first_step",
            password,
            "If 1, a failed logon restarts at the password.",
        ),
        ("username_password", "1", "Prompts for the password first."),
        ("send_upn", "0", "Required for security."),
        ("resolve_upn", "1", "Windows translates a UPN to the account name."),
        (
            "default_realm",
            "DOMAIN",
            "NetBIOS domain name. For multiple domains, use realm-mapping.",
        ),
        ("enable_reset", "1", "Lets users restart the logon."),
        ("disable_passkey", "1", "Passkeys are not supported for Windows logon."),
        ("resolve_timeout", "5000", "In milliseconds. A timeout that is not set is unlimited."),
        ("connect_timeout", "5000", ""),
        ("send_timeout", "5000", ""),
        ("receive_timeout", "30000", ""),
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
