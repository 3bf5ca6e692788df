//! What an application's page says when it refuses somebody of a synchronised directory.

use watchword_api as api;

use super::{run, with_people};
use crate::harness::{Outcome as _, Rejected, flow, text};

#[test]
fn a_refusal_names_the_rules_or_the_directory_that_the_person_depends_on() {
    flow(async |at| {
        with_people(&at, 6).await;
        at.company().delete(1);
        run(&at).await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("local")).await;
        for (name, words) in [
            ("outsider", "Only users who were synced from corp"),
            ("p1", "p1 is no longer covered by a sync rule"),
            ("p0", "p0 is a directory user, but this application accepts only"),
        ] {
            assert_eq!(vpn.login(name, "correct horse").await, Rejected);
            let latest =
                at.perform(api::ShowLatestRequests { name: "vpn".to_owned() }).await.done();
            let login = latest.login.expect("a login");
            assert!(login.advice.contains(words), "{login:?}");
        }
    });
}
