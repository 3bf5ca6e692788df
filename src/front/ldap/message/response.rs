//! Writes the responses that the front gives itself (RFC 4511 section 4.1.9).

use watchword_base::ber::{element, integer, tag};

use super::{Request, oid};

/// The result codes that the front uses (RFC 4511 appendix A).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ResultCode {
    Success = 0,
    OperationsError = 1,
    ProtocolError = 2,
    SizeLimitExceeded = 4,
    CompareFalse = 5,
    CompareTrue = 6,
    AuthMethodNotSupported = 7,
    StrongerAuthRequired = 8,
    AdminLimitExceeded = 11,
    UnavailableCriticalExtension = 12,
    ConfidentialityRequired = 13,
    SaslBindInProgress = 14,
    NoSuchObject = 32,
    InvalidDnSyntax = 34,
    InvalidCredentials = 49,
    InsufficientAccessRights = 50,
    Busy = 51,
    Unavailable = 52,
    UnwillingToPerform = 53,
    /// RFC 4370 section 6.
    AuthorizationDenied = 123,
}

/// The response that ends `request`. It is empty for a request that gets none.
pub(crate) fn result(request: &Request<'_>, code: ResultCode, diagnostic: &str) -> Vec<u8> {
    let response = |kind| message(request.id, &[operation(kind, code, diagnostic, &[])]);
    request.operation.response_tag().map(response).unwrap_or_default()
}

/// Asks for the first message of a SASL mechanism (RFC 4422 section 5).
pub(crate) fn empty_challenge(id: u32) -> Vec<u8> {
    let challenge = element(tag::SASL_CREDENTIALS, &[]);
    message(id, &[operation(tag::BIND_RESPONSE, ResultCode::SaslBindInProgress, "", &challenge)])
}

/// Says that the handshake may begin (RFC 4511 section 4.14.2).
pub(crate) fn start_tls(id: u32) -> Vec<u8> {
    let name = element(tag::RESPONSE_NAME, oid::START_TLS.as_bytes());
    message(id, &[operation(tag::EXTENDED_RESPONSE, ResultCode::Success, "", &name)])
}

/// Answers "Who am I?" (RFC 4532 section 2.2).
pub(crate) fn who_am_i(id: u32, identity: &str) -> Vec<u8> {
    let value = element(tag::RESPONSE_VALUE, identity.as_bytes());
    message(id, &[operation(tag::EXTENDED_RESPONSE, ResultCode::Success, "", &value)])
}

/// Says why the front closes the connection (RFC 4511 section 4.4.1).
pub(crate) fn notice_of_disconnection(code: ResultCode, diagnostic: &str) -> Vec<u8> {
    let name = element(tag::RESPONSE_NAME, oid::NOTICE_OF_DISCONNECTION.as_bytes());
    message(0, &[operation(tag::EXTENDED_RESPONSE, code, diagnostic, &name)])
}

/// One entry that a search has found (RFC 4511 section 4.5.2).
pub(crate) fn entry<'a>(
    id: u32,
    dn: &str,
    attributes: impl Iterator<Item = (&'a str, &'a [String])>,
) -> Vec<u8> {
    let attribute = |(name, values): (&str, &[String])| {
        let values: Vec<u8> = values.iter().flat_map(|value| text(value)).collect();
        element(tag::SEQUENCE, &[text(name), element(tag::SET, &values)].concat())
    };
    let attributes: Vec<u8> = attributes.flat_map(attribute).collect();
    let fields = [text(dn), element(tag::SEQUENCE, &attributes)];
    message(id, &[element(tag::SEARCH_ENTRY, &fields.concat())])
}

/// Ends a page of a search (RFC 2696 section 3). The `cookie` is empty if it is the last one.
pub(crate) fn page_done(id: u32, cookie: &[u8]) -> Vec<u8> {
    let fields = [integer(tag::INTEGER, 0), element(tag::OCTET_STRING, cookie)];
    let value = element(tag::SEQUENCE, &fields.concat());
    let control = [text(oid::PAGED_RESULTS), element(tag::OCTET_STRING, &value)].concat();
    let controls = element(tag::CONTROLS, &element(tag::SEQUENCE, &control));
    message(id, &[operation(tag::SEARCH_DONE, ResultCode::Success, "", &[]), controls])
}

fn message(id: u32, parts: &[Vec<u8>]) -> Vec<u8> {
    element(tag::SEQUENCE, &[integer(tag::INTEGER, id), parts.concat()].concat())
}

/// An `LDAPResult` without a matched name, followed by the operation's `further` fields.
fn operation(kind: u8, code: ResultCode, diagnostic: &str, further: &[u8]) -> Vec<u8> {
    let result = [integer(tag::ENUMERATED, code as u32), text(""), text(diagnostic)].concat();
    element(kind, &[&result[..], further].concat())
}

fn text(text: &str) -> Vec<u8> {
    element(tag::OCTET_STRING, text.as_bytes())
}
