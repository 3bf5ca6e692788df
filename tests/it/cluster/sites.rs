//! Names and sites, as an operator types and reads them.

use crate::cluster::backup;
use crate::harness::{Directory, Node, get};

#[test]
fn an_operator_names_nodes_and_sites_and_is_told_what_is_survived() {
    let directory = Directory::for_peers();
    let slip = directory.cli(&["init", "--name", "fra 1"]).refused();
    assert!(slip.contains("invalid node name"), "{slip}");
    directory.cli(&["init", "--name", "fra-1", "--site", "Frankfurt"]).done();
    let first = directory.serve();
    let (address, token, directory) =
        (first.directory().peers(), first.token(&[]), Directory::for_peers());
    let join = ["join", &address, "--token", &token, "--no-serve", "--learner"];
    directory.cli(&[&join[..], &["--name", "nyc-1", "--site", "frankfurt"]].concat()).done();
    let _second = directory.serve();
    let members = first.cli(&["members", "--format", "json"]).json();
    assert_eq!([&members[1]["name"], &members[1]["site"]], ["nyc-1", "Frankfurt"]);

    let said = first.cli(&["members", "edit", "NYC-1", "--site", "New York"]).done();
    assert_eq!(said, "node 2 updated; New York is a new site (existing sites: Frankfurt)");
    let status = first.cli(&["status"]).done();
    for wanted in
        ["fra-1, at Frankfurt", "sign-ins are unavailable if Frankfurt fails", "add a witness"]
    {
        assert!(status.contains(wanted), "{wanted}:\n{status}");
    }
    let samples = first.samples();
    let survived = |site| samples[&format!("watchword_site_loss_survived{{site=\"{site}\"}}")];
    assert_eq!(["Frankfurt", "New York"].map(survived), [0.0, 1.0]);

    let slips: [&[&str]; 6] = [
        &["drain", "nyc1"],
        &["transfer", "nyc1"],
        &["members", "edit", "nyc1", "--priority", "1"],
        &["remove", "nyc1"],
        &["remove", "nyc1", "--yes"],
        &["replace", "nyc1"],
    ];
    for slip in slips {
        let unknown = first.cli(slip).misused();
        assert!(
            unknown.contains("node nyc1 not found; the cluster has fra-1 and nyc-1"),
            "{unknown}"
        );
    }
    let said = first.cli(&["replace", "nyc-1", "--yes"]).done();
    assert!(said.contains(" --learner --name nyc-1 --site 'New York'"), "{said}");
}

#[test]
fn a_vote_has_moved_when_the_command_says_so() {
    let [first, _second, _third] = Node::three();
    for (vote, news, votes) in
        [("never", "the node is not a voter", false), ("always", "the node is a voter", true)]
    {
        let said = first.cli(&["members", "edit", "3", "--vote", vote]).done();
        assert_eq!(said, format!("node 3 updated; {news}"));
        let members = first.cli(&["members", "--format", "json"]).json();
        assert_eq!(members[2]["votes"], votes, "{members}");
    }
}

#[test]
fn a_followers_failed_post_leaves_no_alert_that_nothing_would_end() {
    let [first, second, third] = Node::three();
    first.cli(&["provider", "add", "webhook", "hook", "--url", "http://127.0.0.1:9/"]).done();
    let leader = first.cli(&["status", "--format", "json"]).json()["leader"].clone();
    let follower = if leader == 2 { &third } else { &second };
    follower.cli(&["alert", "test"]).refused();
    let alerts = follower.cli(&["alert", "list"]).done();
    assert!(!alerts.contains("hook"), "{alerts}");
}

const LOST: &str = "users may have to enter a second TOTP passcode";

/// Makes the node `id` the deputy of Lisbon, and waits until `asked` knows that it has its lease.
fn make_deputy(asked: &Node, id: &str) {
    asked.cli(&["members", "edit", id, "--site", "Lisbon"]).done();
    asked.cli(&["site", "enable-offline", "Lisbon", "--hours", "8"]).done();
    asked.wait_for_status("the lease", |status| status["alone"]["leases"][0]["state"] == "ready");
}

#[test]
#[ignore = "slow"]
fn a_deputy_that_is_alone_is_healthy_and_recover_says_what_it_leaves_behind() {
    let [first, second, third] = Node::three();
    make_deputy(&first, "3");
    let is = |state: &'static str| {
        move |status: &serde_json::Value| status["alone"]["leases"][0]["state"] == state
    };
    third.wait_for_status("its lease", is("ready"));
    let [first, _second] = [first, second].map(Node::kill);
    third.wait_for_status("it is alone", is("alone"));
    assert_eq!(get(third.metrics, "/health/ready"), (200, "ready\n".to_owned()));

    let _third = third.kill();
    let said = first.cli(&["recover", "--yes"]).done();
    assert!(said.contains("was a deputy node") && said.contains("watchword site list"), "{said}");
    let first = first.serve();
    let listed = first.cli(&["site", "list"]).done();
    assert!(listed.contains(LOST) && listed.contains("site reclaim"), "{listed}");
    first.cli(&["site", "reclaim", "--yes"]).done();
    let listed = first.cli(&["site", "list"]).done();
    assert!(listed.contains(LOST) && !listed.contains("site reclaim"), "{listed}");
}

#[test]
#[ignore = "slow"]
fn a_restore_speaks_of_a_lost_deputy_only_if_the_backup_has_one() {
    let restore = |old: Node| {
        let (file, new) = (backup::backup(&old), Directory::for_peers());
        let _lost = old.kill();
        crate::harness::run(&mut backup::restore(&new, &file), "").done()
    };
    let said = restore(backup::node_to_back_up());
    assert!(!said.contains("deputy"), "{said}");
    let old = backup::node_to_back_up();
    make_deputy(&old, "1");
    let said = restore(old);
    assert!(said.contains(LOST) && said.contains("site reclaim"), "{said}");
}

#[test]
#[ignore = "slow"]
fn the_commands_for_a_site_that_may_go_on_alone_say_what_they_mean() {
    let [first, _second, third] = Node::three();
    first.cli(&["user", "add", "jo"]).done();
    first.cli(&["members", "edit", "3", "--name", "lis-1", "--site", "Lisbon"]).done();
    assert!(
        first.cli(&["site", "list"]).done().contains("offline mode is not enabled for any site")
    );
    let said = first.cli(&["site", "enable-offline", "Lisbon", "--hours", "8"]).done();
    assert!(said.contains("its deputy node is lis-1") && said.contains("Trade-offs"), "{said}");
    let is = |state: &'static str| {
        move |status: &serde_json::Value| status["alone"]["leases"][0]["state"] == state
    };
    first.wait_for_status("the lease", is("ready"));
    let alone = || first.samples()["watchword_site_alone{site=\"Lisbon\",deputy=\"3\"}"];
    assert_eq!(alone(), 0.0);
    let edit = first.cli(&["user", "edit", "jo", "--full-name", "Jo"]);
    assert!(edit.stderr.is_empty(), "{edit}");

    let _killed = third.kill();
    first.wait_for_status("the loss of the deputy", is("out of reach"));
    assert_eq!(alone(), 1.0);
    assert!(first.cli(&["status"]).done().contains("Lisbon may be in offline mode"));
    let block = first.cli(&["user", "block", "jo", "--reason", "has left"]);
    assert!(block.stderr.contains("has not replicated to Lisbon yet"), "{block}");
    assert!(first.cli(&["remove", "lis-1"]).refused().contains("it is the deputy node for Lisbon"));
    assert!(first.cli(&["remove", "lis-1", "--yes"]).done().contains("site reclaim"));

    let unasked = first.cli(&["site", "reclaim"]).refused();
    assert!(unasked.contains("used twice") && unasked.contains("--yes"), "{unasked}");
    assert!(first.cli(&["site", "list"]).done().contains("was removed"));
    first.cli(&["site", "reclaim", "--yes"]).done();
    first.wait_for_status("the end of the lease", is("ending"));
    assert!(first.cli(&["site", "report"]).done().contains("no offline sign-ins found"));
}
