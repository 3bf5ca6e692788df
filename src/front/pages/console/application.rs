//! Applications: the gateways and programs that ask about their users.

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{
    AddApplication, AddKey, AlertKind, ClientEdit, ClientProtocol, ClientSpec, ClientType,
    ClientView, EditApplication, KeySpec, KeyView, ListApplications, ListAttempts, ListKeys,
    PolicyChange, RadiusChange, RemoveApplication, RemoveKey, SdkChange, ShowApplication,
    TestLogin, TestOutcome, TestReport, TryLogin,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, CardColumns, Cell, Changes, Facts, Field, Form, SecretBox, Table, Text,
    Tone, View, capital,
};
use crate::console::form_data::FormData;
use crate::console::request::ConsoleRequest;
use crate::console::route::{Route, get_or_post};
use crate::console::url::{address, segment};
use crate::console::{overview, sign_ins};

/// For how long the earlier shared secret counts beside a new one, in seconds.
const OLD_SECRET_SECONDS: u64 = 24 * 3_600;

const BUILT_IN: [&str; 2] = ["console", "portal"];

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/applications", ListApplications::NEEDS, get(list)),
        Route::new("/applications/add", AddApplication::NEEDS, get_or_post(add)),
        Route::new("/applications/named/{name}", ShowApplication::NEEDS, get(show)),
        Route::new("/applications/named/{name}/test", TryLogin::NEEDS, get_or_post(test)),
        Route::new("/applications/named/{name}/edit", EditApplication::NEEDS, get_or_post(edit)),
        Route::new("/applications/named/{name}/key", AddKey::NEEDS, get_or_post(add_key)),
        Route::new(
            "/applications/named/{name}/remove",
            RemoveApplication::NEEDS,
            get_or_post(remove),
        ),
        Route::new("/applications/remove-key", RemoveKey::NEEDS, get_or_post(remove_key)),
    ]
}

fn page_of(name: &str) -> String {
    format!("applications/named/{}", segment(name))
}

async fn application(cx: &ConsoleRequest, name: &str) -> Result<ClientView, PageError> {
    Ok(cx.call(ShowApplication { name: name.into() }).await?.record)
}

fn is_built_in(client: &ClientView) -> bool {
    client.kind == ClientType::Sdk && BUILT_IN.contains(&&*client.name)
}

fn protocol(client: &ClientView) -> &str {
    match client.kind {
        _ if is_built_in(client) => "Built in",
        ClientType::Radius => "RADIUS",
        ClientType::Radsec => "RADIUS over TLS",
        ClientType::Sdk => "API",
    }
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let mut clients = cx.call(ListApplications {}).await?;
    // The list has the built-in ones only when somebody has edited them.
    for name in BUILT_IN {
        if clients.iter().all(|client| client.name != name) {
            clients.push(application(&cx, name).await?);
        }
    }
    let row = |one: &ClientView| {
        let name = Cell::text(&one.name).to(page_of(&one.name)).note(&one.application);
        vec![
            name,
            Cell::text(protocol(one)).note(if one.kind == ClientType::Sdk {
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
        View::new("Applications").offering(add.into_iter().filter(|_| cx.may::<AddApplication>()));
    let alerts = overview::alerts_of(&cx, AlertKind::Gateway).await?;
    cx.show(view.with_all(overview::notices(&cx, &alerts)).with(Card::of(table)))
}

async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let client = application(&cx, &name).await?;
    let has_keys = client.kind == ClientType::Sdk && !is_built_in(&client);
    let may_remove = cx.may::<RemoveApplication>() && !is_built_in(&client);
    let link = |label, to| Action::link(label, format!("{page}/{to}"));
    let actions = [
        link("Test a sign-in", "test").when(cx.may::<TryLogin>()),
        link("Edit", "edit").when(cx.may::<EditApplication>()),
        link("Remove", "remove").dangerous().when(may_remove),
    ];
    let mut columns =
        CardColumns { wide: Vec::new(), narrow: vec![Card::new("Policy").with(policy(&client))] };
    if cx.may::<ListAttempts>() {
        let latest = sign_ins::latest(
            &cx,
            &FormData::of([("client", &*name), ("hours", "all"), ("brief", "yes")]),
        )
        .await?;
        let all = Action::link("All", address("sign-ins", [("client", &*name)])).about("sign-ins");
        columns.wide.push(Card::new("Latest sign-ins").offering([all]).with(sign_ins::table(
            &cx,
            &latest.items,
            true,
        )));
    }
    if client.kind == ClientType::Radius {
        columns.wide.push(Card::new("What it was seen to do").with(capabilities(&client)));
    }
    if has_keys {
        let keys = cx.call(ListKeys {}).await?;
        let keys = key_table(&cx, keys.iter().filter(|key| key.client == client.name));
        columns.wide.push(
            Card::new("Keys")
                .offering(link("Make a key", "key").when(cx.may::<AddKey>()))
                .with(keys),
        );
    }
    let view =
        View::new(&client.name).lead(protocol(&client)).offering(actions.into_iter().flatten());
    cx.show(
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

fn capabilities(client: &ClientView) -> Facts {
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

pub(super) fn key_table<'a>(cx: &ConsoleRequest, keys: impl Iterator<Item = &'a KeyView>) -> Table {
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
            Cell::actions(remove.when(cx.may::<RemoveKey>())),
        ]
    };
    Table::new(&["Key", "May", "Last used", "Ends", "Actions"], keys.map(row))
}

/// A sign-in by the application's policy, step by step. It counts like any other.
async fn test(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (page, form) = (page_of(&name), cx.form());
    let username = || Field::text("username", "Name").required();
    let view = || {
        View::new(format!("Test a sign-in: {name}"))
            .lead("It is a real sign-in: a code is used up, and a wrong one counts.")
    };
    let typed = Field::secret("typed", "Password").hint("A code may follow, behind a comma.");
    let first = Form::new(&cx, "Test", [username(), typed]).back(&page);
    cx.ask(view().with(Card::of(first)), async {
        let body = TestLogin {
            username: form.get("username").into(),
            credential: form.secret("typed").unwrap_or_default(),
            challenge: form.text("challenge"),
            client: Some(name.clone()),
        };
        let TestReport { steps, outcome, detail, challenge } = cx.call(TryLogin { body }).await?;
        let steps = Card::new("Steps").with_all(steps.iter().map(|step| Text::new(capital(step))));
        if let Some(challenge) = challenge {
            let fields = [
                Field::hidden("username", form.get("username")),
                Field::hidden("challenge", challenge),
                Field::secret("typed", &detail),
            ];
            let answer = Card::of(Form::new(&cx, "Answer", fields).back(&page));
            return cx.show(view().with(answer).with(steps));
        }
        let is_accepted = outcome == TestOutcome::Accept;
        let verdict = if is_accepted { "Accepted." } else { "Refused." };
        let result = Text::notice(Tone::of(is_accepted), verdict, capital(&detail));
        let next =
            [Action::link("Test again", cx.here()), Action::link(format!("Back to {name}"), &page)];
        cx.show(view().with(result).with(steps).with(Actions::new(next)))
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

fn policy_change(changes: &Changes<'_>) -> Result<PolicyChange, PageError> {
    Ok(PolicyChange {
        application: changes.text("application"),
        first_factor: changes.text("first_factor"),
        second_factor: changes.text("second_factor"),
        exempt: changes.text("exempt"),
        trusted_networks: changes.read("trusted_networks", FormData::list),
        timeout_ms: changes.read("timeout_ms", FormData::number).transpose()?,
        number_matching: changes.read("number_matching", FormData::has),
        ..PolicyChange::default()
    })
}

fn radius_change(changes: &Changes<'_>) -> RadiusChange {
    RadiusChange {
        addresses: changes.read("addresses", FormData::list),
        secret: changes.read("secret", FormData::secret).flatten(),
        ..RadiusChange::default()
    }
}

fn addresses(now: &[String]) -> Field {
    Field::text("addresses", "Addresses that it sends from")
        .hint("Addresses or ranges, with commas between.")
        .value(now.join(", "))
        .required()
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let is_program = cx.query.get("kind") == "sdk";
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
    let form = Form::new(&cx, "Add it", fields.chain(policy_fields(&usual))).back("applications");
    let (title, next) = match is_program {
        true => ("Add a program", "It is added. Make a key for it now."),
        false => ("Add a RADIUS gateway", "It is added. Test a sign-in now."),
    };
    cx.ask(View::new(title).with(Card::of(form)), async {
        let all = Changes::all(cx.form());
        let protocol = match is_program {
            true => ClientProtocol::Sdk(SdkChange {}),
            false => ClientProtocol::Radius(radius_change(&all)),
        };
        let (name, policy) = (cx.form().get("name").into(), policy_change(&all)?);
        let client =
            cx.call(AddApplication { body: ClientSpec { name, protocol, policy } }).await?;
        cx.done(&page_of(&client.name), next)
    })
    .await
}

async fn edit(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let client = application(&cx, &name).await?;
    let is_radius = client.kind == ClientType::Radius;
    let secret = Field::secret("secret", "New shared secret")
        .hint("Leave it empty to keep it. The old one counts for another day.");
    let radius = [addresses(&client.known_by), secret].into_iter().filter(|_| is_radius);
    let (form, edit) = Form::editing(&cx, radius.chain(policy_fields(&client)));
    cx.ask(View::new(format!("Edit: {name}")).with(Card::of(form.back(&page))), async {
        let changes = edit.changes(cx.form())?;
        let mut radius = radius_change(&changes);
        if radius.secret.is_some() {
            radius.keep_old_secret_seconds = OLD_SECRET_SECONDS;
        }
        let is_changed = radius.secret.is_some() || radius.addresses.is_some();
        let protocol = is_changed.then_some(ClientProtocol::Radius(radius));
        let body = ClientEdit { name: None, protocol, policy: policy_change(&changes)? };
        cx.call(EditApplication { name: name.clone(), body }).await?;
        cx.done(&page, "It is saved.")
    })
    .await
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let what = "Nobody can sign in there any more, and its keys end. This cannot be undone.";
    cx.remove((&name, RemoveApplication { name: name.clone() }), what, (&page, "applications"))
        .await
}

async fn add_key(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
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
    let form = Form::new(&cx, "Make it", fields).back(&page);
    cx.ask(View::new(format!("Make a key: {name}")).with(Card::of(form)), async {
        let form = cx.form();
        let body = KeySpec {
            label: form.get("label").into(),
            permissions: Some(form.list("permissions")),
            groups: form.lines("groups"),
            seconds: Some(form.number("days")?.saturating_mul(86_400))
                .filter(|seconds| *seconds > 0),
            certificate: None,
        };
        let made = cx.call(AddKey { name: name.clone(), body }).await?;
        let card = Card::of(Text::new("Copy it into the program. It is shown only now."))
            .with_all(made.secret.map(|text| SecretBox { text }));
        let back = Actions::new([Action::link(format!("Back to {name}"), &page)]);
        cx.show(View::new(format!("The key of {name}")).with(card).with(back))
    })
    .await
}

async fn remove_key(cx: ConsoleRequest) -> PageResult {
    let keys = cx.call(ListKeys {}).await?;
    let key = keys.iter().find(|key| key.id == cx.query.get("id"));
    let key =
        key.ok_or_else(|| PageError::NotFound("There is no such key any more.".to_owned()))?;
    let page = page_of(&key.client);
    let question = format!("Remove the key “{}” of {}?", key.label, key.client);
    cx.ask(
        cx.warning(
            question,
            "The program that uses it is refused from now on.",
            "Remove it",
            &page,
        ),
        async {
            cx.call(RemoveKey { id: key.id.clone() }).await?;
            cx.done(&page, "The key is removed.")
        },
    )
    .await
}
