//! Expired passwords are changed in the sign-in: at OpenLDAP with its password policy, and at Samba as
//! Active Directory.

use serde_json::{Value, json};
use watchword_api::SDK_PATH;
use watchword_radius::packet::Code;

use crate::harness::{
    Certificates, Directory, KEY, Nas, Node, PEOPLE, READER, Samba, Slapd, fetch, in_namespaces,
};

const NEW: &str = "Quite-another-0ne";

/// A node whose portal and client `vpn` ask a directory.
struct Portal<'a> {
    node: Node,
    certificates: &'a Certificates,
}

impl<'a> Portal<'a> {
    /// `directory` has its server, base, filter and account. `people` get tokens.
    fn start(
        certificates: &'a Certificates,
        directory: &[&str],
        account_password: &str,
        people: &[&str],
    ) -> Self {
        let files = Directory::new().with_https(certificates);
        files.cli(&["init"]).done();
        let node = files.serve();
        let rows: String =
            people.iter().map(|name| format!("{name},{}\n", KEY.of(name).0)).collect();
        node.import(&format!("username,hotp_key\n{rows}"));
        let secret = node.directory().write_file("reader", account_password).display().to_string();
        let add = ["directory", "add", "ldap", "corp", "--account-password-file", &secret];
        node.cli(&[&add[..], directory].concat()).done();
        node.cli(&["application", "edit", "portal", "--first-factor", "corp"]).done();
        node.add_client("vpn", "127.0.0.1", &["--first-factor", "corp"]);
        Self { node, certificates }
    }

    fn post(&self, path: &str, mut body: Value) -> Value {
        body["portal"] = json!(true);
        let url = format!("https://{}{SDK_PATH}{path}", self.node.https.expect("it has the port"));
        let (authority, body) = (self.certificates.authority(), body.to_string());
        let answer = fetch(&url, &["--cacert", &authority, "--json", &body]);
        serde_json::from_str(&answer.body).unwrap_or_else(|_| panic!("{answer:?}"))
    }

    fn begin(&self, name: &str, password: &str) -> Value {
        self.post("/sessions", json!({ "username": name, "password": password }))["login"].clone()
    }

    /// Shows both factors, and returns the id of the sign-in, which asks for a new password.
    fn reach_form(&self, name: &str, password: &str, is_reset: bool) -> Value {
        let asked = self.begin(name, password);
        assert_eq!(asked["asks"], "passcode", "{name}: {asked}");
        let answer = json!({ "login": asked["id"], "passcode": KEY.of(name).passcode(0) });
        let due = self.post("/sessions", answer);
        assert_eq!((&due["login"]["asks"], &due["secret"]), (&json!("password"), &Value::Null));
        let form = self.post("/sessions/password", json!({ "login": due["login"]["id"] }));
        assert_eq!(form["asks"]["is_reset"], is_reset, "{name}: {form}");
        due["login"]["id"].clone()
    }

    fn renew(&self, login: &Value, new: &str) -> Value {
        self.post("/sessions/password", json!({ "login": login, "password": new }))
    }

    #[track_caller]
    fn assert_refused(&self, login: &Value, new: &str, why: &str) {
        let said = self.renew(login, new);
        assert!(said["detail"].as_str().is_some_and(|it| it.contains(why)), "{new}: {said}");
    }

    /// Changes the password by two clicks. Then only the new one counts, also at the VPN.
    #[track_caller]
    fn assert_changed(&self, login: &Value, name: &str) {
        let changed = self.renew(login, NEW);
        assert_eq!(self.renew(login, NEW), changed);
        let signed_in = self.post("/sessions", json!({ "login": changed["login"] }));
        assert!(signed_in["secret"].is_string(), "{name}: {changed} {signed_in}");
        assert_eq!(self.vpn(name, NEW), Code::AccessAccept, "{name}");
    }

    fn vpn(&self, name: &str, password: &str) -> Code {
        Nas::new(&self.node).login(name, &format!("{password},{}", KEY.of(name).passcode(1)))
    }
}

/// People whose passwords were reset or are years old, each under a policy of the same name.
fn slapd(certificates: &Certificates, who_writes: &str) -> Slapd {
    let old = "pwdChangedTime: 20200101000000Z";
    let people = [
        ("reset", "pwdReset: TRUE", "pwdMustChange: TRUE"),
        ("grace", old, "pwdGraceAuthNLimit: 9"),
        ("expired", old, "pwdGraceAuthNLimit: 0"),
        ("young", old, "pwdGraceAuthNLimit: 9\npwdMinAge: 2000000000"),
    ];
    let entries = people.map(|(name, state, rule)| {
        let policy = format!("cn={name},{PEOPLE}");
        let earlier = "pwdHistory: 20190101000000Z#1.3.6.1.4.1.1466.115.121.1.40#14#An-earlier-0ne";
        let more = format!("pwdPolicySubentry: {policy}\n{state}\n{earlier}\n");
        format!(
            "dn: {policy}\nobjectClass: device\nobjectClass: pwdPolicy\ncn: {name}\n\
             pwdAttribute: userPassword\npwdMaxAge: 86400\npwdCheckQuality: 2\npwdMinLength: 12\n\
             pwdInHistory: 3\npwdSafeModify: TRUE\n{rule}\n\n{}",
            Slapd::person(name, &more)
        )
    });
    let access = format!("access to attrs=userPassword {who_writes} by anonymous auth by * none\n");
    Slapd::load(certificates, &access, &entries.concat())
}

fn at_slapd<'a>(certificates: &'a Certificates, server: &[&str]) -> Portal<'a> {
    let search = ["--base", PEOPLE, "--filter", "(uid={user})", "--account", READER.0];
    let people = ["reset", "grace", "expired", "young"];
    Portal::start(certificates, &[server, &search].concat(), READER.1, &people)
}

fn by_openldap() {
    let (certificates, password) = (Certificates::new(), Slapd::password);
    let authority = certificates.authority();
    let server = slapd(&certificates, "by self write");
    let portal = at_slapd(&certificates, &["--server", &server.ldaps, "--ca-file", &authority]);
    assert_eq!(portal.vpn("reset", &password("reset")), Code::AccessReject);
    assert_eq!(portal.node.last_reason(), "password must be changed");
    assert_eq!(portal.begin("expired", "a guess")["status"], "refused");
    assert_eq!(portal.node.last_reason(), "wrong password");

    for (name, is_reset) in [("reset", true), ("grace", false)] {
        let login = portal.reach_form(name, &password(name), is_reset);
        portal.assert_refused(&login, "Too-sh0rt", "too short");
        portal.assert_refused(&login, "An-earlier-0ne", "used this password before");
        portal.assert_changed(&login, name);
    }
    let login = portal.reach_form("young", &password("young"), false);
    portal.assert_refused(&login, NEW, "too recently");
    let login = portal.reach_form("expired", &password("expired"), false);
    portal.assert_refused(&login, NEW, "cannot be changed here");

    // Without grace logins, the account that searches passes the change on.
    let server = slapd(&certificates, &format!("by dn.exact=\"{}\" write", READER.0));
    let portal = at_slapd(&certificates, &["--server", &server.ldap, "--ca-file", &authority]);
    let login = portal.reach_form("expired", &password("expired"), false);
    portal.assert_refused(&login, "Too-sh0rt", "too short");
    portal.assert_changed(&login, "expired");

    let portal = at_slapd(&certificates, &["--server", &server.ldap, "--unprotected", "yes"]);
    assert_eq!(portal.begin("reset", &password("reset"))["advice"], "change_password");
    assert_ne!(portal.begin("reset", "a guess")["advice"], "change_password");
}

fn by_samba() {
    let certificates = Certificates::new();
    let (samba, people) = (Samba::start(&certificates), ["newbie", "quicker", "moved", "aged"]);
    samba.add(&["newbie", "quicker", "moved", "reader"]);
    samba.add_with_expired_password("aged");
    let given = "Given-by-the-he1p-desk";
    for name in &people[..3] {
        samba.tool(&format!(
            "user setpassword {name} --newpassword={given} --must-change-at-next-login"
        ));
    }
    samba.tool("domain passwordsettings set --min-pwd-length=11");
    let directory = [
        "--server",
        "ldaps://127.0.0.1",
        "--ca-file",
        &certificates.authority(),
        "--base",
        "dc=lab,dc=test",
        "--filter",
        "(sAMAccountName={user})",
        "--account",
        "reader@lab.test",
    ];
    let portal = Portal::start(&certificates, &directory, &Samba::password("reader"), &people);
    assert_eq!(portal.vpn("newbie", given), Code::AccessReject);
    assert_eq!(portal.node.last_reason(), "password must be changed");

    let login = portal.reach_form("newbie", given, true);
    portal.assert_refused(&login, "Too-sh0rt", "at least 11 characters");
    portal.assert_refused(&login, "nothingbutletters", "too simple");
    portal.assert_refused(&login, &Samba::password("newbie"), "used this password before");
    portal.assert_changed(&login, "newbie");

    // The directory has made the change, but its answer was lost.
    let login = portal.reach_form("quicker", given, true);
    samba.tool(&format!("user setpassword quicker --newpassword={NEW}"));
    portal.assert_changed(&login, "quicker");

    let login = portal.reach_form("moved", given, true);
    samba.tool("user setpassword moved --newpassword=Set-e1sewhere-meanwhile");
    assert_eq!(portal.renew(&login, NEW)["status"], 404);
    assert_eq!(portal.node.user("moved")["password_failures"], 1);

    let login = portal.reach_form("aged", &Samba::password("aged"), false);
    portal.assert_changed(&login, "aged");
}

#[test]
#[ignore = "slow"]
fn an_expired_password_is_changed_at_openldap_by_its_policy() {
    by_openldap();
}

#[test]
#[ignore = "slow"]
fn an_expired_password_is_changed_at_active_directory_by_its_policy() {
    in_namespaces(by_samba);
}
