//! The columns that hold additional attributes of users.
//!
//! A cell is one value, whatever signs it has. An attribute with several values takes several columns of
//! the same name.

use watchword_api::AttributeValues;
use watchword_core::limits::ATTRIBUTE_VALUES_MAX;
use watchword_core::user::attribute::{GIVEN_NAME, SURNAME, check_name};

use super::cell::{bare, is_null};
use super::heading::Heading;
use super::row::check_cell;
use super::{Row, RowError};

/// What stands before the name of an attribute in the header row.
pub const ATTRIBUTE_PREFIX: &str = "attribute:";
/// What messages call such a column.
pub(super) const ATTRIBUTE: &str = "an attribute";
/// The known columns that are attributes, too.
const NAME_PARTS: [(&str, &str); 2] = [("first_name", GIVEN_NAME), ("last_name", SURNAME)];

/// The attribute of each column that holds one, and the column's place. `columns` are the known ones.
pub(super) fn places(cells: &[String], columns: &[(&str, usize)]) -> Vec<(String, usize)> {
    let named = cells.iter().enumerate().filter_map(|(place, cell)| {
        Some((bare(cell).to_lowercase().strip_prefix(ATTRIBUTE_PREFIX)?.trim().to_owned(), place))
    });
    let mut all: Vec<_> = named.collect();
    for (column, name) in NAME_PARTS {
        let found = columns.iter().find(|(known, _)| *known == column);
        if let Some((_, place)) = found
            && all.iter().all(|(other, _)| other != name)
        {
            all.push((name.to_owned(), *place));
        }
    }
    all
}

/// Refuses a header row with which no row could be stored.
pub(super) fn check_heading(heading: &Heading) -> Result<(), RowError> {
    if heading.attributes.len() > ATTRIBUTE_VALUES_MAX {
        return Err(RowError::AttributeColumns(ATTRIBUTE_VALUES_MAX));
    }
    Ok(heading.attributes.iter().try_for_each(|(name, _)| check_name(name))?)
}

/// The attributes of a row. One whose cells are empty has no values, which removes it in an update. `None`:
/// the table has no such column.
pub(super) fn read_attributes(row: &Row<'_>) -> Result<Option<AttributeValues>, RowError> {
    let mut all = AttributeValues::new();
    for (name, place) in &row.heading.attributes {
        let field = row.fields.get(*place).map_or("", String::as_str);
        check_cell(ATTRIBUTE, field)?;
        let (values, value) = (all.entry(name.clone()).or_default(), bare(field));
        if !value.is_empty() && !is_null(value) && values.iter().all(|other| other != value) {
            values.push(value.to_owned());
        }
    }
    Ok((!all.is_empty()).then_some(all))
}

#[cfg(test)]
mod tests {
    use super::super::Reading;
    use super::super::user::{read_rows, tests::rows};

    fn read(text: &str) -> Result<String, String> {
        let row = rows(text).into_iter().next().expect("a row").1?;
        let all = row.user.attributes.into_iter().flatten();
        let all = all.map(|(name, values)| format!("{name}={}", values.join("|")));
        Ok(all.collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn names_and_attributes_are_read_in_the_usual_spellings() {
        for heading in
            ["First Name,Last Name", "givenName,sn", "Forename,family_name", "Vorname,Nachname"]
        {
            let text = format!("username,{heading}\njo,Jo,Doe\n");
            assert_eq!(read(&text).as_deref(), Ok("given_name=Jo surname=Doe"), "{heading}");
        }
        let text = "username,Attribute: Office,attribute:office,attribute:status\njo,A;B,C,NULL\n";
        assert_eq!(read(text).as_deref(), Ok("office=A;B|C status="));
    }

    #[test]
    fn damaged_cells_short_rows_and_bad_names_are_refused() {
        for (row, says) in
            [("jo,#N/A", "export error"), ("jo,2.6E+12", "rounded"), ("jo", "expected 2 fields")]
        {
            let error = read(&format!("username,attribute:badge\n{row}\n")).expect_err(row);
            assert!(error.contains(says), "{error}");
        }
        let heading = "username,attribute:cost centre\n".as_bytes();
        assert!(read_rows(heading, &Reading::default()).is_err());
    }
}
