//! The security check as a table, as JSON and as a file for auditors.

use crate::harness::Node;

#[test]
fn the_security_check_lists_an_exception_in_each_format() {
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &["--trusted-network", "10.0.0.0/8"]);
    let check = |options: &[&str]| node.cli(&[&["security", "check"], options].concat());

    let table = check(&[]).done();
    for words in [
        "high: Very wide trusted networks: Trusted network 10.0.0.0/8 (vpn)",
        "run: watchword application show vpn",
        "checks passed",
    ] {
        assert!(table.contains(words), "{table}");
    }
    let report = check(&["--format", "json"]).json();
    assert_eq!(report["exceptions"][0]["kind"], "trusted_network");
    assert_eq!(report["exceptions"][0]["provenance"], "recorded");
    let file = check(&["--csv"]).done();
    assert!(file.starts_with("record,code,description,"), "{file}");
    assert!(file.contains("exception,trusted_network,Trusted network 10.0.0.0/8,vpn,0 users,0,"));
    assert!(node.cli(&["application", "list"]).done().contains("exceptions"));
}
