//! Tables, as a part of a page and as a file.

use std::borrow::Cow;
use std::io;

use askama::Template;
use watchword_base::output::csv::{self, Dialect};

use crate::console::component::sort::{SortLink, is_descending};
use crate::console::component::{Action, Actions, Prose, Tone, capital, figure};
use crate::console::shared::request::ConsoleRequest;

/// On a narrow screen, a cell with more characters stands below its heading, not beside it.
const SHORT_CHARS_MAX: usize = 40;

/// Rows under headings.
#[derive(Template)]
#[template(path = "console/table.html")]
pub(crate) struct Table {
    columns: Vec<String>,
    rows: Vec<Vec<Cell>>,
    /// What the page says if there is no row.
    otherwise: Cow<'static, str>,
    /// For each column, if the table can be sorted.
    links: Vec<Option<SortLink>>,
}

impl Table {
    pub(crate) fn new(columns: &[&str], rows: impl IntoIterator<Item = Vec<Cell>>) -> Self {
        let columns = columns.iter().map(ToString::to_string).collect();
        let rows = rows.into_iter().collect();
        Self { columns, rows, otherwise: "No items found.".into(), links: Vec::new() }
    }

    pub(crate) fn otherwise(self, otherwise: impl Into<Cow<'static, str>>) -> Self {
        Self { otherwise: otherwise.into(), ..self }
    }

    /// Lets people sort it by each column. For a table that has all rows of its list, and is not live.
    pub(crate) fn sortable(mut self, cx: &ConsoleRequest) -> Self {
        let link = |column: &String| {
            (!Self::is_quiet(column))
                .then(|| SortLink::new(cx, &column.to_lowercase().replace(' ', "-")))
        };
        self.links = self.columns.iter().map(link).collect();
        let is_sorted =
            |link: &Option<SortLink>| link.as_ref().is_some_and(|it| it.order.is_some());
        if let Some(column) = self.links.iter().position(is_sorted) {
            self.rows.sort_by_cached_key(|row| row.get(column).map(Cell::sort_key));
            if is_descending(&cx.query) {
                self.rows.reverse();
            }
        }
        self
    }

    /// For one page of a long list, which the nodes sort. `keys` has, for each column by which they
    /// can, the value of the parameter `sort`.
    pub(crate) fn sorted_by_nodes<'a>(
        mut self,
        cx: &ConsoleRequest,
        keys: impl IntoIterator<Item = Option<&'a str>>,
    ) -> Self {
        self.links = keys.into_iter().map(|key| Some(SortLink::new(cx, key?))).collect();
        self
    }

    fn link(&self, column: &str) -> Option<&SortLink> {
        self.links.get(self.columns.iter().position(|one| one == column)?)?.as_ref()
    }

    /// Whether only screen readers need this heading.
    fn is_quiet(column: &str) -> bool {
        ["Select", "Actions"].contains(&column)
    }

    /// The rows as a file for Excel, or as a later part of one without the headings.
    pub(crate) fn csv(&self, has_heading: bool) -> io::Result<Vec<u8>> {
        let rows = self.rows.iter().map(|row| row.iter().map(Cell::in_file).collect());
        let rows: Vec<Vec<_>> = rows.collect();
        match has_heading {
            true => csv::write(Dialect::Excel, &self.columns, &rows),
            false => csv::write_more(Dialect::Excel, &rows),
        }
    }
}

/// Names, each with a value.
#[derive(Template)]
#[template(path = "console/facts.html")]
pub(crate) struct Facts {
    facts: Vec<(String, Cell)>,
}

impl Facts {
    /// Leaves out those without a value.
    pub(crate) fn new(facts: impl IntoIterator<Item = (&'static str, String)>) -> Self {
        let facts = facts.into_iter().filter(|(_, value)| !value.is_empty());
        Self::of_cells(facts.map(|(name, value)| (name.to_owned(), Cell::text(value))))
    }

    pub(crate) fn of_cells(facts: impl IntoIterator<Item = (String, Cell)>) -> Self {
        Self { facts: facts.into_iter().collect() }
    }
}

/// One value.
#[derive(Template, Default)]
#[template(path = "console/cell.html")]
pub(crate) struct Cell {
    text: String,
    /// What a file has for it, unless it is text.
    value: Option<csv::Cell>,
    note: String,
    is_note_inline: bool,
    tone: Option<Tone>,
    to: Option<String>,
    /// The name that a box selects for the form `bulk`.
    choice: Option<String>,
    /// What that box selects, unless its name says so.
    label: Option<String>,
    is_ticked: bool,
    actions: Option<Actions>,
    /// Whether it has a button that copies the text.
    is_copyable: bool,
    /// Whether it says too little without its heading, although it is a pill.
    is_labelled: bool,
}

impl Cell {
    pub(crate) fn text(text: impl Into<String>) -> Self {
        Self { text: text.into(), ..Self::default() }
    }

    /// A text to enter in another program.
    pub(crate) fn copyable(text: impl Into<String>) -> Self {
        Self { is_copyable: true, ..Self::text(text) }
    }

    pub(crate) fn number(number: u64) -> Self {
        Self { value: Some(csv::Cell::Number(number)), ..Self::text(figure(number)) }
    }

    pub(crate) fn percent(share: u64) -> Self {
        Self { value: Some(csv::Cell::Percent(share)), ..Self::text(format!("{share} %")) }
    }

    /// A time or a day, as the API writes it.
    pub(crate) fn time(time: &str) -> Self {
        Self { value: Some(csv::Cell::Time(time.to_owned())), ..Self::text(time) }
    }

    /// The day of a time.
    pub(crate) fn day(time: &str) -> Self {
        Self::time(time.split_once('T').map_or(time, |(day, _)| day))
    }

    pub(crate) fn pill(tone: Tone, text: &str) -> Self {
        Self { tone: Some(tone), ..Self::text(capital(text)) }
    }

    pub(crate) fn choice(name: &str) -> Self {
        Self { choice: Some(name.to_owned()), ..Self::default() }
    }

    /// A box that is ticked at first. `label` says what its `value` stands for.
    pub(crate) fn ticked(value: &str, label: String) -> Self {
        Self::tick(value, label, true)
    }

    /// The same, ticked or not.
    pub(crate) fn tick(value: &str, label: String, is_ticked: bool) -> Self {
        Self { label: Some(label), is_ticked, ..Self::choice(value) }
    }

    pub(crate) fn actions(actions: impl IntoIterator<Item = Action>) -> Self {
        Self { actions: Some(Actions::small(actions)), ..Self::default() }
    }

    /// A menu of actions for the record called `about`.
    pub(crate) fn menu(about: &str, actions: impl IntoIterator<Item = Action>) -> Self {
        let menu = Actions::small([]).with_menu("Manage", about, actions);
        Self { actions: Some(menu), ..Self::default() }
    }

    /// As a link to a page, if there is one.
    pub(crate) fn to(self, to: impl Into<Option<String>>) -> Self {
        Self { to: to.into().filter(|_| !self.text.is_empty()), ..self }
    }

    /// With a second, smaller line.
    pub(crate) fn note(self, note: impl Into<String>) -> Self {
        Self { note: note.into(), ..self }
    }

    /// The same on the same line, for dense lists.
    pub(crate) fn aside(self, note: impl Into<String>) -> Self {
        Self { is_note_inline: true, ..self.note(note) }
    }

    /// With its heading beside it, on a narrow screen.
    pub(crate) fn labelled(self) -> Self {
        Self { is_labelled: true, ..self }
    }

    /// Whether it needs its heading beside it, on a narrow screen.
    fn is_bare(&self) -> bool {
        let is_plain = self.tone.is_none() && (self.to.is_none() || self.is_number());
        !self.text.is_empty() && (is_plain || self.is_labelled)
    }

    /// Whether it needs the whole width of a narrow screen.
    fn is_long(&self) -> bool {
        self.text.chars().count() + self.note.chars().count() > SHORT_CHARS_MAX
    }

    fn is_day(&self) -> bool {
        matches!(&self.value, Some(csv::Cell::Time(time)) if !time.contains('T'))
    }

    fn is_number(&self) -> bool {
        matches!(self.value, Some(csv::Cell::Number(_)))
    }

    /// Numbers are sorted by their value. Times are written so that their texts can be sorted.
    fn sort_key(&self) -> (Option<u64>, String) {
        match self.value {
            Some(csv::Cell::Number(number) | csv::Cell::Percent(number)) => {
                (Some(number), String::new())
            }
            _ => (None, self.text.to_lowercase()),
        }
    }

    fn in_file(&self) -> csv::Cell {
        self.value.clone().unwrap_or_else(|| csv::Cell::Text(self.text.clone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_has_plain_numbers_and_no_formula() {
        let row = vec![Cell::text("=1+1"), Cell::number(1_234), Cell::percent(5)];
        let file = Table::new(&["name", "count", "share"], [row]).csv(true).expect("a file");
        let wanted = "\u{feff}name\tcount\tshare\r\n'=1+1\t1234\t5%\r\n";
        assert_eq!(file, wanted.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>());
    }
}
