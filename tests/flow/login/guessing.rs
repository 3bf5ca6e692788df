//! The guess budget, from the first guess to the reset; and users who are disabled for inactivity.

use std::cell::Cell;
use std::time::Duration;

use watchword_admin::BackgroundTask;
use watchword_api::{
    self as api, AccessRule, AccessView, AlertCode, AlertKind, ReasonCode, ResetReason,
    RestrictionCode, UnblockReason, UserAccessQuery, UserFilter, UserState, UserStatus,
};
use watchword_auth::AppAnswer;
use watchword_base::clock;
use watchword_core::client::PasscodeInput;
use watchword_core::user::device::Contact;
use watchword_radius::attribute::AttributeType;

use crate::harness::{
    Accepted, Asked, Nas, Outcome as _, Question, Rejected, Scene, User, assert_says, days, flow,
    flow_of_three, minutes, press, text,
};

const PASSWORD: &str = "correct horse";
/// The smallest budget that the setting allows.
const BUDGET: usize = 10;
/// Long enough for the leader to look for notices and alerts.
const MOMENT: Duration = Duration::from_secs(10);

/// A gateway, and a small budget that no lockout protects.
async fn vpn_with_small_budget(at: &Scene) -> Nas {
    at.set("lockout.guess_budget", &BUDGET.to_string()).await;
    at.set("lockout.passcode_failures", "0").await;
    at.client_with("vpn", |it| it.timeout_ms = Some(120_000)).await
}

/// Adds a user with one authenticator, at which each guess costs one.
async fn add_user(at: &Scene, name: &str) -> User {
    at.user(name).with_password(PASSWORD).with_totp().await
}

fn step() -> u64 {
    clock::now().seconds() / 30
}

/// The last passcode and the current one, after so long that neither was used.
async fn two_passcodes(at: &Scene, user: &User) -> [String; 2] {
    at.pass(minutes(2)).await;
    let now = step();
    [now - 1, now].map(|step| user.passcode(step))
}

/// Another wrong passcode at each call, because an identical one counts only once.
fn next_guess() -> String {
    thread_local!(static NEXT: Cell<u32> = const { Cell::new(0) });
    format!("{:06}", NEXT.replace(NEXT.get() + 1))
}

/// Sends the right password with so many wrong passcodes.
async fn guess(vpn: &Nas, name: &str, count: usize) {
    for _ in 0..count {
        assert_eq!(vpn.login(name, &format!("{PASSWORD},{}", next_guess())).await, Rejected);
    }
}

/// What is used of the budget, and what is left.
async fn budget(at: &Scene, name: &str) -> Option<(u32, u64)> {
    at.view(name).await.guesses.map(|guesses| (guesses.spent, guesses.left))
}

async fn last_code(at: &Scene) -> Option<ReasonCode> {
    at.attempts().await.pop().expect("a sign-in").reason_code
}

async fn alerts(at: &Scene) -> Vec<(AlertCode, String)> {
    let all = at.perform(api::ListAlerts {}).await.done().into_iter();
    let denials = all.filter(|alert| alert.kind == AlertKind::Refusals);
    denials.filter_map(|alert| Some((alert.code?, alert.subject))).collect()
}

async fn listed(at: &Scene, status: UserStatus) -> Vec<String> {
    let query = UserFilter { status: Some(status), ..UserFilter::default() };
    let users = at.perform(api::ListUsers { query }).await.done().items;
    users.into_iter().map(|user| user.username).collect()
}

async fn access(at: &Scene, user: &str, from: &str) -> AccessView {
    let query = UserAccessQuery { application: text("vpn"), from: text(from) };
    at.perform(api::ShowUserAccess { user: user.to_owned(), query }).await.done().remove(0).access
}

async fn unlock(at: &Scene, name: &str) {
    let query = UnblockReason::default();
    at.perform(api::UnblockUser { user: name.to_owned(), query }).await.done();
}

fn reset(name: &str, reason: &str) -> api::ResetGuesses {
    api::ResetGuesses { user: name.to_owned(), query: ResetReason { reason: reason.to_owned() } }
}

#[test]
#[ignore = "slow"]
fn all_fronts_and_nodes_share_one_budget_that_no_sign_in_or_unlock_refills() {
    flow_of_three(async |at| {
        let (vpn, jo) = (vpn_with_small_budget(&at).await, add_user(&at, "jo").await);
        let shop = at.shop_key(&["logins.decide"]).await;

        let mut typo = jo.both(step());
        let last = typo.pop();
        typo.push(if last == Some('0') { '1' } else { '0' });
        assert_eq!(vpn.login("jo", &typo).await, Rejected);
        assert_eq!(budget(&at, "jo").await, None, "a typing error is free");

        at.set("lockout.passcode_failures", "4").await;
        guess(&vpn, "jo", 5).await;
        assert_eq!(at.view("jo").await.state, UserState::Locked);
        assert_eq!(budget(&at, "jo").await, Some((3, 7)), "nothing is compared during a lockout");
        unlock(&at, "jo").await;
        at.set("lockout.passcode_failures", "0").await;
        at.pass(days(1)).await;
        assert_eq!(vpn.login("jo", &jo.both(step())).await, Accepted);
        assert_eq!(budget(&at, "jo").await, Some((3, 7)));

        for number in 0..12 {
            at.settle().await;
            if number % 2 == 0 {
                guess(&vpn.at(number % 3), "jo", 1).await;
            } else {
                let body = format!(r#"{{"username": "jo", "passcode": "{}"}}"#, next_guess());
                let route = format!("POST /authentications {body}");
                let answer = at.node(number % 3).request(&shop, &route, &[]).await;
                assert!(answer.status < 300, "{answer:?}");
            }
        }
        assert_eq!(budget(&at, "jo").await, Some((10, 0)));
        assert_eq!(at.count("wrong passcode").await, 1 + BUDGET);
        assert_eq!(at.count("too many passcodes were guessed").await, 5);
    });
}

#[test]
#[ignore = "slow"]
fn the_user_and_the_administrators_hear_of_guesses_early_and_of_the_end_of_the_budget() {
    flow(async |at| {
        let server = at.mail_server().await;
        at.set("app.url", "https://mfa.example.org").await;
        at.set("alert.mail", "ops@example.org").await;
        at.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Alerts)))).await;
        let vpn = vpn_with_small_budget(&at).await;
        add_user(&at, "jo").await;
        at.edit_user("jo", |it| it.mail = text("jo@example.org")).await.done();
        at.wait(MOMENT).await;
        let mails_after_guesses = async |count| {
            let before = server.mails().len();
            guess(&vpn, "jo", count).await;
            at.wait(MOMENT).await;
            server.mails().split_off(before)
        };
        let says = |mails: &[String], words: &str| mails.iter().any(|mail| mail.contains(words));

        assert_eq!(mails_after_guesses(4).await, Vec::<String>::new());
        let mails = mails_after_guesses(1).await;
        assert_eq!(mails.len(), 2, "{mails:?}");
        assert!(
            says(&mails, "Several incorrect passcodes") && says(&mails, "not-me/"),
            "{mails:?}"
        );
        assert!(says(&mails, "Guesses left: 5"), "{mails:?}");
        assert_eq!(alerts(&at).await, [(AlertCode::PasscodeGuessing, "jo".to_owned())]);
        assert_eq!(listed(&at, UserStatus::Guessed).await, ["jo"]);

        assert_eq!(mails_after_guesses(4).await, Vec::<String>::new());
        let mails = mails_after_guesses(1).await;
        assert_eq!(mails.len(), 2, "{mails:?}");
        assert!(says(&mails, "two passcodes in a row"), "{mails:?}");
        assert_eq!(alerts(&at).await, [(AlertCode::GuessBudgetSpent, "jo".to_owned())]);

        let mut tab = at.console("desk", "helpdesk", &[]).await;
        tab.open("/people/named/jo").await;
        assert_says(&tab, "Guess budget used up.");
        tab.open("/people/named/jo/guesses").await;
        press(&mut tab, "Reset guess budget", &[("reason", "ticket 7")]).await;
        assert_says(&tab, "then select this box");
        press(&mut tab, "Reset guess budget", &[("reason", "ticket 7"), ("safe", "yes")]).await;
        assert_says(&tab, "Guess budget reset.");
        assert_eq!((budget(&at, "jo").await, alerts(&at).await), (None, Vec::new()));
    });
}

#[test]
#[ignore = "slow"]
fn many_guessed_users_make_one_alert_and_only_a_spent_budget_outlasts_a_month() {
    flow(async |at| {
        let vpn = vpn_with_small_budget(&at).await;
        for number in 0..11 {
            let name = format!("user{number}");
            add_user(&at, &name).await;
            guess(&vpn, &name, if number == 0 { BUDGET } else { 5 }).await;
        }
        let summary = (AlertCode::WidespreadGuessing, "more than 10 users".to_owned());
        assert_eq!(alerts(&at).await, [summary]);
        at.pass(days(30)).await;
        assert_eq!(listed(&at, UserStatus::Guessed).await, ["user0"]);
        assert_eq!(budget(&at, "user1").await, Some((5, 5)));
    });
}

#[test]
fn without_a_budget_only_what_cannot_be_guessed_lets_the_user_in() {
    flow(async |at| {
        let (vpn, jo) = (vpn_with_small_budget(&at).await, add_user(&at, "jo").await);
        let appending =
            at.client_with("wifi", |it| it.passcode_input = Some(PasscodeInput::Appended)).await;
        let codes = at.add_codes("jo", 2).await;
        guess(&vpn, "jo", BUDGET).await;
        assert_eq!(vpn.login("jo", &jo.both(step())).await, Rejected);
        assert_eq!(last_code(&at).await, Some(ReasonCode::GuessBudgetSpent));

        let [first, second] = two_passcodes(&at, &jo).await;
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        assert!(asked.prompt().contains("Type two in a row"), "{}", asked.prompt());
        let answer = Question::login("jo", &format!("{first} {second}")).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);
        let [first, second] = two_passcodes(&at, &jo).await;
        assert_eq!(vpn.login("jo", &format!("{PASSWORD},{second} {first}")).await, Rejected);
        assert_eq!(vpn.login("jo", &format!("{PASSWORD},{first} {second}")).await, Accepted);
        let [first, second] = two_passcodes(&at, &jo).await;
        assert_eq!(appending.login("jo", &format!("{PASSWORD}{first}{second}")).await, Accepted);
        assert_eq!(vpn.login("jo", &format!("{PASSWORD},{}", codes[0])).await, Accepted);

        at.revoke_first_device("jo").await;
        let app = at.app("jo").await;
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        app.say(AppAnswer::Approve).await.done();
        assert_eq!(vpn.receive(&sent).await.code, Accepted);
        assert_eq!(budget(&at, "jo").await.map(|(_, left)| left), Some(0));
    });
}

#[test]
fn no_sms_is_sent_without_a_budget_until_a_reset_and_a_new_password_restores_it_too() {
    flow(async |at| {
        let (carrier, vpn) = (at.carrier().await, vpn_with_small_budget(&at).await);
        add_user(&at, "jo").await;
        guess(&vpn, "jo", BUDGET).await;
        at.add_phone("jo", "+49 30 22730000", Contact::Text).await;
        at.revoke_first_device("jo").await;
        assert_eq!(vpn.login("jo", PASSWORD).await, Rejected);
        assert_eq!(last_code(&at).await, Some(ReasonCode::GuessBudgetSpent));
        assert_eq!(access(&at, "jo", "").await.rule, AccessRule::GuessBudgetSpent);
        assert!(carrier.requests().is_empty());

        assert!(at.perform(reset("jo", "")).await.refused().contains("reason"));
        assert_eq!(at.perform(reset("jo", "password changed")).await.done().guesses, None);
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        assert_eq!(asked.code, Asked);
        let answer = Question::login("jo", &carrier.passcode(0).await).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);

        let kim = add_user(&at, "kim").await;
        guess(&vpn, "kim", BUDGET).await;
        at.edit_user("kim", |it| it.password = text("battery staple 42")).await.done();
        let typed = format!("battery staple 42,{}", kim.passcode(step()));
        assert_eq!(vpn.login("kim", &typed).await, Accepted);
    });
}

#[test]
fn administrators_see_where_a_stranger_has_locked_a_user_out() {
    flow(async |at| {
        let (vpn, jo) = (at.client("vpn").await, add_user(&at, "jo").await);
        let from = |address: &str, typed: &str| {
            Question::login("jo", typed).with(AttributeType::CALLING_STATION_ID, address.as_bytes())
        };
        assert_eq!(vpn.ask(&from("192.0.2.7", &jo.both(step()))).await.code, Accepted);
        for number in 0..5 {
            vpn.ask(&from("203.0.113.9", &format!("guess {number}"))).await;
        }
        let shown = at.view("jo").await;
        assert_eq!((shown.state, shown.familiar_locations), (UserState::Enabled, 1));
        let away = access(&at, "jo", "198.51.100.1").await;
        assert_eq!(away.rule, AccessRule::UnfamiliarLocation);
        assert_eq!(away.until, shown.unfamiliar_denied_until);
        assert!(access(&at, "jo", "192.0.2.8").await.verdict.is_open());
        at.ldap_application("mail", "203.0.113.25", |_| {}).await;
        let query = UserAccessQuery { application: text("mail"), from: text("192.0.2.8") };
        let by_bind = at.perform(api::ShowUserAccess { user: "jo".to_owned(), query }).await.done();
        assert_eq!(by_bind[0].access.rule, AccessRule::UnfamiliarLocation);

        let mut tab = at.console("desk", "helpdesk", &[]).await;
        tab.open("/people/named/jo").await;
        assert_says(&tab, "Locked out at unfamiliar locations until");
        press(&mut tab, "Unlock", &[]).await;
        assert!(access(&at, "jo", "198.51.100.1").await.verdict.is_open());
    });
}

#[test]
fn a_user_who_does_not_sign_in_is_disabled_until_unlocked_but_no_owner_is() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let (jo, kim) = (add_user(&at, "jo").await, add_user(&at, "kim").await);
        at.console("ann", "owner", &[]).await;
        at.set("user.inactive_days", "2").await;
        at.pass(days(2)).await;
        assert_eq!(vpn.login("kim", &kim.both(step())).await, Accepted);
        at.pass(days(1) + minutes(1)).await;

        assert_eq!(vpn.login("jo", &jo.both(step())).await, Rejected);
        assert_eq!(last_code(&at).await, Some(ReasonCode::Inactive));
        assert!(at.view("jo").await.inactive_since.is_some());
        assert_eq!(access(&at, "jo", "").await.rule, AccessRule::UserInactive);
        assert_eq!(listed(&at, UserStatus::Dormant).await, ["jo"]);
        assert_eq!(listed(&at, UserStatus::Ready).await, ["ann", "kim"]);

        unlock(&at, "jo").await;
        assert_eq!(at.view("jo").await.inactive_since, None);
        assert_eq!(vpn.login("jo", &jo.both(step())).await, Accepted);
    });
}

#[test]
fn a_stranger_who_appends_digits_to_wrong_passwords_takes_no_passcode_away() {
    flow(async |at| {
        at.directory(|_, typed| [PASSWORD, "born 120384"].contains(&typed).then(Vec::new)).await;
        at.set("lockout.guess_budget", &BUDGET.to_string()).await;
        at.set("lockout.password_failures", "0").await;
        at.set("lockout.passcode_failures", "0").await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("corp")).await;
        let jo = add_user(&at, "jo").await;
        assert_eq!(vpn.login("jo", "born 120384").await, Asked);
        for number in 0..3 * BUDGET {
            assert_eq!(vpn.login("jo", &format!("junk{number:06}")).await, Rejected);
        }
        assert_eq!(at.count("wrong passcode").await, BUDGET / 2, "then nothing is compared");
        assert_eq!((budget(&at, "jo").await, alerts(&at).await), (None, Vec::new()));

        assert_eq!(vpn.login("jo", &format!("{PASSWORD}{}", jo.passcode(step()))).await, Accepted);
        assert_eq!(vpn.login("jo", &format!("{PASSWORD}000000")).await, Rejected);
        assert_eq!(budget(&at, "jo").await, Some((1, 9)));
        at.pass(minutes(2)).await;
        let with_comma = format!("born 120384,{}", jo.passcode(step()));
        assert_eq!(vpn.login("jo", &with_comma).await, Accepted);
    });
}

#[test]
fn five_corrected_passcodes_in_a_year_raise_no_alarm() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = add_user(&at, "jo").await;
        for _ in 0..5 {
            at.pass(days(70)).await;
            guess(&vpn, "jo", 1).await;
            assert_eq!(alerts(&at).await, []);
            assert_eq!(vpn.login("jo", &jo.both(step())).await, Accepted);
        }
        assert_eq!(budget(&at, "jo").await, Some((5, 95)));
    });
}

#[test]
fn current_passcode_works_after_late_ones() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = add_user(&at, "jo").await;
        for late in [1, 1, 2, 2, 0, 0] {
            at.pass(minutes(5)).await;
            assert_eq!(vpn.login("jo", &jo.both(step() - late)).await, Accepted, "{late} late");
        }
        assert_eq!(at.view("jo").await.devices[0].drift_steps, Some(0));
    });
}

#[test]
fn user_page_names_each_restriction_and_offers_its_remedy() {
    flow(async |at| {
        at.set("lockout.guess_budget", &BUDGET.to_string()).await;
        let vpn = at.client("vpn").await;
        add_user(&at, "jo").await;
        let codes = async || -> Vec<_> {
            at.view("jo").await.restrictions.into_iter().map(|it| it.code).collect()
        };
        assert_eq!(codes().await, []);
        guess(&vpn, "jo", BUDGET).await;
        let both = [RestrictionCode::PasscodeLockout, RestrictionCode::GuessBudgetSpent];
        assert_eq!(codes().await, both);

        let mut tab = at.console("desk", "helpdesk", &[]).await;
        tab.open("/people/named/jo").await;
        assert_says(&tab, "Locked out (failed MFA attempts) until");
        press(&mut tab, "Unlock", &[]).await;
        assert_eq!(codes().await, [RestrictionCode::GuessBudgetSpent]);
        assert_says(&tab, "Reset guess budget");
        at.perform(reset("jo", "password changed")).await.done();
        assert_eq!(codes().await, []);
    });
}
