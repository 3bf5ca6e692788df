//! What a proxy is told, and what administrators learn about one that is set up wrongly.

use super::*;
use crate::harness::{Outcome as _, flow};

#[test]
fn every_identity_header_comes_with_every_200_in_any_script() {
    flow(async |at| {
        set_up(&at).await;
        let (id, url) = (at.view("jo").await.id, format!("{WIKI}/"));
        let cookies = Visitor::signed_in(&at, Proxy::Caddy, WIKI, "jo").await.cookies(WIKI);
        let assert_told = async |expected: [&str; 5]| {
            for proxy in PROXIES {
                let answer = proxy.ask(&at, &url, &[("cookie", &cookies)]).await;
                let names = ["user", "id", "name", "email", "groups"];
                assert_eq!(names.map(|name| header(&answer, &format!("remote-{name}"))), expected);
                assert_eq!((header(&answer, "cache-control"), &*answer.text), ("no-store", ""));
            }
        };
        assert_told(["jo", &id, "", "", ""]).await;
        let edited = at.edit_user("jo", |it| {
            it.username = text("юра");
            it.full_name = text("李, <b>100%");
            it.mail = text("jo+wiki@example.org");
            it.groups = texts(&["sales, north", "staff"]);
        });
        edited.await.done();
        let (name, groups) = ("%E6%9D%8E, <b>100%25", "sales%2C north,staff");
        assert_told(["%D1%8E%D1%80%D0%B0", &id, name, "jo+wiki@example.org", groups]).await;
        // Sites link accounts by this header, and now the address is another user's name.
        at.user("jo+wiki@example.org").await;
        assert_told(["%D1%8E%D1%80%D0%B0", &id, name, "", groups]).await;
    });
}

#[test]
fn a_header_that_looks_like_an_identity_header_is_refused() {
    flow(async |at| {
        set_up(&at).await;
        let cookies = Visitor::signed_in(&at, Proxy::Caddy, WIKI, "jo").await.cookies(WIKI);
        for (name, status) in [("Remote_User", 400), ("remote.groups", 400), ("Remote_Addr", 200)] {
            for proxy in PROXIES {
                let typed = [("cookie", cookies.as_str()), (name, "admin")];
                let answer = proxy.ask(&at, &format!("{WIKI}/"), &typed).await;
                assert_eq!(answer.status, status, "{proxy:?} {name}");
            }
        }
        assert_noted(&at, "could mistake for remote-groups").await;
    });
}

#[test]
fn a_site_gets_its_mapped_headers_and_only_its_groups() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).in_groups(&["staff", "wiki-editors"]).await;
        let wiki = ForwardAuthChange {
            sites: texts(&[WIKI]),
            attributes: texts(&[
                "Remote-Home-Office=attribute:office",
                "Remote-Surname=surname",
                "Remote-Tenant=fixed:A, B",
            ]),
            group_filter: texts(&["wiki-*"]),
        };
        at.add_web_client("wiki", ClientProtocol::ForwardAuth(wiki), password_only).await;
        let offices = ("office".to_owned(), vec!["Rome, EUR".to_owned(), "Oslo".to_owned()]);
        at.edit_user("jo", |it| it.attributes = Some([offices].into())).await.done();
        let cookies = Visitor::signed_in(&at, Proxy::Caddy, WIKI, "jo").await.cookies(WIKI);
        let (url, cookie) = (format!("{WIKI}/"), ("cookie", cookies.as_str()));
        for proxy in PROXIES {
            let answer = proxy.ask(&at, &url, &[cookie]).await;
            let names = ["groups", "home-office", "surname", "tenant"];
            let values = names.map(|name| header(&answer, &format!("remote-{name}")));
            assert_eq!(values, ["wiki-editors", "Rome%2C EUR,Oslo", "", "A, B"]);
            let answer = proxy.ask(&at, &url, &[cookie, ("Remote-Home_Office", "Paris")]).await;
            assert_eq!(answer.status, 400, "{proxy:?}");
        }
        assert_noted(&at, "could mistake for Remote-Home-Office").await;
    });
}

#[test]
fn only_a_navigation_is_sent_to_the_sign_in() {
    flow(async |at| {
        set_up(&at).await;
        let [html, navigate] = NAVIGATION;
        for (typed, status) in [
            (vec![], 401),
            (vec![("accept", "*/*")], 401),
            (vec![html, ("sec-fetch-mode", "cors")], 401),
            (vec![html, ("x-requested-with", "XMLHttpRequest")], 401),
            (vec![html, navigate, ("sec-purpose", "prefetch")], 401),
            (vec![html], 303),
            (vec![navigate], 303),
        ] {
            for proxy in PROXIES {
                let answer = proxy.ask(&at, &format!("{WIKI}/app.js"), &typed).await;
                assert_eq!(answer.status, status, "{proxy:?} {typed:?}");
                assert_eq!(answer.headers.contains_key("set-cookie"), status == 303);
            }
        }
    });
}

#[test]
fn a_page_names_what_the_proxy_sends_wrongly() {
    flow(async |at| {
        set_up(&at).await;
        let mut visitor = Visitor::signed_in(&at, Proxy::Caddy, WIKI, "jo").await;
        let cookies = visitor.cookies(WIKI);
        let (https, uri) = (("x-forwarded-proto", "https"), ("x-forwarded-uri", "/"));
        let host = ("x-forwarded-host", "wiki.example.com");
        let url = |url: &'static str| vec![("x-original-url", url)];
        for (path, sent, words) in [
            ("nginx/sign-in", vec![], "did not send X-Original-URL."),
            ("nginx/sign-in", vec![https, host, uri], "must use /sso/proxy/forward-auth"),
            ("nginx/sign-in", url("/page"), "must be an absolute URL"),
            ("nginx/sign-in", url("https://wiki.example.com/.watchword/auth"), "$request_uri"),
            ("haproxy", url("https://wiki.example.com/.watchword/return"), "omitted the query"),
            ("haproxy", url("http://wiki.example.com/"), "for https://wiki.example.com. Correct"),
            ("haproxy", url("https://127.0.0.1:3000/"), "no application includes that site"),
            ("forward-auth", url("https://wiki.example.com/"), "nginx must use"),
            ("forward-auth", vec![host, uri], "did not send X-Forwarded-Proto"),
            ("forward-auth", vec![https, host, host, uri], "X-Forwarded-Host twice"),
            ("forward-auth", vec![https, ("x-forwarded-host", "a, b"), uri], "a single hostname"),
            ("forward-auth", vec![https, host, ("x-forwarded-uri", "@evil")], "with a slash"),
            ("envoy/", vec![https, host], "did not send Host"),
        ] {
            let headers = [sent, vec![NAVIGATION[0], ("cookie", cookies.as_str())]].concat();
            let answer = call(&at, "GET", path, &headers).await;
            visitor.meet(header(&answer, "location"), words).await;
            assert_eq!(visitor.tab.status, 400);
            assert_noted(&at, words).await;
        }
        let answer = call(&at, "GET", "haproxy", &[]).await;
        assert!(answer.status == 400 && answer.text.contains("X-Original-URL"), "{answer:?}");
    });
}

#[test]
fn an_administrator_tests_a_proxy_without_signing_in() {
    flow(async |at| {
        set_up(&at).await;
        let link = format!("{WIKI}/.watchword/check");
        for proxy in PROXIES {
            Visitor::new(&at, proxy).meet(&link, "The proxy is set up correctly").await;
            let mut visitor = Visitor { loses: Some("-browser"), ..Visitor::new(&at, proxy) };
            visitor.meet(&link, "A cookie was not returned").await;
        }
    });
}
