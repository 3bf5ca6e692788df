//! Requests of an application that signs them. libxmlsec 1.3 has signed the XML files beside this one, and OpenSSL
//! the query. Each has `ForceAuthn`. The RSA certificate is of version 1, and has expired.

use super::*;
use crate::harness::flow;

const RSA: &str = include_str!("rsa.pem");
const ECDSA: &str = include_str!("ecdsa.pem");
const QUERY: &str = include_str!("redirect.txt");
const ENVELOPED: [&str; 3] =
    [include_str!("exclusive.xml"), include_str!("prefix_list.xml"), include_str!("inclusive.xml")];
const FORCED: &str = " ForceAuthn=\"true\"";

fn metadata(signs: &str, keys: &[(&str, &str)]) -> Option<String> {
    let keys = keys.iter().map(|(usage, pem)| {
        let base64 = pem.split("-----").nth(2).expect("PEM");
        format!(
            "<KeyDescriptor {usage}><KeyInfo xmlns='http://www.w3.org/2000/09/xmldsig#'><X509Data>\
             <X509Certificate>{base64}</X509Certificate></X509Data></KeyInfo></KeyDescriptor>"
        )
    });
    Some(format!(
        "<EntityDescriptor xmlns='urn:oasis:names:tc:SAML:2.0:metadata' entityID='{WIKI_ID}'>\
         <SPSSODescriptor AuthnRequestsSigned='{signs}'>{}<AssertionConsumerService index='0' \
         Location='{OTHER_CONSUMER}' Binding='urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST'/>\
         </SPSSODescriptor></EntityDescriptor>",
        keys.collect::<String>()
    ))
}

/// Jo has a session, and the wiki signs with either key.
async fn with_signing_wiki(at: &Scene) -> WebTab {
    let (tab, _) = signed_in(at).await;
    let keys = [("use='signing'", RSA), ("", ECDSA)];
    edit_wiki(at, |it| it.metadata = metadata("true", &keys)).await;
    tab
}

async fn post(tab: &mut WebTab, xml: &str) {
    tab.post_from_elsewhere(SIGN_IN, &[("SAMLRequest", &BASE64.encode(xml.as_bytes()))]).await;
}

#[track_caller]
fn assert_rejected(tab: &WebTab) {
    tab.assert_says("The application sent a request that we cannot accept");
}

#[test]
fn signed_requests_are_accepted_in_both_bindings() {
    flow(async |at| {
        let mut tab = with_signing_wiki(&at).await;
        tab.open(&format!("{SIGN_IN}?{}", QUERY.trim())).await;
        tab.assert_says("Password");
        for xml in ENVELOPED {
            post(&mut tab, xml).await;
            tab.assert_says("Password");
        }
    });
}

#[test]
fn edited_stripped_and_wrapped_requests_are_rejected() {
    flow(async |at| {
        let mut tab = with_signing_wiki(&at).await;
        let unforced = link(&request("", ""));
        let (_, signature) = QUERY.trim().split_once('&').expect("parameters");
        let signed = format!("{SIGN_IN}?{}", QUERY.trim());
        for address in [
            unforced.clone(),
            format!("{unforced}&{signature}"),
            format!("{}&{}", unforced.replace("SAMLRequest", "SAML%52equest"), QUERY.trim()),
            signed.replace("page+1", "page+2"),
            signed.replace("rsa-sha256", "hmac-sha256"),
        ] {
            tab.open(&address).await;
            assert_rejected(&tab);
        }
        for xml in ENVELOPED {
            let start = xml.find("</Issuer>").expect("an issuer") + "</Issuer>".len();
            let signature = &xml[start..xml.find("<p:Extensions>").expect("extensions")];
            let original = format!("<p:Extensions>{}</p:Extensions>", xml.replace(signature, ""));
            for edited in [
                xml.replace(FORCED, ""),
                xml.replace(signature, ""),
                request("", &format!("<p:Extensions>{xml}</p:Extensions>")),
                request("", &format!("{signature}{original}")),
            ] {
                post(&mut tab, &edited).await;
                assert_rejected(&tab);
            }
        }
        assert_noted(&at, "its signature").await;
    });
}

#[test]
fn only_the_signing_certificates_count_until_they_are_removed() {
    flow(async |at| {
        let mut tab = with_signing_wiki(&at).await;
        let keys = [("use='encryption'", RSA), ("use='signing'", ECDSA)];
        edit_wiki(&at, |it| it.metadata = metadata("1", &keys)).await;
        edit_wiki(&at, |it| it.metadata = metadata("false", &[])).await;
        post(&mut tab, ENVELOPED[0]).await;
        assert_rejected(&tab);
        edit_wiki(&at, |it| it.signing_certificates = text(RSA)).await;
        post(&mut tab, ENVELOPED[0]).await;
        tab.assert_says("Password");

        for (change, error) in [
            (
                SamlClientChange { metadata: metadata("true", &[]), ..Default::default() },
                "has no signing",
            ),
            (
                SamlClientChange { signing_certificates: text("key"), ..Default::default() },
                "invalid signing",
            ),
        ] {
            let body =
                ClientEdit { protocol: Some(ClientProtocol::Saml(change)), ..Default::default() };
            let refusal =
                at.perform(api::EditApplication { name: "wiki".to_owned(), body }).await.refused();
            assert!(refusal.contains(error), "{refusal}");
        }
        edit_wiki(&at, |it| it.signing_certificates = text("")).await;
        assert_eq!(ask(&mut tab, &request("", "")).await.texts("NameID"), ["jo"]);
    });
}
