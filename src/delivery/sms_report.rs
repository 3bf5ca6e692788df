//! Reads what providers report about SMS: answers of users, and SMS that did not arrive.

use serde::{Deserialize, Serialize};
use watchword_core::factor::DIGITS_MIN;
use watchword_core::normalize;
use zeroize::Zeroizing;

/// How many words may stand next to a passcode, as in "OK, it is 123456". An answer with more words
/// is automatic, or quotes the text itself, as phones do when a user marks it as disliked.
const WORDS_MAX: usize = 4;
/// From this many digits on, a number without country code identifies one phone.
const NATIONAL_DIGITS_MIN: usize = 7;

/// A provider's report about an SMS. The number has the provider's format, but only digits.
#[derive(Clone, Serialize, Deserialize)]
pub struct SmsReport {
    /// The number.
    pub number: String,
    /// The event.
    pub event: SmsEvent,
}

/// What happened to an SMS.
#[derive(Clone, Serialize, Deserialize)]
pub enum SmsEvent {
    /// The user has answered with an SMS that contains these digits.
    Answered(Zeroizing<String>),
    /// It did not arrive.
    Lost,
}

impl SmsReport {
    /// Reads an SMS from `number`. `None`: it cannot be a passcode.
    pub fn answered(number: &str, text: &str) -> Option<Self> {
        let event = SmsEvent::Answered(passcode(text)?);
        Some(Self { number: digits(number).to_string(), event })
    }

    /// An SMS to `number` did not arrive.
    pub fn lost(number: &str) -> Self {
        Self { number: digits(number).to_string(), event: SmsEvent::Lost }
    }

    /// Whether the report may be about the phone with the E.164 number `number`. Some networks
    /// leave out the country code, and write `0` or `00` first.
    pub fn is_about(&self, number: &str) -> bool {
        let (told, number) = (&*self.number, number.trim_start_matches('+'));
        if let Some(international) = told.strip_prefix("00") {
            return international == number;
        }
        let national = told.strip_prefix('0').unwrap_or(told);
        told == number || national.len() >= NATIONAL_DIGITS_MIN && number.ends_with(national)
    }
}

/// Returns all digits of an answer, if the first ones may be a passcode.
fn passcode(text: &str) -> Option<Zeroizing<String>> {
    let words = text.split(|letter: char| !letter.is_alphabetic());
    let words = words.filter(|word| !word.is_empty()).count();
    // In an answer with words, the digits of the passcode must stand together. Otherwise a date or
    // a phone number would count as one.
    let until = if words > 0 { is_no_digit } else { |_| false };
    let first = text.trim_start_matches(is_no_digit).split(until).next().unwrap_or_default();
    let is_one = words <= WORDS_MAX && digits(first).len() >= usize::from(DIGITS_MIN);
    is_one.then(|| digits(text))
}

fn digits(text: &str) -> Zeroizing<String> {
    Zeroizing::new(text.chars().filter_map(digit).collect())
}

fn is_no_digit(letter: char) -> bool {
    digit(letter).is_none()
}

/// Converts a digit of any script to ASCII.
fn digit(letter: char) -> Option<char> {
    Some(normalize::digit(letter)).filter(char::is_ascii_digit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_may_be_a_passcode_is_one() {
        for (text, expected) in [
            ("123456", Some("123456")),
            (" 123 456\u{200e} ", Some("123456")),
            ("OK, 123456!", Some("123456")),
            ("123456 4711", Some("1234564711")),
            ("١٢٣٤٥٦", Some("123456")),
            ("", None),
            ("Yes", None),
            ("12", None),
            ("Bin bis 24.12.2026 weg", None),
            ("I am driving and will answer later, or call 03022730000", None),
            ("Disliked “Answer this text with 123456 to log in to vpn.”", None),
        ] {
            assert_eq!(passcode(text).as_deref().map(String::as_str), expected, "{text}");
        }
    }

    #[test]
    fn a_number_is_known_however_the_network_writes_it() {
        let is_about = |told: &str, number: &str| SmsReport::lost(told).is_about(number);
        for told in
            ["493022730000", "+49 30 22730000", "004930 22730000", "03022730000", "3022730000"]
        {
            assert!(is_about(told, "+493022730000"), "{told}");
        }
        for told in ["493022730001", "00443022730000", "03022730001", "0000", "", "030000"] {
            assert!(!is_about(told, "+493022730000"), "{told}");
        }
        // Some countries keep the zero after the country code.
        assert!(is_about("0612345678", "+390612345678"));
    }
}
