//! The outage plan on the command line of a node whose directory is down.

use watchword_base::port_reservation::ReservedPort;

use crate::harness::{KEY, Node};

#[test]
fn an_emergency_is_started_and_ended_on_the_host_while_the_directory_is_down() {
    let node = Node::start();
    let closed = ReservedPort::any().expect("a port");
    let server = format!("ldaps://{}", closed.address());
    node.cli(&[
        "directory",
        "add",
        "ldap",
        "corp",
        "--server",
        &server,
        "--template",
        "{user}@example.org",
    ])
    .done();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "corp"]);
    node.import(&format!("username,groups,hotp_key\njo,on-call,{}\n", KEY.0));
    let outage = |words: &str| {
        node.cli(&["directory", "outage"].into_iter().chain(words.split(' ')).collect::<Vec<_>>())
    };

    assert!(outage("show corp").done().contains("none"));
    assert!(outage("start corp").refused().contains("not found"));
    outage("set corp --group on-call").misused();
    outage("set corp --group on-call --application vpn --start sometimes").misused();
    assert!(outage("set corp --group oncall --application vpn").refused().contains("on-call"));
    assert!(
        outage("set corp --group on-call --application vpn --hours 2").done().contains("2 hours")
    );
    assert!(outage("users corp --status not-ready").done().contains("no stored password"));
    assert_eq!(outage("users corp --status ready --format json").json(), serde_json::json!([]));
    let drill = node.cli_with(&["directory", "outage", "drill", "corp", "jo"], "a password\n");
    assert!(drill.refused().contains("no stored password"));

    assert!(outage("start corp").done().contains("active since"));
    assert!(node.cli(&["alert", "list"]).stdout.contains("outage plan"));
    outage("start corp").refused();
    node.cli(&["group", "add", "extra"]).done();
    assert!(
        outage("set corp --group extra --application vpn").refused().contains("Removing on-call")
    );
    let longer = outage("set corp --group extra --application vpn --yes");
    assert!(longer.stderr.contains("still ends at"), "{longer}");
    let shown = outage("show corp").done();
    let since = shown.trim_end().rsplit(' ').next().expect("a time");
    node.cli(&["sign-ins", "--emergency", "--since", since]).done();
    assert!(outage("drill corp nobody").refused().contains("not found"));
    outage("end corp").done();
    assert_eq!(outage("show corp --format json").json()["emergency"]["end_cause"], "stopped");
    outage("remove corp").done();
    assert!(outage("users corp").refused().contains("not found"));
}
