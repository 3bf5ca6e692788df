//! What to enter in a web application, and what would keep its users from signing in.

use std::sync::Arc;

use rustls::pki_types::CertificateDer;
use url::Url;
use watchword_admin_kit::AdminError;
use watchword_admin_kit::address::public_host;
use watchword_api::{
    Advice, CertificateSource, ClientSetup, HIDDEN_SECRET, Remedy, SetupValue, StatusView, listed,
    sso_url,
};
use watchword_base::clock::{self, rfc3339};
use watchword_core::client::{EntraClient, OidcClient, ProxyClient, WebClient, WebProtocol};
use watchword_core::state::State;
use watchword_core::web::KeyPurpose;
use watchword_keys::certificate::{Summary, is_for};
use watchword_keys::tls::is_trusted_by_system;

use super::address::{has_public_name, is_unencrypted};
use crate::client::allowed_groups::empty_warning;
use crate::client::setup::value;
use crate::client::signing_key::{self, CACHE_MS};

/// A web application, and all that it depends on.
pub(crate) struct WebSetup<'a> {
    pub(in crate::client) state: &'a State,
    pub(in crate::client) web: &'a WebClient,
    /// The nodes that answer.
    pub(in crate::client) nodes: &'a [StatusView],
    /// The certificates that this node shows for HTTPS. Empty if it does not serve that.
    pub(in crate::client) chain: Vec<CertificateDer<'static>>,
    /// The secret, if it was just made.
    pub(in crate::client) secret: Option<&'a str>,
    /// Those of its groups that have no users.
    pub(in crate::client) empty_groups: Vec<Arc<str>>,
}

impl WebSetup<'_> {
    pub(in crate::client) fn lines(&self) -> ClientSetup {
        let Some(base) = sso_url(&self.state.settings().app_url()) else {
            let missing = about_public_url(AdminError::PublicUrlMissing.to_string());
            return ClientSetup::new(Vec::new(), [missing]);
        };
        let (values, warnings) = match &self.web.protocol {
            WebProtocol::Oidc(oidc) => {
                let addresses = oidc.redirect_uris.iter().map(|uri| &**uri);
                (self.oidc_values(&base, oidc), unencrypted(addresses, "codes"))
            }
            WebProtocol::Entra(entra) => (entra_values(&base, entra), self.entra_warnings(&base)),
            WebProtocol::Saml(saml) => {
                let addresses = saml.consumers.iter().map(|consumer| &*consumer.url);
                (self.saml_values(&base), unencrypted(addresses, "assertions"))
            }
            WebProtocol::Proxy(proxy) => {
                let addresses = proxy.origins.iter().map(|origin| &**origin);
                (proxy_values(&base, proxy), unencrypted(addresses, "cookies"))
            }
        };
        let shared = [self.https_warning(), self.group_warning()];
        ClientSetup::new(values, shared.into_iter().flatten().map(Advice::from).chain(warnings))
    }

    fn oidc_values(&self, base: &str, oidc: &OidcClient) -> Vec<SetupValue> {
        let secret = match (self.secret, oidc.secret) {
            (Some(secret), _) => value("Client secret", secret, ""),
            (None, Some(_)) => {
                value("Client secret", HIDDEN_SECRET, "Shown only once, when it is generated.")
            }
            (None, None) => value("PKCE", "S256", "Public clients have no client secret."),
        };
        let at = |name, path: &str, note| value(name, &format!("{base}{path}"), note);
        let mut values = vec![
            at("Issuer", "", ""),
            at("Discovery URL", "/.well-known/openid-configuration", ""),
            value("Client ID", &oidc.client_id, ""),
            secret,
            value("Scopes", "openid profile email groups", "Only openid is required."),
            at(
                "Authorization endpoint",
                "/oidc/authorize",
                "Enter the endpoints only if the application does not support discovery.",
            ),
            at("Token endpoint", "/oidc/token", ""),
            at("UserInfo endpoint", "/oidc/userinfo", ""),
            at("Keys (JWKS)", "/oidc/keys", ""),
            at("Logout endpoint", "/oidc/logout", ""),
        ];
        if oidc.secret.is_some() {
            let note = "Requires the client ID and client secret.";
            values.push(at("Introspection endpoint", "/oidc/introspect", note));
        }
        if !oidc.audience.is_empty() {
            let note = "The API must require this value in access tokens.";
            values.push(value("Audience", &oidc.audience, note));
        }
        values
    }

    fn saml_values(&self, base: &str) -> Vec<SetupValue> {
        let at = |name, path: &str, note| value(name, &format!("{base}/saml/{path}"), note);
        let mut values = vec![
            at(
                "Metadata URL",
                "metadata",
                "If the application can import metadata, no other values are needed.",
            ),
            at("Entity ID", "metadata", "Also called the issuer."),
            at("Sign-in URL", "sign-in", "Binding: HTTP-Redirect or HTTP-POST."),
            at("Logout URL", "sign-out", "Optional. Binding: HTTP-Redirect."),
            at("Certificate", "certificate.pem", "Download the certificate from this URL."),
        ];
        if let Some((id, key)) = self.state.signing_key(KeyPurpose::Saml, clock::now()) {
            let fingerprint = signing_key::view(self.state, id, key).fingerprint;
            values.push(value("Certificate fingerprint", &fingerprint, "SHA-256."));
        }
        values
    }

    fn https_warning(&self) -> Option<String> {
        let is_served = |node: &StatusView| node.https.is_some() || node.api.is_some();
        (!self.nodes.is_empty() && !self.nodes.iter().any(is_served)).then(|| {
            "the sign-in pages are not enabled on any node; add an [https] section to each \
             node's configuration file and restart the node"
                .to_owned()
        })
    }

    fn group_warning(&self) -> Option<String> {
        empty_warning(&self.web.groups, &self.empty_groups)
    }

    /// Entra fetches the discovery document and the keys from the Internet. The issuer never has `:443`,
    /// and the discovery URL has no query, so those rules need no check.
    fn entra_warnings(&self, base: &str) -> Vec<Advice> {
        let Some(host) = public_host(self.state) else {
            return vec![about_public_url("Entra requires an HTTPS public URL".to_owned())];
        };
        let name = (!Url::parse(base).is_ok_and(|url| has_public_name(&url))).then(|| {
            about_public_url(format!(
                "{base} must be reachable from the internet for Microsoft Entra ID, but {host} \
                 is not a public DNS name"
            ))
        });
        let certificate = self.certificate_flaw(&host).map(|flaw| {
            let text = format!(
                "Entra requires a certificate for {host} from a public CA, but {flaw}; install \
                 one, unless TLS is terminated at a load balancer or DMZ host"
            );
            Advice::new(text, Remedy::OrderCertificate)
        });
        [name, certificate, self.young_key_warning()].into_iter().flatten().collect()
    }

    fn certificate_flaw(&self, host: &str) -> Option<String> {
        let shown = self.nodes.iter().filter_map(|node| node.https.as_ref());
        let made = shown.filter(|https| https.source == CertificateSource::SelfSigned);
        let made: Vec<_> = made.map(|https| https.node).collect();
        if !made.is_empty() {
            return Some(format!("the certificate on node {} is self-signed", listed(made, "and")));
        }
        let own = self.chain.first()?;
        let Summary { issuer, is_self_signed, .. } = Summary::of(own)?;
        if is_self_signed {
            Some("the current certificate is self-signed".to_owned())
        } else if !is_for(own, host) {
            Some("the current certificate is for a different hostname".to_owned())
        } else {
            (!is_trusted_by_system(&self.chain, host, clock::now())).then(|| {
                format!(
                    "the current certificate, issued by {issuer:?}, is from a private CA, is \
                     missing an intermediate certificate, or has expired"
                )
            })
        }
    }

    /// Somebody has activated a key before Entra was sure to know it.
    fn young_key_warning(&self) -> Option<Advice> {
        let now = clock::now().max(self.state.time());
        let (_, key) = self.state.signing_key(KeyPurpose::Tokens, now)?;
        let known_from = key.created.plus_ms(CACHE_MS);
        let is_first = key.signs_from.is_some_and(|from| from <= key.created);
        (!is_first && known_from > now).then(|| {
            let text = format!(
                "the signing key is new, and Entra may reject it until {}; if it does, activate the \
                 previous key",
                rfc3339(known_from)
            );
            Advice::new(text, Remedy::ReviewSigningKeys)
        })
    }
}

fn about_public_url(text: String) -> Advice {
    Advice::new(text, Remedy::edit_setting("app.url"))
}

fn entra_values(base: &str, entra: &EntraClient) -> Vec<SetupValue> {
    let discovery = format!("{base}/entra/.well-known/openid-configuration");
    vec![
        value(
            "Client ID",
            &entra.client_id,
            "Enter the first three values in the external MFA method.",
        ),
        value("Discovery Endpoint", &discovery, ""),
        value("App ID", &entra.app_id, "Grant admin consent for this app."),
        value(
            "Redirect URI",
            &format!("{base}/entra/authorize"),
            "Add it to the app registration, under the Web platform.",
        ),
    ]
}

fn proxy_values(base: &str, proxy: &ProxyClient) -> Vec<SetupValue> {
    let at = |name, path: &str, note| value(name, &format!("{base}/proxy/{path}"), note);
    let mut values = vec![
        at(
            "Traefik, Caddy",
            "forward-auth",
            "See docs/web/forward-auth.md for each proxy's configuration.",
        ),
        at("nginx", "nginx/", "Include the trailing slash."),
        at("HAProxy", "haproxy", ""),
        at("Envoy", "envoy", "Use as the path prefix."),
    ];
    values.extend(proxy.origins.iter().map(|origin| {
        let note = "Open this URL in a browser to test the proxy configuration.";
        value("Check", &format!("{origin}/.watchword/check"), note)
    }));
    values
}

/// A warning for each address to which browsers send `what` without TLS.
fn unencrypted<'a>(addresses: impl Iterator<Item = &'a str>, what: &str) -> Vec<Advice> {
    let warning = |address| {
        format!(
            "{address} is not encrypted, so its {what} can be intercepted and used to sign in; \
             use https://"
        )
    };
    addresses.filter(|address| is_unencrypted(address)).map(warning).map(Advice::from).collect()
}
