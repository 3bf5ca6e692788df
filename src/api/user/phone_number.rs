//! Phone numbers, as people write them.

use std::str::FromStr;

use phonenumber::country;
use phonenumber::metadata::DATABASE;
use watchword_core::user::device::{Contact, Phone};

use crate::{InvalidRequest, PhoneSpec, ProblemCode};

/// The country of numbers that do not name theirs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Country(country::Id);

/// The text names no country.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the country must be a two-letter ISO code, such as DE or GB")]
pub struct CountryError;

impl Country {
    /// The two letters of each country, in their order, with its calling code.
    pub fn all() -> Vec<(&'static str, u16)> {
        let all = DATABASE.iter().map(|country| (country.id(), country.country_code()));
        let mut all: Vec<_> = all.filter(|(id, _)| id.parse::<Self>().is_ok()).collect();
        all.sort_unstable();
        all
    }
}

impl std::fmt::Display for Country {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(self.0.as_ref())
    }
}

impl FromStr for Country {
    type Err = CountryError;

    fn from_str(text: &str) -> Result<Self, CountryError> {
        text.to_ascii_uppercase().parse().map(Self).map_err(|_| CountryError)
    }
}

/// A number as people write it, and its extension.
///
/// Without a `country` the number must name its own.
///
/// # Errors
/// When no phone can have the number or the extension.
pub fn parse_phone(spec: &PhoneSpec, country: Option<Country>) -> Result<Phone, InvalidRequest> {
    let wrong_number = |code: ProblemCode, why: &str| {
        let invalid = InvalidRequest::new(format!("{:?} {why}", spec.number)).at(["number"]);
        invalid.with_code(code).with_value("number", &spec.number)
    };
    // No number within a country begins like this. From most countries, `00` leads abroad.
    let abroad = spec.number.trim().strip_prefix("00").map(|rest| format!("+{rest}"));
    let number = abroad.as_ref().unwrap_or(&spec.number);
    // Given a country, the library would take that country's trunk prefix off a foreign number.
    let country = country.filter(|_| !number.contains('+'));
    let number = phonenumber::parse(country.map(|Country(id)| id), number).map_err(|_| {
        let why = "is not a valid phone number; include the country code, such as +49 30 1234567";
        wrong_number(ProblemCode::PhoneNumberMalformed, why)
    })?;
    if !phonenumber::is_valid(&number) {
        let why = "is not a valid phone number for its country";
        return Err(wrong_number(ProblemCode::PhoneNumberInvalid, why));
    }
    let behind = number.extension().map_or_else(String::new, ToString::to_string);
    let extension =
        if spec.extension.is_empty() { behind } else { spec.extension.replace(' ', "") };
    let phone = Phone {
        number: number.format().mode(phonenumber::Mode::E164).to_string().into(),
        extension: extension.into(),
        contact: spec.contact,
    };
    match phone.is_well_formed() {
        true if !phone.extension.is_empty() && phone.contact != Contact::Call => {
            let reason = "extensions are supported only for voice calls, not for SMS";
            Err(InvalidRequest::new(reason).with_code(ProblemCode::ExtensionNeedsCall))
        }
        true => Ok(phone),
        false => Err(InvalidRequest::new(
            "an extension can contain up to 32 characters: digits, *, # and commas (one-second \
             pause)",
        )
        .with_code(ProblemCode::ExtensionMalformed)),
    }
}

/// The calling code of a number in E.164 format. No code is the beginning of another.
pub fn calling_code(number: &str) -> Option<u16> {
    let mut codes = (2..=4).filter_map(|end| number.get(1..end)?.parse().ok());
    codes.find(|code| DATABASE.region(code).is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn telephone_numbers_are_read_as_people_write_them() {
        let read = |number: &str, extension: &str| {
            let (number, extension) = (number.to_owned(), extension.to_owned());
            let spec =
                PhoneSpec { number, extension, contact: Contact::Call, label: String::new() };
            parse_phone(&spec, None)
                .map(|phone| (phone.number.to_string(), phone.extension.to_string()))
                .ok()
        };
        let berlin =
            |extension: &str| Some(("+493022730".to_owned() + "000", extension.to_owned()));
        assert_eq!(read("+49 (30) 22730-000", ""), berlin(""));
        assert_eq!(read("+49 30 22730000 ext. 12", ""), berlin("12"));
        assert_eq!(read("+49 30 22730000", ", 12 #"), berlin(",12#"));
        for (number, extension) in [
            ("", ""),
            ("030 22730000", ""),
            ("+49", ""),
            ("+999 12345678", ""),
            ("jo", ""),
            ("+49 30 22730000", "x"),
        ] {
            assert_eq!(read(number, extension), None, "{number} {extension}");
        }
        let (number, extension) = ("+49 30 22730000 ext. 12".to_owned(), String::new());
        let texts = PhoneSpec { number, extension, contact: Contact::Text, label: String::new() };
        assert!(parse_phone(&texts, None).is_err(), "a text does not get behind an exchange");
    }

    #[test]
    fn a_number_without_country_is_one_of_the_country_that_is_named() {
        let read = |number: &str, country: &str| {
            let (number, contact) = (number.to_owned(), Contact::Text);
            let spec =
                PhoneSpec { number, contact, extension: String::new(), label: String::new() };
            parse_phone(&spec, country.parse().ok()).map(|phone| phone.number.to_string()).ok()
        };
        let number = Some("+491712345678".to_owned());
        assert_eq!(read("0171 2345678", "de"), number);
        assert_eq!(read("0171 2345678", ""), None);
        assert_eq!(read("0049 171 2345678", ""), number);
        assert_eq!(read("+49 171 2345678", "FR"), number);
        assert_eq!(read("+49 171 2345678", "US"), number, "1 is the trunk prefix there");
        assert_eq!("Germany".parse::<Country>(), Err(CountryError));
    }
}
