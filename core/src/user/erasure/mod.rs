//! Erases what the state knows of a person who asks for that.
//!
//! **The rule:** after the entry, neither the state nor a record that it shows has the person's usernames, full
//! name, email address, phone numbers or addresses. That includes the person's [earlier records](identity), and
//! sign-ins that [found no user](crate::history::typed_name) under one of those names. Other records lose
//! the names in their [free text](crate::history::free_text). Four things stay:
//!
//! * mentions in other users' notes and reasons, and in the audit records that show those;
//! * what the person has changed as an administrator, because somebody must answer for it;
//! * digests of the usernames, so that no import adds the person again;
//! * a session at a gateway, until it is disconnected, because the request needs the name.
//!
//! The files follow the state. Each node replaces the records in its archive by
//! [tombstones](crate::history::tombstone), and rewrites its store when [`State::erasure_count`] has risen.

pub(crate) mod identity;

use std::collections::BTreeSet;
use std::sync::Arc;

use self::identity::{Identity, UndoneImport};
use super::name_index::FullName;
use super::restriction::contact_digest;
use crate::history::notice::AuditTopic;
use crate::history::{free_text, typed_name};
use crate::id::UserId;
use crate::persistent_map::OrdMap;
use crate::state::State;

/// What the state keeps for erasures.
#[derive(Clone, Default)]
pub(crate) struct ErasureTables {
    pub(crate) count: u64,
    pub(crate) undone_imports: OrdMap<UserId, Arc<UndoneImport>>,
}

impl State {
    /// Rises whenever the log or an earlier snapshot may have got something that is erased. It is zero below
    /// feature level 6.
    pub fn erasure_count(&self) -> u64 {
        self.erasure.count
    }

    /// Whether this user was erased. It is known for as long as the audit log reaches back.
    pub fn is_erased(&self, user: UserId) -> bool {
        self.history.erased.contains_key(&user) && self.stored_user(user).is_none()
    }

    /// The number of the audit record with which a user of this `name` was last erased. Somebody else may
    /// have the name by now.
    pub fn erasure_of_name(&self, name: &str) -> Option<u64> {
        let record = self.history.erased.get(&typed_name::id_of(name)?)?;
        let owners = self.former_owners(&FullName::canonical(name).ok()?);
        owners.contains(&None).then_some(*record)
    }

    /// Has each node rewrite its store.
    pub(crate) fn note_erasure(&mut self) {
        if self.rules().erases_everywhere {
            self.erasure.count += 1;
        }
    }

    /// Completes the erasures of earlier releases.
    pub(crate) fn complete_earlier_erasures(&mut self) {
        for (person, _) in self.history.erased.clone() {
            self.forget_addresses_of(person);
            self.release_held_disconnects(person);
        }
        // The state may have forgotten an erasure that the log still precedes.
        self.note_erasure();
    }

    /// Forgets a person who is no user any more.
    pub(crate) fn forget_person(&mut self, id: UserId) {
        if self.rules().erases_everywhere {
            self.forget_mentions(id, &self.whole_identity(id));
        }
        self.purge_deleted_user(id);
        self.forget_withheld_from(id);
        self.privileges.forget_user(id);
        self.totals.last_sign_ins.remove(&id);
        self.attempts.forget_names(|attempt| attempt.user == Some(id));
        self.events.forget(id);
        self.receipts.erase(id);
        self.history.erase(id);
        self.forget_application_names(id);
        self.forget_former_owner(id);
        if !self.rules().expires_all_copies {
            return;
        }
        // Nobody knows whose these texts are.
        self.attempts.forget_stray_explanations();
        self.forget_addresses_of(id);
        // A directory's reply may say anything about the person.
        self.held_replies.retain(|reply| {
            let attempt = self.attempts.of_request(reply.request);
            attempt.is_none_or(|(_, attempt)| attempt.user != Some(id))
        });
    }

    /// Drops the sessions and remembered logins of a person, which say where the person was.
    pub(crate) fn forget_addresses_of(&mut self, id: UserId) {
        let sessions: Vec<_> = self.accesses.sessions_of(id).collect();
        sessions.into_iter().for_each(|session| drop(self.accesses.remove(session)));
        self.recent_logins.forget_user(id);
        self.burst_answers.forget_user(id);
    }

    /// Forgets what has the person's names or addresses, but is not filed under the user `id`.
    fn forget_mentions(&mut self, id: UserId, identity: &Identity) {
        let mut names: BTreeSet<_> =
            identity.names.iter().map(|(name, _)| typed_name::id_of_digest(*name)).collect();
        // People try their email address as a username.
        names.extend(self.stored_user(id).and_then(|user| typed_name::id_of(&user.profile.mail)));
        for name in &names {
            self.history.erase(*name);
        }
        for word in self.words_for(id).difference(&names) {
            self.history.erase(word.as_word());
        }
        self.attempts.forget_names(|attempt| {
            typed_name::of_attempt(attempt).is_some_and(|name| names.contains(&name))
        });
        // If an alert is about somebody else, the leader records it again.
        for (key, incident) in self.incidents.clone() {
            if mentions(&incident.alert, &names) {
                self.incidents.remove(&key);
            }
        }
        self.forget_sync_notes(&names);
        self.forget_notice_recipient(identity);
        // Its changes may be about anybody. Its sender plans it again.
        self.transactions.staged = None;
        self.forget_candidates(id);
        self.release_held_disconnects(id);
        for name in &identity.names {
            self.remember_name(id, name.clone());
        }
        self.erasure.undone_imports.remove(&id);
        self.note_erasure();
    }

    /// The words by which free text may mention the user `id`. Other people have them too, so they identify no
    /// sign-in.
    fn words_for(&self, id: UserId) -> BTreeSet<UserId> {
        let Some(user) = self.stored_user(id) else { return BTreeSet::new() };
        let devices = user.devices.iter().filter_map(|device| self.stored_device(*device));
        let phones = devices.filter_map(|device| device.phone()).map(|phone| &*phone.number);
        let texts = phones.chain([&*user.profile.full_name, user.name.as_str()]);
        texts.flat_map(free_text::words).filter_map(typed_name::id_of).collect()
    }

    fn forget_sync_notes(&mut self, names: &BTreeSet<UserId>) {
        for (source, _) in self.sources.records.clone() {
            let record = self.sources.record_mut(source);
            if let Some(report) = record.and_then(|record| record.status.last_run.as_mut()) {
                Arc::make_mut(report).notes.retain(|note| !mentions(note, names));
            }
        }
    }

    /// Takes an owner's email address out of the notices that wait. Otherwise it is part of the settings:
    /// nobody may silence a recipient by erasing a user who has the same address.
    fn forget_notice_recipient(&mut self, identity: &Identity) {
        let recipients = self.alert_routes().mail;
        let is_gone = |address: &Arc<str>| {
            identity.contacts.contains(&contact_digest(address)) && !recipients.contains(address)
        };
        for (number, mut notice) in self.audit_notices.clone() {
            if notice.topic != AuditTopic::Silenced && notice.routes.mail.iter().any(is_gone) {
                Arc::make_mut(&mut notice.routes).mail.retain(|address| !is_gone(address));
                self.audit_notices.insert(number, notice);
            }
        }
    }
}

/// Whether a word of `text`, or a quoted part of it, is one of the `names`.
fn mentions(text: &str, names: &BTreeSet<UserId>) -> bool {
    let words = text.split([' ', '"', ',', ';', ':', '(', ')']);
    let parts = words.map(|word| word.trim_end_matches('.')).chain(text.split('"'));
    parts.filter_map(typed_name::id_of).any(|name| names.contains(&name))
}
