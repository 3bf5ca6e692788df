//! Gateways that ask by RADIUS.

use watchword_api::{ClientProtocol, ClientView, RadiusChange};

use crate::console::application::kind::{Kind, KindFields, addresses};
use crate::console::application::policy::PolicyChoices;
use crate::console::component::{Card, Changes, Facts, Field, Mistake};
use crate::console::form_data::FormData;
use crate::console::request::ConsoleRequest;

/// For how long the earlier shared secret counts beside a new one, in seconds.
const OLD_SECRET_SECONDS: u64 = 24 * 3_600;

pub(super) const OVER_UDP: Kind = Kind {
    protocol: "RADIUS",
    noun: "a RADIUS gateway",
    examples: "A VPN gateway, a Wi-Fi controller or a PAM host.",
    next: ("", "It is added. Test a sign-in now."),
    test: ("sign-in", ""),
    policy: PolicyChoices::ALL,
    fields,
    read,
    cards,
};

/// Only the command line sets its certificate.
pub(super) const OVER_TLS: Kind = Kind {
    protocol: "RADIUS over TLS",
    fields: |_| KindFields::default(),
    read: |_, _| Ok(None),
    cards: |_, _| Vec::new(),
    ..OVER_UDP
};

fn fields(now: Option<&ClientView>) -> KindFields {
    let secret = match now {
        None => Field::secret("secret", "Shared secret").hint("8 to 128 characters.").required(),
        Some(_) => Field::secret("secret", "New shared secret")
            .hint("Leave it empty to keep it. The old one counts for another day."),
    };
    let is_shared = now.is_some_and(|client| client.shared_address);
    let shared = Field::switch("shared_address", "The address is shared", is_shared)
        .hint("For gateways behind one load balancer. Their secrets tell them apart.");
    let names = Field::lines("nas_identifiers", "NAS-Identifiers")
        .hint("One on each line. The gateway must send one of them, and its address is shared.")
        .value(now.map(|client| client.nas_identifiers.join("\n")).unwrap_or_default());
    KindFields { usual: vec![addresses(now), secret, shared], rare: vec![names] }
}

fn read(changes: &Changes<'_>, is_new: bool) -> Result<Option<ClientProtocol>, Mistake> {
    let secret = changes.read("secret", FormData::secret).flatten();
    let change = RadiusChange {
        addresses: changes.read("addresses", FormData::list),
        keep_old_secret_seconds: if secret.is_some() && !is_new { OLD_SECRET_SECONDS } else { 0 },
        secret,
        shared_address: changes.read("shared_address", FormData::has),
        nas_identifiers: changes.read("nas_identifiers", FormData::lines),
        ..RadiusChange::default()
    };
    Ok((change != RadiusChange::default()).then_some(ClientProtocol::Radius(change)))
}

fn cards(_: &ConsoleRequest, client: &ClientView) -> Vec<Card> {
    let seen = |is_seen, from: &[String]| match (is_seen, from) {
        (_, [_, ..]) => format!("yes, from {}", from.join(", ")),
        (true, []) => "yes".to_owned(),
        (false, []) => "not seen yet".to_owned(),
    };
    let facts = Facts::new([
        ("Signs its requests", seen(client.seen_signing, &client.seen_signing_from)),
        ("Asks without a proxy", seen(client.seen_without_proxy, &client.seen_without_proxy_from)),
    ]);
    let mut cards = vec![Card::new("What it was seen to do").with(facts)];
    if client.shared_address || !client.nas_identifiers.is_empty() {
        let by = match client.nas_identifiers.as_slice() {
            [] => "its shared secret".to_owned(),
            names => format!("its shared secret and the NAS-Identifier {}", names.join(" or ")),
        };
        cards.push(Card::new("Shared address").with(Facts::new([("Recognised by", by)])));
    }
    cards
}
