//! What administrators see of a source and its users, and who may steer it.

use watchword_api::{
    self as api, GrantView, LeaverApproval, NumberOrigin, PreviewSpec, RoleSpec, RuleSpec, RunSpec,
    SignIn, SourceEdit, SourceState, UserFilter, UserState,
};

use super::{
    MOMENT, add_source, counts, edit, hire, names, preview, rules, run, show, with_people,
};
use crate::admin::owner::{PASSWORD, appoint};
use crate::harness::{Outcome as _, Scene, flow, flow_of_three, text};

fn corp() -> String {
    "corp".to_owned()
}

fn only(name: &str) -> RuleSpec {
    RuleSpec { filter: Some(format!("uid={name}")), ..RuleSpec::default() }
}

/// Adds somebody with these roles, and returns the secret of a session.
async fn signed_in(at: &Scene, name: &str, grants: &[(&str, &[&str])]) -> String {
    let passcode = Some(at.user(name).with_password(PASSWORD).with_hotp().await.passcode(0));
    for (role, groups) in grants {
        let groups = groups.iter().map(|&group| group.to_owned()).collect();
        let body = GrantView { role: (*role).to_owned(), groups };
        at.perform(api::AddAdministrator { user: name.to_owned(), body }).await.done();
    }
    let (username, password) = (name.to_owned(), text(PASSWORD));
    at.sign_in(SignIn { username, password, passcode, ..SignIn::default() }).await
}

#[test]
fn a_user_shows_its_source_until_it_is_unlinked() {
    flow(async |at| {
        at.user("local").await;
        hire(&at, 3);
        at.company().change(1, |p1| p1.phones = vec![("mobile".into(), "+49 171 2345678".into())]);
        add_source(&at, "corp", RuleSpec::default()).await;
        let first = RuleSpec { phones: vec!["mobile".to_owned()], ..only("p1") };
        let both = Some(vec![first, RuleSpec::default()]);
        edit(&at, SourceEdit { rules: both, ..SourceEdit::default() }).await;
        assert_eq!(show(&at, "corp").await.state, SourceState::New);
        run(&at).await;
        let people: Vec<_> = show(&at, "corp").await.rules.iter().map(|rule| rule.people).collect();
        assert_eq!(people, [1, 2]);

        let user = at.view("p1").await;
        let source = user.source.expect("a source");
        assert_eq!((&*source.name, &*source.entry, source.rule), ("corp", "uid=p1@corp", Some(1)));
        assert_eq!(source.id, "00000000-0000-0000-0000-000000000001");
        assert_eq!(user.devices[0].origin, Some(NumberOrigin::Source));
        let refusal = at.edit_user("p1", |edit| edit.mail = text("p@example.org")).await.refused();
        assert!(refusal.contains("\"corp\""), "{refusal}");

        let local = at.perform(api::UnlinkUser { user: "p1".to_owned() }).await.done();
        assert_eq!((local.source, local.devices.len()), (None, 1));
        let query = UserFilter { source: text("corp"), count: true, ..UserFilter::default() };
        let page = at.perform(api::ListUsers { query }).await.done();
        let listed: Vec<_> = page.items.iter().map(|user| user.username.as_str()).collect();
        assert_eq!((listed, page.total), (vec!["p0", "p2"], Some(2)));
        let query = UserFilter { source: text("crop"), ..UserFilter::default() };
        at.perform(api::ListUsers { query }).await.refused();
    });
}

#[test]
fn a_local_user_whom_the_first_run_has_missed_is_linked_only_on_request() {
    flow(async |at| {
        with_people(&at, 1).await;
        at.user("late").with_hotp().await;
        at.company().put(9, "late@corp");
        run(&at).await;
        let passed_over = at.perform(api::ListPassedOver { name: corp() }).await.done();
        assert!(passed_over.people[0].detail.contains("uid=late@corp"), "{passed_over:?}");

        let body = PreviewSpec { link: true, ..PreviewSpec::default() };
        let preview = at.perform(api::PreviewSource { name: corp(), body }).await.done();
        assert_eq!((names(&preview.linked), at.view("late").await.source), (vec!["late"], None));
        let body = RunSpec { link: true, ..RunSpec::default() };
        let source = at.perform(api::RunSource { name: corp(), body }).await.done();
        assert_eq!((source.people, source.passed_over, source.links_existing), (2, 0, false));
        assert_eq!(names(&at.perform(api::ListLinked { name: corp() }).await.done()), ["late"]);
        assert_eq!(at.view("late").await.devices.len(), 1);
    });
}

#[test]
fn any_node_answers_a_run_and_an_approval_with_their_results() {
    flow_of_three(async |at| {
        with_people(&at, 9).await;
        let follower = at.node((at.leader().number() + 1) % 3);
        edit(&at, SourceEdit { leaver_limit: Some(0), ..SourceEdit::default() }).await;
        (0..6).for_each(|number| at.company().set_hidden(number, true));
        assert_eq!(run(&follower).await.waiting, 6);
        let shown = follower.perform(api::ListWaitingLeavers { name: corp() }).await.done();
        assert_eq!(names(&shown.leavers), ["p0", "p1", "p2", "p3", "p4", "p5"]);
        at.company().set_hidden(6, true);
        run(&follower).await;

        let body = LeaverApproval { version: shown.version };
        let after = follower.perform(api::ApproveLeavers { name: corp(), body }).await.done();
        assert_eq!((after.leavers, after.waiting, after.state), (6, 1, SourceState::Waiting));
        let leaver = at.view("p0").await;
        assert_eq!(leaver.state, UserState::Disabled);
        assert!(leaver.source.is_some_and(|it| it.rule.is_none() && it.deletion > it.left));
    });
}

#[test]
fn a_mistake_is_refused_with_its_reason_and_changes_nobody() {
    flow(async |at| {
        with_people(&at, 2).await;
        let twice = Some(vec![only("p0"), RuleSpec::default(), only("p0")]);
        let broken = RuleSpec { filter: text("(&(uid=p0)"), ..RuleSpec::default() };
        for (body, says) in [
            (SourceEdit { rules: twice, ..SourceEdit::default() }, "rules 1 and 3"),
            (rules(broken), "(&(uid=p0)"),
            (SourceEdit { interval_seconds: Some(30), ..SourceEdit::default() }, "60 to 86400"),
        ] {
            let draft = PreviewSpec { change: body.clone(), ..Default::default() };
            let preview = at.perform(api::PreviewSource { name: corp(), body: draft }).await;
            let refusal = at.perform(api::EditSource { name: corp(), body }).await.refused();
            assert!(refusal.contains(says), "{refusal}");
            assert_eq!(preview.refused(), refusal);
        }
        edit(&at, SourceEdit { paused: Some(true), ..SourceEdit::default() }).await;
        let refusal = at.perform(api::RunSource { name: corp(), body: RunSpec::default() }).await;
        assert!(refusal.refused().contains("paused"));
        assert_eq!(counts(&at).await, [2, 0, 0]);
    });
}

#[test]
fn a_preview_warns_of_a_misspelt_attribute_and_of_a_rule_for_nobody() {
    flow(async |at| {
        with_people(&at, 2).await;
        at.company().change(0, |p0| p0.phones = vec![("mobile".into(), "+49 171 2345678".into())]);
        let reading =
            |name, attribute: &str| RuleSpec { phones: vec![attribute.to_owned()], ..only(name) };
        let rules = Some(vec![reading("p0", "mobile"), reading("p1", "moblie"), only("p9")]);
        assert_eq!(
            preview(&at, SourceEdit { rules, ..SourceEdit::default() }).await.warnings,
            [
                "No users matched by rule 2 have a phone number in moblie.",
                "Rule 3 does not match any users."
            ]
        );
    });
}

#[test]
fn a_preview_warns_of_a_mail_attribute_that_nobody_has() {
    flow(async |at| {
        with_people(&at, 1).await;
        let warnings = async |attribute: &str| {
            let attributes = Some([("mail".to_owned(), attribute.to_owned())].into());
            preview(&at, SourceEdit { attributes, ..SourceEdit::default() }).await.warnings
        };
        assert_eq!(warnings("otherMailbox").await, [""; 0]);
        at.company().change(0, |p0| p0.mail.clear());
        assert_eq!(warnings("mial").await, ["No users have an email address in mial."]);
        for meant in ["mail", "none"] {
            assert_eq!(warnings(meant).await, [""; 0], "{meant}");
        }
    });
}

#[test]
fn a_preview_does_not_blame_the_rule_for_entries_without_names() {
    flow(async |at| {
        with_people(&at, 1).await;
        at.company().change(0, |p0| p0.names.clear());
        let shown = preview(&at, SourceEdit::default()).await;
        assert_eq!((shown.passed_over.count, shown.warnings), (1, Vec::new()));
    });
}

#[test]
fn only_somebody_who_may_change_a_source_previews_a_change() {
    flow(async |at| {
        with_people(&at, 1).await;
        let auditor = signed_in(&at, "audrey", &[("auditor", &[])]).await;
        let preview = |change| api::PreviewSource {
            name: corp(),
            body: PreviewSpec { change, ..Default::default() },
        };
        at.perform_as(&auditor, preview(SourceEdit::default())).await.done();
        let attributes = Some([("full_name".to_owned(), "salary".to_owned())].into());
        let draft = preview(SourceEdit { attributes, ..SourceEdit::default() });
        let refusal = at.perform_as(&auditor, draft).await.refused();
        assert!(refusal.contains("directories.edit"), "{refusal}");
    });
}

#[test]
fn a_role_for_some_groups_gets_no_names_from_a_source() {
    flow(async |at| {
        with_people(&at, 1).await;
        let permissions = vec!["directories.see".to_owned()];
        let body = RoleSpec { name: "watcher".to_owned(), permissions };
        at.perform(api::PutRole { body }).await.done();
        at.groups(&["sales"]).await;
        let desk = signed_in(&at, "desk", &[("watcher", &[]), ("helpdesk", &["sales"])]).await;
        at.perform_as(&desk, api::ShowSource { name: corp() }).await.done();
        let preview = api::PreviewSource { name: corp(), body: PreviewSpec::default() };
        at.perform_as(&desk, preview).await.refused();
        at.perform_as(&desk, api::ListPassedOver { name: corp() }).await.refused();
        at.perform_as(&desk, api::ListLinked { name: corp() }).await.refused();
        at.perform_as(&desk, api::ListWaitingLeavers { name: corp() }).await.refused();
    });
}

#[test]
fn rules_that_an_administrator_has_changed_link_no_owner() {
    flow(async |at| {
        at.user("p0").with_password(PASSWORD).with_hotp().await;
        appoint(&at, "p0", "owner").await;
        let ann = signed_in(&at, "ann", &[("administrator", &[])]).await;
        hire(&at, 2);
        add_source(&at, "corp", only("p1")).await;
        let body = rules(RuleSpec::default());
        at.perform_as(&ann, api::EditSource { name: corp(), body }).await.done();
        let result = run(&at).await;
        assert_eq!((result.added, result.linked, at.view("p0").await.source), (1, 0, None));
    });
}

#[test]
fn a_change_of_the_rules_reaches_the_people_without_a_request() {
    flow(async |at| {
        with_people(&at, 1).await;
        edit(&at, rules(RuleSpec { groups: vec!["vpn".to_owned()], ..RuleSpec::default() })).await;
        at.wait(MOMENT).await;
        assert_eq!(at.view("p0").await.groups, ["vpn"]);
    });
}
