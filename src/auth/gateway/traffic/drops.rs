//! The packets that a node has dropped, by source address and cause, and the usernames in them.
//!
//! Strangers choose both the address and the name. So each table is bounded, and what comes from unknown
//! addresses or names no user has its own, small one.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use watchword_core::id::{ClientId, UserId};
use watchword_core::time::Timestamp;

use super::TRAFFIC_MINUTES;
use super::report::{HORIZON_MS, WINDOW_MS, first_of_last, minute_of};

/// The size of the tables for known gateways.
const KNOWN_MAX: usize = 2_048;
/// The size of the others.
const STRANGERS_MAX: usize = 128;

/// A packet that gets no reply.
#[derive(Clone, Debug)]
pub struct DroppedRequest {
    /// Its source, in canonical form.
    pub address: IpAddr,
    /// Whether a gateway is on record there.
    pub is_of_gateway: bool,
    /// The label of the metric.
    pub cause: &'static str,
    /// What the cause says about the sender.
    pub misconfiguration: Option<Misconfiguration>,
    /// Only for an address that no application has.
    pub proof: Option<SecretProof>,
}

/// What is wrong with a sender at an application's address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Misconfiguration {
    /// It has another shared secret.
    WrongSecret,
    /// It sends no Message-Authenticator.
    Unsigned,
    /// Its NAS-Identifier is unknown, or its requests fit several applications.
    Unmatched,
}

/// A request from an unknown address was made with a shared secret of ours.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecretProof {
    /// Applications that have this secret.
    pub clients: Vec<ClientId>,
    /// The request's NAS-Identifier, or empty.
    pub name: SmolStr,
}

/// Drops with one source address and cause, without a long pause between them.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DropRun {
    /// The source.
    pub address: IpAddr,
    /// The label of the metric, such as `unknown_client`.
    pub cause: SmolStr,
    /// What the cause says about the sender.
    pub misconfiguration: Option<Misconfiguration>,
    /// What one of the packets has proved.
    pub proof: Option<SecretProof>,
    /// The time of the first drop.
    pub first: Timestamp,
    /// The time of the latest.
    pub last: Timestamp,
    /// The recent minutes since 1970, each with its drops. Empty if the run has ended before them.
    pub minutes: Vec<(u32, u32)>,
}

/// The dropped requests with one username, source address and cause.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DroppedCaller {
    /// The beginning of the name, with control characters escaped. Anybody can send any name.
    pub name: SmolStr,
    /// The user whom it means.
    pub user: Option<UserId>,
    /// The source.
    pub address: IpAddr,
    /// See [`DropRun::cause`].
    pub cause: SmolStr,
    /// See [`DropRun::minutes`].
    pub minutes: Vec<(u32, u32)>,
    /// The time of the latest.
    pub last: Timestamp,
}

type Runs = BTreeMap<(IpAddr, &'static str), DropRun>;
type Callers = BTreeMap<(SmolStr, IpAddr, &'static str), DroppedCaller>;

#[derive(Default)]
pub(super) struct Drops {
    of_gateways: Runs,
    of_strangers: Runs,
    users_at_gateways: Callers,
    users_elsewhere: Callers,
    unknown_names: Callers,
    unlisted: Vec<(u32, u32)>,
}

impl Drops {
    pub(super) fn note(
        &mut self,
        request: DroppedRequest,
        name: SmolStr,
        user: Option<UserId>,
        now: Timestamp,
    ) {
        let key = (request.address, request.cause);
        let is_known =
            request.is_of_gateway || request.proof.is_some() || self.of_gateways.contains_key(&key);
        self.count_run(request, is_known, now);
        if name.is_empty() {
            return;
        }
        let (callers, most) = match user {
            Some(_) if is_known => (&mut self.users_at_gateways, KNOWN_MAX),
            Some(_) => (&mut self.users_elsewhere, STRANGERS_MAX),
            None => (&mut self.unknown_names, STRANGERS_MAX),
        };
        let (address, cause) = key;
        let has_room = callers.len() < most;
        let caller = match callers.entry((name.clone(), address, cause)) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) if has_room => {
                let cause = SmolStr::new_static(cause);
                new.insert(DroppedCaller {
                    name,
                    user,
                    address,
                    cause,
                    minutes: Vec::new(),
                    last: now,
                })
            }
            Entry::Vacant(_) => return,
        };
        add_count(&mut caller.minutes, minute_of(now), 1);
        caller.last = now;
    }

    fn count_run(&mut self, request: DroppedRequest, is_known: bool, now: Timestamp) {
        let DroppedRequest { address, cause, misconfiguration, proof, .. } = request;
        let key = (address, cause);
        // The first packets from a new address may not have been checked for a secret.
        let earlier = if is_known { self.of_strangers.remove(&key) } else { None };
        let (runs, most) = if is_known {
            (&mut self.of_gateways, KNOWN_MAX)
        } else {
            (&mut self.of_strangers, STRANGERS_MAX)
        };
        let has_room = runs.len() < most;
        let run = match runs.entry(key) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) if has_room => new.insert(earlier.unwrap_or_else(|| DropRun {
                address,
                cause: SmolStr::new_static(cause),
                misconfiguration,
                proof: None,
                first: now,
                last: now,
                minutes: Vec::new(),
            })),
            Entry::Vacant(_) => return add_count(&mut self.unlisted, minute_of(now), 1),
        };
        if now.ms_since(run.last) > WINDOW_MS {
            run.first = now;
            run.proof = None;
        }
        run.last = now;
        if proof.is_some() {
            run.proof = proof;
        }
        add_count(&mut run.minutes, minute_of(now), 1);
    }

    pub(super) fn runs(&self) -> Vec<DropRun> {
        self.of_gateways.values().chain(self.of_strangers.values()).cloned().collect()
    }

    pub(super) fn callers(&self) -> Vec<DroppedCaller> {
        let tables = [&self.users_at_gateways, &self.users_elsewhere, &self.unknown_names];
        tables.into_iter().flat_map(BTreeMap::values).cloned().collect()
    }

    pub(super) fn unlisted(&self) -> Vec<(u32, u32)> {
        self.unlisted.clone()
    }

    pub(super) fn forget_callers(&mut self) {
        self.caller_tables().into_iter().for_each(BTreeMap::clear);
    }

    pub(super) fn prune(&mut self, now: Timestamp) {
        let first = first_of_last(TRAFFIC_MINUTES, now);
        for run in self.of_gateways.values_mut().chain(self.of_strangers.values_mut()) {
            run.minutes.retain(|(minute, _)| *minute >= first);
        }
        // The end of a gateway's drops is the start of its silence.
        self.of_gateways.retain(|_, run| {
            let is_telling = run.misconfiguration.is_some() || run.proof.is_some();
            !run.minutes.is_empty() || (is_telling && now.ms_since(run.last) < HORIZON_MS)
        });
        self.of_strangers.retain(|_, run| !run.minutes.is_empty());
        for callers in self.caller_tables() {
            callers.retain(|_, caller| {
                caller.minutes.retain(|(minute, _)| *minute >= first);
                !caller.minutes.is_empty()
            });
        }
        self.unlisted.retain(|(minute, _)| *minute >= first);
    }

    fn caller_tables(&mut self) -> [&mut Callers; 3] {
        [&mut self.users_at_gateways, &mut self.users_elsewhere, &mut self.unknown_names]
    }
}

impl DropRun {
    /// The drops of the recent minutes.
    pub fn count(&self) -> u64 {
        self.minutes.iter().map(|(_, count)| u64::from(*count)).sum()
    }

    /// Adds the run of another node.
    pub(super) fn add(&mut self, other: &Self) {
        if other.first.ms_since(self.last) > WINDOW_MS {
            *self = other.clone();
        } else if self.first.ms_since(other.last) <= WINDOW_MS {
            self.first = self.first.min(other.first);
            self.last = self.last.max(other.last);
            self.proof = self.proof.take().or_else(|| other.proof.clone());
            for &(minute, count) in &other.minutes {
                add_count(&mut self.minutes, minute, count);
            }
        }
    }
}

impl DroppedCaller {
    /// Adds the drops at another node.
    pub(super) fn add(&mut self, other: &Self) {
        self.last = self.last.max(other.last);
        for &(minute, count) in &other.minutes {
            add_count(&mut self.minutes, minute, count);
        }
    }
}

fn add_count(minutes: &mut Vec<(u32, u32)>, minute: u32, count: u32) {
    let place = minutes.partition_point(|(known, _)| *known < minute);
    match minutes.get_mut(place) {
        Some((known, sum)) if *known == minute => *sum = sum.saturating_add(count),
        _ => minutes.insert(place, (minute, count)),
    }
}
