//! Where web applications find the nodes.

/// The path below which web applications sign their users in.
pub const SSO_PATH: &str = "/sso";
/// Where reverse proxies ask about the requests for their sites. They pass the answers on, as their
/// sites' own.
pub const FORWARD_AUTH_PATH: &str = "/sso/proxy/";

/// Where OAuth clients look for the issuer's metadata: with its path behind this one (RFC 8414
/// section 3.1), or without.
pub const OAUTH_METADATA_PATH: &str = "/.well-known/oauth-authorization-server";

/// The whole address of [`SSO_PATH`], for this value of the setting `app.url`. It is the issuer of
/// OpenID Connect, so it has one spelling. `None`: the setting is empty.
pub fn sso_url(app_url: &str) -> Option<String> {
    let origin = app_url.trim_end_matches('/');
    // Entra takes no issuer with the usual port.
    let origin =
        origin.strip_suffix(":443").filter(|it| it.starts_with("https:")).unwrap_or(origin);
    (!origin.is_empty()).then(|| format!("{origin}{SSO_PATH}"))
}
