//! What deletes a stored password.

use watchword_core::State;
use watchword_core::command::{
    BlockUser, DeleteUser, EditDirectory, EndSessions, ForgetPasswords, RemoveClient, RemoveGroup,
    RemoveOutagePlan, Reseal, RestoreUser,
};
use watchword_core::data_key::Secret;
use watchword_core::directory::{Bind, DirectoryKind, Ldap};
use watchword_core::login::attempt::Reason;
use watchword_core::user::name::UserName;

use super::*;

fn rename(name: &str) -> Command {
    edit(UserChange { name: UserName::canonical(name).ok(), ..UserChange::default() })
}

/// Edits the directory. Its timeout changes, too.
fn search_below(base: &str) -> Command {
    let mut put = put_directory(1, "ad");
    if let DirectoryKind::Ldap(Ldap { bind: Bind::Search(search), timeout_ms, .. }) = &mut put.kind
    {
        search.base = base.into();
        *timeout_ms += 1;
    }
    EditDirectory(put).into()
}

/// Acts that delete Alice's stored password, each followed by what undoes the act itself.
pub(super) fn revocations(replica: &Replica) -> Vec<Vec<Command>> {
    let signed = |commands: Vec<Command>| {
        let first = replica.index() * 100 + 10_000;
        let numbered = (first..).zip(commands);
        numbered.map(|(request, command)| change_by(root(), request, command)).collect()
    };
    let denied = |reason| vec![replica.outage_claim(WIFI, Finding::Failed(reason)).into()];
    let block = BlockUser { user: ALICE, reason: "left".into(), by: "test".into(), for_ms: None };
    let current = replica.state.outage_plan(AD).cloned().unwrap_or_else(plan);
    vec![
        signed(vec![enable(false), enable(true)]),
        signed(vec![join(&[]), join(&["on-call"])]),
        signed(vec![block.into(), unblock(1)]),
        signed(vec![EndSessions { user: ALICE }.into()]),
        signed(vec![
            DeleteUser { user: ALICE }.into(),
            RestoreUser { user: ALICE, name: None }.into(),
        ]),
        vec![ForgetPasswords { users: vec![ALICE] }.into()],
        denied(Reason::DirectoryDisabled),
        signed(vec![rename("alicia"), rename("alice")]),
        signed(vec![search_below("ou=few,dc=example,dc=org"), search_below("dc=example,dc=org")]),
        denied(Reason::DirectoryExpired),
        denied(Reason::PasswordExpired),
        signed(vec![RemoveOutagePlan { directory: AD }.into(), set(current)]),
    ]
}

#[test]
fn each_revocation_deletes_the_hash_and_stops_a_late_one() {
    for (number, commands) in revocations(&planned()).into_iter().enumerate() {
        let mut replica = planned();
        let generation = replica.state.stored_password_generation();
        for command in commands {
            let applied = replica.apply(command);
            assert!(
                matches!(applied, Applied::Done | Applied::Concluded(_)),
                "{number}: {applied:?}"
            );
            assert!(!replica.has_stored_password(), "{number}");
        }
        assert_ne!(replica.apply(store(generation)), Applied::Done, "{number}");
        assert!(replica.stores_password(), "{number}: the next sign-in stores it again");
    }
}

#[test]
fn guesses_and_repairs_delete_nothing_and_an_older_hash_replaces_no_newer_one() {
    let mut replica = in_emergency();
    replica.decide(replica.outage_claim(VPN, Finding::Failed(Reason::PasswordWrong)));
    replica.decide(replica.outage_claim(VPN, Finding::Failed(Reason::DirectoryLocked)));
    replica.change(&root(), search_below("dc=example,dc=org"));
    let generation = replica.state.stored_password_generation();
    let earlier = replica.stored_proof();
    assert!(replica.accepts_stored());
    assert!(replica.stores_password());
    assert_ne!(replica.apply(store(generation)), Applied::Done);
    assert_ne!(replica.apply(store(u64::MAX)), Applied::Done);
    assert!(!replica.accepts(VPN, earlier, replica.next_passcode()));
}

#[test]
fn deleted_groups_and_applications_leave_the_plan() {
    let mut replica = in_emergency();
    replica.change(&root(), RemoveClient { client: VPN });
    replica.change(&root(), AddClient(put_client(7, "vpn", "10.0.0.0/8", asks_directory())));
    assert!(!replica.accepts_stored());
    replica.change(&root(), RemoveGroup { group: ON_CALL, only_if_empty: false });
    assert!(!replica.has_stored_password());
    let empty = OutagePlan { groups: [].into(), clients: [].into(), ..plan() };
    assert_eq!(replica.state.outage_plan(AD), Some(&empty));
}

#[test]
fn restore_and_rewind_bring_back_no_password_and_no_emergency() {
    let mut replica = in_emergency();
    let earlier = replica.state.clone();
    let wider = OutagePlan { clients: [VPN, WIFI].into(), hours: 1, ..plan() };
    replica.change(&root(), set(wider));
    let rewound = replica.state.clone().rewound(earlier.clone());
    assert_eq!(rewound.outage_plan(AD), Some(&OutagePlan { hours: 1, ..plan() }));
    for state in [restored_now(earlier.clone(), START), rewound] {
        assert_eq!((state.stored_password(ALICE), state.emergency(AD)), (None, None));
    }
    let planned = replica.state.clone();
    replica.change(&root(), RemoveOutagePlan { directory: AD });
    assert_eq!(replica.state.rewound(earlier).outage_plan(AD), None);
    let before_any_plan = planned.rewound(Replica::with_alice().state);
    assert_eq!(before_any_plan.stored_password(ALICE), None);
}

#[test]
fn hash_survives_a_snapshot_and_is_sealed_again_under_a_new_key() {
    let mut replica = in_emergency();
    replica.state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    let secret = Secret::StoredPassword(ALICE);
    assert!(replica.state.secrets().any(|(listed, _)| listed == secret));
    let proof = replica.stored_proof();
    assert_eq!(
        replica.apply(Reseal { items: vec![resealed(secret, b"hash", 2)] }.into()),
        Applied::Done
    );
    assert_eq!(replica.state.secret(secret), Some(&sealed_under(2)));
    assert!(replica.accepts(VPN, proof, replica.next_passcode()));
}
