//! Dictionaries: the names of RADIUS attributes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::limits::DICTIONARY_BYTES_MAX;

use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Items, Json, NoContent};

operations! {
    tag: "Settings";
    service: Applications;

    /// List RADIUS dictionaries.
    ListDictionaries: GET "/dictionaries" {
        audience: Needs(SeeClients),
        answer: Items<DictionaryView>,
    }

    /// Add or replace a dictionary.
    PutDictionary: POST "/dictionaries" {
        audience: Needs(EditClients),
        influence: Everybody,
        body: Json<DictionarySpec>,
        answer: Json<DictionaryView>,
    }

    /// Show a dictionary.
    ShowDictionary: GET "/dictionaries/{name}" {
        audience: Needs(SeeClients),
        path: { name: String },
        answer: Json<DictionaryView>,
    }

    /// Remove a dictionary.
    RemoveDictionary: DELETE "/dictionaries/{name}" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }

    /// Find RADIUS attributes by name.
    FindAttributes: GET "/attributes/{text}" {
        audience: Needs(SeeClients),
        path: { text: String },
        answer: Items<AttributeView>,
    }
}

/// A dictionary to add, or the replacement for the one with this name.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DictionarySpec {
    /// Unique name.
    #[schemars(transform = schema::name)]
    pub name: String,
    /// Its text, in the syntax of FreeRADIUS.
    #[schemars(length(min = 1, max = DICTIONARY_BYTES_MAX))]
    pub text: String,
}

/// A dictionary as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DictionaryView {
    /// Name.
    pub name: String,
    /// Its length.
    pub bytes: usize,
    /// The lines that were ignored, and why.
    pub notes: Vec<String>,
    /// Its text, if the request asked for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
}

/// An attribute as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AttributeView {
    /// Name.
    pub name: String,
    /// Its number: `11`, `26.9.1`, `241.1`.
    pub number: String,
    /// The vendor's name.
    pub vendor: Option<String>,
    /// The type of its value.
    pub data_type: String,
    /// The named values that may be written for it, with their numbers.
    pub values: Vec<(String, u64)>,
    /// Whether it may have a tag, as the attributes of tunnels do.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_tag: bool,
    /// Whether its value is hidden on the wire.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_secret: bool,
}
