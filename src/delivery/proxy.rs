//! The outbound HTTP proxy: which hosts are reached through it, and the tunnel to them.
//!
//! The `Tunnel` of hyper-util 0.1 gives one error for 403, 502 and 503. A denial must not count as an
//! outage, in which a policy may waive the second factor. Its `Matcher` sends `localhost` and hosts
//! listed as `*.example.org` through the proxy.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use data_encoding::BASE64;
use http_body_util::Empty;
use hyper::body::Bytes;
use hyper::client::conn::http1;
use hyper::header::{HOST, HeaderMap, HeaderValue, PROXY_AUTHORIZATION, VIA};
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use ipnet::IpNet;
use tokio_util::task::AbortOnDropHandle;
use watchword_base::connect::{Dial, Wire};
use watchword_base::error_chain::chain;
use watchword_base::sender;

use super::{Fault, HttpUrl, ProviderError, malformed};

/// A proxy that takes `CONNECT` for HTTPS, and whole URLs for plain HTTP (RFC 9112 section 3.2).
pub struct Proxy {
    host: Arc<str>,
    port: u16,
    authorization: Option<HeaderValue>,
    bypass: Vec<Bypass>,
}

/// Hosts that are reached directly.
enum Bypass {
    /// This name, and all names below it.
    Domain(String),
    /// URLs with such an address. Names are not resolved for this.
    Range(IpNet),
}

/// Why the settings of a proxy are invalid. It never quotes credentials.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProxyError {
    /// The URL is not that of a proxy.
    #[error("url must be http://HOST:PORT; put a username and password in credentials_file")]
    Url,
    /// The credentials lack a colon.
    #[error("credentials_file must contain one line, USERNAME:PASSWORD")]
    Credentials,
    /// An exception is neither a domain nor a range.
    #[error("invalid bypass entry {0:?}; use a domain, an IP address or a range")]
    Bypass(String),
}

impl Proxy {
    /// The proxy at `url`. `credentials` are `USERNAME:PASSWORD`, for HTTP Basic.
    ///
    /// # Errors
    /// Names the setting that is invalid.
    pub fn new(
        url: &str,
        credentials: Option<&[u8]>,
        bypass: &[String],
    ) -> Result<Self, ProxyError> {
        let HttpUrl { uri, credentials: in_url, .. } =
            HttpUrl::parse(url).map_err(|_| ProxyError::Url)?;
        let is_plain = uri.scheme_str() == Some("http") && uri.path() == "/" && in_url.is_none();
        let (Some(host), Some(port), true) = (uri.host(), uri.port_u16(), is_plain) else {
            return Err(ProxyError::Url);
        };
        Ok(Self {
            host: host.trim_matches(['[', ']']).into(),
            port,
            authorization: credentials.map(basic_authorization).transpose()?,
            bypass: bypass.iter().map(|entry| Bypass::parse(entry)).collect::<Result<_, _>>()?,
        })
    }

    /// Whether requests to `host` go through the proxy. At the proxy, loopback would be another host.
    pub(super) fn serves(&self, host: &str) -> bool {
        let host = host.trim_end_matches('.').to_ascii_lowercase();
        let address = host.parse::<IpAddr>().ok();
        let is_bypassed = |bypass: &Bypass| match bypass {
            Bypass::Domain(domain) => {
                let below = host.strip_suffix(domain.as_str());
                below.is_some_and(|below| below.is_empty() || below.ends_with('.'))
            }
            Bypass::Range(range) => address.is_some_and(|address| range.contains(&address)),
        };
        let is_loopback = host == "localhost" || address.is_some_and(|it| it.is_loopback());
        !is_loopback && !self.bypass.iter().any(is_bypassed)
    }

    /// Connects to the proxy itself.
    pub(super) async fn connect(&self, dial: &Dial) -> Result<Wire, ProviderError> {
        dial(self.host.clone(), self.port).await.map_err(|error| self.failed(&chain(&error)))
    }

    /// Opens a tunnel to `server`, which is `HOST:PORT`.
    pub(super) async fn tunnel(&self, dial: &Dial, server: &str) -> Result<Wire, ProviderError> {
        let request = Request::connect(server).header(HOST, server).body(Empty::<Bytes>::new());
        let mut request = request.map_err(|_| malformed("the hostname is invalid"))?;
        self.authorize(request.headers_mut());
        let failed = |error: hyper::Error| self.failed(&chain(&error));
        let wire = TokioIo::new(self.connect(dial).await?);
        let (mut sender, connection) = http1::handshake(wire).await.map_err(failed)?;
        let _connection = AbortOnDropHandle::new(tokio::spawn(connection.with_upgrades()));
        let response = sender.send_request(request).await.map_err(failed)?;
        match response.status() {
            status if status.is_success() => {
                Ok(Box::new(TokioIo::new(hyper::upgrade::on(response).await.map_err(failed)?)))
            }
            status if status.is_server_error() => Err(self.failed(&format!("HTTP {status}"))),
            status => Err(self.refusal(status)),
        }
    }

    /// Adds the credentials to a request that the proxy reads.
    pub(super) fn authorize(&self, headers: &mut HeaderMap) {
        headers.extend(self.authorization.clone().map(|value| (PROXY_AUTHORIZATION, value)));
    }

    /// The error for a proxy that denies a request. That is no outage: a policy may let users in without
    /// MFA during one, and a wrong proxy password must not cause that.
    pub(super) fn refusal(&self, status: StatusCode) -> ProviderError {
        let advice = if status == StatusCode::PROXY_AUTHENTICATION_REQUIRED {
            "check [outbound_proxy] credentials_file"
        } else {
            "allow this host and port at the proxy"
        };
        let said = format!("the outbound proxy {} returned {status}; {advice}", self.host);
        ProviderError::refused(Fault::Ours, said)
    }

    fn failed(&self, reason: &str) -> ProviderError {
        let reason = format!("outbound proxy {}: {reason}", self.host);
        ProviderError::Connect(io::Error::other(reason))
    }
}

impl Bypass {
    fn parse(entry: &str) -> Result<Self, ProxyError> {
        if let Some(range) = sender::range(entry) {
            return Ok(Self::Range(range));
        }
        let domain = entry.strip_prefix("*.").unwrap_or(entry).trim_matches('.');
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".-_".contains(&byte);
        if domain.is_empty() || !domain.bytes().all(is_allowed) {
            return Err(ProxyError::Bypass(entry.to_owned()));
        }
        Ok(Self::Domain(domain.to_ascii_lowercase()))
    }
}

/// Whether a response to a plain HTTP request is the proxy's refusal, and not the server's. A proxy
/// adds `Via` to what it forwards (RFC 9110 section 7.6.3). Some add it to their own errors, too,
/// and mark these (RFC 9209).
pub(super) fn is_own_refusal(status: StatusCode, headers: &HeaderMap) -> bool {
    let names_error =
        |value: &HeaderValue| value.to_str().is_ok_and(|text| text.contains("error="));
    let is_own = !headers.contains_key(VIA)
        || headers.contains_key("x-squid-error")
        || headers.get_all("proxy-status").iter().any(names_error);
    status == StatusCode::PROXY_AUTHENTICATION_REQUIRED
        || (status == StatusCode::FORBIDDEN && is_own)
}

fn basic_authorization(credentials: &[u8]) -> Result<HeaderValue, ProxyError> {
    if !credentials.contains(&b':') || credentials.contains(&b'\n') {
        return Err(ProxyError::Credentials);
    }
    let value = HeaderValue::try_from(format!("Basic {}", BASE64.encode(credentials)));
    let mut value = value.map_err(|_| ProxyError::Credentials)?;
    value.set_sensitive(true);
    Ok(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_bypassed_hosts_and_loopback_are_reached_directly() {
        let bypass = ["*.Corp.example", "10.0.0.0/8"].map(str::to_owned);
        let proxy = Proxy::new("http://proxy:3128", None, &bypass).expect("a proxy");
        for host in ["corp.example", "SMS.corp.example.", "10.1.2.3", "localhost", "::1"] {
            assert!(!proxy.serves(host), "{host}");
        }
        for host in ["notcorp.example", "corp.example.org", "11.1.2.3", "2001:db8::1"] {
            assert!(proxy.serves(host), "{host}");
        }
    }

    #[test]
    fn forbidden_is_the_servers_only_if_the_proxy_has_forwarded_it() {
        for (headers, is_own) in [
            (&[("via", "1.1 proxy")][..], false),
            (&[], true),
            (&[("via", "1.1 proxy"), ("x-squid-error", "ERR_ACCESS_DENIED 0")], true),
            (&[("via", "1.1 proxy"), ("proxy-status", "proxy; error=http_request_denied")], true),
        ] {
            let pairs = headers.iter().map(|(name, value)| {
                (name.parse().expect("a name"), HeaderValue::from_static(value))
            });
            let headers: HeaderMap = pairs.collect();
            assert_eq!(is_own_refusal(StatusCode::FORBIDDEN, &headers), is_own, "{headers:?}");
            assert!(!is_own_refusal(StatusCode::NOT_FOUND, &headers));
        }
    }

    #[test]
    fn invalid_settings_are_named() {
        for url in ["proxy:3128", "http://proxy", "https://proxy:1", "http://jo:pw@proxy:1"] {
            assert_eq!(Proxy::new(url, None, &[]).err(), Some(ProxyError::Url), "{url}");
        }
        let url = "http://proxy:3128";
        assert_eq!(Proxy::new(url, Some(b"jo\n"), &[]).err(), Some(ProxyError::Credentials));
        let list = "a.example, b.example".to_owned();
        let refused = Proxy::new(url, None, std::slice::from_ref(&list)).err();
        assert_eq!(refused, Some(ProxyError::Bypass(list)));
    }
}
