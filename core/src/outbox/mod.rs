//! The outbox: how far each email and SMS is that no sign-in waits for.
//!
//! What is due follows from the rest of the state: a campaign, a reminder, a notice. A message gets a record here
//! when the leader starts it, or when somebody queues it. So a campaign of 100,000 has only a few records.
//!
//! ```text
//!   Waiting ─► Sending ─► Sent, or no record
//!      ▲          ├─► Deferred    the recipient's server says "try later": due again after a pause
//!      │          ├─► Rejected    it says "no", or "later" for five days
//!      │          ├─► Unconfirmed the second try without an answer
//!      └──────────┘   the provider failed, or the first try got no answer
//! ```
//!
//! A message that may have arrived is repeated once, so nobody gets more than one copy too many. A provider's
//! failure never ends a message.

pub mod limits;
pub mod usage;

use std::sync::Arc;

use self::usage::ProviderUsage;
use crate::id::{CampaignId, ProviderId, UserId};
use crate::persistent_map::OrdMap;
use crate::report::totals::Day;
use crate::sha256::sha256;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};
use crate::time_correction::Shift;

/// How long an invitation or a notice may wait for its turn. A daily cap can hold it for weeks.
pub const QUEUE_MS: u64 = 90 * DAY_MS;
/// The pause after the first deferral. It doubles up to the second value.
const DEFERRAL_MS: [u64; 2] = [60_000, 3_600_000];
/// A recipient is given up after so many deferrals: about five days (RFC 5321 section 4.5.4.1).
const DEFERRALS_MAX: u32 = 125;
/// How long a former leader has to report the messages that it has started.
const HANDOVER_MS: u64 = 10_000;

/// One message to one address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MessageId {
    /// The user whom it is for or about.
    pub user: Option<UserId>,
    /// What it says.
    pub topic: Topic,
}

/// What a message says. An administrator's address stands as its [`address_digest`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    /// An invitation that an administrator or its user has asked for.
    Invitation,
    /// An invitation that a source's rule asks for.
    SyncInvitation,
    /// A reminder of an invitation.
    Reminder,
    /// An email of this campaign.
    Campaign(CampaignId),
    /// The notice with this number: 0 for its email, then its phones.
    Notice(u64, u8),
    /// The fraud report with this log index, to this address.
    FraudReport(u64, u64),
    /// A scheduled report.
    Report {
        /// Its first day.
        start: Day,
        /// The day after its last.
        end: Day,
        /// The address.
        to: u64,
    },
    /// The alerts to this address. They never wait here, so only a failure has a record.
    Alert(u64),
}

/// Who goes first, and how much of a daily cap they may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// It may tell somebody of an intruder.
    Security,
    /// Somebody has asked for this one message.
    Requested,
    /// One of many.
    Bulk,
}

/// How far a message is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageRecord {
    /// Its priority.
    pub priority: Priority,
    /// Its status.
    pub status: MessageStatus,
    /// When it got this record.
    pub queued: Timestamp,
    /// When it got this status.
    pub updated: Timestamp,
    /// How often it was deferred.
    pub deferrals: u32,
    /// When a provider last failed with it.
    pub failed: Option<Timestamp>,
    /// Whether an earlier try may have arrived.
    pub may_have_arrived: bool,
    /// What the provider said last. It has no address or number.
    pub reason: Arc<str>,
    /// What a fraud report says. The sign-in may leave the state before the message is sent.
    pub fraud: Option<Arc<FraudDetails>>,
}

/// See the [module](self).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageStatus {
    /// It waits for its turn, or for a provider.
    Waiting,
    /// A leader has started it.
    Sending,
    /// It waits for the recipient's server.
    Deferred,
    /// It was accepted, and other messages about the same thing are not finished.
    Sent,
    /// The recipient was refused.
    Rejected,
    /// It was sent twice without an answer.
    Unconfirmed,
    /// Its code has ended before it was sent.
    Voided,
}

/// The sign-in that a user has reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FraudDetails {
    /// The name with which it was tried.
    pub username: Arc<str>,
    /// The application, as users know it.
    pub application: Arc<str>,
    /// The address that it came from.
    pub remote: Arc<str>,
}

/// The result of one try, with the provider's words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SendOutcome {
    /// This provider took it. It counts so many times against the cap: an SMS once for each segment.
    Accepted(ProviderId, u32),
    /// Nobody knows whether it was taken.
    Unconfirmed(Arc<str>),
    /// Not now, for this recipient.
    Deferred(Arc<str>),
    /// Never, for this recipient.
    Rejected(Arc<str>),
    /// This provider takes nothing now.
    ProviderFailed(ProviderId, Arc<str>),
    /// It was not tried after all.
    Postponed,
    /// It is no longer needed. The time is that of its record, because a newer one must stay.
    Dropped(Timestamp),
}

/// The records of messages and providers.
#[derive(Clone, Default)]
pub struct Outbox {
    pub(crate) messages: OrdMap<MessageId, MessageRecord>,
    pub(crate) providers: OrdMap<ProviderId, ProviderUsage>,
    /// The messages that were rejected before this time are due again.
    pub(crate) retried: Option<Timestamp>,
    /// Rises when a message is queued.
    pub(crate) queued_count: u64,
    /// Rises when a user has a new address, and may be due again.
    pub(crate) address_changes: u64,
}

impl MessageId {
    /// The message about `topic` to `user`.
    pub fn to(user: UserId, topic: Topic) -> Self {
        Self { user: Some(user), topic }
    }
}

impl Topic {
    /// Whether it becomes due again and again. Then an earlier failure does not end it.
    pub fn recurs(self) -> bool {
        matches!(self, Self::Reminder | Self::Campaign(_))
    }

    /// Whether its cause has several messages, and lasts until all are finished.
    fn has_siblings(self) -> bool {
        matches!(self, Self::Notice(..) | Self::Report { .. })
    }

    /// Whether it goes to the address that its user has when it is sent.
    fn follows_user(self) -> bool {
        matches!(self, Self::Invitation | Self::SyncInvitation | Self::Reminder | Self::Campaign(_))
    }
}

impl MessageRecord {
    fn new(priority: Priority, now: Timestamp) -> Self {
        Self {
            priority,
            status: MessageStatus::Waiting,
            queued: now,
            updated: now,
            deferrals: 0,
            failed: None,
            may_have_arrived: false,
            reason: Arc::default(),
            fraud: None,
        }
    }

    fn defer(&mut self) {
        self.deferrals += 1;
        let gives_up = self.deferrals >= DEFERRALS_MAX;
        self.status = if gives_up { MessageStatus::Rejected } else { MessageStatus::Deferred };
    }
}

impl Outbox {
    /// The record of a message.
    pub fn get(&self, id: MessageId) -> Option<&MessageRecord> {
        self.messages.get(&id)
    }

    /// All records, by user.
    pub fn messages(&self) -> impl Iterator<Item = (MessageId, &MessageRecord)> {
        self.messages.iter().map(|(&id, record)| (id, record))
    }

    /// What a provider has taken lately.
    pub fn usage(&self, provider: ProviderId) -> ProviderUsage {
        self.providers.get(&provider).cloned().unwrap_or_default()
    }

    /// When an administrator last had the rejected messages tried again.
    pub fn retried(&self) -> Option<Timestamp> {
        self.retried
    }

    /// Changes whenever a message is queued.
    pub fn queued_count(&self) -> u64 {
        self.queued_count
    }

    /// Changes whenever a user who was emailed gets another address.
    pub fn address_changes(&self) -> u64 {
        self.address_changes
    }

    /// When the message with this `record` is due. `None`: it is finished.
    pub fn due(&self, record: &MessageRecord) -> Option<Timestamp> {
        let [first, longest] = DEFERRAL_MS;
        match record.status {
            MessageStatus::Waiting => Some(record.updated),
            MessageStatus::Sending => Some(record.updated.plus_ms(HANDOVER_MS)),
            MessageStatus::Deferred => {
                let doublings = record.deferrals.saturating_sub(1).min(16);
                Some(record.updated.plus_ms(longest.min(first << doublings)))
            }
            MessageStatus::Rejected => self.retried.filter(|time| *time > record.updated),
            MessageStatus::Sent | MessageStatus::Unconfirmed | MessageStatus::Voided => None,
        }
    }

    /// Whether the message `id` has a record, and will not be tried again.
    pub fn is_finished(&self, id: MessageId) -> bool {
        self.get(id).is_some_and(|record| self.due(record).is_none())
    }

    /// Records that the leader sends a message now.
    pub fn start(&mut self, id: MessageId, priority: Priority, now: Timestamp) {
        let open = self.get(id).filter(|record| self.due(record).is_some()).cloned();
        let mut record = open.unwrap_or_else(|| MessageRecord::new(priority, now));
        if record.status == MessageStatus::Rejected {
            record.deferrals = 0;
        }
        record.status = MessageStatus::Sending;
        record.updated = now;
        self.messages.insert(id, record);
    }

    /// Records the result of a try. Returns the status with which that finishes the message, if it does.
    pub fn finish(
        &mut self,
        id: MessageId,
        outcome: &SendOutcome,
        now: Timestamp,
    ) -> Option<MessageStatus> {
        let record = self.get(id).cloned();
        let is_started = |it: &MessageRecord| match outcome {
            SendOutcome::Dropped(queued) => it.queued == *queued,
            // A former leader may report it after the next one has given up waiting.
            SendOutcome::Accepted(..) => it.status == MessageStatus::Sending || it.may_have_arrived,
            _ => it.status == MessageStatus::Sending,
        };
        if let SendOutcome::Accepted(provider, units) = *outcome {
            let is_bulk = record.as_ref().is_some_and(|it| it.priority == Priority::Bulk);
            self.providers.entry(provider).or_default().note_accepted(units, is_bulk, now);
        }
        let mut record = record.filter(is_started)?;
        record.updated = now;
        record.status = MessageStatus::Waiting;
        match outcome {
            SendOutcome::Dropped(_) => {
                self.messages.remove(&id);
                return None;
            }
            SendOutcome::Accepted(..) if !id.topic.has_siblings() => {
                self.messages.remove(&id);
                return Some(MessageStatus::Sent);
            }
            SendOutcome::Accepted(..) => record.status = MessageStatus::Sent,
            SendOutcome::Unconfirmed(_) if record.may_have_arrived => {
                record.status = MessageStatus::Unconfirmed;
            }
            SendOutcome::Unconfirmed(_) => record.may_have_arrived = true,
            SendOutcome::Deferred(_) => record.defer(),
            SendOutcome::Rejected(_) => record.status = MessageStatus::Rejected,
            SendOutcome::ProviderFailed(provider, _) => {
                // If the provider has taken others meanwhile, this message may be the cause.
                if record.failed.is_some_and(|time| self.usage(*provider).accepted > time) {
                    record.defer();
                }
                record.failed = Some(now);
            }
            SendOutcome::Postponed => {}
        }
        record.reason = outcome.reason().cloned().unwrap_or(record.reason);
        let finished = self.due(&record).is_none().then_some(record.status);
        self.messages.insert(id, record);
        finished
    }

    /// Records that a provider takes nothing, until it accepts a message again.
    pub fn note_failure(&mut self, provider: ProviderId, reason: &Arc<str>, now: Timestamp) {
        let usage = self.providers.entry(provider).or_default();
        let since = usage.failure.as_ref().map_or(now, |(since, _)| *since);
        usage.failure = Some((since, reason.clone()));
    }

    /// Adds a message that nothing else in the state asks for.
    pub(crate) fn queue(
        &mut self,
        id: MessageId,
        priority: Priority,
        fraud: Option<Arc<FraudDetails>>,
        now: Timestamp,
    ) {
        self.messages.insert(id, MessageRecord { fraud, ..MessageRecord::new(priority, now) });
        self.queued_count += 1;
    }

    pub(crate) fn void(&mut self, id: MessageId, now: Timestamp) {
        let Some(record) = self.messages.get_mut(&id) else { return };
        record.status = MessageStatus::Voided;
        record.updated = now;
        record.may_have_arrived = false;
        record.reason = "a new data key, a restore or a correction of the time has ended its code; invite the user again".into();
    }

    /// Forgets the messages to or about `user`.
    pub(crate) fn forget_user(&mut self, user: UserId) {
        for id in self.messages_of(user) {
            self.messages.remove(&id);
        }
    }

    /// Forgets what has become of the emails to the former address of `user`.
    pub(crate) fn forget_address(&mut self, user: UserId) {
        for id in self.messages_of(user).into_iter().filter(|id| id.topic.follows_user()) {
            self.messages.remove(&id);
            self.address_changes += 1;
        }
    }

    fn messages_of(&self, user: UserId) -> Vec<MessageId> {
        let later = self.messages.range(MessageId::to(user, Topic::Invitation)..);
        later.map(|(&id, _)| id).take_while(|id| id.user == Some(user)).collect()
    }

    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let corrected = |record: &MessageRecord| MessageRecord {
            queued: shift.moment(record.queued),
            updated: shift.moment(record.updated),
            failed: record.failed.map(|time| shift.moment(time)),
            ..record.clone()
        };
        self.messages = self.messages().map(|(id, record)| (id, corrected(record))).collect();
        self.providers = self.providers.iter().map(|(&id, it)| (id, it.corrected(shift))).collect();
        self.retried = self.retried.map(|time| shift.moment(time));
    }
}

impl SendOutcome {
    /// Why the message was not accepted.
    pub fn reason(&self) -> Option<&Arc<str>> {
        match self {
            Self::Unconfirmed(reason)
            | Self::Deferred(reason)
            | Self::Rejected(reason)
            | Self::ProviderFailed(_, reason) => Some(reason),
            Self::Accepted(..) | Self::Postponed | Self::Dropped(_) => None,
        }
    }
}

impl State {
    /// The records of the outbox. There are none below feature level 6.
    pub fn outbox(&self) -> &Outbox {
        &self.outbox
    }
}

/// Stands for an address or a URL at any node, in any release.
pub fn address_digest(address: &str) -> u64 {
    sha256(address).iter().take(8).fold(0, |number, byte| (number << 8) | u64::from(*byte))
}
