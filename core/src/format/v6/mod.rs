//! Format 6. It is open until the next release, so new fields, variants and types go here.
//!
//! A field or variant of an earlier type goes into `additions!`, and a new type into `layouts!`. A new
//! variant takes a free tag. [`super::layout`] explains both macros.

pub(super) mod access;
pub(super) mod enrolment;
pub(super) mod gateway;
pub(super) mod secret;
pub(super) mod sync;
pub(super) mod upgrade;
