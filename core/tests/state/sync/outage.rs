//! What a sync does to a password that is stored for an outage.

use watchword_core::command::UnlinkUser;
use watchword_core::outage::OutageObstacle;

use super::*;

const HOUR_MS: u64 = 3_600_000;

fn alice(password_changed: u64) -> Vec<SourcePerson> {
    vec![SourcePerson { password_changed: Some(Timestamp(password_changed)), ..person(1, "alice") }]
}

fn planned() -> Replica {
    let mut replica = with_sources();
    replica.change(&root(), new_user(1, "alice", vec![hotp_device(1)]));
    replica.run(alice(7));
    replica.plan_for_alice();
    replica.run(alice(7));
    assert!(replica.has_stored_password(), "an unchanged run deletes nothing");
    replica
}

#[test]
fn new_password_deletes_the_hash_and_the_old_one_is_not_stored_again() {
    let mut replica = planned();
    replica.run(alice(8));
    assert!(!replica.has_stored_password());
    let access =
        replica.state.outage_access(directory_id(1), user_id(1), client_id(7), Timestamp(START));
    assert_eq!(access.err(), Some(OutageObstacle::PasswordChanged));
    replica.now += HOUR_MS - 1;
    assert!(!replica.stores_password(), "Active Directory still accepts the old password");
    replica.now += 1;
    assert!(replica.stores_password());
}

#[test]
fn leaver_loses_the_hash_for_good() {
    for report in [gone([1]), vanished([1])] {
        let mut replica = planned();
        replica.run(report);
        assert!(!replica.has_stored_password());
        assert!(!replica.stores_password());
        replica.run(alice(7));
        assert!(!replica.has_stored_password());
    }
}

#[test]
fn unlinked_user_loses_the_hash() {
    let mut replica = planned();
    replica.change(&root(), UnlinkUser { user: user_id(1) });
    assert!(!replica.has_stored_password());
}
