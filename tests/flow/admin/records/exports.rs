//! Each export of logs or personal data has one audit record, and no look at a list has any.

use std::time::Duration;

use serde_json::Value;
use watchword_api::{self as api, AuditQuery, AuditView, PAGE_MAX};
use watchword_core::Command;
use watchword_core::format::FEATURE_LEVEL;

use super::ann_as;
use crate::harness::{
    Call, Outcome as _, Question, Scene, flow, flow_at_level, flow_of_three, text,
};

const AS_FILE: &[(&str, &str)] = &[("watchword-export", "yes")];
const READER: [&str; 4] = ["logins.see", "changes.see", "users.see", "users.edit"];

/// Each export so far, as `WHO: WHAT [FILTER]`.
async fn exports(at: &Scene) -> Vec<String> {
    let query = AuditQuery { action: text("export"), limit: Some(PAGE_MAX), ..Default::default() };
    let line = |record: &AuditView| {
        let field = |name: &str| {
            let found = record.fields.iter().find(|field| field.field == name);
            found.and_then(|field| field.after.clone()).unwrap_or_default()
        };
        format!("{}: {} [{}]", record.by, field("export"), field("filter"))
    };
    at.perform(api::ListChanges { query }).await.done().items.iter().map(line).collect()
}

/// All reads share one idempotency key, which must hide none of them.
fn read(key: &str, path: &str) -> Call {
    let route = format!("GET {path}");
    Call { secret: key.to_owned(), key: "same".to_owned(), route, body: String::new() }
}

async fn get(at: &Scene, key: &str, path: &str) -> Value {
    let reply = at.send(&read(key, path)).await;
    assert_eq!(reply.status, 200, "{path}: {reply:?}");
    reply.body
}

async fn fill_sign_in_log(at: &Scene, application: &str, count: usize) {
    let vpn = at.client(application).await;
    at.user("jo").with_password("correct horse").await;
    at.edit_client(application, |it| it.second_factor = text("none")).await.done();
    for _ in 0..count {
        vpn.ask(&Question::login("jo", "correct horse")).await;
    }
}

#[test]
fn each_console_download_has_one_record_and_its_page_has_none() {
    flow(async |at| {
        fill_sign_in_log(&at, "vpn", 3).await;
        let mut tab = ann_as(&at, "owner").await;
        let mut expected = Vec::new();
        for (page, file, record) in [
            ("/sign-ins", "/sign-ins/export?client=vpn", "sign-in log [since="),
            ("/audit", "/audit/export?action=user", "audit log ["),
            ("/people", "/people/export", "user list []"),
            ("/people/former?name=jo", "/people/named/jo/data/file", "personal data [user=jo]"),
            ("/reports/evidence", "/reports/evidence?csv=yes", "evidence report [period="),
            ("/administrators", "/administrators?csv=yes", "administrator list []"),
            ("/security", "/security/export", "security check []"),
            ("/security/exposed", "/security/exposed/export", "exposed secrets []"),
            ("/audit/review?by=ann", "/audit/review?by=ann&csv=yes", "change review ["),
            // It is made of three lists.
            ("/reports/fraud", "/reports/fraud?csv=yes", ""),
        ] {
            tab.open(page).await;
            assert_eq!(tab.status, 200, "{page}");
            assert_eq!(exports(&at).await.len(), expected.len(), "{page} is a view");
            let loaded = tab.ask(&tab.to(file, None)).await;
            assert!(loaded.headers.contains_key("content-disposition"), "{file}: {}", loaded.text);
            expected.push(format!("ann: {record}"));
            let found = exports(&at).await;
            assert_eq!(found.len(), expected.len(), "{file}: {found:#?}");
            assert!(found.iter().zip(&expected).all(|(it, is)| it.starts_with(is)), "{found:#?}");
        }
        tab.open("/audit?action=export").await;
        let found = exports(&at).await.join("\n");
        for filter in ["client=vpn", "action=user", "by=ann"] {
            assert!(found.contains(filter), "{found}");
        }
        let shown = tab.page.text();
        assert!(shown.contains("sign-in log") && shown.contains("data about jo"), "{shown}");
    });
}

#[test]
fn paging_through_a_log_has_one_record_at_any_page_size() {
    flow(async |at| {
        fill_sign_in_log(&at, "vpn", 130).await;
        let key = at.shop_key(&READER).await;
        let mut random = fastrand::Rng::with_seed(48);
        for round in 1..=12 {
            let headers = if random.bool() { AS_FILE } else { &[] };
            let is_forwards = random.bool();
            let mut cursor = if is_forwards { "from=0".to_owned() } else { String::new() };
            let mut records = 0;
            while records < 130 {
                let limit = [7, 60, 100, 1_000][random.usize(..4)];
                let path = format!("/attempts?client=vpn&limit={limit}&{cursor}");
                let page = at.send_with(&read(&key, &path), headers).await.body;
                let items = page["items"].as_array().expect("a list");
                assert!(!items.is_empty(), "{path}: {page}");
                records += items.len();
                cursor = match is_forwards {
                    true => format!("from={}", page["next"]),
                    false => format!("before={}", items[0]["number"]),
                };
            }
            assert_eq!(exports(&at).await, vec!["shop: sign-in log [client=vpn]"; round]);
        }
    });
}

#[test]
fn second_page_and_file_are_exports_however_few_records_they_have() {
    flow(async |at| {
        fill_sign_in_log(&at, "vpn", 3).await;
        at.user("kim").await;
        let key = at.shop_key(&READER).await;
        let newest = get(&at, &key, "/attempts?limit=1").await;
        let oldest = get(&at, &key, "/attempts?accepted=true&limit=1&from=0").await;
        let users = get(&at, &key, "/users?limit=1").await;
        assert_eq!(exports(&at).await, [""; 0]);

        let after = users["next"].as_str().expect("a further page");
        for path in [
            format!("/attempts?limit=1&before={}", newest["items"][0]["number"]),
            format!("/attempts?accepted=true&limit=1&from={}", oldest["next"]),
            format!("/users?limit=1&after={after}"),
        ] {
            get(&at, &key, &path).await;
        }
        at.send_with(&read(&key, "/attempts?client=vpn&limit=1"), AS_FILE).await;
        let expected = [
            "sign-in log []",
            "sign-in log [accepted=true]",
            "user list []",
            "sign-in log [client=vpn]",
        ];
        assert_eq!(exports(&at).await, expected.map(|it| format!("shop: {it}")));
    });
}

/// An answer whose list is not found counts as a long one, so this shows that each is found.
#[test]
fn short_answer_of_each_list_is_counted() {
    flow(async |at| {
        at.user("jo").await;
        let olga = crate::admin::evidence::session(&at, "olga", "owner").await;
        for path in [
            "/attempts",
            "/events",
            "/history",
            "/users",
            "/deleted-users",
            "/administrators",
            "/reports/move",
        ] {
            get(&at, &olga, path).await;
            assert_eq!(exports(&at).await, [""; 0], "{path}");
        }
    });
}

#[test]
fn a_look_and_polling_write_no_entry() {
    flow(async |at| {
        fill_sign_in_log(&at, "vpn", 130).await;
        let key = at.shop_key(&READER).await;
        let end = get(&at, &key, "/attempts").await["end"].clone();
        let other = at.client("other").await;
        for _ in 0..110 {
            other.ask(&Question::login("jo", "correct horse")).await;
        }
        at.take_entries();
        let burst = get(&at, &key, &format!("/attempts?from={end}&limit=1000")).await;
        assert_eq!(burst["items"].as_array().expect("a list").len(), 110);
        for _ in 0..5 {
            for path in ["/attempts", "/events", "/users", "/users/jo"] {
                get(&at, &key, path).await;
            }
            get(&at, &key, &format!("/attempts?from={}&wait_seconds=1", burst["end"])).await;
        }
        // Timers and the first use of a key write entries of their own.
        let mut changes = at.take_entries();
        changes.retain(|(_, entry)| matches!(entry.command, Command::Change(_)));
        assert!(changes.is_empty(), "{changes:?}");

        // Neither a late start nor a wait makes a poll of the whole log.
        get(&at, &key, "/attempts?from=1&limit=1000&wait_seconds=1").await;
        assert_eq!(exports(&at).await, ["shop: sign-in log [from=1]"]);
    });
}

#[test]
fn a_refused_read_has_no_record_and_a_filter_stays_text() {
    flow(async |at| {
        let key = at.shop_key(&["logins.see"]).await;
        assert_eq!(at.send_with(&read(&key, "/events"), AS_FILE).await.status, 403);
        assert_eq!(at.send_with(&read(&key, "/attempts?odd=1"), AS_FILE).await.status, 400);
        let path = "/attempts?accepted=false&reason=a,+user%3Dx%0A%1B";
        assert_eq!(at.send_with(&read(&key, path), AS_FILE).await.status, 200);
        let found = exports(&at).await;
        let [record] = found.as_slice() else { panic!("{found:?}") };
        assert!(record.contains(r#"[accepted=false, reason="a, user=x"#), "{record}");
        assert!(!record.contains(char::is_control), "{record:?}");
    });
}

#[test]
fn an_export_is_no_configuration_change_and_is_erased_with_its_user() {
    flow(async |at| {
        let key = at.shop_key(&READER).await;
        at.user("quentin").await;
        let revision = at.look(|state| state.configuration_revision());
        get(&at, &key, "/users/quentin/data").await;
        at.send_with(&read(&key, "/users?q=quentin"), AS_FILE).await;
        at.send_with(&read(&key, "/users"), AS_FILE).await;
        assert_eq!(exports(&at).await.len(), 3);
        assert_eq!(at.look(|state| state.configuration_revision()), revision);
        let query = api::DiagnosisQuery { user: text("quentin"), minutes: None };
        let diagnosis = at.perform_on_host(api::Diagnose { query }).await.done();
        let changes = diagnosis.changes.expect("the audit log");
        assert!(changes.iter().any(|it| it.about == "quentin"), "{changes:?}");
        assert!(changes.iter().all(|it| !it.action.starts_with("export")), "{changes:?}");

        let query = api::Deletion { erase: true };
        at.perform(api::DeleteUser { user: "quentin".to_owned(), query }).await.done();
        assert_eq!(exports(&at).await, ["shop: user list []"]);
    });
}

#[test]
fn an_export_under_a_former_name_makes_no_namesake() {
    flow(async |at| {
        let key = at.shop_key(&READER).await;
        at.user("sam").await;
        let query = api::Deletion { erase: false };
        at.perform(api::DeleteUser { user: "sam".to_owned(), query }).await.done();
        let first = get(&at, &key, "/users/sam/data").await;
        assert_eq!(get(&at, &key, "/users/sam/data").await["id"], first["id"]);
        assert_eq!(exports(&at).await.len(), 2);

        let query = api::Deletion { erase: true };
        at.perform(api::DeleteUser { user: "sam".to_owned(), query }).await.done();
        assert_eq!(exports(&at).await, [""; 0]);
    });
}

#[test]
fn an_export_works_before_the_upgrade_is_finished() {
    flow_at_level(FEATURE_LEVEL - 1, async |at| {
        let key = at.shop_key(&READER).await;
        at.user("jo").await;
        assert_eq!(get(&at, &key, "/users/jo/data").await["user"]["username"], "jo");
        assert_eq!(exports(&at).await, [""; 0]);
    });
}

#[test]
fn a_console_export_works_without_a_quorum() {
    flow_of_three(async |at| {
        let tab = ann_as(&at, "owner").await;
        at.settle().await;
        at.nodes().iter().for_each(Scene::cut_off);
        at.wait(Duration::from_secs(20)).await;
        let loaded = tab.ask(&tab.to("/people/export", None)).await;
        assert_eq!(loaded.status, 200, "{}", loaded.text);
        assert!(loaded.text.replace('\0', "").contains("ann"), "{}", loaded.text);
    });
}
