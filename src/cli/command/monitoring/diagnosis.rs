//! `diagnose`: why sign-ins fail, and the facts behind that.

use clap::{Args, value_parser};
use watchword_api::{
    AuditView, CauseView, DIAGNOSIS_MINUTES, DIAGNOSIS_MINUTES_MAX, Diagnose, DiagnosisQuery,
    DiagnosisView, Remedy, RequestCounts,
};
use watchword_base::output::escaped;

use super::attempts;
use crate::terminal::local_time::localised;
use crate::terminal::output::{Format, FormatArgs, Listing, print_exactly, print_json, table};
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                  watchword diagnose\n  \
                  watchword diagnose jo --minutes 5\n  \
                  watchword diagnose --format json")]
pub struct DiagnoseArgs {
    /// Also explain the sign-ins under this username
    user: Option<String>,
    /// How far to look back, from 1 to 20
    #[arg(
        long,
        default_value_t = DIAGNOSIS_MINUTES,
        value_parser = value_parser!(u32).range(1..=i64::from(DIAGNOSIS_MINUTES_MAX))
    )]
    minutes: u32,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(args: DiagnoseArgs) -> Done {
    let query = DiagnosisQuery { user: args.user, minutes: Some(args.minutes) };
    let diagnosis = args.node.call(Diagnose { query })?;
    match args.format.format {
        Format::Json => print_json(&diagnosis),
        Format::Table => print_exactly(&report(&diagnosis)),
    }
}

/// The text for a terminal: the causes, and then each table that has rows.
pub fn report(diagnosis: &DiagnosisView) -> String {
    let mut paragraphs: Vec<_> = diagnosis.causes.iter().map(cause).collect();
    if paragraphs.is_empty() {
        paragraphs.push(line(&diagnosis.summary));
    }
    paragraphs.extend(diagnosis.totals());
    let sign_ins = diagnosis.user.as_ref().map(|user| attempts::listing(&user.sign_ins));
    let tables = [
        gateways(diagnosis),
        nodes(diagnosis),
        reasons(diagnosis),
        dependencies(diagnosis),
        changes(diagnosis.changes.as_deref().unwrap_or_default()),
    ];
    let tables = sign_ins.into_iter().chain(tables).filter(Listing::has_rows);
    paragraphs.extend(tables.map(|table| table.with_local_times().to_string()));
    paragraphs.join("\n\n")
}

/// No name in `text` can begin another line.
fn line(text: &str) -> String {
    localised(&escaped(text))
}

fn cause(cause: &CauseView) -> String {
    let mut lines = vec![line(&cause.text)];
    lines.extend(cause.details.iter().map(|detail| line(&format!("  {detail}"))));
    if let Some(command) = cause.remedy.as_ref().and_then(Remedy::command) {
        lines.push(line(&format!("  run: {command}")));
    }
    lines.join("\n")
}

fn figures(counts: RequestCounts) -> [String; 3] {
    [counts.allowed, counts.denied, counts.unanswered].map(|count| count.to_string())
}

fn with_note(status: &str, note: &str) -> String {
    if note.is_empty() { status.to_owned() } else { format!("{status} ({note})") }
}

fn gateways(diagnosis: &DiagnosisView) -> Listing {
    let headings =
        ["GATEWAY", "ADDRESS", "APPLICATION", "ALLOWED", "DENIED", "UNANSWERED", "STATUS"];
    let mut table = table(&headings).sparing(&["APPLICATION", "ADDRESS"]);
    for gateway in &diagnosis.gateways {
        let names = [&gateway.name, &gateway.address, &gateway.application].map(String::clone);
        let status = with_note(&gateway.status, &gateway.note);
        table.add_row(names.into_iter().chain(figures(gateway.counts)).chain([status]));
    }
    if let Some(others) = &diagnosis.other_gateways {
        let names = [others.label(), String::new(), String::new()];
        table.add_row(names.into_iter().chain(figures(others.counts)).chain([others.status()]));
    }
    table
}

fn nodes(diagnosis: &DiagnosisView) -> Listing {
    let mut table = table(&["NODE", "ALLOWED", "DENIED", "UNANSWERED"]);
    for node in &diagnosis.nodes {
        let figures = node.counts.map_or_else(|| ["unknown"; 3].map(str::to_owned), figures);
        table.add_row([node.name.clone()].into_iter().chain(figures));
    }
    table
}

fn reasons(diagnosis: &DiagnosisView) -> Listing {
    let mut table = table(&["REASON", "RESULT", "REQUESTS"]);
    for reason in &diagnosis.reasons {
        let result = if reason.dropped { "Dropped" } else { "Denied" };
        table.add_row([reason.label.as_str(), result, &reason.count.to_string()]);
    }
    table
}

fn dependencies(diagnosis: &DiagnosisView) -> Listing {
    let mut table = table(&["DEPENDENCY", "STATUS"]);
    for dependency in &diagnosis.dependencies {
        table.add_row([dependency.label(), with_note(&dependency.status, &dependency.note)]);
    }
    table
}

fn changes(changes: &[AuditView]) -> Listing {
    let mut table = table(&["CHANGED", "BY", "ACTION", "TARGET", "TICKET"]);
    table.add_rows(changes.iter().map(|change| {
        [
            change.time.clone(),
            change.initiator(),
            change.action.clone(),
            change.about.clone(),
            change.ticket().unwrap_or_default().to_owned(),
        ]
    }));
    table
}
