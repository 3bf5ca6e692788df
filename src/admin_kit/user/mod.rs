//! What several domains read from requests about users.

pub mod calling_code;
pub mod end_date;
pub mod exemption_end;
pub mod method;

use watchword_core::language::Language;

use crate::{AdminError, Result};

/// The language for a user; `None` for `any`.
pub fn parse_language(text: &str) -> Result<Option<Language>> {
    match text {
        "any" => Ok(None),
        text => text.parse().map(Some).map_err(|error| AdminError::invalid(format!("{error}"))),
    }
}
