//! Nodes behind load balancers. The scripts in `peers/` run the real ones.

use std::fs;

use watchword_radius::packet::Code;

use crate::harness::{
    Certificates, Directory, KEY, Nas, Process, Question, SECRET, fetch, go_through, in_namespaces,
    watchword,
};

/// Version 2, for a datagram from 192.0.2.7.
const HEADER: &[u8] =
    b"\r\n\r\n\0\r\nQUIT\n\x21\x12\0\x0c\xc0\0\x02\x07\x7f\0\0\x01\x06\x6d\x07\x14";

#[test]
fn a_listed_balancer_names_the_gateway_and_asks_for_health_at_the_same_ports() {
    let certificates = Certificates::new();
    let directory = Directory::new().with_https(&certificates);
    let listed = "proxy_protocol_from = [\"127.0.0.1\"]\n";
    let file = fs::read_to_string(directory.config()).expect("its file");
    let file = file.replace("[radius]\n", &format!("[radius]\n{listed}")) + listed;
    directory.write_file("watchword.toml", &file);
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.add_client("vpn", "192.0.2.7", &["--first-factor", "none"]);
    node.add_client("balancer", "127.0.0.1", &[]);
    node.import(&format!("username,hotp_key\nalice,{}\n", KEY.0));
    let login = |counter| Question::login("alice", &KEY.passcode(counter));

    let mut balancer = Nas::new(&node);
    let sent = balancer.sealed(&login(0));
    let named = [HEADER, &sent.bytes].concat();
    balancer.assert_dropped(&node, &sent.bytes, "proxy_header_missing");
    let stranger = Nas::at("127.0.0.2", node.radius, SECRET);
    stranger.assert_dropped(&node, &named, "proxy_header_unlisted");
    balancer.send(&named);
    assert_eq!(balancer.receive(&sent).code, Code::AccessAccept);
    assert_eq!(balancer.ask(&login(1)).code, Code::AccessAccept, "the session has named vpn");
    assert_eq!(Nas::new(&node).ask(&Question::status()).code, Code::AccessAccept);

    let url = format!("https://{}/health/ready", node.https.expect("its address"));
    let health = || fetch(&url, &["--insecure", "--haproxy-protocol"]).status;
    assert_eq!(health(), 200);
    node.cli(&["drain"]).done();
    assert_eq!(health(), 503);
}

#[test]
fn a_portal_host_that_is_told_to_stop_fails_its_health_check_and_still_serves() {
    let certificates = Certificates::new();
    let directory = Directory::new().with_https(&certificates);
    directory.cli(&["init"]).done();
    let node = directory.serve();
    let (file, nodes) = (certificates.path("portal.toml"), node.https.expect("its address"));
    let text = format!(
        r#"nodes = ["{nodes}"]
        ca_file = "ca.pem"
        balancer.stop_delay = "1m"
        [https]
        listen = "127.0.0.1:0"
        certificate_file = "server.pem"
        key_file = "server.key"
        proxy_protocol_from = ["127.0.0.1"]"#
    );
    fs::write(&file, text).expect("it is written");
    let host = Process::spawn("the host", watchword().args(["portal", "--config"]).arg(&file));
    let address = host.wait_for_error("where it serves", |line| {
        Some(line.split_once("serving the portal address=")?.1.to_owned())
    });
    let status = |path: &str| {
        fetch(&format!("https://{address}{path}"), &["--insecure", "--haproxy-protocol"]).status
    };
    assert_eq!(status("/health/ready"), 200);
    host.signal("TERM");
    host.wait_for_error("that it stops", |line| line.contains("stopping").then_some(()));
    assert_eq!((status("/health/ready"), status("/MultiFactorAuthMobile/")), (503, 200));
}

#[test]
#[ignore = "slow"]
fn no_login_fails_behind_nginx_with_the_proxy_protocol() {
    in_namespaces(|| go_through("balancer", "nginx"));
}

#[test]
#[ignore = "slow"]
fn no_login_fails_behind_nginx_without_the_proxy_protocol() {
    in_namespaces(|| go_through("balancer", "nginx-plain"));
}

#[test]
#[ignore = "slow"]
fn haproxy_moves_away_from_a_node_before_it_stops() {
    in_namespaces(|| go_through("balancer", "haproxy"));
}

#[test]
#[ignore = "slow"]
fn keepalived_keeps_the_address_at_a_ready_node() {
    in_namespaces(|| go_through("balancer", "keepalived"));
}

#[test]
#[ignore = "slow"]
fn no_login_fails_when_the_node_with_the_address_loses_active_directory() {
    in_namespaces(|| go_through("balancer", "directory"));
}
