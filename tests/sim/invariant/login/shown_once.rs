//! If a login has gone on with a challenge, no node sends its password to the directory again,
//! whichever copy of the request the node gets.

use crate::history::Event;
use crate::invariant::{Invariant, Moment};

pub(crate) struct ShownOnce;

impl Invariant for ShownOnce {
    fn name(&self) -> &'static str {
        "a directory is asked once"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for (place, event) in moment.events() {
            let Event::Shown(person, number) = event else { continue };
            let one = &moment.history.people[person];
            if one.once[number].answered.is_some_and(|since| since < place) {
                let name = &one.name;
                return Err(format!("password {number} of {name} was shown again"));
            }
        }
        Ok(())
    }
}
