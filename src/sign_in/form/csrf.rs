//! Refuses forms that another site has sent (cross-site request forgery).
//!
//! Browsers name the page that sends a form. The cookies do not come along from other sites either,
//! and no other page can contain one of these, so nobody can be made to press a button here.

use axum::extract::Request;
use axum::http::header::{HOST, ORIGIN};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

/// Passes on what comes from the site's own pages.
pub(crate) async fn check(request: Request, next: Next) -> Response {
    let host = request.uri().authority().map(ToString::to_string);
    match request.method().is_safe() || is_own(request.headers(), host.as_deref()) {
        true => next.run(request).await,
        false => StatusCode::FORBIDDEN.into_response(),
    }
}

/// Whether the page that sends a form is on the host that it asks.
fn is_own(headers: &HeaderMap, authority: Option<&str>) -> bool {
    let header = |name| headers.get(name).and_then(|value| value.to_str().ok());
    // The browser's own word holds also behind a proxy that names another host.
    if let Some(site) = header("sec-fetch-site") {
        return site == "same-origin";
    }
    // Safari before 16.4 does not say it. A page of another site cannot set any of these headers.
    let hosts = [HOST.as_str(), "x-forwarded-host", "x-original-host"].map(header);
    let mut hosts = hosts.into_iter().chain([authority]).flatten().flat_map(|all| all.split(','));
    let origin = header(ORIGIN.as_str()).and_then(|origin| origin.split_once("://"));
    origin.is_some_and(|(_, origin)| hosts.any(|host| host.trim().eq_ignore_ascii_case(origin)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_comes_from_the_host_that_it_asks() {
        for (host, origin, expected) in [
            ("mfa.example.org:8443", "https://mfa.example.org:8443", true),
            ("MFA.example.org", "https://mfa.example.org", true),
            ("mfa.example.org", "https://evil.example", false),
            ("mfa.example.org", "https://mfa.example.org.evil.example", false),
            ("mfa.example.org", "null", false),
            ("mfa.example.org", "", false),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(HOST, host.parse().expect("a header"));
            headers.insert(ORIGIN, origin.parse().expect("a header"));
            assert_eq!(is_own(&headers, None), expected, "{host} {origin}");
            headers.insert(HOST, "localhost:8443".parse().expect("a header"));
            headers.insert("x-forwarded-host", host.parse().expect("a header"));
            assert_eq!(is_own(&headers, None), expected, "behind a proxy: {host} {origin}");
        }
        assert!(!is_own(&HeaderMap::new(), Some("mfa.example.org")), "no page is named");
    }
}
