//! Makes the compiler ask what each new stored field holds.
//!
//! Three jobs must find values all over the state, and fail silently if they miss one. So from format 6
//! on, a field whose type has a time, a text or a seal anywhere inside says what becomes of it:
//!
//! | the type has | the field says | and this must know it |
//! |---|---|---|
//! | a `Timestamp` | `times: …` | `time_correction.rs`, which puts a wrong time back |
//! | a `Sealed` | `secrets: …` | `data_key.rs`, so that a new data key seals it again |
//! | a text | `groups: …` if it names a group | `group/references.rs`, which renames groups |
//! | | `secrets: …, text` if a part is secret | `history/secret.rs`, which hides that part |
//! | | otherwise `text` | |
//!
//! After the colon stands the function or variant that does the job, or the reason why none is needed:
//!
//! ```text
//! held_groups: Arc<[Arc<str>]> where [groups: State::follow_in_holds],
//! ends_by: Option<Timestamp> where [times: "an administrator chooses the date"],
//! ```

pub(super) use super::{Format, Stored};

/// The kinds of values that a type has anywhere inside, as a set of bits.
pub(crate) type Holds = u8;

pub(super) const NOTHING: Holds = 0;
pub(super) const TIMES: Holds = 1;
pub(super) const SECRETS: Holds = 2;
pub(super) const TEXTS: Holds = 4;
pub(super) const ANYTHING: Holds = TIMES | SECRETS | TEXTS;

/// What those fields of a type hold that came with the feature level `LEVEL`.
pub(super) trait HoldsAt<const LEVEL: u32> {
    const HOLDS: Holds;
}

/// What the type `$name` holds, to which these formats have given fields.
macro_rules! holds {
    // These two contain themselves, and a constant cannot depend on itself.
    (Command: $($format:ident)*) => { $crate::format::holds::ANYTHING };
    (Device: $($format:ident)*) => { $crate::format::holds::ANYTHING };
    ($name:ident: $($format:ident)*) => {
        $(<Self as $crate::format::holds::HoldsAt<{ Format::$format.level() }>>::HOLDS)|*
    };
}

/// Implements [`HoldsAt`] from what one format declares for one type, and checks the answers.
macro_rules! declare_holds {
    ($format:ident struct $name:ident ($type:ty $(where $answers:tt)?)) => {
        $crate::format::holds::declare_holds!($format $name: value($type,) $(where $answers)?;);
    };
    ($format:ident struct $name:ident {
        $(#![earlier($earlier:path)])?
        $($(#[$mode:ident])? $field:ident $(as $label:ident)?: $type:ty $(where $answers:tt)?,)*
    }) => {
        $crate::format::holds::declare_holds!($format $name: $($field($type,) $(where $answers)?;)*);
    };
    ($format:ident enum $name:ident {
        $(#![earlier($earlier:path)])?
        $($tag:literal => $variant:ident $(as $label:ident)?
            $(($($item:ty),*))? $({ $($field:ident $(as $field_label:ident)?: $type:ty),* $(,)? })?
            $(where $answers:tt)?,)*
    }) => {
        $crate::format::holds::declare_holds!(
            $format $name: $($variant($($($item,)*)? $($($type,)*)?) $(where $answers)?;)*
        );
    };
    ($format:ident $name:ident: $($field:ident($($type:ty,)*) $(where $answers:tt)?;)*) => {
        const _: () = {
            use $crate::format::holds::*;

            impl HoldsAt<{ Format::$format.level() }> for $name {
                const HOLDS: Holds = NOTHING $($(| <$type as Stored>::HOLDS)*)*;
            }

            if_asked!($format $name {
                $(check_field!($field, NOTHING $(| <$type as Stored>::HOLDS)*, $($answers)?);)*
            });
        };
    };
}

/// Expands to `$checks` if the fields that `$format` gives `$name` must answer.
macro_rules! if_asked {
    // These formats were released before fields had to say anything.
    (V1 $name:ident $checks:tt) => {};
    (V2 $name:ident $checks:tt) => {};
    (V3 $name:ident $checks:tt) => {};
    (V4 $name:ident $checks:tt) => {};
    (V5 $name:ident $checks:tt) => {};
    // The fields of each command say it themselves.
    ($format:ident Command $checks:tt) => {};
    ($format:ident $name:ident $checks:block) => {
        $checks
    };
}

/// Fails to compile unless the answers of `$field` cover what it `$holds`.
macro_rules! check_field {
    ($field:ident, $holds:expr, $([$($kind:ident $(: $handler:expr)?),+])?) => {
        const _: () = {
            use $crate::format::holds::*;

            $($($(let _ = $handler;)?)+)?
            let open = $holds $($(& !answer!($kind $(: $handler)?))+)?;
            assert!(open & TIMES == 0, ask!($field, "a time", "`times: …`"));
            assert!(open & SECRETS == 0, ask!($field, "a sealed secret", "`secrets: …`"));
            assert!(open & TEXTS == 0, ask!($field, "a text", "`groups: …` or `text`"));
        };
    };
}

/// What an answer covers.
macro_rules! answer {
    (times: $handler:expr) => {
        TIMES
    };
    (secrets: $handler:expr) => {
        SECRETS
    };
    (groups: $handler:expr) => {
        TEXTS
    };
    (text) => {
        TEXTS
    };
}

/// The compile error for a missing answer.
macro_rules! ask {
    ($field:ident, $what:literal, $answer:literal) => {
        concat!(
            "`",
            stringify!($field),
            "` holds ",
            $what,
            ": add ",
            $answer,
            " to its `where [...]`, as core/src/format/holds.rs explains",
        )
    };
}

pub(super) use {answer, ask, check_field, declare_holds, holds, if_asked};
