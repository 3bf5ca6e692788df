//! Passwords in tables, and what other programs write in their place.

use std::hash::{DefaultHasher, Hash, Hasher};

use super::cell::has_word;
use super::{Row, RowError};

/// Words that programs write in brackets where they do not give passwords away.
const MASKS: &str = "hidden redacted masked encrypted password removed unchanged";
/// What programs write where there is no value.
const NOTHING: &str = "n/a #n/a #nv none nan";
/// Fewer rows than this may have one password by chance, or on purpose.
const ALIKE_MIN: u64 = 3;

/// The password of a row, as the user types it.
pub(super) fn read_password(row: &Row<'_>) -> Result<Option<String>, RowError> {
    let Some(password) = row.secret("password") else { return Ok(None) };
    if row.is_padded("password") {
        return Err(RowError::Padded);
    }
    if is_mask(password) {
        return Err(RowError::Masked);
    }
    if is_hash(password) {
        return Err(RowError::Hashed);
    }
    Ok(Some(password.to_owned()))
}

/// Whether another program has hidden the password: `****`, `<hidden>`.
fn is_mask(text: &str) -> bool {
    let is_sign = |sign: char| matches!(sign, '*' | '#' | '•' | '●' | '·' | '∙' | 'x' | 'X');
    let mut letters = text.chars();
    let is_row = letters.next().is_some_and(|first| {
        is_sign(first) && text.chars().count() > 2 && letters.all(|letter| letter == first)
    });
    let text = text.to_lowercase();
    let within = |open: char, close: char| text.strip_prefix(open)?.strip_suffix(close);
    let is_word = |text: &str| text.chars().all(|letter| letter.is_alphabetic() || letter == ' ');
    is_row
        || within('<', '>').is_some_and(is_word)
        || within('[', ']').or_else(|| within('(', ')')).is_some_and(|word| has_word(MASKS, word))
        || has_word(NOTHING, &text)
}

/// Whether the text is a hash in one of the forms that name their function: `$2b$12$…`, `{SSHA}…`.
fn is_hash(text: &str) -> bool {
    let is_name = |name: &str| {
        !name.is_empty()
            && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '-')
    };
    let in_dollars = text.strip_prefix('$').and_then(|rest| rest.split_once('$'));
    let in_braces = text.strip_prefix('{').and_then(|rest| rest.split_once('}'));
    let is_long = |(name, rest): (&str, &str)| is_name(name) && rest.len() > 20;
    in_dollars.is_some_and(is_long) || in_braces.is_some_and(is_long)
}

/// Finds out whether all rows have the same password.
#[derive(Default)]
pub(super) struct Passwords {
    count: u64,
    /// A hash of the first one, as long as the others are the same.
    first: Option<u64>,
}

impl Passwords {
    /// Takes note of the next one.
    pub(super) fn note(&mut self, password: Option<&str>) {
        let Some(password) = password else { return };
        let mut hasher = DefaultHasher::new();
        password.hash(&mut hasher);
        let hash = Some(hasher.finish());
        self.count += 1;
        self.first = if self.count == 1 || self.first == hash { hash } else { None };
    }

    /// What is odd about them, for the administrator.
    pub(super) fn doubt(&self) -> Option<String> {
        let count = self.count;
        (count >= ALIKE_MIN && self.first.is_some()).then(|| {
            format!(
                "all {count} passwords are identical; if this is a placeholder from the export, \
                 anyone who knows it can sign in"
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::Reading;
    use super::super::user::{read_rows, tests::rows};

    fn password(field: &str) -> Result<Option<String>, String> {
        let rows = rows(&format!("username,password\njo,{field}\n"));
        rows.into_iter().next().expect("a row").1.map(|row| row.user.password)
    }

    #[test]
    fn a_password_is_taken_as_the_user_types_it() {
        for (field, expected) in [
            ("correct horse", "correct horse"),
            ("\" blank around \"", " blank around "),
            ("\"\"\"quoted\"\"\"", "\"quoted\""),
            ("=\"0012\"", "0012"),
            ("\"=\"\"0012\"\"\"", "0012"),
            ("$ecret$money", "$ecret$money"),
            ("[Sommer]", "[Sommer]"),
        ] {
            assert_eq!(password(field), Ok(Some(expected.to_owned())), "{field}");
        }
        assert_eq!(password("NULL"), Ok(None));
        let spaced = rows("username, password\njo, secret\n");
        let spaced = spaced[0].1.as_ref().map(|row| row.user.password.as_deref());
        assert_eq!(spaced, Ok(Some("secret")));
    }

    #[test]
    fn what_stands_in_place_of_a_password_is_none() {
        for (field, reason) in [
            ("****", "is masked"),
            ("<hidden>", "is masked"),
            ("#####", "is masked"),
            ("••••••••", "is masked"),
            ("#N/A", "is masked"),
            ("1.23457E+11", "was rounded"),
            ("$2b$12$abcdefghijklmnopqrstuv", "a password hash"),
            ("{SSHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=", "a password hash"),
            (" secret", "leading or trailing spaces"),
        ] {
            let error = password(field).expect_err(field);
            assert!(error.contains(reason), "{field}: {error}");
            assert!(!error.contains(field), "a message contains no passwords: {error}");
        }
        let hashed =
            rows("username,Password (SHA-1)\njo,5baa61e4c9b93f3f0682250b6cf8331b7ee68fd8\n");
        assert!(hashed[0].1.as_ref().is_ok_and(|row| row.user.password.is_none()));
    }

    #[test]
    fn one_password_for_all_is_told() {
        let doubts = |rows: &str| {
            let text = format!("username,password\n{rows}");
            let mut rows = read_rows(text.as_bytes(), &Reading::default()).expect("a heading");
            assert!(rows.by_ref().all(|(_, row)| row.is_ok()));
            rows.doubts()
        };
        assert!(doubts("a,secret\nb,secret\nc,secret\n")[0].starts_with("all 3 passwords"));
        assert_eq!(doubts("a,secret\nb,other\nc,secret\n"), [""; 0]);
        assert_eq!(doubts("a,secret\nb,secret\n"), [""; 0]);
        assert!(doubts("a,one\nb,oth")[0].starts_with("the last line has no line break"));
    }
}
