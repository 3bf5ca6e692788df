//! SMS over HTTP: one request for each, made from a template that follows the provider's
//! documentation.

mod body;

use std::sync::Arc;

use data_encoding::BASE64;
use http_body_util::Full;
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Method, Request, Uri};
use rusmpp::extra::encoding::gsm7bit::Gsm7BitUnpacked;
use watchword_core::factor::DIGITS_MIN;
use watchword_core::provider::{Body, PLACEHOLDERS};
use zeroize::Zeroizing;

use super::http_client::HttpClient;
use super::message::{Account, Sms};
use super::{ProviderError, malformed};

/// Replaces hidden text in the log.
const HIDDEN: &str = "…";
/// `{validity}` for an SMS that is no passcode: four hours.
const USUAL_VALID_SECONDS: u64 = 14_400;

/// The client of one gateway.
pub(super) struct HttpCarrier {
    url: Arc<str>,
    body: Body,
    exchange: HttpClient,
    account: Option<Account>,
    sender: Arc<str>,
    taken: Arc<[Arc<str>]>,
}

impl HttpCarrier {
    /// Creates a client that opens a connection for each text. If `taken` is not empty, the gateway
    /// has accepted an SMS only if its answer contains one of these.
    pub(super) fn new(
        exchange: HttpClient,
        (url, body): (Arc<str>, Body),
        account: Option<Account>,
        sender: Arc<str>,
        taken: Arc<[Arc<str>]>,
    ) -> Result<Self, ProviderError> {
        // These two stand for numbers, so the template may use them without quotes.
        let is_json = |text: &str| {
            let filled = text.replace("{coding}", "0").replace("{validity}", "0");
            serde_json::from_str::<serde_json::Value>(&filled).is_ok()
        };
        if matches!(&body, Body::Json(text) if !is_json(text)) {
            return Err(ProviderError::Malformed("the JSON template is invalid".to_owned()));
        }
        Ok(Self { url, body, exchange, account, sender, taken })
    }

    /// Sends an SMS.
    pub(super) async fn text(&self, text: &Sms) -> Result<(), ProviderError> {
        let url = self.filled(&self.url, text, percent_encoded);
        let url: Uri = url.parse().map_err(|_| malformed("the URL is invalid"))?;
        let request = self.request(url, text).map_err(|_| malformed("cannot build the request"))?;
        let answer = self.exchange.ask(request).await?;
        let said = self.masked(&answer.body, &text.text);
        if !answer.status.is_success() {
            return Err(answer.refusal(&said));
        }
        match body::fault(&answer.body, &self.taken) {
            None => Ok(()),
            Some(fault) => Err(ProviderError::refused(fault, said)),
        }
    }

    fn request(&self, url: Uri, text: &Sms) -> Result<Request<Full<Bytes>>, hyper::http::Error> {
        let (method, kind, body) = match &self.body {
            Body::None => (Method::GET, None, String::new()),
            Body::Form(form) => {
                let form = self.filled(form, text, percent_encoded)
                    + &self.status_callback(form, text)
                    + &self.validity_period(form, text);
                (Method::POST, Some("application/x-www-form-urlencoded"), form)
            }
            Body::Json(json) => {
                let json = self.filled(json, text, json_escaped);
                (Method::POST, Some("application/json"), json)
            }
        };
        let mut request = Request::builder().method(method).uri(url);
        if let Some(kind) = kind {
            request = request.header(CONTENT_TYPE, kind);
        }
        if let Some((name, password)) = self.account.as_ref().filter(|_| !self.names_password()) {
            let pair = Zeroizing::new(format!("{name}:{}", password.as_str()));
            let basic = format!("Basic {}", BASE64.encode(pair.as_bytes()));
            request = request.header(AUTHORIZATION, basic);
        }
        request.body(Full::new(Bytes::from(body)))
    }

    /// The form field that asks Twilio, and gateways with the same API, to report what happened to
    /// an SMS. They need it with each text: the address in the settings of a messaging service
    /// applies only to SMS that this service sends.
    fn status_callback(&self, form: &str, Sms { reports, .. }: &Sms) -> String {
        match self.is_twilio_without(form, "StatusCallback=") && !reports.is_empty() {
            true => format!("&StatusCallback={}", percent_encoded(reports)),
            false => String::new(),
        }
    }

    /// The form field that has Twilio drop a passcode which has expired in its queue.
    fn validity_period(&self, form: &str, text: &Sms) -> String {
        let seconds =
            text.valid_seconds.filter(|_| self.is_twilio_without(form, "ValidityPeriod="));
        seconds.map(|seconds| format!("&ValidityPeriod={seconds}")).unwrap_or_default()
    }

    fn is_twilio_without(&self, form: &str, field: &str) -> bool {
        self.url.ends_with("/Messages.json") && !form.contains(field)
    }

    /// Whether the template contains the password. Otherwise it is sent as HTTP Basic
    /// authentication (RFC 7617).
    fn names_password(&self) -> bool {
        let body = match &self.body {
            Body::None => "",
            Body::Form(text) | Body::Json(text) => text,
        };
        self.url.contains("{password}") || body.contains("{password}")
    }

    /// The first line of a gateway's answer, for the log. The text, long numbers and the password
    /// are hidden.
    fn masked(&self, body: &[u8], text: &str) -> String {
        let body = String::from_utf8_lossy(body);
        let mut line = body.lines().next().unwrap_or_default().replace(text, HIDDEN);
        if let Some((_, password)) = self.account.as_ref().filter(|(_, one)| !one.is_empty()) {
            for written in [password.to_string(), percent_encoded(password), json_escaped(password)]
            {
                line = line.replace(&written, HIDDEN);
            }
        }
        let digits = line.split_inclusive(|letter: char| !letter.is_ascii_digit());
        let runs = digits.map(|run| {
            let number = run.trim_end_matches(|letter: char| !letter.is_ascii_digit());
            match number.len() >= usize::from(DIGITS_MIN) {
                true => run.replace(number, HIDDEN),
                false => run.to_owned(),
            }
        });
        runs.collect()
    }

    /// Replaces the placeholders in `template` by their values, each escaped by `escaped`. Braces
    /// in a value have no meaning.
    fn filled(&self, template: &str, text: &Sms, escaped: fn(&str) -> String) -> String {
        let Sms { number, text, lost, valid_seconds, .. } = text;
        let validity = valid_seconds.unwrap_or(USUAL_VALID_SECONDS).to_string();
        let (name, password) = match &self.account {
            Some((name, password)) => (&**name, password.as_str()),
            None => ("", ""),
        };
        let is_gsm = Gsm7BitUnpacked::new().encode_to_vec(text).is_ok();
        let coding = if is_gsm { "0" } else { "2" };
        let values: [&str; 8] =
            [number, &self.sender, text, name, password, coding, lost, &validity];
        let mut filled = String::new();
        let mut rest = template;
        while let Some(at) = rest.find('{') {
            let (before, from) = rest.split_at(at);
            filled += before;
            let found =
                PLACEHOLDERS.iter().zip(values).find(|(place, _)| from.starts_with(**place));
            let (value, length) = match found {
                Some((place, value)) => (escaped(value), place.len()),
                None => ("{".to_owned(), 1),
            };
            filled += &value;
            rest = from.get(length..).unwrap_or_default();
        }
        filled + rest
    }
}

/// Writes all characters except the unreserved ones as `%XX` (RFC 3986 section 2).
pub fn percent_encoded(text: &str) -> String {
    let unreserved = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
    text.bytes()
        .map(|byte| match unreserved(byte) {
            true => char::from(byte).to_string(),
            false => format!("%{byte:02X}"),
        })
        .collect()
}

/// Escapes an SMS for use between the quotes of a JSON string (RFC 8259 section 7).
fn json_escaped(text: &str) -> String {
    let quoted = serde_json::Value::from(text).to_string();
    quoted.get(1..quoted.len().saturating_sub(1)).unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use watchword_base::connect::over_tcp;
    use watchword_core::directory::Trust;

    use super::*;

    fn client(url: &str, body: Body) -> HttpCarrier {
        let account = Some(("mfa".into(), Zeroizing::new("se cret".to_owned())));
        let pinned = Trust::Fingerprints([[0; 32]].into());
        let exchange =
            HttpClient::new(&crate::HttpConnector::new(over_tcp(), None), &pinned, Duration::ZERO)
                .expect("no connection");
        HttpCarrier::new(exchange, (url.into(), body), account, "A&B".into(), Arc::default())
            .expect("a client")
    }

    fn text(text: &str) -> Sms {
        Sms { lost: "https://mfa/".to_owned(), ..Sms::new("+49".into(), text.to_owned()) }
    }

    #[test]
    fn passcode_expires_at_the_provider() {
        let passcode = Sms { valid_seconds: Some(300), ..text("123456") };
        let twilio = client("https://api.example.com/AC0/Messages.json", Body::None);
        assert_eq!(twilio.validity_period("To={to}", &passcode), "&ValidityPeriod=300");
        assert_eq!(twilio.validity_period("ValidityPeriod=60", &passcode), "");
        assert_eq!(twilio.validity_period("To={to}", &text("a notice")), "");
        let other = client("http://a/", Body::Json(r#"{"ttl": {validity}}"#.into()));
        assert_eq!(other.filled("ttl={validity}", &passcode, percent_encoded), "ttl=300");
    }

    #[test]
    fn values_are_escaped_and_stand_for_nothing() {
        let form = client("http://a/", Body::Form("to={to}&text={text}&from={from}&x={y}".into()));
        let template = "to={to}&text={text}&from={from}&dlr={lost}&x={y}";
        let filled = form.filled(template, &text("a {to}"), percent_encoded);
        assert_eq!(filled, "to=%2B49&text=a%20%7Bto%7D&from=A%26B&dlr=https%3A%2F%2Fmfa%2F&x={y}");
        let json = form.filled("{\"t\": \"{text}\"}", &text("a \"b\"\n{to}"), json_escaped);
        assert_eq!(json, "{\"t\": \"a \\\"b\\\"\\n{to}\"}");
    }

    #[test]
    fn what_a_gateway_repeats_does_not_get_into_the_log() {
        let client = client("http://a/", Body::None);
        let said =
            "21211: 123456 is no text for +49 30 227300001 by se cret, se%20cret (123456)\nmore";
        let masked = client.masked(said.as_bytes(), "your passcode");
        assert_eq!(masked, "21211: … is no text for +49 30 … by …, … (…)");
    }

    #[test]
    fn twilio_is_told_with_each_text_where_to_report() {
        let reported = |url: &str, form: &str, reports: &str| {
            let text = Sms { reports: reports.to_owned(), ..text("hello") };
            client(url, Body::Form(form.into())).status_callback(form, &text)
        };
        let (twilio, page) = ("https://api.example.com/AC0/Messages.json", "https://mfa/text");
        let told = "&StatusCallback=https%3A%2F%2Fmfa%2Ftext";
        assert_eq!(reported(twilio, "To={to}&Body={text}", page), told);
        assert_eq!(reported(twilio, "To={to}&StatusCallback=https://elsewhere", page), "");
        assert_eq!(reported(twilio, "To={to}&Body={text}", ""), "", "the nodes have no address");
        assert_eq!(reported("https://sms.example.org/send", "to={to}", page), "");
    }

    #[test]
    fn the_password_is_sent_where_the_request_has_no_place_for_it() {
        let url: Uri = "http://a.example:13013/send?x=1".parse().expect("a URL");
        let request =
            |client: &HttpCarrier| client.request(url.clone(), &text("hello")).expect("a request");
        let basic = request(&client("http://a/{to}{text}", Body::None));
        assert_eq!(basic.headers()[AUTHORIZATION], "Basic bWZhOnNlIGNyZXQ=");
        assert_eq!((basic.uri(), basic.method()), (&url, &Method::GET));
        let named = request(&client("http://a/?p={password}", Body::Form("{to}{text}".into())));
        assert!(!named.headers().contains_key(AUTHORIZATION));
        assert_eq!(named.method(), Method::POST);
    }
}
