//! What other sites cannot do to the portal and its visitors, and where bad requests end.

use crate::delivery::app::{address, node};
use crate::harness::{Certificates, Node, fetch};

const PORTAL: &str = "/MultiFactorAuth";

fn open_enrolment(node: &Node) {
    node.cli(&["application", "edit", "portal", "--exempt", "unenrolled:9999-12-31"]).done();
}

/// Sends a request, and returns the head of the answer with its body.
fn ask(node: &Node, certificates: &Certificates, path: &str, more: &[&str]) -> (u16, String) {
    let url = format!("{}{path}", address(node));
    let authority = certificates.authority();
    let said = fetch(&url, &[&["--include", "--cacert", &authority], more].concat());
    (said.status, said.body)
}

/// The values of a header.
fn header<'a>(answer: &'a str, name: &str) -> Vec<&'a str> {
    let named = |line: &'a str| {
        let (found, value) = line.split_once(": ")?;
        found.eq_ignore_ascii_case(name).then_some(value.trim())
    };
    answer.lines().take_while(|line| !line.trim().is_empty()).filter_map(named).collect()
}

#[test]
fn other_sites_can_neither_contain_a_page_nor_send_a_form() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    open_enrolment(&node);
    let (status, said) = ask(&node, &certificates, "/", &[]);
    assert_eq!((status, &*header(&said, "location")), (303, &["/MultiFactorAuth/"][..]), "{said}");

    let (status, page) = ask(&node, &certificates, &format!("{PORTAL}/"), &[]);
    assert_eq!(status, 200, "{page}");
    let policy = header(&page, "content-security-policy").join(" ");
    for part in ["default-src 'none'", "frame-ancestors 'none'", "form-action 'self'"] {
        assert!(policy.contains(part), "{policy}");
    }
    assert!(!policy.contains("unsafe"), "{policy}");
    // Nothing in the page needs more than that.
    for inline in ["<style", "style=", "onclick", "<script>", "src=\"http", "href=\"http"] {
        assert!(!page.contains(inline), "{inline}: {page}");
    }

    let sign_in = |more: &[&str]| {
        let form = ["--data", "username=jo&password=correct+horse"];
        ask(&node, &certificates, &format!("{PORTAL}/sign-in"), &[&form[..], more].concat())
    };
    let own = format!("Origin: {}", address(&node));
    for strange in [
        &[][..],
        &["--header", "Origin: https://evil.example"],
        &["--header", "Origin: null"],
        &["--header", "Sec-Fetch-Site: same-site"],
    ] {
        let (status, said) = sign_in(strange);
        assert_eq!((status, header(&said, "set-cookie").len()), (403, 0), "{strange:?}: {said}");
    }

    assert_eq!(sign_in(&["--header", &own]).0, 303);

    // A session that was there before the sign-in does not become the visitor's.
    // nginx names the host that it asks, here `localhost`, and not the one that the browser has asked.
    node.cli(&["settings", "set", "app.url", "https://mfa.example.org"]).done();
    let (status, said) = sign_in(&[
        "--header",
        "Sec-Fetch-Site: same-origin",
        "--header",
        "Host: localhost:8443",
        "--cookie",
        "watchword=planted",
    ]);
    assert_eq!(header(&said, "strict-transport-security"), ["max-age=31536000"], "{said}");
    let cookies = header(&said, "set-cookie");
    let session =
        cookies.iter().find(|cookie| cookie.starts_with("watchword=")).expect("a session");
    assert_eq!(status, 303, "{said}");
    assert!(!session.contains("planted"), "{session}");
    for part in ["HttpOnly", "SameSite=Lax", "Secure", "Path=/MultiFactorAuth"] {
        assert!(session.contains(part), "{session}");
    }

    // A link leads nowhere else afterwards.
    let secret = session.split(';').next().expect("a value");
    let secret = &format!("city=København; watchword=of another site; {secret}");
    for (then, expected) in [("pin", "pin"), ("https://evil.example", ""), ("//evil.example", "")] {
        let path = format!("{PORTAL}/confirm?then={then}");
        let (_, said) = ask(&node, &certificates, &path, &["--cookie", secret]);
        assert_eq!(header(&said, "location"), [format!("{PORTAL}/{expected}")], "{said}");
    }
}

#[test]
fn a_browser_gets_a_page_whatever_address_it_asks_for() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let accept = "Accept: text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";
    let long = format!("username={}", "x".repeat(20_000));
    for (path, more, status, expected) in [
        ("/multifactorauth", &[][..], 200, "Manage your sign-in methods"),
        ("/MULTIFACTORAUTH/?done=ended", &[], 200, "You have been signed out"),
        ("/Admin", &[], 200, "This console is for administrators"),
        ("/multifactorauthmobile", &[], 200, "app.js"),
        ("/owa", &[], 404, "Page not found"),
        ("/owa", &["--header", "Accept-Language: de"], 404, "Seite nicht gefunden"),
        ("/MultiFactorAuthMobile/v1/logins", &[], 405, "Page not found"),
        ("/MultiFactorAuthWebServiceSdk/v1/users", &[], 401, "is for programs"),
        ("/MultiFactorAuth/sign-in", &["--data", &long], 413, "did not receive the whole form"),
    ] {
        let more = [&["--location", "--header", accept][..], more].concat();
        let (found, page) = ask(&node, &certificates, path, &more);
        assert!(found == status && page.contains(expected), "{path}: {page}");
    }
    let java = ["--header", "Accept: text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2"];
    let (_, said) = ask(&node, &certificates, "/MultiFactorAuthWebServiceSdk/v1/users", &java);
    assert_eq!(header(&said, "content-type"), ["application/problem+json"], "{said}");
}

#[test]
fn what_goes_wrong_ends_on_a_page_that_says_so() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    open_enrolment(&node);
    // A browser with its cookies, behind a proxy that names another host.
    let browser = ["--location", "--cookie", "", "--header", "Sec-Fetch-Site: same-origin"];
    let open = |path: &str, more: &[&str]| {
        ask(&node, &certificates, &format!("{PORTAL}/{path}"), &[&browser[..], more].concat()).1
    };
    for (path, more, expected) in [
        ("nowhere", &[][..], "Page not found"),
        ("methods/..%2fsessions", &[], "Page not found"),
        ("sign-ins/first", &[], "Page not found"),
        ("sign-in", &[], "Manage your sign-in methods"),
        ("sign-in", &["--data", "username=jo"], "did not receive the whole form"),
        ("sign-in/next", &[], "This sign-in has ended"),
        ("pin", &["--data", "pin=8302&again=8302"], "You have been signed out"),
        ("not-me/7-00", &["--data", ""], "This link is no longer valid"),
    ] {
        let page = open(path, more);
        assert!(page.contains(expected) && page.contains("<h1"), "{path}: {page}");
    }

    // People see only what is offered and can work. This node has no provider.
    let sign_in = || open("sign-in", &["--data", "username=jo&password=correct+horse"]);
    node.cli(&["settings", "set", "portal.offers", "text, authenticator"]).done();
    let page = sign_in();
    let is_shown = |kind| page.contains(&format!("value=\"{kind}\""));
    assert_eq!(["authenticator", "text", "token"].map(is_shown), [true, false, false], "{page}");
    node.cli(&["settings", "set", "portal.offers", "none"]).done();
    assert!(sign_in().contains("Contact your help desk to add"));
    node.cli(&["settings", "set", "portal.open", "0"]).done();
    assert!(sign_in().contains("This site is not available"));
}
