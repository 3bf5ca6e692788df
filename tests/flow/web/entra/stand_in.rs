//! Plays Microsoft Entra, as its "external method provider reference" describes it. It uses no code of
//! the product, and a message of an assertion names the rule of the reference.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::rsa::KeySize;
use aws_lc_rs::signature::{
    KeyPair as _, RSA_PKCS1_2048_8192_SHA256, RSA_PKCS1_SHA256, RsaKeyPair, RsaPublicKeyComponents,
};
use axum::body::Body;
use axum::http::Request;
use data_encoding::{BASE64, BASE64URL_NOPAD};
use serde_json::{Value, json};
use watchword_base::clock;

use crate::harness::{Departure, ORIGIN, Scene, WebTab};

/// The cloud. Only the simulated network has this host.
pub(super) const CLOUD: &str = "https://cloud";
pub(super) const TENANT: &str = "aaaabbbb-0000-cccc-1111-dddd2222eeee";
/// Where the guest of the reference has signed in.
pub(super) const OTHER_TENANT: &str = "9122040d-6c67-4c5b-b112-36a304b66dad";
pub(super) const APP_ID: &str = "00001111-aaaa-2222-bbbb-3333cccc4444";
pub(super) const CLIENT_ID: &str = "ABCD";
const DISCOVERY: &str = "/.well-known/openid-configuration";
const POSSESSION: [&str; 8] = ["fido", "hwk", "otp", "pop", "sc", "sms", "swk", "tel"];
const INHERENCE: [&str; 5] = ["face", "fpt", "iris", "retina", "vbm"];

/// Entra, with one external method.
pub(crate) struct Entra {
    at: Scene,
    pub(super) cloud: Rc<Cloud>,
    /// The certificate of the cloud, in PEM.
    pub(super) certificate: String,
    requests: Cell<u64>,
}

/// What Entra's servers publish.
#[derive(Default)]
pub(super) struct Cloud {
    /// The last one signs.
    pub(super) keys: RefCell<Vec<Key>>,
    pub(super) is_down: Cell<bool>,
    /// How often somebody has asked for the discovery document.
    pub(super) fetches: Cell<usize>,
}

#[derive(Clone)]
pub(super) struct Key {
    pub(super) id: String,
    /// The issuer for which it signs.
    pub(super) issuer: String,
    pair: Rc<RsaKeyPair>,
}

/// One redirection to the provider. A test may change it before it is sent.
#[derive(Clone)]
pub(crate) struct Call {
    pub(super) fields: BTreeMap<&'static str, String>,
    sub: Value,
}

impl Key {
    pub(super) fn new(id: &str) -> Self {
        let pair = Rc::new(RsaKeyPair::generate(KeySize::Rsa2048).expect("a key"));
        Self { id: id.to_owned(), issuer: format!("{CLOUD}/{{tenantid}}/v2.0"), pair }
    }

    pub(super) fn sign(&self, claims: &Value) -> String {
        let header = json!({"typ": "JWT", "alg": "RS256", "kid": self.id});
        let (signed, mut signature) = (format!("{}.{}", part(&header), part(claims)), [0; 256]);
        let random = SystemRandom::new();
        self.pair
            .sign(&RSA_PKCS1_SHA256, &random, signed.as_bytes(), &mut signature)
            .expect("signed");
        format!("{signed}.{}", BASE64URL_NOPAD.encode(&signature))
    }

    fn published(&self) -> Value {
        let key = self.pair.public_key();
        let n = BASE64URL_NOPAD.encode(key.modulus().big_endian_without_leading_zero());
        // As long as a set with a dozen certificates.
        let x5c = ["A".repeat(40_000)];
        json!({"kty": "RSA", "use": "sig", "kid": self.id, "x5c": x5c, "n": n, "e": "AQAB", "issuer": self.issuer})
    }
}

impl Cloud {
    fn answer(&self, path: &str) -> (u16, String) {
        let is_discovery = path == format!("/common/v2.0{DISCOVERY}");
        self.fetches.set(self.fetches.get() + usize::from(is_discovery));
        let document = match path {
            _ if self.is_down.get() => return (503, String::new()),
            _ if is_discovery => json!({
                "issuer": format!("{CLOUD}/{{tenantid}}/v2.0"),
                "jwks_uri": format!("{CLOUD}/common/discovery/v2.0/keys"),
            }),
            "/common/discovery/v2.0/keys" => {
                json!({"keys": self.keys.borrow().iter().map(Key::published).collect::<Vec<_>>()})
            }
            _ => return (404, String::new()),
        };
        (200, document.to_string())
    }
}

/// The object ID of account number `number`.
pub(super) fn object(number: u64) -> String {
    format!("aaaaaaaa-0000-1111-2222-{number:012x}")
}

/// The claims of a hint for a member, with the optional claim `upn`. It has expired when it is issued.
pub(crate) fn member(number: u64, upn: &str) -> Value {
    let now = clock::now().seconds();
    json!({
        "ver": "2.0",
        "iss": format!("{CLOUD}/{TENANT}/v2.0"),
        "sub": format!("mBfcvuhSHkDWVgV72x2ruIYdSsPSvcj2R0qfc6m{number:04}"),
        "aud": APP_ID,
        "exp": now - 1,
        // Entra backdates its tokens by five minutes.
        "iat": now - 300,
        "nbf": now - 300,
        "name": "Test User",
        "preferred_username": upn,
        "upn": upn,
        "oid": object(number),
        "tid": TENANT,
    })
}

/// The same for a guest.
pub(super) fn guest(number: u64, name: &str) -> Value {
    with(member(number, name), "iss", format!("{CLOUD}/{OTHER_TENANT}/v2.0"))
}

/// `claims` with another value.
pub(super) fn with(mut claims: Value, name: &str, value: impl Into<Value>) -> Value {
    claims[name] = value.into();
    claims
}

/// A header or the claims of a token.
pub(super) fn part(value: &Value) -> String {
    BASE64URL_NOPAD.encode(value.to_string().as_bytes())
}

impl Call {
    pub(super) fn with(mut self, name: &'static str, value: &str) -> Self {
        self.fields.insert(name, value.to_owned());
        self
    }
}

impl Entra {
    pub(super) async fn start(at: &Scene) -> Self {
        let cloud = Rc::new(Cloud::default());
        cloud.keys.borrow_mut().push(Key::new("first"));
        let shared = cloud.clone();
        let certificate = at.web_server("cloud", move |path| shared.answer(path)).await;
        Self { at: at.clone(), cloud, certificate, requests: Cell::new(0) }
    }

    pub(super) fn key(&self) -> Key {
        self.cloud.keys.borrow().last().expect("a key").clone()
    }

    /// The request for somebody who has shown a password.
    pub(crate) fn call(&self, hint: &Value) -> Call {
        let number = self.requests.replace(self.requests.get() + 1);
        let claims = json!({"id_token": {
            "acr": {"essential": true, "values": ["possessionorinherence"]},
            "amr": {"essential": true, "values": ([&INHERENCE[..], &POSSESSION[..]].concat())},
        }});
        let fields = [
            ("scope", "openid".to_owned()),
            ("response_type", "Id_token".to_owned()),
            ("response_mode", "form_post".to_owned()),
            ("client_id", CLIENT_ID.to_owned()),
            ("redirect_uri", format!("{CLOUD}/common/federation/externalauthprovider")),
            ("nonce", format!("nonce {number}")),
            ("state", format!("<{number}>\"&{}", "s".repeat(2_000))),
            ("id_token_hint", self.key().sign(hint)),
            ("claims", claims.to_string()),
            ("client-request-id", format!("0000aaaa-11bb-cccc-dd22-{number:012x}")),
            ("not_in_the_reference", "must be ignored".to_owned()),
        ];
        Call { fields: fields.into(), sub: hint["sub"].clone() }
    }

    /// Has the browser post `call` to the provider.
    pub(super) async fn send(&self, tab: &mut WebTab, call: &Call) {
        let fields: Vec<_> = call.fields.iter().map(|(name, value)| (*name, &**value)).collect();
        let metadata = self.metadata().await;
        tab.post_from_elsewhere(text(&metadata, "authorization_endpoint"), &fields).await;
    }

    /// Judges the provider's answer. Returns the one `amr`, or the error.
    pub(super) async fn judge(&self, call: &Call, answer: Departure) -> Result<String, String> {
        assert!(answer.is_post, "the provider must use POST");
        assert_eq!(answer.url, call.fields["redirect_uri"]);
        let state = call.fields.get("state");
        assert_eq!(answer.fields.get("state"), state, "the same state, or none");
        let Some(token) = answer.fields.get("id_token") else {
            return Err(answer.fields["error"].clone());
        };
        assert!(!answer.fields.contains_key("error"));
        let metadata = self.metadata().await;
        let (claims, now) = (self.verified(&metadata, token).await, clock::now().seconds());
        assert_eq!(claims["iss"], metadata["issuer"], "iss matches character for character");
        assert_eq!(claims["aud"], CLIENT_ID, "aud is the client ID");
        assert_eq!(claims["sub"], call.sub, "sub matches that of the hint");
        assert_eq!(claims["nonce"], json!(call.fields.get("nonce")), "the same nonce");
        let [iat, exp] = ["iat", "exp"].map(|name| claims[name].as_u64().expect("a time"));
        assert!(iat.abs_diff(now) < 60 && exp > now, "{claims} at {now}");

        let asked: Value = serde_json::from_str(&call.fields["claims"]).expect("JSON");
        let is_asked = |name: &str, value: &str| has(&asked["id_token"][name], "values", value);
        let acr = text(&claims, "acr");
        assert!(is_asked("acr", acr), "one acr of the request: {claims}");
        let [amr] = claims["amr"].as_array().expect("amr is an array").as_slice() else {
            panic!("only one method: {claims}");
        };
        let amr = amr.as_str().expect("a text");
        assert!(is_asked("amr", amr), "an amr of the request: {claims}");
        let kind = if POSSESSION.contains(&amr) { "possession" } else { "inherence" };
        assert!(acr.contains(kind), "the type of amr satisfies acr: {claims}");
        Ok(amr.to_owned())
    }

    async fn metadata(&self) -> Value {
        let issuer = format!("{ORIGIN}/sso/entra");
        let metadata = self.fetch(&format!("{issuer}{DISCOVERY}")).await;
        assert_eq!(metadata["issuer"], issuer, "the issuer is the discovery URL without its end");
        for name in ["issuer", "authorization_endpoint", "jwks_uri"] {
            let url = text(&metadata, name);
            assert!(url.starts_with("https://") && !url.contains(['?', '#']), "{name}: {url}");
        }
        for (name, value) in [
            ("scopes_supported", "openid"),
            ("response_types_supported", "id_token"),
            ("subject_types_supported", "public"),
            ("id_token_signing_alg_values_supported", "RS256"),
            ("claim_types_supported", "normal"),
        ] {
            assert!(has(&metadata, name, value), "{name} lacks {value}: {metadata}");
        }
        metadata
    }

    async fn verified(&self, metadata: &Value, token: &str) -> Value {
        let bytes = |text: &str| BASE64URL_NOPAD.decode(text.as_bytes()).expect("base64url");
        let parts: Vec<_> = token.split('.').map(bytes).collect();
        let [header, claims] =
            [0, 1].map(|at| serde_json::from_slice::<Value>(&parts[at]).expect("JSON"));
        assert_eq!(header["alg"], "RS256");
        let set = self.fetch(text(metadata, "jwks_uri")).await;
        let keys = set["keys"].as_array().expect("a key set");
        for key in keys {
            let certificate = key["x5c"][0].as_str().expect("x5c must be present");
            let certificate = BASE64.decode(certificate.as_bytes()).expect("x5c is base64");
            let n = bytes(text(key, "n"));
            assert!(certificate.windows(n.len()).any(|it| it == n), "x5c has another key");
            assert!(BASE64.decode(text(key, "kid").as_bytes()).is_ok(), "kid is base64");
        }
        let key = keys.iter().find(|key| key["kid"] == header["kid"]).expect("kid is published");
        let key = RsaPublicKeyComponents { n: bytes(text(key, "n")), e: bytes(text(key, "e")) };
        let signed = token.rsplit_once('.').expect("a signature").0;
        key.verify(&RSA_PKCS1_2048_8192_SHA256, signed.as_bytes(), &parts[2]).expect("signed");
        claims
    }

    async fn fetch(&self, url: &str) -> Value {
        let request = Request::get(url.strip_prefix(ORIGIN).expect("the provider's host"));
        let answer = self.at.serve_web(request.body(Body::empty()).expect("a request")).await;
        assert_eq!(answer.status, 200, "{url}: {}", answer.text);
        let length = answer.headers.get("content-length").and_then(|it| it.to_str().ok());
        assert_eq!(length, Some(&*answer.text.len().to_string()), "a valid content-length");
        serde_json::from_str(&answer.text).expect("JSON")
    }
}

fn text<'a>(object: &'a Value, name: &str) -> &'a str {
    object[name].as_str().unwrap_or_else(|| panic!("{name} is no text in {object}"))
}

fn has(object: &Value, name: &str, value: &str) -> bool {
    object[name].as_array().is_some_and(|values| values.iter().any(|one| one == value))
}
