//! The languages of messages and calls.

use std::fmt;
use std::str::FromStr;

/// A language by its two letters (ISO 639-1): `de`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Language(pub(crate) [u8; 2]);

/// The text names no language.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the language must be a two-letter code, such as en")]
pub struct LanguageError;

impl Language {
    /// English. All built-in texts exist in it.
    pub const ENGLISH: Self = Self(*b"en");
    /// German. All built-in texts exist in it.
    pub const GERMAN: Self = Self(*b"de");
    /// Spanish. All built-in texts exist in it.
    pub const SPANISH: Self = Self(*b"es");
    /// French. All built-in texts exist in it.
    pub const FRENCH: Self = Self(*b"fr");
    /// The languages of the built-in texts, in the order in which tables of texts list them.
    pub const BUILT_IN: [Self; 4] = [Self::ENGLISH, Self::GERMAN, Self::SPANISH, Self::FRENCH];

    /// Takes this language's item from a row of such a table. Other languages get the English one.
    pub fn pick<T>(self, [english, german, spanish, french]: [T; 4]) -> T {
        match self {
            Self::GERMAN => german,
            Self::SPANISH => spanish,
            Self::FRENCH => french,
            _ => english,
        }
    }
}

impl FromStr for Language {
    type Err = LanguageError;

    fn from_str(text: &str) -> Result<Self, LanguageError> {
        let letters: [u8; 2] = text.as_bytes().try_into().map_err(|_| LanguageError)?;
        let is_lower = letters.iter().all(u8::is_ascii_lowercase);
        if is_lower { Ok(Self(letters)) } else { Err(LanguageError) }
    }
}

impl fmt::Display for Language {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|letter| write!(f, "{}", char::from(*letter)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_language_has_two_small_letters() {
        assert_eq!("de".parse(), Ok(Language::GERMAN));
        assert_eq!(Language::GERMAN.to_string(), "de");
        for other in ["", "d", "deu", "DE", "d1", "ß"] {
            assert_eq!(other.parse::<Language>(), Err(LanguageError), "{other:?}");
        }
    }
}
