//! The RADIUS attribute in which a client sends the user's address, by its name in the dictionaries.

use watchword_admin_kit::Result;
use watchword_core::client::AddressAttribute;
use watchword_radius::dictionary::{DataType, Dictionary};

use super::invalid;
use super::reply_rule::{attribute_id, attribute_name};

/// Reads the name of an attribute. `None`: it is the usual one.
pub(super) fn parse(names: &Dictionary, name: &str) -> Result<Option<AddressAttribute>> {
    let name = name.trim();
    if name.is_empty() {
        return Ok(None);
    }
    let Some(definition) = names.attribute(name) else {
        return invalid(format!(
            "attribute {name:?} not found in any dictionary; check the spelling, or add the \
             vendor's dictionary"
        ));
    };
    let is_plain = definition.encryption.is_none();
    let is_binary = match definition.data_type {
        DataType::String if is_plain => false,
        DataType::IpAddr | DataType::Ipv6Addr | DataType::ComboIp if is_plain => true,
        _ => {
            return invalid(format!(
                "attribute {name} must be an IP address or an unencrypted string"
            ));
        }
    };
    let Some(id) = attribute_id(names, &definition.number) else {
        return invalid(format!("cannot use {name}: nested attributes are not supported"));
    };
    Ok(Some(AddressAttribute { id, is_binary }).filter(|it| *it != AddressAttribute::USUAL))
}

/// The inverse of [`parse`].
pub(super) fn text(names: &Dictionary, attribute: AddressAttribute) -> String {
    attribute_name(names, attribute.id)
}
