//! One row of a table, by the names of its columns.

use super::RowError;
use super::attribute::ATTRIBUTE;
use super::cell::{
    bare, formula, is_failure, is_grouped, is_null, is_rounded, is_zero_filled, shown, whole,
};
use super::heading::Heading;
use super::token::KEYS;

/// Columns whose values may be whole numbers.
const NUMBERS: &[&str] =
    &["username", "serial", "phone", "country_code", "digits", "period_seconds", "counter"];

/// One row.
pub(super) struct Row<'a> {
    pub(super) heading: &'a Heading,
    pub(super) fields: &'a [String],
    /// The places of the fields that had blanks around them, if blanks mean something here.
    pub(super) padded: &'a [usize],
}

impl<'a> Row<'a> {
    /// The text in a column, if there is any.
    pub(super) fn get(&self, column: &str) -> Option<&'a str> {
        let place = self.heading.place(column)?;
        let text = match NUMBERS.contains(&column) {
            true => self.number_at(place)?,
            false => bare(self.fields.get(place)?),
        };
        // Databases write `NULL` for an empty field.
        Some(text).filter(|text| !text.is_empty() && !is_null(text))
    }

    /// The text at a place, which may be a whole number.
    pub(super) fn number_at(&self, place: usize) -> Option<&'a str> {
        let text = whole(bare(self.fields.get(place)?));
        Some(text).filter(|text| !text.is_empty())
    }

    /// Returns the field as it is, for passwords. Only what a program has put around it is away.
    pub(super) fn secret(&self, column: &str) -> Option<&'a str> {
        let field = self.fields.get(self.heading.place(column)?)?;
        let text = formula(field).unwrap_or(field);
        Some(text).filter(|text| !text.is_empty() && !is_null(text))
    }

    /// Whether the field has lost blanks that may belong to it.
    pub(super) fn is_padded(&self, column: &str) -> bool {
        self.heading.place(column).is_some_and(|place| self.padded.contains(&place))
    }

    pub(super) fn text(&self, column: &str) -> String {
        self.get(column).unwrap_or_default().to_owned()
    }

    /// Refuses fields that were damaged on the way.
    pub(super) fn check(&self) -> Result<(), RowError> {
        for &(column, place) in &self.heading.columns {
            if let Some(field) = self.fields.get(place) {
                check_cell(column, field)?;
            }
        }
        Ok(())
    }

    /// Reads a yes or no; `None` if the field is empty.
    pub(super) fn is(&self, column: &'static str) -> Result<Option<bool>, RowError> {
        let Some(value) = self.get(column) else { return Ok(None) };
        let read = watchword_core::yes_no::parse(value);
        read.map(Some).ok_or_else(|| bad(column, "yes or no", value))
    }
}

/// Refuses a field of `column` that was damaged on the way.
pub(crate) fn check_cell(column: &'static str, field: &str) -> Result<(), RowError> {
    if field.contains('\u{fffd}') {
        return Err(RowError::Damaged(column));
    }
    let text = bare(field);
    // Messages contain no passwords and no keys.
    let is_key = KEYS.contains(&column);
    if (is_key || column == "password") && is_rounded(text) {
        return Err(RowError::Rounded { column, value: "…E+…".to_owned() });
    }
    if is_key && is_zero_filled(text) {
        return Err(RowError::Rounded { column, value: "…000".to_owned() });
    }
    if column != "password" && is_failure(text) {
        return Err(RowError::Failure { column, value: shown(field) });
    }
    if ["username", "serial", "phone", ATTRIBUTE].contains(&column) && is_rounded(text) {
        return Err(RowError::Rounded { column, value: shown(field) });
    }
    if column == "serial" && is_grouped(text) {
        return Err(RowError::Grouped { column, value: shown(field) });
    }
    Ok(())
}

pub(super) fn bad(column: &'static str, expected: &'static str, value: &str) -> RowError {
    RowError::Field { column, expected, value: shown(value) }
}
