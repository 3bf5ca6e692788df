//! The steps of a sign-in, and what a browser keeps between them.

pub(crate) mod invitation;
pub(crate) mod need;
pub(crate) mod new_password;
pub(crate) mod passkey_first;
pub(crate) mod pending;
pub(crate) mod remembered_browser;
pub(crate) mod second_factor;
pub(crate) mod session;
pub(crate) mod setback;
pub(crate) mod sign_out;
