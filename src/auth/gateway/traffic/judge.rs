//! Judges each known gateway. Alerts and `diagnose` share this one rule.

use std::collections::BTreeMap;
use std::net::IpAddr;

use watchword_core::gateway::{GatewayFault, GatewayFaultCause, RadiusGateway};
use watchword_core::id::ClientId;
use watchword_core::time::Timestamp;

use super::rejection::{DROPS_MIN, Rejections};
use super::report::minute_of;
use super::silence::{Background, Certainty, Silence, usual_requests};
use super::{ClusterTraffic, KnownGateway};

/// A gateway whose users cannot sign in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The gateway.
    pub gateway: RadiusGateway,
    /// What is wrong.
    pub cause: GatewayFaultCause,
    /// Since when, as far as the nodes can tell.
    pub since: Timestamp,
    /// Whether it is sure enough to page somebody.
    pub is_certain: bool,
}

/// How a gateway is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GatewayVerdict {
    /// It works, or nothing shows that it does not.
    Normal,
    /// It works at another address.
    Moved,
    /// It does not work.
    Failing(Judgement),
}

/// Judges gateways by the traffic of one moment.
pub struct GatewayJudge<'a> {
    traffic: &'a ClusterTraffic,
    background: Background<'a>,
    rejections: Rejections<'a>,
    /// When a working gateway of each application and name has last been added.
    newest: BTreeMap<(ClientId, &'a str), Timestamp>,
    /// The latest authentic request from each address.
    heard_at: BTreeMap<IpAddr, Timestamp>,
}

/// The gateways that do not work, including those whose recorded fault lasts.
pub fn judge_gateways(known: &[KnownGateway], traffic: &ClusterTraffic) -> Vec<Judgement> {
    let judge = GatewayJudge::new(known, traffic);
    let failing = known.iter().filter_map(|gateway| match judge.verdict(gateway) {
        GatewayVerdict::Failing(judgement) => Some(judgement),
        GatewayVerdict::Normal | GatewayVerdict::Moved => None,
    });
    failing.collect()
}

impl<'a> GatewayJudge<'a> {
    /// Prepares to judge the `known` gateways.
    pub fn new(known: &'a [KnownGateway], traffic: &'a ClusterTraffic) -> Self {
        let mut newest = BTreeMap::new();
        let mut heard_at = BTreeMap::new();
        for it in known {
            let Some(heard) = traffic.last_heard(it.gateway) else { continue };
            let latest = heard_at.entry(it.gateway.address).or_insert(heard);
            *latest = heard.max(*latest);
            // Without a name, only its traffic shows that it stands in for another.
            if !it.name.is_empty() || traffic.minutes(it.gateway).len() >= 3 {
                let added = newest.entry((it.gateway.client, it.name.as_str())).or_insert(it.since);
                *added = it.since.max(*added);
            }
        }
        let background = Background::new(known, traffic);
        let rejections = Rejections::new(known, traffic);
        Self { traffic, background, rejections, newest, heard_at }
    }

    /// How `known` is doing.
    pub fn verdict(&self, known: &KnownGateway) -> GatewayVerdict {
        let lasting = self.lasting_fault(known);
        let recorded = lasting.map(|fault| Judgement {
            gateway: known.gateway,
            cause: fault.cause,
            since: fault.since,
            is_certain: true,
        });
        let found = self.find(known, lasting);
        if recorded.iter().chain(&found).any(|it| self.has_moved(known, it)) {
            return GatewayVerdict::Moved;
        }
        let news = found.filter(|it| lasting.is_none_or(|fault| !fault.cause.is_like(it.cause)));
        news.or(recorded).map_or(GatewayVerdict::Normal, GatewayVerdict::Failing)
    }

    /// The recorded fault of `known`, unless an authentic request has come since.
    pub fn lasting_fault<'k>(&self, known: &'k KnownGateway) -> Option<&'k GatewayFault> {
        let heard = self.traffic.last_heard(known.gateway);
        known.fault.as_ref().filter(|fault| heard <= Some(fault.since))
    }

    fn find(&self, known: &KnownGateway, lasting: Option<&GatewayFault>) -> Option<Judgement> {
        let gateway = known.gateway;
        let mut silence = self.background.silence(known, Timestamp::default());
        if let Some(rejection) = self.rejections.of(known, &silence) {
            let heard = self.traffic.last_heard(gateway).unwrap_or_default();
            let since = rejection.run.first.max(heard);
            let is_certain = rejection.certainty == Certainty::Certain;
            return Some(Judgement { gateway, cause: rejection.cause, since, is_certain });
        }
        // A gateway whose requests were dropped is silent only from the last of them.
        if let Some(fault) = lasting {
            let last_drop = self.rejections.last_drop(known).unwrap_or_default();
            silence = self.background.silence(known, last_drop.max(fault.found));
        }
        let certainty = silence.certainty();
        if certainty == Certainty::None {
            return None;
        }
        let cause = self.cause_of_silence(known, &silence)?;
        // It may have failed over to a site in offline mode. The missing node has its own alert.
        let is_certain = certainty == Certainty::Certain && !known.uses_missing_node(self.traffic);
        Some(Judgement { gateway, cause, since: silence.since, is_certain })
    }

    /// An unsigned CHAP request with a wrong secret is not dropped, but denied like a wrong password.
    fn cause_of_silence(
        &self,
        known: &KnownGateway,
        silence: &Silence,
    ) -> Option<GatewayFaultCause> {
        let minutes = self.traffic.minutes(known.gateway).iter();
        let later = minutes.filter(|it| it.minute > minute_of(silence.since));
        let unproven: u64 = later.clone().map(|it| u64::from(it.unproven)).sum();
        let denied: u64 = later.map(|it| u64::from(it.denied)).sum();
        if unproven < DROPS_MIN {
            return Some(GatewayFaultCause::Silent(usual_requests(known, self.traffic)));
        }
        // Otherwise the nodes fail to decide them, which is not the gateway's fault.
        (2 * denied > unproven).then_some(GatewayFaultCause::WrongSecret)
    }

    /// Whether its new address works by now, or a new gateway of the same name has taken its place.
    fn has_moved(&self, known: &KnownGateway, judgement: &Judgement) -> bool {
        let replaced = match judgement.cause {
            GatewayFaultCause::NewAddress(address) => self.heard_at.get(&address),
            GatewayFaultCause::Silent(_) => {
                let newest = self.newest.get(&(known.gateway.client, known.name.as_str()));
                newest.filter(|added| **added > known.since)
            }
            GatewayFaultCause::WrongSecret
            | GatewayFaultCause::Unsigned
            | GatewayFaultCause::Unmatched => None,
        };
        replaced.is_some_and(|time| *time > judgement.since)
    }
}
