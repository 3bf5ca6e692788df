//! Reads a PSKC file as XML, although vendors' files are not always well-formed documents.

use std::collections::BTreeSet;

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};
use roxmltree::{Document, ParsingOptions};
use watchword_base::xml::{self, ATTRIBUTES_MAX};

use super::PskcError;

/// Deepest nesting that a file may have.
const DEPTH_MAX: usize = 32;
/// Elements and attributes together. A token has some twenty.
const NODES_MAX: u32 = 1_500_000;
const TOO_MANY_NODES: PskcError =
    PskcError::TooLarge(NODES_MAX as usize, "XML elements and attributes");
/// Different namespace prefixes. roxmltree copies them to each element that declares one.
const PREFIXES_MAX: usize = 64;

/// An element of the document, by its local name. Look-ups ignore case, because privacyIDEA writes
/// all names in lower case.
#[derive(Clone, Copy)]
pub(super) struct Element<'a>(xml::Element<'a>);

impl<'a> Element<'a> {
    pub(super) fn root_of(document: &'a Document<'a>) -> Self {
        Self(xml::Element::root_of(document))
    }

    pub(super) fn name(self) -> &'a str {
        self.0.name()
    }

    pub(super) fn is(self, name: &str) -> bool {
        self.name().eq_ignore_ascii_case(name)
    }

    pub(super) fn children(self) -> impl Iterator<Item = Self> {
        self.0.children().map(Self)
    }

    pub(super) fn child(self, name: &str) -> Option<Self> {
        self.children().find(|child| child.is(name))
    }

    /// The first element of this name, however deep.
    pub(super) fn descendant(self, name: &str) -> Option<Self> {
        self.children()
            .find_map(|child| if child.is(name) { Some(child) } else { child.descendant(name) })
    }

    /// An attribute; empty if there is none.
    pub(super) fn attribute(self, name: &str) -> &'a str {
        let found = self.0.attributes().find(|it| it.name().eq_ignore_ascii_case(name));
        found.map_or("", |attribute| attribute.value())
    }

    pub(super) fn text(self) -> String {
        self.0.text()
    }

    /// Its text without spaces at its ends.
    pub(super) fn trimmed_text(self) -> String {
        self.text().trim().to_owned()
    }

    /// The line where it begins.
    pub(super) fn line(self, lines: &mut LineCounter<'_>) -> u64 {
        lines.at(self.0.offset())
    }
}

/// Finds line numbers in one pass over a text, so offsets must not decrease. roxmltree would count
/// from the start for each token.
pub(super) struct LineCounter<'a> {
    text: &'a str,
    offset: usize,
    line: u64,
}

impl<'a> LineCounter<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        Self { text, offset: 0, line: 1 }
    }

    fn at(&mut self, offset: usize) -> u64 {
        let passed = self.text.bytes().take(offset).skip(self.offset);
        self.line += passed.filter(|byte| *byte == b'\n').count() as u64;
        self.offset = offset;
        self.line
    }
}

/// Checks the limits of a file, and wraps it in one root element. Line numbers stay the same.
///
/// The result is well-formed even if several files were joined, or a prefix is not declared. XML
/// declarations and DTDs are left out, so no entity can expand.
pub(super) fn wrap(text: &str) -> Result<String, PskcError> {
    let text = text.trim_start_matches('\u{feff}');
    let mut reader = Reader::from_str(text);
    let mut lines = LineCounter::new(text);
    let mut usage = Usage::default();
    let mut depth: usize = 0;
    let mut content = String::with_capacity(text.len());
    loop {
        let start = reader.buffer_position() as usize;
        let invalid = PskcError::Xml(lines.at(start));
        let event = reader.read_event().map_err(|_| invalid)?;
        let source = text.get(start..reader.buffer_position() as usize).ok_or(invalid)?;
        match &event {
            Event::Start(_) if depth + 1 == DEPTH_MAX => return Err(invalid),
            Event::Start(tag) => {
                depth += 1;
                usage.add(tag, invalid)?;
            }
            Event::Empty(tag) => usage.add(tag, invalid)?,
            Event::End(_) => depth = depth.checked_sub(1).ok_or(invalid)?,
            Event::Eof if depth > 0 => return Err(invalid),
            Event::Eof => break,
            _ => {}
        }
        match event {
            Event::Decl(_) | Event::DocType(_) => content.extend(source.matches('\n')),
            // A line of dashes is not allowed in a comment.
            Event::Comment(_) => {
                content.push_str("<!--");
                content.extend(source.matches('\n'));
                content.push_str("-->");
            }
            // Some programs end a file with a control character.
            Event::Text(_) if depth == 0 => {
                content.extend(source.chars().filter(|c| *c == '\n' || !c.is_control()));
            }
            _ => content.push_str(source),
        }
    }
    let declarations: String =
        usage.prefixes.iter().map(|prefix| format!(" xmlns:{prefix}='{prefix}'")).collect();
    content.insert_str(0, &format!("<file{declarations}>"));
    content.push_str("</file>");
    Ok(content)
}

/// Parses what [`wrap`] has returned.
pub(super) fn parse(wrapped: &str) -> Result<Document<'_>, PskcError> {
    // Each element may have text before it and in it. Only a flood of comments reaches this limit.
    let options = ParsingOptions { nodes_limit: 4 * NODES_MAX, ..ParsingOptions::default() };
    Document::parse_with_options(wrapped, options).map_err(|error| match error {
        roxmltree::Error::NodesLimitReached => TOO_MANY_NODES,
        error => PskcError::Xml(error.pos().row.into()),
    })
}

/// What a file has used of its limits.
#[derive(Default)]
struct Usage {
    nodes: u32,
    /// Those that it uses or declares.
    prefixes: BTreeSet<String>,
}

impl Usage {
    /// Counts an element and its attributes. `invalid` is the error for the element's line.
    fn add(&mut self, tag: &BytesStart<'_>, invalid: PskcError) -> Result<(), PskcError> {
        self.add_name(tag.name().as_ref())?;
        for (index, attribute) in tag.attributes().enumerate() {
            if index == ATTRIBUTES_MAX {
                return Err(PskcError::TooLarge(ATTRIBUTES_MAX, "attributes in one XML element"));
            }
            self.add_name(attribute.map_err(|_| invalid)?.key.as_ref())?;
        }
        Ok(())
    }

    fn add_name(&mut self, name: &str) -> Result<(), PskcError> {
        self.nodes += 1;
        if self.nodes > NODES_MAX {
            return Err(TOO_MANY_NODES);
        }
        let prefix = match name.split_once(':') {
            Some(("xmlns", declared)) => declared,
            Some((used, _)) => used,
            None => return Ok(()),
        };
        // `xml` is predeclared. If a prefix is not a name, parsing fails where it is used.
        if prefix != "xml" && !self.prefixes.contains(prefix) && is_name(prefix) {
            self.prefixes.insert(prefix.to_owned());
        }
        if self.prefixes.len() > PREFIXES_MAX {
            return Err(PskcError::TooLarge(PREFIXES_MAX, "XML namespace prefixes"));
        }
        Ok(())
    }
}

/// Whether `prefix` can be written into a declaration without becoming markup.
fn is_name(prefix: &str) -> bool {
    let is_markup = |c: char| c.is_ascii() && !c.is_ascii_alphanumeric() && !"_-.".contains(c);
    !prefix.is_empty() && !prefix.contains(is_markup)
}
