//! Sites behind a reverse proxy, which asks about each request.

use watchword_api::{ClientProtocol, ClientView, ForwardAuthChange};

use crate::console::application::kind::{Kind, KindFields};
use crate::console::application::policy::PolicyChoices;
use crate::console::component::{Changes, Field, Mistake};
use crate::console::shared::form_data::FormData;

pub(in crate::console::application) const KIND: Kind = Kind {
    protocol: "Forward-auth",
    noun: "website behind a reverse proxy",
    examples: "Any website behind nginx, Traefik, Caddy, HAProxy or Envoy.",
    next: ("", "Application added. Next, configure your reverse proxy."),
    test: ("sign-in", ""),
    policy: PolicyChoices::WEB,
    fields,
    read,
    cards: |_, _| Vec::new(),
};

fn fields(now: Option<&ClientView>) -> KindFields {
    let now = now.and_then(|client| client.forward_auth.as_ref());
    let sites = Field::lines("sites", "Website URLs")
        .hint("One URL per line, for example https://wiki.example.org. The same policy applies to all \
         of them.")
        .value(now.map(|now| now.sites.join("\n")).unwrap_or_default())
        .required();
    KindFields { usual: vec![sites], rare: Vec::new() }
}

fn read(changes: &Changes<'_>, _: bool) -> Result<Option<ClientProtocol>, Mistake> {
    let sites = changes.read("sites", FormData::list);
    Ok(sites.is_some().then_some(ClientProtocol::ForwardAuth(ForwardAuthChange { sites })))
}
