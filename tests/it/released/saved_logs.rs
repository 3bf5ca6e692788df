//! The audit and sign-in logs that a release has saved beside its backup, read without a cluster.

use super::{compare, releases};
use crate::cluster::time::set_clock;
use crate::harness::{Directory, run, watchword};

#[test]
fn saved_logs_of_a_release_verify_and_match_its_listings() {
    let mut releases = releases();
    releases.retain(|release| release.has_saved_logs());
    assert!(!releases.is_empty(), "a release has saved logs");
    for release in releases {
        let directory = Directory::new();
        let open = |words: &[&str]| {
            let mut command = watchword();
            command.args(words).args(release.backup_arguments(&directory));
            run(set_clock(&mut command, &release.clock()), "")
        };
        let verified = open(&["verify"]).done();
        assert!(verified.contains("audit and sign-in logs verified"), "{verified}");

        let mut differences = Vec::new();
        for (words, mut held) in release.listings() {
            let saved = match words[0] {
                "audit" => open(&["audit", "read", "--format", "json"]),
                "attempts" => open(&["audit", "read", "--sign-ins", "--format", "json"]),
                _ => continue,
            };
            // Only a cluster knows the record that an entry links to.
            for entry in held.as_array_mut().expect("a list") {
                entry.as_object_mut().expect("an entry").remove("target");
            }
            compare(&words.join(" "), (&held, &saved.json()), &[], &mut differences);
        }
        assert!(differences.is_empty(), "{}: {differences:#?}", release.folder.display());
    }
}
