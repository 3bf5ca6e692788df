//! The headers that tell a site who is there.
//!
//! Every 200 has all of them, even if they are empty: some proxies would leave the visitor's own header
//! in place of a missing one.

use axum::http::header::CACHE_CONTROL;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::response::Response;
use percent_encoding::{AsciiSet, CONTROLS, PercentEncode, utf8_percent_encode};
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_sign_in::{PageError, PageResult};

use super::NO_STORE;
use super::problem::Problem;

static HEADERS: [HeaderName; 5] = [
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

/// The answer that lets `id` in. `None`: the user was deleted.
pub(super) fn admit(state: &State, id: UserId) -> Option<PageResult> {
    let profile = &state.user(id)?.profile;
    Some(response([
        encode(&state.application_name(id), TEXT).collect(),
        id.to_string(),
        encode(&profile.full_name, TEXT).collect(),
        encode(&profile.mail, TEXT).collect(),
        list(profile.groups.iter().map(|group| &**group)),
    ]))
}

/// Refuses a header such as `Remote_User`. Traefik and Caddy pass it on beside ours, and applications
/// that follow CGI take both for the same.
pub(super) fn refuse_lookalikes(headers: &HeaderMap) -> Result<(), Problem> {
    let original = |typed: &HeaderName| {
        let rest =
            typed.as_str().strip_prefix("remote")?.strip_prefix(|first: char| first != '-')?;
        HEADERS.iter().find(|own| own.as_str().strip_prefix("remote-") == Some(rest))
    };
    headers.keys().find_map(original).map_or(Ok(()), |own| {
        let detail =
            format!("The request contains a header that an application could mistake for {own}.");
        Err(Problem::new("identity_header", detail))
    })
}

fn response(values: [String; 5]) -> PageResult {
    let mut response = Response::default();
    let headers = response.headers_mut();
    headers.reserve(8);
    headers.insert(CACHE_CONTROL, NO_STORE);
    for (name, value) in HEADERS.iter().zip(values) {
        headers.insert(name, HeaderValue::try_from(value).map_err(PageError::internal)?);
    }
    Ok(response)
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
