//! Has the leader order the next certificate before it is due.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Has the leader order the next certificate now. An open order goes on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RenewCertificate {}

impl RenewCertificate {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for RenewCertificate {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        if state.https.acme.is_none() {
            let reason = "the certificate is not managed by ACME; order or upload a new one";
            return Err(Refusal::CertificateInvalid(reason.into()));
        }
        // Otherwise the leader is at work, and must not lose its step.
        if state.https.order.due.is_some() {
            state.change_https().order.due = None;
        }
        Ok(())
    }
}

impl Audited for RenewCertificate {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "certificate.renew"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("HTTPS", Target::Https)
    }
}
