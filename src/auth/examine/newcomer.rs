//! Fetches somebody who signs in before a run has brought them from the directory.
//!
//! Anybody can send any name, so the lookups are limited. The login is refused in the same way
//! whether or not there was one.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::future::BoxFuture;
use smol_str::SmolStr;
use tokio::time::{Instant, timeout_at};
use watchword_base::rate_limit::RateLimiter;
use watchword_base::{clock, compiled_here};
use watchword_core::id::ClientId;
use watchword_core::state::State;
use watchword_core::user::name_index::FullName;

use crate::{Error, Request, Verifier};

/// The longest that a login waits, if that is at most half of its client's time-out. A directory that
/// hangs must not keep the node from answering.
const WAIT_MAX: Duration = Duration::from_secs(5);

/// Looks a typed name up in the synchronised directories, and adds or updates the user. Its future
/// ends when that is applied.
pub type FetchUser = Arc<dyn Fn(SmolStr) -> BoxFuture<'static, ()> + Send + Sync>;

/// Who fetches, and how often.
pub(crate) struct Newcomers {
    fetch: OnceLock<FetchUser>,
    by_name: RateLimiter<FullName>,
    /// A flood at one client leaves the others their lookups.
    by_client: RateLimiter<Option<ClientId>>,
}

impl Default for Newcomers {
    fn default() -> Self {
        Self {
            fetch: OnceLock::new(),
            by_name: RateLimiter::new(3, Duration::from_secs(10)),
            by_client: RateLimiter::new(30, Duration::from_millis(200)),
        }
    }
}

impl Newcomers {
    /// Counts a lookup. The name comes first, so that one name cannot use up the limit of its client.
    fn admits(&self, name: FullName, client: Option<ClientId>, now: Duration) -> bool {
        self.by_name.admits(name, now) && self.by_client.admits(client, now)
    }
}

impl Verifier {
    /// Has `fetch` look up the names that belong to no present user. Only the first call counts.
    pub fn fetch_users_with(&self, fetch: FetchUser) {
        self.newcomers.fetch.get_or_init(|| fetch);
    }

    /// Answers a node that cannot reach a directory, or wants to know whether this one can.
    #[compiled_here]
    pub async fn answer_directory_request(&self, request: &[u8]) -> Vec<u8> {
        self.directories.answer(request, self.newcomers.fetch.get()).await
    }

    /// Fetches the user of `request` if a directory may have somebody new by that name. The client
    /// waits for its answer until `until`.
    pub(crate) async fn fetch_newcomer(
        &self,
        request: &Request,
        until: Instant,
    ) -> Result<(), Error> {
        // A bind has asked its directory already whether there is such a person.
        let may_be_new = request.challenge.is_none()
            && (request.bind.is_none() || request.directory_bind().is_some());
        let Some(fetch) = self.newcomers.fetch.get().filter(|_| may_be_new) else {
            return Ok(());
        };
        let Some(name) = self.decider.look(|state| missing_name(state, &request.username)) else {
            return Ok(());
        };
        if !self.newcomers.admits(name, request.asker.client(), clock::monotonic()) {
            return Ok(());
        }
        request.trace_step(format_args!("looking up the username in the synced directories"));
        let now = tokio::time::Instant::now();
        let deadline = now + WAIT_MAX.min(until.saturating_duration_since(now) / 2);
        if let Some(helper) = self.directories.helper_for_new_users() {
            let work = deadline - now;
            Box::pin(self.directories.fetch_user_at(helper, &request.username, work)).await;
        } else {
            let _ = timeout_at(deadline, run_lookup(fetch, request.username.clone())).await;
        }
        Ok(self.decider.catch_up().await?)
    }
}

/// Looks up `typed`. A slow lookup continues without its caller, so that the user's next try works.
pub(crate) async fn run_lookup(fetch: &FetchUser, typed: SmolStr) {
    if let Err(error) = tokio::spawn(fetch(typed)).await
        && error.is_panic()
    {
        tracing::error!(%error, "the lookup of a new user failed");
    }
}

/// The name `typed`, if a directory is synchronised and the name means nobody here, a leaver, or only
/// a namesake in another domain.
fn missing_name(state: &State, typed: &str) -> Option<FullName> {
    state.sources().find(|(_, source)| source.directory().is_some() && !source.is_paused)?;
    let name = FullName::canonical(typed).ok()?;
    let is_missing = match state.named(typed) {
        Some((id, user)) => user.is_leaver() || state.is_from_elsewhere(id, &name),
        None => true,
    };
    is_missing.then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strangers_cause_few_lookups_and_leave_other_clients_theirs() {
        let (newcomers, now) = (Newcomers::default(), Duration::from_secs(1_000));
        let admits = |name: &str, client: u8, now| {
            let name = FullName::canonical(name).expect("a name");
            newcomers.admits(name, Some(ClientId([client; 16])), now)
        };
        let spellings = ["jo", "JO", "Jó", " jo", "jO"].iter().cycle().take(100);
        assert_eq!(spellings.filter(|name| admits(name, 1, now)).count(), 3);
        assert_eq!((0..100).filter(|n| admits(&format!("guess{n}"), 1, now)).count(), 27);
        assert!(admits("ann", 2, now));
        assert!(admits("jo", 1, now + Duration::from_secs(10)));
    }
}
