//! The countries of phone numbers, for reports.

use phonenumber::metadata::DATABASE;

/// A calling code with its main country, such as `GB +44`.
pub fn country_of(code: u16) -> String {
    let countries = DATABASE.by_code(&code).unwrap_or_default();
    let main = countries.iter().find(|one| one.is_main_country_for_code()).or(countries.first());
    format!("{} +{code}", main.map_or("", |country| country.id()))
}
