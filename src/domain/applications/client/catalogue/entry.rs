//! The entries of the catalogue, each read from one file in `entries/`.
//!
//! docs/develop/extending.md describes the files. tests/tidy/catalogue.rs makes the manual's page of them.

use std::sync::LazyLock;

use serde::Deserialize;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{ClientProtocol, ClientType, PolicyChange};
use watchword_core::client::{Client, ClientKind, WebProtocol};

/// The id and the text of each file.
const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/catalogue.rs"));

static ENTRIES: LazyLock<Result<Vec<Entry>, String>> = LazyLock::new(|| {
    let read = |(id, text): &(&'static str, &str)| match toml::from_str::<Entry>(text) {
        Ok(entry) => Ok(Entry { id: (*id).to_owned(), ..entry }),
        Err(error) => Err(format!("cannot read catalogue entry {id}: {error}")),
    };
    let mut entries = FILES.iter().map(read).collect::<Result<Vec<_>, _>>()?;
    entries.sort_by_key(|entry| (entry.group, entry.title.to_lowercase()));
    Ok(entries)
});

/// One product.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Entry {
    /// The name of its file.
    #[serde(skip)]
    pub(super) id: String,
    pub(super) title: String,
    /// What sentences call it.
    pub(in crate::client) noun: String,
    pub(super) group: Group,
    pub(super) summary: String,
    pub(super) kind: ClientType,
    /// The seconds for which it waits until somebody changes that, if its maker says so.
    pub(in crate::client) default_wait_seconds: Option<u64>,
    /// The page of the manual that has more, such as `applications/ssh.md`.
    pub(super) guide: Option<String>,
    /// Which host name to enter, if the addresses of a web application follow from one.
    pub(super) host: Option<String>,
    /// Which connection profile to enter, if these addresses contain one.
    pub(super) profile: Option<String>,
    /// Where users open a web application: a fixed address, or one that begins with `{origin}`.
    pub(super) launch_url: Option<String>,
    /// Which launch URL to enter, if only the administrator knows it.
    pub(super) launch_url_hint: Option<String>,
    /// The settings of a web application. Its addresses have placeholders, are fixed, or are left to the
    /// administrator.
    pub(super) protocol: Option<ClientProtocol>,
    #[serde(default)]
    pub(super) notes: Vec<String>,
    #[serde(default)]
    pub(super) policy: PolicyChange,
    #[serde(default, rename = "step")]
    pub(super) steps: Vec<Step>,
    pub(super) evidence: Evidence,
}

/// The headings of the catalogue, in their order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Group {
    Gateways,
    SamlGateways,
    Web,
    Systems,
    Switches,
    Protocols,
}

/// One thing to do in the product. Its texts may have placeholders.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Step {
    pub(super) text: String,
    #[serde(default)]
    pub(super) code: String,
    /// Lines that follow `code` once for each node.
    #[serde(default)]
    pub(super) each_server: String,
    /// Lines that come last.
    #[serde(default)]
    pub(super) end: String,
}

/// How far the entry can be trusted.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Evidence {
    /// What the tests run of the product. `None`: nothing.
    tried: Option<String>,
    /// What its maker's pages confirm.
    confirmed: Option<String>,
    /// What nobody has checked.
    unconfirmed: Option<String>,
    /// The addresses of those pages.
    #[serde(default)]
    sources: Vec<String>,
}

impl Entry {
    /// All entries, in the order in which they are listed.
    pub(super) fn all() -> Result<&'static [Self]> {
        ENTRIES.as_deref().map_err(|why| AdminError::Conflict(why.clone()))
    }

    pub(super) fn find(id: &str) -> Result<&'static Self> {
        let found = Self::all()?.iter().find(|entry| entry.id.eq_ignore_ascii_case(id));
        found.ok_or_else(|| AdminError::NotFound { what: "catalogue entry", name: id.to_owned() })
    }

    /// Whether the addresses of a web application come from the entry.
    pub(super) fn sets_urls(&self) -> bool {
        match &self.protocol {
            Some(ClientProtocol::Oidc(oidc)) => oidc.redirect_uris.is_some(),
            Some(ClientProtocol::Saml(saml)) => saml.consumer_urls.is_some(),
            Some(ClientProtocol::ForwardAuth(proxy)) => proxy.sites.is_some(),
            _ => false,
        }
    }

    /// The entry that describes `client`, if there is one.
    pub(in crate::client) fn of(client: &Client) -> Result<Option<&'static Self>> {
        let all = Self::all()?;
        let called = |id: &str| all.iter().find(|entry| entry.id == id);
        // These entries also fit a client that was not added from the catalogue.
        let of_kind = match &client.kind {
            ClientKind::Radius(_) => called("radius"),
            ClientKind::Adfs(_) => called("adfs"),
            ClientKind::Web(web) => called(match web.protocol {
                WebProtocol::Oidc(_) => "oidc",
                WebProtocol::Entra(_) => "entra",
                WebProtocol::Saml(_) => "saml",
                WebProtocol::Proxy(_) => "forward-auth",
            }),
            ClientKind::Radsec(_)
            | ClientKind::Sdk
            | ClientKind::Ldap(_)
            | ClientKind::PrivacyIdea(_) => None,
        };
        Ok(called(&client.policy.catalogue_entry).or(of_kind))
    }
}

impl Group {
    pub(super) fn heading(self) -> &'static str {
        match self {
            Self::Gateways => "VPN and remote access",
            Self::SamlGateways => "VPN with browser sign-in",
            Self::Web => "Web applications",
            Self::Systems => "Windows, Linux and Wi-Fi",
            Self::Switches => "Switches and routers",
            Self::Protocols => "Other applications",
        }
    }
}

impl Evidence {
    pub(super) fn sentences(&self) -> Vec<String> {
        let tried = self.tried.as_deref().unwrap_or("no. Start with a test account.");
        let sources = self.sources.join(", ");
        let parts = [
            ("Tested", Some(tried)),
            ("Documented by the vendor", self.confirmed.as_deref()),
            ("Not verified", self.unconfirmed.as_deref()),
            ("Sources", Some(sources.as_str()).filter(|sources| !sources.is_empty())),
        ];
        parts.into_iter().filter_map(|(label, text)| Some(format!("{label}: {}", text?))).collect()
    }
}
