//! Who may open which page, and what a help desk for one group sees there.

use std::path::Path;

use serde_json::{Value, json};
use watchword_base::clock;
use watchword_front_pages::console_pages;

use crate::delivery::app::{address, node};
use crate::harness::{Certificates, Fetched, KEY, Nas, Node, Question, SECRET, fetch};

const PASSWORD: &str = "correct horse";
const ROLES: [&str; 4] = ["owner", "administrator", "helpdesk", "auditor"];
/// The number of the sign-in whose details are opened.
const SIGN_IN: &str = "2";

/// Somebody who has signed in.
pub(super) struct Desk<'a> {
    node: &'a Node,
    authority: String,
    pub(super) secret: String,
}

impl<'a> Desk<'a> {
    /// Adds somebody with this role, who is called like it.
    pub(super) fn new(
        node: &'a Node,
        certificates: &Certificates,
        role: &str,
        more: &[&str],
    ) -> Self {
        node.import(&format!("username,password,hotp_key\n{role},{PASSWORD},{}\n", KEY.of(role).0));
        node.cli(&[&["admin", "add", role, "--role", role], more].concat()).done();
        let mut desk = Self { node, authority: certificates.authority(), secret: String::new() };
        let typed =
            json!({"username": role, "password": PASSWORD, "passcode": KEY.of(role).passcode(0)});
        let session = desk.api("/sessions", &["--json", &typed.to_string()]);
        desk.secret = session["secret"].as_str().expect("a session").to_owned();
        desk
    }

    /// The same person at another node.
    pub(super) fn at(&self, node: &'a Node) -> Self {
        Self { node, authority: self.authority.clone(), secret: self.secret.clone() }
    }

    pub(super) fn ask(&self, path: &str, more: &[&str]) -> Fetched {
        let (cookie, bearer) = (
            format!("watchword={}", self.secret),
            format!("Authorization: Bearer {}", self.secret),
        );
        let fixed = ["--cacert", &self.authority, "--cookie", &cookie, "--header", &bearer];
        fetch(&format!("{}{path}", address(self.node)), &[&fixed[..], more].concat())
    }

    pub(super) fn api(&self, path: &str, more: &[&str]) -> Value {
        serde_json::from_str(
            &self.ask(&format!("/MultiFactorAuthWebServiceSdk/v1{path}"), more).body,
        )
        .expect("JSON")
    }

    pub(super) fn send(&self, page: &str, form: &str) -> Fetched {
        self.ask(
            &format!("/admin{page}"),
            &["--header", "Sec-Fetch-Site: same-origin", "--data", form],
        )
    }

    /// Opens a page, or sends an empty form to one that only takes forms. Of a live view it reads the head.
    pub(super) fn open(&self, page: &str) -> Fetched {
        let said = self.ask(
            &format!("/admin{page}"),
            if page.starts_with("/live") { &["--head"] } else { &[] },
        );
        // Such a page leads to the overview.
        if said.status == 303 && !page.contains("find=") { self.send(page, "") } else { said }
    }
}

#[test]
fn the_table_shows_who_may_open_which_page() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let desks = ROLES.map(|role| Desk::new(&node, &certificates, role, &[]));
    let mut rows = vec![
        format!("| page | permission | {} |", ROLES.join(" | ")),
        format!("|---|{}", "---|".repeat(ROLES.len() + 1)),
    ];
    for (page, permission) in console_pages() {
        let path = page.replace("{name}", "jo").replace("{number}", SIGN_IN);
        let cells = desks.each_ref().map(|desk| match desk.open(&path).status {
            403 => " |",
            200 | 409 | 422 => " yes |",
            // Its button needs no field, and leads back to its page.
            303 if ["/revoke-pass", "/disconnect", "/retry"]
                .iter()
                .any(|it| page.ends_with(it)) =>
            {
                " yes |"
            }
            status => panic!("{page}: {status}"),
        });
        rows.push(format!("| `{page}` | {permission} |{}", cells.concat()));
    }
    let manual = std::fs::read_to_string(
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/console/permissions.txt"),
    );
    let table = rows.join("\n");
    assert!(
        manual.expect("the page").trim_end().ends_with(&table),
        "tests/it/console/permissions.txt must end with:\n{table}\n"
    );
}

#[test]
fn a_help_desk_for_one_group_sees_finds_and_counts_nobody_else() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    node.import(
        "username,full_name,groups,phone\nours,Seen,sales,\ntheirs,Hidden,board,+442079460123\n",
    );
    node.add_client("gateway", "127.0.0.2", &[]);
    let mut nas = Nas::at("127.0.0.2", node.radius, SECRET);
    for name in ["ours", "theirs", "theirs", "stranger"] {
        nas.ask(&Question::login(name, "wrong"));
    }
    node.cli(&["user", "block", "theirs", "--reason", "Hidden"]).done();
    let deadline = clock::rfc3339(clock::now().plus_ms(3_600_000));
    node.cli(&[
        "campaign",
        "add",
        "wave",
        "--all-users",
        "--goal",
        "enrol",
        "--deadline",
        &deadline,
    ])
    .done();
    let desk = Desk::new(&node, &certificates, "helpdesk", &["--group", "sales"]);

    let everywhere = console_pages().map(|(page, _)| page).chain([
        "/",
        "/people?q=hid",
        "/people?status=blocked",
        "/people?q=7946",
        "/reports/enrolment?csv=yes",
        "/reports/usage?csv=yes",
    ]);
    let mut all = String::new();
    for page in everywhere.filter(|page| !page.starts_with("/live")) {
        let page = page.replace("applications/named/{name}", "applications/named/gateway");
        let page = page.replace("campaigns/named/{name}", "campaigns/named/wave");
        let page = page.replace("{number}", SIGN_IN);
        let [known, unknown] = ["theirs", "nobody"].map(|name| {
            let said = desk.open(&page.replace("{name}", name));
            // Each page gives its forms another id.
            let id = said.body.split(r#"name="form-id" value=""#).nth(1);
            let id = id.and_then(|behind| behind.split('"').next()).unwrap_or_default();
            (said.status, said.body.replace(id, "").replace(&format!("named/{name}"), ""))
        });
        assert!(!page.contains("{name}") || known == unknown, "{page} tells who exists: {known:?}");
        // The files are UTF-16.
        all += &known.1.replace('\0', "");
    }
    let live = format!("{}/admin/live/sign-ins", address(&node));
    let mut curl = std::process::Command::new("curl");
    curl.args([
        "--silent",
        "--no-buffer",
        "--cacert",
        &desk.authority,
        "--cookie",
        &format!("watchword={}", desk.secret),
        &live,
    ]);
    let live = crate::harness::Process::spawn("a live view", &mut curl);
    live.wait_for_output("the sign-ins so far", |line| line.contains("ours").then_some(()));
    for name in ["theirs", "OURS"] {
        nas.ask(&Question::login(name, "wrong"));
    }
    live.wait_for_output("the next sign-in", |line| line.contains("OURS").then_some(()));
    all += &live.output();
    assert!(all.contains("Seen"));
    for secret in ["theirs", "Hidden", "board", "0123", "stranger"] {
        assert!(
            !all.contains(secret),
            "{secret}: {:?}",
            all.lines().find(|line| line.contains(secret))
        );
    }

    let (people, logins) = (desk.api("/reports/people", &[]), desk.api("/reports/logins", &[]));
    assert_eq!(
        (&people["all"]["total"], &people["all"]["status"]["blocked"]),
        (&json!(1), &json!(0))
    );
    assert_eq!(
        logins["reasons"].as_object().expect("reasons").values().collect::<Vec<_>>(),
        [&json!(2)]
    );
    for act in ["verify", "invite", "unlock", "sign-out"] {
        assert_eq!(
            desk.send("/people/named/theirs/help", &format!("act={act}")).status,
            409,
            "{act}"
        );
    }
    desk.send("/people/bulk", "act=unlock&name=theirs");
    assert_eq!(desk.api("/jobs", &[])["jobs"][0]["counts"]["refused"], 1);
    for name in ["ours", "theirs"] {
        node.cli(&["method", "invite", name]).done();
    }
    desk.send("/people/bulk", "act=end-invitation&name=ours&name=theirs");
    let jobs = desk.api("/jobs", &[]);
    let job =
        jobs["jobs"].as_array().into_iter().flatten().find(|it| it["action"] == "end-invitation");
    let id = job.and_then(|it| it["id"].as_str()).expect("a job that waits for its start");
    desk.send(&format!("/people/jobs/named/{id}"), "do=start");
    while desk.api("/jobs", &[]).to_string().contains("running") {}
    let is_invited = |name| node.user(name)["invited_until"].is_string();
    assert_eq!(["ours", "theirs"].map(is_invited), [false, true]);
    let phone = node.user("theirs")["devices"][0]["id"].as_str().expect("a telephone").to_owned();
    for path in [format!("/methods/{phone}/test"), "/users/theirs/verifications".to_owned()] {
        assert_eq!(desk.api(&path, &["--json", "{}"])["status"], 403, "{path}");
    }
    assert_eq!(node.user("theirs")["state"], "blocked");

    node.import("username,groups\nann@a.example,board\nann@b.example,board\n");
    for path in ["/users/", "/attempts?user="] {
        for name in ["theirs", "nobody", "ann"] {
            let answer = desk.api(&format!("{path}{name}"), &[]);
            assert_eq!(answer["status"], 403, "{path}{name}: {answer}");
        }
    }

    // A login finds the only user of a name, whatever the domain.
    node.import("username,groups\nzoe@a.example,board\n");
    let test = |name: &str| {
        desk.api(
            "/test",
            &["--json", &json!({"username": name, "credential": "wrong"}).to_string()],
        )
    };
    assert_eq!(test("ours")["outcome"], "reject");
    for name in ["theirs", "nobody", "ann", "zoe@b.example"] {
        assert_eq!(test(name)["status"], 403, "{name}");
    }
}

#[test]
fn an_administrator_for_one_group_finds_nobody_else_by_names_imports_or_serial_numbers() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    node.import(
        "username,groups\nours,sales\ntheirs,board\nzoe@a.example,board\nleft@a.example,\n",
    );
    node.cli(&["user", "delete", "left@a.example", "--yes"]).done();
    node.import("username,groups\nleft@b.example,sales\n");
    let boss = Desk::new(&node, &certificates, "administrator", &["--group", "sales"]);
    let owner = Desk::new(&node, &certificates, "owner", &[]);
    let send = |desk: &Desk<'_>, method: &str, path: &str, body: Value| {
        desk.api(path, &["--request", method, "--json", &body.to_string()])
    };
    let token = |serial: &str, name: &str| json!([{"username": name, "device": {"kind": "hotp", "serial": serial, "key": KEY.of(serial).0}}]);
    send(&owner, "PATCH", "/users/theirs/names", json!({"add": ["alias@a.example"]}));
    send(&owner, "POST", "/stock", token("T1", "theirs"));
    assert_eq!(node.user("theirs")["devices"][0]["serial"], "T1");

    // The other Zoe could no longer log in by her bare name.
    let name = "zoe@b.example";
    assert_eq!(send(&boss, "PATCH", "/users/ours/names", json!({"add": [name]}))["status"], 403);
    assert_eq!(send(&boss, "PATCH", "/users/ours", json!({"username": name}))["status"], 403);
    assert_eq!(send(&boss, "PATCH", "/users/ours", json!({"full_name": "O"}))["full_name"], "O");

    let about = |name: &str| {
        [
            send(&boss, "POST", "/import", json!([{"user": {"username": name}}]))["status"].take(),
            send(&boss, "POST", "/stock", token("T2", name)),
            boss.api(&format!("/users?after={name}"), &[]),
        ]
    };
    assert_eq!(about("alias"), about("alibi"));
    assert_eq!(about("alias")[0], 403);
    let taken = send(&boss, "POST", "/stock", token("T1", "ours")).to_string();
    assert!(taken.contains("users.edit"), "{taken}");
    for serial in ["T1", "T9"] {
        assert_eq!(
            boss.api(&format!("/methods/{serial}"), &["--request", "DELETE"])["status"],
            404
        );
    }
    assert!(node.cli(&["status", "--as", "ours"]).refused().contains("nodes.see"));

    let namesakes =
        |desk: &Desk<'_>| desk.api("/users/left/data", &[])["namesakes"].as_array().map(Vec::len);
    assert_eq!([&boss, &owner].map(namesakes), [Some(0), Some(1)]);
    node.import("username\nzoe@b.example\n");
    assert_eq!(owner.api("/users/zoe@a.example/data", &[])["user"]["groups"], json!(["board"]));
}

#[test]
fn the_counts_of_a_help_desk_follow_new_logins_and_people_who_change_their_groups() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    node.import("username,groups\nstays,sales\nmoves,board\n");
    node.add_client("gateway", "127.0.0.2", &[]);
    let mut nas = Nas::at("127.0.0.2", node.radius, SECRET);
    let desk = Desk::new(&node, &certificates, "helpdesk", &["--group", "sales"]);
    let mut refused_after = |names: &[&str]| -> u64 {
        names.iter().for_each(|name| drop(nas.ask(&Question::login(name, "wrong"))));
        let report = desk.api("/reports/logins", &[]);
        report["reasons"].as_object().expect("reasons").values().filter_map(Value::as_u64).sum()
    };
    assert_eq!(refused_after(&["stays", "moves", "moves"]), 1);
    assert_eq!(refused_after(&["stays", "moves"]), 2);
    node.cli(&["user", "edit", "moves", "--group", "sales"]).done();
    assert_eq!(refused_after(&[]), 5);
    node.cli(&["user", "edit", "stays", "--group", "board"]).done();
    assert_eq!(refused_after(&["stays"]), 3);
}

#[test]
fn a_page_offers_nothing_that_the_nodes_would_refuse() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    node.import("username,groups\nours,sales\n");
    node.cli(&["group", "add", "board"]).done();
    let limited = Desk::new(&node, &certificates, "administrator", &["--group", "sales"]);
    let owner = Desk::new(&node, &certificates, "owner", &[]);
    let [few, all] = [&limited, &owner].map(|desk| desk.open("/people").body);
    for offer in ["people/import", "people/add", "Add to group"] {
        assert!(all.contains(offer) && !few.contains(offer), "{offer}");
    }
    let plan =
        |value| owner.send("/settings/apply", &format!(r#"values={{"block.days":"{value}"}}"#));
    let (bad, good) = (plan("soon"), plan("7"));
    let says_why = bad.body.contains("block.days must be a whole number");
    assert!(says_why && !bad.body.contains("Apply"), "{}", bad.body);
    assert!(good.body.contains("Apply"), "{}", good.body);
    assert_eq!(owner.api("/settings/history", &[])["items"].to_string().find("block.days"), None);
    let again =
        owner.send("/administrators/add", "user=Administrator&role=administrator&groups=board");
    assert!(again.body.contains("already has this role for sales"), "{}", again.body);
    assert!(owner.open("/sign-ins?hours=2h").body.contains("is not a whole number"));
}

#[test]
fn neither_another_site_nor_a_session_of_the_portal_acts_in_the_console() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let mut desk = Desk::new(&node, &certificates, "owner", &[]);
    let delete = "/admin/people/named/jo/delete";
    assert_eq!(
        desk.ask(delete, &["--header", "Origin: https://evil.example", "--data", ""]).status,
        403
    );
    let page = desk.ask(delete, &["--include"]).body;
    assert!(page.contains("frame-ancestors 'none'") && page.contains("no-store"), "{page}");
    let typed = json!({"username": "owner", "password": PASSWORD, "passcode": KEY.of("owner").passcode(1), "portal": true});
    desk.secret = desk.api("/sessions", &["--json", &typed.to_string()])["secret"]
        .as_str()
        .expect("a session")
        .to_owned();
    assert_eq!(desk.send("/people/named/jo/delete", "").status, 403);
    assert_eq!(node.user("jo")["state"], "enabled");
}
