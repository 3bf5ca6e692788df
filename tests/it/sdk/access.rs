//! What a key opens, and what it does not.

use std::fs;

use serde_json::{Value, json};

use super::{Program, ask, text};
use crate::delivery::app::{address, node};
use crate::harness::{Certificates, Directory, Node, fetch, free_port};

/// A node at which programs have an address of their own.
fn with_own_address(certificates: &Certificates) -> (Node, String) {
    let directory = Directory::new().with_https(certificates);
    let file = fs::read_to_string(directory.config()).expect("its file");
    let programs = free_port();
    let more = format!("sdk_listen = \"{programs}\"\nproxies = [\"127.0.0.0/8\"]\n");
    directory.write_file("watchword.toml", &(file + &more));
    directory.cli(&["init"]).done();
    (directory.serve(), format!("https://{programs}/MultiFactorAuthWebServiceSdk/v1/users"))
}

#[test]
fn a_key_opens_what_it_is_for_and_nothing_else() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    node.import("username,groups\nsue,staff\n");
    let authority = certificates.authority();
    let (status, said) = ask(&node, "/users", &["--cacert", &authority]);
    assert_eq!((status, text(&said, "title")), (401, "Authentication required"));
    let reader = Program::new(&node, &certificates, &["users.see"]);
    // HTTP Basic takes the key as the password.
    let basic = format!("anybody:{}", reader.key);
    let (status, users) = ask(&node, "/users?limit=2", &["--cacert", &authority, "--user", &basic]);
    assert_eq!((status, &users["next"]), (200, &json!("mo")), "{users}");
    let (_, rest) = reader.get(&node, "/users?limit=2&after=mo");
    assert_eq!((&rest["items"][0]["username"], &rest["next"]), (&json!("sue"), &Value::Null));
    let (_, found) = reader.get(&node, "/users?q=SU&group=staff&status=enabled");
    assert_eq!(found["items"].as_array().map(Vec::len), Some(1), "{found}");
    assert_eq!(reader.post(&node, "/users", &json!({ "username": "new" })).0, 403);
    assert_eq!(reader.post(&node, "/authentications", &json!({ "username": "jo" })).0, 403);
    assert_eq!(reader.get(&node, "/users?limit=7&size=2").0, 400);
    let limited = ["key", "add", "program users.see", "--permission", "users.see"];
    let staff = node.cli(&[&limited[..], &["--group", "staff"]].concat()).done();
    let staff = Program { certificates: &certificates, key: staff };
    let (_, seen) = staff.get(&node, "/users");
    assert_eq!(seen["items"].as_array().map(Vec::len), Some(1), "{seen}");
    assert_eq!(staff.get(&node, "/users/jo").0, 403);
    let keys = node.cli(&["key", "list", "--format", "json"]).json();
    for key in keys.as_array().expect("a list") {
        node.cli(&["key", "remove", text(key, "id")]).done();
    }
    assert_eq!(reader.get(&node, "/users").0, 401);
}

#[test]
fn a_key_without_the_permission_learns_nothing() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let pin = |pin: &str| json!({ "pin": pin });
    let editor = Program::new(&node, &certificates, &["users.edit"]);
    assert_eq!(editor.post(&node, "/users/jo/pin", &pin("4827")).0, 200);
    let shop = Program::new(&node, &certificates, &["logins.decide"]);
    let refused = shop.post(&node, "/users/jo/pin", &pin("4827"));
    assert_eq!(refused.0, 403, "{refused:?}");
    assert_eq!(shop.post(&node, "/users/jo/pin", &pin("9361")), refused, "the PIN is another");
    assert_eq!(shop.post(&node, "/users/nobody/pin", &pin("4827")), refused, "there is no user");
    assert_eq!(shop.get(&node, "/users/jo"), shop.get(&node, "/users/nobody"));
    let row = json!([{ "user": { "username": "jo" } }]);
    assert_eq!(shop.post(&node, "/import?dry_run=true", &row).0, 403);
    // The node would tell whether somebody answers there.
    let address = json!({ "address": "127.0.0.1:1" }).to_string();
    assert_eq!(shop.ask(&node, "PATCH", "/members/1", &["--json", &address]).0, 403);
}

#[test]
fn programs_can_have_an_address_of_their_own() {
    let certificates = Certificates::new();
    let directory = Directory::new().with_https(&certificates);
    let file = fs::read_to_string(directory.config()).expect("its file");
    let programs = free_port();
    let more = format!("sdk_listen = \"{programs}\"\nproxies = [\"127.0.0.0/8\"]\n");
    directory.write_file("watchword.toml", &(file + &more));
    directory.cli(&["init"]).done();
    let node = directory.serve();
    let program = Program::new(&node, &certificates, &["users.edit"]);
    let path = "/MultiFactorAuthWebServiceSdk/v1/users";
    let (key, authority) =
        (format!("Authorization: Bearer {}", program.key), certificates.authority());
    let from = ["--header", "X-Forwarded-For: 203.0.113.9", "--json", "{\"username\": \"new\"}"];
    let add = [&["--cacert", &authority, "--header", &key, "--http2"][..], &from].concat();
    assert_eq!(
        fetch(&format!("{}{path}", address(&node)), &add).status,
        404,
        "only apps are there"
    );
    assert_eq!(fetch(&format!("https://{programs}{path}"), &add).status, 201);
    let changes = node.cli(&["audit", "--action", "user.add", "--csv"]).done();
    assert!(changes.contains(",203.0.113.9,"), "{changes}");
}

#[test]
fn a_program_asks_as_often_as_its_rate_allows() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let shop = Program::new(&node, &certificates, &["logins.decide"]);
    node.cli(&["application", "edit", "program logins.decide", "--rate", "1"]).done();
    let login = json!({ "username": "nobody", "password": "guess" });
    // All at once: one after the other, a slow machine would stay below the rate.
    let answers = std::thread::scope(|scope| {
        let ask = || shop.post(&node, "/authentications", &login).0;
        [(); 8].map(|()| scope.spawn(ask)).map(|asked| asked.join().expect("an answer"))
    });
    assert!(answers.contains(&201) && answers.contains(&429), "{answers:?}");
}

#[test]
fn a_program_can_show_a_certificate_in_place_of_a_secret() {
    let certificates = Certificates::new();
    let (node, users) = with_own_address(&certificates);
    node.cli(&["application", "add", "sdk", "shop"]).done();
    let paths = |name: &str| {
        certificates.issue(name, &["shop.example.org"]);
        ["pem", "key"]
            .map(|kind| certificates.path(&format!("{name}.{kind}")).display().to_string())
    };
    let ([shown, key], [other, other_key]) = (paths("shop"), paths("other"));
    let add = ["key", "add", "shop", "--permission", "users.see", "--certificate-file", &shown];
    node.cli(&add).done();
    let authority = certificates.authority();
    let get = |more: &[&str]| fetch(&users, &[&["--cacert", &authority][..], more].concat()).status;
    assert_eq!(get(&["--cert", &shown, "--key", &key]), 200);
    assert_eq!(get(&["--cert", &other, "--key", &other_key]), 401);
    assert_eq!(get(&[]), 401);
    let keys = node.cli(&["key", "list", "--format", "json"]).json();
    node.cli(&["key", "remove", text(&keys[0], "id")]).done();
    assert_eq!(get(&["--cert", &shown, "--key", &key]), 401);
}

#[test]
fn check_says_where_the_console_takes_no_passkey() {
    let certificates = Certificates::new();
    let (node, _) = with_own_address(&certificates);
    let check_after = |key: &str, value: &str| {
        node.cli(&["settings", "set", key, value]).done();
        node.cli(&["check"]).done()
    };
    let said = check_after("app.url", "https://mfa.example.org");
    assert!(said.contains("passkeys work only at https://mfa.example.org,"), "{said}");
    let said = check_after("passkey.origins", "https://admin.mfa.example.org");
    assert!(!said.contains("passkey.origins"), "{said}");
    let said = check_after("app.url", "https://login.example.org");
    assert!(said.contains("passkeys do not work at https://admin.mfa.example.org"), "{said}");
}
