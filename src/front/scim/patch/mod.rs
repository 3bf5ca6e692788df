//! Reads the operations of a `PATCH` (RFC 7644 section 3.5.2). `change.rs` applies them.

mod change;
#[cfg(test)]
mod tests;

use serde_json::Value;

use crate::error::{ScimError, ScimResult};
use crate::filter::Filter;
use crate::path::{AttributePath, is_dropped};
use crate::schema::{Attribute, ResourceType};
use crate::value::{self, Object, field};
pub(crate) use change::{AttributeChange, Verb};

/// Errors that are kept of one request.
const ERRORS_MAX: usize = 100;

/// Where an operation applies.
#[derive(Clone, Debug)]
pub(crate) struct Target {
    /// It ends at a multi-valued attribute, if it has one.
    pub(crate) path: AttributePath,
    /// Selects some values of a multi-valued attribute.
    pub(crate) filter: Option<Filter>,
    /// A sub-attribute of those values.
    pub(crate) sub: Option<&'static Attribute>,
}

/// The operations of a `PATCH`, each read on its own.
#[derive(Default)]
pub(crate) struct Operations {
    /// The valid ones, in their order.
    pub(crate) changes: Vec<AttributeChange>,
    /// What is wrong with the others.
    pub(crate) errors: Vec<ScimError>,
}

/// The changes that the body of a `PATCH` asks for, in their order.
pub(crate) fn parse(body: &Value, kind: &ResourceType) -> ScimResult<Vec<AttributeChange>> {
    let Operations { changes, errors } = parse_each(body, kind)?;
    errors.into_iter().next().map_or(Ok(changes), Err)
}

/// The same, but an invalid operation stops no other.
pub(crate) fn parse_each(body: &Value, kind: &ResourceType) -> ScimResult<Operations> {
    let operations = field(body, "Operations").and_then(Value::as_array);
    let operations = operations
        .ok_or_else(|| ScimError::invalid_syntax("a PATCH request requires an Operations array"))?;
    let mut parsed = Operations::default();
    for operation in operations {
        if let Err(error) = parse_operation(operation, kind, &mut parsed) {
            parsed.note(error);
        }
    }
    Ok(parsed)
}

impl Operations {
    fn note(&mut self, error: ScimError) {
        if self.errors.len() < ERRORS_MAX {
            self.errors.push(error);
        }
    }
}

/// The resource after all changes.
pub(crate) fn apply(
    kind: &ResourceType,
    mut resource: Object,
    changes: &[AttributeChange],
) -> ScimResult<Object> {
    changes.iter().try_for_each(|change| change.apply(&mut resource))?;
    // This drops what has become empty.
    value::resource(kind, &Value::Object(resource))
}

fn parse_operation(
    operation: &Value,
    kind: &ResourceType,
    parsed: &mut Operations,
) -> ScimResult<()> {
    let verb = field(operation, "op").and_then(Value::as_str).and_then(Verb::parse);
    let verb =
        verb.ok_or_else(|| ScimError::invalid_syntax("op must be add, replace or remove"))?;
    let sent = field(operation, "value");
    let path = match field(operation, "path") {
        None => "",
        Some(path) => {
            path.as_str().ok_or_else(|| ScimError::invalid_path("path must be a string"))?
        }
    };
    if path.is_empty() {
        if verb == Verb::Remove {
            return Err(ScimError::no_target("remove requires a path"));
        }
        let attributes = sent.and_then(Value::as_object);
        let attributes = attributes.ok_or_else(|| {
            ScimError::invalid_value("value must be an object if no path is specified")
        })?;
        for (path, sent) in attributes {
            // As in a PUT, what cannot be set is ignored: Okta repeats the id.
            let expanded = Target::parse(path, kind).and_then(|target| {
                let target = target.filter(|one| !one.is_read_only());
                target.map_or(Ok(()), |target| expand(verb, target, sent, &mut parsed.changes))
            });
            if let Err(error) = expanded {
                parsed.note(error);
            }
        }
        return Ok(());
    }
    let has_value = |fields: &Object| fields.keys().any(|key| key.eq_ignore_ascii_case("value"));
    match Target::parse(path, kind)? {
        // The same request may disable the user, so it must not fail for this.
        None if is_dropped(path, kind) => Ok(()),
        None => {
            let reason = format!("{} has no attribute {path:?}; see /Schemas", kind.name);
            Err(ScimError::invalid_path(reason))
        }
        Some(target) if target.is_read_only() => {
            Err(ScimError::mutability(format!("{path} is read-only")))
        }
        Some(_) if verb != Verb::Remove && !operation.as_object().is_some_and(has_value) => {
            Err(ScimError::invalid_value(format!("the operation on {path} requires a value")))
        }
        Some(target) => expand(verb, target, sent.unwrap_or(&Value::Null), &mut parsed.changes),
    }
}

/// Adds the changes for one target. An object for a complex attribute changes only the sub-attributes that
/// it names.
fn expand(
    verb: Verb,
    target: Target,
    sent: &Value,
    changes: &mut Vec<AttributeChange>,
) -> ScimResult<()> {
    let attribute = target.path.attribute;
    if attribute.name == "members" && target.filter.is_none() && target.sub.is_none() {
        changes.push(AttributeChange::new(verb, target, &value::members(sent))?);
        return Ok(());
    }
    let is_complex = !attribute.is_multi_valued && !attribute.sub_attributes().is_empty();
    let Some(subs) = sent.as_object().filter(|_| is_complex && verb != Verb::Remove) else {
        changes.push(AttributeChange::new(verb, target, sent)?);
        return Ok(());
    };
    for (name, sent) in subs {
        if let Some(path) = target.path.clone().descend(name) {
            expand(verb, Target { path, filter: None, sub: None }, sent, changes)?;
        }
    }
    Ok(())
}

impl Target {
    /// Reads a path such as `emails[type eq "work"].value`. `None`: there is no such attribute.
    fn parse(text: &str, kind: &ResourceType) -> ScimResult<Option<Self>> {
        let (name, rest) = text.split_once('[').map_or((text, None), |(a, b)| (a, Some(b)));
        let Some(mut path) = AttributePath::parse(name.trim(), kind) else { return Ok(None) };
        let Some(rest) = rest else {
            let list = path.parents.pop_if(|parent| parent.is_multi_valued);
            let sub = list.map(|list| std::mem::replace(&mut path.attribute, list));
            return Ok(Some(Self { path, filter: None, sub }));
        };
        let malformed = || ScimError::invalid_path(format!("invalid path {text:?}"));
        let parts = rest.rsplit_once(']').filter(|_| path.attribute.is_multi_valued);
        let (filter, after) = parts.ok_or_else(malformed)?;
        let sub = match after {
            "" => None,
            _ => {
                let sub = after.strip_prefix('.').and_then(|sub| path.attribute.sub_attribute(sub));
                Some(sub.ok_or_else(malformed)?)
            }
        };
        Ok(Some(Self { filter: Some(Filter::parse_within(filter, path.attribute)?), path, sub }))
    }

    fn is_read_only(&self) -> bool {
        self.path.steps().chain(self.sub).any(|attribute| attribute.is_read_only)
    }
}
