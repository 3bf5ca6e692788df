//! Pushes to apps in browsers: Web Push (RFC 8030), encrypted for the app (RFC 8291), signed with
//! the cluster's key (RFC 8292).

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use aws_lc_rs::aead::{AES_128_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::agreement::{ECDH_P256, PrivateKey, UnparsedPublicKey, agree};
use aws_lc_rs::hkdf::{HKDF_SHA256, KeyType, Prk, Salt};
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use data_encoding::{BASE64, BASE64URL_NOPAD};
use http_body_util::Full;
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, CONTENT_ENCODING, CONTENT_TYPE};
use hyper::{Request, StatusCode, Uri};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;
use watchword_core::directory::Trust;
use watchword_core::provider::Gateway;
use watchword_core::user::device::PublicKey;
use watchword_keys::jwt;
use zeroize::Zeroizing;

use super::http_client::{HttpClient, HttpConnector};
use super::message::Account;
use super::{ProviderError, ProviderSetting, is_mail_address, malformed, no_key};
use watchword_base::clock;
use watchword_base::random;

const SALT_BYTES: usize = 16;
const SECRET_BYTES: usize = 16;
/// The size of a record (RFC 8188 section 2.1). RFC 8291 section 4 requires that the whole message
/// is one record.
const RECORD_BYTES: u32 = 4_096;
/// How long a signature is valid, in seconds. RFC 8292 section 2 allows a day.
const SIGNATURE_SECONDS: u64 = 12 * 60 * 60;
/// How long one is used. Apple asks for no more than one new signature an hour.
const REUSE_SECONDS: u64 = SIGNATURE_SECONDS / 2;

/// Top-level domains that no public name has (RFC 6761, RFC 6762, and those reserved by ICANN).
const PRIVATE_DOMAINS: [&str; 5] = ["localhost", "local", "internal", "invalid", "test"];

/// Where an app receives pushes, as its browser reports it (Push API, `PushSubscription`). An app
/// outside a browser names its device as the endpoint: `apns:` or `fcm:`, and the device's push
/// token.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Subscription {
    /// The URL or device that receives the pushes.
    pub endpoint: String,
    /// The keys for the encryption. An app outside a browser has none.
    #[serde(default)]
    pub keys: Option<SubscriptionKeys>,
}

/// The keys with which pushes to an app are encrypted, in base64url.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SubscriptionKeys {
    /// The browser's public key on P-256.
    pub p256dh: String,
    /// A secret of 16 bytes that the browser shares with the senders of its pushes.
    pub auth: String,
}

impl Subscription {
    /// The browser's public key and the shared secret, if they are well formed.
    pub fn keys(&self) -> Option<(PublicKey, [u8; SECRET_BYTES])> {
        let bytes = |text: &str| {
            BASE64URL_NOPAD.decode(text.trim_end_matches('=').as_bytes()).ok().map(Zeroizing::new)
        };
        let SubscriptionKeys { p256dh, auth } = self.keys.as_ref()?;
        let secret = bytes(auth)?;
        Some((PublicKey::new(&bytes(p256dh)?)?, secret.as_slice().try_into().ok()?))
    }

    /// Returns the device's push token, if `service` is the one that reaches it.
    pub(super) fn device(&self, service: &str) -> Option<&str> {
        let token = self.endpoint.strip_prefix(service)?.strip_prefix(':')?;
        let fits = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b':');
        (!token.is_empty() && token.bytes().all(fits)).then_some(token)
    }

    /// Whether it has the right format for pushes.
    pub fn is_well_formed(&self) -> bool {
        self.keys().is_some() || self.device("apns").or_else(|| self.device("fcm")).is_some()
    }

    /// Whether `gateway` reaches the app.
    pub fn is_reached_by(&self, gateway: &Gateway) -> bool {
        match gateway {
            Gateway::WebPush { services, .. } => {
                let url = self.endpoint.parse().ok();
                let origin = url.as_ref().filter(|_| self.keys.is_some()).and_then(origin);
                origin.is_some_and(|origin| is_one_of(services, &origin))
            }
            gateway => self.device(gateway.protocol()).is_some(),
        }
    }
}

/// Sends pushes for the cluster.
pub(super) struct WebPushCarrier {
    exchange: HttpClient,
    services: Arc<[Arc<str>]>,
    contact: Arc<str>,
    key: EcdsaKeyPair,
    /// The token for each push service, with the second in which it was made.
    tokens: Mutex<HashMap<String, (u64, String)>>,
}

/// Makes a new key that signs pushes. It is stored as an account's password: PKCS#8 in base64.
pub fn new_key() -> Option<Zeroizing<String>> {
    let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).ok()?;
    Some(Zeroizing::new(BASE64.encode(key.to_pkcs8v1().ok()?.as_ref())))
}

fn signing_key((_, password): &Account) -> Option<EcdsaKeyPair> {
    let pkcs8 = Zeroizing::new(BASE64.decode(password.as_bytes()).ok()?);
    EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &pkcs8).ok()
}

/// The public key with which browsers check the pushes of this account, in base64url.
pub(super) fn public_key(account: &Account) -> Option<String> {
    Some(BASE64URL_NOPAD.encode(signing_key(account)?.public_key().as_ref()))
}

/// Checks that push services accept `contact`. Apple's refuses all pushes of a sender whose contact
/// has no public host name.
pub(super) fn check_contact(contact: &str) -> Result<(), ProviderError> {
    let host = match contact.strip_prefix("mailto:") {
        Some(address) if is_mail_address(address) && !address.contains([' ', '<']) => {
            address.rsplit('@').next().map(str::to_owned)
        }
        Some(_) => None,
        None => {
            let url: Option<Uri> = contact.parse().ok().filter(|_| contact.starts_with("https://"));
            url.as_ref().and_then(Uri::host).map(str::to_owned)
        }
    };
    let is_public = |host: &String| {
        let last = host.rsplit_once('.').map(|(_, last)| last.to_ascii_lowercase());
        last.is_some_and(|last| !PRIVATE_DOMAINS.contains(&&*last))
    };
    if host.is_some_and(|host| is_public(&host)) {
        return Ok(());
    }
    let reason = format!(
        "push services reject the contact {contact:?}; specify a public contact as mailto:ADDRESS \
         or https://PAGE"
    );
    Err(ProviderError::InvalidSetting(ProviderSetting::Account, reason))
}

impl WebPushCarrier {
    /// Creates a client that sends pushes to `services` only.
    pub(super) fn new(
        connector: &HttpConnector,
        services: Arc<[Arc<str>]>,
        trust: &Trust,
        account: Option<Account>,
        timeout: Duration,
    ) -> Result<Self, ProviderError> {
        let (contact, key) = account
            .and_then(|account| Some((account.0.clone(), signing_key(&account)?)))
            .ok_or_else(no_key)?;
        let exchange = HttpClient::new(connector, trust, timeout)?;
        Ok(Self { exchange, services, contact, key, tokens: Mutex::default() })
    }

    /// Pushes `text` to an app. The service drops it if it cannot deliver it within `of_use`.
    pub(super) async fn push(
        &self,
        to: &Subscription,
        text: &[u8],
        of_use: Duration,
    ) -> Result<(), ProviderError> {
        let url: Uri = to
            .endpoint
            .parse()
            .map_err(|_| malformed("the app's push endpoint is not a valid URL"))?;
        let origin = origin(&url)
            .ok_or_else(|| malformed("the app's push endpoint does not specify a push service"))?;
        if !is_one_of(&self.services, &origin) {
            return Err(malformed(&format!("{origin} is not an allowed push service")));
        }
        let (receiver, secret) = to.keys().ok_or_else(|| malformed("the app's key is invalid"))?;
        let sender =
            PrivateKey::generate(&ECDH_P256).map_err(|_| malformed("cannot generate a key"))?;
        let salt = random::bytes().map_err(|error| malformed(&error.to_string()))?;
        let message = encrypted(text, &sender, salt, &receiver, &secret);
        let message = message.ok_or_else(|| malformed("cannot encrypt the push notification"))?;
        let key = BASE64URL_NOPAD.encode(self.key.public_key().as_ref());
        let token = self
            .token(&origin, clock::now().seconds())
            .ok_or_else(|| malformed("cannot sign with the private key"))?;
        let request = Request::post(url)
            .header(AUTHORIZATION, format!("vapid t={token}, k={key}"))
            .header(CONTENT_ENCODING, "aes128gcm")
            .header(CONTENT_TYPE, "application/octet-stream")
            .header("TTL", of_use.as_secs())
            .header("Urgency", "high")
            .body(Full::new(Bytes::from(message)));
        let answer =
            self.exchange.ask(request.map_err(|_| malformed("cannot build the request"))?).await?;
        match answer.status {
            status if status.is_success() => Ok(()),
            // RFC 8030 section 7.3.
            StatusCode::NOT_FOUND | StatusCode::GONE => Err(ProviderError::Gone),
            _ => Err(answer.harmless_refusal(&answer.said())),
        }
    }

    /// A signed JWT that tells the push service at `origin` who sends the push (RFC 8292 section 2).
    fn token(&self, origin: &str, now: u64) -> Option<String> {
        let mut tokens = self.tokens.lock().unwrap_or_else(PoisonError::into_inner);
        tokens.retain(|_, (made, _)| now.abs_diff(*made) < REUSE_SECONDS);
        if !tokens.contains_key(origin) {
            tokens.insert(origin.to_owned(), (now, self.new_token(origin, now)?));
        }
        tokens.get(origin).map(|(_, token)| token.clone())
    }

    fn new_token(&self, origin: &str, now: u64) -> Option<String> {
        let expires = now + SIGNATURE_SECONDS;
        let claims = json!({"aud": origin, "exp": expires, "sub": &*self.contact});
        let header = json!({"typ": "JWT", "alg": "ES256"});
        jwt::token(&header, &claims, |text| self.key.sign(&random::generator(), text)).ok()
    }
}

/// Scheme and host (RFC 6454 section 6.2).
fn origin(url: &Uri) -> Option<String> {
    Some(format!("{}://{}", url.scheme_str()?, url.authority()?))
}

fn is_one_of(services: &[Arc<str>], origin: &str) -> bool {
    services.iter().any(|service| covers(service, origin))
}

/// Whether `service` covers `origin`. `https://*.example.org` covers every host below that name.
fn covers(service: &str, origin: &str) -> bool {
    let Some((scheme, below)) = service.split_once('*') else { return service == origin };
    let host = origin.strip_prefix(scheme).and_then(|host| host.strip_suffix(below));
    let is_name = |host: &str| {
        host.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-'))
    };
    host.is_some_and(|host| !host.is_empty() && is_name(host))
}

/// How many bytes to derive.
struct OutputLength(usize);

impl KeyType for OutputLength {
    fn len(&self) -> usize {
        self.0
    }
}

fn derived<const LENGTH: usize>(key: &Prk, info: &[&[u8]]) -> Option<[u8; LENGTH]> {
    let mut bytes = [0; LENGTH];
    key.expand(info, OutputLength(LENGTH)).ok()?.fill(&mut bytes).ok()?;
    Some(bytes)
}

/// Encrypts `text`. Only the holder of `receiver`'s private key and `secret` can read it (RFC 8291
/// section 3.4, RFC 8188 section 2).
fn encrypted(
    text: &[u8],
    sender: &PrivateKey,
    salt: [u8; SALT_BYTES],
    receiver: &PublicKey,
    secret: &[u8; SECRET_BYTES],
) -> Option<Vec<u8>> {
    let public = sender.compute_public_key().ok()?;
    let peer = UnparsedPublicKey::new(&ECDH_P256, receiver.as_bytes());
    let key: [u8; 32] = agree(sender, peer, (), |shared| {
        let key = Salt::new(HKDF_SHA256, secret).extract(shared);
        let info = [&b"WebPush: info\0"[..], receiver.as_bytes(), public.as_ref()];
        derived(&key, &info).ok_or(())
    })
    .ok()?;
    let key = Salt::new(HKDF_SHA256, &salt).extract(&key);
    let nonce: [u8; NONCE_LEN] = derived(&key, &[b"Content-Encoding: nonce\0"])?;
    let key: [u8; 16] = derived(&key, &[b"Content-Encoding: aes128gcm\0"])?;
    let key = LessSafeKey::new(UnboundKey::new(&AES_128_GCM, &key).ok()?);
    // The delimiter that marks the last record.
    let mut sealed = [text, &[2]].concat();
    let nonce = Nonce::assume_unique_for_key(nonce);
    key.seal_in_place_append_tag(nonce, Aad::empty(), &mut sealed).ok()?;
    let length = u8::try_from(public.as_ref().len()).ok()?;
    Some([&salt[..], &RECORD_BYTES.to_be_bytes(), &[length], public.as_ref(), &sealed].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(text: &str) -> Vec<u8> {
        BASE64URL_NOPAD.decode(text.as_bytes()).expect("base64url")
    }

    #[test]
    fn each_push_service_gets_one_token_for_hours() {
        let connector = HttpConnector::new(watchword_base::connect::over_tcp(), None);
        let account = Some(("mailto:it@example.org".into(), new_key().expect("a key")));
        let trust = Trust::Fingerprints([[0; 32]].into());
        let carrier = WebPushCarrier::new(&connector, [].into(), &trust, account, Duration::ZERO);
        let carrier = carrier.expect("a carrier");
        let first = carrier.token("https://a.example", 0);
        assert_eq!(carrier.token("https://a.example", 3_600), first);
        assert_ne!(carrier.token("https://b.example", 3_600), first);
        assert_ne!(carrier.token("https://a.example", REUSE_SECONDS), first);
    }

    #[test]
    fn a_phones_token_is_a_word() {
        let is_well_formed = |endpoint: &str| {
            Subscription { endpoint: endpoint.to_owned(), keys: None }.is_well_formed()
        };
        assert!(is_well_formed("apns:00fc13ad") && is_well_formed("fcm:a:b-c_1"));
        for other in ["apns:", "apns:../gone", "fcm:a b", "https://push.example.org/1"] {
            assert!(!is_well_formed(other), "{other}");
        }
    }

    #[test]
    fn a_contact_that_push_services_refuse_is_refused_early() {
        for contact in ["mailto:mfa@example.org", "https://example.org/contact"] {
            check_contact(contact).expect(contact);
        }
        for contact in [
            "mailto:root@localhost",
            "mailto:mfa@node1.local",
            "mailto:",
            "mailto: mfa@example.org",
            "mfa@example.org",
            "https://localhost/",
            "http://example.org/",
        ] {
            let error = check_contact(contact).expect_err(contact).to_string();
            assert!(error.contains(contact), "{error}");
        }
    }

    #[test]
    fn an_app_is_reached_by_who_names_its_push_service() {
        let gateway = |service: &str| Gateway::WebPush {
            services: [Arc::from(service)].into(),
            trust: Trust::System,
        };
        let keys = SubscriptionKeys { p256dh: String::new(), auth: String::new() };
        let endpoint = "https://push.example.org/1".to_owned();
        let app = Subscription { endpoint, keys: Some(keys) };
        assert!(app.is_reached_by(&gateway("https://push.example.org")));
        assert!(!app.is_reached_by(&gateway("https://push.example.net")));
        assert!(
            !Subscription { keys: None, ..app }.is_reached_by(&gateway("https://push.example.org"))
        );
    }

    /// RFC 8291 section 5 and appendix A.
    #[test]
    fn the_example_of_the_rfc_is_encrypted_as_it_says() {
        let keys = SubscriptionKeys {
            p256dh: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"
                .to_owned(),
            auth: "BTBZMqHH6r4Tts7J_aSIgg".to_owned(),
        };
        let subscription = Subscription { endpoint: String::new(), keys: Some(keys) };
        let (receiver, secret) = subscription.keys().expect("well formed");
        let sender = bytes("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw");
        let sender = PrivateKey::from_private_key(&ECDH_P256, &sender).expect("a key");
        let salt = bytes("DGv6ra1nlYgDCS1FRnbzlw").try_into().expect("16 bytes");
        let text = b"When I grow up, I want to be a watermelon";
        let message = encrypted(text, &sender, salt, &receiver, &secret).expect("encrypted");
        assert_eq!(
            BASE64URL_NOPAD.encode(&message),
            "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PB\
             ru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
        );
    }

    #[test]
    fn only_the_services_that_are_named_are_asked() {
        let covers = |service, endpoint: &str| {
            let url = endpoint.parse().expect("a URL");
            origin(&url).is_some_and(|origin| covers(service, &origin))
        };
        let any = "https://*.push.example.org";
        for (service, endpoint, expected) in [
            ("https://push.example.org", "https://push.example.org/a?b", true),
            ("https://push.example.org", "http://push.example.org/", false),
            ("https://push.example.org", "https://push.example.org:8443/", false),
            ("https://push.example.org", "https://push.example.org@evil.example/", false),
            (any, "https://a-1.push.example.org/x", true),
            (any, "https://push.example.org/x", false),
            (any, "https://evil.example/a.push.example.org", false),
            (any, "https://evil.example:1@a.push.example.org/", false),
        ] {
            assert_eq!(covers(service, endpoint), expected, "{service} {endpoint}");
        }
    }
}
