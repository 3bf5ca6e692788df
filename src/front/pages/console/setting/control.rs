//! The fields that ask for one setting, the value that they make, and that value in words.

use watchword_api::{Setting, SettingKind, picture_uri, without_secret};
use watchword_sign_in::PageError;

use super::topic::{Control, Options, Row, Topic, label_in};
use crate::console::component::{Changes, Field, FieldOption, figure};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

/// The value of a setting that has none of its words.
const NONE: &str = "none";
const PLACES: [&str; 4] = ["First", "Second", "Third", "Fourth"];
/// Letters of a value that a list shows.
const SHOWN_MAX: usize = 120;
/// The colour with which the picker starts.
const FIRST_COLOUR: &str = "#0a5a8c";

impl Row {
    /// The fields for the present `value`. `sites` are those whose nodes can lead.
    pub(super) fn fields(
        &'static self,
        value: &str,
        form: &FormData,
        sites: &[String],
    ) -> Vec<Field> {
        let (key, label) = (self.key, self.label);
        let mut more = Vec::new();
        let field = match self.control {
            Control::Number(unit) => Field::number(key, label, self.range(), unit).value(value),
            Control::Switch => Field::switch(key, label, value == "1"),
            Control::Text => Field::text(key, label).value(value),
            Control::MailAddresses | Control::WebAddresses | Control::DomainNames => {
                Field::lines(key, label).value(Vec::from_iter(words(value)).join("\n"))
            }
            Control::OneOf(options) => choice(key, label, options.iter().copied(), value),
            Control::SomeOf(options) => {
                let all = options.iter().map(|(one, _)| *one);
                let ticked =
                    Vec::from_iter(all.filter(|one| words(value).any(|word| word == *one)));
                Field::ticks(key, label, options.iter().copied()).value(ticked.join("\n"))
            }
            Control::Order(options) => {
                more.extend((1..options.len()).map(|at| self.place(options, value, at)));
                self.place(options, value, 0)
            }
            Control::SecretUrl | Control::Picture => {
                let label_of_removal = match self.control {
                    Control::Picture => "Remove the current logo".to_owned(),
                    _ => format!("Remove the current URL ({})", self.in_words(value)),
                };
                more.extend(
                    (!value.is_empty())
                        .then(|| Field::check(&self.other(), &label_of_removal, false)),
                );
                match self.control {
                    Control::Picture => Field::file(key, label),
                    _ => Field::secret(key, label),
                }
            }
            Control::Colour => {
                let shown =
                    if value.is_empty() { FIRST_COLOUR.into() } else { value.to_lowercase() };
                more.push(Field::colour(key, label).value(shown).only_if(&self.other(), "yes"));
                Field::switch(&self.other(), "Use a custom colour", !value.is_empty())
            }
            Control::Country => Field::country(key, label, "None (users enter the country code)")
                .value(value.to_uppercase()),
            Control::TimeZone => time_zone(key, label, value, form),
            Control::Site => {
                let nearest = [("", "Automatic (lowest quorum latency)")].into_iter();
                choice(
                    key,
                    label,
                    nearest.chain(sites.iter().map(|site| (&**site, &**site))),
                    value,
                )
            }
        };
        let default = default(key);
        let changed = match default.is_empty() || default == value {
            true => String::new(),
            false => format!("Default: {}.", self.in_words(&default)),
        };
        let hint = format!("{} {changed}", self.hint);
        let field = field.hint(hint.trim()).key(key);
        [field].into_iter().chain(more).collect()
    }

    /// The value that the form asks for, unless it leaves the setting alone.
    pub(super) fn read(
        &self,
        cx: &ConsoleRequest,
        changes: &Changes,
        before: &str,
    ) -> Result<Option<String>, PageError> {
        let (key, form) = (self.key, changes.form);
        let is_changed = |name: &str| changes.text(name).is_some();
        let removed = form.has(&self.other()).then(String::new);
        Ok(match self.control {
            Control::Switch => {
                changes.read(key, FormData::has).map(|is_on| u8::from(is_on).to_string())
            }
            Control::MailAddresses | Control::WebAddresses | Control::DomainNames => {
                changes.read(key, FormData::list).map(|all| all.join(", "))
            }
            Control::SomeOf(_) => changes.read(key, FormData::ticked).map(|mut ticked| {
                // The order may matter, and ticks cannot show it.
                ticked.sort_by_key(|one| {
                    words(before).position(|word| word == one).unwrap_or(usize::MAX)
                });
                if ticked.is_empty() { NONE.to_owned() } else { ticked.join(", ") }
            }),
            Control::Order(options) => {
                let names = Vec::from_iter((0..options.len()).map(|at| format!("{key}-{at}")));
                let mut order = Vec::new();
                for chosen in names.iter().filter_map(|name| form.given(name)) {
                    if !order.contains(&chosen) {
                        order.push(chosen);
                    }
                }
                names.iter().any(|name| is_changed(name)).then(|| order.join(", "))
            }
            Control::SecretUrl => form.text(key).or(removed),
            Control::Picture if cx.file.is_empty() => removed,
            Control::Picture => Some(picture_uri(&cx.file).ok_or_else(|| {
                PageError::refused(format!("{key} must be a PNG or SVG image")).in_field(key)
            })?),
            Control::Colour => (is_changed(key) || is_changed(&self.other()))
                .then(|| if form.has(&self.other()) { form.get(key) } else { "" }.to_owned()),
            Control::TimeZone => match changes.text(key) {
                None if !form.is_search() => typed_time_zone(key, form)?,
                chosen => chosen,
            },
            Control::Number(_)
            | Control::Text
            | Control::OneOf(_)
            | Control::Country
            | Control::Site => changes.text(key),
        })
    }

    fn in_words(&self, value: &str) -> String {
        match self.control {
            _ if value.is_empty() => "not set".to_owned(),
            Control::Number(unit) => match value.parse() {
                Ok(1) => format!("1 {}", unit.trim_end_matches('s')),
                Ok(number) => format!("{} {unit}", figure(number)),
                Err(_) => value.to_owned(),
            },
            Control::Switch => if value == "1" { "on" } else { "off" }.to_owned(),
            Control::OneOf(options) | Control::SomeOf(options) | Control::Order(options) => {
                Vec::from_iter(words(value).map(|word| label_in(options, word))).join("; ")
            }
            Control::Picture => "custom image".to_owned(),
            _ => short(&without_secret(self.key, value)),
        }
    }

    fn range(&self) -> std::ops::RangeInclusive<u64> {
        match Setting::find(self.key).map(|setting| &setting.kind) {
            Ok(&SettingKind::Integer { min, max, .. }) => min..=max,
            _ => 0..=u64::MAX,
        }
    }

    /// The name of its second field.
    fn other(&self) -> String {
        format!("{}-other", self.key)
    }

    /// The list for one place in an order. Only the first cannot stay empty.
    fn place(&self, options: Options, value: &str, at: usize) -> Field {
        let label = format!("{} choice", PLACES.get(at).unwrap_or(&"Next"));
        let options = (at > 0).then_some(("", "None")).into_iter().chain(options.iter().copied());
        Field::choice(&format!("{}-{at}", self.key), &label, options)
            .value(words(value).nth(at).unwrap_or_default())
    }
}

/// The value of the setting `key`, as people would say it.
pub(super) fn in_words(key: &str, value: &str) -> String {
    Topic::of(key).map_or_else(|| short(value), |(_, row)| row.in_words(value))
}

pub(super) fn default(key: &str) -> String {
    Setting::find(key).map(|setting| setting.default_value().to_string()).unwrap_or_default()
}

fn words(value: &str) -> impl Iterator<Item = &str> {
    value.split(',').map(str::trim).filter(|word| !word.is_empty())
}

fn short(value: &str) -> String {
    match value.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}…", value.split_at(end).0),
        None => value.to_owned(),
    }
}

/// The command line can set a value that is none of the options. It stays on the list, or else saving
/// the form would change it.
fn choice<'a>(
    name: &str,
    label: &str,
    options: impl Iterator<Item = (&'a str, &'a str)>,
    value: &'a str,
) -> Field {
    let mut options = Vec::from_iter(options);
    if options.iter().all(|(one, _)| *one != value) {
        options.push((value, value));
    }
    Field::choice(name, label, options).value(value)
}

fn time_zone(name: &str, label: &str, value: &str, form: &FormData) -> Field {
    let option = |zone: &str| -> FieldOption {
        match zone {
            "" => ("", "Node time zone", "To select another time zone, search for a major city.")
                .into(),
            _ => (zone, zone.replace('_', " ")).into(),
        }
    };
    let found = [""].into_iter().chain(time_zones(form.search(name))).map(option).collect();
    Field::picker(name, label, Some(option(form.given(name).unwrap_or(value))), found).value(value)
}

fn time_zones(search: &str) -> Vec<&'static str> {
    let wanted = search.to_lowercase().replace(' ', "_");
    let zones = chrono_tz::TZ_VARIANTS.iter().map(|zone| zone.name());
    zones.filter(|zone| !wanted.is_empty() && zone.to_lowercase().contains(&wanted)).collect()
}

/// The time zone of an administrator who has typed into the search box, and has selected nothing.
fn typed_time_zone(name: &str, form: &FormData) -> Result<Option<String>, PageError> {
    let search = form.search(name);
    match time_zones(search)[..] {
        _ if search.is_empty() => Ok(None),
        [zone] => Ok((zone != form.get(name)).then(|| zone.to_owned())),
        _ => Err(PageError::refused("select a time zone, or clear the search").in_field(name)),
    }
}
