//! Alerts by mail and to a webhook.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::mpsc;

use serde_json::Value;

use crate::harness::{DEADLINE, Mailbox, Node};

/// Takes posts. Returns its address, and their bodies.
fn webhook() -> (String, mpsc::Receiver<Value>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}/alerts", listener.local_addr().expect("an address"));
    let (posted, posts) = mpsc::channel();
    std::thread::spawn(move || {
        for connection in listener.incoming() {
            let mut request = BufReader::new(connection.expect("a connection"));
            let head: Vec<_> = request
                .by_ref()
                .lines()
                .map_while(Result::ok)
                .take_while(|line| !line.is_empty())
                .collect();
            let length =
                head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
            let body = serde_json::from_reader(request.by_ref().take(length.expect("a length")));
            request.get_mut().write_all(b"HTTP/1.1 204 No Content\r\n\r\n").expect("an answer");
            if posted.send(body.expect("JSON")).is_err() {
                return;
            }
        }
    });
    (url, posts)
}

#[test]
fn the_next_leader_says_once_that_a_node_is_down_and_what_fails_at_another() {
    let ([leader, second, third], mailbox, (url, posts)) =
        (Node::three(), Mailbox::start(), webhook());
    let server = mailbox.address.to_string();
    leader
        .cli(&[
            "provider",
            "add",
            "smtp",
            "mail",
            "--address",
            &server,
            "--security",
            "none",
            "--sender",
            "mfa@example.org",
        ])
        .done();
    leader
        .cli(&["provider", "add", "http", "texts", "--url", "http://127.0.0.1:1/{to}/{text}"])
        .done();
    assert!(
        leader
            .cli(&["settings", "set", "alert.webhook", "hooks.example.org"])
            .refused()
            .contains("https://")
    );
    leader.cli(&["settings", "set", "alert.webhook", &url]).done();
    leader.cli(&["settings", "set", "alert.mail", "ops@example.org"]).done();
    leader.kill();
    second.wait_for_status("another leader", |status| {
        status["ready"] == true && status["leader"] != 1
    });
    let follower = if second.cli(&["status", "--format", "json"]).json()["leader"] == 2 {
        &third
    } else {
        &second
    };
    follower.cli(&["provider", "test", "texts", "+442079460123"]).refused();
    let mut kinds: Vec<_> = (0..3)
        .map(|_| posts.recv_timeout(DEADLINE).expect("an alert")["kind"].to_string())
        .collect();
    kinds.sort();
    // The provider's alert was true at several looks, before those that wait for a restart.
    assert_eq!(kinds, ["\"node\"", "\"provider\"", "\"tolerance\""]);
    mailbox.line("Subject: Watchword: Node 1 at");
    mailbox.line("Subject: Watchword: The cluster can lose no other node");
}

#[test]
fn the_last_node_says_that_it_has_no_leader() {
    let ([first, second, last], (url, posts)) = (Node::three(), webhook());
    last.cli(&["settings", "set", "alert.webhook", &url]).done();
    first.kill();
    second.kill();
    let alert = posts.recv_timeout(DEADLINE).expect("an alert");
    assert_eq!((&alert["kind"], &alert["subject"]), (&"leader".into(), &"3".into()));
}
