//! The form that blocks a user.

use super::{assert_says, owner, send};
use crate::harness::{Outcome as _, flow, press};

#[test]
fn a_block_lasts_until_unblocked_unless_a_duration_is_selected() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("jo").with_hotp().await;
        at.user("bo").with_hotp().await;
        tab.open("/people/named/jo/block").await;
        send(&mut tab, &[("reason", "dismissed")]).await;
        assert_says(&tab, "Blocked until unblocked");
        tab.open("/people/named/bo/block").await;
        send(&mut tab, &[("reason", "phone lost"), ("days", "7")]).await;
        // The simulation begins on 15 January 2027.
        let detail = at.view("bo").await.state_detail.expect("until when");
        assert!(detail.starts_with("until 2027-01-22"), "{detail}");
    });
}

#[test]
fn unblocking_an_expired_account_does_not_promise_a_sign_in() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("jo").with_hotp().await;
        tab.open("/people/named/jo/block").await;
        send(&mut tab, &[("reason", "dismissed")]).await;
        at.edit_user("jo", |jo| jo.valid_until = Some("2027-01-01".to_owned())).await.done();
        tab.open("/people/named/jo").await;
        press(&mut tab, "Unblock", &[]).await;
        assert_says(&tab, "other restrictions still apply");
    });
}
