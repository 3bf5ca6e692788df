//! `drill …`: proves that gateways fail over.

use std::time::Duration;

use clap::{ArgGroup, Args, Subcommand};
use watchword_api::{
    DrillSpec, DrillView, ListDrills, MemberQuery, ShowDrill, StartDrill, StopDrill,
};
use watchword_base::clock::in_words;

use super::members::id_of;
use crate::client::connection::Connection;
use crate::terminal::output::{
    CsvArgs, Format, FormatArgs, Listing, print_csv, print_json, print_line, print_lines,
    properties, table,
};
use crate::{Done, Failure, NodeArgs};

#[derive(Subcommand)]
pub enum DrillCommand {
    /// Make one node or site ignore RADIUS sign-ins for a set time
    Start(StartArgs),
    /// Stop the running drill
    #[command(after_help = "Example:\n  watchword drill stop")]
    Stop(OutputArgs),
    /// List drills
    #[command(after_help = "Example:\n  watchword drill list")]
    List(OutputArgs),
    /// Show or export a drill's result for each gateway
    Show(ShowArgs),
}

#[derive(Args)]
#[command(group(ArgGroup::new("target").required(true)), after_help = "Examples:\n  \
    watchword drill start --site Frankfurt\n  watchword drill start --node 2 --for 1h\n\n\
    The silenced nodes keep their vote. A gateway that does not fail over loses about one sign-in, and is then \
    answered again. The drill ends early if any node fails.")]
pub struct StartArgs {
    /// ID or name of the node to silence
    #[arg(long = "node", value_name = "ID", group = "target")]
    member: Option<String>,
    /// Site to silence
    #[arg(long, group = "target")]
    site: Option<String>,
    /// Duration, from 10s to 4h
    #[arg(long = "for", value_name = "TIME", default_value = "10m", value_parser = humantime::parse_duration)]
    duration: Duration,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Args)]
pub struct OutputArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword drill show\n  watchword drill show 3 --csv > drill.csv"
)]
pub struct ShowArgs {
    /// Drill ID, from `drill list` [default: the latest drill]
    id: Option<u64>,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    csv: CsvArgs,
}

pub fn run(command: DrillCommand) -> Done {
    match command {
        DrillCommand::Start(args) => start(args),
        DrillCommand::Stop(OutputArgs { node, format }) => print(&node.call(StopDrill {})?, format),
        DrillCommand::List(OutputArgs { node, format }) => {
            format.print(&node.call(ListDrills {})?, |all| list(all))
        }
        DrillCommand::Show(args) => show(&args),
    }
}

fn start(args: StartArgs) -> Done {
    let node = Connection::open(&args.output.node)?;
    let member =
        args.member.map(|typed| id_of(&node, &typed, MemberQuery::default())).transpose()?;
    let body = DrillSpec { node: member, site: args.site, seconds: args.duration.as_secs() };
    let drill = node.call(StartDrill { body })?;
    match args.output.format.format {
        Format::Json => print_json(&drill),
        Format::Table => print_line(&format!(
            "drill {} started: {} ignores RADIUS sign-ins until {}; to see the results, run: watchword drill show",
            drill.id, drill.silenced, drill.until
        )),
    }
}

fn show(args: &ShowArgs) -> Done {
    let node = Connection::open(&args.output.node)?;
    let id = match args.id {
        Some(id) => id,
        None => {
            let latest = node.call(ListDrills {})?.first().map(|drill| drill.id);
            latest.ok_or_else(|| {
                Failure::new("no drills yet; to start one, run: watchword drill start")
            })?
        }
    };
    let drill = node.call(ShowDrill { id })?;
    match args.csv.dialect() {
        Some(dialect) => print_csv(dialect, DrillView::CSV_HEADINGS, drill.csv_rows()),
        None => print(&drill, args.output.format),
    }
}

fn print(drill: &DrillView, format: FormatArgs) -> Done {
    format.print(drill, |drill| {
        let DrillView {
            delayed_sign_ins: delayed,
            failed_sign_ins: failed,
            interrupted_sign_ins: waiting,
            ..
        } = drill;
        properties([
            ("drill", drill.id.to_string()),
            ("silenced", drill.silenced.clone()),
            ("started", drill.started.clone()),
            ("duration", in_words(Duration::from_secs(drill.seconds))),
            ("status", drill.status()),
            ("gateways", drill.summary()),
            ("sign-ins", format!("{delayed} delayed, {failed} failed, {waiting} still waiting")),
        ])
    })?;
    if format.format == Format::Json || drill.gateways.is_empty() {
        return Ok(());
    }
    print_lines("")?;
    format.print(drill, |drill| {
        let mut table = table(&["APPLICATION", "GATEWAY", "RESULT", "DELAYED", "FAILED", "NOTE"]);
        table.add_rows(drill.gateways.iter().map(|result| {
            [
                result.application.clone(),
                result.address.clone(),
                result.label(),
                result.delayed_sign_ins.to_string(),
                result.failed_sign_ins.to_string(),
                result.note().to_owned(),
            ]
        }));
        table
    })
}

fn list(drills: &[DrillView]) -> Listing {
    let mut table =
        table(&["ID", "STARTED", "SILENCED", "STATUS", "GATEWAYS", "DELAYED", "FAILED"]);
    table.add_rows(drills.iter().map(|drill| {
        [
            drill.id.to_string(),
            drill.started.clone(),
            drill.silenced.clone(),
            drill.status(),
            drill.summary(),
            drill.delayed_sign_ins.to_string(),
            drill.failed_sign_ins.to_string(),
        ]
    }));
    table
}
