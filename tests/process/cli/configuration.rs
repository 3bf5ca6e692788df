//! `config` and `support-bundle`: files, references, lines and exit statuses.

use crate::harness::{KEY, Nas, Node, SECRET};
use watchword_radius::packet::Code;

const FILE: &str = "\
[settings]
lockout.minutes = 30
alert.mail = 'johanna@example.org'

[applications.'vpn east']
protocol.radius.addresses = ['127.0.0.1']
protocol.radius.secret = { file = 'vpn.secret' }
policy.first_factor = 'none'
policy.reply = ['Filter-Id=vpn', 'Tunnel-Password:1=underground']
";

#[test]
fn a_file_is_planned_applied_and_exported_and_its_mistakes_have_lines() {
    let node = Node::start();
    node.directory().write_file("vpn.secret", &format!("{SECRET}\n"));
    let config = |command: &str, text: &str| {
        let file = node.directory().write_file("cluster.toml", text);
        node.cli(&["config", command, file.to_str().expect("UTF-8")])
    };
    for (old, new, said) in [
        ("= 30", "= ", "line 2: "),
        ("minutes", "minuets", "line 2: settings.lockout.minuets: "),
        ("'127.0.0.1'", "'127.0.0'", "line 6: applications.vpn east: invalid IP address"),
        (
            "{ file = 'vpn.secret' }",
            "'swordfish'",
            "line 7: applications.vpn east.protocol.radius.secret: secrets must not",
        ),
        ("file = 'vpn.secret'", "env = 'NO_SUCH_SECRET'", "NO_SUCH_SECRET is not set"),
        ("file = 'vpn.secret'", "keep = true", "line 7: "),
        ("first_factor", "first", "line 8: applications.vpn east: unknown field `first`"),
    ] {
        let refused = config("apply", &FILE.replace(old, new)).refused();
        assert!(refused.contains(said), "{refused}");
    }
    let planned = config("plan", FILE);
    assert!(
        planned.status == Some(3) && planned.stdout.ends_with("3 changes planned"),
        "{planned}"
    );
    config("apply", FILE).done();
    node.import(&format!("username,hotp_key\njohanna,{}\n", KEY.0));
    assert_eq!(Nas::new(&node).login("johanna", &KEY.passcode(0)), Code::AccessAccept);
    let exported = node.cli(&["config", "export"]).done();
    for text in [FILE, &exported] {
        assert_eq!(config("plan", text).done(), "no changes");
    }
    node.add_client("wifi", "127.0.0.2", &[]);
    assert_eq!(config("plan", FILE).status, Some(3));
    assert!(config("apply", FILE).done().contains("? applications.wifi is not in the file"));

    // The node has chosen its port.
    let own = std::fs::read_to_string(node.directory().config()).expect("its file");
    let section = |address: &str| format!("[metrics]\nlisten = \"{address}\"");
    let own = own.replace(&section("127.0.0.1:0"), &section(&node.metrics.to_string()));
    node.directory().write_file("watchword.toml", &own);
    let bundle = node.directory().path("support.json");
    let written = node.cli(&["support-bundle", bundle.to_str().expect("UTF-8")]);
    assert_eq!(written.stderr, "");
    let bundle = std::fs::read_to_string(bundle).expect("the bundle");
    assert!(
        bundle.contains("lockout.minutes = 30") && bundle.contains("watchword_build_info"),
        "{bundle}"
    );
    for private in [SECRET, "underground", "johanna", KEY.0] {
        assert!(!bundle.contains(private), "{private}");
    }
    assert!(!exported.contains(SECRET) && !exported.contains("underground"), "{exported}");
}
