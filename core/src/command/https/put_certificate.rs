//! Gives the cluster a certificate that an administrator has brought.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::https::{HttpsCertificate, OrderProgress};
use crate::limits::{HTTPS_CHAIN_BYTES_MAX, SEALED_HTTPS_KEY_BYTES_MAX};
use crate::sealed::Sealed;
use crate::state::State;

/// Replaces the cluster's certificate. It ends ACME, whose next certificate would replace this one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PutCertificate {
    /// The certificate.
    pub certificate: HttpsCertificate,
}

impl PutCertificate {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for PutCertificate {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        check_chain(&self.certificate.chain)?;
        if self.certificate.key.as_bytes().len() > SEALED_HTTPS_KEY_BYTES_MAX {
            return Err(Refusal::CertificateInvalid("the private key is too long".into()));
        }
        let https = state.change_https();
        https.certificate = Some(self.certificate.clone());
        (https.acme, https.order) = (None, OrderProgress::default());
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        vec![&self.certificate.key]
    }
}

impl Audited for PutCertificate {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "certificate.upload"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("HTTPS", Target::Https)
    }
}

pub(super) fn check_chain(chain: &[Arc<[u8]>]) -> Result<(), Refusal> {
    let bytes: usize = chain.iter().map(|one| one.len()).sum();
    if (1..=HTTPS_CHAIN_BYTES_MAX).contains(&bytes) {
        return Ok(());
    }
    let reason = format!(
        "the certificate chain must be 1 to {HTTPS_CHAIN_BYTES_MAX} bytes; remove unrelated CA \
         certificates"
    );
    Err(Refusal::CertificateInvalid(reason.into()))
}
