//! The way from a site to the sign-in and back.

use super::*;
use crate::harness::{flow, flow_of_three, minutes};

const ASKS_PASSWORD: &str = "Continue to wiki";

#[test]
#[ignore = "slow"]
fn each_proxy_leads_through_both_factors_and_back_to_the_page() {
    flow_of_three(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.add_web_client("wiki", protocol(&[WIKI]), |_| {}).await;
        at.add_web_client("canteen", protocol(&[CANTEEN]), password_only).await;
        let page = format!("{WIKI}//evil.example/a%20b?c=1&request=x&rd=https://evil.example/");
        for (counter, proxy) in (0..).zip(PROXIES) {
            let mut visitor = Visitor::new(&at, proxy);
            visitor.meet(&page, ASKS_PASSWORD).await;
            visitor.tab.type_password("jo", PASSWORD).await;
            visitor.tab.type_passcode(&jo, counter).await;
            let back = visitor.load(&visitor.tab.departure().url).await;
            assert_eq!(header(&back, "location"), page, "{proxy:?}");
            let (cookie, attributes) = header(&back, "set-cookie").split_once("; ").expect("more");
            assert!(cookie.starts_with(&format!("{COOKIE}=")), "{cookie}");
            assert_eq!(attributes, "Path=/; HttpOnly; SameSite=Lax; Secure");
            assert_eq!(header(&visitor.load(&page).await, "remote-user"), "jo");
            // A site in another domain needs no further step.
            visitor.arrive(&format!("{CANTEEN}/")).await;
        }
    });
}

#[test]
fn an_address_that_is_too_long_to_keep_loses_its_query() {
    flow(async |at| {
        set_up(&at).await;
        let mut visitor = Visitor::new(&at, Proxy::Nginx);
        let ticket = visitor.ticket(&format!("{WIKI}/a?b={}", "c".repeat(6_000)), "jo").await;
        assert_eq!(visitor.arrive(&ticket).await.0, format!("{WIKI}/a"));

        let (mut visitor, longest) =
            (Visitor::new(&at, Proxy::Nginx), format!("{WIKI}/{}", "a".repeat(1_999)));
        assert!(header(&visitor.load(&longest).await, "location").len() < 3_500);
        let ticket = visitor.ticket(&longest, "jo").await;
        assert_eq!(visitor.arrive(&ticket).await.0, longest);
    });
}

#[test]
fn tabs_that_open_at_once_each_return_to_their_own_page() {
    flow(async |at| {
        set_up(&at).await;
        let mut one = Visitor::new(&at, Proxy::Caddy);
        let mut other = one.clone();
        let first = one.load(&format!("{WIKI}/one")).await;
        // The second request has left before the first answer came.
        one.cookies.borrow_mut().clear();
        other.meet(&format!("{WIKI}/other"), ASKS_PASSWORD).await;
        let ticket = one.ticket(header(&first, "location"), "jo").await;
        assert_eq!(one.arrive(&ticket).await.0, format!("{WIKI}/one"));
        let reloaded = format!("{ORIGIN}{}", other.tab.address);
        assert_eq!(other.arrive(&reloaded).await.0, format!("{WIKI}/other"));
    });
}

#[test]
fn a_ticket_counts_once_at_any_node_and_for_a_minute() {
    flow_of_three(async |at| {
        set_up(&at).await;
        let mut visitor = Visitor::new(&at, Proxy::Caddy);
        let ticket = visitor.ticket(&format!("{WIKI}/page"), "jo").await;
        let mut copy = Visitor::new(&at, Proxy::Caddy);
        copy.cookies.replace(visitor.cookies.borrow().clone());
        visitor.arrive(&ticket).await;
        // The back button does no harm.
        let cookies = visitor.cookies(WIKI);
        assert_eq!(visitor.arrive(&ticket).await.0, format!("{WIKI}/page"));
        assert_eq!(visitor.cookies(WIKI), cookies);

        copy.meet(&ticket, ASKS_PASSWORD).await;
        assert_noted(&at, "it was already used").await;
        assert!(!visitor.is_in(WIKI).await, "one of the two has stolen it");

        let ticket = copy.ticket(&format!("{WIKI}/"), "jo").await;
        at.pass(minutes(2)).await;
        let late = copy.load(&ticket).await;
        assert!(header(&late, "location").starts_with(ORIGIN) && !copy.is_in(WIKI).await);
        assert_noted(&at, "expired or was not issued").await;
    });
}

#[test]
fn a_ticket_counts_only_in_the_browser_that_began_the_sign_in() {
    flow(async |at| {
        set_up(&at).await;
        at.user("alice").with_password(PASSWORD).await;
        let page = format!("{WIKI}/");
        // Alice's ticket does not make somebody else work under her name.
        let mut alice = Visitor::new(&at, Proxy::Envoy);
        Visitor::new(&at, Proxy::Envoy)
            .meet(&alice.ticket(&page, "alice").await, ASKS_PASSWORD)
            .await;
        assert_noted(&at, "without the cookie that was set when the sign-in started").await;

        // Nor does she get Jo's ticket by sending him her link, even if she reads it in a log later.
        let (mut jo, link) = (Visitor::new(&at, Proxy::Envoy), alice.load(&page).await);
        let ticket = jo.ticket(header(&link, "location"), "jo").await;
        assert_eq!(header(&jo.arrive(&ticket).await.1, "remote-user"), "jo");
        assert_eq!(header(&alice.arrive(&ticket).await.1, "remote-user"), "alice");
    });
}

#[test]
fn a_ticket_opens_no_other_site() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        at.add_web_client("wiki", protocol(&[WIKI, CANTEEN]), password_only).await;
        let mut visitor = Visitor::new(&at, Proxy::Haproxy);
        let ticket = visitor.ticket(&format!("{WIKI}/"), "jo").await;
        let cookies = visitor.cookies(WIKI);
        let headers = [NAVIGATION[0], ("cookie", cookies.as_str())];
        let answer = Proxy::Haproxy.ask(&at, &ticket.replace(WIKI, CANTEEN), &headers).await;
        assert!(header(&answer, "location").starts_with(ORIGIN), "{answer:?}");
        assert_noted(&at, "was not issued for this site").await;
    });
}

#[test]
fn the_next_person_at_a_browser_takes_the_place_of_the_first() {
    flow(async |at| {
        set_up(&at).await;
        at.user("alice").with_password(PASSWORD).await;
        let mut jo = Visitor::new(&at, Proxy::Nginx);
        let mut alice = jo.clone();
        alice.meet(&format!("{WIKI}/"), ASKS_PASSWORD).await;
        let ticket = jo.ticket(&format!("{WIKI}/"), "jo").await;
        jo.arrive(&ticket).await;
        let old = jo.cookies(WIKI);

        alice.tab.type_password("alice", PASSWORD).await;
        let ticket = alice.tab.departure().url;
        assert_eq!(header(&alice.arrive(&ticket).await.1, "remote-user"), "alice");
        let answer = Proxy::Nginx.ask(&at, &format!("{WIKI}/"), &[("cookie", &old)]).await;
        assert_eq!(answer.status, 401);
    });
}

#[test]
fn redirects_that_would_never_end_lead_to_a_page() {
    flow(async |at| {
        set_up(&at).await;
        for lost in ["-site", "-browser"] {
            let mut visitor = Visitor { loses: Some(lost), ..Visitor::new(&at, Proxy::Caddy) };
            let ticket = visitor.ticket(&format!("{WIKI}/page"), "jo").await;
            visitor.meet(&ticket, "the proxy drops the Cookie or Set-Cookie").await;
            assert_eq!(visitor.tab.status, 400);
            assert_noted(&at, "4 times in a row").await;
            visitor.loses = None;
            visitor.arrive(&format!("{WIKI}/page")).await;
        }
    });
}

#[test]
fn a_link_that_was_changed_leads_nowhere() {
    flow(async |at| {
        set_up(&at).await;
        let mut visitor = Visitor::signed_in(&at, Proxy::Caddy, WIKI, "jo").await;
        let start = Proxy::Caddy.ask(&at, &format!("{WIKI}/"), &NAVIGATION).await;
        let link = header(&start, "location");
        for link in [
            link.replace("request=", "request=AAAA"),
            link.replace("/start", "/report"),
            format!("{ORIGIN}/sso/proxy/start?request={WIKI}/"),
        ] {
            visitor.meet(&link, "This sign-in has ended").await;
        }
    });
}

#[test]
fn signing_out_at_one_site_ends_all_but_not_by_a_link_from_elsewhere() {
    flow(async |at| {
        set_up(&at).await;
        at.add_web_client("canteen", protocol(&[CANTEEN]), password_only).await;
        let link = format!("{WIKI}/.watchword/sign-out");
        for proxy in PROXIES {
            let mut visitor = Visitor::signed_in(&at, proxy, WIKI, "jo").await;
            visitor.arrive(&format!("{CANTEEN}/")).await;
            let cookies = visitor.cookies(WIKI);
            let cookie = ("cookie", cookies.as_str());
            let foreign = [NAVIGATION[1], cookie, ("sec-fetch-site", "cross-site")];
            let answer = proxy.ask(&at, &link, &foreign).await;
            visitor.meet(header(&answer, "location"), "You are signed in").await;
            assert_eq!(proxy.ask(&at, &link, &[cookie]).await.status, 401, "as a picture");
            assert!(visitor.is_in(WIKI).await);

            visitor.meet(&link, "You are signed out").await;
            assert_eq!(proxy.ask(&at, &format!("{WIKI}/"), &[cookie]).await.status, 401);
            assert!(!visitor.is_in(CANTEEN).await);
            visitor.meet(&format!("{WIKI}/"), ASKS_PASSWORD).await;
        }
    });
}
