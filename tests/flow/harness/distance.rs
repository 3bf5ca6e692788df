//! Nodes at distant sites.

use std::time::Duration;

use watchword_core::command::EnableFeature;
use watchword_core::format::FEATURE_LEVEL;
use watchword_sim::environment::distance::Route;

use super::scene::Scene;

impl Scene {
    /// Moves three nodes apart, with links of 2 Mbit/s. The round trips are those from the first to
    /// the second, from the first to the third, and from the second to the third. Nobody tells the
    /// nodes, but they get some seconds to notice it.
    pub(crate) async fn spread(&self, round_trips_ms: [u64; 3]) {
        for ((one, other), ms) in [(0, 1), (0, 2), (1, 2)].into_iter().zip(round_trips_ms) {
            let [one, other] = [one, other].map(|node| self.node(node).host().name.clone());
            let route = Route { round_trip: Duration::from_millis(ms), megabits_per_second: 2 };
            self.drive(move |sim| route.lay(sim, &one, &other)).await;
        }
        self.wait(Duration::from_secs(6)).await;
    }

    /// Adds entries to the log that change nothing.
    pub(crate) async fn lengthen_log(&self, entries: usize) {
        let commands = vec![EnableFeature { level: FEATURE_LEVEL }.into(); entries];
        let added = self.run(async move |node| node.cluster.propose_many(commands).await);
        added.await.expect("they are added");
    }

    /// Has this node take over the lead.
    pub(crate) async fn lead(&self) {
        let (leader, id) = (self.leader(), self.host().node());
        if leader.number() != self.number() {
            let handed = leader.run(async move |node| node.cluster.transfer(id).await).await;
            assert_eq!(handed.expect("it takes over"), id.expect("it has a node"));
        }
    }
}
