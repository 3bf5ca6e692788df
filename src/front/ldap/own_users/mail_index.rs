//! Finds users by their email address.
//!
//! The state has no such index, so that only a node that is asked pays for one. Each look-up first
//! takes over the changes since the last one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};

use watchword_auth::own_directory::fold;
use watchword_core::State;
use watchword_core::id::UserId;
use watchword_core::user::changed::People;

/// The index. It is empty until its first use.
#[derive(Default)]
pub(crate) struct MailIndex(Mutex<Addresses>);

#[derive(Default)]
struct Addresses {
    /// The users whose addresses these are.
    people: Option<People>,
    by_user: BTreeMap<UserId, Arc<str>>,
    by_address: BTreeSet<(Arc<str>, UserId)>,
}

impl MailIndex {
    /// The users whose address in `state` is `folded`.
    pub(super) fn users(&self, state: &State, folded: &str) -> BTreeSet<UserId> {
        let mut addresses = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        addresses.follow(state);
        let address = Arc::<str>::from(folded);
        let range = (address.clone(), UserId([0; 16]))..=(address, UserId([0xff; 16]));
        addresses.by_address.range(range).map(|(_, id)| *id).collect()
    }
}

impl Addresses {
    fn follow(&mut self, state: &State) {
        let people = state.people();
        let changed = match &self.people {
            Some(earlier) => people.changed_since(earlier),
            None => state.user_ids_after(None).collect(),
        };
        for id in changed {
            if let Some(address) = self.by_user.remove(&id) {
                self.by_address.remove(&(address, id));
            }
            if let Some(user) = state.user(id).filter(|user| !user.profile.mail.is_empty()) {
                let address = Arc::<str>::from(fold(&user.profile.mail));
                self.by_user.insert(id, address.clone());
                self.by_address.insert((address, id));
            }
        }
        self.people = Some(people);
    }
}
