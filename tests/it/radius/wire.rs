//! RADIUS packets: which ones get an answer, which are dropped, and what the answer contains.

use std::fs;
use std::net::IpAddr;
use std::time::Instant;

use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;

use crate::harness::{
    Directory, KEY, Nas, Node, Question, SECRET, code_of, in_namespaces, node_for_passcodes,
    radclient, sh,
};

const PROXY_STATE: AttributeType = AttributeType::PROXY_STATE;

#[test]
fn the_message_authenticator_comes_first_in_every_reply() {
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &["--require-message-authenticator", "no"]);
    node.import(&format!("username,password,hotp_key\njo,correct horse,{}\n", KEY.0));
    let mut nas = Nas::new(&node);
    let typed = format!("correct horse,{}", KEY.passcode(0));
    for (question, expected) in [
        (Question::login("jo", "correct horse"), Code::AccessChallenge),
        (Question::login("jo", "wrong"), Code::AccessReject),
        (Question::login("jo", &typed), Code::AccessAccept),
        (Question::status(), Code::AccessAccept),
    ] {
        // Every test checks, for each answer, that the signature comes first.
        let answer = nas.ask(&question);
        assert_eq!(answer.code, expected);
        let signatures = answer.all(AttributeType::MESSAGE_AUTHENTICATOR).count();
        assert_eq!(signatures, 1, "{expected:?}");
    }
    for (typed, expected) in [
        ("correct horse", Code::AccessChallenge),
        ("wrong", Code::AccessReject),
        (&format!("correct horse,{}", KEY.passcode(1)), Code::AccessAccept),
    ] {
        let answer = nas.ask(&Question::login("jo", typed).unsigned());
        assert_eq!(answer.code, expected, "unsigned");
    }
}

/// A node that listens on all addresses of one family, and a client to which all senders belong.
fn node_at_all_addresses(all: &str) -> Node {
    let directory = Directory::initialised();
    let text = fs::read_to_string(directory.config()).expect("its file");
    let all = format!("[\"{all}:0\"]");
    directory.write_file("watchword.toml", &text.replace("[\"127.0.0.1:0\"]", &all));
    let node = directory.serve();
    node.add_client("vpn", "127.0.0.0/8", &["--address", "::/0", "--second-factor", "none"]);
    node.import("username,password\njo,correct horse\n");
    node
}

/// Checks that the answer comes from the address that was asked. radclient accepts no other.
#[track_caller]
fn assert_answered_at(node: &Node, asked: &str) {
    let asked: IpAddr = asked.parse().expect("an address");
    let login = "User-Name=jo,User-Password='correct horse'\n";
    let start = "User-Name=jo,Acct-Status-Type=Start,Acct-Session-Id=1\n";
    for (port, command, pairs, expected) in [
        (node.radius.port(), "auth", login, "Received Access-Accept"),
        (node.accounting.port(), "acct", start, "Received Accounting-Response"),
    ] {
        let said = radclient((asked, port).into(), command, SECRET, pairs).done();
        assert!(said.contains(expected), "{asked}: {said}");
    }
}

#[test]
fn an_answer_leaves_from_the_address_that_was_asked() {
    let node = node_at_all_addresses("0.0.0.0");
    for asked in ["127.0.0.1", "127.0.0.2"] {
        assert_answered_at(&node, asked);
    }
}

#[test]
fn an_answer_leaves_from_the_ipv6_address_that_was_asked() {
    in_namespaces(|| {
        // Only in a namespace can a test have several addresses.
        let addresses = ["2001:db8::1", "2001:db8::2"];
        for address in addresses {
            sh(&format!("ip address add {address}/128 dev lo"));
        }
        let node = node_at_all_addresses("[::]");
        for asked in addresses {
            assert_answered_at(&node, asked);
        }
    });
}

#[test]
fn proxy_state_comes_back_unchanged_and_in_order() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    let states = [&b"near"[..], b"", &[0; 253], b"far", b"near"];
    for passcode in [KEY.passcode(0), KEY.wrong_passcode(1)] {
        let login = Question::login("alice", &passcode);
        let question =
            states.iter().fold(login, |question, state| question.with(PROXY_STATE, state));
        let answer = nas.ask(&question);
        assert_eq!(answer.all(PROXY_STATE).collect::<Vec<_>>(), states, "{:?}", answer.code);
        let last = answer.attributes.last().map(|(kind, _)| *kind);
        assert_eq!(last, Some(PROXY_STATE));
    }
}

#[test]
fn status_server_is_answered_while_the_node_can_commit() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    let answer = nas.ask(&Question::status().with(PROXY_STATE, b"hop"));
    assert_eq!(answer.code, Code::AccessAccept);
    assert_eq!(answer.all(PROXY_STATE).collect::<Vec<_>>(), [b"hop"]);
    let said = radclient(node.radius, "status", SECRET, "Message-Authenticator = 0x00");
    assert!(said.stdout.contains("Received Access-Accept"), "{said}");
    // A Status-Server is not a login.
    assert_eq!(node.attempts(), []);
}

#[test]
fn the_same_bytes_again_get_the_same_answer_and_are_one_attempt() {
    let node = node_for_passcodes();
    let (mut nas, other_port) = (Nas::new(&node), Nas::new(&node));
    for (number, passcode) in [KEY.passcode(0), KEY.wrong_passcode(1)].iter().enumerate() {
        let sent = nas.sealed(&Question::login("alice", passcode));
        nas.send(&sent.bytes);
        let first = nas.receive(&sent);
        nas.send(&sent.bytes);
        assert_eq!(nas.receive(&sent), first);
        // The copy comes from another port, as after an address translation that has forgotten the
        // connection. So it is not in the cache.
        other_port.send(&sent.bytes);
        assert_eq!(other_port.receive(&sent).code, first.code);
        assert_eq!(node.attempts().len(), number + 1);
    }
    assert_eq!(node.sample("watchword_radius_duplicates_total{handled=\"resent\"}"), 2);
}

#[test]
fn copies_that_arrive_together_are_one_attempt() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::login("alice", &KEY.passcode(0)));
    let others: Vec<Nas> = (0..16).map(|_| Nas::new(&node)).collect();
    others.iter().for_each(|other| other.send(&sent.bytes));
    for other in &others {
        assert_eq!(other.receive(&sent).code, Code::AccessAccept);
    }
    assert_eq!(node.attempts().len(), 1);
}

#[test]
fn a_copy_that_comes_while_the_first_is_under_way_gets_its_answer() {
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &[]);
    node.import(&format!("username,password,hotp_key\njo,correct horse,{}\n", KEY.0));
    let mut nas = Nas::new(&node);
    // The node needs so much time to compare a password that all copies arrive before the answer.
    let typed = format!("correct horse,{}", KEY.passcode(0));
    let sent = nas.sealed(&Question::login("jo", &typed));
    (0..6).for_each(|_| nas.send(&sent.bytes));
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    nas.wait_for_turn();
    let copies = ["joined", "resent"]
        .map(|how| format!("watchword_radius_duplicates_total{{handled=\"{how}\"}}"))
        .map(|name| node.sample(&name));
    assert_eq!(copies.iter().sum::<u64>(), 5, "{copies:?}");
    assert_eq!(node.attempts().len(), 1);
}

#[test]
fn a_full_node_drops_the_newest_and_takes_them_when_they_come_again() {
    let directory = Directory::initialised();
    let config = std::fs::read_to_string(directory.config()).expect("the file is there");
    let narrow = config.replace("[radius]\n", "[radius]\nin_flight_max = 1\n");
    directory.write_file("watchword.toml", &narrow);
    let node = directory.serve();
    node.add_client("vpn", "127.0.0.1", &[]);
    node.import(&format!("username,password,hotp_key\njo,correct horse,{}\n", KEY.0));
    let mut nas = Nas::new(&node);
    let sent: Vec<_> =
        (0..40).map(|_| nas.sealed(&Question::login("jo", "correct horse"))).collect();
    sent.iter().for_each(|sent| nas.send(&sent.bytes));
    nas.wait_for_turn();
    assert!(node.dropped("overload") > 0);
    // A client that repeats its requests one after the other gets all answers.
    assert_eq!(nas.ask_again(&sent[39]).code, Code::AccessChallenge);
    assert_eq!(nas.ask_again(&sent[38]).code, Code::AccessChallenge);
}

#[test]
fn a_passcode_is_accepted_once_however_many_ask_at_once() {
    let node = node_for_passcodes();
    let passcode = KEY.passcode(0);
    let questions = vec![Question::login("alice", &passcode); 64];
    let answers = Nas::new(&node).ask_all(&questions);
    let accepted = answers.iter().filter(|answer| answer.code == Code::AccessAccept).count();
    assert_eq!(accepted, 1);
    assert_eq!(node.attempts().len(), 64);
}

#[test]
fn who_does_not_know_the_secret_gets_no_answer() {
    let node = node_for_passcodes();
    let mut liar = Nas::at("127.0.0.1", node.radius, "another-secret");
    let login = Question::login("alice", &KEY.passcode(0));
    let signed = liar.sealed(&login).bytes;
    liar.assert_dropped(&node, &signed, "bad_message_authenticator");
    let status = liar.sealed(&Question::status()).bytes;
    liar.assert_dropped(&node, &status, "bad_message_authenticator");
    assert_eq!(node.attempts(), []);
    // Without a signature, the node notices the wrong secret by a password that nobody can have
    // typed. This does not count as a failure of the user.
    let unsigned = liar.sealed(&login.clone().unsigned()).bytes;
    liar.assert_dropped(&node, &unsigned, "secret_mismatch");
    assert_eq!(node.user("alice")["passcode_failures"], 0);
    assert_eq!(code_of(&mut Nas::new(&node), &login), Code::AccessAccept);
}

#[test]
fn who_is_no_client_gets_no_answer() {
    let node = node_for_passcodes();
    let mut stranger = Nas::at("127.0.0.9", node.radius, SECRET);
    for question in [Question::login("alice", &KEY.passcode(0)), Question::status()] {
        let sent = stranger.sealed(&question).bytes;
        stranger.assert_dropped(&node, &sent, "unknown_client");
    }
}

#[test]
fn packets_that_break_the_form_get_no_answer() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    let good = nas.sealed(&Question::login("alice", &KEY.passcode(0))).bytes;
    let with_length = |length: u16, mut bytes: Vec<u8>| {
        bytes[2..4].copy_from_slice(&length.to_be_bytes());
        bytes
    };
    let length = u16::try_from(good.len()).expect("short");
    let mut padded = good.clone();
    padded.resize(4097, 0);
    let mut zero_attribute = good.clone();
    zero_attribute.extend([1, 0]);
    let mut long_attribute = good.clone();
    long_attribute.extend([1, 9, b'a']);
    for (bytes, cause) in [
        (vec![], "header_truncated"),
        (good[..19].to_vec(), "header_truncated"),
        (good[..good.len() - 1].to_vec(), "truncated"),
        (with_length(19, good.clone()), "length_out_of_range"),
        (with_length(4097, padded), "length_out_of_range"),
        (with_length(length + 2, zero_attribute), "attribute_too_short"),
        (with_length(length + 3, long_attribute), "attribute_overrun"),
        (vec![0xff; 300], "length_out_of_range"),
    ] {
        nas.assert_dropped(&node, &bytes, cause);
    }
    assert_eq!(node.attempts(), []);
    // The bad packets do not prevent the answer to the good one.
    nas.send(&good);
    node.wait_for_sample("watchword_radius_replies_total{code=\"accept\"}", 1);
}

#[test]
fn whatever_people_type_and_gateways_leave_out_is_answered() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    let hidden =
        |bytes: usize| Question::named("alice").with(AttributeType::USER_PASSWORD, &vec![7; bytes]);
    let nameless = Question::default().with(AttributeType::USER_PASSWORD, &[7; 16]);
    for (question, reason) in [
        (nameless, "malformed user name"),
        (Question::encoded(b"\xff\xfe", b"123456"), "unknown user"),
        // The client has checked the password, so only the passcode is missing.
        (hidden(0), "no passcode given"),
        (hidden(17), "no passcode given"),
        (hidden(144), "nobody can check this kind of password"),
    ] {
        assert_eq!(code_of(&mut nas, &question), Code::AccessReject, "{reason}");
        assert_eq!(node.last_reason(), reason);
    }
    assert_eq!(node.user("alice")["passcode_failures"], 0);
    // Anybody could have sent this request, so the node does not record it.
    let anybodys = Question::named("alice").unsigned();
    assert_eq!(code_of(&mut nas, &anybodys), Code::AccessReject);
    assert_eq!(node.attempts().len(), 5);
    let refused = "watchword_radius_refused_total{cause=\"no_user_password\"}";
    assert_eq!(node.sample(refused), 1);
    let mut reply = nas.sealed(&Question::status()).bytes;
    reply[0] = 2;
    nas.assert_dropped(&node, &reply, "bad_message_authenticator");
}

#[test]
fn attributes_that_are_unknown_or_many_do_no_harm() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    // This packet has the greatest length.
    let mut longest = Question::login("alice", &KEY.passcode(0));
    for _ in 0..15 {
        longest = longest.with(AttributeType(250), &[7; 253]);
    }
    let length = nas.sealed(&longest).bytes.len();
    longest = longest.with(AttributeType(251), &vec![7; 4096 - length - 2]);
    let sent = nas.sealed(&longest);
    assert_eq!(sent.bytes.len(), 4096);
    nas.send(&sent.bytes);
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    // If an attribute may appear only once, the first one counts.
    let twice = Question::login("alice", &KEY.passcode(1))
        .with(AttributeType::USER_NAME, b"nobody")
        .with(AttributeType::USER_PASSWORD, &[7; 16])
        .with(AttributeType::CALLING_STATION_ID, b"198.51.100.7")
        .with(AttributeType::CALLING_STATION_ID, b"203.0.113.9")
        .with(AttributeType::VENDOR_SPECIFIC, b"\0\0\0\x09\x01");
    assert_eq!(code_of(&mut nas, &twice), Code::AccessAccept);
    let attempts = node.cli(&["sign-ins", "--format", "json"]).json();
    let remotes: Vec<_> = attempts.as_array().expect("a list").iter().collect();
    assert_eq!(remotes[1]["remote"], "198.51.100.7");
    // The request is full of Proxy-State. In the reply there is just enough room for the signature.
    for setting in ["--require-message-authenticator", "--limit-proxy-state"] {
        node.cli(&["application", "edit", "vpn", setting, "no"]).done();
    }
    let mut crowded = Question::login("alice", &KEY.wrong_passcode(2)).unsigned();
    for _ in 0..15 {
        crowded = crowded.with(PROXY_STATE, &[7; 253]);
    }
    let length = nas.sealed(&crowded).bytes.len();
    crowded = crowded.with(PROXY_STATE, &vec![7; 4096 - length - 2]);
    assert_eq!(nas.ask(&crowded).all(PROXY_STATE).count(), 16);
}

#[test]
fn ipv6_is_answered_beside_ipv4() {
    let directory = Directory::initialised();
    let config = fs::read_to_string(directory.config()).expect("its file");
    let config = config.replacen("listen = [\"127.0.0.1:0\"]", "listen = [\"[::1]:0\"]", 1);
    directory.write_file("watchword.toml", &config);
    let node = directory.serve();
    node.add_client("vpn", "::1", &["--first-factor", "none"]);
    node.import(&format!("username,hotp_key\nalice,{}\n", KEY.0));
    assert!(node.radius.is_ipv6());
    let login = |user: &str| Question::login(user, &KEY.passcode(0));
    let mut nas = Nas::at("::1", node.radius, SECRET);
    assert_eq!(nas.ask(&login("alice")).code, Code::AccessAccept);
    assert_eq!(nas.ask(&login("alice")).code, Code::AccessReject, "it is used up");
}

#[test]
fn the_most_specific_range_of_addresses_decides_who_asks() {
    let node = Node::start();
    for (name, range, secret) in [
        ("all", "127.0.0.0/8", "secret-of-all"),
        ("site", "127.0.1.0/24", "secret-of-site"),
        ("host", "127.0.1.7", "secret-of-host"),
    ] {
        let file = node.directory().write_file("secret", secret);
        let file = file.to_str().expect("UTF-8");
        let fixed =
            ["application", "add", "radius", name, "--address", range, "--secret-file", file];
        node.cli(&fixed).done();
    }
    let secrets = ["secret-of-all", "secret-of-site", "secret-of-host"];
    for (address, right) in [
        ("127.0.0.5", "secret-of-all"),
        ("127.0.1.5", "secret-of-site"),
        ("127.0.1.7", "secret-of-host"),
        ("127.0.2.7", "secret-of-all"),
    ] {
        for secret in secrets {
            let mut nas = Nas::at(address, node.radius, secret);
            if secret == right {
                assert_eq!(code_of(&mut nas, &Question::status()), Code::AccessAccept);
            } else {
                let sent = nas.sealed(&Question::status()).bytes;
                nas.assert_dropped(&node, &sent, "bad_message_authenticator");
            }
        }
    }
    // When a client is removed, its addresses belong to the next larger range.
    node.cli(&["application", "remove", "host"]).done();
    let mut nas = Nas::at("127.0.1.7", node.radius, "secret-of-site");
    assert_eq!(code_of(&mut nas, &Question::status()), Code::AccessAccept);
}

#[test]
fn a_flood_of_bad_packets_is_counted_in_full_and_logged_once_a_second() {
    let node = node_for_passcodes();
    let nas = Nas::new(&node);
    let stranger = Nas::at("127.0.0.9", node.radius, SECRET);
    let status = Nas::new(&node).sealed(&Question::status()).bytes;
    let counted = |cause| format!("watchword_radius_dropped_total{{cause=\"{cause}\"}}");
    let causes = ["header_truncated", "unknown_client"];
    let begun = Instant::now();
    // The test sends only as much at once as a socket's buffer can hold. The node cannot count
    // packets that the kernel drops.
    for portion in 1..=10 {
        for _ in 0..50 {
            nas.send(b"garbage");
            stranger.send(&status);
        }
        causes.iter().for_each(|cause| node.wait_for_sample(&counted(cause), portion * 50));
    }
    causes.iter().for_each(|cause| assert_eq!(node.dropped(cause), 500));
    let (_, log) = node.stop();
    // The node may log one line in each second that has begun.
    let seconds_max = usize::try_from(begun.elapsed().as_secs()).expect("few") + 2;
    for cause in causes {
        let lines = log.lines().filter(|line| line.contains(&format!("\"cause\":\"{cause}\"")));
        let lines = lines.count();
        assert!((1..=seconds_max).contains(&lines), "{lines} lines of {cause}\n{log}");
    }
}
