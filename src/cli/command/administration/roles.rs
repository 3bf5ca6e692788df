//! `role …` and `admin …`: what administrators may do, and who they are.

use clap::{Args, Subcommand};
use watchword_api::{
    AddAdministrator, AdministratorView, GrantView, GroupRoleView, ListAdministrators, ListRoles,
    PutRole, RemoveAdministrator, RemoveRole, RoleFilter, RoleSpec, RoleView, ShowUser,
};

use crate::terminal::output::print_note;
use crate::terminal::output::{CsvArgs, Listing, print_csv, print_line, table};
use crate::{Done, Failure, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum RoleCommand {
    /// List roles and their permissions
    #[command(after_help = "Example:\n  watchword role list")]
    List(ListArgs),
    /// Create a role or change its permissions
    Set(SetRoleArgs),
    /// Remove an unassigned role
    Remove(RemoveRoleArgs),
}

#[derive(Subcommand)]
pub enum AdminCommand {
    /// List administrators
    List(ListAdminArgs),
    /// Assign a role to a user
    Add(AddAdminArgs),
    /// Remove a user's roles
    Remove(RemoveAdminArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword role set onboarding users.edit logins.see\n\n\
                        For all available permissions, see the owner role in `watchword role \
                        list`.")]
pub struct SetRoleArgs {
    /// Role name
    role: String,
    /// Permissions to grant
    #[arg(required = true, value_name = "PERMISSION")]
    permissions: Vec<String>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword admin list\n  watchword admin list --csv > administrators.csv\n\n\
                        For who had which role during a period, run: watchword report evidence"
)]
pub struct ListAdminArgs {
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    file: CsvArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword role remove onboarding")]
pub struct RemoveRoleArgs {
    /// Role name
    role: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword admin add ann --role owner\n  \
                  watchword admin add bob --role helpdesk --group sales --group support")]
pub struct AddAdminArgs {
    /// Username
    user: String,
    /// Role to assign: owner, administrator, helpdesk, auditor or a custom role
    #[arg(long)]
    role: String,
    /// Scope the role to members of this group; may be repeated [default: all users]
    #[arg(long = "group", value_name = "GROUP")]
    groups: Vec<String>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword admin remove bob --role helpdesk")]
pub struct RemoveAdminArgs {
    /// Username
    user: String,
    /// Role to remove [default: all of the user's roles]
    #[arg(long)]
    role: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run_role(command: RoleCommand) -> Done {
    match command {
        RoleCommand::List(args) => {
            let roles = args.node.call(ListRoles {})?;
            args.format.print(&roles, |roles| list_roles(roles))
        }
        RoleCommand::Set(SetRoleArgs { role, permissions, node }) => {
            node.call(PutRole { body: RoleSpec { name: role.clone(), permissions } })?;
            print_line(&format!("role {role} saved"))
        }
        RoleCommand::Remove(RemoveRoleArgs { role, node }) => {
            node.call(RemoveRole { name: role.clone() })?;
            print_line(&format!("role {role} removed"))
        }
    }
}

pub fn run_admin(command: AdminCommand) -> Done {
    match command {
        AdminCommand::List(ListAdminArgs { list: args, file }) => {
            let all = args.node.call(ListAdministrators {})?;
            if let Some(dialect) = file.dialect() {
                let rows = all.iter().flat_map(AdministratorView::csv_rows);
                return print_csv(dialect, AdministratorView::CSV_HEADINGS, rows);
            }
            args.format.print(&all, |all| {
                let mut table = table(&["USER", "FULL NAME", "ROLES"]);
                for one in all {
                    table.add_row([one.username.clone(), one.full_name.clone(), all_roles(one)]);
                }
                table
            })
        }
        AdminCommand::Add(AddAdminArgs { user, role, groups, node }) => {
            let all = node.call(AddAdministrator { user, body: GrantView { role, groups } })?;
            if all.invitation_revoked {
                print_note(&format!(
                    "the user's pending invitation was revoked because a role was assigned; to \
                     send a new one, run: watchword method invite {}",
                    watchword_api::quoted(&all.username)
                ));
            }
            print_line(&format!("roles assigned to {}: {}", all.username, all_roles(&all)))
        }
        AdminCommand::Remove(RemoveAdminArgs { user, role, node }) => {
            // Somebody who gives up their own role could not ask afterwards.
            let mut kept = group_roles(&node, &user)?;
            kept.retain(|kept| role.as_ref().is_none_or(|role| kept.grant.role == *role));
            let query = RoleFilter { role: role.clone() };
            node.call(RemoveAdministrator { user: user.clone(), query })?;
            crate::command::monitoring::review::offer_for_user(&user);
            if !kept.is_empty() {
                let kept = kept.iter().map(inherited).collect::<Vec<_>>().join(", ");
                return print_line(&format!("direct assignment removed; {user} still has {kept}"));
            }
            print_line(&match role {
                Some(role) => format!("{user} no longer has the role {role}"),
                None => format!("{user} is no longer an administrator"),
            })
        }
    }
}

/// The roles that `user` has as a member of groups.
fn group_roles(node: &NodeArgs, user: &str) -> Result<Vec<GroupRoleView>, Failure> {
    let mut all = node.call(ListAdministrators {})?;
    all.retain(|one| !one.group_roles.is_empty());
    if all.is_empty() {
        return Ok(Vec::new());
    }
    // The node knows who is meant by another spelling.
    let name = node.call(ShowUser { user: user.to_owned() })?.record.username;
    Ok(all.into_iter().filter(|one| one.username == name).flat_map(|one| one.group_roles).collect())
}

fn all_roles(administrator: &AdministratorView) -> String {
    let direct = Some(described(&administrator.roles)).filter(|roles| !roles.is_empty());
    let all = direct.into_iter().chain(administrator.group_roles.iter().map(inherited));
    all.collect::<Vec<_>>().join(", ")
}

/// Such as `helpdesk for sales (via group Support)`.
fn inherited(role: &GroupRoleView) -> String {
    format!("{} (via group {})", described(std::slice::from_ref(&role.grant)), role.via)
}

/// The roles of one user or group: `helpdesk for sales and support, auditor`.
pub(crate) fn described(roles: &[GrantView]) -> String {
    let one = |grant: &GrantView| match grant.groups.as_slice() {
        [] => grant.role.clone(),
        groups => format!("{} for {}", grant.role, groups.join(" and ")),
    };
    roles.iter().map(one).collect::<Vec<_>>().join(", ")
}

fn list_roles(roles: &[RoleView]) -> Listing {
    let mut table = table(&["ROLE", "PERMISSIONS", "DESCRIPTION"]);
    for role in roles {
        table.add_row([&role.name, &role.permissions.join(", "), role.description()]);
    }
    table
}
