//! What commands read from the user, and how they print.

pub(crate) mod confirm;
pub(crate) mod input;
pub(crate) mod local_time;
pub(crate) mod output;
pub(crate) mod table;
pub(crate) mod value_parser;
