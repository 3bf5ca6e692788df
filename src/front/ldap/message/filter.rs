//! Search filters (RFC 4511 section 4.5.1.7).
//!
//! A filter is checked once, and then read from its bytes as needed. No tree is built, so a filter
//! of any size costs no memory.

use watchword_base::ber::{BerReader, tag::SEQUENCE};

/// How deep a filter may be nested. Functions that walk a filter rely on it.
const DEPTH_MAX: usize = 128;

const AND: u8 = 0xa0;
const OR: u8 = 0xa1;
const NOT: u8 = 0xa2;
const EQUALITY: u8 = 0xa3;
const SUBSTRINGS: u8 = 0xa4;
const GREATER_OR_EQUAL: u8 = 0xa5;
const LESS_OR_EQUAL: u8 = 0xa6;
const PRESENT: u8 = 0x87;
const APPROXIMATE: u8 = 0xa8;
const EXTENSIBLE: u8 = 0xa9;

/// A valid filter. Attributes are as the application has spelt them.
#[derive(Clone, Copy)]
pub enum Filter<'a> {
    /// All of these match.
    And(Filters<'a>),
    /// One of these matches.
    Or(Filters<'a>),
    /// The one filter in here does not match.
    Not(Filters<'a>),
    /// The attribute has this value, exactly or approximately.
    Equal(&'a [u8], &'a [u8]),
    /// A value of the attribute has these initial, middle and final parts.
    Substrings(&'a [u8], BerReader<'a>),
    /// A value of the attribute is greater or less than some value.
    Ordering(&'a [u8]),
    /// The entry has the attribute.
    Present(&'a [u8]),
    /// A value matches by a rule.
    Extensible {
        /// The rule. `None`: the attribute's own.
        rule: Option<&'a [u8]>,
        /// The attribute. `None`: each one to which the rule applies.
        attribute: Option<&'a [u8]>,
        /// The value to match.
        value: &'a [u8],
        /// Whether the parts of the entry's DN count, too.
        includes_dn: bool,
    },
}

/// The parts of a valid filter.
#[derive(Clone, Copy)]
pub struct Filters<'a>(BerReader<'a>);

impl<'a> Filter<'a> {
    /// The tags of the parts of [`Self::Substrings`].
    pub(crate) const INITIAL: u8 = 0x80;
    pub(crate) const ANY: u8 = 0x81;
    pub(crate) const FINAL: u8 = 0x82;

    /// Takes a filter from `reader`. `None`: it is malformed, or nested too deep.
    pub fn read(reader: &mut BerReader<'a>) -> Option<Self> {
        Self::read_within(reader, DEPTH_MAX)
    }

    fn read_within(reader: &mut BerReader<'a>, depth: usize) -> Option<Self> {
        let (filter, depth) = (Self::read_outermost(reader)?, depth.checked_sub(1)?);
        match filter {
            Self::And(Filters(parts)) | Self::Or(Filters(parts)) => {
                parts.each(|parts| Self::read_within(parts, depth))?;
            }
            Self::Not(Filters(mut part)) => {
                Self::read_within(&mut part, depth)?;
                part.end()?;
            }
            Self::Substrings(_, parts) => parts.each(|parts| {
                parts.any().filter(|(tag, _)| (Self::INITIAL..=Self::FINAL).contains(tag))
            })?,
            Self::Equal(..) | Self::Ordering(_) | Self::Present(_) | Self::Extensible { .. } => {}
        }
        Some(filter)
    }

    /// Takes a filter, but does not check its parts.
    fn read_outermost(reader: &mut BerReader<'a>) -> Option<Self> {
        let (tag, content) = reader.any()?;
        let mut fields = BerReader(content);
        let filter = match tag {
            AND => return Some(Self::And(Filters(fields))),
            OR => return Some(Self::Or(Filters(fields))),
            NOT => return Some(Self::Not(Filters(fields))),
            PRESENT => return Some(Self::Present(content)),
            EQUALITY | APPROXIMATE => Self::Equal(fields.bytes()?, fields.bytes()?),
            SUBSTRINGS => {
                let attribute = fields.bytes()?;
                Self::Substrings(attribute, fields.inside(SEQUENCE)?)
            }
            GREATER_OR_EQUAL | LESS_OR_EQUAL => {
                let attribute = fields.bytes()?;
                fields.bytes()?;
                Self::Ordering(attribute)
            }
            EXTENSIBLE => {
                let (rule, attribute) = (fields.optional(0x81)?, fields.optional(0x82)?);
                let value = fields.take(0x83)?;
                let includes_dn = fields.optional(0x84)?.is_some_and(|flag| flag != [0]);
                Self::Extensible { rule, attribute, value, includes_dn }
            }
            _ => return None,
        };
        fields.end().map(|()| filter)
    }
}

impl<'a> Iterator for Filters<'a> {
    type Item = Filter<'a>;

    fn next(&mut self) -> Option<Filter<'a>> {
        Filter::read_outermost(&mut self.0)
    }
}
