//! A client that has not heard that somebody was let in asks by a new request, and hears it then.

use std::collections::BTreeSet;

use watchword_radius::packet::Code;

use crate::history::{Class, Event};
use crate::invariant::{Invariant, Moment};

#[derive(Default)]
pub(crate) struct SameLogin {
    accepted: BTreeSet<usize>,
}

impl Invariant for SameLogin {
    fn name(&self) -> &'static str {
        "one answer for one login"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for (_, event) in moment.events() {
            let Event::Replied(number, code) = event else { continue };
            let login = &moment.history.logins[number];
            // The others may have been locked or shut out meanwhile.
            let class = moment.history.people[login.person].class;
            let may_log_in = matches!(class, Class::Plain | Class::Raced | Class::Clocked);
            let before = login.repeats.filter(|before| self.accepted.contains(before));
            let before = before.filter(|_| !moment.repeats_across_rekey(login));
            if code == Code::AccessAccept {
                self.accepted.insert(number);
            } else if let Some(before) = before.filter(|_| may_log_in) {
                let name = moment.history.name(login);
                return Err(format!("{name} was let in by login {before}, and not by {number}"));
            }
        }
        Ok(())
    }
}
