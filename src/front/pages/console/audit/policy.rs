//! What an application demands, in the words of its form. The history spreads one such choice over
//! several fields, and has only those that have changed.

use std::collections::BTreeSet;

use watchword_api::{AuditView, FieldView};

use crate::console::application::methods;
use crate::console::audit::detail::quoted;
use crate::console::audit::field::is_id;

const PASSWORD: &str = "policy.first_factor";
const SECOND_FACTOR: &str = "policy.second_factor";
const RULES: &str = "policy.second_factor_of.";

/// Whether the sentences of [`of`] stand for this field.
pub(super) fn covers(field: &FieldView) -> bool {
    [PASSWORD, SECOND_FACTOR].iter().any(|name| field.field.starts_with(name))
}

pub(super) fn of(change: &AuditView) -> Vec<String> {
    let sides = [false, true].map(|is_after| Side { change, is_after });
    let mut sentences = Vec::new();
    if change.fields.iter().any(|field| field.field.starts_with(PASSWORD)) {
        sentences.push(match sides.map(Side::password_check) {
            [before, after] if before == after => {
                "Changed the primary authentication source.".to_owned()
            }
            [before, after] => format!("Changed primary authentication from {before} to {after}."),
        });
    }
    sentences.extend(sentence("the allowed methods", sides.map(|side| side.demand(SECOND_FACTOR))));
    let rules: BTreeSet<&str> = change
        .fields
        .iter()
        .filter_map(|field| field.field.strip_prefix(RULES)?.split('.').next())
        .collect();
    for number in rules {
        let name = format!("group policy {number}");
        sentences.extend(sentence(&name, sides.map(|side| side.rule(number))));
    }
    sentences
}

fn sentence(name: &str, values: [Option<String>; 2]) -> Option<String> {
    Some(match values.map(|value| value.as_deref().map(quoted)) {
        [None, None] => return None,
        [None, Some(after)] => format!("Set {name} to {after}."),
        [Some(before), None] => format!("Removed {name} ({before})."),
        [Some(before), Some(after)] => format!("Changed {name} from {before} to {after}."),
    })
}

/// The fields of a change as they were before it, or after it.
#[derive(Clone, Copy)]
struct Side<'a> {
    change: &'a AuditView,
    is_after: bool,
}

impl<'a> Side<'a> {
    fn value(self, name: &str) -> Option<&'a str> {
        let field = self.change.fields.iter().find(|field| field.field == name)?;
        if self.is_after { field.after.as_deref() } else { field.before.as_deref() }
    }

    /// The sources in their order. The history has only the id of a directory.
    fn password_check(self) -> String {
        if self.value(PASSWORD) == Some("none") {
            return "the application itself".to_owned();
        }
        let of_sources = self.change.fields.iter().filter(|it| it.field.starts_with(PASSWORD));
        let values = of_sources.filter_map(|field| self.value(&field.field));
        let sources: Vec<_> = values.filter_map(|value| self.source(value)).collect();
        match self.value(PASSWORD) {
            Some("user source") => "each user’s own source".to_owned(),
            _ if sources.is_empty() => "the listed sources".to_owned(),
            _ => sources.join(" and "),
        }
    }

    fn source(self, value: &str) -> Option<String> {
        if value == "local" {
            return Some("Watchword".to_owned());
        }
        let name = self.change.names.get(value).map(|name| format!("the directory {name}"));
        is_id(value).then(|| name.unwrap_or_else(|| "a removed directory".to_owned()))
    }

    fn demand(self, name: &str) -> Option<String> {
        let demand = self.value(&format!("{name}.value")).or_else(|| self.value(name))?;
        Some(methods(&demand.into()))
    }

    /// A rule with a list of methods has a field for each of its parts. Any other is one field.
    fn rule(self, number: &str) -> Option<String> {
        let name = format!("{RULES}{number}");
        if let Some((group, demand)) = self.value(&name).and_then(|rule| rule.rsplit_once(", ")) {
            return Some(format!("{group}: {}", methods(&demand.into())));
        }
        match (self.value(&format!("{name}.1")), self.demand(&format!("{name}.2"))) {
            (Some(group), Some(demand)) => Some(format!("{group}: {demand}")),
            (group, demand) => demand.or_else(|| group.map(str::to_owned)),
        }
    }
}
