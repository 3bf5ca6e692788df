//! Texts, numbers, lists, records and enumerations as XML.

use super::{Element, Fields, FromXml, Record, Schema, Writer, XmlType};
use crate::error::Fault;

impl XmlType for String {
    const PREFIX: &'static str = "s";
    const IS_REQUIRED: bool = false;

    fn name() -> String {
        "string".to_owned()
    }

    fn write(&self, name: &str, out: &mut Writer) {
        out.text_element(name, self);
    }
}

impl FromXml for String {
    fn read(element: Element<'_>) -> Result<Self, Fault> {
        element.text()
    }
}

/// Declares types that XML Schema has built in, each with its name and its parser.
macro_rules! built_in {
    ($($kind:ty = $name:literal, $expected:literal, $parse:expr;)+) => {$(
        impl XmlType for $kind {
            const PREFIX: &'static str = "s";
            const IS_REQUIRED: bool = true;

            fn name() -> String {
                $name.to_owned()
            }

            fn write(&self, name: &str, out: &mut Writer) {
                out.text_element(name, &self.to_string());
            }
        }

        impl FromXml for $kind {
            fn read(element: Element<'_>) -> Result<Self, Fault> {
                let parse: fn(&str) -> Option<Self> = $parse;
                parse(element.text()?.trim()).ok_or_else(|| element.expected($expected))
            }
        }
    )+};
}

built_in! {
    bool = "boolean", "true or false", parse_boolean;
    i32 = "int", "a whole number", |text| text.parse().ok();
    u32 = "unsignedInt", "a whole number from 0 to 4294967295", |text| text.parse().ok();
    f64 = "double", "a number", |text| text.parse().ok();
}

/// PowerShell writes `True` into a text.
fn parse_boolean(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "1" => Some(true),
        "false" | "0" => Some(false),
        _ => None,
    }
}

/// `None` is an element that is left out, which .NET reads as `null`.
impl<T: XmlType> XmlType for Option<T> {
    const PREFIX: &'static str = T::PREFIX;
    const IS_REQUIRED: bool = false;

    fn name() -> String {
        T::name()
    }

    fn define(schema: &mut Schema) {
        T::define(schema);
    }

    fn write(&self, name: &str, out: &mut Writer) {
        if let Some(value) = self {
            value.write(name, out);
        }
    }
}

impl<T: FromXml> FromXml for Option<T> {
    fn read(element: Element<'_>) -> Result<Self, Fault> {
        T::read(element).map(Some)
    }
}

impl<T: XmlType> XmlType for Vec<T> {
    const IS_REQUIRED: bool = false;

    fn name() -> String {
        let item = T::name();
        let (first, rest) = item.split_at_checked(1).unwrap_or_default();
        format!("ArrayOf{}{rest}", first.to_ascii_uppercase())
    }

    fn define(schema: &mut Schema) {
        schema.add_list::<T>(&Self::name());
    }

    fn write(&self, name: &str, out: &mut Writer) {
        let item_name = T::name();
        out.element(name, |out| self.iter().for_each(|item| item.write(&item_name, out)));
    }
}

impl<T: FromXml> FromXml for Vec<T> {
    fn read(element: Element<'_>) -> Result<Self, Fault> {
        element.check_no_text()?;
        element.children().map(T::read).collect()
    }
}

impl<R: Record> XmlType for R {
    const IS_REQUIRED: bool = false;

    fn name() -> String {
        R::NAME.to_owned()
    }

    fn define(schema: &mut Schema) {
        schema.add_record(R::NAME, |out| R::default().fields(out));
    }

    fn write(&self, name: &str, out: &mut Writer) {
        out.element(name, |out| self.fields(out));
    }
}

/// No arguments, or no outputs.
impl Record for () {
    const NAME: &'static str = "";

    fn fields(&self, _: &mut impl Fields) {}
}

impl FromXml for () {
    fn read(element: Element<'_>) -> Result<Self, Fault> {
        element.check_fields(&[])
    }
}

/// Declares records, with the name of each field's element.
macro_rules! records {
    ($(
        $(#[$attribute:meta])*
        $name:ident { $($field:ident: $kind:ty = $element:literal,)+ }
    )+) => {$(
        $(#[$attribute])*
        #[derive(Default)]
        pub(crate) struct $name {
            $(pub(crate) $field: $kind,)+
        }

        impl $crate::xml::Record for $name {
            const NAME: &'static str = stringify!($name);

            fn fields(&self, out: &mut impl $crate::xml::Fields) {
                $($crate::xml::Fields::field(out, $element, &self.$field);)+
            }
        }

        impl $crate::xml::FromXml for $name {
            fn read(element: $crate::xml::Element<'_>) -> Result<Self, $crate::error::Fault> {
                element.check_fields(&[$($element),+])?;
                Ok(Self { $($field: element.field($element)?,)+ })
            }
        }
    )+};
}
pub(crate) use records;

/// Declares enumerations, with the word of each variant.
macro_rules! enumerations {
    ($(
        $(#[$attribute:meta])*
        $name:ident { $($(#[$mark:ident])? $variant:ident = $word:literal,)+ }
    )+) => {$(
        $(#[$attribute])*
        #[derive(Clone, Copy, Default, PartialEq, Eq)]
        pub(crate) enum $name {
            $($(#[$mark])? $variant,)+
        }

        impl $crate::xml::XmlType for $name {
            const IS_REQUIRED: bool = true;

            fn name() -> String {
                stringify!($name).to_owned()
            }

            fn define(schema: &mut $crate::xml::Schema) {
                schema.add_enumeration(stringify!($name), &[$($word),+]);
            }

            fn write(&self, name: &str, out: &mut $crate::xml::Writer) {
                out.text_element(name, match self { $(Self::$variant => $word,)+ });
            }
        }

        impl $crate::xml::FromXml for $name {
            fn read(element: $crate::xml::Element<'_>) -> Result<Self, $crate::error::Fault> {
                match element.text()?.trim() {
                    $($word => Ok(Self::$variant),)+
                    _ => Err(element.expected(&format!("one of {}", [$($word),+].join(", ")))),
                }
            }
        }
    )+};
}
pub(crate) use enumerations;
