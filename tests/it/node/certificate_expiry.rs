//! Certificates that expire soon, or have expired. Operators get a warning before their users
//! notice.

use time::{Duration, OffsetDateTime};
use watchword_base::clock;

use crate::harness::{Certificates, Directory};

/// Returns the time in this many days.
fn in_days(days: i64) -> OffsetDateTime {
    let now = i64::try_from(clock::now().seconds()).expect("in our time");
    OffsetDateTime::from_unix_timestamp(now).expect("a time") + Duration::days(days)
}

#[test]
fn a_certificate_that_expires_soon_is_told_of_at_the_start_and_wherever_the_node_is_watched() {
    let certificates = Certificates::new();
    let end = in_days(12);
    certificates.issue_until("server", &["localhost"], end);
    let directory = Directory::new().with_https(&certificates);
    directory.cli(&["init"]).done();
    let checked = directory.cli(&["check"]).done();
    assert!(checked.contains("WARNING https.certificate_file: "), "{checked}");
    assert!(checked.contains("expires in 11 days, at "), "{checked}");

    let node = directory.serve();
    node.process().wait_for_error("that it expires", |line| {
        (line.contains("server.pem") && line.contains("expires in 11 days")).then_some(())
    });
    let status = node.cli(&["status", "--format", "json"]).json();
    let shown = status["certificates"].as_array().expect("a list");
    let warnings = shown.iter().map(|one| (one["name"].as_str(), one["warning"].is_string()));
    assert_eq!(warnings.collect::<Vec<_>>(), [(Some("peers"), false), (Some("https"), true)]);
    assert!(node.cli(&["status"]).done().contains("WARNING: the certificate expires in 11 days"));
    let sample =
        node.sample("watchword_certificate_expiry_timestamp_seconds{certificate=\"https\"}");
    assert_eq!(i64::try_from(sample), Ok(end.unix_timestamp()));

    certificates.issue_until("server", &["localhost"], in_days(-1));
    let checked = node.cli(&["check"]);
    assert!(
        checked.stdout.contains("clients will reject this certificate: it expired at "),
        "{checked}"
    );
    checked.refused();
}

#[test]
fn check_fails_if_the_nodes_own_certificate_cannot_be_read() {
    let directory = Directory::initialised();
    std::fs::write(directory.path("data/identity.json"), "{").expect("written");
    let checked = directory.cli(&["check"]);
    assert!(checked.stdout.contains("FAILED  peers: "), "{checked}");
    assert!(checked.stdout.contains("identity.json is damaged"), "{checked}");
    checked.refused();
}
