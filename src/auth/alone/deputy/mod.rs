//! The task of a deputy. While it reaches the cluster, it keeps its lease and hands in its journal.
//! While it does not, it decides alone.

mod cut;
mod resume;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here, random};
use watchword_cluster::{Cluster, ProposeError, ReadError, off_thread};
use watchword_core::alone::{Lease, Terms, TokenChanges};
use watchword_core::command::{HandIn, RenewLease, ReturnLease};
use watchword_core::state::State;
use watchword_core::{Applied, Command, Refusal};

use super::JournalStorage;
use super::contact::{self, Contact};
use super::journal::{Journal, erase_in_abandoned};
use super::lease_file::{LeaseFile, LeaseRecord};
use crate::{Deputy, Logins};

/// Pause between two looks at the lease.
const TICK: Duration = Duration::from_secs(1);
/// Pause between two renewals. A cut finds the lease shorter by at most this.
const RENEWAL: Duration = Duration::from_secs(60);
/// Pause between two searches for tokens to claim or release. It grows with the number of devices.
const SEARCH: Duration = Duration::from_secs(5);
const SEARCH_PER_DEVICE: Duration = Duration::from_micros(50);
/// Tokens in one command.
const TOKENS_MAX: usize = 2_000;
/// How long a node that stops tries to give its lease back, besides the round trips.
const STOP_TIMEOUT: Duration = Duration::from_secs(2);

/// Why the deputy must try again.
#[derive(Debug, thiserror::Error)]
enum Setback {
    #[error(transparent)]
    Propose(#[from] ProposeError),
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Refused(#[from] Refusal),
    #[error(transparent)]
    Work(#[from] io::Error),
}

struct DeputyTask {
    logins: Logins,
    cluster: Cluster,
    /// The number of this process in the lease.
    holder: u64,
    journal: Journal,
    /// When this process last asked for a renewal that it got, and on which terms.
    renewed: Option<(Instant, Option<Terms>)>,
    next_search: Instant,
}

impl Logins {
    /// Until `stop`, does the work of a deputy whenever this node is one.
    #[compiled_here]
    pub async fn serve_as_deputy(self, storage: Arc<dyn JournalStorage>, stop: CancellationToken) {
        self.deputy.started.get_or_init(tokio::time::Instant::now);
        let mut erasures = 0;
        while stop.run_until_cancelled(sleep(TICK)).await.is_some() {
            let Some(lease) =
                self.decider.look(|state| state.leases().of(self.decider.node()).cloned())
            else {
                let count = self.decider.look(State::erasure_count);
                if std::mem::replace(&mut erasures, count) != count {
                    erase_in_journal(self.decider.replica(), storage.clone()).await;
                }
                continue;
            };
            match DeputyTask::start(&self, storage.clone(), &lease).await {
                Ok(mut deputy) => {
                    let (sender, contact) = watch::channel(Contact::default());
                    tokio::select! {
                        biased;
                        () = deputy.serve(contact, &stop) => {}
                        never = contact::watch(self.decider.replica(), sender) => match never {},
                    }
                }
                Err(error) => self
                    .deputy
                    .report(Some(format!("the node cannot open its offline journal: {error}"))),
            }
        }
    }
}

impl Deputy {
    /// Shows why the deputy is silent, and logs each new reason.
    fn report(&self, obstacle: Option<String>) {
        let earlier = std::mem::replace(&mut self.status().obstacle, obstacle.clone());
        if let Some(reason) = obstacle.filter(|reason| Some(reason) != earlier.as_ref()) {
            tracing::warn!(reason, "this deputy cannot decide logins alone");
        }
    }
}

impl DeputyTask {
    async fn start(
        logins: &Logins,
        storage: Arc<dyn JournalStorage>,
        lease: &Lease,
    ) -> io::Result<Self> {
        let holder = u64::from_le_bytes(random::bytes().map_err(io::Error::other)?);
        let owner = (logins.look(|state| state.nodes().cluster()), logins.decider.node());
        let journal = Journal::open(storage.clone(), owner).await?;
        logins.deputy.lease_file.open(storage, owner, holder, lease).await?;
        logins.deputy.notes.open(holder, journal.steps());
        Ok(Self {
            logins: logins.clone(),
            cluster: logins.decider.replica().clone(),
            holder,
            journal,
            renewed: None,
            next_search: tokio::time::Instant::now(),
        })
    }

    /// Works until `stop`, or until the lease is gone.
    async fn serve(&mut self, mut contact: watch::Receiver<Contact>, stop: &CancellationToken) {
        while !stop.is_cancelled() {
            if self.lease().is_none() {
                return self.logins.deputy.report(None);
            }
            let is_cut_off = self.is_cut_off(*contact.borrow_and_update());
            let obstacle = match is_cut_off {
                true => self.go_alone(&mut contact, stop).await.err(),
                false => None,
            };
            self.logins.deputy.report(obstacle);
            let upkeep = async {
                if let Err(error) = self.upkeep().await {
                    tracing::debug!(error = chain(&error), "the deputy tries again");
                }
                sleep(TICK).await;
            };
            tokio::select! {
                biased;
                () = stop.cancelled() => {}
                _ = contact.changed() => {}
                () = upkeep => {}
            }
            self.tidy_journal().await;
        }
        if !self.is_cut_off(*contact.borrow()) {
            self.resign().await;
        }
    }

    /// A later renewal shows that the link works again. Otherwise a deputy that was silent would go
    /// alone just when it is back.
    fn is_cut_off(&self, contact: Contact) -> bool {
        let Contact::Lost { since } = contact else { return false };
        self.renewed.as_ref().is_none_or(|(at, _)| *at <= since)
    }

    /// Gives the lease back at a planned stop, so that nobody is asked for a second passcode.
    async fn resign(&mut self) {
        let limit = self.cluster.timeout(STOP_TIMEOUT, 4);
        let resigning = async {
            // The link may have just failed. An unanswered proposal would keep the next process silent.
            self.cluster.catch_up().await?;
            self.hand_in().await?;
            match self.lease() {
                Some(lease) if lease.holder == Some(self.holder) => self.give_back(&lease).await,
                Some(_) | None => Ok(()),
            }
        };
        let resigned = timeout(limit, resigning).await;
        if let Err(error) = resigned.unwrap_or(Err(ProposeError::OutcomeUnknown.into())) {
            tracing::warn!(error = chain(&error), "cannot give the deputy's lease back");
        }
        self.tidy_journal().await;
    }

    /// Does what is due. It may be cancelled at any point.
    async fn upkeep(&mut self) -> Result<(), Setback> {
        let Some(lease) = self.lease() else { return Ok(()) };
        let is_mine = lease.holder == Some(self.holder);
        let is_fresh = self
            .renewed
            .as_ref()
            .is_some_and(|(at, terms)| *terms == lease.terms && at.elapsed() < RENEWAL);
        let is_due = match lease.terms {
            Some(_) => {
                !is_mine || !is_fresh || has_given_up(&self.lease_file().record().await?, &lease)
            }
            // Only the holder can give a lease back.
            None => !is_mine && lease.holder.is_some(),
        };
        if is_due {
            self.renew(TokenChanges::default()).await?;
            self.next_search = tokio::time::Instant::now();
        }
        // Nothing is given back before the cluster knows what was used of it.
        self.hand_in().await?;
        let Some(lease) = self.lease() else { return Ok(()) };
        if lease.terms.is_some() {
            return self.follow_tokens().await;
        }
        let is_over = |state: &State| state.has_passed(&lease, lease.doubt_until, clock::now());
        match lease.holder {
            Some(holder) if holder == self.holder => self.give_back(&lease).await,
            None if self.cluster.look(is_over) => self.give_back(&lease).await,
            Some(_) | None => Ok(()),
        }
    }

    async fn hand_in(&mut self) -> Result<(), Setback> {
        loop {
            self.journal.forget_through(self.lease().ok_or(Refusal::LeaseChanged)?.handed_in);
            self.show_waiting_logins();
            let mut entries = self.journal.next_batch();
            if entries.is_empty() {
                return Ok(());
            }
            self.cluster.look(|state| state.leave_out_erased(&mut entries));
            self.propose(HandIn { deputy: self.cluster.node_id(), entries }.into()).await?;
        }
    }

    async fn tidy_journal(&mut self) {
        self.show_waiting_logins();
        let tidying = async {
            // After a power cut, the replica may lack the hand-in, which is then the only trace.
            if let Some(lease) = self.lease().filter(|_| self.journal.is_handed_in()) {
                self.lease_file().update(|record| record.note_handed_in(lease.handed_in)).await?;
            }
            self.journal.tidy().await
        };
        if let Err(error) = tidying.await {
            tracing::warn!(%error, "cannot empty the deputy's journal");
        }
    }

    fn show_waiting_logins(&self) {
        self.logins.deputy.status().waiting_logins = self.journal.logins();
    }

    /// Claims the tokens that the terms cover, and releases the others.
    async fn follow_tokens(&mut self) -> Result<(), Setback> {
        if tokio::time::Instant::now() < self.next_search {
            return Ok(());
        }
        let (state, deputy, now) =
            (self.cluster.state(), self.cluster.node_id(), self.cluster.time()?);
        self.logins.deputy.notes.forget_used_up(&state);
        let devices = u32::try_from(state.device_count()).unwrap_or(u32::MAX);
        let search = off_thread(move || state.token_changes(deputy, now));
        let TokenChanges { claim, release } = search.await?;
        for tokens in release.chunks(TOKENS_MAX) {
            self.renew(TokenChanges { release: tokens.to_vec(), claim: Vec::new() }).await?;
        }
        for tokens in claim.chunks(TOKENS_MAX) {
            self.renew(TokenChanges { claim: tokens.to_vec(), release: Vec::new() }).await?;
        }
        self.next_search = tokio::time::Instant::now() + SEARCH + SEARCH_PER_DEVICE * devices;
        Ok(())
    }

    async fn renew(
        &mut self,
        TokenChanges { claim, release }: TokenChanges,
    ) -> Result<(), Setback> {
        let Lease { revision, terms, .. } = self.lease().ok_or(Refusal::LeaseChanged)?;
        if !release.is_empty() {
            let tokens = release.iter().map(|token| token.0);
            self.lease_file()
                .update(|record| record.give_up(revision).tokens.extend(tokens))
                .await?;
        }
        let (deputy, holder, asked) =
            (self.cluster.node_id(), self.holder, tokio::time::Instant::now());
        self.propose(RenewLease { deputy, revision, holder, claim, release }.into()).await?;
        let length = Duration::from_millis(terms.as_ref().map_or(0, Terms::length_ms));
        self.renewed = Some((asked, terms));
        Ok(self.note_alive(length.saturating_sub(asked.elapsed())).await?)
    }

    async fn give_back(&mut self, lease: &Lease) -> Result<(), Setback> {
        let (deputy, revision) = (self.cluster.node_id(), lease.revision);
        self.lease_file().update(|record| record.give_up(revision).is_whole_lease = true).await?;
        self.propose(ReturnLease { deputy, revision }.into()).await
    }

    /// Records what is `left` of the lease. The time until the next call counts as spent already.
    async fn note_alive(&self, left: Duration) -> io::Result<()> {
        let left = left.saturating_sub(RENEWAL);
        // A wrong time would keep the next process from resuming.
        let Ok(now) = self.cluster.offline_time() else {
            return self.lease_file().update(|record| record.count_down(left)).await;
        };
        self.lease_file().update(|record| record.note_alive(now, left)).await
    }

    fn lease_file(&self) -> &LeaseFile {
        &self.logins.deputy.lease_file
    }

    async fn propose(&self, command: Command) -> Result<(), Setback> {
        match self.cluster.propose(command).await? {
            Applied::Refused(refusal) => Err(refusal.into()),
            _ => Ok(()),
        }
    }

    fn lease(&self) -> Option<Lease> {
        self.cluster.look(|state| state.leases().of(self.cluster.node_id()).cloned())
    }
}

async fn erase_in_journal(cluster: &Cluster, storage: Arc<dyn JournalStorage>) {
    let state = cluster.state();
    let owner = (state.nodes().cluster(), cluster.node_id());
    let erased = off_thread(move || erase_in_abandoned(&*storage, owner, &state));
    if let Err(error) = erased.await.flatten() {
        tracing::warn!(%error, "cannot erase users from the offline journal");
    }
}

fn has_given_up(record: &LeaseRecord, lease: &Lease) -> bool {
    record.pending(lease).is_some_and(|given_up| given_up.is_whole_lease)
}
