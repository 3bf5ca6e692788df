//! Canonical user names.
//!
//! `user`, `DOMAIN\user` and `user@domain` are one user with one set of failure counters. So are
//! all spellings that differ in case, Unicode form, accents, invisible marks, the script of their
//! digits or the number of blanks. Every name is made canonical before it is looked up or counted;
//! otherwise an attacker gets a fresh budget of guesses for each spelling.
//!
//! Accents, marks and repeated blanks are removed because directories ignore them (RFC 4518 section
//! 2): there, `jo` and `jó` have one password, and so have `jo doe` and `jo  doe`.

use std::fmt;

use smol_str::{SmolStr, StrExt};
use unicode_normalization::UnicodeNormalization;

use crate::limits::USER_NAME_BYTES_MAX;
use crate::normalize::{digit, is_blank, is_mark};

/// A user name in its one canonical form: NFKC, case folded, without domain, accents and invisible
/// marks, with ASCII digits and single blanks.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UserName(pub(crate) SmolStr);

/// Why a text cannot be a user name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    /// No character is left.
    #[error("the username is empty")]
    Empty,
    /// More than [`USER_NAME_BYTES_MAX`] bytes.
    #[error("the username exceeds {USER_NAME_BYTES_MAX} bytes")]
    TooLong,
    /// It contains a control character or an invisible formatting character.
    #[error("the username contains a control or invisible character")]
    Invisible,
    /// Several people have it; see [`crate::user::name_index`].
    #[error("multiple users have this username; include the domain, such as user@example.org")]
    Shared,
    /// A user has it, but with another domain; see [`crate::user::naming::matching`].
    #[error("the user with this username is in a different domain")]
    OtherDomain,
}

impl UserName {
    /// Makes `presented` canonical.
    ///
    /// # Errors
    /// Fails when nothing visible is left, or the text is too long.
    pub fn canonical(presented: &str) -> Result<Self, NameError> {
        Self::folded(presented, as_meant)
    }

    /// Folds a name as the first release does. At its feature level, an entry must mean what it
    /// means there.
    ///
    /// # Errors
    /// As [`UserName::canonical`].
    pub fn first_canonical(presented: &str) -> Result<Self, NameError> {
        Self::folded(presented, |name| name)
    }

    /// The canonical name of a user whom the first release added.
    pub(crate) fn folded_anew(&self) -> Self {
        Self::canonical(&self.0).unwrap_or_else(|_| self.clone())
    }

    fn folded(presented: &str, read: fn(String) -> String) -> Result<Self, NameError> {
        if presented.len() > USER_NAME_BYTES_MAX {
            return Err(NameError::TooLong);
        }
        // A shortcut for the usual names, which lose only their domain and their case.
        let is_usual = |name: &str| {
            let fits =
                |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'-');
            !name.is_empty() && name.bytes().all(fits)
        };
        let bare = if is_usual(presented) { presented } else { without_domain(presented.trim()) };
        if presented.is_ascii() && is_usual(bare) {
            return Ok(Self(bare.to_ascii_lowercase_smolstr()));
        }
        let mut name = presented.to_owned();
        // Folding can yield characters that normalise further (and the reverse), so go on until
        // nothing changes. Three rounds suffice for every assigned character; the bound is a guard.
        for _ in 0..8 {
            let next = read(fold(&name));
            if next == name {
                break;
            }
            name = next;
        }
        if name.is_empty() {
            return Err(NameError::Empty);
        }
        if name.len() > USER_NAME_BYTES_MAX {
            return Err(NameError::TooLong);
        }
        if name.chars().any(is_invisible) {
            return Err(NameError::Invisible);
        }
        Ok(Self(name.into()))
    }

    /// The name of a user that is canonical together with its domain; see [`crate::user::name_index`].
    pub(crate) fn whole(name: SmolStr) -> Self {
        Self(name)
    }

    /// Whether a client may let the name `presented` pass although no user has it. Only ASCII names
    /// may: a directory may treat other letters as equal by its own rules, so the name may belong
    /// to one of its users.
    pub fn may_pass_unknown(presented: &str) -> bool {
        Self::first_canonical(presented).is_ok_and(|name| name.0.is_ascii())
    }

    /// The canonical text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The canonical text, to be kept.
    pub fn text(&self) -> SmolStr {
        self.0.clone()
    }
}

impl fmt::Display for UserName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for UserName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, f)
    }
}

fn fold(text: &str) -> String {
    if text.is_ascii() {
        // A shortcut for ASCII, which nearly every name is. The general case below gives the same.
        return without_domain(text.trim()).to_ascii_lowercase();
    }
    let text: String = text.nfkc().collect();
    without_case(without_domain(text.trim()))
}

/// Any text as names are compared: without case, accents and invisible marks. It keeps its domain.
pub fn comparable(text: &str) -> String {
    match text.is_ascii() {
        true => text.to_ascii_lowercase(),
        false => as_meant(without_case(&text.nfkc().collect::<String>())),
    }
}

/// Folds the case of normalised text, and removes its accents.
fn without_case(text: &str) -> String {
    // Upper, then lower, character by character: close to Unicode's full case folding (the German
    // sharp s becomes "ss", both small sigmas become one) and independent of locale and context.
    let folded = text.chars().flat_map(char::to_uppercase).flat_map(char::to_lowercase);
    without_accents(folded.nfkd()).nfkc().collect()
}

/// Removes invisible marks, writes digits in ASCII, and replaces each run of blanks, of whatever
/// kind, by one space. Tabs and line breaks stay: no name has them.
fn as_meant(name: String) -> String {
    if name.is_ascii() && !name.contains("  ") {
        return name;
    }
    let name: String = name.chars().filter(|c| !is_mark(*c)).map(digit).collect();
    let words = name.split(is_blank).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join(" ")
}

/// Decomposed text without the accents of Latin letters. In other scripts, such marks are letters
/// of their own.
fn without_accents(text: impl Iterator<Item = char>) -> impl Iterator<Item = char> {
    text.scan(false, |after_latin, c| {
        if *after_latin && matches!(c, '\u{300}'..='\u{36f}') {
            return Some(None);
        }
        // These letters have a stroke through them, which Unicode does not decompose.
        let bare = match c {
            'ø' => 'o',
            'ł' => 'l',
            'đ' => 'd',
            'ħ' => 'h',
            'ŧ' => 't',
            'ı' => 'i',
            other => other,
        };
        *after_latin = bare.is_ascii_alphabetic();
        Some(Some(bare))
    })
    .flatten()
}

/// Removes the domain from `DOMAIN\user` and `user@domain`. A name that is only a domain stays as
/// it is, so that it cannot become the name of another user.
fn without_domain(name: &str) -> &str {
    let name = match name.rsplit_once('\\') {
        Some((_, user)) if !user.is_empty() => user,
        _ => name,
    };
    match name.split_once('@') {
        Some((user, _)) if !user.trim().is_empty() => user.trim(),
        _ => name.trim(),
    }
}

fn is_invisible(c: char) -> bool {
    c.is_control()
        || matches!(c,
            '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{115f}' | '\u{1160}' | '\u{17b4}' | '\u{17b5}'
            | '\u{180b}'..='\u{180f}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{3164}' | '\u{fe00}'..='\u{fe0f}' | '\u{feff}'
            | '\u{ffa0}' | '\u{fff0}'..='\u{fffd}' | '\u{1d173}'..='\u{1d17a}'
            | '\u{e0000}'..='\u{e0fff}')
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_shortcut_changes_nothing(text in r"[aB7.@\\ -]{1,30}") {
            // With one character beyond ASCII, which folding drops, the name takes the general way.
            prop_assert_eq!(canonical(&text), canonical(&format!("{text}\u{2003}")));
        }
    }

    fn canonical(text: &str) -> Result<String, NameError> {
        UserName::canonical(text).map(|name| name.as_str().to_owned())
    }

    #[test]
    fn every_spelling_of_a_user_is_one_name() {
        for spelling in [
            "alice",
            "ALICE",
            " Alice ",
            "CORP\\alice",
            "alice@corp.example",
            "ａｌｉｃｅ",
            "corp\\ALICE@x",
        ] {
            assert_eq!(canonical(spelling).as_deref(), Ok("alice"), "{spelling}");
        }
        for (one, other) in [
            ("Straße", "STRASSE"),
            ("ΟΔΟΣ", "οδος"),
            ("e\u{301}va", "\u{c9}VA"),
            ("jó", "JO"),
            ("Øre", "ore"),
            ("Łukasz", "lukasz"),
        ] {
            assert_eq!(canonical(one), canonical(other));
        }
        for spelling in ["jo doe", "jo  doe", "jo\u{a0}\u{2003}doe", " CORP\\jo   doe @x"] {
            assert_eq!(canonical(spelling).as_deref(), Ok("jo doe"), "{spelling:?}");
        }
        for spelling in ["al\u{ad}ice7", "\u{200e}alice٧", "alice\u{200b}۷\u{feff}"] {
            assert_eq!(canonical(spelling).as_deref(), Ok("alice7"), "{spelling:?}");
        }
        assert_ne!(canonical("jo doe"), canonical("jodoe"));
        assert_ne!(canonical("йод"), canonical("иод"), "marks of other scripts tell letters apart");
    }

    #[test]
    fn what_is_no_name_is_refused() {
        assert_eq!(canonical(""), Err(NameError::Empty));
        assert_eq!(canonical("  "), Err(NameError::Empty));
        assert_eq!(canonical("\u{200e}"), Err(NameError::Empty));
        for name in ["a\0", "jo\tdoe", "jo \n doe", "a\u{fffd}", "a\u{115f}"] {
            assert_eq!(canonical(name), Err(NameError::Invisible), "{name:?}");
        }
        assert_eq!(canonical(&"x".repeat(254)), Err(NameError::TooLong));
    }

    proptest! {
        #[test]
        fn canonical_is_idempotent_and_never_panics(text in any::<String>()) {
            if let Ok(name) = UserName::canonical(&text) {
                prop_assert_eq!(UserName::canonical(name.as_str()), Ok(name.clone()));
            }
        }

        #[test]
        fn ascii_names_fold_as_all_others(text in "[ -~]{0,40}") {
            // With one character beyond ASCII, which folding drops, the name takes the general way.
            prop_assert_eq!(fold(&text), fold(&format!("{text}\u{2003}")));
        }

        #[test]
        fn case_never_makes_another_user(text in "[a-zA-Zà-ÿÀ-Þ0-9._-]{1,40}") {
            prop_assert_eq!(canonical(&text), canonical(&text.to_uppercase()));
            prop_assert_eq!(canonical(&text), canonical(&text.to_lowercase()));
        }
    }
}
