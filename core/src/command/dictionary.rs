//! Commands about dictionaries.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Countable, Moment, Refusal, Text, check_count, check_text};
use crate::client::dictionary::Dictionary;
use crate::limits::{DICTIONARIES_MAX, DICTIONARY_BYTES_MAX};
use crate::state::State;

/// A dictionary to add, or the replacement for the one with this name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutDictionary {
    /// Unique name.
    pub name: Arc<str>,
    /// Its text.
    pub text: Arc<str>,
    /// The revision of the dictionaries against which the proposer checked it.
    pub if_revision: u64,
}

pub(super) fn put(state: &mut State, at: Moment, put: &PutDictionary) -> Result<(), Refusal> {
    check_revision(state, put.if_revision)?;
    check_text(&put.name, true, Text::DictionaryName)?;
    if put.text.len() > DICTIONARY_BYTES_MAX {
        return Err(Refusal::DictionaryTooLong);
    }
    let is_new = !state.dictionaries.contains_key(&put.name);
    check_count(
        state.dictionaries.len() + usize::from(is_new),
        DICTIONARIES_MAX,
        Countable::Dictionaries,
    )?;
    let dictionary = Dictionary { text: put.text.clone(), revision: at.index };
    state.dictionaries.insert(put.name.clone(), Arc::new(dictionary));
    state.dictionaries_revision = at.index;
    Ok(())
}

pub(super) fn remove(
    state: &mut State,
    at: Moment,
    name: &str,
    if_revision: u64,
) -> Result<(), Refusal> {
    check_revision(state, if_revision)?;
    if state.dictionaries.remove(name).is_none() {
        return Err(Refusal::DictionaryUnknown);
    }
    state.dictionaries_revision = at.index;
    Ok(())
}

/// The dictionaries must agree with each other. The proposer has checked that at this revision.
fn check_revision(state: &State, if_revision: u64) -> Result<(), Refusal> {
    if state.dictionaries_revision == if_revision {
        Ok(())
    } else {
        Err(Refusal::DictionariesChanged)
    }
}
