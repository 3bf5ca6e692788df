//! Who has which role, who is signed in, and which keys there are.

pub(super) mod role;

use axum::routing::get;
use watchword_api::{
    AddAdministrator, AddKey, AdministratorView, ClientType, ClientView, EndSession, GrantView,
    ListAdministrators, ListApplications, ListKeys, ListRoles, ListSessions, PutRole,
    RemoveAdministrator, RemoveRole, RoleFilter, SessionView, ShowUser,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::application;
use crate::console::component::{Action, Card, Cell, Field, Form, Table, View};
use crate::console::people::person;
use crate::console::people::person::PersonRecord;
use crate::console::shared::choice;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::{address, segment};

/// Sessions that the page lists.
const SESSIONS_MAX: usize = 50;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/administrators", ListAdministrators::NEEDS, get(list)),
        Route::new("/administrators/add", AddAdministrator::NEEDS, get_or_post(add)),
        Route::new("/administrators/remove", RemoveAdministrator::NEEDS, get_or_post(remove)),
        Route::new("/administrators/edit", AddAdministrator::NEEDS, get_or_post(edit)),
        Route::new("/administrators/role", PutRole::NEEDS, get_or_post(role::put)),
        Route::new("/administrators/remove-role", RemoveRole::NEEDS, get_or_post(role::remove)),
        Route::new("/administrators/sign-out", EndSession::NEEDS, get_or_post(sign_out)),
        Route::new("/administrators/key", AddKey::NEEDS, get(choose_program)),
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
        let to = |page| address(page, [("user", &*one.username), ("role", &grant.role)]);
        let about = format!("{}: {}", one.username, grant.role);
        // An owner is always one for everybody.
        let edit = Action::link("Edit", to("administrators/edit")).about(&about);
        let edit = edit.when(cx.may::<AddAdministrator>() && grant.role != "owner");
        let take = Action::link("Take it away", to("administrators/remove"));
        let take = take.about(format!("from {about}")).when(cx.may::<RemoveAdministrator>());
        vec![
            name(&one.username).note(&one.full_name),
            Cell::text(&grant.role),
            Cell::text(for_whom(grant)),
            Cell::actions(edit.into_iter().chain(take)),
        ]
    };
    let grants =
        administrators.iter().flat_map(|one| one.roles.iter().map(|role| grant(one, role)));
    let is_theirs =
        |session: &&SessionView| administrators.iter().any(|one| one.username == session.username);
    let session = |one: &SessionView| {
        let end = Action::link("End", address("administrators/sign-out", [("id", &*one.id)]));
        let end = end.about(format!("the session of {}", one.username));
        vec![
            name(&one.username),
            Cell::text(&one.from).note(super::sign_ins::browser(one.browser.as_ref())),
            Cell::text(&one.since),
            Cell::text(&one.expires),
            Cell::actions(end.when(cx.may::<EndSession>())),
        ]
    };
    let sessions = Table::new(
        &["Name", "From", "Since", "Ends", "Actions"],
        sessions.iter().filter(is_theirs).take(SESSIONS_MAX).map(session),
    );
    let view = View::new("Administrators and keys").offering(
        Action::link("Give a role", "administrators/add").when(cx.may::<AddAdministrator>()),
    );
    cx.show(
        view.with(Card::of(Table::new(&["Name", "Role", "For", "Actions"], grants).sortable(&cx)))
            .with(Card::new("Signed in").with(sessions))
            .with_all(keys.map(|keys| {
                let make =
                    Action::link("Make a key", "administrators/key").when(cx.may::<AddKey>());
                Card::new("Keys of programs")
                    .offering(make)
                    .with(application::key_table(&cx, keys.iter()))
            }))
            .with(role::card(&cx, &roles)),
    )
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let (roles, picker, scope) =
        futures::try_join!(cx.call(ListRoles {}), choice::person(&cx), choice::scope(&cx, &[]))?;
    let options = roles.iter().map(|one| (&one.name, &one.name, role::describe(one)));
    let role = Field::cards("role", "Role", options).value("helpdesk");
    let form = Form::new(&cx, "Give it", [picker, role].into_iter().chain(scope));
    let view = View::new("Give a role")
        .lead("The person needs a password and a second factor to sign in here.");
    cx.ask(view.with(Card::of(form.back("administrators"))), async {
        let (user, role) = (choice::chosen_person(cx.form())?, cx.form().get("role"));
        let body = GrantView { role: role.into(), groups: choice::chosen_groups(cx.form())? };
        check_new(&cx, &user, &body).await?;
        if cx.call(AddAdministrator { user: user.clone(), body }).await?.invitation_revoked {
            let news = format!(
                "Role {role} assigned. This revoked the pending invitation, because only an owner may \
                 invite an administrator. Send a new invitation."
            );
            return cx.done(&person::page_of(&user), &news);
        }
        cx.done("administrators", &format!("{user} has the role {role}."))
    })
    .await
}

/// Refuses a role that the person has already for others: the nodes would replace its groups.
async fn check_new(cx: &ConsoleRequest, name: &str, new: &GrantView) -> Result<(), PageError> {
    // The nodes know who is meant by another spelling.
    let name = PersonRecord::load(cx, name).await?.user.username;
    match grant_of(cx, &name, &new.role).await?.filter(|grant| grant != new) {
        Some(grant) => Err(PageError::refused(format!(
            "the person has this role already, for {}. Choose “Edit” in the list to change that",
            for_whom(&grant)
        ))
        .in_field("role")),
        None => Ok(()),
    }
}

async fn grant_of(
    cx: &ConsoleRequest,
    name: &str,
    role: &str,
) -> Result<Option<GrantView>, PageError> {
    let all = cx.call(ListAdministrators {}).await?;
    let mut theirs = all.into_iter().filter(|one| one.username == name).flat_map(|one| one.roles);
    Ok(theirs.find(|grant| grant.role == role))
}

/// Changes the groups for which somebody has a role.
async fn edit(cx: ConsoleRequest) -> PageResult {
    let (user, role) = (cx.query.get("user"), cx.query.get("role"));
    let grant = grant_of(&cx, user, role).await?;
    let grant = grant.ok_or_else(|| {
        PageError::NotFound("The person does not have this role any more.".into())
    })?;
    let fields = choice::scope(&cx, &grant.groups).await?;
    let (form, edit) = Form::editing(&cx, fields);
    let view = View::new(format!("{user} as {role}"))
        .lead("With some groups, the role covers their people, and allows nothing else. A change counts at once.");
    cx.ask(view.with(Card::of(form.back("administrators"))), async {
        edit.changes(cx.form())?;
        let body = GrantView { role: role.into(), groups: choice::chosen_groups(cx.form())? };
        let news = format!("{user} has the role {role} for {}.", for_whom(&body));
        cx.call(AddAdministrator { user: user.into(), body }).await?;
        cx.done("administrators", &news)
    })
    .await
}

async fn sign_out(cx: ConsoleRequest) -> PageResult {
    let what = "The person must sign in again there. Other sessions go on.";
    cx.ask(cx.warning("End this session?".to_owned(), what, "End it", "administrators"), async {
        cx.call(EndSession { id: cx.query.get("id").to_owned() }).await?;
        cx.done("administrators", "The session has ended.")
    })
    .await
}

/// Asks which program is to get a key. Its own page makes the key.
async fn choose_program(cx: ConsoleRequest) -> PageResult {
    let all = cx.call(ListApplications {}).await?;
    let programs = all.iter().filter(|one| one.kind == ClientType::Sdk);
    let programs = programs.filter(|one| !["console", "portal"].contains(&one.name.as_str()));
    let row = |one: &ClientView| {
        let make =
            Action::link("Make a key", format!("applications/named/{}/key", segment(&one.name)));
        vec![Cell::text(&one.name), Cell::actions([make.about(format!("for {}", one.name))])]
    };
    let table = Table::new(&["Program", "Actions"], programs.map(row))
        .otherwise("There is no program yet. Add one as an application.");
    let view = View::new("Make a key")
        .lead("A key belongs to a program. The audit shows what the key does under that name.")
        .offering([Action::link("Add an application", "applications/add")]);
    cx.show(view.with(Card::of(table)))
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
