//! The background work of all domains, and what the program asks of them besides operations.

use watchword_base::compiled_here;
use watchword_domain_applications::api_key::owner::KeyOwnerLookup;
use watchword_domain_applications::client::signing_key::provide_saml_key;
use watchword_domain_applications::gateway::disconnect::Disconnector;
use watchword_domain_applications::gateway::watch::GatewayWatch;
use watchword_domain_applications::logout::lapsed::GrantSweeper;
use watchword_domain_applications::logout::send_logouts;
use watchword_domain_logs::report::{ReportSchedule, Reporter};
use watchword_domain_operations::backup::writer::{WriterSetup, write_backups};
use watchword_domain_operations::cluster::outdated::DataUpgrader;
use watchword_domain_operations::cluster::upgrade_schedule::UpgradeFinisher;
use watchword_domain_operations::https::leader::CertificateRenewal;
use watchword_domain_provisioning::directory::health::watch_directories;
use watchword_domain_provisioning::sync::leader::SyncSchedule;
use watchword_domain_users::campaign::progress::ProgressRecorder;

use crate::emergency::{OutageWatch, PasswordSweeper};
use crate::metrics::SourceGauges;
use crate::outbox::OutboxSender;
use crate::{Admin, HttpsServed};

macro_rules! tasks {
    ($($name:ident),+ $(,)?) => {
        /// Work that a node does by itself. A node runs them all; a test may choose.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[expect(missing_docs, reason = "`Admin::work` leads to each")]
        pub enum BackgroundTask {
            $($name),+
        }

        impl BackgroundTask {
            /// Each of them once.
            pub const ALL: &[Self] = &[$(Self::$name),+];
        }
    };
}

tasks! {
    Sync, Campaigns, Outbox, Fingerprints, KeyOwners, LapsedGrants, Reports, Syslog,
    Upgrade, Certificate, Outages, Jobs, Logouts, Disconnects, SamlKey, Directories, Declaration, Alerts,
}

impl Admin {
    /// Runs `task` until it is done, or the node stops.
    #[compiled_here]
    pub async fn run(self, task: BackgroundTask) {
        self.stop.run_until_cancelled(self.work(task)).await;
    }

    async fn work(&self, task: BackgroundTask) {
        let services = &self.services;
        let leader = &self.replica;
        let replica = self.replica.clone();
        let caller = self.caller.clone();
        match task {
            BackgroundTask::Sync => {
                services.sources.sync.offer_fetching();
                leader.lead(SyncSchedule::new(services.sources.sync.clone())).await;
            }
            BackgroundTask::Campaigns => leader.lead(ProgressRecorder { replica }).await,
            BackgroundTask::Outbox => {
                OutboxSender::new(&caller, services.outbox.clone()).run().await
            }
            BackgroundTask::Fingerprints => leader.lead(self.fingerprinter.clone()).await,
            BackgroundTask::KeyOwners => leader.lead(KeyOwnerLookup { replica }).await,
            BackgroundTask::LapsedGrants => leader.lead(GrantSweeper { replica }).await,
            BackgroundTask::Reports => leader.lead(ReportSchedule::new(self.reporter())).await,
            BackgroundTask::Syslog => {
                tokio::join!(leader.lead(services.syslog.clone()), services.accounting.run());
            }
            BackgroundTask::Upgrade => leader.lead(self.upgrade_finisher()).await,
            BackgroundTask::Certificate => {
                let certificates = services.certificates.clone();
                leader.lead(CertificateRenewal { certificates, caller }).await;
            }
            BackgroundTask::Outages => {
                let watch = OutageWatch::new(replica.clone(), self.logins.directories.clone());
                tokio::join!(leader.lead(watch), leader.lead(PasswordSweeper { replica }));
            }
            // Each node does these.
            BackgroundTask::Jobs => {
                tokio::join!(services.jobs.restore(), services.jobs.follow_erasures());
            }
            BackgroundTask::Logouts => send_logouts(self, &services.request_log.logouts).await,
            BackgroundTask::Disconnects => self.disconnector().run(self.stop.clone()).await,
            BackgroundTask::SamlKey => provide_saml_key(self).await,
            BackgroundTask::Directories => watch_directories(self).await,
            BackgroundTask::Declaration => services.declaration.apply(self).await,
            BackgroundTask::Alerts => self.send_alerts().await,
        }
    }

    /// Sends the accounting that a stopping node still has for syslog. Returns how many records may be lost.
    #[compiled_here]
    pub async fn flush_accounting(&self) -> u64 {
        self.services.accounting.flush().await
    }

    /// Writes this node's backups until it stops.
    pub fn write_backups(&self, setup: WriterSetup) -> impl Future<Output = ()> + use<> {
        write_backups(self.caller.clone(), self.services.backups.monitor.clone(), setup)
    }

    /// The gauges of all sources. They are the same at every node.
    pub fn source_gauges(&self) -> Vec<SourceGauges> {
        self.services.sources.sync.source_gauges()
    }

    /// Records how far this node has followed the cluster's certificate, for its status.
    pub fn note_https(&self, served: HttpsServed) {
        self.services.certificates.note_served(served);
    }

    /// This node's sender of Disconnect-Requests.
    pub fn disconnector(&self) -> Disconnector {
        Disconnector::new(self.replica.clone(), self.host.radius_addresses.clone())
    }

    /// What finds gateways that have stopped working, while this node leads.
    pub fn gateway_watch(&self) -> GatewayWatch {
        GatewayWatch::new(self.caller.clone())
    }

    /// This node's reports, and the work on the totals behind them.
    pub fn reporter(&self) -> Reporter {
        Reporter::new(self)
    }

    /// This node's part in finishing an upgrade that nobody finishes.
    pub fn upgrade_finisher(&self) -> UpgradeFinisher {
        UpgradeFinisher::new(self.replica.clone())
    }

    /// What upgrades outdated data. Nothing else may run before it has returned.
    pub fn data_upgrader(&self) -> DataUpgrader {
        DataUpgrader::new(self.replica.clone())
    }

    /// Whether a failover drill makes a load balancer's health check for RADIUS fail now.
    pub fn fails_radius_check(&self) -> bool {
        self.logins.observations.gateways.drill.fails_health_check()
    }
}
