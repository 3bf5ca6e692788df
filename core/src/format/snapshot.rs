//! The state as bytes.
//!
//! Equal states give equal bytes, whatever history led to them: maps are written in order, and what
//! can be derived (the index of names, the index of decisions) is not written. The bytes are the
//! unit of the snapshot, and their digest is how nodes compare states.

use std::sync::Arc;

use serde::ser::SerializeSeq;
use serde::{Deserialize, Serialize, Serializer};

use crate::access::idempotency::Requests;
use crate::access::role::{Grant, Role};
use crate::access::{Access, Accesses};
use crate::client::Client;
use crate::client::capabilities::{AddressHabits, Habits};
use crate::client::dictionary::Dictionary;
use crate::command::EXACT_FEATURE_LEVEL;
use crate::data_key::DataKeys;
use crate::directory::Directory;
use crate::format::codec::{self, DecodeError, EncodeError};
use crate::history::event::{Event, Events};
use crate::history::{History, HistoryParts};
use crate::id::{
    AccessId, ChallengeId, ClientId, DeviceId, DirectoryId, EnrolmentId, ProviderId, RequestId,
    UserId,
};
use crate::login::attempt::{Attempts, AttemptsParts, AttemptsRef};
use crate::login::challenge::{AnsweredChallenges, ChallengeRef};
use crate::login::held_reply::{HeldReplies, HeldReply};
use crate::login::open_challenge::{OpenChallenge, OpenChallenges};
use crate::login::recent_accepts::{AcceptedLogin, AcceptedLogins};
use crate::login::remembered::{RecentLogin, RecentLogins};
use crate::login::sms_dedup::{HeardText, HeardTexts};
use crate::login::unfinished::{Unfinished, UnfinishedLogins};
use crate::mutant::Mutant;
use crate::node::{Nodes, NodesParts};
use crate::persistent_map::OrdMap;
use crate::provider::Provider;
use crate::recording::{Recording, Spoken};
use crate::settings::{Settings, SettingsParts};
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::activation::{Activation, Activations, CodeDigest};
use crate::user::device::Device;
use crate::user::enrolment::{Enrolment, Enrolments};
use crate::user::name_index::{FullName, Names};
use crate::user::notice::{Notice, Notices};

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

/// The first released form, as it is read. Never edited; a new form is a new struct and a new
/// format.
#[derive(Deserialize)]
struct SnapshotV1 {
    time: Timestamp,
    feature_level: u32,
    users: Vec<(UserId, Arc<User>)>,
    devices: Vec<(DeviceId, Arc<Device>)>,
    clients: Vec<(ClientId, Arc<Client>)>,
    clients_revision: u64,
    directories: Vec<(DirectoryId, Arc<Directory>)>,
    directories_revision: u64,
    dictionaries: Vec<(Arc<str>, Arc<Dictionary>)>,
    dictionaries_revision: u64,
    providers: Vec<(ProviderId, Arc<Provider>)>,
    recordings: Vec<(Spoken, Recording)>,
    settings: SettingsParts,
    answered_challenges: Vec<ChallengeRef>,
    open_challenges: Vec<OpenChallenge>,
    activations: Vec<Activation>,
    held_replies: Vec<HeldReply>,
    recent_logins: Vec<RecentLogin>,
    attempts: AttemptsParts,
    events: Vec<Event>,
    nodes: NodesParts,
    data_keys: DataKeys,
}

/// The same form for writing. It refers to the maps, so that a snapshot of a large state needs no
/// copy of it.
#[derive(Serialize)]
struct SnapshotV1Ref<'a> {
    time: Timestamp,
    feature_level: u32,
    users: Pairs<'a, UserId, Arc<User>>,
    devices: Pairs<'a, DeviceId, Arc<Device>>,
    clients: Pairs<'a, ClientId, Arc<Client>>,
    clients_revision: u64,
    directories: Pairs<'a, DirectoryId, Arc<Directory>>,
    directories_revision: u64,
    dictionaries: Pairs<'a, Arc<str>, Arc<Dictionary>>,
    dictionaries_revision: u64,
    providers: Pairs<'a, ProviderId, Arc<Provider>>,
    recordings: Pairs<'a, Spoken, Recording>,
    settings: SettingsParts,
    answered_challenges: Vec<ChallengeRef>,
    open_challenges: Vec<&'a OpenChallenge>,
    activations: Vec<&'a Activation>,
    held_replies: Vec<&'a HeldReply>,
    recent_logins: Vec<&'a RecentLogin>,
    attempts: AttemptsRef<'a>,
    events: Vec<&'a Event>,
    nodes: NodesParts,
    data_keys: DataKeys,
}

/// The tables of feature level 2. From that level on they follow the first form.
#[derive(Default, Deserialize)]
struct TablesV2 {
    unfinished: Vec<Unfinished>,
    steps: Vec<(u64, ())>,
    taken_since: Vec<(ClientId, u64)>,
    heard_texts: Vec<HeardText>,
    spent_steps: Vec<(DeviceId, (u64, u64))>,
    accepted_logins: Vec<AcceptedLogin>,
    habits: Vec<AddressHabits>,
    names: Vec<(FullName, UserId)>,
    requests: (u64, Vec<(u64, RequestId)>),
    roles: Vec<(Arc<str>, Arc<Role>)>,
    administrators: Vec<(UserId, Arc<[Grant]>)>,
    history: HistoryParts,
    accesses: Vec<(AccessId, Arc<Access>)>,
    open_explanations: Vec<(ChallengeId, Arc<str>)>,
    explanations: Vec<(u64, Arc<str>)>,
    enrolments: Vec<(EnrolmentId, Enrolment)>,
    notices: Vec<(u64, Arc<Notice>)>,
    app_tokens: Vec<(DeviceId, Arc<Device>)>,
    replaced: Vec<(CodeDigest, DeviceId)>,
    forwarded: Option<u64>,
}

/// The same for writing.
#[derive(Serialize)]
struct TablesV2Ref<'a> {
    unfinished: Vec<&'a Unfinished>,
    steps: Pairs<'a, u64, ()>,
    taken_since: Pairs<'a, ClientId, u64>,
    heard_texts: Vec<HeardText>,
    spent_steps: Pairs<'a, DeviceId, (u64, u64)>,
    accepted_logins: Vec<&'a AcceptedLogin>,
    habits: Vec<&'a AddressHabits>,
    names: Vec<(&'a FullName, UserId)>,
    requests: (u64, Vec<(u64, RequestId)>),
    roles: Pairs<'a, Arc<str>, Arc<Role>>,
    administrators: Pairs<'a, UserId, Arc<[Grant]>>,
    history: HistoryParts,
    accesses: Vec<(AccessId, &'a Access)>,
    open_explanations: Pairs<'a, ChallengeId, Arc<str>>,
    explanations: Pairs<'a, u64, Arc<str>>,
    enrolments: Vec<(EnrolmentId, &'a Enrolment)>,
    notices: Vec<(u64, &'a Notice)>,
    app_tokens: Pairs<'a, DeviceId, Arc<Device>>,
    replaced: Pairs<'a, CodeDigest, DeviceId>,
    forwarded: Option<u64>,
}

/// The beginning of every form. The level says which form it is.
type Beginning = (Timestamp, u32);

/// A map that is written as a sequence of pairs, in order.
struct Pairs<'a, K, V>(&'a OrdMap<K, V>);

impl<K: Ord + Clone + Serialize, V: Clone + Serialize> Serialize for Pairs<'_, K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut sequence = serializer.serialize_seq(Some(self.0.len()))?;
        for pair in self.0.iter() {
            sequence.serialize_element(&pair)?;
        }
        sequence.end()
    }
}

impl State {
    /// The state as bytes.
    ///
    /// # Errors
    /// When a part cannot be encoded.
    pub fn encode(&self) -> Result<Vec<u8>, EncodeError> {
        // Taking the memory at once saves the copies of a growing vector; typical records are a
        // little smaller.
        let records = self.users.len() + self.devices.len();
        let attempts = usize::try_from(self.attempts.next() - self.attempts.first()).unwrap_or(0);
        let mut bytes = Vec::with_capacity(4_096 + 160 * records + 96 * attempts);
        let snapshot = SnapshotV1Ref {
            time: self.time,
            feature_level: self.feature_level,
            users: Pairs(&self.users),
            devices: Pairs(&self.devices),
            clients: Pairs(&self.clients),
            clients_revision: self.clients_revision,
            directories: Pairs(&self.directories),
            directories_revision: self.directories_revision,
            dictionaries: Pairs(&self.dictionaries),
            dictionaries_revision: self.dictionaries_revision,
            providers: Pairs(&self.providers),
            recordings: Pairs(&self.recordings),
            settings: self.settings.to_parts(),
            answered_challenges: self.answered_challenges.iter().collect(),
            open_challenges: self.open_challenges.iter().collect(),
            activations: self.activations.iter().collect(),
            held_replies: self.held_replies.iter().collect(),
            recent_logins: self.recent_logins.iter().collect(),
            attempts: AttemptsRef(&self.attempts),
            events: self.events.iter().collect(),
            nodes: self.nodes.to_parts(),
            data_keys: self.data_keys,
        };
        if self.is_exact() {
            let tables = TablesV2Ref {
                unfinished: self.unfinished.iter().collect(),
                steps: Pairs(&self.steps),
                taken_since: Pairs(&self.taken_since),
                heard_texts: self.heard_texts.iter().collect(),
                spent_steps: Pairs(&self.spent_steps),
                accepted_logins: self.accepted_logins.iter().collect(),
                habits: self.habits.iter().collect(),
                names: self.names.iter().collect(),
                requests: self.requests.to_parts(),
                roles: Pairs(&self.roles),
                administrators: Pairs(&self.administrators),
                history: self.history.to_parts(),
                accesses: self.accesses.records(),
                open_explanations: Pairs(self.open_challenges.explanations()),
                explanations: Pairs(&self.explanations),
                enrolments: self.enrolments.records(),
                notices: self.notices.records(),
                app_tokens: Pairs(&self.app_tokens),
                replaced: Pairs(self.activations.replaced()),
                forwarded: self.forwarded,
            };
            codec::encode_into(&(snapshot, tables), &mut bytes)?;
        } else {
            codec::encode_into(&snapshot, &mut bytes)?;
        }
        Ok(bytes)
    }

    /// The inverse of [`State::encode`].
    ///
    /// # Errors
    /// When `bytes` are no state.
    pub fn decode(bytes: &[u8]) -> Result<Self, SnapshotError> {
        let (_, feature_level): Beginning =
            codec::decode_beginning(bytes).map_err(SnapshotError::Decode)?;
        let (parts, tables): (SnapshotV1, TablesV2) = match feature_level {
            ..EXACT_FEATURE_LEVEL => {
                codec::decode_in_proportion(bytes).map(|parts| (parts, TablesV2::default()))
            }
            _ => codec::decode_in_proportion(bytes),
        }
        .map_err(SnapshotError::Decode)?;
        let names: Vec<_> = parts.users.iter().map(|(id, user)| (user.name.clone(), *id)).collect();
        let numbered = parts.devices.iter().filter(|(_, device)| !device.serial.is_empty());
        let serials = numbered.map(|(id, device)| (device.serial.clone(), *id)).collect();
        let mut state = Self {
            serials,
            time: parts.time,
            feature_level: parts.feature_level,
            user_names: OrdMap::default(),
            names: Names::default(),
            respelled: OrdMap::default(),
            users: parts.users.into_iter().collect(),
            devices: parts.devices.into_iter().collect(),
            clients: parts.clients.into_iter().collect(),
            clients_revision: parts.clients_revision,
            directories: parts.directories.into_iter().collect(),
            directories_revision: parts.directories_revision,
            dictionaries: parts.dictionaries.into_iter().collect(),
            dictionaries_revision: parts.dictionaries_revision,
            providers: parts.providers.into_iter().collect(),
            recordings: parts.recordings.into_iter().collect(),
            settings: Settings::from_parts(parts.settings),
            answered_challenges: AnsweredChallenges::from_records(parts.answered_challenges),
            open_challenges: OpenChallenges::from_records(
                parts.open_challenges,
                tables.open_explanations,
            ),
            activations: Activations::from_records(parts.activations, tables.replaced),
            held_replies: HeldReplies::from_records(parts.held_replies),
            recent_logins: RecentLogins::from_records(parts.recent_logins),
            attempts: Attempts::from_parts(parts.attempts)
                .ok_or(SnapshotError::Contradiction("attempts"))?,
            events: Events::from_records(parts.events),
            nodes: Nodes::from_parts(parts.nodes),
            data_keys: parts.data_keys,
            unfinished: UnfinishedLogins::from_records(tables.unfinished),
            steps: tables.steps.into_iter().collect(),
            explanations: tables.explanations.into_iter().collect(),
            taken_since: tables.taken_since.into_iter().collect(),
            heard_texts: HeardTexts::from_records(tables.heard_texts),
            spent_steps: tables.spent_steps.into_iter().collect(),
            accepted_logins: AcceptedLogins::from_records(tables.accepted_logins),
            habits: Habits::from_records(tables.habits),
            requests: Requests::from_parts(tables.requests),
            roles: tables.roles.into_iter().collect(),
            administrators: tables.administrators.into_iter().collect(),
            history: History::from_parts(tables.history),
            accesses: Accesses::from_records(tables.accesses),
            enrolments: Enrolments::from_records(tables.enrolments),
            notices: Notices::from_records(tables.notices),
            app_tokens: tables.app_tokens.into_iter().collect(),
            forwarded: tables.forwarded,
        };
        names.iter().for_each(|(name, id)| state.insert_name(name, *id));
        tables.names.into_iter().for_each(|(name, id)| state.names.insert(name, id));
        if state.user_names.len() != state.users.len() {
            return Err(SnapshotError::Contradiction("user names"));
        }
        Ok(if Mutant::SnapshotWithoutUsed.is_active() { state.without_used() } else { state })
    }

    fn without_used(mut self) -> Self {
        let devices: Vec<_> = self.devices.iter().map(|(id, _)| *id).collect();
        for id in devices {
            match self.token_mut(id).and_then(Device::oath_mut) {
                Some(crate::user::device::Oath::Totp(totp)) => totp.last_step = None,
                Some(crate::user::device::Oath::Hotp(hotp)) => hotp.next_counter = 0,
                None => {}
            }
        }
        self
    }

    /// SHA-256 of [`State::encode`]: nodes with equal digests hold equal states.
    ///
    /// # Errors
    /// When a part cannot be encoded.
    pub fn digest(&self) -> Result<[u8; 32], EncodeError> {
        use sha2::Digest;
        Ok(sha2::Sha256::digest(self.encode()?).into())
    }
}
