//! A cluster that has more sign-ins than it can commit in time.

use std::time::Duration;

use watchword_api as api;
use watchword_auth::AppAnswer;

use crate::harness::{Accepted, Outcome as _, Question, flow, text};

#[test]
fn overloaded_node_rejects_new_sign_ins_unexamined_and_finishes_challenges() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let passcode_only = |policy: &mut api::PolicyChange| policy.first_factor = text("none");
        let gateways = [
            at.client_with("east", passcode_only).await,
            at.client_with("west", passcode_only).await,
        ];
        let ann = at.user("ann").with_password("correct horse").with_hotp().await;
        let jo = at.user("jo").with_password("correct horse").with_hotp().await;
        // This gateway gives up before its user approves, and retransmits later.
        at.set("app.seconds", "60").await;
        at.user("pat").with_password("correct horse").await;
        let app = at.app("pat").await;
        let pushed = vpn.send(&Question::login("pat", "correct horse"));
        app.wait_for(1).await;
        at.wait(Duration::from_secs(11)).await;
        app.say(AppAnswer::Approve).await.done();
        let asked = vpn.ask(&Question::login("ann", "correct horse")).await;
        let mut storm = Vec::new();
        for (number, gateway) in gateways.iter().cycle().take(300).enumerate() {
            let name = format!("user-{number}");
            let user = at.user(&name).with_hotp().await;
            storm.push((gateway, Question::login(&name, &user.passcode(0))));
        }

        // One late commit lowers the limit. Then the whole storm stays pending.
        at.set_entry_time(Duration::from_millis(300));
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
        at.set_entry_time(Duration::ZERO);
        at.hang_disk(true);
        for (gateway, question) in &storm {
            gateway.send(question);
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
        let of_storm = at.dropped("overload");
        for _ in 0..3 {
            tokio::time::sleep(Duration::from_secs(1)).await;
            vpn.send(&Question::login("jo", &jo.both(1)));
        }
        let answer = vpn.send(&Question::login("ann", &ann.passcode(0)).answering(&asked));
        vpn.send_bytes(&pushed.bytes);
        tokio::time::sleep(Duration::from_millis(100)).await;
        at.hang_disk(false);
        assert_eq!(vpn.receive(&answer).await.code, Accepted);
        assert_eq!(vpn.ask_again(&pushed).await.code, Accepted);
        assert_eq!(at.dropped("overload"), of_storm + 3);
        assert_eq!(at.counted("watchword_overload_rejections_total"), of_storm + 3);

        assert_eq!(vpn.login("jo", &jo.both(1)).await, Accepted, "its passcode was not used up");
        let alerts = at.perform(api::ListAlerts {}).await.done();
        assert!(
            alerts.iter().any(|it| it.code == Some(api::AlertCode::NodeOverloaded)),
            "{alerts:?}"
        );
    });
}
