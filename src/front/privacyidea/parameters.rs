//! The parameters of a request: in its query, and in a form or in JSON.
//!
//! Plug-ins send more than these, such as `client` or `type`. The rest is ignored.

use std::collections::BTreeMap;

use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use serde_json::{Map, Value};
use watchword_core::State;
use zeroize::Zeroizing;

use crate::answer::Failure;

/// `state` is what the plug-in for FreeRADIUS calls the transaction.
const NAMES: [&str; 5] = ["user", "realm", "pass", "transaction_id", "state"];

#[derive(Default)]
pub(crate) struct Parameters(BTreeMap<&'static str, Zeroizing<String>>);

impl Parameters {
    pub(crate) fn read(head: &Parts, body: &[u8]) -> Result<Self, Failure> {
        let mut parameters = Self::default();
        parameters.add_form(head.uri.query().unwrap_or_default().as_bytes())?;
        let kind = head.headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok());
        let is_json = kind.is_some_and(|kind| kind.to_ascii_lowercase().contains("json"));
        match is_json && !body.is_empty() {
            true => parameters.add_json(body)?,
            false => parameters.add_form(body)?,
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
        self.0.get("pass").cloned().or(collects).ok_or(Failure::Missing("pass"))
    }

    pub(crate) fn transaction(&self) -> Option<&str> {
        self.given("transaction_id").or_else(|| self.given("state"))
    }

    fn given(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(|value| value.trim()).filter(|value| !value.is_empty())
    }

    fn add_form(&mut self, form: &[u8]) -> Result<(), Failure> {
        form_urlencoded::parse(form)
            .try_for_each(|(name, value)| self.add(&name, value.into_owned()))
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
        match self.0.insert(name, value) {
            Some(_) => Err(Failure::Repeated(name)),
            None => Ok(()),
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

    proptest! {
        #[test]
        fn no_body_makes_it_panic(body in prop::collection::vec(any::<u8>(), 0..200), is_json in any::<bool>()) {
            drop(read("", if is_json { JSON } else { FORM }, &body).map(|it| it.username()));
        }
    }
}
