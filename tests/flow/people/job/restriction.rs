//! An unchanged file gives back nothing that was taken from a user since.

use serde_json::{Value, json};
use watchword_api::{self as api, BulkAction, ImportRow, RowOutcome, UserSpec};

use super::{Desk, exists, rows};
use crate::harness::{Outcome as _, Scene, days, flow};
use crate::people::scim::client::ScimClient;

const FILE: &str = "username,groups,valid_until,phone\nann,vpn,2099-12-31,+49 171 2345678\n";

async fn add_row(at: &Scene, username: &str, overwrite: bool) -> RowOutcome {
    let user = UserSpec { username: username.to_owned(), ..UserSpec::default() };
    let body = vec![ImportRow { user, device: None, phone: None }];
    let query = api::ImportQuery { dry_run: false, overwrite };
    at.perform(api::ImportUsers { query, body }).await.done().remove(0)
}

async fn edit(at: &Scene, name: &str, body: Value) {
    let body = serde_json::from_value(body).expect("the API has these fields");
    at.perform(api::EditUser { user: name.to_owned(), body }).await.done();
}

async fn delete(at: &Scene, name: &str) {
    at.perform(api::DeleteUser { user: name.to_owned(), query: Default::default() }).await.done();
}

async fn sync_phones(at: &Scene) {
    let rule = api::RuleSpec { phones: vec!["mobile".to_owned()], ..Default::default() };
    let body = api::SourceEdit { rules: Some(vec![rule]), ..Default::default() };
    at.perform(api::EditSource { name: "idp".to_owned(), body }).await.done();
}

#[test]
fn unchanged_file_gives_back_no_group_end_date_or_phone_unless_it_overwrites() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(FILE, false).await;
        desk.act(BulkAction::Leave, &["ann"]).await;
        for date in ["2098-01-01", "2098-01-31"] {
            edit(&at, "ann", json!({ "valid_until": date })).await;
        }
        at.revoke_first_device("ann").await;
        at.restart().await;

        let [row] = rows(&desk.preview(FILE).await).try_into().expect("one row");
        for part in ["ann refused", "group \"vpn\"", "+491712345678", "end date"] {
            assert!(row.contains(part), "{row}");
        }
        // The rest of a row still applies.
        let renamed = FILE.replace("username,", "username,full_name,").replace("ann,", "ann,Ann,");
        let counts = desk.import(&renamed, true).await.counts;
        assert_eq!((counts.changed, counts.refused), (1, 1));
        let ann = at.view("ann").await;
        assert_eq!(ann.full_name, "Ann");
        assert!(ann.groups.is_empty() && ann.devices.is_empty(), "{ann:?}");
        assert_eq!(ann.valid_until.as_deref(), Some("2098-01-31"));

        desk.overwrite(FILE).await;
        assert_eq!(rows(&desk.preview(FILE).await), ["ann unchanged"]);
    });
}

#[test]
fn unchanged_file_gives_back_no_username_alias_or_email_address() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let file = "username,mail,aliases\nann,ann@example.org,akoch\nbob,,\n";
        desk.import(file, false).await;
        edit(&at, "ann", json!({ "mail": "safe@example.org" })).await;
        let body = api::NamesEdit { remove: vec!["akoch".to_owned()], ..Default::default() };
        at.perform(api::EditNames { user: "ann".to_owned(), body }).await.done();
        edit(&at, "bob", json!({ "username": "bob.left", "enabled": false })).await;

        assert_eq!(desk.import(file, true).await.counts.refused, 2);
        assert_eq!(at.view("ann").await.mail, "safe@example.org");
        assert!(!exists(&at, "akoch").await && !exists(&at, "bob").await);
    });
}

#[test]
fn file_reopens_no_expired_account_but_an_undo_does() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(FILE, false).await;
        let ended = desk.import("username,valid_until\nann,2001-01-31\n", true).await;
        assert_eq!(desk.import(FILE, true).await.counts.refused, 1);
        assert_eq!(at.view("ann").await.valid_until.as_deref(), Some("2001-01-31"));
        assert_eq!(rows(&desk.undo(&ended).await), ["ann changed"]);
    });
}

#[test]
fn row_ends_an_account_despite_a_mistake_in_another_cell() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(FILE, false).await;
        let file = "username,groups,disabled,valid_until\nann,VPN,yes,2098-01-31\n";
        let counts = desk.import(file, true).await.counts;
        assert_eq!((counts.changed, counts.refused), (1, 1));
        let ann = at.view("ann").await;
        assert_eq!(ann.state, api::UserState::Disabled);
        assert_eq!(ann.valid_until.as_deref(), Some("2098-01-31"));
    });
}

#[test]
fn file_undoes_no_removal_by_a_source_and_names_nobody_by_an_email_address() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let client = ScimClient::connect(&at, "idp").await;
        let user = json!({ "userName": "ned", "emails": [{ "value": "boss@example.org" }] });
        let ned = client.add("/Users", user).await;
        let group = json!({ "displayName": "vpn", "members": [{ "value": ned }] });
        let vpn = client.add("/Groups", group).await;
        assert_eq!(at.view("ned").await.groups, ["vpn"]);
        client
            .expect(
                200,
                &format!("PUT /Groups/{vpn}"),
                json!({ "displayName": "vpn", "members": [] }),
            )
            .await;

        let job = desk.import("username,groups\nned,vpn\nboss@example.org,board\n", true).await;
        assert_eq!(job.counts.refused, 2, "{:?}", rows(&job));
        assert!(at.view("ned").await.groups.is_empty());
    });
}

#[test]
fn undo_keeps_a_repeated_removal_from_a_group() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(FILE, false).await;
        let first = desk.act(BulkAction::Leave, &["ann"]).await;
        desk.act(BulkAction::Leave, &["ann"]).await;
        assert_eq!(desk.undo(&first).await.counts.refused, 1);
        assert!(at.view("ann").await.groups.is_empty());
    });
}

#[test]
fn undo_and_an_older_file_keep_an_end_date_that_was_set_again() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(FILE, false).await;
        let shortened = desk.import("username,valid_until\nann,2098-01-31\n", true).await;
        edit(&at, "ann", json!({ "valid_until": "2098-01-31" })).await;
        assert_eq!(desk.import(FILE, true).await.counts.refused, 1);
        assert_eq!(desk.undo(&shortened).await.counts.refused, 1);
        assert_eq!(at.view("ann").await.valid_until.as_deref(), Some("2098-01-31"));
    });
}

#[test]
fn file_extends_an_end_date_after_an_undo_but_not_one_that_was_set_again_or_in_part() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let file = |date: &str| format!("username,valid_until\nann,{date}\n");
        let shorten = async || {
            let body = json!({
                "action": "set-end-date", "users": ["ann"], "options": { "until": "2090-01-31" }
            });
            let body = serde_json::from_value(body).expect("the API has these fields");
            let job = at.perform_as(&desk.secret, api::PrepareBulkAction { body }).await.done();
            desk.run(&job, false).await
        };
        desk.import(&file("2095-01-31"), false).await;
        desk.undo(&shorten().await).await;
        assert_eq!(desk.import(&file("2096-01-31"), true).await.counts.changed, 1);

        desk.import(&file("2092-01-31"), true).await;
        edit(&at, "ann", json!({ "valid_until": "2093-01-31" })).await;
        assert_eq!(desk.import(&file("2096-01-31"), true).await.counts.refused, 1);

        let first = shorten().await;
        shorten().await;
        assert_eq!(desk.undo(&first).await.counts.refused, 1);
    });
}

#[test]
fn file_confirms_no_removal_from_a_stricter_group() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(FILE, false).await;
        let strict = vec!["vpn: app".into()];
        at.client_with("gate", |policy| policy.second_factor_of = Some(strict)).await;
        let mistake = desk.act(BulkAction::Leave, &["ann"]).await;
        desk.import("username,groups\nann,\n", true).await;
        assert_eq!(rows(&desk.undo(&mistake).await), ["ann changed"]);
    });
}

#[test]
fn phone_revoked_before_or_after_a_rename_does_not_pass_on_with_the_name() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let client = ScimClient::connect(&at, "idp").await;
        sync_phones(&at).await;
        let phones = json!([{ "type": "mobile", "value": "+491712345678" }]);
        let kim = |id: &str| json!({ "userName": "kim", "externalId": id, "phoneNumbers": phones });
        let leaver = client.add("/Users", kim("first")).await;
        at.revoke_first_device("kim").await;
        client.expect(204, &format!("DELETE /Users/{leaver}"), Value::Null).await;
        client.add("/Users", kim("second")).await;
        let file = "username,phone\nkim,+491712345678\nann,+491712345678\n";

        desk.import("username,phone\nann,+491712345678\n", false).await;
        edit(&at, "ann", json!({ "username": "ann.old" })).await;
        at.revoke_first_device("ann.old").await;
        client.add("/Users", json!({ "userName": "ann", "phoneNumbers": phones })).await;

        assert_eq!(desk.import(file, true).await.counts.refused, 2);
        assert!(at.view("kim").await.devices.is_empty() && at.view("ann").await.devices.is_empty());
    });
}

#[test]
fn undo_keeps_what_another_file_has_repeated_and_later_files_write_nothing() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(FILE, false).await;
        let leavers = "username,groups,disabled,valid_until\nann,,yes,2098-01-31\n";
        let first = desk.import(leavers, true).await;
        let second = desk.preview(&format!("{leavers}olga,,,\n")).await;
        assert_eq!((second.counts.unchanged, second.to_confirm), (2, 1));
        assert_eq!(rows(&desk.run(&second, true).await), ["ann unchanged", "olga unchanged"]);

        let third = desk.preview(&format!("{leavers}nobody,,,\n")).await;
        assert_eq!(third.to_confirm, 0);
        assert_eq!(desk.undo(&first).await.counts.refused, 1);
        let ann = at.view("ann").await;
        assert_eq!(ann.state, api::UserState::Disabled);
        assert_eq!(ann.valid_until.as_deref(), Some("2098-01-31"));
        assert!(ann.groups.is_empty());
    });
}

#[test]
fn wrong_file_that_was_imported_twice_can_be_undone() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(FILE, false).await;
        let wrong = "username,groups,disabled\nann,,yes\n";
        let first = desk.import(wrong, true).await;
        desk.import(wrong, true).await;
        assert_eq!(rows(&desk.undo(&first).await), ["ann changed"]);
        assert_eq!(rows(&desk.preview(FILE).await), ["ann unchanged"]);
    });
}

#[test]
fn namesake_gets_a_new_number_from_a_file_but_none_of_the_former_user() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let phone = |number| format!("username,phone\nann,{number}\n");
        let [revoked, kept, new] = ["+491712345670", "+491712345671", "+491712345672"].map(phone);
        desk.import(&revoked, false).await;
        at.revoke_first_device("ann").await;
        desk.import(&kept, true).await;
        delete(&at, "ann").await;
        at.user("ann").await;
        at.restart().await;
        for file in [&revoked, &kept] {
            assert_eq!(desk.import(file, true).await.counts.refused, 1, "{file}");
        }
        assert_eq!(desk.import(&new, true).await.counts.changed, 1);

        // Nobody knows the numbers of an erased user, so any may be one of them.
        let query = api::Deletion { erase: true };
        at.perform(api::DeleteUser { user: "ann".to_owned(), query }).await.done();
        at.user("ann").await;
        assert_eq!(desk.import(&phone("+491712345673"), true).await.counts.refused, 1);
        assert_eq!(desk.overwrite(&new).await.counts.changed, 1);
    });
}

#[test]
fn file_revises_what_an_import_or_its_undo_has_taken() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        at.groups(&["vpn"]).await;
        let added = desk.import(FILE, false).await;
        desk.undo(&added).await;
        desk.import("username,groups,valid_until\nann,,2098-01-31\n", false).await;
        let updated = desk.import(FILE, true).await;
        desk.undo(&updated).await;
        desk.import(FILE, true).await;
        desk.overwrite("username,groups,valid_until\nann,,2098-01-31\n").await;
        desk.import(FILE, true).await;
        assert_eq!(rows(&desk.preview(FILE).await), ["ann unchanged"]);
    });
}

#[test]
fn phone_revoked_after_the_preview_stays_revoked() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import("username,groups,valid_until\nann,vpn,2099-12-31\n", false).await;
        let preview = desk.preview(FILE).await;
        desk.import(FILE, true).await;
        at.revoke_first_device("ann").await;
        assert_eq!(desk.run(&preview, true).await.counts.refused, 1);
        assert!(at.view("ann").await.devices.is_empty());
    });
}

#[test]
fn file_adds_no_deleted_user_again_even_after_the_record_is_gone() {
    flow(async |at| {
        at.begin_time_lapse().await;
        for name in ["ann", "bob@plant.example"] {
            assert_eq!(add_row(&at, name, false).await, RowOutcome::Added);
            delete(&at, name).await;
        }
        for _ in 0..35 {
            at.skip(days(1)).await;
        }
        at.lengthen_log(1).await;
        assert_eq!(at.look(|state| state.restorable_users().count()), 0);
        for name in ["ann", "ANN", "ann@plant.example", "bob", "PLANT\\bob", "bob@plant.example"] {
            assert!(matches!(add_row(&at, name, false).await, RowOutcome::Refused(_)), "{name}");
        }
        assert_eq!(add_row(&at, "bob@partner.example", false).await, RowOutcome::Added);

        let desk = Desk::owner(&at).await;
        assert_eq!(desk.preview(FILE).await.counts.refused, 1);
        assert!(!exists(&at, "ann").await);
        assert_eq!(add_row(&at, "ann", true).await, RowOutcome::Added);
    });
}

#[test]
fn linking_gives_back_no_revoked_phone_but_a_new_number() {
    source_gives_back_no_revoked_phone(false);
}

#[test]
fn new_account_from_a_source_gets_no_revoked_phone_but_a_new_number() {
    source_gives_back_no_revoked_phone(true);
}

fn source_gives_back_no_revoked_phone(is_deleted: bool) {
    flow(async move |at| {
        let desk = Desk::owner(&at).await;
        desk.import("username,phone\nann,+49 171 2345678\n", false).await;
        at.revoke_first_device("ann").await;
        if is_deleted {
            delete(&at, "ann").await;
        }
        let client = ScimClient::connect(&at, "idp").await;
        sync_phones(&at).await;
        let ann = |number| json!({ "userName": "ann", "phoneNumbers": [{ "type": "mobile", "value": number }] });
        let id = client.add("/Users", ann("+491712345678")).await;
        assert!(at.view("ann").await.devices.is_empty());
        for number in ["+491712345679", "+491712345670", "+491712345679"] {
            client.expect(200, &format!("PUT /Users/{id}"), ann(number)).await;
            assert_eq!(at.view("ann").await.devices[0].number.as_deref(), Some(number));
        }
    });
}
