//! Which of its two secrets each sender uses, while an application's secret is being replaced.
//!
//! Only this node's memory has it. A sender that keeps sending is known again soon after a restart. The state
//! knows more about RADIUS gateways, but only seconds later, and nothing about OpenID Connect applications.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use watchword_base::clock;
use watchword_core::id::ClientId;
use watchword_core::time::Timestamp;

/// The most senders that are kept for one client.
const SENDERS_MAX: usize = 256;

/// One of the two secrets that count during a replacement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SecretAge {
    /// The new one.
    Current,
    /// The one that is being replaced.
    Previous,
}

/// The latest request of one sender.
#[derive(Clone, Debug)]
pub struct SecretUse {
    /// Its address.
    pub from: String,
    /// The secret that the request has proved.
    pub secret: SecretAge,
    /// When it came, on the clock that never jumps.
    pub at: Duration,
}

/// One replacement of a client's secret.
struct Replacement {
    /// When the previous secret ends. This tells one replacement from the next.
    until: Timestamp,
    /// Whether this node has made it, and so has seen each request that has come here since.
    is_own: bool,
    senders: BTreeMap<String, SecretUse>,
}

/// What one node has seen of the replacements that are under way.
#[derive(Default)]
pub struct SecretUses(Mutex<BTreeMap<ClientId, Replacement>>);

impl SecretUses {
    /// Notes that this node has replaced the secret of `client`, and kept the previous one `until` then.
    pub fn begin(&self, client: ClientId, until: Timestamp) {
        let mut all = self.replacements();
        let seen = all.remove(&client).filter(|one| one.until == until);
        let senders = seen.map_or_else(BTreeMap::new, |one| one.senders);
        all.insert(client, Replacement { until, is_own: true, senders });
    }

    /// Whether this node has been running since it made the replacement that lasts `until` then.
    pub fn has_begun(&self, client: ClientId, until: Timestamp) -> bool {
        self.replacements().get(&client).is_some_and(|one| one.is_own && one.until == until)
    }

    /// Notes a request of `client`, whose previous secret counts `until` then.
    pub fn note(&self, client: ClientId, until: Timestamp, from: String, secret: SecretAge) {
        let (now, mut all) = (clock::now(), self.replacements());
        all.retain(|id, one| one.until > now && (*id != client || one.until == until));
        let new = || Replacement { until, is_own: false, senders: BTreeMap::new() };
        let senders = &mut all.entry(client).or_insert_with(new).senders;
        senders.insert(from.clone(), SecretUse { from, secret, at: clock::monotonic() });
        if senders.len() > SENDERS_MAX
            && let Some(oldest) = senders.values().min_by_key(|one| one.at).cloned()
        {
            senders.remove(&oldest.from);
        }
    }

    /// The senders of `client` during the replacement that lasts `until` then.
    pub fn of(&self, client: ClientId, until: Timestamp) -> Vec<SecretUse> {
        let all = self.replacements();
        let replacement = all.get(&client).filter(|one| one.until == until);
        replacement.into_iter().flat_map(|one| one.senders.values().cloned()).collect()
    }

    fn replacements(&self) -> MutexGuard<'_, BTreeMap<ClientId, Replacement>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
