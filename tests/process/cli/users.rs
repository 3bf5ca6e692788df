//! `user`: the users who log in. tests/flow tests what follows for their logins.

use serde_json::json;

use crate::harness::Node;

#[test]
fn a_user_is_added_shown_changed_and_deleted() {
    let node = Node::start();
    let add = ["user", "add", "Jo", "--full-name", "Jo Doe", "--mail", "jo@example.org"];
    let groups = ["--group", "vpn", "--group", "staff", "--password", "--format", "json"];
    let added = node.cli_with(&[&add[..], &groups].concat(), "correct horse\n").json();
    assert_eq!(added, node.user("JO@example.org"));
    node.cli(&["user", "show", "jo@partner.example"]).refused();
    assert_eq!(added["username"], "jo");
    assert_eq!(added["full_name"], "Jo Doe");
    assert_eq!(added["mail"], "jo@example.org");
    let malformed = node.cli(&["user", "edit", "jo", "--mail", "jo at home"]).refused();
    assert!(malformed.contains("not a valid email address"), "{malformed}");
    assert_eq!(added["groups"], json!(["staff", "vpn"]));
    assert_eq!((&added["state"], &added["has_password"]), (&json!("enabled"), &json!(true)));

    node.cli(&["user", "edit", "jo", "--rename", "joan", "--group", "admins"]).done();
    node.cli(&["user", "show", "jo"]).refused();
    let edited = node.user("joan");
    assert_eq!(edited["id"], added["id"]);
    assert_eq!((&edited["full_name"], &edited["groups"]), (&json!("Jo Doe"), &json!(["admins"])));

    assert_eq!(node.cli(&["user", "delete", "joan"]).done(), "joan deleted");
    let gone = node.cli(&["user", "show", "joan"]).refused();
    assert_eq!(gone, "watchword: user \"joan\" not found");
}

#[test]
#[ignore = "slow"]
fn a_listing_goes_by_name_over_all_its_pages() {
    let node = Node::start();
    let names: Vec<String> = (0..2_500).map(|number| format!("user{number:04}")).collect();
    node.import(&format!("username\n{}\n", names.join("\n")));
    let listed = |arguments: &[&str]| {
        let listing = [&["user", "list", "--format", "json"], arguments].concat();
        let users = node.cli(&listing).json();
        let users = users.as_array().expect("a list").iter();
        users.map(|user| user["username"].as_str().expect("text").to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(listed(&[]), names);
    assert_eq!(listed(&["--limit", "3"]), names[..3]);
    assert_eq!(listed(&["--limit", "1200", "--after", "user0999"]), names[1_000..2_200]);
    assert_eq!(listed(&["--after", "user2499"]), names[..0]);
    assert_eq!(listed(&["--limit", "0"]), names[..0]);
    let table = node.cli(&["user", "list", "--limit", "1"]).done();
    assert!(table.contains("USER") && table.contains("user0000"), "{table}");
}

#[test]
fn users_are_searched_and_sorted_and_a_caller_is_verified() {
    let node = Node::start();
    let key = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
    node.import(&format!("username,full_name,hotp_key\njm,Jürgen Müller,{key}\nzm,Ann Muller,\n"));
    let listed = |arguments: &[&str]| {
        let users = node.cli(&[&["user", "list", "--format", "json"], arguments].concat()).json();
        let users = users.as_array().expect("a list").iter();
        users.filter_map(|user| user["username"].as_str()).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(listed(&["--search", "Muller, Jurgen"]), "jm");
    assert_eq!(listed(&["--search", "müller", "--sort", "name"]), "zm jm");
    assert_eq!(listed(&["--status", "unenrolled", "--descending"]), "zm");

    let verify = || node.cli_with(&["user", "verify", "jm"], "755224\n");
    assert_eq!(verify().done(), "caller verified as jm");
    let again = verify().refused();
    assert!(again.contains("caller verification failed") && again.contains("used"), "{again}");
}

#[test]
fn mistyped_group_is_refused_and_a_new_one_is_announced() {
    let node = Node::start();
    let added = node.cli(&["user", "add", "jo", "--group", "staff", "--valid-until", "31.12.2099"]);
    assert!(added.stderr.contains("group staff is new"), "{added}");
    let said = node.cli(&["user", "edit", "jo", "--group", "staf"]).refused();
    assert!(said.contains("did you mean \"staff\""), "{said}");
    let joined = node.cli(&["user", "bulk", "join", "jo", "--target-group", "staf", "--yes"]);
    assert!(joined.stdout.contains("group \"staf\" not found"), "{joined}");
    assert!(!joined.stderr.contains("is new"), "{joined}");
    let leave = ["user", "bulk", "leave", "jo", "--target-group", "nobody", "--yes"];
    let said = node.cli(&leave).refused();
    assert!(said.contains("group \"nobody\" not found"), "{said}");
    node.cli(&["group", "show", "staf"]).refused();
    node.cli(&["group", "add", "temps"]).done();
    node.cli(&["group", "add-member", "temps", "jo", "nobody"]).refused();
    let jo = node.user("jo");
    assert_eq!((&jo["groups"], &jo["valid_until"]), (&json!(["staff"]), &json!("2099-12-31")));
}
