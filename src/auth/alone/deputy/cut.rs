//! What a deputy does while it is cut off.

use std::pin::pin;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{sleep, sleep_until};
use tokio_util::sync::CancellationToken;
use watchword_base::{clock, random};
use watchword_cluster::{Cluster, off_thread};
use watchword_core::alone::ForkOrigin;
use watchword_core::id::{ClusterId, DeviceId};
use watchword_core::mutant::Mutant;
use watchword_core::state::State;

use super::{Deputy, TICK};
use crate::Logins;
use crate::alone::AlonePeriod;
use crate::alone::contact::Contact;
use crate::alone::fork::ForkWriter;

impl Deputy {
    /// For how long this process may decide alone by `state`, or why it may not.
    fn time_left(&self, state: &State) -> Result<Duration, String> {
        let lease = state.leases().of(self.cluster.node_id()).filter(|it| !self.has_given_up(it));
        let Some((lease, terms)) = lease.and_then(|it| Some((it, it.terms.as_ref()?))) else {
            return Err("offline mode is no longer enabled for the site".to_owned());
        };
        let held_for = match &self.renewed {
            Some((at, _)) if lease.holder == Some(self.holder) => at.elapsed(),
            _ => {
                return Err("the node has not connected to the cluster since it started".to_owned());
            }
        };
        if Mutant::OutliveLease.is_active() {
            return Ok(Duration::from_millis(terms.length_ms()));
        }
        let now = self.cluster.time().map_err(|error| error.to_string())?;
        // The steady clock limits it too, in case a clock that was ahead has set the end.
        let by_terms = Duration::from_millis(terms.length_ms()).saturating_sub(held_for);
        Some(by_terms.min(Duration::from_millis(lease.until.ms_since(now))))
            .filter(|left| !left.is_zero())
            .ok_or_else(|| format!("the node's lease expired ({})", clock::rfc3339(lease.until)))
    }

    /// Decides logins on a fork, until the cluster is back, the lease ends or the node stops. The
    /// error says why it must not.
    pub(super) async fn go_alone(
        &mut self,
        contact: &mut watch::Receiver<Contact>,
        stop: &CancellationToken,
    ) -> Result<(), String> {
        self.time_left(&self.cluster.state())?;
        // First the notes, then the state: each step that the cluster may accept is in one of them.
        let noted = self.logins.deputy.notes.close();
        let decided = self.decide_on_fork(noted, contact, stop).await;
        self.logins.deputy.notes.open(self.holder, self.journal.steps());
        decided
    }

    async fn decide_on_fork(
        &mut self,
        noted: Vec<(DeviceId, u64)>,
        contact: &mut watch::Receiver<Contact>,
        stop: &CancellationToken,
    ) -> Result<(), String> {
        let (state, index) = (self.cluster.state(), *self.cluster.changes().borrow());
        let (left, deputy) = (self.time_left(&state)?, self.cluster.node_id());
        let (deadline, now) = (tokio::time::Instant::now() + left, clock::now());
        let revision = state.leases().of(deputy).map_or(0, |lease| lease.revision);
        let origin = ForkOrigin {
            deputy,
            id: ClusterId(random::bytes().map_err(|error| error.to_string())?),
            now,
            noted,
            released: self.give_up(revision).tokens.clone(),
            journal: self.journal.standing().cloned().collect(),
        };
        let forked = off_thread(move || state.forked(origin)).await;
        let mut writer = ForkWriter::new(forked.map_err(|error| error.to_string())?, index);
        let period = AlonePeriod { since: now, until: now.plus_ms(clock::in_ms(left)) };
        let _shown = ShownFork::new(&self.logins, &writer, period);
        let cluster = self.cluster.clone();
        let mut end = pin!(async {
            tokio::select! {
                biased;
                () = stop.cancelled() => {}
                _ = contact.wait_for(|contact| *contact == Contact::Good) => {}
                () = sleep_until(deadline) => {}
                () = forbidden(&cluster) => {}
            }
        });
        loop {
            let obstacle = match self.journal.flush().await {
                Err(error) => Some(format!("the node cannot write its offline journal: {error}")),
                Ok(()) => {
                    writer.publish();
                    self.journal.is_full().then(|| "the node's offline journal is full".to_owned())
                }
            };
            let works = obstacle.is_none();
            writer.set_obstacle(obstacle.clone());
            self.logins.report(obstacle);
            self.show_waiting_logins();
            let group = tokio::select! {
                biased;
                () = &mut end => return Ok(()),
                group = writer.next_group(), if works => group,
                () = sleep(TICK), if !works => continue,
            };
            self.journal.push(revision, writer.apply(group, &self.cluster));
        }
    }
}

/// Waits until the replica says that this node may no longer decide alone.
async fn forbidden(cluster: &Cluster) {
    let is_allowed = |state: &State| {
        state.leases().of(cluster.node_id()).is_some_and(|lease| lease.terms.is_some())
    };
    while cluster.look(is_allowed) && !cluster.is_removed() {
        sleep(TICK).await;
    }
}

/// Lets the fronts use a fork, until it is dropped.
struct ShownFork {
    logins: Logins,
    stop_expiry: CancellationToken,
}

impl ShownFork {
    fn new(logins: &Logins, writer: &ForkWriter, period: AlonePeriod) -> Self {
        let alone = logins.deciding_by(logins.cluster.on(writer.fork()));
        let stop_expiry = CancellationToken::new();
        tokio::spawn(alone.clone().conclude_unanswered(stop_expiry.clone()));
        logins.deputy.fork.send_replace(Some(alone));
        logins.deputy.status().alone = Some(period);
        tracing::warn!(
            until = clock::rfc3339(period.until),
            "the site is cut off; deciding logins alone"
        );
        Self { logins: logins.clone(), stop_expiry }
    }
}

impl Drop for ShownFork {
    fn drop(&mut self) {
        self.logins.deputy.fork.send_replace(None);
        self.logins.deputy.status().alone = None;
        self.stop_expiry.cancel();
        tracing::info!("no longer deciding logins alone");
    }
}
