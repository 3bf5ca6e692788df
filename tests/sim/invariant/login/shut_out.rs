//! A node tells an administrator that a user is disabled, blocked or without device, or that a
//! client has a new secret. After that, no node accepts a later login of that user, or with the old
//! secret.

use std::collections::BTreeMap;

use crate::history::{ChangeRequest, End, Event};
use crate::invariant::{Invariant, Moment};

#[derive(Default)]
pub(crate) struct ShutOut {
    /// The event since which each user is certainly kept out.
    shut: BTreeMap<usize, usize>,
    /// The event since which each client's old secret is certainly invalid.
    rotated: BTreeMap<usize, usize>,
}

impl Invariant for ShutOut {
    fn name(&self) -> &'static str {
        "what was revoked is of no use"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for (place, event) in moment.events() {
            let (Event::Invoked(change) | Event::Ended(change)) = event else { continue };
            let change = &moment.history.changes[change];
            match (&change.wish, event, change.ended) {
                // From now on the user may log in again at any time.
                (ChangeRequest::Open(person), Event::Invoked(_), _) => {
                    self.shut.remove(person);
                }
                (ChangeRequest::Shut(person), Event::Ended(_), Some(End::Done(_))) => {
                    self.shut.insert(*person, place);
                }
                (ChangeRequest::Rotate(nas), Event::Ended(_), Some(End::Done(_))) => {
                    self.rotated.insert(*nas, place);
                }
                _ => {}
            }
        }
        for number in moment.accepted() {
            let login = &moment.history.logins[number];
            if self.shut.get(&login.person).is_some_and(|since| login.sent > *since) {
                let name = moment.history.name(login);
                return Err(format!("login {number} was accepted, though {name} was kept out"));
            }
            let since = self.rotated.get(&login.nas);
            if login.under_old_secret && since.is_some_and(|since| login.sent > *since) {
                return Err(format!("login {number} was accepted under a secret that is revoked"));
            }
        }
        Ok(())
    }
}
