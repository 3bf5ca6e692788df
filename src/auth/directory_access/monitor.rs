//! While a node cannot use a directory, it probes it and asks the other nodes about it. While all is
//! well, nothing runs.

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::future::join_all;
use tokio::time::sleep;
use watchword_base::{clock, compiled_here};
use watchword_core::id::DirectoryId;
use watchword_core::node::NodeId;
use watchword_core::state::State;

use super::DirectoryAccess;
use super::health::{NodeReport, Tracker};

/// The pause between two probes, and between two rounds of reports.
const INTERVAL: Duration = Duration::from_secs(2);
/// How long the result of a probe serves all who want one.
const PROBE_LIFETIME: Duration = Duration::from_secs(1);

impl DirectoryAccess {
    /// What this node knows, after it has probed `directory` if that can tell it something new.
    #[compiled_here]
    pub async fn probed_report(self: Arc<Self>, directory: DirectoryId) -> NodeReport {
        if let Some(settings) = self.decider.look(|state| state.directory(directory).cloned()) {
            let tracker = self.tracker(directory, &settings);
            // Otherwise its monitor probes it anyway.
            if !tracker.needs_help() {
                self.probe(&tracker).await;
            }
        }
        self.report()
    }

    /// Probes the directory, or shares the probe that runs or has just ended.
    pub(super) async fn probe(self: &Arc<Self>, tracker: &Arc<Tracker>) {
        let mut probed = tracker.probed.lock().await;
        if probed.is_some_and(|at| clock::monotonic().saturating_sub(at) < PROBE_LIFETIME) {
            return;
        }
        tracker.note_probe(self.directories.probe(tracker.id, &tracker.directory).await);
        *probed = Some(clock::monotonic());
        self.monitor(tracker);
    }

    /// Starts the monitor of a directory that needs one.
    pub(super) fn monitor(self: &Arc<Self>, tracker: &Arc<Tracker>) {
        if tracker.begin_monitoring() {
            let directory = &tracker.directory.name;
            let reason = tracker.health().reason;
            tracing::warn!(%directory, reason, "this node cannot use a directory");
            tokio::spawn(run(Arc::downgrade(self), tracker.clone()));
        }
    }

    fn is_needed(&self, tracker: &Arc<Tracker>) -> bool {
        tracker.needs_help() && self.current_trackers().iter().any(|it| Arc::ptr_eq(it, tracker))
    }

    async fn ask_peers(&self, tracker: &Tracker) {
        let peers = self.peers();
        let mut asked = Vec::new();
        for peer in &peers {
            asked.push(self.ask_peer(tracker, *peer));
        }
        join_all(asked).await;
        let own = self.report();
        let matters = self.decider.look(|state| serves_radius(state, tracker.id));
        tracker.end_round(&peers, matters.then_some(&own));
    }

    async fn ask_peer(&self, tracker: &Tracker, peer: NodeId) {
        match self.report_of(peer, tracker.id).await {
            Ok(report) => tracker.note_peer(peer, report),
            Err(reason) => {
                tracing::debug!(peer, reason, "no report on a directory");
                tracker.forget_peer(peer);
            }
        }
    }
}

/// Monitors until the directory is back or is changed. It does not keep a stopped node alive.
#[compiled_here]
async fn run(access: Weak<DirectoryAccess>, tracker: Arc<Tracker>) {
    // Apart, so that a node that is down does not delay the probes.
    let probes = async {
        while let Some(access) = access.upgrade().filter(|access| access.is_needed(&tracker)) {
            access.probe(&tracker).await;
            drop(access);
            sleep(INTERVAL).await;
        }
    };
    let reports = async {
        while let Some(access) = access.upgrade() {
            access.ask_peers(&tracker).await;
            drop(access);
            sleep(INTERVAL).await;
        }
    };
    tokio::select! {
        biased;
        () = probes => {}
        () = reports => {}
    }
    tracker.end_monitoring();
    // The directory may have failed again a moment ago.
    if let Some(access) = access.upgrade().filter(|access| access.is_needed(&tracker)) {
        access.monitor(&tracker);
    }
}

fn serves_radius(state: &State, directory: DirectoryId) -> bool {
    state.clients().any(|(_, client)| client.radius().is_some() && client.policy.asks(directory))
}
