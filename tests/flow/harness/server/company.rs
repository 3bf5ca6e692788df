//! The people that sources read. They stand in for an LDAP directory, which has its own tests with
//! real servers.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures::future::{self, BoxFuture};
use futures::{FutureExt, StreamExt, stream};
use watchword_admin::{PeopleReader, PeopleStream};
use watchword_core::directory::Directory;
use watchword_core::id::{DirectoryId, ObjectId};
use watchword_core::sync::{SyncRule, SyncSource};
use watchword_core::time::Timestamp;
use watchword_directory::{
    DirectoryPerson, FullRead, PickedGroups, ReadError, ReadMethod, ReadRequest, ReadStep,
    ReadSummary,
};

use crate::harness::scene::Scene;

/// People in one step of a read. They are few, so that a small company takes several steps.
const PAGE: usize = 4;

/// The directories of a company. An entry belongs to the directory after the `@` in its name.
#[derive(Clone, Default)]
pub(crate) struct Company(Arc<Mutex<Entries>>);

#[derive(Default)]
struct Entries {
    /// Each entry with the number of its last change. `None`: it was deleted.
    by_id: BTreeMap<ObjectId, (u64, Option<DirectoryPerson>)>,
    /// Those whom the service account cannot see.
    hidden: Vec<ObjectId>,
    changes: u64,
    page: Option<usize>,
    /// By the name of the directory.
    faults: BTreeMap<String, ReadFault>,
}

/// How reads go wrong.
#[derive(Clone, Copy)]
pub(crate) enum ReadFault {
    /// They fail after so many steps.
    FailAfter(usize),
    /// They hang after so many steps.
    HangAfter(usize),
}

impl Scene {
    /// The people that sources read. A rule matches everybody, or one name with `(uid=NAME)`.
    pub(crate) fn company(&self) -> Company {
        self.world.company.clone()
    }
}

impl Company {
    /// Adds or replaces entry `number`, which is read after those with lower numbers. `name` is a
    /// user name, `@`, and the name of a directory.
    pub(crate) fn put(&self, number: u16, name: &str) {
        let person = DirectoryPerson {
            id: id(number),
            dn: format!("uid={name}"),
            names: vec![
                name.split('@').next().unwrap_or(name).to_owned(),
                format!("{name}.example"),
            ],
            full_name: String::new(),
            mail: format!("{name}.example"),
            language: String::new(),
            attributes: Vec::new(),
            remarks: Vec::new(),
            phones: Vec::new(),
            is_disabled: false,
            valid_until: None,
            password_changed: Timestamp(0),
            rule: None,
            member_of: Vec::new(),
        };
        self.entries().store(number, Some(person));
    }

    /// Changes an entry.
    pub(crate) fn change(&self, number: u16, change: impl FnOnce(&mut DirectoryPerson)) {
        let mut entries = self.entries();
        let mut person = entries.by_id[&id(number)].1.clone().expect("the entry exists");
        change(&mut person);
        entries.store(number, Some(person));
    }

    /// The same, but no read of differences finds it: only another controller has it.
    pub(crate) fn change_unnoticed(&self, number: u16, change: impl FnOnce(&mut DirectoryPerson)) {
        let mut entries = self.entries();
        let entry = entries.by_id.get_mut(&id(number)).and_then(|(_, person)| person.as_mut());
        change(entry.expect("the entry exists"));
    }

    /// Deletes an entry.
    pub(crate) fn delete(&self, number: u16) {
        self.entries().store(number, None);
    }

    /// Hides an entry from the service account, or shows it again.
    pub(crate) fn set_hidden(&self, number: u16, is_hidden: bool) {
        self.change(number, |_| {});
        let mut entries = self.entries();
        entries.hidden.retain(|other| *other != id(number));
        entries.hidden.extend(is_hidden.then_some(id(number)));
    }

    /// Has reads bring so many people in one step.
    pub(crate) fn set_page(&self, people: usize) {
        self.entries().page = Some(people);
    }

    /// Has the reads of `directory` that start from now on go wrong, or no longer.
    pub(crate) fn set_fault(&self, directory: &str, fault: Option<ReadFault>) {
        let mut entries = self.entries();
        entries.faults.remove(directory);
        entries.faults.extend(fault.map(|fault| (directory.to_owned(), fault)));
    }

    fn entries(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Entries {
    fn store(&mut self, number: u16, person: Option<DirectoryPerson>) {
        self.changes += 1;
        self.by_id.insert(id(number), (self.changes, person));
    }
}

impl PeopleReader for Company {
    fn people<'a>(
        &'a self,
        (_, directory): (DirectoryId, &'a Directory),
        source: &'a SyncSource,
        request: ReadRequest<'a>,
    ) -> PeopleStream<'a> {
        let entries = self.entries();
        let since = request.cursor.map(|it| u64::from_be_bytes(it.try_into().expect("a cursor")));
        let (mut people, mut gone) = (Vec::new(), Vec::new());
        for (id, (change, person)) in &entries.by_id {
            let is_read = Some(*change) > since || request.again.contains(id);
            if is_read && !entries.hidden.contains(id) {
                match person.as_ref().and_then(|person| as_read(person, directory, source)) {
                    Some(person) => people.push(person),
                    None => gone.push(*id),
                }
            }
        }
        let summary = ReadSummary {
            cursor: entries.changes.to_be_bytes().into(),
            server: directory.name.to_string(),
            method: ReadMethod::Syncrepl,
            full: since.is_none().then_some(FullRead::NoCursor),
            entries: people.len() as u64,
            notes: Vec::new(),
        };
        let pages =
            people.chunks(entries.page.unwrap_or(PAGE)).map(|page| ReadStep::People(page.to_vec()));
        let vanished = ReadStep::Vanished(entries.hidden.clone());
        let last = [ReadStep::Gone(gone), vanished, ReadStep::End(summary)];
        let steps: Vec<_> = pages.chain(last).collect();
        let steps = stream::iter(steps).map(Ok);
        match entries.faults.get(&*directory.name) {
            None => steps.boxed(),
            Some(&ReadFault::HangAfter(count)) => {
                steps.take(count).chain(stream::pending()).boxed()
            }
            Some(&ReadFault::FailAfter(count)) => {
                let (server, what) = (directory.name.to_string(), "people".to_owned());
                let failure = stream::iter([Err(ReadError::Incomplete { server, what })]);
                steps.take(count).chain(failure).boxed()
            }
        }
    }

    fn person<'a>(
        &'a self,
        (_, directory): (DirectoryId, &'a Directory),
        source: &'a SyncSource,
        _: &'a PickedGroups,
        typed: &'a str,
        _: Timestamp,
    ) -> BoxFuture<'a, Result<Option<DirectoryPerson>, ReadError>> {
        let entries = self.entries();
        let all = entries.by_id.values().filter_map(|(_, person)| person.as_ref());
        let mut named = all.filter(|person| user_name(person) == typed);
        future::ready(Ok(named.find_map(|person| as_read(person, directory, source)))).boxed()
    }
}

/// The person with the rule that matches. `None`: the entry is in another directory.
fn as_read(
    person: &DirectoryPerson,
    directory: &Directory,
    source: &SyncSource,
) -> Option<DirectoryPerson> {
    let own = format!("(uid={})", user_name(person));
    let matches = |rule: &SyncRule| rule.filter.is_empty() || *rule.filter == *own;
    let is_here = person.dn.ends_with(&format!("@{}", directory.name));
    is_here
        .then(|| DirectoryPerson { rule: source.rules.iter().position(matches), ..person.clone() })
}

fn user_name(person: &DirectoryPerson) -> &str {
    person.names.first().and_then(|name| name.split('@').next()).unwrap_or_default()
}

fn id(number: u16) -> ObjectId {
    ObjectId(u128::from(number).to_be_bytes())
}
