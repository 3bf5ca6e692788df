//! Refuses local passwords that an attacker would try early (NIST SP 800-63B, section 3.1.1.2).
//!
//! Only a password that somebody chooses is checked. Existing and imported ones keep working.

use std::collections::BTreeSet;

use watchword_base::compiled_here;
use watchword_core::normalize::plain;
use watchword_directory::NewPasswordError;
use zeroize::Zeroizing;
use zxcvbn::{Score, zxcvbn};

use crate::{Error, Factors};

/// A password with fewer different characters is a pattern, such as `12121212`.
const DIFFERENT_CHARACTERS_MIN: usize = 5;
/// A shorter name counts only as a word of its own. Active Directory has the same limit.
const NAME_CHARACTERS_MIN: usize = 3;
/// At least 100 million guesses, far more than the lockout allows.
const SCORE_MIN: Score = Score::Three;
/// How much of a password is rated. The time for that grows much faster than the length.
const RATED_CHARACTERS_MAX: usize = 32;

/// The names of the user whose password is chosen.
#[derive(Clone, Copy)]
pub struct PasswordOwner<'a> {
    /// The username, perhaps with a domain.
    pub username: &'a str,
    /// May be empty.
    pub full_name: &'a str,
    /// The email address. May be empty.
    pub mail: &'a str,
}

impl Factors {
    /// Checks that `password` has none of its owner's names in it, and is hard to guess.
    ///
    /// # Errors
    /// When it cannot be rated.
    #[compiled_here]
    pub async fn check_password_strength(
        &self,
        password: &str,
        owner: PasswordOwner<'_>,
    ) -> Result<Result<(), NewPasswordError>, Error> {
        let password = Zeroizing::new(plain(password));
        if is_too_simple(&password, owner) {
            return Ok(Err(NewPasswordError::TooSimple));
        }
        let organisation = self.decider.look(|state| state.settings().portal_name());
        let context = context_words(owner, &organisation);
        let rating = watchword_cluster::off_thread(move || is_guessable(&password, &context));
        if rating.await.map_err(|_| Error::Password)? {
            return Ok(Err(NewPasswordError::Guessable));
        }
        Ok(Ok(()))
    }

    /// Whether the passphrase of a backup is easy to guess.
    ///
    /// # Errors
    /// When it cannot be rated.
    #[compiled_here]
    pub async fn is_passphrase_guessable(&self, passphrase: &str) -> Result<bool, Error> {
        let nobody = PasswordOwner { username: "", full_name: "", mail: "" };
        Ok(self.check_password_strength(passphrase, nobody).await?.is_err())
    }
}

fn is_too_simple(password: &str, owner: PasswordOwner<'_>) -> bool {
    let password = Zeroizing::new(password.to_lowercase());
    if password.chars().collect::<BTreeSet<_>>().len() < DIFFERENT_CHARACTERS_MIN {
        return true;
    }
    // A domain is no name of the user, and "com" is part of many words.
    let account = owner.username.rsplit('\\').next().and_then(|name| name.split('@').next());
    let names = plain(&format!("{} {}", account.unwrap_or_default(), owner.full_name));
    words(&names.to_lowercase()).any(|name| contains_name(&password, name))
}

fn contains_name(password: &str, name: &str) -> bool {
    match name.chars().count() {
        NAME_CHARACTERS_MIN.. => password.contains(name),
        2 => words(password).any(|word| word.trim_matches(char::is_numeric) == name),
        _ => false,
    }
}

/// What an attacker who knows the account would try, besides common words.
fn context_words(owner: PasswordOwner<'_>, organisation: &str) -> Vec<String> {
    let texts = [owner.username, owner.full_name, owner.mail, organisation, "watchword"];
    let parts = texts.into_iter().flat_map(words);
    texts.into_iter().chain(parts).filter(|it| !it.is_empty()).map(plain).collect()
}

fn is_guessable(password: &str, context: &[String]) -> bool {
    // zxcvbn finds words in the lower-case password, and expects them at the same positions.
    let rated = password.chars().filter(|letter| letter.to_lowercase().len() == 1);
    let rated = Zeroizing::new(rated.take(RATED_CHARACTERS_MAX).collect::<String>());
    let context: Vec<_> = context.iter().map(String::as_str).collect();
    zxcvbn(&rated, &context).score() < SCORE_MIN
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    fn is_refused(password: &str, username: &str) -> bool {
        let owner =
            PasswordOwner { username, full_name: "Zoë Okafor", mail: "zo@initech.example" };
        is_too_simple(password, owner) || is_guessable(password, &context_words(owner, "Globex"))
    }

    #[test]
    fn common_and_personal_passwords_are_refused() {
        for password in [
            "password123",
            "P@ssw0rd2020",
            "qwertyuiop12",
            "iloveyouiloveyou",
            "kim-is-great-1",
            "WhatAboutKIM?!",
            "0k@f0r1985",
            "Globex2020!",
            "Initech123!",
        ] {
            assert!(is_refused(password, "kim"), "{password}");
        }
        assert!(is_refused("jo-is-great-1", "CORP\\jo"));
    }

    #[test]
    fn passphrases_and_random_passwords_are_accepted() {
        for password in [
            "correct horse",
            "enjoy comet lantern",
            "9f3a1c07be5d2e84",
            "日本の冬は寒くて長いですね",
        ] {
            assert!(!is_refused(password, "jo@example.com"), "{password}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 64,
            rng_seed: RngSeed::Fixed(1),
            ..ProptestConfig::default()
        })]

        #[test]
        fn username_is_refused_anywhere_in_any_case(
            name in "[a-z]{3,8}",
            before in "[ -~]{0,12}",
            after in "[ -~]{0,12}",
        ) {
            let password = format!("{before}{}{after}", name.to_uppercase());
            prop_assert!(is_refused(&password, &name));
        }

        #[test]
        fn any_text_is_rated_without_a_panic(password in "(\\PC|[İẞ٣a-c1@]|pass|1999){0,30}") {
            is_guessable(&password, &["İz".to_owned()]);
        }
    }
}
