//! Goes back to the state before an intruder or a mistake: `restore --until`.
//!
//! **The result allows only what both states allow.** It is the earlier state, so nothing that was added or
//! widened later is there. But nobody can tell an intruder's revocation from an administrator's, so each later
//! one holds, too, and a secret that was replaced counts in neither version. What that takes away is
//! [`Withheld`] until an owner gives it back. Whatever was used up or numbered continues from the last state.
//!
//! * `application` and `policy` narrow applications and their rules; `setting` the settings
//! * `right` narrows roles, exemptions and API keys; `group` memberships
//! * `user` narrows accounts, and `method` their methods
//!
//! Directories, providers and certificates have no order of strictness, and others revoke their secrets. They
//! are as they were.

mod application;
mod group;
mod method;
mod policy;
mod right;
mod setting;
mod user;
mod withheld;

use std::sync::Arc;

pub(crate) use self::withheld::WithheldList;
pub use self::withheld::{UserLoss, Withheld, WithheldId};
use crate::backup::Backups;
use crate::command::{Checkpoint, Moment, Transactions};
use crate::state::State;

/// A rewind that is under way.
struct Rewind {
    /// The result so far.
    state: State,
    earlier: State,
    last: State,
    at: Moment,
    /// What the result has lost, in the order in which it can be given back.
    withheld: Vec<Withheld>,
}

impl State {
    /// `earlier`, with what this state, which descends from it, has revoked or used up since. Sessions and
    /// other temporary ways in are left to [`State::restored`], which must follow.
    ///
    /// If the data key was replaced in between, the result is in an unfinished rotation to the last key, and
    /// needs the keys of both states.
    #[must_use]
    pub fn rewound(self, earlier: Self) -> Self {
        let index = self.clients_revision.max(self.settings.revision());
        let at = Moment { index, now: self.time, stamped: self.time, issuer: None };
        let state = combined(earlier.clone(), self.clone());
        let mut rewind = Rewind { state, earlier, last: self, at, withheld: Vec::new() };
        method::keep_passcodes_used(&mut rewind);
        group::adopt_strict_groups(&mut rewind);
        setting::narrow(&mut rewind);
        application::narrow(&mut rewind);
        right::narrow(&mut rewind);
        user::narrow(&mut rewind);
        rewind.finish()
    }
}

impl Rewind {
    fn finish(self) -> State {
        let Self { mut state, earlier, last, withheld, .. } = self;
        for item in withheld {
            state.withheld.push(item);
        }
        // Somebody may have been erased whom the earlier state knew only by name.
        for (person, until) in last.history.erased() {
            if last.is_erased(person) && earlier.history.erased.get(&person) != Some(&until) {
                state.forget_person(person);
            }
        }
        // The steps are no changes that anybody has made, so they leave no records.
        state.history = last.history.clone();
        state.accesses.deferred.clear();
        state.follow_retention(last.configured_retention());
        state.follow_privileges(&last.privileged_tables(), &Checkpoint.into());
        // Another syslog server may have got the later records, or none.
        if state.settings.syslog_server() != last.settings.syslog_server() {
            state.forwarded = earlier.forwarded;
        }
        // The nodes then generate another, which the operator is asked to save.
        if has_other_recovery_key(&earlier, &last) {
            state.backups = Backups::default();
        }
        let is_resealed = state.secrets().all(|(_, sealed)| state.data_keys.is_current(sealed));
        state.data_keys.is_settled &= is_resealed;
        state
    }
}

/// A new data key changes only the seal, and a new interval only the revision.
fn has_other_recovery_key(earlier: &State, last: &State) -> bool {
    let schedules = earlier.backup_schedule().zip(last.backup_schedule());
    schedules
        .is_some_and(|(old, new)| old.passphrase != new.passphrase && old.revision != new.revision)
}

/// Says for each field which state it comes from. The steps of a rewind begin with this.
fn combined(earlier: State, last: State) -> State {
    let mut restrictions = earlier.restrictions;
    restrictions.former_names = last.restrictions.former_names;
    let transactions = Transactions {
        bindings: earlier.transactions.bindings,
        records: earlier.transactions.records,
        staged: None,
        ..last.transactions
    };
    State {
        // As they were, but the steps narrow these.
        users: earlier.users,
        devices: earlier.devices,
        deleted: earlier.deleted,
        groups: earlier.groups,
        clients: earlier.clients,
        policies: earlier.policies,
        user_exemptions: earlier.user_exemptions,
        roles: earlier.roles,
        administrators: earlier.administrators,
        accesses: earlier.accesses,
        entra_links: earlier.entra_links,
        settings: earlier.settings,
        sources: earlier.sources,
        campaigns: earlier.campaigns,
        guesses: earlier.guesses,
        habits: earlier.habits,
        application_names: earlier.application_names,
        fingerprints: earlier.fingerprints,
        barred_imports: earlier.barred_imports,
        withheld: earlier.withheld,
        restrictions,
        gateways: earlier.gateways,
        outages: earlier.outages.rewound(last.outages),
        attestation_roots: common(&earlier.attestation_roots, &last.attestation_roots),

        // These follow from the records above.
        user_names: earlier.user_names,
        names: earlier.names,
        respelled: earlier.respelled,
        serials: earlier.serials,
        client_index: earlier.client_index,
        next_expiry: earlier.next_expiry,

        // As they were.
        directories: earlier.directories,
        dictionaries: earlier.dictionaries,
        providers: earlier.providers,
        recordings: earlier.recordings,
        https: earlier.https,
        backups: earlier.backups,
        setup: earlier.setup,
        annotations: earlier.annotations,
        unconfirmed: earlier.unconfirmed,
        former_names: earlier.former_names,
        capabilities: earlier.capabilities,
        denied_inputs: earlier.denied_inputs,
        habits_since: earlier.habits_since,
        transactions,

        // Temporary ways in, which the restore ends.
        activations: earlier.activations,
        guests: earlier.guests.intersection(last.guests),
        enrolments: earlier.enrolments,
        recent_logins: earlier.recent_logins,
        browsers: earlier.browsers,
        access_passes: earlier.access_passes,
        help_calls: earlier.help_calls,

        // Sign-ins and requests that were under way. Their answers are no longer true.
        open_challenges: Default::default(),
        held_replies: Default::default(),
        unfinished: Default::default(),
        accepted_logins: Default::default(),
        burst_answers: Default::default(),
        stored_passcodes: Default::default(),
        receipts: Default::default(),
        fork: None,

        // What was used up, numbered or recorded.
        time: last.time,
        feature_level: last.feature_level,
        clients_revision: last.clients_revision,
        directories_revision: last.directories_revision,
        dictionaries_revision: last.dictionaries_revision,
        answered_challenges: last.answered_challenges,
        sms_dedup: last.sms_dedup,
        spent_steps: last.spent_steps,
        leases: last.leases,
        redemptions: last.redemptions,
        revoked_before: last.revoked_before,
        ticket_generations: last.ticket_generations,
        last_ticket_generation: last.last_ticket_generation,
        requests: last.requests,
        attempts: last.attempts,
        requirements: last.requirements,
        events: last.events,
        notices: last.notices,
        outbox: last.outbox,
        former_client_names: last.former_client_names,
        history: last.history,
        forwarded: last.forwarded,
        audit_notices: last.audit_notices,
        announced_batches: last.announced_batches,
        incidents: last.incidents,
        sent_alerts: last.sent_alerts,
        totals: last.totals,
        privileges: last.privileges,
        nodes: last.nodes,
        erasure: last.erasure,
        gap_state: last.gap_state,

        // Only nodes make these keys, so an intruder knows no more of a later one. An earlier one may have
        // been replaced because it was stolen.
        data_keys: last.data_keys,
        signing_keys: last.signing_keys,
        exposed: last.exposed.union(earlier.exposed),
    }
}

/// The items of `earlier` that `last` has, too.
fn common<T: Clone + PartialEq>(earlier: &[T], last: &[T]) -> Arc<[T]> {
    earlier.iter().filter(|item| last.contains(item)).cloned().collect()
}

/// The same for lists that allow everything when they are empty. `None`: no list can say "nothing".
fn common_limit<T: Clone + PartialEq>(earlier: &[T], last: &[T]) -> Option<Arc<[T]>> {
    match (earlier, last) {
        (limit, []) | ([], limit) => Some(limit.into()),
        _ => non_empty(common(earlier, last)),
    }
}

fn non_empty<T>(items: Arc<[T]>) -> Option<Arc<[T]>> {
    if items.is_empty() { None } else { Some(items) }
}

/// The earlier of two ends. `None` is no end.
fn first_end<T: Ord>(one: Option<T>, other: Option<T>) -> Option<T> {
    one.into_iter().chain(other).min()
}
