//! Several gateways of one application: which secret each has, and blocking one of them.

use std::time::Duration;

use watchword_api::{self as api, AlertCode, GatewaySecret};
use watchword_auth::AppAnswer;
use watchword_core::State;
use watchword_radius::attribute::AttributeType;

use crate::harness::{
    Accepted, GapLength, Nas, Outcome as _, Question, SECRET, Scene, assert_says, flow,
    flow_at_level, flow_of_three, press, text,
};

const PASSWORD: &str = "correct horse";
const NEW_SECRET: &str = "a-new-secret-that-is-long-enough";
/// Longer than a node takes to report a gateway.
const REPORTING: Duration = Duration::from_secs(3);

/// The user jo, and the application `switches` with three gateways. It requires only the password.
async fn switches(at: &Scene) -> [Nas; 3] {
    at.user("jo").with_password(PASSWORD).await;
    let all =
        [Nas::start(at, "one").await, Nas::start(at, "two").await, Nas::start(at, "three").await];
    let addresses = all.iter().map(|it| it.address().to_owned()).collect();
    let mut body = api::ClientSpec::radius("switches".to_owned(), addresses, SECRET.to_owned());
    body.policy.second_factor = text("none");
    at.perform(api::AddApplication { body }).await.done();
    all
}

async fn sign_in_as(gateway: &Nas, name: &str) {
    let question =
        Question::login("jo", PASSWORD).with(AttributeType::NAS_IDENTIFIER, name.as_bytes());
    assert_eq!(gateway.ask(&question).await.code, Accepted);
}

async fn edit(at: &Scene, change: api::RadiusChange) -> api::ClientView {
    let protocol = Some(api::ClientProtocol::Radius(change));
    let body = api::ClientEdit { protocol, ..Default::default() };
    at.perform(api::EditApplication { name: "switches".to_owned(), body }).await.done().record
}

async fn rotate(at: &Scene, keep_old_secret_seconds: u64) {
    let secret = text(NEW_SECRET);
    edit(at, api::RadiusChange { secret, keep_old_secret_seconds, ..Default::default() }).await;
}

async fn list(at: &Scene, query: api::GatewayQuery) -> Vec<api::GatewayView> {
    at.perform(api::ListGateways { query }).await.done().gateways
}

/// Each gateway as its name and its secret.
async fn secrets(at: &Scene) -> Vec<String> {
    let all = list(at, api::GatewayQuery::default()).await.into_iter();
    all.map(|it| format!("{} {}", it.name.unwrap_or_default(), it.secret.expect("a secret")))
        .collect()
}

fn block(application: &str, address: &str) -> api::BlockGateway {
    api::BlockGateway { application: application.to_owned(), address: address.to_owned() }
}

fn unblock(application: &str, address: &str) -> api::UnblockGateway {
    api::UnblockGateway { application: application.to_owned(), address: address.to_owned() }
}

async fn is_answered(gateway: &Nas) -> bool {
    let sent = gateway.send(&Question::login("jo", PASSWORD));
    gateway.receive_within(Duration::from_secs(1), &sent).await.is_some()
}

#[test]
fn list_and_revocation_name_the_gateways_without_the_new_secret_after_a_restart() {
    flow(async |at| {
        let [moved, lagging, quiet] = switches(&at).await;
        for (gateway, name) in [(&moved, "moved"), (&lagging, "<b>lagging"), (&quiet, "quiet")] {
            sign_in_as(gateway, name).await;
        }
        at.wait(REPORTING).await;
        rotate(&at, 3_600).await;
        sign_in_as(&moved.knowing(NEW_SECRET), "moved").await;
        sign_in_as(&lagging, "<b>lagging").await;
        at.wait(REPORTING).await;
        at.restart().await;
        assert_eq!(secrets(&at).await, ["moved current", "<b>lagging previous", "quiet unknown"]);
        let previous =
            api::GatewayQuery { secret: Some(GatewaySecret::Previous), ..Default::default() };
        let searched = api::GatewayQuery { search: text("LAGG"), ..Default::default() };
        for query in [previous, searched] {
            let found: Vec<_> = list(&at, query).await.into_iter().map(|it| it.address).collect();
            assert_eq!(found, [lagging.address()]);
        }

        let warning = format!(
            "The previous secret is still used by <b>lagging ({}). The new secret has not been used \
             yet by quiet ({}).",
            lagging.address(),
            quiet.address()
        );
        let alerts = at.perform(api::ListAlerts {}).await.done();
        let alert = alerts.iter().find(|it| it.code == Some(AlertCode::PreviousSecretExpiring));
        assert!(alert.expect("an alert").text.contains(&warning));
        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open("/applications/named/switches/previous-secret").await;
        assert_says(&tab, &warning);
        assert!(tab.page.all("b").iter().all(|it| !it.text().starts_with("lagging")));

        let revoked =
            edit(&at, api::RadiusChange { revoke_old_secret: true, ..Default::default() });
        assert!(revoked.await.warnings().concat().contains(&warning));
        assert_eq!(secrets(&at).await, ["moved current", "<b>lagging invalid", "quiet invalid"]);
    });
}

#[test]
fn new_data_key_changes_no_gateways_secret() {
    flow(async |at| {
        let [gateway, ..] = switches(&at).await;
        rotate(&at, 3_600).await;
        sign_in_as(&gateway, "core").await;
        at.wait(REPORTING).await;
        at.rekey().await;
        assert_eq!(secrets(&at).await, ["core previous"]);
    });
}

#[test]
fn one_new_secret_behind_a_shared_address_does_not_hide_a_previous_one() {
    flow(async |at| {
        let [nat, ..] = switches(&at).await;
        rotate(&at, 3_600).await;
        sign_in_as(&nat, "east").await;
        at.wait(REPORTING).await;
        sign_in_as(&nat.knowing(NEW_SECRET), "west").await;
        at.wait(REPORTING).await;
        assert_eq!(secrets(&at).await, ["east previous"]);
    });
}

#[test]
fn blocked_gateway_gets_no_answer_at_any_node_until_it_is_unblocked() {
    flow_of_three(async |at| {
        let [stolen, other, _] = switches(&at).await;
        let earlier = stolen.send(&Question::login("jo", PASSWORD));
        assert_eq!(stolen.receive(&earlier).await.code, Accepted);
        // The mapped form means the same address.
        at.perform(block("switches", &format!("::ffff:{}", stolen.address()))).await.done();
        at.settle().await;
        stolen.assert_dropped(&earlier.bytes, "gateway_blocked").await;
        for node in 0..3 {
            assert!(!is_answered(&stolen.at(node)).await);
            assert!(is_answered(&other.at(node)).await);
        }
        at.perform(unblock("switches", stolen.address())).await.done();
        assert!(is_answered(&stolen).await);
        assert!(
            at.perform(unblock("switches", stolen.address())).await.refused().contains("not found")
        );
    });
}

#[test]
fn block_holds_when_another_application_takes_the_address() {
    flow(async |at| {
        let [other, _, stolen] = switches(&at).await;
        let addresses = vec![stolen.address().to_owned()];
        at.perform(block("switches", stolen.address())).await.done();
        let others = Some(vec![other.address().to_owned()]);
        edit(&at, api::RadiusChange { addresses: others, ..Default::default() }).await;
        let mut body = api::ClientSpec::radius("lab".to_owned(), addresses, SECRET.to_owned());
        body.policy.second_factor = text("none");
        at.perform(api::AddApplication { body }).await.done();

        let sent = stolen.send(&Question::login("jo", PASSWORD));
        assert!(stolen.receive_within(REPORTING, &sent).await.is_none());
        assert_eq!(at.dropped("gateway_blocked"), 1);
        sign_in_as(&other, "other").await;

        at.perform(block("lab", stolen.address())).await.done();
        at.perform(unblock("lab", stolen.address())).await.done();
        sign_in_as(&stolen, "found").await;
    });
}

#[test]
fn block_holds_and_is_listed_when_its_application_is_deleted_and_added_again() {
    flow(async |at| {
        let [_, _, stolen] = switches(&at).await;
        let addresses = vec![stolen.address().to_owned()];
        at.perform(block("switches", stolen.address())).await.done();
        at.perform(api::RemoveApplication { name: "switches".to_owned() }).await.done();
        let mut body = api::ClientSpec::radius("switches".to_owned(), addresses, SECRET.to_owned());
        body.policy.second_factor = text("none");
        at.perform(api::AddApplication { body }).await.done();

        assert!(!is_answered(&stolen).await);
        let listed = list(&at, api::GatewayQuery::default()).await;
        let listed: Vec<_> = listed.iter().map(|it| (it.address.as_str(), it.is_blocked)).collect();
        assert_eq!(listed, [(stolen.address(), true)]);
        at.perform(unblock("switches", stolen.address())).await.done();
        sign_in_as(&stolen, "found").await;
    });
}

#[test]
fn block_outlasts_an_applied_file_and_a_restore() {
    flow(async |at| {
        let [stolen, other, _] = switches(&at).await;
        let configuration = at.perform(api::ExportConfiguration {}).await.done().configuration;
        at.perform(block("switches", stolen.address())).await.done();
        let body = api::ConfigurationSpec { configuration, delete: true, ..Default::default() };
        at.perform(api::ApplyConfiguration { query: api::DryRun::default(), body }).await.done();
        let backup = at.backup().await;
        at.restore(backup).await;
        assert_eq!([is_answered(&stolen).await, is_answered(&other).await], [false, true]);
    });
}

#[test]
fn block_after_the_latest_base_is_restored_from_the_journal() {
    flow(async |at| {
        let [stolen, other, _] = switches(&at).await;
        let folder = at.schedule_backups().await;
        at.perform(block("switches", stolen.address())).await.done();
        at.restore_from(&folder, GapLength::Long).await;
        assert_eq!([is_answered(&stolen).await, is_answered(&other).await], [false, true]);
    });
}

#[test]
fn restore_until_keeps_later_blocks_and_lists_them_for_the_review() {
    flow(async |at| {
        let [stolen, mistaken, old] = switches(&at).await;
        at.perform(block("switches", old.address())).await.done();
        let earlier = at.look(State::clone);
        for gateway in [&stolen, &mistaken] {
            at.perform(block("switches", gateway.address())).await.done();
        }
        let backup = at.backup().await.rewound(earlier).expect("it goes back");
        at.wait(Duration::from_secs(120)).await;
        at.restore(backup).await;
        let listing = api::ListKeptRevocations { query: api::RevocationQuery::default() };
        let kept = at.perform(listing).await.done().items;
        let names: Vec<_> = kept.iter().map(|it| it.name.clone()).collect();
        assert_eq!(names, [&stolen, &mistaken].map(|it| format!("switches ({})", it.address())));
        assert!(!is_answered(&mistaken).await);

        // This block is a new decision, which the review does not undo.
        at.perform(unblock("switches", stolen.address())).await.done();
        at.perform(block("switches", stolen.address())).await.done();
        let kind = Some(api::RevocationKind::BlockedGateway);
        let body = api::ReinstateSpec { all: true, kind, ..Default::default() };
        assert_eq!(at.perform(api::UndoKeptRevocations { body }).await.done().undone, 1);
        for (gateway, is_served) in [(&stolen, false), (&mistaken, true), (&old, false)] {
            assert_eq!(is_answered(gateway).await, is_served, "{}", gateway.address());
        }
    });
}

#[test]
fn revoking_all_secrets_names_each_gateway_that_it_cuts_off() {
    flow(async |at| {
        let [moved, lagging, stolen] = switches(&at).await;
        for (gateway, name) in [(&moved, "moved"), (&lagging, "lagging"), (&stolen, "stolen")] {
            sign_in_as(gateway, name).await;
        }
        at.wait(REPORTING).await;
        rotate(&at, 3_600).await;
        sign_in_as(&moved.knowing(NEW_SECRET), "moved").await;
        at.wait(REPORTING).await;
        at.perform(block("switches", stolen.address())).await.done();
        let named = format!("moved ({}) and lagging ({}).", moved.address(), lagging.address());

        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open("/applications/named/switches/secret").await;
        assert_says(&tab, &format!("These gateways need the new secret: {named}"));
        press(&mut tab, "Generate secret", &[("old", "revoke")]).await;
        assert_says(&tab, &format!("A revoked secret is still used by {named}"));

        // They have been cut off already.
        let again = at.perform(api::RevokeSecret { name: "switches".to_owned() }).await.done();
        assert!(!again.application.warnings().concat().contains("revoked secret"));
    });
}

#[test]
fn revoking_the_only_secret_names_its_gateways() {
    flow(async |at| {
        let [gateway, ..] = switches(&at).await;
        sign_in_as(&gateway, "core").await;
        at.wait(REPORTING).await;
        let made = at.perform(api::RevokeSecret { name: "switches".to_owned() }).await.done();
        let warnings = made.application.warnings().concat();
        assert!(warnings.contains(&format!("used by core ({}).", gateway.address())), "{warnings}");
    });
}

#[test]
fn push_that_is_approved_after_the_block_lets_nobody_in() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let vpn = at.client_with("vpn", |it| it.timeout_ms = Some(120_000)).await;
        let app = at.app("jo").await;
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        let login = app.wait_for(1).await.remove(0);
        at.perform(block("vpn", vpn.address())).await.done();
        let answered = app.answer(login, AppAnswer::Approve.into()).await;
        assert!(vpn.receive_within(REPORTING, &sent).await.is_none(), "{answered:?}");
        assert!(at.attempts().await.iter().all(|attempt| !attempt.accepted));
        assert_eq!(at.last_reason().await, "gateway blocked");
        assert_eq!(at.dropped("gateway_blocked"), 1);
    });
}

#[test]
fn name_or_foreign_address_cannot_be_blocked() {
    flow(async |at| {
        let [gateway, ..] = switches(&at).await;
        sign_in_as(&gateway, "core-sw-17").await;
        at.wait(REPORTING).await;
        let refusal = at.perform(block("switches", "core-sw-17")).await.refused();
        for part in ["chooses its own name", gateway.address(), "replace the shared secret"] {
            assert!(refusal.contains(part), "{refusal}");
        }
        let refusal = at.perform(block("switches", "203.0.113.9")).await.refused();
        assert!(refusal.contains("not an IP address of switches"), "{refusal}");
    });
}

#[test]
fn console_blocks_and_unblocks_with_audit_records() {
    flow(async |at| {
        let [stolen, ..] = switches(&at).await;
        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open("/nodes/gateways/block?application=switches").await;
        assert_says(&tab, api::GATEWAY_BLOCK_ADVICE);
        press(&mut tab, "Block gateway", &[("address", stolen.address())]).await;
        assert_says(&tab, "It still knows the shared secret");
        assert_says(&tab, "Rotate secret for switches");
        assert!(!is_answered(&stolen).await);
        tab.open("/nodes/gateways?application=switches").await;
        assert_says(&tab, "Blocked");
        press(&mut tab, "Unblock", &[]).await;
        assert!(is_answered(&stolen).await);
        tab.open("/audit").await;
        for verb in [" blocked", "unblocked"] {
            assert_says(&tab, &format!("{verb} the gateway switches ({})", stolen.address()));
        }
    });
}

#[test]
fn during_an_upgrade_gateways_are_listed_but_cannot_be_blocked() {
    flow_at_level(5, async |at| {
        let [gateway, ..] = switches(&at).await;
        sign_in_as(&gateway, "core").await;
        at.wait(REPORTING).await;
        assert_eq!(secrets(&at).await, [" unknown"]);
        assert!(at.perform(block("switches", gateway.address())).await.refused().contains("level"));
    });
}
