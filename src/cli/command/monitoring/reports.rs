//! `report …`: usage and evidence for any period.

use clap::{Args, Subcommand};
use watchword_api::{
    EvidenceQuery, EvidenceReport, PeriodQuery, PeriodReport, ShowEvidence, ShowPeriodReport,
    SignInCount,
};

use crate::terminal::output::{
    CsvArgs, Format, FormatArgs, Listing, print_csv, print_json, print_line, properties, table,
};
use crate::{Done, NodeArgs};

#[derive(Subcommand)]
pub enum ReportCommand {
    /// Show sign-ins, distinct users and coverage
    Usage(UsageArgs),
    /// Show coverage, administrators, exemptions, bypasses, passes, drills and log verification
    Evidence(EvidenceArgs),
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword report usage last-month\n  \
    watchword report usage 2027-01-04..2027-02-14 --application vpn --csv > vpn.csv")]
pub struct UsageArgs {
    /// Period, such as 2027, 2027-Q1, 2027-01, FIRST..LAST, today or last-month
    #[arg(default_value = "30d")]
    period: String,
    /// Count only sign-ins to this application
    #[arg(long, value_name = "NAME")]
    application: Option<String>,
    /// Count only current members of this group, as far back as the sign-in log goes
    #[arg(long, value_name = "NAME")]
    group: Option<String>,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword report evidence\n  \
    watchword report evidence 2027-01 --excel > evidence.csv\n\n\
    To email this report after each month or quarter, set report.mail and report.schedule.")]
pub struct EvidenceArgs {
    /// Period, such as 2027-Q1, 2027-01 or last-month
    #[arg(default_value = "last-quarter")]
    period: String,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Args)]
struct OutputArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    file: CsvArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(command: ReportCommand) -> Done {
    match command {
        ReportCommand::Usage(UsageArgs { period, application, group, output }) => {
            let query = PeriodQuery { period: Some(period), application, group };
            let report = output.node.call(ShowPeriodReport { query })?;
            match (output.file.dialect(), output.format.format) {
                (Some(dialect), _) => {
                    print_csv(dialect, PeriodReport::CSV_HEADINGS, report.csv_rows())
                }
                (None, Format::Json) => print_json(&report),
                (None, Format::Table) => print_usage(&report, output.format),
            }
        }
        ReportCommand::Evidence(EvidenceArgs { period, output }) => {
            let report =
                output.node.call(ShowEvidence { query: EvidenceQuery { period: Some(period) } })?;
            match (output.file.dialect(), output.format.format) {
                (Some(dialect), _) => {
                    print_csv(dialect, EvidenceReport::CSV_HEADINGS, report.csv_rows())
                }
                (None, Format::Json) => print_json(&report),
                (None, Format::Table) => print_evidence(&report, output.format),
            }
        }
    }
}

fn print_usage(report: &PeriodReport, format: FormatArgs) -> Done {
    let period = &report.period;
    print_line(&format!(
        "{}: {} to {} ({})",
        report.title(),
        period.first_day,
        period.last_day,
        period.time_zone
    ))?;
    report.missing_note().map_or(Ok(()), |note| print_line(&note))?;
    let Some(all) = report.sign_ins else { return Ok(()) };
    let figures = [
        ("allowed", all.allowed),
        ("of those without MFA", all.without_mfa),
        ("denied", all.denied),
    ];
    let figures = figures.into_iter().chain(all.users.map(|users| ("distinct users", users)));
    print_part(format, properties(figures.map(|(name, count)| (name, count.to_string()))))?;
    if all.total() > 0 {
        let mut applications = table(&["APPLICATION", "ALLOWED", "WITHOUT MFA", "DENIED"]);
        for one in &report.applications {
            let SignInCount { allowed, without_mfa, denied, .. } = one.sign_ins;
            applications.add_row([
                one.name.clone(),
                allowed.to_string(),
                without_mfa.to_string(),
                denied.to_string(),
            ]);
        }
        print_part(format, applications)?;
        let mut codes = table(&["RESULT", "METHOD OR REASON", "SIGN-INS"]);
        for (code, count) in &report.reason_codes {
            let result = if code.failed_at().is_none() { "allowed" } else { "denied" };
            codes.add_row([result, code.label(), &count.to_string()]);
        }
        print_part(format, codes)?;
    }
    let Some(coverage) = &report.coverage else { return Ok(()) };
    let mut methods = table(&["STRONGEST METHOD", "ENABLED USERS"]);
    methods.add_rows(coverage.rows().map(|(name, users)| [name.to_owned(), users.to_string()]));
    print_part(format, methods)
}

fn print_evidence(report: &EvidenceReport, format: FormatArgs) -> Done {
    print_line(&report.title())?;
    print_line(&report.subtitle())?;
    for section in report.sections() {
        print_line("")?;
        print_line(section.title)?;
        section.note.as_deref().map_or(Ok(()), print_line)?;
        if section.rows.is_empty() {
            print_line(section.otherwise)?;
            continue;
        }
        let headings: Vec<_> = section.headings().iter().map(|it| it.to_uppercase()).collect();
        let mut rows = table(&headings.iter().map(String::as_str).collect::<Vec<_>>());
        section.rows.iter().for_each(|row| rows.add_row(section.texts(row)));
        format.print(&(), |()| rows)?;
    }
    Ok(())
}

fn print_part(format: FormatArgs, part: Listing) -> Done {
    print_line("")?;
    format.print(&(), |()| part)
}
