//! A user's record and the status filters hide no fact behind another.

use watchword_api::{self as api, UserFilter, UserStatus};
use watchword_radius::attribute::AttributeType;

use crate::admin::owner::appoint;
use crate::harness::{Accepted, Outcome as _, Question, Scene, days, flow, text};

async fn with_status(at: &Scene, status: UserStatus) -> Vec<String> {
    let query = UserFilter { status: Some(status), ..UserFilter::default() };
    let users = at.perform(api::ListUsers { query }).await.done().items;
    users.into_iter().map(|user| user.username).collect()
}

#[test]
fn record_has_the_pass_the_exemptions_and_the_roles() {
    flow(async |at| {
        at.client("vpn").await;
        at.user("jo").with_password("correct horse").with_hotp().await;
        appoint(&at, "jo", "auditor").await;
        let (user, reason) = ("jo".to_owned(), "travel".to_owned());
        let body = api::AccessPassSpec { reason: reason.clone(), seconds: None, uses: None };
        at.perform(api::IssueAccessPass { user: user.clone(), body }).await.done();
        let until = "never".to_owned();
        let body = api::UserExemptionSpec { application: text("vpn"), policy: None, until, reason };
        at.perform(api::ExemptUser { user, body }).await.done();

        let jo = at.view("jo").await;
        assert!(jo.access_pass.is_some());
        assert_eq!((jo.exemptions.len(), jo.roles), (1, vec!["auditor".to_owned()]));
        let key = at.shop_key(&["users.see"]).await;
        let jo = at.perform_as(&key, api::ShowUser { user: "jo".to_owned() }).await.done().record;
        assert!(jo.exemptions.is_empty() && jo.roles.is_empty(), "they need other permissions");
    });
}

#[test]
fn lockout_at_unfamiliar_locations_counts_as_locked() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.second_factor = text("none")).await;
        at.user("jo").with_password("correct horse").await;
        let sign_in = async |password: &str, from: &str| {
            let question = Question::login("jo", password);
            vpn.ask(&question.with(AttributeType::CALLING_STATION_ID, from.as_bytes())).await.code
        };
        assert_eq!(sign_in("correct horse", "192.0.2.7").await, Accepted);
        assert_eq!(with_status(&at, UserStatus::Locked).await, [""; 0]);
        for number in 0..6 {
            sign_in(&format!("guess {number}"), "203.0.113.9").await;
        }
        assert!(at.view("jo").await.unfamiliar_denied_until.is_some());
        assert_eq!(with_status(&at, UserStatus::Locked).await, ["jo"]);
        at.pass(days(1)).await;
        assert_eq!(with_status(&at, UserStatus::Locked).await, [""; 0]);
    });
}

#[test]
fn disabled_user_can_be_blocked_too_and_an_expired_one_is_not_ready() {
    flow(async |at| {
        at.user("guest").with_hotp().await;
        at.edit_user("guest", |it| it.valid_until = text("2027-01-16")).await.done();
        at.user("jo").await;
        at.edit_user("jo", |it| it.enabled = Some(false)).await.done();
        let body = api::BlockSpec { reason: "left".to_owned(), ..Default::default() };
        let jo = at.perform(api::BlockUser { user: "jo".to_owned(), body }).await.done();
        assert!(jo.block_detail.is_some_and(|detail| detail.ends_with("left")));
        assert_eq!(with_status(&at, UserStatus::Blocked).await, ["jo"]);
        assert_eq!(with_status(&at, UserStatus::Ready).await, ["guest"]);
        at.pass(days(3)).await;
        assert_eq!(with_status(&at, UserStatus::Ready).await, [""; 0]);
    });
}
