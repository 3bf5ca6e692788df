//! Web applications and their users reach the nodes through the portal's host.

use std::fs;

use serde_json::Value;

use crate::delivery::app::Phone;
use crate::harness::{Certificates, Directory, Fetched, Node, Process, fetch, watchword};

const BACK: &str = "https://wiki.example.org/back";
/// The host connects from 127.0.0.1.
const VISITOR: &str = "127.0.0.9";

/// Starts the host, and returns its address.
fn serve_portal(node: &Node, certificates: &Certificates) -> (Process, String) {
    let (file, nodes) = (certificates.path("portal.toml"), node.https.expect("its address"));
    let text = format!(
        r#"nodes = ["{nodes}"]
        ca_file = "ca.pem"
        [https]
        listen = "127.0.0.1:0"
        certificate_file = "server.pem"
        key_file = "server.key""#
    );
    fs::write(&file, text).expect("it is written");
    let host = Process::spawn("the host", watchword().args(["portal", "--config"]).arg(&file));
    let address = host.wait_for_error("where it serves", |line| {
        Some(line.split_once("serving the portal address=")?.1.to_owned())
    });
    (host, format!("https://{address}"))
}

/// The value of a header in an answer that includes them.
fn header<'a>(answer: &'a Fetched, name: &str) -> &'a str {
    let found = answer.body.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
    found.unwrap_or_else(|| panic!("no {name}: {answer:?}")).trim()
}

#[test]
fn a_host_in_the_dmz_passes_on_sign_ins_tokens_and_the_checks_of_proxies() {
    let certificates = Certificates::new();
    let directory = Directory::new().with_https(&certificates);
    let file = fs::read_to_string(directory.config()).expect("its file");
    directory.write_file("watchword.toml", &format!("{file}proxies = [\"127.0.0.1\"]\n"));
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.import("username,password\njo,correct-horse\n");
    node.cli(&["settings", "set", "invitation.needs_password", "0"]).done();
    let phone = Phone::new(&node, &certificates, "jo", "phone");
    let (_host, origin) = serve_portal(&node, &certificates);
    node.cli(&["settings", "set", "app.url", &origin]).done();
    let add = ["application", "add", "oidc", "wiki", "--redirect-uri", BACK, "--format", "json"];
    let wiki = node.cli(&[&add[..], &["--number-matching", "no"]].concat()).json();
    node.cli(&["application", "add", "forward-auth", "shop", "--site", "https://shop.example.org"])
        .done();

    let (jar, authority) =
        (certificates.path("cookies").display().to_string(), certificates.authority());
    let ask = |path: &str, more: &[&str]| {
        let from = ["--cacert", &authority, "--interface", VISITOR];
        let browser = ["--cookie", &jar, "--cookie-jar", &jar, "--header", "Accept: text/html"];
        fetch(&format!("{origin}{path}"), &[&from[..], &browser[..], more].concat())
    };
    let query = format!("response_type=code&scope=openid&client_id=wiki&redirect_uri={BACK}");
    let begun = ask(&format!("/sso/oidc/authorize?{query}"), &["--include"]);
    let root = header(&begun, "location");
    let (own, form) = (format!("Origin: {origin}"), "username=jo&password=correct-horse");
    let forged = ask(&format!("{root}sign-in"), &["--data", form]);
    assert_eq!(forged.status, 403, "{forged:?}");
    let lie = "X-Forwarded-For: 192.0.2.1";
    let sent = ask(&format!("{root}sign-in"), &["--header", &own, "--header", lie, "--data", form]);
    assert_eq!(sent.status, 303, "{sent:?}");

    let (next, poll) =
        (format!("{root}sign-in/next"), ["--header", "HX-Request: true", "--include"]);
    let waited = std::thread::scope(|threads| {
        let waiting = threads.spawn(|| ask(&format!("{next}?wait=true&asks=app"), &poll));
        assert_eq!(phone.say(&node, &["approve"]).done(), format!("approved: wiki from {VISITOR}"));
        waiting.join().expect("an answer")
    });
    assert_eq!(header(&waited, "hx-redirect"), root);
    let returning = ask(root, &["--include"]);
    let code = header(&returning, "refresh").split(['?', '&']).find(|it| it.starts_with("code="));
    let grant = format!("grant_type=authorization_code&redirect_uri={BACK}&{}", code.expect("one"));
    let basic = format!("wiki:{}", wiki["oidc"]["secret"].as_str().expect("a secret"));
    let tokens = ask("/sso/oidc/token", &["--user", &basic, "--data", &grant]);
    let tokens: Value = serde_json::from_str(&tokens.body).unwrap_or_else(|_| panic!("{tokens:?}"));
    let token = tokens["access_token"].as_str().unwrap_or_else(|| panic!("{tokens}"));
    let known = ask("/sso/oidc/userinfo", &["--oauth2-bearer", token]);
    assert_eq!(known.status, 200, "{known:?}");

    let check = |site: &str| {
        let host = format!("X-Forwarded-Host: {site}");
        let headers = [host.as_str(), "X-Forwarded-Proto: https", "X-Forwarded-Uri: /page"];
        let headers = headers.map(|header| ["--header", header]).concat();
        ask("/sso/proxy/forward-auth", &[&headers[..], &["--include"]].concat())
    };
    for (site, page) in [("shop.example.org", "start"), ("other.example.org", "report")] {
        let (answer, expected) = (check(site), format!("{origin}/sso/proxy/{page}?"));
        assert!(header(&answer, "location").starts_with(&expected), "{answer:?}");
    }
}
