//! Moving user by user, with FreeRADIUS as the old MFA server and radclient as the gateway.

use crate::harness::{Certificates, FreeRadius, KEY, Node, SECRET, radclient};

/// Sends one request with these further `pairs`. Returns the reply as radclient prints it.
fn ask(node: &Node, user: &str, pairs: &str) -> String {
    let request = format!("User-Name=\"{user}\",{pairs},Message-Authenticator=0x00\n");
    let said = radclient(node.radius, "auth", SECRET, &request).stdout;
    said[said.find("Received ").unwrap_or_else(|| panic!("no reply: {said}"))..].to_owned()
}

/// Types the password at one node and the passcode at the other. Returns both replies.
fn log_in([first, second]: [&Node; 2], user: &str, passcode: &str) -> (String, String) {
    let asked = ask(first, user, &format!("User-Password=\"{}\"", FreeRadius::password(user)));
    let state = asked.lines().map(str::trim).find(|line| line.starts_with("State = "));
    let state = state.unwrap_or_else(|| panic!("no challenge: {asked}"));
    let answer = ask(second, user, &format!("User-Password=\"{passcode}\",{state}"));
    println!("{user} types the password:\n{asked}\nand then {passcode}:\n{answer}");
    (asked, answer)
}

#[test]
#[ignore = "slow"]
fn two_people_log_in_at_one_gateway_and_then_the_second_one_moves() {
    let old = FreeRadius::asking_for_passcode(&Certificates::new(), &["alice", "bob"]);
    let [first, second, _third] = Node::three();
    let nodes = [&first, &second];
    let secret = first.directory().write_file("old.secret", FreeRadius::SECRET);
    let (server, secret) = (old.address.to_string(), secret.to_str().expect("UTF-8"));
    let add = ["directory", "add", "radius", "old", "--server", &server, "--secret-file", secret];
    first.cli(&add).done();
    first.add_client(
        "vpn",
        "127.0.0.1",
        &["--old-server", "old", "--old-server-until", "2999-01-01"],
    );
    let [alice, bob] = ["alice", "bob"].map(FreeRadius::password);
    first.import(&format!("username,password,hotp_key\nalice,{alice},{}\nbob,{bob},\n", KEY.0));
    let report = |counts: &str| {
        let said = second.cli(&["user", "moving"]);
        println!("watchword user moving\n{}\n{}", said.stderr, said.stdout);
        assert!(said.stderr.contains(counts), "{said}");
    };
    let is_accept = |reply: &str| reply.starts_with("Received Access-Accept");
    report("1 moved, 1 waiting, 0 stranded");

    assert!(is_accept(&log_in(nodes, "alice", &KEY.passcode(0)).1));
    assert!(!is_accept(&log_in(nodes, "alice", FreeRadius::PASSCODE).1));
    assert!(!is_accept(&log_in(nodes, "bob", "000000").1));
    let (asked, answer) = log_in(nodes, "bob", FreeRadius::PASSCODE);
    assert!(asked.contains("Your old passcode"), "{asked}");
    assert!(is_accept(&answer) && answer.contains(FreeRadius::FILTER), "{answer}");
    assert_eq!(second.last_reason(), "accepted by the old server");
    let chap = ask(&first, "bob", &format!("MS-CHAP-Password=\"{bob}\""));
    assert!(is_accept(&chap) && chap.contains("MS-CHAP-MPPE-Keys"), "{chap}");
    assert!(old.log().contains("[bob]") && !old.log().contains("[alice]"), "{}", old.log());

    let key = first.directory().write_file("bob.key", KEY.of("bob").0);
    let key = key.to_str().expect("UTF-8");
    first.cli(&["method", "add", "bob", "hotp", "--key-file", key]).done();
    report("2 moved, 0 waiting, 0 stranded");
    let (asked, answer) = log_in(nodes, "bob", FreeRadius::PASSCODE);
    assert!(!asked.contains("Your old passcode") && !is_accept(&answer), "{asked}{answer}");
    assert!(is_accept(&log_in(nodes, "bob", &KEY.of("bob").passcode(0)).1));
}
