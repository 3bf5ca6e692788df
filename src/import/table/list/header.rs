//! The header of a list, and the rows below it.

use std::ops::Range;

use super::entry::{CellKind, Clues, ListCell, Unplaced};
use super::{is_content, line, recipient};
use crate::table::SEPARATORS;
use crate::table::cell::has_word;
use crate::table::columns::TITLE_LINES_MAX;
use crate::table::heading::{Column, folded};
use crate::table::record::{RawRecord, split};
use crate::table::user::{NAME, PERSON};

/// Headings under which people write usernames as well as full names.
const USERS: &str = "user account benutzer utilisateur usuario utente employee leaver person \
                     mitarbeiter nombre employeename";
/// Headings of a list of one column, which may continue as a title: `Leavers in March`.
const TITLES: &str = "users usernames accounts employees leavers names emails";
/// Headings of email addresses that an import does not know.
const ADDRESSES: &str = "primarysmtpaddress primaryemail workemail";
/// A heading that contains one of these is about somebody else.
const SUPERIORS: [&str; 5] = ["manager", "supervisor", "vorgesetzte", "sponsor", "approver"];
/// A longer line is no header, in bytes.
const HEADER_BYTES_MAX: usize = 16 * 1024;

/// What a column says about the user of a row, the most reliable first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Username,
    /// A username, an address or a full name.
    User,
    Mail,
    FullName,
    /// The same as `User`, or a surname beside a first name.
    Name,
    LastName,
    FirstName,
    /// It is about somebody else.
    Superior,
}

enum Layout {
    Separated {
        separator: char,
        is_padded: bool,
    },
    /// Each column begins at one of these positions on a screen.
    Aligned(Vec<usize>),
}

/// A line that names columns.
pub(super) struct Header {
    layout: Layout,
    names: Vec<String>,
    /// The columns that we know, with their places, in the order of their roles.
    columns: Vec<(Role, usize)>,
    is_underlined: bool,
}

/// Returns the index of the first header: the line that names most columns, above all rows.
pub(super) fn find(lines: &[String], is_username: &dyn Fn(&str) -> bool) -> Option<usize> {
    let content = lines.iter().enumerate().filter(|(_, line)| is_content(line));
    let mut best = None;
    let mut most = 0;
    for (index, text) in content.take(TITLE_LINES_MAX + 1) {
        let header = Header::at(lines, index);
        let has_heading_first = header.as_ref().is_some_and(|it| it.place_is_known(0));
        let is_user = line::fields(text).first().is_some_and(|cell| is_username(cell));
        if is_user && !has_heading_first {
            break;
        }
        let Some(header) = header else { continue };
        let is_title =
            best.is_some_and(|above: usize| lines.get(above).is_some_and(|it| is_title(it)));
        if header.columns.len() > most || is_title && !is_user {
            most = header.columns.len();
            best = Some(index);
        }
    }
    best
}

impl Header {
    /// Reads the line at `index` as a header, in the way that finds most columns.
    pub(super) fn at(lines: &[String], index: usize) -> Option<Self> {
        let text = lines.get(index)?;
        if text.contains('@') || text.len() > HEADER_BYTES_MAX {
            return None;
        }
        let rule = lines.get(index + 1).filter(|line| is_rule(line));
        let readings = SEPARATORS.into_iter().filter_map(|it| Self::separated(text, it));
        let readings = readings.chain(Self::aligned(text, rule.map(String::as_str)));
        let best = readings.max_by_key(|header| (header.columns.len(), header.width()))?;
        let best = Self { is_underlined: rule.is_some(), ..best };
        // In a row, `Manager` is a job title.
        (best.has_users() || best.place_is_known(0)).then_some(best)
    }

    fn separated(text: &str, separator: char) -> Option<Self> {
        let RawRecord { fields, padded, flaw: None, .. } = split(text, separator) else {
            return None;
        };
        Some(Self::new(Layout::Separated { separator, is_padded: !padded.is_empty() }, fields))
    }

    /// PowerShell underlines each heading. Our own tables have two blanks between them.
    fn aligned(text: &str, rule: Option<&str>) -> Option<Self> {
        let starts = match rule {
            Some(rule) => starts(rule, 1),
            None => starts(text, 2),
        };
        if starts.len() < 2 || text.contains(SEPARATORS) {
            return None;
        }
        let names = (0..starts.len()).map(|place| on_screen(text, span(&starts, place)));
        let names = names.map(|name| name.trim().to_owned()).collect();
        Some(Self::new(Layout::Aligned(starts), names))
    }

    fn new(layout: Layout, names: Vec<String>) -> Self {
        let roles = names.iter().enumerate().filter_map(|(place, name)| Some((role(name)?, place)));
        let mut columns: Vec<_> = roles.collect();
        if columns.is_empty() && matches!(names.as_slice(), [only] if is_title(only)) {
            columns.push((Role::User, 0));
        }
        columns.sort_unstable();
        Self { layout, names, columns, is_underlined: false }
    }

    pub(super) fn width(&self) -> usize {
        self.names.len()
    }

    /// `None`: blanks align the columns.
    pub(super) fn separator(&self) -> Option<char> {
        match self.layout {
            Layout::Separated { separator, .. } => Some(separator),
            Layout::Aligned(_) => None,
        }
    }

    /// Whether the line cannot be a row: `user` may be a username, and `User` his full name.
    pub(super) fn is_certain(&self) -> bool {
        let mut roles = self.columns.iter().map(|(role, _)| *role);
        let Some(first) = roles.next() else { return false };
        roles.any(|role| role != first && role != Role::Superior)
    }

    /// The cells that could name a user if the line were a row, unless it surely is none.
    pub(super) fn doubtful_cells(&self, is_username: &dyn Fn(&str) -> bool) -> Vec<ListCell> {
        let mut known = self.columns.iter().filter_map(|(_, place)| self.names.get(*place));
        if self.is_underlined || self.is_certain() && !known.all(|name| is_username(name)) {
            return Vec::new();
        }
        line::possible_names(&self.names)
    }

    pub(super) fn has_users(&self) -> bool {
        self.columns.iter().any(|(role, _)| *role <= Role::LastName)
    }

    fn place_is_known(&self, place: usize) -> bool {
        self.columns.iter().any(|(_, known)| *known == place)
    }

    /// What the line `text` holds, if the header has only one column.
    pub(super) fn only_kind(&self, text: &str) -> Result<CellKind, Unplaced> {
        match self.columns.first() {
            Some((Role::LastName, _)) if has_several_words(text) => Ok(CellKind::FullName),
            Some((role, _)) => role.kind().ok_or(Unplaced::NoColumn),
            None => Err(Unplaced::NoColumn),
        }
    }

    pub(super) fn separated_row(&self, record: &RawRecord) -> Result<Clues, Unplaced> {
        let has_more = record.fields.iter().skip(self.width()).any(|field| !field.is_empty());
        // People write a blank behind the comma in `Koch, Ann`, and programs write none between cells.
        let is_split_name =
            matches!(self.layout, Layout::Separated { separator: ',', is_padded: false })
                && self.columns.iter().any(|(role, place)| {
                    matches!(role, Role::User | Role::Name) && record.padded.contains(&(place + 1))
                });
        if has_more || is_split_name {
            return Err(Unplaced::Shifted);
        }
        self.clues(&record.fields)
    }

    pub(super) fn aligned_row(&self, text: &str) -> Result<Clues, Unplaced> {
        let Layout::Aligned(starts) = &self.layout else { return Err(Unplaced::Shifted) };
        let mut fields = vec![String::new(); self.width()];
        for (_, place) in self.columns.iter().filter(|(role, _)| *role != Role::Superior) {
            let value = aligned_cell(text, span(starts, *place)).ok_or(Unplaced::Shifted)?;
            if let Some(field) = fields.get_mut(*place) {
                *field = value;
            }
        }
        // A narrow window wraps a row, and the next line has only the rest of some cells.
        let first = self.columns.iter().map(|(_, place)| *place).min();
        if first.and_then(|place| fields.get(place)).is_some_and(String::is_empty) {
            return Err(Unplaced::Empty);
        }
        self.clues(&fields)
    }

    fn clues(&self, fields: &[String]) -> Result<Clues, Unplaced> {
        if !self.has_users() {
            return Err(Unplaced::NoColumn);
        }
        let first_name = self.columns.iter().find(|(role, _)| *role == Role::FirstName);
        let first_name = first_name.and_then(|(_, place)| fields.get(*place));
        let has_last_name = self.columns.iter().any(|(role, _)| *role == Role::LastName);
        let mut clues = Clues::default();
        let mut has_name = false;
        for &(role, place) in &self.columns {
            let Some(field) = fields.get(place) else { continue };
            let is_surname = role == Role::LastName
                || role == Role::Name && first_name.is_some() && !has_last_name;
            let cell = if is_surname {
                full_name(first_name.map_or("", String::as_str), field)
            } else {
                role.kind().and_then(|kind| ListCell::new(kind, field))
            };
            let Some(cell) = cell else { continue };
            // A directory has several forms of a name, and we keep one.
            if has_name {
                clues.remarks.push(cell);
            } else {
                recipient::add_identifier(&mut clues, cell);
            }
            has_name = role >= Role::FullName;
        }
        Ok(clues)
    }
}

impl Role {
    /// `None`: such a cell alone identifies nobody.
    fn kind(self) -> Option<CellKind> {
        match self {
            Self::Username => Some(CellKind::Username),
            Self::User | Self::Name => Some(CellKind::Any),
            Self::Mail => Some(CellKind::Mail),
            Self::FullName => Some(CellKind::FullName),
            Self::LastName | Self::FirstName | Self::Superior => None,
        }
    }
}

fn role(heading: &str) -> Option<Role> {
    let lowercase = heading.to_lowercase();
    let is_about = |word: &str| SUPERIORS.iter().any(|superior| word.starts_with(superior));
    let name = folded(heading);
    let mut known = NAME.iter().chain(PERSON);
    let column = known.find(|Column(_, aliases)| aliases.contains(&name.as_str()));
    // Text in parentheses is no part of `name`: `Email (manager)`.
    if SUPERIORS.contains(&name.as_str()) || lowercase.split(['(', '[']).skip(1).any(is_about) {
        return Some(Role::Superior);
    }
    match column.map(|Column(column, _)| *column) {
        _ if has_word(USERS, &name) => Some(Role::User),
        _ if has_word(ADDRESSES, &name) => Some(Role::Mail),
        _ if name == "name" || name == "cn" => Some(Role::Name),
        Some("username") => Some(Role::Username),
        Some("mail") => Some(Role::Mail),
        Some("full_name") => Some(Role::FullName),
        Some("first_name") => Some(Role::FirstName),
        Some("last_name") => Some(Role::LastName),
        _ => None,
    }
}

fn is_title(text: &str) -> bool {
    let first = text.split_whitespace().next().unwrap_or_default();
    has_word(TITLES, &first.trim_end_matches(':').to_lowercase())
}

/// `None`: there is only a surname, which identifies nobody.
fn full_name(first_name: &str, surname: &str) -> Option<ListCell> {
    let is_complete = has_several_words(surname) && surname.contains(first_name);
    if is_complete {
        return ListCell::new(CellKind::FullName, surname);
    }
    if first_name.is_empty() || surname.is_empty() {
        return None;
    }
    ListCell::new(CellKind::FullName, &format!("{first_name} {surname}"))
}

fn has_several_words(text: &str) -> bool {
    text.trim().contains([' ', ','])
}

fn is_rule(line: &str) -> bool {
    line.contains('-') && line.chars().all(|letter| matches!(letter, '-' | ' '))
}

/// The positions at which text begins after `gap` blanks or more. The first column takes the margin.
fn starts(line: &str, gap: usize) -> Vec<usize> {
    let mut starts = Vec::new();
    let mut blanks = gap;
    for (position, letter) in line.chars().enumerate() {
        if letter != ' ' && blanks >= gap {
            starts.push(if starts.is_empty() { 0 } else { position });
        }
        blanks = if letter == ' ' { blanks + 1 } else { 0 };
    }
    starts
}

fn span(starts: &[usize], place: usize) -> Range<usize> {
    let start = starts.get(place).copied().unwrap_or_default();
    start..starts.get(place + 1).copied().unwrap_or(usize::MAX)
}

/// The cell at these positions. `None`: a word crosses one of its edges.
fn aligned_cell(line: &str, span: Range<usize>) -> Option<String> {
    let is_edge = |position: usize| {
        position == 0 || on_screen(line, position - 1..position).trim().is_empty()
    };
    let text = on_screen(line, span.clone());
    // Numbers in the next column are aligned to the right, and may begin before their heading.
    let (value, has_gap) = match text.trim_start().split_once("  ") {
        Some((value, _)) => (value, true),
        None => (text.trim(), false),
    };
    (is_edge(span.start) && (has_gap || is_edge(span.end))).then(|| value.to_owned())
}

/// The letters that a terminal shows at these positions.
fn on_screen(line: &str, span: Range<usize>) -> String {
    let mut text = String::new();
    let mut position = 0;
    for letter in line.chars() {
        let width = match letter {
            '\u{300}'..='\u{36f}' => 0,
            '\u{2e80}'..='\u{a4cf}' | '\u{ac00}'..='\u{d7a3}' | '\u{ff01}'..='\u{ff60}' => 2,
            _ => 1,
        };
        position += width;
        if position > span.end {
            break;
        }
        if position > span.start {
            text.push(letter);
        }
    }
    text
}
