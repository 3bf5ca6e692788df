//! What a visitor has asked a proxy for.
//!
//! A proxy overwrites its own headers, and passes on whatever else the visitor has typed. So each
//! family has an endpoint of its own, which never falls back on the headers of another.

use axum::http::HeaderMap;
use axum::http::header::ACCEPT;
use axum::http::request::Parts;
use percent_encoding::{AsciiSet, CONTROLS, percent_encode};

use super::problem::Problem;

/// The endpoint for Envoy, which appends the visitor's path.
pub(super) const ENVOY_PATH: &str = "/proxy/envoy";
/// The endpoint for ingress-nginx. The reserved paths of its sites are routed to below it.
pub(super) const INGRESS_PATH: &str = "/proxy/ingress-nginx";
/// Longest address to return to, in bytes. Sealed, it must fit into the 4 KiB that some proxies have
/// for the head of an answer.
const PAGE_BYTES_MAX: usize = 2_000;
const HOST_BYTES_MAX: usize = 260;

/// The name of a header as it is looked up, and as manuals write it.
type Header = (&'static str, &'static str);
const URL: Header = ("x-original-url", "X-Original-URL");
const PROTO: Header = ("x-forwarded-proto", "X-Forwarded-Proto");
const FORWARDED_HOST: Header = ("x-forwarded-host", "X-Forwarded-Host");
const URI: Header = ("x-forwarded-uri", "X-Forwarded-Uri");
const HOST: Header = ("host", "Host");

/// Proxies that ask in the same way.
#[derive(Clone, Copy, Debug)]
pub(super) enum Family {
    Nginx,
    Haproxy,
    /// Traefik and Caddy.
    ForwardAuth,
    Envoy,
    /// The check of ingress-nginx.
    IngressCheck,
    /// A request for a reserved path that ingress-nginx has routed here.
    IngressPage,
}

/// The address of a request for a site.
pub(super) struct Address<'a> {
    /// As browsers write it: in lower case, and without the usual port.
    pub(super) origin: String,
    /// The path and the query. It begins with a slash.
    pub(super) target: &'a [u8],
}

impl Family {
    /// Reads the address from the request of such a proxy.
    pub(super) fn address(self, head: &Parts) -> Result<Address<'_>, Problem> {
        let header = |name| only(&head.headers, name);
        let original_url = || {
            split_url(only(&head.headers, URL)?).ok_or_else(|| {
                malformed(URL, "an absolute URL, such as https://wiki.example.org/page")
            })
        };
        let (origin, target) = match self {
            Self::Nginx | Self::Haproxy => original_url()?,
            Self::IngressCheck => (configured_site(head)?, original_url()?.1),
            Self::ForwardAuth => {
                let target = header(URI)?;
                if !target.starts_with(b"/") {
                    return Err(malformed(URI, "a path that starts with a slash"));
                }
                (origin_in(&head.headers, FORWARDED_HOST, header(FORWARDED_HOST)?)?, target)
            }
            Self::Envoy => routed(head, ENVOY_PATH)?,
            Self::IngressPage => routed(head, INGRESS_PATH)?,
        };
        Ok(Address { origin, target })
    }
}

impl Address<'_> {
    /// The address `wanted`, which is a URL or a path, if it is at the same site.
    pub(super) fn at_same_site<'a>(&self, wanted: &'a str) -> Option<Address<'a>> {
        let (origin, target) = if wanted.starts_with('/') {
            (self.origin.clone(), wanted.as_bytes())
        } else {
            split_url(wanted.as_bytes())?
        };
        (origin == self.origin).then_some(Address { origin, target })
    }

    /// The page to return to after a sign-in. One that is too long loses its query, or else its path.
    pub(super) fn page(&self) -> String {
        const UNSAFE: &AsciiSet = &CONTROLS.add(b' ');
        let whole = percent_encode(self.target, UNSAFE).to_string();
        let path = whole.split('?').next().unwrap_or_default();
        let fitting = [whole.as_str(), path].into_iter().find(|it| it.len() <= PAGE_BYTES_MAX);
        fitting.unwrap_or("/").to_owned()
    }
}

/// Whether a person will see the answer. A script cannot follow a redirect to the sign-in, and nobody
/// wants to return to the address of a picture.
pub(super) fn is_navigation(headers: &HeaderMap) -> bool {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    let is_prefetch = headers.contains_key("sec-purpose");
    match text("sec-fetch-mode") {
        Some("navigate") => !is_prefetch,
        // Browsers name no mode without TLS, and service workers may change it.
        None | Some("same-origin") => {
            text(ACCEPT.as_str()).is_some_and(|accepted| accepted.contains("text/html"))
                && text("x-requested-with") != Some("XMLHttpRequest")
        }
        Some(_) => false,
    }
}

/// The value of a header that must come once. A second one would be the visitor's.
fn only(headers: &HeaderMap, (key, name): Header) -> Result<&[u8], Problem> {
    let mut values = headers.get_all(key).into_iter();
    let detail = match (values.next(), values.next()) {
        (Some(value), None) => return Ok(value.as_bytes()),
        (Some(_), Some(_)) => {
            format!(
                "The proxy sent {name} twice. It must overwrite the header sent by the browser."
            )
        }
        (None, _) if key == URL.0 && headers.contains_key(URI.0) => format!(
            "The proxy sent X-Forwarded-Uri instead of {name}. Traefik and Caddy must use \
             /sso/proxy/forward-auth."
        ),
        (None, _) if headers.contains_key(URL.0) => format!(
            "The proxy sent X-Original-URL instead of {name}. nginx must use /sso/proxy/nginx/, \
             and HAProxy must use /sso/proxy/haproxy."
        ),
        (None, _) => format!(
            "The proxy did not send {name}. Check the proxy configuration against the documentation."
        ),
    };
    Err(Problem::new("proxy_header", detail))
}

fn malformed((_, name): Header, wanted: &str) -> Problem {
    Problem::new("proxy_header", format!("The proxy header {name} must be {wanted}."))
}

/// The address of a request that has kept its `Host`, and has its path behind `endpoint`.
fn routed<'a>(head: &'a Parts, endpoint: &str) -> Result<(String, &'a [u8]), Problem> {
    // HTTP/2 names the host in the address.
    let authority = head.uri.authority().map(|it| it.as_str().as_bytes());
    let host = only(&head.headers, HOST).or_else(|problem| authority.ok_or(problem))?;
    let path = head.uri.path_and_query().map(|it| it.as_str());
    let target = path.and_then(|path| path.strip_prefix(endpoint));
    Ok((origin_in(&head.headers, HOST, host)?, target.unwrap_or("/").as_bytes()))
}

/// The site that the annotation `auth-url` names. ingress-nginx reports the `Host` that a visitor has
/// typed, which need not be the site that it has chosen. It appends nothing to this query.
fn configured_site(head: &Parts) -> Result<String, Problem> {
    let site = head.uri.query().and_then(|query| query.strip_prefix("site=")?.split_once("://"));
    let site = site.and_then(|(name, host)| origin(scheme(name.as_bytes())?, host.as_bytes()));
    site.ok_or_else(|| {
        let detail = "The auth-url annotation must end with the site, such as \
                      ?site=https://wiki.example.org.";
        Problem::new("proxy_query", detail)
    })
}

/// The origin of `host`, which has come in `header`.
fn origin_in(headers: &HeaderMap, header: Header, host: &[u8]) -> Result<String, Problem> {
    let scheme = scheme(only(headers, PROTO)?).ok_or_else(|| malformed(PROTO, "http or https"))?;
    origin(scheme, host).ok_or_else(|| malformed(header, "a single hostname with an optional port"))
}

fn split_url(url: &[u8]) -> Option<(String, &[u8])> {
    let (name, rest) = url.split_at(url.iter().position(|&byte| byte == b':')?);
    let rest = rest.strip_prefix(b"://")?;
    let (host, target) = rest.split_at(rest.iter().position(|&byte| byte == b'/')?);
    Some((origin(scheme(name)?, host)?, target))
}

/// How an origin begins, and the port that it leaves out.
fn scheme(name: &[u8]) -> Option<(&'static str, &'static str)> {
    // Traefik has names of its own for a WebSocket.
    match name {
        b"https" | b"wss" => Some(("https://", ":443")),
        b"http" | b"ws" => Some(("http://", ":80")),
        _ => None,
    }
}

fn origin((start, usual_port): (&str, &str), host: &[u8]) -> Option<String> {
    let is_usual = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_.:[]".contains(byte);
    if !(1..=HOST_BYTES_MAX).contains(&host.len()) || !host.iter().all(is_usual) {
        return None;
    }
    let host = str::from_utf8(host).ok()?;
    let mut origin = [start, host.strip_suffix(usual_port).unwrap_or(host)].concat();
    origin.make_ascii_lowercase();
    Some(origin)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn an_address_has_the_origin_that_a_browser_would_write() {
        for (url, expected) in [
            ("https://wiki.example.org/a?b=/c", Some(("https://wiki.example.org", "/a?b=/c"))),
            ("https://Wiki.Example.org:443/", Some(("https://wiki.example.org", "/"))),
            ("http://wiki:80//x", Some(("http://wiki", "//x"))),
            ("http://wiki:443/", Some(("http://wiki:443", "/"))),
            ("https://[2001:db8::1]:8443/", Some(("https://[2001:db8::1]:8443", "/"))),
            ("https://wiki.example.org@evil.example/", None),
            ("https://wiki.example.org?/", None),
            ("https://wiki.example.org", None),
            ("https:///", None),
            ("ftp://wiki/", None),
            ("/page", None),
        ] {
            let expected = expected.map(|(origin, target)| (origin.to_owned(), target.as_bytes()));
            assert_eq!(split_url(url.as_bytes()), expected, "{url}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn any_target_leads_back_to_the_same_site(rest in prop::collection::vec(any::<u8>(), 0..1_500)) {
            let url = [b"https://wiki.example.org/".as_slice(), rest.as_slice()].concat();
            let (origin, target) = split_url(&url).expect("an address");
            prop_assert_eq!(&origin, "https://wiki.example.org");
            let page = Address { origin, target }.page();
            prop_assert!(page.starts_with('/') && page.len() <= PAGE_BYTES_MAX);
            prop_assert!(page.bytes().all(|byte| byte.is_ascii_graphic()));
        }
    }
}
