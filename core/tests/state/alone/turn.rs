//! The odd time steps are the deputy's, and the even ones the cluster's.

use watchword_core::alone::Turn;
use watchword_core::command::{AddDevice, GiveAppKey, NewDevice, ResyncDevice};
use watchword_core::factor::Algorithm;
use watchword_core::sealed::Sealed;
use watchword_core::user::device::Kind;

use super::*;

#[test]
fn all_steps_are_the_clusters_until_a_deputy_has_claimed_the_token() {
    let mut cluster = cluster();
    let step = odd(&cluster);
    assert_eq!(show(&mut cluster.clone(), step, None), ACCEPTED);
    done(&mut cluster, allow(LISBON, "lisbon"));
    assert_eq!(show(&mut alone(&cluster), step, None), NOT_ITS_TURN);
    assert_eq!(show(&mut cluster, step, None), ACCEPTED);
    renew(&mut cluster, LISBON, HOLDER);
    assert_eq!(show(&mut alone(&cluster), step, None), USED);
}

#[test]
fn the_cluster_accepts_an_odd_step_only_with_the_deputys_note() {
    let mut cluster = leased();
    let step = odd(&cluster);
    for asker in [Asker::AdminTest, Asker::HelpDesk] {
        let test = LoginClaim { asker, ..conclude(cluster.index(), passcode(2, step)) };
        assert_ne!(outcome(&mut cluster, test), ACCEPTED, "{asker:?}");
    }
    assert_eq!(show(&mut cluster, step, None), None);
    assert_eq!(show(&mut cluster, step, NOTE), ACCEPTED);
    assert_eq!(show(&mut cluster, step, NOTE), USED);
    assert_eq!(show(&mut cluster, step + 1, None), ACCEPTED);
    let counted = decide(&mut cluster, passcode(1, 1));
    assert_eq!(counted, Some(Verdict::Accepted(Acceptance::Passcode(device_id(1)))), "HOTP");
}

#[test]
fn a_note_ends_when_another_process_takes_the_lease() {
    let mut cluster = leased();
    give_back(&mut cluster, LISBON);
    renew(&mut cluster, LISBON, HOLDER + 1);
    let step = odd(&cluster);
    assert_eq!(show(&mut alone(&cluster), step, None), ACCEPTED, "it does not know the note");
    assert_eq!(show(&mut cluster, step, NOTE), None);
    assert_eq!(show(&mut cluster, step, Some(HOLDER + 1)), ACCEPTED);
}

#[test]
fn a_deputy_accepts_only_odd_steps_and_an_even_one_is_no_failure() {
    let mut fork = alone(&leased());
    let step = odd(&fork);
    assert_eq!(show(&mut fork, step - 1, None), NOT_ITS_TURN);
    assert_eq!(show(&mut fork, step + 1, NOTE), NOT_ITS_TURN);
    assert_eq!(passcode_failures(&fork), 0);
    assert_eq!(show(&mut fork, step, None), ACCEPTED);
    assert_eq!(show(&mut fork, step, None), USED);
}

#[test]
fn a_deputy_keeps_the_promise_of_its_note() {
    let mut cluster = leased();
    let step = odd(&cluster);
    let mut fork = alone_with(&cluster, |it| it.noted = vec![(TOKEN, step)]);
    assert_eq!(show(&mut cluster, step, NOTE), ACCEPTED, "the deputy does not hear of this");
    assert_eq!(show(&mut fork, step, None), USED);
    fork.now += MINUTE;
    assert_eq!(show(&mut fork, step + 2, None), ACCEPTED);
}

#[test]
fn the_steps_from_the_end_of_a_lease_on_are_the_clusters() {
    let mut cluster = leased();
    let mut fork = alone(&cluster);
    (cluster.now, fork.now) = (START + HOUR, START + HOUR);
    let (last, beyond) = (cluster.step() - 1, cluster.step() + 1);
    assert_eq!(show(&mut cluster, last, None), None);
    assert_eq!(show(&mut fork, last, None), ACCEPTED);
    assert_eq!(show(&mut cluster, beyond, None), ACCEPTED);
    assert_eq!(show(&mut fork, beyond, None), NOT_ITS_TURN);
}

#[test]
fn a_deputy_accepts_no_step_that_a_takeover_would_leave_open() {
    let mut cluster = leased();
    let first = odd(&cluster) + 40;
    done(&mut cluster, ResyncDevice { device: TOKEN, first });
    // The token runs 20 minutes ahead.
    assert_eq!(show(&mut alone(&cluster), first + 2, None), NOT_ITS_TURN);
    renew(&mut cluster, LISBON, HOLDER + 1);
    assert_eq!(show(&mut cluster, first + 2, Some(HOLDER + 1)), ACCEPTED);
}

#[test]
fn a_token_that_the_deputy_may_have_released_is_not_its_own() {
    let mut cluster = leased();
    let mut fork = alone_with(&cluster, |it| it.released = vec![TOKEN]);
    let release = RenewLease { release: vec![TOKEN], ..renewal(&cluster, LISBON, HOLDER) };
    done(&mut cluster, release);
    let step = odd(&cluster);
    assert_eq!(show(&mut cluster, step, None), ACCEPTED);
    assert_ne!(show(&mut fork, step, None), ACCEPTED);
}

#[test]
fn tokens_in_apps_and_with_longer_periods_take_turns_too() {
    let mut cluster = leased();
    let kind = Kind::totp(Sealed::new(&[5; 49]), Algorithm::Sha1, 6, 60);
    let device = NewDevice { kind, ..totp_device(5) };
    done(&mut cluster, AddDevice { user: Some(user_id(1)), device });
    done(&mut cluster, GiveAppKey { device: device_id(9), key: Sealed::new(&[9; 49]) });
    renew(&mut cluster, LISBON, HOLDER);
    let (fork, now) = (alone(&cluster), Timestamp(START));
    let needs_note = Turn::NeedsNote { deputy: LISBON, note: HOLDER };
    for (token, period_ms) in [(device_id(9), 30_000), (device_id(5), MINUTE)] {
        let (even, end) = (START / period_ms, (START + HOUR) / period_ms);
        let turns = |step| [&cluster, &fork].map(|side| side.state.turn(token, step, now));
        assert_eq!(turns(even), [Turn::Ours, Turn::NotOurs]);
        assert_eq!(turns(even + 1), [needs_note, Turn::Ours]);
        assert_eq!(turns(end - 1)[0], needs_note);
        assert_eq!(turns(end + 1), [Turn::Ours, Turn::NotOurs]);
    }
}
