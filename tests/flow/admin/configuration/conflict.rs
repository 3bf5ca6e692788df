//! A file never undoes a later restriction, and a saved plan is applied exactly or not at all.

use watchword_api::{self as api, ClientEdit, ClientProtocol, DryRun, RadiusChange};

use super::{apply, apply_and_delete, export, request, summary};
use crate::admin::owner::appoint;
use crate::harness::{Outcome as _, Scene, flow, flow_at_both_levels, text, texts};

const API_KEY: &str = "wwk_000102030405060708090a0b0c0d0e0f_key-of-the-nightly-script-0123456789";

fn file() -> String {
    format!(
        "settings = {{ 'lockout.minutes' = 20, 'portal.name' = 'Example' }}
         groups = {{ staff = {{}}, guests = {{}}, support.roles = [{{ role = 'helpdesk' }}] }}
         roles.reader.permissions = ['users.see']
         administrators.jo.roles = [{{ role = 'auditor' }}]
         keys.nightly = {{ application = 'scripts', secret = '{API_KEY}' }}
         [applications]
         scripts.protocol.sdk = {{}}
         lab.protocol.sdk = {{}}
         [applications.vpn]
         protocol.radius = {{ addresses = ['192.0.2.1'], secret = 'key-of-vpn' }}
         policy.allowed_groups = ['guests', 'staff']
         policy.trusted_networks = ['10.0.0.0/8']
         policy.exempt = 'undelivered'
        "
    )
}

/// The records that [`narrow`] restricts, one at each number.
const NARROWED: [&str; 13] = [
    "administrators.jo",
    "applications.lab",
    "applications.vpn",
    "applications.vpn",
    "applications.vpn",
    "applications.vpn",
    "applications.vpn",
    "settings.lockout.minutes",
    "settings.lockout.passcode_failures",
    "groups.support",
    "roles.reader",
    "keys.nightly",
    "applications.vpn",
];
/// From here on, they revoke a secret.
const SECRETS_FROM: usize = 11;

async fn narrow(at: &Scene, number: usize) {
    let vpn =
        async |change: fn(&mut api::PolicyChange)| drop(at.edit_client("vpn", change).await.done());
    let query = api::RoleFilter::default();
    match number {
        0 => at.perform(api::RemoveAdministrator { user: "jo".to_owned(), query }).await.done(),
        1 => at.perform(api::RemoveApplication { name: "lab".to_owned() }).await.done(),
        2 => vpn(|it| it.allowed_groups = texts(&["staff"])).await,
        3 => vpn(|it| it.trusted_networks = texts(&["10.1.0.0/16"])).await,
        4 => vpn(|it| it.denied_networks = texts(&["198.51.100.0/24"])).await,
        5 => vpn(|it| it.second_factor = text("totp")).await,
        6 => vpn(|it| it.exempt = text("none")).await,
        7 => at.set("lockout.minutes", "60").await,
        8 => at.set("lockout.passcode_failures", "3").await,
        9 => at.perform(api::RemoveGroupRole { name: "support".to_owned(), query }).await.done(),
        10 => at.perform(api::RemoveRole { name: "reader".to_owned() }).await.done(),
        11 => {
            let id = API_KEY.split('_').nth(1).expect("an id").to_owned();
            at.perform(api::RemoveKey { id }).await.done();
        }
        _ => {
            let change = RadiusChange { secret: text("a new secret"), ..Default::default() };
            let body =
                ClientEdit { protocol: Some(ClientProtocol::Radius(change)), ..Default::default() };
            at.perform(api::EditApplication { name: "vpn".to_owned(), body }).await.done();
        }
    }
}

async fn company(at: &Scene) {
    at.user("jo").await;
    apply(at, &file()).await.done();
}

async fn assert_refused(at: &Scene, text: &str, record: &str) {
    let before = export(at).await;
    let refused = apply_and_delete(at, text).await.refused();
    assert!(refused.starts_with(&format!("{record}: ")), "{refused}");
    assert_eq!(export(at).await, before);
}

#[test]
fn an_unchanged_file_undoes_no_restriction_also_if_the_previous_release_applied_it() {
    for (number, record) in NARROWED.into_iter().enumerate() {
        flow_at_both_levels(async move |at| {
            company(&at).await;
            narrow(&at, number).await;
            assert_refused(&at, &file(), record).await;
            if !at.is_upgraded() {
                at.perform(api::FinishUpgrade { body: api::UpgradeEnd::default() }).await.done();
            }
            assert_refused(&at, &file(), record).await;
            if number < SECRETS_FROM {
                let mut named = request(&file());
                named.body.delete = true;
                named.body.overwrite = vec![record.to_owned()];
                assert_eq!(at.perform(named).await.done().changes.len(), 1, "{record}");
                assert!(apply(&at, &file()).await.done().changes.is_empty());
            }
        });
    }
}

#[test]
fn an_unchanged_file_still_corrects_what_was_widened_or_is_harmless() {
    flow_at_both_levels(async |at| {
        company(&at).await;
        appoint(&at, "jo", "helpdesk").await;
        at.set("lockout.minutes", "1").await;
        at.set("portal.name", "Other").await;
        let widen = |it: &mut api::PolicyChange| {
            it.trusted_networks = texts(&["0.0.0.0/1"]);
            it.allow_all_users = Some(true);
            it.second_factor = text("none");
            it.timeout_ms = Some(45_000);
        };
        at.edit_client("vpn", widen).await.done();
        assert_eq!(apply(&at, &file()).await.done().changes.len(), 4);
        let entries = at.entries();
        assert!(apply(&at, &file()).await.done().changes.is_empty());
        assert_eq!(at.entries(), entries);
    });
}

#[test]
fn an_edited_file_widens_access_and_changes_a_key_but_restores_no_removed_group() {
    flow_at_both_levels(async |at| {
        company(&at).await;
        let wider = file()
            .replace("'10.0.0.0/8'", "'10.0.0.0/8', '172.16.0.0/12'")
            .replace("= 20", "= 10")
            .replace(
                "application = 'scripts',",
                "application = 'scripts', permissions = ['users.see'],",
            );
        assert_eq!(apply(&at, &wider).await.done().changes.len(), 3);
        narrow(&at, 2).await;
        let edited = wider.replace("'guests', 'staff'", "'guests', 'staff', 'support'");
        assert_refused(&at, &edited, "applications.vpn").await;
        apply(&at, &wider.replace("'guests', 'staff'", "'staff', 'support'")).await.done();
    });
}

#[test]
fn neither_a_rename_nor_another_file_hides_a_restriction() {
    flow(async |at| {
        company(&at).await;
        let body = api::GroupSpec { name: "visitors".to_owned() };
        at.perform(api::RenameGroup { name: "guests".to_owned(), body }).await.done();
        narrow(&at, 2).await;
        assert_refused(&at, &file(), "applications.vpn").await;
        apply(&at, &toml::to_string(&export(&at).await).expect("TOML")).await.done();
        assert_refused(&at, &file(), "applications.vpn").await;
    });
}

#[test]
fn a_plan_shows_a_conflict_and_is_applied_exactly_or_not_at_all() {
    flow_at_both_levels(async |at| {
        company(&at).await;
        let edited = file().replace("Example", "Other");
        let plan = async || {
            let dry_run =
                api::ApplyConfiguration { query: DryRun { dry_run: true }, ..request(&edited) };
            at.perform(dry_run).await.done()
        };
        let apply_plan = async |text: &str, digest: &str| {
            let mut exactly = request(text);
            exactly.body.plan = Some(digest.to_owned());
            at.perform(exactly).await
        };
        let approved = plan().await.digest;
        let other_secret = edited.replace("key-of-vpn", "another-key");
        assert!(apply_plan(&other_secret, &approved).await.refused().contains("out of date"));
        at.set("lockout.minutes", "1").await;
        assert!(apply_plan(&edited, &approved).await.refused().contains("out of date"));
        at.set("lockout.minutes", "60").await;
        assert!(plan().await.changes[0].conflict.is_some());
        at.set("lockout.minutes", "20").await;
        let applied = apply_plan(&edited, &approved).await.done();
        assert_eq!(summary(&applied), ["update settings.portal.name "]);
    });
}

#[test]
fn a_restriction_during_an_apply_is_not_undone() {
    flow(async |at| {
        company(&at).await;
        let edited = file().replace("= 20", "= 30");
        let (applied, ()) = tokio::join!(apply(&at, &edited), at.set("lockout.minutes", "60"));
        assert_eq!(export(&at).await["settings"]["lockout.minutes"], 60, "{applied:?}");
    });
}
