//! Starts, changes or ends the ordering of certificates by ACME.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::https::{Acme, OrderProgress};
use crate::limits::ACME_NAMES_MAX;
use crate::sealed::Sealed;
use crate::state::State;

/// Has the leader order a certificate now, and renew it from then on. The present certificate stays
/// until the new one is there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetAcme {
    /// Where and what to order. `None`: order no more.
    pub acme: Option<Box<Acme>>,
}

impl SetAcme {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for SetAcme {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        if self.acme.as_ref().is_some_and(|it| !(1..=ACME_NAMES_MAX).contains(&it.names.len())) {
            let reason =
                format!("a certificate order must contain 1 to {ACME_NAMES_MAX} hostnames");
            return Err(Refusal::CertificateInvalid(reason.into()));
        }
        let https = state.change_https();
        (https.acme, https.order) = (self.acme.as_deref().cloned(), OrderProgress::default());
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        self.acme.iter().flat_map(|acme| [&acme.account_key, &acme.certificate_key]).collect()
    }
}

impl Audited for SetAcme {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        if self.acme.is_some() { "certificate.order" } else { "certificate.stop" }
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("HTTPS", Target::Https)
    }
}
