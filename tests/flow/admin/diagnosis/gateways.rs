//! Gateways that fail, and the changes behind that.

use std::time::Duration;

use watchword_api::{self as api, HealthLevel};
use watchword_radius::attribute::AttributeType;

use super::{NOTHING, PASSWORD, assert_tells, codes, diagnose, diagnose_user, send_in_vain, staff};
use crate::harness::{Accepted, Nas, Outcome as _, Question, SECRET, Scene, flow, minutes, text};

const NEW_SECRET: &str = "a-new-secret-that-is-long-enough";
/// Longer than a node takes to report a gateway.
const REPORTING: Duration = Duration::from_secs(3);

/// The application `vpn`, whose gateways have worked until a minute ago.
async fn gateways(at: &Scene, count: usize) -> Vec<Nas> {
    staff(at, 3).await;
    let mut all = Vec::new();
    for number in 0..count {
        all.push(Nas::start(at, &format!("vpn-{number}")).await);
    }
    let addresses = all.iter().map(|it| it.address().to_owned()).collect();
    let mut body = api::ClientSpec::radius("vpn".to_owned(), addresses, SECRET.to_owned());
    body.policy.second_factor = text("none");
    at.perform(api::AddApplication { body }).await.done();
    for (number, gateway) in all.iter().enumerate() {
        let name = format!("vpn-{number}\u{202e}");
        let question =
            Question::login("user0", PASSWORD).with(AttributeType::NAS_IDENTIFIER, name.as_bytes());
        assert_eq!(gateway.ask(&question).await.code, Accepted);
    }
    at.wait(REPORTING).await;
    at.pass(minutes(1)).await;
    all
}

async fn edit(at: &Scene, change: api::RadiusChange) {
    let protocol = Some(api::ClientProtocol::Radius(change));
    let body = api::ClientEdit { protocol, ..Default::default() };
    at.perform(api::EditApplication { name: "vpn".to_owned(), body }).await.done();
}

async fn all_try(gateway: &Nas) {
    for name in ["user0", "user1", "user2"] {
        send_in_vain(gateway, name).await;
    }
}

#[test]
fn wrong_secret_is_tied_to_its_change_and_explains_the_callers_failure() {
    flow(async |at| {
        let all = gateways(&at, 2).await;
        edit(&at, api::RadiusChange { secret: text(NEW_SECRET), ..Default::default() }).await;
        assert_eq!(all[0].knowing(NEW_SECRET).login("user0", PASSWORD).await, Accepted);
        at.wait(REPORTING).await;
        all_try(&all[1]).await;

        let view = diagnose_user(&at, "user1").await;
        assert_eq!(codes(&view), ["gateway_wrong_secret"]);
        assert_eq!(view.causes[0].subject, all[1].address());
        assert_tells(&view, "This includes 1 request for user1.");
        assert_tells(&view, "The secret of \"vpn\" was changed at ");
        assert_tells(&view, "already uses the new one");
        let changes = view.changes.as_ref().expect("the audit log");
        let linked = changes.iter().find(|it| Some(it.number) == view.causes[0].change);
        assert_eq!(linked.expect("the change").action, "client.edit");
        let rows = view.gateways.iter().map(|it| (it.health, it.counts.unanswered));
        assert_eq!(rows.collect::<Vec<_>>(), [(HealthLevel::Bad, 3), (HealthLevel::Good, 0)]);
        assert_eq!(view.nodes[0].counts, view.total);
        assert!(!serde_json::to_string(&view).expect("JSON").contains('\u{202e}'));

        assert_eq!(all[1].knowing(NEW_SECRET).login("user1", PASSWORD).await, Accepted);
        assert_eq!(codes(&diagnose_user(&at, "user1").await), NOTHING);
    });
}

#[test]
fn many_gateways_with_one_fault_are_one_cause_beside_another_fault() {
    flow(async |at| {
        let all = gateways(&at, 12).await;
        let address = all[0].address().to_owned();
        at.perform(api::BlockGateway { application: "vpn".to_owned(), address }).await.done();
        assert_eq!(codes(&diagnose(&at).await), NOTHING, "it has sent nothing");
        all_try(&all[0]).await;
        for gateway in &all[1..] {
            all_try(&gateway.knowing(NEW_SECRET)).await;
        }
        let view = diagnose(&at).await;
        assert_eq!(codes(&view), ["gateway_wrong_secret", "gateway_blocked"]);
        assert_tells(&view, "11 gateways");
        assert!(view.causes[0].change.is_none() && view.causes[1].change.is_some());
        let others = view.other_gateways.expect("more than are listed");
        assert_eq!((view.gateways.len(), others.count, others.failing), (10, 2, 2));
    });
}

#[test]
fn removed_address_and_removed_application_are_named_with_their_changes() {
    flow(async |at| {
        let all = gateways(&at, 2).await;
        let addresses = Some(vec![all[0].address().to_owned()]);
        edit(&at, api::RadiusChange { addresses, ..Default::default() }).await;
        assert_eq!(all[0].login("user0", PASSWORD).await, Accepted);
        all_try(&all[1]).await;
        let view = diagnose(&at).await;
        assert_eq!(codes(&view), ["gateway_failing"]);
        assert_tells(&view, "The IP address list of \"vpn\" was changed");

        at.perform(api::RemoveApplication { name: "vpn".to_owned() }).await.done();
        all_try(&all[0]).await;
        let view = diagnose_user(&at, "user2").await;
        assert_eq!(codes(&view), ["application_removed"]);
        assert_eq!(view.causes[0].subject, "vpn");
        assert_tells(&view, "The application was removed at ");
    });
}

#[test]
fn counts_since_a_restart_state_their_true_period() {
    flow(async |at| {
        let all = gateways(&at, 1).await;
        at.pass(minutes(15)).await;
        let totals = diagnose(&at).await.totals().expect("the totals");
        assert!(totals.starts_with("RADIUS requests in the last 15 minutes: "), "{totals}");

        at.restart().await;
        assert_eq!(all[0].login("user0", PASSWORD).await, Accepted);
        at.pass(Duration::from_secs(130)).await;
        let mut view = diagnose(&at).await;
        let counts = "1 allowed, 0 denied, 0 unanswered.";
        assert_eq!(view.totals(), Some(format!("RADIUS requests in the last 3 minutes: {counts}")));

        // Beside a node that has not restarted.
        view.nodes[0].name = "east".to_owned();
        view.nodes.push(api::NodeTraffic { minutes: None, ..view.nodes[0].clone() });
        let expected = format!(
            "RADIUS requests in the last 15 minutes: {counts} The counts of east cover only the \
             last 3 minutes."
        );
        assert_eq!(view.totals(), Some(expected));
    });
}
