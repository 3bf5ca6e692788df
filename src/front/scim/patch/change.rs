//! One change of one attribute, and what it does to a resource.

use serde_json::Value;

use super::Target;
use crate::error::{ScimError, ScimResult};
use crate::filter::Filter;
use crate::value::{self, Object, items};

/// Values of one attribute. Each change looks at all of them.
const VALUES_MAX: usize = 100;

/// The `op` of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verb {
    Add,
    Replace,
    Remove,
}

impl Verb {
    /// Entra ID writes them with a capital.
    pub(super) fn parse(word: &str) -> Option<Self> {
        let all = [("add", Self::Add), ("replace", Self::Replace), ("remove", Self::Remove)];
        all.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(word)).map(|(_, verb)| verb)
    }
}

/// A change whose value fits its target.
#[derive(Debug)]
pub(crate) struct AttributeChange {
    pub(crate) verb: Verb,
    pub(crate) target: Target,
    /// For [`Verb::Remove`], the values to take out of a list, as Entra ID names them; `None` for all.
    pub(crate) value: Option<Value>,
}

impl AttributeChange {
    pub(super) fn new(verb: Verb, target: Target, sent: &Value) -> ScimResult<Self> {
        let attribute = target.path.attribute;
        let is_list = attribute.is_multi_valued && target.filter.is_none() && target.sub.is_none();
        let (verb, value) = if is_list {
            // An empty list is a value: it must not turn into "remove all".
            let list = value::whole(attribute, sent)?.unwrap_or(Value::Array(Vec::new()));
            (verb, (verb != Verb::Remove || !sent.is_null()).then_some(list))
        } else if verb == Verb::Remove {
            (verb, None)
        } else {
            let value = value::single(target.sub.unwrap_or(attribute), sent)?;
            (if value.is_some() { verb } else { Verb::Remove }, value)
        };
        if verb == Verb::Remove && attribute.is_required {
            let reason = format!("{} is required and cannot be removed", attribute.name);
            return Err(ScimError::mutability(reason));
        }
        Ok(Self { verb, target, value })
    }

    pub(super) fn apply(&self, resource: &mut Object) -> ScimResult<()> {
        let mut holder = resource;
        for parent in &self.target.path.parents {
            let value = holder.entry(parent.name).or_insert_with(|| Object::new().into());
            holder = value.as_object_mut().ok_or_else(|| ScimError::no_target(parent.name))?;
        }
        let attribute = self.target.path.attribute;
        let old = holder.remove(attribute.name);
        let new = if attribute.is_multi_valued {
            let old = old.iter().flat_map(items).filter_map(Value::as_object).cloned();
            Some(self.changed_list(old.collect())?.into_iter().map(Value::Object).collect())
        } else {
            self.value.clone()
        };
        holder.extend(new.map(|new| (attribute.name.to_owned(), new)));
        Ok(())
    }

    fn changed_list(&self, mut list: Vec<Object>) -> ScimResult<Vec<Object>> {
        let old_primary = list.iter().find(|one| is_primary(one)).cloned();
        let sent: Vec<_> = self.value.iter().flat_map(items).filter_map(Value::as_object).collect();
        if list.len().max(sent.len()) > VALUES_MAX {
            let name = self.target.path.attribute.name;
            return Err(ScimError::invalid_value(format!(
                "{name} cannot have more than {VALUES_MAX} values"
            )));
        }
        match self.verb {
            _ if self.target.filter.is_some() || self.target.sub.is_some() => {
                self.change_selected(&mut list)?;
            }
            Verb::Replace => list = sent.into_iter().cloned().collect(),
            Verb::Remove if self.value.is_none() => list.clear(),
            Verb::Remove => list.retain(|old| !sent.iter().any(|part| has_all(old, part))),
            Verb::Add => {
                for new in sent {
                    if !list.iter().any(|old| has_all(old, new)) {
                        list.push(new.clone());
                    }
                }
            }
        }
        // A new primary value takes the place of the old one.
        if list.iter().filter(|one| is_primary(one)).count() > 1
            && let Some(old) = list.iter_mut().find(|one| Some(&**one) == old_primary.as_ref())
        {
            old.insert("primary".to_owned(), false.into());
        }
        Ok(list)
    }

    /// Changes the values that the filter selects; all of them if there is no filter.
    fn change_selected(&self, list: &mut Vec<Object>) -> ScimResult<()> {
        let Target { filter, sub, .. } = &self.target;
        let selects = |one: &Object| filter.as_ref().is_none_or(|filter| filter.matches(one));
        let Some(value) = &self.value else {
            // Without its `value`, an address or a number says nothing.
            let sub = sub.filter(|sub| sub.name != "value");
            list.retain(|one| sub.is_some() || !selects(one));
            for one in list.iter_mut().filter(|one| selects(one)) {
                one.retain(|name, _| sub.is_none_or(|sub| sub.name != name));
            }
            return Ok(());
        };
        if !list.iter().any(selects) {
            list.push(self.first_value()?);
        }
        for one in list.iter_mut().filter(|one| selects(one)) {
            match sub {
                Some(sub) => drop(one.insert(sub.name.to_owned(), value.clone())),
                None => one.extend(value.as_object().cloned().unwrap_or_default()),
            }
        }
        Ok(())
    }

    /// A value that the filter selects, for a list that has none. Entra ID sets a first address by
    /// `emails[type eq "work"].value`.
    fn first_value(&self) -> ScimResult<Object> {
        let Target { path, filter, sub } = &self.target;
        let equalities = filter.iter().flat_map(Filter::equalities);
        let new: Object = equalities
            .map(|(path, value)| (path.attribute.name.to_owned(), value.clone()))
            .collect();
        let may_add = self.verb == Verb::Add || sub.is_some();
        if may_add && filter.as_ref().is_none_or(|filter| filter.matches(&new)) {
            return Ok(new);
        }
        Err(ScimError::no_target(format!("no value of {} matches the filter", path.attribute.name)))
    }
}

fn is_primary(value: &Object) -> bool {
    value.get("primary") == Some(&Value::Bool(true))
}

/// Whether `value` has each sub-attribute of `part`.
fn has_all(value: &Object, part: &Object) -> bool {
    part.iter().all(|(name, wanted)| value.get(name) == Some(wanted))
}
