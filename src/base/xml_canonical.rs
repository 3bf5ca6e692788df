//! The canonical form of XML, which is what a signature covers (W3C xml-c14n and xml-exc-c14n).
//!
//! A parsed document has no DTD or processing instructions, and comments are left out, so only elements and
//! text are written.

use std::collections::{BTreeMap, BTreeSet};

use roxmltree::Node;

use crate::xml::Element;

/// The namespaces that an element declares in the canonical form, by prefix. The default one has an empty prefix.
type Declarations<'a> = BTreeMap<&'a str, &'a str>;

/// Which namespaces are declared even where nothing uses them.
pub enum Canonicalization {
    /// All.
    Inclusive,
    /// Those with these prefixes. An empty one stands for the default namespace.
    Exclusive(Vec<String>),
}

impl Canonicalization {
    /// The canonical form of `element`, without the element `omitted` in it.
    pub fn write<'a>(&self, element: Element<'a>, omitted: Option<Element<'a>>) -> String {
        let mut out = String::new();
        self.write_element(element.0, omitted.map(|it| it.0), &Declarations::new(), &mut out);
        out
    }

    fn write_element<'a>(
        &self,
        node: Node<'a, 'a>,
        omitted: Option<Node<'a, 'a>>,
        outer: &Declarations<'a>,
        out: &mut String,
    ) {
        let name = written_name(node, node.range().start + 1);
        out.extend(["<", name]);
        let mut declared = outer.clone();
        for prefix in self.prefixes(node) {
            let wanted = if prefix.is_empty() { None } else { Some(prefix) };
            let uri = node.lookup_namespace_uri(wanted).unwrap_or_default();
            if declared.insert(prefix, uri).unwrap_or_default() != uri {
                let colon = if prefix.is_empty() { "" } else { ":" };
                write_attribute(&["xmlns", colon, prefix].concat(), uri, out);
            }
        }
        let mut attributes: Vec<_> = node.attributes().collect();
        attributes.sort_by_key(|attribute| (attribute.namespace(), attribute.name()));
        for attribute in attributes {
            write_attribute(written_name(node, attribute.range().start), attribute.value(), out);
        }
        out.push('>');
        for child in node.children().filter(|child| Some(*child) != omitted) {
            if child.is_element() {
                self.write_element(child, omitted, &declared, out);
            } else if child.is_text() {
                escape(child.text().unwrap_or_default(), false, out);
            }
        }
        out.extend(["</", name, ">"]);
    }

    /// The prefixes that must be declared at `node` or around it.
    fn prefixes<'a>(&self, node: Node<'a, 'a>) -> BTreeSet<&'a str> {
        let mut prefixes = BTreeSet::from([prefix_of(written_name(node, node.range().start + 1))]);
        for attribute in node.attributes().filter(|attribute| attribute.namespace().is_some()) {
            prefixes.insert(prefix_of(written_name(node, attribute.range().start)));
        }
        for prefix in node.namespaces().map(|namespace| namespace.name().unwrap_or_default()) {
            let is_included = match self {
                Self::Inclusive => true,
                Self::Exclusive(included) => included.iter().any(|one| one == prefix),
            };
            if is_included {
                prefixes.insert(prefix);
            }
        }
        prefixes.remove("xml");
        prefixes
    }
}

/// The name that begins at `offset` in the document, with its prefix. The tree keeps no prefixes.
fn written_name<'a>(node: Node<'a, 'a>, offset: usize) -> &'a str {
    let rest = node.document().input_text().get(offset..).unwrap_or_default();
    rest.split([' ', '\t', '\r', '\n', '=', '/', '>']).next().unwrap_or_default()
}

fn prefix_of(name: &str) -> &str {
    name.split_once(':').map_or("", |(prefix, _)| prefix)
}

fn write_attribute(name: &str, value: &str, out: &mut String) {
    out.extend([" ", name, "=\""]);
    escape(value, true, out);
    out.push('"');
}

/// Whether XML can hold `character` (XML 1.0, section 2.2).
pub fn is_allowed(character: char) -> bool {
    matches!(character, '\t' | '\n' | '\r' | ' '..='\u{fffd}' | '\u{10000}'..)
}

/// Appends a text, or the value of an attribute (Canonical XML 1.0, section 2.3). It replaces what XML cannot hold.
pub fn escape(text: &str, is_attribute: bool, out: &mut String) {
    for character in text.chars() {
        match (character, is_attribute) {
            ('&', _) => out.push_str("&amp;"),
            ('<', _) => out.push_str("&lt;"),
            ('\r', _) => out.push_str("&#xD;"),
            ('>', false) => out.push_str("&gt;"),
            ('"', true) => out.push_str("&quot;"),
            ('\t', true) => out.push_str("&#x9;"),
            ('\n', true) => out.push_str("&#xA;"),
            _ if is_allowed(character) => out.push(character),
            _ => out.push(char::REPLACEMENT_CHARACTER),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::xml::Document;

    proptest! {
        #[test]
        fn every_spelling_of_a_document_has_one_canonical_form(
            gap in "[ \t\r\n]{1,3}",
            pad in "[ \t\r\n]{0,2}",
            q in "['\"]",
            comment in "(<!--[a-z<>& ]{0,4}-->)?",
            end in "/>|></p:b>",
            text in prop::sample::select(vec!["&lt;", "&#60;", "<![CDATA[<]]>"]),
        ) {
            let written = format!(
                "{comment}<p:a{gap}p:y{pad}={pad}{q}2{q}{gap}xmlns:p{pad}={q}urn:p{q}{gap}x={q}1{q}{pad}>\
                 {comment}<p:b{pad}{end}s{comment}{text}t</p:a{pad}>{pad}"
            );
            let document = Document::parse(&written, 2).expect("well-formed");
            for form in [Canonicalization::Inclusive, Canonicalization::Exclusive(Vec::new())] {
                prop_assert_eq!(
                    form.write(document.root(), None),
                    r#"<p:a xmlns:p="urn:p" x="1" p:y="2"><p:b></p:b>s&lt;t</p:a>"#
                );
            }
        }
    }
}
