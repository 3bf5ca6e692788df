//! A password that an LDAP server may have received is never sent again. One that none has, always is.

use std::time::Duration;

use watchword_api as api;
use watchword_core::login::attempt::Reason;

use super::directory_outage::company;
use crate::harness::{
    Accepted, LdapMood, Outcome as _, Question, Rejected, Scene, Staleness, flow, flow_of_three,
    ldap_password, seeds, text,
};

const LOSSES: [LdapMood; 2] = [LdapMood::LosesNextBind, LdapMood::ClosesAtNextBind];

async fn bind_by_template(at: &Scene) {
    let ldap = api::LdapEdit { template: text("uid={user},dc=example"), ..Default::default() };
    let body = api::DirectoryEdit {
        fields: Some(api::DirectoryFields::Ldap(ldap)),
        connection_test: Some(api::ConnectionTest::Skip),
        ..Default::default()
    };
    at.perform(api::EditDirectory { name: "ad".to_owned(), body }).await.done();
}

/// Loses binds in random ways, while the gateway repeats each request at all nodes.
async fn loses_binds(at: Scene, seed: u64) {
    let mut random = fastrand::Rng::with_seed(seed);
    let (vpn, directory) = company(&at, random.usize(2..=3)).await;
    if seed.is_multiple_of(2) {
        bind_by_template(&at).await;
    }
    for step in 0..4 {
        let node = random.usize(0..3);
        let vpn = vpn.at(node);
        assert_eq!(vpn.login("jo", &ldap_password("jo")).await, Accepted, "seed {seed}");
        let guess = format!("guess {step}");
        directory.set_mood(LOSSES[step % 2]);
        let sent = vpn.sealed(&Question::login("jo", &guess));
        for node in [node, 0, 1, 2] {
            assert_eq!(vpn.at(node).ask_again(&sent).await.code, Rejected, "seed {seed}, {guess}");
        }
        assert_eq!(at.last_reason().await, Reason::DirectoryUnavailable.to_string());
        directory.pass_packets(node);
        at.wait(Duration::from_millis(random.u64(100..2_000))).await;
        assert_eq!(directory.senders_of(&guess).len(), 1, "seed {seed}, {guess}");
    }
}

#[test]
fn lost_bind_reaches_no_other_server_and_no_retransmission_repeats_it() {
    for seed in seeds::chosen("WATCHWORD_DIRECTORY_SEEDS", 1..=2) {
        flow_of_three(async move |at| loses_binds(at, seed).await);
    }
}

#[test]
fn lost_binds_lock_nobody_out_and_the_next_try_works() {
    flow(async |at| {
        let (vpn, directory) = company(&at, 2).await;
        for _ in 0..12 {
            directory.set_mood(LdapMood::ClosesAtNextBind);
            assert_eq!(vpn.login("jo", &ldap_password("jo")).await, Rejected);
            assert_eq!(at.last_reason().await, Reason::DirectoryUnavailable.to_string());
        }
        assert_eq!(vpn.login("jo", &ldap_password("jo")).await, Accepted);
    });
}

/// Pooled connections go stale in random ways, after any idle time.
async fn survives_stale_connections(at: Scene, seed: u64) {
    let mut random = fastrand::Rng::with_seed(seed);
    let (vpn, directory) = company(&at, random.usize(1..=2)).await;
    if seed.is_multiple_of(2) {
        bind_by_template(&at).await;
    }
    let right = ldap_password("jo");
    let mut sent = 0;
    for idle_ms in [150..1_000, 1_000..5_000, 5_000..8_000] {
        for staleness in [Staleness::Closes, Staleness::Drops] {
            assert_eq!(vpn.try_login("jo", &right).await, Some(Accepted), "seed {seed}");
            let idle = Duration::from_millis(random.u64(idle_ms.clone()));
            at.wait(idle).await;
            directory.make_stale(staleness);
            let answer = vpn.try_login("jo", &right).await;
            assert_eq!(answer, Some(Accepted), "seed {seed}, {staleness:?} after {idle:?}");
            sent += 2;
        }
    }
    assert_eq!(directory.senders_of(&right).len(), sent, "seed {seed}");
}

#[test]
fn stale_connection_gets_no_password_and_denies_no_sign_in() {
    for seed in seeds::chosen("WATCHWORD_DIRECTORY_SEEDS", 1..=2) {
        flow(async move |at| survives_stale_connections(at, seed).await);
    }
}

#[test]
fn server_that_hangs_at_binds_gets_no_further_password_until_it_recovers() {
    flow(async |at| {
        let (vpn, directory) = company(&at, 2).await;
        let right = ldap_password("jo");
        assert_eq!(vpn.login("jo", &right).await, Accepted);
        directory.set_stuck(Some(0));
        assert_ne!(vpn.try_login("jo", "a guess").await, Some(Accepted));
        // Each pause is long enough for the node to try the first server again.
        for _ in 0..2 {
            at.wait(Duration::from_secs(10)).await;
            assert_eq!(vpn.try_login("jo", &right).await, Some(Accepted));
        }
        directory.set_stuck(Some(1));
        at.wait(Duration::from_secs(15)).await;
        assert_eq!(vpn.try_login("jo", &right).await, Some(Accepted));
        assert_eq!(directory.senders_of("a guess").len(), 1);
        assert_eq!(directory.senders_of(&right).len(), 4);
    });
}

#[test]
fn server_that_fails_between_sign_ins_gets_no_password_even_without_a_search() {
    flow(async |at| {
        let (vpn, directory) = company(&at, 2).await;
        bind_by_template(&at).await;
        assert_eq!(vpn.login("jo", &ldap_password("jo")).await, Accepted);
        at.wait(Duration::from_millis(200)).await;
        at.hold_here("controller1");
        assert_eq!(vpn.try_login("jo", &ldap_password("jo")).await, Some(Accepted));
        at.release("controller1");
        at.wait(Duration::from_secs(1)).await;
        assert_eq!(directory.senders_of(&ldap_password("jo")).len(), 2);
    });
}
