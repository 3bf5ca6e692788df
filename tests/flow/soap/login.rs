//! A script waits for its user, and hears `true` only of a login that the nodes have accepted.

use std::time::Duration;

use watchword_auth::AppAnswer;
use watchword_core::user::device::Contact;

use super::script::{Script, SoapReply};
use crate::harness::{Outcome as _, flow, text};

const PASSWORD: &str = "correct horse";
const NUMBER: &str = "+491712345678";

#[test]
fn a_script_waits_for_the_answer_in_the_app_longer_than_a_proxy_would() {
    flow(async |at| {
        at.user("jo").await;
        let (app, script) = (at.app("jo").await, Script::new(&at, &["logins.decide"]).await);
        let arguments = [
            ("initiatingAuthenticationType", "pfsdk"),
            ("initiatingIpAddress", "198.51.100.7"),
            ("applicationName", "Password reset"),
        ];
        let slowly = async {
            at.wait(Duration::from_secs(32)).await;
            app.say(AppAnswer::Approve).await.done();
        };
        let (reply, ()) = tokio::join!(script.about("jo", "PfAuthUser_4", &arguments), slowly);
        let (reply, attempt) = (reply.succeeded(), at.attempts().await.remove(0));
        assert!(reply.body.contains("?>\n  <soap:Envelope"), "a space each 15 s: {reply:?}");
        assert_eq!(reply.get("authenticationRequestId"), attempt.number.to_string());
        let recorded = [attempt.client, attempt.remote, attempt.text];
        assert_eq!(recorded, ["scripts", "198.51.100.7", "Password reset"]);

        let declined = app.say(AppAnswer::Decline);
        let (reply, _) = tokio::join!(script.about("jo", "PfAuthUser_4", &[]), declined);
        // The key may not see logins.
        reply.failed("12", "`watchword sign-ins` says why");
        at.set("app.seconds", "10").await;
        script.about("jo", "PfAuthUser_4", &[]).await.failed("12", "refused");
    });
}

#[test]
fn a_login_that_needs_a_screen_fails_and_says_what_to_do() {
    flow(async |at| {
        at.user("jo").with_hotp().await;
        let script = Script::new(&at, &["logins.decide"]).await;
        script.about("jo", "PfAuthUser_4", &[]).await.failed("409", "type a passcode");

        // With an app, too, she is asked there, although she prefers her token.
        let app = at.app("jo").await;
        at.edit_user("jo", |it| it.method = text("passcode")).await.done();
        let approved = app.say(AppAnswer::Approve);
        tokio::join!(script.about("jo", "PfAuthUser_4", &[]), approved).0.succeeded();
        script.about("jo", "PfAuthUser_5", &[("mode", "oathToken")]).await.failed("409", "token");

        at.edit_client("scripts", |it| it.number_matching = Some(true)).await.done();
        script.about("jo", "PfAuthUser_4", &[]).await.failed("409", "--number-matching no");
        assert!(app.logins().await.is_empty(), "nothing is left to approve");
        assert_eq!(at.attempts().await.iter().filter(|attempt| attempt.accepted).count(), 1);
    });
}

#[test]
fn a_password_that_nobody_has_checked_is_never_right() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let (app, script) = (at.app("jo").await, Script::new(&at, &["logins.decide"]).await);
        let log_in = async |password: &[(&str, &str)]| {
            script.about("jo", "CombinedAuthUser_4", password).await
        };
        let factors = |reply: &SoapReply| {
            format!("{} {}", reply.get("primaryAuthSucceeded"), reply.get("pfAuthSucceeded"))
        };
        let right = [("password", PASSWORD)];
        at.bypass("jo", None).await.done();
        // This client checks no passwords.
        for password in [&right[..], &[]] {
            let reply =
                log_in(password).await.failed("400", "primary authentication is set to none");
            assert_eq!(factors(&reply), "false false");
        }
        at.edit_client("scripts", |it| it.first_factor = text("local")).await.done();
        script
            .about("jo", "PfAuthUser_4", &[])
            .await
            .failed("400", "set its primary authentication to none");
        for wrong in [&[("password", "wrong horse")][..], &[]] {
            assert_eq!(factors(&log_in(wrong).await.failed("12", "")), "false false");
        }
        assert_eq!(factors(&log_in(&right).await.succeeded()), "true true");
        // The bypass is used up.
        let (reply, _) = tokio::join!(log_in(&right), app.say(AppAnswer::Decline));
        assert_eq!(factors(&reply.failed("12", "")), "true false");
    });
}

#[test]
fn a_script_may_demand_a_known_user_but_not_admit_an_unknown_one() {
    flow(async |at| {
        let script = Script::new(&at, &["logins.decide", "logins.see"]).await;
        let [strict, lax] = ["true", "false"].map(|value| [("requireUserMatch", value)]);
        script.about("nobody", "PfAuthUser_4", &lax).await.failed("12", "unknown user");
        at.edit_client("scripts", |it| it.require_user_match = Some(false)).await.done();
        script.about("nobody", "PfAuthUser_4", &lax).await.succeeded();
        script.about("nobody", "PfAuthUser_4", &strict).await.failed("12", "unknown user");
        assert_eq!(at.last_reason().await, "unknown user");
    });
}

#[test]
fn a_script_has_only_the_users_own_number_called() {
    flow(async |at| {
        let carrier = at.carrier().await;
        at.user("jo").await;
        let _app = at.app("jo").await;
        at.add_phone("jo", NUMBER, Contact::Call).await;
        let script = Script::new(&at, &["logins.decide", "users.see"]).await;
        let [other, own] = ["1712345679", "0171 2345678"]
            .map(|number| [("mode", "voiceCall"), ("countryCode", "49"), ("phoneNumber", number)]);
        script.about("jo", "PfAuthUser_5", &other).await.failed("409", "has no phone");
        assert!(carrier.requests().is_empty());

        let answer = async {
            let (number, call) = carrier.call(0).await;
            assert_eq!(format!("+{number}"), NUMBER);
            at.answer_call(call, &["#"]).await;
        };
        tokio::join!(script.about("jo", "PfAuthUser_5", &own), answer).0.succeeded();
    });
}
