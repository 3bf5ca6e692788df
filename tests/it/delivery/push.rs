//! Apps that get Web Push: one in Firefox, and one whose push service shows its pushes.

use std::net::SocketAddr;
use std::time::Instant;

use serde_json::{Value, json};
use watchword_radius::packet::Code;

use crate::cluster::faults::by_role;
use crate::delivery::app::{Phone, address, invite, node, nodes};
use crate::harness::{
    Browser, Certificates, Nas, Node, PASSWORD, PushClouds, PushService, Question, code_of, curl,
    may_look_again,
};

pub(crate) fn add_provider(node: &Node, service: SocketAddr, more: &[&str]) {
    let add = ["provider", "add", "webpush", "browsers", "--contact", "mailto:mfa@example.org"];
    let service = format!("http://{service}");
    node.cli(&[&add[..], &["--service", &service, "--replace"], more].concat()).done();
}

/// Returns the key by which browsers recognise the pushes of `node`.
fn key(node: &Node, certificates: &Certificates) -> Value {
    let url = format!("{}/MultiFactorAuthMobile/v1/push", address(node));
    let said = curl(&[&url, "--cacert", &certificates.authority()]);
    serde_json::from_str::<Value>(&said).expect("JSON")["key"].clone()
}

/// Makes `service` the push service of `phone`. Returns the subscription by which the service knows
/// it.
pub(crate) fn woken_by(
    service: &PushService,
    node: &Node,
    certificates: &Certificates,
    phone: &Phone,
) -> Value {
    let asked = json!({"userVisibleOnly": "true", "applicationServerKey": key(node, certificates)});
    let made = service.ask("subscribe", &asked);
    let subscription = json!({"endpoint": made["endpoint"], "keys": made["keys"]});
    phone.say(node, &["wake", &subscription.to_string()]).done();
    made
}

#[test]
fn an_app_is_woken_once_for_a_login_and_no_more_when_it_has_left() {
    let (certificates, service) = (Certificates::new(), PushService::start());
    let node = node(&certificates, &[]);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    assert_eq!(key(&node, &certificates), Value::Null, "nobody pushes yet");
    add_provider(&node, service.address, &[]);
    let first = key(&node, &certificates);
    let made = woken_by(&service, &node, &certificates, &phone);
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    let login = phone.logins(&node, "30s")[0]["login"].clone();
    service.told(&made, 1);
    // A copy of the request causes no second push.
    nas.send(&sent.bytes);
    phone.run(&["approve"]).done();
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    assert_eq!(service.told(&made, 1), [Value::String(json!({"login": login}).to_string())]);

    // The provider is edited, but its key for pushes stays the same.
    add_provider(&node, service.address, &[]);
    assert_eq!(key(&node, &certificates), first);
    let hash = made["clientHash"].as_str().expect("text");
    curl(&[&format!("http://{}/expire-subscription/{hash}", service.address), "--request", "POST"]);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    phone.run(&["approve"]).done();
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    node.process().wait_for_error("that it is gone", |line| {
        line.contains("push subscription of an app has ended").then_some(())
    });
    for _ in 0..2 {
        let sent = nas.sealed(&Question::login("jo", PASSWORD));
        nas.send(&sent.bytes);
        phone.run(&["approve"]).done();
        assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    }
    let said = node.process().errors();
    assert_eq!(said.matches("push subscription of an app has ended").count(), 1, "{said}");
}

#[test]
fn an_app_is_woken_once_though_the_node_that_has_woken_it_dies() {
    let (certificates, service) = (Certificates::new(), PushService::start());
    let nodes = nodes(&certificates, &[]);
    let phone = Phone::new(&nodes[0], &certificates, "jo", "phone.json");
    add_provider(&nodes[0], service.address, &[]);
    let made = woken_by(&service, &nodes[0], &certificates, &phone);
    let (leader, [second, third]) = by_role(nodes);
    // This node has missed the login when the client asks it.
    third.process().signal("STOP");
    let mut nas = Nas::new(&leader);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    service.told(&made, 1);
    let mut elsewhere = Nas::new(&third);
    elsewhere.send(&sent.bytes);
    leader.kill();
    third.process().signal("CONT");
    assert_eq!(phone.logins(&third, "30s").len(), 1);
    phone.say(&second, &["approve"]).done();
    assert_eq!(elsewhere.ask_again(&sent).code, Code::AccessAccept);
    // When the push for the next login has arrived, all earlier pushes have arrived, too.
    let next = elsewhere.sealed(&Question::login("jo", PASSWORD));
    elsewhere.send(&next.bytes);
    assert_eq!(service.told(&made, 2).len(), 2);
    phone.say(&second, &["approve"]).done();
    assert_eq!(elsewhere.receive(&next).code, Code::AccessAccept);
}

#[test]
fn a_nodes_address_alone_leads_to_the_portal() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let authority = certificates.authority();
    let url = address(&node);
    let asked = [&url, "--cacert", &authority, "--write-out", "%{redirect_url}"];
    assert_eq!(curl(&asked), format!("{url}/MultiFactorAuth/"));
}

#[test]
fn the_app_in_firefox_is_woken_and_approves() {
    let certificates = Certificates::new();
    let mut browser = Browser::start(&certificates);
    let node = node(&certificates, &["--number-matching", "yes"]);
    add_provider(&node, browser.service, &[]);
    node.cli(&["settings", "set", "app.url", &address(&node)]).done();
    let invited = node.cli(&["method", "invite", "jo", "--format", "json"]).json();
    browser.does(&format!("open {}", invited["url"].as_str().expect("a link")));
    browser.does("see Set up this phone");
    browser.does("twice Activate");
    browser.does("see This phone is set up.");
    browser.does("click Turn on and send a test");
    browser.does("see The test notification has arrived.");
    browser.does("once v1/activate");
    browser.does("listen");
    let mut nas = Nas::new(&node);
    let challenge = nas.ask(&Question::login("jo", PASSWORD));
    browser.does("see The worker was woken.");
    browser.does("see vpn");
    browser.does("click Approve");
    browser.does("see Enter the two-digit number.");
    // The number has blanks around it, as after copying.
    browser.does(&format!("type number  {} ", challenge.number()));
    browser.does("click Approve");
    browser.does("see Approved. Now press Enter where you are signing in.");
    let empty = Question::login("jo", "").answering(&challenge);
    assert_eq!(code_of(&mut nas, &empty), Code::AccessAccept);
    assert_eq!(browser.pushes(), 2, "the test and the login");
    // Somebody else tries to log in. Only the user may report this, and one tap must not block the
    // user.
    node.cli(&["settings", "set", "fraud.block_days", "3"]).done();
    let challenge = nas.ask(&Question::login("jo", PASSWORD));
    browser.does("see 127.0.0.1");
    browser.does("miss Approved");
    for button in ["go back", "Yes"] {
        browser.does("click This is not me");
        browser.does("see your account is blocked for 3 days");
        browser.does(&format!("click {button}"));
    }
    browser.does("see Nobody was signed in.");
    assert_eq!(node.last_reason(), "reported as fraud");
    assert_eq!(node.user("jo")["state"], "blocked");
    let empty = Question::login("jo", "").answering(&challenge);
    assert_eq!(code_of(&mut nas, &empty), Code::AccessReject);
}

#[test]
fn the_app_goes_on_with_a_renamed_user_and_by_a_new_invitation() {
    let certificates = Certificates::new();
    let mut browser = Browser::start(&certificates);
    let node = node(&certificates, &[]);
    node.cli(&["settings", "set", "app.url", &address(&node)]).done();
    let page = format!("open {}/MultiFactorAuthMobile/", address(&node));
    let link = |user: &str| {
        let invited = node.cli(&["method", "invite", user, "--format", "json"]).json();
        format!("open {}", invited["url"].as_str().expect("a link"))
    };
    // The page is open already when the user opens the link.
    browser.does(&page);
    browser.does("see Set up this phone");
    browser.does(&link("jo"));
    browser.does("click Activate");
    browser.does("see This phone is set up.");
    node.cli(&["user", "edit", "jo", "--rename", "joan"]).done();
    browser.does(&page);
    browser.does("see joan");
    let device = node.user("joan")["devices"][0]["id"].as_str().expect("an id").to_owned();
    node.cli(&["method", "revoke", &device]).done();
    browser.does(&page);
    browser.does("see This phone was removed");
    browser.does(&link("joan"));
    browser.does("click Activate");
    browser.does("see This phone is set up.");
    browser.does("see joan");
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::login("joan", PASSWORD));
    nas.send(&sent.bytes);
    browser.does("see 127.0.0.1");
    browser.does("click Approve");
    browser.does("see Approved.");
    browser.does("miss press Enter");
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
}

#[test]
fn a_german_firefox_is_set_up_by_a_typed_code_and_asks_for_the_pin() {
    let certificates = Certificates::new();
    let mut browser = Browser::speaking("de", &certificates);
    let node = node(&certificates, &[]);
    node.cli_with(&["user", "pin", "jo"], "4711\n").done();
    let code = invite(&node, "jo").to_lowercase();
    browser.does(&format!("open {}/", address(&node)));
    browser.does("click App mit einem Code einrichten");
    for (code, said) in [("0000", "Dieser Code ist falsch"), (&code, "ist eingerichtet")] {
        browser.does(&format!("type code {code}"));
        browser.does("click Aktivieren");
        browser.does(&format!("see {said}"));
    }
    let mut nas = Nas::new(&node);
    let [approved, declined] = [
        [("0815", "Bestätigen", "Die PIN ist falsch."), (" ٤٧١١", "Bestätigen", "Bestätigt.")],
        [("", "Bestätigen", "Geben Sie Ihre PIN ein."), ("", "Ablehnen", "Abgelehnt.")],
    ];
    for (steps, code) in [(approved, Code::AccessAccept), (declined, Code::AccessReject)] {
        let sent = nas.sealed(&Question::login("jo", PASSWORD));
        nas.send(&sent.bytes);
        browser.does("see vpn");
        for (pin, button, said) in steps {
            browser.does(&format!("type pin {pin}"));
            browser.does(&format!("click {button}"));
            browser.does(&format!("see {said}"));
        }
        assert_eq!(nas.receive(&sent).code, code, "{}", node.last_reason());
    }
}

#[test]
fn an_app_of_ones_own_is_woken_by_apple_and_by_google() {
    let certificates = Certificates::new();
    let clouds = PushClouds::start(&certificates);
    let node = node(&certificates, &[]);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let [apple, google] =
        ["apple.p8", "google.json"].map(|name| certificates.path(name).display().to_string());
    let there = ["--url", &clouds.address, "--ca-file", &certificates.authority()];
    let team = ["--topic", "org.example.mfa", "--team", "A1B2C3D4E5", "--key-id", "F6G7H8J9K0"];
    let add = |words: &[&str]| node.cli(&[&["provider", "add"], words, &there].concat());
    add(&[&["apns", "iphones", "--key-file", &apple], &team[..]].concat()).done();
    let wrong = add(&["fcm", "androids", "--service-account", &apple]).refused();
    assert!(wrong.contains("is not a valid service account key file"), "{wrong}");
    add(&["fcm", "androids", "--service-account", &google]).done();

    let mut nas = Nas::new(&node);
    let mut log_in = || {
        let sent = nas.sealed(&Question::login("jo", PASSWORD));
        nas.send(&sent.bytes);
        let login = phone.logins(&node, "30s")[0]["login"].clone();
        phone.run(&["approve"]).done();
        assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
        login
    };
    for (service, device) in
        [("apns", "00fc13ad"), ("apns", "11fc13ad"), ("fcm", "a:b-c_1"), ("fcm", "a:b-c_2")]
    {
        phone.run(&["wake", &format!("{service}:{device}")]).done();
        let login = log_in();
        assert_eq!(clouds.told(service, device)["login"], login);
    }
    for service in ["apns", "fcm"] {
        phone.run(&["wake", &format!("{service}:gone")]).done();
        log_in();
    }
    let left = || node.process().errors().matches("push subscription of an app has ended").count();
    let begun = Instant::now();
    while left() < 2 {
        assert!(may_look_again(begun), "both subscriptions end\n{}", node.process());
    }
    // The services take a client for an attacker if it connects for each push.
    assert!(!clouds.output().contains("connection 2"), "{}", clouds.output());
}
