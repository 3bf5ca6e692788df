//! Operations that authenticate somebody.

pub(crate) mod authentication;
pub(crate) mod browser;
pub(crate) mod confirmation;
pub(crate) mod page;
pub(crate) mod passkey_first;
pub(crate) mod redemption;
pub(crate) mod remembered_browser;
pub(crate) mod session;
pub(crate) mod test_login;
