//! The errors in dictionaries, and their places.

use super::DICTIONARY_LINES_MAX;
use super::line::{LINE_BYTES_MAX, NAME_BYTES_MAX};

/// A dictionary that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("dictionary {file}, line {line}: {problem}")]
pub struct DictionaryError {
    /// The dictionary's name.
    pub file: String,
    /// The line, from 1.
    pub line: usize,
    /// What is wrong with it.
    pub problem: LineError,
}

/// A line in one of the files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Location {
    /// Number of the file; 0 is the built-in table.
    pub(super) file: usize,
    /// The line, from 1.
    pub(super) line: usize,
}

/// A note about a line that was skipped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// The dictionary's name.
    pub file: String,
    /// The line, from 1.
    pub line: usize,
    /// The reason.
    pub text: &'static str,
}

impl std::fmt::Display for Note {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "dictionary {}, line {}: {}", self.file, self.line, self.text)
    }
}

/// What is wrong with a line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LineError {
    /// The file has too many lines.
    #[error("a dictionary cannot exceed {DICTIONARY_LINES_MAX} lines")]
    TooManyLines,
    /// The line is too long, or contains a control character.
    #[error("a line cannot exceed {LINE_BYTES_MAX} bytes or contain control characters")]
    LineMalformed,
    /// Its first word is unknown.
    #[error(
        "unknown keyword {0:?}; a line must start with VENDOR, BEGIN-VENDOR, END-VENDOR, \
         BEGIN-TLV, END-TLV, ATTRIBUTE, VALUE, FLAGS or #"
    )]
    Keyword(String),
    /// A dictionary cannot include other files.
    #[error("$INCLUDE is not supported; add the included file as a separate dictionary")]
    Include,
    /// Words are missing, or there are too many.
    #[error("expected: {0}")]
    Usage(&'static str),
    /// A name is too long, or contains a forbidden character.
    #[error("invalid name {0:?}; use up to {NAME_BYTES_MAX} letters, digits and -_./+")]
    Name(String),
    /// A number is malformed.
    #[error("{0:?} is not a number")]
    Number(String),
    /// A number that cannot be the type of an attribute.
    #[error("{number} is not a valid type: {why}")]
    TypeRange {
        /// As it was written.
        number: String,
        /// Which numbers are possible.
        why: &'static str,
    },
    /// Only attributes of these types can contain others.
    #[error(
        "the parent attribute of {0} must be defined earlier as tlv, extended or long-extended"
    )]
    Parent(String),
    /// A data type that is not supported.
    #[error("data type {0:?} is not supported")]
    DataType(String),
    /// An unknown flag, which could change the bytes.
    #[error("unknown flag {0:?}")]
    Flag(String),
    /// A format that no vendor has.
    #[error(
        "invalid format {0:?}; use format=T,L with a type size of 1, 2 or 4 bytes and a length \
         size of 0, 1 or 2"
    )]
    Format(String),
    /// The attribute never occurs in packets.
    #[error("{0} is a server-internal attribute and cannot be sent in a packet")]
    Virtual(String),
    /// A tag is one byte before a text, or the first byte of an integer.
    #[error("only top-level attributes of type string, octets or integer can have a tag")]
    Tag,
    /// No line names the vendor.
    #[error("unknown vendor {0:?}")]
    VendorUnknown(String),
    /// A vendor or an attribute was begun, and has not ended yet.
    #[error("block {0:?} is not closed")]
    StillOpen(String),
    /// The line ends something that was not begun.
    #[error("block {0:?} was not opened")]
    NotOpen(String),
    /// A vendor within an extended attribute.
    #[error("vendors in extended attributes are not supported")]
    ExtendedVendor,
    /// No line names the attribute.
    #[error("unknown attribute {0:?}")]
    AttributeUnknown(String),
    /// The attribute's type has no such number.
    #[error("{attribute} is of type {data_type} and cannot have the value {number}")]
    Value {
        /// The attribute.
        attribute: String,
        /// Its type.
        data_type: String,
        /// The number.
        number: u64,
    },
    /// Two lines say different things.
    #[error("{name} is defined differently in dictionary {file}, line {line}")]
    Contradiction {
        /// A vendor, attribute, or attribute and value.
        name: String,
        /// The other dictionary.
        file: String,
        /// The other line.
        line: usize,
    },
}
