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
use super::holds::{Holds, NOTHING, check_field};
use super::stored::Stored;
use super::v2::SideTables;
use crate::access::Accesses;
use crate::access::idempotency::Requests;
use crate::client::index::ClientIndex;
use crate::expiring::{Expiring, ExpiringTable, Index};
use crate::gap::GapState;
use crate::gateway::Coverage;
use crate::history::History;
use crate::history::event::Events;
use crate::login::attempt::Attempts;
use crate::login::challenge::AnsweredChallenges;
use crate::login::challenge::open_challenge::OpenChallenges;
use crate::login::challenge::sms_dedup::{SeenSms, SmsDedup};
use crate::login::memory::redemption::Redemptions;
use crate::mutant::Mutant;
use crate::outage::Outages;
use crate::outbox::Outbox;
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

/// Lists the parts of a snapshot in their order, each with the feature levels that have it. A part is
/// a field of the state, or `in` one of its tables or the [`SideTables`]. The compiler asks for every
/// field of the state, and from level 6 on for [what a part holds](super::holds).
macro_rules! parts {
    (
        |$state:ident, $side:ident|
        $($first:literal..$($end:literal)?
            $(=> $($field:ident $(where $answers:tt)?),+)?
            $(in $table:expr => $($part:ident $(where $part_answers:tt)?),+)?;)*
        $($reason:ident: $($other:ident),+;)*
    ) => {
        fn write_parts($state: &State, $side: &SideTables, out: &mut Writer) {
            $(if matches!($state.format().level(), $first..$($end)?) {
                $($($state.$field.write(out);)+)?
                $($($table.$part.write(out);)+)?
            })*
        }

        fn read_parts(input: &mut Reader<'_>) -> Result<(State, SideTables), Malformed> {
            let (mut $state, mut $side) = (State::default(), SideTables::default());
            $(if matches!($state.format().level(), $first..$($end)?) {
                $($($state.$field = input.read()?;)+)?
                $($($table.$part = input.read()?;)+)?
            })*
            Ok(($state, $side))
        }

        #[allow(unused_variables, reason = "a part is in the state or in the side tables")]
        const _: fn(State) = |state| {
            let _ = State { // A new field goes into `parts!`, below.
                $($($($field: state.$field,)+)?)*
                $($($other: state.$other,)+)*
            };
            $(
                $($(check_field!($field, held($first, |$state, $side| &$state.$field), $($answers)?);)+)?
                $($(check_field!($part, held($first, |$state, $side| &$table.$part), $($part_answers)?);)+)?
            )*
        };
    };
}

/// What a part must account for that came with the feature level `first`.
const fn held<T: Stored>(first: u32, _: for<'a> fn(&'a State, &'a SideTables) -> &'a T) -> Holds {
    if first < Format::V6.level() { NOTHING } else { T::HOLDS }
}

parts! { |state, side|
    1.. => time, feature_level, users, devices, clients, clients_revision, directories;
    1.. => directories_revision, dictionaries, dictionaries_revision, providers, recordings;
    1.. => settings, answered_challenges, open_challenges, activations, held_replies;
    1.. => recent_logins, attempts, events, nodes, data_keys;
    2.. => unfinished;
    2.. in state.attempts => steps;
    2..3 in side => valid_since;
    2.. => sms_dedup, spent_steps, accepted_logins, capabilities;
    2..3 in side => names;
    2.. => requests, roles, administrators, history, accesses;
    2..3 in side => explanations;
    2.. in state.attempts => explanations;
    2.. => enrolments, notices;
    2..3 in side => app_tokens, replaces;
    2.. => forwarded;
    3.. in state.receipts => earlier, table;
    3.. in state.activations => reminders;
    3.. => setup;
    3.. in state.history => salt_source, unsalted_until, unsealed_until;
    3.. => https;
    3.. in state.attempts => expired, awaited;
    3.. => sent_alerts;
    3.. in state.sources => records;
    3.. in state.notices => next;
    3.. => burst_answers, redemptions;
    3.. in state.backups => schedule, nodes;
    3.. => browsers, former_names, barred_imports;
    3.. in state.accesses => at_clients;
    3.. => signing_keys, entra_links;
    3.. in state.leases => by_deputy, tokens, lapsed_until, lost_until, lost_ms;
    4.. in state.application_names => pinned, reserved;
    4.. => revoked_before, stored_passcodes;
    4.. in state.groups => records;
    4.. => policies, user_exemptions, guesses, habits, habits_since, attestation_roots;
    4.. => access_passes, help_calls;
    4.. in state.accesses.logouts => entered, pending;
    5.. in state.accesses.logouts => evidence;
    5.. => denied_inputs, requirements, incidents;
    5.. in state.transactions => count, staged, bindings, first_cluster;
    5.. in state.gateways.coverage => sightings, swept;
    5.. in state.gateways.drills => records, trials, ignored;
    5.. in state.gateways.sessions => table, opened, holds, recent;
    5.. in state.history => audit_digest, sign_ins_from, measured, hold;
    5.. => audit_notices;
    5.. in state.deleted => users, devices;
    5.. in state.totals => counted, counted_until, gaps, series, applications, counts, returns;
    5.. in state.totals => coverage, last_sign_ins, last_uses, mailed_until;
    5.. in state.privileges => since, current, ended;
    5.. in state.campaigns => records, statuses, outreach;
    5.. => annotations;
    6.. in state.fingerprints => key where [secrets: "`UseKey` brings it along"], missing;
    6.. in state.fingerprints => former_tokens, api_keys, replaced;
    6.. => exposed;
    6.. => announced_batches where [times: State::correct_time];
    6.. in state.withheld => count, items where [
        times: "each is compared with the record that it stands for, or was chosen",
        secrets: "these copies have none",
        groups: State::rename_in_withheld
    ];
    6.. in state.withheld => clients where [
        times: "at worst, a previous secret lasts as long as it would have",
        secrets: State::secrets,
        groups: State::rename_in_withheld
    ];
    6.. in state.transactions => records, revision;
    6.. in state.accesses => owners;
    6.. in state.erasure => count, undone_imports where [text];
    6.. in state.restrictions => users where [times: "administrators choose the dates"];
    6.. in state.restrictions => former_names where [text];
    6.. in state.restrictions => former_ends where [times: "administrators choose the dates"];
    6.. => unconfirmed;
    6.. in state.backups => was_stopped;
    6.. in state.gap_state => closed where [times: GapState::correct_time, text], unconfirmed;
    6.. in state.gap_state => ended_epochs, decider, first_attempt, unsynced_tokens;
    6.. in state.gap_state => totp_fence where [times: State::lower_totp_fence];
    6.. in state.gap_state => review where [times: GapState::correct_time];
    6.. in state.outbox => messages where [times: Outbox::correct_time, text];
    6.. in state.outbox => providers where [times: Outbox::correct_time, text];
    6.. in state.outbox => retried where [times: Outbox::correct_time], queued_count, address_changes;
    6.. => ticket_generations, last_ticket_generation;
    6.. => guests, former_client_names where [text];
    6.. in state.outages => plans, emergencies where [times: Outages::correct_time];
    6.. in state.outages.passwords => hashes where [times: Outages::correct_time, secrets: State::secrets];
    6.. in state.outages.passwords => barriers where [times: Outages::correct_time];
    6.. in state.outages.passwords => generation, common_barrier, last_serial;
    6.. in state.gateways.coverage => details where [times: Coverage::correct_time, text];
    6.. in state.gateways.coverage => node_routes, faults where [times: Coverage::correct_time, text];
    6.. in state.gateways.blocks => blocked;

    // The fields that no row above stores as a whole.
    in_parts: gap_state, receipts, sources, backups, leases, application_names, groups, transactions, gateways,
        deleted, totals, privileges, campaigns, fingerprints, restrictions, erasure, withheld, outages, outbox;
    derived: client_index, user_names, names, respelled, serials, next_expiry;
    never_stored: fork;
}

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
            $(const HOLDS: Holds = $($param::HOLDS)|*;)?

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
    const HOLDS: Holds = R::HOLDS;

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
