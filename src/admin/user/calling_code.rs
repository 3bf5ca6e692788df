//! The countries of phone numbers, for reports.

use phonenumber::metadata::DATABASE;

/// The calling code of a number in E.164 format. No code is the beginning of another.
pub(crate) fn calling_code(number: &str) -> Option<u16> {
    let mut codes = (2..=4).filter_map(|end| number.get(1..end)?.parse().ok());
    codes.find(|code| DATABASE.region(code).is_some())
}

/// A calling code with its main country, such as `GB +44`.
pub(crate) fn country_of(code: u16) -> String {
    let countries = DATABASE.by_code(&code).unwrap_or_default();
    let main = countries.iter().find(|one| one.is_main_country_for_code()).or(countries.first());
    format!("{} +{code}", main.map_or("", |country| country.id()))
}
