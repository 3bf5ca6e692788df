//! The account of a person: adds, changes and deletes it.

use axum::extract::Path;
use watchword_api::{
    AddPhone, AddUser, DeleteUser, Deletion, EditUser, EndSessions, ExemptUser, NO_END_DATE,
    PhoneSpec, PinSpec, SetPin, ShowSource, UnlinkUser, UserEdit, UserSpec, UserState, UserView,
};
use watchword_base::clock::{self, rfc3339};
use watchword_base::language::Translation;
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Card, Cell, Changes, Facts, Field, Form, SecretBox, Text, Tone, View,
};
use crate::console::people::groups::{self, KnownGroups};
use crate::console::people::help_desk::{back, page};
use crate::console::people::person::{PersonRecord, page_of};
use crate::console::people::{attribute, help_call};
use crate::console::setting::LANGUAGES;
use crate::console::shared::attribute_form::beside_field;
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::source;

/// The fields that a source may own, each with its name in a sentence.
const OWNED: [(&str, &str); 7] = [
    ("username", "username"),
    ("full_name", "full name"),
    ("mail", "email address"),
    ("groups", "groups"),
    ("valid_until", "end date"),
    ("enabled", "account status"),
    ("attributes", "attributes"),
];

pub(crate) fn routes() -> Vec<Route> {
    vec![
        Route::new("/people/add", AddUser::NEEDS, get_or_post(add)),
        Route::new("/people/named/{name}/phone", AddPhone::NEEDS, get_or_post(add_phone))
            .after_verification(),
        Route::new("/people/named/{name}/pin", SetPin::NEEDS, get_or_post(new_pin))
            .after_verification(),
        Route::new("/people/named/{name}/edit", EditUser::NEEDS, get_or_post(edit)),
        Route::new("/people/named/{name}/unlink", UnlinkUser::NEEDS, get_or_post(unlink)),
        Route::new("/people/named/{name}/delete", DeleteUser::NEEDS, get_or_post(delete)),
    ]
}

/// The links to these forms.
pub(crate) fn actions(cx: &ConsoleRequest, person: &PersonRecord) -> impl Iterator<Item = Action> {
    let source = person.user.source.as_ref();
    let would_return = source.is_some_and(|source| source.left.is_none());
    let [names, codes, remove_pin] = super::rare_changes::links(cx, person);
    let actions = [
        person.button("Revoke sessions", "sign-out").when(cx.may::<EndSessions>()),
        person.link("Exempt from MFA", "exempt").when(cx.may::<ExemptUser>()),
        person.link("Reset PIN", "pin").when(cx.may::<SetPin>()),
        remove_pin,
        codes,
        names,
        person
            .link("Link Entra accounts", "entra")
            .when(cx.may::<watchword_api::LinkEntraAccount>()),
        person.link("Unlink from sync", "unlink").when(source.is_some() && cx.may::<UnlinkUser>()),
        person
            .link("Export or erase data", "data")
            .when(cx.may::<watchword_api::ShowPersonalData>()),
        person
            .link("Delete", "delete")
            .dangerous()
            .when(cx.may::<DeleteUser>() && !would_return && person.user.hold.is_none()),
    ];
    actions.into_iter().flatten()
}

pub(crate) fn profile_card(cx: &ConsoleRequest, person: &PersonRecord) -> Card {
    let (user, origin) = (&person.user, person.user.source.as_ref());
    let text = |text: &str| (!text.is_empty()).then(|| Cell::text(text));
    let aliases: Vec<_> = user.aliases.iter().filter(|it| **it != user.mail).cloned().collect();
    let source = origin.map_or(Cell::text("Local"), |origin| {
        let rule = origin.rule.map(|number| format!("rule {number}")).unwrap_or_default();
        let page = cx.may::<ShowSource>().then(|| source::page_of(&origin.name));
        Cell::text(&origin.name).to(page).aside(rule)
    });
    let expiry = match (&user.valid_until, origin) {
        (Some(day), Some(origin)) => Cell::time(day).aside(format!("from {}", origin.name)),
        (Some(day), None) => Cell::time(day),
        (None, Some(origin)) => Cell::text(format!("No date from {}", origin.name)),
        (None, None) => Cell::text("Never"),
    };
    let facts = [
        ("Username", text(&user.username)),
        ("Aliases", text(&aliases.join(", "))),
        ("Name in applications", user.application_name.as_deref().and_then(text)),
        ("Email", text(&user.mail)),
        ("Source", Some(source)),
        ("Account expires", Some(expiry)),
        ("Directory entry", origin.and_then(|origin| text(&origin.entry))),
        ("Deprovisioned", origin.and_then(|origin| origin.left.as_ref()).map(Cell::text)),
        ("Scheduled deletion", origin.and_then(|origin| origin.deletion.as_ref()).map(Cell::text)),
        ("Password", user.password_temporary.then(|| Cell::text("Must change at next sign-in"))),
        ("PIN", user.has_pin.then(|| Cell::text("Set"))),
        ("Created", text(&user.created)),
    ];
    let facts = facts.into_iter().filter_map(|(name, cell)| Some((name.to_owned(), cell?)));
    Card::new("Profile")
        .offering(person.link("Edit", "edit").when(cx.may::<EditUser>()))
        .with(Facts::of_cells(facts.chain(attribute::facts(user))))
}

fn is_read_only(user: &UserView, field: &str) -> bool {
    let Some(source) = &user.source else { return false };
    match field {
        "groups" => user.local_groups.is_none(),
        "valid_until" | "attributes" => true,
        _ => source.read_only.iter().any(|one| one == field),
    }
}

fn what_the_source_owns(user: &UserView) -> Option<String> {
    let owned = OWNED.into_iter().filter(|(field, _)| is_read_only(user, field));
    let owned: Vec<_> = owned.map(|(_, words)| words).collect();
    let source = &user.source.as_ref().filter(|_| !owned.is_empty())?.name;
    Some(format!(
        "These fields are synced from {source} and cannot be edited here: {}.",
        owned.join(", ")
    ))
}

/// The fields of a person, with what they hold now.
fn fields(cx: &ConsoleRequest, user: Option<&UserView>, groups: &KnownGroups) -> Vec<Field> {
    let now = |field: fn(&UserView) -> String| user.map(field).unwrap_or_default();
    let password = match user {
        Some(_) => "Leave blank to keep the current password.",
        None => "Leave blank for a directory password, or to let a guest choose one.",
    };
    let names = [
        Field::text("username", "Username").value(now(|user| user.username.clone())).required(),
        Field::text("full_name", "Full name").value(now(|user| user.full_name.clone())),
        Field::text("mail", "Email address").value(now(|user| user.mail.clone())),
    ];
    let is_fixed = user.is_some_and(|user| is_read_only(user, "groups"));
    let groups = if is_fixed { Vec::new() } else { groups.fields(cx.form(), user) };
    let language = user.and_then(|user| user.language.as_deref()).unwrap_or("any");
    let built_in = LANGUAGES.iter().copied().filter(|(code, _)| Translation::of(code).is_some());
    let languages: Vec<_> = [("any", "Default")].into_iter().chain(built_in).collect();
    let other = languages.iter().all(|(code, _)| *code != language).then_some((language, language));
    let rest = [
        Field::date("valid_until", "End date")
            .hint("The account expires at the end of this day. Leave blank for no end date.")
            .value(now(|user| user.valid_until.clone().unwrap_or_default())),
        Field::choice(
            "language",
            "Language for email, SMS and voice calls",
            languages.into_iter().chain(other),
        )
        .value(language),
        Field::secret("password", "Password").hint(password),
        Field::check("temporary", "User must change password at next sign-in", false),
    ];
    let has_attributes = user.is_none_or(|user| !is_read_only(user, "attributes"));
    let name_parts = attribute::name_fields(user).into_iter().filter(|_| has_attributes);
    let enabled = user
        .map(|user| Field::switch("enabled", "Account enabled", user.state != UserState::Disabled));
    let attributes = attribute::other_fields(user).into_iter().filter(|_| has_attributes);
    let all = names.into_iter().chain(name_parts).chain(groups).chain(rest);
    all.chain(enabled).chain(attributes).collect()
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let groups = KnownGroups::load(&cx).await?;
    let form = Form::new(&cx, "Add user", fields(&cx, None, &groups)).back("people");
    cx.ask(View::new("Add user").with(Card::of(form)), async {
        let form = cx.form();
        if form.given("valid_until").is_some_and(is_over) {
            return Err(PageError::refused("the end date is in the past").in_field("valid_until"));
        }
        let body = UserSpec {
            username: form.get("username").into(),
            full_name: form.get("full_name").into(),
            mail: form.get("mail").into(),
            attributes: attribute::read(&Changes::all(form), None)?,
            groups: groups.chosen(form),
            valid_until: form.text("valid_until"),
            language: form.text("language"),
            password: form.secret("password"),
            password_temporary: form.has("temporary"),
            ..UserSpec::default()
        };
        let user = cx.call(AddUser { body }).await.map_err(|error| beside_field(error, form))?;
        cx.done(&page_of(&user.username), "User added.")
    })
    .await
}

/// Whether `day` has ended in every time zone.
fn is_over(day: &str) -> bool {
    let westernmost = rfc3339(clock::now().minus_ms(12 * 3_600_000));
    westernmost.split_once('T').is_some_and(|(today, _)| day.len() == today.len() && day < today)
}

async fn edit(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (person, known, recovery) = futures::try_join!(
        PersonRecord::load(&cx, &name),
        KnownGroups::load(&cx),
        help_call::load(&cx, &name)
    )?;
    let user = &person.user;
    let fields = fields(&cx, Some(user), &known).into_iter();
    // The other fields need no caller, so the form stays open. A value that was typed before the
    // verification expired must be refused, not dropped.
    let is_withheld = |name: &str| {
        recovery.must_verify
            && ["password", "temporary", "mail"].contains(&name)
            && !cx.form().has(name)
    };
    let fields = fields.filter(|it| !is_read_only(user, it.name()) && !is_withheld(it.name()));
    let (form, edit) = Form::editing(&cx, fields);
    let unverified = recovery.must_verify.then(|| {
        let text = "To change the password or the email address, or to enable the account, verify \
                    the caller first.";
        Text::notice(Tone::Warn, "", text)
            .link("Verify caller", help_call::verify_page(&person.page, "edit"))
    });
    let owned = what_the_source_owns(user).map(|text| Text::notice(Tone::Plain, "", text));
    let view = View::new(format!("Edit user: {}", person.name())).with_all(owned);
    let view = view.with_all(unverified);
    cx.ask(view.with(Card::of(form.back(&person.page))), async {
        let changes = edit.changes(cx.form())?;
        let is_changed = |name: &str| changes.text(name).is_some();
        let body = UserEdit {
            username: changes.text("username"),
            full_name: changes.text("full_name"),
            mail: changes.text("mail"),
            attributes: attribute::read(&changes, Some(user))?,
            groups: groups::FIELDS.into_iter().any(is_changed).then(|| known.chosen(cx.form())),
            valid_until: changes
                .read("valid_until", FormData::text)
                .map(|day| day.unwrap_or_else(|| NO_END_DATE.to_owned())),
            language: changes.text("language").filter(|code| !code.is_empty()),
            password: changes.read("password", FormData::secret).flatten(),
            password_temporary: cx.form().has("temporary").then_some(true),
            enabled: changes.read("enabled", FormData::has),
            ..UserEdit::default()
        };
        let edited = cx.call(EditUser { user: person.username(), body }).await;
        let edited = edited.map_err(|error| beside_field(error, cx.form()))?;
        let warning = (edited.record.expired && is_changed("valid_until"))
            .then(|| "The end date is in the past, so this user cannot sign in.".to_owned());
        cx.done_with_warning(&page_of(&edited.record.username), "Changes saved.", warning)
    })
    .await
}

async fn add_phone(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let fields = [
        Field::text("number", "Phone number")
            .hint("Include the country code, for example +44 20 7946 0123.")
            .required(),
        Field::radios("contact", "Contact method", [("text", "SMS"), ("call", "Voice call")])
            .value("text"),
    ];
    cx.ask(page(&cx, &person, ("Add phone", ""), "Add phone", fields), async {
        let (number, contact) = (cx.form().get("number").into(), cx.form().choice("contact")?);
        let body = PhoneSpec { number, contact, extension: String::new(), label: String::new() };
        cx.call(AddPhone { user: person.username(), body }).await?;
        cx.done(&person.page, "Phone added. Test it to confirm the number.")
    })
    .await
}

async fn new_pin(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let words = (
        "Reset PIN",
        "Generates a temporary PIN that replaces any existing PIN. The user must change it at \
         the next sign-in.",
    );
    cx.ask(page(&cx, &person, words, "Reset PIN", []), async {
        let body = PinSpec { pin: None, temporary: true };
        let new = cx.call(SetPin { user: person.username(), body }).await?;
        let card = Card::of(Text::new("Give this PIN to the user. It will not be shown again."))
            .with(SecretBox { text: new.pin });
        cx.show(
            View::new(format!("Temporary PIN: {}", person.name())).with(card).with(back(&person)),
        )
    })
    .await
}

async fn unlink(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let what = "The user and all their methods are kept. The user will be managed manually and will no \
     longer be disabled when removed from the sync source.";
    let view = cx.warning(format!("Unlink {}?", person.name()), what, "Unlink user", &person.page);
    cx.ask(view, async {
        cx.call(UnlinkUser { user: person.username() }).await?;
        cx.done(&person.page, "User unlinked.")
    })
    .await
}

async fn delete(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let what = "All of the user's methods will be removed and their hardware tokens unassigned. You \
     can restore the user for 30 days, under Users > Deleted users.";
    cx.ask(
        cx.warning(format!("Delete {}?", person.name()), what, "Delete user", &person.page),
        async {
            cx.call(DeleteUser { user: person.username(), query: Deletion::default() }).await?;
            cx.done("people", &format!("{} deleted.", person.name()))
        },
    )
    .await
}
