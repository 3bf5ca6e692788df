//! What a deputy does while it is cut off.

use std::io;
use std::pin::pin;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{MissedTickBehavior, interval_at, sleep, sleep_until};
use tokio_util::sync::CancellationToken;
use watchword_base::{clock, random};
use watchword_cluster::{Cluster, off_thread};
use watchword_core::alone::ForkOrigin;
use watchword_core::id::{ClusterId, DeviceId};
use watchword_core::mutant::Mutant;
use watchword_core::state::State;

use super::{DeputyTask, RENEWAL, TICK, has_given_up};
use crate::Logins;
use crate::alone::AlonePeriod;
use crate::alone::contact::Contact;
use crate::alone::fork::ForkWriter;
use crate::alone::lease_file::{LeaseRecord, Resumed};

/// A process's right to decide alone.
struct Entitlement {
    left: Duration,
    /// `None`: it holds the lease itself.
    resumed: Option<Resumed>,
}

impl DeputyTask {
    /// On which terms this process may decide alone by `state`, or why it may not.
    fn entitlement(&self, state: &State, record: &LeaseRecord) -> Result<Entitlement, String> {
        let lease = state.leases().of(self.cluster.node_id());
        let Some((lease, terms)) = lease.and_then(|it| Some((it, it.terms.as_ref()?))) else {
            return Err("offline mode is no longer enabled for the site".to_owned());
        };
        if lease.holder.is_none() || has_given_up(record, lease) {
            return Err(
                "the node has released its lease, and has not connected to the cluster since"
                    .to_owned(),
            );
        }
        let length = Duration::from_millis(terms.length_ms());
        let own = self.renewed.as_ref().filter(|_| lease.holder == Some(self.holder));
        if own.is_some() && Mutant::OutliveLease.is_active() {
            return Ok(Entitlement { left: length, resumed: None });
        }
        let now = self.cluster.offline_time()?;
        let expired = || format!("the node's lease expired ({})", clock::rfc3339(lease.until));
        let by_clock = Duration::from_millis(lease.until.ms_since(now));
        if by_clock.is_zero() {
            return Err(expired());
        }
        // The steady clock limits it too, in case a clock that was ahead has set the end.
        let (by_terms, resumed) = match own {
            Some((at, _)) => (length.saturating_sub(at.elapsed()), None),
            None => {
                let resumed = self.logins.deputy.resume_lease(state, lease, record, now)?;
                (resumed.left, Some(resumed))
            }
        };
        if by_terms.is_zero() {
            return Err(expired());
        }
        Ok(Entitlement { left: by_terms.min(by_clock), resumed })
    }

    /// Decides logins on a fork, until the cluster is back, the lease ends or the node stops. The
    /// error says why it must not.
    pub(super) async fn go_alone(
        &mut self,
        contact: &mut watch::Receiver<Contact>,
        stop: &CancellationToken,
    ) -> Result<(), String> {
        let record = self.lease_file().record().await.map_err(unwritable)?;
        self.entitlement(&self.cluster.state(), &record)?;
        // First the notes, then the state: each step that the cluster may accept is in one of them.
        let noted = self.logins.deputy.notes.close();
        let decided = self.decide_on_fork(noted, &record, contact, stop).await;
        self.logins.deputy.notes.open(self.holder, self.journal.steps());
        decided
    }

    async fn decide_on_fork(
        &mut self,
        mut noted: Vec<(DeviceId, u64)>,
        record: &LeaseRecord,
        contact: &mut watch::Receiver<Contact>,
        stop: &CancellationToken,
    ) -> Result<(), String> {
        let (state, index) = (self.cluster.state(), *self.cluster.changes().borrow());
        let Entitlement { left, resumed } = self.entitlement(&state, record)?;
        let deputy = self.cluster.node_id();
        let (deadline, now) = (tokio::time::Instant::now() + left, clock::now());
        if let Some(Resumed { resumption, .. }) = resumed {
            let noting = self.lease_file().update(|record| record.note_resumed(resumption));
            noting.await.map_err(unwritable)?;
        }
        self.note_alive(left).await.map_err(unwritable)?;
        let lease = state.leases().of(deputy);
        let first_place = lease.map(|lease| record.first_place(lease)).unwrap_or_default();
        let given_up = lease.and_then(|lease| record.pending(lease));
        noted.extend(resumed.iter().flat_map(|resumed| &resumed.noted));
        let origin = ForkOrigin {
            deputy,
            id: ClusterId(random::bytes().map_err(|error| error.to_string())?),
            now,
            noted,
            released: given_up.iter().flat_map(|it| &it.tokens).copied().map(DeviceId).collect(),
            resumption: resumed.map(|resumed| resumed.resumption),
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
        let mut countdown = interval_at(tokio::time::Instant::now() + RENEWAL, RENEWAL);
        countdown.set_missed_tick_behavior(MissedTickBehavior::Delay);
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
            self.logins.deputy.report(obstacle);
            self.show_waiting_logins();
            let group = tokio::select! {
                biased;
                () = &mut end => return Ok(()),
                _ = countdown.tick() => {
                    let left = deadline.saturating_duration_since(tokio::time::Instant::now());
                    self.note_alive(left).await.map_err(unwritable)?;
                    continue;
                }
                group = writer.next_group(), if works => group,
                () = sleep(TICK), if !works => continue,
            };
            self.journal.push(first_place, writer.apply(group, &self.cluster));
        }
    }
}

fn unwritable(error: io::Error) -> String {
    format!("the node cannot write its lease file: {error}")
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
        let alone = logins.on_fork(writer.fork());
        let stop_expiry = CancellationToken::new();
        tokio::spawn(alone.prompts.clone().conclude_unanswered(stop_expiry.clone()));
        logins.show_fork(Some(alone));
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
        self.logins.show_fork(None);
        self.logins.deputy.status().alone = None;
        self.stop_expiry.cancel();
        tracing::info!("no longer deciding logins alone");
    }
}
