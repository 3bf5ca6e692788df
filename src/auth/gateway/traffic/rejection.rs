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
    /// The runs from unknown addresses that have proved the secret of each application.
    strays: BTreeMap<ClientId, Vec<Stray<'a>>>,
}

struct Stray<'a> {
    run: &'a DropRun,
    name: &'a str,
    /// The only gateway that it can be.
    identity: Option<RadiusGateway>,
}

impl<'a> Rejections<'a> {
    pub(super) fn new(known: &[KnownGateway], traffic: &'a ClusterTraffic) -> Self {
        let mut all = Self {
            traffic,
            users: BTreeMap::new(),
            last_heard: BTreeMap::new(),
            strays: BTreeMap::new(),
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
        for run in traffic.drops.values().flatten().filter(|run| run.count() >= DROPS_MIN) {
            let Some(proof) = &run.proof else { continue };
            for &client in &proof.clients {
                let identity = all.identify(known, client, run, &proof.name);
                let stray = Stray { run, name: &proof.name, identity };
                all.strays.entry(client).or_default().push(stray);
            }
        }
        all
    }

    /// The gateway of `client` that alone has this `name`, or alone is missing while users try elsewhere.
    fn identify(
        &self,
        known: &[KnownGateway],
        client: ClientId,
        run: &DropRun,
        name: &str,
    ) -> Option<RadiusGateway> {
        let gateways = known.iter().filter(|it| it.gateway.client == client);
        let named = only(gateways.clone().filter(|it| !name.is_empty() && it.name == name));
        if named.is_some() || self.users_after(run, None) < USERS_MIN {
            return named;
        }
        only(gateways.filter(|it| self.traffic.last_heard(it.gateway) < Some(run.first)))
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
        let strays = self.strays.get(&gateway.client)?.iter().filter(|stray| {
            stray.identity.is_none_or(|it| it == gateway) && self.has_replaced(stray.run, gateway)
        });
        let stray = strays.max_by_key(|stray| (stray.identity.is_some(), stray.run.last))?;
        let run = stray.run;
        let heard: u64 = self.traffic.minutes(gateway).iter().map(|it| u64::from(it.heard)).sum();
        let evidence = if stray.identity.is_some() || silence.missed() >= SUSPICIOUS {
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

fn only<'a>(mut gateways: impl Iterator<Item = &'a KnownGateway>) -> Option<RadiusGateway> {
    let first = gateways.next()?;
    gateways.next().is_none().then_some(first.gateway)
}
