//! No node accepts an answer to an expired challenge.
//!
//! While more than one clock is wrong, the cluster itself may have the wrong time, so the invariant
//! does not check that time.

use crate::environment::entropy;
use crate::invariant::{Invariant, Moment};

#[derive(Default)]
pub(crate) struct ChallengeInTime {
    /// The number of events when more than one clock was last wrong.
    unsure: usize,
}

impl Invariant for ChallengeInTime {
    fn name(&self) -> &'static str {
        "a challenge is answered in time"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        if entropy::wrong_clocks() > 1 {
            self.unsure = moment.history.events.len();
        }
        let is_late = |number: &usize| {
            moment.history.logins[*number].late_for.is_some_and(|asked| asked >= self.unsure)
        };
        match moment.accepted().find(is_late) {
            Some(number) => Err(format!("login {number} was accepted long after it was asked for")),
            None => Ok(()),
        }
    }
}
