//! Reads the id of a method.

use watchword_core::id::DeviceId;

use crate::{AdminError, Result};

pub fn parse_id(id: &str) -> Result<DeviceId> {
    id.parse().map_err(|_| unknown_method(id))
}

pub fn unknown_method(id: &str) -> AdminError {
    AdminError::NotFound { what: "method", name: id.to_owned() }
}
