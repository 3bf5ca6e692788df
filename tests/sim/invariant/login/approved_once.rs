//! One approval allows one login, unless a node has acknowledged that the user declines. A node may
//! acknowledge both: an approval for which no request waits is kept, and the user can take it back.
//! The binds of a burst share an approval, but need one.

use std::collections::{BTreeMap, BTreeSet};

use watchword_core::id::ChallengeId;

use crate::history::{ChangeRequest, Class, End};
use crate::invariant::{Invariant, Moment};

#[derive(Default)]
pub(crate) struct ApprovedOnce {
    /// Logins that were accepted, by their user.
    accepted: BTreeMap<usize, BTreeSet<usize>>,
}

/// The user's answers to one challenge.
#[derive(Default)]
struct ChallengeAnswers {
    /// Whether a node has acknowledged a refusal.
    is_declined: bool,
    /// Whether an approval may have counted.
    may_be_approved: bool,
}

impl Invariant for ApprovedOnce {
    fn name(&self) -> &'static str {
        "an approval lets in once"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        let asked = |login: &usize| {
            let person = moment.history.logins[*login].person;
            let class = moment.history.people[person].class;
            let is_asked = matches!(class, Class::Asked | Class::Bursting | Class::Called);
            is_asked.then_some(person)
        };
        let accepted: Vec<_> =
            moment.accepted().filter_map(|login| Some((asked(&login)?, login))).collect();
        for (person, login) in accepted {
            let logins = self.accepted.entry(person).or_default();
            logins.insert(login);
            let mut questions: BTreeMap<ChallengeId, ChallengeAnswers> = BTreeMap::new();
            for change in &moment.history.changes {
                let ChangeRequest::Answer { person: whose, challenge, approves } = change.wish
                else {
                    continue;
                };
                if whose == person {
                    let said = questions.entry(challenge).or_default();
                    let is_done = matches!(change.ended, Some(End::Done(_)));
                    said.is_declined |= is_done && !approves;
                    said.may_be_approved |= approves && change.ended != Some(End::Refused);
                }
            }
            let approved =
                questions.values().filter(|said| said.may_be_approved && !said.is_declined);
            let approved = approved.count();
            let needed = if moment.history.logins[login].is_bind { 1 } else { logins.len() };
            if needed > approved {
                let name = moment.history.name(&moment.history.logins[login]);
                return Err(format!(
                    "{name} was let in {} times by {approved} approvals",
                    logins.len()
                ));
            }
        }
        Ok(())
    }
}
