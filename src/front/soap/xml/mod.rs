//! XML as .NET's serialiser reads and writes it.
//!
//! A type names its fields once, in [`Record::fields`]. A [`Writer`] makes a message of them, and a
//! [`Schema`] the declaration in the WSDL. So the two cannot disagree.

mod element;
mod schema;
mod value;
mod writer;

pub(crate) use element::{Element, parse};
pub(crate) use schema::Schema;
pub(crate) use value::{enumerations, records};
pub(crate) use writer::{Writer, escaped};

use crate::error::Fault;

/// A type that the WSDL declares, and that answers can hold.
pub(crate) trait XmlType {
    /// The prefix of its namespace in the WSDL.
    const PREFIX: &'static str = "tns";
    /// Whether its element is always there. For a number or boolean that may be missing, .NET generates
    /// a further parameter, and scripts pass their arguments by position.
    const IS_REQUIRED: bool;

    /// Its name in the WSDL.
    fn name() -> String;

    /// Adds its definition to `schema`, unless XML Schema has the type built in.
    fn define(_schema: &mut Schema) {}

    /// Writes the element `name`.
    fn write(&self, name: &str, out: &mut Writer);
}

/// A type that requests can hold. A missing element reads as the default.
pub(crate) trait FromXml: Default {
    fn read(element: Element<'_>) -> Result<Self, Fault>;
}

/// A sequence of elements.
pub(crate) trait Record: Default {
    /// Its name in the WSDL, if it is the type of an element.
    const NAME: &'static str;

    /// Shows each field to `out`, in order. The names must not depend on the values.
    fn fields(&self, out: &mut impl Fields);
}

/// Takes the fields of a record.
pub(crate) trait Fields {
    fn field<T: XmlType>(&mut self, name: &str, value: &T);
}
