//! Several RADIUS clients at one address.

use std::time::Duration;

use watchword_admin::AdminError;
use watchword_api::{
    self as api, ClientEdit, ClientProtocol, ClientSpec, ClientView, PolicyChange, RadiusChange,
};
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;
use watchword_radius::request::{MessageAuthenticatorRule, Request};

use crate::harness::{
    Accepted, Asked, Nas, Outcome as _, Question, Rejected, SECRET, Scene, flow,
    flow_at_both_levels, text, texts,
};

const PASSWORD: &str = "correct horse";
const WIFI_SECRET: &str = "the secret of the wifi";

/// A change by which the secret tells the client apart.
fn by_secret(secret: &str) -> RadiusChange {
    RadiusChange { secret: text(secret), shared_address: Some(true), ..RadiusChange::default() }
}

/// A change by which the NAS-Identifier does.
fn by_name(secret: &str, name: &str) -> RadiusChange {
    RadiusChange {
        secret: text(secret),
        nas_identifiers: texts(&[name]),
        ..RadiusChange::default()
    }
}

/// Adds a client at `address` that demands only the password.
async fn add(
    at: &Scene,
    name: &str,
    address: &str,
    change: RadiusChange,
) -> Result<ClientView, AdminError> {
    let protocol = ClientProtocol::Radius(RadiusChange { addresses: texts(&[address]), ..change });
    let policy = PolicyChange { second_factor: text("none"), ..PolicyChange::default() };
    let body = ClientSpec { name: name.to_owned(), protocol, policy };
    at.perform(api::AddApplication { body }).await
}

async fn edit(at: &Scene, name: &str, change: RadiusChange) -> Result<ClientView, AdminError> {
    let body =
        ClientEdit { protocol: Some(ClientProtocol::Radius(change)), ..ClientEdit::default() };
    at.perform(api::EditApplication { name: name.to_owned(), body }).await.map(|it| it.record)
}

/// The gateways `vpn`, which demands both factors, and `wifi`, with another secret.
async fn vpn_and_wifi(at: &Scene, change: RadiusChange) -> (Nas, Nas) {
    let vpn = at.client("vpn").await;
    add(at, "wifi", vpn.address(), change).await.done();
    let wifi = vpn.knowing(WIFI_SECRET);
    (vpn, wifi)
}

fn login_at(gateway: &str) -> Question {
    Question::login("jo", PASSWORD).with(AttributeType::NAS_IDENTIFIER, gateway.as_bytes())
}

async fn last_client(at: &Scene) -> String {
    at.attempts().await.pop().expect("an attempt").client
}

#[test]
fn state_tells_whose_empty_answer_it_is() {
    flow(async |at| {
        let (vpn, _) = vpn_and_wifi(&at, by_secret(WIFI_SECRET)).await;
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        let asked = vpn.ask(&Question::login("jo", PASSWORD).unsigned()).await;
        let enter = Question::named("jo").with(AttributeType::USER_PASSWORD, b"").unsigned();
        assert_ne!(vpn.ask(&enter.answering(&asked)).await.code, Accepted);
        assert_eq!(last_client(&at).await, "vpn");
    });
}

#[test]
fn the_secret_tells_gateways_at_one_address_apart() {
    flow(async |at| {
        let (vpn, wifi) = vpn_and_wifi(&at, by_secret(WIFI_SECRET)).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert_eq!(vpn.login("jo", PASSWORD).await, Asked);
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
        assert_eq!(last_client(&at).await, "vpn");
        // The node learns that vpn signs. It must not demand that of wifi.
        at.wait(Duration::from_secs(1)).await;
        let unsigned = Question::login("jo", PASSWORD).unsigned();
        assert_eq!(wifi.ask(&unsigned).await.code, Accepted);
        assert_eq!(last_client(&at).await, "wifi");
        vpn.assert_dropped(&vpn.sealed(&unsigned).bytes, "no_message_authenticator").await;
        let stranger = vpn.knowing("a third secret").sealed(&Question::login("jo", PASSWORD));
        vpn.assert_dropped(&stranger.bytes, "bad_message_authenticator").await;

        for gateway in [vpn, wifi] {
            assert_eq!(gateway.ask(&Question::status()).await.code, Accepted);
            let (gateway, mut bytes) = (gateway.accounting(), Vec::new());
            let request = Request::accounting(&mut bytes, gateway.next_identifier(), [0; 16]);
            let (_, sent) = request.sign(gateway.secret());
            gateway.send_bytes(&bytes);
            let reply = gateway.receive_bytes(Duration::from_secs(9), sent.identifier).await;
            let (reply, rule) = (reply.expect("an answer"), MessageAuthenticatorRule::Optional);
            let reply = sent.verify_reply(&reply, gateway.secret(), rule).expect("authentic");
            assert_eq!(reply.code, Code::AccountingResponse);
        }
    });
}

#[test]
fn a_gateway_cannot_get_anothers_policy_by_its_nas_identifier() {
    flow(async |at| {
        let (vpn, wifi) = vpn_and_wifi(&at, by_name(WIFI_SECRET, "wifi-1")).await;
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        for question in [login_at("wifi-1").unsigned(), login_at("wifi-1")] {
            assert_eq!(vpn.ask(&question).await.code, Asked);
            assert_eq!(wifi.ask(&question).await.code, Accepted);
        }
        let renamed = wifi.sealed(&login_at("wifi-2"));
        wifi.assert_dropped(&renamed.bytes, "unknown_nas_identifier").await;
        let alerts = at.perform(api::ListAlerts {}).await.done();
        assert!(alerts.iter().any(|alert| alert.text.contains("\"wifi-2\"")), "{alerts:?}");
        assert_eq!(wifi.ask(&Question::status()).await.code, Accepted, "it needs no name");
    });
}

#[test]
fn the_nas_identifier_tells_gateways_with_one_secret_apart() {
    flow(async |at| {
        let gateway = at.client("vpn").await;
        let wifi = add(&at, "wifi", gateway.address(), by_name(SECRET, "wifi-1")).await.done();
        assert!(wifi.advice.is_some_and(|advice| advice.contains("the same shared secret")));
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert_eq!(gateway.ask(&login_at("WIFI-1\0")).await.code, Accepted);
        assert_eq!(gateway.ask(&login_at("vpn-1")).await.code, Asked);
        assert_eq!(gateway.login("jo", PASSWORD).await, Asked);
        // Without its signature, it does not become a request of the client that needs none.
        at.wait(Duration::from_secs(1)).await;
        let stripped = gateway.sealed(&login_at("WIFI-1\0").unsigned());
        gateway.assert_dropped(&stripped.bytes, "no_message_authenticator").await;
    });
}

#[test]
fn a_request_that_fits_two_gateways_is_decided_for_neither() {
    flow(async |at| {
        let (_, wifi) = vpn_and_wifi(&at, by_secret(WIFI_SECRET)).await;
        // CHAP does not use the secret.
        let chap = Question::named("jo").unsigned().with(AttributeType::CHAP_PASSWORD, &[7; 17]);
        wifi.assert_dropped(&wifi.sealed(&chap).bytes, "ambiguous_client").await;
        assert!(at.attempts().await.is_empty());
        let named = RadiusChange { nas_identifiers: texts(&["wifi-1"]), ..RadiusChange::default() };
        edit(&at, "wifi", named).await.done();
        let chap = chap.with(AttributeType::NAS_IDENTIFIER, b"wifi-1");
        assert_eq!(wifi.ask(&chap).await.code, Rejected);
        assert_eq!(last_client(&at).await, "wifi");
    });
}

#[test]
fn gateways_at_one_address_may_use_the_same_identifier_at_the_same_time() {
    flow(async |at| {
        let (vpn, wifi) = vpn_and_wifi(&at, by_secret(WIFI_SECRET)).await;
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        let login = Question::login("jo", PASSWORD);
        let (first, second) = (login.sealed(7, vpn.secret()), login.sealed(7, wifi.secret()));
        let answer = vpn.ask_again(&first).await;
        assert_eq!(wifi.ask_again(&second).await.code, Accepted);
        assert_eq!(vpn.ask_again(&first).await, answer);
        assert_eq!(at.counted("watchword_radius_duplicates_total{handled=\"resent\"}"), 1);
    });
}

#[test]
fn a_shared_address_does_not_hide_the_range_around_it() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let everybody = RadiusChange { secret: text(WIFI_SECRET), ..RadiusChange::default() };
        add(&at, "wifi", "0.0.0.0/0", everybody).await.done();
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        let wifi = vpn.knowing(WIFI_SECRET);
        let hidden = wifi.sealed(&Question::login("jo", PASSWORD));
        wifi.assert_dropped(&hidden.bytes, "bad_message_authenticator").await;
        edit(&at, "vpn", by_secret(SECRET)).await.done();
        assert_eq!(wifi.login("jo", PASSWORD).await, Accepted);
        assert_eq!(vpn.login("jo", PASSWORD).await, Asked);
    });
}

#[test]
fn one_secret_is_warned_of_also_if_one_range_lies_in_the_other() {
    flow(async |at| {
        let alone = || RadiusChange { secret: text(SECRET), ..RadiusChange::default() };
        let is_warned = |client: ClientView| {
            client.advice.is_some_and(|advice| advice.contains("the same shared secret"))
        };
        add(&at, "office", "192.0.2.0/24", alone()).await.done();
        assert!(!is_warned(add(&at, "vpn", "192.0.2.5", alone()).await.done()));
        assert!(!is_warned(edit(&at, "vpn", by_secret(SECRET)).await.done()), "its range wins");
        // From now on, office gets the requests in which vpn gives another name.
        assert!(is_warned(edit(&at, "vpn", by_name(SECRET, "vpn-1")).await.done()));
        let office = at.perform(api::ShowApplication { name: "office".to_owned() }).await.done();
        assert!(is_warned(office.record));
        assert!(!is_warned(edit(&at, "vpn", by_name(WIFI_SECRET, "vpn-1")).await.done()));
    });
}

#[test]
fn clients_that_nothing_tells_apart_are_refused() {
    flow(async |at| {
        let address = "192.0.2.5";
        let alone = |secret| RadiusChange { secret: text(secret), ..RadiusChange::default() };
        add(&at, "vpn", address, alone(SECRET)).await.done();
        let refused = add(&at, "wifi", address, alone(WIFI_SECRET)).await.refused();
        assert!(refused.contains("mark it as a shared address"), "{refused}");
        let added = add(&at, "wifi", address, by_name(WIFI_SECRET, "wifi-1")).await;
        assert_eq!(added.done().nas_identifiers, ["wifi-1"]);
        let refused = add(&at, "mail", address, by_secret(SECRET)).await.refused();
        assert!(
            refused.contains("application vpn has the same IP address and shared"),
            "{refused}"
        );
        let refused = add(&at, "mail", address, by_name(WIFI_SECRET, "WIFI-1")).await.refused();
        assert!(refused.contains("application wifi has the same IP address, shared"), "{refused}");
        add(&at, "mail", address, by_secret("a third secret")).await.done();
        edit(&at, "mail", by_secret(SECRET)).await.refused();
    });
}

#[test]
fn no_name_in_a_request_lets_a_signing_address_go_unsigned() {
    flow_at_both_levels(async |at| {
        let vpn = at.client("vpn").await;
        edit(&at, "vpn", by_name(SECRET, "east")).await.done();
        add(&at, "west", vpn.address(), by_name(SECRET, "west")).await.done();
        add(&at, "others", vpn.address(), by_secret(SECRET)).await.done();
        add(&at, "wifi", vpn.address(), by_secret(WIFI_SECRET)).await.done();
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let login = |counter| Question::login("jo", &jo.both(counter));
        let named = |counter, name: &[u8]| login(counter).with(AttributeType::NAS_IDENTIFIER, name);
        assert_eq!(vpn.ask(&named(0, b"east")).await.code, Accepted);
        at.wait(Duration::from_secs(1)).await;
        for question in [
            named(1, b"east").with(AttributeType::NAS_IP_ADDRESS, &[10, 9, 9, 9]),
            named(1, b"EAST"),
            named(1, b"west"),
            named(1, b"new"),
            login(1),
        ] {
            let sent = vpn.sealed(&question.unsigned());
            vpn.assert_dropped(&sent.bytes, "no_message_authenticator").await;
        }
        let with_own_secret = Question::login("jo", PASSWORD).unsigned();
        assert_eq!(vpn.knowing(WIFI_SECRET).ask(&with_own_secret).await.code, Accepted);
    });
}
