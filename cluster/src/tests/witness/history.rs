//! A witness passes on the state, but not the history that led to it.

use watchword_archive::{DefectKind, LOST};
use watchword_core::command::{CreateToken, RemoveNode};

use super::*;
use crate::tests::transfer::recorded_user;

const NEW: NodeId = 4;

impl Sites {
    /// Has `node` make a record of the history, as soon as it leads.
    async fn record(&self, node: NodeId, number: u64) {
        self.until_leading(node).await;
        self.propose(node, recorded_user(number)).await;
    }

    /// Loses `node` after it has made a record that no log has any more.
    async fn lose_with_a_record(&self, node: NodeId, number: u64) {
        self.record(node, number).await;
        let index = self.node(node).snapshot().await.expect("taken");
        self.until(WITNESS, "it purges", |it| it.status().purged == Some(index)).await;
        self.lose(node).await;
    }

    /// Waits until `node` has the whole history of [`OTHER`], and returns it.
    async fn whole_history(&self, node: NodeId) -> Vec<Vec<u8>> {
        let end = self.node(OTHER).look(|state| state.history().next());
        let is_whole = |it: &Cluster| it.inner.archive.missing(0..end).is_empty();
        self.until(node, "its archive is whole", is_whole).await;
        let records = self.node(node).inner.archive.read(0, usize::MAX).expect("readable");
        records.into_iter().map(|record| record.bytes).collect()
    }

    async fn defects(&self, node: NodeId) -> Vec<DefectKind> {
        let state = self.node(node).read_archived().await.expect("up to date");
        let found = self.node(node).verify_history(&state, &|_| true).expect("readable");
        found.defects.iter().map(|defect| defect.kind).collect()
    }
}

#[tokio::test(start_paused = true)]
async fn sites_that_fail_in_turn_lose_no_record() {
    let mut sites = Sites::new().await;
    sites.lose(OTHER).await;
    for (number, (node, next)) in (0..).zip([(NEAR, OTHER), (OTHER, NEAR), (NEAR, OTHER)]) {
        sites.lose_with_a_record(node, number).await;
        sites.start_again(next).await;
    }
    sites.record(OTHER, 3).await;
    assert_eq!(sites.node(OTHER).missing(0..u64::MAX).len(), 2, "two gaps");

    sites.start_again(NEAR).await;
    for node in [NEAR, OTHER] {
        assert!(!sites.whole_history(node).await.iter().any(|record| record == LOST));
        assert_eq!(sites.defects(node).await, []);
    }
}

#[tokio::test(start_paused = true)]
#[ignore = "slow"]
async fn records_that_burned_with_a_site_do_not_keep_later_ones_from_its_successor() {
    let mut sites = Sites::new().await;
    sites.lose(OTHER).await;
    sites.lose_with_a_record(NEAR, 0).await;
    sites.start_again(OTHER).await;
    sites.record(OTHER, 1).await;
    let missing = sites.node(OTHER).missing_history();
    assert!(missing > 0);

    let new = sites.start(NEW, MemoryDisk::new(Duration::from_millis(1))).await;
    sites.processes.push(new);
    let (token, public_key) = (TokenId([2; 16]), [101].into());
    let create = CreateToken { token, public_key, for_ms: 60_000, uses: 1, for_witness: false };
    let admit = AdmitNode::new(token, address(NEW).into(), [NEW as u8].into());
    for command in [create.into(), admit.into()] {
        sites.propose(OTHER, command).await;
    }
    sleep(Duration::from_secs(30)).await;
    assert_eq!(sites.node(OTHER).missing_history(), missing, "the lost site may still return");

    sites.propose(OTHER, RemoveNode { node: NEAR }.into()).await;
    sleep(Duration::from_secs(8)).await;
    assert_eq!(sites.node(OTHER).missing_history(), missing, "files may still be put back");
    for node in [OTHER, NEW] {
        let history = sites.whole_history(node).await;
        assert_eq!(history.iter().filter(|record| *record == LOST).count() as u64, missing);
        assert_ne!(history.last().expect("a record"), LOST);
        assert_eq!(sites.defects(node).await, [DefectKind::Lost]);
        assert_eq!(sites.node(node).digest_of_history(history.len() as u64), None);
    }
}
