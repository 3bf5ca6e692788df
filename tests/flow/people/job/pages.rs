//! The console's pages for jobs, in a browser without script.

use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use axum::http::header::{CONTENT_TYPE, COOKIE, LOCATION};
use watchword_api::{self as api, BulkAction};
use watchword_front_pages::CONSOLE_PATH;

use super::{Desk, count_sent, invite, members, rows, staff};
use crate::harness::Outcome as _;
use crate::harness::{Html, Loaded, Pages, flow, flow_of_three};

const FORM: &str = "application/x-www-form-urlencoded";

impl Desk {
    async fn ask(&self, path: &str, form: Option<(&str, Vec<u8>)>) -> Loaded {
        let (kind, body) = form.clone().unwrap_or((FORM, Vec::new()));
        let request = Request::builder()
            .method(if form.is_some() { "POST" } else { "GET" })
            .uri(path)
            .header(COOKIE, format!("watchword={}", self.secret))
            .header(CONTENT_TYPE, kind)
            .header("sec-fetch-site", "same-origin");
        self.at.serve(Pages::Console, request.body(Body::from(body)).expect("a request")).await
    }

    async fn send(&self, path: &str, form: &str) -> Loaded {
        self.ask(path, Some((FORM, form.into()))).await
    }

    async fn upload(&self, file: &[u8]) -> Loaded {
        let head =
            "--cut\r\nContent-Disposition: form-data; name=\"table\"; filename=\"a.csv\"\r\n\r\n";
        let body = [head.as_bytes(), file, b"\r\n--cut--\r\n"].concat();
        self.ask("/people/import", Some(("multipart/form-data; boundary=cut", body))).await
    }

    /// What a page says, once its job has come to rest.
    async fn read(&self, path: &str) -> String {
        loop {
            let page = self.ask(path, None).await;
            assert!(page.status == 200 && page.text.len() < 30_000, "{page:?}");
            if !page.text.contains("You can close this page") {
                return Html(page.text).text();
            }
            self.at.wait(Duration::from_secs(1)).await;
        }
    }
}

/// The page to which a form has led.
fn led_to(answer: &Loaded) -> String {
    let to = answer.headers.get(LOCATION).unwrap_or_else(|| panic!("{answer:?}"));
    to.to_str().expect("an address").trim_start_matches(CONSOLE_PATH).to_owned()
}

#[track_caller]
fn says(page: &str, texts: &[&str]) {
    for text in texts {
        assert!(page.contains(text), "{text:?} is not in: {page}");
    }
}

#[test]
#[ignore = "slow"]
fn two_thousand_rows_are_imported_and_undone() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let page = led_to(&desk.upload(format!("{}a,b\n", staff(2_000)).as_bytes()).await);
        let preview = desk.read(&page).await;
        says(&preview, &["2,000 users will be added and 1 row will be skipped.", "Line 2,002"]);
        says(&preview, &["p000000@example.org staff enabled", "1 to 50 of 2,001"]);
        says(&desk.read(&format!("{page}?outcome=added&skip=1950")).await, &["p001999"]);
        // A double click.
        for _ in 0..2 {
            assert_eq!(led_to(&desk.send(&page, "do=start").await), page);
        }
        says(&desk.read(&page).await, &["2,000 users added"]);
        says(&desk.read("/people/jobs").await, &["Import users Completed 2,000 of 2,000"]);
        let undo = format!("{page}/undo");
        says(&desk.read(&undo).await, &["This deletes the 2,000 users"]);
        assert_eq!(members(&at, "staff").await, 2_000);
        desk.send(&undo, "").await;
        says(&desk.read(&page).await, &["Undone for 2,000 users"]);
        assert_eq!(members(&at, "staff").await, 0);
    });
}

#[test]
#[ignore = "slow"]
fn if_its_node_dies_the_page_says_so_and_the_same_action_finishes_the_rest() {
    flow_of_three(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(&staff(999), false).await;
        let dying = desk.at_node((at.leader().number() + 1) % 3);
        let desk = desk.at_node(at.leader().number());
        let job = dying.prepare(BulkAction::Join, &[]).await;
        let page = format!("/people/jobs/named/{}", job.id);
        dying.begin(&job).await;
        let running = Html(dying.ask(&page, None).await.text).text();
        says(&running, &["Running", " of 1,000 users"]);
        dying.at.kill().await;

        desk.at.wait(Duration::from_secs(60)).await;
        says(
            &desk.read(&page).await,
            &["The node running this job is not responding", "You can safely run"],
        );
        says(&desk.read("/people/jobs").await, &["is not responding"]);
        dying.at.power_on().await;
        at.settle().await;
        says(&dying.read(&page).await, &["Job not found", "may not have completed"]);
        let before = members(&at, "vpn").await;
        assert!((1..1_000).contains(&before), "{before}");
        let again = desk.act(BulkAction::Join, &[]).await.counts;
        assert_eq!((again.unchanged, again.changed), (before, 1_000 - before));
    });
}

#[test]
fn an_action_for_a_whole_list_asks_first_and_the_list_then_says_who_is_invited() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(&staff(60), false).await;
        let list = desk.ask("/people?group=staff", None).await.text;
        assert!(list.find("id=\"bulk\"").expect("the form") < list.find("<table").expect("rows"));
        let invite_all =
            async || desk.send("/people/bulk?group=staff", "act=invite&scope=all").await;
        says(&invite_all().await.text, &["there is no SMTP server"]);

        let server = at.mail_server().await;
        at.set("app.url", "https://mfa.example.org").await;
        let page = led_to(&invite_all().await);
        says(&desk.read(&page).await, &["Send invitation: 60 users?", "Apply to 60 users"]);
        says(&desk.read(&page).await, &["This sends 60 emails, which takes"]);
        assert_eq!(server.recipients(), [""; 0]);
        desk.send(&page, "do=start").await;
        says(&desk.read(&page).await, &["Invitations queued for 60 users", "View outbox"]);
        assert_eq!(count_sent(&at, 60, || server.recipients().len()).await, 60);
        says(&desk.read("/people?q=p000059").await, &["p000059@example.org staff Invited"]);
    });
}

#[test]
fn routine_action_asks_first_if_it_revokes_an_invitation_or_sends_sms() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        at.carrier().await;
        desk.import("username,phone\nann,\nbob,\ncy,+4915112300001\n", false).await;
        invite(&at, "bob").await;
        let act = async |form: &str| led_to(&desk.send("/people/bulk", form).await);
        says(&desk.read(&act("act=disable&name=ann").await).await, &["Completed for 1 user"]);

        let page = act("act=disable&name=bob").await;
        says(&desk.read(&page).await, &["Disable: 1 user?", "1 invitation will be revoked"]);
        desk.send(&page, "do=start").await;
        says(&desk.read(&page).await, &["Revoked the invitation, which undo cannot restore."]);
        let undo = format!("{page}/undo");
        says(&desk.read(&undo).await, &["Invitations remain revoked for 1 user"]);
        desk.send(&undo, "").await;
        says(&desk.read(&page).await, &["The invitation is still revoked; send a new one."]);

        at.set("notify.changes_by_others", "1").await;
        let page = act("act=remove-methods&name=cy&details=yes&including_last=on").await;
        let expected = ["any method, including", "left without a method", "This sends 1 SMS"];
        says(&desk.read(&page).await, &expected);
    });
}

#[test]
fn a_mistake_stands_beside_its_field_and_keeps_the_selection() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        at.user("ann").await;
        let beside = |answer: &Loaded, field: &str| {
            let all = Html(answer.text.clone()).all("p");
            let found = all.iter().find(|it| it.get("id") == format!("post-{field}-mistake"));
            found.unwrap_or_else(|| panic!("{field}: {answer:?}")).text()
        };
        let answer = desk.send("/people/bulk", "act=join&scope=selected&name=ann").await;
        assert_eq!(beside(&answer, "group"), "Select a group.");
        says(&answer.text, &["name=\"name\" value=\"ann\"", "value=\"join\" selected"]);
        let answer = desk.send("/people/bulk", "act=disable&scope=selected").await;
        says(&beside(&answer, "scope"), &["No users selected"]);
        says(&beside(&desk.upload(b"").await, "table"), &["missing or empty"]);
        says(&beside(&desk.upload(b"office,floor\nBerlin,2\n").await, "table"), &["username"]);
        assert!(!beside(&desk.upload(b"PK\x03\x04\x14\0\x06\0").await, "table").is_empty());

        let page = led_to(&desk.send("/people/bulk", "act=join&new-group=vpn&name=ann").await);
        says(&desk.read(&page).await, &["Add to group vpn", "Completed for 1 user"]);
    });
}

#[test]
fn exported_users_import_unchanged() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let groups = ["Sales, east", "x;a", "\"quoted\"", "=SUM(A1)", "a|b", "NULL", "007"];
        let mut names = vec!["total".to_owned()];
        at.user("total").in_groups(&groups).await;
        for (number, group) in groups.into_iter().enumerate() {
            names.push(format!("{number:03}"));
            at.user(&format!("{number:03}")).in_groups(&[group]).await;
        }
        at.edit_user("000", |it| it.valid_until = Some("2099-03-04".to_owned())).await.done();
        at.edit_user("001", |it| it.full_name = Some("'=Jo".to_owned())).await.done();
        at.edit_user("002", |it| it.enabled = Some(false)).await.done();
        let body = api::BlockSpec { reason: "lost phone".to_owned(), ..Default::default() };
        at.perform(api::BlockUser { user: "003".to_owned(), body }).await.done();
        let stored = async || {
            let mut all = Vec::new();
            for name in &names {
                let user = at.view(name).await;
                all.push((
                    user.full_name,
                    user.groups,
                    user.valid_until,
                    user.state == api::UserState::Enabled,
                ));
            }
            all
        };
        let before = stored().await;
        // The file is UTF-16, and all its letters are ASCII.
        let file = desk.ask("/people/export", None).await.text.replace(['\0', '\u{fffd}'], "");

        let preview = rows(&desk.preview(&file).await);
        assert!(
            preview.len() > names.len() && preview.iter().all(|row| row.ends_with(" unchanged")),
            "{preview:#?}"
        );
        for user in names.clone() {
            at.perform(api::DeleteUser { user, query: api::Deletion { erase: true } }).await.done();
        }
        desk.overwrite(&file).await;
        assert_eq!(stored().await, before);
    });
}
