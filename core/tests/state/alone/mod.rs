//! A site that goes on alone: who decides what, and what the cluster learns afterwards.

mod fork;
mod hand_in;
mod lease;
mod maintenance;
mod race;
mod turn;

use watchword_core::alone::{ForkOrigin, JournalEntry, JournalPlace, Lease, Terms, TokenChanges};
use watchword_core::client::FirstFactor;
use watchword_core::command::{
    AddClient, AdmitNode, Finding, HandIn, LoginClaim, RenewLease, ReturnLease, SetDeputy,
};
use watchword_core::id::{ClusterId, DeviceId};
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::node::NodeId;
use watchword_core::time::Timestamp;
use watchword_core::{Applied, Command, Refusal, State};

use crate::access::revocation::edit;
use crate::change::refuses;
use crate::common::*;
use crate::login::challenge::with_app;

const LISBON: NodeId = 2;
const OSLO: NodeId = 3;
/// The number of a deputy's first process, and so its note.
const HOLDER: u64 = 71;
const NOTE: Option<u64> = Some(HOLDER);
/// Alice's TOTP token.
const TOKEN: DeviceId = DeviceId([2; 16]);
const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;

/// What becomes of a login. `None`: the node must examine it again.
type Outcome = Option<Verdict>;
const ACCEPTED: Outcome = Some(Verdict::Accepted(Acceptance::Passcode(TOKEN)));
const USED: Outcome = refused(Reason::PasscodeUsed);
const NOT_ITS_TURN: Outcome = refused(Reason::NotItsTurn);

const fn refused(reason: Reason) -> Outcome {
    Some(Verdict::Refused(reason))
}

/// Three nodes, a client (1) that checks passwords itself, and Alice, who is in the group `lisbon`.
fn cluster() -> Replica {
    let mut cluster = with_app();
    done(&mut cluster, found());
    done(&mut cluster, create_token(1, 10));
    for (node, site) in [(LISBON, "Lisbon"), (OSLO, "Oslo")] {
        assert_eq!(cluster.apply(join(node, site).into()), Applied::Admitted(node));
    }
    let vpn = put_client(1, "vpn", "192.0.2.1/32", policy(FirstFactor::None, true));
    done(&mut cluster, AddClient(vpn));
    done(&mut cluster, move_alice("lisbon"));
    cluster
}

/// The same, after Lisbon has taken a lease of an hour.
fn leased() -> Replica {
    let mut cluster = cluster();
    done(&mut cluster, allow(LISBON, "lisbon"));
    renew(&mut cluster, LISBON, HOLDER);
    cluster
}

#[track_caller]
fn done(side: &mut Replica, command: impl Into<Command>) {
    assert_eq!(side.apply(command.into()), Applied::Done);
}

fn join(node: NodeId, site: &str) -> AdmitNode {
    let key = public_key(u8::try_from(node).expect("few nodes"));
    let admit = AdmitNode::new(token_id(1), format!("n{node}:7400").into(), key);
    AdmitNode { site: Some(site.into()), ..admit }
}

fn move_alice(group: &str) -> Command {
    edit(1, |it| it.groups = Some([group.into()].into()))
}

fn terms(group: &str) -> Terms {
    Terms { hours: 1, clients: [].into(), groups: [group.into()].into() }
}

fn allow(node: NodeId, group: &str) -> SetDeputy {
    SetDeputy { node, terms: Some(terms(group)) }
}

fn forbid(node: NodeId) -> SetDeputy {
    SetDeputy { node, terms: None }
}

fn lease_of(side: &Replica, deputy: NodeId) -> Lease {
    side.state.leases().of(deputy).expect("a lease").clone()
}

/// The renewal that the process `holder` of `deputy` proposes after it has seen `cluster`.
fn renewal(cluster: &Replica, deputy: NodeId, holder: u64) -> RenewLease {
    let TokenChanges { claim, release } =
        cluster.state.token_changes(deputy, Timestamp(cluster.now));
    RenewLease { deputy, revision: lease_of(cluster, deputy).revision, holder, claim, release }
}

#[track_caller]
fn renew(cluster: &mut Replica, deputy: NodeId, holder: u64) {
    let renewal = renewal(cluster, deputy, holder);
    done(cluster, renewal);
}

#[track_caller]
fn give_back(cluster: &mut Replica, deputy: NodeId) {
    let revision = lease_of(cluster, deputy).revision;
    done(cluster, ReturnLease { deputy, revision });
}

/// Lisbon's fork of `cluster`.
fn alone(cluster: &Replica) -> Replica {
    alone_with(cluster, |_| {})
}

/// The same, with a `change` of what the deputy knows.
fn alone_with(cluster: &Replica, change: impl FnOnce(&mut ForkOrigin)) -> Replica {
    let mut origin = ForkOrigin {
        deputy: LISBON,
        id: ClusterId([8; 16]),
        now: Timestamp(cluster.now),
        noted: Vec::new(),
        released: Vec::new(),
        journal: Vec::new(),
        resumption: None,
    };
    change(&mut origin);
    Replica { state: cluster.state.clone().forked(origin), ..cluster.clone() }
}

/// Takes the journal of Lisbon's `fork`.
fn journal_of(fork: &mut Replica) -> HandIn {
    let revision = lease_of(fork, LISBON).revision;
    let entry = |(number, item)| JournalEntry { place: JournalPlace { revision, number }, item };
    HandIn { deputy: LISBON, entries: (1..).zip(fork.state.take_journal()).map(entry).collect() }
}

/// A new request of Alice at the client.
fn claim(side: &Replica, finding: Finding) -> LoginClaim {
    let client_revision = side.state.client(client_id(1)).expect("the client").revision;
    let asker = Asker::Client(client_id(1));
    LoginClaim { asker, client_revision, ..conclude(side.index(), finding) }
}

fn outcome(side: &mut Replica, claim: LoginClaim) -> Outcome {
    match side.apply(claim.into()) {
        Applied::Concluded(decision) => Some(decision.verdict),
        Applied::Stale => None,
        other => panic!("no decision but {other:?}"),
    }
}

fn decide(side: &mut Replica, finding: Finding) -> Outcome {
    let claim = claim(side, finding);
    outcome(side, claim)
}

/// Alice shows the passcode of `step`.
fn show(side: &mut Replica, step: u64, note: Option<u64>) -> Outcome {
    let claim = LoginClaim { note, ..claim(side, passcode(2, step)) };
    outcome(side, claim)
}

/// The present step, or the next one, whichever is odd.
fn odd(side: &Replica) -> u64 {
    side.step() | 1
}

fn passcode_failures(side: &Replica) -> u32 {
    let alice = side.state.user(user_id(1)).expect("alice");
    alice.passcode_lockout.failures(Timestamp(side.now), side.state.settings().passcode_limits())
}

/// The same replica after it has been through a snapshot.
fn reloaded(side: &Replica) -> Replica {
    let state = State::decode(&side.state.encode().expect("encodes")).expect("decodes");
    assert_eq!(state.digest().expect("digest"), side.state.digest().expect("digest"));
    Replica { state, ..side.clone() }
}

/// Checks that `command` is refused with `words` in the reason, and changes nothing.
#[track_caller]
fn is_invalid(side: &mut Replica, command: impl Into<Command>, words: &str) {
    let command = command.into();
    match side.clone().apply(command.clone()) {
        Applied::Refused(Refusal::LeaseInvalid(reason)) if reason.contains(words) => {
            refuses(side, command, Refusal::LeaseInvalid(reason));
        }
        other => panic!("{other:?}"),
    }
}
