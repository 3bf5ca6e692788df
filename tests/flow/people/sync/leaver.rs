//! Leavers are disabled and later deleted, unless they look like an accident.

use watchword_api::{
    self as api, AlertKind, LeaverApproval, RuleSpec, SignIn, SourceEdit, UserState,
};

use super::{
    MOMENT, add_source, alerts, counts, edit, hire, names, preview, rules, run, show, with_people,
};
use crate::admin::owner::{PASSWORD, appoint};
use crate::harness::{
    Accepted, Outcome as _, ReadFault, Rejected, days, flow, flow_at_both_levels, text,
};

#[test]
fn a_read_that_breaks_off_disables_only_those_whom_it_has_read_as_disabled() {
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
            (1, 1, true),
            "{failed:?}"
        );
        at.company().set_fault("corp", None);
        assert_eq!(run(&at).await.left, 1);
    });
}

#[test]
fn fifty_leavers_are_refused_after_the_next_sync_and_return_with_their_methods() {
    flow_at_both_levels(async |at| {
        with_people(&at, 52).await;
        let codes = at.add_codes("p49", 1).await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        (0..50).for_each(|number| at.company().change(number, |it| it.is_disabled = true));
        at.company().delete(50);
        run(&at).await;
        assert_eq!(counts(&at).await, [1, 51, 0]);
        assert_eq!(vpn.login("p49", &codes[0]).await, Rejected);
        hire(&at, 50);
        assert_eq!(run(&at).await.returned, 50);
        assert_eq!(vpn.login("p49", &codes[0]).await, Accepted);
    });
}

#[test]
fn password_reset_in_the_directory_ends_the_session() {
    flow_at_both_levels(async |at| {
        let passcode = Some(at.user("p0").with_password(PASSWORD).with_hotp().await.passcode(0));
        hire(&at, 1);
        add_source(&at, "corp", RuleSpec::default()).await;
        assert_eq!(run(&at).await.linked, 1);
        appoint(&at, "p0", "helpdesk").await;
        let (username, password) = ("p0".to_owned(), text(PASSWORD));
        let session =
            at.sign_in(SignIn { username, password, passcode, ..SignIn::default() }).await;
        let list = || api::ListUsers { query: api::UserFilter::default() };
        at.company().change(0, |_| {});
        run(&at).await;
        at.perform_as(&session, list()).await.done();

        let reset = at.look(|state| state.time()).plus_ms(1);
        at.company().change(0, |it| it.password_changed = reset);
        run(&at).await;
        at.perform_as(&session, list()).await.refused();
    });
}

#[test]
fn many_who_vanish_wait_with_an_alert_until_they_are_approved() {
    flow(async |at| {
        with_people(&at, 8).await;
        (0..5).for_each(|number| at.company().set_hidden(number, true));
        assert!(!preview(&at, SourceEdit::default()).await.needs_approval);
        at.company().set_hidden(7, true);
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
        (0..501).for_each(|number| at.company().set_hidden(number, true));
        let ended = run(&at).await;
        assert_eq!((ended.left, ended.waiting), (0, 501), "{ended:?}");
    });
}

#[test]
fn small_company_that_vanishes_waits_a_day_even_if_the_sync_is_paused() {
    flow(async |at| {
        with_people(&at, 3).await;
        (0..3).for_each(|number| at.company().set_hidden(number, true));
        assert_eq!(run(&at).await.waiting, 3);
        at.company().set_hidden(0, false);
        run(&at).await;
        edit(&at, SourceEdit { paused: Some(true), ..SourceEdit::default() }).await;
        assert_eq!(counts(&at).await, [3, 0, 2]);
        at.pass(days(1)).await;
        at.wait(2 * MOMENT).await;
        assert_eq!(counts(&at).await, [1, 2, 0]);
    });
}

#[test]
fn wrong_filter_disables_as_its_preview_says_and_its_correction_restores_everything() {
    flow(async |at| {
        with_people(&at, 3).await;
        at.set_pin("p0", "481516").await.done();
        let wrong = || rules(RuleSpec { filter: text("(uid=typo)"), ..RuleSpec::default() });
        let expected = preview(&at, wrong()).await;
        assert_eq!(
            (names(&expected.left), expected.needs_approval),
            (vec!["p0", "p1", "p2"], false)
        );
        edit(&at, wrong()).await;
        at.wait(MOMENT).await;
        assert_eq!(counts(&at).await, [0, 3, 0]);

        edit(&at, rules(RuleSpec::default())).await;
        at.wait(MOMENT).await;
        assert_eq!(counts(&at).await, [3, 0, 0]);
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
