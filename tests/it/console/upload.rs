//! Imports in the console of real nodes: long files, and a job whose page is at another node.

use super::roles::Desk;
use crate::delivery::app::node;
use crate::harness::{Certificates, Node};

/// Writes a file with so many people, and returns curl's word for the field that uploads it.
fn staff(node: &Node, count: usize) -> String {
    let row = |n| {
        format!(
            "p{n:06},Person Number {n},p{n:06}@example.org,\"staff;vpn\",active,Office {n:030}\n"
        )
    };
    let rows: String = (0..count).map(row).collect();
    let file = node.directory().path("staff.csv");
    std::fs::write(&file, format!("username,full_name,mail,groups,state,office\n{rows}"))
        .expect("a file");
    format!("table=@{}", file.display())
}

/// Uploads a file, and returns the status and the page that follows.
pub(super) fn upload(desk: &Desk<'_>, field: &str) -> (u16, String) {
    let words = ["--header", "Sec-Fetch-Site: same-origin", "--header", "Expect:", "--form", field];
    let said = desk.ask("/admin/people/import", &words);
    (said.status, said.body)
}

/// The page of the latest job.
pub(super) fn latest(desk: &Desk<'_>) -> String {
    let jobs = desk.api("/jobs", &[]);
    format!("/people/jobs/named/{}", jobs["jobs"][0]["id"].as_str().expect("a job"))
}

/// What the page of a job says at its end. Each request takes its time, so the loop needs no pause.
pub(super) fn rested(desk: &Desk<'_>, page: &str) -> String {
    let mut pages = std::iter::repeat_with(|| desk.open(page).body);
    pages.find(|page| !page.contains("You can close this page")).expect("a page")
}

#[test]
fn each_node_shows_starts_and_undoes_the_job_of_another() {
    let certificates = Certificates::new();
    let [first, second, third] = Node::three_by(|directory| directory.with_https(&certificates));
    let desk = Desk::new(&first, &certificates, "owner", &[]);
    upload(&desk.at(&third), &staff(&third, 3));
    let page = latest(&desk);
    assert!(rested(&desk, &page).contains("3 users will be added"));
    desk.at(&second).send(&page, "do=start");
    assert!(rested(&desk, &page).contains("3 users added"));
    let audit = second.cli(&["audit"]).done();
    assert!(
        audit.lines().any(|line| line.contains("p000002") && line.contains("owner")),
        "{audit}"
    );

    let id = page.rsplit('/').next().expect("an id");
    assert!(second.cli(&["user", "job", "show", id]).done().contains("p000002"));
    second.cli(&["user", "job", "undo", id]).done();
    assert!(rested(&desk, &page).contains("Undone for 3 users"));
    assert!(!first.cli(&["user", "list"]).done().contains("p000002"));
}

#[test]
fn only_somebody_who_is_signed_in_may_send_a_long_file() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let mut desk = Desk::new(&node, &certificates, "owner", &[]);
    let file = staff(&node, 5_000);
    let (status, page) = upload(&desk, &file);
    assert!(status == 303 || page.contains("people/jobs"), "{status}: {page}");
    let jobs = node.cli(&["user", "job", "list", "--format", "json"]).json();
    let id = jobs["jobs"][0]["id"].as_str().expect("a job");
    // Each call waits a moment for the job.
    while !node.cli(&["user", "job", "stop", id]).done().contains("cancelled") {}

    desk.secret.push('x');
    assert_eq!(upload(&desk, &file).0, 413);
}

#[test]
#[ignore = "slow"]
fn a_hundred_thousand_rows_are_imported_in_the_console() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let desk = Desk::new(&node, &certificates, "owner", &[]);
    let (status, page) = upload(&desk, &staff(&node, 100_000));
    assert!([200, 303].contains(&status), "{status}: {page}");
    let page = latest(&desk);
    assert!(rested(&desk, &page).contains("100,000 users will be added"));
    desk.send(&page, "do=start");
    assert!(desk.open(&page).body.contains(" of 100,000 users"));
    assert!(rested(&desk, &page).contains("100,000 users added"));
    assert_eq!(node.user("p099999")["full_name"], "Person Number 99999");
}
