//! The one sign-in that all protocols share. The applications here speak OpenID Connect.

mod campaign;
mod enrolment;
mod first_method;
mod language;
mod lost_phone;
mod one_session;
mod one_user;
mod pages;
mod passkey_policy;
mod promises;
mod step_up;

use axum::body::Body;
use axum::http::Request;
use axum::http::header::CONTENT_TYPE;
use data_encoding::BASE64URL_NOPAD;
use serde_json::Value;
use watchword_api::{ClientProtocol, OidcClientChange, PolicyChange};

use crate::harness::{Scene, User, WebTab, text, texts};

const PASSWORD: &str = "correct horse";
/// What the pages say when they ask for a password, and before a step-up.
const ASKS_PASSWORD: &str = "Username Password";
const STEP_UP: &str = "This application needs a second step to confirm that it is you.";

/// An application. Its name is also its client ID.
struct Application {
    name: &'static str,
    secret: String,
}

impl Application {
    async fn add(at: &Scene, name: &'static str, policy: impl FnOnce(&mut PolicyChange)) -> Self {
        let oidc = OidcClientChange {
            client_id: text(name),
            redirect_uris: texts(&[&address_of(name)]),
            ..OidcClientChange::default()
        };
        let (_, secret) = at.add_web_client(name, ClientProtocol::Oidc(oidc), policy).await;
        Self { name, secret: secret.expect("a secret") }
    }

    /// One that needs only the password.
    async fn canteen(at: &Scene) -> Self {
        Self::add(at, "canteen", |it| it.second_factor = text("none")).await
    }

    /// The address to which it sends a browser.
    fn link(&self) -> String {
        let (name, back) = (self.name, address_of(self.name));
        format!(
            "/sso/oidc/authorize?response_type=code&scope=openid&client_id={name}&redirect_uri={back}"
        )
    }

    /// Signs in from the start, with the passcode at this counter.
    async fn sign_in(&self, tab: &mut WebTab, (name, user): (&str, &User), counter: u64) {
        tab.open(&self.link()).await;
        tab.type_password(name, PASSWORD).await;
        tab.type_passcode(user, counter).await;
    }

    /// Redeems the code with which `tab` has come back.
    async fn tokens(&self, at: &Scene, tab: &WebTab) -> Value {
        let (back, address) = (tab.departure(), address_of(self.name));
        assert!(back.url.starts_with(&address), "{back:?}");
        let code = back.fields.get("code").unwrap_or_else(|| panic!("no code: {back:?}"));
        let grant = format!("authorization_code&code={code}&redirect_uri={address}");
        let tokens = self.ask(at, &grant).await;
        assert!(tokens["id_token"].is_string(), "{tokens}");
        tokens
    }

    /// The same. Returns the claims of the ID token.
    async fn claims(&self, at: &Scene, tab: &WebTab) -> Value {
        let tokens = self.tokens(at, tab).await;
        let claims = tokens["id_token"].as_str().and_then(|token| token.split('.').nth(1));
        let claims = BASE64URL_NOPAD.decode(claims.expect("a token").as_bytes());
        serde_json::from_slice(&claims.expect("base64url")).expect("JSON")
    }

    /// Whether the refresh token among `tokens` still counts. That uses it up.
    async fn refreshes(&self, at: &Scene, tokens: &Value) -> bool {
        let token = tokens["refresh_token"].as_str().expect("a refresh token");
        let answer = self.ask(at, &format!("refresh_token&refresh_token={token}")).await;
        assert!(
            answer["access_token"].is_string() || answer["error"] == "invalid_grant",
            "{answer}"
        );
        answer["error"].is_null()
    }

    async fn ask(&self, at: &Scene, grant: &str) -> Value {
        let Self { name, secret } = self;
        let request = Request::post("/sso/oidc/token")
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(Body::from(format!(
                "client_id={name}&client_secret={secret}&grant_type={grant}"
            )));
        let answer = at.serve_web(request.expect("a request")).await;
        serde_json::from_str(&answer.text).unwrap_or_else(|_| panic!("{answer:?}"))
    }
}

fn address_of(name: &str) -> String {
    format!("https://{name}.example.org/back")
}

async fn with_token(at: &Scene, name: &str) -> User {
    at.user(name).with_password(PASSWORD).with_hotp().await
}

/// The portal, after the password and the passcode at this counter.
async fn in_portal(at: &Scene, (name, user): (&str, &User), counter: u64) -> WebTab {
    let mut tab = at.web_tab();
    tab.open(watchword_api::PORTAL_PAGE).await;
    tab.type_password(name, PASSWORD).await;
    tab.type_passcode(user, counter).await;
    tab
}

async fn reload(tab: &mut WebTab) {
    tab.open(&tab.address.clone()).await;
}
