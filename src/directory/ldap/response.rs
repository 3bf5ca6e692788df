//! Decodes what a server sends on the connection for sign-ins (RFC 4511 section 4).

use ldap3::asn1::parse_tag;
use ldap3::{LdapResult, ResultEntry, SearchEntry};
use watchword_base::ber::{BerReader, tag};

use super::bind::message::read_controls;
use super::message::{self, MessageError};

/// One message of a response.
pub struct ResponseMessage {
    /// The id of the request.
    pub id: u32,
    /// What it contains.
    pub part: ResponsePart,
}

/// The content of a [`ResponseMessage`].
pub enum ResponsePart {
    /// An entry that a search has found.
    Entry(SearchEntry),
    /// A search reference or an intermediate response. Sign-ins use neither.
    Ignored,
    /// The last message of a response (section 4.1.9).
    End {
        /// Its tag.
        operation: u8,
        /// Without referrals, which are never followed.
        result: LdapResult,
        /// The value of an extended response.
        value: Option<Vec<u8>>,
    },
}

impl ResponseMessage {
    /// Decodes exactly one message.
    ///
    /// # Errors
    /// When it is malformed, or announces that the server closes the connection.
    pub fn decode(bytes: &[u8]) -> Result<Self, MessageError> {
        // The library panics at a malformed entry.
        message::check(bytes)?;
        Self::read(bytes).ok_or(MessageError::Malformed)
    }

    fn read(bytes: &[u8]) -> Option<Self> {
        let mut body = BerReader(bytes).inside(tag::SEQUENCE)?;
        let id = body.number(tag::INTEGER)?;
        let part = match body.peek()? {
            tag::SEARCH_ENTRY => {
                let (_, entry) = parse_tag(body.0).ok()?;
                ResponsePart::Entry(SearchEntry::construct(ResultEntry::new(entry)))
            }
            tag::SEARCH_REFERENCE | tag::INTERMEDIATE_RESPONSE => ResponsePart::Ignored,
            operation => read_end(body, operation)?,
        };
        Some(Self { id, part })
    }
}

fn read_end(mut body: BerReader<'_>, operation: u8) -> Option<ResponsePart> {
    let mut fields = body.inside(operation)?;
    let result = LdapResult {
        rc: fields.number(tag::ENUMERATED)?,
        matched: fields.text(tag::OCTET_STRING)?.to_owned(),
        text: fields.text(tag::OCTET_STRING)?.to_owned(),
        refs: Vec::new(),
        ctrls: read_controls(body.0),
    };
    let value = std::iter::from_fn(|| fields.any()).find(|(it, _)| *it == tag::RESPONSE_VALUE);
    Some(ResponsePart::End { operation, result, value: value.map(|(_, value)| value.to_vec()) })
}

#[cfg(test)]
mod tests {
    use watchword_base::ber::element;

    use super::*;

    fn entry() -> Vec<u8> {
        let text = |text: &[u8]| element(tag::OCTET_STRING, text);
        let attribute = |name, value| {
            element(tag::SEQUENCE, &[text(name), element(tag::SET, &text(value))].concat())
        };
        let attributes = [attribute(b"uid", b"jo"), attribute(b"objectGUID", b"\xff\x00")].concat();
        let fields = [text(b"cn=jo"), element(tag::SEQUENCE, &attributes)].concat();
        element(tag::SEQUENCE, &[vec![2, 1, 7], element(tag::SEARCH_ENTRY, &fields)].concat())
    }

    #[test]
    fn an_entry_has_its_text_and_binary_attributes() {
        let Ok(ResponseMessage { id: 7, part: ResponsePart::Entry(entry) }) =
            ResponseMessage::decode(&entry())
        else {
            panic!("not an entry for request 7")
        };
        assert_eq!(entry.attrs["uid"], ["jo"]);
        assert_eq!(entry.bin_attrs["objectGUID"], [[0xff, 0]]);
    }

    #[test]
    fn no_changed_byte_of_an_entry_makes_the_library_panic() {
        for at in 0..entry().len() {
            for byte in 0..=u8::MAX {
                let mut changed = entry();
                changed[at] = byte;
                let outcome = std::panic::catch_unwind(|| ResponseMessage::decode(&changed).err());
                assert!(outcome.is_ok(), "{byte:#04x} at offset {at}");
            }
        }
    }
}
