//! What the requests of a gateway show besides its address: its name, and which shared secret it has.
//!
//! A secret is recorded by its fingerprint, so a rotation changes no record, and a new data key none either.

use core::net::IpAddr;

use smol_str::SmolStr;

use super::{GatewayHabits, RadiusGateway, Sighting};
use crate::fingerprint::SecretFingerprint;
use crate::node::NodeId;
use crate::state::State;
use crate::time::Timestamp;

/// What a node has learnt from an authentic request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GatewayReport {
    /// The sender.
    pub gateway: RadiusGateway,
    /// Its [name](super::GatewayIdentity::name). Empty: the request does not say.
    pub name: SmolStr,
    /// See [`Sighting::via`].
    pub via: Option<IpAddr>,
    /// `None`: the request proves no shared secret.
    pub secret: Option<ShownSecret>,
    /// Many gateways have separate servers and secrets for accounting.
    pub is_accounting: bool,
}

/// The shared secret that a request has proved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShownSecret {
    /// Which one it is.
    pub fingerprint: SecretFingerprint,
    /// Whether it had been replaced by then.
    pub was_previous: bool,
}

/// Which secret of its application a gateway has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretStatus {
    /// The current one.
    Current,
    /// It has used the previous one since the rotation.
    Previous,
    /// No request has shown that since the rotation.
    Unknown,
    /// The one that it used last has expired or was revoked.
    Invalid,
}

/// What the state keeps of the reports about one gateway.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GatewayDetails {
    pub(crate) name: SmolStr,
    pub(crate) secret: Option<ShownSecret>,
    pub(crate) accounting_secret: Option<ShownSecret>,
    /// A drill has disproved that its load balancer or virtual address takes it to another node.
    pub(crate) has_failed_drill: bool,
    pub(crate) first_seen: Timestamp,
    pub(crate) habits: GatewayHabits,
}

impl GatewayReport {
    /// Says only that `gateway` has sent an Access-Request.
    pub fn of(gateway: RadiusGateway) -> Self {
        Self { gateway, name: SmolStr::default(), via: None, secret: None, is_accounting: false }
    }
}

impl State {
    /// Which secret `gateway` has. `None`: its application has no shared secret.
    pub fn gateway_secret(&self, gateway: RadiusGateway, now: Timestamp) -> Option<SecretStatus> {
        self.client(gateway.client)?.radius()?;
        let Some(details) = self.gateways.coverage.details.get(&gateway) else {
            return Some(SecretStatus::Unknown);
        };
        let of_accounting = self.secret_status(gateway, details.accounting_secret, now);
        if of_accounting == SecretStatus::Previous {
            return Some(of_accounting);
        }
        Some(self.secret_status(gateway, details.secret, now))
    }

    /// Whether `gateway` may stop working when the previous secret of its application ends.
    pub fn may_need_previous_secret(&self, gateway: RadiusGateway, now: Timestamp) -> bool {
        let until = self.client(gateway.client).and_then(|client| client.previous_secret_until());
        let status = || self.gateway_secret(gateway, now);
        until.is_some_and(|until| until > now)
            && !self.blocks_address(gateway.address)
            && matches!(status(), Some(SecretStatus::Previous | SecretStatus::Unknown))
    }

    /// Whether `report` is worth a log entry. Whatever a gateway calls itself, that is so once a day, and
    /// when it changes its secret.
    pub fn is_gateway_news(&self, report: &GatewayReport, node: NodeId, now: Timestamp) -> bool {
        let coverage = &self.gateways.coverage;
        let gateway = report.gateway;
        if !self.has_gateway(gateway) {
            return false;
        }
        if !report.is_accounting && coverage.is_news(gateway, node, now) {
            return true;
        }
        if !coverage.has(gateway) {
            return false;
        }
        let is_via_new = !report.is_accounting
            && report.via.is_some()
            && coverage.of(gateway).iter().any(|it| it.node == node && it.via.is_none());
        let known = coverage.details.get(&gateway).cloned().unwrap_or_default();
        let updated = self.updated_details(report, now);
        is_via_new
            || (known.name.is_empty() && !updated.name.is_empty())
            || known.secret != updated.secret
            || known.accounting_secret != updated.accounting_secret
    }

    pub(crate) fn note_gateway(&mut self, report: &GatewayReport, node: NodeId, now: Timestamp) {
        if !self.is_gateway_news(report, node, now) {
            return;
        }
        let details = self.updated_details(report, now);
        let coverage = &mut self.gateways.coverage;
        coverage.details.insert(report.gateway, details);
        if !report.is_accounting {
            coverage.put(report.gateway, Sighting { node, time: now, via: report.via });
        }
    }

    fn updated_details(&self, report: &GatewayReport, now: Timestamp) -> GatewayDetails {
        let gateway = report.gateway;
        let known = self.gateways.coverage.details.get(&gateway).cloned();
        let mut details =
            known.unwrap_or_else(|| GatewayDetails { first_seen: now, ..Default::default() });
        if !report.name.is_empty() {
            details.name = report.name.clone();
        }
        let secret =
            if report.is_accounting { &mut details.accounting_secret } else { &mut details.secret };
        let known = self.secret_status(gateway, *secret, now);
        let replaces = match (known, self.secret_status(gateway, report.secret, now)) {
            // One device with the new secret says nothing about the others at its address.
            (SecretStatus::Previous, SecretStatus::Current) => {
                !self.has_several_devices(gateway.client, gateway.address)
            }
            (_, SecretStatus::Current | SecretStatus::Previous) => true,
            // The report is from before the rotation.
            (SecretStatus::Current | SecretStatus::Previous, _) => false,
            (SecretStatus::Unknown | SecretStatus::Invalid, _) => report.secret.is_some(),
        };
        if replaces {
            *secret = report.secret;
        }
        details
    }

    fn secret_status(
        &self,
        gateway: RadiusGateway,
        shown: Option<ShownSecret>,
        now: Timestamp,
    ) -> SecretStatus {
        let radius = self.client(gateway.client).and_then(|client| client.radius());
        let Some((radius, shown)) = radius.zip(shown) else { return SecretStatus::Unknown };
        let fingerprint = Some(shown.fingerprint);
        if radius.secret.fingerprint() == fingerprint {
            return SecretStatus::Current;
        }
        let Some(previous) = radius.previous_secret.as_ref().filter(|it| it.until > now) else {
            return SecretStatus::Invalid;
        };
        if shown.was_previous && previous.secret.fingerprint() == fingerprint {
            SecretStatus::Previous
        } else {
            SecretStatus::Unknown
        }
    }
}
