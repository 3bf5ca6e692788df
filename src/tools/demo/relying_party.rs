//! The demo's side of OpenID Connect: the code flow with PKCE, as any application does it.
//!
//! It knows the nodes only by their issuer, and takes no short cut through their API.

use aws_lc_rs::signature::{RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents};
use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Request, StatusCode};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use watchword_base::{clock, random};
use watchword_cli::Failure;
use watchword_core::sha256::sha256;
use watchword_delivery::{HttpClient, percent_encoded};

/// An application that the nodes know.
pub(super) struct RelyingParty {
    pub(super) http: HttpClient,
    pub(super) issuer: String,
    pub(super) client_id: String,
    pub(super) secret: String,
    pub(super) redirect_uri: String,
    /// Where browsers return after signing out.
    pub(super) logout_uri: String,
}

/// What ties the answer of the nodes to one request.
#[derive(Clone)]
pub(super) struct SignInSecrets {
    pub(super) state: String,
    nonce: String,
    verifier: String,
}

/// Somebody who has signed in.
#[derive(Clone)]
pub(super) struct Identity {
    id_token: String,
    pub(super) claims: IdClaims,
    pub(super) user_info: UserInfo,
}

/// What an ID token says (OpenID Connect Core, section 2).
#[derive(Clone, Deserialize)]
pub(super) struct IdClaims {
    iss: String,
    aud: String,
    nonce: String,
    exp: u64,
    pub(super) sub: String,
    /// In seconds since 1970.
    pub(super) auth_time: u64,
    #[serde(default)]
    pub(super) acr: String,
    #[serde(default)]
    pub(super) amr: Vec<String>,
}

/// What the nodes tell about a person.
#[derive(Clone, Deserialize)]
pub(super) struct UserInfo {
    sub: String,
    pub(super) preferred_username: String,
    #[serde(default)]
    pub(super) groups: Vec<String>,
}

#[derive(Deserialize)]
struct Discovery {
    authorization_endpoint: String,
    token_endpoint: String,
    userinfo_endpoint: String,
    end_session_endpoint: String,
    jwks_uri: String,
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
    access_token: String,
}

#[derive(Deserialize)]
struct KeySet {
    keys: Vec<PublicKey>,
}

#[derive(Deserialize)]
struct PublicKey {
    n: String,
    e: String,
}

impl RelyingParty {
    /// Returns where the browser signs in. `is_fresh`: an open session is not enough.
    pub(super) async fn begin(&self, is_fresh: bool) -> Result<(String, SignInSecrets), Failure> {
        let secrets = SignInSecrets { state: draw()?, nonce: draw()?, verifier: draw()? };
        let challenge = BASE64URL_NOPAD.encode(&sha256(secrets.verifier.as_bytes()));
        let query = encoded(&[
            ("response_type", "code"),
            ("client_id", &self.client_id),
            ("redirect_uri", &self.redirect_uri),
            ("scope", "openid profile groups"),
            ("state", &secrets.state),
            ("nonce", &secrets.nonce),
            ("code_challenge", &challenge),
            ("code_challenge_method", "S256"),
        ]);
        let prompt = if is_fresh { "&prompt=login" } else { "" };
        let endpoint = self.discover().await?.authorization_endpoint;
        Ok((format!("{endpoint}?{query}{prompt}"), secrets))
    }

    /// Redeems the code with which the browser has come back.
    pub(super) async fn finish(
        &self,
        code: &str,
        secrets: &SignInSecrets,
    ) -> Result<Identity, Failure> {
        let nodes = self.discover().await?;
        let form = encoded(&[
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", &self.redirect_uri),
            ("code_verifier", &secrets.verifier),
            ("client_id", &self.client_id),
            ("client_secret", &self.secret),
        ]);
        let request = Request::post(&nodes.token_endpoint)
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(form.into_bytes())?;
        let Tokens { id_token, access_token } = self.ask(request).await?;
        let keys = self.ask(Request::get(&nodes.jwks_uri).body(Vec::new())?).await?;
        let claims = verified_claims(&id_token, &keys)?;
        let request = Request::get(&nodes.userinfo_endpoint)
            .header(AUTHORIZATION, format!("Bearer {access_token}"))
            .body(Vec::new())?;
        let user_info: UserInfo = self.ask(request).await?;
        let is_ours = claims.iss == self.issuer && claims.aud == self.client_id;
        let is_current = claims.nonce == secrets.nonce && claims.exp > clock::now().0 / 1_000;
        if !is_ours || !is_current || user_info.sub != claims.sub {
            return Err(Failure::new("the ID token does not match this sign-in"));
        }
        Ok(Identity { id_token, claims, user_info })
    }

    /// Returns where the browser ends its session at the nodes.
    pub(super) async fn sign_out(&self, identity: &Identity) -> Result<String, Failure> {
        let query = encoded(&[
            ("id_token_hint", &identity.id_token),
            ("post_logout_redirect_uri", &self.logout_uri),
        ]);
        Ok(format!("{}?{query}", self.discover().await?.end_session_endpoint))
    }

    async fn discover(&self) -> Result<Discovery, Failure> {
        let url = format!("{}/.well-known/openid-configuration", self.issuer);
        self.ask(Request::get(url).body(Vec::new())?).await
    }

    async fn ask<T: DeserializeOwned>(&self, request: Request<Vec<u8>>) -> Result<T, Failure> {
        let url = request.uri().to_string();
        let answer = self.http.send(request).await?;
        if answer.status != StatusCode::OK {
            let said = String::from_utf8_lossy(&answer.body);
            return Err(Failure::new(format!("{url} returned {}: {said}", answer.status)));
        }
        Ok(serde_json::from_slice(&answer.body)?)
    }
}

/// 256 random bits, as text.
pub(super) fn draw() -> Result<String, Failure> {
    Ok(HEXLOWER.encode(&random::bytes::<32>()?))
}

fn encoded(fields: &[(&str, &str)]) -> String {
    let pairs = fields.iter().map(|(name, value)| format!("{name}={}", percent_encoded(value)));
    pairs.collect::<Vec<_>>().join("&")
}

/// What a token says, if one of the keys has signed it with RS256.
fn verified_claims(token: &str, keys: &KeySet) -> Result<IdClaims, Failure> {
    let bytes = |part: &str| BASE64URL_NOPAD.decode(part.as_bytes());
    let (signed, signature) = token.rsplit_once('.').unwrap_or_default();
    let (_, claims) = signed.split_once('.').unwrap_or_default();
    let signature = bytes(signature)?;
    for key in &keys.keys {
        let key = RsaPublicKeyComponents { n: bytes(&key.n)?, e: bytes(&key.e)? };
        if key.verify(&RSA_PKCS1_2048_8192_SHA256, signed.as_bytes(), &signature).is_ok() {
            return Ok(serde_json::from_slice(&bytes(claims)?)?);
        }
    }
    Err(Failure::new("invalid ID token signature"))
}
