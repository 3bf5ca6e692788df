//! Logins that users approve in a call. SIPp and baresip are the phones.

use std::fs;

use watchword_radius::packet::Code;

use crate::harness::{
    Baresip, CalleeBehaviour, Nas, Node, PASSWORD, Question, SECRET, Sipp, hum, in_namespaces,
    radclient, silence,
};

const NUMBER: &str = "+493022730000";

/// A node that makes its calls through `exchange`, and jo with a phone.
fn node(exchange: &str) -> Node {
    node_with_phone(exchange, "")
}

/// The same, with an extension behind the number.
fn node_with_phone(exchange: &str, extension: &str) -> Node {
    let node = Node::start();
    populate(&node, exchange, extension);
    node
}

fn populate(node: &Node, exchange: &str, extension: &str) {
    node.import(&format!("username,password\njo,{PASSWORD}\n"));
    add_phone(node, "+49 30 22730000", extension);
    add_pbx(node, exchange, &[]);
    node.add_client("vpn", "127.0.0.1", &["--timeout", "60s"]);
}

fn add_phone(node: &Node, number: &str, extension: &str) {
    let add = ["method", "add", "jo", "phone", "--number", number, "--by", "call"];
    node.cli(&[&add[..], &["--extension", extension]].concat()).done();
}

fn add_pbx(node: &Node, exchange: &str, more: &[&str]) {
    let add = ["provider", "add", "sip", "pbx", "--address", exchange, "--sender", "4711"];
    node.cli(&[&add[..], &["--timeout", "2s", "--replace"], more].concat()).done();
}

#[test]
fn each_way_to_answer_a_call_is_told_apart() {
    in_namespaces(by_sipp);
}

fn by_sipp() {
    let node = node("127.0.0.1:9");
    let pairs = format!("User-Name = jo, User-Password = '{PASSWORD}'");
    let login = || radclient(node.radius, "auth", SECRET, &pairs).stdout;
    assert!(login().contains("Received Access-Reject"));
    assert_eq!(node.last_reason(), "the user's phone could not be texted or called");
    for (manner, code, reason) in [
        (CalleeBehaviour::Presses("#"), "Access-Accept", "approved by a call to "),
        (CalleeBehaviour::Presses("0#"), "Access-Reject", "reported as fraud"),
        (CalleeBehaviour::HangsUp, "Access-Reject", "the call was ended without an answer"),
        (CalleeBehaviour::Says("486 Busy Here"), "Access-Reject", "the phone was busy"),
        (
            CalleeBehaviour::Says("480 Temporarily Unavailable"),
            "Access-Reject",
            "nobody answered the phone",
        ),
        (
            CalleeBehaviour::Says("603 Decline"),
            "Access-Reject",
            "the call was ended without an answer",
        ),
        // The phone rang, so somebody has refused the call, whatever status the PBX sends.
        (
            CalleeBehaviour::Says("500 Internal"),
            "Access-Reject",
            "the call was ended without an answer",
        ),
        (
            CalleeBehaviour::Refuses("408 Timeout"),
            "Access-Reject",
            "the user's phone could not be texted",
        ),
    ] {
        let phone = Sipp::start(&manner);
        add_pbx(&node, &phone.address.to_string(), &[]);
        let said = login();
        assert!(said.contains(&format!("Received {code}")), "{reason}: {said}");
        assert!(node.last_reason().starts_with(reason), "{}", node.last_reason());
        let said = phone.ended();
        assert!(said.contains("INVITE sip:+493022730000@") && said.contains("sip:4711@"), "{said}");
    }
}

fn by_nobody_at_home() {
    let phone = Sipp::start(&CalleeBehaviour::Rings);
    let node = node(&phone.address.to_string());
    assert_eq!(Nas::new(&node).login("jo", PASSWORD), Code::AccessReject);
    assert_eq!(node.last_reason(), "nobody answered the phone");
    phone.ended();
}

#[test]
fn a_softphone_approves_what_radclient_asks() {
    in_namespaces(by_baresip);
}

fn by_baresip() {
    let phone = Baresip::start(NUMBER);
    let node = node(&phone.address.to_string());
    let pairs = format!("User-Name = jo, User-Password = '{PASSWORD}'");
    let login = |call: usize, keys: &str| {
        std::thread::scope(|scope| {
            let asking = scope.spawn(|| radclient(node.radius, "auth", SECRET, &pairs));
            phone.press(call, keys);
            asking.join().expect("it ends").stdout
        })
    };
    // The user presses wrong keys first.
    let said = login(1, "77##");
    assert!(said.contains("Received Access-Accept"), "{said}");
    node.cli_with(&["user", "pin", "jo"], "4711\n").done();
    let said = login(2, "4711#");
    assert!(said.contains("Received Access-Accept"), "{said}");
    let said = login(3, "4711*#2580#2580#");
    assert!(said.contains("Received Access-Accept"), "{said}");
    // Three wrong PINs end the call, and count as failures.
    let said = login(4, "5#4711#9#");
    assert!(said.contains("Received Access-Reject"), "{said}");
    assert_eq!(node.last_reason(), "wrong PIN");
    assert_eq!(node.user("jo")["passcode_failures"], 3);
    // A report of fraud would block the user now, so the user must confirm it.
    node.cli(&["settings", "set", "fraud.block_days", "1"]).done();
    let said = login(5, "0#1#");
    assert!(said.contains("Received Access-Reject"), "{said}");
    assert_eq!(node.last_reason(), "reported as fraud");
    assert_eq!(node.user("jo")["state"], "blocked");
    let loudest = phone.loudest();
    assert!(loudest > 1_000, "what was said in the call is {loudest} loud");
}

#[test]
fn a_call_is_in_recordings_of_ones_own() {
    in_namespaces(by_silence);
}

/// The French recordings are silent. So a French user hears nothing, and a German user hears the
/// built-in voice.
fn by_silence() {
    let phone = Baresip::start(NUMBER);
    let node = node(&phone.address.to_string());
    for name in ["greeting.wav", "approved.wav"] {
        let file = node.directory().path(name);
        fs::write(&file, silence(2)).expect("written");
        let file = file.display().to_string();
        node.cli(&["recording", "add", &file, "--language", "fr"]).done();
    }
    let mut nas = Nas::new(&node);
    for (call, (language, says_something)) in [("fr", false), ("de", true)].into_iter().enumerate()
    {
        node.cli(&["user", "edit", "jo", "--language", language]).done();
        let asked = nas.sealed(&Question::login("jo", PASSWORD));
        nas.send(&asked.bytes);
        phone.press(call + 1, "#");
        assert_eq!(nas.receive(&asked).code, Code::AccessAccept, "{}", node.last_reason());
        phone.ends(call + 1);
        let loudest = phone.loudest();
        assert_eq!(loudest > 1_000, says_something, "{language}: {loudest}");
    }
}

#[test]
fn a_pbx_that_demands_a_password_is_shown_it() {
    in_namespaces(by_account);
}

fn by_account() {
    let node = node("127.0.0.1:9");
    let mut nas = Nas::new(&node);
    let mut guarded = |password: &str, more: &[&str]| {
        let exchange = Sipp::start_guarded("secret", NUMBER, &CalleeBehaviour::Presses("#"));
        let file = node.directory().write_file("pbx.secret", password).display().to_string();
        let account = [&["--account", "4711", "--password-file", &file], more].concat();
        add_pbx(&node, &exchange.address.to_string(), &account);
        (exchange, nas.login("jo", PASSWORD))
    };
    for (more, why) in [
        (
            &["--register"][..],
            "the provider rejected the request: SIP registration failed: 401 Unauthorized",
        ),
        (&[], "the provider rejected the request: 407 Proxy Authentication Required"),
    ] {
        let (exchange, code) = guarded("wrong", more);
        assert_eq!(code, Code::AccessReject, "{}", node.last_reason());
        assert_eq!(node.last_reason(), "the user's phone could not be texted or called");
        let tested = node.cli(&["provider", "test", "pbx", NUMBER]).refused();
        assert!(tested.contains(why), "{tested}");
        exchange.ended();
    }
    let (exchange, code) = guarded("secret", &["--register"]);
    assert_eq!(code, Code::AccessAccept, "{}", node.last_reason());
    exchange.ended();
}

#[test]
fn the_next_phone_is_called_when_nobody_answers() {
    in_namespaces(by_last_phone);
}

fn by_last_phone() {
    let number = |number: usize| format!("+4930227300{number:02}");
    let manners = [
        CalleeBehaviour::Says("486 Busy Here"),
        CalleeBehaviour::Says("480 Temporarily Unavailable"),
        CalleeBehaviour::Says("603 Decline"),
        CalleeBehaviour::Deaf,
        CalleeBehaviour::Presses("#"),
    ];
    let numbers: Vec<_> = (0..manners.len()).map(number).collect();
    let phones: Vec<_> = numbers.iter().map(String::as_str).zip(&manners).collect();
    let exchange = Sipp::start_each(&phones);
    let node = node(&exchange.address.to_string());
    numbers.iter().skip(1).for_each(|number| add_phone(&node, number, ""));
    let code = Nas::new(&node).login("jo", PASSWORD);
    assert_eq!(code, Code::AccessAccept, "{}", node.last_reason());
    let devices = node.user("jo")["devices"].clone();
    let device = devices[manners.len() - 1]["id"].as_str().expect("an id");
    assert_eq!(node.last_reason(), format!("approved by a call to {device}"), "{devices}");
    exchange.ended();
}

#[test]
fn a_node_that_is_to_stop_finishes_its_call_first() {
    in_namespaces(by_last_call);
}

fn by_last_call() {
    let phone = Baresip::start(NUMBER);
    let node = node(&phone.address.to_string());
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    phone.answers(1);
    node.process().signal("TERM");
    let stops = |line: &str| line.contains("stopping").then_some(());
    node.process().wait_for_error("that it is to stop", stops);
    phone.press(1, "#");
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    phone.ends(1);
    node.stop();
}

#[test]
fn an_extension_is_dialled_when_the_call_is_answered() {
    in_namespaces(by_extension);
}

fn by_extension() {
    let phone = Baresip::start(NUMBER);
    let node = node_with_phone(&phone.address.to_string(), "11,*20#");
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    phone.hears("11*20#");
    phone.press(1, "#");
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept, "{}", node.last_reason());
}

#[test]
fn a_machine_is_told_from_somebody_who_is_silent() {
    in_namespaces(by_machine);
}

fn by_machine() {
    let phone = Baresip::start(NUMBER);
    let node = node(&phone.address.to_string());
    let said = node.cli(&["provider", "test", "pbx", NUMBER]).done();
    assert!(said.contains("the call was answered, but no key was pressed"), "{said}");
    let machine = Baresip::saying(NUMBER, &hum(30));
    add_pbx(&node, &machine.address.to_string(), &[]);
    assert_eq!(Nas::new(&node).login("jo", PASSWORD), Code::AccessReject);
    assert_eq!(node.last_reason(), "a machine answered the phone, it seems");
}

#[test]
fn a_user_is_called_anew_soon_after_the_node_that_called_has_died() {
    in_namespaces(by_survivor);
}

fn by_survivor() {
    let phone = Baresip::start(NUMBER);
    let nodes = Node::three();
    populate(&nodes[0], &phone.address.to_string(), "");
    let (leader, [caller, other]) = crate::cluster::faults::by_role(nodes);
    caller.wait_for_status("all of it", |status| status["clients"] == 1);
    let mut nas = Nas::new(&caller);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    phone.answers(1);
    let _dead = caller.kill();
    let nas = Nas::new(&other);
    assert_eq!(nas.ask_again(&sent).code, Code::AccessReject);
    assert_eq!(leader.last_reason(), "the user's phone could not be texted or called");
    assert_eq!(leader.user("jo")["passcode_failures"], 0, "nobody was at fault");
    // Copies of the first question may still be answered at the other port.
    let mut nas = Nas::new(&other);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    phone.press(2, "#");
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept, "{}", leader.last_reason());
}

fn by_nobody() {
    let phone = Baresip::start(NUMBER);
    let node = node(&phone.address.to_string());
    node.cli(&["settings", "set", "call.seconds", "20"]).done();
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    phone.answers(1);
    drop(phone);
    assert_eq!(nas.receive(&sent).code, Code::AccessReject);
    assert_eq!(node.last_reason(), "not answered in time");
    let phone = Sipp::start(&CalleeBehaviour::Presses("#"));
    add_pbx(&node, &phone.address.to_string(), &[]);
    assert_eq!(nas.login("jo", PASSWORD), Code::AccessAccept, "{}", node.last_reason());
    phone.ended();
    // The node stops without waiting for the first call, which has not ended as far as the node
    // knows.
    node.stop();
}

#[test]
#[ignore = "slow"]
fn a_phone_does_not_ring_for_ever() {
    in_namespaces(by_nobody_at_home);
}

#[test]
#[ignore = "slow"]
fn a_phone_that_vanishes_in_a_call_lets_nobody_in() {
    in_namespaces(by_nobody);
}
