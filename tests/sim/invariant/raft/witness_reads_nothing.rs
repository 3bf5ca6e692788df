//! A witness holds nothing readable: no user's name is in its log, its snapshot or its state.

use std::collections::{BTreeMap, BTreeSet};

use crate::invariant::{Invariant, Moment};
use crate::observe::NodeObservation;

#[derive(Default)]
pub(crate) struct WitnessReadsNothing {
    /// The index up to which each witness had purged its log when its disk was last searched.
    searched: BTreeMap<usize, u64>,
}

impl Invariant for WitnessReadsNothing {
    fn name(&self) -> &'static str {
        "a witness holds nothing readable"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for seen in moment.witnesses {
            for entry in seen.changed.iter().flatten() {
                if let Some(name) = find_name(moment, &entry.content) {
                    return Err(format!("entry {} of node {} has {name}", entry.index, seen.node));
                }
            }
            // A purge follows each new snapshot.
            if self.searched.insert(seen.host, seen.bounds.0) != Some(seen.bounds.0) {
                search(moment, seen)?;
            }
        }
        Ok(())
    }

    fn finish(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        moment.witnesses.iter().try_for_each(|seen| search(moment, seen))?;
        match moment.nodes.first().filter(|_| !moment.witnesses.is_empty()) {
            Some(full) if find_name(moment, &full.disk.contents()).is_none() => {
                Err(format!("the search is blind: it finds no name at full node {}", full.node))
            }
            _ => Ok(()),
        }
    }
}

/// Searches the disk and the state of a witness.
fn search(moment: &Moment<'_>, seen: &NodeObservation) -> Result<(), String> {
    let state = seen.state.encode().map_err(|error| error.to_string())?;
    for (place, bytes) in [("disk", seen.disk.contents()), ("state", state)] {
        if let Some(name) = find_name(moment, &bytes) {
            return Err(format!("the {place} of node {} has {name}", seen.node));
        }
    }
    Ok(())
}

/// Returns the beginning of a user's name that is in `bytes`. The names of a class begin alike.
fn find_name(moment: &Moment<'_>, bytes: &[u8]) -> Option<String> {
    let names = moment.history.people.iter().map(|person| &person.name);
    let beginnings: BTreeSet<_> =
        names.map(|name| name.trim_end_matches(char::is_numeric)).collect();
    let is_there = |name: &&str| {
        let name = name.as_bytes();
        bytes.windows(name.len()).any(|part| part[0] == name[0] && part == name)
    };
    beginnings.into_iter().find(is_there).map(|name| format!("a name that begins with {name:?}"))
}
