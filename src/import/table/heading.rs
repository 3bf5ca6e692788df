//! The names of columns in tables, and ours for them.

use super::access::Access;
use super::end_date::{END_DATE, EndDate};
use super::token::KEYS;
use super::{SEPARATORS, attribute};

/// In a table that knows this column, there may also be columns that say who may log in. They have
/// too many names for a list; see [`Access`].
pub(super) const ACCESS: &str = "disabled";

/// A column that we use: our name for it, and the names that tables give it, the likeliest first.
/// These are written as [`folded`] leaves them.
pub(super) struct Column(pub(super) &'static str, pub(super) &'static [&'static str]);

/// Words that tell that a column of passwords holds something made of them.
const DIGESTS: &str = "hash sha1 sha2 sha5 ssha md4 md5 crypt argon pbkdf ntlm encoded";

/// The columns by which the console's export of users is recognised.
const EXPORTED: [&str; 4] = ["state", "detail", "methods", "lastsignin"];

/// The columns of a table that we use.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Heading {
    /// Our name of each column, and its place.
    pub(super) columns: Vec<(&'static str, usize)>,
    /// The columns that say who may log in: their places, and the table's names of them.
    pub(super) access: Vec<(Access, usize, String)>,
    /// The columns that say when an account ends: their places, and the table's names of them.
    pub(super) end_dates: Vec<(EndDate, usize, String)>,
    /// The columns that hold attributes of users: the name of each attribute, and its place.
    pub(super) attributes: Vec<(String, usize)>,
    /// The places of the other columns, and the table's names of them.
    pub(super) unused: Vec<(usize, String)>,
}

impl Heading {
    /// Reads `cells` as the names of columns; `None` if the first of the `known` ones is not among
    /// them. An error is a name that appears twice, so that nobody can tell which column is meant.
    pub(super) fn read(cells: &[String], known: &[&[Column]]) -> Option<Result<Self, String>> {
        let names: Vec<String> = cells.iter().map(|cell| folded(cell)).collect();
        let known = || known.iter().copied().flatten();
        let mut columns = Vec::new();
        for Column(column, aliases) in known() {
            // `sn` is a surname in a table of users, and a serial number in one of tokens.
            let is_free = |place| !columns.iter().any(|(_, used)| *used == place);
            let free = || (0..).zip(&names).filter(|(place, _)| is_free(*place));
            let is_there = |alias: &&&str| free().any(|(_, name)| name == **alias);
            let Some(alias) = aliases.iter().find(is_there) else { continue };
            let mut places = free().filter(|(_, name)| name == alias);
            let place = places.next().map_or(0, |(place, _)| place);
            if let Some((second, _)) = places.next() {
                return Some(Err(cells.get(second).cloned().unwrap_or_default()));
            }
            columns.push((*column, place));
        }
        let first = known().next().map(|Column(name, _)| *name);
        columns.iter().find(|(column, _)| Some(*column) == first)?;
        let has_access = known().any(|Column(name, _)| *name == ACCESS);
        // Only tables of users have any of these.
        let mut end_dates = Vec::new();
        for (place, (cell, name)) in (0..).zip(cells.iter().zip(&names)) {
            if has_access && let Some(kind) = EndDate::of(name) {
                end_dates.push((kind, place, cell.clone()));
            }
        }
        columns.extend(end_dates.iter().map(|(_, place, _)| (END_DATE, *place)));
        let attributes = if has_access { attribute::places(cells, &columns) } else { Vec::new() };
        let is_unused = |place| {
            columns.iter().all(|(_, used)| *used != place)
                && attributes.iter().all(|(_, used)| *used != place)
        };
        let is_export = EXPORTED.iter().all(|column| names.iter().any(|name| name == column));
        let (mut access, mut unused) = (Vec::new(), Vec::new());
        for (place, (cell, name)) in (0..).zip(cells.iter().zip(&names)) {
            if !is_unused(place) || cell.is_empty() {
                continue;
            }
            let found = match Access::of(name) {
                _ if !has_access => None,
                Some(Access::Region) if is_export => Some(Access::Summary),
                found => found,
            };
            access.extend(found.map(|found| (found, place, cell.clone())));
            if found.is_none_or(Access::may_be_unused) {
                unused.push((place, cell.clone()));
            }
        }
        Some(Ok(Self { columns, access, end_dates, attributes, unused }))
    }

    /// Whether the console has exported the table.
    pub(super) fn is_own_export(&self) -> bool {
        self.access.iter().any(|(kind, ..)| *kind == Access::Summary)
    }

    /// How many columns have a name that we know.
    pub(super) fn count(&self) -> usize {
        self.columns.len() + self.access.len()
    }

    /// Whether one of the `cells` may be the name of a column that is called `aliases`.
    pub(super) fn may_be(cells: &[String], aliases: &[&str]) -> bool {
        cells.iter().any(|cell| aliases.contains(&&*folded(cell)))
    }

    /// Whether there is a column with keys of tokens.
    pub(super) fn has_keys(&self) -> bool {
        KEYS.iter().any(|column| self.place(column).is_some())
    }

    /// The place of a column.
    pub(super) fn place(&self, column: &str) -> Option<usize> {
        self.columns.iter().find(|(name, _)| *name == column).map(|(_, place)| *place)
    }
}

/// Letters and digits alone, in lower case: `User Name`, `user_name` and `username` are the same.
/// Text in parentheses only explains the name. Separators stay: where one is within a name, another
/// one separates the columns.
pub(super) fn folded(name: &str) -> String {
    // In Active Directory, this is a number of the country, and none that a phone has.
    if name == "countryCode" {
        return "isocountry".to_owned();
    }
    let (name, about) = name.split_once(['(', '[']).unwrap_or((name, ""));
    let letters = |text: &str| -> String {
        let is_kept = |letter: &char| letter.is_alphanumeric() || SEPARATORS.contains(letter);
        text.chars().filter(is_kept).flat_map(char::to_lowercase).collect()
    };
    let (name, about) = (letters(name), letters(about));
    // `Password (SHA-1)` holds no passwords.
    let is_digest = name == "password" && DIGESTS.split(' ').any(|digest| about.contains(digest));
    if is_digest { name + &about } else { name }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KNOWN: &[&[Column]] = &[&[
        Column("username", &["username", "login", "upn"]),
        Column("period_seconds", &["periodseconds", "timeinterval"]),
        Column("last_name", &["surname", "sn"]),
        Column("serial", &["serial", "sn"]),
    ]];

    fn read(cells: &[&str]) -> Option<Result<Heading, String>> {
        Heading::read(&cells.iter().map(|cell| (*cell).to_owned()).collect::<Vec<_>>(), KNOWN)
    }

    #[test]
    fn columns_are_known_by_the_names_that_others_give_them() {
        let heading = read(&["UPN", "Office", "User Name*", "", "Time-Interval (s)"]);
        let unused = vec![(0, "UPN".to_owned()), (1, "Office".to_owned())];
        let columns = vec![("username", 2), ("period_seconds", 4)];
        assert_eq!(
            heading,
            Some(Ok(Heading {
                columns,
                access: Vec::new(),
                end_dates: Vec::new(),
                attributes: Vec::new(),
                unused
            }))
        );
        assert_eq!(read(&["Office", "period_seconds"]), None);
        assert_eq!(read(&["login", "office", "Login"]), Some(Err("Login".to_owned())));
        let columns = vec![("username", 0), ("last_name", 1)];
        let (access, unused) = (Vec::new(), Vec::new());
        assert_eq!(
            read(&["login", "sn"]),
            Some(Ok(Heading {
                columns,
                access,
                end_dates: Vec::new(),
                attributes: Vec::new(),
                unused
            }))
        );
    }

    #[test]
    fn what_only_looks_like_a_known_name_is_none() {
        assert_eq!(read(&["username;"]), None, "semicolons separate the columns");
        for (name, known) in [
            ("Password [Required]", "password"),
            ("Password (SHA-1)", "passwordsha1"),
            ("Country Code", "countrycode"),
            ("countryCode", "isocountry"),
        ] {
            assert_eq!(folded(name), known);
        }
    }
}
