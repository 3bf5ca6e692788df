//! Reads a `LogoutRequest` (SAML Core, section 3.7.1).

use watchword_base::xml::Element;
use watchword_core::id::AccessId;

use super::message::{ReadError, attribute, id, issuer};
use super::xml::SAMLP;

/// A request as it came. Its NameID is not read: anybody knows a name, so it proves nothing.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct LogoutRequest {
    pub(super) id: String,
    pub(super) issuer: String,
    pub(super) version: Option<String>,
    pub(super) destination: Option<String>,
    /// Each `SessionIndex` that could be one of ours.
    pub(super) sessions: Vec<AccessId>,
}

impl LogoutRequest {
    pub(super) fn read(root: Element<'_>) -> Result<Self, ReadError> {
        let indexes = root.all(SAMLP.uri, "SessionIndex").into_iter();
        Ok(Self {
            id: id(root)?,
            issuer: issuer(root)?,
            version: attribute(root, "Version"),
            destination: attribute(root, "Destination"),
            sessions: indexes.filter_map(|index| index.text().trim().parse().ok()).collect(),
        })
    }
}
