//! A user misses the call, and gets a push notification instead.

use watchword_core::user::device::Contact;

use super::front::call;
use crate::harness::{Outcome as _, approval, flow, text};

#[test]
#[ignore = "slow"]
fn a_program_that_polls_gets_the_number_and_the_approval_after_a_missed_call() {
    flow(async |at| {
        let (carrier, key) = (at.carrier().await, at.shop_key(&["logins.decide"]).await);
        at.user("jo").await;
        let app = at.app("jo").await;
        at.add_phone("jo", "+491712345678", Contact::Call).await;
        at.edit_user("jo", |it| it.method = text("call")).await.done();
        let login = call(&at, &key, r#"POST /authentications {"username":"jo"}"#).await;
        let poll = format!("GET /authentications/{}?wait=15", login["id"].as_str().expect("an id"));

        let missed = at.end_call(carrier.call(0).await.1, "no-answer");
        let (turned, ()) = tokio::join!(call(&at, &key, &poll), missed);
        let number = serde_json::from_value(turned["number"].clone()).expect("a number");
        let (done, said) =
            tokio::join!(call(&at, &key, &poll), app.say(approval(Some(number), "")));
        said.done();
        assert_eq!(done["status"], "accepted", "{done}");
    });
}
