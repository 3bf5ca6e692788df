//! Adds or replaces a shared policy.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::SharedPolicy;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::client::put_client::{authorize_for, check_policy};
use crate::command::refusal::{check_count, check_text};
use crate::command::{
    Apply, ClientFields, Countable, EditClient, Moment, PutClient, RecordDigest, RecordVersion,
    Refusal, Text,
};
use crate::id::PolicyId;
use crate::limits::POLICIES_MAX;
use crate::state::State;

/// Adds a shared policy, or replaces the one with this id. All of its clients change with it, or none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PutPolicy {
    /// Drawn at random by the proposer, or that of the policy to replace.
    pub id: PolicyId,
    /// The policy.
    pub policy: SharedPolicy,
}

impl PutPolicy {
    /// The permission that it needs, besides those to change its clients.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for PutPolicy {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { id, policy: SharedPolicy { ref name, ref rules } } = *self;
        check_text(name, true, Text::PolicyName)?;
        if state.policy_by_name(name).is_some_and(|(other, _)| other != id) {
            return Err(Refusal::PolicyExists(name.clone()));
        }
        let count = state.policies.len() + usize::from(state.policy(id).is_none());
        check_count(count, POLICIES_MAX, Countable::Policies)?;
        let rules = rules.clone().tidied();
        check_policy(&rules.to_policy(), &ClientFields::Sdk)?;

        let mut next = state.clone();
        next.note_expiries(&rules.expiries);
        let outdated = state.clients_with_policy(id).filter(|(_, it)| it.policy.rules() != rules);
        next.policies
            .insert(id, Arc::new(SharedPolicy { name: name.clone(), rules: rules.clone() }));
        for (id, client) in outdated {
            EditClient(PutClient::of(id, client)).apply(&mut next, at).map_err(|refusal| {
                Refusal::PolicyUnfit {
                    client: client.name.clone(),
                    why: refusal.to_string().into(),
                }
            })?;
        }
        *state = next;
        Ok(())
    }
}

impl Audited for PutPolicy {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)?;
        state.clients_with_policy(self.id).try_for_each(|(id, _)| authorize_for(id, state, actor))
    }

    fn action(&self) -> &'static str {
        "policy.set"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.policy.name, Target::Policy(self.id))
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::Policy(self.id, Some(version)))
    }
}
