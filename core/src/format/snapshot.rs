//! The state as bytes.
//!
//! Equal states give equal bytes, whatever history led to them: tables are written in order, and what
//! can be derived (the indexes of names, links, serial numbers and decisions) is not written. The bytes are the
//! unit of the snapshot, and their digest is how nodes compare states. Records are written straight
//! from the state, which is never copied.

use super::Format;
use super::bytes::{Malformed, Reader, Writer};
use super::codec::{DecodeError, EncodeError};
use super::description::Description;
use super::stored::Stored;
use super::v2::SideTables;
use crate::access::Accesses;
use crate::access::idempotency::Requests;
use crate::client::index::ClientIndex;
use crate::expiring::{Expiring, ExpiringTable, Index};
use crate::history::History;
use crate::history::event::Events;
use crate::login::attempt::Attempts;
use crate::login::challenge::AnsweredChallenges;
use crate::login::challenge::open_challenge::OpenChallenges;
use crate::login::challenge::sms_dedup::{SeenSms, SmsDedup};
use crate::login::memory::redemption::Redemptions;
use crate::mutant::Mutant;
use crate::persistent_map::OrdMap;
use crate::sha256::Sha256;
use crate::state::State;
use crate::user::activation::Activations;
use crate::user::device::{Device, Oath};
use crate::user::notice::Notices;
use crate::web::EntraLinks;

/// The bytes are no state.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    /// They cannot be decoded.
    #[error("the snapshot cannot be decoded")]
    Decode(#[source] DecodeError),
    /// Its parts contradict each other.
    #[error("the snapshot's {0} contradict each other")]
    Contradiction(&'static str),
}

/// Lists the parts of a snapshot in their order, each with the formats that have it. `state` is the
/// state and `side` are the [`SideTables`].
macro_rules! parts {
    (|$state:ident, $side:ident| $($formats:pat => $($part:expr),+;)*) => {
        fn write_parts($state: &State, $side: &SideTables, out: &mut Writer) {
            $(if matches!($state.format().level(), $formats) {
                $($part.write(out);)+
            })*
        }

        fn read_parts(input: &mut Reader<'_>) -> Result<(State, SideTables), Malformed> {
            let (mut $state, mut $side) = (State::default(), SideTables::default());
            $(if matches!($state.format().level(), $formats) {
                $($part = input.read()?;)+
            })*
            Ok(($state, $side))
        }
    };
}

parts! { |state, side|
    1.. => state.time, state.feature_level, state.users, state.devices;
    1.. => state.clients, state.clients_revision, state.directories, state.directories_revision;
    1.. => state.dictionaries, state.dictionaries_revision, state.providers, state.recordings;
    1.. => state.settings, state.answered_challenges, state.open_challenges, state.activations;
    1.. => state.held_replies, state.recent_logins, state.attempts, state.events;
    1.. => state.nodes, state.data_keys;
    2.. => state.unfinished, state.attempts.steps;
    2 => side.valid_since;
    2.. => state.sms_dedup, state.spent_steps, state.accepted_logins, state.capabilities;
    2 => side.names;
    2.. => state.requests, state.roles, state.administrators, state.history, state.accesses;
    2 => side.explanations;
    2.. => state.attempts.explanations, state.enrolments, state.notices;
    2 => side.app_tokens, side.replaces;
    2.. => state.forwarded;
    3.. => state.receipts.earlier, state.receipts.table, state.activations.reminders;
    3.. => state.setup;
    3.. => state.history.salt_source, state.history.unsalted_until, state.history.unsealed_until;
    3.. => state.https;
    3.. => state.attempts.expired, state.attempts.awaited, state.sent_alerts;
    3.. => state.sources.records, state.notices.next, state.burst_answers, state.redemptions;
    3.. => state.backups.schedule, state.backups.nodes;
    3.. => state.browsers;
    3.. => state.former_names;
    3.. => state.barred_imports;
    3.. => state.accesses.at_clients, state.signing_keys, state.entra_links;
    3.. => state.leases.by_deputy, state.leases.tokens;
    3.. => state.leases.lapsed_until, state.leases.lost_until, state.leases.lost_ms;
    4.. => state.application_names.pinned, state.application_names.reserved;
    4.. => state.revoked_before, state.stored_passcodes;
    4.. => state.groups.records, state.policies, state.user_exemptions;
    4.. => state.guesses, state.habits, state.habits_since, state.attestation_roots;
    4.. => state.access_passes, state.help_calls;
    4.. => state.accesses.logouts.entered, state.accesses.logouts.pending;
    5.. => state.accesses.logouts.evidence, state.denied_inputs, state.requirements;
    5.. => state.incidents, state.transactions.count, state.transactions.staged;
    5.. => state.transactions.bindings, state.transactions.first_cluster;
    5.. => state.gateways.coverage.sightings, state.gateways.coverage.swept;
    5.. => state.gateways.drills.records, state.gateways.drills.trials, state.gateways.drills.ignored;
    5.. => state.gateways.sessions.table, state.gateways.sessions.opened, state.gateways.sessions.holds;
    5.. => state.gateways.sessions.recent;
    5.. => state.history.audit_digest, state.history.sign_ins_from, state.history.measured;
    5.. => state.history.hold, state.audit_notices;
    5.. => state.deleted.users, state.deleted.devices;
    5.. => state.totals.counted, state.totals.counted_until, state.totals.gaps, state.totals.series;
    5.. => state.totals.applications, state.totals.counts, state.totals.returns, state.totals.coverage;
    5.. => state.totals.last_sign_ins, state.totals.last_uses, state.totals.mailed_until;
    5.. => state.privileges.since, state.privileges.current, state.privileges.ended;
    5.. => state.campaigns.records, state.campaigns.statuses, state.campaigns.outreach;
    5.. => state.annotations;
    6.. => state.fingerprints.key, state.fingerprints.missing, state.fingerprints.former_tokens;
    6.. => state.fingerprints.api_keys, state.fingerprints.replaced;
    6.. => state.transactions.records, state.transactions.revision;
    6.. => state.accesses.owners;
    6.. => state.restrictions.users, state.restrictions.former_names;
    6.. => state.restrictions.former_ends, state.unconfirmed;
}

/// Makes the compiler ask about each new part of the state: list it above, unless it is derived.
const _: fn(State) = |state| {
    let State {
        time: _,
        feature_level: _,
        users: _,
        devices: _,
        barred_imports: _,
        fingerprints: _,
        restrictions: _,
        unconfirmed: _,
        clients: _,
        clients_revision: _,
        policies: _,
        user_exemptions: _,
        groups: _,
        directories: _,
        directories_revision: _,
        dictionaries: _,
        dictionaries_revision: _,
        providers: _,
        recordings: _,
        backups: _,
        settings: _,
        setup: _,
        answered_challenges: _,
        open_challenges: _,
        activations: _,
        held_replies: _,
        recent_logins: _,
        browsers: _,
        attempts: _,
        events: _,
        sent_alerts: _,
        incidents: _,
        transactions: _,
        nodes: _,
        data_keys: _,
        https: _,
        signing_keys: _,
        entra_links: _,
        former_names: _,
        application_names: _,
        stored_passcodes: _,
        guesses: _,
        denied_inputs: _,
        requirements: _,
        habits: _,
        habits_since: _,
        attestation_roots: _,
        access_passes: _,
        help_calls: _,
        gateways: _,
        leases: _,
        unfinished: _,
        sms_dedup: _,
        spent_steps: _,
        accepted_logins: _,
        burst_answers: _,
        redemptions: _,
        revoked_before: _,
        capabilities: _,
        requests: _,
        receipts: _,
        roles: _,
        administrators: _,
        history: _,
        audit_notices: _,
        deleted: _,
        totals: _,
        privileges: _,
        campaigns: _,
        annotations: _,
        accesses: _,
        enrolments: _,
        notices: _,
        sources: _,
        forwarded: _,
        // Derived.
        client_index: _,
        user_names: _,
        names: _,
        respelled: _,
        serials: _,
        next_expiry: _,
        // Never stored.
        fork: _,
    } = state;
};

impl State {
    /// The state as bytes, in the format of its feature level.
    ///
    /// # Errors
    /// When it holds something that this format lacks. Then `apply` has ignored a rule's level.
    pub fn encode(&self) -> Result<Vec<u8>, EncodeError> {
        // Taking the memory at once saves the copies of a growing vector; typical records are a
        // little smaller.
        let records = self.users.len() + self.devices.len();
        let attempts = usize::try_from(self.attempts.next() - self.attempts.first()).unwrap_or(0);
        let mut bytes = Vec::with_capacity(4_096 + 160 * records + 96 * attempts);
        self.encode_into(&mut |piece| bytes.extend_from_slice(piece))?;
        Ok(bytes)
    }

    /// Hands the same bytes to `sink` piece by piece, so that they are never all in memory.
    ///
    /// # Errors
    /// As [`State::encode`]. What `sink` has got until then is no state.
    pub fn encode_into(&self, sink: &mut dyn FnMut(&[u8])) -> Result<(), EncodeError> {
        let mut out = Writer::streaming(self.format(), &mut *sink);
        let side = (self.format() == Format::V2).then(|| SideTables::of(self));
        write_parts(self, &side.unwrap_or_default(), &mut out);
        let rest = out.finish_whole()?;
        sink(&rest);
        Ok(())
    }

    /// The inverse of [`State::encode`].
    ///
    /// # Errors
    /// When `bytes` are no state.
    pub fn decode(bytes: &[u8]) -> Result<Self, SnapshotError> {
        let (mut state, side) = Reader::whole(bytes, read_parts).map_err(SnapshotError::Decode)?;
        side.fold_into(&mut state);
        state.build_indexes();
        if state.user_names.len() != state.users.len() {
            return Err(SnapshotError::Contradiction("user names"));
        }
        Ok(if Mutant::SnapshotWithoutUsed.is_active() { state.without_used() } else { state })
    }

    /// SHA-256 of [`State::encode`]: nodes with equal digests hold equal states.
    ///
    /// # Errors
    /// As [`State::encode`].
    pub fn digest(&self) -> Result<[u8; 32], EncodeError> {
        let mut hash = Sha256::new();
        self.encode_into(&mut |piece| hash.update(piece))?;
        Ok(hash.finalize())
    }

    fn build_indexes(&mut self) {
        self.user_names = self.users.iter().map(|(&id, user)| (user.name.clone(), id)).collect();
        for (&id, user) in self.users.clone().iter() {
            self.insert_other_forms(&user.name, id);
            user.names.iter().for_each(|name| self.names.insert(name.clone(), id));
            user.link.iter().for_each(|link| self.index_link(id, link, true));
        }
        self.client_index = ClientIndex::of(self.clients());
        self.groups.build_indexes();
        self.index_members();
        self.index_token_keys();
        self.find_next_expiry();
        let numbered = self.devices().filter(|(_, device)| !device.serial.is_empty());
        self.serials = numbered.map(|(id, device)| (device.serial.clone(), id)).collect();
    }

    fn without_used(mut self) -> Self {
        let devices: Vec<_> = self.devices.iter().map(|(id, _)| *id).collect();
        for id in devices {
            match self.token_mut(id).and_then(Device::oath_mut) {
                Some(Oath::Totp(totp)) => totp.last_step = None,
                Some(Oath::Hotp(hotp)) => hotp.next_counter = 0,
                None => {}
            }
        }
        self
    }
}

/// Implements [`Stored`] for tables. The history describes single records, never a table.
macro_rules! tables {
    ($($(<$($param:ident: $bound:path),*>)? for $type:ty {
        write($table:pat, $out:pat) => $write:expr,
        read($input:pat) => $read:expr,
    })*) => {$(
        impl $(<$($param: Stored + Clone + $bound),*>)? Stored for $type {
            fn write(&self, $out: &mut Writer) {
                let $table = self;
                $write;
            }

            fn read($input: &mut Reader<'_>) -> Result<Self, Malformed> {
                $read
            }

            fn describe(&self, _: Format) -> Description {
                Description::Nothing
            }
        }
    )*};
}

/// Tables that are a sequence of records, from which they build their indexes.
macro_rules! sequences {
    ($($type:ty),*) => {
        tables! {$(
            for $type {
                write(table, out) => {
                    out.length(table.iter().count());
                    table.iter().for_each(|record| record.write(out))
                },
                read(input) => input.read::<Vec<_>>().map(Self::from_records),
            }
        )*}
    };
}

sequences!(AnsweredChallenges, OpenChallenges, Activations, Events, Redemptions, EntraLinks);

impl<R: Expiring + Stored, I: Index<R>> Stored for ExpiringTable<R, I> {
    fn write(&self, out: &mut Writer) {
        out.length(self.count());
        for record in self.iter() {
            record.write(out);
            out.end_row();
        }
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, Malformed> {
        (0..input.length()?).map(|_| input.read::<R>()).collect()
    }

    fn describe(&self, _: Format) -> Description {
        Description::Nothing
    }
}

tables! {
    <K: Ord, V: Sized> for OrdMap<K, V> {
        write(map, out) => {
            out.length(map.len());
            map.iter().for_each(|(key, value)| { key.write(out); value.write(out); out.end_row() })
        },
        read(input) => (0..input.length()?).map(|_| input.read::<(K, V)>()).collect(),
    }
    for Attempts {
        write(attempts, out) => {
            attempts.first().write(out);
            (attempts.next() - attempts.first()).write(out);
            attempts.iter_from(0).for_each(|(_, attempt)| { attempt.write(out); out.end_row() })
        },
        read(input) => {
            Self::from_records(input.read()?, input.read()?).ok_or(Malformed::Invalid("first attempt"))
        },
    }
    for History {
        // The fields of later formats are parts of their own.
        write(Self {
            next, digest, segments, signed, erased,
            salt_source: _, unsalted_until: _, unsealed_until: _, unarchived: _,
            audit_digest: _, sign_ins_from: _, measured: _, hold: _,
        }, out) => {
            (*next, *digest).write(out);
            segments.write(out);
            signed.write(out);
            erased.write(out)
        },
        read(input) => {
            let ((next, digest), segments, (signed, erased)) = input.read()?;
            Ok(Self { next, digest, segments, signed, erased, ..Self::default() })
        },
    }
    for Requests {
        write(requests, out) => requests.to_parts().write(out),
        read(input) => input.read().map(Self::from_parts),
    }
    for SmsDedup {
        write(Self(seen), out) => {
            out.length(seen.count());
            seen.by_time().for_each(|&(at, text)| SeenSms { text, at }.write(out))
        },
        read(input) => input.read().map(Self),
    }
    for Accesses {
        write(accesses, out) => accesses.records().write(out),
        read(input) => input.read().map(Self::from_records),
    }
    for Notices {
        write(notices, out) => notices.records().write(out),
        read(input) => input.read().map(Self::from_records),
    }
}
