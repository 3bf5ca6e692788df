//! Why a line of a table is no row, or a file no table: in words for the administrator who must mend
//! it.

use watchword_core::user::attribute::AttributeError;
use watchword_core::user::name::NameError;

/// Why a line of the file is no row, or the file no table.
#[derive(Debug, thiserror::Error)]
pub enum RowError {
    /// The column that must be there is missing.
    #[error("the first line must be a header row that includes {0}")]
    NoFirstColumn(&'static str),
    /// Only one column has a name that we know, and it may be a value.
    #[error(
        "line {line} may be the header row ({cell:?}), but the lines above it look like data; \
         put the header row, including {first}, on the first line"
    )]
    LateHeading {
        /// The line.
        line: u64,
        /// What stands there.
        cell: String,
        /// The column that must be there.
        first: &'static str,
    },
    /// More columns than this have a name.
    #[error("the header row exceeds the limit of {0} columns; delete the unused columns")]
    TooWide(usize),
    /// The table has more rows than this.
    #[error(
        "the file exceeds the limit of {0} rows; this row and the rest of the file were skipped, \
         so import them as a separate file"
    )]
    TooLong(usize),
    /// A field lists too many names or groups.
    #[error("{column} exceeds the limit of {limit} items")]
    LongList {
        /// The column.
        column: &'static str,
        /// How many it may have.
        limit: usize,
    },
    /// The usernames before this row take too much memory.
    #[error(
        "the usernames in the file exceed 64 MB in total; import the remaining rows as a separate file"
    )]
    NamesTooLong,
    /// More domains than this have a user of this name.
    #[error("the username occurs in more than {0} domains; import this row in a separate file")]
    Namesakes(usize),
    /// More columns than this hold attributes.
    #[error("the header row exceeds the limit of {0} attribute columns; delete some of them")]
    AttributeColumns(usize),
    /// A column names an attribute that cannot be stored.
    #[error(transparent)]
    Attribute(#[from] AttributeError),
    /// Two columns have one name.
    #[error("duplicate column {0:?}")]
    ColumnTwice(String),
    /// A column of unknown name describes the passcodes of tokens.
    #[error(
        "column {column:?} appears to contain the tokens' {meaning}; rename it to {meaning}, or \
         delete it if it contains other data"
    )]
    Unnamed {
        /// The table's name of it.
        column: String,
        /// Our name of it.
        meaning: &'static str,
    },
    /// Two lists with different columns were joined.
    #[error(
        "found a second header row with different columns; the rest of the file was skipped, so \
         import it as a separate file"
    )]
    HeadingAgain,
    /// The row has more or fewer fields than there are columns.
    #[error("expected {1} fields, found {0}")]
    Fields(usize, usize),
    /// The row has one separator too many, and no text behind the last one.
    #[error(
        "expected {1} fields, found {0}; if a field contains {2:?}, enclose it in quotation marks"
    )]
    Shifted(usize, usize, char),
    /// A quote has no other half.
    #[error("missing closing quotation mark")]
    QuoteOpen,
    /// The next quote comes after other rows.
    #[error(
        "a quoted field starts on this line and continues to line {0}; remove the quotation \
         mark, or add a closing one on this line"
    )]
    QuoteAround(u64),
    /// The line is within the quotes of another row.
    #[error("this line may be part of the unclosed quoted field on line {0}")]
    Quoted(u64),
    /// There is text after the closing quote of a field.
    #[error(
        "unexpected text after a closing quotation mark; to include a quotation mark in a \
         field, double it"
    )]
    QuoteWithin,
    /// A letter was damaged before the file came here.
    #[error("{0} contains an invalid character; save the original file again as UTF-8")]
    Damaged(&'static str),
    /// A program could not write the value.
    #[error("{column} contains the export error {value:?}; fix the export, or clear the field")]
    Failure {
        /// The column.
        column: &'static str,
        /// What it has written.
        value: String,
    },
    /// A spreadsheet took an identifier for a number.
    #[error(
        "{column} was rounded to {value:?} by a spreadsheet application; open the original file \
         with the column formatted as text"
    )]
    Rounded {
        /// The column.
        column: &'static str,
        /// The rest of the value.
        value: String,
    },
    /// A spreadsheet wrote an identifier as it shows numbers.
    #[error(
        "{column} contains thousands separators ({value:?}); format the column as text in your \
         spreadsheet application and save the file again"
    )]
    Grouped {
        /// The column.
        column: &'static str,
        /// The value in the file.
        value: String,
    },
    /// The rest of the file cannot be read.
    #[error("cannot read the file: {0}")]
    Read(#[from] std::io::Error),
    /// A field has a wrong value.
    #[error("{column} must be {expected}, not {value:?}")]
    Field {
        /// The column.
        column: &'static str,
        /// The possible values.
        expected: &'static str,
        /// The value in the file.
        value: String,
    },
    /// The column of the user's status holds an unknown word.
    #[error("unknown status {0:?}; use active or disabled, or delete the column")]
    Status(String),
    /// A column may say that the user is disabled.
    #[error(
        "column {column:?} contains {value:?}; if this means the user cannot sign in, rename \
         the column to disabled; otherwise, delete it"
    )]
    Access {
        /// The table's name of the column.
        column: String,
        /// The value in the file.
        value: String,
    },
    /// A token without key.
    #[error("a token requires totp_key or hotp_key")]
    NoKey,
    /// Nothing says which kind of token the key is for.
    #[error("unknown token type; rename the secret key column to totp_key or hotp_key")]
    NoKind,
    /// Without a serial number, nobody could find the token again.
    #[error("a token requires a serial number")]
    NoSerial,
    /// Another token has the same serial number.
    #[error(
        "serial number {serial:?} is already used on line {line} with a different secret key; \
         use a unique serial number"
    )]
    SerialTwice {
        /// The number.
        serial: String,
        /// The line of the first one.
        line: u64,
    },
    /// The user name is not valid.
    #[error(transparent)]
    Name(#[from] NameError),
    /// The user name holds something that separates names or columns.
    #[error(
        "invalid username {name:?}: it contains {sign:?}; check the delimiter and the column \
         names"
    )]
    SeveralNames {
        /// The text in the file.
        name: String,
        /// What no user name has.
        sign: char,
    },
    /// The row is about no user.
    #[error("{0:?} appears to be a comment, heading or total, not a user; delete the line")]
    Remark(String),
    /// Another row is about the same user.
    #[error(
        "user {name:?} already appears on line {line}; to add a second token, use the token \
         import"
    )]
    UserTwice {
        /// The canonical name.
        name: String,
        /// The line of the first one.
        line: u64,
    },
    /// A table of users with tokens has a column for an expiry date.
    #[error(
        "column {0:?} could be the token's or the account's end date; rename it to valid_until, or delete it"
    )]
    WhoseExpiry(String),
    /// A date cannot be read.
    #[error("{column}: {reason}")]
    Date {
        /// The column.
        column: String,
        /// Why.
        reason: watchword_base::date::DateError,
    },
    /// Nobody can tell whether this is one group.
    #[error(
        "ambiguous group list {0:?}; separate groups with semicolons, and put a name that \
         contains a comma or | in quotation marks"
    )]
    Groups(String),
    /// Another program has hidden the password.
    #[error(
        "the password is masked in this export; delete the column, or use an export that \
         includes the passwords"
    )]
    Masked,
    /// The password is a hash.
    #[error(
        "the value is a password hash; if it is an argon2id hash, rename the column to \
         password_hash; otherwise, delete the column"
    )]
    Hashed,
    /// Blanks may belong to the password or not.
    #[error(
        "the password has leading or trailing spaces; remove them, or enclose the password in \
         quotation marks to keep them"
    )]
    Padded,
    /// Two keys in one row.
    #[error("specify either totp_key or hotp_key, not both")]
    TwoKeys,
    /// It is no phone number.
    #[error("{0}")]
    Phone(String),
}
