//! Takes a request out of its binding, and reads what all requests have (SAML Core, section 3.2.1).

use std::borrow::Cow;
use std::io::Read;

use data_encoding::BASE64_NOPAD;
use flate2::read::DeflateDecoder;
use watchword_base::xml::{Document, Element, XmlError};

use super::authn_request::AuthnRequest;
use super::logout_request::LogoutRequest;
use super::xml::{Namespace, SAML, SAMLP};
use crate::parameters::Parameters;

/// Longest request, in bytes of XML. One with a signature and a certificate has some 4,000.
const XML_BYTES_MAX: usize = 64 * 1024;
pub(super) const ELEMENTS_MAX: usize = 256;
/// Longest ID, in bytes.
pub(super) const ID_BYTES_MAX: usize = 256;

/// What an application has sent.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Message {
    SignIn(AuthnRequest),
    SignOut(LogoutRequest),
}

/// Why a message is no request that we read.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum ReadError {
    #[error("it is not valid base64")]
    Base64,
    #[error("it is not UTF-8 XML, either plain or DEFLATE-compressed")]
    Encoding,
    #[error("it exceeds {XML_BYTES_MAX} bytes when decompressed")]
    TooLong,
    #[error(transparent)]
    Xml(#[from] XmlError),
    #[error("it is not a SAML 2.0 AuthnRequest or LogoutRequest")]
    OtherMessage,
    #[error("it has no valid {0}")]
    Invalid(&'static str),
    #[error("it has more than one {0}")]
    Repeated(&'static str),
}

/// The entity ID in the bytes of a SAML request, if they can be read. The fuzzer calls this.
pub fn saml_request_issuer(message: &[u8]) -> Option<String> {
    match Message::read(message).ok()? {
        Message::SignIn(request) => Some(request.issuer),
        Message::SignOut(request) => Some(request.issuer),
    }
}

impl Message {
    /// The message in a query or a form, if there is one. An error is for administrators.
    pub(super) fn of(parameters: &Parameters) -> Result<Option<Self>, String> {
        if let Some(name) = parameters.repeated(&["SAMLRequest", "RelayState"]) {
            return Err(format!("The SAML request contains a duplicate {name} parameter."));
        }
        let message = parameters.get("SAMLRequest").map(Self::decode).transpose();
        message.map_err(|error| format!("The SAML request was rejected: {error}."))
    }

    /// Reads the parameter `SAMLRequest`.
    pub(super) fn decode(parameter: &str) -> Result<Self, ReadError> {
        Self::read(&decode_base64(parameter)?)
    }

    pub(super) fn read(message: &[u8]) -> Result<Self, ReadError> {
        let xml = expanded(message)?;
        let document = Document::parse(&xml, ELEMENTS_MAX)?;
        let root = document.root();
        if root.is(SAMLP.uri, "AuthnRequest") {
            AuthnRequest::read(root).map(Self::SignIn)
        } else if root.is(SAMLP.uri, "LogoutRequest") {
            LogoutRequest::read(root).map(Self::SignOut)
        } else {
            Err(ReadError::OtherMessage)
        }
    }
}

/// Some applications break lines, and some leave a + in a query as it is.
pub(super) fn decode_base64(text: &str) -> Result<Vec<u8>, ReadError> {
    let letters = text.replace(['\r', '\n'], "").replace(' ', "+");
    BASE64_NOPAD.decode(letters.trim_end_matches('=').as_bytes()).map_err(|_| ReadError::Base64)
}

/// The ID of a request, which its response repeats.
pub(super) fn id(root: Element<'_>) -> Result<String, ReadError> {
    let id = attribute(root, "ID").filter(|id| id.len() <= ID_BYTES_MAX);
    id.ok_or(ReadError::Invalid("ID"))
}

pub(super) fn issuer(root: Element<'_>) -> Result<String, ReadError> {
    child(root, SAML, "Issuer")?.and_then(text).ok_or(ReadError::Invalid("Issuer"))
}

/// The XML of a message. Only the Redirect binding compresses it (SAML Bindings, section 3.4.4.1),
/// but node-saml also does so for POST. So the bytes decide, not the binding.
pub(super) fn expanded(message: &[u8]) -> Result<Cow<'_, str>, ReadError> {
    let is_xml = |text: &&str| text.trim_start_matches('\u{feff}').trim_start().starts_with('<');
    if let Some(xml) = std::str::from_utf8(message).ok().filter(is_xml) {
        return Ok(xml.into());
    }
    let mut xml = Vec::new();
    let mut inflater = DeflateDecoder::new(message).take(XML_BYTES_MAX as u64 + 1);
    inflater.read_to_end(&mut xml).map_err(|_| ReadError::Encoding)?;
    if xml.len() > XML_BYTES_MAX {
        return Err(ReadError::TooLong);
    }
    String::from_utf8(xml).map(Cow::Owned).map_err(|_| ReadError::Encoding)
}

pub(super) fn child<'a>(
    parent: Element<'a>,
    namespace: Namespace,
    name: &'static str,
) -> Result<Option<Element<'a>>, ReadError> {
    match parent.all(namespace.uri, name).as_slice() {
        [] => Ok(None),
        [child] => Ok(Some(*child)),
        _ => Err(ReadError::Repeated(name)),
    }
}

pub(super) fn text(element: Element<'_>) -> Option<String> {
    Some(element.text().trim().to_owned()).filter(|text| !text.is_empty())
}

pub(super) fn attribute(element: Element<'_>, name: &str) -> Option<String> {
    element.attribute(name).filter(|value| !value.is_empty()).map(str::to_owned)
}
