//! Wrong passwords from strangers, and the throttle for a spray: the real users go on signing in.

use std::cell::Cell;
use std::rc::Rc;

use watchword_api::{self as api, AlertCode, LoginSpec, LoginState, UserState};
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;

use crate::harness::chap::{question, response};
use crate::harness::{Accepted, Asked, Nas, Outcome as _, Question, Rejected, Scene, flow, text};

const PASSWORD: &str = "correct horse";
const HOME: &str = "192.0.2.7";
const OFFICE: &str = "198.51.100.1";
const ELSEWHERE: &str = "203.0.113.9";
const LOCKED: &str = "locked after failed passwords";
const THROTTLED: &str = "watchword_throttled_sign_ins_total";

fn from(address: &str, question: Question) -> Question {
    question.with(AttributeType::CALLING_STATION_ID, address.as_bytes())
}

async fn sign_in(vpn: &Nas, name: &str, password: &str, address: &str) -> Code {
    vpn.ask(&from(address, Question::login(name, password))).await.code
}

/// A gateway that asks only for the password, and jo, who has signed in there from `usual`.
async fn vpn_and_jo(at: &Scene, usual: &str) -> Nas {
    let vpn = at.client_with("vpn", |it| it.second_factor = text("none")).await;
    at.user("jo").with_mschap(PASSWORD).await;
    assert_eq!(sign_in(&vpn, "jo", PASSWORD, usual).await, Accepted);
    vpn
}

/// Sends twelve different wrong passwords for jo, and returns how many were compared.
async fn guess(at: &Scene, vpn: &Nas, change: impl Fn(usize, Question) -> Question) -> usize {
    let before = at.count("wrong password").await;
    for number in 0..12 {
        let question = change(number, Question::login("jo", &format!("guess {number}")));
        assert_eq!(vpn.ask(&question).await.code, Rejected);
    }
    assert_eq!(at.last_reason().await, LOCKED);
    at.count("wrong password").await - before
}

/// Adds the directory `corp`, where everybody has [`PASSWORD`]. Returns how often it was asked.
async fn counting_directory(at: &Scene) -> Rc<Cell<usize>> {
    let asked = Rc::new(Cell::new(0));
    let counts = asked.clone();
    at.directory(move |_, typed| {
        counts.set(counts.get() + 1);
        (typed == PASSWORD).then(Vec::new)
    })
    .await;
    asked
}

#[test]
fn a_stranger_locks_out_only_unfamiliar_origins() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at, HOME).await;
        let compared = guess(&at, &vpn, |_, it| from(ELSEWHERE, it)).await;
        assert_eq!(sign_in(&vpn, "jo", PASSWORD, ELSEWHERE).await, Rejected);
        let expected = (5, Accepted);
        assert_eq!((compared, sign_in(&vpn, "jo", PASSWORD, HOME).await), expected);
    });
}

#[test]
fn ipv6_addresses_that_rotate_within_a_prefix_are_one_origin() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at, "2001:db8:0:1::7").await;
        assert_eq!(guess(&at, &vpn, |n, it| from(&format!("2001:db8:0:2::{n}"), it)).await, 5);
        assert_eq!(sign_in(&vpn, "jo", PASSWORD, "2001:db8:0:1:a:b:c:d").await, Accepted);

        at.set("lockout.spray_names", "3").await;
        for n in 0..5 {
            let (name, address) = (format!("nobody{n}"), format!("2001:db8:0:3::{n}"));
            assert_eq!(sign_in(&vpn, &name, "a guess", &address).await, Rejected);
        }
        assert_eq!((at.count("unknown user").await, at.counted(THROTTLED)), (3, 2));
    });
}

#[test]
fn a_missing_or_unsigned_address_is_never_familiar() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at, HOME).await;
        let legacy = at.client_with("legacy", |it| it.second_factor = text("none")).await;
        assert_eq!(vpn.login("jo", PASSWORD).await, Accepted);
        assert_eq!(guess(&at, &vpn, |_, it| it).await, 5);
        assert_eq!(vpn.login("jo", PASSWORD).await, Rejected, "she looks like the stranger");
        assert_eq!(sign_in(&vpn, "jo", PASSWORD, HOME).await, Accepted);

        assert_eq!(guess(&at, &legacy, |_, it| from(HOME, it).unsigned()).await, 5);
        assert_eq!(sign_in(&vpn, "jo", PASSWORD, HOME).await, Accepted);
    });
}

#[test]
fn a_forged_familiar_address_gets_no_more_guesses_than_the_limit() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at, HOME).await;
        let address = |number: usize| if number < 6 { ELSEWHERE } else { HOME };
        assert_eq!(guess(&at, &vpn, |number, it| from(address(number), it)).await, 10);
        assert_eq!(at.view("jo").await.state, UserState::Locked);
        assert_eq!(sign_in(&vpn, "jo", PASSWORD, HOME).await, Rejected);
    });
}

#[test]
fn the_same_wrong_password_counts_once() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at, HOME).await;
        for password in ["the old one", "the one before"].repeat(6) {
            assert_eq!(sign_in(&vpn, "jo", password, HOME).await, Rejected);
        }
        assert_eq!(at.view("jo").await.password_failures, 2);
        assert_eq!(sign_in(&vpn, "jo", PASSWORD, ELSEWHERE).await, Accepted);
    });
}

#[test]
fn a_station_with_an_old_ms_chap_password_locks_out_only_itself() {
    flow(async |at| {
        let wifi = vpn_and_jo(&at, HOME).await;
        let phone = async |password: &str| {
            let asked = from("00-10-A4-23-19-C0", question("jo", &response("jo", password)));
            wifi.ask(&asked).await.code
        };
        assert_eq!(phone(PASSWORD).await, Accepted);
        for _ in 0..12 {
            assert_eq!(phone("the old one").await, Rejected);
        }
        assert_eq!((at.count("wrong password").await, at.count(LOCKED).await), (5, 7));
        assert_eq!(sign_in(&wifi, "jo", PASSWORD, HOME).await, Accepted);
        assert_eq!(phone(PASSWORD).await, Accepted);
    });
}

#[test]
fn a_spray_from_the_office_reaches_neither_directory_nor_log_and_stops_nobody_who_works_there() {
    flow(async |at| {
        let asked = counting_directory(&at).await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("corp")).await;
        let user = async |name| at.user(name).with_password(PASSWORD).with_hotp().await;
        let (jo, guest, mo) = (user("jo").await, user("guest").await, user("mo").await);
        assert_eq!(sign_in(&vpn, "jo", &jo.both(0), OFFICE).await, Accepted);
        let prompt = vpn.ask(&from(OFFICE, Question::login("guest", PASSWORD))).await;
        assert_eq!(prompt.code, Asked);
        at.set("lockout.spray_names", "3").await;
        for name in ["ann", "bo", "cy"] {
            assert_eq!(sign_in(&vpn, name, "a guess", OFFICE).await, Rejected);
        }

        let (before, entries) = ((asked.get(), at.attempts().await.len()), at.entries());
        for _ in 0..20 {
            assert_eq!(sign_in(&vpn, "mo", PASSWORD, OFFICE).await, Rejected);
        }
        let forged = Question::login("mo", PASSWORD).with(AttributeType::STATE, b"made up");
        assert_eq!(vpn.ask(&from(OFFICE, forged)).await.code, Rejected);
        assert_eq!((asked.get(), at.attempts().await.len()), before);
        assert!(at.entries() < entries + 10);
        assert_eq!(at.counted(THROTTLED), 21);

        let key = at.shop_key(&["logins.decide"]).await;
        at.edit_client("shop", |it| it.first_factor = text("corp")).await.done();
        let (username, remote) = ("mo".to_owned(), OFFICE.to_owned());
        let body = LoginSpec { username, remote, password: text(PASSWORD), ..LoginSpec::default() };
        let login = at.perform_as(&key, api::Authenticate { body }).await.done();
        assert_eq!((login.status, login.attempt), (LoginState::Refused, None));

        let alert = async || {
            let alerts = at.perform(api::ListAlerts {}).await.done();
            alerts.into_iter().find(|alert| alert.code == Some(AlertCode::PasswordSpray))
        };
        assert!(alert().await.expect("an alert").text.contains(OFFICE));

        assert_eq!(sign_in(&vpn, "jo", &jo.both(1), OFFICE).await, Accepted);
        let answer = Question::login("guest", &guest.passcode(0)).answering(&prompt);
        assert_eq!(vpn.ask(&from(OFFICE, answer)).await.code, Accepted);
        assert_eq!(sign_in(&vpn, "mo", &mo.both(0), ELSEWHERE).await, Accepted);

        at.set("lockout.spray_names", "0").await;
        assert!(alert().await.is_none());
        assert_eq!(sign_in(&vpn, "mo", &mo.both(1), OFFICE).await, Accepted);
    });
}

#[test]
fn mistakes_of_real_users_throttle_nothing() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.second_factor = text("none")).await;
        at.set("lockout.spray_names", "1").await;
        // One user, under all spellings.
        at.user("jo").with_password(PASSWORD).await;
        for name in ["jo", "JO", "CORP\\jo", "jo@corp.example"] {
            assert_eq!(sign_in(&vpn, name, "a slip", OFFICE).await, Rejected);
        }
        // Each is taken off by the right password, and counts no more once the office is familiar.
        for name in ["ann", "bo", "cy"] {
            at.user(name).with_password(PASSWORD).await;
        }
        assert_eq!(sign_in(&vpn, "jo", PASSWORD, OFFICE).await, Accepted);
        for name in ["ann", "bo", "cy"] {
            for (typed, code) in [("a slip", Rejected), (PASSWORD, Accepted), ("another", Rejected)]
            {
                assert_eq!(sign_in(&vpn, name, typed, OFFICE).await, code, "{name}");
            }
        }
        assert_eq!(at.counted(THROTTLED), 0);
    });
}

#[test]
fn the_address_of_a_gateway_or_an_application_is_never_throttled() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let wiki = at.ldap_application("wiki", "10.0.0.1", |_| {}).await;
        let ssh = at.plug_in("ssh", |it| it.first_factor = text("local")).await;
        at.set("lockout.spray_names", "2").await;
        for name in ["ann", "bo", "cy"] {
            assert_eq!(vpn.login(name, "a guess").await, Rejected);
            assert!(!wiki.binds(name, "a guess").await);
            assert_eq!(ssh.check(name, "a guess", "").await.result(), "REJECT");
        }
        assert_eq!((at.attempts().await.len(), at.counted(THROTTLED)), (9, 0));
    });
}
