//! The fields of a form that was sent, or of an address.

use std::str::FromStr;

use serde::de::DeserializeOwned;
use watchword_sign_in::PageError;

/// The fields of a form, or of an address.
#[derive(Clone, Default)]
pub(crate) struct FormData(pub(in crate::console) Vec<(String, String)>);

impl FormData {
    pub(in crate::console) fn read(bytes: &[u8]) -> Self {
        // Any bytes are pairs of texts.
        Self(serde_urlencoded::from_bytes(bytes).unwrap_or_default())
    }

    pub(in crate::console) fn of<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        Self(pairs.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
    }

    /// These parameters of a page, with their values.
    pub(in crate::console) fn only<'a>(
        &'a self,
        names: &'a [&'a str],
    ) -> impl Iterator<Item = (&'a str, &'a str)> {
        names.iter().map(|name| (*name, self.get(name)))
    }

    pub(in crate::console) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (&**name, &**value))
    }

    /// All values of this name, as they were sent.
    pub(in crate::console) fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.pairs().filter(move |(one, _)| *one == name).map(|(_, value)| value)
    }

    /// The value, without spaces around it. Empty if there is none.
    pub(in crate::console) fn get(&self, name: &str) -> &str {
        self.all(name).next().unwrap_or_default().trim()
    }

    /// The value, unless it is empty.
    pub(in crate::console) fn given(&self, name: &str) -> Option<&str> {
        Some(self.get(name)).filter(|value| !value.is_empty())
    }

    /// The same, for a request to the API.
    pub(in crate::console) fn text(&self, name: &str) -> Option<String> {
        self.given(name).map(str::to_owned)
    }

    /// A password with all its spaces, unless it is empty.
    pub(in crate::console) fn secret(&self, name: &str) -> Option<String> {
        self.all(name).next().filter(|value| !value.is_empty()).map(str::to_owned)
    }

    pub(in crate::console) fn has(&self, name: &str) -> bool {
        self.given(name).is_some()
    }

    /// The parts of a value between commas or line breaks.
    pub(in crate::console) fn list(&self, name: &str) -> Vec<String> {
        parts(self.get(name).split([',', '\n']))
    }

    /// The lines of a value, for names that may contain commas.
    pub(in crate::console) fn lines(&self, name: &str) -> Vec<String> {
        parts(self.get(name).lines())
    }

    /// The values of the boxes that are ticked under this name.
    pub(in crate::console) fn ticked(&self, name: &str) -> Vec<String> {
        parts(self.all(name))
    }

    /// The words in the search box of the picker with this name.
    pub(in crate::console) fn search(&self, name: &str) -> &str {
        self.get(&format!("{name}-search"))
    }

    /// Whether the form was sent only so that a picker searches.
    pub(in crate::console) fn is_search(&self) -> bool {
        self.has("picker")
    }

    pub(in crate::console) fn number(&self, name: &str) -> Result<u64, PageError> {
        self.parsed(name)
    }

    /// The same for a number of any type.
    pub(in crate::console) fn parsed<T: FromStr>(&self, name: &str) -> Result<T, PageError> {
        parse_number(self.get(name)).map_err(|error| error.in_field(name))
    }

    /// The variant of one of the API's enums that the value names.
    pub(in crate::console) fn choice<T: DeserializeOwned>(
        &self,
        name: &str,
    ) -> Result<T, PageError> {
        let chosen = serde_json::from_value(self.get(name).into());
        chosen.map_err(|error| PageError::refused(format!("{name}: {error}")).in_field(name))
    }

    /// The same, unless the value is empty.
    pub(in crate::console) fn optional_choice<T: DeserializeOwned>(
        &self,
        name: &str,
    ) -> Result<Option<T>, PageError> {
        self.has(name).then(|| self.choice(name)).transpose()
    }

    /// The number, unless the value is empty.
    pub(in crate::console) fn optional_number(&self, name: &str) -> Result<Option<u64>, PageError> {
        self.optional_parsed(name)
    }

    /// The same for a number of any type.
    pub(in crate::console) fn optional_parsed<T: FromStr>(
        &self,
        name: &str,
    ) -> Result<Option<T>, PageError> {
        self.has(name).then(|| self.parsed(name)).transpose()
    }
}

pub(in crate::console) fn parse_number<T: FromStr>(text: &str) -> Result<T, PageError> {
    text.parse().map_err(|_| PageError::refused(format!("{text:?} is not a whole number")))
}

fn parts<'a>(parts: impl Iterator<Item = &'a str>) -> Vec<String> {
    parts.map(str::trim).filter(|part| !part.is_empty()).map(str::to_owned).collect()
}
