//! Applications sign their users in by SAML. Real verifiers check the signatures: see
//! `tests/it/web/saml_verifiers`.

mod bad_input;
mod keys;
mod names;
mod sign_in;
mod sign_out;
mod signed;

use std::io::Read;

use data_encoding::BASE64;
use flate2::Compression;
use flate2::read::DeflateEncoder;
use watchword_api::{self as api, ClientEdit, ClientProtocol, PolicyChange, SamlClientChange};
use watchword_base::xml::{self, Element};

use crate::harness::{Outcome as _, Scene, User, WebTab, text, texts};

const PASSWORD: &str = "correct horse";
const SIGN_IN: &str = "https://mfa.example.org/sso/saml/sign-in";
const OUR_ID: &str = "https://mfa.example.org/sso/saml/metadata";
pub(crate) const WIKI_ID: &str = "https://wiki.example.org/metadata";
/// The wiki's default consumer, and the one with the index 7.
pub(crate) const CONSUMER: &str = "https://wiki.example.org/acs?a=1&b=2";
const OTHER_CONSUMER: &str = "https://wiki.example.org/other";

const MFA: &str = "https://refeds.org/profile/mfa";
const BY_PASSWORD: &str = "urn:oasis:names:tc:SAML:2.0:ac:classes:PasswordProtectedTransport";

/// Adds the wiki, and jo with a password and a token.
async fn set_up(at: &Scene, policy: impl FnOnce(&mut PolicyChange)) -> User {
    let wiki = SamlClientChange {
        entity_id: text(WIKI_ID),
        consumer_urls: texts(&[CONSUMER, &format!("7={OTHER_CONSUMER}")]),
        ..SamlClientChange::default()
    };
    at.add_web_client("wiki", ClientProtocol::Saml(wiki), policy).await;
    at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["staff"]).await
}

/// The same, and signs jo in.
async fn signed_in(at: &Scene) -> (WebTab, User) {
    let (jo, mut tab) = (set_up(at, |_| {}).await, at.web_tab());
    tab.open(&link(&request("", ""))).await;
    tab.type_password("jo", PASSWORD).await;
    tab.type_passcode(&jo, 0).await;
    (tab, jo)
}

async fn edit_wiki(at: &Scene, change: impl FnOnce(&mut SamlClientChange)) {
    let mut saml = SamlClientChange::default();
    change(&mut saml);
    let body = ClientEdit { protocol: Some(ClientProtocol::Saml(saml)), ..ClientEdit::default() };
    at.perform(api::EditApplication { name: "wiki".to_owned(), body }).await.done();
}

/// A request of the wiki, with these further attributes and children.
pub(crate) fn request(attributes: &str, children: &str) -> String {
    format!(
        "<p:AuthnRequest xmlns:p='urn:oasis:names:tc:SAML:2.0:protocol' \
         xmlns='urn:oasis:names:tc:SAML:2.0:assertion' ID='_asked' Version='2.0' \
         IssueInstant='2026-01-01T00:00:00Z' Destination='{SIGN_IN}' {attributes}>\
         <Issuer>{WIKI_ID}</Issuer>{children}</p:AuthnRequest>"
    )
}

/// The child of a request that demands this class.
fn context(class: &str) -> String {
    let class = format!("<AuthnContextClassRef>{class}</AuthnContextClassRef>");
    format!("<p:RequestedAuthnContext>{class}</p:RequestedAuthnContext>")
}

/// The address that carries `request` by the Redirect binding.
pub(crate) fn link(request: &str) -> String {
    let mut bytes = Vec::new();
    let mut encoder = DeflateEncoder::new(request.as_bytes(), Compression::default());
    encoder.read_to_end(&mut bytes).expect("memory");
    let query = serde_urlencoded::to_string([("SAMLRequest", BASE64.encode(&bytes))]);
    format!("{SIGN_IN}?{}", query.expect("a query"))
}

/// Sends `request`, and expects a response without any page.
async fn ask(tab: &mut WebTab, request: &str) -> Document {
    tab.open(&link(request)).await;
    Document::posted_by(tab)
}

/// A response, or our metadata.
#[derive(Debug)]
struct Document(Element<'static>);

impl Document {
    /// A tree borrows its text. Both are leaked, so that tests can pass a document around.
    fn parse(text: &str) -> Self {
        let document = xml::Document::parse(Box::leak(Box::new(text.to_owned())), 1_000);
        let document = document.unwrap_or_else(|error| panic!("{error}: {text}"));
        Self(Box::leak(Box::new(document)).root())
    }

    /// The response with which `tab` has left.
    #[track_caller]
    fn posted_by(tab: &WebTab) -> Self {
        let post = tab.departure();
        assert!(post.is_post, "{post:?}");
        let xml = BASE64.decode(post.fields["SAMLResponse"].as_bytes()).expect("base64");
        let response = Self::parse(&String::from_utf8(xml).expect("UTF-8"));
        assert_eq!(response.0.attribute("Destination"), Some(post.url.as_str()));
        response
    }

    /// All elements of this name, in the order of the document.
    fn all(&self, name: &str) -> Vec<Element<'_>> {
        let (mut found, mut left) = (Vec::new(), vec![self.0]);
        while let Some(element) = left.pop() {
            found.extend((element.name() == name).then_some(element));
            left.extend(element.children().rev());
        }
        found
    }

    fn texts(&self, name: &str) -> Vec<String> {
        self.all(name).into_iter().map(Element::text).collect()
    }

    /// An attribute of the first element of this name.
    #[track_caller]
    fn get(&self, name: &str, attribute: &str) -> &str {
        let value = self.all(name).into_iter().next().and_then(|it| it.attribute(attribute));
        value.unwrap_or_else(|| panic!("no {name} has {attribute}: {self:?}"))
    }

    /// The values of a SAML attribute.
    fn values(&self, name: &str) -> Vec<String> {
        let found = self.all("Attribute").into_iter().find(|it| it.attribute("Name") == Some(name));
        let found = found.unwrap_or_else(|| panic!("no attribute {name}: {self:?}"));
        found.children().map(Element::text).collect()
    }

    /// Expects these status codes, a signature, and no assertion.
    #[track_caller]
    fn assert_fails(&self, codes: &[&str]) {
        let all = self.all("StatusCode").into_iter().filter_map(|it| it.attribute("Value"));
        let all = all.filter_map(|urn| urn.strip_prefix("urn:oasis:names:tc:SAML:2.0:status:"));
        assert_eq!(all.collect::<Vec<_>>(), codes);
        assert_eq!((self.all("Signature").len(), self.all("Assertion").len()), (1, 0));
        assert_eq!(self.get("Response", "InResponseTo"), "_asked");
    }
}

/// Expects that administrators can read these words about the wiki.
async fn assert_noted(at: &Scene, words: &str) {
    let mut details = Vec::new();
    for node in at.nodes() {
        let notes = node.run(async |node| {
            let wiki = node.logins.look(|state| state.client_by_name("wiki").map(|it| it.0));
            node.logins.web.refusals.of(wiki.expect("the wiki"))
        });
        details.extend(notes.await.into_iter().map(|(note, _)| note.detail));
    }
    assert!(details.iter().any(|it| it.contains(words)), "{words:?} is not in {details:#?}");
}
