//! Checks what an LDAP server sends before the LDAP library reads it (RFC 4511 section 4).
//!
//! The library allocates any length that a server announces, follows any depth of nesting, and
//! panics at malformed messages. A server must not be able to crash a node in this way, and neither
//! must an attacker on an unprotected connection.

use std::str;

use watchword_base::ber::{BerReader, Header, tag};

/// Longest message, in bytes.
pub const MESSAGE_BYTES_MAX: usize = 1 << 20;
/// The same for lists of people. OpenLDAP sends all members of a group in one message.
pub(super) const LIST_MESSAGE_BYTES_MAX: usize = 32 << 20;

/// The control for search results in pages (RFC 2696 section 2).
const PAGED_RESULTS: &str = "1.2.840.113556.1.4.319";

/// The server has sent something that answers no request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MessageError {
    /// The message is too long.
    #[error("the server response exceeds {0} bytes")]
    TooLong(usize),
    /// It is not an LDAP message.
    #[error("the server response is not valid LDAP")]
    Malformed,
    /// The server announces that it closes the connection (RFC 4511 section 4.4.1).
    #[error("the server closed the connection")]
    Notice,
}

/// Returns the length of the message that begins with `bytes`. `None`: the message is not complete
/// yet.
///
/// # Errors
/// When it is not a message, or too long.
pub fn length(bytes: &[u8]) -> Result<Option<usize>, MessageError> {
    length_within(bytes, MESSAGE_BYTES_MAX)
}

/// The same for a message of at most `limit` bytes.
pub(super) fn length_within(bytes: &[u8], limit: usize) -> Result<Option<usize>, MessageError> {
    if bytes.first().is_some_and(|first| *first != tag::SEQUENCE) {
        return Err(MessageError::Malformed);
    }
    let header = Header::read(bytes).map_err(|_| MessageError::Malformed)?;
    let Some(all) = header.map(Header::element_bytes) else { return Ok(None) };
    if all > limit {
        return Err(MessageError::TooLong(limit));
    }
    Ok((bytes.len() >= all).then_some(all))
}

/// Checks that `message` is a valid answer to a bind, a search, a change or an extended request.
///
/// # Errors
/// When it is not.
pub fn check(message: &[u8]) -> Result<(), MessageError> {
    let mut outer = BerReader(message);
    let mut body = outer.inside(tag::SEQUENCE).ok_or(MessageError::Malformed)?;
    let id = body.primitive(tag::INTEGER, 1..=4).ok_or(MessageError::Malformed)?;
    // Id 0 answers no request: the server wants to close the connection, or sends something
    // unknown.
    if id.iter().all(|byte| *byte == 0) {
        return Err(MessageError::Notice);
    }
    let is_well =
        outer.is_empty() && operation(&mut body).is_some() && controls(&mut body).is_some();
    if is_well && body.is_empty() { Ok(()) } else { Err(MessageError::Malformed) }
}

/// Whether a checked message says that an extended request has succeeded.
pub(super) fn is_extended_success(message: &[u8]) -> bool {
    let code = || {
        let mut body = BerReader(message).inside(tag::SEQUENCE)?;
        body.take(tag::INTEGER)?;
        body.inside(tag::EXTENDED_RESPONSE)?.take(tag::ENUMERATED)
    };
    code().is_some_and(|code| code.iter().all(|byte| *byte == 0))
}

fn operation(body: &mut BerReader<'_>) -> Option<()> {
    match body.peek()? {
        tag::SEARCH_ENTRY => {
            let mut entry = body.inside(tag::SEARCH_ENTRY)?;
            entry.text(tag::OCTET_STRING)?;
            entry.inside(tag::SEQUENCE)?.each(|attributes| {
                let mut attribute = attributes.inside(tag::SEQUENCE)?;
                attribute.text(tag::OCTET_STRING)?;
                attribute.inside(tag::SET)?.each(|values| values.bytes())?;
                attribute.end()
            })?;
            entry.end()
        }
        tag::SEARCH_REFERENCE => {
            body.inside(tag::SEARCH_REFERENCE)?.each(|urls| urls.text(tag::OCTET_STRING))
        }
        // Syncrepl sends these among the entries (RFC 4511 section 4.13).
        tag::INTERMEDIATE_RESPONSE => {
            body.inside(tag::INTERMEDIATE_RESPONSE)?.each(|fields| match fields.peek()? {
                tag::INTERMEDIATE_NAME => fields.text(tag::INTERMEDIATE_NAME).map(drop),
                _ => fields.take(tag::INTERMEDIATE_VALUE).map(drop),
            })
        }
        result @ (tag::BIND_RESPONSE
        | tag::SEARCH_DONE
        | tag::MODIFY_RESPONSE
        | tag::EXTENDED_RESPONSE) => {
            let mut result = body.inside(result)?;
            result.primitive(tag::ENUMERATED, 1..=4)?;
            // The matched name and the diagnostic message.
            result.text(tag::OCTET_STRING)?;
            result.text(tag::OCTET_STRING)?;
            result.each(|rest| match rest.peek()? {
                tag::REFERRAL => {
                    rest.inside(tag::REFERRAL)?.each(|urls| urls.text(tag::OCTET_STRING))
                }
                tag::RESPONSE_NAME => rest.text(tag::RESPONSE_NAME).map(drop),
                other @ (tag::SASL_CREDENTIALS | tag::RESPONSE_VALUE) => {
                    rest.primitive(other, 0..=MESSAGE_BYTES_MAX).map(drop)
                }
                _ => None,
            })
        }
        _ => None,
    }
}

fn controls(body: &mut BerReader<'_>) -> Option<()> {
    if body.is_empty() {
        return Some(());
    }
    body.inside(tag::CONTROLS)?.each(|controls| {
        let mut control = controls.inside(tag::SEQUENCE)?;
        let kind = str::from_utf8(control.bytes()?).ok()?;
        if control.peek() == Some(tag::BOOLEAN) {
            control.primitive(tag::BOOLEAN, 1..=1)?;
        }
        if !control.is_empty() {
            let value = control.bytes()?;
            if kind == PAGED_RESULTS {
                end_of_page(value)?;
            }
        }
        control.end()
    })
}

/// The estimated number of entries, and the cookie for the next page (RFC 2696 section 2).
fn end_of_page(value: &[u8]) -> Option<()> {
    let mut outer = BerReader(value);
    let mut page = outer.inside(tag::SEQUENCE)?;
    page.primitive(tag::INTEGER, 1..=4)?;
    page.bytes()?;
    page.end()?;
    outer.end()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use watchword_base::ber::element;

    use super::*;

    /// A successful answer to a bind, as OpenLDAP sends it.
    const BOUND: [u8; 14] = [0x30, 12, 2, 1, 1, 0x61, 7, 10, 1, 0, 4, 0, 4, 0];

    #[test]
    fn a_message_is_taken_when_it_is_whole() {
        for end in 0..BOUND.len() {
            assert_eq!(length(&BOUND[..end]), Ok(None));
        }
        assert_eq!(length(&BOUND), Ok(Some(14)));
        assert_eq!(length(&[&BOUND[..], &[0x30]].concat()), Ok(Some(14)));
        assert_eq!(check(&BOUND), Ok(()));
    }

    #[test]
    fn an_entry_with_values_and_a_result_with_all_that_may_follow_are_messages() {
        let text = |text: &[u8]| element(4, text);
        let values = element(0x31, &[text(&[0xff, 0]), text(b"")].concat());
        let attribute = element(0x30, &[text(b"objectGUID"), values].concat());
        let entry = element(0x64, &[text(b"cn=a"), element(0x30, &attribute)].concat());
        let id = [2, 1, 7];
        assert_eq!(check(&element(0x30, &[&id[..], &entry].concat())), Ok(()));
        let control =
            element(0x30, &[text(b"1.2.3"), vec![1, 1, 0xff], text(b"\x30\x00")].concat());
        let referral = element(0xa3, &text(b"ldap://b"));
        let result =
            [&[10, 1, 49][..], &text(b""), &text(b"no"), &referral, &[0x8a, 1, b'1']].concat();
        let result = [&id[..], &element(0x78, &result), &element(0xa0, &control)].concat();
        assert_eq!(check(&element(0x30, &result)), Ok(()));
        let reference = [&id[..], &element(0x73, &text(b"ldap://b"))].concat();
        assert_eq!(check(&element(0x30, &reference)), Ok(()));
    }

    #[test]
    fn the_end_of_a_page_is_what_the_library_expects() {
        let text = |text: &[u8]| element(4, text);
        let ends_by = |value: &[u8]| {
            let control = element(0x30, &[text(PAGED_RESULTS.as_bytes()), text(value)].concat());
            let done = element(0x65, &[&[10, 1, 0][..], &text(b""), &text(b"")].concat());
            check(&element(0x30, &[&[2, 1, 7][..], &done, &element(0xa0, &control)].concat()))
        };
        assert_eq!(ends_by(&element(0x30, &[&[2, 1, 0][..], &text(b"cookie")].concat())), Ok(()));
        for value in [&b""[..], &[0x30, 0], &[2, 1, 0], &element(0x30, &text(b"cookie"))] {
            assert_eq!(ends_by(value), Err(MessageError::Malformed), "{value:?}");
        }
    }

    #[test]
    fn what_the_library_would_stumble_over_is_refused() {
        // A length of half a gigabyte, an indefinite length, a length of five bytes, and too deep
        // nesting.
        let too_long = MessageError::TooLong(MESSAGE_BYTES_MAX);
        assert_eq!(length(&[0x30, 0x84, 0x20, 0, 0, 0]), Err(too_long));
        assert_eq!(length(&[0x30, 0x80, 0, 0]), Err(MessageError::Malformed));
        assert_eq!(length(&[0x30, 0x85, 0, 0, 0, 0, 1]), Err(MessageError::Malformed));
        assert_eq!(length(b"HTTP/1.1"), Err(MessageError::Malformed));
        let mut nested = vec![0x30, 0];
        for _ in 0..1_000 {
            nested = element(0x30, &nested);
        }
        assert_eq!(check(&nested), Err(MessageError::Malformed));
        // A request, nothing but an id, invalid UTF-8, and a byte after the end.
        let mut bound = BOUND;
        bound[5] = 0x60;
        assert_eq!(check(&bound), Err(MessageError::Malformed));
        assert_eq!(check(&[0x30, 3, 2, 1, 1]), Err(MessageError::Malformed));
        let garbled = [0x30, 13, 2, 1, 1, 0x61, 8, 10, 1, 0, 4, 1, 0xff, 4, 0];
        assert_eq!(check(&garbled), Err(MessageError::Malformed));
        assert_eq!(check(&[&BOUND[..], &[0]].concat()), Err(MessageError::Malformed));
        let mut notice = BOUND;
        notice[4] = 0;
        assert_eq!(check(&notice), Err(MessageError::Notice));
    }

    proptest! {
        #[test]
        fn no_bytes_make_it_panic(bytes in any::<Vec<u8>>()) {
            let _ = length(&bytes);
            let _ = check(&bytes);
        }

        #[test]
        fn nor_do_changes_of_a_message(at in 0..14_usize, byte in any::<u8>()) {
            let mut bound = BOUND;
            bound[at] = byte;
            if let Ok(Some(length)) = length(&bound) {
                let _ = check(&bound[..length]);
            }
        }
    }
}
