//! The plan for an outage of a directory. This file has the builders that the tests share.

mod access;
mod emergency;
mod histories;
mod password;

use watchword_core::client::{ClientPolicy, FirstFactor, Source};
use watchword_core::command::{
    AddClient, AddDirectory, AddGroup, ChangeUser, Finding, FirstProof, LoginClaim, NoteOutage,
    Proof, SetOutagePlan, StorePassword, UserChange,
};
use watchword_core::id::{ClientId, DirectoryId, GroupId, UserId};
use watchword_core::login::attempt::{Asker, Verdict};
use watchword_core::outage::{OutagePlan, OutageStart};
use watchword_core::sealed::Sealed;
use watchword_core::{Applied, Command};

use crate::access::revocation::root;
use crate::common::*;

const HOUR_MS: u64 = 3_600_000;
const AD: DirectoryId = DirectoryId([1; 16]);
const VPN: ClientId = ClientId([7; 16]);
const WIFI: ClientId = ClientId([8; 16]);
const ON_CALL: GroupId = GroupId([1; 16]);
const ALICE: UserId = UserId([1; 16]);

fn asks_directory() -> ClientPolicy {
    ClientPolicy::new(FirstFactor::Sources([Source::Directory(AD)].into()))
}

fn plan() -> OutagePlan {
    OutagePlan {
        groups: [ON_CALL].into(),
        clients: [VPN].into(),
        start: OutageStart::Automatic,
        hours: 4,
        password_days: 2,
    }
}

fn set(plan: OutagePlan) -> Command {
    SetOutagePlan { directory: AD, plan }.into()
}

fn edit(change: UserChange) -> Command {
    ChangeUser { user: ALICE, change }.into()
}

fn join(groups: &[&str]) -> Command {
    edit(UserChange {
        groups: Some(groups.iter().map(|name| (*name).into()).collect()),
        ..UserChange::default()
    })
}

fn enable(enabled: bool) -> Command {
    edit(UserChange { enabled: Some(enabled), ..UserChange::default() })
}

fn store(generation: u64) -> Command {
    StorePassword { user: ALICE, directory: AD, generation, hash: Sealed::new(b"hash") }.into()
}

/// Alice is on call, and her password is stored. The plan covers the VPN, but not the Wi-Fi.
fn planned() -> Replica {
    let mut replica = Replica::with_alice();
    replica.change(&root(), AddDirectory(put_directory(1, "ad")));
    replica.plan_for_alice();
    replica
}

/// The same during an emergency.
fn in_emergency() -> Replica {
    let mut replica = planned();
    replica.note_outage(true);
    replica
}

impl Replica {
    /// Gives directory 1 a plan that covers user 1, and stores her password.
    pub(crate) fn plan_for_alice(&mut self) {
        self.change(&root(), AddGroup { id: ON_CALL, name: "on-call".into(), origin: None });
        self.change(&root(), join(&["on-call"]));
        self.change(&root(), AddClient(put_client(7, "vpn", "10.0.0.0/8", asks_directory())));
        self.change(&root(), AddClient(put_client(8, "wifi", "192.0.2.0/24", asks_directory())));
        self.change(&root(), set(plan()));
        assert!(self.stores_password());
    }

    /// Whether a password that the directory verifies now is stored.
    pub(crate) fn stores_password(&mut self) -> bool {
        self.apply(store(self.state.stored_password_generation())) == Applied::Done
    }

    pub(crate) fn has_stored_password(&self) -> bool {
        self.state.stored_password(ALICE).is_some()
    }

    fn note_outage(&mut self, is_down: bool) {
        let revision = self.directory_revision();
        let note = NoteOutage { directory: AD, revision, node: 1, is_down };
        assert_eq!(self.apply(note.into()), Applied::Done);
    }

    fn directory_revision(&self) -> u64 {
        self.state.directory(AD).expect("added").revision
    }

    /// What a node claims after it has compared a password with the stored one.
    fn stored_proof(&self) -> FirstProof {
        let serial = self.state.stored_password(ALICE).map_or(0, |password| password.serial);
        FirstProof::Stored { directory: AD, revision: self.directory_revision(), serial }
    }

    /// The next passcode of Alice's HOTP token.
    fn next_passcode(&self) -> Proof {
        let all = self.state.attempts().iter_from(0);
        let used = all.filter(|(_, attempt)| matches!(attempt.verdict, Verdict::Accepted(_)));
        Proof::Passcode { device: device_id(1), moving_factor: used.count() as u64 }
    }

    fn outage_claim(&self, client: ClientId, finding: Finding) -> LoginClaim {
        LoginClaim {
            asker: Asker::Client(client),
            client_revision: self.state.client(client).map_or(0, |client| client.revision),
            remote: "10.1.1.1".into(),
            ..conclude(self.index(), finding)
        }
    }

    fn accepts(&mut self, client: ClientId, first: FirstProof, second: Proof) -> bool {
        let applied = self.apply(self.outage_claim(client, Finding::proven(first, second)).into());
        matches!(applied, Applied::Concluded(it) if matches!(it.verdict, Verdict::Accepted(_)))
    }

    /// Whether the VPN accepts Alice with her stored password and her token.
    fn accepts_stored(&mut self) -> bool {
        self.accepts(VPN, self.stored_proof(), self.next_passcode())
    }
}
