//! A user gets one text, call or push for each login, even if copies of the request reach many
//! nodes, and nodes crash.

use std::collections::{BTreeMap, BTreeSet};

use watchword_core::id::ChallengeId;

use crate::history::{Event, PasscodeEntry};
use crate::invariant::{Invariant, Moment};

#[derive(Default)]
pub(crate) struct ReachedOnce {
    /// By user: the logins that lead to a text, a call or a push, and how many of these the user
    /// has got.
    counts: BTreeMap<usize, [usize; 2]>,
    /// Logins that a user was called about.
    called: BTreeSet<ChallengeId>,
}

impl Invariant for ReachedOnce {
    fn name(&self) -> &'static str {
        "a login texts, calls or wakes an app once"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for (_, event) in moment.events() {
            match event {
                Event::Sent(number) => {
                    let login = &moment.history.logins[number];
                    let asks = login.typed == PasscodeEntry::Nothing;
                    self.counts.entry(login.person).or_default()[0] += usize::from(asks);
                }
                Event::Reached(person, called_for) => {
                    if let Some(login) = called_for.filter(|login| !self.called.insert(*login)) {
                        return Err(format!("there were two calls about login {login}"));
                    }
                    let [logins, came] = self.counts.entry(person).or_default();
                    *came += 1;
                    if came > logins {
                        let name = &moment.history.people[person].name;
                        return Err(format!(
                            "{name} got {came} texts, calls or pushes for {logins} logins"
                        ));
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }
}
