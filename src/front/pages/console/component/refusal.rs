//! Why a form was refused, and beside which field that is shown.

use crate::console::component::field::Field;
use crate::console::component::sentence;

/// Why a form was refused.
pub(crate) struct FormRefusal {
    pub(crate) text: String,
    /// The field that is wrong, by its name in the request or in the form.
    pub(crate) field: Option<String>,
}

impl FormRefusal {
    /// Puts it beside the field that it names. If the form shows none, it stands only above the form.
    pub(super) fn mark(&self, fields: &mut [Field]) {
        // A group's setting is `key:group`, and its form has the plain key.
        let Some(name) = self.field.as_deref().and_then(|it| it.split(':').next()) else { return };
        if fields.iter().any(|field| !field.mistake.is_empty()) {
            return;
        }
        let find = |is_meant: &dyn Fn(&Field) -> bool| {
            fields.iter().position(|field| is_meant(field) && field.is_shown_among(fields))
        };
        let place = find(&|field| field.name == name || field.name.replace('-', "_") == name)
            .or_else(|| find(&|field| field.request_fields.contains(&name)));
        if let Some(field) = place.and_then(|place| fields.get_mut(place)) {
            field.mistake = sentence(&self.text);
        }
    }
}
