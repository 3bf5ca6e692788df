//! A known gateway that starts to fail, or falls silent, pages somebody.

mod company;
mod judgement;

use std::time::Duration;

use watchword_admin::BackgroundTask;
use watchword_api::{self as api, AlertCode, AlertView};
use watchword_auth::TrafficReport;
use watchword_base::clock;
use watchword_core::client::Requirement;
use watchword_core::command::LearnGatewayHabits;
use watchword_core::time::HOUR_MS;
use watchword_radius::attribute::AttributeType;

use crate::harness::{
    MailServer, Nas, Outcome as _, Question, Rejected, SECRET, Scene, assert_says, flow,
    flow_of_three, minutes,
};

const USERS: [&str; 4] = ["ann", "bob", "cy", "di"];
/// After so many minutes of traffic, a gateway is missed if its requests are dropped.
const BUSY_MINUTES: u32 = 11;
const WRONG_SECRET: &str = "another-secret-that-is-long-enough";

/// A concentrator, and how it sends.
#[derive(Clone)]
struct Concentrator {
    nas: Nas,
    name: &'static str,
    signs: bool,
}

impl Concentrator {
    async fn start(at: &Scene, name: &'static str) -> Self {
        Self { nas: Nas::start(at, name).await, name, signs: true }
    }

    fn with_wrong_secret(&self) -> Self {
        Self { nas: self.nas.knowing(WRONG_SECRET), ..self.clone() }
    }

    fn unsigned(&self) -> Self {
        Self { signs: false, ..self.clone() }
    }

    fn at(&self, node: usize) -> Self {
        Self { nas: self.nas.at(node), ..self.clone() }
    }

    fn send(&self, user: &str) {
        let question = Question::login(user, "wrong password")
            .with(AttributeType::NAS_IDENTIFIER, self.name.as_bytes());
        self.nas.send(&if self.signs { question } else { question.unsigned() });
    }
}

/// The application `vpn` with two concentrators, which sends its alerts to the returned server.
async fn vpn(at: &Scene) -> ([Concentrator; 2], MailServer) {
    let server = at.mail_server().await;
    at.set("alert.mail", "ops@example.org").await;
    for user in USERS {
        at.user(user).await;
    }
    let both = [Concentrator::start(at, "east").await, Concentrator::start(at, "west").await];
    let addresses = both.iter().map(|it| it.nas.address().to_owned()).collect();
    let body = api::ClientSpec::radius("vpn".to_owned(), addresses, SECRET.to_owned());
    at.perform(api::AddApplication { body }).await.done();
    for node in at.nodes() {
        send_alerts(&node).await;
    }
    (both, server)
}

async fn send_alerts(node: &Scene) {
    node.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Alerts)))).await;
}

async fn edit(at: &Scene, change: api::RadiusChange) {
    let protocol = Some(api::ClientProtocol::Radius(change));
    let body = api::ClientEdit { protocol, ..Default::default() };
    at.perform(api::EditApplication { name: "vpn".to_owned(), body }).await.done();
}

async fn require_signatures(at: &Scene, requirement: Requirement) {
    let require_message_authenticator = Some(requirement);
    edit(at, api::RadiusChange { require_message_authenticator, ..Default::default() }).await;
}

/// Each of `senders` sends eight requests a minute. Then the leader looks twice.
async fn run(at: &Scene, count: u32, senders: &[&Concentrator]) {
    for _ in 0..count {
        for sender in senders {
            USERS.iter().chain(&USERS).for_each(|user| sender.send(user));
        }
        at.wait(Duration::from_millis(500)).await;
        at.pass(minutes(1)).await;
    }
    let leader = at.leader();
    let looking = leader.run(async |node| {
        let mut watch = node.admin.gateway_watch();
        watch.look().await?;
        watch.look().await
    });
    looking.await.expect("the leader has looked");
}

async fn faults(at: &Scene) -> Vec<AlertView> {
    let mut alerts = at.perform(api::ListAlerts {}).await.done();
    alerts.retain(|it| it.code.is_some_and(AlertCode::is_gateway_fault));
    alerts
}

/// The addresses that the gateway list shows with a fault.
async fn listed_faults(at: &Scene) -> Vec<(String, AlertCode)> {
    let listed = at.perform(api::ListGateways { query: Default::default() }).await.done();
    listed.gateways.into_iter().filter_map(|it| Some((it.address, it.fault?.code))).collect()
}

async fn is_diagnosed(at: &Scene, gateway: &Concentrator, code: api::CauseCode) -> bool {
    let diagnosis = at.perform_on_host(api::Diagnose { query: Default::default() }).await.done();
    diagnosis.causes.iter().any(|it| it.code == code && it.subject == gateway.nas.address())
}

/// Gives all gateways the habits that some busy weeks would, for the hours around now.
async fn make_usually_busy(at: &Scene) {
    let first = at.run(async |_| clock::now()).await.minus_ms(HOUR_MS);
    let levels: Vec<_> =
        at.look(|state| state.gateways().coverage.all().map(|it| (it, 200)).collect());
    for later in 0..4 {
        let hour = first.plus_ms(later * HOUR_MS);
        at.propose(LearnGatewayHabits { hour, levels: levels.clone(), moved: Vec::new() }).await;
    }
}

/// The only alert has `code`, says `words`, and was emailed.
async fn assert_paged(at: &Scene, server: &MailServer, code: AlertCode, words: &str) {
    let alerts = faults(at).await;
    let [alert] = alerts.as_slice() else { panic!("{alerts:?}") };
    assert_eq!(alert.code, Some(code), "{alert:?}");
    assert!(alert.is_critical() && alert.text.contains(words), "{alert:?}");
    at.wait(Duration::from_secs(6)).await;
    let mails = server.mails();
    assert!(mails.iter().any(|mail| mail.contains(words)), "{mails:?}");
}

async fn report(at: &Scene) -> TrafficReport {
    at.run(async |node| node.logins.observations.gateways.traffic.report()).await
}

#[test]
fn wrong_secret_pages_until_it_is_fixed_also_through_a_restart() {
    flow(async |at| {
        let ([east, west], server) = vpn(&at).await;
        run(&at, BUSY_MINUTES, &[&east, &west]).await;
        run(&at, 3, &[&east, &west.with_wrong_secret()]).await;
        let words = format!(
            "Gateway west ({}) of application \"vpn\" uses a wrong shared secret.",
            west.nas.address()
        );
        assert_paged(&at, &server, AlertCode::GatewaySecretMismatch, &words).await;

        at.restart().await;
        send_alerts(&at).await;
        at.pass(minutes(8 * 60)).await;
        run(&at, 1, &[&east]).await;
        assert_eq!(faults(&at).await.len(), 1);
        let listed = (west.nas.address().to_owned(), AlertCode::GatewaySecretMismatch);
        assert_eq!(listed_faults(&at).await, [listed]);
        run(&at, 1, &[&east, &west]).await;
        assert_eq!(faults(&at).await, []);
        assert_eq!(listed_faults(&at).await, []);
        at.wait(Duration::from_secs(45)).await;
        assert!(server.mails().iter().any(|it| it.contains(&format!("Resolved: {words}"))));
    });
}

#[test]
fn wrong_secret_without_message_authenticator_pages() {
    flow(async |at| {
        let ([east, west], server) = vpn(&at).await;
        require_signatures(&at, Requirement::No).await;
        run(&at, BUSY_MINUTES, &[&east, &west]).await;
        run(&at, 3, &[&east, &west.unsigned()]).await;
        assert_eq!(faults(&at).await, []);
        run(&at, 3, &[&east, &west.unsigned().with_wrong_secret()]).await;
        assert_paged(&at, &server, AlertCode::GatewaySecretMismatch, "Gateway west").await;
    });
}

#[test]
fn newer_cause_at_the_same_address_pages_again() {
    flow(async |at| {
        let ([east, west], server) = vpn(&at).await;
        require_signatures(&at, Requirement::Yes).await;
        run(&at, BUSY_MINUTES, &[&east, &west]).await;
        run(&at, 3, &[&east, &west.with_wrong_secret()]).await;
        assert_paged(&at, &server, AlertCode::GatewaySecretMismatch, "wrong shared secret").await;
        run(&at, 3, &[&east, &west.unsigned()]).await;
        assert_paged(&at, &server, AlertCode::GatewayUnsigned, "no longer sends Message-").await;
        let alerts = at.perform(api::ListAlerts {}).await.done();
        for hint in [AlertCode::SharedSecretMismatch, AlertCode::MessageAuthenticatorMissing] {
            assert!(alerts.iter().any(|it| it.code == Some(hint)), "{alerts:?}");
        }
    });
}

#[test]
fn new_address_pages_until_it_is_added_and_the_old_one_is_not_missed() {
    flow(async |at| {
        let ([east, west], server) = vpn(&at).await;
        let moved = Concentrator { nas: Nas::start(&at, "elsewhere").await, ..west.clone() };
        run(&at, BUSY_MINUTES, &[&east, &west]).await;
        run(&at, 3, &[&east, &moved]).await;
        let words = format!("now sends from {}", moved.nas.address());
        assert_paged(&at, &server, AlertCode::GatewayAddressChanged, &words).await;

        let addresses = [&east, &west, &moved].map(|it| it.nas.address().to_owned());
        edit(&at, api::RadiusChange { addresses: Some(addresses.into()), ..Default::default() })
            .await;
        for count in [1, 3] {
            run(&at, count, &[&east, &moved]).await;
            assert_eq!(faults(&at).await, []);
        }
    });
}

#[test]
fn silence_without_habits_is_diagnosed_and_pages_nobody() {
    flow(async |at| {
        let ([east, west], _server) = vpn(&at).await;
        run(&at, BUSY_MINUTES, &[&east, &west]).await;
        run(&at, 7, &[&east]).await;
        assert_eq!(faults(&at).await, []);
        assert!(is_diagnosed(&at, &west, api::CauseCode::GatewaySilent).await);
    });
}

#[test]
fn silence_pages_until_the_gateway_is_blocked() {
    flow(async |at| {
        let ([east, west], server) = vpn(&at).await;
        run(&at, 31, &[&east, &west]).await;
        make_usually_busy(&at).await;
        run(&at, 10, &[&east]).await;
        assert_paged(&at, &server, AlertCode::GatewaySilent, "has stopped sending").await;
        let application = "vpn".to_owned();
        let address = west.nas.address().to_owned();
        assert_eq!(listed_faults(&at).await, [(address.clone(), AlertCode::GatewaySilent)]);
        let mut tab = at.console("owen", "owner", &[]).await;
        tab.open("/nodes/gateways?application=vpn").await;
        assert_says(&tab, "Gateway silent");
        at.perform(api::BlockGateway { application, address }).await.done();
        assert_eq!(listed_faults(&at).await, []);
        run(&at, 1, &[&east]).await;
        assert_eq!(faults(&at).await, []);
        assert_eq!(at.look(|state| state.gateways().coverage.faults().count()), 0);
    });
}

#[test]
fn gateways_that_fail_together_share_an_alert_and_a_later_one_gets_its_own() {
    flow(async |at| {
        let ([east, west], server) = vpn(&at).await;
        let north = Concentrator::start(&at, "north").await;
        let addresses = [&east, &west, &north].map(|it| it.nas.address().to_owned());
        edit(&at, api::RadiusChange { addresses: Some(addresses.into()), ..Default::default() })
            .await;
        run(&at, BUSY_MINUTES, &[&east, &west, &north]).await;
        run(&at, 3, &[&east.with_wrong_secret(), &west.with_wrong_secret(), &north]).await;
        assert_paged(&at, &server, AlertCode::GatewaySecretMismatch, "2 gateways of").await;
        at.pass(minutes(30)).await;
        run(&at, BUSY_MINUTES, &[&north]).await;
        run(&at, 3, &[&north.with_wrong_secret()]).await;
        assert_eq!(faults(&at).await.len(), 2);
    });
}

#[test]
fn strangers_page_nobody() {
    flow(async |at| {
        let ([east, west], _server) = vpn(&at).await;
        let stranger = Concentrator { nas: Nas::start(&at, "stranger").await, ..west.clone() };
        let stranger = stranger.with_wrong_secret();
        run(&at, 1, &[&east, &west]).await;
        run(&at, 4, &[&east, &west, &west.with_wrong_secret(), &stranger]).await;
        assert_eq!(faults(&at).await, []);

        // Nor while the gateways are idle, with guessed usernames or with real ones.
        at.pass(minutes(60)).await;
        for _ in 0..4 {
            ["root", "admin", "test"].iter().for_each(|name| west.with_wrong_secret().send(name));
            run(&at, 1, &[&stranger]).await;
        }
        run(&at, 6, &[&west.with_wrong_secret()]).await;
        assert!(is_diagnosed(&at, &west, api::CauseCode::GatewayWrongSecret).await);
        assert_eq!(at.look(|state| state.gateways().coverage.faults().count()), 0);
    });
}

#[test]
fn dropped_request_is_found_by_its_user_until_the_user_is_erased() {
    flow(async |at| {
        let ([east, _], _server) = vpn(&at).await;
        assert_eq!(east.nas.login("ann", "wrong password").await, Rejected);
        for name in ["ANN", &format!("\u{1b}[2J<b>{}", "x".repeat(200))] {
            east.with_wrong_secret().send(name);
        }
        at.wait(Duration::from_secs(1)).await;
        let before = report(&at).await;
        let [ann, other] = before.callers.as_slice() else { panic!("{before:?}") };
        assert_eq!(ann.user, at.look(|state| state.named("ann").map(|(id, _)| id)));
        assert_eq!(ann.cause, "bad_message_authenticator");
        assert!(other.name.len() <= 64 && !other.name.contains(char::is_control), "{other:?}");
        assert_eq!(before.gateways[0].minutes.iter().map(|it| it.denied).sum::<u32>(), 1);

        let query = api::Deletion { erase: true };
        at.perform(api::DeleteUser { user: "ann".to_owned(), query }).await.done();
        assert!(report(&at).await.callers.is_empty());
    });
}

#[test]
#[ignore = "slow"]
fn failover_to_another_node_is_no_silence_and_the_leader_pages_by_itself() {
    flow_of_three(async |at| {
        at.lead().await;
        let ([east, west], server) = vpn(&at).await;
        run(&at, BUSY_MINUTES, &[&east, &west]).await;
        run(&at, 7, &[&east, &west.at(2)]).await;
        assert_eq!(faults(&at).await, []);

        let broken = west.at(1).with_wrong_secret();
        for _ in 0..3 {
            USERS.iter().for_each(|user| broken.send(user));
            east.send("ann");
            at.wait(Duration::from_millis(500)).await;
            at.pass(minutes(1)).await;
        }
        at.wait(Duration::from_secs(45)).await;
        assert_paged(&at, &server, AlertCode::GatewaySecretMismatch, "Gateway west").await;
    });
}
