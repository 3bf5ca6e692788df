//! Enveloped XML signatures, as SAML Core section 5.4 wants them.

use data_encoding::BASE64;
use watchword_auth::Error;
use watchword_auth::web::Signer;
use watchword_core::sha256::sha256;

use super::xml::{DS, XmlNode};

pub(super) const EXCLUSIVE_C14N: &str = "http://www.w3.org/2001/10/xml-exc-c14n#";
pub(super) const ENVELOPED: &str = "http://www.w3.org/2000/09/xmldsig#enveloped-signature";
pub(super) const RSA_SHA256: &str = "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256";
pub(super) const SHA256: &str = "http://www.w3.org/2001/04/xmlenc#sha256";

/// Gives `element` the attribute `ID`, and a signature behind its first child, the issuer.
pub(super) fn sign(element: XmlNode, id: &str, signer: &Signer) -> Result<XmlNode, Error> {
    let element = element.attribute("ID", id);
    let digest = BASE64.encode(&sha256(element.canonical()));
    let method = |name: &'static str, uri: &str| DS.element(name).attribute("Algorithm", uri);
    let transforms = [ENVELOPED, EXCLUSIVE_C14N].map(|uri| method("Transform", uri));
    let reference = DS.element("Reference").attribute("URI", format!("#{id}")).children([
        DS.element("Transforms").children(transforms),
        method("DigestMethod", SHA256),
        DS.element("DigestValue").text(digest),
    ]);
    let signed_info = DS.element("SignedInfo").children([
        method("CanonicalizationMethod", EXCLUSIVE_C14N),
        method("SignatureMethod", RSA_SHA256),
        reference,
    ]);
    let value = BASE64.encode(&signer.sign(signed_info.canonical().as_bytes())?);
    let parts = [signed_info, DS.element("SignatureValue").text(value), key_info(signer)];
    Ok(element.second_child(DS.element("Signature").children(parts)))
}

/// Names a key by its certificate.
pub(super) fn key_info(signer: &Signer) -> XmlNode {
    let certificate = DS.element("X509Certificate").text(BASE64.encode(&signer.certificate));
    DS.element("KeyInfo").child(DS.element("X509Data").child(certificate))
}
