//! A shared secret is replaced again before the gateways have the new one.

use serde_json::json;
use watchword_api as api;

use crate::harness::{
    Accepted, Nas, Outcome as _, Scene, flow, flow_of_three, minutes, text, texts,
};

const PASSWORD: &str = "correct horse";

async fn rotate(at: &Scene) -> Result<String, String> {
    let made = at.perform(api::RenewSecret { name: "vpn".to_owned() }).await;
    made.map(|made| made.secret.expect("a secret")).map_err(|error| error.to_string())
}

async fn behind(at: &Scene) -> Vec<String> {
    // The nodes report gateways in batches.
    at.wait(std::time::Duration::from_secs(3)).await;
    let latest = json!(at.perform(api::ShowLatestRequests { name: "vpn".to_owned() }).await.done());
    let senders = latest["previous_secret_senders"].as_array().into_iter().flatten();
    senders.map(|one| one["from"].as_str().expect("an address").to_owned()).collect()
}

#[test]
#[ignore = "slow"]
fn the_secret_that_the_gateways_use_stays_valid() {
    flow_of_three(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let (east, west) = (at.client("vpn").await.at(1), Nas::start(&at, "west").await.at(2));
        let addresses = texts(&[east.address(), west.address()]);
        let change = api::RadiusChange { addresses, ..Default::default() };
        let protocol = Some(api::ClientProtocol::Radius(change));
        let body = api::ClientEdit { protocol, ..Default::default() };
        at.perform(api::EditApplication { name: "vpn".to_owned(), body }).await.done();

        let (unused, second) = (rotate(&at).await.done(), rotate(&at).await.done());
        at.settle().await;
        assert_eq!(east.try_login("jo", &jo.both(0)).await, Some(Accepted));
        assert_eq!(east.knowing(&unused).try_login("jo", &jo.both(1)).await, None);
        assert_eq!(west.knowing(&second).login("jo", &jo.both(1)).await, Accepted);
        assert_eq!(behind(&at).await, [east.address()]);
        assert!(rotate(&at).await.refused().contains(east.address()));

        assert_eq!(east.knowing(&second).at(0).login("jo", &jo.both(2)).await, Accepted);
        assert_eq!(behind(&at).await, [""; 0]);
        rotate(&at).await.done();
        at.settle().await;
        assert_eq!(east.knowing(&second).login("jo", &jo.both(3)).await, Accepted);
        assert_eq!(east.try_login("jo", &jo.both(4)).await, None);
    });
}

#[test]
fn a_restart_does_not_make_the_secret_in_use_look_unused() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let vpn = at.client("vpn").await;
        let second = rotate(&at).await.done();
        assert_eq!(vpn.knowing(&second).login("jo", &jo.both(0)).await, Accepted);
        at.restart().await;
        rotate(&at).await.done();
        assert_eq!(vpn.knowing(&second).login("jo", &jo.both(1)).await, Accepted);
        assert_eq!(vpn.try_login("jo", &jo.both(2)).await, None);
    });
}

#[test]
fn a_gateway_that_lags_can_get_more_time() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let vpn = at.client("vpn").await;
        let keep = async |secret, keep_old_secret_seconds| {
            let change =
                api::RadiusChange { secret, keep_old_secret_seconds, ..Default::default() };
            let protocol = Some(api::ClientProtocol::Radius(change));
            let body = api::ClientEdit { protocol, ..Default::default() };
            at.perform(api::EditApplication { name: "vpn".to_owned(), body }).await
        };
        assert!(keep(None, 600).await.refused().contains("no previous secret"));
        keep(text("a-new-secret-that-is-long-enough"), 30).await.done();
        keep(None, 600).await.done();
        at.wait(minutes(1)).await;
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
    });
}

#[test]
fn a_leaked_previous_secret_is_revoked_at_once() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let vpn = at.client("vpn").await;
        let edit = async |change| {
            let protocol = Some(api::ClientProtocol::Radius(change));
            let body = api::ClientEdit { protocol, ..Default::default() };
            at.perform(api::EditApplication { name: "vpn".to_owned(), body }).await.done()
        };
        let secret = text("a-new-secret-that-is-long-enough");
        edit(api::RadiusChange { secret, keep_old_secret_seconds: 600, ..Default::default() })
            .await;
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
        edit(api::RadiusChange { revoke_old_secret: true, ..Default::default() }).await;
        assert_eq!(vpn.try_login("jo", &jo.both(1)).await, None);
    });
}
