//! Moving user by user. A node claims that the old server has accepted somebody, and `apply` checks that
//! it may.

use watchword_core::access::role::Grant;
use watchword_core::client::{CONSOLE, ClientPolicy, Exemptions, FOR_EVER, FirstFactor, PORTAL};
use watchword_core::command::{
    AddClient, AddDevice, AddDirectory, ChangeNames, ChangeUser, DeleteUser, EditClient,
    EditDirectory, Finding, FinishReview, FirstProof, GrantRoles, LoginClaim, OpenSession, Proof,
    PutClient, Recover, RemoveClient, RemoveDirectory, RevokeDevice, UserChange,
};
use watchword_core::id::ClientId;
use watchword_core::login::access::old_server::OldServer;
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::time::Timestamp;
use watchword_core::user::name::UserName;
use watchword_core::user::name_index::FullName;
use watchword_core::{Applied, Command, Refusal, State};

use crate::common::*;

const HOUR_MS: u64 = 3_600_000;
const VPN: ClientId = ClientId([7; 16]);

/// The policy of a client that asks directory 1 for an hour.
pub(crate) fn passing_on() -> ClientPolicy {
    let until = Some(Timestamp(START + HOUR_MS));
    let old_server = Some(OldServer { directory: directory_id(1), until });
    ClientPolicy { old_server, ..ClientPolicy::new(FirstFactor::local()) }
}

fn vpn(policy: ClientPolicy) -> PutClient {
    put_client(7, "vpn", "10.0.0.0/8", policy)
}

fn done(replica: &mut Replica, command: impl Into<Command>) {
    assert_eq!(replica.apply(command.into()), Applied::Done);
}

/// Alice (1) has moved, and Bob (2) has not.
fn moving() -> Replica {
    let mut replica = Replica::with_alice();
    done(&mut replica, new_user(2, "bob", Vec::new()));
    done(&mut replica, AddDirectory(put_target(1, "old")));
    done(&mut replica, AddClient(vpn(passing_on())));
    replica
}

/// The claim that the old server has accepted `name`.
fn claim(replica: &Replica, client: ClientId, name: &str) -> LoginClaim {
    let (state, directory) = (&replica.state, directory_id(1));
    let revision = state.directory(directory).expect("added").revision;
    let first = FirstProof::Directory { directory, revision };
    LoginClaim {
        asker: Asker::Client(client),
        client_revision: state.client(client).expect("added").revision,
        username: name.into(),
        user: state.named(name).map(|(user, _)| user),
        ..conclude(
            replica.index(),
            Finding::proven(first, Proof::OldServer { directory, revision }),
        )
    }
}

fn gets_in(replica: &mut Replica, name: &str) -> bool {
    match replica.apply(claim(replica, VPN, name).into()) {
        Applied::Concluded(decision) => {
            decision.verdict == Verdict::Accepted(Acceptance::OldServer)
        }
        Applied::Stale => false,
        other => panic!("no decision but {other:?}"),
    }
}

fn enrol(replica: &mut Replica, user: u8) {
    done(replica, AddDevice { user: Some(user_id(user)), device: hotp_device(10 + user) });
}

fn rename(replica: &mut Replica, user: u8, name: &str) {
    let name = Some(UserName::canonical(name).expect("a name"));
    let change = UserChange { name, ..UserChange::default() };
    done(replica, ChangeUser { user: user_id(user), change });
}

fn names(user: u8, add: &[&str], remove: &[&str]) -> ChangeNames {
    let full = |all: &[&str]| all.iter().map(|it| FullName::canonical(it).expect("one")).collect();
    ChangeNames { user: user_id(user), add: full(add), remove: full(remove) }
}

#[test]
fn the_old_server_lets_in_nobody_who_has_moved_in_any_spelling() {
    let mut replica = moving();
    for (bob, alice) in
        [("bob", "alice"), ("CORP\\Bob", "CORP\\Alice"), ("bob@corp.example", "ÁLICE@x")]
    {
        assert!(gets_in(&mut replica, bob), "{bob}");
        assert!(!gets_in(&mut replica, alice), "{alice}");
    }
    assert!(!gets_in(&mut replica, "nobody"));
    // He moves while the old server's answer is on its way.
    let late = claim(&replica, VPN, "bob");
    enrol(&mut replica, 2);
    assert_eq!(replica.apply(late.into()), Applied::Stale);
}

#[test]
fn the_loss_of_all_devices_does_not_lead_back_to_the_old_server() {
    let mut replica = moving();
    enrol(&mut replica, 2);
    done(&mut replica, RevokeDevice { device: device_id(12) });
    assert!(!gets_in(&mut replica, "bob"));
}

#[test]
fn a_name_that_the_old_server_may_take_for_a_moved_user_does_not_count() {
    let mut replica = moving();
    for name in ["alice@corp\\bob", "alice@corp＼bob", "corp\\alice\\bob"] {
        assert_eq!(replica.state.find_user(name), Ok(Some(user_id(2))), "{name}");
        assert!(!gets_in(&mut replica, name), "{name}");
    }
    // Two people are called ann. The old server may ignore the domain.
    done(&mut replica, names(2, &["ann@south.example"], &[]));
    assert!(gets_in(&mut replica, "ann@south.example"));
    done(&mut replica, names(1, &["ann@north.example"], &[]));
    assert!(!gets_in(&mut replica, "ann@south.example"));
    assert!(gets_in(&mut replica, "bob"));
}

#[test]
fn the_former_name_of_a_moved_user_stays_closed_to_the_old_server() {
    let mut replica = moving();
    done(&mut replica, names(1, &["a.miller"], &[]));
    done(&mut replica, names(1, &[], &["a.miller"]));
    rename(&mut replica, 1, "alicia");
    assert!(!gets_in(&mut replica, "alicia") && !gets_in(&mut replica, "alice"));
    done(&mut replica, DeleteUser { user: user_id(1) });
    replica.state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    for (number, name) in [(3, "alice"), (4, "alicia"), (5, "a.miller")] {
        done(&mut replica, new_user(number, name, Vec::new()));
        assert!(!gets_in(&mut replica, name), "{name}");
    }
    // The name of somebody who had not moved is free.
    rename(&mut replica, 2, "robert");
    done(&mut replica, new_user(6, "bob", Vec::new()));
    assert!(gets_in(&mut replica, "bob") && gets_in(&mut replica, "robert"));

    // The names are forgotten with the old server.
    done(&mut replica, RemoveClient { client: VPN });
    done(&mut replica, RemoveDirectory { directory: directory_id(1) });
    let alice = replica.state.user(user_id(3)).expect("alice");
    assert!(replica.state.may_use_old_server(alice, "alice"));
}

#[test]
fn legacy_server_outlasts_a_short_gap_and_is_held_after_a_long_one() {
    let mut replica = moving();
    replica.short_gap();
    assert!(gets_in(&mut replica, "bob"));
    replica.long_gap();
    done(&mut replica, EditClient(vpn(passing_on())));
    assert!(!gets_in(&mut replica, "bob"));
    let mut revoked = replica.clone();
    done(&mut revoked, FinishReview { version: replica.state.review_version(), keep: Vec::new() });
    assert!(!gets_in(&mut revoked, "bob"));
    replica.keep_everything();
    assert!(gets_in(&mut replica, "bob"));
}

#[test]
fn recovery_below_level_six_stops_the_legacy_server() {
    let mut replica = Replica::with_alice_at(5);
    done(&mut replica, new_user(2, "bob", Vec::new()));
    done(&mut replica, AddDirectory(put_target(1, "old")));
    done(&mut replica, AddClient(vpn(passing_on())));
    assert!(gets_in(&mut replica, "bob"));
    done(&mut replica, Recover { node: 1 });
    assert!(!gets_in(&mut replica, "bob"));
}

#[test]
fn the_old_server_ends_at_its_date() {
    let mut replica = moving();
    replica.now = START + HOUR_MS - 1;
    assert!(gets_in(&mut replica, "bob"));
    replica.now += 1;
    assert!(!gets_in(&mut replica, "bob"));

    // The date is the administrator's, so it stays when a clock that was ahead is corrected.
    replica.now = START + 100 * HOUR_MS;
    enrol(&mut replica, 1);
    replica.now = START;
    replica.state.correct_time(Timestamp(START));
    assert!(gets_in(&mut replica, "bob") && !gets_in(&mut replica, "alice"));
}

#[test]
fn disabled_and_locked_users_stay_out_whatever_the_old_server_says() {
    let mut replica = moving();
    let mut locked = replica.clone();
    for _ in 0..20 {
        let finding = Finding::Failed(Reason::PasswordWrong);
        locked.decide(LoginClaim { finding, ..claim(&locked, VPN, "bob") });
    }
    let verdict = locked.verdict(claim(&locked, VPN, "bob"));
    assert_eq!(verdict, Verdict::Refused(Reason::PasswordLocked));

    let change = UserChange { enabled: Some(false), ..UserChange::default() };
    done(&mut replica, ChangeUser { user: user_id(2), change });
    assert!(!gets_in(&mut replica, "bob"));
    let exemptions = Exemptions { disabled: true, ..Exemptions::default() };
    done(&mut replica, EditClient(vpn(ClientPolicy { exemptions, ..passing_on() })));
    assert!(!gets_in(&mut replica, "bob"));
}

fn portal(policy: ClientPolicy) -> PutClient {
    PutClient { id: PORTAL, name: "portal".into(), policy, ..put_program(9) }
}

#[test]
fn a_login_at_the_old_server_lets_anybody_but_an_administrator_add_the_first_method() {
    let mut replica = moving();
    done(&mut replica, EditClient(portal(passing_on())));
    let attempt = replica.decide(claim(&replica, PORTAL, "bob")).attempt;
    let (user, id) = (user_id(2), access_id(50));
    let (digest, from, for_ms) = ([50; 32], "".into(), HOUR_MS);
    let open =
        OpenSession { id, digest, user, attempt, from, for_ms, client: PORTAL, replaces: None };
    done(&mut replica, open);
    assert!(replica.state.may_change_methods(user, id));

    let grants = vec![Grant { role: "auditor".into(), groups: [].into(), via: None }];
    let changes: [Command; 3] = [
        GrantRoles { user, grants }.into(),
        AddDevice { user: Some(user), device: hotp_device(12) }.into(),
        EditClient(portal(ClientPolicy::new(FirstFactor::local()))).into(),
    ];
    for change in changes {
        let mut later = replica.clone();
        done(&mut later, change.clone());
        assert!(!later.state.may_change_methods(user, id), "{change:?}");
    }
}

#[test]
fn an_old_server_is_refused_where_it_would_leave_a_way_around_the_second_factor() {
    let mut replica = moving();
    done(&mut replica, AddDirectory(put_directory(2, "corp")));
    let grace = Exemptions { unenrolled_until: Some(FOR_EVER), ..Exemptions::default() };
    let ldap = Some(OldServer { directory: directory_id(2), until: Some(FOR_EVER) });
    let commands: [Command; 5] = [
        EditClient(vpn(ClientPolicy { require_user_match: false, ..passing_on() })).into(),
        EditClient(vpn(ClientPolicy { exemptions: grace, ..passing_on() })).into(),
        EditClient(vpn(ClientPolicy { old_server: ldap, ..passing_on() })).into(),
        EditClient(PutClient { id: CONSOLE, name: "console".into(), ..portal(passing_on()) })
            .into(),
        AddClient(PutClient { policy: passing_on(), ..put_program(9) }).into(),
    ];
    for command in commands {
        let applied = replica.apply(command.clone());
        assert!(matches!(applied, Applied::Refused(Refusal::OldServerInvalid(_))), "{command:?}");
    }
    let in_use = Applied::Refused(Refusal::DirectoryInUse("vpn".into()));
    assert_eq!(replica.apply(EditDirectory(put_directory(1, "old")).into()), in_use);
    assert_eq!(replica.apply(RemoveDirectory { directory: directory_id(1) }.into()), in_use);
}

#[test]
fn the_old_server_is_not_asked_about_a_name_that_may_be_another_persons() {
    let mut replica = moving();
    done(&mut replica, names(2, &["ann@north.example"], &[]));
    assert!(gets_in(&mut replica, "ann@north.example"));
    assert!(!gets_in(&mut replica, "ann@south.example"), "a stranger in another realm");
    done(&mut replica, new_user(3, "cy", Vec::new()));
    done(&mut replica, names(3, &["ann@south.example"], &[]));
    assert!(!gets_in(&mut replica, "ann@south.example"), "the domain may be ignored");
}

#[test]
fn former_names_are_remembered_while_no_client_asks_the_old_server() {
    let mut replica = moving();
    rename(&mut replica, 1, "alicia");
    done(&mut replica, EditClient(vpn(ClientPolicy::new(FirstFactor::local()))));
    done(&mut replica, DeleteUser { user: user_id(1) });
    done(&mut replica, AddDirectory(put_directory(2, "corp")));
    done(&mut replica, RemoveDirectory { directory: directory_id(2) });
    done(&mut replica, EditClient(vpn(passing_on())));
    for (number, name) in [(3, "alice"), (4, "alicia")] {
        done(&mut replica, new_user(number, name, Vec::new()));
        assert!(!gets_in(&mut replica, name), "{name}");
    }
}

#[test]
fn a_login_at_the_old_server_opens_no_session_once_its_user_has_moved() {
    let mut replica = moving();
    done(&mut replica, EditClient(portal(passing_on())));
    let attempt = replica.decide(claim(&replica, PORTAL, "bob")).attempt;
    enrol(&mut replica, 2);
    let (user, id) = (user_id(2), access_id(50));
    let (digest, from, for_ms) = ([50; 32], "".into(), HOUR_MS);
    let open =
        OpenSession { id, digest, user, attempt, from, for_ms, client: PORTAL, replaces: None };
    assert_eq!(replica.apply(open.into()), Applied::Refused(Refusal::SignInUnknown));
}
