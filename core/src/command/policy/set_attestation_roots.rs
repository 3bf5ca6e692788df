//! Sets the makers whose attestations are trusted.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::command::{Countable, check_count};
use crate::limits::{ATTESTATION_ROOT_BYTES_MAX, ATTESTATION_ROOTS_MAX, ATTESTATION_ROOTS_V4_MAX};
use crate::state::State;
use crate::user::strength::PasskeyGrade;

/// Replaces the certificates that attestations of passkeys must lead to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetAttestationRoots {
    /// The certificates, in DER.
    pub roots: Vec<Arc<[u8]>>,
}

impl SetAttestationRoots {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditAdministrators;
}

impl Apply for SetAttestationRoots {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let has_more = state.rules().explains_attestation;
        let limit = if has_more { ATTESTATION_ROOTS_MAX } else { ATTESTATION_ROOTS_V4_MAX };
        check_count(self.roots.len(), limit, Countable::AttestationRoots)?;
        if !self.roots.iter().all(|root| (1..=ATTESTATION_ROOT_BYTES_MAX).contains(&root.len())) {
            return Err(Refusal::KeyMalformed);
        }
        if state.attestation_roots.iter().any(|root| !self.roots.contains(root)) {
            // A browser does not keep which passkey has vouched for it.
            let strict = state
                .clients()
                .filter(|(_, it)| it.policy.passkeys.needed_grade() == PasskeyGrade::Attested);
            for client in strict.map(|(id, _)| id).collect::<Vec<_>>() {
                state.browsers.end_all_at(client);
            }
        }
        state.attestation_roots = self.roots.as_slice().into();
        Ok(())
    }
}

impl Audited for SetAttestationRoots {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        // A root decides which keys open the console, too.
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "passkey.roots"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("", Target::AttestationRoots)
    }
}
