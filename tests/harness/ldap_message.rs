//! Writes LDAP requests and reads responses, for the tests of the LDAP front and of whole nodes.

use watchword_base::ber::{BerReader, Header, element, integer, tag};

/// A response.
#[derive(Debug)]
pub struct Response {
    pub id: u32,
    /// The result code. `None`: it is an entry.
    pub code: Option<u32>,
    /// Its content, with escapes for what is not ASCII.
    pub text: String,
    content: Vec<u8>,
    controls: Vec<u8>,
}

impl Response {
    /// Takes the first response from `bytes`, if it is whole.
    pub fn take(bytes: &mut Vec<u8>) -> Option<Self> {
        let length = Header::read(bytes).expect("BER")?.element_bytes();
        let mut body = BerReader(bytes.get(..length)?).inside(tag::SEQUENCE).expect("a message");
        let id = body.number(tag::INTEGER).expect("an ID");
        let (_, content) = body.any().expect("an operation");
        let code = BerReader(content).number(tag::ENUMERATED);
        let text = content.escape_ascii().to_string();
        let (content, controls) = (content.to_vec(), body.0.to_vec());
        bytes.drain(..length);
        Some(Self { id, code, text, content, controls })
    }

    /// An entry as lines of LDIF, without Base64.
    pub fn lines(&self) -> Vec<String> {
        let mut fields = BerReader(&self.content);
        let mut lines = vec![format!("dn: {}", fields.text(tag::OCTET_STRING).expect("a name"))];
        let mut attributes = fields.inside(tag::SEQUENCE).expect("attributes");
        while let Some(mut attribute) = attributes.inside(tag::SEQUENCE) {
            let name = attribute.text(tag::OCTET_STRING).expect("a type");
            let mut values = attribute.inside(tag::SET).expect("values");
            while let Some(value) = values.text(tag::OCTET_STRING) {
                lines.push(format!("{name}: {value}"));
            }
        }
        lines
    }

    /// The cookie for the next page. It is empty if there is none.
    pub fn cookie(&self) -> Vec<u8> {
        let Some(mut controls) = BerReader(&self.controls).inside(tag::CONTROLS) else {
            return Vec::new();
        };
        let mut control = controls.inside(tag::SEQUENCE).expect("a control");
        control.bytes().expect("its OID");
        let mut value = control.inside(tag::OCTET_STRING).expect("its value");
        let mut fields = value.inside(tag::SEQUENCE).expect("its fields");
        fields.number(tag::INTEGER).expect("a size");
        fields.bytes().expect("a cookie").to_vec()
    }
}

pub fn message(id: u32, rest: &[u8]) -> Vec<u8> {
    sequence(&[integer(tag::INTEGER, id), rest.to_vec()])
}

pub fn text(text: &str) -> Vec<u8> {
    element(tag::OCTET_STRING, text.as_bytes())
}

pub fn sequence(parts: &[Vec<u8>]) -> Vec<u8> {
    element(tag::SEQUENCE, &parts.concat())
}

/// The list of controls, with one critical control.
pub fn control(oid: &str, value: &[u8]) -> Vec<u8> {
    let fields = [text(oid), vec![tag::BOOLEAN, 1, 0xff], element(tag::OCTET_STRING, value)];
    element(tag::CONTROLS, &sequence(&fields))
}

/// The list of controls that asks for a page.
pub fn paged(size: u32, cookie: &[u8]) -> Vec<u8> {
    let fields = [integer(tag::INTEGER, size), element(tag::OCTET_STRING, cookie)];
    control("1.2.840.113556.1.4.319", &sequence(&fields))
}

pub fn bind(name: &str, password: &str) -> Vec<u8> {
    let fields = [vec![2, 1, 3], text(name), element(tag::SIMPLE, password.as_bytes())];
    element(tag::BIND_REQUEST, &fields.concat())
}

pub fn sasl_bind(mechanism: &str, credentials: Option<&str>) -> Vec<u8> {
    let sasl = [text(mechanism), credentials.map(text).unwrap_or_default()].concat();
    element(tag::BIND_REQUEST, &[vec![2, 1, 3], text(""), element(tag::SASL, &sasl)].concat())
}

pub fn extended(oid: &str) -> Vec<u8> {
    element(tag::EXTENDED_REQUEST, &element(tag::REQUEST_NAME, oid.as_bytes()))
}

pub fn who_am_i() -> Vec<u8> {
    extended("1.3.6.1.4.1.4203.1.11.3")
}

pub fn start_tls() -> Vec<u8> {
    extended("1.3.6.1.4.1.1466.20037")
}

pub fn compare(entry: &str, attribute: &str, value: &str) -> Vec<u8> {
    let fields = [text(entry), sequence(&[text(attribute), text(value)])];
    element(tag::COMPARE_REQUEST, &fields.concat())
}

pub fn search(base: &str, scope: u8, filter: &[u8], attributes: &[&str]) -> Vec<u8> {
    limited_search(base, scope, 0, filter, attributes)
}

pub fn limited_search(
    base: &str,
    scope: u8,
    size_limit: u8,
    filter: &[u8],
    attributes: &[&str],
) -> Vec<u8> {
    let options = vec![10, 1, scope, 10, 1, 0, 2, 1, size_limit, 2, 1, 0, 1, 1, 0];
    let attributes: Vec<_> = attributes.iter().copied().map(text).collect();
    let fields = [text(base), options, filter.to_vec(), sequence(&attributes)];
    element(tag::SEARCH_REQUEST, &fields.concat())
}

/// Encodes a filter in the form of RFC 4515. It knows no escapes, so a backslash stays as it is.
pub fn filter(written: &str) -> Vec<u8> {
    let (filter, rest) = first_filter(written);
    assert_eq!(rest, "", "{written}");
    filter
}

fn first_filter(written: &str) -> (Vec<u8>, &str) {
    let written = written.strip_prefix('(').expect("a parenthesis");
    for (sign, kind) in [('&', 0xa0), ('|', 0xa1), ('!', 0xa2)] {
        let Some(mut rest) = written.strip_prefix(sign) else { continue };
        let mut parts = Vec::new();
        while rest.starts_with('(') {
            let (part, after) = first_filter(rest);
            parts.extend(part);
            rest = after;
        }
        return (element(kind, &parts), rest.strip_prefix(')').expect("a parenthesis"));
    }
    let (term, rest) = written.split_once(')').expect("a parenthesis");
    let (attribute, value) = term.split_once('=').expect("an equals sign");
    let filter = if let Some((attribute, rule)) = attribute.split_once(':') {
        match rule.trim_end_matches(':') {
            "dn" => element(
                0xa9,
                &[
                    element(0x82, attribute.as_bytes()),
                    element(0x83, value.as_bytes()),
                    element(0x84, &[0xff]),
                ]
                .concat(),
            ),
            rule => extensible(rule, attribute, value),
        }
    } else if value == "*" {
        present(attribute)
    } else if value.contains('*') {
        substrings(attribute, value)
    } else {
        equal(attribute, value)
    };
    (filter, rest)
}

fn substrings(attribute: &str, pattern: &str) -> Vec<u8> {
    let last = pattern.matches('*').count();
    let mut parts = Vec::new();
    for (at, part) in pattern.split('*').enumerate().filter(|(_, part)| !part.is_empty()) {
        let kind = match at {
            0 => 0x80,
            _ if at < last => 0x81,
            _ => 0x82,
        };
        parts.push(element(kind, part.as_bytes()));
    }
    element(0xa4, &[text(attribute), sequence(&parts)].concat())
}

pub fn and(parts: &[Vec<u8>]) -> Vec<u8> {
    element(0xa0, &parts.concat())
}

pub fn or(parts: &[Vec<u8>]) -> Vec<u8> {
    element(0xa1, &parts.concat())
}

pub fn not(part: &[u8]) -> Vec<u8> {
    element(0xa2, part)
}

pub fn equal(attribute: &str, value: &str) -> Vec<u8> {
    element(0xa3, &[text(attribute), text(value)].concat())
}

pub fn at_least(attribute: &str, value: &str) -> Vec<u8> {
    element(0xa5, &[text(attribute), text(value)].concat())
}

pub fn present(attribute: &str) -> Vec<u8> {
    element(0x87, attribute.as_bytes())
}

pub fn starts_with(attribute: &str, start: &str) -> Vec<u8> {
    let parts = sequence(&[element(0x80, start.as_bytes())]);
    element(0xa4, &[text(attribute), parts].concat())
}

/// An extensible match. It leaves out an empty `rule` or `attribute`.
pub fn extensible(rule: &str, attribute: &str, value: &str) -> Vec<u8> {
    let fields = [(0x81, rule), (0x82, attribute), (0x83, value)];
    let given = fields.into_iter().filter(|(_, text)| !text.is_empty());
    let fields: Vec<_> = given.flat_map(|(tag, text)| element(tag, text.as_bytes())).collect();
    element(0xa9, &fields)
}
