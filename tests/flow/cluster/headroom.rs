//! The busiest minute, and the estimate of what the cluster can take. Times here are simulated ones, so
//! work for the processor takes none. Simulated nodes do not send each other their measurements:
//! `tests/it/console/sites.js` tries that.

use std::time::Duration;

use watchword_api::CapacityKind::{Directory, Log, Passwords, Processor};
use watchword_api::{self as api, CapacityKind, CapacityLimit, HeadroomView};
use watchword_base::clock;

use crate::harness::{
    Accepted, Nas, Outcome as _, Placement, Rejected, Scene, days, flow, flow_of, flow_of_three,
    minutes, text,
};

async fn headroom(at: &Scene) -> HeadroomView {
    at.perform(api::ShowHeadroom {}).await.done()
}

async fn limit(at: &Scene, kind: CapacityKind) -> Option<CapacityLimit> {
    headroom(at).await.limits.into_iter().find(|limit| limit.kind == kind)
}

async fn busiest(at: &Scene) -> Option<(String, u64)> {
    let headroom = headroom(at).await;
    assert!(headroom.is_complete);
    headroom.busiest_minute.map(|minute| (minute.since, minute.logins))
}

async fn passcodes_only(at: &Scene) -> Nas {
    at.client_with("vpn", |it| it.first_factor = text("none")).await
}

/// Lets time pass until a minute has just begun, and returns that minute.
async fn next_minute(at: &Scene) -> String {
    let now = at.run(async |_| clock::now()).await;
    at.pass(Duration::from_millis(62_000 - now.0 % 60_000)).await;
    let now = at.run(async |_| clock::now()).await;
    format!("{}00Z", &clock::rfc3339(now)[..17])
}

#[test]
#[ignore = "slow"]
fn all_nodes_name_the_same_busiest_minute_until_it_has_expired() {
    flow_of_three(async |at| {
        at.set("history.days", "2").await;
        let (vpn, jo) = (passcodes_only(&at).await, at.user("jo").with_hotp().await);
        assert_eq!(busiest(&at).await, None);
        let (mut counter, mut began) = (0, Vec::new());
        for logins in [1, 4, 2] {
            began.push(next_minute(&at).await);
            for node in 0..logins {
                assert_eq!(vpn.at(node % 3).login("jo", &jo.passcode(counter)).await, Accepted);
                counter += 1;
            }
            assert_eq!(vpn.login("ghost", "000000").await, Rejected);
            if logins == 4 {
                at.pass(days(1)).await;
            }
        }
        at.node(1).restart().await;
        for node in at.nodes() {
            assert_eq!(busiest(&node).await, Some((began[1].clone(), 5)));
        }
        at.pass(days(1) + minutes(10)).await;
        assert_eq!(busiest(&at).await, Some((began[2].clone(), 3)));
    });
}

#[test]
#[ignore = "slow"]
fn asking_writes_nothing_and_measures_once_a_minute() {
    flow(async |at| {
        let entries = at.entries();
        let first = headroom(&at).await;
        let kinds = [Passwords, Processor, Log];
        let has = kinds.map(|kind| first.limits.iter().any(|limit| limit.kind == kind));
        assert_eq!(has, [true, true, false], "the portal needs passwords; no login was timed");
        assert_eq!(at.entries(), entries);
        assert_eq!(at.perform(api::ShowStatus {}).await.done().users, 0);
        at.wait(Duration::from_secs(3)).await;
        assert_eq!(headroom(&at).await.measured, first.measured);
        at.wait(Duration::from_secs(58)).await;
        assert!(headroom(&at).await.measured > first.measured);
    });
}

#[test]
fn the_limits_follow_what_the_applications_ask_for() {
    flow(async |at| {
        let vpn = passcodes_only(&at).await;
        let jo = at.user("jo").with_hotp().await;
        at.user("mo").with_password("horse").await;
        at.directory(|_, password| (password == "horse").then(Vec::new)).await;
        let hashed = async || limit(&at, Passwords).await.map(|limit| limit.percent);
        assert_eq!(hashed().await, None);
        assert!(headroom(&at).await.untimed_directories.is_empty());
        for (sources, percent) in [("local", Some(100)), ("local,corp", Some(50)), ("corp", None)] {
            at.edit_client("vpn", |it| it.first_factor = text(sources)).await.done();
            assert_eq!(hashed().await, percent, "{sources}");
        }
        assert_eq!(headroom(&at).await.untimed_directories, ["corp"]);
        assert_eq!(vpn.login("jo", &format!("horse,{}", jo.passcode(0))).await, Accepted);
        assert!(headroom(&at).await.untimed_directories.is_empty());
        assert_eq!(limit(&at, Directory).await.expect("it is timed").directory, text("corp"));
    });
}

#[test]
#[ignore = "slow"]
fn distance_lowers_the_estimate() {
    flow_of_three(async |at| {
        let (vpn, jo) = (passcodes_only(&at).await, at.user("jo").with_hotp().await);
        at.lead().await;
        assert_eq!(vpn.login("jo", &jo.passcode(0)).await, Accepted);
        let near = limit(&at, Log).await.expect("a login was timed");
        at.spread([200; 3]).await;
        for counter in 1..4 {
            assert_eq!(vpn.login("jo", &jo.passcode(counter)).await, Accepted);
        }
        let far = headroom(&at).await.limits.remove(0);
        assert!(far.kind == Log && far.microseconds >= 150_000, "{far:?}");
        assert!(far.per_second < near.per_second, "{near:?}, then {far:?}");
    });
}

#[test]
fn a_witness_is_neither_counted_nor_missed() {
    let placements =
        [Placement::at("Frankfurt"), Placement::at("Dublin"), Placement::witness("Helsinki")];
    flow_of(&placements, async |at| {
        at.lead().await;
        let HeadroomView { nodes, nodes_left_out, .. } = headroom(&at).await;
        assert_eq!([nodes, nodes_left_out].concat(), [1, 2]);
    });
}

#[test]
#[ignore = "slow"]
fn the_console_shows_it_to_those_who_see_nodes_and_has_no_estimate_when_cut_off() {
    flow_of_three(async |at| {
        let mut desk = at.console("dee", "helpdesk", &["staff"]).await;
        desk.open("/nodes/headroom").await;
        assert_eq!(desk.status, 403);
        let mut ann = at.console("ann", "auditor", &[]).await;
        ann.open("/nodes/headroom").await;
        let page = ann.page.text();
        for words in [
            "can handle about",
            "Password hashing",
            "Peak sign-ins per minute",
            "including denied sign-ins",
        ] {
            assert!(page.contains(words), "{words}: {page}");
        }
        at.fall_silent();
        at.wait(Duration::from_secs(8)).await;
        // The tab asks the nodes in turn.
        let mut pages = Vec::new();
        for _ in at.nodes() {
            ann.reload().await;
            pages.push(ann.page.text());
        }
        let said = ["No estimate", "can handle about", "including denied sign-ins"]
            .map(|words| pages.iter().filter(|page| page.contains(words)).count());
        assert_eq!(said, [1, 2, 3], "{pages:#?}");
    });
}
