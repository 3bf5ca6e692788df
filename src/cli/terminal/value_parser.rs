//! Parsers for options that take one of a few words.

use std::ffi::OsStr;

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use clap::{Arg, Command};
use serde::de::DeserializeOwned;
use watchword_core::yes_no;

/// Accepts one of the words in `allowed`, and converts it with serde.
pub(crate) fn words<T>(allowed: &'static [&'static str]) -> impl TypedValueParser<Value = T>
where
    T: DeserializeOwned + Clone + Send + Sync + 'static,
{
    PossibleValuesParser::new(allowed)
        .try_map(|word| serde_json::from_value(serde_json::Value::String(word)))
}

/// Help and completions offer `yes` and `no`. Scripts also write `True`, `1` and the like.
pub(crate) fn yes_or_no() -> impl TypedValueParser<Value = bool> {
    YesOrNo
}

#[derive(Clone)]
struct YesOrNo;

impl YesOrNo {
    const WORDS: [&str; 2] = ["yes", "no"];
}

impl TypedValueParser for YesOrNo {
    type Value = bool;

    fn parse_ref(
        &self,
        command: &Command,
        flag: Option<&Arg>,
        value: &OsStr,
    ) -> Result<bool, clap::Error> {
        match value.to_str().and_then(yes_no::parse) {
            Some(is_yes) => Ok(is_yes),
            // For its error message.
            None => PossibleValuesParser::new(Self::WORDS)
                .map(|word| word == "yes")
                .parse_ref(command, flag, value),
        }
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(Self::WORDS.into_iter().map(PossibleValue::new)))
    }
}
