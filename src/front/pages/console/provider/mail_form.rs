//! The form of a mail server.

use watchword_api::{GatewaySpec, MailServerView, OAuthSpec, ProviderSpec, ProviderView, Security};

use crate::console::component::{Field, Mistake};
use crate::console::provider::connection;
use crate::console::shared::form_data::FormData;

/// The ways to protect the connection, each with its word in the API and its label.
pub(super) const ENCRYPTIONS: [(Security, &str, &str); 3] = [
    (Security::StartTls, "starttls", "STARTTLS"),
    (Security::Tls, "tls", "Implicit TLS"),
    (Security::None, "none", "No encryption"),
];

/// The kinds for which the administrator names the host.
const WITH_HOST: &str = "smtp|oauth";

fn kind_of(server: &MailServerView) -> &'static str {
    match server.oauth {
        None => "smtp",
        Some(OAuthSpec::Microsoft { .. }) => "microsoft",
        Some(OAuthSpec::Google {}) => "google",
        Some(OAuthSpec::Other { .. }) => "oauth",
    }
}

/// The fields for a new mail server, or for the one that there is `now`.
pub(super) fn fields(now: Option<&ProviderView>) -> Vec<Field> {
    let server = now.and_then(|now| now.mail.as_ref());
    let sender = Field::text("sender", "From address")
        .hint("Example: mfa@example.org or IT Service <mfa@example.org>")
        .value(now.map_or("", |now| &now.sender))
        .required();
    let test = Field::mail("to", "Test email recipient")
        .sent_as(&["recipient"])
        .hint("Optional. A test email is sent when you save.");
    let greeting = Field::text("ehlo", "EHLO hostname")
        .sent_as(&["ehlo_name"])
        .hint("Leave blank to use each node's fully qualified domain name.")
        .value(server.map_or("", |server| &server.ehlo_name));
    let timeout_ms = now.map_or(connection::USUAL_TIMEOUT_MS, |now| now.timeout_ms);
    let trust = match server {
        Some(server) => connection::trust_fields(&server.authorities, &server.fingerprints),
        None => connection::trust_fields(&[], &[]),
    };
    let rare = [greeting, connection::timeout_field(timeout_ms)].into_iter();
    let rare = rare.chain(connection::limit_fields("emails", now)).chain(trust);
    let sections = [
        Field::section("Server", server_fields(server)),
        Field::section("Authentication", account_fields(now)),
        Field::section("Email", [sender, test]),
        Field::folded("Advanced", rare),
    ];
    sections.into_iter().flatten().collect()
}

fn server_fields(now: Option<&MailServerView>) -> [Field; 4] {
    let kind = now.map_or("smtp", kind_of);
    let kinds = [
        ("smtp", "SMTP server", "Exchange, Postfix or an email service."),
        ("microsoft", "Microsoft 365", "Uses an app registration."),
        ("google", "Google Workspace", "Uses a service account."),
        ("oauth", "Other (OAuth 2.0)", "Uses a client secret."),
    ];
    let kinds = kinds.into_iter().filter(|(word, ..)| *word != "oauth" || kind == "oauth");
    let own = now.filter(|_| matches!(kind, "smtp" | "oauth"));
    let security = own.map_or(Security::StartTls, |own| own.security);
    let encryption = ENCRYPTIONS.iter().find(|(one, ..)| *one == security);
    let encryptions = ENCRYPTIONS.map(|(_, word, label)| (word, label));
    [
        Field::cards("kind", "Server type", kinds).sent_as(&["oauth"]).value(kind),
        connection::host_field("SMTP server", "mail.example.org")
            .value(own.map_or("", |own| &own.host))
            .only_if("kind", WITH_HOST),
        Field::port("port")
            .hint("Default: 587, or 465 with implicit TLS.")
            .value(own.map(|own| own.port.to_string()).unwrap_or_default())
            .only_if("kind", WITH_HOST),
        Field::radios("security", "Encryption", encryptions)
            .value(encryption.map_or("", |(_, word, _)| word))
            .only_if("kind", WITH_HOST),
    ]
}

fn account_fields(now: Option<&ProviderView>) -> Vec<Field> {
    let oauth = now.and_then(|now| now.mail.as_ref()?.oauth.as_ref());
    let held = now.and_then(|now| now.account.as_deref()).unwrap_or_default();
    let (account, mailbox) = if oauth.is_some() { ("", held) } else { (held, "") };
    let (tenant, client) = match oauth {
        Some(OAuthSpec::Microsoft { tenant, client_id }) => (&**tenant, &**client_id),
        Some(OAuthSpec::Other { client_id, .. }) => ("", &**client_id),
        Some(OAuthSpec::Google {}) | None => ("", ""),
    };
    // If the stored secret were kept, an administrator could learn it by naming another server.
    let again =
        if held.is_empty() { "" } else { " Re-enter it whenever you change these settings." };
    let secret =
        |name, label, hint: &str| Field::secret(name, label).hint(format!("{hint}{again}"));
    vec![
        Field::text("account", "Username")
            .hint("Leave blank if the SMTP server does not require authentication.")
            .value(account)
            .only_if("kind", "smtp"),
        secret("password", "Password", "The password is not displayed after you save.")
            .only_if("kind", "smtp"),
        Field::text("mailbox", "Sender mailbox")
            .sent_as(&["account"])
            .hint("For Microsoft 365 and Google Workspace.")
            .value(mailbox)
            .only_if("kind", "microsoft|google|oauth"),
        Field::text("tenant", "Directory (tenant) ID")
            .hint("Your Microsoft 365 tenant ID or domain name.")
            .value(tenant)
            .only_if("kind", "microsoft"),
        Field::text("client", "Application (client) ID")
            .hint("Shown in the app registration.")
            .value(client)
            .only_if("kind", "microsoft|oauth"),
        secret("client-secret", "Client secret", "Enter the secret value, not the secret ID.")
            .sent_as(&["password"])
            .only_if("kind", "microsoft|oauth"),
        secret("google-key", "Service account key", "Paste the entire JSON key file from Google.")
            .sent_as(&["password"])
            .only_if("kind", "google"),
    ]
}

/// Reads the form of the mail server with this `name`.
pub(super) fn read(
    form: &FormData,
    name: &str,
    now: Option<&ProviderView>,
) -> Result<ProviderSpec, Mistake> {
    let (kind, server) = (form.get("kind"), now.and_then(|now| now.mail.as_ref()));
    let needed = |field| form.text(field).ok_or(Mistake { field, text: "This field is required" });
    let (oauth, secret) = match (kind, server.and_then(|server| server.oauth.clone())) {
        ("microsoft", _) => {
            let (tenant, client_id) = (needed("tenant")?, needed("client")?);
            (Some(OAuthSpec::Microsoft { tenant, client_id }), "client-secret")
        }
        ("google", _) => (Some(OAuthSpec::Google {}), "google-key"),
        ("oauth", Some(OAuthSpec::Other { token_url, scope, .. })) => {
            let client_id = needed("client")?;
            (Some(OAuthSpec::Other { token_url, client_id, scope }), "client-secret")
        }
        ("smtp", _) => (None, "password"),
        _ => return Err(Mistake { field: "kind", text: "Select a server type" }),
    };
    let (address, security) = match (kind, server.filter(|server| kind_of(server) == kind).zip(now))
    {
        // A national cloud has another host, which only a command can set.
        ("microsoft" | "google", Some((server, now))) => (now.address.clone(), server.security),
        ("microsoft", None) => ("smtp.office365.com".to_owned(), Security::StartTls),
        ("google", None) => ("smtp.gmail.com".to_owned(), Security::StartTls),
        _ => {
            let wrong = Mistake { field: "security", text: "Select an encryption type" };
            (connection::address(form)?, form.choice("security").map_err(|_| wrong)?)
        }
    };
    let account = if oauth.is_some() { Some(needed("mailbox")?) } else { form.text("account") };
    let password = form.secret(secret);
    if account.is_some() && password.is_none() {
        return Err(Mistake { field: secret, text: "This field is required for authentication" });
    }
    Ok(ProviderSpec {
        name: name.to_owned(),
        replace: now.is_some(),
        sender: form.get("sender").into(),
        account,
        password,
        timeout_ms: connection::timeout_ms(form)?,
        per_minute: connection::limit(form, "per_minute")?,
        per_day: connection::limit(form, "per_day")?,
        authorities: connection::authorities(form),
        fingerprints: connection::fingerprints(form),
        through: now.map(|now| now.through.clone()).unwrap_or_default(),
        gateway: GatewaySpec::Smtp { address, security, ehlo_name: form.text("ehlo"), oauth },
    })
}
