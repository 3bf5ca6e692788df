//! The elements of a request, as the serialiser of .NET understands them.

use watchword_base::xml::{self, Document};

use super::FromXml;
use crate::error::Fault;

/// Most elements in a request.
const ELEMENTS_MAX: usize = 512;

/// Parses a request. It has no DTD (SOAP 1.1 section 3).
pub(crate) fn parse(text: &str) -> Result<Document<'_>, Fault> {
    Document::parse(text, ELEMENTS_MAX)
        .map_err(|error| Fault::client(format!("the request is refused: {error}")))
}

/// An element, with its local name.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Element<'a>(xml::Element<'a>);

impl<'a> Element<'a> {
    pub(crate) fn root_of(document: &'a Document<'a>) -> Self {
        Self(document.root())
    }

    pub(crate) fn namespace(self) -> &'a str {
        self.0.namespace()
    }

    pub(crate) fn name(self) -> &'a str {
        self.0.name()
    }

    /// Whether the attribute with this local name is true.
    pub(crate) fn has_flag(self, name: &str) -> bool {
        self.0.attributes().any(|it| it.name() == name && matches!(it.value().trim(), "true" | "1"))
    }

    pub(crate) fn children(self) -> impl Iterator<Item = Self> {
        self.0.children().map(Self)
    }

    pub(crate) fn child(self, name: &str) -> Option<Self> {
        self.children().find(|child| child.name() == name)
    }

    /// The text of an element that has nothing else.
    pub(crate) fn text(self) -> Result<String, Fault> {
        if self.children().next().is_some() {
            return Err(self.expected("a text, in which < is written &lt;"));
        }
        Ok(self.0.text())
    }

    /// The value of the child `name`.
    pub(crate) fn field<T: FromXml>(self, name: &str) -> Result<T, Fault> {
        let child = self.child(name).filter(|child| !child.has_flag("nil"));
        child.map_or_else(|| Ok(T::default()), T::read)
    }

    /// Refuses all content but one each of `known`. Otherwise a misspelt filter would select everybody.
    pub(crate) fn check_fields(self, known: &[&str]) -> Result<(), Fault> {
        let mut missing = known.to_vec();
        for child in self.children() {
            let Some(place) = missing.iter().position(|name| *name == child.name()) else {
                let parent = self.name();
                let child = child.name();
                let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
                return Err(Fault::client(format!(
                    "{child} is unknown in {parent}, or appears twice; its elements are: {known}"
                )));
            };
            missing.swap_remove(place);
        }
        self.check_no_text()
    }

    pub(crate) fn check_no_text(self) -> Result<(), Fault> {
        if self.0.text().trim().is_empty() {
            Ok(())
        } else {
            Err(self.expected("elements, not text"))
        }
    }

    /// The fault for an element that does not hold `what` it should.
    pub(crate) fn expected(self, what: &str) -> Fault {
        Fault::client(format!("{} takes {what}", self.name()))
    }
}
