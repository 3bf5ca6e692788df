//! Creates, renames and deletes a group, and adds and removes members.

use axum::extract::Path;
use watchword_api::{
    AddGroup, AddGroupMember, GroupSpec, GroupView, RemoveGroup, RemoveGroupMember, RenameGroup,
    listed,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Field, Form, Text, View, counted};
use crate::console::group::detail::use_table;
use crate::console::group::{load, page_of};
use crate::console::shared::choice;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

pub(super) fn routes() -> Vec<Route> {
    let (join, leave) = (get_or_post(add_member), get_or_post(remove_member));
    vec![
        Route::new("/groups/add", AddGroup::NEEDS, get_or_post(add)),
        Route::new("/groups/named/{name}/rename", RenameGroup::NEEDS, get_or_post(rename)),
        Route::new("/groups/named/{name}/delete", RemoveGroup::NEEDS, get_or_post(delete)),
        Route::new("/groups/named/{name}/add-member", AddGroupMember::NEEDS, join),
        Route::new("/groups/named/{name}/remove-member", RemoveGroupMember::NEEDS, leave),
    ]
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let form = Form::new(&cx, "Create group", [Field::text("name", "Name").required()]);
    let view = View::new("Create group")
        .lead("You manage the members of a local group here. They can also be synced users.");
    cx.ask(view.with(Card::of(form.back("groups"))), async {
        let body = GroupSpec { name: cx.form().get("name").to_owned() };
        let group = cx.call(AddGroup { body }).await.map_err(|error| error.in_field("name"))?;
        cx.done(&page_of(&group.name), &format!("Group {} created.", group.name))
    })
    .await
}

async fn rename(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let form =
        Form::new(&cx, "Rename group", [Field::text("name", "Name").value(&name).required()]);
    let view = View::new(format!("Rename {name}")).lead(
        "The group keeps its members, access and roles. Applications that receive group names get \
         the new name, so update them too.",
    );
    cx.ask(view.with(Card::of(form.back(page_of(&name)))), async {
        let body = GroupSpec { name: cx.form().get("name").to_owned() };
        let renamed = cx.call(RenameGroup { name: name.clone(), body }).await;
        let group = renamed.map_err(|error| error.in_field("name"))?;
        cx.done(&page_of(&group.name), &format!("Group renamed to {}.", group.name))
    })
    .await
}

async fn delete(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let remove = async {
        cx.call(RemoveGroup { name: name.clone() }).await?;
        cx.done("groups", &format!("Group {name} deleted."))
    };
    let group = match load(&cx, &name).await {
        // A second copy of the form gets the answer of the first.
        Err(PageError::NotFound(_)) if cx.sent.is_some() => return remove.await,
        loaded => loaded?,
    };
    let page = page_of(&name);
    let view = if group.uses.is_empty() && group.roles.is_empty() {
        let members = counted(group.members, "enabled member", "enabled members");
        let what = format!("The group has {members}. No users are deleted.");
        cx.warning(format!("Delete group {name}?"), &what, "Delete group", &page)
    } else {
        let roles = (!group.roles.is_empty())
            .then(|| Text::new(format!("Remove its roles first: {}.", role_names(&group))));
        let uses = (!group.uses.is_empty()).then(|| use_table(&group));
        View::new(format!("{name} is in use"))
            .lead("A group can be deleted only when nothing refers to it.")
            .offering([Action::link(format!("Back to {name}"), &page)])
            .with(Card::default().with_all(roles).with_all(uses))
    };
    cx.ask(view, remove).await
}

async fn add_member(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (group, picker) = futures::try_join!(load(&cx, &name), choice::person(&cx))?;
    let form = Form::new(&cx, "Add member", [picker]).back(page_of(&name));
    let mut view = View::new(format!("Add member to {name}"));
    if !group.roles.is_empty() {
        view = view.lead(format!(
            "Members are administrators ({}), so only an owner can add one. A user without a \
             method needs an invitation afterwards.",
            role_names(&group)
        ));
    }
    cx.ask(view.with(Card::of(form)), async {
        let user = choice::chosen_person(cx.form())?;
        let added = cx.call(AddGroupMember { name: name.clone(), user: user.clone() }).await;
        added.map_err(|error| error.in_field("user"))?;
        cx.done(&page_of(&name), &format!("{user} added to {name}."))
    })
    .await
}

async fn remove_member(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let picker = choice::member(&cx, &name).await?;
    let form = Form::new(&cx, "Remove member", [picker]).back(page_of(&name));
    let view = View::new(format!("Remove member from {name}"))
        .lead("The user loses the group's access and roles immediately.");
    cx.ask(view.with(Card::of(form)), async {
        let user = choice::chosen_person(cx.form())?;
        let removed = cx.call(RemoveGroupMember { name: name.clone(), user: user.clone() }).await;
        removed.map_err(|error| error.in_field("user"))?;
        cx.done(&page_of(&name), &format!("{user} removed from {name}."))
    })
    .await
}

fn role_names(group: &GroupView) -> String {
    listed(group.roles.iter().map(|grant| &grant.role), "and")
}
