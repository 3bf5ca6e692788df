//! Requests as real gateways send them: text in other encodings and from other keyboards, missing
//! passwords, addresses in many forms.

use std::time::Duration;

use data_encoding::BASE64;
use watchword_core::client::PasscodeInput;
use watchword_radius::attribute::AttributeType;

use crate::harness::{
    Accepted, Asked, Outcome as _, Question, Rejected, flow, flow_of_three, text, texts,
};

/// The same word from a browser, a Mac, an old gateway and a copied text.
fn spellings(word: &str) -> [Vec<u8>; 4] {
    let decomposed = word.replace('ü', "u\u{308}");
    let latin_1 = word.chars().map(|letter| u8::try_from(letter).expect("Latin-1")).collect();
    let copied = format!("\u{200e}{word}\u{200e}");
    [word.as_bytes().to_vec(), decomposed.into_bytes(), latin_1, copied.into_bytes()]
}

/// The digits of an Arabic keyboard.
fn arabic(digits: &str) -> String {
    let digit = |digit| char::from_u32('٠' as u32 + u32::from(digit) - u32::from(b'0'));
    digits.bytes().filter_map(digit).collect()
}

#[test]
fn names_and_passwords_are_the_same_in_every_encoding() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.second_factor = text("none")).await;
        // These hashes are of the exact bytes that were typed, like those of the first release.
        at.user("Müller").with_password("grün").await;
        at.user("mac").with_password("gru\u{308}n").await;
        let ask = async |name: &[u8], password: &[u8], is_signed: bool| {
            let question = Question::encoded(name, password);
            let question = if is_signed { question } else { question.unsigned() };
            vpn.ask(&question).await.code
        };
        // The unsigned requests come first: a client that has signed once must always sign.
        for is_signed in [false, true] {
            for name in spellings("Müller") {
                assert_eq!(ask(&name, "grün".as_bytes(), is_signed).await, Accepted, "{name:?}");
            }
            for password in spellings("grün") {
                assert_eq!(ask(b"muller", &password, is_signed).await, Accepted, "{password:?}");
            }
            assert_eq!(ask(b"mac", "gru\u{308}n".as_bytes(), is_signed).await, Accepted);
            assert_eq!(ask(b"m\xfcller", b"gr\xfcnx", is_signed).await, Rejected);
            assert_eq!(at.last_reason().await, "wrong password");
            assert_eq!(ask(b"M\xfcllers", b"gr\xfcn", is_signed).await, Rejected);
        }
        // The form of a new password does not matter.
        at.edit_user("mac", |it| it.password = text("gru\u{308}ner Tee um 5")).await.done();
        for password in spellings("grüner Tee um 5") {
            assert_eq!(ask(b"mac", &password, true).await, Accepted, "{password:?}");
        }
        assert_eq!(at.dropped("secret_mismatch"), 0);
    });
}

#[test]
fn digits_of_other_keyboards_are_digits() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo7").with_password("correct horse").with_hotp().await;
        at.set_pin("jo7", "4711").await.done();
        let behind = |counter| arabic(&format!("{}4711", jo.passcode(counter)));
        for (counter, comma) in (0..).zip([",", "،", ""]) {
            let typed = format!("correct horse{comma}{}", behind(counter));
            assert_eq!(vpn.login("jo٧", &typed).await, Accepted, "{typed}");
        }
    });
}

#[test]
fn what_nobody_can_check_is_refused_and_counts_for_nothing() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.user("jo").with_password("correct horse").with_hotp().await;
        let longest = Question::named("jo").with(AttributeType::USER_PASSWORD, &[7; 144]);
        for question in [Question::named("jo"), longest] {
            assert_eq!(vpn.ask(&question).await.code, Rejected);
            assert_eq!(at.last_reason().await, "nobody can check this kind of password");
        }
        assert_eq!(vpn.ask(&Question::named("jo").unsigned()).await.code, Rejected);
        assert_eq!(at.attempts().await.len(), 2, "that may be anybody's word");
        assert_eq!(at.view("jo").await.password_failures, 0);
    });
}

#[test]
fn an_answer_that_does_not_fit_into_a_packet_is_no() {
    flow(async |at| {
        at.directory(|_, _| Some(vec![(AttributeType::CLASS, vec![7; 253]); 9])).await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("corp");
            it.second_factor = text("none");
            it.reply = texts(&[&*format!("Filter-Id={}", "x".repeat(240)); 8]);
        });
        let vpn = vpn.await;
        at.user("jo").await;
        assert_eq!(vpn.login("jo", "any").await, Rejected);
        at.edit_client("vpn", |it| it.reply = texts(&[])).await.done();
        assert_eq!(vpn.login("jo", "any").await, Accepted);
    });
}

#[test]
fn an_address_is_the_same_with_and_without_its_port() {
    flow_of_three(async |at| {
        let vpn = at.client_with("vpn", |it| {
            it.trusted_networks = texts(&["192.0.2.0/24", "2001:db8::/32"]);
            it.remember_seconds = Some(3_600);
        });
        let (vpn, jo) = (vpn.await, at.user("jo").with_password("correct horse").with_hotp().await);
        let from = async |station: &str, typed: &str| {
            let question = Question::login("jo", typed);
            let question = question.with(AttributeType::CALLING_STATION_ID, station.as_bytes());
            let code = vpn.ask(&question).await.code;
            (code, at.attempts().await.pop().expect("an attempt").remote)
        };
        for (station, place) in [
            ("192.0.2.7:1194", "192.0.2.7"),
            ("192.0.2.7[4500]", "192.0.2.7"),
            ("ip=192.0.2.7", "192.0.2.7"),
            ("[2001:DB8::7]:1194", "2001:db8::7"),
        ] {
            assert_eq!(from(station, "correct horse").await, (Accepted, place.to_owned()));
        }
        // The next connection comes from another port.
        assert_eq!(from("198.51.100.7:40000", &jo.both(0)).await.0, Accepted);
        assert_eq!(from("198.51.100.7:50000", "correct horse").await.0, Accepted);
        assert_eq!(at.last_reason().await, "first factor, both were shown lately");
    });
}

#[test]
fn a_user_whose_place_is_unknown_is_never_remembered() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| {
            it.trusted_networks = texts(&["::ffff:192.0.2.0/120"]);
            it.remember_seconds = Some(3_600);
        });
        let (vpn, jo) = (vpn.await, at.user("jo").with_password("correct horse").with_hotp().await);
        let from = async |station: &str, typed: &str| {
            let question = Question::login("jo", typed);
            let question = question.with(AttributeType::CALLING_STATION_ID, station.as_bytes());
            vpn.ask(&question).await.code
        };
        for (counter, station) in (0..).zip(["unknown", "0.0.0.0", "192.0.2.7%, 203.0.113.9"]) {
            assert_eq!(from(station, &jo.both(counter)).await, Accepted, "{station}");
            assert_eq!(from(station, "correct horse").await, Asked, "{station}");
        }
        assert_eq!(from("192.0.2.7", "correct horse").await, Accepted);
    });
}

#[test]
fn new_nas_identifier_does_not_lower_what_its_address_has_shown() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password("correct horse").with_hotp().await;
        let login = |gateway: &[u8], counter| {
            Question::login("jo", &jo.both(counter)).with(AttributeType::NAS_IDENTIFIER, gateway)
        };
        assert_eq!(vpn.ask(&login(b"new", 0)).await.code, Accepted);
        // The node learns after it has answered.
        at.wait(Duration::from_secs(1)).await;
        let by_proxy = login(b"old", 1).unsigned().with(AttributeType::PROXY_STATE, b"hop");
        vpn.assert_dropped(&vpn.sealed(&by_proxy).bytes, "no_message_authenticator").await;
        let stripped = vpn.sealed(&login(b"new", 2).unsigned());
        vpn.assert_dropped(&stripped.bytes, "no_message_authenticator").await;
    });
}

#[test]
fn openvpn_and_yubikeys_send_a_passcode_in_their_own_ways() {
    flow(async |at| {
        let vpn =
            at.client_with("vpn", |it| it.passcode_input = Some(PasscodeInput::Challenge)).await;
        let other = at.client("other").await;
        let jo = at.user("jo").with_password("grün").with_hotp().await;
        let encoded = |text: &str| BASE64.encode(text.as_bytes());
        let typed = format!("SCRV1:{}:{}", encoded("grün"), encoded(&jo.passcode(0)));
        assert_eq!(vpn.login("jo", &typed).await, Accepted);
        assert_eq!(vpn.login("jo", &typed).await, Rejected, "it is used up");
        for (counter, typed) in (1..).zip(["grün,ubhe00012345", "grünubhe00012345"]) {
            let typed = format!("{typed}{}", jo.passcode(counter));
            assert_eq!(other.login("jo", &typed).await, Accepted, "{typed}");
        }
    });
}
