//! A random intruder works among honest administrators, and is then reverted.
//!
//! The oracle is a twin of the cluster that has seen only the honest changes.

mod action;
mod facts;
mod rewind;

use std::cell::Cell;
use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use watchword_core::Applied;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::client::{CONSOLE, ClientPolicy, FirstFactor};
use watchword_core::command::{
    AddClient, AddDevice, AddGroup, Finding, FirstProof, LoginClaim, OpenSession, Proof,
};
use watchword_core::id::GroupId;
use watchword_core::login::attempt::Asker;
use watchword_core::revert::NextStep;

use self::action::{Action, CLIENTS, GROUPS, PROGRAM, STAFF, password};
use self::facts::{Fact, facts};
use super::administrator;
use crate::access::revocation::{edit, grant, root};
use crate::common::*;

const MALLORY: u8 = 10;
const HONEST: u8 = 11;
/// An owner whose account the intruder may take over.
const VICTIM: u8 = 12;

/// Who acts. The last three are the intruder in disguise.
#[derive(Clone, Copy, Debug)]
enum Who {
    Honest,
    Mallory,
    NewKey,
    NewOwner,
    HijackedSession,
}

struct World {
    real: Replica,
    twin: Replica,
    /// The id of the next record.
    next_id: u8,
    planted_users: Vec<u8>,
    /// What the honest administrator has issued. In the twin, it may have ended as a side effect.
    issued: BTreeSet<Fact>,
}

#[test]
fn revert_removes_the_intruder_and_keeps_honest_changes() {
    let config = Config { failure_persistence: None, ..Config::default() };
    let cases = config.cases;
    let random = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let who = prop_oneof![
        5 => Just(Who::Honest),
        4 => Just(Who::Mallory),
        1 => Just(Who::NewKey),
        1 => Just(Who::NewOwner),
        1 => Just(Who::HijackedSession),
    ];
    let steps = prop::collection::vec((who, action::any()), 1..40);
    let reviewed = Cell::new(0);
    let result = TestRunner::new_with_rng(config, random).run(&steps, |steps| {
        let mut world = World::new();
        steps.into_iter().for_each(|(who, action)| world.act(who, action));
        reviewed.set(reviewed.get() + world.revert_and_compare());
        Ok(())
    });
    result.expect("no counterexample");
    println!("intruder: {cases} runs passed, {} changes reviewed", reviewed.get());
}

impl World {
    fn new() -> Self {
        let mut replica = Replica::default();
        for (n, name) in (1..).zip(GROUPS) {
            let group = AddGroup { id: GroupId([n; 16]), name: name.into(), origin: None };
            replica.change(&root(), group);
        }
        for n in STAFF {
            replica.change(&root(), new_user(n, &format!("user{n}"), vec![hotp_device(n)]));
            replica.change(&root(), edit(n, |it| it.groups = Some([GROUPS[0].into()].into())));
        }
        for (n, name) in [(MALLORY, "mallory"), (HONEST, "honest"), (VICTIM, "victim")] {
            replica.change(&root(), new_user(n, name, vec![hotp_device(n)]));
            replica.change(&root(), grant(n, "owner", &[]));
        }
        for n in CLIENTS {
            let allowed_groups = [GROUPS[0].into()].into();
            let policy = ClientPolicy { allowed_groups, ..policy(FirstFactor::local(), true) };
            let put = put_client(n, &format!("vpn{n}"), &format!("10.0.0.{n}/32"), policy);
            replica.change(&root(), AddClient(put));
        }
        replica.change(&root(), AddClient(put_program(PROGRAM)));
        Self {
            real: replica.clone(),
            twin: replica,
            next_id: 50,
            planted_users: Vec::new(),
            issued: BTreeSet::new(),
        }
    }

    fn new_id(&mut self) -> u8 {
        self.next_id += 1;
        self.next_id
    }

    fn act(&mut self, who: Who, action: Action) {
        let id = self.new_id();
        if !matches!(who, Who::Honest) {
            let actor = self.disguise(who);
            action.perform(&mut self.real, &actor, id);
            return;
        }
        // An honest administrator who finds everything as he wants it changes nothing.
        let before = facts(&self.real.state);
        if action.is_honest() {
            action.perform(&mut self.real, &administrator(HONEST), id);
        }
        let after = facts(&self.real.state);
        if after != before || action.disables(&self.real.state) {
            action.perform(&mut self.twin, &administrator(HONEST), id);
        }
        let new = after.into_iter().filter(|fact| !before.contains(fact));
        self.issued.extend(new.filter(|fact| matches!(fact, Fact::Temporary(..))));
    }

    /// Has Mallory set up what she needs to act as `who`.
    fn disguise(&mut self, who: Who) -> Actor {
        let mallory = administrator(MALLORY);
        let id = self.new_id();
        match who {
            Who::Honest | Who::Mallory => mallory,
            Who::NewKey => {
                let permissions = vec![Permission::EditUsers, Permission::EditClients];
                self.real.change(&mallory, new_key(id, PROGRAM, permissions));
                Actor::Application { client: client_id(PROGRAM), key: access_id(id) }
            }
            Who::NewOwner => {
                let user = new_user(id, &format!("planted{id}"), vec![hotp_device(id)]);
                self.real.change(&mallory, user);
                self.real.change(&mallory, grant(id, "owner", &[]));
                self.planted_users.push(id);
                administrator(id)
            }
            Who::HijackedSession => self.hijack(id),
        }
    }

    /// Replaces the victim's password, adds a token, and signs in to the console with both.
    fn hijack(&mut self, id: u8) -> Actor {
        let replica = &mut self.real;
        let mallory = administrator(MALLORY);
        let user = user_id(VICTIM);
        replica.change(&mallory, password(VICTIM, id));
        replica.change(&mallory, AddDevice { user: Some(user), device: hotp_device(id) });
        let stored = replica.state.user(user).and_then(|user| user.password.clone());
        let first = FirstProof::Password { revision: stored.expect("a password").revision };
        let second = Proof::Passcode { device: device_id(id), moving_factor: 0 };
        let claim = LoginClaim {
            asker: Asker::Client(CONSOLE),
            client_revision: replica.state.client(CONSOLE).expect("the console").revision,
            username: "victim".into(),
            user: Some(user),
            ..conclude(replica.index(), Finding::proven(first, second))
        };
        let session = OpenSession {
            id: access_id(id),
            digest: [id; 32],
            user,
            attempt: replica.decide(claim).attempt,
            from: "".into(),
            for_ms: 3_600_000,
            client: CONSOLE,
            replaces: None,
        };
        assert_eq!(replica.apply(session.into()), Applied::Done);
        Actor::Session { user, session: access_id(id) }
    }

    /// Returns how many changes the review has listed.
    fn revert_and_compare(&mut self) -> usize {
        let reviewer = administrator(HONEST);
        let findings = self.real.review(MALLORY, &reviewer);
        for finding in findings.values() {
            let refusal = finding.revert.as_ref().and_then(|plan| plan.outcome.as_ref().err());
            assert_eq!(refusal, None, "{} {}", finding.event.action, finding.event.about);
        }
        self.real.revert(&findings, &reviewer);

        let real = facts(&self.real.state);
        let twin = facts(&self.twin.state);
        let left: Vec<_> = real.difference(&twin).filter(|it| !self.issued.contains(it)).collect();
        assert!(left.is_empty(), "the intruder has left {left:?}");
        for &user in &self.planted_users {
            assert!(facts::is_denied_everywhere(&self.real.state, user), "user {user} gets in");
        }
        // No old secret is kept, so the review must say which ones to replace.
        let steps =
            findings.values().flat_map(|it| it.steps.iter().map(|step| (it.event.user, *step)));
        let steps: BTreeSet<_> = steps.collect();
        let is_listed = |fact: &&Fact| match **fact {
            Fact::Password(user, _) => steps.contains(&(Some(user), NextStep::ResetPassword)),
            Fact::Method(user, _) => steps.contains(&(Some(user), NextStep::Reenrol)),
            // These last minutes, and the intruder has ended them.
            Fact::Temporary(user, _) => findings.values().any(|it| it.event.user == Some(user)),
            _ => false,
        };
        let lost: Vec<_> = twin.difference(&real).filter(|fact| !is_listed(fact)).collect();
        assert!(lost.is_empty(), "the revert has lost {lost:?}");

        let again = self.real.review(MALLORY, &reviewer);
        assert!(again.values().all(|it| it.revert.is_none()), "{again:?}");
        findings.len()
    }
}
