//! Why a line of a table is no row, or a file no table: in words for the administrator who must mend
//! it.

use watchword_core::user::name::NameError;

/// Why a line of the file is no row, or the file no table.
#[derive(Debug, thiserror::Error)]
pub enum RowError {
    /// The column that must be there is missing.
    #[error("the first line must name the columns, {0} among them")]
    NoFirstColumn(&'static str),
    /// Only one column has a name that we know, and it may be a value.
    #[error(
        "line {line} may name the columns or not ({cell:?}), as the lines above it look like rows; name the columns in the first line, {first} among them"
    )]
    LateHeading {
        /// The line.
        line: u64,
        /// What stands there.
        cell: String,
        /// The column that must be there.
        first: &'static str,
    },
    /// Two columns have one name.
    #[error("column {0:?} appears twice")]
    ColumnTwice(String),
    /// A column of unknown name describes the passcodes of tokens.
    #[error(
        "column {column:?} seems to hold the {meaning} of the tokens; call it {meaning}, or delete it if it holds something else"
    )]
    Unnamed {
        /// The table's name of it.
        column: String,
        /// Our name of it.
        meaning: &'static str,
    },
    /// Two lists with different columns were joined.
    #[error(
        "here the columns are named again, but others than above; nothing from here on was read: import it as a file of its own"
    )]
    HeadingAgain,
    /// The row has more or fewer fields than there are columns.
    #[error("{0} fields where the header has {1}")]
    Fields(usize, usize),
    /// The row has one separator too many, and no text behind the last one.
    #[error(
        "{0} fields where the header has {1}; if a field contains {2:?}, put it in quotation marks"
    )]
    Shifted(usize, usize, char),
    /// A quote has no other half.
    #[error("a quote opens a field here, and nothing closes it")]
    QuoteOpen,
    /// The next quote comes after other rows.
    #[error(
        "a quote opens a field here, and the next one is in line {0}, with rows between them; delete the quote, or close it here"
    )]
    QuoteAround(u64),
    /// The line is within the quotes of another row.
    #[error("the quote in line {0} has no other half there, so this line may belong to it")]
    Quoted(u64),
    /// There is text after the closing quote of a field.
    #[error(
        "something stands behind the quote that closes a field; write a quote within a field twice"
    )]
    QuoteWithin,
    /// A letter was damaged before the file came here.
    #[error("a letter of {0} is damaged; save the original as UTF-8 again")]
    Damaged(&'static str),
    /// A program could not write the value.
    #[error(
        "instead of {column}, another program has written {value:?}; correct that there, or empty the field"
    )]
    Failure {
        /// The column.
        column: &'static str,
        /// What it has written.
        value: String,
    },
    /// A spreadsheet took an identifier for a number.
    #[error(
        "a spreadsheet has rounded {column} to {value:?}; make the column text there before you open the original"
    )]
    Rounded {
        /// The column.
        column: &'static str,
        /// The rest of the value.
        value: String,
    },
    /// A spreadsheet wrote an identifier as it shows numbers.
    #[error(
        "a spreadsheet has written {column} as {value:?}, with marks between the thousands; make the column text there, and save the file again"
    )]
    Grouped {
        /// The column.
        column: &'static str,
        /// The value in the file.
        value: String,
    },
    /// The rest of the file cannot be read.
    #[error("cannot read: {0}")]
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
    #[error(
        "the status {0:?} does not say whether the user may log in; write active or disabled, or delete the column"
    )]
    Status(String),
    /// A column may say that the user is disabled.
    #[error(
        "column {column:?} says {value:?}; if that means that the user may not log in, call the column disabled, else delete it"
    )]
    Access {
        /// The table's name of the column.
        column: String,
        /// The value in the file.
        value: String,
    },
    /// A token without key.
    #[error("a token needs totp_key or hotp_key")]
    NoKey,
    /// Nothing says which kind of token the key is for.
    #[error(
        "nothing says what kind of token this is; call the column of its key totp_key or hotp_key"
    )]
    NoKind,
    /// Without a serial number, nobody could find the token again.
    #[error("a token needs a serial number")]
    NoSerial,
    /// Another token has the same serial number.
    #[error(
        "serial number {serial:?} stands in line {line} already, with another key; give this token a number of its own"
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
        "{name:?} is no user name, as it contains {sign:?}; look whether the columns are separated and named rightly"
    )]
    SeveralNames {
        /// The text in the file.
        name: String,
        /// What no user name has.
        sign: char,
    },
    /// The row is about no user.
    #[error("{0:?} seems to be a remark, a heading or a sum, and no user; delete the line")]
    Remark(String),
    /// Another row is about the same user.
    #[error(
        "user {name:?} stands in line {line} already; give somebody a second token with “watchword device import”"
    )]
    UserTwice {
        /// The canonical name.
        name: String,
        /// The line of the first one.
        line: u64,
    },
    /// Nobody can tell whether this is one group.
    #[error(
        "{0:?} may be one group or several; write a semicolon between groups, and one behind a group whose name contains a comma or |"
    )]
    Groups(String),
    /// Another program has hidden the password.
    #[error(
        "another program has written a mask in place of the password; delete the column, or get the passwords from elsewhere"
    )]
    Masked,
    /// The password is a hash.
    #[error(
        "this is the hash of a password; if it is an argon2id hash, call the column password_hash, else delete it"
    )]
    Hashed,
    /// Blanks may belong to the password or not.
    #[error(
        "there are blanks around the password; delete them, or put the password in quotation marks if they belong to it"
    )]
    Padded,
    /// Two keys in one row.
    #[error("give totp_key or hotp_key, not both")]
    TwoKeys,
    /// It is no phone number.
    #[error("{0}")]
    Phone(String),
}
