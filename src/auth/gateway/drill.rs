//! Takes part in failover drills: follows the state, reports requests, and ends a drill when a node fails.
//!
//! Silence needs a permit that this task renews several times a second, from what the node knows by itself.
//! So silence ends without a quorum, and also if the task is stuck.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::sleep;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_cluster::Cluster;
use watchword_core::command::{EndDrill, NoteDrillRequests};
use watchword_core::gateway::{Drill, DrillEnding, DrillRole, RadiusGateway};
use watchword_core::node::NodeId;

use super::participation::{FirstRequest, Outbox, Participation};

/// The pause between two checks, and between two reports.
const PACE: Duration = Duration::from_millis(250);
/// How long one check allows the node to be silent.
const PERMIT: Duration = Duration::from_secs(2);
/// The pause after the log has not taken the end of a drill.
const RETRY: Duration = Duration::from_secs(1);

/// This node's part in drills.
pub struct DrillWatch {
    cluster: Cluster,
    /// Spares sign-ins the lock while no drill runs.
    is_running: AtomicBool,
    participation: Mutex<Option<Participation>>,
}

impl DrillWatch {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self { cluster, is_running: AtomicBool::new(false), participation: Mutex::default() }
    }

    /// Notes the request that begins a sign-in. Returns whether the node must ignore it.
    pub fn ignores(&self, request: impl FnOnce() -> FirstRequest) -> bool {
        self.with(|it| it.ignores(request(), clock::monotonic())) == Some(true)
    }

    /// Whether the node must ignore a Status-Server of `gateway`. A gateway that knows no other node would
    /// stop sending, and so lose sign-ins that no node sees.
    pub fn ignores_status(&self, gateway: RadiusGateway) -> bool {
        let ignored = self.with(|it| {
            it.is_silent_for(gateway, clock::monotonic()).then(|| it.ignored_at(gateway))
        });
        let has_other_server = || {
            self.cluster.look(|state| {
                let drill = state.gateways().drills.running();
                drill.is_some_and(|drill| state.is_seen_outside(gateway, &drill.silenced))
            })
        };
        ignored.flatten().is_some_and(|ignored| ignored > 0 || has_other_server())
    }

    /// Whether a load balancer's health check for RADIUS must fail. It does so only while an ignored sign-in
    /// waits, because this node may be the balancer's only one.
    pub fn fails_health_check(&self) -> bool {
        self.with(|it| it.has_ignored(clock::monotonic())) == Some(true)
    }

    /// Takes part in each drill. It returns when the replica ends.
    pub(super) async fn run(&self) {
        let node = self.cluster.node_id();
        // The stored state may show a drill that has long ended.
        while self.cluster.catch_up().await.is_err() {
            sleep(RETRY).await;
        }
        if let Some(drill) = self.running().filter(|drill| drill.watched.contains(&node)) {
            self.record_end(&drill, DrillEnding::NodeRestarted(node)).await;
        }
        let mut changes = self.cluster.changes();
        loop {
            changes.mark_unchanged();
            if let Some(drill) = self.running() {
                self.take_part(&drill).await;
            } else if changes.changed().await.is_ok() {
                sleep(PACE).await;
            } else {
                return;
            }
        }
    }

    async fn take_part(&self, drill: &Drill) {
        self.set(Some(Participation::new(drill.role_of(self.cluster.node_id()))));
        let ending = tokio::select! {
            biased;
            ending = self.guard(drill) => ending,
            () = self.report(drill) => None,
        };
        self.set(None);
        if let Some(ending) = ending {
            self.record_end(drill, ending).await;
        }
    }

    /// Renews the permit until the drill must end. `None`: the log has its end already. This never waits for
    /// another node.
    async fn guard(&self, drill: &Drill) -> Option<DrillEnding> {
        let left = drill.until.ms_since(clock::now().max(drill.since));
        let end = clock::monotonic() + Duration::from_millis(left);
        let watched = self.watched(drill);
        while self.running().is_some_and(|running| running.number == drill.number) {
            let status = self.cluster.status();
            let now = clock::monotonic();
            if now >= end || clock::now() >= drill.until {
                return Some(DrillEnding::Completed);
            }
            // If another node has failed, this one may be without a leader, too.
            let failed = watched.iter().filter(|&&id| !status.is_healthy(id));
            if let Some(&id) =
                failed.min_by_key(|&id| (status.up.contains(id), status.leader != Some(*id)))
            {
                return Some(DrillEnding::NodeFailed(id));
            }
            self.with(|it| it.renew(end.min(now + PERMIT)));
            sleep(PACE).await;
        }
        None
    }

    /// The nodes whose failure this one reports. It may have no link to a distant one, which the leader has.
    fn watched(&self, drill: &Drill) -> Vec<NodeId> {
        let status = self.cluster.status();
        if !drill.watched.contains(&status.node_id) {
            return Vec::new();
        }
        let reached: Vec<_> =
            drill.watched.iter().copied().filter(|id| status.up.contains(id)).collect();
        let has_substitute =
            reached.iter().any(|&id| status.serves(id) && !drill.silenced.contains(&id));
        if status.leader == Some(status.node_id) || !has_substitute {
            drill.watched.to_vec()
        } else {
            reached
        }
    }

    /// Reports requests, and follows the drill's progress. It never returns.
    async fn report(&self, drill: &Drill) {
        let node = self.cluster.node_id();
        let role = drill.role_of(node);
        let drills = || self.cluster.look(|state| state.gateways().drills.clone());
        let mut outbox = Outbox::default();
        loop {
            sleep(PACE).await;
            let now = clock::monotonic();
            outbox.add(
                self.with(Participation::take_unreported).into_iter().flatten().collect(),
                now,
            );
            let progress = drills();
            let requests = outbox.report(&progress, role, now);
            if !requests.is_empty()
                || (role == DrillRole::Silenced && progress.has_overdue(clock::now()))
            {
                let note = NoteDrillRequests { drill: drill.number, node, requests };
                if let Err(error) = self.cluster.propose(note.into()).await {
                    tracing::warn!(
                        error = chain(&error),
                        "cannot record the drill's progress; will retry"
                    );
                    continue;
                }
            }
            let reported = outbox.note_reported(now);
            let progress = drills();
            self.with(|it| it.follow(progress, reported));
        }
    }

    /// Returns when the log has the end of `drill`, however long that takes.
    async fn record_end(&self, drill: &Drill, ending: DrillEnding) {
        tracing::info!(drill = drill.number, ?ending, "failover drill ended");
        let ended = clock::monotonic();
        while self.running().is_some_and(|running| running.number == drill.number) {
            let age_ms = clock::in_ms(clock::monotonic().saturating_sub(ended));
            let end =
                EndDrill { drill: drill.number, node: self.cluster.node_id(), ending, age_ms };
            if let Err(error) = self.cluster.propose(end.into()).await {
                tracing::debug!(
                    error = chain(&error),
                    "cannot record the end of the drill; will retry"
                );
            }
            sleep(RETRY).await;
        }
    }

    fn running(&self) -> Option<Drill> {
        self.cluster.look(|state| state.gateways().drills.running().cloned())
    }

    fn set(&self, participation: Option<Participation>) {
        let mut current = self.participation.lock().unwrap_or_else(PoisonError::into_inner);
        self.is_running.store(participation.is_some(), Ordering::Relaxed);
        *current = participation;
    }

    /// `None`: no drill runs.
    fn with<T>(&self, act: impl FnOnce(&mut Participation) -> T) -> Option<T> {
        if !self.is_running.load(Ordering::Relaxed) {
            return None;
        }
        self.participation.lock().unwrap_or_else(PoisonError::into_inner).as_mut().map(act)
    }
}
