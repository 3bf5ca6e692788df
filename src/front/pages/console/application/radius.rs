//! Gateways that ask by RADIUS.

use watchword_api::{ClientProtocol, ClientView, RadiusChange, RadsecChange};

use crate::console::application::kind::{Kind, KindFields, addresses};
use crate::console::application::policy::{PolicyChoices, chosen, word_of};
use crate::console::component::{Card, Changes, Facts, Field, Mistake};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

/// For how long the earlier shared secret counts beside a new one, in seconds.
const OLD_SECRET_SECONDS: u64 = 24 * 3_600;

/// Each EAP method with its label.
const EAP_METHODS: [(&str, &str); 5] = [
    ("peap-mschapv2", "PEAP with MSCHAPv2"),
    ("peap-gtc", "PEAP with GTC"),
    ("ttls-pap", "EAP-TTLS with PAP"),
    ("ttls-mschapv2", "EAP-TTLS with MSCHAPv2"),
    ("mschapv2", "EAP-MSCHAPv2 (IKEv2 only)"),
];

pub(super) const OVER_UDP: Kind = Kind {
    protocol: "RADIUS",
    noun: "RADIUS application",
    examples: "VPN gateways, Wi-Fi controllers and PAM hosts.",
    next: ("", "Application added. Next, test a sign-in."),
    test: ("sign-in", ""),
    policy: PolicyChoices::ALL,
    fields,
    read,
    cards,
};

pub(super) const OVER_TLS: Kind = Kind {
    protocol: "RADIUS over TLS",
    fields: certificate_fields,
    read: read_certificate,
    cards: |_, _| Vec::new(),
    ..OVER_UDP
};

fn fields(now: Option<&ClientView>) -> KindFields {
    let secret = match now {
        None => Field::secret("secret", "Shared secret").hint("8 to 128 characters.").required(),
        Some(_) => Field::secret("secret", "New shared secret").hint(
            "Leave blank to keep the current secret. If you change it, the previous secret \
             remains valid for 24 hours.",
        ),
    };
    let is_shared = now.is_some_and(|client| client.shared_address);
    let shared = Field::switch("shared_address", "Shared IP address", is_shared).hint(
        "Use for RADIUS clients behind the same load balancer. Each client is identified by its \
         shared secret.",
    );
    let names = Field::lines("nas_identifiers", "NAS-Identifiers")
        .hint(
            "One per line. If set, the RADIUS client must send one of these values, and its IP \
         address is treated as shared.",
        )
        .value(now.map(|client| client.nas_identifiers.join("\n")).unwrap_or_default());
    let rare = [names].into_iter().chain(now.into_iter().flat_map(forgery_fields)).collect();
    KindFields { usual: vec![addresses(now), secret, shared, eap_field(now)], rare }
}

fn eap_field(now: Option<&ClientView>) -> Field {
    let ticked = now.map(|client| client.eap.as_slice()).unwrap_or_default();
    // The nodes propose the first method of the list, so the form must keep its order.
    let mut methods = EAP_METHODS;
    methods.sort_by_key(|(name, _)| ticked.iter().position(|it| it == name).unwrap_or(usize::MAX));
    Field::ticks("eap", "EAP methods", methods)
        .hint("Used for Wi-Fi and IKEv2. If none are selected, EAP requests are forwarded to a RADIUS \
         directory.")
        .value(ticked.join("\n"))
}

/// The EAP methods of a client, in words.
pub(super) fn eap_methods(client: &ClientView) -> String {
    let labels = client.eap.iter().map(|name| {
        EAP_METHODS.iter().find(|(one, _)| one == name).map_or(name.as_str(), |(_, label)| label)
    });
    labels.collect::<Vec<_>>().join("; ")
}

/// The defences against forged answers (Blast-RADIUS).
fn forgery_fields(now: &ClientView) -> [Field; 2] {
    let options = |auto| [("auto", auto), ("yes", "Always"), ("no", "Never")];
    let signed = options("Automatic (after the first signed request)");
    let proxy = options("Automatic (after the first request without Proxy-State)");
    [
        Field::choice("signature", "Require Message-Authenticator", signed)
            .value(word_of(now.require_message_authenticator)),
        Field::choice("proxy_state", "Reject unsigned requests that contain Proxy-State", proxy)
            .value(word_of(now.limit_proxy_state)),
    ]
}

fn certificate_fields(now: Option<&ClientView>) -> KindFields {
    let known = now.map(|client| &*client.known_by).unwrap_or_default();
    let is_digest = |it: &String| it.len() == 64 && it.bytes().all(|one| one.is_ascii_hexdigit());
    let is_pinned = known.iter().all(is_digest);
    let value = |is_meant: bool| if is_meant { known.join("\n") } else { String::new() };
    let ways = [("fingerprint", "Fingerprint"), ("name", "Name and issuing CA")];
    let usual = vec![
        Field::radios("known_by", "Client certificate validation", ways).value(if is_pinned {
            "fingerprint"
        } else {
            "name"
        }),
        Field::lines("fingerprints", "Fingerprints")
            .hint("One SHA-256 fingerprint per line.")
            .value(value(is_pinned))
            .only_if("known_by", "fingerprint"),
        Field::lines("certificate_names", "Certificate names")
            .hint("One per line, for example gateway.example.org.")
            .value(value(!is_pinned))
            .only_if("known_by", "name"),
        Field::lines("authorities", "CA certificate")
            .hint(if is_pinned {
                "PEM format."
            } else {
                "PEM format. Leave blank to keep the current certificate."
            })
            .only_if("known_by", "name"),
        eap_field(now),
    ];
    KindFields { usual, rare: Vec::new() }
}

fn read_certificate(changes: &Changes<'_>, _: bool) -> Result<Option<ClientProtocol>, Mistake> {
    let (form, fields) =
        (changes.form, ["known_by", "fingerprints", "certificate_names", "authorities"]);
    if fields.iter().all(|name| changes.text(name).is_none()) {
        return Ok(None);
    }
    Ok(Some(ClientProtocol::Radsec(match form.get("known_by") {
        "name" => RadsecChange {
            fingerprints: None,
            authorities: form.text("authorities").map(|pem| vec![pem]),
            names: Some(form.list("certificate_names")),
        },
        _ => RadsecChange { fingerprints: Some(form.list("fingerprints")), ..Default::default() },
    })))
}

fn read(changes: &Changes<'_>, is_new: bool) -> Result<Option<ClientProtocol>, Mistake> {
    let secret = changes.read("secret", FormData::secret).flatten();
    let change = RadiusChange {
        addresses: changes.read("addresses", FormData::list),
        keep_old_secret_seconds: if secret.is_some() && !is_new { OLD_SECRET_SECONDS } else { 0 },
        revoke_old_secret: false,
        secret,
        shared_address: changes.read("shared_address", FormData::has),
        nas_identifiers: changes.read("nas_identifiers", FormData::lines),
        require_message_authenticator: chosen(changes, "signature")?,
        limit_proxy_state: chosen(changes, "proxy_state")?,
    };
    Ok((change != RadiusChange::default()).then_some(ClientProtocol::Radius(change)))
}

fn cards(_: &ConsoleRequest, client: &ClientView) -> Vec<Card> {
    let seen = |is_seen, from: &[String]| match (is_seen, from) {
        (_, [_, ..]) => format!("Detected from {}", from.join(", ")),
        (true, []) => "Detected".to_owned(),
        (false, []) => "Not detected yet".to_owned(),
    };
    let facts = Facts::new([
        ("Signed requests", seen(client.seen_signing, &client.seen_signing_from)),
        (
            "Requests without Proxy-State",
            seen(client.seen_without_proxy, &client.seen_without_proxy_from),
        ),
    ]);
    let mut cards = vec![Card::new("Detected RADIUS client behaviour").with(facts)];
    if client.shared_address || !client.nas_identifiers.is_empty() {
        let by = match client.nas_identifiers.as_slice() {
            [] => "Shared secret".to_owned(),
            names => format!("Shared secret and NAS-Identifier {}", names.join(" or ")),
        };
        cards.push(Card::new("Shared IP address").with(Facts::new([("Identified by", by)])));
    }
    cards
}
