//! Alerts by mail and to webhooks.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::mpsc;

use data_encoding::BASE64;
use serde_json::Value;

use crate::harness::{DEADLINE, Mailbox, Node};

/// Takes posts. Returns its address, and their bodies, each with the request's head as `head`. It
/// refuses a path with `gone` in it, and repeats that path as Express does.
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
            let mut body: Value = body.expect("JSON");
            let answer = match head[0].contains("gone") {
                true => format!("HTTP/1.1 404 Not Found\r\n\r\nCannot {}", head[0]),
                false => "HTTP/1.1 204 No Content\r\n\r\n".to_owned(),
            };
            request.get_mut().write_all(answer.as_bytes()).expect("an answer");
            body["head"] = head.join("\n").into();
            if posted.send(body).is_err() {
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
    mailbox.line("Subject: Watchword: Node down (1)");
    mailbox.line("Subject: Watchword: No redundancy");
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

#[test]
fn webhooks_take_long_urls_with_passwords_and_nobody_reads_them_again() {
    let (node, (url, posts)) = (Node::start(), webhook());
    assert!(node.cli(&["alert", "test"]).refused().contains("no alert recipients"));
    let long = format!("{}/{}?sig=hushhush", url.replace("//", "//jo:hush%40@"), "a".repeat(300));
    let mut printed = node.cli(&["settings", "set", "alert.webhook", &long]).done();
    printed += &node.cli(&["alert", "test"]).done();
    let post = posts.recv_timeout(DEADLINE).expect("an alert");
    let head = post["head"].as_str().expect("a head");
    assert!(head.contains("?sig=hushhush ") && !head.contains('@'), "{head}");
    assert!(
        head.contains(&format!("authorization: Basic {}", BASE64.encode(b"jo:hush@"))),
        "{head}"
    );
    assert_eq!(post["kind"], "test");
    assert_eq!(node.cli(&["settings", "get", "alert.webhook"]).done(), long);

    let file = |name, text: &str| node.directory().write_file(name, text).display().to_string();
    let (address, key) = (file("hook.url", &long), file("routing.key", "hushkey"));
    let add = ["provider", "add", "webhook", "hook", "--replace", "--url-file", &address];
    for (option, field, value) in [
        (["--like", "teams"], "type", "message"),
        (["--like", "slack"], "text", "Watchword: This is a test alert from Watchword."),
        (["--routing-key-file", &key], "routing_key", "hushkey"),
    ] {
        printed += &node.cli(&[&add[..], &option].concat()).done();
        node.cli(&["provider", "test", "hook"]).done();
        assert_eq!(posts.recv_timeout(DEADLINE).expect("an alert")[field], value);
    }
    file("hook.url", &format!("{url}/gone/hush"));
    node.cli(&add).done();
    let failed = node.cli(&["alert", "test"]);
    assert!(failed.stdout.contains("failed to send to webhook hook: "), "{failed}");
    printed += &failed.stdout;
    failed.refused();
    assert!(node.cli(&["alert", "list"]).done().contains("hook"));

    printed += &node.cli(&["settings", "show"]).done();
    for list in
        [&["audit"][..], &["settings", "history"], &["provider", "list"], &["alert", "list"]]
    {
        printed += &node.cli(&[list, &["--format", "json"]].concat()).done();
    }
    let (directory, log) = node.stop();
    printed += &log;
    printed += &directory.cli(&["log", "dump"]).done();
    assert_eq!(printed.lines().find(|line| line.contains("hush")), None);
}
