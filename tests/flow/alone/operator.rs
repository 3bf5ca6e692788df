//! What an operator does about sites that go on alone, and is told.

use std::time::Duration;

use watchword_admin::BackgroundTask;
use watchword_admin::cluster::lease::gauges::deputy_gauges;
use watchword_admin::cluster::lease::gauges::seconds_of_closed_steps;
use watchword_api::{
    self as api, AlertKind, AloneSpec, AloneView, AttemptQuery, AttemptView, DryRun, LeaseState,
    LeaseView, UnawareSite,
};
use watchword_base::clock::rfc3339;
use watchword_sim::environment::entropy;

use super::{
    PASSWORD, allow, flow_with_deputy, flow_with_neighbour, lease_of, terms, until, until_leased,
};
use crate::harness::{Accepted, Outcome as _, Question, Scene, flow, minutes, text};

/// Longer than the nodes wait before they send an alert about a cut.
const ALERTED: Duration = Duration::from_secs(30);

fn request(site: &str, change: impl FnOnce(&mut AloneSpec)) -> api::AllowAlone {
    let mut body = AloneSpec { hours: 8, deputy: None, clients: Vec::new(), groups: Vec::new() };
    change(&mut body);
    api::AllowAlone { site: site.to_owned(), query: DryRun::default(), body }
}

fn dry(request: api::AllowAlone) -> api::AllowAlone {
    api::AllowAlone { query: DryRun { dry_run: true }, ..request }
}

#[track_caller]
fn assert_warns(allowed: &AloneView, words: &[&str]) {
    let is_said = |(warning, words): (&String, &&str)| warning.contains(words);
    let warnings = &allowed.warnings;
    assert!(
        warnings.len() == words.len() && warnings.iter().zip(words).all(is_said),
        "{warnings:#?}"
    );
}

/// The only lease, as the status of `node` has it.
async fn shown(node: &Scene) -> LeaseView {
    node.perform_on_host(api::ShowStatus {}).await.done().alone.leases.remove(0)
}

/// The value of a gauge of the only lease.
async fn gauge(node: &Scene, name: &str) -> Option<u64> {
    let (.., gauges) = node.run(async |node| deputy_gauges(&node.admin)).await.remove(0);
    gauges.into_iter().find(|(own, _)| *own == name).map(|(_, value)| value)
}

async fn alert(at: &Scene, kind: AlertKind) -> Option<String> {
    let alerts = at.perform(api::ListAlerts {}).await.done();
    alerts.into_iter().find(|alert| alert.kind == kind).map(|alert| alert.text)
}

async fn attempts(at: &Scene, query: AttemptQuery) -> Vec<AttemptView> {
    at.perform(api::ListAttempts { query }).await.done().items
}

/// Makes a change through the API. Returns the sites that do not know of it.
async fn change(at: &Scene, key: &str, route: &str) -> Vec<UnawareSite> {
    let answer = at.request(key, route, &[]).await;
    assert!(answer.status < 300, "{answer:?}");
    UnawareSite::read(&answer.headers)
}

#[test]
#[ignore = "slow"]
fn one_request_chooses_a_deputy_and_warns_of_what_will_not_work() {
    flow_with_neighbour(async |it| {
        let at = &it.head;
        at.user("bo").in_groups(&["sales", "staff"]).await;
        at.groups(&["Sails"]).await;
        let sales = |spec: &mut AloneSpec| spec.groups = vec!["sales".into(), "Sails".into()];
        let wrong = [
            (request("Lisboa", |_| {}), "available sites: Frankfurt and Lisbon"),
            (request("Lisbon", |spec| spec.hours = 0), "between 1 and 168 hours"),
            (dry(request("Lisbon", |spec| spec.hours = 169)), "between 1 and 168 hours"),
            (request("Lisbon", |spec| spec.deputy = text("1")), "node \"1\" not found at Lisbon"),
            (
                request("Lisbon", |spec| spec.clients = vec!["vnp".into()]),
                "application \"vnp\" not found",
            ),
            (request("Lisbon", |spec| spec.groups = vec![" ".into()]), "must not be empty"),
        ];
        for (request, words) in wrong {
            let reason = at.perform(request).await.refused();
            assert!(reason.contains(words), "{reason}");
        }
        let forbid = || api::ForbidAlone { site: "Lisbon".to_owned() };
        assert!(at.perform(forbid()).await.refused().contains("offline mode is not enabled"));

        // Of two nodes that are alike, the priority decides.
        let body = api::MemberEdit { priority: Some(200), ..api::MemberEdit::default() };
        at.perform(api::EditMember { id: 4, body }).await.done();
        let tried = at.perform(dry(request("Lisbon", |_| {}))).await.done();
        assert_eq!((tried.deputy, tried.users), (4, 2));
        assert_warns(&tried, &["No groups are selected", "processes sign-ins at Lisbon"]);
        assert!(at.perform(api::ShowLeases {}).await.done().is_empty());

        at.perform(request("Lisbon", |spec| spec.deputy = text("3"))).await.done();
        let again = at.perform(request("lisbon", sales)).await.done();
        assert_eq!((&*again.site, again.deputy, again.users), ("Lisbon", 3, 1));
        assert_warns(&again, &["Group \"Sails\" has no members", "processes sign-ins at Lisbon"]);
        let reason = at.perform(dry(request("Frankfurt", |_| {}))).await.refused();
        assert!(reason.contains("assign different groups to each site"), "{reason}");
        let staff = request("Frankfurt", |spec| spec.groups = vec!["staff".into()]);
        let other = at.perform(dry(staff)).await.done();
        let words =
            ["1 user is also covered by Lisbon", "majority of the voters", "processes sign-ins"];
        assert_warns(&other, &words);

        until_leased(&it.deputy).await;
        let lease = at.perform(api::ShowLeases {}).await.done().leases.remove(0);
        assert_eq!((lease.state, lease.waiting_logins), (LeaseState::Ready, Some(0)));
        assert_eq!(lease.terms, Some(again.terms));
        let body = api::MemberEdit { site: text("Porto"), ..api::MemberEdit::default() };
        let reason = at.perform(api::EditMember { id: 3, body }).await.refused();
        assert!(reason.contains("is the deputy node for Lisbon"), "{reason}");

        at.perform(forbid()).await.done();
        until("the lease is given back", || lease_of(&it.deputy).is_none()).await;
        assert!(at.perform(api::ShowLeases {}).await.done().is_empty());
    });
}

#[test]
fn a_cluster_that_cannot_do_it_yet_says_what_comes_first() {
    flow(async |at| {
        let reason = at.perform(request("Lisbon", |_| {})).await.refused();
        let first = "assign nodes to sites first";
        assert!(reason.contains(first), "{reason}");
    });
}

#[test]
#[ignore = "slow"]
fn both_sides_say_that_a_site_is_alone_and_the_record_has_what_it_did() {
    flow_with_neighbour(async |it| {
        let (head, neighbour) = (&it.head, it.head.node(3));
        let bo = head.user("bo").with_password(PASSWORD).with_totp().await;
        let (key, server) = (head.shop_key(&["users.edit"]).await, head.mail_server().await);
        head.set("alert.mail", "ann@example.org").await;
        allow(head, &it.deputy, terms(&[])).await;
        for node in [head, &it.deputy] {
            node.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Alerts)))).await;
        }
        assert_eq!(change(head, &key, r#"PATCH /users/bo {"full_name": "Bo"}"#).await, []);

        // The administrator is told in the first second, before any node counts as down.
        it.deputy.cut_off();
        neighbour.cut_off();
        neighbour.keep_link_to(&it.deputy);
        let unaware = change(head, &key, r#"PATCH /users/bo {"enabled": false}"#).await;
        let end = head.look(|state| rfc3339(state.leases().of(3).expect("a lease").until));
        assert_eq!(unaware, [UnawareSite { site: text("Lisbon"), until: end }]);

        super::until_alone(&it.deputy).await;
        let step = it.odd().await;
        assert_eq!(it.branch_vpn.login("alice", &it.alice.both(step)).await, Accepted);
        assert_eq!(it.branch_vpn.login("bo", &bo.both(step)).await, Accepted);
        let decided_by = entropy::true_time_ms() + 2_000;
        head.wait(ALERTED).await;
        for (node, state, waiting) in [
            (&it.deputy, LeaseState::Alone, Some(2)),
            (&neighbour, LeaseState::ProbablyAlone, None),
            (head, LeaseState::OutOfReach, None),
        ] {
            let lease = shown(node).await;
            assert_eq!((lease.state, lease.waiting_logins), (state, waiting));
            assert!(lease.since.is_some() && lease.since < lease.until, "{lease:?}");
            assert_eq!(gauge(node, "watchword_site_alone").await, Some(1));
            let is_ready = node.perform_on_host(api::ShowStatus {}).await.done().ready;
            assert_eq!(is_ready, state != LeaseState::ProbablyAlone, "{state}");
            let is_healthy = node.run(async |node| node.logins.decider.serves()).await;
            assert_eq!(is_healthy, is_ready, "a balancer's check, {state}");
        }
        let mails = server.mails();
        let count = |words| mails.iter().filter(|mail| mail.contains(words)).count();
        let counts = [
            "Lisbon has been in offline mode",
            "Lisbon may be in offline mode",
            "cannot reach the cluster leader",
        ]
        .map(count);
        assert_eq!(counts, [1, 1, 0], "{mails:#?}");

        neighbour.reconnect();
        it.heal().await;
        assert_eq!(shown(head).await.state, LeaseState::Ready);
        assert_eq!(gauge(head, "watchword_site_alone").await, Some(0));
        assert_eq!(alert(head, AlertKind::Alone).await, None);
        assert!(alert(head, AlertKind::Objection).await.is_some());

        assert_eq!(it.head_vpn.login("alice", &it.alice.both(it.even().await)).await, Accepted);
        let any = AttemptQuery::default;
        for query in [
            AttemptQuery { alone: true, ..any() },
            AttemptQuery { until: Some(decided_by), ..any() },
        ] {
            let found = attempts(head, query).await;
            assert_eq!(found.len(), 2, "{found:#?}");
            for login in found {
                let alone = login.alone.expect("it is marked");
                assert!(alone.site == "Lisbon" && login.time < alone.handed_in, "{alone:?}");
            }
        }
        let objected = attempts(head, AttemptQuery { objected: true, ..any() }).await;
        let [login] = &objected[..] else { panic!("{objected:#?}") };
        let said = login.alone.as_ref().expect("it is marked").summary();
        assert!(login.username == "bo" && said.contains("disabled"), "{said}");
        let verified = head.perform(api::VerifyHistory {}).await.done();
        // The state of simulated nodes does not have their real keys.
        let is_whole = verified.flaws.iter().all(|flaw| flaw.contains("the signature of node"));
        assert!(is_whole && verified.missing == 0, "{verified:?}");
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_that_crashes_falls_silent_or_is_removed_says_what_that_means() {
    flow_with_deputy(async |it| {
        let head = &it.head;
        assert!(
            head.perform(api::ReclaimLeases {}).await.refused().contains("no leases are held by")
        );
        let holder = || lease_of(&it.deputy).and_then(|lease| lease.holder);
        let before = holder();
        it.deputy.restart().await;
        until("the new process has the lease", || holder() != before).await;
        head.settle().await;
        assert!(shown(head).await.closed_until.is_some());
        assert!(alert(head, AlertKind::Codes).await.is_some());
        assert!(head.run(async |node| seconds_of_closed_steps(&node.admin)).await > 60);

        it.cut().await;
        it.deputy.journal().set_full(true);
        assert_eq!(it.branch_vpn.try_login("alice", "wrong,000000").await, None);
        let silent = shown(&it.deputy).await;
        assert!(silent.summary().contains("cannot write its offline journal"), "{silent:?}");
        assert_eq!(gauge(&it.deputy, "watchword_deputy_silent").await, Some(1));
        assert!(!it.deputy.perform_on_host(api::ShowStatus {}).await.done().ready);

        let removal = head.perform(api::RemoveMember { id: 3 }).await.done();
        let removed = shown(head).await;
        assert_eq!((removed.state, &removed.until), (LeaseState::Removed, &removal.lease_until));
        assert!(removal.lease_warning().is_some());
        head.perform(api::ReclaimLeases {}).await.done();
        assert_eq!(shown(head).await.state, LeaseState::Ending);
        assert_eq!(alert(head, AlertKind::Alone).await, None);
    });
}

#[test]
fn after_a_restore_each_change_is_unknown_to_the_old_deputy() {
    flow_with_deputy(async |it| {
        let head = &it.head;
        head.restore(head.backup().await).await;
        let key = head.shop_key(&["users.edit"]).await;
        let lost = head.perform(api::ShowLeases {}).await.done().lost_until.expect("a lost lease");
        let note = alert(head, AlertKind::Codes).await.expect("an alert");
        assert!(note.contains(&lost) && note.contains("reclaim its lease"), "{note}");
        let unaware = change(head, &key, "DELETE /users/alice").await;
        assert_eq!(unaware, [UnawareSite { site: None, until: lost.clone() }]);
        head.perform(api::ReclaimLeases {}).await.done();
        let left = head.perform(api::ShowLeases {}).await.done();
        assert!(!left.can_reclaim() && left.lost_until < Some(lost), "{left:?}");
        let note = alert(head, AlertKind::Codes).await.expect("some steps are still closed");
        assert!(!note.contains("reclaim"), "{note}");
    });
}

#[test]
#[ignore = "slow"]
fn the_archive_finds_a_login_by_its_real_time_long_after_the_hand_in() {
    flow_with_deputy(async |it| {
        let head = &it.head;
        head.set("attempts.kept", "1024").await;
        it.cut().await;
        assert_eq!(it.branch_vpn.login("alice", &it.alice.both(it.odd().await)).await, Accepted);
        let until = Some(entropy::true_time_ms() + 2_000);
        // A search by time skips the records that are later by more than a login can take.
        head.pass(Duration::from_millis(watchword_core::limits::CHALLENGE_MS_MAX)).await;
        it.heal().await;
        // These only push the record into the archive. A password would cost a hash for each.
        let filler = head.client_with("filler", |it| it.first_factor = text("none")).await;
        for _ in 0..25 {
            filler.ask_all(&vec![Question::login("stranger", "000000"); 100]).await;
        }
        head.pass(minutes(1)).await;
        assert!(head.look(|state| state.attempts().first()) > 0, "it is only in the archive");
        for has_counted in [false, true] {
            for query in [
                AttemptQuery { alone: true, ..AttemptQuery::default() },
                AttemptQuery { until, ..AttemptQuery::default() },
            ] {
                assert_eq!(attempts(head, query).await.len(), 1, "counted: {has_counted}");
            }
            head.perform(api::ListAlerts {}).await.done();
        }
    });
}
