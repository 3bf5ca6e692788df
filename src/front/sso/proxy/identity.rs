//! The headers that tell a site who is there.
//!
//! Every 200 has all of them, even if they are empty: some proxies would leave the visitor's own header
//! in place of a missing one.

use std::borrow::Cow;

use axum::http::header::CACHE_CONTROL;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::response::Response;
use percent_encoding::{AsciiSet, CONTROLS, PercentEncode, utf8_percent_encode};
use watchword_core::client::{MappedAttribute, ProxyClient, UserAttribute};
use watchword_core::web::Identity;
use watchword_sign_in::{PageError, PageResult};

use super::NO_STORE;
use super::problem::Problem;

/// The names of [`ProxyClient::HEADERS`], in a form that costs no allocation.
static NAMES: [HeaderName; 5] = [
    HeaderName::from_static("remote-user"),
    HeaderName::from_static("remote-id"),
    HeaderName::from_static("remote-name"),
    HeaderName::from_static("remote-email"),
    HeaderName::from_static("remote-groups"),
];

/// What is percent-encoded in a text, beside all that is not ASCII.
const TEXT: &AsciiSet = &CONTROLS.add(b'%');
/// The same in an item of a list.
const ITEM: &AsciiSet = &TEXT.add(b',');
/// The same if there is a space at either end. HTTP would drop it, and two names would become one.
const PADDED: &AsciiSet = &ITEM.add(b' ');

/// The answer that lets this user in.
pub(super) fn admit(identity: &Identity<'_>) -> PageResult {
    let mapping = identity.application.protocol.attributes();
    let mut response = Response::default();
    let headers = response.headers_mut();
    headers.reserve(8 + mapping.len());
    headers.insert(CACHE_CONTROL, NO_STORE);
    for (name, (_, attribute)) in NAMES.iter().zip(ProxyClient::HEADERS) {
        headers.insert(name, header_value(identity, &attribute)?);
    }
    for MappedAttribute { name, value, .. } in mapping {
        let name = HeaderName::from_bytes(name.as_bytes()).map_err(PageError::internal)?;
        headers.insert(name, header_value(identity, value)?);
    }
    Ok(response)
}

/// Refuses a header such as `Remote_User`. Traefik and Caddy pass it on beside ours, and applications
/// that follow CGI take both for the same.
pub(super) fn refuse_lookalikes(
    headers: &HeaderMap,
    mapping: &[MappedAttribute],
) -> Result<(), Problem> {
    let own = NAMES.iter().map(HeaderName::as_str).chain(mapping.iter().map(|it| &*it.name));
    let mut typed = headers.keys().map(HeaderName::as_str).filter(|it| it.starts_with("remote"));
    let original = typed.find_map(|typed| own.clone().find(|own| is_lookalike(typed, own)));
    original.map_or(Ok(()), |own| {
        let detail =
            format!("The request contains a header that an application could mistake for {own}.");
        Err(Problem::new("identity_header", detail))
    })
}

/// Whether `typed` is `own` with other punctuation in place of a hyphen.
fn is_lookalike(typed: &str, own: &str) -> bool {
    let fold =
        |byte: u8| if byte.is_ascii_alphanumeric() { byte.to_ascii_lowercase() } else { b'-' };
    !typed.eq_ignore_ascii_case(own) && typed.bytes().map(fold).eq(own.bytes().map(fold))
}

/// What can have several values is always a list, so that a comma means the same for every user.
fn header_value(
    identity: &Identity<'_>,
    attribute: &UserAttribute,
) -> Result<HeaderValue, PageError> {
    let text = if *attribute == UserAttribute::Groups {
        list(identity.groups())
    } else if matches!(attribute, UserAttribute::Sid | UserAttribute::Attribute(_)) {
        list(identity.values(attribute).iter().map(|value| &**value))
    } else {
        single(identity.first_value(attribute).unwrap_or_default())
    };
    HeaderValue::try_from(text).map_err(PageError::internal)
}

/// An owned text that needs no encoding is not copied.
fn single(text: Cow<'_, str>) -> String {
    let is_plain = encode(&text, TEXT).map(str::len).sum::<usize>() == text.len();
    if is_plain { text.into_owned() } else { encode(&text, TEXT).collect() }
}

fn list<'a>(items: impl Iterator<Item = &'a str>) -> String {
    let mut list = String::new();
    for item in items {
        if !list.is_empty() {
            list.push(',');
        }
        list.extend(encode(item, ITEM));
    }
    list
}

fn encode<'a>(text: &'a str, set: &'static AsciiSet) -> PercentEncode<'a> {
    let is_padded = text.starts_with(' ') || text.ends_with(' ');
    utf8_percent_encode(text, if is_padded { PADDED } else { set })
}

#[cfg(test)]
mod tests {
    use percent_encoding::percent_decode_str;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn the_names_are_those_of_the_core() {
        let expected = ProxyClient::HEADERS.map(|(name, _)| name.to_ascii_lowercase());
        assert_eq!(NAMES.each_ref().map(ToString::to_string), expected);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn any_groups_come_out_as_they_went_in(groups in prop::collection::vec("([ ,%\r\n2C]|.){1,8}", 1..5)) {
            let header = HeaderValue::try_from(list(groups.iter().map(String::as_str)));
            let header = header.expect("a header");
            let items = header.to_str().expect("ASCII").split(',').map(str::trim);
            let read: Vec<_> = items.map(|it| percent_decode_str(it).decode_utf8_lossy()).collect();
            prop_assert_eq!(read, groups);
        }
    }
}
