//! The form that has the leader order and renew the certificate by ACME.

use axum::http::Uri;
use data_encoding::BASE64;
use watchword_api::{
    AcmeSpec, CertificateKeyType, ChallengeKind, HttpsView, LETS_ENCRYPT, OrderCertificate,
    ShowCertificate,
};
use watchword_base::text::certain;
use watchword_sign_in::PageResult;

use super::{PAGE, affected, other_name};
use crate::console::component::{Card, Field, Form, View};
use crate::console::shared::request::ConsoleRequest;

/// The choice of an authority other than Let's Encrypt.
const OTHER: &str = "other";
/// The field that carries a root certificate while a mistake is corrected: a browser forgets a chosen
/// file.
const KEPT_ROOT: &str = "kept-root";
const KEPT_ROOT_BYTES_MAX: usize = 16 * 1024;

pub(super) async fn order(cx: ConsoleRequest) -> PageResult {
    let https = cx.call(ShowCertificate {}).await?;
    let root = root(&cx);
    let form = Form::new(&cx, "Request certificate", fields(&https, root.as_deref())).back(PAGE);
    let view = View::new("Request certificate (ACME)")
        .lead("Watchword requests the certificate using ACME and renews it automatically.");
    cx.ask(view.with(affected(&cx, &https)).with(Card::of(form)), async {
        let form = cx.form();
        let spec = AcmeSpec {
            names: form
                .get("names")
                .split([',', ' ', '\r', '\n'])
                .filter(|it| !it.is_empty())
                .map(str::to_owned)
                .collect(),
            other_name: form.has("other_name"),
            contact: form.text("contact"),
            challenge: Some(form.choice("challenge")?),
            key_type: Some(form.choice("key_type")?),
            accept_terms: form.has("accept_terms"),
            ..AcmeSpec::default()
        };
        let body = match form.get("authority") == OTHER {
            false => spec,
            true => AcmeSpec {
                directory: Some(form.get("directory").to_owned()),
                authorities: root.clone().map(|root| vec![root]),
                key_id: form.text("key_id"),
                hmac_key: form.secret("hmac_key"),
                ..spec
            },
        };
        cx.call(OrderCertificate { body }).await?;
        cx.done(PAGE, "Certificate requested.")
    })
    .await
}

fn fields(https: &HttpsView, root: Option<&str>) -> Vec<Field> {
    let acme = https.acme.as_ref();
    let other = acme.filter(|acme| acme.directory != LETS_ENCRYPT);
    let host = https.address.parse::<Uri>().ok().and_then(|url| url.host().map(str::to_owned));
    let names = acme.map(|acme| acme.names.join("\n")).or(host).unwrap_or_default();
    let challenge = acme.map_or_else(|| ChallengeKind::fitting(&https.address), |it| it.challenge);
    let authorities = [
        (
            "lets-encrypt",
            "Let's Encrypt",
            "Free and publicly trusted. Your hostnames must be in public DNS.",
        ),
        (OTHER, "Other CA", "Your internal CA, or any other CA that supports ACME."),
    ];
    let challenges = [
        (
            ChallengeKind::TlsAlpn.as_str(),
            "TLS-ALPN-01 (port 443)",
            "Port 443 must be forwarded to the nodes' HTTPS port without TLS termination.",
        ),
        (
            ChallengeKind::Http.as_str(),
            "HTTP-01 (port 80)",
            "The nodes open port 80 only during validation.",
        ),
        (
            ChallengeKind::Dns.as_str(),
            "DNS-01 (no inbound port)",
            "Requires a DNS hook in each node's configuration file.",
        ),
    ];
    let key_type = acme.and_then(|it| it.key_type).unwrap_or(CertificateKeyType::EcdsaP256);
    let key_types = [
        (CertificateKeyType::EcdsaP256.as_str(), "ECDSA P-256"),
        (CertificateKeyType::Rsa2048.as_str(), "RSA 2048"),
    ];
    let kept =
        root.filter(|root| root.len() <= KEPT_ROOT_BYTES_MAX && !root.contains("PRIVATE KEY"));
    let root_hint = match kept.is_some() || other.is_some_and(|acme| acme.has_own_root) {
        true => "The previously uploaded file is used unless you select a new one.",
        false => "Required only if the nodes' operating system does not trust the ACME server.",
    };
    let of_other = [
        Field::text("directory", "ACME directory URL")
            .hint("For example, https://ca.example.org/acme/directory.")
            .value(other.map(|acme| acme.directory.as_str()).unwrap_or_default()),
        Field::file("authorities", "Root CA certificate").hint(root_hint),
        Field::text("key_id", "Key ID")
            .hint("Required only if your CA uses external account binding (EAB).")
            .value(other.map(|acme| acme.key_id.as_str()).unwrap_or_default()),
        Field::secret("hmac_key", "HMAC key")
            .hint("Provided with the key ID. You need to enter it only once."),
    ];
    let chosen = if other.is_some() { OTHER } else { "lets-encrypt" };
    let mut fields = vec![
        Field::cards("authority", "Certificate authority (CA)", authorities)
            .sent_as(&["directory"])
            .value(chosen),
    ];
    fields.extend(of_other.map(|field| field.only_if("authority", OTHER)));
    fields.extend([
        Field::lines("names", "Hostnames")
            .hint("One per line. Each hostname must resolve to the nodes.")
            .value(names)
            .required(),
        Field::cards("challenge", "Validation method", challenges).value(challenge.as_str()),
        Field::radios("key_type", "Key type", key_types)
            .hint("Select RSA if your CA requires it. Changing the type generates a new key.")
            .value(key_type.as_str()),
        Field::mail("contact", "Contact email address")
            .hint("Optional. The CA may send notifications to this address.")
            .value(acme.map(|acme| acme.contact.as_str()).unwrap_or_default()),
        Field::check("accept_terms", "I accept the CA's terms of service", acme.is_some())
            .required(),
        Field::hidden(KEPT_ROOT, kept.unwrap_or_default()),
    ]);
    fields.extend(Field::folded("Advanced", [other_name()]));
    fields
}

/// The root certificate in PEM. Windows exports it in DER by default.
fn root(cx: &ConsoleRequest) -> Option<String> {
    let Some(file) = cx.file_named("authorities") else { return cx.form().text(KEPT_ROOT) };
    Some(certain(file).filter(|text| text.contains("-----BEGIN ")).unwrap_or_else(|| {
        format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", BASE64.encode(file))
    }))
}
