//! A gateway from the catalogue, by the commands, with radclient as the gateway.

use std::process::Command;

use crate::harness::{KEY, Node, radclient};

/// Sends a request that `node` drops for this cause.
fn send_in_vain(node: &Node, cause: &str) {
    let pairs = "User-Name = jo, User-Password = horse, Message-Authenticator = 0x00\n";
    let mut radclient = Command::new("radclient");
    radclient.args(["-r", "1", "-t", "0.1", "-f"]).arg(node.directory().write_file("pairs", pairs));
    radclient.args([&node.radius.to_string(), "auth", "another secret"]);
    assert!(!radclient.output().expect("radclient runs").status.success());
    node.wait_for_sample(&format!("watchword_radius_dropped_total{{cause=\"{cause}\"}}"), 1);
}

#[test]
fn one_node_names_all_nodes_and_says_what_the_others_have_received() {
    let [first, second, third] = Node::three();
    first.import(&format!("username,password,hotp_key\njo,correct horse,{}\n", KEY.0));
    assert!(first.cli(&["application", "catalogue"]).done().contains("cisco-asa"));
    let add = ["application", "add", "from", "cisco-asa", "vpn", "--address", "192.0.2.10"];
    let said = first.cli(&add).done();
    let secret = said.lines().find_map(|line| line.strip_prefix(" key ")).expect("the secret");
    for node in [&first, &second, &third] {
        let (host, port) = (node.radius.ip(), node.radius.port());
        let lines = format!("host {host}\n key {secret}\n authentication-port {port}\n timeout 70");
        assert!(said.contains(&lines), "{said}");
    }
    let requests = || first.cli(&["application", "requests", "vpn"]).done();
    assert!(requests().contains("no requests received"));

    // A read brings the node up to date.
    third.cli(&["application", "show", "vpn"]).done();
    send_in_vain(&third, "unknown_client");
    let said = requests();
    assert!(
        said.contains("node 3: A request from 127.0.0.1 was dropped: the IP address is not"),
        "{said}"
    );

    second.cli(&["application", "edit", "vpn", "--address", "127.0.0.1"]).done();
    send_in_vain(&second, "bad_message_authenticator");
    let said = requests();
    assert!(
        said.contains("node 2: A request") && said.contains("the shared secret does not match"),
        "{said}"
    );

    let pairs = format!("User-Name = jo, User-Password = \"correct horse,{}\"", KEY.passcode(0));
    assert_eq!(radclient(second.radius, "auth", secret, &pairs).status, Some(0));
    third.kill();
    let outcome = first.cli(&["application", "requests", "vpn"]);
    assert!(outcome.stderr.contains("no response from node 3"), "{outcome}");
    assert!(outcome.stdout.contains("jo was allowed"), "{outcome}");
}
