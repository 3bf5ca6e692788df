//! Why this node has lately refused requests of web applications that never became a login.
//!
//! Anybody can send such a request. So this is kept in memory only, with one note for each client and
//! cause, and the history never hears of it.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use watchword_base::{clock, log_throttle};
use watchword_core::id::ClientId;

use crate::RECENT;
use crate::observe::metrics::count_web_refusal;

/// Longest explanation, in bytes. It may quote what a stranger has sent.
const DETAIL_BYTES_MAX: usize = 1_024;

/// One refused request.
#[derive(Clone, Debug)]
pub struct WebRefusal {
    /// The application. `None`: the request names none that exists.
    pub client: Option<ClientId>,
    /// The sender.
    pub from: String,
    /// One word for the kind of mistake, such as `redirect_uri`. It is a label of the metric.
    pub cause: &'static str,
    /// What is wrong and what to do, for an administrator. It holds no secret.
    pub detail: String,
}

type Notes = BTreeMap<(Option<ClientId>, &'static str), (WebRefusal, Duration)>;

/// The latest refusals of one node.
#[derive(Default)]
pub struct WebRefusalLog(Mutex<Notes>);

impl WebRefusalLog {
    /// Notes, counts and logs a refusal.
    pub fn note(&self, mut refusal: WebRefusal) {
        refusal.detail.truncate(refusal.detail.floor_char_boundary(DETAIL_BYTES_MAX));
        let WebRefusal { client, from, cause, detail } = &refusal;
        count_web_refusal(cause);
        log_throttle::once_a_second("web refusal", |suppressed| {
            tracing::warn!(from, cause, ?detail, suppressed, "a web sign-in was refused");
        });
        let (key, now, mut notes) = ((*client, *cause), clock::monotonic(), self.notes());
        if notes.insert(key, (refusal, now)).is_none() {
            // This also forgets clients that were removed.
            notes.retain(|_, (_, at)| now.saturating_sub(*at) < RECENT);
        }
    }

    /// The refusals of the last minutes that name `client` or none, each with its age.
    pub fn of(&self, client: ClientId) -> Vec<(WebRefusal, Duration)> {
        let (now, notes) = (clock::monotonic(), self.notes());
        let own = notes.values().filter(|(one, _)| one.client.is_none_or(|id| id == client));
        let aged = own.map(|(one, at)| (one.clone(), now.saturating_sub(*at)));
        aged.filter(|(_, age)| *age < RECENT).collect()
    }

    fn notes(&self) -> MutexGuard<'_, Notes> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
