//! A bypass allows one login.

use std::collections::{BTreeMap, BTreeSet};

use crate::history::{ChangeRequest, Class, End};
use crate::invariant::{Invariant, Moment};

#[derive(Default)]
pub(crate) struct BypassOnce {
    used: BTreeMap<usize, BTreeSet<usize>>,
}

impl Invariant for BypassOnce {
    fn name(&self) -> &'static str {
        "a bypass is used once"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for number in moment.accepted() {
            let login = &moment.history.logins[number];
            if moment.history.people[login.person].class != Class::Bypassed {
                continue;
            }
            let used = self.used.entry(login.person).or_default();
            used.insert(number);
            let logins = &moment.history.logins;
            // A new bypass replaces one that was not used. So, from any moment on, the accepted
            // logins are at most the bypasses that may have been granted since, plus one from
            // before.
            let since = |at: usize| {
                let after = used.iter().filter(|number| logins[**number].sent >= at).count();
                let granted = moment.history.changes.iter();
                let granted = granted.filter(|change| {
                    let is_after = match change.ended {
                        Some(End::Refused) => false,
                        Some(End::Done(_)) => change.ended_at.is_some_and(|ended| ended >= at),
                        Some(End::Unknown) | None => true,
                    };
                    change.wish == ChangeRequest::Bypass(login.person) && is_after
                });
                (after, granted.count())
            };
            let begun = used.iter().map(|number| logins[*number].sent);
            let windows = begun.map(|at| (since(at), 1)).chain([(since(0), 0)]);
            for ((used, granted), before) in windows {
                if used > granted + before {
                    return Err(format!(
                        "{} was let in {used} times by {before} + {granted} bypasses",
                        moment.history.name(login)
                    ));
                }
            }
        }
        Ok(())
    }
}
