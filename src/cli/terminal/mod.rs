//! What commands read from the user, and how they print.

pub mod confirm;
pub mod input;
pub(crate) mod local_time;
pub mod output;
pub mod passphrase;
pub(crate) mod past_time;
pub(crate) mod table;
pub(crate) mod value_parser;
