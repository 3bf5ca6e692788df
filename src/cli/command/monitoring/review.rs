//! `audit review`: shows what somebody has changed, and reverts it.

use std::time::UNIX_EPOCH;

use clap::{ArgGroup, Args};
use watchword_api::{
    AuditView, ChangeStatus, DryRun, RevertChanges, RevertResult, RevertSpec, ReviewChanges,
    ReviewQuery, ReviewView, quoted,
};
use watchword_base::clock;
use watchword_base::output::escaped;

use super::audit::ms_ago;
use crate::client::connection::Connection;
use crate::terminal::confirm::{YesArgs, can_ask};
use crate::terminal::output::{
    CsvArgs, Format, FormatArgs, Listing, counted, print_csv, print_json, print_line, print_note,
    table,
};
use crate::{Done, Failure, NodeArgs};

/// The characters of a change in a table. `audit` has all.
const SUMMARY_CHARS_MAX: usize = 300;

#[derive(Args)]
#[command(group(ArgGroup::new("subject").required(true)), after_help = "Examples:\n  \
    watchword audit review ines --since 2d\n  \
    watchword audit review ines --since 2d --revert all --dry-run\n  \
    watchword audit review ines --since 2d --revert 1041,1043\n\n\
    A revert never overwrites a later change by someone else.")]
pub struct ReviewArgs {
    /// Administrator, or another name from the INITIATED BY column of the audit log
    #[arg(group = "subject")]
    name: Option<String>,
    /// ID of an API key, including a revoked one
    #[arg(long, value_name = "ID", group = "subject")]
    key: Option<String>,
    /// Start of the period: a duration such as 2d, or a time such as 2027-01-04T18:00:00Z [default: 7d]
    #[arg(long, value_name = "TIME", value_parser = moment)]
    since: Option<u64>,
    /// End of the period, in the same form [default: now]
    #[arg(long, value_name = "TIME", value_parser = moment)]
    until: Option<u64>,
    /// Revert the changes with these entry numbers, or `all` that are still in effect
    #[arg(long, value_name = "NUMBERS", value_delimiter = ',', conflicts_with_all = ["csv", "excel"])]
    revert: Vec<String>,
    /// Preview the revert without making changes
    #[arg(long, requires = "revert")]
    dry_run: bool,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    file: CsvArgs,
    #[command(flatten)]
    format: FormatArgs,
}

/// Tells somebody who has removed a role or key that its changes stay. `subject` are the arguments that name it.
pub(crate) fn offer(subject: &str) {
    print_note(&format!(
        "earlier changes stay in effect; to review them, run: watchword audit review {subject} --since 30d"
    ));
}

/// The same for a user's role.
pub(crate) fn offer_for_user(user: &str) {
    offer(&quoted(user));
}

pub fn run(args: &ReviewArgs, node: &NodeArgs) -> Done {
    let node = Connection::open(node)?;
    let query = ReviewQuery {
        by: args.name.clone(),
        key: args.key.clone(),
        since: args.since,
        until: args.until,
    };
    if !args.revert.is_empty() {
        return revert(args, &node, query);
    }
    let review = node.call(ReviewChanges { query })?;
    review.warnings.iter().for_each(|warning| print_note(warning));
    match (args.file.dialect(), args.format.format) {
        (Some(dialect), _) => print_csv(dialect, ReviewView::CSV_HEADINGS, review.csv_rows()),
        (None, Format::Json) => print_json(&review),
        (None, Format::Table) => print_review(&review, args.format),
    }
}

fn print_review(review: &ReviewView, format: FormatArgs) -> Done {
    let ReviewView { subject, since, until, .. } = review;
    print_line(&format!("{subject}, from {since} to {until}: {}", review.summary()))?;
    if !review.changes.is_empty() {
        format.print(review, listing)?;
    }
    if let Some(account) = &review.account {
        print_note(&format!(
            "{} To block it, run: watchword user block {} --reason TEXT",
            account.summary(),
            quoted(&account.username)
        ));
    }
    if review.changes.iter().any(|change| change.status == ChangeStatus::InEffect) {
        print_note("to preview a revert, add: --revert all --dry-run");
    }
    Ok(())
}

fn listing(review: &ReviewView) -> Listing {
    let mut rows = table(&["ENTRY", "TIME", "CHANGE", "STATUS", "USED BY", "REVERT OR NEXT STEP"])
        .sparing(&["TIME"]);
    for change in &review.changes {
        let entry = &change.entry;
        let origin = change
            .depends_on
            .map(|number| format!("\nby {}, through entry {number}", escaped(&entry.by)));
        let what = format!("{}{}", brief(entry), origin.unwrap_or_default());
        let next: Vec<_> = change
            .revert
            .iter()
            .map(brief)
            .chain(change.advice().iter().map(|it| escaped(it).to_string()))
            .collect();
        let status = change.status.label().to_owned();
        rows.add_tall_row([
            entry.number.to_string(),
            entry.time.clone(),
            what,
            status,
            change.usage(),
            next.join("\n"),
        ]);
    }
    rows
}

fn revert(args: &ReviewArgs, node: &Connection, review: ReviewQuery) -> Done {
    let all = args.revert == ["all"];
    let changes = if all { Vec::new() } else { entry_numbers(&args.revert)? };
    if all {
        print_warnings(&node.call(ReviewChanges { query: review.clone() })?);
    }
    let body = RevertSpec { review, changes, all };
    let call = |dry_run| node.call(RevertChanges { query: DryRun { dry_run }, body: body.clone() });
    if args.dry_run || can_ask() && !args.yes.is_given() {
        let planned = call(true)?;
        args.format.print(&planned, |all| results(all))?;
        if args.dry_run {
            print_note("dry run: nothing was reverted");
        }
        if args.dry_run || planned.is_empty() {
            return Ok(());
        }
        args.yes.confirm_reversible(&format!("Revert {}?", counted(planned.len(), "change")))?;
    }
    let done = call(false)?;
    args.format.print(&done, |all| results(all))?;
    let total = counted(done.len(), "change");
    let refused = done.iter().filter(|result| result.refusal.is_some()).count();
    if refused > 0 {
        return Err(Failure::new(format!("{refused} of {total} could not be reverted")));
    }
    print_note(&format!("{total} reverted"));
    // A long revert gives an account that still works the time for further changes.
    let left = if all && !done.is_empty() { call(true)?.len() } else { 0 };
    if left > 0 {
        let left = counted(left, "change");
        return Err(Failure::new(format!("{left} still in effect; run the command again")));
    }
    Ok(())
}

fn entry_numbers(texts: &[String]) -> Result<Vec<u64>, Failure> {
    let number = |text: &String| {
        text.trim().parse().map_err(|_| {
            Failure::new(format!("invalid entry number {text:?}; use numbers or `all`"))
        })
    };
    texts.iter().map(number).collect()
}

/// Prints what a revert of all changes does not cover.
fn print_warnings(review: &ReviewView) {
    review.warnings.iter().for_each(|warning| print_note(warning));
    let manual = review.changes.iter().filter(|change| !change.next_steps.is_empty()).count();
    if manual > 0 {
        let manual = counted(manual, "change");
        print_note(&format!("{manual} with a manual step; run without --revert to list them"));
    }
}

fn results(all: &[RevertResult]) -> Listing {
    let mut rows = table(&["ENTRY", "CHANGE", "REVERT"]);
    for result in all {
        let refusal =
            result.refusal.iter().map(|reason| format!("not reverted: {}", escaped(reason)));
        let steps = result.next_steps.iter().map(|step| step.advice().to_owned());
        let lines: Vec<_> = result.revert.iter().map(brief).chain(refusal).chain(steps).collect();
        rows.add_tall_row([
            result.entry.number.to_string(),
            brief(&result.entry),
            lines.join("\n"),
        ]);
    }
    rows
}

fn brief(entry: &AuditView) -> String {
    let mut entry = entry.clone();
    // Ids and times would crowd out what a reviewer reads.
    let is_noise = |field: &str| {
        ["id", "user", "created", "revision", "valid_since", "reverts"].contains(&field)
    };
    entry.fields.retain(|field| !is_noise(&field.field));
    let summary = escaped(&entry.summary()).to_string();
    match summary.char_indices().nth(SUMMARY_CHARS_MAX) {
        Some((end, _)) => format!("{}…)", summary.split_at(end).0),
        None => summary,
    }
}

/// Reads a duration before now, or a time, as milliseconds since 1970.
fn moment(text: &str) -> Result<u64, &'static str> {
    let time = humantime::parse_rfc3339_weak(text).ok();
    let time = time.and_then(|time| time.duration_since(UNIX_EPOCH).ok()).map(clock::in_ms);
    let time =
        time.or_else(|| Some(watchword_base::date::Date::parse(text).ok()?.utc_midnight().0));
    let ago = || humantime::parse_duration(text).ok().map(ms_ago);
    time.or_else(ago)
        .ok_or("expected a duration such as 2d, or a time in UTC such as 2027-01-04T18:00:00Z")
}
