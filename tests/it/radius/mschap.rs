//! MS-CHAPv2 for users whose passwords Watchword itself knows. FreeRADIUS knows the same passwords,
//! and its answers are the standard. tests/flow has the rest.

use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::{Code, Packet};

use crate::harness::chap::{MS_CHAP2_SUCCESS, question, response, said, said_here, value};
use crate::harness::{Certificates, DEADLINE, FreeRadius, KEY, Nas, Node, Question};

const MPPE_KEYS: [u8; 2] = [16, 17];

#[test]
fn a_login_by_challenge_is_told_what_freeradius_would_tell_it() {
    let target = FreeRadius::start(&Certificates::new(), &["alice"]);
    let password = FreeRadius::password("alice");
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "local"]);
    node.import(&format!("username,password,mschap,hotp_key\nalice,{password},yes,{}\n", KEY.0));
    for user in ["alice", "LAB\\alice"] {
        let login = response(user, &password);
        let mut nas = Nas::new(&node);
        let asked = nas.ask(&question(user, &login));
        assert_eq!(asked.code, Code::AccessChallenge);
        assert_eq!(asked.first(AttributeType::VENDOR_SPECIFIC), None, "nothing is proven yet");
        let counter = if user == "alice" { 0 } else { 1 };
        let sent = nas.sealed(&Question::login(user, &KEY.passcode(counter)).answering(&asked));
        nas.send(&sent.bytes);
        let accept = nas.receive(&sent);
        assert_eq!(accept.code, Code::AccessAccept);
        let here = said_here(&accept, &sent);

        // The user's device has calculated the response without the domain. FreeRADIUS does not
        // remove a domain unless it is configured to, so this request has none.
        let mut nas = Nas::at("127.0.0.1", target.address, FreeRadius::SECRET);
        let sent = nas.sealed(&question("alice", &login));
        nas.send(&sent.bytes);
        let there = nas.receive_any(DEADLINE).expect("an answer comes");
        assert_eq!(Packet::parse(&there).expect("well formed").code, Code::AccessAccept);
        let there = said(&there, &sent, FreeRadius::SECRET);
        for kind in [MS_CHAP2_SUCCESS].into_iter().chain(MPPE_KEYS) {
            assert!(value(&there, kind).is_some());
            assert_eq!(value(&here, kind), value(&there, kind), "{kind}");
        }
    }
}
