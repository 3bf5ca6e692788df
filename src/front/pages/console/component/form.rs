//! Forms. A form that was refused shows again what it was sent with, except for secrets.

use std::collections::BTreeMap;

use askama::Template;
use serde_json::{Value, json};
use watchword_sign_in::PageError;

use crate::console::form_data::FormData;
use crate::console::people::import::FILE_BYTES_MAX;
use crate::console::request::ConsoleRequest;

/// The field with the values that a form was first shown with.
const SEEN: &str = "seen";

/// Fields, and a button.
#[derive(Template)]
#[template(path = "console/form.html")]
pub(crate) struct Form {
    class: &'static str,
    method: &'static str,
    to: String,
    fields: Vec<Field>,
    button: String,
    tone: &'static str,
    /// Where "Cancel" leads.
    back: Option<String>,
}

impl Form {
    /// A form that is sent to the page that shows it.
    pub(crate) fn new(
        cx: &ConsoleRequest,
        button: impl Into<String>,
        fields: impl IntoIterator<Item = Field>,
    ) -> Self {
        let fields = fields.into_iter();
        let fields = match &cx.sent {
            Some(sent) => fields.map(|field| field.filled(sent)).collect(),
            None => fields.collect(),
        };
        Self {
            class: "fields",
            method: "post",
            to: cx.here(),
            fields,
            button: button.into(),
            tone: "",
            back: None,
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
        let values: BTreeMap<_, _> = now.iter().map(|field| (field.name, &*field.value)).collect();
        let carried = Field::hidden(SEEN, json!(values).to_string());
        let seen: Value = serde_json::from_str(cx.form().get(SEEN)).unwrap_or_default();
        let (mut edit, mut fields) = (Edit::default(), Vec::new());
        for field in now {
            let differs = |text: &str| !text.trim().lines().eq(field.value.trim().lines());
            if cx.sent.is_none() || !differs(cx.form().get(field.name)) {
                fields.push(field);
            } else if seen.get(field.name).and_then(Value::as_str).is_none_or(differs) {
                edit.overtaken.push(format!("“{}”", field.label));
                fields.push(field);
            } else {
                edit.changed.push(field.name);
                fields.push(field.filled(cx.form()));
            }
        }
        fields.push(carried);
        (Self { fields, ..Self::new(cx, "Save", []) }, edit)
    }

    /// A form that puts its fields into the address of the page.
    pub(crate) fn filter(cx: &ConsoleRequest, fields: impl IntoIterator<Item = Field>) -> Self {
        let fields = fields.into_iter().map(|field| match cx.query.get(field.name) {
            "" => field,
            value => field.value(value),
        });
        let (to, fields) = (cx.path.clone(), fields.collect());
        Self { class: "card filters", method: "get", to, fields, ..Self::new(cx, "Show", []) }
    }

    /// The form to which the boxes of a table belong.
    pub(crate) fn bulk(self) -> Self {
        Self { class: "bulk", tone: "plain", ..self }
    }

    pub(crate) fn to(self, to: impl Into<String>) -> Self {
        Self { to: to.into(), ..self }
    }

    pub(crate) fn back(self, back: impl Into<String>) -> Self {
        Self { back: Some(back.into()), ..self }
    }

    pub(crate) fn dangerous(self) -> Self {
        Self { tone: "danger", ..self }
    }

    fn has_file(&self) -> bool {
        self.fields.iter().any(|field| matches!(field.kind, FieldKind::Input("file")))
    }

    /// A page has a filter and one other form at most.
    fn id_of(&self, field: &Field) -> String {
        format!("{}-{}", self.method, field.name)
    }
}

/// What an administrator has changed in a form.
#[derive(Default)]
pub(crate) struct Edit {
    changed: Vec<&'static str>,
    /// The labels of the fields that somebody else has changed since the form was shown.
    overtaken: Vec<String>,
}

impl Edit {
    /// The fields of `form` that the administrator has changed. Refuses if somebody else was
    /// quicker.
    pub(crate) fn changes<'a>(&'a self, form: &'a FormData) -> Result<Changes<'a>, PageError> {
        if !self.overtaken.is_empty() {
            let fields = self.overtaken.join(" and ");
            return Err(PageError::Refused(format!(
                "nothing is saved, because {fields} has changed meanwhile. The form shows that now. \
                 Look at it, and save again"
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
    changed: Option<&'a [&'static str]>,
}

impl<'a> Changes<'a> {
    /// All fields of the form of a new record.
    pub(crate) fn all(form: &'a FormData) -> Self {
        Self { form, changed: None }
    }

    /// The field as `read` reads it, such as [`FormData::list`].
    pub(crate) fn read<T>(&self, name: &str, read: fn(&'a FormData, &str) -> T) -> Option<T> {
        self.changed.is_none_or(|changed| changed.contains(&name)).then(|| read(self.form, name))
    }

    /// The text of the field, which may be empty.
    pub(crate) fn text(&self, name: &str) -> Option<String> {
        self.read(name, FormData::get).map(str::to_owned)
    }
}

/// Something to fill in.
pub(crate) struct Field {
    name: &'static str,
    label: String,
    hint: String,
    value: String,
    kind: FieldKind,
    is_required: bool,
}

enum FieldKind {
    /// With its type in HTML.
    Input(&'static str),
    Lines,
    /// Values, each with its label.
    Choice(Vec<(String, String)>),
    Check,
    Hidden,
}

impl Field {
    fn new(name: &'static str, label: &str, kind: FieldKind) -> Self {
        let (hint, value) = Default::default();
        Self { name, label: label.to_owned(), hint, value, kind, is_required: false }
    }

    pub(crate) fn text(name: &'static str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Input("text"))
    }

    pub(crate) fn secret(name: &'static str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Input("password"))
    }

    pub(crate) fn file(name: &'static str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Input("file"))
    }

    pub(crate) fn lines(name: &'static str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Lines)
    }

    pub(crate) fn check(name: &'static str, label: &str, is_on: bool) -> Self {
        Self::new(name, label, FieldKind::Check).value(if is_on { "yes" } else { "" })
    }

    pub(crate) fn hidden(name: &'static str, value: impl Into<String>) -> Self {
        Self::new(name, "", FieldKind::Hidden).value(value)
    }

    /// One of these values, each with its label.
    pub(crate) fn choice(
        name: &'static str,
        label: &str,
        options: impl IntoIterator<Item = (impl Into<String>, impl Into<String>)>,
    ) -> Self {
        let options = options.into_iter().map(|(value, label)| (value.into(), label.into()));
        Self::new(name, label, FieldKind::Choice(options.collect()))
    }

    pub(crate) fn hint(self, hint: impl Into<String>) -> Self {
        Self { hint: hint.into(), ..self }
    }

    pub(crate) fn value(self, value: impl Into<String>) -> Self {
        Self { value: value.into(), ..self }
    }

    pub(crate) fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    fn filled(self, sent: &FormData) -> Self {
        match self.kind {
            FieldKind::Input("password" | "file") | FieldKind::Hidden => self,
            FieldKind::Input(_) | FieldKind::Lines | FieldKind::Choice(_) | FieldKind::Check => {
                let value = sent.get(self.name).to_owned();
                self.value(value)
            }
        }
    }
}
