//! What the forms for the attributes of a user and of a source share: a field for each attribute that
//! exists, and a pair of fields for one more.

use watchword_sign_in::PageError;

use crate::console::component::Field;
use crate::console::shared::form_data::FormData;

const NEW_NAME: &str = "new-attribute";
/// The field with the value of the new attribute, or with its place in the source.
pub(in crate::console) const NEW_VALUE: &str = "new-attribute-value";

/// The field of the attribute `name`.
pub(in crate::console) fn field_of(name: &str) -> String {
    format!("user-attribute-{name}")
}

/// The field for the name of one more attribute. Requests have the attributes in `request_fields`.
pub(in crate::console) fn new_name_field(request_fields: &'static [&'static str]) -> Field {
    Field::text(NEW_NAME, "New attribute")
        .hint("Its name in lower-case letters, digits and underscores, for example cost_center.")
        .sent_as(request_fields)
}

/// The name of the attribute that the form adds. Half a pair is refused, not dropped.
pub(in crate::console) fn new_name(form: &FormData) -> Result<Option<String>, PageError> {
    let Some(name) = form.given(NEW_NAME) else {
        if form.has(NEW_VALUE) {
            return Err(PageError::refused("enter a name for the new attribute").in_field(NEW_NAME));
        }
        return Ok(None);
    };
    if !form.has(NEW_VALUE) {
        let reason = "complete the new attribute, or clear its name";
        return Err(PageError::refused(reason).in_field(NEW_VALUE));
    }
    if form.has(&field_of(name)) {
        let reason = format!("the attribute {name} already exists; edit it in its own field");
        return Err(PageError::refused(reason).in_field(NEW_NAME));
    }
    Ok(Some(name.to_owned()))
}

/// Moves the refusal of an attribute's value beside the field that has it.
pub(in crate::console) fn beside_field(error: PageError, form: &FormData) -> PageError {
    let field = match &error {
        PageError::Refused { field: Some(name), .. } if name == form.get(NEW_NAME) => {
            NEW_VALUE.to_owned()
        }
        PageError::Refused { field: Some(name), .. } if form.has(&field_of(name)) => field_of(name),
        _ => return error,
    };
    error.in_field(&field)
}
