//! `group …`: local and synced groups, their members and their roles.

use clap::{Args, Subcommand};
use watchword_api::{
    AddGroup, AddGroupRole, EditGroupMembers, GROUP_MEMBER_EDITS_MAX, GrantView,
    GroupExemptionView, GroupLinkSpec, GroupMembersEdit, GroupOrder, GroupQuery, GroupSpec,
    GroupSyncOutcome, GroupSyncResult, GroupSyncSpec, GroupView, LinkGroup, ListGroups, ListUsers,
    RemoveGroup, RemoveGroupRole, RenameGroup, RoleFilter, ShowGroup, SyncGroups, UserFilter,
    UserView, listed, quoted,
};

use crate::client::connection::Connection;
use crate::command::administration::roles::described;
use crate::command::users::user::view::state_word;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{
    FormatArgs, Listing, counted, print_line, print_note, properties, table,
};
use crate::terminal::value_parser::words;
use crate::{Done, Failure, NodeArgs};

#[derive(Subcommand)]
pub enum GroupCommand {
    /// Create a local group
    #[command(after_help = "Example:\n  watchword group add Contractors")]
    Add(GroupArgs),
    /// List groups
    List(ListGroupArgs),
    /// Show a group and where it is used
    #[command(after_help = "Example:\n  watchword group show VPN-Users")]
    Show(ShowGroupArgs),
    /// Rename a group wherever it is used
    #[command(after_help = "Example:\n  watchword group rename Contractors Partners")]
    Rename {
        #[command(flatten)]
        target: GroupArgs,
        /// New name; applications that receive group names get it, too
        new_name: String,
    },
    /// Delete a group that is not in use
    #[command(after_help = "Example:\n  watchword group remove Contractors")]
    Remove {
        #[command(flatten)]
        target: GroupArgs,
        #[command(flatten)]
        yes: YesArgs,
    },
    /// List a group's members
    #[command(after_help = "Example:\n  watchword group members VPN-Users")]
    Members(ShowGroupArgs),
    /// Add users to a group
    #[command(after_help = "Example:\n  watchword group add-member Contractors ann bob")]
    AddMember(MemberArgs),
    /// Remove users from a group
    #[command(after_help = "Example:\n  watchword group remove-member Contractors bob")]
    RemoveMember(MemberArgs),
    /// Sync groups from a directory, including nested members
    Sync(SyncGroupArgs),
    /// Convert a group that a sync rule fills, or repair a missing group
    Link(LinkGroupArgs),
    /// Assign a role to a group's members, or remove it
    Role(GroupRoleArgs),
}

#[derive(Args)]
pub struct GroupArgs {
    /// Group name (case-sensitive)
    group: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
pub struct ShowGroupArgs {
    #[command(flatten)]
    target: GroupArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword group list\n  \
                        watchword group list --source corp --sort enrolled")]
pub struct ListGroupArgs {
    /// Only groups with all these words in their name
    #[arg(long, value_name = "WORDS")]
    search: Option<String>,
    /// Only groups from this sync source
    #[arg(long)]
    source: Option<String>,
    /// Sort by this column [default: name]
    #[arg(long, value_parser = words::<GroupOrder>(
        &["name", "source", "members", "enrolled", "applications", "role"]
    ))]
    sort: Option<GroupOrder>,
    /// Reverse the sort order
    #[arg(long)]
    descending: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct MemberArgs {
    #[command(flatten)]
    target: GroupArgs,
    /// Usernames
    #[arg(required = true, value_name = "USER")]
    users: Vec<String>,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword group sync corp VPN-Users Finance\n  \
                        watchword group sync corp Berlin/Sales\n\n\
                        Sync rules still decide which users are synced.")]
pub struct SyncGroupArgs {
    /// Sync source name
    source: String,
    /// Directory groups, each by name, path or distinguished name
    #[arg(required = true, value_name = "GROUP")]
    groups: Vec<String>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword group link vpn corp\n  \
                        watchword group link VPN-Users corp VPN-Users\n\n\
                        The group keeps its name, access and roles. All synced members of the \
                        source's group get them.")]
pub struct LinkGroupArgs {
    #[command(flatten)]
    target: GroupArgs,
    /// Sync source name
    source: String,
    /// The source's group, by name, path or distinguished name [default: the group of the sync
    /// rule that fills GROUP]
    source_group: Option<String>,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword group role Support helpdesk\n  \
                        watchword group role Support helpdesk --scope Sales\n  \
                        watchword group role Support helpdesk --remove")]
pub struct GroupRoleArgs {
    #[command(flatten)]
    target: GroupArgs,
    /// Role: administrator, helpdesk, auditor or a custom role
    role: String,
    /// Scope the role to members of this group; may be repeated [default: all users]
    #[arg(long, value_name = "GROUP", conflicts_with = "remove")]
    scope: Vec<String>,
    /// Remove the role from the group
    #[arg(long)]
    remove: bool,
}

pub fn run(command: GroupCommand) -> Done {
    match command {
        GroupCommand::Add(GroupArgs { group, node }) => {
            let added = node.call(AddGroup { body: GroupSpec { name: group } })?;
            print_line(&format!("group {} created", added.name))
        }
        GroupCommand::List(args) => list(args),
        GroupCommand::Show(ShowGroupArgs { target, format }) => {
            format.print(&target.node.call(ShowGroup { name: target.group })?, show)
        }
        GroupCommand::Rename { target: GroupArgs { group, node }, new_name } => {
            let body = GroupSpec { name: new_name };
            let renamed = node.call(RenameGroup { name: group.clone(), body })?;
            print_line(&format!("group {group} renamed to {}", renamed.name))
        }
        GroupCommand::Remove { target: GroupArgs { group, node }, yes } => {
            yes.confirm(|| {
                let members = node.call(ShowGroup { name: group.clone() })?.members;
                Ok(format!("Delete group {group}, which has {}?", counted(members, "member")))
            })?;
            node.call(RemoveGroup { name: group.clone() })?;
            print_line(&format!("group {group} deleted"))
        }
        GroupCommand::Members(args) => members(args),
        GroupCommand::AddMember(args) => {
            edit_members(args, "a member", |add| GroupMembersEdit { add, remove: Vec::new() })
        }
        GroupCommand::RemoveMember(args) => edit_members(args, "no longer a member", |remove| {
            GroupMembersEdit { add: Vec::new(), remove }
        }),
        GroupCommand::Sync(args) => sync(args),
        GroupCommand::Link(args) => link(args),
        GroupCommand::Role(args) => role(args),
    }
}

fn list(ListGroupArgs { search, source, sort, descending, node, format }: ListGroupArgs) -> Done {
    let query =
        GroupQuery { q: search, source, enrolled: true, sort, descending, ..GroupQuery::default() };
    let groups = Connection::open(&node)?.list(ListGroups { query }, usize::MAX)?.items;
    format.print(&groups, |groups| {
        let heads =
            ["GROUP", "SOURCE", "MEMBERS", "ENROLLED", "APPLICATIONS", "EXEMPT AT", "ROLES"];
        let mut table = table(&heads).sparing(&["ROLES", "EXEMPT AT", "APPLICATIONS"]);
        for group in groups {
            table.add_row([
                group.name.clone(),
                source_of(group),
                group.members.to_string(),
                group.enrolled_percent().map(|share| format!("{share}%")).unwrap_or_default(),
                listed(group.applications(), "and"),
                listed(group.exemptions.iter().map(|exemption| &exemption.application), "and"),
                described(&group.roles),
            ]);
        }
        table
    })
}

fn source_of(group: &GroupView) -> String {
    match &group.origin {
        Some(origin) if origin.missing => format!("{} (missing)", origin.source),
        Some(origin) => origin.source.clone(),
        None => "local".to_owned(),
    }
}

/// The group in the source. Empty for a local group.
fn origin_of(group: &GroupView) -> &str {
    group.origin.as_ref().map_or("", |it| if it.dn.is_empty() { &it.name } else { &it.dn })
}

fn show(group: &GroupView) -> Listing {
    let exemption = |exemption: &GroupExemptionView| match &exemption.until {
        Some(until) => format!("{} until {until}", exemption.application),
        None => exemption.application.clone(),
    };
    let uses: Vec<_> = group.uses.iter().map(|place| place.description.as_str()).collect();
    let waiting = Some(group.waiting).filter(|waiting| *waiting > 0);
    properties([
        ("group", group.name.clone()),
        ("id", group.id.clone().unwrap_or_default()),
        ("source", source_of(group)),
        ("source group", origin_of(group).to_owned()),
        ("enabled members", group.members.to_string()),
        ("not enrolled", group.unenrolled().to_string()),
        ("pending removal", waiting.map(|count| count.to_string()).unwrap_or_default()),
        ("roles", described(&group.roles)),
        ("exempt at", group.exemptions.iter().map(exemption).collect::<Vec<_>>().join("\n")),
        ("used by", uses.join("\n")),
    ])
}

fn members(ShowGroupArgs { target: GroupArgs { group, node }, format }: ShowGroupArgs) -> Done {
    let node = Connection::open(&node)?;
    // A mistyped name must not pass for an empty group.
    let name = node.call(ShowGroup { name: group })?.name;
    let query = UserFilter { group: Some(name), ..UserFilter::default() };
    format.print(&node.list(ListUsers { query }, usize::MAX)?.items, |users| {
        let mut table = table(&["USER", "FULL NAME", "STATE", "METHODS", "SOURCE"]);
        for user @ UserView { username, full_name, devices, source, .. } in users {
            let methods: Vec<_> = devices.iter().map(|device| device.kind.as_str()).collect();
            let source = source.as_ref().map_or("", |source| source.name.as_str());
            table.add_row([
                username.as_str(),
                full_name,
                state_word(user),
                &methods.join(", "),
                source,
            ]);
        }
        table
    })
}

fn edit_members(
    MemberArgs { target: GroupArgs { group, node }, users }: MemberArgs,
    result: &str,
    edit: fn(Vec<String>) -> GroupMembersEdit,
) -> Done {
    let node = Connection::open(&node)?;
    for users in users.chunks(GROUP_MEMBER_EDITS_MAX) {
        node.call(EditGroupMembers { name: group.clone(), body: edit(users.to_vec()) })?;
        users.iter().try_for_each(|user| print_line(&format!("{user} is {result} of {group}")))?;
    }
    Ok(())
}

fn sync(SyncGroupArgs { source, groups, node, format }: SyncGroupArgs) -> Done {
    let body = GroupSyncSpec { source: source.clone(), groups };
    let results = node.call(SyncGroups { body })?.groups;
    format.print(&results, |results| {
        let mut table = table(&["GROUP", "RESULT", "DIRECTORY GROUP"]);
        for GroupSyncResult { name, outcome, dn, .. } in results {
            let outcome = match outcome {
                GroupSyncOutcome::Added => "added",
                GroupSyncOutcome::AlreadySynced => "already synced",
                GroupSyncOutcome::Convertible => "not added",
            };
            table.add_row([name.as_str(), outcome, dn.as_str()]);
        }
        table
    })?;
    let mut skipped = 0_usize;
    for GroupSyncResult { outcome, name, dn, namesake, .. } in &results {
        let link = |name: &str| {
            format!("watchword group link {} {} {}", quoted(name), quoted(&source), quoted(dn))
        };
        // A namesake that this command has synced must keep its own link.
        if let Some(namesake) = namesake
            && results.iter().all(|other| other.name != *namesake)
        {
            print_note(&format!(
                "another group is called {namesake}, so this one was added as {name} and does not \
                 get that group's access; to link the existing group instead, run: {}",
                link(namesake)
            ));
        }
        if *outcome == GroupSyncOutcome::Convertible {
            skipped += 1;
            print_note(&format!(
                "a sync rule fills group {name}; to convert it, run: {}",
                link(name)
            ));
        }
    }
    if results.iter().any(|result| result.outcome == GroupSyncOutcome::Added) {
        print_sync_hint(&source);
    }
    if skipped > 0 {
        return Err(Failure::new(format!("{} not added", counted(skipped, "group"))));
    }
    Ok(())
}

fn link(LinkGroupArgs { target, source, source_group }: LinkGroupArgs) -> Done {
    let body = GroupLinkSpec { source: source.clone(), group: source_group };
    let node = Connection::open(&target.node)?;
    let query = GroupQuery { source: Some(source.clone()), ..GroupQuery::default() };
    let synced = node.list(ListGroups { query }, usize::MAX)?.items;
    let group = node.call(LinkGroup { name: target.group, body })?;
    print_line(&format!("group {} linked to {} in {source}", group.name, origin_of(&group)))?;
    let origin_id = |group: &GroupView| group.origin.as_ref().map(|origin| origin.id.clone());
    for double in synced.iter().filter(|it| it.id != group.id && origin_id(it) == origin_id(&group))
    {
        print_line(&format!("group {}, which was synced from it, deleted", double.name))?;
    }
    if group.applications().next().is_some() {
        print_note(&format!("its members get access to {}", listed(group.applications(), "and")));
    }
    print_sync_hint(&source);
    Ok(())
}

fn print_sync_hint(source: &str) {
    print_note(&format!(
        "members are updated when the sync finishes; to wait for it, run: watchword sync run {}",
        quoted(source)
    ));
}

fn role(GroupRoleArgs { target, role, scope, remove }: GroupRoleArgs) -> Done {
    let GroupArgs { group: name, node } = target;
    if remove {
        let query = RoleFilter { role: Some(role.clone()) };
        node.call(RemoveGroupRole { name: name.clone(), query })?;
        return print_line(&format!("group {name} no longer has the role {role}"));
    }
    let group = node.call(AddGroupRole { name, body: GrantView { role, groups: scope } })?;
    if group.unenrolled() > 0 {
        print_note(&format!(
            "{} without a method will need a new invitation, because an administrator cannot enrol \
             with a password alone; to list them, run: watchword user list --group {} --status \
             unenrolled",
            counted(group.unenrolled(), "member"),
            quoted(&group.name)
        ));
    }
    print_line(&format!("roles assigned to group {}: {}", group.name, described(&group.roles)))
}
