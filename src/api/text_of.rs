//! Values that are one string in JSON, in a syntax of their own.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;
use std::str::FromStr;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

/// A `T` as it was written in a request, an answer, a flag or a configuration file.
///
/// It is parsed where its meaning is needed. So the node alone refuses an invalid value, and the command
/// line can send and show values that only another release knows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct TextOf<T>(String, PhantomData<T>);

impl<T: FromStr + fmt::Display> TextOf<T> {
    /// Prints `value`.
    pub fn new(value: T) -> Self {
        Self(value.to_string(), PhantomData)
    }

    /// The value.
    ///
    /// # Errors
    /// If this release does not know the text.
    pub fn parse(&self) -> Result<T, T::Err> {
        self.0.parse()
    }
}

impl<T> TextOf<T> {
    /// The text, to show it.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl<T> From<&str> for TextOf<T> {
    fn from(text: &str) -> Self {
        Self(text.to_owned(), PhantomData)
    }
}

impl<T> Default for TextOf<T> {
    fn default() -> Self {
        Self::from("")
    }
}

impl<T> PartialEq<&str> for TextOf<T> {
    fn eq(&self, text: &&str) -> bool {
        self.0 == *text
    }
}

impl<T> fmt::Display for TextOf<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

impl<T> JsonSchema for TextOf<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        String::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        String::json_schema(generator)
    }
}
