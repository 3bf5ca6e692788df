//! Who has which role, who is signed in, and which keys there are.

use serde_json::json;
use watchword_admin::{AdministratorView, GrantView, KeyView, RoleView, SessionView};

use super::desk::{Desk, View, address, segment};
use super::part::{Action, Card, Cell, Field, Form, Table, capital};
use super::person::Person;
use super::{application, person};
use crate::nodes::{List, Problem};
use crate::page::Shown;

/// Sessions that the page lists.
const SESSIONS_MAX: usize = 50;

pub(super) async fn list(desk: Desk) -> Shown {
    let api = desk.api();
    let (administrators, roles, sessions, keys) = futures::try_join!(
        api.list::<AdministratorView>("/administrators"),
        api.list::<RoleView>("/roles"),
        api.list::<SessionView>("/sessions"),
        desk.get_if::<List<KeyView>>("clients.see", "/keys"),
    )?;
    let may_edit = desk.may("administrators.edit");
    let name =
        |name: &str| Cell::text(name).to(desk.may("users.see").then(|| person::page_of(name)));
    let grant = |one: &AdministratorView, grant: &GrantView| {
        let take = Action::link(
            "Take it away",
            address("administrators/remove", [("user", &*one.username), ("role", &grant.role)]),
        );
        let take = take.about(format!("from {}: {}", one.username, grant.role)).when(may_edit);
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
            Cell::text(&one.from),
            Cell::text(&one.since),
            Cell::text(&one.expires),
        ]
    };
    let sessions = Table::new(
        &["Name", "From", "Since", "Ends"],
        sessions.iter().filter(is_theirs).take(SESSIONS_MAX).map(session),
    );
    let view = View::new("Administrators and keys")
        .offering(Action::link("Give a role", "administrators/add").when(may_edit));
    desk.show(
        view.with(Card::of(Table::new(&["Name", "Role", "For", "Actions"], grants)))
            .with(Card::new("Signed in").with(sessions))
            .with_all(keys.map(|keys| {
                Card::new("Keys of programs").with(application::key_table(&desk, keys.items.iter()))
            }))
            .with(Card::new("Roles").with(Table::new(&["Role", "May"], roles.iter().map(role)))),
    )
}

pub(super) async fn add(desk: Desk) -> Shown {
    let roles: Vec<RoleView> = desk.api().list("/roles").await?;
    let fields = [
        Field::text("user", "Name of the person").required(),
        Field::choice("role", "Role", roles.iter().map(|role| (&role.name, &role.name)))
            .value("helpdesk"),
        Field::lines("groups", "Only for these groups")
            .hint("One a line. Leave it empty for everybody."),
    ];
    let view = View::new("Give a role")
        .lead("The person needs a password and a second factor to sign in here.");
    desk.ask(
        view.with(Card::of(Form::new(&desk, "Give it", fields).back("administrators"))),
        async {
            let form = desk.form();
            check_new(&desk, form.get("user"), form.get("role")).await?;
            let grant = json!({"role": form.get("role"), "groups": form.lines("groups")});
            desk.api()
                .tell(&format!("/administrators/{}", segment(form.get("user"))), grant)
                .await?;
            desk.done(
                "administrators",
                &format!("{} has the role {}.", form.get("user"), form.get("role")),
            )
        },
    )
    .await
}

/// Refuses a role that the person has already: the nodes would replace its groups.
async fn check_new(desk: &Desk, name: &str, role: &str) -> Result<(), Problem> {
    let all: Vec<AdministratorView> = desk.api().list("/administrators").await?;
    // The nodes know who is meant by another spelling.
    let name = match desk.may("users.see") {
        true => Person::called(desk, name).await?.user.username,
        false => name.to_lowercase(),
    };
    let mut theirs = all.iter().filter(|one| one.username == name).flat_map(|one| &one.roles);
    match theirs.find(|grant| grant.role == role) {
        Some(grant) => Err(Problem::Refused(format!(
            "the person has this role already, for {}. To change that, take the role away first",
            for_whom(grant)
        ))),
        None => Ok(()),
    }
}

fn for_whom(grant: &GrantView) -> String {
    if grant.groups.is_empty() { "everybody".to_owned() } else { grant.groups.join(", ") }
}

pub(super) async fn remove(desk: Desk) -> Shown {
    let (user, role) = (desk.query.get("user"), desk.query.get("role"));
    let question = format!("Take the role {role} from {user}?");
    desk.ask(
        desk.warning(
            question,
            "It allows nothing any more, also in sessions that are open.",
            "Take it away",
            "administrators",
        ),
        async {
            desk.api()
                .delete(&format!("/administrators/{}?role={}", segment(user), segment(role)))
                .await?;
            desk.done("administrators", &format!("{user} does not have the role {role} any more."))
        },
    )
    .await
}
