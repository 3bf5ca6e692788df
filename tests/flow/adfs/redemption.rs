//! An accepted login lets its own user in, once.

use serde_json::json;
use watchword_api::{self as api, BlockSpec};

use super::Farm;
use crate::harness::{Call, Outcome as _, flow, flow_of_three, minutes};

#[test]
#[ignore = "slow"]
fn a_login_and_its_sign_in_are_redeemed_once_at_any_node() {
    flow_of_three(async |at| {
        let farm = Farm::add(&at, "farm", false).await;
        let jo = at.user("jo").with_hotp().await;
        let login = farm.login(&at, "jo@example.org", Some(jo.passcode(0))).await;
        assert_eq!(farm.choices(&at, "jo", "one").await["redeemed"], false);
        assert_eq!(farm.redeem(&at, &login, "jo@example.org", "one").await, 204);
        at.node(1).restart().await;
        assert_eq!(farm.redeem(&at.node(1), &login, "jo", "one").await, 409);
        assert_eq!(farm.redeem(&at.node(2), &login, "jo", "two").await, 409);

        at.pass(minutes(20)).await;
        let later = farm.login(&at, "jo", Some(jo.passcode(1))).await;
        assert_eq!(farm.redeem(&at, &later, "jo", "one").await, 409);
        assert_eq!(farm.redeem(&at, &later, "jo", "two").await, 204);
        assert_eq!(farm.choices(&at, "jo", "one").await["redeemed"], true);

        at.pass(minutes(11)).await;
        let last = farm.login(&at, "jo", Some(jo.passcode(2))).await;
        assert_eq!(farm.redeem(&at, &last, "jo", "three").await, 204);
        assert_eq!(farm.choices(&at, "jo", "one").await["redeemed"], false, "it is forgotten");
        assert_eq!(farm.redeem(&at, &login, "jo", "four").await, 409);
    });
}

#[test]
fn a_redemption_that_is_sent_to_two_nodes_succeeds_at_both() {
    flow_of_three(async |at| {
        let farm = Farm::add(&at, "farm", false).await;
        let jo = at.user("jo").with_hotp().await;
        let login = farm.login(&at, "jo", Some(jo.passcode(0))).await;
        let body = json!({ "attempt": login["attempt"], "username": "jo", "sign_in": "one" });
        let [key, route] = ["the same", "POST /redemptions"].map(str::to_owned);
        let call = Call { secret: farm.secret, key, route, body: body.to_string() };
        let other = at.node(1);
        let (one, two) = tokio::join!(at.send(&call), other.send(&call));
        assert_eq!((one.status, two.status), (204, 204), "{one:?} {two:?}");
    });
}

#[test]
fn only_a_recent_accept_of_the_same_user_at_the_same_client_is_redeemed() {
    flow(async |at| {
        let (farm, other) = (Farm::add(&at, "a", false).await, Farm::add(&at, "b", false).await);
        let jo = at.user("jo@example.org").with_hotp().await;
        at.user("mo").await;
        let wrong = farm.login(&at, "jo", Some(jo.wrong_passcode(0))).await;
        assert_eq!(farm.redeem(&at, &wrong, "jo", "a").await, 409);
        let login = farm.login(&at, "jo", Some(jo.passcode(0))).await;
        assert_eq!(login["status"], "accepted", "{login}");
        for somebody in ["mo", "nobody", "jo@partner.example"] {
            assert_eq!(farm.redeem(&at, &login, somebody, "a").await, 409, "{somebody}");
        }
        assert_eq!(other.redeem(&at, &login, "jo", "a").await, 409);
        assert_eq!(farm.redeem(&at, &json!({ "attempt": 999 }), "jo", "a").await, 409);
        at.pass(minutes(6)).await;
        assert_eq!(farm.redeem(&at, &login, "jo", "a").await, 409);

        let login = farm.login(&at, "jo", Some(jo.passcode(1))).await;
        let body = BlockSpec { reason: "lost".to_owned(), ..BlockSpec::default() };
        at.perform(api::BlockUser { user: "jo".to_owned(), body }).await.done();
        assert_eq!(farm.redeem(&at, &login, "jo", "a").await, 409);
    });
}

#[test]
fn a_login_is_not_redeemed_after_its_device_was_revoked() {
    flow(async |at| {
        let farm = Farm::add(&at, "farm", false).await;
        let jo = at.user("jo").with_hotp().await;
        let login = farm.login(&at, "jo", Some(jo.passcode(0))).await;
        assert_eq!(login["status"], "accepted", "{login}");
        at.revoke_first_device("jo").await;
        assert_eq!(farm.redeem(&at, &login, "jo", "one").await, 409);
    });
}

#[test]
fn a_login_from_before_a_restore_is_not_redeemed_again() {
    flow(async |at| {
        let farm = Farm::add(&at, "farm", false).await;
        let jo = at.user("jo").with_hotp().await;
        let login = farm.login(&at, "jo", Some(jo.passcode(0))).await;
        let backup = at.backup().await;
        assert_eq!(farm.redeem(&at, &login, "jo", "one").await, 204);
        at.restore(backup).await;
        assert_eq!(farm.redeem(&at, &login, "jo", "one").await, 409);
    });
}

#[test]
fn users_who_share_a_name_each_answer_their_own_question() {
    flow(async |at| {
        let farm = Farm::add(&at, "farm", false).await;
        // The first one keeps the bare name, which then means nobody.
        let first = at.user("jo@a.example").with_hotp().await;
        let second = at.user("jo@b.example").with_hotp().await;
        for (name, user) in [("jo@a.example", first), ("jo@b.example", second)] {
            let asked = farm.login(&at, name, None).await;
            let id = asked["id"].as_str().unwrap_or_else(|| panic!("{name}: {asked}"));
            let body = json!({ "answer": user.passcode(0) }).to_string();
            let route = format!("POST /authentications/{id}/answers");
            let call =
                Call { secret: farm.secret.clone(), key: format!("answer of {name}"), route, body };
            let login = at.send(&call).await.body;
            assert_eq!(login["status"], "accepted", "{name}: {login}");
        }
    });
}
