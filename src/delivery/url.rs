//! Checks the URLs that administrators give, so that one which is accepted can be asked.

use hyper::Uri;
use percent_encoding::percent_decode_str;
use watchword_core::history::secret::origin;
use zeroize::Zeroizing;

/// A URL that requests can go to.
pub struct HttpUrl {
    /// The URL without `user:password@`.
    pub uri: Uri,
    /// Its scheme, host and port.
    pub origin: String,
    /// `user:password`, decoded.
    pub credentials: Option<Zeroizing<Vec<u8>>>,
}

/// Why a text is no such URL. It never quotes the text, which may hold a secret.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum UrlError {
    /// It has another scheme, or none.
    #[error("the URL must start with https:// or http://")]
    Scheme,
    /// Its host or port is missing or invalid.
    #[error(
        "the URL must include a hostname, and the port, if specified, must be between 1 and \
         65535; URL-encode special characters in the password"
    )]
    Server,
    /// It has characters that must be encoded.
    #[error("the URL contains a space or another character that must be percent-encoded")]
    Character,
}

impl HttpUrl {
    /// Reads a URL. A fragment is dropped, as browsers drop it.
    ///
    /// # Errors
    /// Says which part is wrong.
    pub fn parse(text: &str) -> Result<Self, UrlError> {
        let (scheme, rest) = text.split_once("://").ok_or(UrlError::Scheme)?;
        if !matches!(&*scheme.to_ascii_lowercase(), "https" | "http") {
            return Err(UrlError::Scheme);
        }
        let origin = origin(text).ok_or(UrlError::Server)?.to_ascii_lowercase();
        let (server, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
        let slash = if path.starts_with('/') { "" } else { "/" };
        let uri: Uri = format!("{origin}{slash}{path}").parse().map_err(|_| UrlError::Character)?;
        if uri.port_u16() == Some(0) {
            return Err(UrlError::Server);
        }
        let credentials = server.rsplit_once('@').map(|(pair, _)| {
            let colon = (!pair.contains(':')).then_some(b':');
            Zeroizing::new(percent_decode_str(pair).chain(colon).collect::<Vec<u8>>())
        });
        Ok(Self { uri, origin, credentials })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_that_cannot_be_asked_is_refused() {
        for (text, error) in [
            ("hooks.example.org", UrlError::Scheme),
            ("ftp://example.org", UrlError::Scheme),
            ("https:///path", UrlError::Server),
            ("https://:443", UrlError::Server),
            ("https://example.org:0", UrlError::Server),
            ("https://example.org:99999", UrlError::Server),
            ("https://jo:pass/word@example.org", UrlError::Server),
            ("https://example.org/a b", UrlError::Character),
        ] {
            assert_eq!(HttpUrl::parse(text).err(), Some(error), "{text}");
        }
        let url = HttpUrl::parse("HTTPS://jo:p%2Fa@ss@Example.org:8443?Sig=1#top").expect("a URL");
        assert_eq!(url.uri.to_string(), "https://example.org:8443/?Sig=1");
        assert_eq!(url.credentials.as_deref().map(Vec::as_slice), Some(&b"jo:p/a@ss"[..]));
    }
}
