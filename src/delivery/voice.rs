//! Calls through an HTTP API like Twilio's. The provider calls the user, requests what to say from
//! a page on the nodes, and sends the pressed keys there. It signs these requests.

use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::hmac;
use data_encoding::BASE64;
use http_body_util::Full;
use hyper::Request;
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use watchword_core::directory::Trust;
use watchword_core::user::device::Phone;

use super::http::percent_encoded;
use super::http_client::{HttpClient, HttpConnector};
use super::message::Account;
use super::{ProviderError, malformed};

/// For how many seconds the phone rings.
const RINGING_SECONDS: u8 = 30;

/// The client of one provider.
pub(super) struct VoiceCarrier {
    exchange: HttpClient,
    url: Arc<str>,
    account: Option<Account>,
    sender: Arc<str>,
}

impl VoiceCarrier {
    pub(super) fn new(
        connector: &HttpConnector,
        url: Arc<str>,
        trust: &Trust,
        account: Option<Account>,
        sender: Arc<str>,
        timeout: Duration,
    ) -> Result<Self, ProviderError> {
        Ok(Self { exchange: HttpClient::new(connector, trust, timeout)?, url, account, sender })
    }

    /// Asks the provider to call `phone`, and to request `page` for what to say.
    pub(super) async fn call(&self, phone: &Phone, page: &str) -> Result<(), ProviderError> {
        if page.starts_with('/') {
            return Err(malformed(
                "the public URL (app.url) is not set, so the provider cannot reach Watchword",
            ));
        }
        let (name, password) =
            self.account.as_ref().ok_or_else(|| malformed("no account is configured"))?;
        let (end, seconds) = (format!("{page}/end"), RINGING_SECONDS.to_string());
        // The provider writes a pause of half a second as `w`.
        let keys = phone.extension.replace(',', "ww");
        let fields = [
            ("To", &*phone.number),
            ("From", &self.sender),
            ("Url", page),
            ("StatusCallback", &end),
            ("Timeout", &seconds),
            ("SendDigits", &keys),
        ];
        let fields = fields.iter().filter(|(_, value)| !value.is_empty());
        let form: Vec<_> =
            fields.map(|(name, value)| format!("{name}={}", percent_encoded(value))).collect();
        let basic = BASE64.encode(format!("{name}:{}", password.as_str()).as_bytes());
        let request = Request::post(self.url.replace("{account}", name))
            .header(AUTHORIZATION, format!("Basic {basic}"))
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(Full::new(Bytes::from(form.join("&"))));
        let answer =
            self.exchange.ask(request.map_err(|_| malformed("the URL is invalid"))?).await?;
        match answer.status.is_success() {
            true => Ok(()),
            false => Err(answer.refusal(&answer.said().replace(&*phone.number, "…"))),
        }
    }
}

/// Signs a form for `url` with `password`, in base64.
pub fn sign(password: &str, url: &str, fields: &[(String, String)]) -> String {
    let (key, text) = signed(password, url, fields);
    BASE64.encode(hmac::sign(&key, text.as_bytes()).as_ref())
}

/// Whether `signature` is the result of [`sign`].
pub(super) fn is_signed(
    password: &str,
    url: &str,
    fields: &[(String, String)],
    signature: &str,
) -> bool {
    let (key, text) = signed(password, url, fields);
    BASE64
        .decode(signature.as_bytes())
        .is_ok_and(|signature| hmac::verify(&key, text.as_bytes(), &signature).is_ok())
}

/// The key and the text for HMAC-SHA-1: the URL, and all fields in sorted order.
fn signed(password: &str, url: &str, fields: &[(String, String)]) -> (hmac::Key, String) {
    let mut sorted: Vec<_> = fields.iter().collect();
    sorted.sort();
    let mut text = url.to_owned();
    sorted.iter().for_each(|(name, value)| text.extend([name.as_str(), value]));
    (hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, password.as_bytes()), text)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example in the provider's own documents.
    #[test]
    fn what_was_sent_is_signed_with_the_accounts_password() {
        let fields = [
            ("Digits", "1234"),
            ("To", "+18005551212"),
            ("From", "+14158675310"),
            ("Caller", "+14158675310"),
            ("CallSid", "CA1234567890ABCDE"),
        ];
        let fields = fields.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let url = "https://example.com/myapp.php?foo=1&bar=2";
        assert_eq!(sign("12345", url, &fields), "L/OH5YylLD5NRKLltdqwSvS0BnU=");
        assert!(is_signed("12345", url, &fields, "L/OH5YylLD5NRKLltdqwSvS0BnU="));
        assert!(!is_signed("12346", url, &fields, "L/OH5YylLD5NRKLltdqwSvS0BnU="));
        assert!(!is_signed("12345", url, &fields[1..], "L/OH5YylLD5NRKLltdqwSvS0BnU="));
    }
}
