//! Whom the name of an LDAP application's bind means, while entries are renamed and have namesakes.

use std::process::Command;

use crate::directory::sync::source::{Source, connect, give_token};
use crate::harness::{Certificates, Directory, KEY, Node, PEOPLE, READER, Slapd, free_port, run};

const GUESTS: &str = "ou=guests,dc=example,dc=org";
const INVALID_CREDENTIALS: i32 = 49;

/// A node whose LDAP front stands before slapd.
struct Front {
    node: Node,
    url: String,
}

impl Front {
    fn start(certificates: &Certificates) -> Self {
        let [plain, tls] = [free_port(), free_port()];
        let node = Directory::initialised().with_ldap(certificates, plain, tls).serve();
        Self { node, url: format!("ldap://{plain}") }
    }

    /// Adds a client that lets unknown users pass, so that every mistake about a name shows.
    fn add_client(&self, more: &[&str]) {
        let add = ["application", "add", "ldap", "wiki", "--address", "127.0.0.1"];
        self.node.cli(&[&add[..], &["--require-user-match", "no"], more].concat()).done();
    }

    /// Binds with the password of `person`, and the passcode for `counter`. Returns whom the
    /// directory then takes the connection for.
    #[track_caller]
    fn bind(&self, name: &str, person: &str, counter: Option<u64>) -> Option<String> {
        let passcode = counter.map(|counter| format!(",{}", KEY.passcode(counter)));
        let typed = Slapd::password(person) + &passcode.unwrap_or_default();
        let mut command = Command::new("ldapwhoami");
        let outcome = run(command.args(["-x", "-H", &self.url, "-D", name, "-w", &typed]), "");
        match outcome.status {
            Some(INVALID_CREDENTIALS) => None,
            _ => Some(outcome.done().trim().trim_start_matches("dn:").to_owned()),
        }
    }
}

fn dn(name: &str) -> String {
    format!("uid={name},{PEOPLE}")
}

/// Adds the entry `uid=NAME` below `parent`, with the password of `namesake`.
fn add_namesake(slapd: &Slapd, name: &str, parent: &str) -> String {
    let dn = format!("uid={name},{parent}");
    slapd.admin.apply(&Slapd::person(name, "").replace(PEOPLE, parent));
    slapd.admin.modify(&dn, "replace", "userPassword", &Slapd::password("namesake"));
    dn
}

#[test]
#[ignore = "slow"]
fn a_bind_is_the_login_of_the_one_person_whose_entry_it_binds() {
    let certificates = Certificates::new();
    let (slapd, front) = (Slapd::company(&certificates, 0, ""), Front::start(&certificates));
    let trusting = ["--server", &slapd.ldaps, "--ca-file", &certificates.authority()];
    connect(&front.node, "example.org", READER.0, READER.1, &trusting).done();
    front.node.import(&format!("username,hotp_key\nalice,{}\n", KEY.0));
    front.add_client(&[]);

    let spellings = [
        dn("alice"),
        "UID=Alice, OU=People,dc=example,dc=org".to_owned(),
        format!("0.9.2342.19200300.100.1.1=\\61lice,{PEOPLE}"),
        "alice@example.org".to_owned(),
        "EXAMPLE\\alice".to_owned(),
    ];
    for (counter, name) in (0..).zip(&spellings) {
        assert_eq!(front.bind(name, "alice", None), None, "{name}");
        assert_eq!(front.bind(name, "alice", Some(counter)), Some(dn("alice")), "{name}");
    }
    assert_eq!(front.bind(&dn("bob"), "bob", None), Some(dn("bob")), "bob is no user");
    for foreign in ["OTHER\\alice", "alice@example.com", "uid=alice,dc=other", "=", "a*"] {
        assert_eq!(front.bind(foreign, "alice", Some(5)), None, "{foreign}");
    }

    // Nobody knows which of the two is the user, so neither is, and neither passes as unknown.
    slapd.admin.apply(&format!("dn: {GUESTS}\nobjectClass: organizationalUnit\nou: guests\n"));
    let guest = add_namesake(&slapd, "alice", GUESTS);
    assert_eq!(front.bind(&guest, "namesake", None), None);
    assert_eq!(front.bind(&guest, "namesake", Some(5)), None);
    slapd.admin.delete(&guest);
    // A second login name does not make a user unknown.
    slapd.admin.modify(&dn("alice"), "add", "uid", "asmith");
    assert_eq!(front.bind("asmith", "alice", None), None);
    assert_eq!(front.bind("asmith", "alice", Some(5)), Some(dn("alice")));
}

#[test]
#[ignore = "slow"]
fn a_linked_user_and_a_lookup_account_are_known_by_their_entries_and_not_by_their_names() {
    let certificates = Certificates::new();
    let (slapd, front) = (Slapd::company(&certificates, 0, ""), Front::start(&certificates));
    let source = Source::openldap(&front.node, &slapd.ldaps, &certificates);
    source.add_rule(&["--ou", "example.org/people"]).run();
    give_token(&front.node, "alice");
    front.add_client(&["--lookup-account", "carol"]);
    // From here on, Watchword hears of no change.
    source.cli("pause", &[]).done();

    for name in ["alice", "carol"] {
        slapd.admin.rename(&dn(name), &dn(&format!("{name}.new")));
        add_namesake(&slapd, name, PEOPLE);
        assert_eq!(front.bind(&dn(name), "namesake", None), None, "{name}");
    }
    assert_eq!(front.bind(&dn("alice"), "namesake", Some(0)), None);
    assert_eq!(front.bind(&dn("alice.new"), "alice", None), None);
    assert_eq!(front.bind(&dn("alice.new"), "alice", Some(0)), Some(dn("alice.new")));
    for name in [dn("carol.new"), "carol.new@example.org".to_owned()] {
        assert_eq!(front.bind(&name, "carol", None), Some(dn("carol.new")), "{name}");
    }

    // A newcomer is fetched by the bind, and then needs a method. A leaver is refused by any name.
    source.cli("resume", &[]).done();
    slapd.admin.rename(&dn("bob"), "uid=bob.old,dc=example,dc=org");
    source.run();
    slapd.admin.apply(&Slapd::person("dave", ""));
    assert_eq!(front.bind(&dn("dave"), "dave", None), None);
    assert_eq!(front.node.last_reason(), "user has no device");
    assert_eq!(front.bind("uid=bob.old,dc=example,dc=org", "bob", None), None);
}
