//! `user add`, `edit`, `enable` and `disable`: writes a user's record.

use clap::Args;
use watchword_api::{AddUser, EditUser, UserEdit, UserSpec, UserView};

use super::attribute::UserAttributeArgs;
use super::view::show;
use super::{NameArgs, new_groups};
use crate::client::connection::Connection;
use crate::terminal::input::ask_new_password;
use crate::terminal::output::{FormatArgs, print_line, print_note};
use crate::terminal::value_parser::yes_or_no;
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword user add jo --full-name 'Jo Doe' --group vpn --password"
)]
pub struct AddUserArgs {
    /// Username
    user: String,
    /// Full name
    #[arg(long, default_value = "")]
    full_name: String,
    /// Email address
    #[arg(long, default_value = "")]
    mail: String,
    #[command(flatten)]
    attributes: UserAttributeArgs,
    /// Alias (alternate sign-in name); can be repeated
    #[arg(long = "alias", value_name = "NAME")]
    aliases: Vec<String>,
    /// Group to add the user to; can be repeated
    #[arg(long = "group", value_name = "GROUP")]
    groups: Vec<String>,
    /// Last day on which the user can sign in, as YYYY-MM-DD in the time zone of the user.time_zone setting
    /// [default: never]
    #[arg(long, value_name = "DATE")]
    valid_until: Option<String>,
    /// Two-letter language code [default: the user.language setting]
    #[arg(long)]
    language: Option<String>,
    /// Prompt for a local password, or read it from standard input if there is no terminal
    #[arg(long)]
    password: bool,
    /// Require a password change at the next portal or console sign-in
    #[arg(long, requires = "password")]
    temporary: bool,
    /// Allow MS-CHAPv2 sign-ins. This stores an NT hash of the password, which is easy to crack
    #[arg(long, requires = "password")]
    mschap: bool,
    /// Create the user in the disabled state
    #[arg(long)]
    disabled: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user edit jo --mail jo@example.org --password")]
pub struct EditUserArgs {
    /// Username or alias
    user: String,
    /// New username
    #[arg(long, value_name = "NAME")]
    rename: Option<String>,
    /// New full name
    #[arg(long)]
    full_name: Option<String>,
    /// New email address
    #[arg(long)]
    mail: Option<String>,
    #[command(flatten)]
    attributes: UserAttributeArgs,
    /// Group membership; can be repeated. Replaces the current groups, except those from a sync source
    #[arg(long = "group", value_name = "GROUP")]
    groups: Option<Vec<String>>,
    /// Remove the user from all groups, except those from a sync source
    #[arg(long, conflicts_with = "groups")]
    no_groups: bool,
    /// Last day on which the user can sign in, as YYYY-MM-DD in the time zone of the user.time_zone setting, or
    /// `never`
    #[arg(long, value_name = "DATE")]
    valid_until: Option<String>,
    /// New two-letter language code, or `any` to use the user.language setting
    #[arg(long)]
    language: Option<String>,
    /// Prompt for a new local password, or read it from standard input if there is no terminal
    #[arg(long)]
    password: bool,
    /// Require a password change at the next portal or console sign-in
    #[arg(long, requires = "password")]
    temporary: bool,
    /// Allow MS-CHAPv2 sign-ins. This stores an NT hash of the new password, which is easy to crack. A password set
    /// without this option cannot be used for MS-CHAPv2
    #[arg(long, value_name = "yes|no", value_parser = yes_or_no())]
    mschap: Option<bool>,
    /// Default method, used when no passcode is entered: app, call, text, passcode, passkey or any
    #[arg(long)]
    method: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(super) fn add(args: AddUserArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let new_groups = new_groups::NewGroups::among(&node, &args.groups);
    let spec = UserSpec {
        username: args.user,
        aliases: args.aliases,
        full_name: args.full_name,
        mail: args.mail,
        attributes: args.attributes.values(),
        groups: args.groups,
        valid_until: args.valid_until,
        language: args.language,
        password: args.password.then(ask_new_password).transpose()?,
        password_temporary: args.temporary,
        password_hash: None,
        mschap: args.mschap,
        nt_hash: None,
        disabled: args.disabled,
    };
    let user = node.call(AddUser { body: spec })?;
    new_groups.announce();
    args.format.print(&user, show)?;
    warn_if_expired(&user);
    if user.username.contains(['@', '\\']) {
        print_note(&format!(
            "another user has the same username, so both must include their domain when signing \
             in; this user signs in as {}",
            user.username
        ));
    }
    Ok(())
}

pub(super) fn edit(args: EditUserArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let new_groups = new_groups::NewGroups::among(&node, args.groups.as_deref().unwrap_or(&[]));
    let edit = UserEdit {
        username: args.rename,
        full_name: args.full_name,
        mail: args.mail,
        attributes: args.attributes.values(),
        groups: args.groups.or(args.no_groups.then(Vec::new)),
        valid_until: args.valid_until,
        language: args.language,
        enabled: None,
        password: args.password.then(ask_new_password).transpose()?,
        password_temporary: args.temporary.then_some(true),
        mschap: args.mschap,
        method: args.method,
    };
    let user = node.call(EditUser { user: args.user, body: edit })?.record;
    new_groups.announce();
    args.format.print(&user, show)?;
    warn_if_expired(&user);
    Ok(())
}

fn warn_if_expired(user: &UserView) {
    if user.expired {
        print_note(&format!(
            "warning: the end date is in the past, so {} cannot sign in",
            user.username
        ));
    }
}

pub(super) fn set_enabled(args: &NameArgs, enabled: bool) -> Done {
    let edit = UserEdit { enabled: Some(enabled), ..UserEdit::default() };
    let user = args.node.call(EditUser { user: args.user.clone(), body: edit })?.record;
    if enabled && user.inactive_since.is_some() {
        let name = &user.username;
        print_note(&format!(
            "{name} is still disabled for inactivity; run `watchword user unblock {name}`."
        ));
    }
    let word = if enabled { "enabled" } else { "disabled" };
    print_line(&format!("{} {word}", user.username))
}
