//! Reads a small XML document from outside. No DTD is read, so no entity can expand or name a file.
//!
//! roxmltree builds the tree. Use it through [`Element`]: its own `text` ends at a comment, and its
//! `attribute` ignores prefixes.

use std::fmt::Display;

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};
use roxmltree::Node;

/// Deepest nesting. Signed messages of SAML and SOAP have some ten levels.
const DEPTH_MAX: usize = 16;
/// Longest namespace, in bytes.
const NAMESPACE_BYTES_MAX: usize = 256;
/// Namespace declarations on an element and its ancestors. roxmltree copies them to each element that
/// adds one.
const DECLARATIONS_MAX: usize = 256;
/// Attributes of one element. roxmltree compares each with all others.
pub const ATTRIBUTES_MAX: usize = 256;

/// A parsed document.
#[derive(Debug)]
pub struct Document<'a>(roxmltree::Document<'a>);

/// An element of a document.
#[derive(Clone, Copy, Debug)]
pub struct Element<'a>(pub(crate) Node<'a, 'a>);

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

impl<'a> Document<'a> {
    /// Parses a document.
    ///
    /// # Errors
    /// When it is malformed, has a DTD, or has more than `elements_max` elements.
    pub fn parse(text: &'a str, elements_max: usize) -> Result<Self, XmlError> {
        // Templates and pasted text often begin with an empty line.
        let text = text.trim_start_matches('\u{feff}').trim_start();
        check_limits(text, elements_max)?;
        let document = roxmltree::Document::parse(text)?;
        let is_too_long = |node| Element(node).namespace().len() > NAMESPACE_BYTES_MAX;
        if document.descendants().any(is_too_long) {
            return Err(malformed("a namespace is too long"));
        }
        Ok(Self(document))
    }

    /// The root element.
    pub fn root(&self) -> Element<'_> {
        Element(self.0.root_element())
    }
}

impl<'a> Element<'a> {
    /// Its namespace. Empty: it has none.
    pub fn namespace(self) -> &'a str {
        self.0.tag_name().namespace().unwrap_or_default()
    }

    /// Its name without a prefix.
    pub fn name(self) -> &'a str {
        self.0.tag_name().name()
    }

    /// Whether it has this namespace and this name.
    pub fn is(self, namespace: &str, name: &str) -> bool {
        self.namespace() == namespace && self.name() == name
    }

    /// The elements in it.
    pub fn children(self) -> impl DoubleEndedIterator<Item = Self> {
        self.0.children().filter(Node::is_element).map(Self)
    }

    /// Its children with this namespace and this name.
    pub fn all(self, namespace: &str, name: &str) -> Vec<Self> {
        self.children().filter(|child| child.is(namespace, name)).collect()
    }

    /// All text beside its children. A comment does not end it.
    pub fn text(self) -> String {
        self.0.children().filter(Node::is_text).filter_map(|node| node.text()).collect()
    }

    /// Its attributes. Namespace declarations are not among them.
    pub fn attributes(self) -> impl Iterator<Item = roxmltree::Attribute<'a, 'a>> {
        self.0.attributes()
    }

    /// The value of the attribute `name` that has no prefix, without spaces at its ends.
    pub fn attribute(self, name: &str) -> Option<&'a str> {
        let found = self.attributes().find(|it| it.namespace().is_none() && it.name() == name);
        found.map(|attribute| attribute.value().trim())
    }

    /// The offset in the parsed text at which it begins.
    pub fn offset(self) -> usize {
        self.0.range().start
    }

    /// The root of a document that was parsed with other limits.
    pub fn root_of(document: &'a roxmltree::Document<'a>) -> Self {
        Self(document.root_element())
    }
}

impl From<roxmltree::Error> for XmlError {
    fn from(error: roxmltree::Error) -> Self {
        use roxmltree::Error;
        match error {
            Error::NoRootNode | Error::UnknownToken(_) => {
                malformed("expected exactly one root element with no text outside it")
            }
            Error::UnknownNamespace(prefix, _) => {
                malformed(format!("the prefix {prefix} is not declared"))
            }
            Error::UnknownEntityReference(..) => {
                malformed("an entity is unknown; escape & as &amp;")
            }
            error => malformed(error),
        }
    }
}

/// Checks the limits, which roxmltree lacks, before a tree takes time and memory.
fn check_limits(text: &str, elements_max: usize) -> Result<(), XmlError> {
    let mut reader = Reader::from_str(text);
    reader.config_mut().expand_empty_elements = true;
    // For each open element, the number of namespaces that it declares.
    let mut open = Vec::new();
    let mut elements = 0;
    loop {
        match reader.read_event().map_err(malformed)? {
            Event::Start(_) if open.len() == DEPTH_MAX || elements == elements_max => {
                return Err(XmlError::TooLarge(elements_max));
            }
            Event::Start(tag) => {
                elements += 1;
                open.push(count_declarations(&tag)?);
                if open.iter().sum::<usize>() > DECLARATIONS_MAX {
                    return Err(malformed("too many namespaces are declared"));
                }
            }
            Event::End(_) => drop(open.pop()),
            Event::DocType(_) | Event::PI(_) => return Err(XmlError::Dtd),
            Event::Eof => return Ok(()),
            _ => {}
        }
    }
}

fn count_declarations(tag: &BytesStart<'_>) -> Result<usize, XmlError> {
    let mut declarations = 0;
    for (index, attribute) in tag.attributes().enumerate() {
        if index == ATTRIBUTES_MAX {
            return Err(XmlError::TooWide);
        }
        let name = attribute.map_err(malformed)?.key;
        declarations += usize::from(name.as_namespace_binding().is_some());
    }
    Ok(declarations)
}

fn malformed(error: impl Display) -> XmlError {
    XmlError::Malformed(error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(text: &str) -> Option<XmlError> {
        Document::parse(text, 100).err()
    }

    fn numbered(pattern: &str, count: usize) -> String {
        (0..count).map(|number| pattern.replace('#', &number.to_string())).collect()
    }

    #[test]
    fn the_attributes_of_an_element_are_limited() {
        let parse = |count: usize| refusal(&format!("<a{}/>", numbered(" a#=''", count)));
        assert_eq!(parse(ATTRIBUTES_MAX), None);
        assert_eq!(parse(ATTRIBUTES_MAX + 1), Some(XmlError::TooWide));
    }

    #[test]
    fn depth_and_element_count_are_limited() {
        let nested = |depth: usize| refusal(&("<a>".repeat(depth) + &"</a>".repeat(depth)));
        assert_eq!(nested(DEPTH_MAX), None);
        assert_eq!(nested(DEPTH_MAX + 1), Some(XmlError::TooLarge(100)));
        assert_eq!(nested(200_000), Some(XmlError::TooLarge(100)));
        let wide = |count: usize| refusal(&format!("<a>{}</a>", " <b/><!---->".repeat(count)));
        assert_eq!(wide(99), None);
        assert_eq!(wide(100), Some(XmlError::TooLarge(100)));
    }

    #[test]
    fn namespace_declarations_in_scope_are_limited() {
        let outer = numbered(" xmlns:p#='urn:#'", DECLARATIONS_MAX - 1);
        let parse = |inner: &str| refusal(&format!("<a{outer}>{inner}</a>"));
        assert_eq!(parse("<b xmlns='urn:b'/><b xmlns='urn:b'/>"), None);
        let too_many = malformed("too many namespaces are declared");
        assert_eq!(parse("<b xmlns='urn:b'><c xmlns='urn:c'/></b>"), Some(too_many));
    }

    #[test]
    fn comments_and_children_do_not_end_the_text() {
        let text = "<a>alice<!--\n-->@<b>no</b>evil<![CDATA[.<]]>&#252;&amp;\r\n</a>";
        let document = Document::parse(text, 2).expect("a document");
        assert_eq!(document.root().text(), "alice@evil.<ü&\n");
    }

    #[test]
    fn prefixed_attribute_is_not_the_plain_one() {
        let text = "<a xmlns='urn:a' xmlns:p='urn:a' p:ID='1' ID=' 2 ' p:To='3'><b xmlns=''/></a>";
        let document = Document::parse(text, 2).expect("a document");
        let root = document.root();
        assert_eq!(root.attribute("ID"), Some("2"));
        assert_eq!(root.attribute("To"), None);
        assert_eq!(root.all("urn:a", "b").len(), 0);
        assert_eq!(root.all("", "b").len(), 1);
    }

    #[test]
    fn dtds_and_processing_instructions_are_refused() {
        for text in [
            "<!DOCTYPE a><a/>",
            "<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>",
            "<?b c?><a/>",
            "<a>alice<?b c?>@evil</a>",
        ] {
            assert_eq!(refusal(text), Some(XmlError::Dtd), "{text}");
        }
    }

    #[test]
    fn ambiguous_documents_are_refused() {
        for text in [
            "<a b='1' b='2'/>",
            "<a xmlns='urn:a' xmlns='urn:b'/>",
            "<a xmlns:p='urn:a' xmlns:q='urn:a' p:b='1' q:b='2'/>",
            "<a/><?xml version='1.0'?><b/>",
            "text<?xml version='1.0'?><a/>",
            "<a>&#0;</a>",
            "<a xsi:nil='1'/>",
        ] {
            assert!(matches!(refusal(text), Some(XmlError::Malformed(_))), "{text}");
        }
    }

    #[test]
    fn irregular_declarations_are_accepted() {
        for start in [
            "\u{feff}<?xml version='1.0' encoding='utf-16'?>",
            "\u{feff}\r\n  <?xml version='1.0'?>\r\n",
            "\n",
        ] {
            assert_eq!(refusal(&format!("{start}<a/>\n")), None, "{start:?}");
        }
    }
}
