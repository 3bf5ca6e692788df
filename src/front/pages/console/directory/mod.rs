//! Directories: the servers that know passwords and people.

mod connect;
mod form;
mod health;
pub(super) mod outage;
mod servers;

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{
    AddDirectory, AddScimSource, AddSource, AlertCode, AlertKind, AlertView, ConnectionTest,
    DirectoryEdit, DirectoryReport, DirectorySpec, DirectoryTest, DirectoryType, DirectoryView,
    EditDirectory, ListDirectories, ListSources, RemoveDirectory, ShowDirectory, ShowOutagePlan,
    TestDirectory,
};
use watchword_sign_in::PageResult;

use crate::console::component::{
    Action, Actions, Card, CardColumns, Cell, Changes, Facts, Field, Form, Table, Tabs, Text, Tone,
    View, capital, duration,
};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::segment;
use crate::console::{alerts, source};

pub(super) fn routes() -> Vec<Route> {
    let own = [
        Route::new("/directories", ListDirectories::NEEDS, get(list)).with_alerts(),
        Route::new("/directories/add", AddDirectory::NEEDS, get_or_post(add)),
        Route::new("/directories/named/{name}", ShowDirectory::NEEDS, get_or_post(show)),
        Route::new("/directories/named/{name}/edit", EditDirectory::NEEDS, get_or_post(edit)),
        Route::new(
            "/directories/named/{name}/servers",
            ShowDirectory::NEEDS,
            get_or_post(servers::show),
        ),
        Route::new("/directories/named/{name}/remove", RemoveDirectory::NEEDS, get_or_post(remove)),
    ];
    own.into_iter().chain(outage::routes()).chain(connect::routes()).collect()
}

pub(super) fn page_of(name: &str) -> String {
    format!("directories/named/{}", segment(name))
}

/// The links between the two pages of a directory that is also synced. `open` is one of them.
pub(super) fn tabs(directory: &str, source: &str, open: &str) -> Tabs {
    let tabs = [("Connection", page_of(directory)), ("User sync", source::page_of(source))];
    Tabs::new("Directory", tabs.into_iter(), open)
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let (directories, sources, alerts) = futures::try_join!(
        cx.call(ListDirectories {}),
        cx.call(ListSources {}),
        alerts::current(&cx),
    )?;
    let row = |one: &DirectoryView| {
        let status = status(&one.name, &alerts);
        let name = Cell::text(&one.name).to(page_of(&one.name)).note(one.servers.join(", "));
        let source = sources.iter().find(|source| source::reads(source, &one.name));
        let kind = source
            .map_or_else(|| one.kind.as_str().to_uppercase(), |it| source::product(it).to_owned());
        let own = [name, Cell::text(kind), status, Cell::text(one.clients.join(", "))];
        own.into_iter().chain(source::cells(source)).collect()
    };
    let scim = sources.iter().filter(|source| source.directory.is_none()).map(|source| {
        let name = Cell::text(&source.name).to(source::page_of(&source.name));
        let own = [name, Cell::text(source::product(source)), Cell::default(), Cell::default()];
        own.into_iter().chain(source::cells(Some(source))).collect()
    });
    let columns = ["Name", "Type", "Status", "Used by", "Sync", "Users", "Last sync"];
    let table =
        Table::new(&columns, directories.iter().map(row).chain(scim)).sortable(&cx).otherwise(
            "No directories. Users are added manually, and Watchword verifies their passwords.",
        );
    let may_add = cx.may::<AddDirectory>();
    let others = [
        Action::link("Set up SCIM provisioning", "directories/scim")
            .when(cx.may::<AddScimSource>()),
        Action::link("Add LDAP directory manually", "directories/add").when(may_add),
        Action::link("Add RADIUS server", "directories/add?kind=radius").when(may_add),
    ];
    let connect = Action::link("Connect directory", "directories/connect").first().when(may_add);
    let actions =
        Actions::small(connect).with_menu("More actions", "", others.into_iter().flatten());
    // Somebody who has left the page that follows “Connect” goes on from here.
    let unused = directories.iter().filter(|one| {
        sources.is_empty() && one.ldap.as_ref().is_some_and(|ldap| ldap.base.is_some())
    });
    let unused = unused.filter(|_| cx.may::<AddSource>()).map(|one| {
        Text::notice(Tone::Plain, format!("User sync is not set up for {}.", one.name), "")
            .link("Set up user sync", format!("{}/use", page_of(&one.name)))
    });
    let unused: Vec<_> = unused.collect();
    cx.show(View::new("Directories").beside(actions).with_all(unused).with(Card::of(table)))
}

/// The first of `alerts` that concerns the directory `name`.
fn status(name: &str, alerts: &[AlertView]) -> Cell {
    if let Some(emergency) = alerts.iter().find(|it| outage::directory_of(it) == Some(name)) {
        return Cell::pill(Tone::Bad, emergency.title()).to(outage::page_of(name));
    }
    let mut own = alerts.iter().filter(|alert| alert.subject == name);
    let pill = own.find_map(|alert| match (alert.kind, alert.code) {
        (_, Some(AlertCode::ServiceAccountPasswordExpiring)) => Some((Tone::Warn, alert.title())),
        (AlertKind::Directory, Some(AlertCode::DirectoryUnavailable) | None) => {
            Some((Tone::Bad, "Not responding"))
        }
        (AlertKind::Directory, Some(_)) => Some((Tone::Bad, alert.title())),
        _ => None,
    });
    let (tone, text) = pill.unwrap_or((Tone::Plain, "No errors"));
    Cell::pill(tone, text)
}

/// The directory, and a form that asks each of its servers.
async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let directory = cx.call(ShowDirectory { name: name.clone() }).await?.record;
    let source = source::of_directory(&cx, &name).await?;
    let outage_plan = cx.call(ShowOutagePlan { name: name.clone() }).await?;
    let has_more_uses = connect::has_more_uses(&cx, &directory, source.is_some());
    let nodes = health::NodeStatuses::read(&cx).await?;
    let view = |reports: Option<Table>| {
        let health = nodes.as_ref().map(|nodes| nodes.card(&name));
        let fields = [
            Field::text("username", "Username").required(),
            Field::credential("password", "Password").required(),
        ];
        let hint = Text::quiet(
            "The credentials are tested against every server. An incorrect password counts as a \
         failed attempt on each one.",
        );
        let test = Card::new("Test authentication")
            .with_all(reports)
            .with(hint)
            .with(Form::new(&cx, "Test", fields));
        let actions = [
            Action::link("Check servers", format!("{page}/servers"))
                .when(directory.kind == DirectoryType::Ldap),
            Action::link("Outage plan", outage::page_of(&name))
                .when(directory.kind == DirectoryType::Ldap),
            Action::link("Set up sync and sign-in", format!("{page}/use")).when(has_more_uses),
            Action::link("Edit", format!("{page}/edit")).when(cx.may::<EditDirectory>()),
            Action::link("Remove", format!("{page}/remove"))
                .dangerous()
                .when(cx.may::<RemoveDirectory>()),
        ];
        let view = View::new(&directory.name).offering(actions.into_iter().flatten());
        let view = view.with_all(outage::notice(&outage_plan));
        view.with_all(source.as_ref().map(|source| tabs(&name, source, &page))).with(CardColumns {
            wide: cx.may::<TestDirectory>().then_some(test).into_iter().chain(health).collect(),
            narrow: vec![Card::new("Connection details").with(facts(&directory))],
        })
    };
    cx.ask(view(None), async {
        let (username, password) = (cx.form().get("username").into(), cx.form().secret("password"));
        let body = DirectoryTest { username, password: password.unwrap_or_default() };
        let reports = cx.call(TestDirectory { name: name.clone(), body }).await?;
        let row = |one: DirectoryReport| {
            let result = Cell::pill(
                Tone::of(one.accepted),
                if one.accepted { "succeeded" } else { "failed" },
            );
            vec![Cell::text(one.server), result.note(capital(&one.detail))]
        };
        cx.show(view(Some(Table::new(&["Server", "Result"], reports.into_iter().map(row)))))
    })
    .await
}

fn facts(directory: &DirectoryView) -> Facts {
    let [template, base, filter, account] = ldap_values(Some(directory));
    let ldap = directory.ldap.as_ref();
    Facts::new([
        ("Protocol", directory.kind.as_str().to_uppercase()),
        ("Product", ldap.and_then(|ldap| ldap.product.clone()).unwrap_or_default()),
        ("Domain", ldap.and_then(|ldap| ldap.domain.clone()).unwrap_or_default()),
        ("Servers", directory.servers.join(", ")),
        ("Bind name template", template),
        ("Base DN", base),
        ("Search filter", filter),
        ("Service account", account),
        ("Timeout", duration(directory.timeout_ms)),
        ("Used by", directory.clients.join(", ")),
    ])
}

/// Template, base, filter and account. Empty if there is none.
fn ldap_values(directory: Option<&DirectoryView>) -> [String; 4] {
    let ldap = directory.and_then(|directory| directory.ldap.as_ref());
    let values = ldap.map(|ldap| [&ldap.template, &ldap.base, &ldap.filter, &ldap.account]);
    values.map(|values| values.map(|value| value.clone().unwrap_or_default())).unwrap_or_default()
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let is_radius = cx.query.get("kind") == "radius";
    let title = if is_radius { "Add RADIUS server" } else { "Add LDAP directory" };
    let name = Field::text("name", "Name")
        .hint("A name that identifies this directory in Watchword.")
        .required();
    let fields = [name].into_iter().chain(form::fields(is_radius, None));
    let form =
        Form::new(&cx, "Add directory", fields).marking(form::mistake(cx.form(), None).as_ref());
    cx.ask(View::new(title).with(Card::of(form.back("directories"))), async {
        let fields = form::read(is_radius, &Changes::all(cx.form()), None)?;
        let body = DirectorySpec { name: cx.form().get("name").into(), fields };
        let directory = cx.call(AddDirectory { body }).await?;
        let page = page_of(&directory.name);
        match connect::has_more_uses(&cx, &directory, false) {
            true => cx.done(&format!("{page}/use"), "Directory added."),
            false => cx.done(&page, "Directory added. Next, test authentication."),
        }
    })
    .await
}

async fn edit(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let directory = cx.call(ShowDirectory { name: name.clone() }).await?.record;
    let view = View::new(format!("Edit {name}"));
    let is_radius = match directory.kind {
        DirectoryType::Radius => true,
        DirectoryType::Ldap => false,
        DirectoryType::Winbind => {
            let how = "A Windows domain is configured on each node's host. To edit this directory, run: \
             watchword directory edit";
            return cx.show(view.with(Text::new(how)));
        }
    };
    let skip = Field::check("skip-test", "Skip connection test", false)
        .hint("Saves the changes even if they do not work yet.");
    let fields = form::fields(is_radius, Some(&directory)).into_iter().chain([skip]);
    let (form, edit) = Form::editing(&cx, fields);
    let form = form.marking(form::mistake(cx.form(), Some(&directory)).as_ref());
    cx.ask(view.with(Card::of(form.back(&page))), async {
        let fields = Some(form::read(is_radius, &edit.changes(cx.form())?, Some(&directory))?);
        let test =
            if cx.form().has("skip-test") { ConnectionTest::Skip } else { ConnectionTest::Strict };
        let body = DirectoryEdit { name: None, fields, connection_test: Some(test) };
        cx.call(EditDirectory { name: name.clone(), body }).await?;
        cx.done(&page, "Directory saved.")
    })
    .await
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let what = "The directory's server settings and stored password will be deleted. You cannot remove a \
     directory that is in use by an application.";
    cx.remove((&name, RemoveDirectory { name: name.clone() }), what, (&page, "directories")).await
}
