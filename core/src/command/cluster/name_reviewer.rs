//! Names the owner who reviews a long gap; see [`crate::gap::review`].

use crate::access::actor::Actor;
use crate::access::owner::is_owner;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::id::UserId;
use crate::state::State;

/// Releases the roles of one owner. Those of the owner who was named before are held again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NameReviewer {
    /// The owner.
    pub user: UserId,
}

impl Apply for NameReviewer {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        if !state.is_under_review() {
            return Err(Refusal::NoOpenReview);
        }
        let name = state.user(self.user).ok_or(Refusal::UserUnknown)?.name.as_str().into();
        if !is_owner(state.grants(self.user)) {
            return Err(Refusal::ReviewerNotOwner(name));
        }
        state.check_admitted(self.user)?;
        state.name_reviewer(self.user);
        Ok(())
    }
}

impl Audited for NameReviewer {
    /// Only root knows more than the state about who is still an owner.
    fn authorize(&self, _: &State, actor: &Actor) -> Result<(), Refusal> {
        match actor {
            Actor::Node(_) | Actor::Local { .. } => Ok(()),
            _ => Err(Refusal::NotPermitted(Permission::EditAdministrators)),
        }
    }

    fn action(&self) -> &'static str {
        "restore_review.owner"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::person(state, self.user)
    }
}
