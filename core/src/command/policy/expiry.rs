//! Removes exemptions from policies when their time is over. This comes before every entry, so no login
//! is decided by an exemption that has ended.

use std::sync::Arc;

use crate::client::Expiry;
use crate::command::Moment;
use crate::command::audit::{Subject, Target};
use crate::command::client::edit_client::end_what_rests_on;
use crate::history::record::{Event, Record};
use crate::node::FOUNDER;
use crate::state::State;
use crate::time::Timestamp;

impl State {
    /// Whether the next entry may find an exemption that has ended at `now`.
    pub fn has_expired_exemptions(&self, now: Timestamp) -> bool {
        self.next_expiry.is_some_and(|next| next <= now)
    }

    pub(crate) fn expire_exemptions(&mut self, at: Moment) {
        let has_ended = |expiries: &[Expiry]| expiries.iter().any(|expiry| expiry.until <= at.now);
        let before = self.clone();
        for (id, old) in before.policies().filter(|(_, it)| has_ended(&it.rules.expiries)) {
            if let Some(policy) = self.policies.get_mut(&id) {
                Arc::make_mut(policy).rules = old.rules.clone().at(at.now);
            }
            self.record_expiry(
                &before,
                "policy.expire",
                Subject::new(&old.name, Target::Policy(id)),
            );
        }
        for (id, old) in before.clients().filter(|(_, it)| has_ended(&it.policy.expiries)) {
            let rules = old.policy.rules().at(at.now);
            self.revise_client(at.index, id, |client| client.policy.set_rules(rules));
            end_what_rests_on(self, id, old);
            if old.policy.shared.is_none() {
                let subject = Subject::new(&old.name, Target::Client(id));
                self.record_expiry(&before, "client.expire", subject);
            }
        }
        self.find_next_expiry();
    }

    pub(in crate::command) fn note_expiries(&mut self, expiries: &[Expiry]) {
        self.next_expiry = expiries.iter().map(|expiry| expiry.until).chain(self.next_expiry).min();
    }

    pub(crate) fn find_next_expiry(&mut self) {
        let shared = self.policies().map(|(_, policy)| &policy.rules.expiries);
        let all = shared.chain(self.clients().map(|(_, client)| &client.policy.expiries));
        self.next_expiry = all.flat_map(|expiries| expiries.iter()).map(|it| it.until).min();
    }

    fn record_expiry(&mut self, before: &Self, action: &str, subject: Subject) {
        let changes = subject.fields(before).changes(&subject.fields(self));
        self.add_record(Record::Event(Box::new(Event {
            about: subject.name,
            changes,
            // Every node does this by itself, and all must write the same record.
            ..Event::by_node(FOUNDER, action, self.time)
        })));
    }
}
