//! The controls of a form. Each works without script.
//!
//! Nobody should have to type a keyword, a unit or the name of something that exists:
//!
//! | to ask for | use | and read it by |
//! |---|---|---|
//! | one of a few things that need explaining | [`Field::cards`] | [`FormData::get`] |
//! | one of a few plain things | [`Field::radios`] | [`FormData::get`] |
//! | one of many | [`Field::choice`] | [`FormData::get`] |
//! | one of too many to list | [`Field::picker`] | [`FormData::get`] |
//! | some of several | [`Field::ticks`] | [`FormData::ticked`] |
//! | on or off | [`Field::switch`] | [`FormData::has`] |
//! | an amount | [`Field::number`] | [`FormData::number`] |

use std::ops::RangeInclusive;

use askama::Template;
use watchword_api::Country;

use crate::console::component::{Component, end};
use crate::console::people::import::FILE_BYTES_MAX;
use crate::console::shared::form_data::FormData;

/// The most options that a picker shows. If it has more, it says so.
const PICKER_OPTIONS_MAX: usize = 20;

/// Something to fill in.
#[derive(Clone, Template)]
#[template(path = "console/field.html")]
pub(crate) struct Field {
    pub(super) name: String,
    pub(super) label: String,
    pub(super) hint: String,
    /// What the manual and the command line call it, if they have another name.
    pub(super) key: &'static str,
    /// Several values have a line each.
    pub(super) value: String,
    pub(super) kind: FieldKind,
    pub(super) is_required: bool,
    /// The name of another field, and the value that it must have for this one to apply.
    pub(super) condition: Option<(String, &'static str)>,
    pub(super) section: FormSection,
    pub(super) mistake: String,
    /// The fields of the request that get its value under another name.
    pub(super) request_fields: &'static [&'static str],
    /// The secret that was typed here. `None`: it never comes back.
    pub(super) typed_secret: Option<String>,
    /// The method of its form. A page has a filter and one other form at most.
    pub(super) form: &'static str,
}

#[derive(Clone)]
pub(super) enum FieldKind {
    /// With its type in HTML.
    Input(&'static str),
    /// With its unit, and its lowest and highest value.
    Number(&'static str, u64, u64),
    Files {
        is_folder: bool,
    },
    Lines,
    /// See [`end`].
    End,
    Choice(Vec<FieldOption>),
    Countries(Vec<FieldOption>),
    Cards(Vec<FieldOption>),
    Radios(Vec<FieldOption>),
    Ticks(Vec<FieldOption>),
    /// With the words that were searched for.
    Picker(String, Vec<FieldOption>),
    Check,
    Switch,
    Hidden,
    /// With what a template has written.
    Note(String),
}

/// The part of its form in which a field stands.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum FormSection {
    Untitled,
    Open(&'static str),
    Folded(&'static str),
}

/// Something to choose. Make it from `(value, label)` or `(value, label, note)`.
#[derive(Clone)]
pub(crate) struct FieldOption {
    value: String,
    label: String,
    note: String,
}

impl Field {
    fn new(name: &str, label: &str, kind: FieldKind) -> Self {
        Self {
            name: name.to_owned(),
            label: label.to_owned(),
            hint: String::new(),
            key: "",
            value: String::new(),
            kind,
            is_required: false,
            condition: None,
            section: FormSection::Untitled,
            mistake: String::new(),
            request_fields: &[],
            typed_secret: None,
            form: "post",
        }
    }

    pub(crate) fn text(name: &str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Input("text"))
    }

    /// A secret that is to be stored. It comes back only in its own box, and only on the page that
    /// answers a mistake, a search or a preview. Browsers keep no copy of that page.
    pub(crate) fn secret(name: &str, label: &str) -> Self {
        Self { typed_secret: Some(String::new()), ..Self::credential(name, label) }
    }

    /// A password or code with which a person signs in. No page ever contains it: it may be that of
    /// somebody who stands beside the administrator.
    pub(crate) fn credential(name: &str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Input("password"))
    }

    pub(crate) fn mail(name: &str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Input("email"))
    }

    /// The port of a server. It may stay empty.
    pub(crate) fn port(name: &str) -> Self {
        Self::new(name, "Port", FieldKind::Number("", 1, u16::MAX.into()))
    }

    /// A country, by its two letters. `none` is the label of the empty value. Browsers know the names
    /// of countries, so a script adds them.
    pub(crate) fn country(name: &str, label: &str, none: &str) -> Self {
        let all = Country::all().into_iter().map(|(id, code)| (id, format!("{id} (+{code})")));
        let options = [("", none.to_owned())].into_iter().chain(all);
        Self::new(name, label, FieldKind::Countries(listed(options)))
    }

    /// Says what the other fields would do. After each change a script sends the form as a search
    /// does, and takes this part from the answer.
    pub(crate) fn note(name: &str, part: impl Component) -> Self {
        Self::new(name, "", FieldKind::Note(part.to_string()))
    }

    pub(crate) fn file(name: &str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Input("file"))
    }

    /// One file or several. A script keeps them chosen on the page that answers the form.
    pub(crate) fn files(name: &str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Files { is_folder: false })
    }

    /// The same for all files in a folder.
    pub(crate) fn folder(name: &str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Files { is_folder: true })
    }

    /// A colour. Its value has the form `#0a5a8c`.
    pub(crate) fn colour(name: &str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Input("color"))
    }

    /// A day. Its value has the form `2027-01-31`.
    pub(crate) fn date(name: &str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Input("date"))
    }

    /// The end of an exemption: a date, or a duration. The nodes read its value.
    pub(crate) fn end(name: &str, label: &str) -> Self {
        Self::new(name, label, FieldKind::End)
    }

    /// A time of day. Its value has the form `09:15`.
    pub(crate) fn time(name: &str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Input("time"))
    }

    pub(crate) fn lines(name: &str, label: &str) -> Self {
        Self::new(name, label, FieldKind::Lines)
    }

    /// A whole number, with its unit beside it.
    pub(crate) fn number(
        name: &str,
        label: &str,
        range: RangeInclusive<u64>,
        unit: &'static str,
    ) -> Self {
        Self::new(name, label, FieldKind::Number(unit, *range.start(), *range.end())).required()
    }

    /// A statement to agree with.
    pub(crate) fn check(name: &str, label: &str, is_on: bool) -> Self {
        Self::new(name, label, FieldKind::Check).value(if is_on { "yes" } else { "" })
    }

    /// Something that is on or off.
    pub(crate) fn switch(name: &str, label: &str, is_on: bool) -> Self {
        Self { kind: FieldKind::Switch, ..Self::check(name, label, is_on) }
    }

    pub(crate) fn hidden(name: &str, value: impl Into<String>) -> Self {
        Self::new(name, "", FieldKind::Hidden).value(value)
    }

    /// One of the options, from a list that opens.
    pub(crate) fn choice(
        name: &str,
        label: &str,
        options: impl IntoIterator<Item = impl Into<FieldOption>>,
    ) -> Self {
        Self::new(name, label, FieldKind::Choice(listed(options)))
    }

    /// One of the options, each on a card with its note.
    pub(crate) fn cards(
        name: &str,
        label: &str,
        options: impl IntoIterator<Item = impl Into<FieldOption>>,
    ) -> Self {
        Self::new(name, label, FieldKind::Cards(listed(options)))
    }

    /// One of the options, each on a line.
    pub(crate) fn radios(
        name: &str,
        label: &str,
        options: impl IntoIterator<Item = impl Into<FieldOption>>,
    ) -> Self {
        Self::new(name, label, FieldKind::Radios(listed(options)))
    }

    /// Any number of the options. Its [`Field::value`] has a line for each that is ticked.
    pub(crate) fn ticks(
        name: &str,
        label: &str,
        options: impl IntoIterator<Item = impl Into<FieldOption>>,
    ) -> Self {
        Self::new(name, label, FieldKind::Ticks(listed(options)))
    }

    /// One of the options that were `found` for the words in [`FormData::search`]. A search sends
    /// the form, and `ConsoleRequest::ask` then only shows it again. `chosen` stays on the list,
    /// whatever was found.
    pub(crate) fn picker(
        name: &str,
        label: &str,
        chosen: Option<FieldOption>,
        mut found: Vec<FieldOption>,
    ) -> Self {
        let value = chosen.as_ref().map(|chosen| chosen.value.clone()).unwrap_or_default();
        if let Some(chosen) = chosen
            && found.iter().take(PICKER_OPTIONS_MAX).all(|option| option.value != value)
        {
            found.insert(0, chosen);
        }
        Self::new(name, label, FieldKind::Picker(String::new(), found)).value(value)
    }

    /// Puts fields under a heading.
    pub(crate) fn section(
        title: &'static str,
        fields: impl IntoIterator<Item = Self>,
    ) -> Vec<Self> {
        let section = FormSection::Open(title);
        fields.into_iter().map(|field| Self { section, ..field }).collect()
    }

    /// Folds away fields that few people need.
    pub(crate) fn folded(title: &'static str, fields: impl IntoIterator<Item = Self>) -> Vec<Self> {
        let section = FormSection::Folded(title);
        fields.into_iter().map(|field| Self { section, ..field }).collect()
    }

    /// Puts `more` behind the field with this name, into its section.
    pub(crate) fn insert_after(fields: &mut Vec<Self>, name: &str, more: Self) {
        let found = fields.iter().enumerate().find(|(_, field)| field.name == name);
        if let Some((place, section)) = found.map(|(place, field)| (place, field.section)) {
            fields.insert(place + 1, Self { section, ..more });
        }
    }

    pub(crate) fn hint(self, hint: impl Into<String>) -> Self {
        Self { hint: hint.into(), ..self }
    }

    pub(crate) fn key(self, key: &'static str) -> Self {
        Self { key, ..self }
    }

    pub(crate) fn value(self, value: impl Into<String>) -> Self {
        Self { value: value.into(), ..self }
    }

    pub(crate) fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    pub(crate) fn optional(self) -> Self {
        Self { is_required: false, ..self }
    }

    /// Shows it only while the field `name` has this value, or one of several with `|` between.
    /// A switch that is on has `yes`. Without script it is always shown, and it is always sent. It
    /// cannot be required: a browser would refuse the form without saying why.
    pub(crate) fn only_if(self, name: &str, value: &'static str) -> Self {
        Self { condition: Some((name.to_owned(), value)), is_required: false, ..self }
    }

    /// A refusal of one of these fields of the request stands beside this field, unless the form shows
    /// a field with that very name.
    pub(crate) fn sent_as(self, request_fields: &'static [&'static str]) -> Self {
        Self { request_fields, ..self }
    }

    /// Whether the values of `all` fields of its form let a browser show it.
    pub(super) fn is_shown_among(&self, all: &[Self]) -> bool {
        let is_met = |(name, wanted): &(String, &str)| {
            let other = all.iter().find(|other| other.name == *name);
            other.is_none_or(|other| wanted.split('|').any(|value| value == other.value))
        };
        !matches!(self.kind, FieldKind::Hidden) && self.condition.as_ref().is_none_or(is_met)
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    pub(super) fn sent_value(&self, sent: &FormData) -> String {
        match self.kind {
            FieldKind::Ticks(_) => sent.ticked(&self.name).join("\n"),
            _ => sent.get(&self.name).to_owned(),
        }
    }

    pub(super) fn filled(mut self, sent: &FormData) -> Self {
        if let FieldKind::Picker(words, _) = &mut self.kind {
            sent.search(&self.name).clone_into(words);
        }
        if let Some(typed) = &mut self.typed_secret {
            *typed = sent.secret(&self.name).unwrap_or_default();
        }
        if !matches!(
            self.kind,
            FieldKind::Input("password" | "file") | FieldKind::Files { .. } | FieldKind::Hidden
        ) {
            self.value = self.sent_value(sent);
        }
        self
    }

    fn id(&self) -> String {
        format!("{}-{}", self.form, self.name)
    }

    fn has_date(&self) -> bool {
        end::is_date(&self.value)
    }

    fn duration_name(&self) -> String {
        format!("{}{}", self.name, end::SUFFIX)
    }

    fn durations(&self) -> Vec<FieldOption> {
        end::options(&self.value)
    }

    fn is_chosen(&self, option: &FieldOption) -> bool {
        self.value == option.value || self.value.lines().any(|line| line == option.value)
    }
}

impl<V: Into<String>, L: Into<String>> From<(V, L)> for FieldOption {
    fn from((value, label): (V, L)) -> Self {
        (value, label, "").into()
    }
}

impl<V: Into<String>, L: Into<String>, N: Into<String>> From<(V, L, N)> for FieldOption {
    fn from((value, label, note): (V, L, N)) -> Self {
        Self { value: value.into(), label: label.into(), note: note.into() }
    }
}

fn listed(options: impl IntoIterator<Item = impl Into<FieldOption>>) -> Vec<FieldOption> {
    options.into_iter().map(Into::into).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_that_is_filled_in_has_its_ticks_but_not_its_secret() {
        let sent = FormData::of([("phones", "pager"), ("phones", "home"), ("password", "hush")]);
        let options = ["mobile", "pager", "home"].map(|name| (name, name));
        let ticks = Field::ticks("phones", "Phones", options).value("mobile").filled(&sent);
        let ticks = ticks.to_string();
        let is_ticked = |name| ticks.contains(&format!("value=\"{name}\" checked"));
        assert_eq!(["mobile", "pager", "home"].map(is_ticked), [false, true, true], "{ticks}");
        assert!(!Field::secret("password", "Password").filled(&sent).to_string().contains("hush"));
    }

    #[test]
    fn a_picker_keeps_the_choice_that_a_search_does_not_find() {
        let found = |count: usize| listed((0..count).map(|number| (number.to_string(), "<b>")));
        let chosen = Some(("sales", "Sales").into());
        let sent = FormData::of([("group", "sales"), ("group-search", "staff")]);
        let page = Field::picker("group", "Group", chosen, found(2)).filled(&sent).to_string();
        assert!(page.contains("value=\"sales\" checked") && page.contains("\"staff\""), "{page}");
        assert!(!page.contains("<b>") && !page.contains("More results available"), "{page}");
        let page = Field::picker("group", "Group", None, found(PICKER_OPTIONS_MAX + 1)).to_string();
        assert_eq!(page.matches("type=\"radio\"").count(), PICKER_OPTIONS_MAX);
        assert!(page.contains("More results available"), "{page}");
    }
}
