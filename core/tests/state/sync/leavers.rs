//! Leavers: the brake, approvals, the last owner, returning and deletion.

use watchword_core::State;
use watchword_core::command::{CorrectTime, RemoveClient};
use watchword_core::limits::{LEAVER_WINDOW_MS, SWEPT_MAX};
use watchword_core::login::attempt::Exemption;
use watchword_core::login::policy::exempts;
use watchword_core::sync::Linking;

use super::*;
use crate::access::revocation::{bypass, edit, grant};

#[test]
fn a_leaver_is_disabled_and_has_everything_again_on_returning() {
    let mut replica = with_sources();
    replica.change(&root(), new_user(1, "alice", vec![hotp_device(1)]));
    replica.change(&root(), edit(1, |it| it.pin = Some(Some(new_pin()))));
    replica.run(vec![person(1, "alice")]);
    let before = replica.linked(1).1;
    replica.change(&root(), bypass(1));

    let disabled = SourcePerson { presence: Presence::Disabled, ..person(1, "alice") };
    assert_eq!(replica.run(vec![disabled]), [SyncEffect::Left]);
    let leaver = replica.linked(1).1;
    assert!(!leaver.enabled && leaver.bypass.is_none(), "{leaver:?}");
    assert!(!exempts(None, &leaver, Timestamp(replica.now), Exemption::Disabled));

    assert_eq!(replica.run(vec![person(1, "alice")]), [SyncEffect::Returned]);
    assert_eq!(User { link: None, ..replica.linked(1).1 }, User { link: None, ..before });
}

#[test]
fn one_leaver_too_many_makes_all_of_a_run_wait() {
    let mut replica = with_people(crowd(1..=10));
    assert_eq!(replica.clone().run(gone(1..=5)), [SyncEffect::Left; 5]);
    let run = replica.ticket(CORP);
    for (leavers, leavers_to_come) in [(1..=4, 2), (5..=6, 0)] {
        replica.outcomes(SyncPeople { leavers_to_come, ..replica.batch(CORP, run, gone(leavers)) });
    }
    assert_eq!(replica.apply(end_run(CORP, run, None)), Applied::Done);
    replica.now += DAY_MS;
    assert_eq!(replica.run(gone([1])), [SyncEffect::Unchanged]);
    replica.sweep(CORP);
    assert_eq!((replica.enabled_count(), replica.state.waiting_count(CORP)), (10, 6));
}

#[test]
fn many_small_runs_do_not_slip_past_the_brake() {
    let mut replica = with_people(crowd(1..=10));
    for n in 1..=5 {
        assert_eq!(replica.run(gone([n])), [SyncEffect::Left]);
    }
    let mut later = replica.clone();
    assert_eq!(replica.run(gone([6])), [SyncEffect::Waiting]);
    later.now += LEAVER_WINDOW_MS + 1;
    assert_eq!(later.run(gone(6..=10)), [SyncEffect::Left; 5]);
}

#[test]
fn an_approval_covers_only_the_leavers_that_were_shown() {
    let mut replica = with_people(crowd(1..=10));
    replica.run(gone(1..=6));
    let shown = replica.state.waiting_version(CORP);
    replica.run([gone([7]), crowd([1])].concat());
    replica.approve(CORP, shown);
    let enabled: Vec<_> = (1..=10).filter(|&n| replica.linked(n).1.enabled).collect();
    assert_eq!(enabled, [1, 7, 8, 9, 10]);
    let waiting: Vec<_> = replica.state.waiting_leavers(CORP).map(|(id, _)| id).collect();
    assert_eq!(waiting, [replica.linked(7).0]);
}

#[test]
fn an_approval_of_many_takes_several_entries() {
    let all = || 1..=u16::try_from(SWEPT_MAX).expect("small") + 1;
    let mut replica = with_people(crowd(all()));
    replica.run(gone(all()));
    let index = replica.index();
    replica.approve(CORP, replica.state.waiting_version(CORP));
    assert_eq!((replica.enabled_count(), replica.index()), (0, index + 3));
}

#[test]
fn after_a_wrong_filter_is_corrected_only_the_real_leaver_goes() {
    let mut replica = with_people(crowd(1..=10));
    let filter = |text: &str| [SyncRule { filter: text.into(), ..SyncRule::default() }].into();
    replica.edit_source(|source| source.rules = filter("(wrong=1)"));
    assert_eq!(replica.run(gone(1..=10)), [SyncEffect::Waiting; 10]);
    replica.sweep(CORP);
    assert_eq!(replica.enabled_count(), 10);
    replica.edit_source(|source| source.rules = filter(""));
    assert_eq!(replica.run([crowd(1..=9), gone([10])].concat()), [SyncEffect::Unchanged; 10]);
    replica.sweep(CORP);
    assert_eq!((replica.enabled_count(), replica.state.waiting_count(CORP)), (9, 0));
}

#[test]
fn the_later_of_two_reports_in_a_batch_counts() {
    let mut replica = with_people(crowd([1]));
    replica.run([gone([1]), crowd([1])].concat());
    assert_eq!(replica.enabled_count(), 1);
}

#[test]
fn no_run_and_no_approval_removes_the_last_owner() {
    for leaver_limit in [5, 0] {
        let mut replica = with_sources();
        for n in [1, 2] {
            replica.change(&root(), new_user(n, &format!("p{n}"), vec![hotp_device(n)]));
            replica.change(&root(), grant(n, "owner", &[]));
        }
        replica
            .edit_source(|it| (it.linking, it.leaver_limit) = (Linking::Everybody, leaver_limit));
        assert_eq!(replica.run(crowd(1..=2)), [SyncEffect::Linked; 2]);
        replica.run(gone(1..=2));
        replica.approve(CORP, replica.state.waiting_version(CORP));
        assert_eq!(replica.state.owners_who_can_sign_in(&replica.state), [user_id(2)]);
        assert_eq!(replica.problems(CORP), [(object(2), PersonProblem::LastOwner)]);
        assert_eq!(replica.run(gone([2])), [SyncEffect::PassedOver]);
    }
}

#[test]
fn a_leaver_is_deleted_only_after_the_time_and_a_successful_run() {
    let mut replica = with_people(crowd(1..=2));
    replica.edit_source(|source| source.delete_after_days = Some(30));
    replica.run(gone([1]));
    replica.now += 30 * DAY_MS - 1;
    replica.run(Vec::new());
    replica.sweep(CORP);
    replica.now += 1;
    // The person may be back, and nobody can know.
    replica.apply(end_run(CORP, replica.ticket(CORP), Some("no server answers")));
    replica.sweep(CORP);
    assert_eq!(replica.state.user_count(), 2);

    let mut for_ever = replica.clone();
    for_ever.edit_source(|source| source.delete_after_days = None);
    for (replica, users) in [(&mut replica, 1), (&mut for_ever, 2)] {
        replica.run(Vec::new());
        replica.sweep(CORP);
        assert_eq!(replica.state.user_count(), users);
    }
    let events = replica.take_events();
    let last = events.last().expect("a record");
    assert_eq!((last.action.as_str(), last.about.as_str()), ("user.delete", "p1"));
}

#[test]
fn a_clock_that_was_ahead_neither_delays_a_deletion_nor_keeps_the_brake_on() {
    let mut replica = with_people(crowd(1..=6));
    replica.now += 400 * DAY_MS;
    replica.run(gone(1..=5));
    replica.now = START + 1_000;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    let restored = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    let deletion = restored.link(replica.linked(1).0).and_then(|it| restored.deletion_time(it));
    assert_eq!(deletion, Some(Timestamp(replica.now + 90 * DAY_MS)));
    assert!(!restored.needs_sweep(CORP, Timestamp(replica.now)));
    replica.now += LEAVER_WINDOW_MS + 1;
    assert_eq!(replica.run(gone([6])), [SyncEffect::Left]);
}

#[test]
fn no_leaver_is_deleted_while_unknown_users_pass() {
    let mut replica = with_people(crowd(1..=2));
    replica.begin_roll_out();
    replica.run(gone([1]));
    replica.now += 100 * DAY_MS;
    replica.run(Vec::new());
    replica.sweep(CORP);
    assert!(replica.holder("p1").is_some());
    replica.change(&root(), RemoveClient { client: client_id(7) });
    replica.sweep(CORP);
    assert_eq!(replica.holder("p1"), None);
}
