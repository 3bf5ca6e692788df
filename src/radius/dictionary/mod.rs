//! Names for RADIUS attributes and their values.
//!
//! Packets contain numbers, but people write names. The built-in table has the attributes of the
//! RFCs and of common vendors. Administrators can add files in the syntax of FreeRADIUS. People
//! write attributes without a name by their numbers. The text becomes bytes in the form of
//! [`super::relay`], so records that contain attributes do not depend on a dictionary.

mod data_type;
mod definition;
mod error;
mod line;
mod loader;
mod pair;

use std::collections::BTreeMap;
use std::sync::Arc;

pub use data_type::DataType;
pub use definition::{Definition, Number, VendorFormat};
pub use error::{DictionaryError, LineError, Note};
pub use pair::{FormattedAttribute, PairError};

use loader::Loader;

use super::vendor::VENDOR_MICROSOFT;
use super::vendor_secret::VendorSecrets;

/// Most lines of one file.
pub const DICTIONARY_LINES_MAX: usize = 16_384;
/// `encrypt=2`: hidden like Tunnel-Password.
const HIDDEN_WITH_SALT: u8 = 2;
const BUILT_IN: &str = include_str!("built_in.txt");
const BUILT_IN_NAME: &str = "(built in)";

/// Names of attributes.
#[derive(Clone, Debug, Default)]
pub struct Dictionary {
    /// The attributes by name, in lower case.
    names: BTreeMap<String, Arc<Definition>>,
    /// The name, in lower case, with which an attribute is shown.
    numbers: BTreeMap<Number, String>,
    /// Name and format of vendors.
    vendors: BTreeMap<u32, (String, VendorFormat)>,
}

impl Dictionary {
    /// Reads the built-in table and `files`, each with its name and its text. Also returns notes
    /// about the lines that were skipped.
    ///
    /// # Errors
    /// The first line that is malformed, or that contradicts another line. Only the built-in table
    /// may be contradicted.
    pub fn read<'a>(
        files: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<(Self, Vec<Note>), DictionaryError> {
        let mut reader = Loader::new();
        reader.add(BUILT_IN_NAME, BUILT_IN)?;
        for (name, text) in files {
            reader.add(name, text)?;
        }
        reader.finish()
    }

    /// The attribute called `name`, in upper or lower case.
    pub fn attribute(&self, name: &str) -> Option<&Arc<Definition>> {
        self.names.get(&name.to_ascii_lowercase())
    }

    /// The attribute with this number.
    pub fn at(&self, number: &Number) -> Option<&Arc<Definition>> {
        self.names.get(self.numbers.get(number)?)
    }

    /// The attributes whose names contain `text`, in upper or lower case, sorted by name.
    pub fn find(&self, text: &str) -> impl Iterator<Item = &Arc<Definition>> {
        let text = text.to_ascii_lowercase();
        self.names.iter().filter(move |(name, _)| name.contains(&text)).map(|(_, found)| found)
    }

    /// The vendor with this number.
    pub fn vendor(&self, number: u32) -> Option<&str> {
        self.vendors.get(&number).map(|(name, _)| name.as_str())
    }

    /// The vendors' attributes that are hidden in replies. Microsoft's are not among them, because
    /// [`super::relay`] knows them. Attributes of vendors with an unusual format are left out.
    pub fn vendor_secrets(&self) -> VendorSecrets {
        let all = self.numbers.values().filter_map(|name| self.names.get(name));
        let secrets =
            all.filter(|one| one.encryption == Some(HIDDEN_WITH_SALT)).filter_map(|one| {
                let vendor = one.number.vendor.filter(|vendor| *vendor != VENDOR_MICROSOFT)?;
                let [kind] = *one.number.path else { return None };
                let is_usual = self.format(vendor) == VendorFormat::USUAL;
                is_usual.then_some(((vendor, u8::try_from(kind).ok()?), one.has_tag))
            });
        secrets.collect()
    }

    /// How a vendor frames its attributes.
    pub fn format(&self, vendor: u32) -> VendorFormat {
        self.vendors.get(&vendor).map_or(VendorFormat::USUAL, |(_, format)| *format)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(files: &[(&str, &str)]) -> Result<Dictionary, String> {
        let read = Dictionary::read(files.iter().copied());
        read.map(|(dictionary, _)| dictionary).map_err(|error| error.to_string())
    }

    #[test]
    fn the_built_in_table_knows_the_attributes_of_the_rfcs_and_of_vendors() {
        let (dictionary, notes) = Dictionary::read([]).expect("reads");
        assert_eq!(notes, []);
        for (name, number, data_type) in [
            ("filter-id", "11", DataType::String),
            ("Class", "25", DataType::Octets),
            ("Tunnel-Password", "69", DataType::String),
            ("Framed-IPv6-Prefix", "97", DataType::Ipv6Prefix),
            ("MS-Primary-DNS-Server", "26.311.28", DataType::IpAddr),
            ("Cisco-AVPair", "26.9.1", DataType::String),
            ("ASA-Group-Policy", "26.3076.25", DataType::String),
            ("Fortinet-Group-Name", "26.12356.1", DataType::String),
            ("PaloAlto-User-Group", "26.25461.5", DataType::String),
            ("Extended-Attribute-1", "241", DataType::Extended),
        ] {
            let found = dictionary.attribute(name).unwrap_or_else(|| panic!("{name} is missing"));
            assert_eq!((&*found.number.to_string(), found.data_type), (number, data_type));
        }
        let service = dictionary.attribute("Service-Type").expect("there");
        assert_eq!(service.value("framed-user"), Some(2));
        assert_eq!(service.value_name(6), Some("Administrative-User"));
        assert_eq!(dictionary.vendor(9), Some("Cisco"));
        assert_eq!(dictionary.find("AVPAIR").filter(|one| one.name == "Cisco-AVPair").count(), 1);
    }

    #[test]
    fn files_add_to_the_table_in_any_order_and_may_say_it_otherwise() {
        let vendor = "VENDOR Acme 99999\nBEGIN-VENDOR Acme\nATTRIBUTE Acme-Role 1 integer\nEND-VENDOR Acme\n";
        let value = "VALUE Acme-Role Guest 7\nATTRIBUTE Filter-Id 11 octets\nVALUE Service-Type Login-User 99\n";
        for files in [[("one", vendor), ("two", value)], [("two", value), ("one", vendor)]] {
            let dictionary = read(&files).expect("reads");
            let role = dictionary.attribute("acme-role").expect("there");
            assert_eq!((role.value("guest"), &*role.number.to_string()), (Some(7), "26.99999.1"));
            assert_eq!(
                dictionary.attribute("Filter-Id").expect("there").data_type,
                DataType::Octets
            );
            let service = dictionary.attribute("Service-Type").expect("there");
            assert_eq!((service.value("Login-User"), service.value_name(1)), (Some(99), None));
            assert_eq!(service.value("Framed-User"), Some(2), "the others stay");
        }
        assert_eq!(
            read(&[("two", value)]).expect_err("no such"),
            "dictionary two, line 1: unknown attribute \"Acme-Role\""
        );
    }

    #[test]
    fn what_is_wrong_with_files_is_said_with_the_line() {
        let acme = "VENDOR Acme 99999\nBEGIN-VENDOR Acme\n";
        for (text, problem) in [
            (
                "\n\nnonsense here",
                "line 3: unknown keyword \"nonsense\"; a line must start with VENDOR, BEGIN-VENDOR, END-VENDOR, BEGIN-TLV, END-TLV, ATTRIBUTE, VALUE, FLAGS or #",
            ),
            (
                "$INCLUDE x",
                "line 1: $INCLUDE is not supported; add the included file as a separate dictionary",
            ),
            ("BEGIN-VENDOR Acme", "line 1: unknown vendor \"Acme\""),
            ("END-VENDOR Cisco", "line 1: block \"Cisco\" was not opened"),
            (acme, "line 2: block \"Acme\" is not closed"),
            (
                "ATTRIBUTE X 256 string",
                "line 1: 256 is not a valid type: standard attributes must be numbered 1 to 255",
            ),
            (
                "ATTRIBUTE X 11.1 string",
                "line 1: the parent attribute of 11.1 must be defined earlier as tlv, extended \
                 or long-extended",
            ),
            (
                "ATTRIBUTE X 241.0 string",
                "line 1: 241.0 is not a valid type: nested attributes must be numbered 1 to 255",
            ),
            (
                "ATTRIBUTE X 1 string\nATTRIBUTE X 2 string",
                "line 2: X is defined differently in dictionary acme, line 1",
            ),
            (
                "VALUE Service-Type X 1\nVALUE Service-Type x 2",
                "line 2: Service-Type x is defined differently in dictionary acme, line 1",
            ),
            (
                "ATTRIBUTE X 1 byte\nVALUE X Y 256",
                "line 2: X is of type byte and cannot have the value 256",
            ),
            ("ATTRIBUTE X 1 string Nobody", "line 1: unknown flag \"Nobody\""),
            (
                "VENDOR Acme 1\nVENDOR Acme 2",
                "line 2: Acme is defined differently in dictionary acme, line 1",
            ),
            (
                "VENDOR Acme 1\nVENDOR Other 1 format=2,1",
                "line 2: Other is defined differently in dictionary acme, line 1",
            ),
        ] {
            let error = read(&[("acme", text)]).expect_err(text);
            assert_eq!(error, format!("dictionary acme, {problem}"));
        }
        let long = "\n".repeat(DICTIONARY_LINES_MAX);
        let error = read(&[("acme", &long)]).expect_err("too long");
        assert!(error.ends_with("a dictionary cannot exceed 16384 lines"), "{error}");
    }

    #[test]
    fn what_is_passed_over_is_noted() {
        let text = "\nFLAGS internal\nVALUE Class Gold 1\n";
        let (_, notes) = Dictionary::read([("acme", text)]).expect("reads");
        let notes: Vec<_> = notes.iter().map(ToString::to_string).collect();
        let expected = [
            "dictionary acme, line 2: FLAGS is ignored",
            "dictionary acme, line 3: VALUE is ignored for a non-numeric attribute",
        ];
        assert_eq!(notes, expected);
    }

    #[test]
    fn attributes_may_stand_within_others() {
        let text = "VENDOR Acme 99999 format=1,1,c\nBEGIN-VENDOR Acme\nATTRIBUTE Acme-Group 1 tlv\n\
                    BEGIN-TLV Acme-Group\nATTRIBUTE Acme-Part 2 string\nEND-TLV Acme-Group\nEND-VENDOR Acme\n\
                    ATTRIBUTE Acme-Old 7 string Acme\nATTRIBUTE Fragments 241.1 integer\n";
        let dictionary = read(&[("acme", text)]).expect("reads");
        let number = |name| dictionary.attribute(name).expect("there").number.to_string();
        assert_eq!(number("Acme-Part"), "26.99999.1.2");
        assert_eq!(number("Acme-Old"), "26.99999.7");
        assert_eq!(number("Fragments"), "241.1");
        for (text, bytes) in [
            ("Acme-Part = \"x\"", &[26, 13, 0, 1, 0x86, 0x9f, 1, 6, 0, 2, 3, b'x'][..]),
            ("Fragments = 5", &[241, 7, 1, 0, 0, 0, 5]),
        ] {
            // The length byte must fit the parsed attribute. It is not compared with `bytes`.
            let parsed = dictionary.parse(text).expect("reads");
            assert_eq!(parsed.len(), usize::from(parsed[1]), "{parsed:?}");
            assert_eq!(parsed[2..], bytes[2..], "{text}");
            assert_eq!(dictionary.show(&parsed)[0].to_string(), text);
        }
    }
}
