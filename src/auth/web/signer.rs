//! Signs with the cluster's keys for web applications. Reading a private key takes longer than signing
//! with it, so each is opened once.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::timeout;
use watchword_base::clock;
use watchword_core::State;
use watchword_core::id::SigningKeyId;
use watchword_core::web::{KeyPurpose, SigningKey};
use watchword_keys::signing::RsaSigner;
use watchword_keys::{KeyError, Owner, jwt};

use crate::Error;
use crate::web::WebTokens;

/// How long a request waits for a new key.
const KEY_TIMEOUT: Duration = Duration::from_secs(10);

/// One of the cluster's signing keys.
pub struct Signer {
    /// Its id.
    pub id: SigningKeyId,
    /// Its certificate, in DER.
    pub certificate: Arc<[u8]>,
    key: RsaSigner,
}

impl Signer {
    /// Signs with RSASSA-PKCS1-v1_5 and SHA-256.
    ///
    /// # Errors
    /// When the library fails.
    pub fn sign(&self, message: &[u8]) -> Result<Vec<u8>, Error> {
        self.key.sign(message).map_err(Error::Web)
    }

    /// Signs a JSON Web Token whose `typ` is `kind` (RFC 7519).
    ///
    /// # Errors
    /// When the library fails.
    pub fn sign_token(&self, kind: &str, claims: &Value) -> Result<String, Error> {
        let header = json!({"alg": "RS256", "typ": kind, "kid": self.key_id()});
        jwt::token(&header, claims, |signed| self.sign(signed))
    }

    /// Its `kid`. Entra wants that in base64, and these 32 hexadecimal digits are valid in both its
    /// alphabets.
    pub fn key_id(&self) -> String {
        self.id.to_string()
    }

    /// The modulus and the exponent, big-endian and without leading zeros.
    pub fn public_numbers(&self) -> (Vec<u8>, Vec<u8>) {
        self.key.public_numbers()
    }
}

/// The keys that this node has opened.
#[derive(Default)]
pub(super) struct Signers(Mutex<BTreeMap<SigningKeyId, Arc<Signer>>>);

impl WebTokens {
    /// The key that signs for `purpose` now.
    ///
    /// # Errors
    /// When there is none, or it cannot be opened.
    pub fn signer(&self, purpose: KeyPurpose) -> Result<Arc<Signer>, Error> {
        let found = self.decider.look(|state| {
            state.signing_key(purpose, clock::now()).map(|(id, key)| (id, key.clone()))
        });
        let (id, key) = found.ok_or(Error::Web(KeyError::Sign))?;
        self.open_signer(id, &key)
    }

    /// All keys for `purpose` that applications must know, the one that signs first.
    ///
    /// # Errors
    /// When one cannot be opened.
    pub fn published_keys(&self, purpose: KeyPurpose) -> Result<Vec<Arc<Signer>>, Error> {
        let keys = self.decider.look(|state| {
            let signer = state.signing_key(purpose, clock::now()).map(|(id, _)| id);
            let keys = state.signing_keys().filter(|(_, key)| key.purpose == purpose);
            let mut keys: Vec<_> = keys.map(|(id, key)| (id, key.clone())).collect();
            keys.sort_by_key(|(id, _)| Some(*id) != signer);
            keys
        });
        keys.iter().map(|(id, key)| self.open_signer(*id, key)).collect()
    }

    /// Has the cluster create its first SAML key, if it has none, and waits a moment for that. Some
    /// applications show their own metadata only after they have read ours.
    pub async fn request_saml_key(&self) {
        let has_key = |state: &State| state.has_signing_key(KeyPurpose::Saml);
        let mut changes = self.decider.changes();
        if self.decider.look(has_key) {
            return;
        }
        self.saml_key_wanted.notify_one();
        let created =
            async { while !self.decider.look(has_key) && changes.changed().await.is_ok() {} };
        if timeout(KEY_TIMEOUT, created).await.is_err() {
            tracing::debug!("the first SAML key was not created in time");
        }
    }

    /// Waits until [`Self::request_saml_key`] has found none.
    pub async fn saml_key_requested(&self) {
        self.saml_key_wanted.notified().await;
    }

    fn open_signer(&self, id: SigningKeyId, held: &SigningKey) -> Result<Arc<Signer>, Error> {
        let mut opened = self.signers.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(signer) = opened.get(&id) {
            return Ok(signer.clone());
        }
        let clear = self.keys.open(Owner::SigningKey(id), &held.key).map_err(Error::Web)?;
        let key = RsaSigner::from_pkcs8(&clear).map_err(Error::Web)?;
        let signer = Arc::new(Signer { id, certificate: held.certificate.clone(), key });
        self.decider
            .look(|state| opened.retain(|id, _| state.signing_keys().any(|it| it.0 == *id)));
        opened.insert(id, signer.clone());
        Ok(signer)
    }
}
