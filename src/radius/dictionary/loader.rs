//! Makes one dictionary from several files.
//!
//! The order of the files does not matter: this reads first all vendors, then all attributes, then
//! all names of values. The files of administrators may contradict the built-in table, and then the
//! files count. They must not contradict each other.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use super::data_type::DataType;
use super::definition::{Definition, Number, VendorFormat};
use super::error::{DictionaryError, LineError, Location, Note};
use super::line::{AttributeLine, Line};
use super::{DICTIONARY_LINES_MAX, Dictionary};

const VALUE_OF_NO_NUMBER: &str = "VALUE is ignored for a non-numeric attribute";
/// Number of the built-in table among the files.
const BUILT_IN: usize = 0;

/// A dictionary under construction.
pub(super) struct Loader<'a> {
    files: Vec<(&'a str, Vec<(Location, Line<'a>)>)>,
    notes: Vec<Note>,
    /// The lines that define vendors and attributes, by names in lower case.
    vendors: BTreeMap<String, (u32, Location)>,
    places: BTreeMap<String, Location>,
    formats: BTreeMap<u32, Location>,
    dictionary: Dictionary,
}

impl<'a> Loader<'a> {
    pub(super) fn new() -> Self {
        Self {
            files: Vec::new(),
            notes: Vec::new(),
            vendors: BTreeMap::new(),
            places: BTreeMap::new(),
            formats: BTreeMap::new(),
            dictionary: Dictionary::default(),
        }
    }

    /// Reads a file. The first one must be the built-in table.
    pub(super) fn add(&mut self, name: &'a str, text: &'a str) -> Result<(), DictionaryError> {
        let file = self.files.len();
        let mut lines = Vec::new();
        for (number, line) in (1..).zip(text.split('\n')) {
            let failed = |problem| DictionaryError { file: name.to_owned(), line: number, problem };
            if number > DICTIONARY_LINES_MAX {
                return Err(failed(LineError::TooManyLines));
            }
            match Line::parse(line).map_err(failed)? {
                Line::Empty => {}
                Line::PassedOver(text) => {
                    self.notes.push(Note { file: name.to_owned(), line: number, text });
                }
                line => lines.push((Location { file, line: number }, line)),
            }
        }
        self.files.push((name, lines));
        Ok(())
    }

    /// Makes the dictionary from all files.
    pub(super) fn finish(mut self) -> Result<(Dictionary, Vec<Note>), DictionaryError> {
        let files = std::mem::take(&mut self.files);
        let failed = |place: Location, problem| DictionaryError {
            file: files.get(place.file).map_or_else(String::new, |(name, _)| (*name).to_owned()),
            line: place.line,
            problem,
        };
        let names: Vec<&str> = files.iter().map(|(name, _)| *name).collect();
        let lines = || files.iter().flat_map(|(_, lines)| lines);
        for (place, line) in lines() {
            if let Line::Vendor { name, number, format } = line {
                let taken = self.vendor(*place, name, *number, *format, &names);
                taken.map_err(|problem| failed(*place, problem))?;
            }
        }
        for (_, lines) in &files {
            let mut open = OpenBlocks::default();
            for (place, line) in lines {
                let taken = self.attribute(*place, line, &mut open, &names);
                taken.map_err(|problem| failed(*place, problem))?;
            }
            if let (Some(name), Some((place, _))) = (open.innermost(), lines.last()) {
                return Err(failed(*place, LineError::StillOpen(name)));
            }
        }
        for (place, line) in lines() {
            if let Line::Value { attribute, name, number } = line {
                let taken = self.value(*place, attribute, name, *number, &names);
                taken.map_err(|problem| failed(*place, problem))?;
            }
        }
        Ok((self.dictionary, self.notes))
    }

    fn vendor(
        &mut self,
        place: Location,
        name: &str,
        number: u32,
        format: VendorFormat,
        files: &[&str],
    ) -> Result<(), LineError> {
        let was = self.vendors.insert(name.to_ascii_lowercase(), (number, place));
        if let Some((earlier, said)) = was.filter(|(earlier, _)| *earlier != number) {
            must_be_built_in(said, place, name, files)?;
            // The name now belongs to another vendor.
            if let Some((known, _)) = self.dictionary.vendors.get(&earlier)
                && known.eq_ignore_ascii_case(name)
            {
                self.dictionary.vendors.remove(&earlier);
            }
        }
        let said = self.formats.insert(number, place);
        if let (Some(said), Some((_, earlier))) = (said, self.dictionary.vendors.get(&number))
            && *earlier != format
        {
            must_be_built_in(said, place, name, files)?;
        }
        self.dictionary.vendors.insert(number, (name.to_owned(), format));
        Ok(())
    }

    fn attribute(
        &mut self,
        place: Location,
        line: &Line<'a>,
        open: &mut OpenBlocks<'a>,
        files: &[&str],
    ) -> Result<(), LineError> {
        match line {
            Line::BeginVendor(name) => {
                let (number, _) = self.vendor_called(name)?;
                if let Some(still) = open.innermost() {
                    return Err(LineError::StillOpen(still));
                }
                open.vendor = Some((name, number));
            }
            Line::EndVendor(name) => match (open.vendor, open.within.last()) {
                (_, Some((still, _))) => return Err(LineError::StillOpen((*still).to_owned())),
                (Some((opened, _)), None) if opened.eq_ignore_ascii_case(name) => {
                    open.vendor = None;
                }
                _ => return Err(LineError::NotOpen((*name).to_owned())),
            },
            Line::BeginTlv(name) => {
                let parent = self.dictionary.attribute(name);
                let parent =
                    parent.ok_or_else(|| LineError::AttributeUnknown((*name).to_owned()))?;
                if parent.number.vendor != open.vendor.map(|(_, number)| number) {
                    return Err(LineError::AttributeUnknown((*name).to_owned()));
                }
                open.within.push((name, parent.number.clone()));
            }
            Line::EndTlv(name) => {
                let is_last = open.within.last().is_some_and(|(opened, _)| opened == name);
                if !is_last {
                    return Err(LineError::NotOpen((*name).to_owned()));
                }
                open.within.pop();
            }
            Line::Attribute(attribute) => self.define(place, attribute, open, files)?,
            Line::Empty | Line::PassedOver(_) | Line::Vendor { .. } | Line::Value { .. } => {}
        }
        Ok(())
    }

    fn define(
        &mut self,
        place: Location,
        line: &AttributeLine<'_>,
        open: &OpenBlocks<'_>,
        files: &[&str],
    ) -> Result<(), LineError> {
        let named = match (line.vendor, open.vendor) {
            (None, vendor) => vendor.map(|(_, number)| number),
            (Some(name), None) => {
                let unknown = |_| LineError::Flag(name.to_owned());
                Some(self.vendor_called(name).map_err(unknown)?.0)
            }
            (Some(name), Some(_)) => return Err(LineError::Flag(name.to_owned())),
        };
        let number = match open.within.last() {
            Some((_, parent)) => {
                let path = parent.path.iter().chain(&line.path).copied().collect();
                Number { vendor: named, path }
            }
            None => Number { vendor: named, path: line.path.clone() },
        };
        self.check(&number)?;
        let new = Definition {
            name: line.name.to_owned(),
            number: number.clone(),
            data_type: line.data_type,
            encryption: line.encryption,
            has_tag: line.has_tag,
            values: BTreeMap::new(),
            value_names: BTreeMap::new(),
        };
        let key = new.name.to_ascii_lowercase();
        let before = self.places.insert(key.clone(), place);
        let known = self.dictionary.names.get(&key).cloned();
        if let (Some(said), Some(known)) = (before, known) {
            if known.agrees(&new) {
                // The attribute keeps its values, and its number is shown with this name again.
                self.dictionary.numbers.insert(number, key);
                return Ok(());
            }
            must_be_built_in(said, place, line.name, files)?;
            if self.dictionary.numbers.get(&known.number) == Some(&key) {
                self.dictionary.numbers.remove(&known.number);
            }
        }
        self.dictionary.numbers.insert(number, key.clone());
        self.dictionary.names.insert(key, Arc::new(new));
        Ok(())
    }

    /// Whether an attribute can have this number.
    fn check(&self, number: &Number) -> Result<(), LineError> {
        let why = |why| LineError::TypeRange { number: number.to_string(), why };
        if let Some((parent, last)) = number.parent() {
            let parent = self.dictionary.at(&parent);
            let holds = parent.is_some_and(|parent| parent.data_type.holds_types());
            if !holds {
                return Err(LineError::Parent(number.to_string()));
            }
            return match last {
                1..=255 => Ok(()),
                _ => Err(why("nested attributes must be numbered 1 to 255")),
            };
        }
        let kind = number.path.first().copied().unwrap_or_default();
        match number.vendor {
            None if (1..=255).contains(&kind) => Ok(()),
            None => Err(why("standard attributes must be numbered 1 to 255")),
            Some(vendor) if kind <= self.dictionary.format(vendor).type_max() => Ok(()),
            Some(_) => Err(why("the number is too large for the vendor's format")),
        }
    }

    fn value(
        &mut self,
        place: Location,
        attribute: &str,
        name: &str,
        number: u64,
        files: &[&str],
    ) -> Result<(), LineError> {
        let key = attribute.to_ascii_lowercase();
        let unknown = || LineError::AttributeUnknown(attribute.to_owned());
        let definition = self.dictionary.names.get_mut(&key).ok_or_else(unknown)?;
        let definition = Arc::make_mut(definition);
        if definition.data_type.number_bytes().is_none() {
            let file = files.get(place.file).copied().unwrap_or_default().to_owned();
            self.notes.push(Note { file, line: place.line, text: VALUE_OF_NO_NUMBER });
            return Ok(());
        }
        if !definition.data_type.may_be(number) {
            return Err(LineError::Value {
                attribute: attribute.to_owned(),
                data_type: definition.data_type.name(),
                number,
            });
        }
        match definition.values.entry(name.to_ascii_lowercase()) {
            Entry::Vacant(vacant) => {
                vacant.insert((number, place));
            }
            Entry::Occupied(mut occupied) => {
                let (earlier, said) = *occupied.get();
                if earlier != number {
                    must_be_built_in(said, place, &format!("{attribute} {name}"), files)?;
                    definition.value_names.remove(&earlier);
                }
                occupied.insert((number, place));
            }
        }
        definition.value_names.insert(number, name.to_owned());
        Ok(())
    }

    fn vendor_called(&self, name: &str) -> Result<(u32, Location), LineError> {
        let found = self.vendors.get(&name.to_ascii_lowercase()).copied();
        found.ok_or_else(|| LineError::VendorUnknown(name.to_owned()))
    }
}

/// An error, unless a line of an administrator's file contradicts the built-in table.
fn must_be_built_in(
    said: Location,
    place: Location,
    name: &str,
    files: &[&str],
) -> Result<(), LineError> {
    if said.file == BUILT_IN && place.file != BUILT_IN {
        return Ok(());
    }
    let file = files.get(said.file).copied().unwrap_or_default().to_owned();
    Err(LineError::Contradiction { name: name.to_owned(), file, line: said.line })
}

/// The vendor and the attributes that a file has begun and not yet ended.
#[derive(Default)]
struct OpenBlocks<'a> {
    vendor: Option<(&'a str, u32)>,
    within: Vec<(&'a str, Number)>,
}

impl OpenBlocks<'_> {
    fn innermost(&self) -> Option<String> {
        let within = self.within.last().map(|(name, _)| *name);
        within.or(self.vendor.map(|(name, _)| name)).map(str::to_owned)
    }
}

impl DataType {
    /// Whether the value consists of attributes with types of their own.
    fn holds_types(self) -> bool {
        matches!(self, Self::Tlv | Self::Extended | Self::LongExtended)
    }
}
