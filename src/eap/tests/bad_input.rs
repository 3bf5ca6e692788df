//! Devices that break the protocol, and the cause that each gets.

use super::*;
use crate::fragment::{HAS_LENGTH, HAS_MORE, START};
use crate::packet::{self, GTC, NAK, PEAP, RESPONSE, TTLS};
use crate::server::ROUNDS_MAX;
use crate::ttls::avp;

impl Talk {
    /// Answers the last request with `body`.
    fn say(&mut self, body: &[u8]) -> &mut Self {
        let Step::Request(request) = &self.step else { panic!("no request: {:?}", self.step) };
        self.send(&packet::write(RESPONSE, request[1], body))
    }

    fn fragment(&mut self, flags: u8, total: Option<u32>, bytes: usize) -> &mut Self {
        let flags = flags | total.map_or(0, |_| HAS_LENGTH);
        let total = total.map_or(Vec::new(), |total| total.to_be_bytes().into());
        self.say(&[vec![PEAP, flags], total, vec![22; bytes]].concat())
    }

    fn rounds(&mut self, count: usize) -> &mut Self {
        for _ in 0..count {
            let response = self.response().expect("a request");
            self.send(&response);
        }
        self
    }

    fn cause(&self) -> String {
        self.end().expect_err("a failure").to_string()
    }
}

/// The server has proposed PEAP.
fn peap() -> Talk {
    Talk::new(Setup { version: &TLS12, ..Setup::of(Method::Peap, InnerMethod::Gtc) }.peer())
}

#[test]
fn fragments_that_are_too_long_are_refused() {
    assert_eq!(peap().fragment(HAS_MORE, Some(4097), 100).end(), Err(Cause::TooLong));
    assert_eq!(peap().fragment(HAS_MORE, Some(u32::MAX), 100).end(), Err(Cause::TooLong));
    assert_eq!(peap().fragment(0, None, 4097).end(), Err(Cause::TooLong));
    assert_eq!(peap().fragment(0, Some(99), 100).end(), Err(Cause::TooLong));
    for (flags, bytes) in [(0, 51), (HAS_MORE, 50)] {
        let end = peap().fragment(HAS_MORE, Some(150), 100).fragment(flags, None, bytes).end();
        assert_eq!(end, Err(Cause::TooLong));
    }
}

#[test]
fn fragments_out_of_order_are_refused() {
    let cause = "the device sent a fragment out of order";
    assert_eq!(peap().fragment(HAS_MORE, None, 100).cause(), cause, "the first is missing");
    assert_eq!(
        peap().fragment(HAS_MORE, Some(300), 100).fragment(0, Some(200), 100).cause(),
        cause
    );
    assert_eq!(peap().rounds(1).fragment(0, None, 100).cause(), cause, "it is the server's turn");
    assert_eq!(
        peap().fragment(HAS_MORE, Some(300), 100).fragment(0, None, 100).cause(),
        "the device sent a malformed message (shorter than its declared length)"
    );
    assert_eq!(
        peap().fragment(START, None, 0).cause(),
        "the device sent a Start message out of order"
    );

    let mut talk = peap();
    let mut early = talk.response().expect("a hello");
    early[1] += 1;
    assert_eq!(talk.send(&early).cause(), "the device sent a response out of order");
    assert!(matches!(&talk.step, Step::Failure { packet, .. } if *packet == [4, early[1], 0, 4]));
}

#[test]
fn endless_fragments_are_refused() {
    let mut talk = peap();
    talk.fragment(HAS_MORE, Some(4000), 1);
    for _ in 2..ROUNDS_MAX {
        talk.fragment(HAS_MORE, None, 1);
    }
    assert_eq!(talk.fragment(HAS_MORE, None, 1).end(), Err(Cause::TooManyRounds));
    assert_eq!(
        peap().fragment(HAS_MORE, Some(4000), 0).cause(),
        "the device sent a malformed fragment (empty)"
    );
    // The start of a ClientHello of 60,000 bytes, as a whole message.
    assert_eq!(
        peap().say(&[&[PEAP, 0][..], &hex("16030300060100ea600303")].concat()).cause(),
        "the device sent a malformed TLS handshake (incomplete)"
    );
}

#[test]
fn an_eap_method_that_was_not_offered_is_refused() {
    use InnerMethod::{Gtc, Mschapv2, Pap};
    let raw = Setup { is_without_inner_eap: true, ..Setup::of(Method::Ttls, Mschapv2) };
    for (setup, offered, wanted) in [
        (Setup::of(Method::Mschapv2, Mschapv2), Mschapv2, "EAP-MSCHAPv2"),
        (Setup::of(Method::Peap, Gtc), Mschapv2, "EAP-GTC"),
        (Setup::of(Method::Peap, Mschapv2), Gtc, "EAP-MSCHAPv2"),
        (Setup::of(Method::Ttls, Gtc), Pap, "EAP inside the tunnel"),
        (Setup::of(Method::Ttls, Pap), Gtc, "PAP inside EAP-TTLS"),
        (raw, Pap, "MS-CHAPv2 inside EAP-TTLS"),
    ] {
        // It does not help that the other tunnel has the wanted method.
        let other = if setup.method == Method::Peap { Method::Ttls } else { Method::Peap };
        let own = if setup.method == Method::Peap { Method::Peap } else { Method::Ttls };
        let methods = vec![(other, Some(setup.inner_method)), (own, Some(offered))];
        let offer = Offer { methods, ..everything() };
        let cause = Talk::with(offer, setup.peer()).run().cause();
        assert_eq!(
            cause,
            format!("the device requested {wanted}, which this application does not allow")
        );
    }
    let not_offered = |what: &str| Err(Cause::NotOffered(what.into()));
    assert_eq!(
        peap().say(&[NAK, 13, 4, 99]).end(),
        not_offered("EAP-TLS or EAP-MD5 or EAP type 99")
    );
    assert_eq!(peap().say(&[NAK, 0]).end(), not_offered("another method"));
    assert_eq!(peap().say(&[GTC, b'x']).end(), not_offered("EAP-GTC"), "never without a tunnel");
    assert_eq!(peap().fragment(1, None, 9).end(), not_offered("tunnel version 1"));
    let without_tls = Offer { tls: None, ..everything() };
    let peer = Setup::of(Method::Peap, Gtc).peer();
    assert_eq!(Talk::with(without_tls, peer).run().end(), not_offered("PEAP"));
}

#[test]
fn a_method_is_proposed_once_and_cannot_be_left() {
    let again = peap().say(&[NAK, TTLS]).say(&[NAK, PEAP]).end();
    assert_eq!(again, Err(Cause::NotOffered("PEAP".into())));
    assert_eq!(peap().rounds(1).say(&[NAK, TTLS]).cause(), "the device sent a Nak out of order");
    let cause = "the device sent a response for a different method out of order";
    assert_eq!(peap().rounds(1).say(&[TTLS, 0]).cause(), cause);
}

#[test]
fn an_inner_name_that_changes_is_refused() {
    for method in [Method::Peap, Method::Ttls] {
        let peer = Setup::of(method, InnerMethod::Mschapv2).peer();
        let mut talk = Talk::new(peer.tampering(replace(1, b"alice", b"carol")));
        assert_eq!(talk.run().end(), Err(Cause::NameChanged));
    }
    let bare = Setup::of(Method::Mschapv2, InnerMethod::Mschapv2);
    let peer = Peer::new(Profile { outer_name: "carol".into(), ..bare.profile() });
    assert_eq!(Talk::new(peer).run().end(), Err(Cause::NameChanged), "without a tunnel");

    let peer = Setup::of(Method::Ttls, InnerMethod::Pap).peer();
    let mut talk = Talk::new(peer.tampering(replace(1, b"alice", b"carol")));
    talk.peer.push_answer("123456".into());
    assert_eq!(talk.run().decide(Verdict::Ask("Passcode:")).run().end(), Err(Cause::NameChanged));

    let peer = Setup::of(Method::Peap, InnerMethod::Gtc).peer();
    let mut talk = Talk::new(peer.tampering(replace(1, b"\x06123456", b"\x01carol")));
    talk.peer.push_answer("123456".into());
    let cause = talk.run().decide(Verdict::Ask("Passcode:")).run().cause();
    assert_eq!(cause, "the device sent a second identity out of order");
}

#[test]
fn a_name_must_fit_into_radius() {
    let setup = Setup::of(Method::Peap, InnerMethod::Gtc);
    for (name, problem) in [("", "empty"), (&"a".repeat(254), "longer than 253 bytes")] {
        let peer = Peer::new(Profile { name: name.into(), ..setup.profile() });
        let cause = Talk::new(peer).run().cause();
        assert_eq!(cause, format!("the device sent a malformed identity ({problem})"));
    }
}

#[test]
fn a_refused_device_cannot_talk_itself_into_a_success() {
    for setup in Setup::all() {
        // The failure of PEAP's result and of MS-CHAPv2, each answered with a success.
        let mut result = replace(0, &[0x80, 3, 0, 2, 0, 2], &[0x80, 3, 0, 2, 0, 1]);
        let mut acknowledgement = replace(0, &[26, 4], &[26, 3]);
        let peer = setup.peer().tampering(move |message| result(acknowledgement(message)));
        let end = Talk::new(peer).run().decide(Verdict::Refuse(&[])).run().end();
        assert_eq!(end, Err(Cause::Refused), "{setup:?}");
    }
    let mut talk = Talk::new(Setup::of(Method::Mschapv2, InnerMethod::Mschapv2).peer());
    assert_eq!(talk.run().decide(Verdict::Refuse(&[])).say(&[26, 3]).end(), Err(Cause::Refused));
    assert!(matches!(talk.decide(Verdict::Accept(&[])).step, Step::Discard));
}

#[test]
fn a_device_cannot_skip_the_inner_method() {
    for (skipped, message) in [(0, "0200000b21800300020001"), (1, "21800300020001"), (1, "1a03")] {
        let mut count = 0;
        let peer = Setup::of(Method::Peap, InnerMethod::Mschapv2).peer().tampering(move |own| {
            count += 1;
            if count > skipped { hex(message) } else { own }
        });
        assert!(Talk::new(peer).run().end().is_err(), "{message}");
    }
    assert!(matches!(peap().decide(Verdict::Accept(&[])).step, Step::Discard), "nobody has asked");
}

#[test]
fn a_wrong_crypto_binding_is_refused() {
    let peer = Setup::of(Method::Peap, InnerMethod::Mschapv2).peer();
    let mut talk = Talk::new(peer.tampering(replace(0, &[7; 32], &[8; 32])));
    assert_eq!(talk.run().check().run().end(), Err(Cause::WrongBinding));
}

#[test]
fn a_device_that_doubts_the_success_gets_none() {
    let peer = || Setup::of(Method::Peap, InnerMethod::Mschapv2).peer();
    let result = replace(0, &[0x80, 3, 0, 2, 0, 1], &[0x80, 3, 0, 2, 0, 2]);
    for peer in [peer().tampering(result), peer().tampering(replace(2, &[26, 3], &[26, 4]))] {
        assert_eq!(Talk::new(peer).run().check().run().end(), Err(Cause::BrokenOff));
    }
}

#[test]
fn a_response_of_mschapv2_from_another_tunnel_is_wrong() {
    let setup =
        Setup { is_without_inner_eap: true, ..Setup::of(Method::Ttls, InnerMethod::Mschapv2) };
    let mut talk = Talk::new(setup.peer());
    let Credential::Mschapv2(login) = &talk.run().claim().credential else { panic!("MS-CHAPv2") };
    let response = [&[login.ident, 0], &login.peer_challenge[..], &[0; 8], &login.nt_response];
    let replay = [
        avp::write(avp::USER_NAME, b"alice"),
        avp::write(avp::MS_CHAP_CHALLENGE, &login.challenge),
        avp::write(avp::MS_CHAP2_RESPONSE, &response.concat()),
    ];
    let mut talk = Talk::new(setup.peer().tampering(move |_| replay.concat()));
    assert_eq!(talk.run().check().run().end(), Err(Cause::Refused));
}

#[test]
fn a_device_that_does_not_trust_the_certificate_is_recognised() {
    let unknown_ca = [&[PEAP, 0][..], &hex("15030300020230")].concat();
    assert_eq!(
        peap().rounds(1).say(&unknown_ca).cause(),
        "the device does not trust the server certificate (TLS alert UnknownCA)"
    );
    let other_name = [&[PEAP, 0][..], &hex("15030300020250")].concat();
    assert_eq!(
        peap().rounds(1).say(&other_name).cause(),
        "the device does not trust the server certificate (TLS alert InternalError)"
    );
    let mut talk = peap();
    talk.rounds(1);
    while matches!(talk.step, Step::Request(_)) {
        talk.say(&[PEAP, 0]);
    }
    assert_eq!(talk.end(), Err(Cause::HandshakeBrokenOff));
}

#[test]
fn a_packet_must_be_a_whole_response() {
    for (packet, cause) in [
        ("0200", Cause::Malformed("EAP packet")),
        ("02000004", Cause::Malformed("EAP packet")),
        ("020000070161", Cause::Malformed("EAP packet")),
        ("010000060161", Cause::OutOfOrder("an EAP packet")),
        ("03000004", Cause::OutOfOrder("an EAP packet")),
        ("020000061900", Cause::OutOfOrder("a non-identity response")),
    ] {
        let step = server(everything()).receive(&hex(packet), MTU_DEFAULT);
        assert!(matches!(&step, Step::Failure { cause: found, .. } if *found == cause), "{step:?}");
    }
    let mut padded = server(everything());
    padded.receive(&hex("0200000601610000"), MTU_DEFAULT);
    assert_eq!(padded.outer_name(), Some("a"));
}
