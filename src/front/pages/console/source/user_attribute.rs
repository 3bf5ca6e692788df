//! The additional attributes that a source gives its users.

use std::collections::BTreeMap;

use watchword_api::{EditSource, SCIM_ENTERPRISE_PATHS, SCIM_USER_PATHS, SourceEdit, SourceView};
use watchword_sign_in::PageError;

use crate::console::component::{Actions, Card, Cell, Changes, Facts, Field, Text};
use crate::console::shared::attribute_form::{NEW_VALUE, field_of, new_name, new_name_field};
use crate::console::shared::request::ConsoleRequest;
use crate::console::source::draft::SourceDraft;
use crate::console::source::preview::save_button;

/// The attributes that the source reads, and a button for the default ones that it lacks.
pub(super) fn card(cx: &ConsoleRequest, draft: &SourceDraft) -> Option<Card> {
    let SourceView { user_attributes, missing_default_attributes, .. } = &draft.source;
    let is_offered = !missing_default_attributes.is_empty() && cx.may::<EditSource>();
    if user_attributes.is_empty() && !is_offered {
        return None;
    }
    let facts = user_attributes.iter().map(|(name, from)| (name.clone(), Cell::text(from)));
    let facts = (!user_attributes.is_empty()).then(|| Facts::of_cells(facts));
    let card = Card::new("User attributes").with_all(facts);
    if !is_offered {
        return Some(card);
    }
    let missing: Vec<_> = missing_default_attributes.values().map(String::as_str).collect();
    let advice = format!("Many applications need these attributes: {}.", missing.join(", "));
    let change = SourceEdit { default_attributes: true, ..SourceEdit::default() };
    let button = save_button(draft, &change, "Add default attributes");
    Some(card.with(Text::quiet(advice)).with(Actions::small([button])))
}

pub(super) fn fields(source: &SourceView) -> Vec<Field> {
    let existing = source.user_attributes.iter().map(|(name, from)| {
        origin_field(source, &field_of(name), &format!("Source of {name}"), from)
    });
    let new = [
        new_name_field(&["user_attributes"]),
        origin_field(source, NEW_VALUE, "Source of the new attribute", ""),
    ];
    Field::folded("User attributes", existing.chain(new))
}

/// The attributes that the form changes. `None`: there are none.
pub(super) fn read(
    changes: &Changes<'_>,
    source: &SourceView,
) -> Result<Option<BTreeMap<String, String>>, PageError> {
    let changed = |name: &String| Some((name.clone(), changes.text(&field_of(name))?));
    let mut all: BTreeMap<_, _> = source.user_attributes.keys().filter_map(changed).collect();
    let from = changes.form.get(NEW_VALUE);
    all.extend(new_name(changes.form)?.map(|name| (name, from.to_owned())));
    Ok((!all.is_empty()).then_some(all))
}

/// A field for where `source` has an attribute. Only SCIM has a fixed list of them.
fn origin_field(source: &SourceView, name: &str, label: &str, from: &str) -> Field {
    if source.directory.is_some() {
        let hint = "An LDAP attribute. Leave blank to sync nothing.";
        return Field::text(name, label).hint(hint).value(from);
    }
    let mut paths: Vec<&str> = [SCIM_USER_PATHS, SCIM_ENTERPRISE_PATHS].concat();
    if !from.is_empty() && !paths.contains(&from) {
        paths.push(from);
    }
    let options = paths.into_iter().map(|path| (path, path));
    Field::choice(name, label, [("", "None")].into_iter().chain(options)).value(from)
}
