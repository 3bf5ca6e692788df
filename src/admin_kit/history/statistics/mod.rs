//! What a node has learned from reading its whole archive once: how logins have ended in each hour,
//! when each user has last logged in, and where the changes and the rare kinds of logins are.
//!
//! Ten million logins take some seconds to read, and a page must not. So the node reads them when
//! somebody first asks, and from then on only what is new. The cache grows with the hours and the
//! users, and by about a thousandth of the archive.

pub(crate) mod block_index;
mod by_gap;
mod by_group;
pub mod by_hour;
pub mod change_index;
mod name_index;
pub mod recent_attempts;

use std::collections::HashMap;
use std::ops::{ControlFlow, Range};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};
use std::time::Duration;

use smol_str::SmolStr;
use watchword_base::error_chain::chain;
use watchword_cluster::{Cluster, HistoryError, Order, off_thread};
use watchword_core::command::DismissFraudReport;
use watchword_core::history::record::Record;
use watchword_core::id::{ClientId, UserId};
use watchword_core::limits::CHALLENGE_MS_MAX;
use watchword_core::login::attempt::{Asker, Attempt, Reason, Verdict};
use watchword_core::report::totals::Totals;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::name::UserName;

use self::block_index::{AttemptKind, BlockIndex};
use self::by_group::GroupCounts;
use self::by_hour::HourlyCounts;
use self::change_index::{ChangeFilter, ChangeIndex};
use self::name_index::NameFilter;
use super::NodeHistory;
use crate::{AdminError, Result};

/// Records that are read at once. A request reads so many itself, and does not wait for more.
const STEP: u64 = 20_000;
/// Pause between two readings that nobody has asked for.
const PAUSE: Duration = Duration::from_secs(10);
/// The actions by which users say that somebody else has used their accounts.
const FRAUDS: [&str; 2] = ["user.report_fraud", "user.object"];

/// What the first records of the archive say.
#[derive(Default)]
pub struct StatisticsCache {
    /// The first record that was not read.
    next: u64,
    /// Earlier records have expired since they were read.
    kept_since: Timestamp,
    pub hours: HourlyCounts,
    blocks: BlockIndex,
    names: NameFilter,
    last_logins: HashMap<UserId, Timestamp>,
    /// They reach further back than the archive, but lag behind it.
    totals: Totals,
    changes: ChangeIndex,
    pub frauds: Vec<FraudReport>,
    /// When an administrator has last dismissed the reports of a user.
    pub dismissed_frauds: HashMap<UserId, Timestamp>,
    /// When a login was last recorded long after it happened: offline, or in an outage. Zero: never.
    pub(crate) last_late_record: Timestamp,
}

/// A user has said that somebody else has used their account.
pub struct FraudReport {
    pub time: Timestamp,
    pub user: UserId,
    pub about: FraudSubject,
}

/// What a [`FraudReport`] is about.
pub enum FraudSubject {
    /// The prompt of a sign-in to this application, from this address.
    Prompt(Option<ClientId>, SmolStr),
    /// An earlier sign-in or a change, with the reason in its audit record.
    Other(Option<Arc<str>>),
}

impl StatisticsCache {
    /// When the user has last got in. Zero: never, as far as the archive and the totals go back.
    pub fn last_login(&self, user: UserId) -> Timestamp {
        let last = self.last_logins.get(&user).filter(|time| **time >= self.kept_since);
        last.copied().max(self.totals.last_sign_in(user)).unwrap_or(Timestamp(0))
    }

    /// The first `limit` changes among `records`, in this order, that may be `sought`. Also returns the
    /// first record that the cache has not read.
    pub fn changes(
        &self,
        sought: ChangeFilter<'_>,
        records: &Range<u64>,
        order: Order,
        limit: usize,
    ) -> (Vec<u64>, u64) {
        (self.changes.find(sought, records, order, limit), self.next)
    }

    /// The parts of `records` in which there may be attempts like a `wanted` one, the oldest first.
    /// With a `name`, only attempts under that name are wanted.
    pub(crate) fn places_of(
        &self,
        records: Range<u64>,
        name: Option<&UserName>,
        wanted: impl Fn(&AttemptKind) -> bool,
    ) -> Vec<Range<u64>> {
        let may_be_there = name.is_none_or(|name| self.names.may_have(name));
        self.blocks.places_of(records, self.next, |sample| may_be_there && wanted(sample))
    }

    /// Reads one step further. Returns whether there is more to read. Blocks.
    fn read_on(&mut self, cluster: &Cluster) -> Result<bool, HistoryError> {
        let state = cluster.state();
        // Records that were hidden when they were read are back, as after the correction of a clock.
        if state.history_since() < self.kept_since {
            *self = Self::default();
        }
        self.kept_since = state.history_since();
        self.totals = state.totals().clone();
        let (first, end) = (self.next.max(state.history().first()), state.history().next());
        let records = first..end.min(first + STEP);
        // Records that come later from other nodes would never be counted.
        if cluster.lacks_history(&records) {
            return Ok(false);
        }
        cluster.visit_history(records.clone(), Order::OldestFirst, None, |number, record| {
            self.see(&state, number, &record);
            self.next = number + 1;
            ControlFlow::Continue(())
        })?;
        self.next = self.next.max(records.end);
        Ok(self.next < end)
    }

    fn see(&mut self, state: &State, number: u64, record: &Record) {
        self.hours.see(state, record);
        self.blocks.see(number, record);
        if let Record::Attempt { attempt, .. } = record {
            self.names.add(&attempt.username);
            if attempt.alone.is_some() || u64::from(attempt.delay_ms) > CHALLENGE_MS_MAX {
                self.last_late_record = attempt.time;
            }
        }
        match record {
            Record::Attempt {
                attempt: attempt @ Attempt { user: Some(user), time, verdict, asker, .. },
                ..
            } => match verdict {
                Verdict::Accepted(_) if matches!(asker, Asker::Client(_)) => {
                    // A site may hand in a login that is older than the last one.
                    let known = self.last_logins.get(user).filter(|_| attempt.alone.is_some());
                    let last = attempt.decided().max(known.copied().unwrap_or_default());
                    self.last_logins.insert(*user, last);
                }
                Verdict::Refused(Reason::FraudReported) => {
                    let about = FraudSubject::Prompt(asker.client(), attempt.remote.clone());
                    self.frauds.push(FraudReport { time: *time, user: *user, about });
                }
                Verdict::Accepted(_) | Verdict::Refused(_) => {}
            },
            Record::Event(event) => {
                self.changes.add(number, event);
                let user = event.user.filter(|_| FRAUDS.contains(&event.action.as_str()));
                self.frauds.extend(user.map(|user| {
                    let reason = event.changes.iter().find(|it| it.field.ends_with("reason"));
                    let about = FraudSubject::Other(reason.and_then(|it| it.after.clone()));
                    FraudReport { time: event.time, user, about }
                }));
                let dismissed = event.user.filter(|_| event.action == DismissFraudReport::ACTION);
                self.dismissed_frauds.extend(dismissed.map(|user| (user, event.time)));
            }
            Record::Attempt { .. }
            | Record::WentOn { .. }
            | Record::Signed(_)
            | Record::Explained { .. } => {}
        }
    }
}

/// The cache of this node.
#[derive(Default)]
pub struct SharedStatistics {
    statistics: RwLock<StatisticsCache>,
    pub of_groups: GroupCounts,
    /// Whether a task reads on, because there is too much for a request.
    is_reading: AtomicBool,
    /// Whether a task keeps it up to date.
    is_kept: AtomicBool,
}

impl SharedStatistics {
    /// Returns whether there is more to read. Blocks.
    fn read_on(&self, cluster: &Cluster) -> Result<bool, HistoryError> {
        self.statistics.write().unwrap_or_else(PoisonError::into_inner).read_on(cluster)
    }

    /// The cache as it is, unless a task is busy with it.
    pub fn current(&self) -> Option<RwLockReadGuard<'_, StatisticsCache>> {
        let read = || self.statistics.read().unwrap_or_else(PoisonError::into_inner);
        (!self.is_reading.load(Ordering::Relaxed)).then(read)
    }
}

impl NodeHistory {
    /// Does `work` on a thread that may block, with the cache. It gets none while the node still reads
    /// its archive.
    pub async fn with_statistics<T: Send + 'static>(
        &self,
        work: impl FnOnce(Option<&StatisticsCache>) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        if !self.shared_statistics.is_kept.swap(true, Ordering::Relaxed) {
            tokio::spawn(
                self.stop.clone().run_until_cancelled_owned(self.clone().keep_statistics()),
            );
        }
        let is_whole = self.update_statistics().await?;
        let shared_statistics = self.shared_statistics.clone();
        let done = off_thread(move || {
            work(is_whole.then(|| shared_statistics.current()).flatten().as_deref())
        });
        done.await.map_err(|_| AdminError::UnexpectedResult)?
    }

    /// Reads what is new from time to time, so that the first page of a morning need not.
    async fn keep_statistics(self) {
        loop {
            tokio::time::sleep(PAUSE).await;
            if let Err(error) = self.update_statistics().await {
                tracing::debug!(
                    error = chain(&error),
                    "cannot update the login statistics; will retry"
                );
            }
        }
    }

    /// Returns whether the cache is up to date. If not, a task goes on with it.
    async fn update_statistics(&self) -> Result<bool> {
        if self.shared_statistics.is_reading.load(Ordering::Relaxed) {
            return Ok(false);
        }
        let end = self.replica.cluster.look(|state| state.history().next());
        if !read_on(&self.shared_statistics, &self.replica.cluster).await? {
            return Ok(!self.replica.cluster.lacks_history(&(0..end)));
        }
        if !self.shared_statistics.is_reading.swap(true, Ordering::Relaxed) {
            let (shared_statistics, cluster, stop) =
                (self.shared_statistics.clone(), self.replica.cluster.clone(), self.stop.clone());
            tokio::spawn(async move {
                let reading = async {
                    while !stop.is_cancelled() && read_on(&shared_statistics, &cluster).await? {}
                    Ok::<_, AdminError>(())
                };
                if let Err(error) = reading.await {
                    tracing::warn!(error = chain(&error), "cannot build the login statistics");
                }
                shared_statistics.is_reading.store(false, Ordering::Relaxed);
            });
        }
        Ok(false)
    }
}

async fn read_on(shared_statistics: &Arc<SharedStatistics>, cluster: &Cluster) -> Result<bool> {
    let (shared_statistics, cluster) = (shared_statistics.clone(), cluster.clone());
    Ok(off_thread(move || shared_statistics.read_on(&cluster))
        .await
        .map_err(|_| AdminError::UnexpectedResult)??)
}

#[cfg(test)]
pub(crate) mod tests {
    use watchword_core::client::PORTAL;
    use watchword_core::id::RequestId;
    use watchword_core::login::attempt::Acceptance;

    use super::*;
    use watchword_core::time::HOUR_MS;

    pub(crate) fn login(number: u64, hour: u64, asker: Asker, verdict: Verdict) -> Record {
        let (time, request, user) =
            (Timestamp(hour * HOUR_MS), RequestId([0; 16]), Some(UserId([1; 16])));
        let (username, remote, browser) = Default::default();
        let attempt = Attempt {
            time,
            request,
            asker,
            username,
            user,
            remote,
            browser,
            verdict,
            has_reply: false,
            is_of_session: false,
            has_local_password: false,
            is_emergency: false,
            gateway: None,
            alone: None,
            delay_ms: 0,
            node: None,
        };
        Record::Attempt { number, attempt }
    }

    #[test]
    fn a_login_counts_once_by_its_last_attempt_and_a_confirmation_is_no_login() {
        let (state, mut statistics) = (State::default(), StatisticsCache::default());
        let records = [
            login(0, 5, Asker::Client(PORTAL), Verdict::Refused(Reason::PinExpired)),
            login(1, 5, Asker::Client(PORTAL), Verdict::Refused(Reason::PinWrong)),
            Record::WentOn { attempt: 0, user: None },
            login(2, 6, Asker::Client(PORTAL), Verdict::Accepted(Acceptance::NewPin)),
            // A gateway has missed the answer, and asks again.
            Record::WentOn { attempt: 2, user: None },
            login(3, 6, Asker::Client(PORTAL), Verdict::Accepted(Acceptance::NewPin)),
            login(4, 6, Asker::Client(PORTAL), Verdict::Refused(Reason::Superseded)),
            login(5, 7, Asker::Event(PORTAL), Verdict::Accepted(Acceptance::NewPin)),
            login(6, 8, Asker::AdminTest, Verdict::Accepted(Acceptance::NewPin)),
        ];
        (0..).zip(&records).for_each(|(number, record)| statistics.see(&state, number, record));
        let counted = statistics
            .hours
            .within(0..9)
            .map(|(hour, ending, count)| (hour, ending.verdict, count));
        assert_eq!(
            counted.collect::<Vec<_>>(),
            [(5, Err(Reason::PinWrong), 1), (6, Ok("new PIN"), 1)]
        );
        assert_eq!(statistics.last_login(UserId([1; 16])), Timestamp(6 * HOUR_MS));
        let busiest = statistics.hours.busiest_minute(Timestamp(0), Timestamp(9 * HOUR_MS));
        assert_eq!(busiest, Some((Timestamp(6 * HOUR_MS), 1)));
    }
}
