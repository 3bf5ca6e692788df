//! All copies of a request get the same verdict.
//!
//! A challenge is no verdict: no log has it. So, if an administrator has changed something
//! meanwhile, another node may decide a later copy.

use std::collections::BTreeMap;

use watchword_radius::packet::Code;

use crate::history::Event;
use crate::invariant::{Invariant, Moment};

#[derive(Default)]
pub(crate) struct OneVerdict {
    verdicts: BTreeMap<usize, Code>,
}

impl Invariant for OneVerdict {
    fn name(&self) -> &'static str {
        "one verdict per request"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for (_, event) in moment.events() {
            let Event::Replied(login, code) = event else { continue };
            if code == Code::AccessChallenge {
                continue;
            }
            let first = *self.verdicts.entry(login).or_insert(code);
            if first != code {
                return Err(format!("login {login} was answered {first:?} and {code:?}"));
            }
        }
        Ok(())
    }
}
