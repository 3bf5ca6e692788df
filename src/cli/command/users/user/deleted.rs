//! `user delete`, `user deleted` and `user restore`.

use clap::Args;
use watchword_api::{
    DeleteUser, DeletedUserQuery, Deletion, ListDeletedUsers, PAGE_MAX, RestoreSpec, RestoreUser,
    ShowUser, UserView, listed,
};

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{Format, counted, print_json, print_line, print_note, table};
use crate::{Done, ListArgs, NodeArgs};

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user delete jo\n\n\
                  Without --erase, `user restore` can undo this for 30 days. To deny access \
                  temporarily, use `user disable` or `user block` instead.")]
pub struct DeleteArgs {
    /// Username or alias
    user: String,
    /// Also erase the user from the sign-in log and audit log on all nodes
    #[arg(long)]
    erase: bool,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user deleted --search smith")]
pub struct DeletedArgs {
    /// Filter by username, full name or email address
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    #[command(flatten)]
    output: ListArgs,
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword user restore jo\n  watchword user restore jo --username jo.old\n\n\
    The user gets their methods, password, groups, roles and exemptions back, but no sessions."
)]
pub struct RestoreArgs {
    /// Former username, or the ID from `user deleted`
    user: String,
    /// New username, if another user has the former one
    #[arg(long, value_name = "NAME")]
    username: Option<String>,
    #[command(flatten)]
    output: ListArgs,
}

pub(super) fn delete(args: &DeleteArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let question = || {
        let found = node.call(ShowUser { user: args.user.clone() });
        if let (true, Err(_)) = (args.erase, &found) {
            return Ok(format!("Erase all records of the deleted user {}?", args.user));
        }
        let UserView { username, full_name, devices, .. } = found?.record;
        let who = match full_name.is_empty() {
            true => username,
            false => format!("{username} ({full_name})"),
        };
        let devices = counted(devices.len(), "method");
        Ok(match args.erase {
            true => format!("Delete user {who} and erase all their records?"),
            false => format!("Delete user {who} and {devices}?"),
        })
    };
    if args.erase {
        args.yes.confirm(question)?
    } else {
        args.yes.ask(question)?
    }
    node.call(DeleteUser { user: args.user.clone(), query: Deletion { erase: args.erase } })?;
    if args.erase {
        print_note(
            "mentions of the user in other users' notes and reasons remain, \
             also in the audit log; so do the user's changes as an administrator",
        );
    }
    print_line(&format!("{} {}", args.user, if args.erase { "erased" } else { "deleted" }))
}

pub(super) fn list(DeletedArgs { search, output }: DeletedArgs) -> Done {
    let users = output
        .node
        .call(ListDeletedUsers { query: DeletedUserQuery { search, limit: Some(PAGE_MAX) } })?;
    if users.len() == PAGE_MAX {
        print_note(&format!("showing the latest {PAGE_MAX}; to find others, use --search"));
    }
    output.format.print(&users, |users| {
        let mut rows = table(&[
            "USERNAME",
            "FULL NAME",
            "EMAIL",
            "GROUPS",
            "METHODS",
            "DELETED",
            "RESTORABLE UNTIL",
            "ID",
        ])
        .sparing(&["RESTORABLE UNTIL", "METHODS"]);
        for user in users {
            let methods = user.methods.to_string();
            rows.add_row([
                &user.username,
                &user.full_name,
                &user.mail,
                &user.groups.join(", "),
                &methods,
                &user.deleted,
                &user.restorable_until,
                &user.id,
            ]);
        }
        rows
    })
}

pub(super) fn restore(RestoreArgs { user, username, output }: RestoreArgs) -> Done {
    let restored = output.node.call(RestoreUser { user, body: RestoreSpec { username } })?;
    if !restored.not_restored.is_empty() {
        print_note(&format!("not restored: {}", listed(&restored.not_restored, "and")));
    }
    let user = &restored.user;
    match output.format.format {
        Format::Json => print_json(&restored),
        Format::Table => print_line(&format!(
            "{} restored with {}",
            user.username,
            counted(user.devices.len(), "method")
        )),
    }
}
