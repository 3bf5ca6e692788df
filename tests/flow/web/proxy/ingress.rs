//! The check of ingress-nginx, and the sign-in address to which it redirects.

use super::*;
use crate::harness::flow;

fn sign_in_address(wanted: &str) -> String {
    let query = serde_urlencoded::to_string([("rd", wanted)]).expect("a query");
    format!("{WIKI}/.watchword/sign-in?{query}")
}

#[test]
fn the_sign_in_address_returns_only_to_its_own_site() {
    flow(async |at| {
        set_up(&at).await;
        at.add_web_client("canteen", protocol(&[CANTEEN]), password_only).await;
        let (mut visitor, page) = (Visitor::new(&at, Proxy::Envoy), format!("{WIKI}/a?b=%2F&c"));
        let ticket = visitor.ticket(&sign_in_address(&page), "jo").await;
        assert_eq!(visitor.arrive(&ticket).await.0, page);
        let (arrived, _) = visitor.arrive(&sign_in_address("//example.net/")).await;
        assert_eq!(arrived, format!("{WIKI}//example.net/"));
        for wanted in [
            "https://canteen.example.net/",
            "https://wiki.example.com@example.net/",
            "https://wiki.example.com.example.net/",
            "javascript:alert(1)",
            "/.watchword/sign-out",
        ] {
            visitor.meet(&sign_in_address(wanted), "not a page of this site").await;
        }
    });
}

#[test]
fn ingress_nginx_is_answered_for_the_site_in_its_annotation() {
    flow(async |at| {
        set_up(&at).await;
        at.add_web_client("canteen", protocol(&[CANTEEN]), password_only).await;
        let cookies = Visitor::signed_in(&at, Proxy::Caddy, CANTEEN, "jo").await.cookies(CANTEEN);
        for (site, page, status) in [
            (CANTEEN, "/", 200),
            (WIKI, "/", 401),
            ("", "/", 403),
            ("https://unknown.example.com", "/", 403),
            (CANTEEN, "/.watchword/sign-in?rd=/", 403),
        ] {
            let url = format!("{CANTEEN}{page}");
            let headers = [("x-original-url", url.as_str()), ("cookie", cookies.as_str())];
            let answer = call(&at, "GET", &format!("ingress-nginx?site={site}"), &headers).await;
            assert_eq!(answer.status, status, "{site} {page}");
        }
        assert_noted(&at, "auth-url annotation must end with the site").await;
        assert_noted(&at, "Add an Ingress without auth-url").await;

        let headers = [NAVIGATION[0], ("host", "wiki.example.com"), ("x-forwarded-proto", "https")];
        let answer = call(&at, "GET", "ingress-nginx/.watchword/sign-in?rd=/", &headers).await;
        assert!(header(&answer, "location").starts_with(&format!("{ORIGIN}/sso/proxy/start?")));
    });
}
