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
    #[error("the cluster has no certificate to show to the device")]
    NoCertificate,
    #[error("the node cannot use the cluster's certificate: {0}")]
    UnusableCertificate(String),
    #[error("its handshake has ended, or the node that held it has restarted")]
    Unknown,
    #[error("its handshake is lost, because {0}")]
    HolderSilent(String),
    #[error("the device took too long to confirm its login")]
    Overdue,
    #[error("the device stopped answering in the middle of the handshake")]
    Abandoned,
    #[error("the gateway or the device gave up before the login was finished")]
    TimedOut,
    #[error("its handshake had to make room for newer ones")]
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
            Some(device) => format!("{why}; the device's address is {device}"),
            None => why,
        };
        let from = source.ip().to_canonical();
        logins.failed_handshakes.note(client, cause, FailedHandshake { from, why, advice });
    }

    /// A stable name for metrics and logs, never changed once released, and what to do.
    fn name_and_advice(&self) -> (&'static str, &'static str) {
        match self {
            Self::NoCertificate | Self::UnusableCertificate(_) => (
                "no_certificate",
                "PEAP and EAP-TTLS need one certificate for all nodes. Upload one, or order it by ACME.",
            ),
            Self::Unknown | Self::HolderSilent(_) | Self::Overdue => {
                ("lost", "The device begins again. If this happens often, check the nodes' alerts.")
            }
            Self::Abandoned => (
                "abandoned",
                "It may not trust the certificate, or may be out of range. If all devices stop, long \
                 packets may be lost on the way: lower the gateway's Framed-MTU.",
            ),
            Self::TimedOut => (
                "timed_out",
                "Let the gateway wait as long as this application does, for RADIUS and for EAP. If it \
                 does, the user or a directory has not answered in time.",
            ),
            Self::Displaced => (
                "displaced",
                "Thousands of handshakes are unfinished. Look for a device that floods this gateway.",
            ),
            Self::Protocol(Cause::NotOffered(_)) => (
                "method_not_offered",
                "Set the device to one of the application's EAP methods, or add this one if Watchword has it.",
            ),
            Self::Protocol(Cause::CertificateRefused(_) | Cause::HandshakeBrokenOff) => (
                "certificate_refused",
                "Give the device the authority and the name of the cluster's certificate. Windows \
                 also refuses a wildcard as its common name.",
            ),
            Self::Protocol(Cause::Tls(_)) => (
                "tls",
                "The device needs TLS 1.2 or 1.3, and a cipher suite with ECDHE and GCM or ChaCha20.",
            ),
            Self::Protocol(Cause::NameChanged) => (
                "name_changed",
                "Enter only one user name on the device, besides the anonymous one. Without a tunnel, \
                 the gateway must ask for the EAP identity: in strongSwan, set eap_id = %any.",
            ),
            Self::Protocol(Cause::WrongBinding) => (
                "wrong_binding",
                "Look for a foreign access point, and have devices check the certificate.",
            ),
            Self::Protocol(Cause::CannotAsk) => (
                "cannot_ask",
                "Have users type the passcode behind the password. If their devices show prompts, \
                 use PEAP with GTC, and set --passcode-input challenge.",
            ),
            Self::Protocol(Cause::NoProof) => (
                "no_proof",
                "Have the directory send MPPE keys, or use a method without MS-CHAPv2.",
            ),
            Self::Protocol(Cause::BrokenOff | Cause::Refused) => {
                ("broken_off", "The device's own log says why.")
            }
            Self::Protocol(
                Cause::Malformed(_) | Cause::OutOfOrder(_) | Cause::TooLong | Cause::TooManyRounds,
            ) => {
                ("malformed", "Update the device, or check what changes EAP packets on their way.")
            }
        }
    }
}
