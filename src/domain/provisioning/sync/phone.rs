//! Phone numbers as people write them into a directory: `0171/234 5678 (private)`.
//!
//! Nobody is there to correct a number, so the library gets only its digits. It would read the
//! letters of a remark as further digits, as on a keypad.

use phonenumber::Metadata;
use phonenumber::metadata::DATABASE;
use watchword_api::calling_code;
use watchword_core::limits::PHONE_DIGITS;
use watchword_core::normalize::digit;
use watchword_core::user::device::{Contact, Phone};

/// The words that stand before an extension.
const EXTENSION_WORDS: [&str; 8] =
    ["x", "ext", "extn", "extension", "#", "dw", "durchwahl", "poste"];

/// Why a text is no phone number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum PhoneError {
    #[error("is not a valid phone number")]
    Invalid,
    #[error("has no country code; add one, or set the default country for the sync source")]
    NoCountry,
}

/// Reads the first number in `text`. `country` is for numbers without a country code, and may be
/// empty. A phone that takes no texts is called, whatever `contact` says.
pub(super) fn read_phone(text: &str, country: &str, contact: Contact) -> Result<Phone, PhoneError> {
    let text: String = text.chars().map(|c| if c == '＋' { '+' } else { digit(c) }).collect();
    let (written, rest) = split_number(&text).ok_or(PhoneError::Invalid)?;
    let country = DATABASE.by_id(country.to_ascii_uppercase().as_str());
    // A slash stands after the area code, or between two numbers.
    let (number, takes_texts) = parse(written, country).or_else(|error| {
        let (first, _) = written.rsplit_once('/').ok_or(error)?;
        parse(first, country).map_err(|_| error)
    })?;
    let extension = extension(rest);
    let phone = Phone {
        number: number.into(),
        contact: if takes_texts && extension.is_empty() { contact } else { Contact::Call },
        extension: extension.into(),
    };
    if phone.is_well_formed() { Ok(phone) } else { Err(PhoneError::Invalid) }
}

/// The first number with its punctuation, and what follows it.
fn split_number(text: &str) -> Option<(&str, &str)> {
    let text = text.get(text.find(|c: char| c == '+' || c.is_ascii_digit())?..)?;
    let mut letters = text.char_indices().skip(1);
    let end = letters.find(|&(_, c)| c.is_alphabetic() || "+,;#|\n".contains(c));
    Some(text.split_at(end.map_or(text.len(), |(end, _)| end)))
}

/// The number in E.164 format, and whether it takes texts.
fn parse(written: &str, country: Option<&Metadata>) -> Result<(String, bool), PhoneError> {
    let digits = |text: &str| text.chars().filter(char::is_ascii_digit).collect::<String>();
    // Only callers in the same country dial the zero of `+49 (0)30`.
    let dialled = digits(&written.replace("(0)", ""));
    let abroad = match written.starts_with('+') {
        true => Some(dialled.as_str()),
        false => after_exit_code(&dialled, country),
    };
    // Given a country, the library would take that country's trunk prefix off a foreign number.
    let (number, country) = match (abroad, country) {
        (Some(abroad), _) => (international(abroad), None),
        // A short number is one within the company.
        (None, _) if dialled.len() < *PHONE_DIGITS.start() => return Err(PhoneError::Invalid),
        (None, Some(_)) => (digits(written), country),
        (None, None) => return Err(PhoneError::NoCountry),
    };
    let mobile = plain_mobile(&number, country).map(|number| (number, true));
    mobile.or_else(|| any_number(&number, country)).ok_or(PhoneError::Invalid)
}

/// The number with these digits, which begin with a country code. Until 2019 a Mexican mobile number
/// had a 1 before its ten digits. Directories still have that form, which the library rejects.
fn international(digits: &str) -> String {
    match digits.strip_prefix("521") {
        Some(national) if national.len() == 10 => format!("+52{national}"),
        _ => format!("+{digits}"),
    }
}

/// A shortcut for a mobile number in its usual form, which most numbers are. The library's parser
/// takes longer than everything else that a run does for a person.
fn plain_mobile(number: &str, country: Option<&Metadata>) -> Option<String> {
    let (country, national) = match country {
        Some(country) => {
            let trunk_prefix = country.national_prefix().unwrap_or_default();
            (country, number.strip_prefix(trunk_prefix).unwrap_or(number))
        }
        None => {
            let code = calling_code(number)?;
            // The main country of a code comes first.
            (*DATABASE.by_code(&code)?.first()?, number.strip_prefix(&format!("+{code}"))?)
        }
    };
    is_mobile(country, national).then(|| format!("+{}{national}", country.country_code()))
}

fn any_number(number: &str, country: Option<&Metadata>) -> Option<(String, bool)> {
    let number = phonenumber::parse(country.and_then(|it| it.id().parse().ok()), number).ok()?;
    let national = number.national().to_string();
    let is_mobile = number.metadata(&DATABASE).is_some_and(|it| is_mobile(it, &national));
    let whole = format!("+{}{national}", number.code().value());
    (is_mobile || number.is_valid()).then_some((whole, is_mobile))
}

fn is_mobile(country: &Metadata, national: &str) -> bool {
    country.descriptors().mobile().is_some_and(|mobile| mobile.is_match(national))
}

/// What follows the digits that lead abroad from `country`. Most countries have `00`.
fn after_exit_code<'a>(dialled: &'a str, country: Option<&Metadata>) -> Option<&'a str> {
    let own = country.and_then(|country| country.international_prefix()?.find(dialled));
    match own.filter(|code| code.start() == 0) {
        Some(code) => dialled.get(code.end()..),
        None => dialled.strip_prefix("00"),
    }
}

/// The digits of the extension with which `rest` begins. Empty if it begins with something else.
fn extension(rest: &str) -> &str {
    let (word, digits) = rest.split_at(rest.find(|c: char| c.is_ascii_digit()).unwrap_or(0));
    let word = word.trim_matches(|c: char| c.is_whitespace() || ",;.:=".contains(c));
    match EXTENSION_WORDS.iter().any(|known| known.eq_ignore_ascii_case(word)) {
        true => digits.split(|c: char| !c.is_ascii_digit()).next().unwrap_or_default(),
        false => "",
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn read(text: &str, country: &str) -> Result<String, PhoneError> {
        let Phone { number, extension, contact } = read_phone(text, country, Contact::Text)?;
        Ok(format!("{number} {contact:?} {extension}").trim_end().to_owned())
    }

    #[test]
    fn a_number_is_read_however_people_write_it() {
        for (text, country) in [
            ("+49 171 2345678", ""),
            ("+49 (0)171 234-56-78", ""),
            ("(+49) 171.234.5678", ""),
            ("+49 0171 2345678", ""),
            ("0049 171 2345678", ""),
            ("0171/2345678", "DE"),
            ("(0)171 2345678", "de"),
            ("Mobil: 0171 2345678 (privat)", "DE"),
            ("tel:+49-171-2345678", ""),
            ("\u{202a}＋４９ 171\u{a0}2345678\u{202c}", ""),
            ("+٤٩ ١٧١ ٢٣٤٥٦٧٨", ""),
            ("0171 2345678 / 0172 7654321", "DE"),
            ("0171 2345678, 0172 7654321", "DE"),
            ("+49 171 2345678 +49 172 7654321", ""),
            // In the United States, 1 is the trunk prefix.
            ("+49 171 2345678", "US"),
            ("011 49 171 2345678", "US"),
        ] {
            assert_eq!(read(text, country).as_deref(), Ok("+491712345678 Text"), "{text:?}");
        }
        assert_eq!(read("(650) 253-0000", "US").as_deref(), Ok("+16502530000 Text"));
    }

    #[test]
    fn a_mexican_mobile_number_loses_its_former_prefix() {
        for text in ["+52 1 55 4123 4567", "0052 1 55 4123 4567", "+52 55 4123 4567"] {
            assert_eq!(read(text, "").as_deref(), Ok("+525541234567 Text"), "{text:?}");
        }
    }

    #[test]
    fn the_shortcut_agrees_with_the_library() {
        for (national, country) in [
            ("07400123456", "GB"),
            ("3123456789", "IT"),
            ("0612345678", "FR"),
            ("16502530000", "US"),
        ] {
            let country = DATABASE.by_id(country);
            let (whole, is_mobile) = any_number(national, country).expect(national);
            assert!(is_mobile, "{national}");
            assert_eq!(plain_mobile(national, country).as_ref(), Some(&whole));
            assert_eq!(plain_mobile(&whole, None), Some(whole));
        }
    }

    #[test]
    fn a_phone_that_takes_no_texts_is_called() {
        for (text, expected) in [
            ("030 22730-000", "+493022730000 Call"),
            ("+39 02 3661 8300", "+390236618300 Call"),
            ("+49 30 22730000 DW 12", "+493022730000 Call 12"),
            ("+1 (650) 253-0000 x123", "+16502530000 Call 123"),
            ("+1 650 253 0000, ext. 123 (office)", "+16502530000 Call 123"),
            ("+1-650-253-0000;ext=123", "+16502530000 Call 123"),
        ] {
            assert_eq!(read(text, "DE").as_deref(), Ok(expected), "{text:?}");
        }
    }

    #[test]
    fn what_is_no_number_is_refused_with_the_reason() {
        for text in ["", "n/a", "+", "47110", "+999 12345678", "ask reception"] {
            assert_eq!(read(text, "DE"), Err(PhoneError::Invalid), "{text:?}");
        }
        assert_eq!(read("0171 2345678", ""), Err(PhoneError::NoCountry));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn no_text_causes_a_panic(text in "[+0-9]{0,20}[0-9 ()/;#xä+]{0,20}", country in "|DE|US|IT") {
            drop(read(&text, &country));
        }
    }
}
