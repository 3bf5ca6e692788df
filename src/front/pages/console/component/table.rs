//! Tables, as a part of a page and as a file.

use askama::Template;

use crate::console::component::{Action, Actions, Prose, Tone, capital, figure};

/// Rows under headings.
#[derive(Template)]
#[template(path = "console/table.html")]
pub(crate) struct Table {
    columns: Vec<String>,
    rows: Vec<Vec<Cell>>,
    /// What the page says if there is no row.
    otherwise: &'static str,
}

impl Table {
    pub(crate) fn new(columns: &[&str], rows: impl IntoIterator<Item = Vec<Cell>>) -> Self {
        let columns = columns.iter().map(ToString::to_string).collect();
        Self { columns, rows: rows.into_iter().collect(), otherwise: "There are none." }
    }

    pub(crate) fn otherwise(self, otherwise: &'static str) -> Self {
        Self { otherwise, ..self }
    }

    /// Whether only screen readers need this heading.
    fn is_quiet(column: &str) -> bool {
        ["Select", "Actions"].contains(&column)
    }

    /// The rows as CSV (RFC 4180), perhaps under the headings.
    pub(crate) fn csv(&self, has_heading: bool) -> Result<Vec<u8>, csv::Error> {
        // Without this mark, spreadsheets take the file for another encoding.
        let mark = if has_heading { "\u{feff}" } else { "" };
        let mut file = csv::WriterBuilder::new()
            .terminator(csv::Terminator::CRLF)
            .from_writer(Vec::from(mark));
        if has_heading {
            file.write_record(&self.columns)?;
        }
        self.rows.iter().try_for_each(|row| file.write_record(row.iter().map(Cell::in_file)))?;
        file.into_inner().map_err(|error| error.into_error().into())
    }
}

/// Names, each with a value.
#[derive(Template)]
#[template(path = "console/facts.html")]
pub(crate) struct Facts {
    facts: Vec<(&'static str, Cell)>,
}

impl Facts {
    /// Leaves out those without a value.
    pub(crate) fn new(facts: impl IntoIterator<Item = (&'static str, String)>) -> Self {
        let facts = facts.into_iter().filter(|(_, value)| !value.is_empty());
        Self { facts: facts.map(|(name, value)| (name, Cell::text(value))).collect() }
    }
}

/// One value.
#[derive(Template, Default)]
#[template(path = "console/cell.html")]
pub(crate) struct Cell {
    text: String,
    number: Option<u64>,
    note: String,
    tone: Option<Tone>,
    to: Option<String>,
    /// The name that a box selects for the form `bulk`.
    choice: Option<String>,
    actions: Option<Actions>,
}

impl Cell {
    pub(crate) fn text(text: impl Into<String>) -> Self {
        Self { text: text.into(), ..Self::default() }
    }

    pub(crate) fn number(number: u64) -> Self {
        Self { number: Some(number), ..Self::text(figure(number)) }
    }

    pub(crate) fn pill(tone: Tone, text: &str) -> Self {
        Self { tone: Some(tone), ..Self::text(capital(text)) }
    }

    pub(crate) fn choice(name: &str) -> Self {
        Self { choice: Some(name.to_owned()), ..Self::default() }
    }

    pub(crate) fn actions(actions: impl IntoIterator<Item = Action>) -> Self {
        Self { actions: Some(Actions::small(actions)), ..Self::default() }
    }

    /// As a link to a page, if there is one.
    pub(crate) fn to(self, to: impl Into<Option<String>>) -> Self {
        Self { to: to.into().filter(|_| !self.text.is_empty()), ..self }
    }

    /// With a second, smaller line.
    pub(crate) fn note(self, note: impl Into<String>) -> Self {
        Self { note: note.into(), ..self }
    }

    /// Whether it needs its heading beside it, on a narrow screen.
    fn is_bare(&self) -> bool {
        !self.text.is_empty() && self.tone.is_none() && (self.to.is_none() || self.number.is_some())
    }

    /// Strangers choose the names with which they try to log in, and a spreadsheet runs what looks
    /// like a formula.
    fn in_file(&self) -> String {
        match self.number {
            Some(number) => number.to_string(),
            None if self.text.trim_start().starts_with(['=', '+', '-', '@']) => {
                format!("'{}", self.text)
            }
            None => self.text.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_has_plain_numbers_and_no_formula() {
        let table =
            Table::new(&["name", "count"], [vec![Cell::text("=1+1, \"x\""), Cell::number(1_234)]]);
        let file = String::from_utf8(table.csv(true).expect("a file")).expect("text");
        assert_eq!(file, "\u{feff}name,count\r\n\"'=1+1, \"\"x\"\"\",1234\r\n");
    }
}
