//! Checks for alerts, and sends the messages that are due.
//!
//! The leader sends the cluster's alerts, so that each goes out once, and records their progress in the log
//! for the next leader. A node that reaches no leader speaks for itself and its site, and keeps that
//! progress on its own disk. An alert must go out when little else works, so it waits only briefly for either.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::task::{JoinError, JoinSet};
use tokio::time::{MissedTickBehavior, timeout};
use watchword_admin_kit::{AdminError, Result};
use watchword_api::AlertView;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_cluster::ReadError;
use watchword_core::command::RecordIncidents;
use watchword_core::incident::Incident;
use watchword_core::state::State;
use watchword_domain_operations::cluster::readiness;
use watchword_domain_operations::cluster::upgrade_schedule::SCHEDULE_ID;

use super::audit_notice::NoticeSender;
use super::heartbeat::Heartbeat;
use super::learners::LearnerStatuses;
use super::outbox::{DueMessage, Now, Outbox, Subscriber};
use super::own_file::OwnIncidentFile;
use super::recipient::Recipient;
use super::{is_never_sent, of_status};
use crate::Admin;

const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// How long messages wait until their incidents are stored.
const STORE_TIMEOUT: Duration = Duration::from_secs(2);

struct AlertSender {
    admin: Admin,
    learners: LearnerStatuses,
    /// Whether this node led at the last check.
    leads: bool,
    of_cluster: Outbox,
    of_node: Outbox,
    file: Option<OwnIncidentFile>,
    /// Each recipient gets one message at a time, so that none waits for another, and each gets its
    /// messages in order.
    sending: JoinSet<Delivery>,
    busy_recipients: BTreeSet<u64>,
}

/// What a check has found, depending on this node's role.
enum Finding {
    /// All alerts of the cluster, with a fresh state.
    Leader(Vec<AlertView>, Box<State>),
    /// The leader reports on this node.
    Follower,
    /// The alerts that no leader is known to report.
    Isolated(Vec<AlertView>),
}

#[derive(Clone, Copy)]
enum Owner {
    Cluster,
    Node,
}

/// A message, and how sending it has ended.
struct Delivery {
    recipient: u64,
    owner: Owner,
    message: DueMessage,
    result: Result<(), String>,
}

impl Admin {
    /// Watches the gateways, and sends alerts, heartbeats and notices of sensitive changes. Never returns.
    pub(crate) async fn send_alerts(&self) {
        let notices = NoticeSender::new(self.replica.clone(), self.reach.deliveries.clone());
        let heartbeat = Heartbeat { caller: self.caller.clone() };
        tokio::join!(
            AlertSender::new(self).run(),
            self.replica.lead(heartbeat),
            self.replica.lead(self.gateway_watch()),
            self.replica.lead(notices)
        );
    }
}

impl AlertSender {
    fn new(admin: &Admin) -> Self {
        let file = admin.host.data_dir.as_deref().map(OwnIncidentFile::open);
        let mut of_node = Outbox::default();
        if let Some(file) = &file {
            of_node.adopt(&file.content, now());
        }
        Self {
            admin: admin.clone(),
            learners: LearnerStatuses::default(),
            leads: false,
            of_cluster: Outbox::default(),
            of_node,
            file,
            sending: JoinSet::new(),
            busy_recipients: BTreeSet::new(),
        }
    }

    async fn run(mut self) {
        let mut checks = tokio::time::interval(CHECK_INTERVAL);
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                biased;
                Some(ended) = self.sending.join_next() => self.note_delivery(ended),
                _ = checks.tick() => self.check().await,
            }
            self.start_deliveries();
        }
    }

    async fn check(&mut self) {
        self.admin.announce_alerts();
        let recipients = self.admin.cluster.look(Recipient::all);
        let has_incidents = !(self.of_node.is_empty() && self.of_cluster.is_empty())
            || self.admin.cluster.look(|state| alert_incidents(state).next().is_some());
        if recipients.is_empty()
            && !has_incidents
            && !self.admin.services.alert_gauges.are_scraped()
        {
            return self.admin.services.alert_gauges.set(&[], false);
        }
        let subscribers: Vec<_> = recipients.iter().map(Recipient::subscriber).collect();
        let finding = self.find_alerts().await.unwrap_or_else(|error| {
            tracing::debug!(error = chain(&error), "cannot check for the cluster's alerts");
            Finding::Isolated(self.own_readiness())
        });
        self.leads = matches!(finding, Finding::Leader(..));
        let mut unsent = Vec::new();
        let mut own = Vec::new();
        match finding {
            Finding::Leader(mut alerts, state) => {
                unsent = alerts.extract_if(.., |alert| is_never_sent(alert)).collect();
                self.observe_cluster(&alerts, &state, &subscribers).await;
            }
            Finding::Follower => self.hand_over().await,
            Finding::Isolated(alerts) => {
                self.of_cluster.resign();
                own = alerts;
            }
        }
        self.observe_node(own, &subscribers).await;
        let outbox = if self.leads { &self.of_cluster } else { &self.of_node };
        let active: Vec<_> = outbox.active().chain(&unsent).collect();
        self.admin.services.alert_gauges.set(&active, self.leads);
    }

    async fn find_alerts(&mut self) -> Result<Finding> {
        let admin = &self.admin;
        // A fresh read at each check would be a good part of an idle node's traffic.
        let status = admin.cluster.status();
        // A witness sends no alerts.
        let follows = |leader| {
            leader != status.node_id
                && status.up.contains(&leader)
                && !status.witnesses.contains(&leader)
        };
        if status.in_contact && status.leader.is_some_and(follows) {
            return Ok(Finding::Follower);
        }
        match admin.state().await {
            Ok(state) if admin.replica.leads() => {
                let statuses = admin.statuses_with_alerts(&state, &mut self.learners).await;
                Ok(Finding::Leader(admin.alerts(state.clone(), statuses).await?, Box::new(state)))
            }
            Ok(_) => Ok(Finding::Isolated(self.own_readiness())),
            Err(AdminError::Read(ReadError::NoLeader | ReadError::NoQuorum)) => {
                Ok(Finding::Isolated(super::of_cut_off(&admin.status())))
            }
            Err(error) => Err(error),
        }
    }

    /// Why this node is not ready. A node that was removed is nobody's concern any more.
    fn own_readiness(&self) -> Vec<AlertView> {
        let alert = readiness::of_node(&self.admin.status());
        alert.filter(|_| !self.admin.cluster.is_removed()).into_iter().collect()
    }

    async fn observe_cluster(&mut self, alerts: &[AlertView], state: &State, to: &[Subscriber]) {
        let stored = copied(alert_incidents(state));
        self.of_cluster.adopt(&stored, now());
        self.of_cluster.forget_erased(state);
        self.of_cluster.observe(alerts, to, now());
        self.record(self.of_cluster.changes(&stored)).await;
    }

    /// Passes on what this node has seen as the leader, but could not record.
    async fn hand_over(&mut self) {
        self.admin.cluster.look(|state| self.of_cluster.forget_erased(state));
        let unrecorded = self.of_cluster.resign();
        if self.record(unrecorded).await {
            self.of_cluster = Outbox::default();
        }
    }

    /// Returns whether all is recorded.
    async fn record(&self, changes: Vec<RecordIncidents>) -> bool {
        let recording = async {
            for change in changes {
                self.admin.replica.propose_alone(change.into()).await?;
            }
            Ok::<_, AdminError>(())
        };
        let recorded = timeout(STORE_TIMEOUT, recording).await;
        if let Ok(Err(error)) = &recorded {
            tracing::debug!(error = chain(error), "cannot record the alerts; will retry");
        }
        matches!(recorded, Ok(Ok(())))
    }

    async fn observe_node(&mut self, mut alerts: Vec<AlertView>, to: &[Subscriber]) {
        if !self.of_node.is_empty() {
            // When a leader is back, it reports these too. Resolving them would close its incident.
            let mut lasting = of_status(self.admin.status());
            lasting.retain(|it| {
                let is_listed =
                    alerts.iter().any(|own| own.kind == it.kind && own.subject == it.subject);
                self.of_node.is_active(it) && !is_listed
            });
            alerts.extend(lasting);
        }
        self.of_node.observe(&alerts, to, now());
        if let Some(file) = &mut self.file
            && timeout(STORE_TIMEOUT, file.save(copied(self.of_node.records()))).await.is_err()
        {
            tracing::debug!("saving this node's open alerts is slow");
        }
    }

    fn start_deliveries(&mut self) {
        let hours = self.admin.cluster.look(|state| state.settings().alert_repeat_hours());
        let repeat = Duration::from_secs(hours * 3_600);
        for recipient in self.admin.cluster.look(Recipient::all) {
            let subscriber = recipient.subscriber();
            if self.busy_recipients.contains(&subscriber.id) {
                continue;
            }
            let next = |outbox: &Outbox| outbox.next_message(subscriber, repeat, now());
            let (owner, message) = if let Some(message) = next(&self.of_node) {
                (Owner::Node, message)
            } else if let Some(message) = next(&self.of_cluster).filter(|_| self.leads) {
                (Owner::Cluster, message)
            } else {
                continue;
            };
            let admin = self.admin.clone();
            self.sending.spawn(async move {
                let result = admin.deliver(&message, &recipient).await;
                Delivery { recipient: subscriber.id, owner, message, result }
            });
            self.busy_recipients.insert(subscriber.id);
        }
    }

    fn note_delivery(&mut self, ended: Result<Delivery, JoinError>) {
        // After a panic, the recipient stays busy rather than being tried in a loop.
        let Ok(Delivery { recipient, owner, message, result }) = ended else {
            return tracing::error!("sending an alert has panicked");
        };
        self.busy_recipients.remove(&recipient);
        let outbox = match owner {
            Owner::Cluster => &mut self.of_cluster,
            Owner::Node => &mut self.of_node,
        };
        match result {
            Ok(()) => outbox.note_delivered(&message),
            Err(error) => {
                tracing::warn!(
                    error,
                    alert = message.alert.text,
                    "cannot send an alert; will retry"
                );
                outbox.note_failed(&message, now());
            }
        }
    }
}

fn now() -> Now {
    Now { instant: tokio::time::Instant::now(), time: clock::now() }
}

fn alert_incidents(state: &State) -> impl Iterator<Item = (u64, &Incident)> {
    state.incidents().filter(|(id, _)| *id != SCHEDULE_ID)
}

fn copied<'a>(incidents: impl Iterator<Item = (u64, &'a Incident)>) -> BTreeMap<u64, Incident> {
    incidents.map(|(id, incident)| (id, incident.clone())).collect()
}
