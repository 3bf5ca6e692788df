//! Dictionaries: the names of RADIUS attributes.
//!
//! All dictionaries must agree with each other. This module checks that, against the revision for
//! which it proposes the change. The state only keeps the texts.

use std::borrow::Cow;
use std::sync::{Arc, LazyLock};

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, AttributeView, DictionaryView};
use watchword_base::compiled_here;
use watchword_base::text::with_plain_ends;
use watchword_core::Command;
use watchword_core::command::{PutDictionary, RemoveDictionary};
use watchword_core::limits::DICTIONARY_BYTES_MAX;
use watchword_core::state::State;
use watchword_radius::dictionary::{Definition, Dictionary, DictionaryError, Note};

use crate::Applications;

/// Attributes that one search finds.
const FOUND_MAX: usize = 500;

/// Parsed once, because every view of an application needs it.
static BUILT_IN: LazyLock<Result<Dictionary, DictionaryError>> =
    LazyLock::new(|| Dictionary::read([]).map(|(names, _)| names));

#[compiled_here]
impl Handler<api::PutDictionary> for Applications {
    async fn handle(&self, caller: &Caller, op: api::PutDictionary) -> Result<DictionaryView> {
        let spec = op.body;
        // Check this before reading anything of the text.
        if spec.text.len() > DICTIONARY_BYTES_MAX {
            return Err(watchword_core::Refusal::DictionaryTooLong.into());
        }
        let name = spec.name.trim();
        // A program that has failed leaves such a file.
        if spec.text.trim().is_empty() {
            return Err(AdminError::field(
                "text",
                format!(
                    "the dictionary file is empty; if dictionary {name} is no longer needed, \
                     remove it instead"
                ),
            ));
        }
        let state = caller.state().await?;
        // So line numbers are those that an editor shows.
        let text = with_plain_ends(&spec.text);
        let (_, notes) = read(texts(&state, name).chain([(name, &*text)]))
            .map_err(|error| error.in_field("text"))?;
        let put = PutDictionary {
            name: name.into(),
            text: text.as_str().into(),
            if_revision: state.dictionaries_revision(),
        };
        caller.propose(Command::PutDictionary(put)).await?;
        Ok(view(name, &text, &notes))
    }
}

#[compiled_here]
impl Handler<api::ListDictionaries> for Applications {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ListDictionaries,
    ) -> Result<Vec<DictionaryView>> {
        let state = caller.state_for(api::ListDictionaries::NEEDS).await?;
        let (_, notes) = read(texts(&state, ""))?;
        Ok(texts(&state, "").map(|(name, text)| view(name, text, &notes)).collect())
    }
}

#[compiled_here]
impl Handler<api::ShowDictionary> for Applications {
    async fn handle(&self, caller: &Caller, op: api::ShowDictionary) -> Result<DictionaryView> {
        let name = op.name.as_str();
        let state = caller.state_for(api::ShowDictionary::NEEDS).await?;
        let found = state.dictionary(name).ok_or_else(|| unknown(name))?;
        Ok(DictionaryView { text: Some(found.text.to_string()), ..view(name, &found.text, &[]) })
    }
}

/// Removes a dictionary. Settings that were written with its names stay as they are.
#[compiled_here]
impl Handler<api::RemoveDictionary> for Applications {
    async fn handle(&self, caller: &Caller, op: api::RemoveDictionary) -> Result<()> {
        let name = op.name.as_str();
        let state = caller.state().await?;
        state.dictionary(name).ok_or_else(|| unknown(name))?;
        read(texts(&state, name)).map_err(|error| {
            AdminError::Conflict(format!("dictionary {name} is in use: {error}"))
        })?;
        let if_revision = state.dictionaries_revision();
        caller.propose(RemoveDictionary { name: name.into(), if_revision }.into()).await
    }
}

#[compiled_here]
impl Handler<api::FindAttributes> for Applications {
    async fn handle(&self, caller: &Caller, op: api::FindAttributes) -> Result<Vec<AttributeView>> {
        let dictionary = names(&caller.state_for(api::FindAttributes::NEEDS).await?)?;
        let found = dictionary.find(&op.text).take(FOUND_MAX);
        Ok(found.map(|definition| attribute_view(&dictionary, definition)).collect())
    }
}

/// The names in the dictionaries of `state`. If this release does not understand them, it uses the
/// built-in table alone, and shows some attributes by their numbers.
pub fn names(state: &State) -> Result<Cow<'static, Dictionary>> {
    if state.dictionaries().next().is_some()
        && let Ok((names, _)) = read(texts(state, ""))
    {
        return Ok(Cow::Owned(names));
    }
    BUILT_IN.as_ref().map(Cow::Borrowed).map_err(|error| AdminError::invalid(error.to_string()))
}

fn read<'a>(
    files: impl IntoIterator<Item = (&'a str, &'a str)>,
) -> Result<(Dictionary, Vec<Note>)> {
    Dictionary::read(files).map_err(|error| AdminError::invalid(error.to_string()))
}

/// Name and text of all dictionaries except one.
fn texts<'a>(state: &'a State, but: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
    let all = state.dictionaries().map(|(name, dictionary)| (&**name, &*dictionary.text));
    all.filter(move |(name, _)| *name != but)
}

fn unknown(name: &str) -> AdminError {
    AdminError::NotFound { what: "dictionary", name: name.to_owned() }
}

fn view(name: &str, text: &str, notes: &[Note]) -> DictionaryView {
    let notes = notes.iter().filter(|note| note.file == name).map(ToString::to_string);
    DictionaryView { name: name.to_owned(), bytes: text.len(), notes: notes.collect(), text: None }
}

fn attribute_view(dictionary: &Dictionary, definition: &Arc<Definition>) -> AttributeView {
    let vendor = definition.number.vendor.and_then(|number| dictionary.vendor(number));
    AttributeView {
        name: definition.name.clone(),
        number: definition.number.to_string(),
        vendor: vendor.map(str::to_owned),
        data_type: definition.data_type.name(),
        has_tag: definition.has_tag,
        is_secret: definition.encryption.is_some(),
        values: definition.value_names().map(|(number, name)| (name.to_owned(), number)).collect(),
    }
}
