//! `security check`: every way in without MFA, and what to tighten.

use clap::{Args, Subcommand};
use watchword_api::{
    CheckSecurity, ListExposedSecrets, Proportion, Remedy, SecurityReport, SecurityRow,
};
use watchword_base::output::csv::{Cell, Dialect};

use crate::terminal::output::{
    CsvArgs, Format, FormatArgs, Listing, counted, print_csv, print_json, print_line, print_lines,
    print_note, properties, table,
};
use crate::{Done, Failure, ListArgs, NodeArgs};

const INCOMPLETE: &str = "the node is still reading the logs; run the command again in a moment";

#[derive(Subcommand)]
pub enum SecurityCommand {
    /// List every way to sign in without MFA, and recommend stricter settings
    Check(SecurityCheckArgs),
    /// List the secrets that are still to replace after `restore --new-identity`
    #[command(after_help = "Example:\n  watchword security exposed-secrets")]
    ExposedSecrets(ListArgs),
}

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                  watchword security check\n  \
                  watchword security check --excel > security-check.csv")]
pub struct SecurityCheckArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
    #[command(flatten)]
    csv: CsvArgs,
}

pub fn run(command: SecurityCommand) -> Done {
    match command {
        SecurityCommand::Check(args) => check(&args),
        SecurityCommand::ExposedSecrets(args) => list_exposed_secrets(&args),
    }
}

fn list_exposed_secrets(args: &ListArgs) -> Done {
    let secrets = args.node.call(ListExposedSecrets {})?;
    if secrets.is_empty() && args.format.format == Format::Table {
        return print_line("no secret is marked as exposed");
    }
    args.format.print(&secrets, |secrets| {
        let mut listing = table(&["SECRET", "HOLDER", "DETAIL", "NEXT STEP"]);
        listing.add_rows(secrets.iter().cloned().map(|secret| {
            let (name, step) = secret.kind.wording();
            [name.to_owned(), secret.holder, secret.detail, step.to_owned()]
        }));
        listing
    })
}

fn check(args: &SecurityCheckArgs) -> Done {
    let report = args.node.call(CheckSecurity {})?;
    match (args.csv.dialect(), args.format.format) {
        // Nobody must take such a file for whole.
        (Some(_), _) if !report.is_complete => Err(Failure::new(INCOMPLETE)),
        (Some(dialect), _) => print_file(dialect, &report),
        (None, Format::Json) => print_json(&report),
        (None, Format::Table) => print_report(args.format, &report),
    }
}

fn print_report(format: FormatArgs, report: &SecurityReport) -> Done {
    format.print(report, summary)?;
    if !report.exceptions.is_empty() {
        print_line("")?;
        format.print(report, exceptions)?;
    }
    for failed in &report.recommendations {
        print_line("")?;
        print_line(&format!("{}: {}", failed.severity, failed.finding))?;
        print_line(&format!("  {}", failed.advice.text))?;
        if let Some(command) = failed.advice.remedy.as_ref().and_then(Remedy::command) {
            print_line(&format!("  run: {command}"))?;
        }
    }
    print_lines(&format!("\n{} passed", counted(report.passed.len(), "check")))?;
    if report.is_limited {
        print_note(SecurityReport::LIMITED);
    }
    if !report.is_complete {
        print_note(INCOMPLETE);
    }
    Ok(())
}

fn summary(report: &SecurityReport) -> Listing {
    let share = |it: Proportion| format!("{} ({} of {})", it.percent(), it.count, it.total);
    let rows = [
        ("sign-ins since", Some(report.since.clone())),
        ("sign-ins with MFA", report.mfa_sign_ins.map(share)),
        ("sign-ins by ended exceptions", report.ended_exception_uses.map(|it| it.to_string())),
        ("users with a passkey", report.passkey_users.map(share)),
        ("ways in without MFA", Some(report.exceptions.len().to_string())),
    ];
    properties(rows.into_iter().filter_map(|(name, value)| Some((name, value?))))
}

fn exceptions(report: &SecurityReport) -> Listing {
    let headings =
        ["EXCEPTION", "APPLICATION", "APPLIES TO", "USES", "SET BY", "SET AT", "EXPIRES"];
    let mut table = table(&headings).sparing(&["SET AT"]);
    table.add_rows(report.exceptions.iter().map(|exception| {
        [
            exception.title(),
            exception.scope(),
            exception.applies_to(),
            exception.uses.map(|uses| uses.to_string()).unwrap_or_default(),
            exception.author().to_owned(),
            exception.set_at.clone().unwrap_or_default(),
            exception.expires.clone().unwrap_or_else(|| "never".to_owned()),
        ]
    }));
    table
}

fn print_file(dialect: Dialect, report: &SecurityReport) -> Done {
    let cells = |row: SecurityRow| {
        [
            Cell::Text(row.record.to_owned()),
            Cell::Text(row.code.to_owned()),
            Cell::Text(row.description),
            Cell::Text(row.application),
            Cell::Text(row.applies_to),
            row.count.map_or(Cell::Text(String::new()), Cell::Number),
            Cell::Text(row.set_by),
            Cell::Time(row.set_at),
            Cell::Time(row.expires),
        ]
    };
    print_csv(dialect, SecurityRow::HEADINGS, report.rows().into_iter().map(cells))
}
