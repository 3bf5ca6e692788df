//! Passcodes in texts, which nodes send by SMPP, or by HTTP through a gateway.

use std::io::{Read, Write};

use serde_json::json;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;

use crate::delivery::app;
use crate::harness::{
    Certificates, KEY, Kannel, Nas, Node, PASSWORD, Question, SECRET, Smsc, code_of, free_port,
    radclient,
};

const NUMBER: &str = "+49 30 22730000";

/// Adds a client that waits long enough, and jo, who has a phone.
fn populate(node: &Node) {
    node.add_client("vpn", "127.0.0.1", &["--timeout", "30s", "--application", "the VPN"]);
    node.import(&format!("username,password\njo,{PASSWORD}\n"));
    node.cli(&["method", "add", "jo", "phone", "--number", NUMBER]).done();
}

/// Adds a provider with the account that both peers know.
fn add_provider(node: &Node, arguments: &[&str]) {
    // Tests count the texts, so their further changes must send none.
    node.cli(&["settings", "set", "notify.changes_by_others", "0"]).done();
    let secret = node.directory().write_file("provider.secret", "secret").display().to_string();
    let account = ["--account", "mfa", "--password-file", &secret, "--sender", "Example"];
    node.cli(&[&["provider", "add"], arguments, &account].concat()).done();
}

pub(crate) fn add_smsc(node: &Node, smsc: &Smsc) {
    add_provider(node, &["smpp", "carrier", "--address", &smsc.address.to_string()]);
}

/// Returns the passcode in text number `number`.
pub(crate) fn passcode(smsc: &Smsc, number: usize) -> String {
    let text = smsc.text(number)["text"].as_str().expect("a text").to_owned();
    let is_passcode =
        |word: &&str| word.len() == 6 && word.bytes().all(|byte| byte.is_ascii_digit());
    text.split(' ').find(is_passcode).expect("a passcode").to_owned()
}

/// Returns the parts of the text that begins with text number `first`. The header of each part
/// names the whole text, the number of its parts, and the number of this part (3GPP TS 23.040
/// section 9.2.3.24.1).
fn parts(smsc: &Smsc, first: usize) -> Vec<String> {
    let header = smsc.text(first)["header"].clone();
    let count = header[3].as_u64().unwrap_or(1);
    let parts = (1..=count).zip(first..).map(|(part, number)| {
        let text = smsc.text(number);
        if count > 1 {
            assert_eq!(text["header"], json!([0, 3, header[2], count, part]));
        }
        text["text"].as_str().expect("a text").to_owned()
    });
    parts.collect()
}

fn another(passcode: &str) -> String {
    let digit = if passcode.starts_with('0') { "1" } else { "0" };
    format!("{digit}{}", &passcode[1..])
}

#[test]
fn a_passcode_is_texted_once_and_good_once_at_any_node() {
    let smsc = Smsc::start();
    let nodes = Node::three();
    let [first, second, third] = &nodes;
    populate(first);
    add_smsc(first, &smsc);
    let mut nas = Nas::new(first);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    let challenge = nas.receive(&sent);
    assert_eq!(challenge.prompt(), "Enter the passcode that was sent to …00: ");
    let seconds = challenge.first(AttributeType::SESSION_TIMEOUT).expect("how long it is good");
    assert!((270..=300).contains(&u32::from_be_bytes(seconds.try_into().expect("a number"))));
    let text = smsc.text(0);
    assert_eq!((&text["from"], &text["to"]), (&"Example".into(), &"493022730000".into()));
    assert!(text["text"].to_string().contains("is your passcode for the VPN"), "{text}");
    // A copy of the packet at another node gets an answer, but causes no second text.
    let copy = Nas::new(third);
    copy.send(&sent.bytes);
    assert_eq!(copy.receive(&sent).code, Code::AccessChallenge);
    let answer = Question::login("jo", &passcode(&smsc, 0)).answering(&challenge);
    let mut elsewhere = Nas::new(second);
    assert_eq!(code_of(&mut elsewhere, &answer), Code::AccessAccept);
    assert_eq!(code_of(&mut elsewhere, &answer), Code::AccessReject, "it is used up");
    second.wait_for_status("all attempts", |status| status["attempts"] == 3);
    let accepted = second.attempts().into_iter().find(|(_, accepted, _)| *accepted);
    assert!(accepted.expect("one").2.starts_with("passcode texted to "));
    assert_eq!(smsc.texts().len(), 1);
}

#[test]
fn a_node_that_has_missed_the_text_asks_for_it_all_the_same() {
    let smsc = Smsc::start();
    let (leader, [_second, third]) = crate::cluster::faults::by_role(Node::three());
    populate(&leader);
    add_smsc(&leader, &smsc);
    let names: Vec<_> = (0..4).map(|number| format!("user{number}")).collect();
    for name in &names {
        leader.import(&format!("username,password\n{name},{PASSWORD}\n"));
        leader.cli(&["method", "add", name, "totp"]).done();
    }
    third.wait_for_status("all users", |status| status["users"] == 5);
    third.process().signal("STOP");
    let (mut nas, copy) = (Nas::new(&leader), Nas::new(&third));
    let mut asked = Vec::new();
    for name in &names {
        leader.cli(&["method", "add", name, "phone", "--number", NUMBER]).done();
        let sent = nas.sealed(&Question::login(name, PASSWORD));
        nas.send(&sent.bytes);
        asked.push((nas.receive(&sent).prompt(), sent));
    }
    for (_, sent) in &asked {
        copy.send(&sent.bytes);
    }
    third.process().signal("CONT");
    for (said, sent) in &asked {
        assert_eq!(&copy.ask_again(sent).prompt(), said);
    }
    assert_eq!(smsc.texts().len(), names.len());
}

#[test]
fn texts_go_by_tls() {
    let certificates = Certificates::new();
    let smsc = Smsc::by_tls(&certificates);
    let node = Node::start();
    populate(&node);
    let (address, authority) = (smsc.address.to_string(), certificates.authority());
    let add = ["smpp", "carrier", "--address", &address, "--tls"];
    add_provider(&node, &add);
    let test = || node.cli(&["provider", "test", "carrier", NUMBER]);
    test().refused();
    add_provider(&node, &[&add[..], &["--ca-file", &authority, "--replace"]].concat());
    test().done();
    smsc.text(0);
}

#[test]
fn users_without_a_wish_are_asked_in_the_order_of_the_settings() {
    let smsc = Smsc::start();
    let node = Node::start();
    populate(&node);
    add_smsc(&node, &smsc);
    node.cli(&["method", "add", "jo", "totp"]).done();
    let mut nas = Nas::new(&node);
    let mut asked = || nas.ask(&Question::login("jo", PASSWORD)).prompt();
    assert!(asked().starts_with("Enter the passcode that was sent to "));
    node.cli(&["settings", "set", "method.order", "passcode,text"]).done();
    assert_eq!(asked(), "Enter your passcode: ");
    node.cli(&["application", "edit", "vpn", "--second-factor", "text,totp"]).done();
    assert!(asked().starts_with("Enter the passcode that was sent to "), "the client's order");
    node.cli(&["application", "edit", "vpn", "--second-factor", "totp,text"]).done();
    assert_eq!(asked(), "Enter your passcode: ");
    node.cli(&["user", "edit", "jo", "--method", "text"]).done();
    assert!(asked().starts_with("Enter the passcode that was sent to "));
    node.import(&format!("username,password,groups\nmo,{PASSWORD},guests\n"));
    node.cli(&["method", "add", "mo", "phone", "--number", "+49 30 22730001"]).done();
    node.cli(&["method", "add", "mo", "totp"]).done();
    let mut asked = || nas.ask(&Question::login("mo", PASSWORD)).prompt();
    assert_eq!(asked(), "Enter your passcode: ");
    node.cli(&["application", "edit", "vpn", "--second-factor-of", "guests: text,totp"]).done();
    assert!(asked().starts_with("Enter the passcode that was sent to "), "the group's order");
    let unknown = node.cli(&["settings", "set", "method.order", "pigeon"]).refused();
    assert!(unknown.contains("app, call, text, passcode"), "{unknown}");
}

#[test]
fn users_say_how_they_want_to_be_asked() {
    let smsc = Smsc::start();
    let node = Node::start();
    populate(&node);
    add_smsc(&node, &smsc);
    node.cli(&["method", "add", "jo", "totp"]).done();
    node.cli(&["settings", "set", "method.order", "passcode"]).done();
    let mut nas = Nas::new(&node);
    let texted = "Enter the passcode that was sent to …00: ";
    let asked = nas.ask(&Question::login("jo", &format!("{PASSWORD},SMS")));
    assert_eq!(asked.prompt(), texted);
    let first = nas.ask(&Question::login("jo", PASSWORD));
    assert_eq!(first.prompt(), "Enter your passcode: ");
    let asked = nas.ask(&Question::login("jo", "text").answering(&first));
    assert_eq!(asked.prompt(), texted);
    let answer = Question::login("jo", &passcode(&smsc, 1)).answering(&asked);
    assert_eq!(code_of(&mut nas, &answer), Code::AccessAccept);
    // After an accepted login, an earlier question cannot start a new one without the password.
    for earlier in [&first, &asked] {
        let wish = Question::login("jo", "text").answering(earlier);
        assert_eq!(code_of(&mut nas, &wish), Code::AccessReject);
        assert_eq!(node.last_reason(), "challenge answered already");
    }
    // Jo has no phone for calls, and later there is no provider for them. In both cases the
    // node ignores the wish for a call.
    let call = Question::login("jo", &format!("{PASSWORD},call"));
    assert_eq!(nas.ask(&call).prompt(), "Enter your passcode: ");
    node.cli(&["method", "add", "jo", "phone", "--number", NUMBER, "--by", "call"]).done();
    assert_eq!(nas.ask(&call).prompt(), "Enter your passcode: ");
    assert_eq!(smsc.texts().len(), 2);
}

#[test]
fn a_text_lasts_as_long_as_the_settings_say_and_a_token_will_do_as_well() {
    let smsc = Smsc::start();
    let node = Node::start();
    populate(&node);
    add_smsc(&node, &smsc);
    node.cli(&["method", "add", "jo", "hotp", "--key", KEY.0]).done();
    node.cli(&["settings", "set", "text.seconds", "30"]).done();
    let mut nas = Nas::new(&node);
    let challenge = nas.ask(&Question::login("jo", PASSWORD));
    let seconds = challenge.first(AttributeType::SESSION_TIMEOUT).expect("how long it is good");
    assert!((1..=30).contains(&u32::from_be_bytes(seconds.try_into().expect("a number"))));
    smsc.text(0);
    let answer = Question::login("jo", &KEY.passcode(0)).answering(&challenge);
    assert_eq!(code_of(&mut nas, &answer), Code::AccessAccept);
}

#[test]
fn a_wrong_passcode_costs_the_text_and_counts() {
    let smsc = Smsc::start();
    let node = Node::start();
    populate(&node);
    add_smsc(&node, &smsc);
    let mut nas = Nas::new(&node);
    let challenge = nas.ask(&Question::login("jo", PASSWORD));
    let right = passcode(&smsc, 0);
    let answer = |typed: &str| Question::login("jo", typed).answering(&challenge);
    assert_eq!(code_of(&mut nas, &answer(&another(&right))), Code::AccessReject);
    assert_eq!(node.last_reason(), "wrong passcode");
    assert_eq!(code_of(&mut nas, &answer(&right)), Code::AccessReject);
    assert_eq!(node.user("jo")["passcode_failures"], 1);
    // A wrong password causes no text.
    assert_eq!(nas.login("jo", "wrong"), Code::AccessReject);
    assert_eq!(smsc.texts().len(), 1);
}

#[test]
fn a_login_is_approved_by_answering_the_text() {
    let mut smsc = Smsc::start();
    let nodes = Node::three();
    let node = &nodes[0];
    node.add_client("vpn", "127.0.0.1", &["--timeout", "30s"]);
    node.import(&format!("username,password\njo,{PASSWORD}\n"));
    node.cli(&["method", "add", "jo", "phone", "--number", NUMBER, "--by", "reply"]).done();
    add_smsc(node, &smsc);
    let mut nas = Nas::new(node);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    let right = passcode(&smsc, 0);
    // The first answer comes from another phone, and the second one has a wrong passcode.
    smsc.reply("493022730001", &right);
    smsc.reply("493022730000", &another(&right));
    node.directory()
        .wait_for_status("the wrong one", |_| node.user("jo")["passcode_failures"] == 1);
    // The phone first sends an automatic answer. Then the user answers in UCS-2, and the network
    // leaves out the country's code.
    smsc.reply("493022730000", "Bin bis 24.12.2026 weg");
    smsc.reply("03022730000", &format!("Код: {right}!"));
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    assert!(node.last_reason().starts_with("approved by a text from "), "{}", node.last_reason());
    node.cli_with(&["user", "pin", "jo"], "4711\n").done();
    node.cli(&["settings", "set", "text.reply_message", "{passcode} for {application}"]).done();
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    let right = passcode(&smsc, 1);
    assert_eq!(smsc.text(1)["text"], format!("{right} for vpn"));
    smsc.reply("493022730000", &right);
    node.directory()
        .wait_for_status("the wrong PIN", |_| node.user("jo")["passcode_failures"] == 1);
    smsc.reply("493022730000", &format!("{right}4711"));
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
}

#[test]
fn a_text_is_heard_though_whoever_has_asked_for_it_is_gone() {
    let mut smsc = Smsc::start();
    let nodes = Node::three();
    nodes[0].add_client("vpn", "127.0.0.1", &["--timeout", "30s"]);
    nodes[0].import(&format!("username,password\njo,{PASSWORD}\n"));
    nodes[0].cli(&["method", "add", "jo", "phone", "--number", NUMBER, "--by", "reply"]).done();
    add_smsc(&nodes[0], &smsc);
    let (leader, [second, _third]) = crate::cluster::faults::by_role(nodes);
    let mut nas = Nas::new(&leader);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    let right = passcode(&smsc, 0);
    leader.kill();
    smsc.reply("493022730000", &right);
    assert_eq!(Nas::new(&second).ask_again(&sent).code, Code::AccessAccept);
    assert_eq!(smsc.texts().len(), 1);
}

#[test]
fn radclient_logs_in_with_texts_that_go_through_kannel_and_by_smpp() {
    let smsc = Smsc::start();
    let kannel = Kannel::start(&smsc);
    let node = Node::start();
    populate(&node);
    let url = format!("http://{}", kannel.address);
    add_provider(&node, &["http", "gateway", "--like", "kannel", "--url", &url]);
    radclient_logs_in(&node, &smsc);
    node.cli(&["provider", "remove", "gateway"]).done();
    add_smsc(&node, &smsc);
    radclient_logs_in(&node, &smsc);
}

fn radclient_logs_in(node: &Node, smsc: &Smsc) {
    let number = smsc.texts().len();
    // GSM's own alphabet does not have these letters.
    let message = "{passcode} – ваш пароль для {application}";
    node.cli(&["settings", "set", "text.message", message]).done();
    let login = |typed: &str, state: &str| {
        let pairs = format!("User-Name = jo, User-Password = '{typed}'{state}");
        radclient(node.radius, "auth", SECRET, &pairs)
    };
    let said = login(PASSWORD, "").stdout;
    assert!(said.contains("Received Access-Challenge"), "{said}");
    let state =
        said.lines().find_map(|line| line.trim().strip_prefix("State = ")).expect("a State");
    let text = smsc.text(number);
    assert!(text["text"].to_string().contains("ваш пароль для the VPN"), "{text}");
    let said = login(&passcode(smsc, number), &format!(", State = {state}")).done();
    assert!(said.contains("Received Access-Accept"), "{said}");
}

#[test]
fn a_text_arrives_whole_in_any_alphabet_and_length() {
    let smsc = Smsc::start();
    let node = Node::start();
    populate(&node);
    add_smsc(&node, &smsc);
    let mut nas = Nas::new(&node);
    for (words, count) in [
        ("ваш пароль".to_owned(), 1),
        ("ваш пароль 🔑".to_owned(), 1),
        // Each of these characters takes the place of two letters, and must not be split between
        // two parts.
        ("€".repeat(80), 2),
        ("🔑".repeat(60), 2),
        ("ж".repeat(120), 2),
        ("long ".repeat(48) + "text", 2),
    ] {
        node.cli(&["settings", "set", "text.message", &format!("{{passcode}}: {words}")]).done();
        let first = smsc.texts().len();
        let challenge = nas.ask(&Question::login("jo", PASSWORD));
        let parts = parts(&smsc, first);
        assert_eq!(parts.len(), count, "{parts:?}");
        let text = parts.concat();
        let (passcode, said) = text.split_once(": ").expect("a passcode");
        assert_eq!(said, words);
        let answer = Question::login("jo", passcode).answering(&challenge);
        assert_eq!(code_of(&mut nas, &answer), Code::AccessAccept);
    }
}

#[test]
fn a_text_that_does_not_arrive_is_told_of_and_none_that_is_late() {
    let smsc = Smsc::start();
    let node = Node::start();
    populate(&node);
    add_smsc(&node, &smsc);
    for number in [NUMBER, "+49 30 22730098"] {
        node.cli(&["provider", "test", "carrier", number]).done();
    }
    let is_told = |line: &str| line.contains("SMS not delivered");
    node.process().wait_for_error("that it did not arrive", |line| {
        (is_told(line) && line.contains("stat:UNDELIV err:001")).then_some(())
    });
    assert_eq!(node.process().errors().lines().filter(|line| is_told(line)).count(), 1);
}

#[test]
fn a_text_that_a_provider_brings_twice_counts_once() {
    let mut smsc = Smsc::start();
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &["--timeout", "30s"]);
    node.import(&format!("username,password\njo,{PASSWORD}\n"));
    node.cli(&["method", "add", "jo", "phone", "--number", NUMBER, "--by", "reply"]).done();
    add_smsc(&node, &smsc);
    let mut nas = Nas::new(&node);
    let sent = [0, 1].map(|number| {
        let sent = nas.sealed(&Question::login("jo", PASSWORD));
        nas.send(&sent.bytes);
        (passcode(&smsc, number), sent)
    });
    for (right, sent) in &sent {
        for _ in 0..2 {
            smsc.reply("493022730000", right);
        }
        assert_eq!(nas.receive(sent).code, Code::AccessAccept);
    }
    assert_eq!(node.user("jo")["passcode_failures"], 0);
}

#[test]
fn users_are_asked_and_told_in_their_language() {
    let smsc = Smsc::start();
    let node = Node::start();
    populate(&node);
    add_smsc(&node, &smsc);
    let mut nas = Nas::new(&node);
    let set = |key: &str, text: &str| node.cli(&["settings", "set", key, text]);
    assert!(set("text.message.fr", "Bonjour").refused().contains("must contain {passcode}"));
    set("text.message.fr", "{passcode} pour {application}").done();
    set("prompt.text.fr", "Le code envoyé au {to}, pour {application} :").done();
    set("user.language", "fr").done();
    for (number, (language, asked, told)) in [
        ("", "Le code envoyé au …00, pour the VPN : ", " pour the VPN"),
        ("de", "Geben Sie den Passcode ein, der an …00 ging: ", "ist Ihr Passcode für the VPN."),
        ("fr", "Le code envoyé au …00, pour the VPN : ", " pour the VPN"),
        ("it", "Enter the passcode that was sent to …00: ", "is your passcode for the VPN."),
    ]
    .into_iter()
    .enumerate()
    {
        if !language.is_empty() {
            node.cli(&["user", "edit", "jo", "--language", language]).done();
        }
        let answer = nas.ask(&Question::login("jo", PASSWORD));
        assert_eq!(answer.prompt(), asked);
        let text = smsc.text(number)["text"].to_string();
        assert!(text.contains(told), "{text}");
        let typed = Question::login("jo", &passcode(&smsc, number)).answering(&answer);
        assert_eq!(code_of(&mut nas, &typed), Code::AccessAccept);
    }
    let shown = node.cli(&["settings", "get", "text.message.fr"]).done();
    assert_eq!(shown, "{passcode} pour {application}");
    let as_for_all = node.cli(&["settings", "get", "text.message.it"]).done();
    assert!(as_for_all.contains("is your passcode"), "{as_for_all}");
    assert!(
        node.cli(&["user", "edit", "jo", "--language", "German"])
            .refused()
            .contains("two-letter code")
    );
}

#[test]
fn where_there_is_no_provider_the_record_says_so() {
    let node = Node::start();
    populate(&node);
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("jo", PASSWORD), Code::AccessReject);
    assert_eq!(node.last_reason(), "the user's phone could not be texted or called");
    node.cli(&["application", "edit", "vpn", "--exempt", "undelivered"]).done();
    assert_eq!(nas.login("jo", PASSWORD), Code::AccessAccept);
    node.cli(&["method", "add", "jo", "totp"]).done();
    assert_eq!(nas.login("jo", PASSWORD), Code::AccessChallenge);
}

#[test]
fn the_next_provider_is_asked_only_when_nothing_was_sent() {
    let smsc = Smsc::start();
    let node = Node::start();
    populate(&node);
    let nobody = free_port().to_string();
    add_provider(&node, &["smpp", "gone", "--address", &nobody, "--timeout", "1s"]);
    let mut nas = Nas::new(&node);
    let refused = |nas: &mut Nas| {
        assert_eq!(nas.login("jo", PASSWORD), Code::AccessReject);
        assert_eq!(node.last_reason(), "the user's phone could not be texted or called");
    };
    refused(&mut nas);
    assert_eq!(node.user("jo")["passcode_failures"], 0);
    add_smsc(&node, &smsc);
    assert_eq!(nas.ask(&Question::login("jo", PASSWORD)).code, Code::AccessChallenge);
    smsc.text(0);
    // A provider that accepts a text but does not answer may have sent it.
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}/{{to}}/{{text}}", silent.local_addr().expect("an address"));
    add_provider(&node, &["http", "gone", "--url", &url, "--timeout", "500ms", "--replace"]);
    assert_eq!(nas.ask(&Question::login("jo", PASSWORD)).code, Code::AccessChallenge);
    assert_eq!(smsc.texts().len(), 1, "nobody else is asked after that");
    let tested = node.cli(&["provider", "test", "gone", NUMBER]).refused();
    assert!(tested.contains("cannot confirm that the provider accepted"), "{tested}");
}

#[test]
fn the_next_way_is_taken_though_nothing_can_be_decided_for_a_while() {
    let certificates = Certificates::new();
    let nodes = app::nodes(&certificates, &["--second-factor", "text,app"]);
    let (leader, others) = crate::cluster::faults::by_role(nodes);
    leader.cli(&["method", "add", "jo", "phone", "--number", NUMBER]).done();
    let app = app::Phone::new(&leader, &certificates, "jo", "phone.json");
    let gateway = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}/{{to}}/{{text}}", gateway.local_addr().expect("an address"));
    add_provider(&leader, &["http", "gateway", "--url", &url]);
    let mut nas = Nas::new(&leader);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    let (mut asked, _) = gateway.accept().expect("the text");
    // An answer that overtakes its request is a broken connection to the node, not a refusal.
    assert!(asked.read(&mut [0; 4096]).expect("a request") > 0);
    others.iter().for_each(|node| node.process().signal("STOP"));
    asked.write_all(b"HTTP/1.1 400 Bad Request\r\ncontent-length: 0\r\n\r\n").expect("refused");
    let failed = |line: &str| line.contains("cannot commit the answer").then_some(());
    leader.process().wait_for_error("the leader is alone", failed);
    others.iter().for_each(|node| node.process().signal("CONT"));
    app.run(&["approve", "--wait", "50s"]).done();
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
}

#[test]
fn providers_are_listed_tested_replaced_and_removed() {
    let smsc = Smsc::start();
    let node = Node::start();
    add_smsc(&node, &smsc);
    let listed = node.cli(&["provider", "list", "--format", "json"]).done();
    assert!(listed.contains("\"carries\": \"text\"") && !listed.contains("secret"), "{listed}");
    let test = |number: &str| node.cli(&["provider", "test", "carrier", number]);
    assert_eq!(test(NUMBER).done(), "the provider accepted the SMS");
    assert_eq!(smsc.text(0)["text"], "This is a test message from Watchword.");
    assert!(test("+49 30 22730099").refused().contains("the provider rejected the request"));
    assert!(test("030 22730000").refused().contains("country code"));
    let address = smsc.address.to_string();
    let again = ["provider", "add", "smpp", "carrier", "--address", &address];
    assert!(node.cli(&again).refused().contains("already exists"));
    // Without the account, the centre refuses the connection.
    node.cli(&[&again[..], &["--replace"]].concat()).done();
    assert!(test(NUMBER).refused().contains("the provider rejected the request"));
    node.cli(&["provider", "remove", "carrier"]).done();
    test(NUMBER).refused();
    let bad = ["provider", "add", "http", "bad", "--url", "https://a.example/{to}"];
    assert!(node.cli(&bad).refused().contains("{text}"));
}

#[test]
fn an_administrator_says_what_a_gateway_answers_when_it_has_taken_a_text() {
    let node = Node::start();
    let gateway = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}/{{to}}/{{text}}", gateway.local_addr().expect("an address"));
    add_provider(&node, &["http", "gateway", "--url", &url, "--success-text", "\"code\": 0"]);
    for (said, told) in [
        (r#"{"code":0}"#, "the provider accepted the SMS"),
        (r#"{"code":7}"#, r#"the provider rejected the request: {"code":7}"#),
    ] {
        let tested = std::thread::scope(|scope| {
            let testing = scope.spawn(|| node.cli(&["provider", "test", "gateway", NUMBER]));
            let (mut asked, _) = gateway.accept().expect("the text");
            assert!(asked.read(&mut [0; 4096]).expect("a request") > 0);
            let answer = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{said}", said.len());
            asked.write_all(answer.as_bytes()).expect("answered");
            testing.join().expect("it ends")
        });
        assert!(tested.to_string().contains(told), "{tested}");
    }
}

#[test]
fn a_text_that_the_centre_refuses_goes_to_the_next_phone() {
    let smsc = Smsc::start();
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &["--timeout", "30s"]);
    node.import(&format!("username,password\njo,{PASSWORD}\n"));
    for number in ["+49 30 22730099", NUMBER] {
        node.cli(&["method", "add", "jo", "phone", "--number", number]).done();
    }
    add_smsc(&node, &smsc);
    let mut nas = Nas::new(&node);
    let asked = nas.ask(&Question::login("jo", PASSWORD));
    assert_eq!(asked.prompt(), "Enter the passcode that was sent to …00: ");
    let answer = Question::login("jo", &passcode(&smsc, 0)).answering(&asked);
    assert_eq!(code_of(&mut nas, &answer), Code::AccessAccept);
}

#[test]
fn whoever_cannot_be_called_is_texted_once() {
    let smsc = Smsc::start();
    let nodes = Node::three();
    let [first, second, _] = &nodes;
    populate(first);
    add_smsc(first, &smsc);
    first.cli(&["method", "add", "jo", "phone", "--number", NUMBER, "--by", "call"]).done();
    let nobody = free_port().to_string();
    first.cli(&["provider", "add", "sip", "gone", "--address", &nobody, "--timeout", "1s"]).done();
    let mut nas = Nas::new(first);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    let copy = Nas::new(second);
    for asked in [nas.receive(&sent), copy.ask_again(&sent)] {
        assert_eq!(asked.prompt(), "Enter the passcode that was sent to …00: ");
    }
    let answer = Question::login("jo", &passcode(&smsc, 0)).answering(&copy.ask_again(&sent));
    assert_eq!(code_of(&mut nas, &answer), Code::AccessAccept);
    assert_eq!(smsc.texts().len(), 1);
}

#[test]
fn a_token_is_asked_for_when_no_text_can_be_sent() {
    let node = Node::start();
    populate(&node);
    node.cli(&["method", "add", "jo", "hotp", "--key", KEY.0]).done();
    let nobody = free_port().to_string();
    add_provider(&node, &["smpp", "gone", "--address", &nobody, "--timeout", "1s"]);
    let mut nas = Nas::new(&node);
    let challenge = nas.ask(&Question::login("jo", PASSWORD));
    assert_eq!(challenge.prompt(), "Enter your passcode: ");
    let answer = Question::login("jo", &KEY.passcode(0)).answering(&challenge);
    assert_eq!(code_of(&mut nas, &answer), Code::AccessAccept);
    assert_eq!(node.user("jo")["passcode_failures"], 0);
}

#[test]
#[ignore = "slow"]
fn kannel_says_that_a_text_did_not_arrive() {
    let certificates = Certificates::new();
    let smsc = Smsc::start();
    let kannel = Kannel::start(&smsc);
    let node = app::node(&certificates, &[]);
    node.cli(&["method", "add", "jo", "phone", "--number", "+49 30 22730098", "--by", "reply"])
        .done();
    node.cli(&["settings", "set", "app.url", &app::address(&node)]).done();
    node.cli(&["settings", "set", "app.seconds", "10"]).done();
    let url = format!("http://{}", kannel.address);
    add_provider(&node, &["http", "gateway", "--like", "kannel", "--url", &url]);
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("jo", PASSWORD), Code::AccessReject);
    assert_eq!(node.last_reason(), "the text did not arrive");
}
