//! However many binds reach however many nodes, a user is asked again only when the question before
//! was answered or has expired.

use std::collections::{BTreeMap, BTreeSet};

use watchword_core::settings::Settings;

use crate::environment::entropy;
use crate::history::{ChangeRequest, Class, End, Event};
use crate::invariant::{Invariant, Moment};

#[derive(Default)]
pub(crate) struct BurstAsksOnce {
    /// By user: when the first bind was sent, and how many pushes have come.
    users: BTreeMap<usize, (u64, u64)>,
}

impl Invariant for BurstAsksOnce {
    fn name(&self) -> &'static str {
        "a burst of binds asks once"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        let (history, now_ms) = (moment.history, entropy::true_time_ms());
        for (_, event) in moment.events() {
            let person = match event {
                Event::Sent(login) => history.logins[login].person,
                Event::Reached(person, _) => person,
                _ => continue,
            };
            if history.people[person].class != Class::Bursting {
                continue;
            }
            let (since_ms, pushes) = self.users.entry(person).or_insert((now_ms, 0));
            *pushes += u64::from(matches!(event, Event::Reached(..)));
            let answered = history.changes.iter().filter_map(|change| match change.wish {
                ChangeRequest::Answer { person: whose, challenge, .. } if whose == person => {
                    (change.ended != Some(End::Refused)).then_some(challenge)
                }
                _ => None,
            });
            let answered = answered.collect::<BTreeSet<_>>().len() as u64;
            // Half of the lifetime, because the nodes' clocks may be some seconds wrong.
            let expired = (now_ms - *since_ms) / (Settings::default().app_seconds() * 1_000 / 2);
            if *pushes > 1 + answered + expired {
                let name = &history.people[person].name;
                return Err(format!(
                    "{name} was asked {pushes} times, and gave {answered} answers"
                ));
            }
        }
        Ok(())
    }
}
