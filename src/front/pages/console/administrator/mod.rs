//! Who has which role, who is signed in, and which keys there are.

pub(super) mod role;

use axum::routing::get;
use watchword_api::{
    AddAdministrator, AddKey, AdministratorView, ClientType, ClientView, EndSession, GrantView,
    GroupRoleView, ListAdministrators, ListApplications, ListKeys, ListRoles, ListSessions,
    PutRole, RemoveAdministrator, RemoveRole, ReviewChanges, RoleFilter, SessionView, ShowGroup,
    ShowUser,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Field, Form, Table, Text, View};
use crate::console::people::person;
use crate::console::people::person::PersonRecord;
use crate::console::shared::choice;
use crate::console::shared::csv_export;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::{address, segment};
use crate::console::{application, audit, group};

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
    if cx.query.has("csv") {
        let rows: Vec<_> =
            administrators.iter().flat_map(AdministratorView::csv_rows).map(Vec::from).collect();
        return csv_export::cells("administrators", &AdministratorView::CSV_HEADINGS, &rows);
    }
    let name =
        |name: &str| Cell::text(name).to(cx.may::<ShowUser>().then(|| person::page_of(name)));
    let grant = |one: &AdministratorView, grant: &GrantView| {
        let to = |page| address(page, [("user", &*one.username), ("role", &grant.role)]);
        let about = format!("{}: {}", one.username, grant.role);
        // An owner is always one for everybody.
        let edit = Action::link("Edit", to("administrators/edit")).about(&about);
        let edit = edit.when(cx.may::<AddAdministrator>() && grant.role != "owner");
        let take = Action::link("Remove role", to("administrators/remove"));
        let take = take.about(format!("from {about}")).when(cx.may::<RemoveAdministrator>());
        vec![
            name(&one.username).note(&one.full_name),
            Cell::text(&grant.role),
            Cell::text(for_whom(grant)),
            Cell::text("Direct"),
            Cell::actions(edit.into_iter().chain(take)),
        ]
    };
    // Such a role is changed at its group.
    let inherited = |one: &AdministratorView, GroupRoleView { via, grant }: &GroupRoleView| {
        vec![
            name(&one.username).note(&one.full_name),
            Cell::text(&grant.role),
            Cell::text(for_whom(grant)),
            Cell::text(format!("Group {via}"))
                .to(cx.may::<ShowGroup>().then(|| group::page_of(via))),
            Cell::default(),
        ]
    };
    let mut grants = Vec::new();
    for one in &administrators {
        grants.extend(one.roles.iter().map(|role| grant(one, role)));
        grants.extend(one.group_roles.iter().map(|role| inherited(one, role)));
    }
    let is_theirs =
        |session: &&SessionView| administrators.iter().any(|one| one.username == session.username);
    let session = |one: &SessionView| {
        let end = Action::link("Revoke", address("administrators/sign-out", [("id", &*one.id)]));
        let end = end.about(format!("session for {}", one.username));
        vec![
            name(&one.username),
            Cell::text(&one.from).note(super::sign_ins::browser(one.browser.as_ref())),
            Cell::text(&one.since),
            Cell::text(&one.expires),
            Cell::actions(end.when(cx.may::<EndSession>())),
        ]
    };
    let sessions = Table::new(
        &["Name", "IP address", "Signed in", "Expires", "Actions"],
        sessions.iter().filter(is_theirs).take(SESSIONS_MAX).map(session),
    );
    let assign =
        Action::link("Assign role", "administrators/add").when(cx.may::<AddAdministrator>());
    let export = Action::link("Export", "administrators?csv=yes");
    let view = View::new("Administrators").offering([export].into_iter().chain(assign));
    cx.show(
        view.with(Card::of(
            Table::new(&["Name", "Role", "Scope", "Assignment", "Actions"], grants).sortable(&cx),
        ))
        .with(Card::new("Active sessions").with(sessions))
        .with_all(keys.map(|keys| {
            let make =
                Action::link("Create API key", "administrators/key").when(cx.may::<AddKey>());
            Card::new("API keys").offering(make).with(application::key_table(&cx, keys.iter()))
        }))
        .with(role::card(&cx, &roles)),
    )
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let (roles, picker, scope) =
        futures::try_join!(cx.call(ListRoles {}), choice::person(&cx), choice::scope(&cx, &[]))?;
    let options = roles.iter().map(|one| (&one.name, &one.name, role::describe(one)));
    let role = Field::cards("role", "Role", options).value("helpdesk");
    let form = Form::new(&cx, "Assign role", [picker, role].into_iter().chain(scope));
    let view = View::new("Assign role")
        .lead("The user needs a password and a second factor to sign in to the console.");
    let hint = Text::quiet("To assign a role to all members of a group, open that group.");
    let view = view.with(hint.link("View groups", "groups"));
    cx.ask(view.with(Card::of(form.back("administrators"))), async {
        let (user, role) = (choice::chosen_person(cx.form())?, cx.form().get("role"));
        let body = GrantView { role: role.into(), groups: choice::chosen_groups(cx.form())? };
        check_new(&cx, &user, &body).await?;
        if cx.call(AddAdministrator { user: user.clone(), body }).await?.invitation_revoked {
            let news = format!(
                "Role {role} assigned. The pending invitation was revoked because only an owner \
                 can invite an administrator. Send a new invitation."
            );
            return cx.done(&person::page_of(&user), &news);
        }
        cx.done("administrators", &format!("Role {role} assigned to {user}."))
    })
    .await
}

/// Refuses a role that the person has already for others: the nodes would replace its groups.
async fn check_new(cx: &ConsoleRequest, name: &str, new: &GrantView) -> Result<(), PageError> {
    // The nodes know who is meant by another spelling.
    let name = PersonRecord::load(cx, name).await?.user.username;
    match grant_of(cx, &name, &new.role).await?.filter(|grant| grant != new) {
        Some(grant) => Err(PageError::refused(format!(
            "the user already has this role for {}. To change the scope, select “Edit” in the \
             list of administrators",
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
    let grant =
        grant.ok_or_else(|| PageError::NotFound("The user no longer has this role.".into()))?;
    let fields = choice::scope(&cx, &grant.groups).await?;
    let (form, edit) = Form::editing(&cx, fields);
    let view = View::new(format!("Edit role assignment: {user} ({role})")).lead(
        "A role scoped to groups applies only to members of those groups and grants no other \
         access. Changes take effect immediately.",
    );
    cx.ask(view.with(Card::of(form.back("administrators"))), async {
        edit.changes(cx.form())?;
        let body = GrantView { role: role.into(), groups: choice::chosen_groups(cx.form())? };
        let news = format!("Role {role} assigned to {user} for {}.", for_whom(&body));
        cx.call(AddAdministrator { user: user.into(), body }).await?;
        cx.done("administrators", &news)
    })
    .await
}

async fn sign_out(cx: ConsoleRequest) -> PageResult {
    let what =
        "The user will have to sign in again in that browser. Other sessions are not affected.";
    cx.ask(
        cx.warning("Revoke this session?".to_owned(), what, "Revoke session", "administrators"),
        async {
            cx.call(EndSession { id: cx.query.get("id").to_owned() }).await?;
            cx.done("administrators", "Session revoked.")
        },
    )
    .await
}

/// Asks which program is to get a key. Its own page makes the key.
async fn choose_program(cx: ConsoleRequest) -> PageResult {
    let all = cx.call(ListApplications {}).await?;
    let programs = all.iter().filter(|one| one.kind == ClientType::Sdk);
    let programs = programs.filter(|one| !["console", "portal"].contains(&one.name.as_str()));
    let row = |one: &ClientView| {
        let make = Action::link(
            "Create API key",
            format!("applications/named/{}/key", segment(&one.name)),
        );
        vec![Cell::text(&one.name), Cell::actions([make.about(format!("for {}", one.name))])]
    };
    let table = Table::new(&["Application", "Actions"], programs.map(row))
        .otherwise("No API applications found. Add an application first.");
    let view = View::new("Create API key")
        .lead("Each API key belongs to an application. The audit log records the key's activity under \
         the application's name.")
        .offering([Action::link("Add application", "applications/add")]);
    cx.show(view.with(Card::of(table)))
}

pub(super) fn for_whom(grant: &GrantView) -> String {
    if grant.groups.is_empty() { "all users".to_owned() } else { grant.groups.join(", ") }
}

async fn remove(cx: ConsoleRequest) -> PageResult {
    let (user, role) = (cx.query.get("user"), cx.query.get("role"));
    let question = format!("Remove the {role} role from {user}?");
    cx.ask(
        cx.warning(
            question,
            "The user will lose the role's permissions immediately, including in active sessions. \
             Roles that the user has as a member of a group are kept.",
            "Remove role",
            "administrators",
        ),
        async {
            let query = RoleFilter { role: Some(role.into()) };
            cx.call(RemoveAdministrator { user: user.into(), query }).await?;
            let news = format!("Role {role} removed from {user}.");
            // Somebody who has given up their own role may no longer open the review.
            if !cx.may::<ReviewChanges>() || user == cx.caller.name {
                return cx.done("administrators", &news);
            }
            let news = format!("{news} Their changes stay in effect, so review them.");
            cx.done(&audit::review::offered("by", user), &news)
        },
    )
    .await
}
