//! One row or recipient of a list, and the user whom its cells agree on.

use std::collections::BTreeSet;

use watchword_core::id::UserId;

use crate::table::cell::{bare, is_null, whole};

/// A part of a list that is about one user at most.
#[derive(Debug)]
pub struct ListEntry {
    /// The number of its line, from 1.
    pub line: u64,
    /// The line, or one recipient in it.
    pub text: String,
    content: Content,
}

#[derive(Debug)]
enum Content {
    Row(Result<Clues, Unplaced>),
    /// With the cells that could name a user if the line were a row.
    Title(Vec<ListCell>),
    Header(Vec<ListCell>),
}

/// A text to look up.
#[derive(Clone, Debug)]
pub struct ListCell {
    /// What its column or its form says that it is.
    pub kind: CellKind,
    /// Without quotation marks and the like.
    pub text: String,
}

/// What a cell holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CellKind {
    /// A username or an alias, perhaps with a domain.
    Username,
    /// An email address.
    Mail,
    /// A full name.
    FullName,
    /// Any of these.
    Any,
}

/// A user whom a cell matches.
#[derive(Clone, Copy, Debug)]
pub struct Candidate {
    /// The user.
    pub id: UserId,
    /// Whether the caller may see the user. One who is hidden still makes a name ambiguous.
    pub is_visible: bool,
    /// Whether the user has an email address, which a cell can contradict.
    pub has_mail: bool,
    /// The same for a full name.
    pub has_full_name: bool,
}

/// What an entry has turned out to be.
#[derive(Debug, PartialEq, Eq)]
pub enum Placement {
    /// It names this user, who is visible.
    User(UserId),
    /// It stands above the header, and names nobody.
    Title,
    /// It names the columns.
    Header,
}

/// Why an entry selects nobody. It holds only visible users.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unplaced {
    /// No visible user matches.
    Nobody,
    /// Several users match, including these.
    Ambiguous(Vec<UserId>),
    /// The first of these cells matches a user, and the second is about somebody else.
    Contradiction(String, String),
    /// The first cell matches a user, but may be a surname, or the first of several names.
    Unconfirmed,
    /// It may be a title or a header, or name a user.
    HeaderOrUser,
    /// The header has no column that identifies users.
    NoColumn,
    /// The cells that identify a user are empty, or cut off.
    Empty,
    /// Its cells do not line up with the header.
    Shifted,
    /// A quotation mark is in the wrong place.
    Quote,
}

/// What a row says about its user.
#[derive(Debug, Default)]
pub(super) struct Clues {
    /// The cells that are about the user, the most reliable first.
    pub(super) identifiers: Vec<ListCell>,
    /// Cells that may be about anything. They can confirm the user, and must name no other.
    pub(super) remarks: Vec<ListCell>,
    /// Full names that the first cells would form together. Nobody else must have one.
    pub(super) joined_names: Vec<ListCell>,
    /// The line as one name, such as `Koch, Ann`. It counts instead if anybody has it.
    pub(super) whole: Option<ListCell>,
    /// Whether a second cell must name the user, too.
    pub(super) needs_confirmation: bool,
}

type Find<'a> = &'a dyn Fn(&ListCell) -> Vec<Candidate>;

impl ListEntry {
    pub(super) fn row(line: u64, text: &str, clues: Result<Clues, Unplaced>) -> Self {
        Self { line, text: text.to_owned(), content: Content::Row(clues) }
    }

    pub(super) fn title(line: u64, text: &str, cells: Vec<ListCell>) -> Self {
        Self { line, text: text.to_owned(), content: Content::Title(cells) }
    }

    pub(super) fn header(line: u64, text: &str, cells: Vec<ListCell>) -> Self {
        Self { line, text: text.to_owned(), content: Content::Header(cells) }
    }

    /// The cells that [`Self::place`] may look up.
    pub fn cells(&self) -> Vec<&ListCell> {
        match &self.content {
            Content::Row(Ok(Clues { identifiers, remarks, joined_names, whole, .. })) => {
                identifiers.iter().chain(remarks).chain(joined_names).chain(whole).collect()
            }
            Content::Row(Err(_)) => Vec::new(),
            Content::Title(cells) | Content::Header(cells) => cells.iter().collect(),
        }
    }

    /// Decides whom the entry means. `find` returns each user who matches a cell, once.
    ///
    /// # Errors
    /// When it means nobody, or could mean somebody else.
    pub fn place(&self, find: Find<'_>) -> Result<Placement, Unplaced> {
        match &self.content {
            Content::Row(Ok(clues)) => clues.user(find).map(Placement::User),
            Content::Row(Err(reason)) => Err(reason.clone()),
            Content::Title(cells) | Content::Header(cells)
                if cells.iter().any(|cell| has_visible(&find(cell))) =>
            {
                Err(Unplaced::HeaderOrUser)
            }
            Content::Title(_) => Ok(Placement::Title),
            Content::Header(_) => Ok(Placement::Header),
        }
    }
}

impl ListCell {
    /// `None`: the field is empty, or PowerShell has cut it off.
    pub(super) fn new(kind: CellKind, field: &str) -> Option<Self> {
        let text = whole(bare(field));
        let text = text.strip_prefix("mailto:").unwrap_or(text);
        let is_cut = text.ends_with('…') || text.ends_with("...");
        let has_value = !text.is_empty() && !is_null(text) && !is_cut;
        has_value.then(|| Self { kind, text: text.to_owned() })
    }

    pub(super) fn is_address(&self) -> bool {
        self.text.contains('@')
    }

    /// Whether the user has nothing that this cell could be compared with.
    fn is_unknown_of(&self, user: &Candidate) -> bool {
        match self.kind {
            CellKind::Username => false,
            _ if self.is_address() => !user.has_mail,
            _ => !user.has_full_name,
        }
    }
}

impl Clues {
    fn user(&self, find: Find<'_>) -> Result<UserId, Unplaced> {
        if let Some(users) = self.whole.as_ref().map(find).filter(|users| !users.is_empty()) {
            return only(&users).map(|user| user.id);
        }
        let (first, others) = self.identifiers.split_first().ok_or(Unplaced::Empty)?;
        let mut users = find(first);
        if !has_visible(&users) {
            return Err(Unplaced::Nobody);
        }
        let contradiction =
            |cell: &ListCell| Unplaced::Contradiction(first.text.clone(), cell.text.clone());
        let mut is_confirmed = false;
        for cell in others.iter().chain(&self.remarks) {
            let named = find(cell);
            let ids: BTreeSet<_> = named.iter().map(|user| user.id).collect();
            if users.iter().any(|user| ids.contains(&user.id)) {
                users.retain(|user| ids.contains(&user.id));
                is_confirmed |= cell.text != first.text;
            } else if has_visible(&named) {
                // A refusal for a hidden user would let the caller try out names.
                return Err(contradiction(cell));
            }
        }
        let user = only(&users)?;
        if is_confirmed {
            return Ok(user.id);
        }
        let is_other = |cell: &&ListCell| cell.text != first.text && !cell.is_unknown_of(&user);
        if let Some(cell) = others.iter().find(is_other) {
            return Err(contradiction(cell));
        }
        let mut namesakes = self.joined_names.iter().flat_map(find);
        if self.needs_confirmation || namesakes.any(|other| other.id != user.id) {
            return Err(Unplaced::Unconfirmed);
        }
        Ok(user.id)
    }
}

fn only(users: &[Candidate]) -> Result<Candidate, Unplaced> {
    if !has_visible(users) {
        return Err(Unplaced::Nobody);
    }
    if let [user] = users {
        return Ok(*user);
    }
    let visible = users.iter().filter(|user| user.is_visible);
    Err(Unplaced::Ambiguous(visible.map(|user| user.id).collect()))
}

fn has_visible(users: &[Candidate]) -> bool {
    users.iter().any(|user| user.is_visible)
}
