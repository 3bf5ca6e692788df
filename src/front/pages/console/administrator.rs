//! Who has which role, who is signed in, and which keys there are.

use axum::routing::get;
use watchword_api::{
    AddAdministrator, AdministratorView, GrantView, ListAdministrators, ListKeys, ListRoles,
    ListSessions, RemoveAdministrator, RoleFilter, RoleView, SessionView, ShowUser,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::application;
use crate::console::component::{Action, Card, Cell, Field, Form, Table, View, capital};
use crate::console::people::person;
use crate::console::people::person::PersonRecord;
use crate::console::request::ConsoleRequest;
use crate::console::route::{Route, get_or_post};
use crate::console::url::address;

/// Sessions that the page lists.
const SESSIONS_MAX: usize = 50;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/administrators", ListAdministrators::NEEDS, get(list)),
        Route::new("/administrators/add", AddAdministrator::NEEDS, get_or_post(add)),
        Route::new("/administrators/remove", RemoveAdministrator::NEEDS, get_or_post(remove)),
    ]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let (administrators, roles, sessions, keys) = futures::try_join!(
        cx.call(ListAdministrators {}),
        cx.call(ListRoles {}),
        cx.call(ListSessions {}),
        cx.call_if_allowed(ListKeys {}),
    )?;
    let name =
        |name: &str| Cell::text(name).to(cx.may::<ShowUser>().then(|| person::page_of(name)));
    let grant = |one: &AdministratorView, grant: &GrantView| {
        let take = Action::link(
            "Take it away",
            address("administrators/remove", [("user", &*one.username), ("role", &grant.role)]),
        );
        let take = take.about(format!("from {}: {}", one.username, grant.role));
        let take = take.when(cx.may::<RemoveAdministrator>());
        vec![
            name(&one.username).note(&one.full_name),
            Cell::text(&grant.role),
            Cell::text(for_whom(grant)),
            Cell::actions(take),
        ]
    };
    let grants =
        administrators.iter().flat_map(|one| one.roles.iter().map(|role| grant(one, role)));
    let role = |role: &RoleView| {
        vec![
            Cell::text(&role.name).note(capital(&role.purpose)),
            Cell::text(role.permissions.join(", ")),
        ]
    };
    let is_theirs =
        |session: &&SessionView| administrators.iter().any(|one| one.username == session.username);
    let session = |one: &SessionView| {
        vec![
            name(&one.username),
            Cell::text(&one.from).note(super::sign_ins::browser(one.browser.as_ref())),
            Cell::text(&one.since),
            Cell::text(&one.expires),
        ]
    };
    let sessions = Table::new(
        &["Name", "From", "Since", "Ends"],
        sessions.iter().filter(is_theirs).take(SESSIONS_MAX).map(session),
    );
    let view = View::new("Administrators and keys").offering(
        Action::link("Give a role", "administrators/add").when(cx.may::<AddAdministrator>()),
    );
    cx.show(
        view.with(Card::of(Table::new(&["Name", "Role", "For", "Actions"], grants)))
            .with(Card::new("Signed in").with(sessions))
            .with_all(keys.map(|keys| {
                Card::new("Keys of programs").with(application::key_table(&cx, keys.iter()))
            }))
            .with(Card::new("Roles").with(Table::new(&["Role", "May"], roles.iter().map(role)))),
    )
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let roles = cx.call(ListRoles {}).await?;
    let fields = [
        Field::text("user", "Name of the person").required(),
        Field::choice("role", "Role", roles.iter().map(|role| (&role.name, &role.name)))
            .value("helpdesk"),
        Field::lines("groups", "Only for these groups")
            .hint("One a line. Leave it empty for everybody."),
    ];
    let view = View::new("Give a role")
        .lead("The person needs a password and a second factor to sign in here.");
    cx.ask(view.with(Card::of(Form::new(&cx, "Give it", fields).back("administrators"))), async {
        let form = cx.form();
        check_new(&cx, form.get("user"), form.get("role")).await?;
        let body = GrantView { role: form.get("role").into(), groups: form.lines("groups") };
        cx.call(AddAdministrator { user: form.get("user").into(), body }).await?;
        cx.done(
            "administrators",
            &format!("{} has the role {}.", form.get("user"), form.get("role")),
        )
    })
    .await
}

/// Refuses a role that the person has already: the nodes would replace its groups.
async fn check_new(cx: &ConsoleRequest, name: &str, role: &str) -> Result<(), PageError> {
    let all = cx.call(ListAdministrators {}).await?;
    // The nodes know who is meant by another spelling.
    let name = match cx.may::<ShowUser>() {
        true => PersonRecord::load(cx, name).await?.user.username,
        false => name.to_lowercase(),
    };
    let mut theirs = all.iter().filter(|one| one.username == name).flat_map(|one| &one.roles);
    match theirs.find(|grant| grant.role == role) {
        Some(grant) => Err(PageError::Refused(format!(
            "the person has this role already, for {}. To change that, take the role away first",
            for_whom(grant)
        ))),
        None => Ok(()),
    }
}

fn for_whom(grant: &GrantView) -> String {
    if grant.groups.is_empty() { "everybody".to_owned() } else { grant.groups.join(", ") }
}

async fn remove(cx: ConsoleRequest) -> PageResult {
    let (user, role) = (cx.query.get("user"), cx.query.get("role"));
    let question = format!("Take the role {role} from {user}?");
    cx.ask(
        cx.warning(
            question,
            "It allows nothing any more, also in sessions that are open.",
            "Take it away",
            "administrators",
        ),
        async {
            let query = RoleFilter { role: Some(role.into()) };
            cx.call(RemoveAdministrator { user: user.into(), query }).await?;
            cx.done("administrators", &format!("{user} does not have the role {role} any more."))
        },
    )
    .await
}
