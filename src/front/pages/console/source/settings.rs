//! The settings of a source: how often it runs, what happens to leavers, and how it is read.

use std::collections::BTreeMap;

use axum::extract::Path;
use watchword_api::{EditSource, SourceDirectoryView, SourceEdit, SourceView};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Changes, Field, Form, Text, Tone, View, capital, counted,
};
use crate::console::shared::attribute_form::beside_field;
use crate::console::shared::form_data::{FormData, parse_number};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::source::draft::SourceDraft;
use crate::console::source::{limits, preview, user_attribute};

/// The presets, each with the name of its product.
pub(super) const PRESETS: [(&str, &str); 3] =
    [("active-directory", "Active Directory"), ("openldap", "OpenLDAP"), ("freeipa", "FreeIPA")];
/// What the form proposes when somebody switches deletion on.
const USUAL_DAYS: u32 = 90;
/// What the API calls the attribute of a field that is not read.
const NO_ATTRIBUTE: &str = "none";

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("/directories/source/{name}/settings", EditSource::NEEDS, get_or_post(edit))]
}

async fn edit(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let draft = SourceDraft::load(&cx, &name).await?;
    let (form, edit) = Form::editing(&cx, fields(&draft.source));
    let view =
        View::new(format!("Sync settings for {name}")).with(Card::of(form.back(draft.page(""))));
    cx.ask(view, async {
        let body = read(&edit.changes(cx.form())?, &draft.source)?;
        if body.affects_people(&draft.source) {
            let shown = preview::show(&cx, &draft, body).await;
            return shown.map_err(|error| beside_field(error, cx.form()));
        }
        if let Some(warning) = deletion_warning(&draft.source, &body) {
            let save = preview::save_button(&draft, &body, "Save").confirming(&cx).dangerous();
            let actions = Actions::new([save, Action::link("Cancel", draft.page(""))]);
            return cx.show(View::new("Save these settings?").with(warning).with(actions));
        }
        cx.call(EditSource { name: draft.name(), body }).await?;
        cx.done(&draft.page(""), "Sync settings saved.")
    })
    .await
}

/// Warns if `change` deletes leavers sooner. No preview shows that.
pub(super) fn deletion_warning(source: &SourceView, change: &SourceEdit) -> Option<Text> {
    let before = source.delete_after_days;
    let days =
        change.delete_after_days.filter(|days| *days > 0 && (before == 0 || *days < before))?;
    let leavers = counted(source.leavers as u64, "deprovisioned user", "deprovisioned users");
    let what = format!(
        "Users who were deprovisioned more than {} ago will be deleted along with their \
         methods. This cannot be undone.",
        counted(days.into(), "day", "days")
    );
    (source.leavers > 0)
        .then(|| Text::notice(Tone::Bad, format!("This sync source has {leavers}."), what))
}

fn fields(source: &SourceView) -> Vec<Field> {
    let interval = source.directory.as_ref().map(|directory| {
        let minutes = directory.interval_seconds.div_ceil(60);
        Field::number("minutes", "Sync interval", 1..=1_440, "minutes").value(minutes.to_string())
    });
    let deletes = source.delete_after_days > 0;
    let days = if deletes { source.delete_after_days } else { USUAL_DAYS };
    let leavers = [
        Field::number("limit", "Deletion threshold", 0..=999, "users")
            .hint(
                "If more users than this vanish from the directory in one sync, they are disabled \
                 after approval, or after a day. Disabled and deleted users never wait.",
            )
            .value(source.leaver_limit.to_string()),
        Field::switch("deletes", "Delete deprovisioned users", deletes)
            .hint("Users who are restored before deletion keep all their methods."),
        Field::number("days", "Retention period", 1..=3_650, "days")
            .value(days.to_string())
            .only_if("deletes", "yes"),
    ];
    let country =
        Field::country("country", "Default country for phone numbers", "Use portal setting")
            .value(source.country.clone().unwrap_or_default());
    let links = Field::switch("links", "Link existing users by username", source.links_existing)
        .hint(
            "A synced account is linked to the existing user with the same username and inherits \
         that user's methods.",
        );
    let mut fields = Field::section("Schedule", interval);
    let limits = limits::fields(source.kind, &source.limits.clone().unwrap_or_default());
    fields.extend(Field::section("Provisioning", [links].into_iter().chain(limits)));
    fields.extend(Field::section("Deprovisioning", leavers));
    fields.extend(Field::section("Phone numbers", [country]));
    fields.extend(user_attribute::fields(source));
    let reading = source.directory.iter().flat_map(reading_fields);
    fields.extend(Field::folded("Filter and attribute mapping", reading));
    fields
}

fn reading_fields(directory: &SourceDirectoryView) -> Vec<Field> {
    let attributes = directory.attributes.iter().flat_map(|(field, attribute)| {
        let words = match field.as_str() {
            "name" => "username".to_owned(),
            "principal" => "user principal name".to_owned(),
            "mail" => "email address".to_owned(),
            other => other.replace(['_', '-'], " "),
        };
        let is_read = attribute != NO_ATTRIBUTE;
        let text = Field::text(&attribute_field(field), &format!("{} attribute", capital(&words)))
            .value(if is_read { attribute.as_str() } else { "" });
        // Nobody can do without a name.
        if field == "name" {
            return vec![text];
        }
        let switch = Field::switch(&switch_field(field), &format!("Sync {words}"), is_read);
        vec![switch, text.only_if(&switch_field(field), "yes")]
    });
    let first = [
        Field::cards("preset", "Preset", PRESETS).value(&directory.preset),
        Field::text("person-filter", "LDAP user filter")
            .hint("Leave this field or any attribute below blank to use the preset's default.")
            .value(&directory.person_filter),
    ];
    first.into_iter().chain(attributes).collect()
}

fn attribute_field(field: &str) -> String {
    format!("attribute-{field}")
}

fn switch_field(field: &str) -> String {
    format!("reads-{field}")
}

/// The attribute of a field, if it was changed.
fn read_attribute(changes: &Changes<'_>, field: &str) -> Option<String> {
    let (text, switch) = (attribute_field(field), switch_field(field));
    changes.text(&text).or(changes.text(&switch))?;
    let is_read = field == "name" || changes.form.has(&switch);
    Some(if is_read { changes.form.get(&text) } else { NO_ATTRIBUTE }.to_owned())
}

fn read(changes: &Changes<'_>, source: &SourceView) -> Result<SourceEdit, PageError> {
    let number = |name| changes.read(name, FormData::get).map(parse_number::<u32>).transpose();
    let is_deletion_changed = changes.text("deletes").or(changes.text("days")).is_some();
    let days = || match changes.form.has("deletes") {
        true => parse_number(changes.form.get("days")),
        false => Ok(0),
    };
    let fields = source.directory.iter().flat_map(|directory| directory.attributes.keys());
    let attributes: BTreeMap<_, _> =
        fields.filter_map(|field| Some((field.clone(), read_attribute(changes, field)?))).collect();
    Ok(SourceEdit {
        interval_seconds: number("minutes")?.map(|minutes| minutes.saturating_mul(60)),
        leaver_limit: number("limit")?,
        delete_after_days: is_deletion_changed.then(days).transpose()?,
        links_existing: changes.read("links", FormData::has),
        country: changes.text("country"),
        preset: changes.text("preset"),
        person_filter: changes.text("person-filter"),
        attributes: Some(attributes).filter(|attributes| !attributes.is_empty()),
        user_attributes: user_attribute::read(changes, source)?,
        limits: limits::changed(changes),
        ..SourceEdit::default()
    })
}
