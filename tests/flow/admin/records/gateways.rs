//! Each sign-in names its gateway, and is found by it. What a gateway says about itself stays text.

use std::time::Duration;

use serde_json::json;
use watchword_admin::BackgroundTask;
use watchword_api::{self as api, AttemptQuery, AttemptView, Deletion, ReasonCode};
use watchword_auth::AppAnswer;
use watchword_core::client::EapMethod;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::gateway::GatewayIdentity;
use watchword_radius::attribute::AttributeType;

use super::{ann_as, listed};
use crate::admin::history::verified;
use crate::harness::{
    Accepted, Call, Outcome as _, Pages, Question, Rejected, Scene, flow, flow_at_level,
    flow_of_three, minutes, text,
};
use crate::radius::eap::Wifi;

const PASSWORD: &str = "correct horse";
const WRONG: &str = "wrong,000000";

/// A request of the switch `core-sw-NUMBER` at `10.0.0.NUMBER`, which names the user's device.
fn at_switch(number: u8, user: &str, typed: &str) -> Question {
    Question::login(user, typed)
        .with(AttributeType::CALLING_STATION_ID, b"AA-BB-CC-00-11-22")
        .with(AttributeType::NAS_IDENTIFIER, format!("core-sw-{number}").as_bytes())
        .with(AttributeType::NAS_IP_ADDRESS, &[10, 0, 0, number])
}

fn label(attempt: &AttemptView) -> &str {
    attempt.gateway.as_ref().map_or("", |gateway| &gateway.label)
}

async fn labels(at: &Scene) -> Vec<String> {
    at.attempts().await.iter().map(|attempt| label(attempt).to_owned()).collect()
}

async fn users_at(at: &Scene, gateway: &str) -> Vec<String> {
    let query = AttemptQuery { gateway: text(gateway), ..AttemptQuery::default() };
    let found = at.perform(api::ListAttempts { query }).await.done().items;
    found.into_iter().map(|attempt| attempt.username).collect()
}

#[test]
fn switches_behind_one_address_are_found_by_name_address_and_network() {
    flow(async |at| {
        let balancer = at.client("switches").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert_eq!(balancer.ask(&at_switch(17, "jo", &jo.both(0))).await.code, Accepted);
        let entries = at.entries();
        assert_eq!(balancer.ask(&at_switch(17, "jo", &jo.both(1))).await.code, Accepted);
        assert_eq!(at.entries(), entries + 1, "the gateway needs no entry of its own");
        balancer.ask(&at_switch(1, "kim", WRONG)).await;
        let v6: std::net::Ipv6Addr = "2001:db8::5".parse().expect("an address");
        let of_v6 = Question::login("lou", WRONG)
            .with(AttributeType::NAS_IP_ADDRESS, &[0; 4])
            .with(AttributeType::NAS_IPV6_ADDRESS, &v6.octets());
        balancer.ask(&of_v6).await;

        let source = balancer.address();
        let expected = json!({
            "address": source,
            "name": "core-sw-17",
            "nas_address": "10.0.0.17",
            "label": format!("core-sw-17 (10.0.0.17 via {source})"),
        });
        assert_eq!(json!(at.attempts().await[0].gateway), expected);
        for (typed, users) in [
            ("core-sw-17", &["jo", "jo"][..]),
            (" CORE-SW-1 ", &["kim"]),
            ("core-sw", &[]),
            ("10.0.0.1", &["kim"]),
            ("::ffff:10.0.0.1", &["kim"]),
            ("10.0.0.16/28", &["jo", "jo"]),
            ("2001:DB8:0::5", &["lou"]),
            (source, &["jo", "jo", "kim", "lou"]),
        ] {
            assert_eq!(users_at(&at, typed).await, users, "{typed}");
        }

        let mut tab = ann_as(&at, "helpdesk").await;
        assert_eq!(listed(&mut tab, "/sign-ins?gateway=core-sw-1").await, ["kim"]);
        assert!(tab.page.text().contains("Gateway: core-sw-1 (10.0.0.1 via"));
        let export = tab.to("/sign-ins/export?gateway=core-sw-1", None);
        let file = tab.ask(&export).await.text.replace('\0', "");
        let [headings, row] = file.lines().collect::<Vec<_>>()[..] else { panic!("{file}") };
        assert!(headings.ends_with("gateway_name\tgateway_address\tgateway_nas_address"));
        assert!(["core-sw-1", source, "10.0.0.1"].iter().all(|it| row.contains(it)), "{row}");
        tab.open("/sign-ins/number/0").await;
        let links: Vec<_> = tab.page.all("a").iter().map(|link| link.get("href")).collect();
        for gateway in ["core-sw-17", source, "10.0.0.17"] {
            let filter = format!("sign-ins?gateway={gateway}&");
            assert!(links.iter().any(|link| link.contains(&filter)), "{gateway}: {links:?}");
        }
    });
}

#[test]
fn an_unsigned_request_names_only_its_source_address() {
    flow(async |at| {
        let old = at.client("old").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert_eq!(old.ask(&at_switch(17, "jo", &jo.both(0)).unsigned()).await.code, Accepted);
        assert_eq!(labels(&at).await, [old.address()]);
        assert_eq!(users_at(&at, old.address()).await, ["jo"]);
        for claimed in ["core-sw-17", "10.0.0.17"] {
            assert_eq!(users_at(&at, claimed).await, [""; 0]);
        }
    });
}

#[test]
fn a_challenge_a_push_and_an_unanswered_prompt_name_their_gateway() {
    flow(async |at| {
        at.set("challenge.seconds", "30").await;
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let asked = vpn.ask(&at_switch(1, "jo", PASSWORD)).await;
        let answer = at_switch(1, "jo", &jo.passcode(0)).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);

        at.user("kim").with_password(PASSWORD).await;
        let app = at.app("kim").await;
        let sent = vpn.send(&at_switch(2, "kim", PASSWORD));
        at.wait(Duration::from_secs(1)).await;
        app.say(AppAnswer::Decline).await.done();
        assert_eq!(vpn.receive(&sent).await.code, Rejected);

        at.user("lou").with_password(PASSWORD).with_hotp().await;
        assert!(!vpn.ask(&at_switch(3, "lou", PASSWORD)).await.prompt().is_empty());
        at.wait(minutes(1)).await;
        let last = at.attempts().await.pop().expect("a sign-in");
        assert_eq!(last.reason_code, Some(ReasonCode::PromptUnanswered));
        for (gateway, user) in [("core-sw-1", "jo"), ("core-sw-2", "kim"), ("core-sw-3", "lou")] {
            assert_eq!(users_at(&at, gateway).await, [user]);
        }
    });
}

#[test]
fn eap_names_its_access_point_when_another_node_has_forwarded_the_round() {
    flow_of_three(async |at| {
        let wifi = Wifi::add(&at, |it| it.second_factor = text("none")).await;
        at.user("jo").with_password(PASSWORD).await;
        let mut device = wifi.device(EapMethod::TtlsPap, "jo", PASSWORD);
        device.access_point = "ap-ward-3";
        device.round(&wifi.nas).await;
        assert_eq!(device.finish_at(&wifi.nas, &[1]).await.code, Accepted);
        assert_eq!(labels(&at).await, [format!("ap-ward-3 ({})", wifi.nas.address())]);
    });
}

#[test]
fn other_fronts_name_the_calling_server_and_a_page_names_none() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let wiki = at.ldap_application("wiki", "10.0.0.0/24", |_| {}).await;
        assert!(wiki.from("10.0.0.8").binds("jo", &jo.both(0)).await);
        at.plug_in("logon", |_| {}).await.check("jo", &jo.both(1), "").await;
        let body = json!({ "username": "jo", "passcode": jo.passcode(2), "remote": "203.0.113.9" });
        let call = Call {
            secret: at.shop_key(&["logins.decide"]).await,
            key: "first".to_owned(),
            route: "POST /authentications".to_owned(),
            body: body.to_string(),
        };
        let reply = at.send(&call).await;
        assert_eq!(reply.body["status"], "accepted", "{reply:?}");
        at.browser(Pages::Portal).sign_in("jo", PASSWORD, &jo.passcode(3)).await;
        assert_eq!(labels(&at).await, ["10.0.0.8", "192.0.2.7", "192.0.2.80", ""]);
    });
}

/// Names that a page, a terminal, a spreadsheet or a syslog server could take for something else.
fn unusual_names() -> Vec<Vec<u8>> {
    let parts: [&[u8]; 12] = [
        b"<script>alert(1)</script>",
        b"\"><img src=x>",
        b"=1+1",
        b"@SUM(A1)",
        b"\x1b[2J",
        b"\r\n<85>1 - node-1 watchword - login - {}",
        b"\"] [x@1 a=\"\\",
        b"\t\0",
        b"\xff\xfc",
        "\u{202e}\u{85}\u{2028}".as_bytes(),
        "üüüüüüüüüüüüüüüüüüüüüüüüüüüüüüü".as_bytes(),
        b"core-sw-17 (10.0.0.17)",
    ];
    let mut random = fastrand::Rng::with_seed(17);
    let mixed = (0..24).map(|_| [(); 3].map(|()| parts[random.usize(..parts.len())]).concat());
    parts.map(<[u8]>::to_vec).into_iter().chain(mixed).chain([vec![b'x'; 253]]).collect()
}

#[test]
fn any_name_stays_one_bounded_text_beside_the_source_address() {
    flow(async |at| {
        let syslog = at.syslog_server().await;
        at.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Syslog)))).await;
        let vpn = at.client("vpn").await;
        let names = unusual_names();
        for name in &names {
            let question = Question::login("stranger", WRONG)
                .with(AttributeType::NAS_IDENTIFIER, name)
                .with(AttributeType::NAS_IP_ADDRESS, b"odd");
            assert_eq!(vpn.ask(&question).await.code, Rejected);
        }
        at.wait(Duration::from_secs(10)).await;
        let attempts = at.attempts().await;
        let forwarded = syslog.logins();
        assert_eq!([attempts.len(), forwarded.len()], [names.len(); 2]);
        for (attempt, (_, message)) in attempts.iter().zip(&forwarded) {
            assert_eq!(message["gateway"], json!(attempt.gateway));
            let gateway = attempt.gateway.as_ref().expect("a gateway");
            let name = gateway.name.as_deref().expect("a name");
            assert!(name.len() <= GatewayIdentity::NAME_MAX, "{name:?}");
            assert!(!name.contains(|it: char| it.is_control() || it == '\u{202e}'), "{name:?}");
            assert_eq!(gateway.label, format!("{name} ({})", vpn.address()));
            assert!(!users_at(&at, name).await.is_empty(), "{name:?} is found as it is shown");
        }
        assert_eq!(users_at(&at, &"x".repeat(253)).await.len(), 1, "and as it was sent");

        let mut tab = ann_as(&at, "auditor").await;
        for page in ["/sign-ins", "/sign-ins/number/0", "/sign-ins/number/1"] {
            let html = tab.ask(&tab.to(page, None)).await.text;
            assert!(!html.contains("<script>alert") && !html.contains("<img src=x"), "{page}");
        }
        tab.open("/sign-ins/number/0").await;
        assert!(tab.page.text().contains("alert(1)"), "{}", tab.page.text());
        let export = tab.to("/sign-ins/export?client=vpn", None);
        let file = tab.ask(&export).await.text.replace('\0', "");
        assert_eq!(file.lines().count(), 1 + names.len());
        assert!(file.contains("\t'=1+1\t") && !file.contains("\t=1+1"), "{file}");
        assert!(file.contains("\t'@SUM(A1)\t") && !file.contains("\t@SUM"), "{file}");
    });
}

#[test]
fn a_gateway_is_recorded_once_the_upgrade_is_finished() {
    flow_at_level(FEATURE_LEVEL - 1, async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert_eq!(vpn.ask(&at_switch(17, "jo", &jo.both(0))).await.code, Accepted);
        at.perform(api::FinishUpgrade { body: api::UpgradeEnd::default() }).await.done();
        assert_eq!(vpn.ask(&at_switch(17, "jo", &jo.both(1))).await.code, Accepted);
        at.restart().await;
        let named = format!("core-sw-17 (10.0.0.17 via {})", vpn.address());
        assert_eq!(labels(&at).await, ["", named.as_str()]);
        assert_ne!(verified(&at).await.records, 0);
    });
}

#[test]
fn users_do_not_see_gateways_but_their_data_export_has_them() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert_eq!(vpn.ask(&at_switch(17, "jo", &jo.both(0))).await.code, Accepted);
        let mut portal = at.browser(Pages::Portal);
        portal.sign_in("jo", PASSWORD, &jo.passcode(1)).await;
        let own = at.perform_as(portal.secret(), api::ListOwnLogins {}).await.done();
        assert_eq!(own.iter().map(label).collect::<Vec<_>>(), ["", ""]);
        let export = api::ShowPersonalData { user: "jo".to_owned(), query: Default::default() };
        let data = at.perform(export).await.done();
        assert!(data.logins.iter().any(|it| label(it).starts_with("core-sw-17")));
    });
}

#[test]
#[ignore = "slow"]
fn the_archive_keeps_the_gateway_until_the_user_is_erased() {
    flow(async |at| {
        at.set("attempts.kept", "1024").await;
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert_eq!(vpn.ask(&at_switch(17, "jo", &jo.both(0))).await.code, Accepted);
        vpn.ask(&at_switch(17, "ghost", WRONG)).await;
        for _ in 0..12 {
            vpn.ask_all(&vec![Question::login("stranger", WRONG); 100]).await;
        }
        at.pass(minutes(10)).await;
        assert_ne!(at.run(async |node| node.logins.decider.state().attempts().first()).await, 0);
        assert_eq!(vpn.ask(&at_switch(17, "jo", &jo.both(1))).await.code, Accepted);
        assert_eq!(users_at(&at, "core-sw-17").await, ["jo", "ghost", "jo"]);

        let query = Deletion { erase: true };
        at.perform(api::DeleteUser { user: "jo".to_owned(), query }).await.done();
        at.pass(minutes(1)).await;
        assert_eq!(users_at(&at, "core-sw-17").await, ["ghost"]);
        assert_ne!(verified(&at).await.erased, 0);
    });
}
