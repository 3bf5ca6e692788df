//! `directory outage …`: the outage plan, its drill and its emergencies.

use clap::{Args, Subcommand};
use watchword_api::{
    EndEmergency, ListOutageUsers, NoFields, OUTAGE_PLAN_RISK, OutagePlanSpec, OutagePlanView,
    OutageTrigger, OutageUser, OutageUserQuery, OutageUserStatus, RemoveOutagePlan, RunOutageDrill,
    SetOutagePlan, ShowOutagePlan, ShowUser, StartEmergency, quoted,
};

use crate::client::connection::Connection;
use crate::command::applications::test_login::converse;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{
    Format, FormatArgs, Listing, counted, print_exactly, print_line, print_note, properties, table,
};
use crate::terminal::value_parser::words;
use crate::{Done, Failure, NodeArgs};

#[derive(Subcommand)]
pub enum OutageCommand {
    /// Show a directory's outage plan and its latest emergency
    #[command(after_help = "Example:\n  watchword directory outage show corp")]
    Show(ShowArgs),
    /// Create or replace a directory's outage plan
    Set(SetArgs),
    /// Remove an outage plan, end its emergency and delete its password hashes
    #[command(after_help = "Example:\n  watchword directory outage remove corp")]
    Remove(RemoveArgs),
    /// List who could sign in during an emergency, and why the others could not
    Users(UsersArgs),
    /// Test one user's sign-in as during an emergency, without starting one
    Drill(DrillArgs),
    /// Start an emergency while no node reaches the directory
    Start(StartArgs),
    /// End an emergency now
    #[command(after_help = "Example:\n  watchword directory outage end corp")]
    End(Target),
}

#[derive(Args)]
pub struct Target {
    /// Directory name
    name: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
pub struct ShowArgs {
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
    watchword directory outage set corp --group on-call --application vpn\n\n\
    This replaces the whole plan: an omitted option returns to its default, and an omitted group loses its \
    password hashes.")]
pub struct SetArgs {
    #[command(flatten)]
    target: Target,
    /// Group whose members the plan covers; can be repeated
    #[arg(long = "group", value_name = "NAME", required = true)]
    groups: Vec<String>,
    /// RADIUS application that the plan covers; can be repeated
    #[arg(long = "application", value_name = "NAME", required = true)]
    applications: Vec<String>,
    /// How an emergency starts
    #[arg(long, value_name = "HOW", default_value = "manual", value_parser = words::<OutageTrigger>(&["manual", "automatic"]))]
    start: OutageTrigger,
    /// Maximum duration of an emergency, from 1 to 72 hours
    #[arg(long, value_name = "NUMBER", default_value_t = OutagePlanSpec::default().hours)]
    hours: u32,
    /// Lifetime of a stored password hash, from 1 to 90 days
    #[arg(long, value_name = "NUMBER", default_value_t = OutagePlanSpec::default().password_days)]
    password_days: u32,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct RemoveArgs {
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    yes: YesArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword directory outage users corp --status not-ready")]
pub struct UsersArgs {
    #[command(flatten)]
    target: Target,
    /// Consider only this application [default: all in the plan]
    #[arg(long, value_name = "NAME")]
    application: Option<String>,
    /// Only users who could sign in to at least one application, or to none
    #[arg(long, value_parser = words::<OutageUserStatus>(&["ready", "not-ready"]))]
    status: Option<OutageUserStatus>,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword directory outage drill corp jo\n\n\
    A valid passcode cannot be used again, and incorrect input counts as a failed attempt. In non-interactive \
    use, responses are read from standard input, one per line.")]
pub struct DrillArgs {
    #[command(flatten)]
    target: Target,
    /// Username
    user: String,
    /// Application; required if the plan has several
    #[arg(long, value_name = "NAME")]
    application: Option<String>,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword directory outage start corp\n\n\
    Run this on a node's host if administrators cannot sign in without the directory.")]
pub struct StartArgs {
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(super) fn run(command: OutageCommand) -> Done {
    match command {
        OutageCommand::Show(ShowArgs { target: Target { name, node }, format }) => {
            show(&node.call(ShowOutagePlan { name })?, format)
        }
        OutageCommand::Set(args) => set(args),
        OutageCommand::Remove(RemoveArgs { target: Target { name, node }, yes }) => {
            let node = Connection::open(&node)?;
            yes.confirm(|| {
                Ok(format!("Remove the outage plan of {name}, and delete its password hashes?"))
            })?;
            node.call(RemoveOutagePlan { name: name.clone() })?;
            print_line(&format!("outage plan of {name} removed"))
        }
        OutageCommand::Users(args) => users(args),
        OutageCommand::Drill(DrillArgs { target: Target { name, node }, user, application }) => {
            let node = Connection::open(&node)?;
            require_plan(&node, &name)?;
            node.call(ShowUser { user: user.clone() })?;
            converse(&user, application.as_deref(), |body| {
                node.call(RunOutageDrill { name: name.clone(), body })
            })
        }
        OutageCommand::Start(args) => start(args),
        OutageCommand::End(Target { name, node }) => {
            node.call(EndEmergency { name: name.clone() })?;
            print_line(&format!("emergency for {name} ended"))
        }
    }
}

fn show(view: &OutagePlanView, format: FormatArgs) -> Done {
    format.print(view, describe)?;
    match &view.emergency {
        Some(emergency) if format.format == Format::Table => print_exactly(&format!(
            "to see its sign-ins, run: watchword sign-ins --emergency --since {}",
            emergency.since
        )),
        Some(_) | None => Ok(()),
    }
}

fn set(args: SetArgs) -> Done {
    let SetArgs { target, groups, applications, start, hours, password_days, yes, format } = args;
    let body = OutagePlanSpec { groups, applications, start, hours, password_days };
    let node = Connection::open(&target.node)?;
    let before = node.call(ShowOutagePlan { name: target.name.clone() })?;
    let loss = before.hash_loss(&body);
    match &loss {
        Some(loss) if before.active_emergency().is_some() => yes.confirm_in_emergency(loss)?,
        Some(loss) => yes.ask(|| Ok(format!("{loss} Replace the plan?")))?,
        None => {}
    }
    let view = node.call(SetOutagePlan { name: target.name, body })?;
    format.print(&view, describe)?;
    if let Some(loss) = &loss {
        print_note(loss);
    }
    match view.active_emergency() {
        Some(emergency) if before.plan.is_some_and(|plan| plan.hours < hours) => {
            print_note(&format!(
                "the active emergency still ends at {}; for more time, end it and start another",
                emergency.until
            ))
        }
        None if format.format == Format::Table => print_note(&format!(
            "a user is ready after the next sign-in with the directory password; to check, run: \
             watchword directory outage users {}",
            quoted(&view.directory)
        )),
        Some(_) | None => {}
    }
    Ok(())
}

/// Fails before a command asks for anything.
fn require_plan(node: &Connection, name: &str) -> Done {
    if node.call(ShowOutagePlan { name: name.to_owned() })?.plan.is_some() {
        return Ok(());
    }
    Err(Failure::new(format!(
        "outage plan for {name} not found; to create one, which helps only in a later outage, run: \
         watchword directory outage set {} --group GROUP --application APPLICATION",
        quoted(name)
    )))
}

fn start(StartArgs { target: Target { name, node }, yes, format }: StartArgs) -> Done {
    let node = Connection::open(&node)?;
    require_plan(&node, &name)?;
    yes.confirm_reversible(&format!("{OUTAGE_PLAN_RISK} Start an emergency for {name}?"))?;
    format.print(&node.call(StartEmergency { name, body: NoFields {} })?, describe)
}

fn users(args: UsersArgs) -> Done {
    let UsersArgs { target, application, status, format } = args;
    let query = OutageUserQuery { application, status, ..OutageUserQuery::default() };
    let node = Connection::open(&target.node)?;
    let users = node.list(ListOutageUsers { name: target.name, query }, usize::MAX)?.items;
    format.print(&users, |users| listing(users))
}

fn listing(users: &[OutageUser]) -> Listing {
    let mut table = table(&["USER", "STATUS", "APPLICATIONS", "HASH EXPIRES", "REASON"]);
    table.add_rows(users.iter().map(|user| {
        [
            user.username.clone(),
            user.status.to_string(),
            user.applications.join(", "),
            user.password_expires.clone().unwrap_or_default(),
            user.reasons(),
        ]
    }));
    table
}

fn describe(view: &OutagePlanView) -> Listing {
    let mut rows = vec![("directory", view.directory.clone())];
    match &view.plan {
        Some(plan) => rows.extend([
            ("groups", plan.groups.join(", ")),
            ("applications", plan.applications.join(", ")),
            ("start", plan.start.to_string()),
            ("maximum duration", counted(plan.hours, "hour")),
            ("hash lifetime", counted(plan.password_days, "day")),
        ]),
        None => rows.push(("outage plan", "none".to_owned())),
    }
    let emergency = view.emergency.as_ref().map(|emergency| emergency.summary());
    rows.push(("emergency", emergency.unwrap_or_else(|| "none".to_owned())));
    properties(rows)
}
