//! The parameters of a request: in its query, and in a form or in JSON.
//!
//! Plug-ins send more than these, such as `client` or `type`. The rest is ignored.

use std::collections::BTreeMap;

use axum::http::header::{CONTENT_TYPE, USER_AGENT};
use axum::http::request::Parts;
use serde_json::{Map, Value};
use watchword_core::State;
use zeroize::Zeroizing;

use crate::answer::Failure;

/// `state` is what the plug-in for FreeRADIUS calls the transaction.
const NAMES: [&str; 5] = ["user", "realm", "pass", "transaction_id", "state"];

/// How the product names in `User-Agent` end for the plug-ins built on privacyIDEA's Java client.
const JAVA_PLUG_INS: [&str; 2] = ["-keycloak", "-shibboleth"];
/// The product name of the credential provider for Windows.
const WINDOWS_PLUG_IN: &str = "privacyidea-cp";

pub(crate) struct Parameters {
    values: BTreeMap<&'static str, Zeroizing<String>>,
    /// Whether they come from the credential provider. Only a holder of the key can claim that, and
    /// the users of other plug-ins cannot set their `User-Agent`.
    pub(crate) is_windows_logon: bool,
}

impl Parameters {
    pub(crate) fn read(head: &Parts, body: &[u8]) -> Result<Self, Failure> {
        let product = product_of(head);
        let is_windows_logon = product == WINDOWS_PLUG_IN;
        let mut parameters = Self { values: BTreeMap::new(), is_windows_logon };
        let encoding = Encoding::of(&product);
        parameters.add_form(head.uri.query().unwrap_or_default().as_bytes(), encoding)?;
        let kind = head.headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok());
        let is_json = kind.is_some_and(|kind| kind.to_ascii_lowercase().contains("json"));
        if is_json && !body.is_empty() {
            parameters.add_json(body)?;
        } else {
            parameters.add_form(body, encoding)?;
        }
        Ok(parameters)
    }

    /// The user's name. A realm counts as its domain, unless it has one.
    fn username(&self) -> Result<String, Failure> {
        let user = self.given("user").ok_or(Failure::Missing("user"))?;
        Ok(match self.given("realm").filter(|_| !user.contains(['@', '\\'])) {
            Some(realm) if realm.contains('.') => format!("{user}@{realm}"),
            Some(realm) => format!("{realm}\\{user}"),
            None => user.to_owned(),
        })
    }

    /// The same, but a name and a realm mean an account, and never the email address that they spell.
    pub(crate) fn username_in(&self, state: &State) -> Result<String, Failure> {
        let name = self.username()?;
        let Some((user, realm)) =
            self.given("user").filter(|user| *user != name).zip(self.given("realm"))
        else {
            return Ok(name);
        };
        let account = format!("{realm}\\{user}");
        Ok(if state.find_user(&account) == state.find_user(&name) { name } else { account })
    }

    /// What the user has typed. A new login must have it, even if it is empty: that makes a phone ring.
    pub(crate) fn typed(&self) -> Result<Zeroizing<String>, Failure> {
        let collects = self.transaction().map(|_| Zeroizing::default());
        self.values.get("pass").cloned().or(collects).ok_or(Failure::Missing("pass"))
    }

    pub(crate) fn transaction(&self) -> Option<&str> {
        self.given("transaction_id").or_else(|| self.given("state"))
    }

    fn given(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(|value| value.trim()).filter(|value| !value.is_empty())
    }

    fn add_form(&mut self, form: &[u8], encoding: Encoding) -> Result<(), Failure> {
        form_urlencoded::parse(form).try_for_each(|(name, value)| {
            self.add(&name, encoding.finish_decoding(value.into_owned()))
        })
    }

    fn add_json(&mut self, body: &[u8]) -> Result<(), Failure> {
        let fields: Map<String, Value> =
            serde_json::from_slice(body).map_err(|_| Failure::Malformed)?;
        fields.into_iter().try_for_each(|(name, value)| match value {
            Value::String(text) => self.add(&name, text),
            Value::Null => Ok(()),
            // A passcode as a number has lost its leading zeros.
            _ if NAMES.contains(&name.as_str()) => Err(Failure::Malformed),
            _ => Ok(()),
        })
    }

    /// A second value may come from a password that the plug-in has not escaped, and name another user.
    fn add(&mut self, name: &str, value: String) -> Result<(), Failure> {
        let value = Zeroizing::new(value);
        let Some(name) = NAMES.into_iter().find(|known| *known == name) else { return Ok(()) };
        match self.values.insert(name, value) {
            Some(_) => Err(Failure::Repeated(name)),
            None => Ok(()),
        }
    }
}

/// The first product name in `User-Agent`, in lower case. The computer's name follows it, and need not
/// be ASCII.
fn product_of(head: &Parts) -> String {
    let agent = head.headers.get(USER_AGENT).map(|agent| agent.as_bytes()).unwrap_or_default();
    let product = agent.iter().take_while(|byte| !matches!(**byte, b'/' | b' '));
    product.map(|byte| char::from(byte.to_ascii_lowercase())).collect()
}

/// How often a plug-in has URL-encoded the values of a form or query.
#[derive(Clone, Copy)]
enum Encoding {
    Once,
    Twice,
}

impl Encoding {
    /// privacyIDEA decodes twice for all but a few plug-ins. That would corrupt a password such as
    /// `50%25` from those that encode once, like the PAM module, so only the Java client gets it here.
    fn of(product: &str) -> Self {
        if JAVA_PLUG_INS.iter().any(|name| product.ends_with(name)) {
            Self::Twice
        } else {
            Self::Once
        }
    }

    /// The text of a `value` that has been decoded once.
    fn finish_decoding(self, value: String) -> String {
        match self {
            Self::Once => value,
            Self::Twice => {
                let value = Zeroizing::new(value);
                // The parser takes a whole form, in which `&` would end the value.
                let form = Zeroizing::new(format!("={}", value.replace('&', "%26")));
                form_urlencoded::parse(form.as_bytes()).map(|(_, text)| text).collect()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::http::Request;
    use proptest::prelude::*;

    use super::*;

    const FORM: &str = "application/x-www-form-urlencoded";
    const JSON: &str = "application/json; charset=utf-8";

    fn read(query: &str, kind: &str, body: &[u8]) -> Result<Parameters, Failure> {
        let request = Request::post(format!("/?{query}")).header(CONTENT_TYPE, kind).body(());
        Parameters::read(&request.expect("a request").into_parts().0, body)
    }

    fn username(query: &str, kind: &str, body: &str) -> Result<String, Failure> {
        read(query, kind, body.as_bytes())?.username()
    }

    #[test]
    fn a_realm_is_the_domain_of_a_name_that_has_none() {
        for (form, name) in [
            ("user=j%C3%B6&realm=", "jö"),
            ("user=jo&realm=corp", "corp\\jo"),
            ("user=jo&realm=example.org", "jo@example.org"),
            ("user=jo%40example.org&realm=corp", "jo@example.org"),
        ] {
            assert_eq!(username("", FORM, form).as_deref(), Ok(name));
            assert_eq!(username(form, JSON, "").as_deref(), Ok(name));
        }
        assert_eq!(username("", JSON, r#"{"user":"jo","realm":null,"x":1}"#).as_deref(), Ok("jo"));
    }

    #[test]
    fn what_is_missing_or_ambiguous_is_refused() {
        assert_eq!(username("", FORM, "serial=OATH1&pass=1"), Err(Failure::Missing("user")));
        assert_eq!(username("", FORM, "pass=x&user=mo&user=jo"), Err(Failure::Repeated("user")));
        assert_eq!(username("user=mo", FORM, "user=jo"), Err(Failure::Repeated("user")));
        for json in ["[]", "{", r#"{"user":"jo","pass":12345}"#] {
            assert_eq!(username("", JSON, json), Err(Failure::Malformed), "{json}");
        }
        let typed =
            |form: &str| Ok::<_, Failure>(read("", FORM, form.as_bytes())?.typed()?.to_string());
        assert_eq!(typed("user=jo"), Err(Failure::Missing("pass")));
        assert_eq!(typed("user=jo&state=1").as_deref(), Ok(""));
        assert_eq!(typed("pass=+a%26b+").as_deref(), Ok(" a&b "));
    }

    #[test]
    fn only_the_java_client_is_decoded_twice() {
        let java =
            "user=john.smith%2540example.com&pass=Summer%25212026%2523x%2B%252B%2526%25C3%25B6";
        let once = "user=john.smith%40example.com&pass=50%2525%2B";
        for (agent, form, password) in [
            ("privacyIDEA-Keycloak/1.5.0 Keycloak/26.0", java, "Summer!2026#x +&ö"),
            ("privacyIDEA-Shibboleth", java, "Summer!2026#x +&ö"),
            ("privacyidea-cp/3.8.0 Windows/pc-keycloak", once, "50%25+"),
            ("PAM/1.1.0", once, "50%25+"),
            ("", once, "50%25+"),
        ] {
            for (query, body) in [(form, ""), ("", form)] {
                let request = Request::post(format!("/?{query}")).header("user-agent", agent);
                let head = request.body(()).expect("a request").into_parts().0;
                let parameters = Parameters::read(&head, body.as_bytes()).expect("parameters");
                assert_eq!(parameters.username().as_deref(), Ok("john.smith@example.com"));
                assert_eq!(parameters.typed().expect("a password").as_str(), password, "{agent}");
            }
        }
    }

    proptest! {
        #[test]
        fn no_body_makes_it_panic(body in prop::collection::vec(any::<u8>(), 0..200), is_json in any::<bool>()) {
            drop(read("", if is_json { JSON } else { FORM }, &body).map(|it| it.username()));
        }
    }
}
