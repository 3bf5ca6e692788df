//! What has lately kept logins from being decided at this node.
//!
//! Such logins leave no record: the client gets no answer, so that it asks another node. But somebody
//! has to find out why a user is not let in. So the node remembers each kind for some minutes.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use watchword_base::clock;

/// How long a trouble is remembered after it was last seen.
const LASTS: Duration = Duration::from_secs(10 * 60);
/// Strangers can send from any address, so only so many senders are remembered.
const SENDERS_MAX: usize = 16;

/// Something that keeps logins from being decided.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trouble {
    /// None of the servers of this directory answers.
    Directory(Arc<str>),
    /// A gateway at this address uses another secret than its client has.
    WrongSecret(IpAddr),
    /// A gateway at this address does not sign its requests, but must.
    Unsigned(IpAddr),
    /// A gateway at this address is no client.
    Stranger(IpAddr),
}

/// The troubles of one node, each with the time at which it was last seen.
#[derive(Default)]
pub struct Troubles(Mutex<BTreeMap<Trouble, Duration>>);

impl Troubles {
    /// It has just happened.
    pub fn note(&self, trouble: Trouble) {
        let mut seen = self.seen();
        let is_alike =
            |one: &&Trouble| std::mem::discriminant(*one) == std::mem::discriminant(&trouble);
        if seen.contains_key(&trouble) || seen.keys().filter(is_alike).count() < SENDERS_MAX {
            seen.insert(trouble, clock::monotonic());
        }
    }

    /// Those of the last minutes.
    pub fn lately(&self) -> Vec<Trouble> {
        self.seen().keys().cloned().collect()
    }

    fn seen(&self) -> MutexGuard<'_, BTreeMap<Trouble, Duration>> {
        let mut seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let now = clock::monotonic();
        seen.retain(|_, at| now.saturating_sub(*at) < LASTS);
        seen
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strangers_cannot_crowd_out_what_else_goes_wrong() {
        let troubles = Troubles::default();
        (0..=255).for_each(|last| troubles.note(Trouble::Stranger([192, 0, 2, last].into())));
        troubles.note(Trouble::Directory("corp".into()));
        assert_eq!(troubles.lately().len(), SENDERS_MAX + 1);
        assert_eq!(troubles.lately()[0], Trouble::Directory("corp".into()));
    }
}
