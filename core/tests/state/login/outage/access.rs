//! Who gets in with a stored password.

use watchword_core::Refusal;
use watchword_core::client::{CONSOLE, PORTAL, RememberRule, Scope, SecondFactor};
use watchword_core::command::{AddDevice, EditClient, GrantBypass, IssueAccessPass, RevokeDevice};
use watchword_core::factor::Factor;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::login::attempt::Reason;
use watchword_core::outage::OutageObstacle;
use watchword_core::time::{DAY_MS, Timestamp};

use super::*;

fn vpn_with(policy: ClientPolicy) -> Command {
    EditClient(put_client(7, "vpn", "10.0.0.0/8", policy)).into()
}

fn obstacle(replica: &Replica, client: ClientId) -> Option<OutageObstacle> {
    replica.state.outage_access(AD, ALICE, client, Timestamp(replica.now)).err()
}

#[test]
fn stored_password_counts_only_in_an_emergency_and_marks_the_sign_in() {
    let mut replica = planned();
    assert_eq!(obstacle(&replica, VPN), None);
    assert!(!replica.accepts_stored());
    replica.note_outage(true);
    assert!(replica.accepts_stored());
    let by_directory =
        FirstProof::Directory { directory: AD, revision: replica.directory_revision() };
    assert!(replica.accepts(VPN, by_directory, replica.next_passcode()));
    let marks: Vec<_> =
        replica.state.attempts().iter_from(0).map(|(_, it)| it.is_emergency).collect();
    assert_eq!(marks, [true, false]);
    replica.note_outage(false);
    assert!(!replica.accepts_stored());
}

#[test]
fn no_other_application_takes_it() {
    let mut replica = in_emergency();
    for client in [WIFI, CONSOLE, PORTAL] {
        assert_eq!(obstacle(&replica, client), Some(OutageObstacle::ApplicationNotCovered));
        assert!(!replica.accepts(client, replica.stored_proof(), replica.next_passcode()));
    }
    assert!(replica.accepts_stored());
}

#[test]
fn nothing_replaces_the_second_factor() {
    let mut replica = in_emergency();
    let remembering = Some(RememberRule { for_ms: HOUR_MS, scope: Scope::Client });
    let trusted_networks = ["10.0.0.0/8".parse().expect("a network")].into();
    let second_factor = SecondFactor::Only([Factor::Hotp, Factor::Questions].into());
    let lenient = ClientPolicy { remembering, trusted_networks, second_factor, ..asks_directory() };
    replica.change(&root(), vpn_with(lenient));
    replica.change(&root(), AddDevice { user: Some(ALICE), device: questions_device(3) });
    let reason = "lost";
    let by = "test";
    let pass = IssueAccessPass {
        user: ALICE,
        digest: [9; 32],
        for_ms: HOUR_MS,
        uses: 1,
        reason: reason.into(),
        by: by.into(),
    };
    replica.change(&root(), pass);
    let bypass = GrantBypass { user: ALICE, reason: reason.into(), by: by.into(), for_ms: 60_000 };
    replica.change(&root(), bypass);
    let revision = replica.index();
    let by_directory =
        FirstProof::Directory { directory: AD, revision: replica.directory_revision() };
    assert!(replica.accepts(VPN, by_directory, replica.next_passcode()));
    for second in [
        Proof::TrustedNetwork,
        Proof::Remembered,
        Proof::Bypass { revision },
        Proof::AccessPass { digest: [9; 32] },
        Proof::Answered { device: device_id(3) },
    ] {
        assert!(
            replica.clone().accepts(VPN, by_directory, second),
            "{second:?} should work otherwise"
        );
        assert!(!replica.accepts(VPN, replica.stored_proof(), second), "{second:?}");
    }
    assert!(replica.accepts_stored());

    let second_factor = SecondFactor::None;
    replica.change(&root(), vpn_with(ClientPolicy { second_factor, ..asks_directory() }));
    assert_eq!(obstacle(&replica, VPN), Some(OutageObstacle::PasswordOnly));
    assert!(!replica.accepts(VPN, replica.stored_proof(), Proof::NotDemanded));
}

#[test]
fn the_preview_names_what_stops_the_sign_in() {
    let until = Some(Some(Timestamp(START + 1)));
    let local_first = FirstFactor::Sources([Source::Local, Source::Directory(AD)].into());
    let revoke = |n| RevokeDevice { device: device_id(n) }.into();
    let cases: [(Vec<Command>, OutageObstacle); 6] = [
        (vec![join(&[])], OutageObstacle::NotInGroup),
        (vec![join(&[]), join(&["on-call"])], OutageObstacle::NoStoredPassword),
        (vec![enable(false)], OutageObstacle::Denied(Reason::UserDisabled)),
        (
            vec![edit(UserChange { valid_until: until, ..UserChange::default() })],
            OutageObstacle::Denied(Reason::AccountEnded),
        ),
        (vec![vpn_with(ClientPolicy::new(local_first))], OutageObstacle::OtherPasswordSource),
        (vec![revoke(1), revoke(2)], OutageObstacle::NoMethod),
    ];
    for (changes, expected) in cases {
        let mut replica = in_emergency();
        let proof = replica.stored_proof();
        changes.into_iter().for_each(|change| replica.change(&root(), change));
        replica.now += 1;
        assert_eq!(obstacle(&replica, VPN), Some(expected));
        assert!(!replica.accepts(VPN, proof, replica.next_passcode()), "{expected}");
    }
}

#[test]
fn expired_password_stays_expired() {
    let mut replica = planned();
    replica.now += 2 * DAY_MS;
    replica.note_outage(true);
    assert_eq!(obstacle(&replica, VPN), Some(OutageObstacle::StoredPasswordExpired));
    assert!(!replica.accepts_stored());
    assert!(replica.state.expired_stored_passwords(Timestamp(replica.now)).eq([ALICE]));
    replica.change(&root(), set(OutagePlan { password_days: 30, ..plan() }));
    assert!(!replica.has_stored_password());
}

#[test]
fn drill_needs_no_emergency_but_a_real_second_factor() {
    let mut replica = planned();
    let first = replica.stored_proof();
    let waived = conclude(100, Finding::proven(first, Proof::NotDemanded));
    assert_eq!(replica.verdict(waived), Verdict::Refused(Reason::FactorNotAllowed));
    let shown = conclude(101, Finding::proven(first, replica.next_passcode()));
    assert!(matches!(replica.verdict(shown), Verdict::Accepted(_)));
    assert_eq!(replica.state.emergency(AD), None);
}

#[test]
fn bad_plans_are_refused() {
    let mut replica = planned();
    replica.change(&root(), AddClient(put_program(9)));
    replica.change(&root(), AddDirectory(put_target(2, "nps")));
    let commands = [
        set(OutagePlan { groups: [].into(), ..plan() }),
        set(OutagePlan { clients: [].into(), ..plan() }),
        set(OutagePlan { clients: [CONSOLE].into(), ..plan() }),
        set(OutagePlan { clients: [VPN, PORTAL].into(), ..plan() }),
        set(OutagePlan { clients: [client_id(9)].into(), ..plan() }),
        set(OutagePlan { hours: 0, ..plan() }),
        set(OutagePlan { hours: 73, ..plan() }),
        set(OutagePlan { password_days: u32::MAX, ..plan() }),
        SetOutagePlan { directory: directory_id(2), plan: plan() }.into(),
    ];
    for command in commands {
        let applied = replica.apply(command.clone());
        assert!(matches!(applied, Applied::Refused(Refusal::OutagePlanInvalid(_))), "{command:?}");
    }
    assert_eq!(replica.state.outage_plan(AD), Some(&plan()));
    let refused = Applied::Refused(Refusal::FeatureDisabled(FEATURE_LEVEL));
    assert_eq!(Replica::at_level(FEATURE_LEVEL - 1).apply(set(plan())), refused);
}
