//! Actions for many users: whom they reach, who sees them, and what ends them.

use std::time::Duration;

use watchword_api::{
    self as api, BulkAction, InvitationLoss, JobState, NoFields, RoleFilter, UserState,
};

use super::{Desk, count_sent, invite, is_valid, members, rows, staff};
use crate::harness::{Outcome as _, flow, flow_at_level, flow_of_three, text, texts};

#[test]
#[ignore = "slow"]
fn a_job_stops_when_its_starter_loses_the_right_and_another_can_finish_it() {
    flow_of_three(async |at| {
        let owner = Desk::owner(&at).await;
        let adam = Desk::new(&at, "adam", "administrator", &[]).await;
        owner.import(&staff(600), false).await;
        let job = adam.prepare(BulkAction::Join, &[]).await;
        adam.begin(&job).await;
        let (user, query) = ("adam".to_owned(), RoleFilter::default());
        at.perform(api::RemoveAdministrator { user, query }).await.done();

        let stopped = owner.rested(&job.id).await;
        assert_eq!(stopped.state, JobState::Stopped, "{:?}", stopped.counts);
        assert_eq!(stopped.problem, text("adam no longer has the users.edit permission"));
        assert_eq!(members(&at, "vpn").await, stopped.counts.changed);
        adam.show(&job.id).await.refused();
        let done = owner.run(&job, false).await;
        assert_eq!((done.state, done.done), (JobState::Done, 600));
        assert_eq!(members(&at, "vpn").await, done.counts.changed);
        assert!(done.counts.changed >= 600, "{:?}", done.counts);
    });
}

#[test]
#[ignore = "slow"]
fn a_job_stops_with_its_session_and_one_that_was_stopped_can_be_undone() {
    flow_of_three(async |at| {
        let owner = Desk::owner(&at).await;
        let adam = Desk::new(&at, "adam", "administrator", &[]).await;
        let preview = adam.preview(&staff(600)).await;
        adam.begin(&preview).await;
        at.perform_on_host(api::EndSessions { user: "adam".to_owned() }).await.done();
        let ended = owner.rested(&preview.id).await;
        assert_eq!(ended.state, JobState::Stopped, "{:?}", ended.counts);
        assert_eq!(
            ended.problem,
            text("the job was started by adam in a session that is no longer active")
        );
        assert_eq!(members(&at, "staff").await, ended.counts.added);
        adam.show(&preview.id).await.refused();
        assert_eq!(owner.run(&preview, false).await.counts.added, 600);

        let job = owner.prepare(BulkAction::Join, &[]).await;
        owner.begin(&job).await;
        at.perform(api::StopJob { id: job.id.clone(), body: NoFields {} }).await.done();
        let stopped = owner.rested(&job.id).await;
        assert_eq!((stopped.state, &stopped.problem), (JobState::Stopped, &None));
        assert_eq!(owner.undo(&job).await.counts.changed, stopped.done);
        assert_eq!(members(&at, "vpn").await, 0);
    });
}

#[test]
fn a_job_is_seen_only_by_its_starter_and_by_those_who_may_do_the_same() {
    flow(async |at| {
        let owner = Desk::owner(&at).await;
        let sales = Desk::new(&at, "sally", "helpdesk", &["sales"]).await;
        let everybody = Desk::new(&at, "hugo", "helpdesk", &[]).await;
        let import = owner.import("username,groups\nours,sales\ntheirs,board\n", false).await;
        let unlock = owner.act(BulkAction::Unlock, &["theirs"]).await;
        let own = sales.act(BulkAction::Unlock, &[]).await;
        assert_eq!(rows(&own), ["ours unchanged"]);
        let jobs = [&import, &unlock, &own];
        for (desk, expected) in
            [(&owner, [true; 3]), (&everybody, [false, true, true]), (&sales, [false, false, true])]
        {
            let listed = at.perform_as(&desk.secret, api::ListJobs {}).await.done().jobs;
            for (job, is_seen) in jobs.iter().zip(expected) {
                assert_eq!(desk.show(&job.id).await.is_ok(), is_seen);
                assert_eq!(listed.iter().any(|one| one.id == job.id), is_seen);
            }
        }
        let undo = api::UndoJob { id: import.id.clone(), body: NoFields {} };
        let refusal = at.perform_as(&everybody.secret, undo).await.refused();
        assert_eq!(refusal, format!("job {:?} not found", import.id));
    });
}

#[test]
fn disabling_everybody_leaves_an_owner_and_is_undone_for_those_whom_it_has_changed() {
    flow(async |at| {
        let olga = Desk::owner(&at).await;
        Desk::new(&at, "otto", "owner", &[]).await;
        olga.import("username,disabled\nann,no\nleaver,yes\n", false).await;
        let done = olga.act(BulkAction::Disable, &[]).await;
        let expected = [
            "olga refused: you cannot disable your own account in a bulk operation",
            "ann changed",
            "otto changed",
            "leaver unchanged",
        ];
        assert_eq!(rows(&done), expected);
        assert_eq!(rows(&olga.undo(&done).await), ["ann changed", "otto changed"]);
        assert_eq!(at.view("leaver").await.state, UserState::Disabled);

        // The host has no account that the job could spare.
        let job = olga.prepare(BulkAction::Disable, &[]).await;
        let start = api::StartJob { id: job.id, body: api::JobStart::default() };
        let done = at.perform(start).await.done();
        assert_eq!((done.state, done.counts.refused), (JobState::Done, 1));
        let states = [at.view("olga").await.state, at.view("otto").await.state];
        assert!(states.contains(&UserState::Enabled), "{states:?}");
    });
}

#[test]
fn an_undo_does_not_give_back_what_somebody_has_taken_away_again() {
    flow(async |at| {
        let olga = Desk::owner(&at).await;
        olga.import("username,groups\nann,vpn\nbob,vpn\ncy,vpn\n", false).await;
        let disabled = olga.act(BulkAction::Disable, &["ann", "bob", "cy"]).await;
        let removed = olga.act(BulkAction::Leave, &["ann", "bob", "cy"]).await;
        // Ann and Cy get both back by hand. Then Ann is dismissed.
        for (name, is_enabled, group) in
            [("ann", true, "vpn"), ("cy", true, "vpn"), ("ann", false, "former")]
        {
            at.edit_user(name, |edit| {
                (edit.enabled, edit.groups) = (Some(is_enabled), texts(&[group]));
            })
            .await
            .done();
        }
        for (job, what) in [(&disabled, "status"), (&removed, "groups")] {
            let refused =
                format!("ann refused: {what} changed or confirmed since the job was created");
            let undone = rows(&olga.undo(job).await);
            assert_eq!(undone, [refused.as_str(), "bob changed", "cy unchanged"]);
        }
        let (ann, bob) = (at.view("ann").await, at.view("bob").await);
        assert_eq!((ann.state, ann.groups.concat()), (UserState::Disabled, "former".to_owned()));
        assert_eq!((bob.state, bob.groups.concat()), (UserState::Enabled, "vpn".to_owned()));
    });
}

#[test]
fn undo_keeps_a_later_decision_that_looks_like_the_jobs_own() {
    flow(async |at| {
        let olga = Desk::owner(&at).await;
        at.client("vpn").await;
        olga.import("username\nann\nbob\n", false).await;
        let act = async |action, users: &[&str]| {
            let is_exemption = matches!(action, BulkAction::Exempt | BulkAction::Unexempt);
            let has_reason = !matches!(action, BulkAction::Unexempt | BulkAction::Release);
            let options = api::BulkOptions {
                reason: has_reason.then(|| "HR-1234".to_owned()),
                application: is_exemption.then(|| "vpn".to_owned()),
                until: (action == BulkAction::Exempt).then(|| "never".to_owned()),
                ..api::BulkOptions::default()
            };
            let users = users.iter().map(|name| (*name).to_owned()).collect();
            let body = api::BulkSpec { action, group: None, users, filter: None, options };
            let job = at.perform_as(&olga.secret, api::PrepareBulkAction { body }).await.done();
            olga.run(&job, false).await
        };
        let expected = |what: &str| {
            [
                format!("ann refused: {what} changed or confirmed since the job was created"),
                "bob changed".into(),
            ]
        };
        act(BulkAction::Exempt, &["ann", "bob"]).await;
        for (action, opposite, what) in [
            (BulkAction::Unexempt, BulkAction::Exempt, "exemption"),
            (BulkAction::Hold, BulkAction::Release, "hold"),
            (BulkAction::Block, BulkAction::Unblock, "block"),
        ] {
            let job = act(action, &["ann", "bob"]).await;
            act(opposite, &["ann"]).await;
            act(action, &["ann"]).await;
            assert_eq!(rows(&olga.undo(&job).await), expected(what));
        }
        act(BulkAction::Unblock, &["ann"]).await;
        act(BulkAction::Release, &["ann"]).await;

        let job = act(BulkAction::Bypass, &["ann", "bob"]).await;
        at.bypass("ann", None).await.done();
        assert_eq!(rows(&olga.undo(&job).await), expected("bypass"));

        let job = olga.act(BulkAction::Delete, &["ann", "bob"]).await;
        let body = api::RestoreSpec { username: None };
        at.perform(api::RestoreUser { user: "ann".to_owned(), body }).await.done();
        olga.act(BulkAction::Delete, &["ann"]).await;
        assert_eq!(rows(&olga.undo(&job).await), expected("account"));
    });
}

#[test]
fn undo_does_not_join_a_new_group_with_the_old_name() {
    flow(async |at| {
        let olga = Desk::owner(&at).await;
        olga.import("username,groups\nann,vpn\nbob,vpn\n", false).await;
        let job = olga.act(BulkAction::Leave, &["ann"]).await;
        let body = api::GroupSpec { name: "vpn-old".to_owned() };
        at.perform(api::RenameGroup { name: "vpn".to_owned(), body }).await.done();
        at.user("cy").in_groups(&["vpn"]).await;
        let refused = "ann refused: groups changed or confirmed since the job was created";
        assert_eq!(rows(&olga.undo(&job).await), [refused]);
        assert_eq!(members(&at, "vpn").await, 1);
    });
}

#[test]
fn invitations_are_queued_once_and_a_resend_keeps_the_earlier_link() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let server = at.mail_server().await;
        at.set("app.url", "https://mfa.example.org").await;
        let people = "username,mail\nann,ann@example.org\nbob,unknown@example.org\ncy,\n";
        desk.import(people, false).await;
        let invitations = || server.recipients().iter().filter(|to| to.starts_with("ann@")).count();
        let earlier = invite(&at, "bob").await;

        let first = desk.act(BulkAction::Invite, &["ann", "bob", "cy"]).await;
        let expected =
            ["cy refused: the user has no email address", "ann changed", "bob unchanged"];
        assert_eq!(rows(&first), expected);
        assert_eq!(rows(&desk.act(BulkAction::Invite, &["ann"]).await), ["ann unchanged"]);
        assert_eq!(count_sent(&at, 1, invitations).await, 1);
        assert!(at.view("ann").await.next_reminder.is_some());

        let again = desk.act(BulkAction::InviteAgain, &["ann", "bob"]).await;
        assert_eq!(rows(&again), ["ann changed", "bob changed"]);
        assert_eq!(again.losses, api::JobLosses::default());
        assert_eq!(count_sent(&at, 2, invitations).await, 2);
        assert!(is_valid(&at, &earlier).await);

        assert_eq!(rows(&desk.undo(&first).await), ["ann refused: the user was invited again"]);
        assert!(at.view("ann").await.invited_until.is_some());
    });
}

#[test]
fn invitations_are_mailed_directly_until_the_upgrade_is_finished() {
    flow_at_level(5, async |at| {
        let desk = Desk::owner(&at).await;
        let server = at.mail_server().await;
        at.set("app.url", "https://mfa.example.org").await;
        desk.import("username,mail\nann,ann@example.org\nbob,unknown@example.org\n", false).await;
        let earlier = invite(&at, "ann").await;
        let preview = desk.prepare(BulkAction::InviteAgain, &["ann", "bob"]).await;
        assert_eq!(preview.sending.as_ref().map(|it| it.emails), Some(2));
        assert_eq!(preview.losses.replaced_invitations, 1);

        let done = desk.run(&preview, false).await;
        assert_eq!(server.recipients(), ["ann@example.org"]);
        assert_eq!(done.rows[0].losses.invitation, Some(InvitationLoss::Replaced));
        assert!(!is_valid(&at, &earlier).await);
        assert!(rows(&done)[1].contains("cannot send the email"), "{:?}", rows(&done));
    });
}

#[test]
fn undo_resumes_an_undo_that_was_interrupted() {
    flow(async |at| {
        let owner = Desk::owner(&at).await;
        let import = owner.import(&staff(200), false).await;
        at.set_entry_time(Duration::from_millis(5));
        owner.abandon(&import, api::UndoJob { id: import.id.clone(), body: NoFields {} }).await;
        at.perform_on_host(api::StopJob { id: import.id.clone(), body: NoFields {} }).await.done();
        let stopped = owner.rested(&import.id).await;
        assert_eq!((stopped.is_undo, stopped.state), (true, JobState::Stopped));
        let undone = owner.undo(&import).await;
        assert_eq!((undone.state, undone.counts.changed), (JobState::Done, 200));
    });
}

#[test]
fn a_job_says_whom_it_would_skip_before_it_changes_anything() {
    flow(async |at| {
        let owner = Desk::owner(&at).await;
        at.user("jo").await;
        let job = owner.prepare(BulkAction::Disable, &["jo", "olga"]).await;
        assert_eq!((job.state, job.total, job.counts.refused), (JobState::Ready, 1, 1));
        assert_eq!(at.view("jo").await.state, UserState::Enabled);
        let done = owner.run(&job, false).await;
        assert_eq!(at.view("jo").await.state, UserState::Disabled);
        owner.undo(&done).await;
        assert_eq!(at.view("jo").await.state, UserState::Enabled);
    });
}

#[test]
fn an_import_that_only_updates_adds_nobody() {
    flow(async |at| {
        let owner = Desk::owner(&at).await;
        at.user("jo").await;
        let table = data_encoding::BASE64.encode(b"username,full_name\njo,Jo Berg\njoo,Jo Berg\n");
        let body = api::ImportFile { table, update_only: true, ..api::ImportFile::default() };
        let prepared = at.perform_as(&owner.secret, api::PrepareImport { body }).await.done();
        let counts = owner.run(&owner.rested(&prepared.id).await, true).await.counts;
        assert_eq!((counts.added, counts.changed, counts.refused), (0, 1, 1));
        assert_eq!(at.view("jo").await.full_name, "Jo Berg");
    });
}

#[test]
fn an_option_that_the_action_would_ignore_is_refused() {
    flow(async |at| {
        at.user("jo").await;
        let options = api::BulkOptions { until: text("never"), ..api::BulkOptions::default() };
        let users = vec!["jo".to_owned()];
        let body = api::BulkSpec {
            action: BulkAction::Disable,
            group: None,
            users,
            filter: None,
            options,
        };
        let why = at.perform_on_host(api::PrepareBulkAction { body }).await.refused();
        assert!(why.contains("does not take the option until"), "{why}");
    });
}
