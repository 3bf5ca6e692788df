//! The words of the console for the fields that the history names as the state does.
//!
//! A path is written without [`CONTAINERS`], and with `#` for the number in a list. `client:groups`
//! applies only to the actions that begin with `client.`.

/// What people read for a field.
pub(super) enum FieldName {
    /// Nobody has chosen it, or the sentence of the action says it.
    Hidden,
    /// A noun phrase.
    Value(String),
    /// The label of a checkbox.
    Switch(String),
    /// A later release has written it.
    Unknown,
}

impl FieldName {
    pub(super) fn of(action: &str, field: &str) -> Self {
        let mut parts: Vec<_> =
            field.split('.').filter(|part| !CONTAINERS.contains(part)).collect();
        // There it is the number of a vendor's attribute.
        if field.ends_with(".kind") {
            parts.push("kind");
        }
        let number = parts.iter().copied().find(|part| part.parse::<u32>().is_ok());
        let path = parts.join(".");
        let pattern = number.map_or_else(|| path.clone(), |number| path.replacen(number, "#", 1));
        let thing = action.split_once('.').map_or(action, |(thing, _)| thing);
        let keys = [format!("{thing}:{pattern}"), path, pattern];
        let find = |table: &[(&str, &str)]| {
            let (_, words) = keys.iter().find_map(|key| table.iter().find(|(it, _)| it == key))?;
            Some(words.replace('#', number.unwrap_or_default()))
        };
        let is_among = |hidden: &&str| {
            let rests = keys.iter().filter_map(|key| key.strip_prefix(hidden));
            rests.into_iter().any(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        if NO_SETTINGS.iter().any(|beginning| action.starts_with(beginning)) {
            Self::Hidden
        } else if let Some(name) = find(VALUES) {
            Self::Value(name)
        } else if let Some(label) = find(SWITCHES) {
            Self::Switch(label)
        } else if HIDDEN.iter().any(is_among) {
            Self::Hidden
        } else {
            Self::Unknown
        }
    }
}

/// `value` as forms write it, if `field` is a choice. Anything that people type stays as it is.
pub(super) fn value_in_words(field: &str, value: &str) -> String {
    let last = field.rsplit('.').next().unwrap_or(field);
    let words = |item| {
        let known =
            CHOICES.iter().find(|(fields, stored, _)| fields.contains(&last) && *stored == item);
        known.map_or(item, |(.., words)| *words)
    };
    value.split(", ").map(words).collect::<Vec<_>>().join(", ")
}

/// Parts of a name that only say where the state keeps a field.
const CONTAINERS: [&str; 7] = ["fields", "gateway", "kind", "oath", "policy", "profile", "value"];

/// Actions whose fields are no settings that somebody has changed, by how they begin.
const NO_SETTINGS: [&str; 5] =
    ["device.export", "device.renew", "drill.", "export.", "user.restore"];

/// Fields that the nodes keep for themselves, each with all fields below it.
const HIDDEN: &[&str] = &[
    "added",
    "admitted",
    "admitted_by",
    "algorithm",
    "block",
    "bypass",
    "caller",
    "client",
    "codes",
    "counter",
    "created",
    "credential",
    "deviation",
    "devices",
    "digits",
    "drift",
    "enabled",
    "ending",
    "exported",
    "habits",
    "has_enrolled",
    "has_unvouched_mail",
    "holder",
    "id",
    "imported",
    "is_key_unsaved",
    "issuer",
    "key",
    "last_step",
    "length",
    "link",
    "lookup_accounts.#.object",
    "modified",
    "next_counter",
    "passcode_lockout",
    "passphrase",
    "password",
    "password_lockout",
    "period_seconds",
    "pin",
    "protocol.secret.number",
    "public_key",
    "push",
    "reason",
    "removed",
    "rules.#.container.id",
    "rules.#.group.id",
    "servers.#.signs",
    "since",
    "token",
    "transports",
    "until",
    "user",
    "usernames.#.1",
    "uses",
    "uses_left",
    "valid_since",
    "was_leaver",
];

const VALUES: &[(&str, &str)] = &[
    ("", "type"),
    ("account.1", "account"),
    ("account.2", "password"),
    ("accounting_port", "accounting port"),
    ("address", "address"),
    ("address_attribute.id", "RADIUS attribute for the user’s IP address"),
    ("address_attribute.id.vendor", "vendor of the RADIUS attribute for the user’s IP address"),
    ("address_attribute.id.kind", "number of the RADIUS attribute for the user’s IP address"),
    ("addresses", "addresses"),
    ("aliases", "aliases"),
    ("allowed_groups", "allowed groups"),
    ("application", "display name"),
    ("application_name", "name in applications"),
    ("attributes", "custom attributes"),
    ("attributes.#", "value of attribute #"),
    ("attributes.#.from", "directory attribute for attribute #"),
    ("attributes.#.name", "name of attribute #"),
    ("attributes.full_name", "directory attribute for the full name"),
    ("attributes.language", "directory attribute for the language"),
    ("attributes.mail", "directory attribute for the email address"),
    ("attributes.name", "directory attribute for the username"),
    ("attributes.principal", "directory attribute for the UPN"),
    ("authorities.#", "CA certificate #"),
    ("authority", "ACME directory URL"),
    ("bind", "user lookup"),
    ("bind.account.1", "service account"),
    ("bind.account.2", "service account password"),
    ("bind.base", "base DN"),
    ("bind.filter", "user filter"),
    ("body", "request body"),
    ("browsers", "number of remembered browsers"),
    ("burst_ms", "time for which binds share an approval"),
    ("catalogue_entry", "catalogue entry"),
    ("challenge", "ACME challenge type"),
    ("client:#", "client certificate fingerprint #"),
    ("connections", "number of open connections"),
    ("contact", "contact method"),
    ("certificate:contact", "ACME contact address"),
    ("country", "default country code"),
    ("data_key", "data encryption key version"),
    ("delete_after_days", "days until deprovisioned users are deleted"),
    ("denied_networks", "denied networks"),
    ("disconnect.attributes", "Disconnect attributes"),
    ("disconnect.limit", "Disconnect approval threshold"),
    ("disconnect.port", "Disconnect port"),
    ("disconnect.target", "Disconnect address"),
    ("domain", "domain"),
    ("eap", "EAP methods"),
    ("eap_fingerprint", "EAP certificate fingerprint"),
    ("entra_accounts", "Entra accounts"),
    ("entry", "directory entry"),
    ("exemptions.unenrolled_until", "grace period end date"),
    ("expiries.#.of", "subject of temporary exemption #"),
    ("expiries.#.until", "end date of temporary exemption #"),
    ("extension", "extension"),
    ("external_id", "external ID"),
    ("feature_level", "feature level"),
    ("fingerprint", "certificate fingerprint"),
    ("format", "message format"),
    ("full_name", "full name"),
    ("goal", "goal"),
    ("goal.retired", "method to retire"),
    ("goal.wanted", "replacement methods"),
    ("grace_period", "applications with a grace period"),
    ("group", "group"),
    ("group_filter", "group filter"),
    ("groups", "groups"),
    ("client:groups", "allowed groups"),
    ("held_groups", "groups pending removal"),
    ("helpers", "number of helper processes"),
    ("holder.groups", "groups in scope"),
    ("host", "host"),
    ("source:id", "directory"),
    ("interval_seconds", "sync interval"),
    ("key_id", "key ID"),
    ("key_type", "key type"),
    ("label", "name"),
    ("language", "language"),
    ("launch_url", "launch URL"),
    ("leaver_limit", "deletion threshold"),
    ("legacy_servers", "applications that use a legacy MFA server"),
    ("limit_proxy_state", "Proxy-State restriction"),
    ("limits.domains", "allowed domains"),
    ("limits.groups", "allowed groups"),
    ("limits.per_day", "daily sending limit"),
    ("limits.per_minute", "sending limit per minute"),
    ("linking", "scope of linking by username"),
    ("lookup_accounts.#", "service account #"),
    ("lookup_accounts.#.dn", "DN of service account #"),
    ("mail", "email address"),
    ("mail.ehlo_name", "EHLO name"),
    ("mail.oauth.client_id", "OAuth client ID"),
    ("mail.oauth.grant", "OAuth grant type"),
    ("mail.oauth.scope", "OAuth scope"),
    ("mail.oauth.token_url", "OAuth token URL"),
    ("members", "number of members"),
    ("message", "message"),
    ("method", "default method"),
    ("name", "name"),
    ("user:name", "username"),
    ("names", "names"),
    ("nas_identifiers", "NAS identifiers"),
    ("nodes", "nodes"),
    ("number", "phone number"),
    ("octets", "size in bytes"),
    ("old_server.directory", "legacy MFA server"),
    ("old_server.until", "legacy MFA server end date"),
    ("origin", "server"),
    ("origin.name", "name in the sync source"),
    ("owner", "owner"),
    ("pace.patience_ms", "timeout"),
    ("pace.rate_per_second", "rate limit (requests per second)"),
    ("passcode_input", "passcode entry mode"),
    ("password.hash", "password"),
    ("person_filter", "user filter"),
    ("phones", "phone numbers"),
    ("pin.hash", "PIN"),
    ("port", "port"),
    ("preset", "directory type"),
    ("previous_secret.secret", "previous shared secret"),
    ("previous_secret.until", "expiry of the previous shared secret"),
    ("priority", "leader priority"),
    ("probe", "health check"),
    ("program", "helper program"),
    ("protocol", "protocol"),
    ("protocol.access_token_seconds", "access token lifetime"),
    ("protocol.app_id", "app ID"),
    ("protocol.attributes.#", "value of attribute #"),
    ("protocol.attributes.#.claim_type", "claim type of attribute #"),
    ("protocol.attributes.#.name", "name of attribute #"),
    ("protocol.audience", "access token audience"),
    ("protocol.authority", "Microsoft cloud URL"),
    ("protocol.backchannel_logout_uri", "back-channel logout URI"),
    ("protocol.client_id", "client ID"),
    ("protocol.consumers.#.index", "index of ACS URL #"),
    ("protocol.consumers.#.url", "ACS URL #"),
    ("protocol.default_scopes", "default scopes"),
    ("protocol.entity_id", "entity ID"),
    ("protocol.id_token_seconds", "ID token lifetime"),
    ("protocol.logout_uris", "sign-out URIs"),
    ("protocol.logout_url", "sign-out URL"),
    ("protocol.mfa_class", "authentication context class"),
    ("protocol.name_format", "attribute name format"),
    ("protocol.name_id", "NameID value"),
    ("protocol.name_id_format", "NameID format"),
    ("protocol.offline_ms", "offline access lifetime"),
    ("protocol.origins", "sites"),
    ("protocol.other_name_id_formats", "additional NameID formats"),
    ("protocol.redirect_uris", "redirect URIs"),
    ("protocol.refresh_repeat_seconds", "refresh token reuse interval"),
    ("protocol.secret.digest", "client secret"),
    ("protocol.secret.previous.digest", "previous client secret"),
    ("protocol.secret.previous.until", "expiry of the previous client secret"),
    ("protocol.signing_certificates.#", "signing certificate #"),
    ("protocol.tenants", "tenants"),
    ("protocol.trust", "certificate trust"),
    ("protocol.trust.#", "trusted certificate #"),
    ("purpose", "purpose"),
    ("relinking", "scope of relinking"),
    ("remember_browser_ms", "remembered browser duration"),
    ("remembering.for_ms", "remembered MFA duration"),
    ("remembering.scope", "remembered MFA scope"),
    ("reminder_days", "reminder days"),
    ("reply_filter", "filter for directory attributes"),
    ("reply_filter.#", "attribute # of the reply filter"),
    ("reply_filter.#.kind", "number of attribute # of the reply filter"),
    ("reply_filter.#.vendor", "vendor of attribute # of the reply filter"),
    ("reply_rules.#.attributes", "attributes of reply rule #"),
    ("reply_rules.#.group", "group of reply rule #"),
    ("require_message_authenticator", "Message-Authenticator requirement"),
    ("rules.#.container.name", "OU of sync rule #"),
    ("rules.#.filter", "filter of sync rule #"),
    ("rules.#.group.name", "directory group of sync rule #"),
    ("rules.#.groups", "groups assigned by sync rule #"),
    ("rules.#.language", "language of sync rule #"),
    ("rules.#.method", "default method of sync rule #"),
    ("rules.#.phones", "phone attributes of sync rule #"),
    ("second_factor_ms", "MFA validity period"),
    ("secret", "shared secret"),
    ("security", "encryption"),
    ("sender", "sender"),
    ("serial", "serial number"),
    ("servers.#.host", "host of server #"),
    ("servers.#.port", "port of server #"),
    ("servers.#.security", "encryption of server #"),
    ("services", "push services"),
    ("shared", "shared policy"),
    ("signs_since", "activation time"),
    ("site", "site"),
    ("sound", "audio"),
    ("source", "sync source"),
    ("taken", "success indicators"),
    ("through.#", "relay #"),
    ("timeout_ms", "timeout"),
    ("tokens", "OAuth token URL"),
    ("topic", "topic"),
    ("transport", "shared secret or transport"),
    ("transport.#", "trusted certificate #"),
    ("trust", "certificate trust"),
    ("trust.#", "trusted certificate #"),
    ("trusted_networks", "trusted networks"),
    ("url", "URL"),
    ("usernames.#.2.domain", "domain of username override #"),
    ("usernames.#.2.user", "username override #"),
    ("valid_until", "end date"),
    ("votes", "voting mode"),
    ("waiting", "number awaiting approval"),
    ("waiting_memberships", "number of memberships awaiting approval"),
];

const SWITCHES: &[(&str, &str)] = &[
    ("address_attribute.is_binary", "The IP address attribute is binary"),
    ("allows_listing", "Allow user listing"),
    ("exemptions.disabled", "Allow disabled users to sign in without MFA"),
    ("exemptions.undelivered", "Allow sign-in without MFA during SMS and voice outages"),
    ("for_witness", "For a witness node"),
    ("gets_updates", "Send updates when an alert is resolved"),
    ("is_after_password", "AD FS checks the password first"),
    ("is_paused", "Pause sync"),
    ("is_witness", "Witness node"),
    ("number_matching", "Number matching"),
    ("passkey_alone", "Allow passwordless sign-in with a passkey"),
    ("password.is_temporary", "Require a password change at the next sign-in"),
    ("pin.is_temporary", "Require a PIN change at the next sign-in"),
    ("prompts_each_bind", "Prompt for every bind"),
    ("protocol.has_full_claims", "Include all claims in the ID token"),
    ("registers", "Register with the SIP server"),
    ("require_tls", "Require TLS"),
    ("require_user_match", "Deny unknown users"),
    ("rules.#.excludes", "Exclude the users of sync rule #"),
    ("rules.#.invites", "Invite the users of sync rule #"),
    ("rules.#.is_nested", "Include nested groups in sync rule #"),
    ("shared_address", "IP address shared with other applications"),
    ("shares_passcodes", "Allow passcode reuse across binds"),
    ("signals_phishing_resistance", "Report phishing-resistant MFA"),
    ("tell_reasons", "Return denial reasons"),
];

/// The last parts of the names of some fields, a value that they store, and its words.
const CHOICES: &[(&[&str], &str, &str)] = &[
    (&["challenge"], "dns", "DNS-01"),
    (&["challenge"], "http", "HTTP-01"),
    (&["challenge"], "tls alpn", "TLS-ALPN-01"),
    (&["contact", "method"], "call", "voice call"),
    (&["contact", "method"], "text", "SMS"),
    (&["contact"], "reply", "SMS reply"),
    (&["eap"], "mschapv2", "EAP-MSCHAPv2"),
    (&["eap"], "peap gtc", "PEAP with GTC"),
    (&["eap"], "peap mschapv2", "PEAP with MS-CHAPv2"),
    (&["eap"], "ttls mschapv2", "EAP-TTLS with MS-CHAPv2"),
    (&["eap"], "ttls pap", "EAP-TTLS with PAP"),
    (&["key_type"], "rsa2048", "RSA 2048"),
    (&["linking", "relinking"], "everybody", "all users"),
    (&["preset"], "active directory", "Active Directory"),
    (&["preset"], "free ipa", "FreeIPA"),
    (&["preset"], "open ldap", "OpenLDAP"),
    (&["purpose"], "saml", "SAML"),
    (&["purpose"], "tokens", "OpenID Connect tokens"),
    (&["security"], "start tls", "STARTTLS"),
    (&["security"], "tls", "implicit TLS"),
    (&["trust"], "authorities", "CA certificates"),
    (&["trust"], "system", "system trust store"),
];
