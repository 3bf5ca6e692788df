//! The form of a mail server.

use watchword_api::{GatewaySpec, MailServerView, OAuthSpec, ProviderSpec, ProviderView, Security};

use crate::console::component::{Field, Mistake};
use crate::console::provider::connection;
use crate::console::shared::form_data::FormData;

/// The ways to protect the connection, each with its word in the API and its label.
pub(super) const ENCRYPTIONS: [(Security, &str, &str); 3] = [
    (Security::StartTls, "starttls", "STARTTLS"),
    (Security::Tls, "tls", "TLS from the beginning"),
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
    let sender = Field::text("sender", "Sender")
        .hint("Such as mfa@example.org, or with a name: IT Service <mfa@example.org>")
        .value(now.map_or("", |now| &now.sender))
        .required();
    let test = Field::mail("to", "Send a test mail to")
        .sent_as(&["recipient"])
        .hint("Optional. It is sent as soon as the server is saved.");
    let greeting = Field::text("ehlo", "Name for the greeting (EHLO)")
        .sent_as(&["ehlo_name"])
        .hint("Leave it empty for the full name of each node's host.")
        .value(server.map_or("", |server| &server.ehlo_name));
    let timeout_ms = now.map_or(connection::USUAL_TIMEOUT_MS, |now| now.timeout_ms);
    let trust = match server {
        Some(server) => connection::trust_fields(&server.authorities, &server.fingerprints),
        None => connection::trust_fields(&[], &[]),
    };
    let rare = [greeting, connection::timeout_field(timeout_ms)].into_iter().chain(trust);
    let sections = [
        Field::section("Server", server_fields(server)),
        Field::section("Sign-in", account_fields(now)),
        Field::section("Mails", [sender, test]),
        Field::folded("Certificates, greeting and time-out", rare),
    ];
    sections.into_iter().flatten().collect()
}

fn server_fields(now: Option<&MailServerView>) -> [Field; 4] {
    let kind = now.map_or("smtp", kind_of);
    let kinds = [
        ("smtp", "An SMTP server", "Exchange, Postfix, or a mail service."),
        ("microsoft", "Microsoft 365", "By an app registration."),
        ("google", "Google Workspace", "By a service account."),
        ("oauth", "Another server with OAuth", "By a client secret."),
    ];
    let kinds = kinds.into_iter().filter(|(word, ..)| *word != "oauth" || kind == "oauth");
    let own = now.filter(|_| matches!(kind, "smtp" | "oauth"));
    let security = own.map_or(Security::StartTls, |own| own.security);
    let encryption = ENCRYPTIONS.iter().find(|(one, ..)| *one == security);
    let encryptions = ENCRYPTIONS.map(|(_, word, label)| (word, label));
    [
        Field::cards("kind", "What sends your mail?", kinds).sent_as(&["oauth"]).value(kind),
        connection::host_field("SMTP server", "mail.example.org")
            .value(own.map_or("", |own| &own.host))
            .only_if("kind", WITH_HOST),
        Field::port("port")
            .hint("Leave it empty for 587, or for 465 with TLS from the beginning.")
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
    let again = if held.is_empty() { "" } else { " Enter it again with each change." };
    let secret =
        |name, label, hint: &str| Field::secret(name, label).hint(format!("{hint}{again}"));
    vec![
        Field::text("account", "Account")
            .hint("Leave it empty if the SMTP server takes mail without a sign-in.")
            .value(account)
            .only_if("kind", "smtp"),
        secret("password", "Its password", "It is never shown.").only_if("kind", "smtp"),
        Field::text("mailbox", "Mailbox that sends")
            .sent_as(&["account"])
            .hint("For Microsoft 365 and Google Workspace.")
            .value(mailbox)
            .only_if("kind", "microsoft|google|oauth"),
        Field::text("tenant", "Tenant")
            .hint("Its ID in Microsoft 365, or its domain.")
            .value(tenant)
            .only_if("kind", "microsoft"),
        Field::text("client", "Application (client) ID")
            .hint("Of the app registration.")
            .value(client)
            .only_if("kind", "microsoft|oauth"),
        secret("client-secret", "Client secret", "Its value, not its ID.")
            .sent_as(&["password"])
            .only_if("kind", "microsoft|oauth"),
        secret(
            "google-key",
            "Key of the service account",
            "Paste the whole JSON file from Google.",
        )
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
    let needed = |field| form.text(field).ok_or(Mistake { field, text: "Fill this in" });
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
        _ => return Err(Mistake { field: "kind", text: "Choose what sends your mail" }),
    };
    let (address, security) = match (kind, server.filter(|server| kind_of(server) == kind).zip(now))
    {
        // A national cloud has another host, which only a command can set.
        ("microsoft" | "google", Some((server, now))) => (now.address.clone(), server.security),
        ("microsoft", None) => ("smtp.office365.com".to_owned(), Security::StartTls),
        ("google", None) => ("smtp.gmail.com".to_owned(), Security::StartTls),
        _ => {
            let wrong = Mistake { field: "security", text: "Choose an encryption" };
            (connection::address(form)?, form.choice("security").map_err(|_| wrong)?)
        }
    };
    let account = if oauth.is_some() { Some(needed("mailbox")?) } else { form.text("account") };
    let password = form.secret(secret);
    if account.is_some() && password.is_none() {
        return Err(Mistake { field: secret, text: "Enter this, too: the nodes sign in with it" });
    }
    Ok(ProviderSpec {
        name: name.to_owned(),
        replace: now.is_some(),
        sender: form.get("sender").into(),
        account,
        password,
        timeout_ms: connection::timeout_ms(form)?,
        authorities: connection::authorities(form),
        fingerprints: connection::fingerprints(form),
        through: now.map(|now| now.through.clone()).unwrap_or_default(),
        gateway: GatewaySpec::Smtp { address, security, ehlo_name: form.text("ehlo"), oauth },
    })
}
