//! Finds the messages that are open. The sender and the page use the same lists, so they agree.

use std::sync::Arc;

use watchword_admin_kit::outbox::{MessageSource, Recipient, time_of};
use watchword_core::outbox::{MessageId, MessageRecord, MessageStatus, Outbox};
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};

use super::{Records, Sources};

/// How long a failure is shown.
const KEPT_MS: u64 = 30 * DAY_MS;

/// The outbox at one moment.
#[derive(Clone)]
pub(super) struct Snapshot {
    pub sources: Sources,
    pub state: State,
    pub outbox: Outbox,
    pub now: Timestamp,
}

/// A message. Without a recipient, it is no longer needed.
pub(super) type Found = (MessageId, Option<Recipient>);

impl Snapshot {
    pub(super) fn new(sources: Sources, state: State, records: &Records) -> Self {
        Self { sources, outbox: records.of(&state), now: time_of(&state), state }
    }

    pub(super) fn source_of(&self, id: MessageId) -> Option<&Arc<dyn MessageSource>> {
        self.sources.iter().find(|source| source.owns(id))
    }

    /// The messages of `source` that are due, and were not started. Blocks.
    pub(super) fn unstarted(&self, source: &dyn MessageSource) -> Vec<Found> {
        let due = source
            .candidates(&self.state, self.now)
            .into_iter()
            .filter(|&id| self.is_unstarted(id));
        due.map(|id| (id, source.recipient(&self.state, id, self.now))).collect()
    }

    /// The messages that have records.
    pub(super) fn recorded(&self) -> impl Iterator<Item = (Found, &MessageRecord)> {
        self.outbox
            .messages()
            .map(|(id, record)| ((id, self.recorded_recipient(id, record)), record))
    }

    /// Where the message goes, if it may be started now.
    pub(super) fn due_recipient(&self, id: MessageId) -> Option<Recipient> {
        match self.outbox.get(id).filter(|record| self.is_record_due(record)) {
            Some(record) => self.recorded_recipient(id, record),
            None if self.is_unstarted(id) => {
                self.source_of(id)?.recipient(&self.state, id, self.now)
            }
            None => None,
        }
    }

    pub(super) fn is_unneeded(&self, id: MessageId) -> bool {
        match self.outbox.get(id) {
            Some(record) => self.recorded_recipient(id, record).is_none(),
            None => self.is_asked_for(id) && self.due_recipient(id).is_none(),
        }
    }

    pub(super) fn is_record_due(&self, record: &MessageRecord) -> bool {
        self.outbox.due(record).is_some_and(|due| due <= self.now)
    }

    fn is_unstarted(&self, id: MessageId) -> bool {
        let may_start =
            self.outbox.get(id).is_none() || (id.topic.recurs() && self.outbox.is_finished(id));
        may_start && self.is_asked_for(id)
    }

    fn is_asked_for(&self, id: MessageId) -> bool {
        self.source_of(id).is_some_and(|source| source.is_due(&self.state, id, self.now))
    }

    fn recorded_recipient(&self, id: MessageId, record: &MessageRecord) -> Option<Recipient> {
        let is_needed = match record.status {
            MessageStatus::Sent => self.is_asked_for(id),
            _ => self.outbox.due(record).is_some() || self.now.ms_since(record.updated) < KEPT_MS,
        };
        let recipient = self.source_of(id)?.recipient(&self.state, id, self.now)?;
        is_needed.then_some(Recipient { priority: record.priority, ..recipient })
    }
}
