//! What a proxy sends wrongly. Administrators read it in the console, and on a page.

use std::net::Ipv4Addr;

use axum::http::StatusCode;
use axum::http::request::Parts;
use watchword_base::sender::Sender;
use watchword_core::client::{ClientKey, ProxyClient};
use watchword_core::id::ClientId;
use watchword_core::state::State;
use watchword_sign_in::PageResult;

use super::address::is_navigation;
use super::pages::Report;
use super::{plain_text, sites};
use crate::Sso;

/// Why a request of a proxy is refused.
pub(super) struct Problem {
    client: Option<ClientId>,
    cause: &'static str,
    /// Visitors see it, too. So it quotes nothing of theirs but the name of a host.
    detail: String,
}

impl Problem {
    pub(super) fn new(cause: &'static str, detail: impl Into<String>) -> Self {
        Self { client: None, cause, detail: detail.into() }
    }

    /// The same, at a site of `client`.
    pub(super) fn at(self, client: ClientId) -> Self {
        Self { client: Some(client), ..self }
    }

    /// No client has `origin`. Often one has the same host, with another scheme or port.
    pub(super) fn unknown_site(state: &State, origin: &str) -> Self {
        let host = ProxyClient::host_of(origin);
        let similar =
            state.clients_with(ClientKey::SiteHost(host.into())).find_map(|(id, client)| {
                Some((id, sites(client).find(|site| ProxyClient::host_of(site) == host)?))
            });
        let advice = match similar {
            Some((_, site)) => {
                format!("but the application is configured for {site}. Correct the scheme or port.")
            }
            None => {
                "but no application includes that site. Add the site, or configure the proxy to \
             send the URL shown in the browser. A load balancer in front of the nodes must not \
             overwrite the proxy's headers."
                    .to_owned()
            }
        };
        let detail = format!("The proxy sent a request for {origin}, {advice}");
        Self { client: similar.map(|(id, _)| id), cause: "unknown_site", detail }
    }

    /// Tells administrators.
    pub(super) fn note(&self, sso: &Sso, head: &Parts) {
        let from = head.extensions.get::<Sender>().copied();
        let from = from.unwrap_or(Sender::Behind(Ipv4Addr::LOCALHOST.into()));
        sso.note_refusal(self.client, from, self.cause, self.detail.as_str());
    }

    /// Tells administrators and the visitor.
    pub(super) fn answer(self, sso: &Sso, head: &Parts) -> PageResult {
        self.note(sso, head);
        match sso.base_url().filter(|_| is_navigation(&head.headers)) {
            Some(base) => Report::Refused(self.detail).lead_to(sso, &base),
            None => Ok(plain_text(StatusCode::BAD_REQUEST, &self.detail)),
        }
    }
}
