//! Sign-ins that end without a decision are in the sign-in log, once, and decide nothing.

use watchword_api::ReasonCode::{
    self, ClusterUnavailable, DirectoryUnavailable, Passcode, PasswordLockout, PromptUnanswered,
    WrongPassword,
};
use watchword_api::{self as api, AlertCode};
use watchword_base::clock::{self, rfc3339};

use crate::harness::{
    Accepted, Outcome as _, Question, Rejected, Scene, flow, flow_of_three, minutes, text,
};

const PASSWORD: &str = "correct horse";

async fn codes(at: &Scene) -> Vec<ReasonCode> {
    at.attempts().await.into_iter().filter_map(|one| one.reason_code).collect()
}

#[test]
#[ignore = "slow"]
fn an_unanswered_prompt_is_recorded_with_its_own_time_and_counts_no_failure() {
    flow(async |at| {
        at.set("challenge.seconds", "30").await;
        let vpn = at.client("vpn").await;
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        let before = rfc3339(at.run(async |_| clock::now()).await);
        for _ in 0..3 {
            assert!(!vpn.ask(&Question::login("jo", PASSWORD)).await.prompt().is_empty());
        }
        let after = rfc3339(at.run(async |_| clock::now()).await);
        at.wait(minutes(1)).await;
        let attempts = at.attempts().await;
        assert_eq!(codes(&at).await, [PromptUnanswered]);
        assert!((&before..=&after).contains(&&attempts[0].time), "{attempts:?}, {before}");
        assert_eq!(at.view("jo").await.passcode_failures, 0);
    });
}

#[test]
#[ignore = "slow"]
fn a_slow_answer_at_another_node_leaves_no_incomplete_sign_in() {
    flow_of_three(async |at| {
        at.set("challenge.seconds", "40").await;
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        at.wait(minutes(1) / 2).await;
        let answer = Question::login("jo", &jo.passcode(0)).answering(&asked);
        assert_eq!(vpn.at(2).ask(&answer).await.code, Accepted);
        at.wait(minutes(1)).await;
        assert_eq!(codes(&at).await, [Passcode]);
    });
}

#[test]
#[ignore = "slow"]
fn a_result_that_anyone_can_cause_does_not_hide_an_unanswered_prompt() {
    flow(async |at| {
        at.set("challenge.seconds", "30").await;
        let vpn = at.client("vpn").await;
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        vpn.ask(&Question::login("jo", PASSWORD)).await;
        for guess in 0..20 {
            assert_eq!(vpn.login("jo", &format!("wrong {guess}")).await, Rejected);
        }
        at.wait(minutes(1)).await;
        let mut codes = codes(&at).await;
        codes.dedup();
        assert_eq!(codes, [WrongPassword, PasswordLockout, PromptUnanswered]);
    });
}

#[test]
#[ignore = "slow"]
fn a_directory_outage_is_recorded_and_its_alert_clears_with_the_next_answer() {
    flow(async |at| {
        at.directory(|_, typed| (typed == PASSWORD).then(Vec::new)).await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("corp")).await;
        let jo = at.user("jo").with_hotp().await;
        let alerts = async || {
            let alerts = at.perform(api::ListAlerts {}).await.done();
            Vec::from_iter(alerts.into_iter().filter_map(|alert| alert.code))
        };
        at.cut("corp");
        let login = Question::login("jo", &format!("{PASSWORD},{}", jo.passcode(0)));
        let sent = vpn.send(&login);
        at.wait(minutes(1)).await;
        assert_eq!(codes(&at).await, [DirectoryUnavailable]);
        assert_eq!(alerts().await, [AlertCode::DirectoryUnavailable]);

        // The record is no decision: a late copy of the request is still examined.
        at.repair("corp");
        assert_eq!(vpn.ask_again(&sent).await.code, Accepted);
        assert_eq!(alerts().await, []);
    });
}

#[test]
#[ignore = "slow"]
fn a_node_without_quorum_records_only_the_sign_ins_that_no_other_node_has_decided() {
    flow_of_three(async |at| {
        at.lead().await;
        at.set("challenge.seconds", "30").await;
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let bo = at.user("bo").with_password(PASSWORD).with_hotp().await;
        at.node(2).cut_off();
        assert_eq!(vpn.at(2).try_login("bo", &bo.both(0)).await, None);
        vpn.at(2).send(&Question::login("jo", &jo.both(0)));
        at.wait(minutes(1) / 6).await;
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
        at.wait(minutes(1)).await;
        at.node(2).reconnect();
        at.wait(minutes(1)).await;
        let attempts = at.attempts().await;
        let rows = attempts.iter().map(|one| (one.username.as_str(), one.reason_code));
        assert_eq!(
            Vec::from_iter(rows),
            [("jo", Some(Passcode)), ("bo", Some(ClusterUnavailable))]
        );
        assert!(attempts[1].time <= attempts[0].time, "{attempts:?}");
    });
}
