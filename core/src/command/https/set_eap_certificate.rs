//! Gives EAP a certificate of its own, or removes it.

use std::sync::Arc;

use super::put_certificate::check_chain;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::https::HttpsCertificate;
use crate::limits::SEALED_HTTPS_KEY_BYTES_MAX;
use crate::sealed::Sealed;
use crate::state::State;

/// Sets the certificate for PEAP and EAP-TTLS. The cluster's certificate and its order stay as they are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetEapCertificate {
    /// The certificate. `None`: EAP uses the cluster's.
    pub certificate: Option<HttpsCertificate>,
}

impl SetEapCertificate {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for SetEapCertificate {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        if let Some(HttpsCertificate { chain, key }) = &self.certificate {
            check_chain(chain)?;
            if key.as_bytes().len() > SEALED_HTTPS_KEY_BYTES_MAX {
                return Err(Refusal::CertificateInvalid("the private key is too long".into()));
            }
        }
        // A new revision would make the leader lose its step of an ACME order.
        Arc::make_mut(&mut state.https).eap_certificate = self.certificate.clone();
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        self.certificate.iter().map(|certificate| &certificate.key).collect()
    }
}

impl Audited for SetEapCertificate {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        if self.certificate.is_some() { "certificate.eap_upload" } else { "certificate.eap_remove" }
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("EAP", Target::Https)
    }
}
