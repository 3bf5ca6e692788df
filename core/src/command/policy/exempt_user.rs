//! Exempts one user from the second factor, or ends that.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::{ExemptionScope, UserExemption, built_in};
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::{check_count, check_text};
use crate::command::{Apply, Countable, Moment, Refusal, Text};
use crate::id::UserId;
use crate::limits::USER_EXEMPTIONS_MAX;
use crate::login::access::policy::needs_second;
use crate::login::attempt::Asker;
use crate::state::State;

/// Lets a user in with the first factor alone, at a client or under a shared policy. The user must still be
/// in a group that the client allows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExemptUser {
    /// The user.
    pub user: UserId,
    /// Where.
    pub scope: ExemptionScope,
    /// The exemption, in place of an earlier one. `None` ends it.
    pub exemption: Option<UserExemption>,
}

impl ExemptUser {
    /// The permission that it needs, besides that to edit the user.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for ExemptUser {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let key = (self.user, self.scope);
        state.user(self.user).ok_or(Refusal::UserUnknown)?;
        let Some(exemption) = &self.exemption else {
            return state.user_exemptions.remove(&key).map(drop).ok_or(Refusal::ExemptionUnknown);
        };
        match self.scope {
            ExemptionScope::Client(id) => {
                let client = state.client(id).ok_or(Refusal::ClientUnknown)?;
                if built_in(id).is_some() || needs_second(state, Asker::Client(id)) {
                    return Err(Refusal::ExemptionImpossible(client.name.clone()));
                }
            }
            ExemptionScope::Policy(id) => _ = state.policy(id).ok_or(Refusal::PolicyUnknown)?,
        }
        check_text(&exemption.reason, false, Text::Reason)?;
        check_text(&exemption.by, false, Text::Reason)?;
        let count =
            state.user_exemptions.len() + usize::from(!state.user_exemptions.contains_key(&key));
        check_count(count, USER_EXEMPTIONS_MAX, Countable::UserExemptions)?;
        state.user_exemptions.insert(key, Arc::new(exemption.clone()));
        Ok(())
    }
}

impl Audited for ExemptUser {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)?;
        state.check_permission(actor, Permission::EditUsers, Some(self.user))
    }

    fn action(&self) -> &'static str {
        if self.exemption.is_some() { "user.exempt" } else { "user.unexempt" }
    }

    fn subject(&self, state: &State) -> Subject {
        Subject {
            target: Target::Exemption(self.user, self.scope),
            ..Subject::user(state, self.user)
        }
    }
}
