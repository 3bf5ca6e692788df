//! Roles: what each allows, and those that owners make themselves.

use std::collections::BTreeSet;

use watchword_api::{
    ListAdministrators, ListRoles, Permission, PutRole, RemoveRole, RoleSpec, RoleView,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Field, Form, Table, View, counted, sentence};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// What a permission allows, in the words of the console.
fn words(permission: Permission) -> &'static str {
    match permission {
        Permission::SeeUsers => "View users and tokens",
        Permission::HelpUsers => "Perform help desk tasks (unlock, bypass, invite)",
        Permission::EditUsers => "Add, edit and delete users and tokens",
        Permission::ReadKeys => "Export token secret keys",
        Permission::SeeLogins => "View the sign-in log",
        Permission::SeeClients => "View applications",
        Permission::EditClients => "Manage applications",
        Permission::SeeDirectories => "View and test directories",
        Permission::EditDirectories => "Manage directories",
        Permission::SeeProviders => "View providers and SMTP servers",
        Permission::EditProviders => "Manage providers and SMTP servers",
        Permission::SeeSettings => "View settings",
        Permission::EditSettings => "Manage settings",
        Permission::SeeNodes => "View nodes",
        Permission::EditNodes => "Add, edit and remove nodes",
        Permission::BackUp => "Create backups (includes all secrets)",
        Permission::SeeChanges => "View the audit log",
        Permission::SeeAdministrators => "View administrators and roles",
        Permission::EditAdministrators => "Assign any role to any user",
        Permission::LogUsersIn => "Authenticate users (as an application)",
        Permission::Provision => "Provision users with SCIM",
        Permission::MirrorBackups => "Copy encrypted backups (as a mirror)",
    }
}

/// What the permissions with these names allow.
pub(crate) fn permissions_in_words<'a>(names: impl Iterator<Item = &'a str>) -> String {
    let allowed = names.filter_map(Permission::parse).map(words);
    allowed.collect::<Vec<_>>().join(". ")
}

/// A tick for each permission that `is_offered`. `now` has the names of those that are ticked.
pub(crate) fn permission_ticks(now: &[String], is_offered: impl Fn(Permission) -> bool) -> Field {
    let all = Permission::ALL.into_iter().filter(|one| is_offered(*one));
    Field::ticks("permissions", "Permissions", all.map(|one| (one.name(), words(one), one.name())))
        .hint("Each manage permission includes the corresponding view permission.")
        .value(now.join("\n"))
}

/// The permissions that [`permission_ticks`] was sent with.
pub(crate) fn ticked_permissions(form: &FormData) -> Result<Vec<String>, PageError> {
    let ticked = Some(form.ticked("permissions")).filter(|ticked| !ticked.is_empty());
    ticked
        .ok_or_else(|| PageError::refused("select at least one permission").in_field("permissions"))
}

/// What a role is for, or else what it allows.
pub(in crate::console) fn describe(role: &RoleView) -> String {
    match role.description() {
        "" => sentence(&permissions_in_words(role.permissions.iter().map(String::as_str))),
        purpose => sentence(purpose),
    }
}

pub(super) fn card(cx: &ConsoleRequest, roles: &[RoleView]) -> Card {
    let may_change = cx.may::<PutRole>();
    let row = |role: &RoleView| {
        let link = |label: &str, page: &str, key: &str| {
            let to = address(&format!("administrators/{page}"), [(key, &*role.name)]);
            Action::link(label, to).about(format!("role {}", role.name))
        };
        let actions = match role.built_in {
            true => vec![link("Copy", "role", "like")],
            false => vec![
                link("Edit", "role", "name"),
                link("Remove", "remove-role", "name").dangerous(),
            ],
        };
        vec![
            Cell::text(&role.name).note(if role.built_in { "Built-in" } else { "" }),
            Cell::text(describe(role)),
            Cell::actions(actions.into_iter().filter(|_| may_change)),
        ]
    };
    Card::new("Roles")
        .offering(Action::link("Create role", "administrators/role").when(may_change))
        .with(Table::new(&["Role", "Description", "Actions"], roles.iter().map(row)).sortable(cx))
}

/// Makes a role, perhaps `like` another one, or changes the one with the `name` in the address.
pub(super) async fn put(cx: ConsoleRequest) -> PageResult {
    let (roles, administrators) =
        futures::try_join!(cx.call(ListRoles {}), cx.call(ListAdministrators {}))?;
    let find = |name: &str| roles.iter().find(|role| role.name == name);
    let edited = cx.query.given("name");
    let model = edited.or(cx.query.given("like")).map(|name| {
        find(name).ok_or_else(|| PageError::NotFound(format!("Role {name} not found.")))
    });
    let now = model.transpose()?.map(|role| role.permissions.as_slice()).unwrap_or_default();
    let ticks = permission_ticks(now, |one| {
        !matches!(one, Permission::Provision | Permission::MirrorBackups)
            || now.iter().any(|name| name == one.name())
    });
    let (view, fields) = match edited {
        Some(name) => {
            let holders = administrators.iter().filter(|one| {
                let inherited = one.group_roles.iter().map(|role| &role.grant);
                one.roles.iter().chain(inherited).any(|grant| grant.role == name)
            });
            let holders = counted(holders.count() as u64, "user has", "users have");
            let lead = format!("{holders} this role. Changes take effect immediately.");
            (View::new(format!("Edit role: {name}")).lead(lead), vec![ticks])
        }
        None => {
            let name = Field::text("name", "Name").required();
            (View::new("Create role"), vec![name, ticks])
        }
    };
    let (form, edit) = match edited {
        Some(_) => Form::editing(&cx, fields),
        None => (Form::new(&cx, "Save", fields), Default::default()),
    };
    cx.ask(view.with(Card::of(form.back("administrators"))), async {
        edit.changes(cx.form())?;
        let name = edited.unwrap_or(cx.form().get("name"));
        let permissions = ticked_permissions(cx.form())?;
        // The nodes would replace that role. If it is the same, this is a second copy of the form.
        if edited.is_none() && find(name).is_some_and(|role| !allows_just(role, &permissions)) {
            return Err(
                PageError::refused(format!("role {name:?} already exists")).in_field("name")
            );
        }
        cx.call(PutRole { body: RoleSpec { name: name.to_owned(), permissions } }).await?;
        cx.done("administrators", &format!("Role {name} saved."))
    })
    .await
}

fn allows_just(role: &RoleView, ticked: &[String]) -> bool {
    let with_implied = |names: &[String]| -> BTreeSet<Permission> {
        let all = names.iter().filter_map(|name| Permission::parse(name));
        all.flat_map(|one| one.implied().iter().copied().chain([one])).collect()
    };
    with_implied(&role.permissions) == with_implied(ticked)
}

pub(super) async fn remove(cx: ConsoleRequest) -> PageResult {
    let name = cx.query.get("name");
    let what = "A role can be removed only if it is not assigned to any user or group.";
    cx.ask(
        cx.warning(format!("Remove role {name}?"), what, "Remove role", "administrators"),
        async {
            cx.call(RemoveRole { name: name.to_owned() }).await?;
            cx.done("administrators", &format!("Role {name} removed."))
        },
    )
    .await
}
