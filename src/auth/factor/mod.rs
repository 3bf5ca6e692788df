//! Checks what a user shows in the login itself: one file for each factor.

mod attestation;
pub(crate) mod credential_split;
mod guess;
pub(crate) mod imported_pin;
pub(crate) mod method_order;
pub(crate) mod new_password;
pub(crate) mod passcode;
pub(crate) mod passkey;
pub(crate) mod passkey_site;
pub(crate) mod password;
pub(crate) mod password_cache;
pub(crate) mod password_strength;
pub(crate) mod pin;
mod repeated_input;
