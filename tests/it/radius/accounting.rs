//! Accounting with FreeRADIUS as the server that gets the reports. tests/flow has the rest.

use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Packet;
use watchword_radius::request::{MessageAuthenticatorRule, Request, SentRequest};
use watchword_radius::secret::Secret;

use crate::harness::{Certificates, DEADLINE, FreeRadius, Nas, Node, SECRET, radclient};

const START: &str = "User-Name=jo,Acct-Status-Type=Start,Acct-Session-Id=0001,Class=0x010203,\
                     NAS-Identifier=vpn,Event-Timestamp=1800000000\n";

#[test]
fn accounting_is_acknowledged_when_the_target_has_taken_it() {
    let target = FreeRadius::start(&Certificates::new(), &["alice"]);
    let node = Node::start();
    let secret = node.directory().write_file("far.secret", FreeRadius::SECRET);
    let (server, port) = (target.address.to_string(), target.accounting.port().to_string());
    let add =
        ["directory", "add", "radius", "far", "--secret-file", secret.to_str().expect("UTF-8")];
    let servers = ["--server", &server, "--accounting-port", &port];
    node.cli(&[&add[..], &servers].concat()).done();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "far"]);
    let said = radclient(node.accounting, "acct", SECRET, START).done();
    assert!(said.contains("Received Accounting-Response"), "{said}");
    let detail = target.detail();
    for line in ["User-Name = \"jo\"", "Acct-Status-Type = Start", "Class = 0x010203"] {
        assert!(detail.contains(line), "{line}: {detail}");
    }
    let passed_on = "watchword_radius_accounting_total{status=\"start\",handled=\"passed_on\"}";
    assert_eq!(node.sample(passed_on), 1);
    // A copy of a report gets its answer, but FreeRADIUS does not get the report again.
    let secret = Secret::new(SECRET.as_bytes()).expect("a secret");
    let nas = Nas::at("127.0.0.1", node.accounting, SECRET);
    let (bytes, sent) = stop_of(&secret, &[]);
    for _ in 0..2 {
        nas.send(&bytes);
        let reply = nas.receive_any(DEADLINE).expect("an answer");
        sent.verify_reply(&reply, &secret, MessageAuthenticatorRule::Optional).expect("it is one");
    }
    assert_eq!(target.detail().matches("Acct-Status-Type = Stop").count(), 1);
    // A report that this cluster itself has sent comes back to it.
    let mark = detail.lines().find_map(|line| line.trim().strip_prefix("Proxy-State = 0x"));
    let mark = data_encoding::HEXLOWER.decode(mark.expect("a mark").as_bytes()).expect("hex");
    let (bytes, _) = stop_of(&secret, &mark);
    nas.assert_dropped(&node, &bytes, "goes_round");
}

/// The report that a session has ended, through a proxy that has added `state`.
fn stop_of(secret: &Secret, state: &[u8]) -> (Vec<u8>, SentRequest) {
    let mut bytes = Vec::new();
    let mut request = Request::accounting(&mut bytes, 7, [0; 16]);
    let attributes = &mut request.attributes;
    attributes.push_u32(AttributeType::ACCT_STATUS_TYPE, 2).expect("fits");
    attributes.push_text(AttributeType::ACCT_SESSION_ID, "0002").expect("fits");
    if !state.is_empty() {
        attributes.push(AttributeType::PROXY_STATE, state).expect("fits");
    }
    let (_, sent) = request.sign(secret);
    assert!(Packet::parse(&bytes).is_ok());
    (bytes, sent)
}
