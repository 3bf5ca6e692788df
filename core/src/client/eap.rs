//! The EAP methods that the nodes can end themselves, and the certificate of their tunnels.

use crate::https::HttpsCertificate;
use crate::state::State;

/// An EAP method, together with the method inside its tunnel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EapMethod {
    /// EAP-MSCHAPv2 without a tunnel. IKEv2 protects it.
    Mschapv2,
    /// EAP-TTLS with PAP.
    TtlsPap,
    /// PEAP with EAP-MSCHAPv2.
    PeapMschapv2,
    /// PEAP with EAP-GTC.
    PeapGtc,
    /// EAP-TTLS with MS-CHAPv2, also inside EAP.
    TtlsMschapv2,
}

impl EapMethod {
    /// All methods.
    pub const ALL: [Self; 5] =
        [Self::PeapMschapv2, Self::PeapGtc, Self::TtlsPap, Self::TtlsMschapv2, Self::Mschapv2];

    /// Its name in the API and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Mschapv2 => "mschapv2",
            Self::TtlsPap => "ttls-pap",
            Self::PeapMschapv2 => "peap-mschapv2",
            Self::PeapGtc => "peap-gtc",
            Self::TtlsMschapv2 => "ttls-mschapv2",
        }
    }

    /// The method with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|method| method.name().eq_ignore_ascii_case(name))
    }

    /// Whether it runs in TLS, so that the nodes need a certificate.
    pub const fn has_tunnel(self) -> bool {
        !matches!(self, Self::Mschapv2)
    }

    /// Whether it carries the typed text. The others carry a response that was computed from it.
    pub const fn carries_text(self) -> bool {
        matches!(self, Self::TtlsPap | Self::PeapGtc)
    }
}

impl State {
    /// The certificate that all nodes present in PEAP and EAP-TTLS: the dedicated one, or else the
    /// cluster's.
    pub fn presented_eap_certificate(&self) -> Option<&HttpsCertificate> {
        self.https.eap_certificate.as_ref().or(self.https.certificate.as_ref())
    }
}
