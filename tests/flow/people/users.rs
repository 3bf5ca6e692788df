//! Users: their names and passwords.

use serde_json::{Value, json};
use watchword_api::{self as api, Deletion, UserFilter, UserSpec};

use crate::harness::{Accepted, Asked, Outcome as _, Rejected, Scene, flow, text};

/// Returns the reason why nobody can be added under this name.
async fn refused(at: &Scene, name: &str) -> String {
    let spec = UserSpec { username: name.to_owned(), ..UserSpec::default() };
    at.perform(api::AddUser { body: spec }).await.map(drop).refused()
}

#[test]
fn two_spellings_of_a_name_cannot_be_two_users() {
    flow(async |at| {
        at.user("alice").await;
        for spelling in [
            "alice",
            "ALICE",
            "CORP\\alice",
            "alice@example.org",
            "ａｌｉｃｅ",
            "\u{200e}ali\u{ad}ce",
        ] {
            let said = refused(&at, spelling).await;
            assert!(said.starts_with("user \"alice\" already exists"), "{spelling}: {said}");
        }
        at.user("bob").await;
        at.edit_user("bob", |it| it.username = text("Alice")).await.refused();
        for nobody in ["", "  ", "a\u{7}b", &"x".repeat(254)] {
            refused(&at, nobody).await;
        }
        let users = at
            .perform(api::ListUsers { query: UserFilter { count: true, ..UserFilter::default() } })
            .await
            .done();
        assert_eq!(users.total, Some(2));
    });
}

#[test]
fn a_deleted_user_is_gone_with_all_devices_and_a_namesake_starts_afresh() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        let alice = at.user("alice").with_hotp().await;
        at.perform(api::DeleteUser { user: "alice".to_owned(), query: Deletion::default() })
            .await
            .done();
        let status = at.admin(async |admin| Ok(admin.status())).await.done();
        assert_eq!((status.users, status.devices), (0, 0));
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Rejected);
        assert_eq!(at.last_reason().await, "unknown user");
        at.user("alice").await;
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Rejected);
        assert_eq!(at.last_reason().await, "user has no device");
    });
}

#[test]
fn a_renamed_user_logs_in_by_the_new_name_with_the_old_device() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        let alice = at.user("alice").with_hotp().await;
        at.edit_user("alice", |it| it.username = text("alicia")).await.done();
        assert_eq!(vpn.login("alice", &alice.passcode(0)).await, Rejected);
        assert_eq!(vpn.login("alicia", &alice.passcode(0)).await, Accepted);
    });
}

#[test]
fn a_new_password_counts_from_the_next_login_on() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.user("jo").with_password("correct horse").with_hotp().await;
        at.edit_user("jo", |it| it.password = text("battery staple")).await.done();
        assert_eq!(vpn.login("jo", "correct horse").await, Rejected);
        assert_eq!(vpn.login("jo", "battery staple").await, Asked);
        // The longest passcode and PIN must fit behind it.
        for bad in ["", &"x".repeat(104)] {
            let said = at.edit_user("jo", |it| it.password = text(bad)).await.refused();
            assert_eq!(
                said,
                "the password must be 1 to 103 bytes long, to leave room for an appended passcode"
            );
        }
        assert_eq!(vpn.login("jo", "battery staple").await, Asked);
    });
}

#[test]
fn an_edit_replaces_only_the_attributes_that_it_names_and_stores_all_or_nothing() {
    flow(async |at| {
        let attributes = json!({ "given_name": [" Jo "], "office": ["Rome", "Oslo"] });
        let body = serde_json::from_value(json!({ "username": "jo", "attributes": attributes }));
        at.perform(api::AddUser { body: body.done() }).await.done();
        let edit = async |attributes: Value| {
            let attributes = serde_json::from_value(attributes).done();
            at.edit_user("jo", |it| it.attributes = attributes).await
        };
        edit(json!({ "title": ["<b>Chief</b>"], "given_name": [] })).await.done();
        let many: Vec<_> = (0..62).map(|number| number.to_string()).collect();
        for (bad, says) in [
            (json!({ "office": [], "street": ["1 Main St\nRome"] }), "a single line"),
            (json!({ "street": ["x".repeat(513)] }), "at most 512 bytes"),
            (json!({ "Office": [] }), "not a valid attribute name"),
            (json!({ "door": many }), "door has too many values"),
        ] {
            let said = edit(bad).await.refused();
            assert!(said.contains(says), "{said}");
        }
        let data = api::ShowPersonalData { user: "jo".to_owned(), query: Default::default() };
        let exported = at.perform(data).await.done().user.expect("a user").attributes;
        let expected = json!({ "office": ["Rome", "Oslo"], "title": ["<b>Chief</b>"] });
        assert_eq!(json!(exported), expected);
    });
}
