//! Commands about applications: their policies, their keys and their RADIUS attributes.

pub mod api_keys;
pub mod clients;
pub mod dictionaries;
pub(crate) mod impact;
pub mod passkeys;
pub mod policies;
pub mod signing_keys;
pub mod test_login;
