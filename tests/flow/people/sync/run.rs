//! The leader makes runs, whatever happens to it or to a directory.

use watchword_api::{self as api, AlertKind, RuleSpec, SourceEdit, UserState};

use super::{
    MOMENT, add_source, alerts, audited, counts, edit, hire, names, preview, rules, run, show,
    start, with_people,
};
use crate::harness::{Outcome as _, ReadFault, flow, flow_of_three, minutes, text};

#[test]
fn runs_begin_with_the_first_that_is_asked_for_and_then_keep_their_interval() {
    flow(async |at| {
        hire(&at, 2);
        add_source(&at, "corp", RuleSpec::default()).await;
        at.pass(minutes(10)).await;
        at.wait(2 * MOMENT).await;
        assert_eq!(counts(&at).await, [0, 0, 0]);
        run(&at).await;

        hire(&at, 3);
        at.pass(minutes(4)).await;
        at.wait(2 * MOMENT).await;
        assert_eq!(counts(&at).await, [2, 0, 0]);
        at.pass(minutes(2)).await;
        at.wait(2 * MOMENT).await;
        assert_eq!(counts(&at).await, [3, 0, 0]);
        assert_eq!(audited(&at, "source.run").await, ["corp", "corp"]);
        assert_eq!(at.counted(r#"watchword_sync_people_total{source="corp",effect="added"}"#), 3);

        edit(&at, SourceEdit { paused: Some(true), ..SourceEdit::default() }).await;
        hire(&at, 4);
        at.pass(minutes(10)).await;
        at.wait(2 * MOMENT).await;
        assert_eq!(counts(&at).await, [3, 0, 0]);
    });
}

#[test]
fn a_run_without_changes_writes_only_its_result_even_if_it_reads_everybody() {
    flow(async |at| {
        with_people(&at, 9).await;
        // All entries count as changed, and one of them can never be used.
        hire(&at, 10);
        at.company().change(9, |it| it.names.clear());
        assert_eq!(run(&at).await.passed_over, 1);
        hire(&at, 9);
        let before = at.entries();
        let quiet = run(&at).await;
        assert!(quiet.read.starts_with("Read 10 entries"), "{quiet:?}");
        assert_eq!(at.entries() - before, 2, "the request and the result");
    });
}

#[test]
#[ignore = "slow"]
fn a_new_leader_goes_on_and_nothing_happens_twice() {
    flow_of_three(async |at| {
        hire(&at, 10);
        add_source(&at, "corp", RuleSpec::default()).await;
        at.company().set_fault("corp", Some(ReadFault::HangAfter(1)));
        start(&at, "corp").await;
        assert_eq!(counts(&at).await, [4, 0, 0]);
        at.company().set_fault("corp", None);
        let leader = at.leader();
        let other = at.node((leader.number() + 1) % 3);
        leader.kill().await;
        other.wait(10 * MOMENT).await;

        let ended = show(&other, "corp").await.last_run.expect("the new leader has run");
        assert_eq!((ended.added, &ended.failure), (6, &None), "{ended:?}");
        assert!(ended.notes.concat().contains("interrupted sync"), "{ended:?}");
        let everybody: Vec<_> = (0..10).map(|number| format!("p{number}")).collect();
        assert_eq!(audited(&other, "user.add").await, everybody);
    });
}

#[test]
fn a_directory_that_hangs_holds_up_no_other_and_a_change_of_its_source_ends_the_wait() {
    flow(async |at| {
        hire(&at, 2);
        at.company().put(2, "ann@other");
        for name in ["corp", "other"] {
            add_source(&at, name, RuleSpec::default()).await;
        }
        at.company().set_fault("corp", Some(ReadFault::HangAfter(0)));
        start(&at, "corp").await;
        start(&at, "other").await;
        assert_eq!((show(&at, "corp").await.people, show(&at, "other").await.people), (0, 1));

        at.company().set_fault("corp", None);
        edit(&at, SourceEdit { country: text("DE"), ..SourceEdit::default() }).await;
        at.wait(2 * MOMENT).await;
        assert_eq!(counts(&at).await, [2, 0, 0]);
    });
}

#[test]
fn runs_that_keep_failing_raise_an_alert_until_one_succeeds() {
    flow(async |at| {
        with_people(&at, 1).await;
        at.company().set_fault("corp", Some(ReadFault::FailAfter(0)));
        assert!(preview(&at, SourceEdit::default()).await.failure.is_some());
        for _ in 0..3 {
            assert_eq!(alerts(&at, AlertKind::Sync).await, [""; 0]);
            run(&at).await;
        }
        let alert = alerts(&at, AlertKind::Sync).await.concat();
        assert!(
            alert.contains("failing for source \"corp\": corp returned an incomplete list"),
            "{alert}"
        );
        assert_eq!(at.counted(r#"watchword_sync_runs_total{source="corp",result="failed"}"#), 3);
        at.company().set_fault("corp", None);
        run(&at).await;
        assert_eq!(alerts(&at, AlertKind::Sync).await, [""; 0]);
    });
}

#[test]
fn one_run_gives_a_leavers_name_to_a_newcomer_and_lets_two_people_swap_theirs() {
    flow(async |at| {
        with_people(&at, 8).await;
        at.set_pin("p1", "481516").await.done();
        let (first, last) = (at.view("p0").await.id, at.view("p7").await.id);
        // The two come in different batches.
        hire(&at, 8);
        at.company().put(0, "p7@corp");
        at.company().put(7, "p0@corp");
        at.company().delete(1);
        at.company().put(8, "p1@corp");
        at.company().change(8, |it| it.dn = "cn=Another Person@corp".to_owned());
        let expected = preview(&at, SourceEdit::default()).await;
        assert_eq!([&expected.added, &expected.left].map(names), [["p1"], ["p1"]], "{expected:?}");

        let ended = run(&at).await;
        assert_eq!(
            (ended.added, ended.changed, ended.left, ended.passed_over),
            (1, 2, 1, 0),
            "{ended:?}"
        );
        assert_eq!((at.view("p7").await.id, at.view("p0").await.id), (first, last));
        let newcomer = at.view("p1").await;
        assert_eq!((newcomer.state, newcomer.has_pin), (UserState::Enabled, false));
    });
}

#[test]
fn people_who_are_too_long_for_one_entry_come_in_several() {
    flow(async |at| {
        hire(&at, 12);
        at.company().set_page(12);
        let long = |number| format!("{number:0>250}");
        let rule = RuleSpec { groups: (0..64).map(long).collect(), ..RuleSpec::default() };
        add_source(&at, "corp", rule).await;
        assert_eq!(run(&at).await.added, 12);
    });
}

#[test]
fn first_sync_links_an_administrator_only_after_a_confirmation() {
    flow(async |at| {
        at.console("p0", "helpdesk", &[]).await;
        at.user("p1").await;
        hire(&at, 2);
        add_source(&at, "corp", RuleSpec::default()).await;
        let expected = preview(&at, SourceEdit::default()).await;
        assert_eq!(
            [&expected.linked, &expected.passed_over].map(names),
            [["p1"], ["p0@corp.example"]]
        );
        run(&at).await;
        let name = || "corp".to_owned();
        let pair = at.perform(api::ListLinkCandidates { name: name() }).await.done().remove(0);
        assert_eq!((&*pair.username, pair.roles), ("p0", vec!["helpdesk".to_owned()]));
        let body = api::LinkDecisionSpec { candidates: vec![pair.id], same_user: true };
        let source = at.perform(api::DecideLinks { name: name(), body }).await.done();
        assert_eq!((source.people, source.passed_over), (2, 0));
    });
}

#[test]
fn a_preview_names_whom_a_change_of_the_rules_affects_and_changes_nothing() {
    flow(async |at| {
        at.user("p2").await;
        hire(&at, 3);
        add_source(&at, "corp", RuleSpec::default()).await;
        let first = preview(&at, SourceEdit::default()).await;
        assert_eq!((names(&first.added), names(&first.linked)), (vec!["p0", "p1"], vec!["p2"]));
        run(&at).await;

        let before = at.entries();
        let (filter, groups) = (text("(uid=p1)"), vec!["vpn".to_owned()]);
        let only = preview(&at, rules(RuleSpec { filter, groups, ..RuleSpec::default() })).await;
        assert_eq!((names(&only.changed), names(&only.left)), (vec!["p1"], vec!["p0", "p2"]));
        assert_eq!(
            (only.changed.people[0].detail.as_str(), only.needs_approval),
            ("groups", false)
        );
        assert_eq!(at.entries(), before);
    });
}

#[test]
fn somebody_who_signs_in_before_the_next_run_is_fetched_at_any_node() {
    flow_of_three(async |at| {
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        with_people(&at, 1).await;
        hire(&at, 3);
        at.company().change(2, |it| it.is_disabled = true);
        let follower = (at.leader().number() + 1) % 3;
        for name in ["p1", "p2", "stranger"] {
            vpn.at(follower).login(name, "123456").await;
        }
        assert_eq!(audited(&at, "user.add").await, ["p0", "p1"]);
    });
}

#[test]
fn a_leaver_whom_a_lagging_controller_lets_back_in_leaves_again_at_the_next_run() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        with_people(&at, 2).await;
        at.company().change(0, |it| it.is_disabled = true);
        assert_eq!(run(&at).await.left, 1);
        at.company().change_unnoticed(0, |it| it.is_disabled = false);
        vpn.login("p0", "123456").await;
        assert_eq!(counts(&at).await, [2, 0, 0]);
        at.company().change_unnoticed(0, |it| it.is_disabled = true);
        assert_eq!(run(&at).await.left, 1);
        let listed = at.perform(api::ListPassedOver { name: "corp".to_owned() }).await.done();
        assert_eq!(listed.count, 0, "{listed:?}");
    });
}

#[test]
fn a_leader_that_is_out_of_service_still_makes_the_runs() {
    flow(async |at| {
        with_people(&at, 1).await;
        at.perform(api::DrainThisNode { body: true }).await.done();
        hire(&at, 2);
        start(&at, "corp").await;
        assert_eq!(counts(&at).await, [2, 0, 0]);
    });
}
