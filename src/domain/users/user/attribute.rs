//! A user's additional attributes, between the API and the state.

use watchword_admin_kit::{AdminError, Result};
use watchword_api::AttributeValues;
use watchword_core::user::attribute::{Attribute, AttributeError, Attributes, check_name};

/// `old`, with each attribute that `new` names replaced. One without values is removed.
pub(super) fn replaced(old: &Attributes, new: &AttributeValues) -> Result<Attributes> {
    if new.is_empty() {
        return Ok(old.clone());
    }
    // Otherwise the removal of a misspelt name would seem to work.
    new.keys().try_for_each(|name| check_name(name)).map_err(invalid)?;
    let kept = old.iter().filter(|it| !new.contains_key(it.name.as_str())).cloned();
    let given = new.iter().flat_map(|(name, values)| {
        values.iter().map(move |value| Attribute::new(name, value.trim()))
    });
    Attributes::new(kept.chain(given)).map_err(invalid)
}

/// As the API shows them.
pub(super) fn view(attributes: &Attributes) -> AttributeValues {
    let mut all = AttributeValues::new();
    for Attribute { name, value } in attributes.iter() {
        all.entry(name.to_string()).or_default().push(value.to_string());
    }
    all
}

/// The values of one attribute.
pub(super) fn values(attributes: &Attributes, name: &str) -> Vec<String> {
    attributes.values(name).map(str::to_owned).collect()
}

fn invalid(error: AttributeError) -> AdminError {
    let field = match &error {
        AttributeError::Name(_) => "attributes".to_owned(),
        AttributeError::Value(name) | AttributeError::TooMany(name) => format!("attributes/{name}"),
    };
    AdminError::field(&field, error.to_string())
}
