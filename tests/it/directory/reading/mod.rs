//! What a read of a real directory yields, without a node: who is read, who is gone, and why.

mod active_directory;
mod groups;
mod nesting;
mod openldap;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;

use tempfile::TempDir;
use tokio::runtime::Runtime;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_core::directory::{
    Bind, Directory, DirectoryKind, Ldap, LdapServer, Search, Security, Trust,
};
use watchword_core::group::GroupOrigin;
use watchword_core::id::{DirectoryId, ObjectId};
use watchword_core::sync::{
    DirectoryPreset, DirectorySource, SourceKind, SourceObject, SyncRule, SyncSource,
};
use watchword_core::time::Timestamp;
use watchword_directory::{
    Directories, DirectoryPerson, LinkedEntry, Nesting, PickedGroups, ReadRequest, ReadStep,
    ReadSummary, ReportedMemberships,
};
use watchword_keys::config::KeySource;
use watchword_keys::{Keyring, Owner};

const ID: DirectoryId = DirectoryId([1; 16]);

/// Reads a directory again and again, and keeps the people who are enabled and match a rule.
struct Mirror {
    directories: Directories,
    directory: Directory,
    source: SyncSource,
    cursor: Option<Vec<u8>>,
    people: BTreeMap<ObjectId, DirectoryPerson>,
    /// The picked groups.
    groups: BTreeMap<ObjectId, GroupOrigin>,
    nesting: Nesting,
    /// Seconds by which the clock of the reads is ahead.
    ahead: u64,
    runtime: Runtime,
    _dir: TempDir,
}

/// What one read has done.
#[derive(Debug)]
struct MirrorRead {
    /// The user names of those who were read, in order.
    read: Vec<String>,
    /// The same for those who have left.
    left: Vec<String>,
    summary: ReadSummary,
}

impl Mirror {
    /// With a fingerprint, it connects by TLS.
    fn new(
        (preset, base): (DirectoryPreset, &str),
        (servers, fingerprint): (&[SocketAddr], Option<&str>),
        (account, password): (&str, &str),
    ) -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let keys = Keyring::create(dir.path(), &KeySource::File(dir.path().join("key")));
        let keys = keys.expect("keys");
        let password = keys.seal(Owner::DirectorySecret(ID), password.as_bytes()).expect("sealed");
        let security = if fingerprint.is_some() { Security::Tls } else { Security::None };
        let server = |at: &SocketAddr| LdapServer {
            host: at.ip().to_string().into(),
            port: at.port(),
            security,
        };
        let digest = |text: &str| -> [u8; 32] {
            let bytes = data_encoding::HEXLOWER_PERMISSIVE.decode(text.replace(':', "").as_bytes());
            bytes.expect("digits").try_into().expect("32 bytes")
        };
        let account = Some((account.into(), password));
        let ldap = Ldap {
            servers: servers.iter().map(server).collect(),
            trust: Trust::Fingerprints(fingerprint.map(digest).into_iter().collect()),
            bind: Bind::Search(Search { base: base.into(), filter: "(cn={user})".into(), account }),
            timeout_ms: 30_000,
            domain: Arc::default(),
            preset: Some(preset),
        };
        let kind = SourceKind::Directory(DirectorySource::new(ID, preset));
        Self {
            directories: Directories::new(Arc::new(keys), None),
            directory: Directory {
                name: "corp".into(),
                revision: 1,
                kind: DirectoryKind::Ldap(ldap),
            },
            source: SyncSource::new("corp".into(), kind),
            cursor: None,
            people: BTreeMap::new(),
            groups: BTreeMap::new(),
            nesting: Nesting::SecurityGroups,
            ahead: 0,
            runtime: Runtime::new().expect("a runtime"),
            _dir: dir,
        }
    }

    /// Replaces the rules, and reads everybody.
    fn set_rules(&mut self, rules: &[SyncRule]) -> MirrorRead {
        (self.source.rules, self.cursor) = (rules.into(), None);
        self.read()
    }

    fn read(&mut self) -> MirrorRead {
        self.try_read().expect("the read is complete")
    }

    fn try_read(&mut self) -> Result<MirrorRead, String> {
        let link = |person: &DirectoryPerson| LinkedEntry {
            id: person.id,
            rule: person.rule,
            is_leaver: false,
            dn: person.dn.as_str().into(),
        };
        let links: Vec<_> = self.people.values().map(link).collect();
        let (linked, cursor) = (|| links.clone(), self.cursor.clone());
        let (cursor, now) = (cursor.as_deref(), self.now());
        let groups = &self.picked_groups();
        let request = ReadRequest {
            cursor,
            again: Vec::new(),
            linked: &linked,
            groups,
            now,
            allows_syncrepl: true,
        };
        let reading = self.directories.read(ID, &self.directory, &self.source, request);
        let mut reading = self.runtime.block_on(reading).map_err(|error| chain(&error))?;
        let (mut read, mut left) = (Vec::new(), Vec::new());
        let summary = loop {
            match self.runtime.block_on(reading.next()).map_err(|error| chain(&error))? {
                ReadStep::Groups(groups) => {
                    self.groups.extend(groups.into_iter().map(|group| (group.object, group)));
                }
                ReadStep::People(people) => {
                    for person in people {
                        read.push(person.names[0].clone());
                        let is_included =
                            person.rule.is_some_and(|it| !self.source.rules[it].excludes);
                        if person.is_disabled || !is_included {
                            left.extend(self.people.remove(&person.id));
                        } else {
                            self.people.insert(person.id, person);
                        }
                    }
                }
                ReadStep::Gone(ids) | ReadStep::Vanished(ids) => {
                    left.extend(ids.iter().filter_map(|id| self.people.remove(id)))
                }
                ReadStep::End(summary) => break summary,
            }
        };
        self.cursor = Some(summary.cursor.clone());
        let mut left: Vec<_> = left.iter().map(|person| person.names[0].clone()).collect();
        read.sort();
        left.sort();
        Ok(MirrorRead { read, left, summary })
    }

    /// Finds a person as at a sign-in.
    fn find(&self, typed: &str) -> Option<DirectoryPerson> {
        let (directory, source) = (&self.directory, &self.source);
        let groups = self.picked_groups();
        let found = self.directories.find_person(ID, directory, source, &groups, typed, self.now());
        self.runtime.block_on(found).expect("the directory answers")
    }

    fn person(&self, name: &str) -> &DirectoryPerson {
        self.people.values().find(|person| person.names[0] == name).expect("has come")
    }

    fn picked_groups(&self) -> PickedGroups {
        let people = self.people.values();
        let all = people.map(|it| {
            let groups = it.member_of.iter().copied().collect();
            (it.id, ReportedPerson { dn: it.dn.as_str().into(), groups })
        });
        PickedGroups {
            origins: self.groups.clone(),
            reported: Box::new(Reported(all.collect())),
            nesting: self.nesting,
        }
    }

    fn now(&self) -> Timestamp {
        clock::now().plus_ms(1_000 * self.ahead)
    }
}

/// The people whom earlier reads have reported, by id.
struct Reported(BTreeMap<ObjectId, ReportedPerson>);

struct ReportedPerson {
    dn: Arc<str>,
    groups: BTreeSet<ObjectId>,
}

impl ReportedMemberships for Reported {
    fn groups_of(&self, person: ObjectId) -> BTreeSet<ObjectId> {
        self.0.get(&person).map(|it| it.groups.clone()).unwrap_or_default()
    }

    fn members_of(&self, groups: &BTreeSet<ObjectId>) -> BTreeSet<(ObjectId, ObjectId)> {
        let all = self.0.iter();
        all.flat_map(|(id, it)| it.groups.intersection(groups).map(|group| (*id, *group))).collect()
    }

    fn name_of(&self, person: ObjectId) -> Option<Arc<str>> {
        self.0.get(&person).map(|it| it.dn.clone())
    }
}

impl MirrorRead {
    /// Asserts that it was no full read, who was read, and who has left.
    #[track_caller]
    fn assert_changes(&self, read: &[&str], left: &[&str]) {
        assert!(self.summary.full.is_none() && self.read == read && self.left == left, "{self:?}");
    }
}

/// A rule for the members of a group, at any depth.
fn group(dn: &str) -> SyncRule {
    let group = Some(SourceObject { id: None, name: dn.into() });
    SyncRule { group, is_nested: true, ..SyncRule::default() }
}

/// A rule for those whom a filter selects.
fn filter(filter: &str) -> SyncRule {
    SyncRule { filter: filter.into(), ..SyncRule::default() }
}
