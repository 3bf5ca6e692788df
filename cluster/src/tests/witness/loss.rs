//! A site is lost, and the other one goes on with the witness.

use watchword_core::command::{Reseal, UseKey};

use super::*;
use crate::{DataKind, KeyStillNeeded};

/// The terms in which the witness has voted for itself since the last call.
fn campaigns(sites: &Sites) -> BTreeSet<u64> {
    let votes = sites.process(WITNESS).disk.take_votes().into_iter();
    votes.filter(|(_, candidate)| *candidate == WITNESS).map(|(term, _)| term).collect()
}

#[tokio::test(start_paused = true)]
async fn a_witness_passes_on_the_entries_that_only_it_has() {
    let sites = Sites::new().await;
    sites.link.cut();
    sites.add_users(0..20).await;
    sites.lose(NEAR).await;
    sites.link.heal();
    sites.other_goes_on_with(20).await;
    assert_eq!(campaigns(&sites).len(), 1);
    assert_eq!(sites.node(WITNESS).look(|state| state.user_count()), 0);
    let log = sites.process(WITNESS).disk.take_changed().expect("it has a log");
    let plain: Vec<_> = log.iter().filter(|entry| !entry.is_sealed).collect();
    assert!(matches!(plain[..], [own] if own.leader.1 == WITNESS), "{plain:?}");
}

#[tokio::test(start_paused = true)]
async fn a_witness_does_not_stand_if_a_full_node_can_win() {
    let sites = Sites::new().await;
    sites.add_users(0..5).await;
    // Nothing is written once the last checkpoint has been signed.
    sleep(Duration::from_secs(9)).await;
    let last = sites.node(NEAR).status().last_log;
    sites.until(OTHER, "it has the log", |it| it.status().last_log == last).await;
    sites.lose(NEAR).await;
    sites.other_goes_on_with(5).await;
    assert_eq!(campaigns(&sites), BTreeSet::new());
}

/// openraft's own election timer would raise their terms, and depose the leader at their return.
#[tokio::test(start_paused = true)]
async fn isolated_witness_and_drained_node_do_not_campaign() {
    let sites = Sites::new().await;
    let term = sites.node(NEAR).status().term;
    sites.node(OTHER).drain(true).await.expect("drained");
    sites.link.cut();
    sites.lose(NEAR).await;
    sleep(Duration::from_secs(30)).await;
    for node in [OTHER, WITNESS] {
        assert_eq!(sites.node(node).status().term, term, "node {node}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_witness_passes_on_its_snapshot_also_after_a_restart_and_a_cut() {
    let mut sites = Sites::new().await;
    sites.link.cut();
    // The second snapshot takes the place of the first.
    for users in [0..10, 10..500] {
        sites.add_users(users).await;
        let index = sites.node(NEAR).snapshot().await.expect("taken");
        sites.until(WITNESS, "it purges", |it| it.status().purged == Some(index)).await;
    }
    let length = sites.node(NEAR).state().encode().expect("encodes").len() as u64;
    sites.add_users(500..505).await;
    sites.lose(NEAR).await;
    sites.lose(WITNESS).await;
    sites.start_again(WITNESS).await;

    let before = sites.link.outward().bytes;
    sites.link.heal();
    let has_most = |it: &Cluster| {
        it.status().transfers.iter().any(|one| one.kind == DataKind::Snapshot && one.percent() > 60)
    };
    sites.until(OTHER, "most of the snapshot", has_most).await;
    let waits = sites.node(OTHER).status().unready().unwrap_or_default();
    assert!(waits.contains("the witness is acting as leader"), "{waits}");
    sites.link.cut();
    sleep(Duration::from_millis(200)).await;
    sites.link.heal();
    sites.other_goes_on_with(505).await;
    let sent = sites.link.outward().bytes - before;
    assert!(sent < length * 3 / 2, "the transfer began anew: {sent} bytes for {length}");
}

#[tokio::test(start_paused = true)]
async fn a_witness_that_was_away_gets_the_snapshot_from_raft() {
    let mut sites = Sites::new().await;
    sites.lose(WITNESS).await;
    sites.add_users(0..10).await;
    let index = sites.node(NEAR).snapshot().await.expect("taken");
    sites.node(NEAR).inner.raft.trigger().purge_log(index).await.expect("it runs");
    sites.until(NEAR, "it purges", |it| it.status().purged == Some(index)).await;
    sites.link.cut();
    sites.start_again(WITNESS).await;
    let has_it = |it: &Cluster| it.status().snapshot == Some(index) && it.status().is_ready();
    sites.until(WITNESS, "it has the snapshot", has_it).await;
    sites.add_users(10..12).await;
    sites.lose(NEAR).await;
    sites.link.heal();
    sites.other_goes_on_with(12).await;
}

#[tokio::test(start_paused = true)]
async fn a_survivor_that_restarts_goes_on_whatever_the_clock_of_the_witness_shows() {
    let mut sites = Sites::new().await;
    sites.add_users(0..3).await;
    sites.lose(NEAR).await;
    sites.lose(OTHER).await;
    sites.start_again(OTHER).await;
    sites.other_goes_on_with(3).await;
    let status = sites.node(OTHER).status();
    assert!(status.clock_error_ms.is_some_and(|error| error.abs() < 1_000), "{status:?}");
}

#[tokio::test(start_paused = true)]
async fn the_full_nodes_compare_their_states_and_sign_the_history_without_the_witness() {
    let sites = Sites::new().await;
    sites.add_users(0..3).await;
    let added = sites.node(NEAR).status().applied;
    sites.until(NEAR, "equal states", |it| it.status().equal_at > added).await;
    sites.until(NEAR, "signatures", |it| it.look(|state| state.history().signed()) > 0).await;
}

#[tokio::test(start_paused = true)]
async fn an_earlier_data_key_is_needed_until_the_witness_holds_nothing_under_it() {
    let mut sites = Sites::new().await;
    sites.add_users(0..3).await;
    let index = sites.node(NEAR).snapshot().await.expect("taken");
    sites.until(WITNESS, "it purges", |it| it.status().purged == Some(index)).await;
    sites.add_users(3..6).await;
    sites.lose(WITNESS).await;
    let (key, holders) = (KeyId([2; 4]), vec![NEAR, OTHER]);
    sites
        .propose(
            NEAR,
            UseKey {
                key,
                generation: 1,
                holders,
                request_keys: Vec::new(),
                fingerprint_key: None,
                recovery_key: None,
            }
            .into(),
        )
        .await;
    sites.propose(OTHER, Reseal { items: Vec::new() }.into()).await;
    let checked = sites.node(OTHER).check_earlier_keys_unneeded().await;
    assert_eq!(checked, Err(KeyStillNeeded::Silent(WITNESS)));

    sites.start_again(WITNESS).await;
    let keys = |it: &Cluster| it.inner.sealed_store.as_ref().expect("a witness").holdings().keys;
    assert!(keys(sites.node(WITNESS)).contains(&FIRST_KEY));
    let mut rounds = 0;
    while let Err(needed) = sites.node(OTHER).check_earlier_keys_unneeded().await {
        rounds += 1;
        assert!(rounds < 10, "{needed}");
    }
    assert_eq!(keys(sites.node(WITNESS)), BTreeSet::from([key]));

    sites.dropped.lock().expect("sound").insert(FIRST_KEY);
    sites.link.cut();
    sites.add_users(6..9).await;
    sites.lose(NEAR).await;
    sites.link.heal();
    sites.other_goes_on_with(9).await;
}
