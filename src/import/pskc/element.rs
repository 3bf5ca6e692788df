//! An XML document as a tree, small enough to look things up in.

use quick_xml::escape::resolve_predefined_entity;
use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};

use super::PskcError;

/// Deepest nesting that a file may have.
const DEPTH_MAX: usize = 32;
/// Elements and attributes together. A token has some twenty, and each takes some 150 bytes.
const NODES_MAX: usize = 1_500_000;

/// An element of the document, by its local name. Look-ups ignore case, because privacyIDEA writes
/// all names in lower case.
#[derive(Default)]
pub(super) struct Element {
    /// The line where it begins.
    pub(super) line: u64,
    pub(super) name: String,
    attributes: Vec<(String, String)>,
    pub(super) text: String,
    pub(super) children: Vec<Element>,
}

impl Element {
    /// Parses a document. It is the only child of the element that this returns.
    pub(super) fn parse(text: &str) -> Result<Self, PskcError> {
        let mut reader = Reader::from_str(text);
        let mut open = vec![Self::default()];
        let (mut line, mut counted) = (1, 0);
        let mut nodes = 0;
        loop {
            // Here the next event begins.
            let position = usize::try_from(reader.buffer_position()).unwrap_or(usize::MAX);
            let passed = text.as_bytes().get(counted..position).unwrap_or_default();
            line += passed.iter().filter(|byte| **byte == b'\n').count() as u64;
            counted = position;
            let failed = PskcError::Xml(line);
            let event = reader.read_event().map_err(|_| failed)?;
            let parent = open.last_mut().ok_or(failed)?;
            match event {
                Event::Start(start) => {
                    let element = Self::new(&start, line, &mut nodes)?;
                    open.push(element);
                    if open.len() > DEPTH_MAX {
                        return Err(failed);
                    }
                }
                Event::Empty(start) => parent.children.push(Self::new(&start, line, &mut nodes)?),
                Event::End(_) => {
                    let mut element = open.pop().ok_or(failed)?;
                    element.children.shrink_to_fit();
                    open.last_mut().ok_or(failed)?.children.push(element);
                }
                Event::Text(text) => parent.text += &text.decode().map_err(|_| failed)?,
                Event::CData(text) => parent.text += &text.decode().map_err(|_| failed)?,
                Event::GeneralRef(entity) => {
                    let name = entity.decode().map_err(|_| failed)?;
                    match entity.resolve_char_ref().map_err(|_| failed)? {
                        Some(character) => parent.text.push(character),
                        None => parent.text += resolve_predefined_entity(&name).ok_or(failed)?,
                    }
                }
                Event::Eof => break,
                _ => {}
            }
        }
        let document = open.pop().ok_or(PskcError::Xml(line))?;
        if open.is_empty() { Ok(document) } else { Err(PskcError::Xml(line)) }
    }

    /// Adds the element and its attributes to the count of `nodes`.
    fn new(start: &BytesStart<'_>, line: u64, nodes: &mut usize) -> Result<Self, PskcError> {
        *nodes += 1 + start.attributes().take(NODES_MAX).take_while(Result::is_ok).count();
        if *nodes > NODES_MAX {
            return Err(PskcError::TooLarge(NODES_MAX, "XML elements and attributes"));
        }
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let attributes = start.attributes().map(|attribute| {
            let attribute = attribute.map_err(|_| PskcError::Xml(line))?;
            let value = attribute
                .normalized_value(XmlVersion::Implicit1_0)
                .map_err(|_| PskcError::Xml(line))?
                .into_owned();
            Ok((text(attribute.key.local_name().as_ref()), value))
        });
        let mut attributes: Vec<_> = attributes.collect::<Result<_, PskcError>>()?;
        attributes.shrink_to_fit();
        let name = text(start.local_name().as_ref());
        Ok(Self { line, name, attributes, ..Self::default() })
    }

    pub(super) fn is(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name)
    }

    pub(super) fn child(&self, name: &str) -> Option<&Self> {
        self.children.iter().find(|child| child.is(name))
    }

    /// The first element of this name, however deep.
    pub(super) fn descendant(&self, name: &str) -> Option<&Self> {
        self.children.iter().find_map(|child| match child.is(name) {
            true => Some(child),
            false => child.descendant(name),
        })
    }

    /// An attribute; empty if there is none.
    pub(super) fn attribute(&self, name: &str) -> &str {
        let found = self.attributes.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        found.map_or("", |(_, value)| value)
    }
}
