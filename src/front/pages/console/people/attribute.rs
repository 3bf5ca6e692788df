//! A user's additional attributes, on the user's page and in its form.

use watchword_api::{AttributeValues, GIVEN_NAME, SURNAME, UserView};
use watchword_sign_in::PageError;

use crate::console::component::{Cell, Changes, Field};
use crate::console::shared::attribute_form::{NEW_VALUE, field_of, new_name, new_name_field};
use crate::console::shared::form_data::FormData;

/// The attributes that every form has, each with its label.
const NAMES: [(&str, &str); 2] = [(GIVEN_NAME, "Given name"), (SURNAME, "Surname")];

/// Each attribute with its label, for the profile.
pub(super) fn facts(user: &UserView) -> Vec<(String, Cell)> {
    let names =
        NAMES.into_iter().filter_map(|(name, label)| Some((label, user.attributes.get(name)?)));
    let others = others(Some(user)).map(|(name, values)| (name.as_str(), values));
    let fact =
        |(label, values): (&str, &Vec<String>)| (label.to_owned(), Cell::text(values.join(", ")));
    names.chain(others).map(fact).collect()
}

/// The fields for the given name and the surname. Applications get only the first value of each.
pub(super) fn name_fields(user: Option<&UserView>) -> [Field; 2] {
    NAMES.map(|(name, label)| {
        let first = user.and_then(|user| user.attributes.get(name)?.first());
        Field::text(&field_of(name), label).value(first.cloned().unwrap_or_default())
    })
}

/// The fields for all other attributes.
pub(super) fn other_fields(user: Option<&UserView>) -> Vec<Field> {
    let existing = others(user).map(|(name, values)| {
        Field::lines(&field_of(name), name)
            .hint("One value per line. Leave blank to remove the attribute.")
            .value(values.join("\n"))
    });
    let new = [
        new_name_field(&["attributes"]),
        Field::lines(NEW_VALUE, "New attribute values").hint("One value per line."),
    ];
    Field::folded("Additional attributes", existing.chain(new))
}

/// The attributes that the form changes. `None`: there are none.
pub(super) fn read(
    changes: &Changes<'_>,
    user: Option<&UserView>,
) -> Result<Option<AttributeValues>, PageError> {
    let others = others(user).map(|(name, _)| name.clone());
    let mut all = AttributeValues::new();
    for name in NAMES.map(|(name, _)| name.to_owned()).into_iter().chain(others) {
        let values = changes.read(&field_of(&name), FormData::lines);
        // A new user has nothing to remove.
        let values = values.filter(|values| user.is_some() || !values.is_empty());
        all.extend(values.map(|values| (name, values)));
    }
    all.extend(new_name(changes.form)?.map(|name| (name, changes.form.lines(NEW_VALUE))));
    Ok((!all.is_empty()).then_some(all))
}

fn others(user: Option<&UserView>) -> impl Iterator<Item = (&String, &Vec<String>)> {
    let all = user.into_iter().flat_map(|user| &user.attributes);
    all.filter(|(name, _)| NAMES.iter().all(|(own, _)| *own != name.as_str()))
}
