//! An erased user is gone from the jobs of every node.

use watchword_api::{self as api, BulkAction, Deletion, JobView};

use super::{Desk, exists, rows};
use crate::harness::{Outcome as _, Scene, flow, flow_of_three};

const FILE: &str = "username,full_name,mail,phone
johanna,Johanna Zeller,zeller@example.org,+49 30 22730000
kimberly,Kim Doe,kim@example.org,
";

async fn delete(at: &Scene, name: &str, query: Deletion) {
    at.perform(api::DeleteUser { user: name.to_owned(), query }).await.done();
}

#[test]
fn erased_user_is_in_no_job_and_undone_import_cannot_be_restored() {
    flow_of_three(async |at| {
        let desk = Desk::owner(&at).await;
        let unstarted = desk.at_node(1).preview(FILE).await;
        let undone = desk.at_node(2).import(FILE, false).await;
        desk.undo(&undone).await;
        let imported = desk.import(FILE, false).await;
        let disabled = desk.at_node(1).act(BulkAction::Disable, &["johanna", "kimberly"]).await;
        let refused = desk.at_node(2).preview(&FILE.replace("+49 30 22730000", "22730000x")).await;

        delete(&at, "johanna", Deletion { erase: true }).await;

        for JobView { id, .. } in [&unstarted, &undone, &imported, &disabled, &refused] {
            let shown = rows(&desk.show(id).await.done()).join("\n").to_lowercase();
            assert!(shown.contains("kimberly") && shown.contains("user was erased"), "{shown}");
            assert!(
                ["johanna", "zeller", "2273"].iter().all(|text| !shown.contains(text)),
                "{shown}"
            );
        }
        let deleted = at.perform(api::ListDeletedUsers { query: Default::default() }).await.done();
        assert_eq!(deleted.iter().map(|user| &user.username).collect::<Vec<_>>(), ["kimberly"]);
        desk.run(&unstarted, false).await;
        assert!(!exists(&at, "johanna").await);
        assert_eq!(
            desk.undo(&disabled).await.counts.changed,
            1,
            "the other rows can still be undone"
        );
    });
}

#[test]
fn rows_of_a_namesake_and_of_a_later_import_stay() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let of_namesake = desk.import("username,full_name\njohanna,Johanna Other\n", false).await;
        delete(&at, "johanna", Deletion::default()).await;
        desk.overwrite(FILE).await;
        delete(&at, "johanna", Deletion { erase: true }).await;
        assert_eq!(rows(&desk.show(&of_namesake.id).await.done()), rows(&of_namesake));
        let again = desk.overwrite(FILE).await;
        assert!(rows(&again).iter().any(|row| row.starts_with("johanna added")), "{again:?}");
    });
}
