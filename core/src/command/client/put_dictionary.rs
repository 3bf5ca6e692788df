//! Adds or replaces a dictionary.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::dictionary::Dictionary;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::{check_count, check_text};
use crate::command::{Apply, Countable, Moment, Refusal, Text};
use crate::limits::{DICTIONARIES_MAX, DICTIONARY_BYTES_MAX};
use crate::state::State;

/// Adds or replaces a dictionary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PutDictionary {
    /// Unique name.
    pub name: Arc<str>,
    /// Its text.
    pub text: Arc<str>,
    /// The revision of the dictionaries against which the proposer checked it.
    pub if_revision: u64,
}

impl PutDictionary {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditClients;
}

impl Apply for PutDictionary {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        check_revision(state, self.if_revision)?;
        check_text(&self.name, true, Text::DictionaryName)?;
        if self.text.len() > DICTIONARY_BYTES_MAX {
            return Err(Refusal::DictionaryTooLong);
        }
        let is_new = !state.dictionaries.contains_key(&self.name);
        check_count(
            state.dictionaries.len() + usize::from(is_new),
            DICTIONARIES_MAX,
            Countable::Dictionaries,
        )?;
        let dictionary = Dictionary { text: self.text.clone(), revision: at.index };
        state.dictionaries.insert(self.name.clone(), Arc::new(dictionary));
        state.dictionaries_revision = at.index;
        Ok(())
    }
}

impl Audited for PutDictionary {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "dictionary.add"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.name, Target::Dictionary(self.name.clone()))
    }
}

/// The dictionaries must agree with each other. The proposer has checked that at this revision.
pub(super) fn check_revision(state: &State, if_revision: u64) -> Result<(), Refusal> {
    if state.dictionaries_revision == if_revision {
        Ok(())
    } else {
        Err(Refusal::DictionariesChanged)
    }
}
