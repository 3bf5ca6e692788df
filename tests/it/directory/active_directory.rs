//! Active Directory, with Samba as the server: passwords by LDAP, and MS-CHAPv2 by the winbind of a
//! member.

use std::path::Path;
use std::process::Command;

use watchword_radius::mschap::NtHash;
use watchword_radius::packet::Code;
use watchword_radius::{relay, vendor};

use crate::harness::chap::{MS_CHAP_ERROR, MS_CHAP2_SUCCESS, question, response, said_here, value};
use crate::harness::{
    Certificates, Directory, KEY, Member, Nas, Node, Question, Samba, fetch, in_namespaces, run,
    write_secret,
};

/// A node with the directory `corp`, which the arguments `add` describe, a client that asks it, and
/// people with tokens.
fn node(people: &[&str], add: &[&str]) -> Node {
    let node = Node::start();
    let rows: String = people.iter().map(|name| format!("{name},{}\n", KEY.of(name).0)).collect();
    node.import(&format!("username,hotp_key\n{rows}"));
    node.cli(&[&["directory", "add"], add].concat()).done();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "corp"]);
    node
}

fn typed(name: &str, counter: u64) -> String {
    format!("{},{}", Samba::password(name), KEY.of(name).passcode(counter))
}

fn by_ldap() {
    let certificates = Certificates::new();
    let mut samba = Samba::start(&certificates);
    samba.add(&["alice", "reader", "disabled", "expired", "changing", "locked", "spared"]);
    by_every_kind_of_bind(&samba, &certificates);
    by_another_name(&samba, &certificates);
    by_a_upn_with_any_suffix(&samba, &certificates);
    everybody_is_listed(&samba, &certificates);
    reasons_are_told_apart(&samba, &certificates);
    only_windows_gets_a_password_that_it_can_renew(&samba, &certificates);
    the_domain_locks_nobody(&samba, &certificates);
    when_it_is_gone_nothing_is_decided(&mut samba, &certificates);
}

/// Arguments for a directory that searches for its users. The password of the searching account is
/// in `dir`.
fn by_search(dir: &Path, authority: &str) -> [String; 10] {
    let password = dir.join("reader");
    write_secret(&password, &Samba::password("reader"));
    [
        "--base",
        "dc=lab,dc=test",
        "--filter",
        "(&(objectClass=user)(sAMAccountName={user}))",
        "--account",
        "reader@lab.test",
        "--account-password-file",
        &password.display().to_string(),
        "--ca-file",
        authority,
    ]
    .map(str::to_owned)
}

fn by_every_kind_of_bind(samba: &Samba, certificates: &Certificates) {
    let authority = certificates.authority();
    let by_principal = ["--template", "{user}@lab.test", "--ca-file", &authority];
    let by_domain = ["--template", "LAB\\{user}", "--fingerprint", &certificates.fingerprint];
    let dir = tempfile::tempdir().expect("a directory");
    let by_search = by_search(dir.path(), &authority);
    let by_search = by_search.each_ref().map(String::as_str);
    for server in ["ldaps://127.0.0.1", "ldap://127.0.0.1"] {
        for bind in [&by_principal[..], &by_domain, &by_search] {
            let add = [&["ldap", "corp", "--server", server], bind].concat();
            let node = node(&["alice"], &add);
            let mut nas = Nas::new(&node);
            let accepted = nas.login("alice", &typed("alice", 0));
            assert_eq!(accepted, Code::AccessAccept, "{server} {bind:?} {:?}", node.attempts());
            assert_eq!(nas.login("LAB\\ALICE", &typed("alice", 1)), Code::AccessAccept);
            assert_eq!(nas.login("alice@lab.test", &typed("alice", 2)), Code::AccessAccept);
            assert_eq!(nas.login("alice", "another password"), Code::AccessReject);
            assert_eq!(node.last_reason(), "wrong password", "{server} {bind:?}");
            // Characters with a meaning in filters and names have none in a user name.
            for name in ["alice)(cn=*", "*", "alice*", "alice\\2a"] {
                assert_eq!(nas.login(name, &typed("alice", 3)), Code::AccessReject, "{name}");
            }
        }
    }
    samba.tool("user unlock alice");
}

/// The domain knows alice by a principal's name that Watchword does not have. She must not pass as
/// an unknown user.
fn by_another_name(samba: &Samba, certificates: &Certificates) {
    samba.tool("user rename alice --upn=alice.liddell@lab.test");
    let template = ["--template", "{user}@lab.test", "--ca-file", &certificates.authority()];
    let server = ["ldap", "corp", "--server", "ldaps://127.0.0.1"];
    let node = node(&["alice"], &[&server[..], &template].concat());
    node.cli(&["application", "edit", "vpn", "--require-user-match", "no"]).done();
    let mut nas = Nas::new(&node);
    let asked = nas.login("alice.liddell", &Samba::password("alice"));
    assert_eq!(asked, Code::AccessChallenge, "{:?}", node.attempts());
    assert_eq!(nas.login("reader", &Samba::password("reader")), Code::AccessAccept, "a stranger");
    samba.tool("user rename alice --upn=alice@lab.test");
}

/// The first part of a UPN may be another account's name, whose password must never count.
fn by_a_upn_with_any_suffix(samba: &Samba, certificates: &Certificates) {
    samba.add(&["pberg", "paul", "tom", "tom2", "kwest"]);
    for (account, upn) in [
        ("pberg", "paul@shop.example"),
        ("tom2", "tom@brand.example"),
        ("kwest", "kim@shop.example"),
    ] {
        samba.modify(account, "userPrincipalName", upn);
    }
    let dir = tempfile::tempdir().expect("a directory");
    let search = by_search(dir.path(), &certificates.authority());
    let server = ["ldap", "corp", "--server", "ldaps://127.0.0.1"];
    let add = [&server[..], &search.each_ref().map(String::as_str)].concat();
    let node = node(&["paul@shop.example", "tom", "kim"], &add);
    let filter = "(|(sAMAccountName={user})(userPrincipalName={user}@brand.example))";
    node.cli(&["directory", "edit", "ldap", "corp", "--filter", filter]).done();
    let mut nas = Nas::new(&node);
    for (name, account, expected) in [
        ("paul@shop.example", "paul", Code::AccessReject),
        ("paul@shop.example", "pberg", Code::AccessChallenge),
        ("paul", "paul", Code::AccessReject),
        ("paul", "pberg", Code::AccessReject),
        ("kim@shop.example", "kwest", Code::AccessChallenge),
        ("tom", "tom2", Code::AccessReject),
        ("tom", "tom", Code::AccessChallenge),
        ("tom@brand.example", "tom", Code::AccessReject),
        ("tom@brand.example", "tom2", Code::AccessReject),
    ] {
        let answer = nas.login(name, &Samba::password(account));
        assert_eq!(answer, expected, "{name} with the password of {account}");
    }
}

/// There are more people than the domain returns in one answer. Each has an id that stays the same
/// when the name changes.
fn everybody_is_listed(samba: &Samba, certificates: &Certificates) {
    const CROWD: usize = 1_100;
    samba.add_crowd(CROWD);
    let dir = tempfile::tempdir().expect("a directory");
    let by_search = by_search(dir.path(), &certificates.authority());
    let by_search = by_search.each_ref().map(String::as_str);
    let server = ["ldap", "corp", "--server", "ldaps://127.0.0.1"];
    let node = node(&[], &[&server[..], &by_search].concat());
    let people = node.cli(&["directory", "users", "corp", "--format", "json"]).json();
    let people = people.as_array().expect("a list");
    let crowd = people.iter().filter(|one| one["entry"].to_string().contains("CN=crowd"));
    assert_eq!(crowd.count(), CROWD);
    let alice = people.iter().find(|one| one["username"] == "alice").expect("she is there");
    assert_eq!(alice["id"].as_str(), samba.attribute("alice", "objectGUID").as_deref());
}

fn reasons_are_told_apart(samba: &Samba, certificates: &Certificates) {
    samba.tool("user disable disabled");
    samba.tool("user setexpiry expired --days=0");
    let password = Samba::password("changing");
    let must_change = "--must-change-at-next-login";
    samba.tool(&format!("user setpassword changing --newpassword='{password}1' {must_change}"));
    samba.tool("domain passwordsettings set --account-lockout-threshold=3");
    let people = ["alice", "disabled", "expired", "changing", "locked"];
    let authority = certificates.authority();
    let server = ["ldap", "corp", "--server", "ldaps://127.0.0.1", "--ca-file", &authority];
    let node = node(&people, &[&server[..], &["--template", "{user}@lab.test"]].concat());
    let test = |name: &str, password: &str| {
        node.cli_with(&["directory", "test", "corp", name], &format!("{password}\n"))
    };
    // When an administrator tries a password, Watchword does not count failures, but the domain
    // does.
    for _ in 0..3 {
        assert!(test("locked", "another").stdout.contains("the password is incorrect"));
    }
    let mut nas = Nas::new(&node);
    for (name, password, reason) in [
        ("disabled", Samba::password("disabled"), "disabled in the directory"),
        ("expired", Samba::password("expired"), "expired in the directory"),
        ("changing", format!("{password}1"), "password must be changed"),
        ("locked", Samba::password("locked"), "locked in the directory"),
        ("alice", "another".to_owned(), "wrong password"),
    ] {
        assert_eq!(nas.login(name, &password), Code::AccessReject, "{name}");
        assert_eq!(node.last_reason(), reason, "{name}");
    }
    assert!(test("alice", &Samba::password("alice")).done().contains("the password is correct"));
    samba.tool("user unlock alice");
}

/// The accounts are as [`reasons_are_told_apart`] has left them.
fn only_windows_gets_a_password_that_it_can_renew(samba: &Samba, certificates: &Certificates) {
    const WINDOWS: &str = "privacyidea-cp/3.8.0 Windows/PC7";
    samba.add_with_expired_password("stale");
    let files = Directory::new().with_https(certificates);
    files.cli(&["init"]).done();
    let node = files.serve();
    let rows =
        ["changing", "stale", "disabled", "locked"].map(|it| format!("{it},{}\n", KEY.of(it).0));
    node.import(&format!("username,hotp_key\n{}", rows.concat()));
    let authority = certificates.authority();
    let add = ["directory", "add", "ldap", "corp", "--server", "ldaps://127.0.0.1"];
    let bind = ["--ca-file", &authority, "--template", "{user}@lab.test"];
    node.cli(&[&add[..], &bind].concat()).done();
    let add = ["application", "add", "privacyidea", "windows", "--address", "127.0.0.1"];
    node.cli(&[&add[..], &["--first-factor", "corp"]].concat()).done();
    let key = node.cli(&["key", "add", "windows", "--format", "json"]).json();
    let (address, key) = (node.https.expect("a port"), key["secret"].as_str().expect("a key"));
    let url = format!("https://{address}/privacyidea/{key}/validate/check");
    let changing = format!("{}1", Samba::password("changing"));
    for (agent, name, password, expected) in [
        (WINDOWS, "changing", changing.clone(), "CHALLENGE"),
        (WINDOWS, "stale", Samba::password("stale"), "CHALLENGE"),
        (WINDOWS, "stale", "another".to_owned(), "REJECT"),
        (WINDOWS, "disabled", Samba::password("disabled"), "REJECT"),
        (WINDOWS, "locked", Samba::password("locked"), "REJECT"),
        ("PAM/1.0.0", "changing", changing, "REJECT"),
    ] {
        let form = format!("user={name}&pass={password}");
        let body = fetch(&url, &["--cacert", &authority, "-A", agent, "--data", &form]).body;
        let answer: serde_json::Value = serde_json::from_str(&body).expect("JSON");
        assert_eq!(answer["result"]["authentication"], expected, "{agent} {name}: {answer}");
    }
}

fn the_domain_locks_nobody(samba: &Samba, certificates: &Certificates) {
    samba.tool("domain passwordsettings set --account-lockout-threshold=4");
    let authority = certificates.authority();
    let server = ["ldap", "corp", "--server", "ldaps://127.0.0.1", "--ca-file", &authority];
    let node = node(&["spared"], &[&server[..], &["--template", "{user}@lab.test"]].concat());
    node.cli(&["settings", "set", "lockout.password_failures", "3"]).done();
    let mut nas = Nas::new(&node);
    let wrong: Vec<Question> =
        (0..20).map(|number| Question::login("spared", &format!("wrong {number}"))).collect();
    for answer in nas.ask_all(&wrong) {
        assert_eq!(answer.code, Code::AccessReject);
    }
    assert_eq!(samba.attribute("spared", "badPwdCount").as_deref(), Some("3"));
    assert_eq!(node.last_reason(), "locked after failed passwords");
    node.cli(&["user", "unblock", "spared"]).done();
    assert_eq!(nas.login("spared", &typed("spared", 0)), Code::AccessAccept);
}

fn when_it_is_gone_nothing_is_decided(samba: &mut Samba, certificates: &Certificates) {
    let authority = certificates.authority();
    let server = ["ldap", "corp", "--server", "ldaps://127.0.0.1", "--ca-file", &authority];
    let node = node(&["alice"], &[&server[..], &["--template", "{user}@lab.test"]].concat());
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("alice", &typed("alice", 0)), Code::AccessAccept);
    samba.kill();
    let login = nas.sealed(&Question::login("alice", &typed("alice", 1)));
    nas.assert_dropped(&node, &login.bytes, "undecided");
    assert_eq!(node.user("alice")["password_failures"], 0);
}

fn by_winbind() {
    let samba = Samba::start(&Certificates::new());
    samba.add(&["alice", "disabled", "changing"]);
    samba.tool("user disable disabled");
    let old = Samba::password("changing");
    let must_change = "--must-change-at-next-login";
    samba.tool(&format!("user setpassword changing --newpassword='{old}1' {must_change}"));
    let Member { ntlm_auth, .. } = &samba.join();
    let add = ["winbind", "corp", "--domain", "LAB", "--ntlm-auth", ntlm_auth];
    let node = node(&["alice", "disabled", "changing"], &add);
    let mut nas = Nas::new(&node);

    // The domain's proof that it knows the password must survive the challenge for the passcode.
    let login = response("alice", &Samba::password("alice"));
    let asked = nas.ask(&question("LAB\\alice", &login));
    assert_eq!(asked.code, Code::AccessChallenge, "{:?}", node.attempts());
    let sent = nas.sealed(&Question::login("alice", &KEY.passcode(0)).answering(&asked));
    nas.send(&sent.bytes);
    let accept = nas.receive(&sent);
    assert_eq!(accept.code, Code::AccessAccept);
    let said = said_here(&accept, &sent);
    // The device knows the password, so it can calculate the proof and both keys itself.
    let expected = login.success("alice", &NtHash::of(&Samba::password("alice")).session_key());
    let expected = vendor::microsoft_in(relay::attributes(&expected));
    let expected: Vec<_> = expected.map(|sub| (sub.kind, sub.value.to_vec())).collect();
    for kind in [MS_CHAP2_SUCCESS, 16, 17] {
        assert!(value(&said, kind).is_some() && value(&said, kind) == value(&expected, kind));
    }
    assert_eq!(nas.login("alice", &typed("alice", 1)), Code::AccessAccept, "by a typed password");

    let mut refused = |name: &str, password: &str| {
        let sent = nas.sealed(&question(name, &response(name, password)));
        nas.send(&sent.bytes);
        let reject = nas.receive(&sent);
        assert_eq!(reject.code, Code::AccessReject, "{name}");
        let said = said_here(&reject, &sent);
        String::from_utf8_lossy(&value(&said, MS_CHAP_ERROR).expect("told")[1..]).into_owned()
    };
    assert!(refused("alice", "another").starts_with("E=691"));
    assert!(refused("disabled", &Samba::password("disabled")).starts_with("E=647"));
    assert!(refused("changing", &format!("{old}1")).starts_with("E=648"));
    assert_eq!(node.last_reason(), "password must be changed");

    let new = format!("{old}-2");
    let (password, hash) = change_of(&format!("{old}1"), &new);
    let login = response("changing", &new);
    let change = relay::attributes(&login.to_change(&password, &hash))
        .fold(Question::named("changing"), |asked, found| asked.with(found.kind, found.value));
    node.cli(&["user", "bypass", "changing", "--reason", "test"]).done();
    assert_eq!(nas.ask(&change).code, Code::AccessAccept, "{:?}", node.attempts());
    let asked = nas.ask(&question("changing", &response("changing", &new)));
    assert_eq!(asked.code, Code::AccessChallenge, "the new password is the one");
}

/// Encrypts a new password with the old one, and the old one with the new one, as a device does
/// (RFC 2759 sections 8.9 and 8.12). Samba's own code does the arithmetic.
fn change_of(old: &str, new: &str) -> ([u8; 516], [u8; 16]) {
    let program = "import os, sys\n\
        from samba.crypto import arcfour_crypt_blob, des_crypt_blob_16, md4_hash_blob\n\
        old, new = (text.encode('utf-16-le') for text in sys.argv[1:])\n\
        hashes = [md4_hash_blob(text) for text in (old, new)]\n\
        clear = os.urandom(512 - len(new)) + new + len(new).to_bytes(4, 'little')\n\
        print(arcfour_crypt_blob(clear, hashes[0]).hex())\n\
        print(des_crypt_blob_16(hashes[0], hashes[1][:14]).hex())\n";
    let mut python = Command::new("/usr/bin/python3");
    let said = run(python.args(["-c", program, old, new]), "").done();
    let mut lines = said.lines().map(|line| data_encoding::HEXLOWER.decode(line.as_bytes()));
    let mut next = || lines.next().expect("a line").expect("hexadecimal");
    let (password, hash) = (next(), next());
    (password.try_into().expect("516 bytes"), hash.try_into().expect("16 bytes"))
}

/// The first part of one user's UPN is the account name of another.
fn by_winbind_with_a_upn() {
    const UPN: &str = "paul.berg@example.com";
    let certificates = Certificates::new();
    let samba = Samba::start(&certificates);
    samba.add(&["reader", "pberg", "paul.berg"]);
    let (member, node) = (samba.join(), Node::start());
    // `user rename` takes only the domain's own suffix.
    let edit = format!("#!/bin/sh\nsed -i s/pberg@lab.test/{UPN}/ \"$1\"\n");
    let editor = node.directory().write_file("editor", &edit);
    run(Command::new("chmod").arg("+x").arg(&editor), "").done();
    samba.tool(&format!("user edit pberg --editor={}", editor.display()));
    samba.tool("user rename pberg --mail-address=paul.berg@mail.example");
    let search = by_search(&node.directory().path(""), &certificates.authority());
    let ldap = ["directory", "add", "ldap", "corp", "--server", "ldaps://127.0.0.1"];
    node.cli(&[&ldap[..], &search.each_ref().map(String::as_str)].concat()).done();
    node.cli(&["sync", "add", "corp"]).done();
    node.cli(&["sync", "rule", "add", "corp", "--filter", "(sAMAccountName=pberg)", "--yes"])
        .done();
    node.cli(&["sync", "run", "corp"]).done();
    let winbind = ["directory", "add", "winbind", "domain", "--domain", "LAB", "--ntlm-auth"];
    node.cli(&[&winbind[..], &[&member.ntlm_auth]].concat()).done();
    node.add_client("wifi", "127.0.0.1", &["--first-factor", "domain", "--second-factor", "none"]);

    let mut nas = Nas::new(&node);
    for name in [UPN, "paul.berg@mail.example", "pberg"] {
        let mut with_password_of =
            |account| nas.ask(&question(name, &response(name, &Samba::password(account)))).code;
        assert_eq!(with_password_of("paul.berg"), Code::AccessReject, "{name}");
        assert_eq!(with_password_of("pberg"), Code::AccessAccept, "{name}");
    }

    // This directory puts the domain back, so it needs the first part of the UPN.
    let by_upn = ["directory", "add", "ldap", "upn", "--server", "ldaps://127.0.0.1"];
    let template = ["--template", "{user}@example.com", "--ca-file", &certificates.authority()];
    node.cli(&[&by_upn[..], &template].concat()).done();
    node.cli(&["application", "edit", "wifi", "--first-factor", "upn"]).done();
    assert_eq!(nas.login(UPN, &Samba::password("pberg")), Code::AccessAccept);
}

#[test]
#[ignore = "slow"]
fn people_of_a_domain_log_in_by_ldap() {
    in_namespaces(by_ldap);
}

#[test]
#[ignore = "slow"]
fn people_of_a_domain_log_in_by_ms_chap_and_change_expired_passwords() {
    in_namespaces(by_winbind);
}

#[test]
#[ignore = "slow"]
fn winbind_checks_the_account_of_a_synced_user_whichever_name_is_typed() {
    in_namespaces(by_winbind_with_a_upn);
}
