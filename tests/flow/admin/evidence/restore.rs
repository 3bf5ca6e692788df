//! Restoring a deleted user.

use watchword_api::{self as api, Deletion, RestoreSpec};

use super::office;
use crate::harness::{Accepted, Outcome as _, Rejected, Scene, flow, text};

async fn delete_jo(at: &Scene) {
    at.perform(api::DeleteUser { user: "jo".to_owned(), query: Deletion::default() }).await.done();
}

fn restore_jo(username: Option<String>) -> api::RestoreUser {
    api::RestoreUser { user: "jo".to_owned(), body: RestoreSpec { username } }
}

#[test]
fn restored_user_signs_in_after_a_new_data_key_and_under_a_new_name() {
    flow(async |at| {
        let (vpn, jo) = office(&at).await;
        delete_jo(&at).await;
        assert_eq!(vpn.login("jo", &jo.both(1)).await, Rejected);
        at.rekey().await;
        at.user("jo").await;
        let refused = at.perform(restore_jo(None)).await.refused();
        assert!(refused.contains("different username"), "{refused}");

        at.perform(restore_jo(text("joan"))).await.done();
        assert_eq!(vpn.login("joan", &jo.both(0)).await, Rejected);
        assert_eq!(vpn.login("joan", &jo.both(1)).await, Accepted);
    });
}

#[test]
fn passcode_from_after_a_backup_stays_used_for_a_restored_user() {
    flow(async |at| {
        let (vpn, jo) = office(&at).await;
        delete_jo(&at).await;
        let backup = at.backup().await;
        at.perform(restore_jo(None)).await.done();
        assert_eq!(vpn.login("jo", &jo.both(1)).await, Accepted);

        at.restore(backup).await;
        at.perform(restore_jo(None)).await.done();
        assert_eq!(vpn.login("jo", &jo.both(1)).await, Rejected);
    });
}
