//! Leavers: the brake, approvals, the last owner, returning and deletion.

use proptest::prelude::*;
use watchword_core::State;
use watchword_core::access::permission::Permission;
use watchword_core::command::{CorrectTime, RemoveClient};
use watchword_core::limits::{LEAVER_WINDOW_MS, SWEPT_MAX};
use watchword_core::login::access::policy::exempts;
use watchword_core::login::attempt::Exemption;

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
    let expected = User { link: None, was_leaver: true, ..before };
    assert_eq!(User { link: None, ..replica.linked(1).1 }, expected);
}

#[test]
fn many_who_vanish_wait_a_day_and_in_front_of_nobody() {
    let mut replica = with_people(crowd(1..=10));
    assert_eq!(replica.clone().run(vanished(1..=5)), [SyncEffect::Left; 5]);
    let run = replica.ticket(CORP);
    for (leavers, leavers_to_come) in [(1..=4, 3), (5..=7, 4)] {
        replica.outcomes(SyncPeople {
            leavers_to_come,
            ..replica.batch(CORP, run, vanished(leavers))
        });
    }
    assert_eq!(replica.apply(end_run(CORP, run, None)), Applied::Done);
    replica.now += DAY_MS - 1;
    let later = [vanished([1, 8]), gone([2, 9])].concat();
    let [unchanged, left] = [SyncEffect::Unchanged, SyncEffect::Left];
    assert_eq!(replica.run(later), [unchanged, left, left, left]);
    replica.sweep(CORP);
    assert_eq!((replica.enabled_count(), replica.state.waiting_count(CORP)), (7, 6));
    replica.now += 1;
    replica.sweep(CORP);
    assert_eq!((replica.enabled_count(), replica.state.waiting_count(CORP)), (1, 0));
}

#[test]
fn vanished_administrator_has_no_role_until_she_is_back() {
    let mut replica = with_sources();
    replica.change(&root(), new_user(1, "p1", Vec::new()));
    replica.run(crowd(1..=6));
    replica.change(&root(), grant(1, "administrator", &[]));
    let may_edit = |replica: &Replica| {
        let actor = Actor::Administrator { user: user_id(1), through: "".into() };
        replica.state.check_permission(&actor, Permission::EditUsers, None).is_ok()
    };
    assert_eq!(replica.run(vanished(1..=6)), [SyncEffect::Waiting; 6]);
    assert!(!may_edit(&replica));
    replica.run(crowd([1]));
    assert!(may_edit(&replica));
}

#[test]
fn return_does_not_enable_a_user_whom_an_administrator_has_disabled() {
    let mut replica = with_sources();
    replica.change(&root(), new_user(1, "p1", Vec::new()));
    replica.change(&root(), edit(1, |it| it.enabled = Some(false)));
    assert_eq!(replica.run(crowd([1])), [SyncEffect::Linked]);
    replica.run(gone([1]));
    assert_eq!(replica.run(crowd([1])), [SyncEffect::Returned]);
    assert_eq!(replica.enabled_count(), 0);
    replica.change(&root(), edit(1, |it| it.enabled = Some(true)));
}

#[test]
fn at_level_5_a_node_is_told_to_approve_the_leavers_whom_apply_holds() {
    let mut replica = add_sources(Replica::at_level(5));
    replica.run(crowd(1..=7));
    assert_eq!(replica.run(gone(1..=6)), [SyncEffect::Waiting; 6]);
    replica.approve(CORP, replica.state.overdue_approval(CORP).expect("an approval"));
    assert_eq!((replica.enabled_count(), replica.state.overdue_approval(CORP)), (1, None));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn whoever_is_reported_as_gone_or_disabled_is_disabled_at_once(
        runs in prop::collection::vec(prop::collection::vec(0..4usize, 12), 1..6),
    ) {
        let all = [Presence::Active, Presence::Disabled, Presence::Gone, Presence::Vanished];
        let mut replica = with_people(crowd(1..=12));
        replica.edit_source(|source| source.leaver_limit = 1);
        for run in runs {
            let reports = crowd(1..=12).into_iter().zip(&run);
            replica.run(reports.map(|(it, &place)| SourcePerson { presence: all[place], ..it }).collect());
            for (n, place) in (1..).zip(run).filter(|(_, place)| all[*place] != Presence::Vanished) {
                prop_assert_eq!(replica.linked(n).1.enabled, all[place] == Presence::Active);
            }
        }
    }
}

#[test]
fn an_approval_covers_only_the_leavers_that_were_shown() {
    let mut replica = with_people(crowd(1..=10));
    replica.edit_source(|source| source.leaver_limit = 0);
    replica.run(vanished(1..=6));
    let shown = replica.state.waiting_version(CORP);
    replica.run([vanished([7]), crowd([1])].concat());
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
    replica.run(vanished(all()));
    let index = replica.index();
    replica.approve(CORP, replica.state.waiting_version(CORP));
    assert_eq!((replica.enabled_count(), replica.index()), (0, index + 3));
}

#[test]
fn after_the_directory_is_visible_again_only_the_real_leaver_goes() {
    let mut replica = with_people(crowd(1..=10));
    let filter = |text: &str| [SyncRule { filter: text.into(), ..SyncRule::default() }].into();
    replica.edit_source(|source| source.rules = filter("(wrong=1)"));
    assert_eq!(replica.run(vanished(1..=10)), [SyncEffect::Waiting; 10]);
    replica.sweep(CORP);
    assert_eq!(replica.enabled_count(), 10);
    replica.edit_source(|source| source.rules = filter(""));
    assert_eq!(replica.run([crowd(1..=9), vanished([10])].concat()), [SyncEffect::Unchanged; 10]);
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
    for leavers in [gone(1..=2), vanished(1..=2)] {
        let mut replica = with_sources();
        for n in [1, 2] {
            replica.change(&root(), new_user(n, &format!("p{n}"), vec![hotp_device(n)]));
            replica.change(&root(), grant(n, "owner", &[]));
        }
        replica.edit_source(|it| it.leaver_limit = 0);
        replica.run(crowd(1..=2));
        replica.confirm_links(CORP);
        assert_eq!(replica.run(crowd(1..=2)), [SyncEffect::Linked; 2]);
        replica.run(leavers);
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
