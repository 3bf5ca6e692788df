//! One rule of a source: its form, and its description in words.

use axum::extract::Path;
use serde_json::json;
use watchword_api::{
    BrowseDirectory, DirectoryEntry, DirectoryEntryKind, DirectoryEntryQuery, EditSource,
    EntryName, GroupQuery, ListGroups, RuleSpec, SourceEdit,
};
use watchword_base::language::Translation;
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, FieldOption, Form, Mistake, View, sentence};
use crate::console::setting::LANGUAGES;
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::source::draft::SourceDraft;
use crate::console::source::preview;

/// With more groups, the form has a search for them.
const GROUPS_LISTED_MAX: usize = 30;
/// How many groups the form reads to find those that a rule can give.
const GROUPS_READ_MAX: usize = 200;

/// The heading over what happens to the users whom a rule matches.
const SETTINGS: &str = "User settings";

const DIRECTORY_PHONES: &[(&str, &str)] =
    &[("mobile", "Mobile"), ("telephoneNumber", "Office"), ("homePhone", "Home")];
const SCIM_PHONES: &[(&str, &str)] = &[("mobile", "Mobile"), ("work", "Office"), ("home", "Home")];
const METHODS: &[(&str, &str)] =
    &[("app", "Watchword app"), ("passcode", "Passcode"), ("text", "SMS"), ("call", "Voice call")];

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("/directories/source/{name}/rule", EditSource::NEEDS, get_or_post(edit))]
}

/// Adds a rule, or changes the one with the number in the address.
async fn edit(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let draft = SourceDraft::load(&cx, &name).await?;
    let directory = draft.source.directory.as_ref().map(|directory| &*directory.name);
    let mut rules = draft.rules();
    let (title, place, old) = match cx.query.optional_number("rule")?.map(|it| it as usize) {
        Some(number) if (1..=rules.len()).contains(&number) => (
            format!("Edit sync rule {number} for {name}"),
            Some(number - 1),
            Some(rules.remove(number - 1)),
        ),
        Some(number) => {
            return Err(PageError::NotFound(format!("Sync rule {number} not found for {name}.")));
        }
        None => (format!("Add sync rule for {name}"), None, None),
    };
    let shown = old.clone().unwrap_or_else(|| RuleSpec { nested: true, ..RuleSpec::default() });
    let mut fields = who_fields(&cx, directory, &shown, old.is_none()).await?;
    fields.extend(action_fields(&shown));
    let gifts = gift_fields(&cx, directory.is_some(), &shown).await?;
    fields.extend(gifts.into_iter().map(|field| field.only_if("effect", "include")));
    let sent = read(cx.form(), directory.is_some());
    let back = draft.page_in("", &draft.order, None);
    let form = Form::new(&cx, "Preview changes", fields).marking(sent.as_ref().err()).back(back);
    let view = View::new(title).lead("You can preview the changes before they are applied.");
    cx.ask(view.with(Card::of(form)), async {
        let rule = sent?;
        let place = place.unwrap_or(rule.default_place(&rules));
        rules.insert(place, rule);
        preview::show(&cx, &draft, SourceEdit { rules: Some(rules), ..SourceEdit::default() }).await
    })
    .await
}

/// The fields that say whom a rule matches. A source without a `directory` is a SCIM client.
async fn who_fields(
    cx: &ConsoleRequest,
    directory: Option<&str>,
    rule: &RuleSpec,
    is_new: bool,
) -> Result<Vec<Field>, PageError> {
    let kinds = [
        Some(("group", "Group", "Members of a group.")),
        directory
            .map(|_| ("unit", "Organisational unit (OU)", "Users in an OU and its child OUs.")),
        Some(("everybody", "All users", "Users not matched by an earlier rule.")),
    ];
    let kind = match rule {
        RuleSpec { container: Some(_), .. } => "unit",
        RuleSpec { group: None, .. } if !is_new => "everybody",
        _ => "group",
    };
    let who = Field::cards("who", "Applies to", kinds.into_iter().flatten()).value(kind);
    let Some(directory) = directory else {
        let group = Field::text("group", "Group name")
            .hint("Enter the name as sent by the SCIM client.")
            .value(rule.group.as_ref().map_or("", |group| &group.name));
        return Ok(Field::section("Scope", [who, group.only_if("who", "group")]));
    };
    let (group, unit) = futures::try_join!(
        picker(cx, directory, DirectoryEntryKind::Group, rule.group.as_ref()),
        picker(cx, directory, DirectoryEntryKind::Unit, rule.container.as_ref()),
    )?;
    let nested = Field::switch("nested", "Include nested groups", rule.nested)
        .hint("Also syncs members of groups nested in this group.");
    let filter = Field::text("filter", "LDAP filter")
        .hint("Optional. Limits the rule to matching users, for example (mobile=*).")
        .value(rule.filter.clone().unwrap_or_default());
    // Only the API makes a rule with both, but its form must not widen it.
    if rule.group.is_some() && rule.container.is_some() {
        return Ok(Field::section(
            "Scope",
            [Field::hidden("who", "both"), group, nested, unit, filter],
        ));
    }
    let [group, nested] = [group, nested].map(|field| field.only_if("who", "group"));
    Ok(Field::section("Scope", [who, group, nested, unit.only_if("who", "unit"), filter]))
}

/// The field that says whether a rule includes or excludes.
fn action_fields(rule: &RuleSpec) -> Vec<Field> {
    let effects = [
        ("include", "Sync", "Adds and updates them, with the settings below."),
        ("exclude", "Exclude", "Keeps them out of Watchword, as for service accounts."),
    ];
    let effect = if rule.exclude { "exclude" } else { "include" };
    Field::section(SETTINGS, [Field::cards("effect", "Matching users", effects).value(effect)])
}

/// A picker for the groups or the units of a directory. It is named like its kind.
async fn picker(
    cx: &ConsoleRequest,
    directory: &str,
    kind: DirectoryEntryKind,
    saved: Option<&EntryName>,
) -> Result<Field, PageError> {
    let (name, search) = (kind.as_str(), cx.form().search(kind.as_str()).to_owned());
    let query = DirectoryEntryQuery { kind, search: search.clone(), ..Default::default() };
    // What was typed into the other fields must survive a directory that does not answer.
    let (mut found, hint) = match cx.call(BrowseDirectory { name: directory.into(), query }).await {
        Ok(found) => (found, String::new()),
        Err(PageError::Unavailable) => (Vec::new(), "The directory is not responding.".to_owned()),
        Err(error) => (Vec::new(), sentence(&error.into_form_error()?)),
    };
    // An exact match first, then the company's own entries, and the directory's built-in ones last.
    found.sort_by_key(|it| (!it.name.eq_ignore_ascii_case(&search), !it.dn.contains("OU=")));
    let option = |entry: DirectoryEntry| {
        let value = json!(EntryName { name: entry.dn, id: Some(entry.id) });
        FieldOption::from((value.to_string(), entry.name, entry.path))
    };
    let chosen = picked(cx.form(), name).or_else(|| saved.cloned());
    let chosen = chosen.map(|it| (json!(it).to_string(), own_name(&it.name), it.name).into());
    let label = match kind {
        DirectoryEntryKind::Group => "Group",
        DirectoryEntryKind::Unit => "OU",
        DirectoryEntryKind::Account => "Account",
    };
    let found = found.into_iter().map(option).collect();
    Ok(Field::picker(name, label, chosen, found).hint(hint))
}

fn picked(form: &FormData, name: &str) -> Option<EntryName> {
    serde_json::from_str(form.get(name)).ok()
}

/// The fields that say what the people of a rule get.
async fn gift_fields(
    cx: &ConsoleRequest,
    is_directory: bool,
    rule: &RuleSpec,
) -> Result<Vec<Field>, PageError> {
    let q = cx.form().text("other-group-search");
    let is_search = q.is_some();
    let query = GroupQuery { q, limit: Some(GROUPS_READ_MAX), ..GroupQuery::default() };
    let page = cx.call_if_allowed(ListGroups { query }).await?;
    // Only its directory fills a synced group.
    let known = page.iter().flat_map(|page| &page.items).filter(|it| !it.is_from_directory());
    let known: Vec<_> = known.map(|group| (&*group.name, &*group.name)).collect();
    let has_more = page.as_ref().is_some_and(|page| page.next.is_some());
    let is_long = is_search || has_more || known.len() > GROUPS_LISTED_MAX;
    let search = is_long.then(|| group_picker(cx.form(), &known));
    let known = if search.is_none() { &*known } else { &[] };
    let groups = options(&rule.groups, known);
    let groups = (!groups.is_empty())
        .then(|| Field::ticks("groups", "Watchword groups", groups).value(rule.groups.join("\n")));
    let label = if groups.is_some() || search.is_some() { "New group" } else { "Watchword group" };
    let phones = options(&rule.phones, if is_directory { DIRECTORY_PHONES } else { SCIM_PHONES });
    let phones = phones.into_iter().map(|(attribute, label)| (attribute, label, attribute));
    let language = rule.language.as_deref().unwrap_or_default();
    let languages = [("", "Use value from sync source")].into_iter();
    let built_in: Vec<_> =
        LANGUAGES.iter().copied().filter(|(code, _)| Translation::of(code).is_some()).collect();
    let languages = languages.chain(options(rule.language.as_slice(), &built_in));
    let methods = [("", "Any enrolled method")].iter().chain(METHODS).copied();
    let usual = groups.into_iter().chain(search).chain([
        Field::text("new-group", label)
            .hint("Optional. You can use this group in application policies and roles."),
        Field::ticks("phones", "Phone numbers for SMS and voice calls", phones)
            .hint("Numbers that users verified in the portal are kept.")
            .value(rule.phones.join("\n")),
        Field::switch("invite", "Send email invitations to new users", rule.invite)
            .hint("Each user receives one enrolment link to set up a method."),
    ]);
    let rare = [
        Some(Field::choice("language", "Language", languages).value(language)),
        Some(Field::choice("method", "Default method", methods).value(method_of(rule))),
        is_directory.then(|| {
            Field::text("new-phone", "Additional phone number attribute")
                .hint("For example, pager.")
        }),
    ];
    let mut fields = Field::section(SETTINGS, usual);
    fields.extend(Field::folded("Advanced settings", rare.into_iter().flatten()));
    Ok(fields)
}

/// A picker for one of the groups in Watchword that its search has `found`.
fn group_picker(form: &FormData, found: &[(&str, &str)]) -> Field {
    let found = [("", "None")].iter().chain(found).take(GROUPS_LISTED_MAX);
    let chosen = form.given("other-group").map(|group| (group, group).into());
    let found = found.map(|option| (*option).into()).collect();
    Field::picker("other-group", "Add to Watchword group", chosen, found)
}

/// Values with their labels: the `chosen` in their order, then the others that are `known`.
fn options<'a>(chosen: &'a [String], known: &[(&'a str, &'a str)]) -> Vec<(&'a str, &'a str)> {
    let others = known.iter().filter(|(value, _)| chosen.iter().all(|one| one != value));
    chosen.iter().map(|one| (&**one, label_of(one, known))).chain(others.copied()).collect()
}

fn label_of<'a>(value: &'a str, known: &[(&str, &'a str)]) -> &'a str {
    known.iter().find(|(one, _)| *one == value).map_or(value, |(_, label)| label)
}

/// The word for the rule's method. Empty if it has none.
fn method_of(rule: &RuleSpec) -> &'static str {
    rule.method.map_or("", |method| method.name())
}

fn read(form: &FormData, is_directory: bool) -> Result<RuleSpec, Mistake> {
    let entry = |field, text| {
        let typed = || form.given(field).map(EntryName::named);
        if is_directory { picked(form, field) } else { typed() }.ok_or(Mistake { field, text })
    };
    let (group, container) = match form.get("who") {
        "group" => (Some(entry("group", "Select a group")?), None),
        "unit" => (None, Some(entry("unit", "Select an OU")?)),
        "both" => (Some(entry("group", "Select a group")?), Some(entry("unit", "Select an OU")?)),
        "everybody" => (None, None),
        _ => return Err(Mistake { field: "who", text: "Select a scope for the rule" }),
    };
    let with_typed = |ticked: &str, others: &[&str]| {
        let mut all = form.ticked(ticked);
        for other in others {
            let typed = form.text(other).filter(|typed| !all.contains(typed));
            all.extend(typed);
        }
        all
    };
    let method = form.has("method").then(|| form.choice("method")).transpose();
    let rule = RuleSpec {
        nested: group.is_some() && form.has("nested"),
        container,
        group,
        filter: form.text("filter"),
        exclude: form.get("effect") == "exclude",
        groups: with_typed("groups", &["other-group", "new-group"]),
        phones: with_typed("phones", &["new-phone"]),
        language: form.text("language"),
        method: method.map_err(|_| Mistake { field: "method", text: "Select a method" })?,
        invite: form.has("invite"),
    };
    if !rule.exclude {
        return Ok(rule);
    }
    if rule.matches_everybody() {
        return Err(Mistake { field: "who", text: "Select the users to exclude" });
    }
    // The form also sends the settings that it hides.
    Ok(rule.into_exclusion())
}

pub(super) fn title(rule: &RuleSpec) -> String {
    let who = who_matches(rule);
    if rule.exclude { format!("Exclude: {who}") } else { who }
}

pub(super) fn who_matches(rule: &RuleSpec) -> String {
    let who = match (&rule.group, &rule.container) {
        (Some(group), Some(unit)) => {
            format!("Members of {} in {}", own_name(&group.name), own_name(&unit.name))
        }
        (Some(group), None) => format!("Members of {}", own_name(&group.name)),
        (None, Some(unit)) => format!("Users in {}", own_name(&unit.name)),
        (None, None) if rule.filter.is_some() => "Users".to_owned(),
        (None, None) => "All users".to_owned(),
    };
    match &rule.filter {
        Some(filter) => format!("{who} matching {filter}"),
        None => who,
    }
}

pub(super) fn what_they_get(rule: &RuleSpec) -> impl Iterator<Item = String> {
    let list =
        |what, all: &[String]| (!all.is_empty()).then(|| format!("{what} {}", all.join(", ")));
    let method = label_of(method_of(rule), METHODS);
    let gifts = [
        rule.nested.then(|| "includes nested groups".to_owned()),
        list("groups:", &rule.groups),
        list("phone attributes:", &rule.phones),
        rule.language.as_ref().map(|language| label_of(language, LANGUAGES).to_owned()),
        rule.method.map(|_| format!("default method: {method}")),
        rule.invite.then(|| "sends email invitations".to_owned()),
    ];
    gifts.into_iter().flatten()
}

/// The first value of a distinguished name, without its escapes (RFC 4514 section 2.4). Any other
/// name stays as it is.
fn own_name(dn: &str) -> String {
    let Some((_, value)) = dn.split_once('=') else { return dn.to_owned() };
    let (mut name, mut rest) = (Vec::new(), value.as_bytes());
    let digit = |byte: &u8| char::from(*byte).to_digit(16).map(|digit| digit as u8);
    loop {
        let (byte, behind) = match rest {
            [] | [b',', ..] => return String::from_utf8_lossy(&name).into_owned(),
            [b'\\', high, low, behind @ ..]
                if let Some((high, low)) = digit(high).zip(digit(low)) =>
            {
                (high * 16 + low, behind)
            }
            [b'\\', byte, behind @ ..] | [byte, behind @ ..] => (*byte, behind),
        };
        name.push(byte);
        rest = behind;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_is_called_by_its_own_name() {
        for (dn, name) in [
            ("CN=VPN Users,OU=Groups,DC=lab,DC=test", "VPN Users"),
            (r"CN=Sales\, North,DC=test", "Sales, North"),
            (r"cn=K\C3\B6ln\2C Süd,dc=test", "Köln, Süd"),
            ("Sales, North", "Sales, North"),
        ] {
            assert_eq!(own_name(dn), name);
        }
    }

    #[test]
    fn an_exclusion_needs_a_condition_and_drops_the_hidden_settings() {
        let form = [("who", "group"), ("group", "bots"), ("effect", "exclude"), ("invite", "yes")];
        let rule = read(&FormData::of(form), false).expect("a rule");
        assert_eq!((title(&rule).as_str(), rule.invite), ("Exclude: Members of bots", false));
        let all = read(&FormData::of([("who", "everybody"), ("effect", "exclude")]), false);
        assert_eq!(all.err().map(|mistake| mistake.field), Some("who"));
    }

    #[test]
    fn a_rule_without_its_group_is_a_mistake_and_never_a_rule_for_everybody() {
        let unit = r#"{"name":"OU=Staff","id":"7"}"#;
        for (who, field) in [("group", "group"), ("", "who")] {
            let sent = read(&FormData::of([("who", who), ("unit", unit)]), true);
            assert_eq!(sent.err().map(|mistake| mistake.field), Some(field));
        }
        let both = read(&FormData::of([("who", "both"), ("unit", unit), ("group", unit)]), true);
        assert_eq!(who_matches(&both.expect("a rule")), "Members of Staff in Staff");
        // Without script, the fields that do not apply are sent, too.
        let form = [("who", "unit"), ("unit", unit), ("group", unit), ("nested", "yes")];
        let rule = read(&FormData::of(form), true).expect("a rule");
        assert_eq!((who_matches(&rule).as_str(), rule.nested), ("Users in Staff", false));
    }
}
