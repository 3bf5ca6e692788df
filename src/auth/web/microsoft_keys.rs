//! The keys with which Microsoft Entra signs. Microsoft changes them without notice, so each node fetches
//! them when it needs them. Anybody can name an unknown key, so the rate of fetches is limited.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use data_encoding::BASE64URL_NOPAD;
use serde_json::Value;
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here};
use watchword_core::client::EntraClient;
use watchword_core::id::ClientId;
use watchword_delivery::{Deliveries, HttpClient};

use crate::web::WebTokens;

/// The keys are fetched again at this age, so that one which Microsoft has withdrawn stops counting.
const FRESH: Duration = Duration::from_secs(3_600);
/// Until this age they count if Microsoft does not answer.
const KEPT: Duration = Duration::from_secs(24 * 3_600);
/// The shortest time between two fetches for one client.
const PAUSE: Duration = Duration::from_secs(30);
/// Each of Microsoft's keys comes with its certificate, and there may be dozens.
const DOCUMENT_BYTES_MAX: usize = 512 * 1024;

/// One RSA key of Microsoft.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MicrosoftKey {
    id: String,
    /// The modulus, big-endian.
    pub modulus: Vec<u8>,
    /// The exponent, big-endian.
    pub exponent: Vec<u8>,
    /// The only issuer for which it signs, if Microsoft names one. `{tenantid}` stands for any tenant.
    pub issuer: Option<String>,
}

/// Why there is no such key.
#[derive(Clone, Debug, thiserror::Error)]
pub enum MicrosoftKeyError {
    /// The last fetch has worked.
    #[error("the signing key is not among Microsoft's published keys")]
    Unknown,
    /// The last fetch has failed, for this reason.
    #[error("this node cannot download Microsoft's signing keys: {0}")]
    Unreachable(String),
}

/// What this node has fetched, for each client.
#[derive(Default)]
pub(super) struct MicrosoftKeys(Mutex<BTreeMap<ClientId, Arc<KeyCache>>>);

struct KeyCache {
    client: EntraClient,
    /// The keys, and when they were fetched.
    keys: Mutex<(Vec<MicrosoftKey>, Duration)>,
    /// Locked during a fetch.
    last_fetch: Arc<tokio::sync::Mutex<LastFetch>>,
}

#[derive(Default)]
struct LastFetch {
    ended: Option<Duration>,
    failure: Option<String>,
}

impl WebTokens {
    /// The key `key_id` of the cloud that the client `id` belongs to.
    ///
    /// # Errors
    /// When there is none, or this node cannot find out.
    #[compiled_here]
    pub async fn microsoft_key(
        &self,
        id: ClientId,
        client: &EntraClient,
        key_id: &str,
    ) -> Result<MicrosoftKey, MicrosoftKeyError> {
        let cache = self.key_cache(id, client);
        if let Some(key) = cache.find(key_id, FRESH) {
            return Ok(key);
        }
        let mut last = match (cache.last_fetch.clone().try_lock_owned(), cache.find(key_id, KEPT)) {
            (Ok(last), _) => last,
            (Err(_), Some(key)) => return Ok(key),
            (Err(_), None) => cache.last_fetch.clone().lock_owned().await,
        };
        let (deliveries, shared) = (self.backends.deliveries.clone(), cache.clone());
        // In a task of its own, so that a visitor who hangs up neither cancels a fetch nor skips the pause.
        let fetching = tokio::spawn(async move {
            if last.ended.is_none_or(|ended| age(ended) >= PAUSE) {
                let failure = shared.refresh(&deliveries).await.err();
                *last = LastFetch { ended: Some(clock::monotonic()), failure };
            }
            last.failure.clone()
        });
        let failure = fetching.await.unwrap_or_else(|error| Some(error.to_string()));
        let error = failure.map_or(MicrosoftKeyError::Unknown, MicrosoftKeyError::Unreachable);
        cache.find(key_id, KEPT).ok_or(error)
    }

    fn key_cache(&self, id: ClientId, client: &EntraClient) -> Arc<KeyCache> {
        let mut caches = locked(&self.microsoft_keys.0);
        let is_alike = |cache: &&Arc<KeyCache>| {
            cache.client.authority == client.authority && cache.client.trust == client.trust
        };
        if let Some(cache) = caches.get(&id).filter(is_alike) {
            return cache.clone();
        }
        self.decider.look(|state| caches.retain(|id, _| state.client(*id).is_some()));
        let (keys, last_fetch) = (Mutex::default(), Arc::default());
        let cache = Arc::new(KeyCache { client: client.clone(), keys, last_fetch });
        caches.insert(id, cache.clone());
        cache
    }
}

impl KeyCache {
    fn find(&self, key_id: &str, age_max: Duration) -> Option<MicrosoftKey> {
        let held = locked(&self.keys);
        held.0.iter().find(|key| key.id == key_id && age(held.1) < age_max).cloned()
    }

    async fn refresh(&self, deliveries: &Deliveries) -> Result<(), String> {
        let keys = fetch(deliveries, &self.client).await.inspect_err(|error| {
            tracing::warn!(?error, "cannot fetch Microsoft's keys");
        })?;
        *locked(&self.keys) = (keys, clock::monotonic());
        Ok(())
    }
}

async fn fetch(deliveries: &Deliveries, client: &EntraClient) -> Result<Vec<MicrosoftKey>, String> {
    let http =
        deliveries.http_client(&client.trust, "add its root CA certificate to the application");
    let http = http.map_err(|error| chain(&error))?.with_answer_limit(DOCUMENT_BYTES_MAX);
    let discovery = format!("{}/common/v2.0/.well-known/openid-configuration", client.authority);
    let document = get(&http, &discovery).await.map_err(|why| format!("{discovery}: {why}"))?;
    let url = document.get("jwks_uri").and_then(Value::as_str);
    let url = url.filter(|url| url.starts_with("https://"));
    let url = url.ok_or_else(|| format!("{discovery} contains no HTTPS jwks_uri"))?;
    let keys = keys_in(&get(&http, url).await.map_err(|why| format!("{url}: {why}"))?);
    if keys.is_empty() { Err(format!("no RSA key found at {url}")) } else { Ok(keys) }
}

async fn get(http: &HttpClient, url: &str) -> Result<Value, String> {
    let answer = http.get(url).await.map_err(|error| chain(&error))?;
    if !answer.status.is_success() {
        return Err(format!("the server returned {}", answer.status));
    }
    serde_json::from_slice(&answer.body).map_err(|_| "the response is not valid JSON".to_owned())
}

/// The RSA keys for signatures in a key set (RFC 7517). It may have others, too.
fn keys_in(set: &Value) -> Vec<MicrosoftKey> {
    let read = |key: &Value| {
        let text = |name: &str| key.get(name).and_then(Value::as_str);
        let number = |name: &str| BASE64URL_NOPAD.decode(text(name)?.as_bytes()).ok();
        if text("kty") != Some("RSA") || text("use").is_some_and(|purpose| purpose != "sig") {
            return None;
        }
        Some(MicrosoftKey {
            id: text("kid")?.to_owned(),
            modulus: number("n")?,
            exponent: number("e")?,
            issuer: text("issuer").map(str::to_owned),
        })
    };
    set.get("keys").and_then(Value::as_array).into_iter().flatten().filter_map(read).collect()
}

fn age(moment: Duration) -> Duration {
    clock::monotonic().saturating_sub(moment)
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_key_that_we_cannot_use_does_not_spoil_the_others() {
        let set = json!({"keys": [
            {"kty": "EC", "kid": "curve", "x": "AQAB", "y": "AQAB"},
            {"kty": "RSA", "use": "enc", "kid": "encrypts", "n": "AQAB", "e": "AQAB"},
            {"kty": "RSA", "kid": "damaged", "n": "?", "e": "AQAB"},
            7,
            {"kty": "RSA", "use": "sig", "kid": "good", "n": "AQI", "e": "AQAB"},
        ]});
        let (id, modulus, exponent) = ("good".to_owned(), vec![1, 2], vec![1, 0, 1]);
        assert_eq!(keys_in(&set), [MicrosoftKey { id, modulus, exponent, issuer: None }]);
        assert!(keys_in(&json!({"keys": "none"})).is_empty());
    }
}
