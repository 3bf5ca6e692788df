//! The gap: the time whose entries a restore, `recover` or a copied data directory has lost.
//!
//! Nobody knows what happened in it. [`State::close_gap`] is the one function that draws the
//! consequences. Whatever a lost entry may have used up or ended counts as used up or ended. After a long
//! gap, privileges are also [held](hold) until an owner has [reviewed](review) them.
//!
//! `recover` has only the clock of one host. So nothing here moves the state's time, and what depends on
//! the present time is settled by the first entry that the cluster stamps afterwards.

mod hold;
mod passcodes;
pub mod review;

use std::ops::Range;
use std::sync::Arc;

pub(crate) use self::passcodes::TotpFence;
use self::review::Review;
use crate::command::{Command, Entry, Moment};
use crate::history::record::{Event, FieldChange, Record};
use crate::id::{ClusterId, DeviceId};
use crate::login::challenge::AnsweredChallenges;
use crate::login::challenge::open_challenge::OpenChallenges;
use crate::login::challenge::unfinished::UnfinishedLogins;
use crate::login::memory::recent_accepts::AcceptedLogins;
use crate::node::FOUNDER;
use crate::persistent_map::OrdMap;
use crate::sha256::Sha256;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::time_correction::Shift;
use crate::user::notice::Notices;

/// A gap is short if Watchword stopped at most so long after the last known entry.
pub const SHORT_GAP_MS: u64 = 60_000;

/// A time whose entries may be lost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gap {
    /// What has lost them.
    pub cause: GapCause,
    /// The state is complete until this time.
    pub last_known: Timestamp,
    /// When Watchword stopped, if the operator has said so.
    pub stopped_at: Option<Timestamp>,
    /// The host's clock when the gap was closed.
    pub noticed: Timestamp,
    /// Why more may be lost than the times say, in words. Any doubt makes the gap long.
    pub doubts: Vec<Arc<str>>,
    /// Where the state has come from, in words.
    pub source: Arc<str>,
}

/// What has lost entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GapCause {
    /// A restore from a backup.
    Restore,
    /// `recover`, on a node that may have been behind.
    Recovery,
    /// An earlier copy of the data directory was put back.
    CopiedDirectory,
}

/// What the state keeps of all gaps.
#[derive(Clone, Default)]
pub(crate) struct GapState {
    /// The oldest first.
    pub(crate) closed: Arc<[Gap]>,
    /// The epoch that each of them has ended.
    pub(crate) ended_epochs: Arc<[u64]>,
    /// How many of the latest gaps no stamped entry has followed yet.
    pub(crate) unconfirmed: u64,
    /// What challenges and tickets name in place of the cluster's id, which a gap does not change.
    pub(crate) decider: Option<ClusterId>,
    /// Sign-ins before this attempt may have been redeemed or revoked in a gap.
    pub(crate) first_attempt: u64,
    pub(crate) totp_fence: Option<TotpFence>,
    /// The HOTP tokens that need two consecutive passcodes, each with the counter that it has shown last.
    pub(crate) unsynced_tokens: OrdMap<DeviceId, Option<u64>>,
    pub(crate) review: Option<Arc<Review>>,
}

impl Gap {
    /// Whether an owner must review it. A stop long before the last known time shows a wrong clock.
    pub fn is_long(&self) -> bool {
        let is_soon = |stop: Timestamp| stop.0.abs_diff(self.last_known.0) <= SHORT_GAP_MS;
        !self.doubts.is_empty() || !self.stopped_at.is_some_and(is_soon)
    }

    /// The time whose entries may be missing.
    pub fn period(&self) -> Range<Timestamp> {
        self.last_known..self.stopped_at.unwrap_or(self.noticed).max(self.last_known)
    }

    /// This gap, now that the cluster's clock shows `now`.
    fn confirmed(&self, now: Timestamp) -> Self {
        // Without a stop, only the clock bounds the gap, and one that was behind would revive passcodes.
        let is_doubted = self.cause != GapCause::Restore || self.noticed < self.last_known;
        let noticed = if is_doubted { now } else { self.noticed.min(now) };
        // An operator who has contradicted the host's clock may be right. A clock that is further
        // behind than a day is not trusted.
        let latest = |stop| if stop > self.noticed { now.plus_ms(DAY_MS) } else { now };
        let stopped_at = self.stopped_at.map(|stop| stop.min(latest(stop)));
        Self { noticed, stopped_at, ..self.clone() }
    }

    fn audit_fields(&self) -> Vec<FieldChange> {
        let time = |time: Timestamp| format!("@{}", time.0);
        let mut values = vec![
            ("cause", self.cause.name().to_owned()),
            ("length", if self.is_long() { "long" } else { "short" }.to_owned()),
            ("source", self.source.to_string()),
            ("missing_since", time(self.last_known)),
            ("missing_until", time(self.period().end)),
        ];
        values.extend(self.stopped_at.map(|stop| ("stopped_at", time(stop))));
        values.push(("doubts", self.doubts.join("; ")));
        values.retain(|(_, value)| !value.is_empty());
        let field = |(field, value): (&str, String)| FieldChange {
            field: field.into(),
            before: None,
            after: Some(value.into()),
        };
        values.into_iter().map(field).collect()
    }
}

impl GapCause {
    /// Its name in the audit log and the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Restore => "restore",
            Self::Recovery => "recovery",
            Self::CopiedDirectory => "copied_directory",
        }
    }
}

impl GapState {
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let corrected = |gap: &Gap| Gap {
            last_known: shift.moment(gap.last_known),
            stopped_at: gap.stopped_at.map(|stop| shift.moment(stop)),
            noticed: shift.moment(gap.noticed),
            ..gap.clone()
        };
        self.closed = self.closed.iter().map(corrected).collect();
        if let Some(review) = &mut self.review {
            Arc::make_mut(review).correct_time(shift);
        }
    }
}

impl State {
    /// All gaps that were closed, the oldest first.
    pub fn closed_gaps(&self) -> &[Gap] {
        &self.gap_state.closed
    }

    /// The gap that has ended `epoch`. `None`: that is the present one, or one of another branch.
    pub fn gap_after_epoch(&self, epoch: u64) -> Option<&Gap> {
        let place = self.gap_state.ended_epochs.iter().position(|ended| *ended == epoch)?;
        self.gap_state.closed.get(place)
    }

    /// Sees to it that nothing counts twice across `gap`, and opens a review if it is long.
    pub(crate) fn close_gap(&mut self, gap: &Gap, ended_epoch: u64, at: Moment) {
        let known = gap.last_known..gap.period().end.min(at.now).max(gap.last_known);
        self.fence_totp(known.end);
        self.totals.note_gap(known);
        self.use_up_codes(gap.is_long());
        self.revoke_all();
        self.end_sign_ins_under_way(gap, at);
        // A restore and `Recover` give up the leases of the nodes that they remove. Here the node stays,
        // but its offline journal is a copy, too.
        if gap.cause == GapCause::CopiedDirectory {
            let spread_ms = self.clock_spread_ms();
            self.leases.lose_all_but(None, spread_ms);
        }
        // Nobody knows which of them were sent, or whose links were used.
        self.notices = Notices::default();
        self.transactions.staged = None;
        self.receipts.forget_unanswered();
        self.doubt_sources(gap.last_known);
        if gap.is_long() {
            self.open_review();
        }
        let gaps = &mut self.gap_state;
        gaps.closed = gaps.closed.iter().chain([gap]).cloned().collect();
        gaps.ended_epochs = gaps.ended_epochs.iter().copied().chain([ended_epoch]).collect();
        gaps.unconfirmed += 1;
        let node = self.nodes.present().next().map_or(FOUNDER, |(id, _)| id);
        self.add_record(Record::Event(Box::new(Event {
            changes: gap.audit_fields(),
            ..Event::by_node(node, "cluster.gap", at.now.max(gap.noticed))
        })));
    }

    /// Settles the latest gaps by the time of `entry`, before it is applied.
    pub(crate) fn confirm_gaps(&mut self, entry: &Entry) {
        let now = entry.time;
        let mut gaps = self.gap_state.closed.to_vec();
        let is_stamped = !matches!(entry.command, Command::Recover(_) | Command::CloseGap(_));
        // Such a clock is behind. It accepts no passcode that is later than the last known entry.
        if !is_stamped || gaps.last().is_some_and(|gap| now < gap.last_known) {
            return;
        }
        let unconfirmed = std::mem::take(&mut self.gap_state.unconfirmed);
        for gap in gaps.iter_mut().rev().take(usize::try_from(unconfirmed).unwrap_or(usize::MAX)) {
            *gap = gap.confirmed(now);
            let period = gap.period();
            self.fence_totp(period.end);
            self.totals.note_gap(period.start.max(self.time)..period.end.min(now));
        }
        self.gap_state.closed = gaps.into();
        if let Some(review) = &mut self.gap_state.review {
            Arc::make_mut(review).syncing_since.get_or_insert(now);
        }
    }

    /// Ends what a lost entry may have answered or redeemed. That covers SMS codes, the challenges that
    /// passkeys have signed, and authorisation codes.
    fn end_sign_ins_under_way(&mut self, gap: &Gap, at: Moment) {
        // The same backup may be restored twice, so a counter would not do.
        let mut hash = Sha256::new();
        hash.update(self.decider_id().0);
        hash.update(gap.noticed.0.to_be_bytes());
        hash.update(at.index.to_be_bytes());
        self.gap_state.decider = hash.finalize().first_chunk().copied().map(ClusterId);
        self.gap_state.first_attempt = self.attempts.next();
        self.answered_challenges = AnsweredChallenges::default();
        self.open_challenges = OpenChallenges::default();
        self.unfinished = UnfinishedLogins::default();
        self.accepted_logins = AcceptedLogins::default();
    }
}
