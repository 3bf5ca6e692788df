//! Forms. A form that was refused shows again what it was sent with, and the reason beside its field.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use askama::Template;
use serde_json::{Value, json};
use watchword_sign_in::PageError;

use crate::console::component::field::{Field, FieldKind, FormSection};
use crate::console::component::{FormRefusal, sentence};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

/// The field with the values that a form was first shown with.
const SEEN: &str = "seen";
/// The field of each form that is posted, whose text goes into the audit log.
pub(crate) const TICKET: &str = "ticket";

/// Fields, and a button.
#[derive(Template)]
#[template(path = "console/form.html")]
pub(crate) struct Form {
    class: &'static str,
    method: &'static str,
    to: String,
    fields: Vec<Field>,
    /// The ticket that was typed, also in an earlier step.
    ticket: String,
    button: String,
    tone: &'static str,
    second_button: Option<SecondButton>,
    /// Where "Cancel" leads.
    back: Option<String>,
    /// A form that comes back opens its folded parts, because the mistake may be there.
    is_sent: bool,
    /// Whether it was sent only to be shown again.
    is_search: bool,
    /// Whether the secrets that were typed come back in any case.
    keeps_secrets: bool,
    /// The form is made before the nodes are asked, and is written afterwards.
    refusal: Arc<OnceLock<FormRefusal>>,
}

/// A button that sends the form with one more field.
struct SecondButton {
    label: &'static str,
    name: &'static str,
    value: &'static str,
}

impl Form {
    /// A form that is sent to the page that shows it.
    pub(crate) fn new(
        cx: &ConsoleRequest,
        button: impl Into<String>,
        fields: impl IntoIterator<Item = Field>,
    ) -> Self {
        let fields = fields.into_iter().map(|field| match &cx.sent {
            Some(sent) => field.filled(sent),
            None => field,
        });
        Self { is_sent: cx.sent.is_some(), ..Self::next_step(cx, button, fields) }
    }

    /// A form on the page that answers another form, whose values it does not take.
    pub(crate) fn next_step(
        cx: &ConsoleRequest,
        button: impl Into<String>,
        fields: impl IntoIterator<Item = Field>,
    ) -> Self {
        Self {
            class: "fields",
            method: "post",
            to: cx.here(),
            fields: fields.into_iter().collect(),
            ticket: cx.form().get(TICKET).to_owned(),
            button: button.into(),
            tone: "",
            second_button: None,
            back: None,
            is_sent: false,
            keeps_secrets: false,
            is_search: cx.form().is_search(),
            refusal: cx.refusal.clone(),
        }
    }

    /// A form that changes a record, whose present values the fields hold. It carries the values
    /// that it was first shown with, so that nobody overwrites what somebody else has changed
    /// meanwhile.
    pub(crate) fn editing(
        cx: &ConsoleRequest,
        fields: impl IntoIterator<Item = Field>,
    ) -> (Self, Edit) {
        let now: Vec<_> = fields.into_iter().collect();
        let values: BTreeMap<_, _> = now.iter().map(|field| (&field.name, &field.value)).collect();
        let carried = Field::hidden(SEEN, json!(values).to_string());
        let seen: Value = serde_json::from_str(cx.form().get(SEEN)).unwrap_or_default();
        let (mut edit, mut fields) = (Edit::default(), Vec::new());
        for field in now {
            let differs = |text: &str| !text.trim().lines().eq(field.value.trim().lines());
            if cx.sent.is_none() || !differs(&field.sent_value(cx.form())) {
                fields.push(field);
            } else if seen.get(&field.name).and_then(Value::as_str).is_none_or(differs) {
                edit.overtaken.push(format!("“{}”", field.label));
                fields.push(field);
            } else {
                edit.changed.push(field.name.clone());
                fields.push(field.filled(cx.form()));
            }
        }
        fields.push(carried);
        (Self { fields, ..Self::new(cx, "Save", []) }, edit)
    }

    /// A form that puts its fields into the address of the page.
    pub(crate) fn filter(cx: &ConsoleRequest, fields: impl IntoIterator<Item = Field>) -> Self {
        let fields = fields.into_iter().map(|field| Field { form: "get", ..field });
        let fields = fields.map(|field| match cx.query.get(&field.name) {
            "" => field,
            value => field.value(value),
        });
        let (to, fields) = (cx.path.clone(), fields.collect());
        Self {
            class: "card filters",
            method: "get",
            tone: "plain",
            to,
            fields,
            ..Self::new(cx, "Apply filters", [])
        }
    }

    /// The form to which the boxes of a table belong.
    pub(crate) fn bulk(self) -> Self {
        Self { class: "bulk", tone: "plain", ..self }
    }

    /// The same for a form that is the main action of its page, and stands at its end.
    pub(crate) fn for_table(self) -> Self {
        Self { class: "for-table", ..self }
    }

    /// A form below its own preview, which is sent once more with the same secrets.
    pub(crate) fn after_preview(self) -> Self {
        Self { keeps_secrets: true, ..self }
    }

    /// With further fields at its end, which are shown as they are.
    pub(crate) fn with(mut self, fields: impl IntoIterator<Item = Field>) -> Self {
        self.fields.extend(fields);
        self
    }

    pub(crate) fn to(self, to: impl Into<String>) -> Self {
        Self { to: to.into(), ..self }
    }

    pub(crate) fn button(self, label: &str) -> Self {
        Self { button: label.to_owned(), ..self }
    }

    /// With another button, which also sends the field `name` with `value`.
    pub(crate) fn second_button(
        self,
        label: &'static str,
        name: &'static str,
        value: &'static str,
    ) -> Self {
        Self { second_button: Some(SecondButton { label, name, value }), ..self }
    }

    pub(crate) fn back(self, back: impl Into<String>) -> Self {
        Self { back: Some(back.into()), ..self }
    }

    pub(crate) fn dangerous(self) -> Self {
        Self { tone: "danger", ..self }
    }

    /// Shows the mistake beside its field, if the form was sent.
    pub(crate) fn marking(self, mistake: Option<&Mistake>) -> Self {
        match mistake {
            Some(Mistake { field, text }) => self.marking_at(field, text),
            None => self,
        }
    }

    /// The same for a field whose name is made up when the form is.
    pub(crate) fn marking_at(mut self, name: &str, text: &str) -> Self {
        let field = self.fields.iter_mut().find(|field| field.name == name);
        if let Some(field) =
            field.filter(|_| self.method == "get" || self.is_sent && !self.is_search)
        {
            field.mistake = sentence(text);
        }
        self
    }

    fn has_file(&self) -> bool {
        self.fields
            .iter()
            .any(|field| matches!(field.kind, FieldKind::Input("file") | FieldKind::Files { .. }))
    }

    fn sections(&self) -> Vec<(FormSection, Vec<Field>)> {
        let fields = self.shown_fields();
        let runs = fields.chunk_by(|one, other| one.section == other.section);
        runs.filter_map(|fields| Some((fields.first()?.section, fields.to_vec()))).collect()
    }

    /// The fields, with what a refusal adds to them.
    fn shown_fields(&self) -> Vec<Field> {
        let mut fields = self.fields.clone();
        // The bar above a table only leads to the next step.
        if self.method == "post" && self.class != "bulk" {
            let ticket = Field::text(TICKET, "Ticket or justification");
            fields.push(
                ticket.hint("Optional. Stored in the audit log.").value(self.ticket.as_str()),
            );
        }
        let refusal = self.refusal.get().filter(|_| self.is_sent);
        if let Some(refusal) = refusal {
            refusal.mark(&mut fields);
        }
        if refusal.is_some() || self.is_search || self.keeps_secrets {
            for field in &mut fields {
                if let Some(typed) = field.typed_secret.take().filter(|typed| !typed.is_empty()) {
                    field.value = typed;
                }
            }
        }
        fields
    }
}

/// What is wrong with one field of a form.
#[derive(Debug)]
pub(crate) struct Mistake {
    pub(crate) field: &'static str,
    pub(crate) text: &'static str,
}

impl From<Mistake> for PageError {
    fn from(mistake: Mistake) -> Self {
        Self::refused(mistake.text).in_field(mistake.field)
    }
}

/// What an administrator has changed in a form.
#[derive(Default)]
pub(crate) struct Edit {
    changed: Vec<String>,
    /// The labels of the fields that somebody else has changed since the form was shown.
    overtaken: Vec<String>,
}

impl Edit {
    /// The fields of `form` that the administrator has changed. Refuses if somebody else was
    /// quicker.
    pub(crate) fn changes<'a>(&'a self, form: &'a FormData) -> Result<Changes<'a>, PageError> {
        if !self.overtaken.is_empty() {
            let fields = self.overtaken.join(" and ");
            return Err(PageError::refused(format!(
                "changes not saved: {fields} changed after you opened this form. Review the \
                 current values and save again"
            )));
        }
        Ok(Changes { form, changed: Some(&self.changed) })
    }
}

/// The values of a form for a request that leaves out what stays. A field that was not changed is
/// `None`.
pub(crate) struct Changes<'a> {
    pub(crate) form: &'a FormData,
    /// `None`: all of them.
    changed: Option<&'a [String]>,
}

impl<'a> Changes<'a> {
    /// All fields of the form of a new record.
    pub(crate) fn all(form: &'a FormData) -> Self {
        Self { form, changed: None }
    }

    /// The field as `read` reads it, such as [`FormData::list`].
    pub(crate) fn read<T>(&self, name: &str, read: fn(&'a FormData, &str) -> T) -> Option<T> {
        let is_changed = self.changed.is_none_or(|changed| changed.iter().any(|one| one == name));
        is_changed.then(|| read(self.form, name))
    }

    /// The text of the field, which may be empty.
    pub(crate) fn text(&self, name: &str) -> Option<String> {
        self.read(name, FormData::get).map(str::to_owned)
    }
}
