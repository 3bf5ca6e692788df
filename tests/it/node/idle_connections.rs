//! Connections on which nothing is sent. They must not keep other clients from getting answers.

use std::io::{ErrorKind, Read};
use std::net::{SocketAddr, TcpStream};
use std::os::unix::net::UnixStream;

use crate::delivery::app::{Phone, address, node};
use crate::harness::{Certificates, DEADLINE, Directory, Node, curl, get};

/// Opens `count` connections to `address`, one after the other, and sends nothing.
fn idle(address: SocketAddr, count: usize) -> Vec<TcpStream> {
    let connect = |_| TcpStream::connect(address).expect("the port is open");
    (0..count).map(connect).collect()
}

/// Checks that the other side has closed this connection, or closes it now.
fn assert_closed(mut stream: impl Read) {
    match stream.read(&mut [0]) {
        Ok(0) => {}
        Err(error) if error.kind() == ErrorKind::ConnectionReset => {}
        other => panic!("it was closed: {other:?}"),
    }
}

/// Checks that the oldest connection was closed to make room, and the latest one is still open.
fn assert_oldest_left(connections: &[TcpStream]) {
    let [oldest, .., latest] = connections else { panic!("several connections") };
    oldest.set_read_timeout(Some(DEADLINE)).expect("a timeout is set");
    assert_closed(oldest);
    latest.set_nonblocking(true).expect("it does not wait");
    let said = latest.peek(&mut [0]).expect_err("nothing was said to it");
    assert_eq!(said.kind(), ErrorKind::WouldBlock, "{said}");
}

#[test]
fn health_is_answered_whoever_holds_connections_to_its_port() {
    let node = Node::start();
    let silent = idle(node.metrics, 64);
    assert_eq!(get(node.metrics, "/health/ready"), (200, "ready\n".to_owned()));
    assert_oldest_left(&silent);
}

#[test]
fn a_phone_is_answered_whoever_else_comes_from_its_address() {
    let certificates = Certificates::new();
    let directory = Directory::new().with_https(&certificates);
    directory.cli(&["init"]).done();
    let config = std::fs::read_to_string(directory.config()).expect("its file");
    directory.write_file("watchword.toml", &format!("{config}connections_per_address = 4\n"));
    let node = directory.serve();
    let silent = idle(node.https.expect("it answers apps"), 4);
    let url = format!("{}/MultiFactorAuthMobile/v1/push", address(&node));
    assert_eq!(curl(&[&url, "--cacert", &certificates.authority()]), "{\"key\":null}");
    assert_oldest_left(&silent);
}

#[test]
fn an_app_that_waits_for_a_login_keeps_its_place() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    // These are as many as one address may have.
    let silent = idle(node.https.expect("it answers apps"), 1_024);
    assert!(phone.logins(&node, "1s").is_empty(), "it has waited to the end");
    assert_closed(&silent[0]);
}

#[test]
fn an_administrator_is_answered_whoever_holds_connections_to_the_socket() {
    let node = Node::start();
    let socket = node.directory().path("data/admin.sock");
    let connect = |_| UnixStream::connect(&socket).expect("the node listens");
    let silent: Vec<_> = (0..300).map(connect).collect();
    node.cli(&["status"]).done();
    silent[0].set_read_timeout(Some(DEADLINE)).expect("a timeout is set");
    assert_closed(&silent[0]);
}

#[test]
fn a_handshake_begins_whoever_else_has_not_finished_his() {
    let certificates = Certificates::new();
    let directory = Directory::for_peers().with_radsec(&certificates, "server");
    directory.cli(&["init"]).done();
    let peers = directory.peers().parse().expect("an address");
    let node = directory.serve();
    for port in [node.radsec.expect("it answers RADIUS over TLS"), peers] {
        assert_oldest_left(&idle(port, 65));
    }
}
