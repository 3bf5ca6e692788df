//! Phones that wait until there is a login for their user.
//!
//! Thousands of phones may wait while thousands of entries a second are applied. So one task looks
//! at each batch of entries, and wakes only the phones of the users who were asked. It runs only
//! while a phone waits.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::watch;
use tokio::task::AbortHandle;
use watchword_core::id::UserId;
use watchword_core::login::challenge::open_challenge::OpenChallenges;
use watchword_core::state::State;

use crate::decider::Decider;

/// The phones that wait.
#[derive(Default)]
pub(crate) struct WaitingPhones(Mutex<Phones>);

#[derive(Default)]
struct Phones {
    by_user: HashMap<UserId, PhonesOfUser>,
    watcher: Option<AbortHandle>,
}

#[derive(Default)]
struct PhonesOfUser {
    count: usize,
    asked: watch::Sender<()>,
}

/// The place of a waiting phone. When it is dropped, the phone is forgotten.
struct PhoneGuard<'a> {
    waiting: &'a WaitingPhones,
    user: UserId,
    asked: watch::Receiver<()>,
}

impl WaitingPhones {
    /// Waits until `find` finds something. It looks again whenever a login of `user` opens or
    /// changes.
    pub(crate) async fn find<T>(
        self: &Arc<Self>,
        cluster: &Decider,
        user: UserId,
        find: impl Fn(&State) -> Option<T>,
    ) -> T {
        // The task sees what is applied from here on. The look below sees what was applied before.
        let mut phone = self.enter(cluster, user);
        loop {
            if let Some(found) = cluster.look(&find) {
                return found;
            }
            // The sender lives as long as the guard.
            let _woken = phone.asked.changed().await;
        }
    }

    fn enter(self: &Arc<Self>, cluster: &Decider, user: UserId) -> PhoneGuard<'_> {
        let mut phones = self.phones();
        if phones.watcher.is_none() {
            let (changes, seen) = (cluster.changes(), open_challenges(cluster));
            let watcher = tokio::spawn(self.clone().watch(cluster.clone(), changes, seen));
            phones.watcher = Some(watcher.abort_handle());
        }
        let of_user = phones.by_user.entry(user).or_default();
        of_user.count += 1;
        PhoneGuard { waiting: self, user, asked: of_user.asked.subscribe() }
    }

    /// Wakes the phones of the users who are asked after `seen`.
    async fn watch(
        self: Arc<Self>,
        cluster: Decider,
        mut changes: watch::Receiver<u64>,
        mut seen: OpenChallenges,
    ) {
        while changes.changed().await.is_ok() {
            let open = open_challenges(&cluster);
            let users = open.users_asked_since(&seen);
            seen = open;
            let phones = self.phones();
            for of_user in users.iter().filter_map(|user| phones.by_user.get(user)) {
                of_user.asked.send_replace(());
            }
        }
    }

    fn phones(&self) -> MutexGuard<'_, Phones> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for PhoneGuard<'_> {
    fn drop(&mut self) {
        let mut phones = self.waiting.phones();
        let Some(of_user) = phones.by_user.get_mut(&self.user) else { return };
        of_user.count -= 1;
        if of_user.count == 0 {
            phones.by_user.remove(&self.user);
        }
        if phones.by_user.is_empty()
            && let Some(watcher) = phones.watcher.take()
        {
            watcher.abort();
        }
    }
}

fn open_challenges(cluster: &Decider) -> OpenChallenges {
    cluster.look(|state| state.open_challenges().clone())
}
