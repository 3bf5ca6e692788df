//! `user deleted` and `user restore`.

use clap::Args;
use watchword_api::{
    DeletedUserQuery, ListDeletedUsers, PAGE_MAX, RestoreSpec, RestoreUser, listed,
};

use crate::terminal::output::{Format, counted, print_json, print_line, print_note, table};
use crate::{Done, ListArgs};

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
