//! Why a handshake has failed, and what an administrator can do about it.
//!
//! None of this writes to the log or counts against a user. A refused login is not among these: it has
//! its record.

use std::net::SocketAddr;
use std::sync::Arc;

use metrics::counter;
use watchword_auth::{FailedHandshake, Logins};
use watchword_base::log_throttle;
use watchword_core::id::ClientId;
use watchword_eap::Cause;
use watchword_radius::attribute::AttributeType;

use super::{EapReply, Round};
use crate::metrics::EAP_FAILURES;

/// Why a handshake has failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    /// Something in EAP itself.
    #[error(transparent)]
    Protocol(Cause),
    #[error("the cluster has no certificate to present to the device")]
    NoCertificate,
    #[error("the node cannot use the certificate for EAP: {0}")]
    UnusableCertificate(String),
    #[error("the handshake expired, or the node handling it restarted")]
    Unknown,
    #[error("the handshake was interrupted because {0}")]
    HolderSilent(String),
    #[error("the device did not confirm the sign-in in time")]
    Overdue,
    #[error("the device stopped responding during the handshake")]
    Abandoned,
    #[error("the gateway or device timed out before the sign-in completed")]
    TimedOut,
    #[error("the handshake was dropped because too many handshakes are in progress")]
    Displaced,
}

impl Failure {
    /// Reports the failure, and returns the reply to the round that has met it.
    pub(super) fn reject(&self, logins: &Logins, round: Round<'_>) -> Arc<EapReply> {
        self.report(logins, round.client.id, round.source, round.device().as_deref());
        let first = round.packet.first(AttributeType::EAP_MESSAGE).unwrap_or_default();
        Arc::new(EapReply::Reject { message: watchword_eap::failure(first) })
    }

    /// Counts it, keeps it for `application requests`, and logs at most one a second for each cause.
    pub(super) fn report(
        &self,
        logins: &Logins,
        client: ClientId,
        source: SocketAddr,
        device: Option<&str>,
    ) {
        let ((cause, advice), why) = (self.name_and_advice(), self.to_string());
        counter!(EAP_FAILURES, "cause" => cause).increment(1);
        log_throttle::once_a_second(cause, |suppressed| {
            tracing::warn!(%source, device, cause, ?why, suppressed, "EAP handshake failed");
        });
        // Many devices share a gateway, and no user is known yet.
        let why = match device {
            Some(device) => format!("{why}; device address: {device}"),
            None => why,
        };
        let from = source.ip().to_canonical();
        logins.observations.failed_handshakes.note(
            client,
            cause,
            FailedHandshake { from, why, advice },
        );
    }

    /// A stable name for metrics and logs, never changed once released, and what to do.
    fn name_and_advice(&self) -> (&'static str, &'static str) {
        match self {
            Self::NoCertificate | Self::UnusableCertificate(_) => (
                "no_certificate",
                "PEAP and EAP-TTLS require one certificate for all nodes. Upload a certificate, \
                 or order one through ACME.",
            ),
            Self::Unknown | Self::HolderSilent(_) | Self::Overdue => {
                ("lost", "The device will retry. If this happens often, check the node alerts.")
            }
            Self::Abandoned => (
                "abandoned",
                "The device may not trust the certificate, or may be out of range. If all \
                 devices are affected, the network may be dropping large packets. Lower the \
                 gateway's Framed-MTU.",
            ),
            Self::TimedOut => (
                "timed_out",
                "Set the gateway's RADIUS and EAP timeouts to match this application's timeout. \
                 If they already match, the user or a directory did not respond in time.",
            ),
            Self::Displaced => (
                "displaced",
                "Thousands of handshakes are incomplete. Check for a device that is flooding \
                 this gateway.",
            ),
            Self::Protocol(Cause::NotOffered(_)) => (
                "method_not_offered",
                "Configure the device to use one of the application's EAP methods, or enable \
                 this method if Watchword supports it.",
            ),
            Self::Protocol(Cause::CertificateRefused(_) | Cause::HandshakeBrokenOff) => (
                "certificate_refused",
                "Configure the device with the CA and server name of the certificate for EAP. \
                 For Windows, also check the application's certificate warnings.",
            ),
            Self::Protocol(Cause::Tls(_)) => (
                "tls",
                "The device must support TLS 1.2 or 1.3 and a cipher suite with ECDHE and GCM \
                 or ChaCha20. If it fails only with TLS 1.3, set eap.tls13 to 0. If it requires \
                 TLS 1.3, set eap.tls13 to 1.",
            ),
            Self::Protocol(Cause::NameChanged) => (
                "name_changed",
                "Use the same username in all identity fields on the device, except the \
                 anonymous identity. For non-tunnelled EAP methods, the gateway must request \
                 the EAP identity (in strongSwan, set eap_id = %any).",
            ),
            Self::Protocol(Cause::WrongBinding) => (
                "wrong_binding",
                "Check for a rogue access point, and configure devices to validate the server \
                 certificate.",
            ),
            Self::Protocol(Cause::CannotAsk) => (
                "cannot_ask",
                "Have users append the passcode to their password. If their devices can display \
                 prompts, use PEAP with GTC and set the application's passcode input to \
                 challenge.",
            ),
            Self::Protocol(Cause::NoProof) => (
                "no_proof",
                "Configure the directory to send MPPE keys, or use a method without MS-CHAPv2.",
            ),
            Self::Protocol(Cause::BrokenOff | Cause::Refused) => {
                ("broken_off", "Check the device's log for the reason.")
            }
            Self::Protocol(
                Cause::Malformed(_) | Cause::OutOfOrder(_) | Cause::TooLong | Cause::TooManyRounds,
            ) => (
                "malformed",
                "Update the device, or check whether EAP packets are being modified in transit.",
            ),
        }
    }
}
