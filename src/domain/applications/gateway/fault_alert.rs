//! The alerts about known gateways that have stopped working.
//!
//! Gateways that fail together for one cause share an alert. A later failure, or another cause, gets its own, so
//! that it pages somebody although the older one lasts.

use std::collections::{BTreeMap, BTreeSet};

use smol_str::{SmolStr, format_smolstr};
use watchword_admin_kit::gateway::application_name;
use watchword_api::{AlertCode, AlertView, GatewayFaultView, listed};
use watchword_auth::Judgement;
use watchword_base::clock::rfc3339;
use watchword_core::gateway::{GatewayFault, GatewayFaultCause, GatewayIdentity, RadiusGateway};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// A gateway joins an alert that another has joined this recently, in milliseconds.
const JOIN_MS: u64 = 10 * 60_000;
/// Rarely used switches show a common fault one by one. So an alert about this many takes more for an hour.
const WIDESPREAD: usize = 3;
const WIDESPREAD_JOIN_MS: u64 = 60 * 60_000;

/// The alerts of the recorded faults. They name no user, so any role may see them.
pub fn alerts(state: &State) -> Vec<AlertView> {
    let mut by_subject = BTreeMap::<_, Vec<_>>::new();
    for (gateway, fault) in state.gateways().coverage.faults() {
        if !state.blocks_address(gateway.address) {
            by_subject.entry(&fault.subject).or_default().push((gateway, fault));
        }
    }
    let alerts = by_subject.into_iter().filter_map(|(subject, faults)| {
        let (_, first) = faults.iter().min_by_key(|(_, fault)| fault.since)?;
        let gateways: Vec<_> = faults.iter().map(|(gateway, _)| *gateway).collect();
        let text = format!(
            "{} The failure began at {}. {}",
            describe(state, first.cause, &gateways),
            rfc3339(first.since),
            next_step(first.cause)
        );
        Some(code(first.cause).about(subject, text))
    });
    alerts.collect()
}

/// The recorded fault of `gateway`. As in the alerts, a block hides it.
pub(super) fn fault_of(state: &State, gateway: RadiusGateway) -> Option<GatewayFaultView> {
    if state.blocks_address(gateway.address) {
        return None;
    }
    let fault = state.gateways().coverage.fault(gateway)?;
    Some(GatewayFaultView { code: code(fault.cause), since: rfc3339(fault.since) })
}

/// One sentence that says what is wrong with `gateways`. The details of `cause` are given only for a single one.
pub fn describe(state: &State, cause: GatewayFaultCause, gateways: &[RadiusGateway]) -> String {
    let label = |gateway: &RadiusGateway| label(state, *gateway);
    let applications: BTreeSet<_> = gateways.iter().map(|it| it.client).collect();
    let noun = if applications.len() == 1 { "application" } else { "applications" };
    let names = applications.into_iter().map(|id| format!("\"{}\"", application_name(state, id)));
    let owners = format!("of {noun} {}", listed(names, "and"));
    if let [gateway] = gateways {
        return format!("Gateway {} {owners} {}.", label(gateway), of_one(cause));
    }
    let labels = listed(gateways.iter().map(label), "and");
    format!("{} gateways {owners} {}: {labels}.", gateways.len(), of_many(cause))
}

/// Its name and address, for a sentence.
pub fn label(state: &State, gateway: RadiusGateway) -> GatewayIdentity {
    GatewayIdentity::claiming(gateway.address, state.gateways().coverage.name(gateway), None)
}

fn of_one(cause: GatewayFaultCause) -> String {
    match cause {
        GatewayFaultCause::WrongSecret => "uses a wrong shared secret".to_owned(),
        GatewayFaultCause::Unsigned => "no longer sends Message-Authenticator".to_owned(),
        GatewayFaultCause::NewAddress(address) => {
            format!("now sends from {address}, which no application allows")
        }
        GatewayFaultCause::Unmatched => "sends an unknown or ambiguous NAS-Identifier".to_owned(),
        GatewayFaultCause::Silent(0) => "has stopped sending requests".to_owned(),
        GatewayFaultCause::Silent(usual) => {
            format!(
                "has stopped sending requests, although it usually sends {usual} or more an hour"
            )
        }
    }
}

fn of_many(cause: GatewayFaultCause) -> &'static str {
    match cause {
        GatewayFaultCause::WrongSecret => "use a wrong shared secret",
        GatewayFaultCause::Unsigned => "no longer send Message-Authenticator",
        GatewayFaultCause::NewAddress(_) => "now send from IP addresses that no application allows",
        GatewayFaultCause::Unmatched => "send an unknown or ambiguous NAS-Identifier",
        GatewayFaultCause::Silent(_) => "have stopped sending requests",
    }
}

/// What to do about it.
pub fn next_step(cause: GatewayFaultCause) -> &'static str {
    match cause {
        GatewayFaultCause::WrongSecret => "Enter the application's shared secret on the gateway.",
        GatewayFaultCause::Unsigned => "Enable Message-Authenticator on the gateway.",
        GatewayFaultCause::NewAddress(_) => {
            "If the change was intended, add the new IP address to the application."
        }
        GatewayFaultCause::Unmatched => "Check the application's NAS-Identifiers.",
        GatewayFaultCause::Silent(_) => {
            "Check the gateway, and the firewalls between it and the nodes. If it was retired, \
             remove it with `watchword gateway forget`."
        }
    }
}

fn code(cause: GatewayFaultCause) -> AlertCode {
    match cause {
        GatewayFaultCause::WrongSecret => AlertCode::GatewaySecretMismatch,
        GatewayFaultCause::Unsigned => AlertCode::GatewayUnsigned,
        GatewayFaultCause::NewAddress(_) => AlertCode::GatewayAddressChanged,
        GatewayFaultCause::Unmatched => AlertCode::GatewayUnmatched,
        GatewayFaultCause::Silent(_) => AlertCode::GatewaySilent,
    }
}

/// The alerts that a new fault may join, by their subjects.
pub struct OpenAlerts(BTreeMap<SmolStr, OpenAlert>);

struct OpenAlert {
    cause: GatewayFaultCause,
    raised: Timestamp,
    joined: Timestamp,
    gateways: usize,
}

impl OpenAlerts {
    /// The alerts of these faults.
    pub fn of<'a>(faults: impl IntoIterator<Item = &'a GatewayFault>) -> Self {
        let mut alerts = Self(BTreeMap::new());
        faults.into_iter().for_each(|fault| alerts.count(fault));
        alerts
    }

    /// The fault to record for `judgement`, with the subject of an open alert or a new one.
    pub fn add(&mut self, judgement: &Judgement, now: Timestamp) -> GatewayFault {
        let open = self.0.iter().find(|(_, alert)| alert.takes(judgement, now));
        let subject = open.map_or_else(|| self.new_subject(judgement), |(it, _)| it.clone());
        let fault =
            GatewayFault { cause: judgement.cause, since: judgement.since, found: now, subject };
        self.count(&fault);
        fault
    }

    fn new_subject(&self, judgement: &Judgement) -> SmolStr {
        let plain = format_smolstr!("{} {}", judgement.gateway.address, code(judgement.cause));
        let mut subject = plain.clone();
        let mut number = 1;
        // Others may still be under the alert of this gateway's earlier failure.
        while self.0.contains_key(&subject) {
            number += 1;
            subject = format_smolstr!("{plain} {number}");
        }
        subject
    }

    fn count(&mut self, fault: &GatewayFault) {
        let found = fault.found;
        let new = OpenAlert { cause: fault.cause, raised: found, joined: found, gateways: 0 };
        let alert = self.0.entry(fault.subject.clone()).or_insert(new);
        alert.raised = alert.raised.min(found);
        alert.joined = alert.joined.max(found);
        alert.gateways += 1;
    }
}

impl OpenAlert {
    fn takes(&self, judgement: &Judgement, now: Timestamp) -> bool {
        let open_ms = if self.gateways >= WIDESPREAD { WIDESPREAD_JOIN_MS } else { JOIN_MS };
        // A slow gateway takes longer to be missed, although it has failed at the same time.
        let has_failed_together = judgement.since.0.abs_diff(self.raised.0) < WIDESPREAD_JOIN_MS
            && judgement.since <= self.raised;
        self.cause.is_like(judgement.cause)
            && (has_failed_together || now.ms_since(self.joined) < open_ms)
    }
}
