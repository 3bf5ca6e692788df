//! A change that a node has acknowledged is not lost: every node that has applied it has it, and
//! every later read returns it.

use std::collections::{BTreeMap, BTreeSet};

use watchword_core::user::name::UserName;

use crate::history::{ChangeRequest, End, Event, Field};
use crate::invariant::{Invariant, Moment};
use crate::observe::NodeObservation;

#[derive(Default)]
pub(crate) struct Acknowledged {
    /// Users whose addition a node has acknowledged, and the last index that any node had applied
    /// by then.
    added: Vec<(UserName, u64)>,
    /// Users whose addition a node has refused.
    refused: Vec<UserName>,
    checked: BTreeSet<(usize, u64, u64)>,
    /// The latest version of each text that a node has acknowledged or returned. One administrator
    /// alone reads and writes a text, one request at a time.
    texts: BTreeMap<Field, u64>,
    /// Versions of texts of which nobody knows whether they were written, or will be.
    possible: BTreeSet<(Field, u64)>,
    /// The last index that any node has applied so far.
    furthest: u64,
}

impl Acknowledged {
    fn note(&mut self, moment: &Moment<'_>, event: Event) -> Result<(), String> {
        let (Event::Invoked(number) | Event::Ended(number)) = event else { return Ok(()) };
        let change = &moment.history.changes[number];
        match (&change.wish, event, change.ended) {
            (ChangeRequest::Write(one, version), Event::Invoked(_), _) => {
                self.possible.insert((*one, *version));
            }
            (ChangeRequest::Write(one, version), Event::Ended(_), Some(End::Done(_))) => {
                self.possible.remove(&(*one, *version));
                self.texts.insert(*one, *version);
            }
            (ChangeRequest::Write(one, version), Event::Ended(_), Some(End::Refused)) => {
                self.possible.remove(&(*one, *version));
            }
            (ChangeRequest::Read(one), Event::Ended(_), Some(End::Done(Some(version)))) => {
                let told = self.texts.insert(*one, version).unwrap_or(0);
                if version != told && !self.possible.remove(&(*one, version)) {
                    return Err(format!(
                        "a reading of {one:?} gave version {version} after {told} was told"
                    ));
                }
            }
            (
                ChangeRequest::Add(name),
                Event::Ended(_),
                Some(end @ (End::Done(_) | End::Refused)),
            ) => {
                let name = UserName::canonical(name).map_err(|error| error.to_string())?;
                match end {
                    End::Refused => self.refused.push(name),
                    _ => self.added.push((name, self.furthest)),
                }
            }
            _ => {}
        }
        Ok(())
    }
}

impl Invariant for Acknowledged {
    fn name(&self) -> &'static str {
        "what was acknowledged is not lost"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        let applied = moment.furthest().map_or(0, |seen| seen.applied);
        // The node that has acknowledged a change may be down by now.
        self.furthest = self.furthest.max(applied);
        for (_, event) in moment.events() {
            self.note(moment, event)?;
        }
        // Only every 16 entries of a node: the check takes long.
        let checked = &mut self.checked;
        let due = moment.nodes.iter().filter(|seen| {
            seen.has_applied && checked.insert((seen.host, seen.start, seen.applied / 16))
        });
        due.into_iter().try_for_each(|seen| knows(&self.added, &self.refused, seen))
    }

    fn finish(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        self.check(moment)?;
        moment.nodes.iter().try_for_each(|seen| knows(&self.added, &self.refused, seen))
    }
}

/// Checks that a node knows every user whose addition it has applied, and no user whose addition
/// was refused.
fn knows(
    added: &[(UserName, u64)],
    refused: &[UserName],
    seen: &NodeObservation,
) -> Result<(), String> {
    if let Some(name) = refused.iter().find(|name| seen.state.user_by_name(name).is_some()) {
        return Err(format!(
            "node {} knows {}, whose addition was refused",
            seen.node,
            name.text()
        ));
    }
    let due = added.iter().filter(|(_, by)| seen.applied >= *by);
    for (name, _) in due {
        if seen.state.user_by_name(name).is_none() {
            return Err(format!(
                "node {} at index {} does not know {}, whose addition was acknowledged",
                seen.node,
                seen.applied,
                name.text()
            ));
        }
    }
    Ok(())
}
