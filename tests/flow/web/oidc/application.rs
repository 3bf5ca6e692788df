//! An application that signs its users in, and checks each ID token as OpenID Connect Core section
//! 3.1.3.7 demands. It reports mistakes as errors, so that one scene can find many.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;

use anyhow::{Context, Result, anyhow, ensure};
use aws_lc_rs::signature::{RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents};
use axum::body::Body;
use axum::http::{HeaderMap, Request};
use data_encoding::{BASE64, BASE64URL_NOPAD};
use serde_json::Value;
use watchword_api::{self as api, ClientEdit, ClientProtocol, OidcClientChange};
use watchword_base::clock;

use crate::harness::{Outcome as _, Scene, User, WebTab, flow, text, texts};

pub(super) const ISSUER: &str = "https://mfa.example.org/sso";
pub(super) const CALLBACK: &str = "https://wiki.example.org/callback";
pub(super) const GOODBYE: &str = "https://wiki.example.org/goodbye";
pub(super) const STATE: &str = "a state & <b>\"more\"</b>";
/// RFC 7636 appendix B.
pub(super) const VERIFIER: (&str, &str) =
    ("code_verifier", "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk");
pub(super) const PKCE: [(&str, &str); 2] = [
    ("code_challenge", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"),
    ("code_challenge_method", "S256"),
];
pub(super) const SILENT: [(&str, &str); 1] = [("prompt", "none")];
pub(super) const PASSWORD: &str = "correct horse";

/// Parameters. As changes to the usual ones, one with an empty value is left out.
pub(super) type Pairs<'a> = &'a [(&'a str, &'a str)];

/// Runs a test with one node and the application `wiki`.
pub(super) fn with_wiki(test: impl AsyncFnOnce(Application) -> Result<()> + Send + 'static) {
    flow(async move |at| test(Application::wiki(&at).await).await.expect("the test passes"));
}

/// An application, with the node that it calls and the person who uses it.
#[derive(Clone)]
pub(super) struct Application {
    pub(super) at: Scene,
    /// Its name and its client ID.
    pub(super) name: String,
    pub(super) secret: Option<String>,
    /// Whether it wants its answers as forms.
    pub(super) wants_form: bool,
    person: Rc<Person>,
}

struct Person {
    name: String,
    user: User,
    counter: Cell<u64>,
}

/// The answer to a call.
#[derive(Debug)]
pub(super) struct Answer {
    pub(super) status: u16,
    pub(super) headers: HeaderMap,
    pub(super) body: Value,
}

/// The tokens of an answer.
#[derive(Debug)]
pub(super) struct Tokens {
    pub(super) access: String,
    pub(super) refresh: String,
    pub(super) id: String,
    pub(super) scope: String,
    /// What the ID token says, and the key that has signed it.
    pub(super) claims: Value,
    pub(super) key_id: String,
}

impl Person {
    async fn add(at: &Scene, name: &str) -> Rc<Self> {
        let user = at.user(name).with_password(PASSWORD).with_hotp().in_groups(&["staff"]).await;
        Rc::new(Self { name: name.to_owned(), user, counter: Cell::new(0) })
    }
}

impl Application {
    /// Adds the confidential application `wiki`, and its user `jo`.
    pub(super) async fn wiki(at: &Scene) -> Self {
        let person = Person::add(at, "jo").await;
        let edited = at.edit_user("jo", |edit| {
            (edit.full_name, edit.mail) = (text("Jo Example"), text("jo@example.org"));
        });
        edited.await.done();
        let name = String::new();
        let none = Self { at: at.clone(), name, secret: None, wants_form: false, person };
        none.another("wiki", |_| {}).await
    }

    /// Adds another application with the same addresses.
    pub(super) async fn another(
        &self,
        name: &str,
        change: impl FnOnce(&mut OidcClientChange),
    ) -> Self {
        let mut oidc = OidcClientChange {
            redirect_uris: texts(&[CALLBACK]),
            logout_uris: texts(&[GOODBYE]),
            default_scopes: texts(&[]),
            ..OidcClientChange::default()
        };
        change(&mut oidc);
        let (_, secret) = self.at.add_web_client(name, ClientProtocol::Oidc(oidc), |_| {}).await;
        Self { name: name.to_owned(), secret, ..self.clone() }
    }

    /// The same application, with a new user at the browser.
    pub(super) async fn for_new_user(&self, name: &str) -> Self {
        Self { person: Person::add(&self.at, name).await, ..self.clone() }
    }

    /// The same application, which calls another node.
    pub(super) fn at_node(&self, number: usize) -> Self {
        Self { at: self.at.node(number), ..self.clone() }
    }

    /// Changes how it is set up. Returns a new secret.
    pub(super) async fn edit(&self, oidc: OidcClientChange) -> Option<String> {
        self.at.perform(self.editing(oidc)).await.done().record.oidc?.secret
    }

    /// Why this change is refused.
    pub(super) async fn refusal_of(&self, oidc: OidcClientChange) -> String {
        self.at.perform(self.editing(oidc)).await.refused()
    }

    fn editing(&self, oidc: OidcClientChange) -> api::EditApplication {
        let body =
            ClientEdit { protocol: Some(ClientProtocol::Oidc(oidc)), ..ClientEdit::default() };
        api::EditApplication { name: self.name.clone(), body }
    }

    /// The parameters of its request for a sign-in.
    pub(super) fn parameters<'a>(&'a self, changes: Pairs<'a>) -> Vec<(&'a str, &'a str)> {
        let usual = [
            ("client_id", self.name.as_str()),
            ("redirect_uri", CALLBACK),
            ("response_type", "code"),
            ("response_mode", if self.wants_form { "form_post" } else { "" }),
            ("scope", "openid"),
            ("state", STATE),
            ("nonce", "n-0S6_WzA2Mj"),
        ];
        changed(&usual, changes)
    }

    /// Sends the browser to the sign-in.
    pub(super) async fn send(&self, tab: &mut WebTab, changes: Pairs<'_>) {
        tab.open(&format!("{ISSUER}/oidc/authorize?{}", encoded(&self.parameters(changes)))).await;
    }

    /// The user answers what the pages ask.
    pub(super) async fn answer_pages(&self, tab: &mut WebTab) {
        let Person { name, user, counter } = &*self.person;
        let shows = |tab: &WebTab, part: &str| tab.left_for.is_none() && tab.page.0.contains(part);
        if shows(tab, "name=\"password\"") {
            tab.type_password(name, PASSWORD).await;
        }
        if shows(tab, "/sign-in/verify\"") {
            tab.press("Continue", &[]).await;
        }
        if shows(tab, "name=\"answer\"") {
            tab.type_passcode(user, counter.replace(counter.get() + 1)).await;
        }
    }

    /// The fields with which the browser has come back.
    pub(super) fn received(&self, tab: &WebTab) -> Result<BTreeMap<String, String>> {
        let back = tab.left_for.clone();
        let back = back.with_context(|| format!("the browser stays at: {}", tab.page.text()))?;
        ensure!(back.url.split('?').next() == Some(CALLBACK), "{back:?}");
        ensure!(back.is_post == self.wants_form, "{back:?}");
        ensure!(!back.is_post || back.url == CALLBACK, "a form has a query: {back:?}");
        let known = ["code", "error", "error_description", "iss", "state"];
        ensure!(back.fields.keys().all(|name| known.contains(&name.as_str())), "{back:?}");
        let description = back.fields.get("error_description");
        ensure!(description.is_none_or(|it| is_description(it)), "{back:?}");
        ensure!(back.fields.get("state").is_some_and(|state| state == STATE), "{back:?}");
        ensure!(back.fields.get("iss").is_some_and(|issuer| issuer == ISSUER), "{back:?}");
        ensure!(back.fields.contains_key("code") != back.fields.contains_key("error"), "{back:?}");
        Ok(back.fields)
    }

    /// Checks that this request comes back at once with `error`.
    pub(super) async fn gets_error(
        &self,
        tab: &mut WebTab,
        changes: Pairs<'_>,
        error: &str,
    ) -> Result<()> {
        self.send(tab, changes).await;
        let fields = self.received(tab)?;
        ensure!(fields.get("error").is_some_and(|it| it == error), "{changes:?}: {fields:?}");
        Ok(())
    }

    /// Checks that this request ends on a page of the nodes.
    pub(super) async fn gets_error_page(&self, changes: Pairs<'_>) -> Result<()> {
        let mut tab = self.at.web_tab();
        self.send(&mut tab, changes).await;
        let (page, left_for) = (tab.page.text(), tab.left_for);
        ensure!(tab.status == 400 && left_for.is_none(), "{changes:?}: {left_for:?} {page}");
        ensure!(page.contains("We cannot sign you in to this application"), "{page}");
        Ok(())
    }

    pub(super) fn received_code(&self, tab: &WebTab) -> Result<String> {
        let fields = self.received(tab)?;
        fields.get("code").cloned().with_context(|| format!("no code: {fields:?}"))
    }

    /// Gets a code, after whatever the pages ask.
    pub(super) async fn code(&self, tab: &mut WebTab, changes: Pairs<'_>) -> Result<String> {
        self.send(tab, changes).await;
        self.answer_pages(tab).await;
        self.received_code(tab)
    }

    /// Gets tokens, after whatever the pages ask.
    pub(super) async fn sign_in(&self, tab: &mut WebTab, changes: Pairs<'_>) -> Result<Tokens> {
        self.send(tab, changes).await;
        self.answer_pages(tab).await;
        self.finish(tab, changes).await
    }

    /// Gets tokens without any page.
    pub(super) async fn sign_in_silently(
        &self,
        tab: &mut WebTab,
        changes: Pairs<'_>,
    ) -> Result<Tokens> {
        self.send(tab, changes).await;
        self.finish(tab, changes).await
    }

    /// Redeems the code with which the browser has come back from the request with these `changes`.
    pub(super) async fn finish(&self, tab: &WebTab, changes: Pairs<'_>) -> Result<Tokens> {
        let asked = BTreeMap::from_iter(self.parameters(changes));
        let verifier = Vec::from_iter(asked.contains_key("code_challenge").then_some(VERIFIER));
        let tokens = self.tokens(self.redeem(&self.received_code(tab)?, &verifier).await).await?;
        ensure!(tokens.claims["nonce"].as_str() == asked.get("nonce").copied(), "{tokens:?}");
        Ok(tokens)
    }

    pub(super) async fn redeem(&self, code: &str, changes: Pairs<'_>) -> Answer {
        let usual =
            [("grant_type", "authorization_code"), ("code", code), ("redirect_uri", CALLBACK)];
        self.post("/oidc/token", &changed(&usual, changes)).await
    }

    pub(super) async fn refresh(&self, token: &str) -> Answer {
        self.post("/oidc/token", &[("grant_type", "refresh_token"), ("refresh_token", token)]).await
    }

    pub(super) async fn user_info(&self, token: &str) -> Answer {
        self.call("GET", "/oidc/userinfo", &[("authorization", &format!("Bearer {token}"))], &[])
            .await
    }

    /// Posts a form, with its secret in a header if it has one.
    pub(super) async fn post(&self, path: &str, form: Pairs<'_>) -> Answer {
        let Some(secret) = &self.secret else {
            return self
                .call("POST", path, &[], &changed(&[("client_id", &self.name)], form))
                .await;
        };
        let basic = BASE64.encode(format!("{}:{secret}", self.name).as_bytes());
        self.call("POST", path, &[("authorization", &format!("Basic {basic}"))], form).await
    }

    pub(super) async fn call(
        &self,
        method: &str,
        path: &str,
        headers: Pairs<'_>,
        form: Pairs<'_>,
    ) -> Answer {
        let request = Request::builder().method(method).uri(format!("/sso{path}"));
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        let request = headers.iter().fold(request, |all, &(name, value)| all.header(name, value));
        let request = request.body(Body::from(encoded(form))).expect("a request");
        let loaded = self.at.serve_web(request).await;
        let body = serde_json::from_str(&loaded.text).unwrap_or(Value::String(loaded.text));
        Answer { status: loaded.status, headers: loaded.headers, body }
    }

    /// The published keys.
    pub(super) async fn keys(&self) -> Result<Vec<Value>> {
        let set = self.call("GET", "/oidc/keys", &[], &[]).await.json()?;
        set["keys"].as_array().cloned().context("no keys")
    }

    /// Checks the answer to a request for tokens.
    pub(super) async fn tokens(&self, answer: Answer) -> Result<Tokens> {
        ensure!(answer.header("cache-control") == "no-store", "{answer:?}");
        let body = answer.json()?;
        ensure!(body["token_type"] == "Bearer" && body["expires_in"].as_u64() > Some(0), "{body}");
        let field = |name: &str| body[name].as_str().map(str::to_owned).context(name.to_owned());
        let (id, now) = (field("id_token")?, clock::now().seconds());
        let (key_id, claims) = verify(&id, &self.keys().await?)?;
        let time = |name: &str| claims[name].as_u64().context(name.to_owned());
        ensure!(claims["iss"] == ISSUER && claims["aud"] == self.name.as_str(), "{claims}");
        ensure!(time("iat")?.abs_diff(now) < 5 && time("exp")? > now, "{now}: {claims}");
        ensure!(time("auth_time")? <= time("iat")? && claims["sub"].is_string(), "{claims}");
        let (access, refresh) = (field("access_token")?, field("refresh_token")?);
        Ok(Tokens { access, refresh, id, scope: field("scope")?, claims, key_id })
    }

    /// Checks that its administrator can read these words among the latest requests.
    pub(super) async fn administrator_reads(&self, words: &str) -> Result<()> {
        let latest = self.at.perform(api::ShowLatestRequests { name: self.name.clone() });
        let events = latest.await.done().events;
        let said: Vec<_> =
            events.iter().map(|it| format!("{} {}", it.summary, it.advice)).collect();
        ensure!(said.iter().any(|one| one.contains(words)), "{words:?} is not in {said:#?}");
        Ok(())
    }
}

impl Answer {
    pub(super) fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }

    /// The body of a success.
    pub(super) fn json(self) -> Result<Value> {
        ensure!(
            self.status == 200 && self.header("content-type") == "application/json",
            "{self:?}"
        );
        Ok(self.body)
    }

    pub(super) fn is_error(&self, status: u16, error: &str) -> Result<()> {
        ensure!(self.status == status && self.body["error"] == error, "not {error}: {self:?}");
        ensure!(self.header("content-type") == "application/json", "{self:?}");
        ensure!(self.body["error_description"].as_str().is_some_and(is_description), "{self:?}");
        Ok(())
    }
}

/// Whether `text` may be an `error_description` (RFC 6749 sections 4.1.2.1 and 5.2).
fn is_description(text: &str) -> bool {
    text.chars().all(|letter| matches!(letter, ' '..='~') && !"\"\\".contains(letter))
}

/// The id of the key among `keys` that has signed `token`, and the claims.
pub(super) fn verify(token: &str, keys: &[Value]) -> Result<(String, Value)> {
    let bytes = |text: &str| BASE64URL_NOPAD.decode(text.as_bytes());
    let (signed, signature) = token.rsplit_once('.').context("no token")?;
    let (header, claims) = signed.split_once('.').context("no token")?;
    let header: Value = serde_json::from_slice(&bytes(header)?)?;
    let key_id = header["kid"].as_str().context("no kid")?;
    ensure!(header["alg"] == "RS256", "{header}");
    let key = keys.iter().find(|key| key["kid"] == key_id).context("the key is not published")?;
    let number = |name: &str| bytes(key[name].as_str().unwrap_or_default());
    let key = RsaPublicKeyComponents { n: number("n")?, e: number("e")? };
    let verified = key.verify(&RSA_PKCS1_2048_8192_SHA256, signed.as_bytes(), &bytes(signature)?);
    verified.map_err(|_| anyhow!("the signature is wrong"))?;
    Ok((key_id.to_owned(), serde_json::from_slice(&bytes(claims)?)?))
}

/// A token with these claims and `alg: none`.
pub(super) fn unsigned(claims: &Value) -> String {
    let part = |text: &str| BASE64URL_NOPAD.encode(text.as_bytes());
    format!("{}.{}.", part(r#"{"alg":"none"}"#), part(&claims.to_string()))
}

/// Has the browser ask to sign out.
pub(super) async fn sign_out(tab: &mut WebTab, parameters: Pairs<'_>) {
    tab.open(&format!("{ISSUER}/oidc/logout?{}", encoded(parameters))).await;
}

pub(super) fn encoded(pairs: Pairs<'_>) -> String {
    serde_urlencoded::to_string(pairs).expect("a form")
}

fn changed<'a>(
    usual: &[(&'a str, &'a str)],
    changes: &[(&'a str, &'a str)],
) -> Vec<(&'a str, &'a str)> {
    let kept = usual.iter().filter(|(name, _)| changes.iter().all(|(other, _)| name != other));
    kept.chain(changes).filter(|(_, value)| !value.is_empty()).copied().collect()
}
