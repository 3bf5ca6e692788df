//! The name with which this host greets a mail server. It must be a full domain name (RFC 5321
//! section 4.1.4): Google's relay hangs up on `localhost` and `[127.0.0.1]`.

use watchword_base::host;
use watchword_core::history::secret::origin;

/// Endings of names that mean nothing outside one host or link.
const LOCAL_ENDINGS: [&str; 3] = [".localdomain", ".localhost", ".local"];

/// Whether `name` can follow `EHLO`: a domain name, or an address in brackets.
pub(super) fn is_valid(name: &str) -> bool {
    !name.is_empty()
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_[]:".contains(&byte))
}

/// This host's full name, as `hostname --fqdn` finds it without DNS.
pub(super) fn host_name() -> Option<String> {
    std::iter::once(host::name()).chain(host::aliases()).find(|name| is_full(name))
}

/// The host in `url`, if that is a full name.
pub(super) fn name_in(url: &str) -> Option<String> {
    let origin = origin(url)?;
    let host = origin.split(['/', ':']).nth(3)?;
    is_full(host).then(|| host.to_owned())
}

fn is_full(name: &str) -> bool {
    let ends_in_word =
        name.rsplit_once('.').is_some_and(|(_, last)| last.contains(char::is_alphabetic));
    is_valid(name) && ends_in_word && !LOCAL_ENDINGS.iter().any(|ending| name.ends_with(ending))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_full_name_is_used_in_a_greeting() {
        assert!(is_full("node1.example.org"));
        for name in ["node1", "localhost.localdomain", "node1.local", "127.0.1.1", "::1"] {
            assert!(!is_full(name), "{name}");
        }
        assert_eq!(name_in("https://mfa.example.org:8443").as_deref(), Some("mfa.example.org"));
        for url in ["", "http://localhost:8080", "https://192.0.2.7", "https://[::1]:8443"] {
            assert_eq!(name_in(url), None, "{url}");
        }
    }
}
