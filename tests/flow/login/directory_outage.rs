//! A node that cannot reach its directory has another node ask it.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use watchword_admin::DirectoryStatus;
use watchword_api::{self as api, AlertCode, DirectoryHealthView, DirectoryState};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::login::attempt::Reason;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;
use watchword_sim::peer::directory::CORP;

use crate::harness::chap::{question, response};
use crate::harness::{
    Accepted, Asked, LdapDirectory, LdapMood, Nas, Outcome as _, Placement, Question, Rejected,
    Scene, Sent, flow_of, flow_of_three, flow_of_three_at_level, ldap_password, seeds, text,
};

/// Far less than a directory's time-out.
const AT_ONCE: Duration = Duration::from_millis(300);

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// A gateway whose users need only the password of the directory `name`.
async fn gateway(at: &Scene, name: &str) -> Nas {
    at.user("jo").await;
    at.client_with("vpn", |policy| {
        policy.first_factor = text(name);
        policy.second_factor = text("none");
    })
    .await
}

pub(super) async fn company(at: &Scene, servers: usize) -> (Nas, LdapDirectory) {
    let directory = at.ldap_directory(servers).await;
    (gateway(at, "ad").await, directory)
}

/// Sends one request, without a retransmission.
async fn sign_in_within(vpn: &Nas, time: Duration) -> Option<Code> {
    let sent = vpn.send(&Question::login("jo", &ldap_password("jo")));
    vpn.receive_within(time, &sent).await.map(|answer| answer.code)
}

async fn status(at: &Scene) -> api::StatusView {
    at.perform(api::ShowStatus {}).await.done()
}

async fn health(at: &Scene) -> DirectoryHealthView {
    status(at).await.directories.pop().expect("the node has asked a directory")
}

/// Whether the node answers Status-Server. `/health/radius` must agree.
async fn passes_health_check(at: &Scene, vpn: &Nas) -> bool {
    let vpn = vpn.at(at.number());
    let answers = vpn.receive_within(AT_ONCE, &vpn.send(&Question::status())).await.is_some();
    let reason = at.run(async |node| DirectoryStatus::of(&node.admin).lost_directory()).await;
    assert_eq!(answers, reason.is_none(), "{reason:?}");
    answers
}

#[test]
#[ignore = "slow"]
fn no_sign_in_fails_when_packets_are_dropped_and_the_node_notices_the_return() {
    flow_of_three(async |at| {
        // One after the other, these servers would take longer than the gateway waits.
        let (vpn, directory) = company(&at, 8).await;
        assert_eq!(sign_in_within(&vpn, AT_ONCE).await, Some(Accepted));
        assert_eq!(health(&at).await.state, DirectoryState::Reachable);

        directory.drop_packets(0);
        assert_eq!(sign_in_within(&vpn, seconds(5)).await, Some(Accepted));
        for _ in 0..5 {
            assert_eq!(sign_in_within(&vpn, AT_ONCE).await, Some(Accepted));
            at.wait(seconds(8)).await;
        }
        let lost = health(&at).await;
        assert_eq!(lost.state, DirectoryState::Unreachable);
        assert!(lost.via_node.is_some_and(|node| node != at.node_id()), "{lost:?}");
        assert!(passes_health_check(&at, &vpn).await);
        let alerts: Vec<_> = status(&at).await.alerts.iter().map(|alert| alert.code).collect();
        assert_eq!(alerts, [Some(AlertCode::DirectoryForwarded)]);

        assert_eq!(vpn.login("jo", "a guess").await, Rejected);
        assert_eq!(directory.senders_of("a guess").len(), 1);
        at.user("disabled").await;
        assert_eq!(vpn.login("disabled", "anything").await, Rejected);
        assert_eq!(at.last_reason().await, Reason::DirectoryDisabled.to_string());

        directory.pass_packets(0);
        at.wait(seconds(10)).await;
        let back = health(&at).await;
        assert_eq!((back.state, back.via_node), (DirectoryState::Reachable, None));
        assert_eq!(sign_in_within(&vpn, AT_ONCE).await, Some(Accepted));
        assert_eq!(directory.senders_of(&ldap_password("jo")).last(), Some(&0));
        assert!(status(&at).await.alerts.is_empty());
    });
}

#[test]
fn burst_of_sign_ins_and_a_user_who_is_not_synced_yet_get_through() {
    flow_of_three(async |at| {
        let (vpn, directory) = company(&at, 1).await;
        let rules = Some(vec![api::RuleSpec::default()]);
        let fields = api::SourceEdit { preset: text("openldap"), rules, ..Default::default() };
        let body = api::SourceSpec { directory: "ad".to_owned(), fields };
        at.perform(api::AddSource { body }).await.done();
        let run = api::RunSource { name: "ad".to_owned(), body: api::RunSpec::default() };
        at.perform(run).await.done();

        directory.drop_packets(0);
        let burst: Vec<_> = (0..20).map(|_| Question::login("jo", &ldap_password("jo"))).collect();
        assert!(vpn.ask_all(&burst).await.iter().all(|answer| answer.code == Accepted));

        at.company().put(1, "ann@ad");
        vpn.login("ann", &ldap_password("ann")).await;
        assert_eq!(at.view("ann").await.username, "ann");
    });
}

#[test]
fn console_shows_each_nodes_way_to_the_directory() {
    flow_of_three(async |at| {
        let (vpn, directory) = company(&at, 1).await;
        let mut tab = at.console("ann", "owner", &[]).await;
        directory.drop_packets(0);
        assert_eq!(sign_in_within(&vpn, seconds(5)).await, Some(Accepted));
        tab.open("/directories/named/ad").await;
        let rows: Vec<_> = tab.page.all("tr").iter().map(|row| row.text()).collect();
        let count = |text: &str| rows.iter().filter(|row| row.contains(text)).count();
        assert_eq!([count("Unreachable"), count("timed out"), count("Reachable")], [1, 1, 2]);
    });
}

#[test]
fn password_that_the_directory_may_have_is_not_passed_on() {
    flow_of_three(async |at| {
        let (vpn, directory) = company(&at, 1).await;
        directory.set_mood(LdapMood::LosesNextBind);
        assert_eq!(vpn.try_login("jo", "first guess").await, Some(Rejected));
        assert_eq!(directory.senders_of("first guess"), [0]);

        // The same at the helper, although a third node could ask.
        directory.set_mood(LdapMood::LosesNextBind);
        assert_eq!(vpn.try_login("jo", "second guess").await, Some(Rejected));
        assert_eq!(directory.senders_of("second guess").len(), 1);
        assert_eq!(sign_in_within(&vpn, AT_ONCE).await, Some(Accepted));
    });
}

/// Signs in through a helper, and returns once the directory has the password `typed`, with that helper.
async fn send_through_helper(
    at: &Scene,
    vpn: &Nas,
    directory: &LdapDirectory,
    typed: &str,
) -> (Sent, Scene) {
    directory.drop_packets(0);
    assert_eq!(sign_in_within(vpn, seconds(5)).await, Some(Accepted));
    directory.set_mood(LdapMood::Slow(Duration::from_millis(800)));
    let before = directory.senders_of(typed).len();
    let sent = vpn.send(&Question::login("jo", typed));
    while directory.senders_of(typed).len() == before {
        at.wait(Duration::from_millis(10)).await;
    }
    (sent, at.node(directory.senders_of(typed)[before]))
}

#[test]
fn request_that_arrives_twice_at_the_helper_is_checked_once_and_gets_its_answer() {
    for (typed, code) in [("a guess".to_owned(), Rejected), (ldap_password("jo"), Accepted)] {
        flow_of_three(async move |at| {
            let (vpn, directory) = company(&at, 1).await;
            let (sent, helper) = send_through_helper(&at, &vpn, &directory, &typed).await;
            let checks = directory.senders_of(&typed).len();
            at.break_connections_to(&helper).await;
            assert_eq!(vpn.ask_again(&sent).await.code, code);
            assert_ne!(at.last_reason().await, Reason::DirectoryUnavailable.to_string());
            assert_eq!(directory.senders_of(&typed).len(), checks);
        });
    }
}

#[test]
fn sign_in_whose_helper_dies_succeeds_with_a_second_check() {
    flow_of_three(async |at| {
        let (vpn, directory) = company(&at, 1).await;
        let right = ldap_password("jo");
        let (sent, helper) = send_through_helper(&at, &vpn, &directory, &right).await;
        let checks = directory.senders_of(&right).len();
        helper.kill().await;
        directory.set_mood(LdapMood::Well);
        assert_eq!(vpn.ask_again(&sent).await.code, Accepted);
        assert!(directory.senders_of(&right).len() > checks);
    });
}

#[test]
fn witness_is_never_asked_and_nodes_without_help_stay_in_the_balancer() {
    flow_of(&[Placement::at("a"), Placement::at("b"), Placement::witness("c")], async |at| {
        let (vpn, directory) = company(&at, 1).await;
        directory.drop_packets(0);
        assert_eq!(sign_in_within(&vpn, seconds(5)).await, Some(Accepted));
        assert_eq!(health(&at).await.via_node, Some(at.node(1).node_id()));

        directory.drop_packets(1);
        for _ in 0..10 {
            at.wait(seconds(2)).await;
            assert!(passes_health_check(&at, &vpn).await);
            assert!(passes_health_check(&at.node(1), &vpn).await);
        }
        let lost = health(&at).await;
        assert_eq!((lost.state, lost.via_node), (DirectoryState::Unreachable, None));
        // Nobody waits for the time-out.
        let before = at.dropped("undecided");
        assert_eq!(sign_in_within(&vpn, seconds(1)).await, None);
        assert_eq!(at.dropped("undecided"), before + 1);

        directory.pass_packets(0);
        assert_eq!(sign_in_within(&vpn, AT_ONCE).await, Some(Accepted));
    });
}

#[test]
#[ignore = "slow"]
fn node_without_directory_or_helper_steps_back_for_one_that_serves() {
    flow_of_three(async |at| {
        let (vpn, directory) = company(&at, 1).await;
        let leader = at.leader();
        let remote = at.node((leader.number() + 1) % 3);
        let central = at.node((leader.number() + 2) % 3);
        // The remote node reaches only the leader, and only the central one reaches the directory.
        remote.cut_link_to(&central);
        directory.drop_packets(remote.number());
        directory.drop_packets(leader.number());
        assert_eq!(sign_in_within(&vpn.at(remote.number()), seconds(12)).await, None);
        assert!(directory.senders_of(&ldap_password("jo")).is_empty(), "it was passed on twice");
        at.wait(seconds(15)).await;
        assert!(!passes_health_check(&remote, &vpn).await);
        assert!(passes_health_check(&leader, &vpn).await);
        assert_eq!(sign_in_within(&vpn.at(leader.number()), AT_ONCE).await, Some(Accepted));

        directory.drop_packets(central.number());
        at.wait(seconds(20)).await;
        for node in at.nodes() {
            assert!(passes_health_check(&node, &vpn).await, "node {}", node.number());
        }
    });
}

#[test]
fn no_node_is_asked_before_the_upgrade_is_finished() {
    flow_of_three_at_level(FEATURE_LEVEL - 1, async |at| {
        let (vpn, directory) = company(&at, 1).await;
        directory.drop_packets(0);
        assert_eq!(sign_in_within(&vpn, seconds(12)).await, None);
        assert_eq!(health(&at).await.state, DirectoryState::Unreachable);
        for other in [1, 2] {
            assert!(status(&at.node(other)).await.directories.is_empty());
        }
    });
}

#[test]
fn certificate_error_is_told_apart_and_another_node_helps() {
    flow_of_three(async |at| {
        let (vpn, directory) = company(&at, 2).await;
        directory.intercept(0);
        assert_eq!(sign_in_within(&vpn, seconds(1)).await, Some(Accepted));
        // One server with a bad certificate outweighs another that is down.
        at.hold_here("controller2");
        at.wait(seconds(10)).await;
        let refused = health(&at).await;
        assert_eq!(refused.state, DirectoryState::CertificateError, "{refused:?}");
        assert!(refused.via_node.is_some());
    });
}

#[test]
#[ignore = "slow"]
fn directory_that_is_slow_busy_or_rejects_the_account_gets_no_load_from_other_nodes() {
    let cases = [
        (LdapMood::Slow(Duration::from_millis(1_500)), Some(Accepted), DirectoryState::Reachable),
        (LdapMood::Busy, None, DirectoryState::Busy),
        (LdapMood::RejectsAccount, None, DirectoryState::Rejected),
    ];
    for (mood, answer, state) in cases {
        flow_of_three(async move |at| {
            let (vpn, directory) = company(&at, 1).await;
            directory.set_mood(mood);
            assert_eq!(sign_in_within(&vpn, seconds(6)).await, answer, "{mood:?}");
            assert_eq!(health(&at).await.state, state, "{mood:?}");
            assert!(passes_health_check(&at, &vpn).await, "{mood:?}");
            for other in [1, 2] {
                assert!(status(&at.node(other)).await.directories.is_empty(), "{mood:?}");
            }
        });
    }
}

#[test]
fn radius_directory_sends_its_attributes_and_challenges_through_another_node() {
    flow_of_three(async |at| {
        let checks = Rc::new(Cell::new(0));
        let counted = checks.clone();
        let check = move |_: &str, typed: &str| {
            counted.set(counted.get() + 1);
            match typed {
                "ask me" => Some(vec![(AttributeType::STATE, b"asked".to_vec())]),
                // MS-CHAPv2 has no password.
                "horse" | "" => Some(vec![(AttributeType::FILTER_ID, b"staff".to_vec())]),
                _ => None,
            }
        };
        at.directory(check).await;
        let radius = api::RadiusEdit { timeout_ms: Some(2_000), ..api::RadiusEdit::default() };
        let fields = Some(api::DirectoryFields::Radius(radius));
        let body = api::DirectoryEdit { fields, ..Default::default() };
        at.perform(api::EditDirectory { name: CORP.to_owned(), body }).await.done();
        let vpn = gateway(&at, CORP).await;
        at.hold_here(CORP);

        let accept = vpn.ask(&Question::login("jo", "horse")).await;
        assert_eq!(accept.first(AttributeType::FILTER_ID), Some(&b"staff"[..]));
        let asked = vpn.ask(&Question::login("jo", "ask me")).await;
        assert_eq!(asked.code, Asked);
        assert_eq!(vpn.ask(&Question::login("jo", "horse").answering(&asked)).await.code, Accepted);
        assert_eq!(vpn.ask(&question("jo", &response("jo", "horse"))).await.code, Accepted);
        assert_eq!(vpn.login("jo", "a guess").await, Rejected);
        assert_eq!(checks.get(), 5);

        at.release(CORP);
        at.wait(seconds(10)).await;
        assert_eq!(health(&at).await.state, DirectoryState::Reachable);
        assert_eq!(vpn.login("jo", "horse").await, Accepted);
        // On an open connection, the password is lost with the packets. The gateway repeats its request.
        at.hold_here(CORP);
        assert_eq!(
            vpn.ask_again(&vpn.sealed(&Question::login("jo", "horse"))).await.code,
            Accepted
        );
    });
}

/// Nodes lose and regain the directory at random. While one has it, each sign-in succeeds, and each wrong
/// password arrives once.
async fn survives_flapping(at: Scene, seed: u64) {
    let mut random = fastrand::Rng::with_seed(seed);
    let (vpn, directory) = company(&at, random.usize(1..=3)).await;
    let steady = random.usize(0..3);
    let mut guesses = Vec::new();
    for step in 0..12 {
        for node in (0..3).filter(|node| *node != steady) {
            if random.bool() { directory.drop_packets(node) } else { directory.pass_packets(node) }
        }
        at.wait(Duration::from_millis(random.u64(0..4_000))).await;
        let vpn = vpn.at(random.usize(0..3));
        if random.bool() {
            let guess = format!("guess {step}");
            assert_eq!(vpn.try_login("jo", &guess).await, Some(Rejected), "seed {seed}, {guess}");
            guesses.push(guess);
        }
        let answer = sign_in_within(&vpn, seconds(10)).await;
        assert_eq!(answer, Some(Accepted), "seed {seed}, step {step}");
    }
    (0..3).for_each(|node| directory.pass_packets(node));
    at.wait(seconds(1)).await;
    for guess in guesses {
        assert_eq!(directory.senders_of(&guess).len(), 1, "seed {seed}, {guess}");
    }
}

#[test]
#[ignore = "slow"]
fn flapping_directory_fails_no_sign_in_and_gets_each_wrong_password_once() {
    for seed in seeds::chosen("WATCHWORD_DIRECTORY_SEEDS", 1..=2) {
        flow_of_three(async move |at| survives_flapping(at, seed).await);
    }
}
