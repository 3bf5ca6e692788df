//! A setting keeps its last value if that is known to be stricter.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Rewind, Withheld};
use crate::settings::{Setting, Settings, Value, number_may_widen};

/// The lists in which each item allows something.
const ALLOW_LISTS: [&str; 2] = ["portal.offers", "enrolment.networks"];

pub(super) fn narrow(rewind: &mut Rewind) {
    let Rewind { state, earlier, last, at, withheld } = rewind;
    let both = earlier.settings.values.iter().chain(last.settings.values.iter());
    let keys: BTreeSet<&Arc<str>> = both.map(|(key, _)| key).collect();
    let mut changes = Vec::new();
    for key in keys {
        if Settings::group_of(key).is_some_and(|group| state.group_by_name(group).is_none()) {
            continue;
        }
        if let Some(value) = stricter_value(key, &earlier.settings, &last.settings) {
            changes.push((key.clone(), Some(value)));
            withheld.push(Withheld::Setting(key.clone(), earlier.settings.explicit(key).cloned()));
        }
    }
    if !changes.is_empty() {
        state.settings.change(last.settings.revision(), at.now, "restore".into(), &changes);
    }
}

/// `None`: the earlier value stays.
fn stricter_value(key: &str, earlier: &Settings, last: &Settings) -> Option<Value> {
    let row = Setting::find(key).ok()?;
    let value_in = |all: &Settings| all.explicit(key).cloned().unwrap_or_else(|| all.value(row));
    match (value_in(earlier), value_in(last)) {
        (Value::Integer(old), Value::Integer(new))
            if old != new && !number_may_widen(row.key, old, new) =>
        {
            Some(Value::Integer(new))
        }
        (Value::Text(old), Value::Text(new)) if ALLOW_LISTS.contains(&row.key) => {
            let new = items(&new);
            let old = items(&old);
            let kept: Vec<_> = old.iter().copied().filter(|item| new.contains(item)).collect();
            if kept == old {
                return None;
            }
            let is_none = kept.is_empty() && row.key == "portal.offers";
            Some(Value::Text(if is_none { "none".into() } else { kept.join(", ").into() }))
        }
        _ => None,
    }
}

fn items(list: &str) -> Vec<&str> {
    list.split(',').map(str::trim).filter(|item| !["", "none"].contains(item)).collect()
}
