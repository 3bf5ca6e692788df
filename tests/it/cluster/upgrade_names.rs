//! Namesakes and realms through a rolling upgrade. Like `upgrade.rs`, it needs the release's program.

use std::cell::RefCell;
use std::path::Path;
use std::process::Command;

use watchword_radius::packet::Code;

use super::upgrade::{feature_level, released_program, replace};
use crate::harness::{Certificates, KEY, Nas, Node, free_port, program, run};

/// Each user, the name that the user types, and the `uid` that the release gives applications.
const USERS: [(&str, &str, &str); 5] = [
    ("ann@corp.example", "CORP\\ann", "ann@corp.example"),
    ("ann@partner.example", "ann@partner.example", "ann@partner.example"),
    ("jo@corp.example", "CONTOSO\\jo", "jo"),
    ("kim@partner.example", "kim@vpn", "kim"),
    ("mo", "ANYWHERE\\mo", "mo"),
];

#[test]
fn users_keep_their_names_while_nodes_are_upgraded() {
    let Some(released) = released_program() else { return };
    if !Command::new(&released).args(["help", "signing-key"]).output().unwrap().status.success() {
        return println!("{} gives applications no names", released.display());
    }
    let (certificates, ldaps) = (Certificates::new(), RefCell::new(Vec::new()));
    let mut nodes = Vec::from(Node::three_by(|directory| {
        let [plain, tls] = [free_port(), free_port()];
        ldaps.borrow_mut().push(format!("ldaps://{tls}"));
        directory.with_ldap(&certificates, plain, tls).with_release(&released)
    }));
    if feature_level(&nodes[0]) > 3 {
        return println!("{} already stores the names that it gives", released.display());
    }
    nodes[0].add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    nodes[0].cli(&["client", "add", "ldap", "wiki", "--address", "127.0.0.1"]).done();
    for (user, ..) in USERS {
        nodes[0].import(&format!("username,password,hotp_key\n{user},correct horse,{}\n", KEY.0));
    }

    let mut counters = 0..;
    let mut all_sign_in = |nodes: &[Node], when: &str| {
        for (node, url) in nodes.iter().zip(ldaps.borrow().iter()) {
            let [first, second] = [(); 2].map(|()| KEY.passcode(counters.next().unwrap()));
            for (_, typed, uid) in USERS {
                assert_eq!(
                    Nas::new(node).login(typed, &first),
                    Code::AccessAccept,
                    "{typed}, {when}"
                );
                let mut who_am_i = Command::new("ldapwhoami");
                who_am_i.args([
                    "-x",
                    "-H",
                    url,
                    "-D",
                    typed,
                    "-w",
                    &format!("correct horse,{second}"),
                ]);
                let dn = run(who_am_i.env("LDAPTLS_CACERT", certificates.authority()), "").done();
                assert_eq!(dn, format!("dn:uid={uid},ou=people,dc=watchword"), "{when}");
            }
        }
        println!("{when}: {} users sign in at each node under the same names", USERS.len());
    };
    all_sign_in(&nodes, "before the upgrade");
    for place in 0..3 {
        replace(&mut nodes, place, Path::new(program()));
        all_sign_in(&nodes, &format!("node {} upgraded", place + 1));
    }
    let realms = "contoso=corp.example,vpn=partner.example";
    let refused = nodes[0].cli(&["upgrade", "--finish"]).refused();
    assert!(refused.contains(realms), "{refused}");
    nodes[0].cli(&["upgrade", "--finish", "--keep-realms", realms]).done();
    nodes[0].cli(&["user", "add", "jo@partner.example"]).done();
    all_sign_in(&nodes, "finished, and a namesake added");
    let passcode = KEY.passcode(counters.next().unwrap());
    assert_eq!(Nas::new(&nodes[0]).login("jo@vpn2", &passcode), Code::AccessReject);
}
