//! Whether dropped requests are those of a known gateway.
//!
//! Anybody can send a packet under a gateway's address, but nobody can keep the gateway's own requests from
//! arriving that way. So drops count only while no authentic request comes, and only if they began when those
//! ended. They page somebody only if the authentic requests are overdue, which no packet can bring about.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use watchword_core::gateway::{GatewayFaultCause, RadiusGateway};
use watchword_core::id::ClientId;
use watchword_core::time::{MINUTE_MS, Timestamp};

use super::report::{QUARTER_MS, WINDOW_MS, minute_of, start_of};
use super::silence::{Certainty, SILENCE_MS_MIN, SUSPICIOUS, Silence};
use super::{ClusterTraffic, DropRun, DroppedCaller, KnownGateway, Misconfiguration};

/// Fewer drops say nothing.
pub(super) const DROPS_MIN: u64 = 3;
/// So many different users show that a gateway is in use, whatever its habits.
const USERS_MIN: usize = 3;
/// How many of its average pauses a gateway must be unheard before drops page somebody.
const USUAL_PAUSES: u64 = 6;
/// A gateway that was heard more recently works.
const UNHEARD_MS_MIN: u64 = 10_000;

/// Drops that seem to be those of a gateway.
pub(super) struct Rejection<'a> {
    pub(super) run: &'a DropRun,
    pub(super) cause: GatewayFaultCause,
    pub(super) certainty: Certainty,
}

/// The drops, arranged for the gateways that they may belong to.
pub(super) struct Rejections<'a> {
    traffic: &'a ClusterTraffic,
    users: BTreeMap<(IpAddr, &'a str), Vec<&'a DroppedCaller>>,
    /// The latest authentic request from each address with drops. Several applications may share one.
    last_heard: BTreeMap<IpAddr, Option<Timestamp>>,
    /// The strays that can be only one gateway, ordered by their latest drop.
    identified: BTreeMap<RadiusGateway, Vec<Stray<'a>>>,
    /// The other strays of each application, in the same order.
    unidentified: BTreeMap<ClientId, Vec<Stray<'a>>>,
    /// When the newest of those has begun.
    newest: BTreeMap<ClientId, Timestamp>,
}

/// A run from an unknown address that has proved the secret of an application.
struct Stray<'a> {
    run: &'a DropRun,
    name: &'a str,
}

/// The known gateways of one application.
#[derive(Default)]
struct Roster<'a> {
    by_name: BTreeMap<&'a str, Vec<RadiusGateway>>,
    /// The longest unheard first.
    by_last_heard: Vec<(Option<Timestamp>, RadiusGateway)>,
}

impl<'a> Rejections<'a> {
    pub(super) fn new(known: &[KnownGateway], traffic: &'a ClusterTraffic) -> Self {
        let mut all = Self {
            traffic,
            users: BTreeMap::new(),
            last_heard: BTreeMap::new(),
            identified: BTreeMap::new(),
            unidentified: BTreeMap::new(),
            newest: BTreeMap::new(),
        };
        for caller in traffic.callers.iter().filter(|it| it.user.is_some()) {
            all.users.entry((caller.address, caller.cause.as_str())).or_default().push(caller);
        }
        for KnownGateway { gateway, .. } in known {
            if traffic.drops.contains_key(&gateway.address) {
                let latest = all.last_heard.entry(gateway.address).or_default();
                *latest = traffic.last_heard(*gateway).max(*latest);
            }
        }
        all.add_strays(known);
        all
    }

    fn add_strays(&mut self, known: &[KnownGateway]) {
        let traffic = self.traffic;
        let rosters = rosters(known, traffic);
        let runs = traffic.drops.values().flatten();
        let mut runs: Vec<_> = runs.filter(|run| run.count() >= DROPS_MIN).collect();
        runs.sort_by_key(|run| run.last);
        for run in runs {
            let Some(proof) = &run.proof else { continue };
            for &client in &proof.clients {
                let stray = Stray { run, name: &proof.name };
                let identity = rosters.get(&client).and_then(|it| self.identify(it, &stray));
                if let Some(gateway) = identity {
                    self.identified.entry(gateway).or_default().push(stray);
                } else {
                    self.unidentified.entry(client).or_default().push(stray);
                    let newest = self.newest.entry(client).or_default();
                    *newest = run.first.max(*newest);
                }
            }
        }
    }

    /// The gateway that alone has the name of `stray`, or alone is missing while users try elsewhere.
    fn identify(&self, roster: &Roster<'_>, stray: &Stray<'_>) -> Option<RadiusGateway> {
        if let Some([only]) = roster.by_name.get(stray.name).map(Vec::as_slice) {
            return Some(*only);
        }
        let missing = roster.by_last_heard.partition_point(|it| it.0 < Some(stray.run.first));
        let (_, gateway) = roster.by_last_heard.first()?;
        (missing == 1 && self.users_after(stray.run, None) >= USERS_MIN).then_some(*gateway)
    }

    /// The newest cause for which requests of `known` are dropped.
    pub(super) fn of(&self, known: &KnownGateway, silence: &Silence) -> Option<Rejection<'a>> {
        let heard = self.traffic.last_heard(known.gateway);
        if heard.is_some_and(|heard| self.traffic.now.ms_since(heard) < UNHEARD_MS_MIN) {
            return None;
        }
        let mut found = self.at_own_address(known, silence);
        found.extend(self.at_new_address(known, silence));
        found.retain(|it| it.certainty > Certainty::None);
        // Of two causes that both continue, always the same one wins.
        let latest = found.iter().map(|it| it.run.last).max()?;
        found.retain(|it| latest.ms_since(it.run.last) < MINUTE_MS);
        found.into_iter().max_by_key(|it| it.run.first)
    }

    /// When a request of `known` was last dropped for a reason that it could fix.
    pub(super) fn last_drop(&self, known: &KnownGateway) -> Option<Timestamp> {
        let moved_to = known.fault.as_ref().and_then(|fault| match fault.cause {
            GatewayFaultCause::NewAddress(address) => Some(address),
            _ => None,
        });
        let addresses = [known.gateway.address].into_iter().chain(moved_to);
        let runs = addresses.filter_map(|address| self.traffic.drops.get(&address)).flatten();
        let runs = runs.filter(|run| run.misconfiguration.is_some() || run.proof.is_some());
        runs.map(|run| run.last).max()
    }

    fn at_own_address(&self, known: &KnownGateway, silence: &Silence) -> Vec<Rejection<'a>> {
        let gateway = known.gateway;
        let heard = self.traffic.last_heard(gateway);
        let is_latest_there = self.last_heard.get(&gateway.address) == Some(&heard);
        let is_missed = silence.missed() >= SUSPICIOUS;
        let runs = self.traffic.drops.get(&gateway.address).into_iter().flatten();
        let found = runs.filter(|run| self.has_replaced(run, gateway)).filter_map(|run| {
            let cause = match run.misconfiguration? {
                Misconfiguration::WrongSecret => GatewayFaultCause::WrongSecret,
                Misconfiguration::Unsigned => GatewayFaultCause::Unsigned,
                Misconfiguration::Unmatched => GatewayFaultCause::Unmatched,
            };
            let evidence = match self.users_after(run, heard) {
                0 => Certainty::None,
                _ if silence.is_interruption() => Certainty::Certain,
                // It is known not to work, and an older cause must not hide a newer one.
                USERS_MIN.. if is_latest_there && known.fault.is_some() => Certainty::Certain,
                _ if is_missed || is_latest_there => Certainty::Likely,
                _ => Certainty::None,
            };
            Some(Rejection { run, cause, certainty: self.with_time(evidence, run, known, silence) })
        });
        found.collect()
    }

    fn at_new_address(&self, known: &KnownGateway, silence: &Silence) -> Option<Rejection<'a>> {
        let gateway = known.gateway;
        let own = self.identified.get(&gateway).and_then(|all| self.replacement(all, gateway));
        let is_missed = silence.missed() >= SUSPICIOUS;
        let newest = self.newest.get(&gateway.client).copied();
        let stray = match own {
            Some(stray) => stray,
            None if is_missed || self.traffic.last_heard(gateway) < newest => {
                self.replacement(self.unidentified.get(&gateway.client)?, gateway)?
            }
            // It has worked beside all strays, and is not missed: none of them would be evidence.
            None => return None,
        };
        let run = stray.run;
        let heard: u64 = self.traffic.minutes(gateway).iter().map(|it| u64::from(it.heard)).sum();
        let evidence = if own.is_some() || is_missed {
            Certainty::Certain
        } else if heard >= DROPS_MIN
            && (known.name.is_empty() || known.name == stray.name)
            && self.traffic.last_heard(gateway) < Some(run.first)
        {
            Certainty::Likely
        } else {
            Certainty::None
        };
        let certainty = self.with_time(evidence, run, known, silence);
        Some(Rejection { run, cause: GatewayFaultCause::NewAddress(run.address), certainty })
    }

    /// The latest of `strays` that has taken the place of `gateway`.
    fn replacement<'s>(
        &self,
        strays: &'s [Stray<'a>],
        gateway: RadiusGateway,
    ) -> Option<&'s Stray<'a>> {
        let heard = self.traffic.last_heard(gateway);
        let mut later = strays.iter().rev().take_while(|it| Some(it.run.last) > heard);
        later.find(|it| self.has_replaced(it.run, gateway))
    }

    /// Whether `run` has taken the place of the authentic requests, and has not run beside them.
    fn has_replaced(&self, run: &DropRun, gateway: RadiusGateway) -> bool {
        let Some(heard) = self.traffic.last_heard(gateway) else { return run.count() >= DROPS_MIN };
        let last_minute = minute_of(heard);
        let later = run.minutes.iter().filter(|(minute, _)| *minute >= last_minute);
        if run.last <= heard || later.map(|(_, count)| u64::from(*count)).sum::<u64>() < DROPS_MIN {
            return false;
        }
        // It may have failed before, and have worked undisturbed since.
        let disturbed = run.minutes.iter().map(|(minute, _)| *minute).rfind(|it| *it < last_minute);
        let mut active = self.traffic.minutes(gateway).iter().filter(|it| it.heard > 0);
        heard.ms_since(run.first) < MINUTE_MS
            || active.any(|it| Some(it.minute) > disturbed && it.minute < last_minute)
    }

    /// Nothing is certain before the gateway has had time to show that it works.
    fn with_time(
        &self,
        evidence: Certainty,
        run: &DropRun,
        known: &KnownGateway,
        silence: &Silence,
    ) -> Certainty {
        let now = self.traffic.now;
        let is_early = now.ms_since(silence.since) < self.long_pause_ms(known)
            || now.ms_since(silence.since.max(run.first)) < SILENCE_MS_MIN;
        let evidence = if is_early { evidence.min(Certainty::Likely) } else { evidence };
        evidence.max(silence.certainty())
    }

    /// A pause that `known` has seldom made in the hour before its last request. Zero if it was hardly used.
    fn long_pause_ms(&self, known: &KnownGateway) -> u64 {
        let Some(own) = self.traffic.gateways.get(&known.gateway) else { return 0 };
        let Some(last) = own.last_heard else { return 0 };
        let quarters = [0, 1, 2, 3].map(|age| last.minus_ms(age * QUARTER_MS));
        let activity: u64 = quarters.iter().map(|&it| u64::from(own.activity_at(it))).sum();
        if activity < 3 {
            return 0;
        }
        let begin = start_of(QUARTER_MS, last).minus_ms(3 * QUARTER_MS);
        let begin = begin.max(known.since).max(known.watched_since(self.traffic));
        (USUAL_PAUSES * last.ms_since(begin) / activity).min(WINDOW_MS)
    }

    /// How many existing users the requests of `run` have named after `time`.
    fn users_after(&self, run: &DropRun, time: Option<Timestamp>) -> usize {
        let callers = self.users.get(&(run.address, run.cause.as_str())).into_iter().flatten();
        let later = callers.filter(|caller| Some(caller.last) > time);
        later.map(|caller| caller.user).collect::<BTreeSet<_>>().len()
    }
}

fn rosters<'k>(
    known: &'k [KnownGateway],
    traffic: &ClusterTraffic,
) -> BTreeMap<ClientId, Roster<'k>> {
    let mut rosters = BTreeMap::<ClientId, Roster<'k>>::new();
    for it in known {
        let roster = rosters.entry(it.gateway.client).or_default();
        roster.by_last_heard.push((traffic.last_heard(it.gateway), it.gateway));
        if !it.name.is_empty() {
            roster.by_name.entry(it.name.as_str()).or_default().push(it.gateway);
        }
    }
    for roster in rosters.values_mut() {
        roster.by_last_heard.sort_unstable();
    }
    rosters
}
