//! Removes a dictionary.

use std::sync::Arc;

use super::put_dictionary::check_revision;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Removes a dictionary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveDictionary {
    /// The name of the dictionary.
    pub name: Arc<str>,
    /// The revision of the dictionaries at which the proposer checked that no other needs
    /// this one.
    pub if_revision: u64,
}

impl RemoveDictionary {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for RemoveDictionary {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { ref name, if_revision } = *self;
        check_revision(state, if_revision)?;
        if state.dictionaries.remove(name).is_none() {
            return Err(Refusal::DictionaryUnknown);
        }
        state.dictionaries_revision = at.index;
        Ok(())
    }
}

impl Audited for RemoveDictionary {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "dictionary.remove"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.name, Target::Dictionary(self.name.clone()))
    }
}
