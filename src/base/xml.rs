//! Reads a small XML document from outside into a tree. No DTD is read, so no entity can expand or
//! name a file.

use std::fmt::Display;

use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesRef, BytesStart, Event};
use quick_xml::name::ResolveResult;
use quick_xml::{NsReader, XmlVersion};

/// Deepest nesting. Signed messages of SAML and SOAP have some ten levels.
const DEPTH_MAX: usize = 16;
/// Longest namespace, in bytes. Each element holds a copy.
const NAMESPACE_BYTES_MAX: usize = 256;
/// Attributes of one element.
const ATTRIBUTES_MAX: usize = 256;

/// An element of a document.
#[derive(Debug, Default)]
pub struct Element {
    /// Its namespace. Empty: it has none.
    pub namespace: String,
    /// Its name without a prefix.
    pub name: String,
    /// The names of its attributes, with any prefix, and their values.
    pub attributes: Vec<(String, String)>,
    /// All text beside its children. A comment does not end it.
    pub text: String,
    /// The elements in it.
    pub children: Vec<Element>,
}

/// Why a text is not read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum XmlError {
    /// It breaks a rule of XML.
    #[error("it is not well-formed XML: {0}")]
    Malformed(String),
    /// It has a DTD or a processing instruction.
    #[error("no DTDs or processing instructions are allowed")]
    Dtd,
    /// It has more elements than this, or nests too deeply.
    #[error("the document can contain at most {0} elements, nested {DEPTH_MAX} deep")]
    TooLarge(usize),
    /// An element has too many attributes.
    #[error("an element can have at most {ATTRIBUTES_MAX} attributes")]
    TooWide,
}

impl Element {
    /// Parses a document, and returns its root.
    ///
    /// # Errors
    /// When it is malformed, has a DTD, or has more than `elements_max` elements.
    pub fn parse(text: &str, elements_max: usize) -> Result<Self, XmlError> {
        let mut reader = NsReader::from_str(text);
        reader.config_mut().expand_empty_elements = true;
        // The first stands for the document.
        let (mut open, mut count) = (vec![Self::default()], 0);
        loop {
            let (namespace, event) = reader.read_resolved_event().map_err(malformed)?;
            let depth = open.len();
            let parent = open.last_mut().ok_or_else(unbalanced)?;
            match event {
                Event::Start(_) if depth > DEPTH_MAX || count == elements_max => {
                    return Err(XmlError::TooLarge(elements_max));
                }
                Event::Start(start) | Event::Empty(start) => {
                    count += 1;
                    open.push(Self::new(namespace, &start)?);
                }
                Event::End(_) => {
                    let element = open.pop().ok_or_else(unbalanced)?;
                    open.last_mut().ok_or_else(unbalanced)?.children.push(element);
                }
                Event::Text(text) => parent.text += &text.xml10_content().map_err(malformed)?,
                Event::CData(text) => parent.text += &text.xml10_content().map_err(malformed)?,
                Event::GeneralRef(reference) => parent.text += &resolved(&reference)?,
                Event::DocType(_) | Event::PI(_) => return Err(XmlError::Dtd),
                Event::Decl(_) | Event::Comment(_) => {}
                Event::Eof => break,
            }
        }
        let [document] = <[Self; 1]>::try_from(open).map_err(|_| unbalanced())?;
        match <[Self; 1]>::try_from(document.children) {
            Ok([root]) if document.text.trim().is_empty() => Ok(root),
            _ => Err(malformed("expected exactly one root element with no text outside it")),
        }
    }

    fn new(namespace: ResolveResult<'_>, start: &BytesStart<'_>) -> Result<Self, XmlError> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let namespace = match namespace {
            ResolveResult::Bound(namespace) if namespace.0.len() > NAMESPACE_BYTES_MAX => {
                return Err(malformed("a namespace is too long"));
            }
            ResolveResult::Bound(namespace) => text(namespace.0),
            ResolveResult::Unbound => String::new(),
            ResolveResult::Unknown(prefix) => {
                return Err(malformed(format!("the prefix {} is not declared", text(&prefix))));
            }
        };
        let mut attributes = Vec::new();
        for attribute in start.attributes() {
            if attributes.len() == ATTRIBUTES_MAX {
                return Err(XmlError::TooWide);
            }
            let attribute = attribute.map_err(malformed)?;
            let value = attribute.normalized_value(XmlVersion::Implicit1_0).map_err(malformed)?;
            attributes.push((text(attribute.key.as_ref()), value.into_owned()));
        }
        let name = text(start.local_name().as_ref());
        Ok(Self { namespace, name, attributes, ..Self::default() })
    }

    /// Whether it has this namespace and this name.
    pub fn is(&self, namespace: &str, name: &str) -> bool {
        self.namespace == namespace && self.name == name
    }

    /// Its children with this namespace and this name.
    pub fn all(&self, namespace: &str, name: &str) -> Vec<&Self> {
        self.children.iter().filter(|child| child.is(namespace, name)).collect()
    }

    /// The value of the attribute `name`, without spaces at its ends.
    pub fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|(known, _)| known == name).map(|(_, value)| value.trim())
    }
}

/// What `&#252;` or `&amp;` stands for.
fn resolved(reference: &BytesRef<'_>) -> Result<String, XmlError> {
    if let Some(character) = reference.resolve_char_ref().map_err(malformed)? {
        return Ok(character.into());
    }
    let entity = resolve_xml_entity(&reference.decode().map_err(malformed)?);
    entity.map(str::to_owned).ok_or_else(|| malformed("an entity is unknown; escape & as &amp;"))
}

fn malformed(error: impl Display) -> XmlError {
    XmlError::Malformed(error.to_string())
}

fn unbalanced() -> XmlError {
    malformed("mismatched start and end tags")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_attributes_of_an_element_are_limited() {
        let parse = |count: usize| {
            let attributes: Vec<_> = (0..count).map(|number| format!("a{number}=''")).collect();
            Element::parse(&format!("<a {}/>", attributes.join(" ")), 1).err()
        };
        assert_eq!(parse(ATTRIBUTES_MAX), None);
        assert_eq!(parse(ATTRIBUTES_MAX + 1), Some(XmlError::TooWide));
    }
}
