//! The two macros in which formats are written down.
//!
//! ```text
//! layouts! { V1:                            additions! { V3:
//!     struct Node { address: Arc<str> }         struct Node { site: Arc<str> }
//!     enum Oath { 0 => Totp(Totp) }             enum Oath { 1 => Hotp(Hotp) }
//! }                                         }
//! ```
//!
//! `layouts!` declares the types that a format introduces. `additions!` gives types of earlier
//! formats further fields and variants. From both, each working type gets its [`Stored`] conversions,
//! which go straight between the type and its bytes.
//!
//! * The order of the fields and the tags count as they stand here. A working type may have any order.
//! * The conversions name every field and variant. So the compiler refuses a working type with a
//!   field that no format declares, or whose type has changed.
//! * Older formats leave an added field out, and read it as its default. A command in which it has
//!   another value needs the newer feature level, like a command with an added variant.
//! * The history and `log dump` name fields and variants as they stand here. After a rename, `new as old`
//!   keeps the released name.
//! * `where [...]` after a field or variant says what becomes of its times, group names and secrets; see
//!   [`super::holds`]. It changes no byte.
//! * `#[moved]` marks a field that older formats store somewhere else, and `#![earlier(Type)]` names the
//!   code that puts it there; see [`Earlier`].
//!
//! [`Stored`]: super::stored::Stored

use super::Format;
use super::bytes::{Malformed, Reader, Writer};
use super::description::Description;

/// The format that has added a field.
#[derive(Clone, Copy)]
pub(super) struct Since {
    pub(super) format: Format,
    pub(super) is_moved: bool,
}

impl Since {
    pub(super) const fn new(format: Format) -> Self {
        Self { format, is_moved: false }
    }

    pub(super) const fn moved(self) -> Self {
        Self { is_moved: true, ..self }
    }
}

/// Stores those values of a type that earlier formats arrange in another way than its layout says.
pub(super) trait Earlier<T> {
    /// Writes `value` if it is one of these. Returns whether it did.
    fn write(value: &T, out: &mut Writer) -> bool;

    /// Reads the next value if it is one of these.
    fn read(input: &mut Reader<'_>) -> Result<Option<T>, Malformed>;

    /// Shows `value` in that arrangement, whatever the format. `plain` is what its layout shows.
    fn describe(value: &T, format: Format, plain: Description) -> Description;
}

/// Declares the types that a format introduces.
macro_rules! layouts {
    ($format:ident: $($kind:ident $name:ident $body:tt)*) => {$(
        $crate::format::layout::check_types!($kind $name $body);
        $crate::format::holds::declare_holds!($format $kind $name $body);
        // Each later format appends what it adds.
        $crate::format::layout::implement!([v2 v3 v4 v5 v6] $name $kind $format $body);
    )*};
}

/// Declares what a format adds to earlier types. It defines the macro `append`, through which the
/// declaration of each type passes.
macro_rules! additions {
    ($format:ident: $($kind:ident $name:ident $body:tt)*) => {
        $(
            const _: Option<&$name> = None;
            $crate::format::layout::check_types!($kind $name $body);
            $crate::format::holds::declare_holds!($format $kind $name $body);
        )*
        $crate::format::layout::additions!(($) $format $($name $body)*);
    };
    // A macro that defines another cannot write `$` itself.
    (($d:tt) $format:ident $($name:ident $body:tt)*) => {
        macro_rules! append {
            $(($d later:tt $name $d($d so_far:tt)*) => {
                $crate::format::layout::implement!($d later $name $d($d so_far)* $format $body);
            };)*
            ($d($d unchanged:tt)*) => { $crate::format::layout::implement!($d($d unchanged)*); };
        }
        pub(super) use append;
    };
}

/// Makes the compiler compare the declared types with those of the working type.
macro_rules! check_types {
    (struct $name:ident {
        $(#![earlier($earlier:path)])?
        $($(#[$mode:ident])? $field:ident $(as $label:ident)?: $type:ty $(where $answers:tt)?,)*
    }) => {
        $(const _: fn($name) -> $type = |it| it.$field;)*
    };
    (struct $name:ident ($type:ty $(where $answers:tt)?)) => {
        const _: fn($type) -> $name = $name;
    };
    (enum $name:ident {
        $(#![earlier($earlier:path)])?
        $($tag:literal => $variant:ident $(as $label:ident)?
            $(($($item:ty),*))? $({ $($field:ident $(as $field_label:ident)?: $type:ty),* $(,)? })?
            $(where $answers:tt)?,)*
    }) => {$(
        $(const _: fn($($item),*) -> $name = $name::$variant;)?
        $(const _: fn($($type),*) -> $name = |$($field),*| $name::$variant { $($field),* };)?
    )*};
}

/// Whether no number occurs twice.
pub(super) const fn are_distinct(mut numbers: &[u64]) -> bool {
    while let [first, later @ ..] = numbers {
        let mut others = later;
        while let [other, rest @ ..] = others {
            if *first == *other {
                return false;
            }
            others = rest;
        }
        numbers = later;
    }
    true
}

/// Implements `Stored`, when all formats have appended their additions.
macro_rules! implement {
    ([$next:ident $($later:ident)*] $($so_far:tt)*) => {
        $crate::format::$next::append!([$($later)*] $($so_far)*);
    };
    ([] $name:ident struct $first:ident ($type:ty $(where $answers:tt)?)) => {
        const _: () = {
            use $crate::format::layout::prelude::*;

            impl Stored for $name {
                const HOLDS: Holds = holds!($name: $first);

                fn write(&self, out: &mut Writer) {
                    self.0.write(out);
                }

                fn read(input: &mut Reader<'_>) -> Result<Self, Malformed> {
                    input.read().map(Self)
                }

                fn describe(&self, format: Format) -> Description {
                    self.0.describe(format)
                }
            }
        };
    };
    ([] $name:ident struct
        $first:ident { $($field:ident $(as $label:ident)?: $type:ty $(where $answers:tt)?,)* }
        $($since:ident {
            $(#![earlier($earlier:path)])?
            $($(#[$mode:ident])? $added:ident $(as $added_label:ident)?: $added_type:ty
                $(where $added_answers:tt)?,)*
        })*
    ) => {
        const _: () = {
            use $crate::format::layout::prelude::*;

            #[allow(unused_variables, reason = "a command may have no fields")]
            impl Stored for $name {
                const HOLDS: Holds = holds!($name: $first $($since)*);

                fn write(&self, out: &mut Writer) {
                    $($(write_earlier!($earlier, $since, self, out);)?)*
                    let Self { $($field,)* $($($added,)*)* } = self; // A new field goes into v6.rs.
                    $($field.write(out);)*
                    $($(out.added(Since::new(Format::$since)$(.$mode())?, $added);)*)*
                }

                fn read(input: &mut Reader<'_>) -> Result<Self, Malformed> {
                    $($(read_earlier!($earlier, $since, input);)?)*
                    Ok(Self { // A new field goes into v6.rs.
                        $($field: input.read()?,)*
                        $($($added: input.added(Since::new(Format::$since)$(.$mode())?)?,)*)*
                    })
                }

                fn describe(&self, format: Format) -> Description {
                    let described = Description::EMPTY
                        $(.with(label!($field $($label)?), self.$field.describe(format)))*
                        $($(.with_added(
                            (Since::new(Format::$since)$(.$mode())?, format),
                            label!($added $($added_label)?),
                            &self.$added,
                        ))*)*;
                    $($(describe_earlier!($earlier, self, format, described);)?)*
                    described
                }
            }
        };
    };
    ([] $name:ident enum $($since:ident {
        $(#![earlier($earlier:path)])?
        $($tag:literal => $variant:ident $(as $label:ident)?
            $(($one:ty $(, $two:ty)?))?
            $({ $($field:ident $(as $field_label:ident)?: $type:ty),* $(,)? })?
            $(where $answers:tt)?,)*
    })*) => {
        const _: () = {
            use $crate::format::layout::prelude::*;

            // Otherwise a reader would take one variant for the other. The arms below have guards, so
            // the compiler does not notice it by itself.
            assert!(
                $crate::format::layout::are_distinct(&[$($($tag,)*)*]),
                concat!("two variants of ", stringify!($name), " have the same number"),
            );

            impl Stored for $name {
                const HOLDS: Holds = holds!($name: $($since)*);

                fn write(&self, out: &mut Writer) {
                    $($(write_earlier!($earlier, $since, self, out);)?)*
                    match self { // A new variant goes into v6.rs.
                        $($(
                        Self::$variant $((each!($one, one) $(, each!($two, two))?))? $({ $($field),* })? => {
                            out.tag(Format::$since, $tag);
                            $(each!($one, one).write(out); $(each!($two, two).write(out);)?)?
                            $($($field.write(out);)*)?
                        }
                    )*)*}
                }

                fn read(input: &mut Reader<'_>) -> Result<Self, Malformed> {
                    $($(read_earlier!($earlier, $since, input);)?)*
                    match input.number()? {
                        $($($tag if input.format() >= Format::$since => Ok(Self::$variant
                            $((each!($one, input).read()? $(, each!($two, input).read()?)?))?
                            $({ $($field: input.read()?),* })?),)*)*
                        _ => Err(Malformed::Invalid(stringify!($name))),
                    }
                }

                fn describe(&self, _format: Format) -> Description {
                    let described = match self {$($(
                        Self::$variant $((each!($one, one) $(, each!($two, two))?))? $({ $($field),* })? => {
                            let _content = Description::EMPTY
                                $($(.with(label!($field $($field_label)?), $field.describe(_format)))*)?;
                            $(let _content = Description::items(vec![
                                each!($one, one).describe(_format),
                                $(each!($two, two).describe(_format))?
                            ]);)?
                            _content.in_variant(label!($variant $($label)?))
                        }
                    )*)*};
                    $($(describe_earlier!($earlier, self, _format, described);)?)*
                    described
                }
            }
        };
    };
}

macro_rules! write_earlier {
    ($earlier:path, $since:ident, $value:expr, $out:ident) => {
        if $out.format() < Format::$since && <$earlier as Earlier<Self>>::write($value, $out) {
            return;
        }
    };
}

macro_rules! read_earlier {
    ($earlier:path, $since:ident, $input:ident) => {
        if $input.format() < Format::$since
            && let Some(value) = <$earlier as Earlier<Self>>::read($input)?
        {
            return Ok(value);
        }
    };
}

macro_rules! describe_earlier {
    ($earlier:path, $value:expr, $format:ident, $described:ident) => {
        let $described = <$earlier as Earlier<Self>>::describe($value, $format, $described);
    };
}

/// The released name of a field or variant.
macro_rules! label {
    ($name:ident) => {
        stringify!($name)
    };
    ($name:ident $released:ident) => {
        stringify!($released)
    };
}

/// Stands for `$name`, once for each item of a variant. The items have no names to repeat.
macro_rules! each {
    ($item:ty, $name:ident) => {
        $name
    };
}

pub(super) use {
    additions, check_types, describe_earlier, each, implement, label, layouts, read_earlier,
    write_earlier,
};

/// What the conversions need.
pub(super) mod prelude {
    pub(in crate::format) use super::{
        Earlier, Since, describe_earlier, each, label, read_earlier, write_earlier,
    };
    pub(in crate::format) use crate::format::Format;
    pub(in crate::format) use crate::format::bytes::{Malformed, Reader, Writer};
    pub(in crate::format) use crate::format::description::Description;
    pub(in crate::format) use crate::format::holds::{Holds, holds};
    pub(in crate::format) use crate::format::stored::Stored;
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::format::Fields;
    use crate::format::codec::{DecodeError, EncodeError};
    use crate::format::holds::{ANYTHING, NOTHING, TEXTS, declare_holds};
    use crate::format::stored::Stored;
    use crate::user::User;

    #[derive(Debug, PartialEq)]
    struct Host {
        site: Arc<str>,
        role: Role,
    }

    #[derive(Debug, PartialEq)]
    enum Role {
        Witness,
        Voter(u8),
    }

    implement!([] Host struct V1 { role as duty: Role, } V3 { site: Arc<str>, });
    implement!([] Role enum V1 { 0 => Voter(u8), } V3 { 1 => Witness, });
    declare_holds!(V1 struct Host { role: Role, });
    declare_holds!(V3 struct Host { site: Arc<str>, });
    declare_holds!(V1 enum Role { 0 => Voter(u8), });
    declare_holds!(V3 enum Role { 1 => Witness, });

    fn host(site: &str, role: Role) -> Host {
        Host { site: site.into(), role }
    }

    fn decode(bytes: &[u8]) -> Result<Host, DecodeError> {
        Reader::whole(bytes, Reader::read)
    }

    #[test]
    fn an_added_field_changes_no_byte_of_an_older_format() {
        let plain = host("", Role::Voter(7));
        assert_eq!(Writer::of(&plain, Format::V2).finish_whole().expect("fits"), [1, 0, 7]);
        assert_eq!(decode(&[1, 0, 7]).expect("decodes"), plain);
        assert_eq!(Format::needed_for(&plain), Format::V1);
    }

    #[test]
    fn type_holds_what_its_fields_of_all_formats_hold() {
        assert_eq!([Role::HOLDS, Host::HOLDS, User::HOLDS], [NOTHING, TEXTS, ANYTHING]);
    }

    #[test]
    fn a_number_that_two_variants_share_is_noticed() {
        assert!(super::are_distinct(&[]) && super::are_distinct(&[0, 171, 172]));
        assert!(!super::are_distinct(&[171, 0, 172, 171]));
    }

    #[test]
    fn what_was_added_needs_its_format() {
        for (value, bytes) in [
            (host("a", Role::Voter(7)), &[3, 0, 7, 1, b'a'][..]),
            (host("", Role::Witness), &[3, 1, 0]),
        ] {
            assert_eq!(Format::needed_for(&value), Format::V3);
            let refused = Writer::of(&value, Format::V2).finish_whole();
            assert!(matches!(refused, Err(EncodeError::FeatureDisabled(3))), "{refused:?}");
            assert_eq!(Writer::of(&value, Format::V3).finish_whole().expect("fits"), bytes);
            assert_eq!(decode(bytes).expect("decodes"), value);
        }
        assert!(decode(&[1, 1]).is_err(), "format 2 has no such variant");
    }

    #[test]
    fn the_history_has_the_fields_and_names_of_its_format() {
        let names = |format| {
            let mut fields = Fields::new(format);
            fields.add("", &host("a", Role::Voter(7)));
            Fields::new(format).changes(&fields).into_iter().map(|it| it.field).collect::<Vec<_>>()
        };
        assert_eq!(names(Format::V2), ["duty", "duty.value"]);
        assert_eq!(names(Format::V3), ["duty", "duty.value", "site"]);
    }
}
