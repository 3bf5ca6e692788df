//! Hides the secrets that are part of a value which is not sealed, such as the key in a URL.

use std::borrow::Cow;

use crate::settings::Setting;

/// Stands for a secret wherever people would read it.
pub const HIDDEN: &str = "(secret)";

/// The value of a setting, or of a field in the history, as anybody may read it.
pub fn without_secret<'a>(field: &str, value: &'a str) -> Cow<'a, str> {
    if value.is_empty() {
        return value.into();
    }
    let is_url = Setting::is_secret_url(field);
    if is_url || field.ends_with("gateway.url") || field.ends_with("token_url") {
        return origin(value).map_or(HIDDEN.into(), |origin| format!("{origin}/{HIDDEN}").into());
    }
    // The history prints sixteen bytes, because it takes them for an id. In a client's reply they
    // may be a Tunnel-Password.
    let is_printed = value.len() == 32 && value.bytes().all(|byte| byte.is_ascii_hexdigit());
    if is_printed && field.ends_with(".attributes") { HIDDEN.into() } else { value.into() }
}

/// The scheme, host and port of a URL, without `user:password@`. `None` if it is malformed.
pub fn origin(url: &str) -> Option<String> {
    let (scheme, rest) = url.split_once("://")?;
    let server = rest.split(['/', '?', '#']).next()?.rsplit('@').next()?;
    // A password with a slash in it would end up here.
    let port = server.rsplit(']').next()?.split_once(':').map(|(_, port)| port);
    let has_host = !server.is_empty() && !server.starts_with(':');
    let is_server = has_host && port.is_none_or(|port| port.parse::<u16>().is_ok());
    is_server.then(|| format!("{scheme}://{server}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_server_of_a_secret_url_is_shown() {
        for (url, shown) in [
            ("https://hooks.example.org/T0/B0/key", "https://hooks.example.org/(secret)"),
            ("https://jo:p@ss@example.org:8443?sig=key", "https://example.org:8443/(secret)"),
            ("http://[::1]:81/a@b", "http://[::1]:81/(secret)"),
            ("https://jo:pass/word@example.org", "(secret)"),
            ("key", "(secret)"),
            ("", ""),
        ] {
            for field in ["alert.webhook", "fields.gateway.url"] {
                assert_eq!(without_secret(field, url), shown);
                assert_eq!(without_secret(field, shown), shown);
            }
            assert_eq!(without_secret("app.url", url), url);
        }
        assert_eq!(without_secret("policy.reply_rules.1.attributes", &"ab".repeat(16)), HIDDEN);
    }
}
