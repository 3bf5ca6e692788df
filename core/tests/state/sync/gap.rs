//! The first sync after a gap.

use watchword_core::command::LoginClaim;
use watchword_core::login::attempt::{Reason, Verdict};

use super::*;

/// Alice, who has a TOTP token, and nine others come from `corp`. An hour ago, the cluster stopped.
fn stopped() -> Replica {
    let mut replica = with_sources();
    replica.change(&root(), new_user(1, "alice", vec![totp_device(1)]));
    replica.change(&root(), new_user(2, "local", vec![totp_device(2)]));
    replica.run([vec![person(1, "alice")], crowd(2..=10)].concat());
    replica.now += 3_600_000;
    replica
}

fn after_long_gap() -> Replica {
    let mut replica = stopped();
    replica.recover_at(replica.now, Some(START + 600_000));
    replica
}

fn waits(replica: &mut Replica, n: u8, name: &str) -> bool {
    let login = conclude(replica.index(), passcode(n, replica.step()));
    match replica.verdict(LoginClaim { user: Some(user_id(n)), username: name.into(), ..login }) {
        Verdict::Accepted(_) => false,
        Verdict::Refused(Reason::AwaitingSync) => true,
        other => panic!("{other:?}"),
    }
}

#[test]
fn directory_users_wait_for_the_first_sync_five_minutes_at_most() {
    let mut replica = after_long_gap();
    assert!(waits(&mut replica, 1, "alice"));
    assert!(!waits(&mut replica, 2, "local"));
    let mut synced = replica.clone();
    synced.run(Vec::new());
    assert!(!waits(&mut synced, 1, "alice"));

    assert_eq!(replica.apply(end_run(CORP, replica.ticket(CORP), Some("down"))), Applied::Done);
    replica.now += 299_999;
    assert!(waits(&mut replica, 1, "alice"));
    replica.now += 1;
    assert!(!waits(&mut replica, 1, "alice"));
}

#[test]
fn after_a_short_gap_a_sync_is_due_and_nobody_waits() {
    let mut replica = stopped();
    replica.short_gap();
    assert!(replica.state.source_status(CORP).expect("a source").is_run_wanted());
    assert!(!waits(&mut replica, 1, "alice"));
    assert_eq!(replica.run(vanished(2..=8)), [SyncEffect::Waiting; 7]);
}

#[test]
fn only_the_first_sync_after_a_long_gap_holds_no_leavers() {
    let mut replica = after_long_gap();
    replica.keep_everything();
    assert_eq!(replica.clone().run(vanished(2..=8)), [SyncEffect::Left; 7]);
    replica.run(Vec::new());
    assert_eq!(replica.run(vanished(2..=8)), [SyncEffect::Waiting; 7]);
}
