//! People who come from a source. This file has the builders that the tests share.

mod gap;
mod groups;
mod identity;
mod invitations;
mod leavers;
mod mfa_notice;
mod names;
mod naming;
mod outage;
mod owners;
mod passwords;
mod people;
mod phones;
mod reminders;
mod replication;
mod rewind;
mod runs;
mod scim;

use std::sync::Arc;

use watchword_core::access::actor::Actor;
use watchword_core::client::FirstFactor;
use watchword_core::command::{
    AddClient, AddDirectory, AddSource, ApproveLeavers, BatchFence, DecideLinks, EditSource,
    EndRun, PutSource, SweepLeavers, SyncPeople,
};
use watchword_core::history::record::{Event, Record};
use watchword_core::id::{ObjectId, SourceId, UserId};
use watchword_core::sync::{
    DirectoryPreset, DirectorySource, LinkDecision, Linking, PersonOutcome, PersonProblem,
    Presence, RunReport, RunTicket, SourceKind, SourcePerson, SyncEffect, SyncRule, SyncSource,
};
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::device::{Contact, Phone};
use watchword_core::user::name_index::FullName;
use watchword_core::user::{Profile, User};
use watchword_core::{Applied, Command};

use crate::access::revocation::root;
use crate::common::*;

const CORP: SourceId = SourceId([1; 16]);
const LAB: SourceId = SourceId([2; 16]);

fn object(n: u16) -> ObjectId {
    ObjectId(u128::from(n).to_be_bytes())
}

/// Person `n` of a domain, with the names that Active Directory gives.
fn person_of(domain: &str, n: u16, name: &str) -> SourcePerson {
    let principal = format!("{name}@{domain}.example");
    let names = [name, &format!("{domain}\\{name}"), &principal]
        .map(|name| FullName::canonical(name).expect("a name"));
    SourcePerson {
        dn: format!("cn={n},dc={domain}").into(),
        rule: Some(0),
        names: names.into(),
        profile: Profile { mail: principal.into(), ..Profile::default() },
        phones: Some(Vec::new()),
        ..SourcePerson::new(object(n), Presence::Active)
    }
}

fn person(n: u16, name: &str) -> SourcePerson {
    person_of("corp", n, name)
}

/// The people with these numbers, called `p1` and so on.
fn crowd(numbers: impl IntoIterator<Item = u16>) -> Vec<SourcePerson> {
    numbers.into_iter().map(|n| person(n, &format!("p{n}"))).collect()
}

fn gone(numbers: impl IntoIterator<Item = u16>) -> Vec<SourcePerson> {
    numbers.into_iter().map(|n| SourcePerson::new(object(n), Presence::Gone)).collect()
}

fn vanished(numbers: impl IntoIterator<Item = u16>) -> Vec<SourcePerson> {
    numbers.into_iter().map(|n| SourcePerson::new(object(n), Presence::Vanished)).collect()
}

fn with_mail(mut person: SourcePerson, mail: &str) -> SourcePerson {
    person.profile.mail = mail.into();
    person
}

fn with_phones(person: SourcePerson, numbers: &[&str]) -> SourcePerson {
    let phone = |number: &&str| Phone {
        number: (*number).into(),
        extension: "".into(),
        contact: Contact::Text,
    };
    SourcePerson { phones: Some(numbers.iter().map(phone).collect()), ..person }
}

fn directory_source(n: u8, name: &str) -> SyncSource {
    let directory = DirectorySource::new(directory_id(n), DirectoryPreset::ActiveDirectory);
    let source = SyncSource::new(name.into(), SourceKind::Directory(directory));
    SyncSource { rules: [SyncRule::default()].into(), ..source }
}

fn end_run(source: SourceId, run: RunTicket, failure: Option<&str>) -> Command {
    let report = RunReport { failure: failure.map(Into::into), ..RunReport::default() };
    EndRun { source, run, node: 1, report, cursor: Some(run_cursor()) }.into()
}

fn run_cursor() -> Arc<[u8]> {
    [7].into()
}

/// A replica with the directory sources `corp` and `lab`, which have not run yet.
fn with_sources() -> Replica {
    add_sources(Replica::default())
}

fn add_sources(mut replica: Replica) -> Replica {
    for (id, n, name) in [(CORP, 1, "corp"), (LAB, 2, "lab")] {
        replica.change(&root(), AddDirectory(put_directory(n, name)));
        replica.change(&root(), AddSource(PutSource { id, source: directory_source(n, name) }));
    }
    replica
}

/// The same after a first run of `corp` has found these people.
fn with_people(people: Vec<SourcePerson>) -> Replica {
    let mut replica = with_sources();
    replica.run(people);
    replica
}

impl Replica {
    fn ticket(&self, source: SourceId) -> RunTicket {
        self.state.source_status(source).expect("a source").ticket(self.index())
    }

    fn batch(&self, source: SourceId, run: RunTicket, people: Vec<SourcePerson>) -> SyncPeople {
        let (fence, seed) = (BatchFence::Run(run), request_id(self.index()).0);
        SyncPeople {
            source,
            fence,
            actor: Actor::Node(1),
            seed,
            people,
            leavers_to_come: 0,
            turnover_to_come: Vec::new(),
        }
    }

    #[track_caller]
    fn outcomes(&mut self, batch: SyncPeople) -> Vec<PersonOutcome> {
        match self.apply(batch.into()) {
            Applied::Synchronised(outcomes) => outcomes,
            other => panic!("no outcomes but {other:?}"),
        }
    }

    /// A whole run of one batch.
    #[track_caller]
    fn run_source(&mut self, source: SourceId, people: Vec<SourcePerson>) -> Vec<SyncEffect> {
        let run = self.ticket(source);
        let outcomes = self.outcomes(self.batch(source, run, people));
        assert_eq!(self.apply(end_run(source, run, None)), Applied::Done);
        outcomes.into_iter().map(|outcome| outcome.effect).collect()
    }

    #[track_caller]
    fn run(&mut self, people: Vec<SourcePerson>) -> Vec<SyncEffect> {
        self.run_source(CORP, people)
    }

    fn edited(&self, id: SourceId, change: impl FnOnce(&mut SyncSource)) -> Command {
        let mut source = SyncSource::clone(self.state.source(id).expect("a source"));
        change(&mut source);
        EditSource(PutSource { id, source }).into()
    }

    #[track_caller]
    fn edit_source(&mut self, change: impl FnOnce(&mut SyncSource)) {
        self.change(&root(), self.edited(CORP, change));
    }

    /// Adds client 7, which lets unknown users pass.
    fn begin_roll_out(&mut self) {
        let put = put_client(7, "vpn", "10.0.0.0/8", policy(FirstFactor::None, false));
        self.change(&root(), AddClient(put));
    }

    /// Does what the leader does between runs.
    fn sweep(&mut self, source: SourceId) {
        for _ in 0..10 {
            if !self.state.needs_sweep(source, Timestamp(self.now)) {
                return;
            }
            assert_eq!(self.apply(SweepLeavers { source, node: 1 }.into()), Applied::Done);
        }
        panic!("the sweep does not end");
    }

    fn approve(&mut self, source: SourceId, version: u64) {
        self.change(&root(), ApproveLeavers { source, version });
        self.sweep(source);
    }

    /// The decision about all pairs that wait for one.
    fn decision(&self, source: SourceId, decision: LinkDecision) -> DecideLinks {
        let pairs = self.state.link_candidates(source).map(|(user, it)| (user, it.key)).collect();
        DecideLinks { source, pairs, decision }
    }

    fn confirm_links(&mut self, source: SourceId) {
        self.change(&root(), self.decision(source, LinkDecision::Link(Linking::Everybody)));
    }

    /// The user of person `n`, in any source.
    #[track_caller]
    fn linked(&self, n: u16) -> (UserId, User) {
        let mut sources = self.state.sources();
        let found = sources.find_map(|(source, _)| self.state.linked_user(source, object(n)));
        found.map(|(id, user)| (id, User::clone(user))).expect("a linked user")
    }

    /// Who signs in with this name.
    fn holder(&self, name: &str) -> Option<UserId> {
        self.state.named(name).map(|(id, _)| id)
    }

    fn enabled_count(&self) -> usize {
        self.state.users_after(None).filter(|(_, user)| user.enabled).count()
    }

    fn problems(&self, source: SourceId) -> Vec<(ObjectId, PersonProblem)> {
        self.state.source_problems(source).map(|(id, it)| (id, it.problem.clone())).collect()
    }

    /// The changes that were recorded since the last call.
    fn take_events(&mut self) -> Vec<Event> {
        let records = self.state.take_records().into_iter();
        let events = records.filter_map(|record| match Record::decode(&record.bytes) {
            Ok(Record::Event(event)) => Some(*event),
            Ok(_) => None,
            Err(error) => panic!("{error}"),
        });
        events.collect()
    }
}
