//! What the names in a configuration stood for when it was last applied.
//!
//! A binding belongs to the record that has the name, such as one application. So one file never changes what
//! another means, and a name is free again once its record has been applied without it.

use std::collections::{BTreeMap, BTreeSet};

use watchword_api::ConfigurationSpec;
use watchword_core::command::Binding;
use watchword_core::id::SourceId;
use watchword_core::sha256::sha256_of;
use watchword_core::state::State;

use super::section::Section;

/// The id of a user, a group, or an entry of a source.
pub(super) type Id = [u8; 16];

/// A name as a file has it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Name {
    Group(String),
    User(String),
    /// A group or an OU of a source.
    Entry {
        source: String,
        text: String,
    },
}

/// A record of a file, as the first half of its bindings' keys: two bytes for its section, six for its name.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Owner([u8; 8]);

/// The stored bindings that concern one file.
pub(super) struct Bindings {
    /// Those of its records.
    listed: BTreeMap<[u8; 16], Id>,
    /// The same by name alone, for a record that is new in the file.
    by_name: BTreeMap<[u8; 8], Id>,
    /// The keys of those whose records it deletes.
    deleted: Vec<[u8; 16]>,
}

impl Bindings {
    pub(super) fn of(state: &State, wanted: &ConfigurationSpec) -> Self {
        let mut bindings =
            Self { listed: BTreeMap::new(), by_name: BTreeMap::new(), deleted: Vec::new() };
        for section in Section::ALL {
            let Some(records) = wanted.configuration.get(section.name()) else { continue };
            let owners: BTreeSet<Owner> =
                records.keys().map(|name| Owner::of(section, name)).collect();
            for (key, id) in state.bindings(&digest::<2>(&[section.name().as_bytes()])) {
                let (owner, name) = split(key);
                if owners.contains(&owner) {
                    bindings.listed.insert(key, id);
                    bindings.by_name.entry(name).or_insert(id);
                } else if wanted.delete {
                    bindings.deleted.push(key);
                }
            }
        }
        bindings
    }

    /// What `name` stood for in the record `owner`, or else elsewhere in the file.
    pub(super) fn get(&self, state: &State, owner: Owner, name: &Name) -> Option<Id> {
        let name = name.digest(state)?;
        self.listed.get(&join(owner, name)).or_else(|| self.by_name.get(&name)).copied()
    }

    /// What makes the state have the bindings `current`. The `complete` records have no others any more.
    pub(super) fn changes<'a>(
        &self,
        after: &State,
        current: impl Iterator<Item = (Owner, &'a Name, Id)>,
        complete: &BTreeSet<Owner>,
    ) -> Vec<Binding> {
        let current: BTreeMap<[u8; 16], Id> = current
            .filter_map(|(owner, name, id)| Some((join(owner, name.digest(after)?), id)))
            .collect();
        let unused = self
            .listed
            .keys()
            .filter(|key| complete.contains(&split(**key).0) && !current.contains_key(*key));
        let removed = unused.chain(&self.deleted).map(|key| (*key, None));
        let changed = current.iter().filter(|(key, id)| self.listed.get(*key) != Some(id));
        removed.chain(changed.map(|(key, id)| (*key, Some(*id)))).collect()
    }
}

impl Owner {
    pub(super) fn of(section: Section, record: &str) -> Self {
        let [a, b] = digest(&[section.name().as_bytes()]);
        let [c, d, e, f, g, h] = digest(&[record.as_bytes()]);
        Self([a, b, c, d, e, f, g, h])
    }
}

impl Name {
    pub(super) fn source(&self, state: &State) -> Option<SourceId> {
        let Self::Entry { source, .. } = self else { return None };
        state.source_by_name(source).map(|(id, _)| id)
    }

    /// `None`: its source does not exist.
    fn digest(&self, state: &State) -> Option<[u8; 8]> {
        Some(match self {
            Self::Group(name) => digest(&[b"group ", name.as_bytes()]),
            Self::User(name) => digest(&[b"user ", name.as_bytes()]),
            Self::Entry { text, .. } => {
                digest(&[b"entry ", &self.source(state)?.0, text.as_bytes()])
            }
        })
    }
}

/// The first `N` bytes of the SHA-256 of `parts`.
pub(super) fn digest<const N: usize>(parts: &[&[u8]]) -> [u8; N] {
    let mut start = [0; N];
    start.iter_mut().zip(sha256_of(parts)).for_each(|(byte, hashed)| *byte = hashed);
    start
}

fn join(Owner(owner): Owner, name: [u8; 8]) -> [u8; 16] {
    ((u128::from(u64::from_be_bytes(owner)) << 64) | u128::from(u64::from_be_bytes(name)))
        .to_be_bytes()
}

fn split(key: [u8; 16]) -> (Owner, [u8; 8]) {
    let [a, b, c, d, e, f, g, h, name @ ..] = key;
    (Owner([a, b, c, d, e, f, g, h]), name)
}
