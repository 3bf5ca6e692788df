//! Reads an `AuthnRequest` (SAML Core, section 3.4.1). Whether we can serve it is decided elsewhere.

use watchword_base::xml::Element;

use super::message::{ReadError, attribute, child, id, issuer, text};
use super::xml::{SAML, SAMLP};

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

impl AuthnRequest {
    pub(super) fn read(root: Element<'_>) -> Result<Self, ReadError> {
        let policy = child(root, SAMLP, "NameIDPolicy")?;
        let context = child(root, SAMLP, "RequestedAuthnContext")?;
        let contexts = context.into_iter().flat_map(Element::children);
        Ok(Self {
            id: id(root)?,
            issuer: issuer(root)?,
            version: attribute(root, "Version"),
            destination: attribute(root, "Destination"),
            consumer_url: attribute(root, "AssertionConsumerServiceURL"),
            consumer_index: attribute(root, "AssertionConsumerServiceIndex"),
            binding: attribute(root, "ProtocolBinding"),
            is_forced: flag(root, "ForceAuthn")?,
            is_passive: flag(root, "IsPassive")?,
            subject: subject(root)?,
            name_id_format: policy.and_then(|policy| attribute(policy, "Format")),
            comparison: context.and_then(|context| attribute(context, "Comparison")),
            contexts: contexts.filter_map(text).collect(),
        })
    }
}

/// A name that we cannot read is an error, or else anybody could sign in (SAML Core, section 3.4.1.4).
fn subject(root: Element<'_>) -> Result<Option<String>, ReadError> {
    let Some(subject) = child(root, SAML, "Subject")? else { return Ok(None) };
    if subject.children().any(|it| it.is(SAML.uri, "EncryptedID") || it.is(SAML.uri, "BaseID")) {
        return Err(ReadError::Invalid("NameID in its Subject"));
    }
    Ok(child(subject, SAML, "NameID")?.and_then(text))
}

/// Some applications write `True`. Any other word is an error, so that no demand gets lost.
fn flag(element: Element<'_>, name: &'static str) -> Result<bool, ReadError> {
    match element.attribute(name).unwrap_or_default().to_ascii_lowercase().as_str() {
        "true" | "1" => Ok(true),
        "false" | "0" | "" => Ok(false),
        _ => Err(ReadError::Invalid(name)),
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use data_encoding::{BASE64, BASE64_MIME, BASE64_NOPAD};
    use flate2::Compression;
    use flate2::read::DeflateEncoder;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::super::message::{ID_BYTES_MAX, Message, saml_request_issuer};
    use super::super::xml::can_hold;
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
        let whole = Message::SignIn(AuthnRequest {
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
        });
        for parameter in [
            BASE64.encode(&deflated(WHOLE)),
            BASE64_NOPAD.encode(&deflated(WHOLE)).replace('+', " "),
            BASE64_MIME.encode(WHOLE.as_bytes()),
            BASE64.encode(format!("\u{feff}<?xml version='1.0'?>\r\n{WHOLE}").as_bytes()),
        ] {
            assert_eq!(Message::decode(&parameter).as_ref(), Ok(&whole), "{parameter}");
        }
    }

    #[test]
    fn what_could_be_read_in_two_ways_is_refused() {
        let long = format!("ID=\"{}\"", "a".repeat(ID_BYTES_MAX + 1));
        for (old, new, error) in [
            ("p:Issuer", "Issuer", ReadError::Repeated("Issuer")),
            ("2.0:assertion", "1.0:assertion", ReadError::Invalid("Issuer")),
            ("2.0:protocol", "1.0:protocol", ReadError::OtherMessage),
            ("NameID>", "EncryptedID>", ReadError::Invalid("NameID in its Subject")),
            ("True", "yes", ReadError::Invalid("ForceAuthn")),
            ("ID=\"_1\"", long.as_str(), ReadError::Invalid("ID")),
        ] {
            assert_eq!(Message::read(WHOLE.replace(old, new).as_bytes()), Err(error), "{new}");
        }
        // The response repeats the ID, and XML cannot hold a control character.
        for id in ["_\u{1}", "_&#1;"] {
            let read = Message::read(WHOLE.replace("_1", id).as_bytes());
            assert!(matches!(read, Err(ReadError::Xml(_))), "{read:?}");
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
            if let Ok(Message::SignIn(request)) = Message::read(&deflated(&text)) {
                prop_assert!(can_hold(&request.id) && !request.id.is_empty());
                prop_assert_eq!(Message::read(text.as_bytes()), Ok(Message::SignIn(request)));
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
