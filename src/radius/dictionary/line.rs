//! One line of a dictionary in the syntax of FreeRADIUS.
//!
//! This reads a single line. [`super::loader`] finds out what it means together with other lines.

use super::data_type::{DataType, number};
use super::definition::VendorFormat;
use super::error::LineError;

/// Longest line, in bytes.
pub(super) const LINE_BYTES_MAX: usize = 1_024;
/// Longest name of a vendor, attribute or value, in bytes.
pub(super) const NAME_BYTES_MAX: usize = 128;
/// How deep attributes may be nested.
const DEPTH_MAX: usize = 5;

/// The content of a line.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Line<'a> {
    /// Nothing.
    Empty,
    /// Something that is skipped, with the reason.
    PassedOver(&'static str),
    /// A vendor's number.
    Vendor { name: &'a str, number: u32, format: VendorFormat },
    /// The following attributes belong to this vendor.
    BeginVendor(&'a str),
    /// The end of the vendor's attributes.
    EndVendor(&'a str),
    /// The following attributes are parts of this one.
    BeginTlv(&'a str),
    /// The end of its parts.
    EndTlv(&'a str),
    /// An attribute.
    Attribute(AttributeLine<'a>),
    /// The name of a value.
    Value { attribute: &'a str, name: &'a str, number: u64 },
}

/// The definition of an attribute in a line.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct AttributeLine<'a> {
    pub(super) name: &'a str,
    pub(super) path: Vec<u32>,
    pub(super) data_type: DataType,
    pub(super) encryption: Option<u8>,
    pub(super) has_tag: bool,
    /// A word that is no flag. Old dictionaries write the name of the vendor there.
    pub(super) vendor: Option<&'a str>,
}

impl<'a> Line<'a> {
    pub(super) fn parse(line: &'a str) -> Result<Self, LineError> {
        let is_odd = |letter: char| letter.is_control() && letter != '\t' && letter != '\r';
        if line.len() > LINE_BYTES_MAX || line.chars().any(is_odd) {
            return Err(LineError::LineMalformed);
        }
        let said = line.split_once('#').map_or(line, |(said, _)| said);
        let words: Vec<&str> = said.split_ascii_whitespace().collect();
        let Some((keyword, words)) = words.split_first() else { return Ok(Self::Empty) };
        match &*keyword.to_ascii_uppercase() {
            "VENDOR" => Self::vendor(words),
            "BEGIN-VENDOR" => match words {
                [name] => Ok(Self::BeginVendor(named(name)?)),
                [_, format] if format.starts_with("format=") => Err(LineError::ExtendedVendor),
                _ => Err(LineError::Usage("BEGIN-VENDOR NAME")),
            },
            "END-VENDOR" => one(words, "END-VENDOR NAME").map(Self::EndVendor),
            "BEGIN-TLV" => one(words, "BEGIN-TLV NAME").map(Self::BeginTlv),
            "END-TLV" => one(words, "END-TLV NAME").map(Self::EndTlv),
            "ATTRIBUTE" => Self::attribute(words),
            "VALUE" => Self::value(words),
            "FLAGS" => Ok(Self::PassedOver("FLAGS is ignored")),
            "$INCLUDE" | "$INCLUDE-" => Err(LineError::Include),
            _ => Err(LineError::Keyword((*keyword).to_owned())),
        }
    }

    fn vendor(words: &[&'a str]) -> Result<Self, LineError> {
        let (name, text, format) = match words {
            [name, number] => (name, number, VendorFormat::USUAL),
            [name, number, format] => (name, number, parse_format(format)?),
            _ => return Err(LineError::Usage("VENDOR NAME NUMBER [format=T,L]")),
        };
        let vendor = number(text).and_then(|number| u32::try_from(number).ok());
        let number = vendor.filter(|number| *number > 0);
        let number = number.ok_or_else(|| LineError::Number((*text).to_owned()))?;
        Ok(Self::Vendor { name: named(name)?, number, format })
    }

    fn attribute(words: &[&'a str]) -> Result<Self, LineError> {
        let [name, path, data_type, flags @ ..] = words else {
            return Err(LineError::Usage("ATTRIBUTE NAME NUMBER TYPE [FLAGS]"));
        };
        let name = named(name)?;
        let unsupported = || LineError::DataType((*data_type).to_owned());
        let mut line = AttributeLine {
            name,
            path: parse_path(path)?,
            data_type: DataType::parse(data_type).ok_or_else(unsupported)?,
            encryption: None,
            has_tag: false,
            vendor: None,
        };
        for flag in flags.iter().flat_map(|flags| flags.split(',')) {
            match flag {
                "encrypt=1" => line.encryption = Some(1),
                "encrypt=2" => line.encryption = Some(2),
                "encrypt=3" => line.encryption = Some(3),
                "has_tag" => line.has_tag = true,
                // These say how often an attribute may occur, how it is split, or how it is logged.
                // They do not change its bytes.
                "" | "array" | "concat" | "secret" => {}
                "virtual" => return Err(LineError::Virtual(name.to_owned())),
                _ if line.vendor.is_none() && !flag.contains('=') => line.vendor = Some(flag),
                _ => return Err(LineError::Flag(flag.to_owned())),
            }
        }
        let takes_tag =
            matches!(line.data_type, DataType::String | DataType::Octets | DataType::Integer);
        if line.has_tag && !(takes_tag && line.path.len() == 1) {
            return Err(LineError::Tag);
        }
        Ok(Self::Attribute(line))
    }

    fn value(words: &[&'a str]) -> Result<Self, LineError> {
        let [attribute, name, text] = words else {
            return Err(LineError::Usage("VALUE ATTRIBUTE NAME NUMBER"));
        };
        // Names of values may contain almost everything, but not characters that mean something
        // else in a value.
        if name.len() > NAME_BYTES_MAX || name.contains(['"', '\'', '\\']) {
            return Err(LineError::Name((*name).to_owned()));
        }
        let number = number(text).ok_or_else(|| LineError::Number((*text).to_owned()))?;
        Ok(Self::Value { attribute: named(attribute)?, name, number })
    }
}

fn one<'a>(words: &[&'a str], usage: &'static str) -> Result<&'a str, LineError> {
    match words {
        [name] => named(name),
        _ => Err(LineError::Usage(usage)),
    }
}

/// Checks the name of a vendor or an attribute.
fn named(name: &str) -> Result<&str, LineError> {
    let fits = name.len() <= NAME_BYTES_MAX
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_./+".contains(letter));
    if fits { Ok(name) } else { Err(LineError::Name(name.to_owned())) }
}

fn parse_path(text: &str) -> Result<Vec<u32>, LineError> {
    let part = |part: &str| number(part).and_then(|number| u32::try_from(number).ok());
    let path: Option<Vec<u32>> = text.split('.').take(DEPTH_MAX + 1).map(part).collect();
    path.filter(|path| path.len() <= DEPTH_MAX).ok_or_else(|| LineError::Number(text.to_owned()))
}

fn parse_format(text: &str) -> Result<VendorFormat, LineError> {
    let parse = || {
        let parts: Vec<&str> = text.strip_prefix("format=")?.split(',').collect();
        let (type_bytes, length_bytes, has_continuation) = match *parts.as_slice() {
            [kind, length] => (kind, length, false),
            [kind, length, "c"] => (kind, length, true),
            _ => return None,
        };
        let (type_bytes, length_bytes) = (type_bytes.parse().ok()?, length_bytes.parse().ok()?);
        let format = VendorFormat { type_bytes, length_bytes, has_continuation };
        let is_known = matches!(type_bytes, 1 | 2 | 4) && length_bytes <= 2;
        // Without a length, only the end of the whole attribute says where a value ends.
        (is_known && !(has_continuation && length_bytes == 0)).then_some(format)
    };
    parse().ok_or_else(|| LineError::Format(text.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_read_with_tabs_comments_and_flags() {
        assert_eq!(Line::parse(" \t# ATTRIBUTE X 1 string"), Ok(Line::Empty));
        let line = Line::parse("attribute\tTunnel-Password\t69\tstring\thas_tag,encrypt=2 # x\r");
        let expected = AttributeLine {
            name: "Tunnel-Password",
            path: vec![69],
            data_type: DataType::String,
            encryption: Some(2),
            has_tag: true,
            vendor: None,
        };
        assert_eq!(line, Ok(Line::Attribute(expected)));
        let Ok(Line::Attribute(line)) = Line::parse("ATTRIBUTE X 173.0x1 integer array") else {
            panic!("an attribute")
        };
        assert_eq!((line.path, line.data_type), (vec![173, 1], DataType::Integer));
        let format = VendorFormat { type_bytes: 2, length_bytes: 2, has_continuation: false };
        let vendor = Line::Vendor { name: "Starent", number: 8164, format };
        assert_eq!(Line::parse("VENDOR Starent 8164 format=2,2"), Ok(vendor));
        let value = Line::Value { attribute: "X", name: "G.3-Fax", number: 16 };
        assert_eq!(Line::parse("VALUE X G.3-Fax 0x10"), Ok(value));
        assert!(matches!(Line::parse("FLAGS internal"), Ok(Line::PassedOver(_))));
    }

    #[test]
    fn what_is_wrong_with_a_line_is_said() {
        for (line, problem) in [
            ("$INCLUDE dictionary.other", LineError::Include),
            ("STRUCT x", LineError::Keyword("STRUCT".to_owned())),
            ("ATTRIBUTE X 1", LineError::Usage("ATTRIBUTE NAME NUMBER TYPE [FLAGS]")),
            ("ATTRIBUTE X=1 1 string", LineError::Name("X=1".to_owned())),
            ("ATTRIBUTE X one string", LineError::Number("one".to_owned())),
            ("ATTRIBUTE X 1.2.3.4.5.6 string", LineError::Number("1.2.3.4.5.6".to_owned())),
            ("ATTRIBUTE X 1 struct", LineError::DataType("struct".to_owned())),
            ("ATTRIBUTE X 1 string encrypt=4", LineError::Flag("encrypt=4".to_owned())),
            ("ATTRIBUTE X 1 string virtual", LineError::Virtual("X".to_owned())),
            ("ATTRIBUTE X 1 ipaddr has_tag", LineError::Tag),
            ("VENDOR X 0", LineError::Number("0".to_owned())),
            ("VENDOR X 1 format=3,1", LineError::Format("format=3,1".to_owned())),
            ("BEGIN-VENDOR X format=Extended-Vendor-Specific-5", LineError::ExtendedVendor),
            ("BEGIN-VENDOR", LineError::Usage("BEGIN-VENDOR NAME")),
            ("VALUE X \"a\" 1", LineError::Name("\"a\"".to_owned())),
            ("VALUE X a -1", LineError::Number("-1".to_owned())),
            ("a\0b", LineError::LineMalformed),
        ] {
            assert_eq!(Line::parse(line), Err(problem), "{line}");
        }
        let long = format!("# {}", "x".repeat(LINE_BYTES_MAX));
        assert_eq!(Line::parse(&long), Err(LineError::LineMalformed));
    }
}
