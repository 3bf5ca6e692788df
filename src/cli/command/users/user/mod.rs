//! `user …`: manages the users.

mod access;
mod access_pass;
pub(crate) mod aliases;
mod annotation;
mod attribute;
mod browsers;
mod bulk;
pub(crate) mod connections;
mod deleted;
mod entra;
mod exemption;
pub(crate) mod filter;
mod guesses;
pub(crate) mod history;
pub(crate) mod import;
pub(super) mod importer;
mod job;
mod moving;
mod new_groups;
mod standing;
mod verify;

use std::sync::LazyLock;

use clap::{Args, Subcommand};
use watchword_api::{
    AddUser, BlockSpec, BlockUser, BypassSpec, BypassUser, DeleteUser, Deletion, EditUser,
    ListUsers, PAGE_MAX, PinSpec, PinView, ReleaseUser, RemovePin, SetPin, ShowPersonalData,
    ShowUser, UnblockReason, UnblockUser, UnlinkUser, UserEdit, UserFilter, UserOrder,
    UserSourceView, UserSpec, UserState, UserView, WithdrawBypass,
};
use watchword_core::user::Method;

use crate::client::connection::Connection;
use crate::command::users::methods::detail;
use crate::command::users::user::aliases::AliasCommand;
use crate::command::users::user::attribute::UserAttributeArgs;
use crate::command::users::user::browsers::BrowserCommand;
use crate::command::users::user::entra::EntraCommand;
use crate::command::users::user::history::HistoryArgs;
use crate::command::users::user::import::ImportUsersArgs;
use crate::command::users::user::verify::VerifyArgs;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::{ask_new, ask_new_password};
use crate::terminal::output::{
    FormatArgs, Listing, Pages, counted, print_json, print_line, print_note, properties, table,
};
use crate::terminal::value_parser::{words, yes_or_no};
use crate::{Done, NodeArgs};

static ORDERS: LazyLock<[&str; UserOrder::ALL.len()]> =
    LazyLock::new(|| UserOrder::ALL.map(UserOrder::name));

#[derive(Subcommand)]
pub enum UserCommand {
    /// Add a user
    Add(AddUserArgs),
    /// Show a user's details
    Show(ShowUserArgs),
    /// List or search users
    List(ListUserArgs),
    /// Edit a user
    Edit(EditUserArgs),
    /// Disable a user
    #[command(after_help = "Example:\n  watchword user disable jo")]
    Disable(NameArgs),
    /// Enable a disabled user
    #[command(after_help = "Example:\n  watchword user enable jo")]
    Enable(NameArgs),
    /// Block a user and record the reason
    Block(BlockArgs),
    /// Unblock or unlock a user
    Unblock(UnblockArgs),
    /// List a user's VPN and network connections
    #[command(after_help = "Example:\n  watchword user connections jo")]
    Connections(connections::ConnectionArgs),
    /// End a user's VPN and network connections
    #[command(after_help = "Example:\n  watchword user disconnect jo\n\n\
        The user can reconnect unless you also block the account.")]
    Disconnect(connections::ConnectionArgs),
    /// Reset a user's guess budget after a password change
    ResetGuesses(guesses::ResetGuessesArgs),
    /// Grant or revoke a one-time bypass
    Bypass(BypassArgs),
    /// Show a user's effective access to each application
    Access(access::AccessArgs),
    /// Exempt a user from MFA for an application or a shared policy
    Exempt(exemption::ExemptArgs),
    /// Remove a user's exemption
    Unexempt(exemption::UnexemptArgs),
    /// List user exemptions
    Exemptions(exemption::ListExemptionArgs),
    /// Issue, show or revoke a temporary access pass
    Pass(access_pass::PassArgs),
    /// Verify a caller's identity
    Verify(VerifyArgs),
    /// Show the history of blocks, bypasses and app enrolments
    History(HistoryArgs),
    /// Set the PIN that is required with the user's second factor
    Pin(PinArgs),
    /// Manage a user's aliases (alternate sign-in names)
    #[command(subcommand)]
    Alias(AliasCommand),
    /// Manage a user's remembered browsers
    #[command(subcommand)]
    Browser(BrowserCommand),
    /// Manage a user's linked Microsoft Entra accounts
    #[command(subcommand)]
    Entra(EntraCommand),
    /// Add a note to a user, or remove one
    Note(annotation::NoteArgs),
    /// Protect a user from deletion by administrators and syncs
    Hold(annotation::HoldArgs),
    /// Release a user's hold
    #[command(after_help = "Example:\n  watchword user release jo\n\n\
        A deprovisioned user whose retention period is over is then deleted.")]
    Release(NameArgs),
    /// Find the users in a list of names
    Match(bulk::MatchArgs),
    /// Apply one action to many users
    Bulk(bulk::BulkArgs),
    /// Monitor, stop or undo imports and bulk operations
    #[command(subcommand)]
    Job(job::JobCommand),
    /// Convert a synced user to a local user
    #[command(after_help = "Example:\n  watchword user unlink jo\n\n\
        All user data is kept. The sync source no longer updates or disables the user.")]
    Unlink(NameArgs),
    /// Delete a user and all their methods
    Delete(DeleteArgs),
    /// List deleted users who can be restored
    Deleted(deleted::DeletedArgs),
    /// Restore a user who was deleted in the last 30 days
    Restore(deleted::RestoreArgs),
    /// Import users from a CSV file
    Import(ImportUsersArgs),
    /// Show the progress of the migration from the legacy MFA server
    Moving(moving::MovingArgs),
    /// Export a user's personal data as JSON
    #[command(after_help = "Example:\n  watchword user data jo > jo.json")]
    Data(NameArgs),
}

#[derive(Args)]
pub struct NameArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
}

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
#[command(after_help = "Example:\n  watchword user show jo --format json")]
pub struct ShowUserArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword user list --limit 20\n  watchword user list --search 'Miller, Bob'\n  \
    watchword user list --status unenrolled --group vpn --sort added"
)]
pub struct ListUserArgs {
    #[command(flatten)]
    filter: filter::FilterArgs,
    /// Sort order [default: username]
    #[arg(long, value_parser = words::<UserOrder>(ORDERS.as_slice()))]
    sort: Option<UserOrder>,
    /// Sort in descending order
    #[arg(long)]
    descending: bool,
    /// Start the list after this username
    #[arg(long, value_name = "USER")]
    after: Option<String>,
    /// Maximum number of users to list [default: all]
    #[arg(long)]
    limit: Option<usize>,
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

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user block jo --reason 'lost phone' --seconds 86400")]
pub struct BlockArgs {
    /// Username or alias
    user: String,
    /// Reason to record in the audit log
    #[arg(long)]
    reason: String,
    /// Block duration in seconds [default: until unblocked, or the block.days setting]
    #[arg(long)]
    seconds: Option<u64>,
    /// Keep the block until an administrator unblocks the user, even if block.days is set
    #[arg(long, conflicts_with = "seconds")]
    until_unblocked: bool,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user unblock jo --reason 'phone found'")]
pub struct UnblockArgs {
    /// Username or alias
    user: String,
    /// Reason to record in the audit log
    #[arg(long, default_value = "")]
    reason: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword user bypass jo --reason 'left the token at home'\n  \
                        watchword user bypass jo --withdraw"
)]
pub struct BypassArgs {
    /// Username or alias
    user: String,
    /// Reason to record in the audit log
    #[arg(long, required_unless_present = "withdraw")]
    reason: Option<String>,
    /// Revoke an unused bypass
    #[arg(long, conflicts_with_all = ["reason", "seconds"])]
    withdraw: bool,
    /// Seconds until an unused bypass expires [default: the bypass.seconds setting]
    #[arg(long)]
    seconds: Option<u64>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword user pin jo\n  watchword user pin jo --generate --temporary\n\n\
                        Users enter the PIN after the passcode (1234564711), in the app, or during a voice call followed by #.\n\
                        If there is no terminal, the PIN is read from standard input."
)]
pub struct PinArgs {
    /// Username or alias
    user: String,
    /// Generate a random PIN and print it
    #[arg(long, conflicts_with = "remove")]
    generate: bool,
    /// Require a PIN change at the next sign-in
    #[arg(long, conflicts_with = "remove")]
    temporary: bool,
    /// Remove the PIN
    #[arg(long)]
    remove: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: UserCommand) -> Done {
    match command {
        UserCommand::Add(args) => add(args),
        UserCommand::Show(args) => {
            args.format.print(&args.node.call(ShowUser { user: args.user })?.record, show)
        }
        UserCommand::List(args) => list(&args),
        UserCommand::Edit(args) => edit(args),
        UserCommand::Disable(args) => set_enabled(&args, false),
        UserCommand::Enable(args) => set_enabled(&args, true),
        UserCommand::Block(args) => {
            let body = BlockSpec {
                reason: args.reason,
                seconds: args.seconds,
                until_unblocked: args.until_unblocked,
            };
            let user = args.node.call(BlockUser { user: args.user, body })?;
            print_line(&format!(
                "{} blocked {}",
                user.username,
                user.block_detail.unwrap_or_default()
            ))
        }
        UserCommand::Unblock(UnblockArgs { user, reason, node }) => {
            let user = node.call(UnblockUser { user, query: UnblockReason { reason } })?;
            print_line(&format!("{} unblocked", user.username))?;
            guesses::print_remaining(&user.restrictions)
        }
        UserCommand::ResetGuesses(args) => guesses::reset(args),
        UserCommand::Connections(args) => connections::list(args),
        UserCommand::Disconnect(args) => connections::disconnect(args),
        UserCommand::Bypass(args) => bypass(args),
        UserCommand::Access(args) => access::run(args),
        UserCommand::Exempt(args) => exemption::add(args),
        UserCommand::Unexempt(args) => exemption::remove(args),
        UserCommand::Exemptions(args) => exemption::list(args),
        UserCommand::Pass(args) => access_pass::run(&args),
        UserCommand::Verify(args) => verify::run(&args),
        UserCommand::Moving(args) => moving::run(&args),
        UserCommand::Note(args) => annotation::note(args),
        UserCommand::Hold(args) => annotation::hold(args),
        UserCommand::Release(args) => {
            let user = args.node.call(ReleaseUser { user: args.user })?;
            print_line(&format!("hold released for {}", user.username))
        }
        UserCommand::Match(args) => bulk::show_matches(&args),
        UserCommand::Bulk(args) => bulk::run(args),
        UserCommand::Job(command) => job::run(command),
        UserCommand::Browser(command) => browsers::run(command),
        UserCommand::Entra(command) => entra::run(command),
        UserCommand::Unlink(args) => {
            let user = args.node.call(UnlinkUser { user: args.user })?;
            print_line(&format!(
                "{} converted to a local user (state: {})",
                user.username, user.state
            ))
        }
        UserCommand::Delete(args) => delete(&args),
        UserCommand::Deleted(args) => deleted::list(args),
        UserCommand::Restore(args) => deleted::restore(args),
        UserCommand::Alias(command) => aliases::run(command),
        UserCommand::History(args) => history::run(&args),
        UserCommand::Pin(args) => set_pin(&args),
        UserCommand::Import(args) => import::run(&args),
        UserCommand::Data(args) => {
            let data =
                args.node.call(ShowPersonalData { user: args.user, query: Default::default() })?;
            print_json(&data)
        }
    }
}

fn bypass(args: BypassArgs) -> Done {
    let BypassArgs { user, reason, seconds, node, .. } = args;
    let Some(reason) = reason else {
        let user = node.call(WithdrawBypass { user })?;
        return print_line(&format!("one-time bypass revoked for {}", user.username));
    };
    let user = node.call(BypassUser { user, body: BypassSpec { reason, seconds } })?;
    let until = user.bypass_until.unwrap_or_default();
    print_line(&format!("one-time bypass granted to {}, valid until {until}", user.username))
}

fn delete(args: &DeleteArgs) -> Done {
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
    print_line(&format!("{} {}", args.user, if args.erase { "erased" } else { "deleted" }))
}

fn add(args: AddUserArgs) -> Done {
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

fn edit(args: EditUserArgs) -> Done {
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

fn set_pin(args: &PinArgs) -> Done {
    let user = args.user.clone();
    if args.remove {
        let user = args.node.call(RemovePin { user })?;
        return print_line(&format!("PIN removed for {}", user.username));
    }
    let pin = if args.generate { None } else { Some(ask_new("PIN")?) };
    let spec = PinSpec { pin, temporary: args.temporary };
    let PinView { pin } = args.node.call(SetPin { user, body: spec })?;
    match args.generate {
        true => print_line(&pin),
        false => print_line(&format!("PIN set for {}", args.user)),
    }
}

fn set_enabled(args: &NameArgs, enabled: bool) -> Done {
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

fn list(args: &ListUserArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let mut pages = Pages::new(args.format, listed);
    let mut after = args.after.clone();
    loop {
        let left = args.limit.map_or(PAGE_MAX, |limit| limit.saturating_sub(pages.rows()));
        let wanted = left.min(PAGE_MAX);
        if wanted == 0 {
            break;
        }
        let query = UserFilter {
            after,
            limit: Some(wanted),
            sort: args.sort,
            descending: args.descending,
            ..args.filter.filter()
        };
        let page = node.call(ListUsers { query })?;
        after = page.next;
        if !pages.add(&page.items)? || after.is_none() {
            break;
        }
    }
    pages.end()
}

fn listed(users: &[UserView]) -> Listing {
    let mut table =
        table(&["USER", "FULL NAME", "STATE", "PASSWORD", "METHODS", "GROUPS", "SOURCE"])
            .sparing(&["PASSWORD", "SOURCE", "GROUPS"]);
    for user in users {
        let kinds = user.devices.iter().map(|device| device.kind.as_str());
        table.add_row([
            user.username.clone(),
            user.full_name.clone(),
            state_word(user).to_owned(),
            if user.has_password { "yes" } else { "no" }.to_owned(),
            kinds.collect::<Vec<_>>().join(", "),
            user.groups.join(", "),
            user.source.as_ref().map(|source| source.name.clone()).unwrap_or_default(),
        ]);
    }
    table
}

/// An expired or inactive user counts as enabled in JSON, where released programs know only four states.
pub(super) fn state_word(user: &UserView) -> &'static str {
    match user.state {
        UserState::Enabled if user.expired => "expired",
        UserState::Enabled if user.inactive_since.is_some() => "dormant",
        state => state.as_str(),
    }
}

fn show(user: &UserView) -> Listing {
    let state = match &user.state_detail {
        Some(detail) => format!("{} {detail}", user.state),
        None => state_word(user).to_owned(),
    };
    let devices: Vec<String> = user
        .devices
        .iter()
        .map(|device| format!("{} {} {} {}", device.id, device.kind, detail(device), device.label))
        .collect();
    let mut listing = properties([
        ("user", user.username.clone()),
        ("id", user.id.clone()),
        ("aliases", user.aliases.join(", ")),
        ("name in applications", user.application_name.clone().unwrap_or_default()),
        ("full name", user.full_name.clone()),
        ("email", user.mail.clone()),
        ("groups", user.groups.join(", ")),
        ("language", user.language.clone().unwrap_or_else(|| "default".to_owned())),
        ("state", state),
        ("valid until", user.valid_until.clone().unwrap_or_else(|| "no end date".to_owned())),
        (
            "password",
            match (user.has_password, user.password_temporary) {
                (false, _) => "no",
                (true, false) => "yes",
                (true, true) => "yes; must be changed at next sign-in",
            }
            .to_owned(),
        ),
        ("MS-CHAPv2", if user.mschap { "yes" } else { "no" }.to_owned()),
        (
            "PIN",
            match (user.has_pin, user.pin_expired) {
                (false, _) => "no",
                (true, false) => "yes",
                (true, true) => "yes; must be changed at next sign-in",
            }
            .to_owned(),
        ),
        ("default method", user.method.map_or("any method", Method::name).to_owned()),
        (
            "bypass",
            match (&user.bypass_until, &user.bypass_detail) {
                (Some(until), Some(detail)) => format!("until {until}: {detail}"),
                _ => "no".to_owned(),
            },
        ),
        (
            "failed attempts",
            format!(
                "{}, {}",
                counted(user.password_failures, "password"),
                counted(user.passcode_failures, "passcode")
            ),
        ),
        ("created", user.created.clone()),
        ("methods", devices.join("\n")),
    ]);
    for (name, values) in &user.attributes {
        listing.add_rows(
            values.iter().map(|value| ["attribute".to_owned(), format!("{name}={value}")]),
        );
    }
    standing::add_rows(&mut listing, user);
    guesses::add_rows(&mut listing, user);
    annotation::add_rows(&mut listing, user);
    if let Some(source) = &user.source {
        add_source(&mut listing, source);
    }
    if let Some(groups) = &user.local_groups {
        listing.add_row(["groups added manually", &groups.join(", ")]);
    }
    listing
}

/// Adds where a user comes from.
fn add_source(listing: &mut Listing, source: &UserSourceView) {
    let rule = source.rule.map(|number| format!(", rule {number}")).unwrap_or_default();
    listing.add_row(["sync source", &format!("{}{rule}", source.name)]);
    if !source.entry.is_empty() {
        listing.add_row(["entry", &source.entry]);
    }
    listing.add_row(["read-only", &source.read_only.join(", ")]);
    if let Some(left) = &source.left {
        let deletion = source.deletion.as_ref().map(|at| format!("; will be deleted at {at}"));
        listing.add_row(["deprovisioned", &format!("{left}{}", deletion.unwrap_or_default())]);
    }
}
