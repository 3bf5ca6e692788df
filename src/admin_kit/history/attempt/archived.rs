//! Finds attempts that this node no longer has in memory, in its archive.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};
use std::sync::Arc;

use watchword_api::{AttemptQuery, AttemptView};
use watchword_cluster::{Cluster, HistoryError, Order};
use watchword_core::format::LoginPreview;
use watchword_core::history::record::Record;
use watchword_core::limits::CHALLENGE_MS_MAX;
use watchword_core::login::attempt::{Attempt, Verdict};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::{AttemptFilter, has_words, view};
use crate::history::audit::{first_since, visit_places};
use crate::history::statistics::SharedStatistics;
use crate::history::statistics::block_index::AttemptKind;
use crate::history::user_records::RecordOwner;

/// A search in the archive. Its methods block.
pub(crate) struct ArchiveSearch<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) shared_statistics: &'a SharedStatistics,
    pub(crate) state: &'a State,
    pub(crate) wanted: &'a AttemptFilter<'a>,
}

/// What a search has read.
#[derive(Default)]
struct SearchResult {
    attempts: Vec<(u64, Attempt)>,
    /// What later records say about attempts, by their numbers.
    went_on: BTreeSet<u64>,
    texts: BTreeMap<u64, Arc<str>>,
}

impl SearchResult {
    fn went_on(&self, number: u64, attempt: &Attempt) -> bool {
        attempt.is_superseded() || self.went_on.contains(&number)
    }

    fn text(&self, number: u64) -> Option<&str> {
        self.texts.get(&number).map(|text| &**text)
    }
}

impl ArchiveSearch<'_> {
    /// The latest `limit` attempts, the oldest first.
    pub(crate) fn latest(&self, limit: usize) -> Result<Vec<AttemptView>, HistoryError> {
        let end = self.state.attempts().first().min(self.wanted.query.before.unwrap_or(u64::MAX));
        let mut found = self.read(0..end, Order::NewestFirst, limit)?;
        found.attempts.reverse();
        Ok(self.views(&found))
    }

    /// The attempt with this number, if it is wanted.
    pub(crate) fn one(&self, number: u64) -> Result<Option<AttemptView>, HistoryError> {
        Ok(self.views(&self.read(number..number + 1, Order::OldestFirst, 1)?).pop())
    }

    /// At most `limit` attempts from number `from` on, and the number with which the search goes on.
    pub(crate) fn first_from(
        &self,
        from: u64,
        limit: usize,
    ) -> Result<(Vec<AttemptView>, u64), HistoryError> {
        let end = self.state.attempts().first();
        let found = self.read(from..end, Order::OldestFirst, limit)?;
        let last = found.attempts.last().filter(|_| found.attempts.len() == limit);
        let next = last.map_or(end, |(number, _)| number + 1);
        let mut views = self.views(&found);
        // Only a later record has told that an attempt was a step, which is neither accepted nor refused.
        views.retain(|view| !(view.continued && self.wanted.skips_steps()));
        Ok((views, next))
    }

    /// Reads up to `limit` wanted attempts with these numbers, and the records about them.
    fn read(
        &self,
        numbers: Range<u64>,
        order: Order,
        limit: usize,
    ) -> Result<SearchResult, HistoryError> {
        let Self { cluster, wanted, .. } = self;
        let mut found = SearchResult::default();
        let see = |_, record| {
            match record {
                Record::Attempt { number, attempt } if found.attempts.len() < limit => {
                    // The label of a test follows its attempt.
                    let may_fit = order == Order::OldestFirst
                        || wanted.takes_label(&attempt, found.text(number));
                    if may_fit && wanted.takes(&attempt, || found.went_on(number, &attempt)) {
                        found.attempts.push((number, attempt));
                    }
                }
                Record::Attempt { attempt, .. } => {
                    // A login goes on soon, or never.
                    let is_later = |(_, last): &(u64, Attempt)| {
                        attempt.time.ms_since(last.time) > CHALLENGE_MS_MAX
                    };
                    if order == Order::NewestFirst || found.attempts.last().is_some_and(is_later) {
                        return ControlFlow::Break(());
                    }
                }
                Record::WentOn { attempt, .. } => drop(found.went_on.insert(attempt)),
                Record::Explained { attempt, text, .. } => drop(found.texts.insert(attempt, text)),
                Record::Event(_) | Record::Signed(_) => {}
            }
            ControlFlow::Continue(())
        };
        let key = wanted.owner.as_ref().and_then(RecordOwner::key);
        let last_hand_in = self.last_hand_in();
        let may_be_wanted = |login: &LoginPreview<'_>| {
            numbers.contains(&login.number) && wanted.may_be(login, last_hand_in)
        };
        let mut places = self.places(&numbers, key.is_some());
        if order == Order::NewestFirst {
            places.reverse();
        }
        visit_places(cluster, places, order, key, may_be_wanted, see)?;
        Ok(found)
    }

    /// Until this time, records may be about logins that happened much earlier. The state
    /// forgets a lease that has ended, and the statistics may not have read the latest records.
    fn last_hand_in(&self) -> Timestamp {
        let of_leases = self.state.leases().iter().filter_map(|(_, lease)| lease.last_hand_in);
        let of_archive =
            self.shared_statistics.current().map(|statistics| statistics.last_late_record);
        of_leases.chain(of_archive).max().unwrap_or_default()
    }

    /// The records among which the wanted attempts with these numbers are, the oldest first.
    fn places(&self, numbers: &Range<u64>, is_of_user: bool) -> Vec<Range<u64>> {
        let history = self.state.history();
        let before =
            history.segments().take_while(|(_, segment)| segment.attempts <= numbers.start);
        let begun = before.last().map_or(0, |(first, _)| first);
        let since = self.wanted.query.since.map_or(0, |since| first_since(history, Some(since)));
        let behind = history.segments().find(|(_, segment)| segment.attempts >= numbers.end);
        let records = begun.max(since)..behind.map_or(history.next(), |(first, _)| first);
        let name = self.wanted.owner.as_ref().map(RecordOwner::bare_name);
        // The archive's own index finds the few records of one user sooner.
        match self.shared_statistics.current().filter(|_| !is_of_user) {
            Some(statistics) => {
                statistics.places_of(records, name, |sample| self.wanted.may_be_like(sample))
            }
            None => vec![records],
        }
    }

    fn views(&self, found: &SearchResult) -> Vec<AttemptView> {
        let mut views = Vec::new();
        for (number, attempt) in &found.attempts {
            let text = found.text(*number);
            let went_on = found.went_on(*number, attempt);
            if self.wanted.takes_label(attempt, text) {
                views.push(view(self.state, (*number, attempt), went_on, text));
            }
        }
        views
    }
}

impl AttemptFilter<'_> {
    /// Whether this attempt may be wanted, so that it is worth reading.
    fn may_be(&self, login: &LoginPreview<'_>, last_hand_in: Timestamp) -> bool {
        let AttemptQuery { since, until, accepted, .. } = self.query;
        since.is_none_or(|since| login.time.0 >= since)
            // A later one shows that the page has ended.
            && until.is_none_or(|until| login.time.0 <= until.saturating_add(CHALLENGE_MS_MAX).max(last_hand_in.0))
            && accepted.is_none_or(|accepted| accepted == login.is_accepted())
            && self.takes_client(login.asker.client())
            && self.origin.as_ref().is_none_or(|origin| origin.may_take(&login.remote))
            && self.owner.as_ref().is_none_or(|owner| owner.may_be(&login.username))
    }

    /// Whether attempts like this one may be wanted.
    fn may_be_like(&self, AttemptKind { asker, verdict, is_alone }: &AttemptKind) -> bool {
        let AttemptQuery { events, alone, objected, .. } = self.query;
        let is_accepted = matches!(verdict, Verdict::Accepted(_));
        // The reason of an accepted attempt may end with the id of a device, and the sample has only one of them.
        let may_name_device = |words: &str| {
            let last = words.rsplit(' ').next().unwrap_or_default();
            is_accepted && last.bytes().all(|byte| byte.is_ascii_hexdigit())
        };
        let may_have = |words: &str| has_words(*verdict, *asker, words) || may_name_device(words);
        asker.is_login() != *events
            && (*is_alone || !(*alone || *objected))
            && self.takes_verdict(*verdict)
            && self.takes_client(asker.client())
            && self.reason.as_deref().is_none_or(may_have)
    }
}
