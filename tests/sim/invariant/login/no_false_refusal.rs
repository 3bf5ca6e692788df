//! No node refuses a user who does everything right. In the worst case no node answers.

use watchword_radius::packet::Code;

use crate::history::{Class, Event};
use crate::invariant::{Invariant, Moment};

pub(crate) struct NoFalseRefusal;

impl Invariant for NoFalseRefusal {
    fn name(&self) -> &'static str {
        "nobody is refused wrongly"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for (_, event) in moment.events() {
            let Event::Replied(number, Code::AccessReject) = event else { continue };
            let login = &moment.history.logins[number];
            // If a client has given up a request, a node may still decide it, even after the
            // user's next request.
            let latest = moment.history.logins.iter().rposition(|one| one.person == login.person);
            let is_plain = moment.history.people[login.person].class == Class::Plain;
            let is_excused = login.late_for.is_some() || moment.repeats_across_rekey(login);
            if is_plain && latest == Some(number) && !is_excused {
                let name = moment.history.name(login);
                let recorded = moment.furthest().into_iter().flat_map(|seen| {
                    seen.state.attempts().iter_from(0).filter(|(_, one)| one.username == name)
                });
                let recorded: Vec<_> = recorded
                    .map(|(at, one)| format!("{at} {:?} {:?}", one.time, one.verdict))
                    .collect();
                return Err(format!(
                    "login {number} of {name} at client {} was refused, passcode {:?}; recorded: {}",
                    login.nas,
                    login.typed,
                    recorded.join(", ")
                ));
            }
        }
        Ok(())
    }
}
