//! Commands at a node that has lost the majority.

use serde_json::Value;

use crate::harness::Node;

#[test]
#[ignore = "slow"]
fn commands_show_the_last_state_with_its_age_also_after_a_restart() {
    let [first, second, third] = Node::three();
    first.cli(&["user", "add", "jo"]).done();
    let fresh = first.cli(&["user", "list", "--last-state", "--format", "json"]);
    assert!(fresh.stderr.is_empty() && !fresh.stdout.contains("state_age"), "{fresh}");
    let _killed = (second.kill(), third.kill());
    let is_cut_off = |status: &Value| status["state_age_seconds"].is_u64();
    first.wait_for_status("the loss of the majority", is_cut_off);

    let table = first.cli(&["user", "show", "jo"]);
    assert!(table.stdout.contains("jo"), "{table}");
    let said = table.refused();
    assert!(said.contains(" old (as of 20") && said.contains("add --last-state"), "{said}");
    let said = first.cli(&["user", "show", "kim"]).refused();
    assert!(
        said.contains("user \"kim\" not found") && said.contains("disconnected from the cluster"),
        "{said}"
    );
    let unasked = first.cli(&["user", "list", "--format", "json"]);
    assert!(unasked.stdout.is_empty(), "{unasked}");
    assert!(unasked.refused().contains("add --last-state"));
    assert!(first.cli(&["members"]).done().contains("ROLE"));
    assert!(first.cli(&["status"]).done().contains(" old"));
    assert!(first.samples()["watchword_state_age_seconds"] > 0.0);
    assert!(first.cli(&["console-code"]).done().contains("enter the code"));

    let first = first.kill().start_by(|command| command);
    first.wait_for_status("that it is still cut off", is_cut_off);
    let asked = first.cli(&["user", "list", "--last-state", "--format", "json"]);
    assert!(asked.stderr.contains("showing its last known state"), "{asked}");
    let users = asked.json();
    assert!(users[0]["username"] == "jo" && users[0]["state_age_seconds"].is_u64(), "{users}");
}
