//! A journal adds to the record and takes rights away. It gives none.

use watchword_core::command::{
    AddDevice, BlockGateway, ChallengeReport, DeleteUser, ErasePerson, FirstProof, Proof,
    RedeemLogin, RemoveClient, RevokeDevice,
};
use watchword_core::gateway::{GatewayIdentity, RadiusGateway};
use watchword_core::history::record::Record;
use watchword_core::login::attempt::Attempt;
use watchword_core::login::memory::redemption::Redemption;
use watchword_core::user::name::UserName;

use super::fork::{answer, ask};
use super::*;
use crate::access::revocation::{block, set};
use crate::login::browser::passkey_device;

const WRONG: Finding = Finding::Failed(Reason::PasscodeWrong);

/// The journal of a fork of `cluster` that has accepted Alice a second later.
fn one_login(cluster: &Replica) -> HandIn {
    let mut fork = alone(cluster);
    fork.now += 1_000;
    assert_eq!(show(&mut fork, odd(cluster), None), ACCEPTED);
    journal_of(&mut fork)
}

fn latest(cluster: &Replica) -> Attempt {
    let attempts = cluster.state.attempts();
    attempts.get(attempts.next() - 1).expect("an attempt").clone()
}

#[test]
fn a_login_that_is_handed_in_is_recorded_with_its_site_and_its_time() {
    let mut cluster = leased();
    let (journal, step) = (one_login(&cluster), odd(&cluster));
    cluster.now += MINUTE;
    cluster.state.take_records();
    done(&mut cluster, journal);
    let attempt = latest(&cluster);
    let mark = attempt.alone.clone().expect("it is marked");
    assert_eq!((&*mark.site, mark.time.0, mark.objection), ("Lisbon", START + 1_000, None));
    assert_eq!((Some(attempt.verdict), attempt.time.0), (ACCEPTED, START + MINUTE));
    let records = cluster.state.take_records();
    let records: Vec<_> = records.iter().map(|it| Record::decode(&it.bytes).ok()).collect();
    assert_eq!(records, [Some(Record::Attempt { number: 0, attempt: attempt.clone() })]);

    let mut cluster = reloaded(&cluster);
    assert_eq!(latest(&cluster), attempt);
    let replay =
        LoginClaim { request: attempt.request, note: NOTE, ..claim(&cluster, passcode(2, step)) };
    assert_eq!(outcome(&mut cluster, replay), USED, "the same request is not accepted again");
}

#[test]
fn a_login_that_is_handed_in_cannot_be_redeemed() {
    let mut cluster = leased();
    let (journal, step) = (one_login(&cluster), odd(&cluster));
    cluster.now += 2_000;
    done(&mut cluster, journal);
    let redeem = |attempt| {
        let redemption = Redemption { attempt, sign_in: request_id(1), request: request_id(2) };
        RedeemLogin { client: client_id(1), user: Some(user_id(1)), redemption }
    };
    refuses(&mut cluster, redeem(0).into(), Refusal::NotRedeemable);
    assert_eq!(show(&mut cluster, step + 1, None), ACCEPTED);
    done(&mut cluster, redeem(1));
}

#[test]
fn a_journal_counts_once_however_often_it_is_handed_in() {
    let mut cluster = leased();
    let mut fork = alone(&cluster);
    for _ in 0..3 {
        decide(&mut fork, WRONG);
    }
    let journal = journal_of(&mut fork);
    done(&mut cluster, HandIn { deputy: LISBON, entries: journal.entries[..3].to_vec() });
    done(&mut cluster, journal.clone());
    done(&mut cluster, journal.clone());
    assert_eq!((cluster.state.attempts().next(), passcode_failures(&cluster)), (3, 3));

    done(&mut cluster, forbid(LISBON));
    give_back(&mut cluster, LISBON);
    refuses(&mut cluster, journal.clone().into(), Refusal::LeaseChanged);
    done(&mut cluster, allow(LISBON, "lisbon"));
    done(&mut cluster, journal);
    assert_eq!(cluster.state.attempts().next(), 3, "nor does it count under a later lease");
}

#[test]
fn a_journal_never_moves_a_token_or_a_passkey_back() {
    let mut cluster = leased();
    done(&mut cluster, AddDevice { user: Some(user_id(1)), device: passkey_device(12) });
    let signs = |side: &mut Replica, counter| {
        let second = Proof::Passkey { device: device_id(12), counter };
        let outcome = decide(side, Finding::proven(FirstProof::Client, second));
        matches!(outcome, Some(Verdict::Accepted(_)))
    };
    let (mut fork, step) = (alone(&cluster), odd(&cluster));
    assert!(show(&mut fork, step, None) == ACCEPTED && signs(&mut fork, 5));
    let journal = journal_of(&mut fork);

    let mut idle = cluster.clone();
    done(&mut idle, journal.clone());
    assert!(!signs(&mut idle, 5) && signs(&mut idle, 6));

    assert!(show(&mut cluster, step + 1, None) == ACCEPTED && signs(&mut cluster, 9));
    done(&mut cluster, journal);
    assert_eq!(show(&mut cluster, step + 1, None), USED);
    assert!(!signs(&mut cluster, 9));
}

#[test]
fn a_success_at_the_deputy_clears_no_lock_at_the_cluster() {
    let mut cluster = leased();
    let (mut fork, step) = (alone(&cluster), odd(&cluster));
    decide(&mut fork, WRONG);
    assert_eq!(show(&mut fork, step, None), ACCEPTED);
    for _ in 0..10 {
        decide(&mut cluster, WRONG);
    }
    done(&mut cluster, journal_of(&mut fork));
    assert_eq!(show(&mut cluster, step + 1, None), refused(Reason::PasscodeLocked));
}

#[test]
fn recent_failures_of_both_sides_add_up_and_old_ones_do_not() {
    for (after, failures) in [(MINUTE, 10), (20 * MINUTE, 6)] {
        let mut cluster = leased();
        let mut fork = alone(&cluster);
        for _ in 0..4 {
            decide(&mut fork, WRONG);
        }
        cluster.now += after;
        for _ in 0..6 {
            decide(&mut cluster, WRONG);
        }
        done(&mut cluster, journal_of(&mut fork));
        assert_eq!(passcode_failures(&cluster), failures);
    }
}

#[test]
fn a_fraud_that_is_reported_to_the_deputy_blocks_on_both_sides() {
    let mut cluster = leased();
    done(&mut cluster, set("fraud.block_days", "1"));
    let (mut fork, step) = (alone(&cluster), odd(&cluster));
    ask(&mut fork, 1);
    fork.apply(answer(1, ChallengeReport::Fraud(device_id(9))));
    assert_eq!(show(&mut fork, step, None), refused(Reason::UserBlocked));
    done(&mut cluster, journal_of(&mut fork));
    assert_eq!(show(&mut cluster, step + 1, None), refused(Reason::UserBlocked));
}

#[test]
fn the_cluster_says_which_logins_it_would_have_refused() {
    let (user, name) = (user_id(1), UserName::canonical("alison").expect("a name"));
    let guess = |request: u64| Command::from(conclude(1_000 + request, WRONG));
    let cases: [(Vec<Command>, _); 7] = [
        (vec![edit(1, |it| it.enabled = Some(false))], Some(Reason::UserDisabled)),
        (vec![block(1)], Some(Reason::UserBlocked)),
        ((0..10).map(guess).collect(), Some(Reason::PasscodeLocked)),
        (vec![RevokeDevice { device: TOKEN }.into()], Some(Reason::DeviceRevoked)),
        (vec![DeleteUser { user }.into()], Some(Reason::UserUnknown)),
        (vec![RemoveClient { client: client_id(1) }.into()], Some(Reason::ClientRemoved)),
        (vec![edit(1, |it| it.name = Some(name))], None),
    ];
    for (changes, objection) in cases {
        let mut cluster = leased();
        let journal = one_login(&cluster);
        for change in changes {
            cluster.apply(change);
        }
        cluster.now += MINUTE;
        done(&mut cluster, journal);
        assert_eq!(latest(&cluster).alone.expect("it is marked").objection, objection);
        assert_eq!(lease_of(&cluster, LISBON).last_objection.is_some(), objection.is_some());
    }

    let mut cluster = leased();
    let journal = one_login(&cluster);
    cluster.now += MINUTE;
    done(&mut cluster, block(1));
    done(&mut cluster, journal);
    assert_eq!(latest(&cluster).alone.expect("it is marked").objection, None, "blocked later");
}

#[test]
fn offline_sign_in_through_a_gateway_that_was_blocked_meanwhile_is_a_conflict() {
    let sender = [10, 0, 0, 1];
    for (blocked, objection) in [(sender, Some(Reason::GatewayBlocked)), ([10, 0, 0, 2], None)] {
        let mut cluster = leased();
        let mut fork = alone(&cluster);
        let gateway = Some(GatewayIdentity::at(sender.into()).into());
        let login = LoginClaim { gateway, ..claim(&fork, passcode(2, odd(&cluster))) };
        assert_eq!(outcome(&mut fork, login), ACCEPTED);
        let blocked = RadiusGateway { client: client_id(1), address: blocked.into() };
        done(&mut cluster, BlockGateway(blocked));
        done(&mut cluster, journal_of(&mut fork));
        assert_eq!(latest(&cluster).alone.expect("it is marked").objection, objection);
        assert_eq!(lease_of(&cluster, LISBON).last_objection.is_some(), objection.is_some());
    }
}

#[test]
fn a_journal_brings_nothing_back_about_a_person_who_was_erased() {
    let mut cluster = leased();
    let (mut fork, step) = (alone(&cluster), odd(&cluster));
    let login = LoginClaim {
        remote: "203.0.113.77".into(),
        gateway: Some(
            GatewayIdentity::claiming([10, 0, 0, 1].into(), "home-of-alice", None).into(),
        ),
        ..claim(&fork, passcode(2, step))
    };
    assert_eq!(outcome(&mut fork, login), ACCEPTED);
    done(&mut cluster, ErasePerson { user: user_id(1) });
    cluster.state.take_records();
    done(&mut cluster, journal_of(&mut fork));
    let Attempt { user, username, remote, .. } = latest(&cluster);
    assert_eq!((user, &*username, &*remote), (None, "", ""));
    assert_eq!(latest(&cluster).gateway, None);
    let records = cluster.state.take_records();
    assert_eq!(records.len(), 1);
    assert!(!String::from_utf8_lossy(&records[0].bytes).contains("203.0.113.77"));
}

#[test]
fn correction_moves_the_time_of_an_offline_sign_in() {
    let mut cluster = cluster();
    done(&mut cluster, allow(LISBON, "lisbon"));
    cluster.jump_ahead();
    renew(&mut cluster, LISBON, HOLDER);
    let journal = one_login(&cluster);
    cluster.now += MINUTE;
    done(&mut cluster, journal);
    cluster.correct_time();
    assert_eq!(latest(&cluster).decided(), Timestamp(START + 1_000));
}
