//! What a site's cookie opens, and when it ends.

use std::time::Duration;

use watchword_api::{self as api, BlockSpec, ClientEdit, ClientSpec, UnblockReason};

use super::*;
use crate::harness::{Outcome as _, flow, flow_of_three, minutes};

#[test]
fn a_cookie_opens_its_own_site_only_whatever_the_visitor_types() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        at.add_web_client("wiki", protocol(&[WIKI]), |_| {}).await;
        let sister = "https://menu.example.net";
        at.add_web_client("canteen", protocol(&[CANTEEN, sister]), password_only).await;
        let cookies = Visitor::signed_in(&at, Proxy::Nginx, CANTEEN, "jo").await.cookies(CANTEEN);
        let url = format!("{CANTEEN}/");
        let typed = [
            ("cookie", cookies.as_str()),
            ("x-original-url", url.as_str()),
            ("x-forwarded-proto", "https"),
            ("x-forwarded-host", host_of(CANTEEN)),
            ("x-forwarded-uri", "/"),
            ("host", host_of(CANTEEN)),
            ("remote-user", "alice"),
        ];
        for proxy in PROXIES {
            assert_eq!(header(&proxy.ask(&at, &url, &typed).await, "remote-user"), "jo");
            for site in [WIKI, sister] {
                let answer = proxy.ask(&at, &format!("{site}/?site={CANTEEN}"), &typed).await;
                assert_eq!(answer.status, 401, "{proxy:?} at {site}");
            }
        }
    });
}

#[test]
fn two_applications_cannot_share_a_host() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let sites = [WIKI, "https://wiki.example.com:8443", "http://wiki.example.com"];
        at.add_web_client("wiki", protocol(&sites), password_only).await;
        let (name, protocol) = ("other".to_owned(), protocol(&["https://wiki.example.com:9443"]));
        let body = ClientSpec { name, protocol, policy: PolicyChange::default() };
        let refusal = at.perform(api::AddApplication { body }).await.refused();
        assert!(refusal.contains("host wiki.example.com is already used by wiki"), "{refusal}");

        // The sites of one application do, and their cookies do not replace each other.
        let mut visitor = Visitor::signed_in(&at, Proxy::Caddy, WIKI, "jo").await;
        for site in sites {
            visitor.arrive(&format!("{site}/")).await;
        }
        for site in sites {
            assert!(visitor.is_in(site).await, "{site}");
        }
    });
}

#[test]
fn a_malformed_cookie_is_signed_out() {
    flow(async |at| {
        set_up(&at).await;
        let visitor = Visitor::signed_in(&at, Proxy::Caddy, WIKI, "jo").await;
        let token =
            visitor.cookies.borrow()[&(host_of(WIKI).to_owned(), COOKIE.to_owned())].clone();
        let (url, entries) = (format!("{WIKI}/"), at.entries());
        for value in [
            String::new(),
            "wwa_".to_owned(),
            format!("wwa_a{}", "ø".repeat(40)),
            token[..36].to_owned(),
            token[..token.len() - 1].to_owned(),
            format!("{token}0"),
            format!("\"{token}"),
            visitor.tab.cookie("watchword").expect("a session"),
        ] {
            let cookie = format!("{COOKIE}={value}");
            for proxy in PROXIES {
                assert_eq!(
                    proxy.ask(&at, &url, &[("cookie", &cookie)]).await.status,
                    401,
                    "{value}"
                );
                let answer = proxy.ask(&at, &url, &[NAVIGATION[0], ("cookie", &cookie)]).await;
                assert!(header(&answer, "location").contains("/sso/proxy/start"), "{value}");
            }
        }
        assert_eq!(at.entries(), entries);
        let beside = format!("city=København; bare; {COOKIE}={token}; a=\"");
        assert_eq!(Proxy::Caddy.ask(&at, &url, &[("cookie", &beside)]).await.status, 200);
    });
}

#[test]
fn a_block_ends_the_cookie_at_every_node_and_for_good() {
    flow_of_three(async |at| {
        set_up(&at).await;
        let visitor = Visitor::signed_in(&at, Proxy::Nginx, WIKI, "jo").await;
        let body = BlockSpec { reason: "laptop stolen".to_owned(), ..BlockSpec::default() };
        at.perform(api::BlockUser { user: "jo".to_owned(), body }).await.done();
        for _ in at.nodes() {
            assert!(!visitor.is_in(WIKI).await);
        }
        let query = UnblockReason::default();
        at.perform(api::UnblockUser { user: "jo".to_owned(), query }).await.done();
        assert!(!visitor.is_in(WIKI).await);
    });
}

#[test]
fn a_cookie_ends_with_the_users_group_and_with_its_site() {
    flow(async |at| {
        at.groups(&["guests"]).await;
        at.user("jo").with_password(PASSWORD).await;
        at.edit_user("jo", |it| it.groups = texts(&["staff"])).await.done();
        let policy = |it: &mut PolicyChange| {
            password_only(it);
            it.groups = texts(&["staff"]);
        };
        at.add_web_client("wiki", protocol(&[WIKI, CANTEEN]), policy).await;
        let mut visitor = Visitor::signed_in(&at, Proxy::Caddy, CANTEEN, "jo").await;
        let body = ClientEdit { protocol: Some(protocol(&[WIKI])), ..ClientEdit::default() };
        at.perform(api::EditApplication { name: "wiki".to_owned(), body }).await.done();
        visitor.meet(&format!("{CANTEEN}/"), "no application includes that site").await;

        visitor.arrive(&format!("{WIKI}/")).await;
        at.edit_user("jo", |it| it.groups = texts(&["guests"])).await.done();
        visitor.meet(&format!("{WIKI}/"), "We cannot sign you in to this application").await;
        assert_eq!(visitor.tab.status, 403);
    });
}

#[test]
fn cookie_lasts_as_long_as_a_session_of_several_days() {
    flow(async |at| {
        set_up(&at).await;
        at.set("web.session_hours", "30").await;
        let visitor = Visitor::signed_in(&at, Proxy::Caddy, WIKI, "jo").await;
        at.pass(minutes(29 * 60)).await;
        assert!(visitor.is_in(WIKI).await);
        at.pass(minutes(2 * 60)).await;
        assert!(!visitor.is_in(WIKI).await);
    });
}

#[test]
fn a_cookie_ends_when_the_second_factor_is_too_old() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.add_web_client("wiki", protocol(&[WIKI]), |it| it.second_factor_seconds = Some(600))
            .await;
        let mut visitor = Visitor::new(&at, Proxy::Envoy);
        visitor.meet(&format!("{WIKI}/"), "Continue to wiki").await;
        visitor.tab.type_password("jo", PASSWORD).await;
        visitor.tab.type_passcode(&jo, 0).await;
        let ticket = visitor.tab.departure().url;
        visitor.arrive(&ticket).await;
        at.pass(minutes(9)).await;
        assert!(visitor.is_in(WIKI).await);
        at.pass(minutes(2)).await;
        visitor.meet(&format!("{WIKI}/"), "This application needs a second step").await;
    });
}

#[test]
#[ignore = "slow"]
fn a_check_writes_nothing_and_asks_nobody_until_the_node_is_cut_off() {
    flow_of_three(async |at| {
        set_up(&at).await;
        let cookies = Visitor::signed_in(&at, Proxy::Caddy, WIKI, "jo").await.cookies(WIKI);
        let (url, typed) = (format!("{WIKI}/"), [("cookie", cookies.as_str())]);
        at.settle().await;
        let entries = at.entries();
        for node in at.nodes() {
            for proxy in PROXIES {
                assert_eq!(proxy.ask(&node, &url, &typed).await.status, 200);
                assert_eq!(proxy.ask(&node, &url, &NAVIGATION).await.status, 303);
            }
        }
        at.settle().await;
        assert_eq!(at.entries(), entries);

        let node = at.node((at.leader().number() + 1) % 3);
        node.fall_silent();
        assert_eq!(Proxy::Caddy.ask(&node, &url, &typed).await.status, 200);
        at.wait(Duration::from_secs(15)).await;
        for proxy in PROXIES {
            assert_eq!(proxy.ask(&node, &url, &typed).await.status, 503, "{proxy:?}");
        }
        let german = [typed[0], NAVIGATION[0], ("accept-language", "de")];
        let answer = Proxy::Caddy.ask(&node, &url, &german).await;
        assert!(answer.status == 503 && answer.text.contains("Versuchen Sie"), "{answer:?}");
        node.speak_again();
        at.settle().await;
        assert_eq!(Proxy::Caddy.ask(&node, &url, &typed).await.status, 200);
    });
}
