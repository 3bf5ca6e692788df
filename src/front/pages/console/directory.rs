//! Directories: the servers that know passwords.

use axum::extract::Path;
use serde_json::{Value, json};
use watchword_admin::{AlertKind, DirectoryReport, DirectoryView};

use super::desk::{Desk, Fields, View, segment};
use super::overview;
use super::part::{Action, Card, Cell, Columns, Facts, Field, Form, Table, Text, Tone, capital};
use crate::nodes::List;
use crate::page::Shown;

/// The page of a directory, and its path in the API.
fn places(name: &str) -> (String, String) {
    (format!("directories/named/{}", segment(name)), format!("/directories/{}", segment(name)))
}

pub(super) async fn list(desk: Desk) -> Shown {
    let directories: Vec<DirectoryView> = desk.api().list("/directories").await?;
    let alerts = overview::alerts_of(&desk, AlertKind::Directory).await?;
    let row = |one: &DirectoryView| {
        let state = match alerts.iter().any(|alert| alert.subject == one.name) {
            true => Cell::pill(Tone::Bad, "has not answered"),
            false => Cell::pill(Tone::Plain, "no failure seen"),
        };
        let name = Cell::text(&one.name).to(places(&one.name).0).note(one.kind.to_uppercase());
        vec![name, Cell::text(one.servers.join(", ")), Cell::text(one.clients.join(", ")), state]
    };
    let table = Table::new(&["Name", "Servers", "Asked by", "State"], directories.iter().map(row));
    let add = [
        Action::link("Add an LDAP directory", "directories/add"),
        Action::link("Add a RADIUS server", "directories/add?kind=radius"),
    ];
    let view =
        View::new("Directories").offering(add.into_iter().filter(|_| desk.may("directories.edit")));
    desk.show(view.with(Card::of(
        table.otherwise("There are none, so the nodes check passwords themselves."),
    )))
}

/// The directory, and a form that asks each of its servers.
pub(super) async fn show(Path(name): Path<String>, desk: Desk) -> Shown {
    let (page, path) = places(&name);
    let directory: DirectoryView = desk.api().get(&path).await?;
    let view = |reports: Option<Table>| {
        let fields = [
            Field::text("username", "Name").required(),
            Field::secret("password", "Password").required(),
        ];
        let hint = Text::quiet("Each server is asked. A wrong password counts at each of them.");
        let test =
            Card::new("Test").with_all(reports).with(hint).with(Form::new(&desk, "Test", fields));
        let actions = [
            Action::link("Edit", format!("{page}/edit")),
            Action::link("Remove", format!("{page}/remove")).dangerous(),
        ];
        let view = View::new(&directory.name)
            .offering(actions.into_iter().filter(|_| desk.may("directories.edit")));
        view.with(Columns {
            wide: vec![test],
            narrow: vec![Card::new("How it is asked").with(facts(&directory))],
        })
    };
    desk.ask(view(None), async {
        let test = json!({"username": desk.form().get("username"), "password": desk.form().secret("password").unwrap_or_default()});
        let reports: List<DirectoryReport> = desk.api().post(&format!("{path}/test"), test).await?;
        let row = |one: DirectoryReport| {
            let result = Cell::pill(Tone::of(one.accepted), if one.accepted { "accepted" } else { "not accepted" });
            vec![Cell::text(one.server), result.note(capital(&one.detail))]
        };
        desk.show(view(Some(Table::new(&["Server", "Result"], reports.items.into_iter().map(row)))))
    })
    .await
}

fn facts(directory: &DirectoryView) -> Facts {
    let now = held(directory);
    let of = |name| now.get(name).and_then(Value::as_str).unwrap_or_default().to_owned();
    Facts::new([
        ("Protocol", directory.kind.to_uppercase()),
        ("Servers", directory.servers.join(", ")),
        ("Binds as", of("template")),
        ("Searches below", of("base")),
        ("Filter", of("filter")),
        ("Account", of("account")),
        ("Waits", format!("{} ms", directory.timeout_ms)),
        ("Asked by", directory.clients.join(", ")),
    ])
}

/// What the fields of its form hold now.
fn held(directory: &DirectoryView) -> Value {
    let ldap = directory.ldap.as_ref();
    json!({
        "servers": directory.servers,
        "template": ldap.map(|ldap| &ldap.template),
        "base": ldap.map(|ldap| &ldap.base),
        "filter": ldap.map(|ldap| &ldap.filter),
        "account": ldap.map(|ldap| &ldap.account),
    })
}

fn fields(kind: &str, now: &Value) -> Vec<Field> {
    let text = |name, label, hint| {
        Field::text(name, label)
            .hint(hint)
            .value(now.get(name).and_then(Value::as_str).unwrap_or_default())
    };
    let servers: Vec<_> = now
        .get("servers")
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .collect();
    let servers = |hint| {
        Field::text("servers", "Servers, the preferred one first")
            .hint(hint)
            .value(servers.join(", "))
            .required()
    };
    let kept = if now.is_null() { "" } else { "Leave it empty to keep it." };
    match kind {
        "radius" => vec![
            servers("HOST[:PORT], with commas between."),
            Field::secret("secret", "Shared secret").hint(kept),
        ],
        _ => vec![
            servers("ldaps://HOST[:PORT], with commas between."),
            text(
                "template",
                "People bind as",
                "Such as {user}@example.org. Or leave it empty, and search for them below.",
            ),
            text("base", "Search below", "Such as dc=example,dc=org."),
            text("filter", "Filter", "Such as (sAMAccountName={user})."),
            text("account", "The account that searches", ""),
            Field::secret("password", "Its password").hint(kept),
            Field::lines("authorities", "Certificate of the authority")
                .hint(format!("In PEM, if the nodes' system does not know it. {kept}")),
        ],
    }
}

fn written(kind: &str, form: &Fields) -> Value {
    match kind {
        "radius" => json!({"servers": form.list("servers"), "secret": form.secret("secret")}),
        _ => json!({
            "servers": form.list("servers"),
            "template": form.given("template"),
            "base": form.given("base"),
            "filter": form.given("filter"),
            // Empty: nobody signs in to search.
            "account": form.has("base").then(|| form.get("account")),
            "password": form.secret("password"),
            "authorities": form.given("authorities").map(|pem| [pem]),
        }),
    }
}

pub(super) async fn add(desk: Desk) -> Shown {
    let (kind, title) = match desk.query.get("kind") {
        "radius" => ("radius", "Add a RADIUS server"),
        _ => ("ldap", "Add an LDAP directory"),
    };
    let form = Form::new(
        &desk,
        "Add it",
        [Field::text("name", "Name").required()].into_iter().chain(fields(kind, &Value::Null)),
    );
    desk.ask(View::new(title).with(Card::of(form.back("directories"))), async {
        let spec =
            json!({"name": desk.form().get("name"), "fields": {kind: written(kind, desk.form())}});
        let directory: DirectoryView = desk.api().post("/directories", spec).await?;
        desk.done(
            &places(&directory.name).0,
            "It is added. Test it, then name it in the applications that should ask it.",
        )
    })
    .await
}

pub(super) async fn edit(Path(name): Path<String>, desk: Desk) -> Shown {
    let (page, path) = places(&name);
    let directory: DirectoryView = desk.api().get(&path).await?;
    let (kind, now, view) =
        (&*directory.kind, held(&directory), View::new(format!("Edit: {name}")));
    if kind == "winbind" {
        return desk.show(view.with(Text::new("A Windows domain is set up on each node's host. Change it by the command: watchword directory edit")));
    }
    let (form, edit) = Form::editing(&desk, fields(kind, &now));
    desk.ask(view.with(Card::of(form.back(&page))), async {
        desk.api()
            .patch(&path, json!({"fields": {kind: edit.of(written(kind, desk.form()))?}}))
            .await?;
        desk.done(&page, "It is saved.")
    })
    .await
}

pub(super) async fn remove(Path(name): Path<String>, desk: Desk) -> Shown {
    let (page, path) = places(&name);
    let what = "The nodes forget its servers and its password. They refuse this while an application asks it.";
    desk.remove((&name, &path), what, (&page, "directories")).await
}
