//! A deputy that is cut off hears nothing of a removal, `recover`, a restore or a corrected time.

use watchword_core::command::{Checkpoint, CorrectTime, ReclaimLeases, Recover, RemoveNode};
use watchword_core::node::FOUNDER;

use super::*;

/// Applies `recover` as the command writes it: without a time.
fn recover(cluster: &mut Replica, node: NodeId) {
    let now = std::mem::take(&mut cluster.now);
    done(cluster, Recover { node });
    cluster.now = now;
}

/// A new cluster from `backup`, at `now`.
pub(super) fn restored(backup: &Replica, now: u64) -> Replica {
    let state = restored_now(reloaded(backup).state, now);
    Replica { state, now, log: backup.log.clone() }
}

#[test]
fn recover_and_restore_assume_a_full_lease_that_they_do_not_know() {
    let mut old = cluster();
    done(&mut old, allow(LISBON, "lisbon"));
    // The lease is taken only in entries that are lost, by a leader whose clock is a little ahead.
    let mut lost = old.clone();
    old.now = START + 5 * HOUR + 25_000;
    lost.now = old.now + 15_000;
    renew(&mut lost, LISBON, HOLDER);
    let mut recovered = old.clone();
    recover(&mut recovered, FOUNDER);

    for cluster in [recovered, restored(&old, old.now)] {
        let mut cluster = reloaded(&cluster);
        done(&mut cluster, Checkpoint);
        let (mut cluster, mut fork) = (reloaded(&cluster), alone(&lost));
        (cluster.now, fork.now) = (START + 6 * HOUR, START + 6 * HOUR);
        let step = odd(&cluster);
        assert_eq!(show(&mut fork, step, None), ACCEPTED);
        assert_eq!(show(&mut cluster, step, NOTE), NOT_ITS_TURN);
        assert_eq!(show(&mut cluster, step + 1, None), ACCEPTED);
        refuses(&mut cluster, journal_of(&mut fork).into(), Refusal::LeaseChanged);
        cluster.now += 10 * MINUTE;
        assert_eq!(show(&mut cluster, step + 20, None), ACCEPTED);
    }
}

#[test]
fn a_deputy_that_survives_recover_keeps_its_lease_and_hands_in_its_journal() {
    let mut cluster = leased();
    let (mut fork, step) = (alone(&cluster), odd(&cluster));
    assert_eq!(show(&mut fork, step, None), ACCEPTED);
    recover(&mut cluster, LISBON);
    assert_eq!(show(&mut cluster, step, None), None);
    renew(&mut cluster, LISBON, HOLDER + 1);
    done(&mut cluster, journal_of(&mut fork));
    assert_eq!(show(&mut cluster, step, Some(HOLDER + 1)), USED);
    assert_eq!(cluster.state.leases().lost_until(Timestamp(cluster.now)), None);
}

#[test]
fn recover_and_restore_close_no_step_where_no_site_may_go_on_alone() {
    let mut recovered = cluster();
    recover(&mut recovered, FOUNDER);
    for mut cluster in [recovered, restored(&cluster(), START)] {
        cluster.now += 10 * MINUTE;
        let step = odd(&cluster);
        assert_eq!(show(&mut cluster, step, None), ACCEPTED);
    }
}

#[test]
fn a_removed_deputy_keeps_its_steps_until_its_lease_has_passed() {
    let mut cluster = leased();
    done(&mut cluster, RemoveNode { node: LISBON });
    let renewal = renewal(&cluster, LISBON, HOLDER).into();
    refuses(&mut cluster, renewal, Refusal::NodeRemoved(LISBON));
    cluster.now += HOUR;
    done(&mut cluster, Checkpoint);
    let last = cluster.step() - 1;
    assert_eq!(show(&mut cluster, last, None), None);

    cluster.now += 10 * MINUTE;
    done(&mut cluster, Checkpoint);
    assert_eq!(cluster.state.leases().iter().count(), 0);
    assert_eq!(cluster.state.leases().deputy_of(TOKEN), None);
    // The clocks were ahead.
    let mut cluster = reloaded(&cluster);
    cluster.now = START + HOUR;
    done(&mut cluster, CorrectTime);
    assert_eq!(show(&mut cluster, last, None), NOT_ITS_TURN);
    assert_eq!(show(&mut cluster, last + 2, None), ACCEPTED);
}

#[test]
fn reclaiming_frees_only_the_steps_that_a_deputy_which_is_off_cannot_have_accepted() {
    let (mut removed, mut recovered) = (leased(), leased());
    is_invalid(&mut removed, ReclaimLeases, "no leases are held by unreachable");
    done(&mut removed, RemoveNode { node: LISBON });
    recover(&mut recovered, FOUNDER);
    for mut cluster in [removed, recovered] {
        done(&mut cluster, ReclaimLeases);
        cluster.now += 5 * MINUTE;
        let step = odd(&cluster);
        assert_eq!(show(&mut cluster, step, NOTE), NOT_ITS_TURN, "a token may run so far ahead");
        cluster.now += 2 * MINUTE;
        assert_eq!(show(&mut cluster, step + 4, None), ACCEPTED);
    }
}

#[test]
fn a_lease_that_has_lapsed_only_by_a_wrong_clock_frees_no_step() {
    let mut cluster = leased();
    let step = odd(&cluster);
    assert_eq!(show(&mut alone(&cluster), step, None), ACCEPTED);
    done(&mut cluster, move_alice("oslo"));
    done(&mut cluster, allow(OSLO, "oslo"));
    cluster.now += 3 * HOUR;
    renew(&mut cluster, OSLO, 81);
    assert_eq!(cluster.state.leases().deputy_of(TOKEN), Some(OSLO));
    cluster.now = START;
    done(&mut cluster, CorrectTime);
    assert_eq!(show(&mut alone_with(&cluster, |it| it.deputy = OSLO), step, None), NOT_ITS_TURN);
    assert_eq!(show(&mut cluster, step, Some(81)), NOT_ITS_TURN);
    // The administrator's word is about deputies that are gone, and the first one is still a member.
    done(&mut cluster, ReclaimLeases);
    cluster.now += HOUR / 2;
    let later = odd(&cluster);
    assert_eq!(show(&mut cluster, later, Some(81)), NOT_ITS_TURN);
}

#[test]
fn a_correction_of_the_time_moves_no_lease_and_revives_no_step_of_the_deputy() {
    let mut cluster = cluster();
    done(&mut cluster, allow(LISBON, "lisbon"));
    cluster.now += 3 * HOUR;
    renew(&mut cluster, LISBON, HOLDER);
    // The deputy goes on with the clock that is ahead.
    let (mut fork, ahead) = (alone(&cluster), odd(&cluster));
    assert_eq!(show(&mut fork, ahead, None), ACCEPTED);
    let before = lease_of(&cluster, LISBON);
    cluster.now = START;
    done(&mut cluster, CorrectTime);
    assert_eq!(lease_of(&cluster, LISBON), before);
    done(&mut cluster, journal_of(&mut fork));
    let present = odd(&cluster);
    assert_eq!(show(&mut cluster, present, NOTE), ACCEPTED, "she is not shut out until then");
    cluster.now += 3 * HOUR;
    assert_eq!(show(&mut reloaded(&cluster), ahead, NOTE), USED);
}

#[test]
fn a_step_that_was_handed_in_while_the_clusters_time_was_ahead_stays_used() {
    let mut cluster = leased();
    let (mut fork, step) = (alone(&cluster), odd(&cluster));
    assert_eq!(show(&mut fork, step, None), ACCEPTED);
    cluster.now += 30 * MINUTE;
    let ahead = cluster.step();
    assert_eq!(show(&mut cluster, ahead, None), ACCEPTED);
    done(&mut cluster, journal_of(&mut fork));
    cluster.now = START + 10_000;
    done(&mut cluster, CorrectTime);
    assert_eq!(show(&mut cluster, step, NOTE), USED);
}

#[test]
fn a_snapshot_has_the_leases_and_is_no_fork() {
    let mut cluster = leased();
    let (mut fork, step) = (alone(&cluster), odd(&cluster));
    assert_eq!(show(&mut fork, step, None), ACCEPTED);
    renew(&mut cluster, LISBON, HOLDER + 1);
    done(&mut cluster, journal_of(&mut fork));
    let copy = reloaded(&cluster);
    assert_eq!(lease_of(&copy, LISBON), lease_of(&cluster, LISBON));
    assert_eq!(copy.state.leases().deputy_of(TOKEN), Some(LISBON));
    assert!(fork.state.is_fork() && !copy.state.is_fork());
}
