//! The form of a directory that is added by hand, or edited.

use watchword_api::{DirectoryFields, DirectoryView, LdapEdit, LdapView, RadiusEdit, Security};
use watchword_sign_in::PageError;

use crate::console::component::{Changes, Field, Mistake};
use crate::console::shared::form_data::FormData;

/// The filters that most directories need.
const FILTERS: [(&str, &str); 4] = [
    ("(sAMAccountName={user})", "sAMAccountName (Active Directory)"),
    ("(userPrincipalName={user})", "User principal name (Active Directory)"),
    ("(uid={user})", "uid (OpenLDAP, FreeIPA)"),
    ("(mail={user})", "Email address"),
];
/// The choice of another filter.
const OWN_FILTER: &str = "own";
/// The choice that leaves the trust as it is. The nodes do not show that of a RADIUS server.
const KEPT: &str = "kept";

/// The fields for a RADIUS server or an LDAP directory, with what they hold `now`.
pub(super) fn fields(is_radius: bool, now: Option<&DirectoryView>) -> Vec<Field> {
    let urls = now.map(|now| now.servers.as_slice()).unwrap_or_default();
    let (scheme, hosts) = split_scheme(urls);
    let ldap = now.and_then(|now| now.ldap.as_ref());
    let hint = match ldap.and_then(|ldap| ldap.domain.as_ref()) {
        Some(domain) => {
            format!(
                "Servers are discovered automatically from DNS for {domain}. Editing this list \
             turns off discovery."
            )
        }
        None => {
            "One server per line, in order of preference. Include the port only if it is not the \
         default."
                .to_owned()
        }
    };
    let servers = Field::lines("servers", "Servers").hint(hint).value(hosts.join("\n")).required();
    let kept = if now.is_none() { "" } else { "Leave blank to keep the current value." };
    let mut fields = vec![servers];
    let mut trust = trust_fields(now, kept);
    if is_radius {
        let transports = [("udp", "UDP with shared secret"), ("radsec", "TLS (RadSec)")];
        fields.extend([
            Field::radios("transport", "Transport", transports).value(scheme.unwrap_or("udp")),
            Field::secret("secret", "Shared secret").hint(kept).only_if("transport", "udp"),
        ]);
        fields.extend(trust.next().map(|choice| choice.only_if("transport", "radsec")));
    } else {
        fields.push(encryption_field(ldap));
        fields.extend(trust.next());
    }
    fields.extend(trust);
    if !is_radius {
        fields.extend(bind_fields(ldap, kept));
    }
    let seconds = now.map(|now| now.timeout_ms.div_ceil(1_000).to_string());
    let longest = if now.is_some_and(|now| now.radius.is_some()) { 120 } else { 30 };
    let timeout = seconds.map(|seconds| {
        Field::number("timeout", "Timeout per server", 1..=longest, "seconds").value(seconds)
    });
    fields.extend(Field::folded("Advanced settings", timeout));
    fields
}

/// The scheme that all servers share, and the servers without it and its usual port.
fn split_scheme(urls: &[String]) -> (Option<&'static str>, Vec<&str>) {
    let schemes = [("ldaps", ":636"), ("ldap", ":389"), ("radsec", ":2083")];
    let shared = schemes.into_iter().find_map(|(scheme, port)| {
        let hosts = urls.iter().map(|url| url.strip_prefix(scheme)?.strip_prefix("://"));
        let hosts = hosts.map(|host| host.map(|host| host.strip_suffix(port).unwrap_or(host)));
        let hosts: Vec<_> = hosts.collect::<Option<_>>()?;
        (!hosts.is_empty()).then_some((Some(scheme), hosts))
    });
    shared.unwrap_or_else(|| (None, urls.iter().map(String::as_str).collect()))
}

fn encryption_field(now: Option<&LdapView>) -> Field {
    let has = |security| now.is_some_and(|now| now.security.contains(&security));
    let chosen = match (has(Security::None), has(Security::StartTls)) {
        (true, _) => "none",
        (false, true) => "starttls",
        (false, false) => "tls",
    };
    let options = [
        ("tls", "TLS (LDAPS)", "Default port: 636."),
        ("starttls", "STARTTLS", "Default port: 389."),
        ("none", "None", "Passwords are sent in clear text and can be intercepted."),
    ];
    Field::radios("encryption", "Encryption", options).value(chosen)
}

/// The choice of how the servers are recognised, and then the fields that depend on it.
fn trust_fields(now: Option<&DirectoryView>, kept: &str) -> impl Iterator<Item = Field> + use<> {
    let ldap = now.and_then(|now| now.ldap.as_ref());
    let is_unknown = now.is_some() && ldap.is_none();
    let options = is_unknown.then_some((KEPT, "Keep current setting")).into_iter().chain([
        ("system", "System trust store"),
        ("authorities", "Custom CA certificate"),
        ("fingerprints", "Certificate fingerprints"),
    ]);
    let chosen = ldap.map_or(if is_unknown { KEPT } else { "system" }, |ldap| ldap.trust.as_str());
    [
        Field::radios("trust", "Server certificate validation", options).value(chosen),
        Field::lines("authorities", "CA certificate")
            .hint(format!("PEM format (Base-64 encoded X.509 in Windows). {kept}"))
            .only_if("trust", "authorities"),
        Field::lines("fingerprints", "Fingerprints")
            .hint("One SHA-256 fingerprint per line. A failed test shows the server fingerprints.")
            .value(ldap.map(|ldap| ldap.fingerprints.join("\n")).unwrap_or_default())
            .only_if("trust", "fingerprints"),
    ]
    .into_iter()
}

fn bind_fields(now: Option<&LdapView>, kept: &str) -> Vec<Field> {
    let value = |pick: fn(&LdapView) -> &Option<String>| {
        now.and_then(|now| pick(now).clone()).unwrap_or_default()
    };
    let (template, filter) = (value(|it| &it.template), value(|it| &it.filter));
    let ways = [
        (
            "search",
            "Search and bind",
            "A service account looks up each user. Required for directory sync.",
        ),
        (
            "template",
            "Direct bind",
            "The bind name is built from a template. No service account is required.",
        ),
    ];
    let is_own = !filter.is_empty() && FILTERS.iter().all(|(known, _)| *known != filter);
    let (chosen, own) =
        if is_own { (OWN_FILTER.to_owned(), filter) } else { (filter, String::new()) };
    let filters = FILTERS.into_iter().chain([(OWN_FILTER, "Custom filter")]);
    let searching = [
        Field::text("base", "Base DN")
            .hint("For example, dc=example,dc=org.")
            .value(value(|it| &it.base)),
        Field::choice("by", "Username attribute", filters).value(chosen),
    ];
    let account = [
        Field::text("account", "Service account")
            .hint("Leave blank to search anonymously.")
            .value(value(|it| &it.account)),
        Field::secret("password", "Service account password").hint(kept),
    ];
    let way = if template.is_empty() { "search" } else { "template" };
    let mut fields = vec![
        Field::cards("bind", "User lookup", ways).value(way),
        Field::text("template", "Bind name template")
            .hint("For example, {user}@example.org.")
            .value(template)
            .only_if("bind", "template"),
    ];
    fields.extend(searching.map(|field| field.only_if("bind", "search")));
    fields.push(
        Field::text("filter", "Search filter")
            .hint("For example, (&(objectClass=person)(uid={user})).")
            .value(own)
            .only_if("by", OWN_FILTER),
    );
    fields.extend(account.map(|field| field.only_if("bind", "search")));
    fields
}

/// Something that the chosen options need, and that the form lacks.
pub(super) fn mistake(form: &FormData, now: Option<&DirectoryView>) -> Option<Mistake> {
    let trust = now.and_then(|now| now.ldap.as_ref()).map(|ldap| ldap.trust.as_str());
    let (is_template, is_search) = (form.get("bind") == "template", form.get("bind") == "search");
    let trusts = |by: &str| form.get("transport") != "udp" && form.get("trust") == by;
    let needs = [
        (
            trusts("authorities") && trust != Some("authorities"),
            "authorities",
            "paste the CA certificate",
        ),
        (trusts("fingerprints"), "fingerprints", "enter at least one fingerprint"),
        (is_template, "template", "enter a bind name template"),
        (is_search, "base", "enter the base DN"),
        (is_search && form.get("by") == OWN_FILTER, "filter", "enter a search filter"),
    ];
    let missing = needs.into_iter().find(|(is_needed, field, _)| *is_needed && !form.has(field));
    missing.map(|(_, field, text)| Mistake { field, text })
}

/// What the form changes of the directory as it is `now`.
pub(super) fn read(
    is_radius: bool,
    changes: &Changes<'_>,
    now: Option<&DirectoryView>,
) -> Result<DirectoryFields, PageError> {
    let form = changes.form;
    if let Some(mistake) = mistake(form, now) {
        return Err(mistake.into());
    }
    let is_changed = |names: &[&str]| names.iter().any(|name| changes.text(name).is_some());
    let prefix = match (is_radius, form.get("transport"), form.get("encryption")) {
        (true, "radsec", _) => "radsec://",
        (true, ..) => "",
        (false, _, "tls") => "ldaps://",
        (false, ..) => "ldap://",
    };
    let url = |host: String| if host.contains("://") { host } else { format!("{prefix}{host}") };
    let servers = is_changed(&["servers", "transport", "encryption"])
        .then(|| form.list("servers").into_iter().map(url).collect());
    let has_certificates = !is_radius || !prefix.is_empty();
    let (authorities, fingerprints) = match form.get("trust") {
        _ if !has_certificates || !is_changed(&["trust", "authorities", "fingerprints"]) => {
            (None, None)
        }
        "system" => (Some(Vec::new()), None),
        "authorities" => (form.text("authorities").map(|pem| vec![pem]), None),
        "fingerprints" => (None, Some(form.list("fingerprints"))),
        _ => (None, None),
    };
    let seconds = changes.read("timeout", FormData::optional_number).transpose()?.flatten();
    let timeout_ms = seconds.map(|seconds| seconds.saturating_mul(1_000));
    if is_radius {
        let secret = form.secret("secret").filter(|_| !has_certificates);
        let edit = RadiusEdit::default();
        let edit = RadiusEdit { servers, secret, authorities, fingerprints, timeout_ms, ..edit };
        return Ok(DirectoryFields::Radius(edit));
    }
    let binds_anew =
        is_changed(&["bind", "template", "base", "by", "filter", "account", "password"]);
    // A new list of servers would end the search in DNS, also if only their encryption is new.
    let domain = now.and_then(|now| now.ldap.as_ref()?.domain.clone());
    Ok(DirectoryFields::Ldap(LdapEdit {
        servers,
        domain: domain.filter(|_| !is_changed(&["servers"])),
        unprotected: changes.text("encryption").map(|chosen| chosen == "none"),
        authorities,
        fingerprints,
        timeout_ms,
        ..if binds_anew { bind(form) } else { LdapEdit::default() }
    }))
}

fn bind(form: &FormData) -> LdapEdit {
    if form.get("bind") == "template" {
        return LdapEdit { template: form.text("template"), ..LdapEdit::default() };
    }
    LdapEdit {
        base: form.text("base"),
        filter: form.text(if form.get("by") == OWN_FILTER { "filter" } else { "by" }),
        // Empty: nobody signs in to search.
        account: Some(form.get("account").to_owned()),
        password: form.secret("password"),
        ..LdapEdit::default()
    }
}
