//! Format 5. It is open until the next release, so new fields, variants and types go here.
//!
//! A field or variant of an earlier type goes into `additions!`, and a new type into `layouts!`. A new
//! variant takes a free tag. [`super::layout`] explains both macros.

use super::layout::additions;

additions! { V5: }
