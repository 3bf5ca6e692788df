//! Writes and signs a `Response`, with an assertion or an error (SAML Profiles, section 4.1.4.2),
//! and a `LogoutResponse`.
//!
//! Both the response and its assertion are signed: FortiOS and node-saml demand that.

use std::io::Read;
use std::sync::Arc;

use data_encoding::{BASE64, HEXLOWER};
use flate2::Compression;
use flate2::read::DeflateEncoder;
use serde::{Deserialize, Serialize};
use watchword_auth::web::Signer;
use watchword_base::clock::{self, rfc3339};
use watchword_base::random;
use watchword_core::time::Timestamp;
use watchword_core::web::{Assurance, KeyPurpose};
use watchword_sign_in::PageError;

use super::METADATA_PATH;
use super::signature::{RSA_SHA256, sign};
use super::xml::{SAML, SAMLP, XmlNode};
use crate::Sso;
use crate::reply::{NOT_SET_UP, Reply};

/// How long an assertion is valid, in milliseconds.
const VALID_MS: u64 = 5 * 60_000;
/// How far an application's clock may be behind, in milliseconds. Many allow for nothing themselves.
const SKEW_MS: u64 = 60_000;

/// Where a response goes, and what it must repeat.
#[derive(Serialize, Deserialize)]
pub(super) struct ReturnAddress {
    /// A registered assertion consumer URL.
    pub(super) consumer: String,
    pub(super) request_id: String,
    pub(super) relay_state: Option<String>,
}

/// What an assertion says.
pub(super) struct Statements<'a> {
    /// The application's entity ID.
    pub(super) audience: &'a str,
    pub(super) name_id: XmlNode,
    pub(super) assurance: Assurance,
    /// The class of the authentication context.
    pub(super) class: &'static str,
    pub(super) attributes: XmlNode,
}

/// Why a response has no assertion.
#[derive(Clone, Copy)]
pub(super) enum Failure {
    Version,
    Binding,
    NameIdFormat,
    NameIdMissing,
    NameIdAmbiguous,
    Context,
    NoPassive,
    OtherUser,
    Denied,
    Cancelled,
}

impl Failure {
    /// The two status codes (SAML Core, section 3.2.2.2), and a message. Anybody can have such a
    /// response signed, so the message repeats nothing of the request.
    fn status(self) -> (&'static str, Option<&'static str>, &'static str) {
        let by_request = |code, message| ("Requester", Some(code), message);
        let by_us = |code, message| ("Responder", Some(code), message);
        match self {
            Self::Version => ("VersionMismatch", None, "Only SAML 2.0 is supported."),
            Self::Binding => by_us(
                "UnsupportedBinding",
                "Only the HTTP-POST binding is supported for responses.",
            ),
            Self::NameIdFormat => {
                by_request("InvalidNameIDPolicy", "This NameID format is not supported.")
            }
            Self::NameIdMissing => {
                by_us("InvalidNameIDPolicy", "The user's account has no value for the NameID.")
            }
            Self::NameIdAmbiguous => by_us(
                "InvalidNameIDPolicy",
                "The user's account has several values for the NameID.",
            ),
            Self::Context => {
                by_us("NoAuthnContext", "The requested authentication context cannot be satisfied.")
            }
            Self::NoPassive => by_us("NoPassive", "The user must sign in first."),
            Self::OtherUser => by_us("AuthnFailed", "A different user is signed in."),
            Self::Denied => {
                by_us("RequestDenied", "The user is not allowed to use this application.")
            }
            Self::Cancelled => by_us("AuthnFailed", "The user did not sign in."),
        }
    }
}

impl ReturnAddress {
    /// The reply that lets the user in.
    pub(super) fn success(&self, sso: &Sso, said: Statements<'_>) -> Result<Reply, PageError> {
        let author = Author::new(sso)?;
        let assertion = author.signed(SAML.element("Assertion"), self.content(said, author.now))?;
        let status = SAMLP.element("Status").child(status_code("Success"));
        self.reply(&author, [status, assertion])
    }

    /// The reply that says no.
    pub(super) fn failure(&self, sso: &Sso, failure: Failure) -> Result<Reply, PageError> {
        let (first, second, message) = failure.status();
        let status = SAMLP.element("Status").children([
            status_code(first).children(second.map(status_code)),
            SAMLP.element("StatusMessage").text(message),
        ]);
        self.reply(&Author::new(sso)?, [status])
    }

    /// The children of an assertion, behind its issuer and its signature.
    fn content(&self, said: Statements<'_>, now: Timestamp) -> [XmlNode; 4] {
        let until = rfc3339(now.plus_ms(VALID_MS));
        let bearer = SAML
            .element("SubjectConfirmationData")
            .attribute("InResponseTo", &self.request_id)
            .attribute("NotOnOrAfter", &until)
            .attribute("Recipient", &self.consumer);
        let confirmation = SAML
            .element("SubjectConfirmation")
            .attribute("Method", "urn:oasis:names:tc:SAML:2.0:cm:bearer")
            .child(bearer);
        let audience = SAML.element("Audience").text(said.audience);
        let conditions = SAML
            .element("Conditions")
            .attribute("NotBefore", rfc3339(Timestamp(now.0.saturating_sub(SKEW_MS))))
            .attribute("NotOnOrAfter", until)
            .child(SAML.element("AudienceRestriction").child(audience));
        let class = SAML.element("AuthnContextClassRef").text(said.class);
        let sign_in = SAML
            .element("AuthnStatement")
            .attribute("AuthnInstant", rfc3339(said.assurance.time))
            .attribute("SessionIndex", said.assurance.sid.to_string())
            .child(SAML.element("AuthnContext").child(class));
        let subject = SAML.element("Subject").children([said.name_id, confirmation]);
        [subject, conditions, sign_in, said.attributes]
    }

    fn reply(
        &self,
        author: &Author,
        content: impl IntoIterator<Item = XmlNode>,
    ) -> Result<Reply, PageError> {
        let response = SAMLP
            .element("Response")
            .attribute("Destination", &self.consumer)
            .attribute("InResponseTo", &self.request_id);
        let response = author.signed(response, content)?.canonical();
        // node-saml takes this character for a line break, and then finds the signature wrong. A
        // reference to it has the same canonical form.
        let response = response.replace('\u{2028}', "&#x2028;");
        let mut fields = vec![("SAMLResponse", BASE64.encode(response.as_bytes()))];
        fields.extend(self.relay_state.clone().map(|state| ("RelayState", state)));
        Ok(Reply::Post { to: self.consumer.clone(), fields })
    }
}

/// The reply that confirms a sign-out, at the registered `url`. The Redirect binding signs the query
/// in place of the XML (SAML Bindings, section 3.4.4.1).
pub(super) fn logout_response(
    sso: &Sso,
    url: &str,
    request_id: &str,
    relay_state: Option<String>,
) -> Result<Reply, PageError> {
    let author = Author::new(sso)?;
    let response = author
        .issued(SAMLP.element("LogoutResponse"))
        .attribute("ID", new_id()?)
        .attribute("Destination", url)
        .attribute("InResponseTo", request_id)
        .child(SAMLP.element("Status").child(status_code("Success")))
        .canonical();
    let mut deflated = Vec::new();
    let mut encoder = DeflateEncoder::new(response.as_bytes(), Compression::default());
    encoder.read_to_end(&mut deflated).map_err(PageError::internal)?;
    let mut fields = vec![("SAMLResponse", BASE64.encode(&deflated))];
    fields.extend(relay_state.map(|state| ("RelayState", state)));
    fields.push(("SigAlg", RSA_SHA256.to_owned()));
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(&fields).finish();
    let signature = author.signer.sign(query.as_bytes()).map_err(PageError::internal)?;
    fields.push(("Signature", BASE64.encode(&signature)));
    Ok(Reply::with_query(url, &fields))
}

/// What a response and its assertion have in common.
struct Author {
    entity_id: String,
    signer: Arc<Signer>,
    now: Timestamp,
}

impl Author {
    fn new(sso: &Sso) -> Result<Self, PageError> {
        let base = sso.base_url().ok_or_else(|| PageError::refused(NOT_SET_UP))?;
        let signer = sso.web.signer(KeyPurpose::Saml).map_err(PageError::internal)?;
        Ok(Self { entity_id: base + METADATA_PATH, signer, now: clock::now() })
    }

    fn signed(
        &self,
        element: XmlNode,
        content: impl IntoIterator<Item = XmlNode>,
    ) -> Result<XmlNode, PageError> {
        let element = self.issued(element).children(content);
        sign(element, &new_id()?, &self.signer).map_err(PageError::internal)
    }

    fn issued(&self, element: XmlNode) -> XmlNode {
        element
            .attribute("IssueInstant", rfc3339(self.now))
            .attribute("Version", "2.0")
            .child(SAML.element("Issuer").text(&self.entity_id))
    }
}

/// 160 random bits (SAML Core, section 1.3.4). An ID must not begin with a digit.
pub(super) fn new_id() -> Result<String, PageError> {
    let bytes = random::bytes::<20>().map_err(PageError::internal)?;
    Ok(format!("_{}", HEXLOWER.encode(&bytes)))
}

fn status_code(name: &str) -> XmlNode {
    let value = format!("urn:oasis:names:tc:SAML:2.0:status:{name}");
    SAMLP.element("StatusCode").attribute("Value", value)
}
