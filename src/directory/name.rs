//! The name that Watchword sends to a directory: the one that the user typed.
//!
//! Watchword folds names, so that all spellings of a name are one user. A directory may not: there,
//! `muller` and `müller` can be two users.

use smol_str::SmolStr;
use unicode_normalization::UnicodeNormalization;
use watchword_core::normalize::plain;
use watchword_core::user::name::UserName;

/// The typed name without its domain: `CORP\Müller` and `Müller@corp.example` become `Müller`.
/// `None`: the text is not a name.
pub fn without_domain(typed: &str) -> Option<SmolStr> {
    let user = UserName::canonical(typed).ok()?;
    // Normalise the letters: some keyboards send an accent as a character of its own.
    let text: String = plain(typed).nfkc().collect();
    let name = text.trim();
    let name = name.rsplit_once('\\').map_or(name, |(_, name)| name);
    let name = name.split_once('@').map_or(name, |(name, _)| name).trim();
    // It must still be the same user: Watchword counts the failures under that name.
    let is_same = UserName::canonical(name).is_ok_and(|same| same == user);
    Some(if is_same { name.into() } else { user.text() })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_directory_gets_the_letters_that_were_typed() {
        for (typed, asked) in [
            ("müller", "müller"),
            ("CORP\\Straße", "Straße"),
            (" rene\u{301}e@corp.example ", "renée"),
            ("ALICE", "ALICE"),
            ("\u{200e}Müller٧", "Müller7"),
            ("@corp", "@corp"),
        ] {
            assert_eq!(without_domain(typed).as_deref(), Some(asked), "{typed:?}");
        }
        assert_eq!(without_domain("a\0"), None);
        assert_eq!(without_domain(" "), None);
    }

    proptest! {
        #[test]
        fn it_stays_the_same_user(typed in "[ -~äßÉ\u{301}＠]{0,20}") {
            let asked = without_domain(&typed).map(|name| UserName::canonical(&name));
            prop_assert_eq!(asked, UserName::canonical(&typed).ok().map(Ok));
        }
    }
}
