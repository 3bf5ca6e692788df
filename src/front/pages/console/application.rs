//! Applications: the gateways and programs that ask about their users.

use axum::extract::Path;
use serde_json::{Value, json};
use watchword_admin::{AlertKind, ClientView, KeyView, MadeKey, TestReport};

use super::desk::{Desk, Fields, View, address, segment};
use super::part::{
    Action, Actions, Card, Cell, Columns, Facts, Field, Form, Secret, Table, Text, Tone, capital,
};
use super::{overview, sign_ins};
use crate::nodes::Problem;
use crate::page::Shown;

/// For how long the earlier shared secret counts beside a new one, in seconds.
const OLD_SECRET_SECONDS: u64 = 24 * 3_600;

const BUILT_IN: [&str; 2] = ["console", "portal"];

/// The page of an application, and its path in the API.
fn places(name: &str) -> (String, String) {
    (format!("applications/named/{}", segment(name)), format!("/applications/{}", segment(name)))
}

fn is_built_in(client: &ClientView) -> bool {
    client.kind == "sdk" && BUILT_IN.contains(&&*client.name)
}

fn protocol(client: &ClientView) -> &str {
    match &*client.kind {
        _ if is_built_in(client) => "Built in",
        "radius" => "RADIUS",
        "radsec" => "RADIUS over TLS",
        "sdk" => "API",
        other => other,
    }
}

pub(super) async fn list(desk: Desk) -> Shown {
    let mut clients: Vec<ClientView> = desk.api().list("/applications").await?;
    // The list has the built-in ones only when somebody has edited them.
    for name in BUILT_IN {
        if clients.iter().all(|client| client.name != name) {
            clients.push(desk.api().get(&places(name).1).await?);
        }
    }
    let row = |one: &ClientView| {
        let name = Cell::text(&one.name).to(places(&one.name).0).note(&one.application);
        vec![
            name,
            Cell::text(protocol(one)).note(if one.kind == "sdk" {
                String::new()
            } else {
                one.known_by.join(", ")
            }),
            Cell::text(&one.first_factor),
            Cell::text(one.second_factor.replace(',', ", ")),
        ]
    };
    let table =
        Table::new(&["Name", "Protocol", "Password by", "Second factor"], clients.iter().map(row));
    let add = [
        Action::link("Add a RADIUS gateway", "applications/add"),
        Action::link("Add a program", "applications/add?kind=sdk"),
    ];
    let view =
        View::new("Applications").offering(add.into_iter().filter(|_| desk.may("clients.edit")));
    let alerts = overview::alerts_of(&desk, AlertKind::Gateway).await?;
    desk.show(view.with_all(overview::notices(&desk, &alerts)).with(Card::of(table)))
}

pub(super) async fn show(Path(name): Path<String>, desk: Desk) -> Shown {
    let (page, path) = places(&name);
    let client: ClientView = desk.api().get(&path).await?;
    let (may_edit, has_keys) =
        (desk.may("clients.edit"), client.kind == "sdk" && !is_built_in(&client));
    let link = |label, to| Action::link(label, format!("{page}/{to}"));
    let actions = [
        link("Test a sign-in", "test").when(desk.may("users.help")),
        link("Edit", "edit").when(may_edit),
        link("Remove", "remove").dangerous().when(may_edit && !is_built_in(&client)),
    ];
    let mut columns =
        Columns { wide: Vec::new(), narrow: vec![Card::new("Policy").with(policy(&client))] };
    if desk.may("logins.see") {
        let latest = sign_ins::latest(
            &desk,
            &Fields::of([("client", &*name), ("hours", "all"), ("brief", "yes")]),
        )
        .await?;
        let all = Action::link("All", address("sign-ins", [("client", &*name)])).about("sign-ins");
        columns.wide.push(Card::new("Latest sign-ins").offering([all]).with(sign_ins::table(
            &desk,
            &latest.items,
            true,
        )));
    }
    if client.kind == "radius" {
        columns.wide.push(Card::new("What it was seen to do").with(habits(&client)));
    }
    if has_keys {
        let keys: Vec<KeyView> = desk.api().list("/keys").await?;
        let keys = key_table(&desk, keys.iter().filter(|key| key.client == client.name));
        columns
            .wide
            .push(Card::new("Keys").offering(link("Make a key", "key").when(may_edit)).with(keys));
    }
    let view =
        View::new(&client.name).lead(protocol(&client)).offering(actions.into_iter().flatten());
    desk.show(
        view.with_all(
            client.advice.as_ref().map(|advice| Text::notice(Tone::Warn, "", capital(advice))),
        )
        .with(columns),
    )
}

fn policy(client: &ClientView) -> Facts {
    let unless_zero = |number: u64, unit: &str| {
        if number == 0 { String::new() } else { format!("{number} {unit}") }
    };
    Facts::new([
        ("People see", client.application.clone()),
        ("Known by", client.known_by.join(", ")),
        ("Password by", client.first_factor.clone()),
        (
            "Second factor",
            [&*client.second_factor]
                .into_iter()
                .chain(client.second_factor_of.iter().map(|one| &**one))
                .collect::<Vec<_>>()
                .join("; "),
        ),
        ("Number matching", yes(client.number_matching)),
        ("Unknown people", if client.require_user_match { "refused" } else { "let in" }.to_owned()),
        ("Exempt", client.exempt.clone()),
        ("Trusted networks", client.trusted_networks.join(", ")),
        ("Remembers for", unless_zero(client.remember_seconds, "seconds")),
        ("Waits", unless_zero(client.timeout_ms / 1_000, "seconds")),
        ("Rate", unless_zero(client.rate.into(), "a second")),
        ("Reply", client.reply.join(", ")),
        ("Old secret until", client.old_secret_until.clone().unwrap_or_default()),
    ])
}

fn yes(is_true: bool) -> String {
    if is_true { "yes" } else { "no" }.to_owned()
}

fn habits(client: &ClientView) -> Facts {
    let seen = |is_seen, from: &[String]| match (is_seen, from) {
        (_, [_, ..]) => format!("yes, from {}", from.join(", ")),
        (true, []) => "yes".to_owned(),
        (false, []) => "not seen yet".to_owned(),
    };
    Facts::new([
        ("Signs its requests", seen(client.seen_signing, &client.seen_signing_from)),
        ("Asks without a proxy", seen(client.seen_without_proxy, &client.seen_without_proxy_from)),
    ])
}

pub(super) fn key_table<'a>(desk: &Desk, keys: impl Iterator<Item = &'a KeyView>) -> Table {
    let row = |key: &KeyView| {
        let name = format!("{} {}", key.client, key.label);
        let groups = if key.groups.is_empty() {
            String::new()
        } else {
            format!("for {}", key.groups.join(", "))
        };
        let remove = Action::link("Remove", address("applications/remove-key", [("id", &*key.id)]))
            .about(&name);
        let [used, ends] =
            [&key.used, &key.expires].map(|time| Cell::text(time.as_deref().unwrap_or("never")));
        vec![
            Cell::text(name),
            Cell::text(key.permissions.join(", ")).note(groups),
            used,
            ends,
            Cell::actions(remove.when(desk.may("clients.edit"))),
        ]
    };
    Table::new(&["Key", "May", "Last used", "Ends", "Actions"], keys.map(row))
}

/// A sign-in by the application's policy, step by step. It counts like any other.
pub(super) async fn test(Path(name): Path<String>, desk: Desk) -> Shown {
    let (page, form) = (places(&name).0, desk.form());
    let username = || Field::text("username", "Name").required();
    let view = || {
        View::new(format!("Test a sign-in: {name}"))
            .lead("It is a real sign-in: a code is used up, and a wrong one counts.")
    };
    let typed = Field::secret("typed", "Password").hint("A code may follow, behind a comma.");
    desk.ask(view().with(Card::of(Form::new(&desk, "Test", [username(), typed]).back(&page))), async {
        let credential = form.secret("typed").unwrap_or_default();
        let login = json!({"username": form.get("username"), "credential": credential, "challenge": form.given("challenge"), "client": name});
        let TestReport { steps, outcome, detail, challenge } = desk.api().post("/test", login).await?;
        let steps = Card::new("Steps").with_all(steps.iter().map(|step| Text::new(capital(step))));
        desk.show(match challenge {
            Some(challenge) => {
                let fields = [Field::hidden("username", form.get("username")), Field::hidden("challenge", challenge), Field::secret("typed", &detail)];
                view().with(Card::of(Form::new(&desk, "Answer", fields).back(&page))).with(steps)
            }
            None => {
                let result = Text::notice(Tone::of(outcome == "accept"), if outcome == "accept" { "Accepted." } else { "Refused." }, capital(&detail));
                view().with(result).with(steps).with(Actions::new([Action::link("Test again", desk.here()), Action::link(format!("Back to {name}"), &page)]))
            }
        })
    })
    .await
}

/// The fields of a policy, with what they hold now.
fn policy_fields(now: &ClientView) -> [Field; 7] {
    [
        Field::text("application", "What people see")
            .hint("The name in the app and in texts.")
            .value(&now.application),
        Field::text("first_factor", "Who checks the password")
            .hint("local, names of directories, or none if the application does.")
            .value(&now.first_factor)
            .required(),
        Field::text("second_factor", "Second factor")
            .hint(
                "any, none, or some of app, call, text, totp, hotp, passkey, recovery, questions.",
            )
            .value(&now.second_factor)
            .required(),
        Field::text("exempt", "Who needs none")
            .hint("none, or some of disabled, undelivered, unenrolled:DATE.")
            .value(&now.exempt)
            .required(),
        Field::text("trusted_networks", "Trusted networks")
            .hint("People there need no second factor.")
            .value(now.trusted_networks.join(", ")),
        Field::text("timeout_ms", "How long it waits for an answer")
            .hint("In milliseconds.")
            .value(now.timeout_ms.to_string())
            .required(),
        Field::check("number_matching", "People repeat a number in the app", now.number_matching),
    ]
}

fn written_policy(form: &Fields) -> Result<Value, Problem> {
    Ok(json!({
        "application": form.get("application"),
        "first_factor": form.get("first_factor"),
        "second_factor": form.get("second_factor"),
        "exempt": form.get("exempt"),
        "trusted_networks": form.list("trusted_networks"),
        "timeout_ms": form.number("timeout_ms")?,
        "number_matching": form.has("number_matching"),
    }))
}

fn addresses(now: &[String]) -> Field {
    Field::text("addresses", "Addresses that it sends from")
        .hint("Addresses or ranges, with commas between.")
        .value(now.join(", "))
        .required()
}

pub(super) async fn add(desk: Desk) -> Shown {
    let is_program = desk.query.get("kind") == "sdk";
    let (first_factor, second_factor, exempt) =
        ("local".to_owned(), "any".to_owned(), "none".to_owned());
    let usual = ClientView {
        first_factor,
        second_factor,
        exempt,
        timeout_ms: 120_000,
        ..ClientView::default()
    };
    let radius = [
        addresses(&[]),
        Field::secret("secret", "Shared secret").hint("8 to 128 characters.").required(),
    ];
    let fields = [Field::text("name", "Name").required()]
        .into_iter()
        .chain(radius.into_iter().filter(|_| !is_program));
    let form = Form::new(&desk, "Add it", fields.chain(policy_fields(&usual))).back("applications");
    desk.ask(View::new(if is_program { "Add a program" } else { "Add a RADIUS gateway" }).with(Card::of(form)), async {
        let form = desk.form();
        let protocol = match is_program {
            true => json!({"sdk": {}}),
            false => json!({"radius": {"addresses": form.list("addresses"), "secret": form.secret("secret")}}),
        };
        let spec = json!({"name": form.get("name"), "protocol": protocol, "policy": written_policy(form)?});
        let client: ClientView = desk.api().post("/applications", spec).await?;
        desk.done(&places(&client.name).0, if is_program { "It is added. Make a key for it now." } else { "It is added. Test a sign-in now." })
    })
    .await
}

pub(super) async fn edit(Path(name): Path<String>, desk: Desk) -> Shown {
    let (page, path) = places(&name);
    let client: ClientView = desk.api().get(&path).await?;
    let is_radius = client.kind == "radius";
    let secret = Field::secret("secret", "New shared secret")
        .hint("Leave it empty to keep it. The old one counts for another day.");
    let radius = [addresses(&client.known_by), secret].into_iter().filter(|_| is_radius);
    let (form, edit) = Form::editing(&desk, radius.chain(policy_fields(&client)));
    desk.ask(View::new(format!("Edit: {name}")).with(Card::of(form.back(&page))), async {
        let form = desk.form();
        let mut change =
            serde_json::Map::from_iter([("policy".to_owned(), edit.of(written_policy(form)?)?)]);
        let mut radius =
            edit.of(json!({"addresses": form.list("addresses"), "secret": form.secret("secret")}))?;
        if let Some(radius) = radius.as_object_mut().filter(|radius| !radius.is_empty()) {
            radius.extend(
                form.secret("secret")
                    .map(|_| ("keep_old_secret_seconds".to_owned(), OLD_SECRET_SECONDS.into())),
            );
            change.insert("protocol".to_owned(), json!({"radius": radius}));
        }
        desk.api().patch(&path, change).await?;
        desk.done(&page, "It is saved.")
    })
    .await
}

pub(super) async fn remove(Path(name): Path<String>, desk: Desk) -> Shown {
    let (page, path) = places(&name);
    let what = "Nobody can sign in there any more, and its keys end. This cannot be undone.";
    desk.remove((&name, &path), what, (&page, "applications")).await
}

pub(super) async fn add_key(Path(name): Path<String>, desk: Desk) -> Shown {
    let (page, path) = places(&name);
    let fields = [
        Field::text("label", "What it is for"),
        Field::text("permissions", "Permissions")
            .hint("With commas between, such as users.see.")
            .value("logins.decide")
            .required(),
        Field::lines("groups", "Only for these groups")
            .hint("One a line. Leave it empty for everybody."),
        Field::choice(
            "days",
            "It ends",
            [("365", "In a year"), ("90", "In 90 days"), ("0", "Never")],
        ),
    ];
    desk.ask(View::new(format!("Make a key: {name}")).with(Card::of(Form::new(&desk, "Make it", fields).back(&page))), async {
        let form = desk.form();
        let seconds = Some(form.number("days")?.saturating_mul(86_400)).filter(|seconds| *seconds > 0);
        let spec = json!({"label": form.get("label"), "permissions": form.list("permissions"), "groups": form.lines("groups"), "seconds": seconds});
        let made: MadeKey = desk.api().post(&format!("{path}/keys"), spec).await?;
        let card = Card::of(Text::new("Copy it into the program. It is shown only now.")).with_all(made.secret.map(|text| Secret { text }));
        desk.show(View::new(format!("The key of {name}")).with(card).with(Actions::new([Action::link(format!("Back to {name}"), &page)])))
    })
    .await
}

pub(super) async fn remove_key(desk: Desk) -> Shown {
    let keys: Vec<KeyView> = desk.api().list("/keys").await?;
    let key = keys.iter().find(|key| key.id == desk.query.get("id"));
    let key = key.ok_or_else(|| Problem::Gone("There is no such key any more.".to_owned()))?;
    let page = places(&key.client).0;
    let question = format!("Remove the key “{}” of {}?", key.label, key.client);
    desk.ask(
        desk.warning(
            question,
            "The program that uses it is refused from now on.",
            "Remove it",
            &page,
        ),
        async {
            desk.api().delete(&format!("/keys/{}", key.id)).await?;
            desk.done(&page, "The key is removed.")
        },
    )
    .await
}
