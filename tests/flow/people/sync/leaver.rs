//! Leavers are disabled and later deleted, unless they look like an accident.

use watchword_api::{self as api, AlertKind, LeaverApproval, RuleSpec, SourceEdit, UserState};

use super::{MOMENT, alerts, counts, edit, hire, names, preview, rules, run, show, with_people};
use crate::harness::{Outcome as _, ReadFault, days, flow, text};

#[test]
fn a_read_that_breaks_off_disables_nobody() {
    flow(async |at| {
        with_people(&at, 6).await;
        hire(&at, 7);
        at.company().change(0, |it| it.is_disabled = true);
        at.company().delete(1);
        // Only the end is missing.
        at.company().set_fault("corp", Some(ReadFault::FailAfter(3)));
        let failed = run(&at).await;
        assert_eq!(
            (failed.added, failed.left, failed.failure.is_some()),
            (1, 0, true),
            "{failed:?}"
        );
        at.company().set_fault("corp", None);
        assert_eq!(run(&at).await.left, 2);
    });
}

#[test]
fn one_leaver_too_many_makes_all_wait_with_an_alert_whichever_batch_they_are_in() {
    flow(async |at| {
        with_people(&at, 8).await;
        (0..5).for_each(|number| at.company().change(number, |it| it.is_disabled = true));
        assert!(!preview(&at, SourceEdit::default()).await.needs_approval);
        at.company().delete(7);
        assert!(preview(&at, SourceEdit::default()).await.needs_approval);
        let ended = run(&at).await;
        assert_eq!((ended.left, ended.waiting), (0, 6), "{ended:?}");
        assert_eq!(at.view("p0").await.state, UserState::Enabled);
        let alert = alerts(&at, AlertKind::Leavers).await.concat();
        assert!(alert.starts_with("6 users from sync source \"corp\" are pending"), "{alert}");

        let name = || "corp".to_owned();
        let version = at.perform(api::ListWaitingLeavers { name: name() }).await.done().version;
        at.perform(api::ApproveLeavers { name: name(), body: LeaverApproval { version } })
            .await
            .done();
        assert_eq!(counts(&at).await, [2, 6, 0]);
        assert_eq!(alerts(&at, AlertKind::Leavers).await, [""; 0]);
    });
}

#[test]
fn the_brake_counts_the_leavers_of_later_entries_before_it_lets_the_first_go() {
    flow(async |at| {
        at.company().set_page(500);
        with_people(&at, 502).await;
        edit(&at, SourceEdit { leaver_limit: Some(500), ..SourceEdit::default() }).await;
        at.wait(MOMENT).await;
        (0..501).for_each(|number| at.company().delete(number));
        let ended = run(&at).await;
        assert_eq!((ended.left, ended.waiting), (0, 501), "{ended:?}");
    });
}

#[test]
fn a_wrong_filter_makes_even_a_small_company_wait() {
    flow(async |at| {
        with_people(&at, 3).await;
        at.set_pin("p0", "481516").await.done();
        let wrong = || rules(RuleSpec { filter: text("(uid=typo)"), ..RuleSpec::default() });
        let expected = preview(&at, wrong()).await;
        edit(&at, wrong()).await;
        at.wait(MOMENT).await;
        assert_eq!(at.view("p0").await.state, UserState::Enabled);
        assert_eq!(
            (names(&expected.left), expected.needs_approval),
            (vec!["p0", "p1", "p2"], true)
        );
        assert_eq!(counts(&at).await[1..], [0, 3]);

        at.company().delete(2);
        let corrected = preview(&at, rules(RuleSpec::default())).await;
        assert_eq!((names(&corrected.left), corrected.needs_approval), (vec!["p2"], false));
        assert_eq!((corrected.returned.count, corrected.unchanged), (0, 2), "nobody was disabled");
        edit(&at, rules(RuleSpec::default())).await;
        at.wait(MOMENT).await;
        assert_eq!(counts(&at).await, [2, 1, 0]);
        assert!(at.view("p0").await.has_pin);
    });
}

#[test]
fn a_leaver_who_comes_back_in_time_has_everything_and_another_is_deleted() {
    flow(async |at| {
        with_people(&at, 3).await;
        edit(&at, SourceEdit { delete_after_days: Some(2), ..SourceEdit::default() }).await;
        at.set_pin("p0", "481516").await.done();
        (0..2).for_each(|number| at.company().delete(number));
        assert_eq!(run(&at).await.left, 2);
        at.pass(days(1)).await;
        hire(&at, 1);
        assert_eq!(run(&at).await.returned, 1);
        assert_eq!(counts(&at).await, [2, 1, 0]);
        at.pass(days(1) + days(1) / 2).await;
        at.wait(2 * MOMENT).await;
        assert_eq!(counts(&at).await, [2, 0, 0]);
        assert!(at.view("p0").await.has_pin);
    });
}

#[test]
fn after_a_restore_an_alert_stands_until_a_run_has_found_the_later_leavers() {
    flow(async |at| {
        with_people(&at, 2).await;
        let backup = at.backup().await;
        at.company().delete(0);
        at.company().set_fault("corp", Some(ReadFault::FailAfter(0)));
        at.restore(backup).await;
        at.wait(2 * MOMENT).await;
        assert!(show(&at, "corp").await.failing_since.is_some(), "a run has started by itself");
        let alert = alerts(&at, AlertKind::Restore).await.concat();
        assert!(alert.contains("\"corp\" were restored from a backup"), "{alert}");

        at.company().set_fault("corp", None);
        assert_eq!(run(&at).await.left, 1);
        assert_eq!(alerts(&at, AlertKind::Restore).await, [""; 0]);
    });
}
