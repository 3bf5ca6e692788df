//! What the program and the fronts ask of the components of [`Admin`], besides operations.
//!
//! The components are private to this crate. This only passes calls on, and decides nothing.

use std::collections::BTreeSet;

use futures::FutureExt;
use tokio_util::sync::CancellationToken;
use watchword_base::compiled_here;

use crate::cluster::outdated::DataUpgrader;
use crate::metrics::SourceGauges;
use crate::{
    Admin, Campaigner, Disconnector, Fingerprinter, HttpsServed, Reporter, UpgradeFinisher,
};

impl Admin {
    /// Until `stop`, keeps users in step with their sources.
    #[compiled_here]
    pub async fn synchronise(self, stop: CancellationToken) {
        self.sync.offer_fetching();
        self.sync.synchronise(stop).await;
    }

    /// The gauges of all sources. They are the same at every node.
    pub fn source_gauges(&self) -> Vec<SourceGauges> {
        self.sync.source_gauges()
    }

    /// Until `stop`, orders the cluster's certificate whenever this node leads and one is due.
    #[compiled_here]
    pub async fn renew_certificate(self, stop: CancellationToken) {
        let certificates = self.certificates.clone();
        let ask_nodes = move || {
            let (admin, state) = (self.clone(), self.cluster.state());
            async move { admin.ask_statuses(&state, &BTreeSet::new()).await }.boxed()
        };
        certificates.renew(&ask_nodes, stop).await;
    }

    /// Records how far this node has followed the cluster's certificate, for its status.
    pub fn note_https(&self, served: HttpsServed) {
        self.certificates.note_served(served);
    }

    /// This node's sender of Disconnect-Requests.
    pub fn disconnector(&self) -> Disconnector {
        Disconnector::new(self.replica.clone(), self.radius_addresses.clone())
    }

    /// This node's maker of the fingerprints of secrets.
    pub fn fingerprinter(&self) -> Fingerprinter {
        self.fingerprinter.clone()
    }

    /// This node's reports, and the work on the totals behind them.
    pub fn reporter(&self) -> Reporter {
        Reporter::new(self.replica.clone(), self.history.clone(), self.reach.deliveries.clone())
    }

    /// This node's sender of campaign emails and reminders.
    pub fn campaigner(&self) -> Campaigner {
        Campaigner::new(self.replica.clone(), self.reach.deliveries.clone())
    }

    /// This node's part in finishing an upgrade that nobody finishes.
    pub fn upgrade_finisher(&self) -> UpgradeFinisher {
        UpgradeFinisher::new(self.replica.clone())
    }

    /// What upgrades outdated data. Nothing else may run before it has returned.
    pub fn data_upgrader(&self) -> DataUpgrader {
        DataUpgrader::new(self.replica.clone())
    }

    /// Reads the jobs that this node had before its restart, and removes those that have expired.
    #[compiled_here]
    pub async fn restore_jobs(self) {
        self.jobs.restore().await;
    }

    /// Whether a failover drill makes a load balancer's health check for RADIUS fail now.
    pub fn fails_radius_check(&self) -> bool {
        self.logins.gateways.drill.fails_health_check()
    }

    /// Sends records to the syslog server until the node stops.
    #[compiled_here]
    pub async fn send_to_syslog(self) {
        self.history.send_to_syslog().await;
    }
}
