//! How the commands show clients.

use std::fmt::Debug;
use std::time::Duration;

use watchword_api::{AllowedMethods, ClientSetup, ClientType, ClientView, ExemptUserView};
use watchword_core::client::{Requirement, SecondFactor};

use super::{adfs, ldap, radius, web};
use crate::terminal::output::{Listing, properties, table};

/// A name, and its value.
pub(crate) type Row = (&'static str, String);

/// One client with all its rules.
pub(super) fn show(client: &ClientView) -> Listing {
    let groups = &client.allowed_groups;
    let groups = if groups.is_empty() { "all users".to_owned() } else { groups.join("\n") };
    let first = [
        ("application", client.name.clone()),
        ("id", client.id.clone()),
        ("type", client.kind.to_string()),
        ("identified by", client.known_by.join(", ")),
        ("display name", client.application.clone()),
        ("allowed groups", groups),
        ("primary authentication", client.first_factor.to_string()),
    ];
    let last = [
        ("passcode input", word(client.passcode_input)),
        ("number matching", yes_or_no_text(client.number_matching)),
        ("timeout", format!("{} ms", client.timeout_ms)),
        (
            "requests per second",
            if client.rate == 0 { "unlimited".to_owned() } else { client.rate.to_string() },
        ),
    ];
    let common = first
        .into_iter()
        .chain(client.shared_policy.clone().map(|name| ("shared policy", name)))
        .chain(rule_rows(client))
        .chain(exempt_users_row(&client.exempt_users))
        .chain(last)
        .chain(client.passkey_alone.then(|| ("passwordless sign-in", yes_or_no_text(true))));
    let own = match client.kind {
        ClientType::Radius => radius::rows(client),
        ClientType::Radsec => radius::common_rows(client),
        ClientType::Sdk | ClientType::PrivacyIdea => Vec::new(),
        ClientType::Ldap => client.ldap.iter().flat_map(ldap::rows).collect(),
        ClientType::Adfs => client.adfs.iter().flat_map(adfs::rows).collect(),
        ClientType::Oidc | ClientType::Entra | ClientType::Saml | ClientType::ForwardAuth => {
            web::rows(client)
        }
    };
    // The pages have a field for each factor, and nothing waits for them.
    let unused = ["deny unknown users", "passcode input", "timeout"];
    let common = common.filter(|row| !client.kind.is_web() || !unused.contains(&row.0));
    let old_server = client.old_server.as_ref();
    let old_server =
        old_server.map(|old| ("legacy MFA server", format!("{}, {}", old.directory, old.period())));
    let address = client.address_attribute.clone().map(|name| ("user IP attribute", name));
    let disconnect = client.disconnect.as_ref().map(|it| ("Disconnect", it.summary()));
    properties(common.chain(old_server).chain(address).chain(disconnect).chain(own))
}

/// The rules that a shared policy has, too.
pub(crate) fn rule_rows(client: &ClientView) -> Vec<Row> {
    let time = |seconds| humantime::format_duration(Duration::from_secs(seconds)).to_string();
    let remembered = match client.remember_seconds {
        0 => "no".to_owned(),
        seconds => format!("{} (scope: {})", time(seconds), word(client.remember_scope)),
    };
    let groups: Vec<_> = client.second_factor_of.iter().map(ToString::to_string).collect();
    let mut rows = vec![
        ("second factor", client.second_factor.to_string()),
        ("second factor by group", groups.join("\n")),
        ("MFA exemptions", client.exempt.to_string()),
        ("trusted networks", client.trusted_networks.join(", ")),
        ("denied networks", client.denied_networks.join(", ")),
        ("remember MFA", remembered),
        ("deny unknown users", yes_or_no_text(client.require_user_match)),
    ];
    if !client.passkeys.is_any() {
        rows.push(("allowed passkeys", client.passkeys.to_string()));
    }
    rows.extend(row_of_lines("allowed passkey models", client.passkey_models.clone()));
    if client.remember_browser_seconds > 0 {
        rows.push(("remember browsers", time(client.remember_browser_seconds)));
    }
    let expiries = client.expiries.iter().map(|expiry| format!("{expiry} {}", expiry.period()));
    rows.extend(row_of_lines("expiring exemptions", expiries.collect()));
    rows
}

pub(crate) fn exempt_users_row(users: &[ExemptUserView]) -> Option<Row> {
    let lines = users.iter().map(|user| format!("{} ({})", user.username, user.period()));
    row_of_lines("exempt users", lines.collect())
}

fn row_of_lines(name: &'static str, lines: Vec<String>) -> Option<Row> {
    (!lines.is_empty()).then(|| (name, lines.join("\n")))
}

/// What to enter in the application.
pub(super) fn setup(setup: &ClientSetup) -> Listing {
    let mut table = table(&["APPLICATION SETTING", "VALUE", "NOTE"]);
    for entry in &setup.values {
        table.add_row([&entry.name, &entry.value, &entry.note]);
    }
    table
}

pub(super) fn yes_or_no_text(value: bool) -> String {
    if value { "yes" } else { "no" }.to_owned()
}

/// A variant of an enum, as its flag takes it. Empty for `None`.
pub(super) fn word(value: Option<impl Debug>) -> String {
    value.map(|value| format!("{value:?}").to_lowercase()).unwrap_or_default()
}

pub(super) fn listing(clients: &[ClientView]) -> Listing {
    let mut table = table(&[
        "APPLICATION",
        "TYPE",
        "IDENTIFIED BY",
        "PRIMARY AUTH",
        "SECOND FACTOR",
        "UNKNOWN USERS",
        "PASSCODE",
        "MESSAGE-AUTHENTICATOR",
        "PROXY-STATE LIMIT",
    ])
    .sparing(&[
        "PASSCODE",
        "PROXY-STATE LIMIT",
        "UNKNOWN USERS",
        "TYPE",
        "MESSAGE-AUTHENTICATOR",
    ]);
    for client in clients {
        let seen = |from: &[String]| match from {
            [] => String::new(),
            [only] => format!(" (seen from {only})"),
            _ => format!(" (seen from {} addresses)", from.len()),
        };
        let demanded = |requirement: Option<Requirement>, from| match requirement {
            Some(requirement) => format!("{requirement:?}{}", seen(from)).to_lowercase(),
            None if client.kind == ClientType::Radsec => "not needed (TLS)".to_owned(),
            None => String::new(),
        };
        let is_password_only =
            client.second_factor.parse() == Ok(AllowedMethods(SecondFactor::None));
        table.add_row([
            client.name.clone(),
            client.kind.to_string(),
            client.known_by.join(", "),
            client.first_factor.to_string(),
            if client.exceptions.is_empty() || is_password_only {
                client.second_factor.to_string()
            } else {
                format!("{} (exceptions)", client.second_factor)
            },
            if client.require_user_match { "denied" } else { "allowed" }.to_owned(),
            word(client.passcode_input.filter(|_| !client.kind.is_web())),
            demanded(client.require_message_authenticator, &client.seen_signing_from),
            demanded(client.limit_proxy_state, &client.seen_without_proxy_from),
        ]);
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_said_from_where_a_client_was_seen_signing() {
        let client = |seen: usize| ClientView {
            require_message_authenticator: Some(Requirement::Auto),
            seen_signing_from: (1..=seen).map(|number| format!("192.0.2.{number}")).collect(),
            ..ClientView::default()
        };
        for (seen, shown, listed) in [
            (1, "192.0.2.1", "auto (seen from 192.0.2.1)"),
            (2, "192.0.2.1, 192.0.2.2", "auto (seen from 2 addresses)"),
            (23, "192.0.2.20 and 3 more", "auto (seen from 23 addresses)"),
        ] {
            let client = client(seen);
            let text = show(&client).to_string();
            let line = text.lines().find(|line| line.contains("signed requests from"));
            assert!(line.is_some_and(|line| line.trim_end().ends_with(shown)), "{text}");
            let text = listing(&[client]).to_string();
            assert!(text.contains(listed), "{text}");
        }
    }
}
