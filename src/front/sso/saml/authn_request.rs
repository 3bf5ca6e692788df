//! Reads an `AuthnRequest` (SAML Core, section 3.4.1). Whether we can serve it is decided elsewhere.

use std::borrow::Cow;
use std::io::Read;

use data_encoding::BASE64_NOPAD;
use flate2::read::DeflateDecoder;
use watchword_base::xml::{Element, XmlError};

use super::xml::{Namespace, SAML, SAMLP, can_hold};

/// Longest request, in bytes of XML. One with a signature and a certificate has some 4,000.
const XML_BYTES_MAX: usize = 64 * 1024;
const ELEMENTS_MAX: usize = 256;
/// Longest ID, in bytes.
const ID_BYTES_MAX: usize = 256;

/// A request as it came. An empty value counts as absent.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct AuthnRequest {
    pub(super) id: String,
    pub(super) issuer: String,
    pub(super) version: Option<String>,
    pub(super) destination: Option<String>,
    pub(super) consumer_url: Option<String>,
    pub(super) consumer_index: Option<String>,
    /// The binding for the response.
    pub(super) binding: Option<String>,
    pub(super) is_forced: bool,
    pub(super) is_passive: bool,
    /// The NameID of the only person who may sign in.
    pub(super) subject: Option<String>,
    pub(super) name_id_format: Option<String>,
    /// The `Comparison` of its `RequestedAuthnContext`.
    pub(super) comparison: Option<String>,
    /// The classes and declarations in that.
    pub(super) contexts: Vec<String>,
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
    #[error(
        "it is a LogoutRequest, but Watchword does not support single logout; disable single \
         logout in the application"
    )]
    Logout,
    #[error("it is not a SAML 2.0 AuthnRequest")]
    OtherMessage,
    #[error("it has no valid {0}")]
    Invalid(&'static str),
    #[error("it has more than one {0}")]
    Repeated(&'static str),
}

/// The entity ID in the bytes of a SAML request, if they can be read. The fuzzer calls this.
pub fn saml_request_issuer(message: &[u8]) -> Option<String> {
    AuthnRequest::read(message).ok().map(|request| request.issuer)
}

impl AuthnRequest {
    /// Reads the parameter `SAMLRequest`.
    pub(super) fn decode(parameter: &str) -> Result<Self, ReadError> {
        // Some applications break lines, and some leave a + in a query as it is.
        let letters = parameter.replace(['\r', '\n'], "").replace(' ', "+");
        let message = BASE64_NOPAD.decode(letters.trim_end_matches('=').as_bytes());
        Self::read(&message.map_err(|_| ReadError::Base64)?)
    }

    fn read(message: &[u8]) -> Result<Self, ReadError> {
        let root = Element::parse(&expanded(message)?, ELEMENTS_MAX)?;
        if root.is(SAMLP.uri, "LogoutRequest") {
            return Err(ReadError::Logout);
        }
        if !root.is(SAMLP.uri, "AuthnRequest") {
            return Err(ReadError::OtherMessage);
        }
        let id = attribute(&root, "ID").filter(|id| id.len() <= ID_BYTES_MAX && can_hold(id));
        let subject = match child(&root, SAML, "Subject")? {
            Some(subject) => child(subject, SAML, "NameID")?,
            None => None,
        };
        let policy = child(&root, SAMLP, "NameIDPolicy")?;
        let context = child(&root, SAMLP, "RequestedAuthnContext")?;
        let contexts = context.iter().flat_map(|context| &context.children);
        let issuer = child(&root, SAML, "Issuer")?.and_then(text);
        Ok(Self {
            id: id.ok_or(ReadError::Invalid("ID"))?,
            issuer: issuer.ok_or(ReadError::Invalid("Issuer"))?,
            version: attribute(&root, "Version"),
            destination: attribute(&root, "Destination"),
            consumer_url: attribute(&root, "AssertionConsumerServiceURL"),
            consumer_index: attribute(&root, "AssertionConsumerServiceIndex"),
            binding: attribute(&root, "ProtocolBinding"),
            is_forced: flag(&root, "ForceAuthn")?,
            is_passive: flag(&root, "IsPassive")?,
            subject: subject.and_then(text),
            name_id_format: policy.and_then(|policy| attribute(policy, "Format")),
            comparison: context.and_then(|context| attribute(context, "Comparison")),
            contexts: contexts.filter_map(text).collect(),
        })
    }
}

/// The XML of a message. Only the Redirect binding compresses it (SAML Bindings, section 3.4.4.1),
/// but node-saml also does so for POST. So the bytes decide, not the binding.
fn expanded(message: &[u8]) -> Result<Cow<'_, str>, ReadError> {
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

fn child<'a>(
    parent: &'a Element,
    namespace: Namespace,
    name: &'static str,
) -> Result<Option<&'a Element>, ReadError> {
    match parent.all(namespace.uri, name).as_slice() {
        [] => Ok(None),
        [child] => Ok(Some(*child)),
        _ => Err(ReadError::Repeated(name)),
    }
}

fn text(element: &Element) -> Option<String> {
    Some(element.text.trim().to_owned()).filter(|text| !text.is_empty())
}

fn attribute(element: &Element, name: &str) -> Option<String> {
    element.attribute(name).filter(|value| !value.is_empty()).map(str::to_owned)
}

/// Some applications write `True`. Any other word is an error, so that no demand gets lost.
fn flag(element: &Element, name: &'static str) -> Result<bool, ReadError> {
    match element.attribute(name).unwrap_or_default().to_ascii_lowercase().as_str() {
        "true" | "1" => Ok(true),
        "false" | "0" | "" => Ok(false),
        _ => Err(ReadError::Invalid(name)),
    }
}

#[cfg(test)]
mod tests {
    use data_encoding::{BASE64, BASE64_MIME};
    use flate2::Compression;
    use flate2::read::DeflateEncoder;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    const WHOLE: &str = r#"<p:AuthnRequest xmlns:p="urn:oasis:names:tc:SAML:2.0:protocol"
    xmlns="urn:oasis:names:tc:SAML:2.0:assertion" ID="_1" Version="2.0" ForceAuthn="True"
    ProtocolBinding="" AssertionConsumerServiceURL="https://a.example.org/?b&amp;c" p:IsPassive="1">
  <Issuer> urn:<!-- a comment -->wiki </Issuer>
  <p:Extensions><Issuer>urn:nested</Issuer></p:Extensions>
  <p:Issuer>urn:foreign</p:Issuer>
  <Subject><NameID><![CDATA[jo]]></NameID></Subject>
  <p:NameIDPolicy Format="urn:format"/>
  <p:RequestedAuthnContext Comparison="minimum">
    <AuthnContextClassRef>urn:class</AuthnContextClassRef>
  </p:RequestedAuthnContext>
</p:AuthnRequest>"#;

    fn deflated(text: &str) -> Vec<u8> {
        let mut bytes = Vec::new();
        let mut encoder = DeflateEncoder::new(text.as_bytes(), Compression::fast());
        encoder.read_to_end(&mut bytes).unwrap();
        bytes
    }

    #[test]
    fn a_request_is_read_by_namespace_in_each_usual_encoding() {
        let some = |text: &str| Some(text.to_owned());
        let whole = AuthnRequest {
            id: "_1".to_owned(),
            issuer: "urn:wiki".to_owned(),
            version: some("2.0"),
            consumer_url: some("https://a.example.org/?b&c"),
            is_forced: true,
            subject: some("jo"),
            name_id_format: some("urn:format"),
            comparison: some("minimum"),
            contexts: vec!["urn:class".to_owned()],
            ..AuthnRequest::default()
        };
        for parameter in [
            BASE64.encode(&deflated(WHOLE)),
            BASE64_NOPAD.encode(&deflated(WHOLE)).replace('+', " "),
            BASE64_MIME.encode(WHOLE.as_bytes()),
            BASE64.encode(format!("\u{feff}<?xml version='1.0'?>\r\n{WHOLE}").as_bytes()),
        ] {
            assert_eq!(AuthnRequest::decode(&parameter).as_ref(), Ok(&whole), "{parameter}");
        }
    }

    #[test]
    fn what_could_be_read_in_two_ways_is_refused() {
        let long = format!("ID=\"{}\"", "a".repeat(ID_BYTES_MAX + 1));
        for (old, new, error) in [
            ("p:Issuer", "Issuer", ReadError::Repeated("Issuer")),
            ("2.0:assertion", "1.0:assertion", ReadError::Invalid("Issuer")),
            ("2.0:protocol", "1.0:protocol", ReadError::OtherMessage),
            ("True", "yes", ReadError::Invalid("ForceAuthn")),
            ("ID=\"_1\"", "ID=\"_\u{1}\"", ReadError::Invalid("ID")),
            ("ID=\"_1\"", long.as_str(), ReadError::Invalid("ID")),
        ] {
            assert_eq!(AuthnRequest::read(WHOLE.replace(old, new).as_bytes()), Err(error), "{new}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn a_damaged_request_is_refused_or_can_be_answered(
            at in 0..WHOLE.len(),
            cut in 0..20_usize,
            new in "[<>&;:/\"'!?=#a0 é\\x00\\[\\]-]{0,6}",
        ) {
            let rest = WHOLE.get(at + cut..).unwrap_or_default();
            let text = format!("{}{new}{rest}", &WHOLE[..at]);
            if let Ok(request) = AuthnRequest::read(&deflated(&text)) {
                prop_assert!(can_hold(&request.id) && !request.id.is_empty());
                prop_assert_eq!(AuthnRequest::read(text.as_bytes()), Ok(request));
            }
        }

        #[test]
        fn damaged_compression_causes_no_panic(at: usize, byte: u8, length: usize) {
            let mut bytes = deflated(WHOLE);
            let whole = bytes.len();
            bytes[at % whole] = byte;
            bytes.truncate(whole - length % 4);
            saml_request_issuer(&bytes);
        }
    }
}
