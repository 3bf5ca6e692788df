//! Ids in the addresses of pages.

use data_encoding::{DecodeError, HEXLOWER};
use serde::Deserialize;

/// An id in the address of a page. With other letters than hexadecimal digits, there is no such
/// page.
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct HexId(String);

impl HexId {
    pub(crate) fn is(&self, id: &str) -> bool {
        self.0 == id
    }
}

impl TryFrom<String> for HexId {
    type Error = DecodeError;

    fn try_from(text: String) -> Result<Self, DecodeError> {
        HEXLOWER.decode(text.as_bytes()).map(|_| Self(text))
    }
}

impl From<HexId> for String {
    fn from(id: HexId) -> Self {
        id.0
    }
}
