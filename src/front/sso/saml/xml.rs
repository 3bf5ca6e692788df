//! Writes XML in its exclusive canonical form (W3C xml-exc-c14n), which is what a signature covers.
//!
//! Names are constants of the program, and every value is escaped. So no value can become markup.

use std::collections::BTreeMap;

use watchword_base::xml_canonical::{escape, is_allowed};

/// A namespace, with the prefix that we give it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Namespace {
    prefix: &'static str,
    pub(super) uri: &'static str,
}

pub(super) const SAML: Namespace =
    Namespace { prefix: "saml", uri: "urn:oasis:names:tc:SAML:2.0:assertion" };
pub(super) const SAMLP: Namespace =
    Namespace { prefix: "samlp", uri: "urn:oasis:names:tc:SAML:2.0:protocol" };
pub(super) const MD: Namespace =
    Namespace { prefix: "md", uri: "urn:oasis:names:tc:SAML:2.0:metadata" };
pub(super) const DS: Namespace =
    Namespace { prefix: "ds", uri: "http://www.w3.org/2000/09/xmldsig#" };

impl Namespace {
    /// An empty element of this namespace.
    pub(super) fn element(self, name: &'static str) -> XmlNode {
        let (attributes, text, children) = Default::default();
        XmlNode { namespace: self, name, attributes, text, children }
    }
}

/// An element to write.
pub(super) struct XmlNode {
    namespace: Namespace,
    name: &'static str,
    /// None has a prefix, so the canonical order is that of their names.
    attributes: BTreeMap<&'static str, String>,
    text: String,
    children: Vec<XmlNode>,
}

impl XmlNode {
    pub(super) fn attribute(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.attributes.insert(name, value.into());
        self
    }

    pub(super) fn text(mut self, text: impl Into<String>) -> Self {
        self.text = text.into();
        self
    }

    pub(super) fn child(self, child: Self) -> Self {
        self.children([child])
    }

    pub(super) fn children(mut self, children: impl IntoIterator<Item = Self>) -> Self {
        self.children.extend(children);
        self
    }

    /// Puts `child` behind the first one.
    pub(super) fn second_child(mut self, child: Self) -> Self {
        self.children.insert(self.children.len().min(1), child);
        self
    }

    /// The canonical form. It is the same wherever the element stands, and it is a whole document.
    pub(super) fn canonical(&self) -> String {
        let mut out = String::new();
        self.write(&[], &mut out);
        out
    }

    /// `outer` has the namespaces of the elements around this one.
    fn write(&self, outer: &[Namespace], out: &mut String) {
        let Namespace { prefix, uri } = self.namespace;
        out.extend(["<", prefix, ":", self.name]);
        if !outer.contains(&self.namespace) {
            out.extend([" xmlns:", prefix, "=\"", uri, "\""]);
        }
        for (&name, value) in &self.attributes {
            out.extend([" ", name, "=\""]);
            escape(value, true, out);
            out.push('"');
        }
        out.push('>');
        escape(&self.text, false, out);
        let outer = [outer, std::slice::from_ref(&self.namespace)].concat();
        for child in &self.children {
            child.write(&outer, out);
        }
        out.extend(["</", prefix, ":", self.name, ">"]);
    }
}

/// Whether XML can hold `text` unchanged. Check this before you write a name: the writer replaces
/// the characters that XML forbids, so two different names could come out the same.
pub(super) fn can_hold(text: &str) -> bool {
    text.chars().all(is_allowed)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use watchword_base::xml::Document;

    use super::*;

    #[test]
    fn the_form_is_canonical() {
        let hard = "<&>\"'\t\n\r\0";
        let issuer = || SAML.element("Issuer");
        let response = SAMLP.element("Response").attribute("Version", hard).attribute("ID", "_1");
        let response = response.child(issuer().text(hard));
        let response = response.child(SAML.element("Assertion").child(issuer()));
        let (samlp, saml) = (SAMLP.uri, SAML.uri);
        assert_eq!(
            response.canonical(),
            format!(
                "<samlp:Response xmlns:samlp=\"{samlp}\" ID=\"_1\" \
                 Version=\"&lt;&amp;>&quot;'&#x9;&#xA;&#xD;\u{fffd}\">\
                 <saml:Issuer xmlns:saml=\"{saml}\">&lt;&amp;&gt;\"'\t\n&#xD;\u{fffd}</saml:Issuer>\
                 <saml:Assertion xmlns:saml=\"{saml}\"><saml:Issuer></saml:Issuer></saml:Assertion>\
                 </samlp:Response>"
            )
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn any_value_is_read_back_and_makes_no_markup(
            value in "([<>&\"' \t\r\n\\x00\\x1b\u{85}\u{fffe}]|<a/>|<!--|\\]\\]>|&amp;|(?s:.)){0,24}",
        ) {
            let written = SAML.element("a").attribute("b", &value).text(&value).canonical();
            prop_assert!(can_hold(&written));
            let document = Document::parse(&written, 1).expect("one element");
            let read = document.root();
            prop_assert!(read.is(SAML.uri, "a"));
            let values: Vec<_> = read.attributes().map(|attribute| attribute.value()).collect();
            prop_assert_eq!(values, [read.text()]);
            prop_assert_eq!(read.text() == value, can_hold(&value));
        }
    }
}
