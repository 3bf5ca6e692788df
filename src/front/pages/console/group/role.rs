//! The roles that a group gives to its members.

use axum::extract::Path;
use watchword_api::{
    AddGroupRole, GrantView, GroupView, ListRoles, RemoveGroupRole, RoleFilter, UserStatus,
};
use watchword_sign_in::PageResult;

use crate::console::administrator::{for_whom, role};
use crate::console::component::{
    Action, Card, Cell, Field, Form, Table, Text, Tone, View, counted,
};
use crate::console::group::{load, page_of};
use crate::console::people;
use crate::console::shared::choice;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/groups/named/{name}/role", AddGroupRole::NEEDS, get_or_post(assign)),
        Route::new("/groups/named/{name}/remove-role", RemoveGroupRole::NEEDS, get_or_post(remove)),
    ]
}

/// The roles, on the group's page.
pub(super) fn card(cx: &ConsoleRequest, group: &GroupView) -> Card {
    let (page, may_change) = (page_of(&group.name), cx.may::<AddGroupRole>());
    let row = |grant: &GrantView| {
        let link = |label: &str, below: &str| {
            let to = address(&format!("{page}/{below}"), [("role", grant.role.as_str())]);
            Action::link(label, to).about(&grant.role)
        };
        let actions = [link("Edit", "role"), link("Remove role", "remove-role")];
        vec![
            Cell::text(&grant.role),
            Cell::text(for_whom(grant)),
            Cell::actions(actions.into_iter().filter(|_| may_change)),
        ]
    };
    let table = Table::new(&["Role", "Scope", "Actions"], group.roles.iter().map(row))
        .otherwise("This group gives its members no role.");
    Card::new("Roles")
        .offering(Action::link("Assign role", format!("{page}/role")).when(may_change))
        .with_all(invitation_notice(group).filter(|_| !group.roles.is_empty()))
        .with(table)
}

fn invitation_notice(group: &GroupView) -> Option<Text> {
    let count = Some(group.unenrolled()).filter(|count| *count > 0)?;
    let notice = Text::notice(
        Tone::Warn,
        format!("{} no method yet.", counted(count, "member has", "members have")),
        "An administrator cannot enrol with a password alone, so each needs an invitation from an \
         owner. Assigning a role revokes other pending invitations.",
    );
    Some(notice.link("View users", people::list::page_of(UserStatus::Unenrolled, &group.name)))
}

/// Assigns a role, or changes the scope of the one in the address.
async fn assign(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (group, mut roles) = futures::try_join!(load(&cx, &name), cx.call(ListRoles {}))?;
    let edited = group.roles.iter().find(|grant| grant.role == cx.query.get("role"));
    // To assign a role again would replace its scope.
    roles.retain(|one| one.suits_groups() && group.roles.iter().all(|it| it.role != one.name));
    let (title, field, now) = match edited {
        Some(GrantView { role, groups }) => (
            format!("Edit role assignment: {name} ({role})"),
            Field::hidden("role", role),
            groups.as_slice(),
        ),
        None => {
            let options = roles.iter().map(|one| (&one.name, &one.name, role::describe(one)));
            let field = Field::cards("role", "Role", options).value("helpdesk");
            (format!("Assign role to {name}"), field, [].as_slice())
        }
    };
    let fields = [field].into_iter().chain(choice::scope(&cx, now).await?);
    let form = Form::new(&cx, "Assign role", fields).back(page_of(&name));
    let view = View::new(title).lead(match group.source() {
        Some(source) => format!(
            "Users have the role while they are members. Anyone who can change this group in \
             {source} can give it to a user."
        ),
        None => "Users have the role while they are members.".to_owned(),
    });
    cx.ask(view.with_all(invitation_notice(&group)).with(Card::of(form)), async {
        let role = cx.form().get("role");
        let body = GrantView { role: role.to_owned(), groups: choice::chosen_groups(cx.form())? };
        cx.call(AddGroupRole { name: name.clone(), body }).await?;
        cx.done(&page_of(&name), &format!("Role {role} assigned to the members of {name}."))
    })
    .await
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (role, page) = (cx.query.get("role"), page_of(&name));
    let question = format!("Remove the {role} role from {name}?");
    let what = "The members will lose the role's permissions immediately, including in active \
                sessions. Roles that are assigned to them directly are kept.";
    cx.ask(cx.warning(question, what, "Remove role", &page), async {
        let query = RoleFilter { role: Some(role.to_owned()) };
        cx.call(RemoveGroupRole { name: name.clone(), query }).await?;
        cx.done(&page, &format!("Role {role} removed from {name}."))
    })
    .await
}
