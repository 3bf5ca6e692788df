//! A counter or time step is accepted for one login only, at whichever node.

use std::collections::BTreeMap;

use crate::history::PasscodeEntry;
use crate::invariant::{Invariant, Moment};

#[derive(Default)]
pub(crate) struct PasscodeOnce {
    /// The login that was accepted, by user and counter or step.
    accepted: BTreeMap<(usize, u64), usize>,
}

impl Invariant for PasscodeOnce {
    fn name(&self) -> &'static str {
        "a passcode is accepted once"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for number in moment.accepted() {
            let login = &moment.history.logins[number];
            let PasscodeEntry::Right(used) = login.typed else { continue };
            let first = *self.accepted.entry((login.person, used)).or_insert(number);
            let before = &moment.history.logins[first];
            let is_same = login.session.is_some()
                && (login.session, login.nas) == (before.session, before.nas);
            if first != number && !is_same {
                return Err(format!(
                    "logins {first} and {number} of {} were both accepted by passcode {used}",
                    moment.history.name(login)
                ));
            }
        }
        Ok(())
    }
}
