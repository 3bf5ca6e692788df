//! `watchword group sync` and `group link` find their groups in a real directory.

use super::source::{Source, list, text};
use crate::harness::{Certificates, GROUPS, Node, PEOPLE, Slapd};

fn members(node: &Node, group: &str) -> Vec<String> {
    let users = node.cli(&["group", "members", group, "--format", "json"]).json();
    list(&users).iter().map(|user| text(&user["username"]).to_owned()).collect()
}

#[test]
fn groups_are_picked_converted_and_repaired() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 0, ""), Node::start());
    let sales = format!("cn=sales,{GROUPS}");
    let add_sales = |dn: &str, member: &str| {
        let member = format!("member: uid={member},{PEOPLE}");
        slapd.admin.apply(&format!("dn: {dn}\nobjectClass: groupOfNames\ncn: sales\n{member}\n"));
    };
    add_sales(&sales, "carol");
    slapd
        .admin
        .apply(&format!("dn: ou=west,{GROUPS}\nobjectClass: organizationalUnit\nou: west\n"));
    add_sales(&format!("cn=sales,ou=west,{GROUPS}"), "bob");
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    source.add_rule(&["--group", "vpn", "--assign-group", "vpn"]).add_rule(&["--everybody"]).run();
    let sync = |groups: &[&str]| {
        node.cli(&[&["group", "sync", source.name, "--format", "json"][..], groups].concat())
    };

    let ambiguous = sync(&["engineering", "sales"]).refused();
    assert!(ambiguous.contains("groups/sales") && ambiguous.contains("west/sales"), "{ambiguous}");
    node.cli(&["group", "show", "engineering"]).refused();
    let picked = sync(&[sales.as_str(), "west/sales", sales.as_str()]).json();
    let results: Vec<_> =
        list(&picked).iter().map(|it| (text(&it["name"]), text(&it["outcome"]))).collect();
    let namesake = "sales (example.org)";
    assert_eq!(results, [("sales", "added"), (namesake, "added"), ("sales", "already_synced")]);

    let offer = sync(&["vpn"]);
    assert!(offer.stderr.contains("watchword group link vpn example.org"), "{offer}");
    node.cli(&["group", "link", "vpn", source.name]).done();
    source.run();
    assert_eq!(members(&node, "vpn"), ["alice", "bob"]);
    assert_eq!([members(&node, "sales"), members(&node, namesake)], [["carol"], ["bob"]]);

    slapd.admin.delete(&sales);
    add_sales(&sales, "alice");
    source.cli("run", &["--full"]).json();
    let shown = node.cli(&["group", "show", "sales", "--format", "json"]).json();
    assert_eq!(shown["origin"]["missing"], true);
    assert!(!members(&node, "sales").contains(&"alice".to_owned()), "a name gives no access");
    node.cli(&["group", "link", "sales", source.name, &sales]).done();
    source.run();
    assert_eq!(members(&node, "sales"), ["alice"]);
}

#[test]
fn preview_and_sync_report_the_same_changes_and_renamed_groups() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 0, ""), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    source.add_rule(&["--everybody"]).run();
    node.cli(&["group", "sync", source.name, "vpn"]).done();
    source.run();
    slapd.admin.rename(&format!("cn=vpn,{GROUPS}"), &format!("cn=remote,{GROUPS}"));

    for (command, arguments) in [("preview", &[][..]), ("run", &["--full"])] {
        let said = source.printing(command, arguments);
        let said = format!("{}{}", said.stdout, said.stderr);
        assert!(
            said.contains("1 group updated") && said.contains(r#"renamed: "vpn" to "remote""#),
            "{said}"
        );
        assert!(!said.contains("no changes"), "{said}");
    }

    slapd.admin.modify(
        &format!("cn=remote,{GROUPS}"),
        "add",
        "member",
        &format!("uid=carol,{PEOPLE}"),
    );
    slapd.admin.delete(&format!("uid=bob,{PEOPLE}"));
    let preview = source.cli("preview", &[]).json();
    let run = source.cli("run", &["--full"]).json();
    for kind in ["added", "linked", "changed", "returned", "left", "passed_over"] {
        assert_eq!(preview[kind]["count"], run["last_run"][kind], "{kind}");
    }
    assert_eq!([&preview["changed"]["count"], &preview["left"]["count"]], [1, 1]);
}
