//! `sign-ins`: shows the latest logins.

use clap::Args;
use watchword_api::{
    AttemptQuery, AttemptView, ListAttempts, PAGE_MAX, ReasonCode, Records, WAIT_SECONDS_MAX,
};
use watchword_base::output::csv::{Cell, Dialect};

use super::audit::{all_records, note_start, note_ticket};
use crate::client::connection::Connection;
use crate::terminal::output::{
    CsvArgs, Format, FormatArgs, Listing, print_json_line, print_line, print_records, table,
};
use crate::terminal::past_time::PastTime;
use crate::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                  watchword sign-ins --user jo\n  \
                  watchword sign-ins --follow\n  \
                  watchword sign-ins --gateway core-sw-17 --accepted --until 02:10\n  \
                  watchword sign-ins --since 30d --refused --excel > denied.csv")]
pub struct AttemptsArgs {
    /// Filter by user
    #[arg(long)]
    user: Option<String>,
    /// Number of recent sign-ins to show
    #[arg(long, default_value_t = 20)]
    limit: usize,
    /// Show all sign-ins in this period or since this local time, such as 30d or 01:30
    #[arg(long, value_name = "TIME", value_parser = PastTime::parse, conflicts_with_all = ["limit", "follow"])]
    since: Option<PastTime>,
    /// Show only sign-ins up to this local time, such as 02:10 or "2027-01-04 02:10"
    #[arg(long, value_name = "TIME", value_parser = PastTime::parse, conflicts_with = "follow")]
    until: Option<PastTime>,
    /// Filter by application name
    #[arg(long)]
    client: Option<String>,
    /// Filter by application display name, or else by name
    #[arg(long, value_name = "NAME")]
    application: Option<String>,
    /// Filter by IP address, network or browser
    #[arg(long, value_name = "TEXT")]
    remote: Option<String>,
    /// Filter by gateway name, IP address or network
    #[arg(long, value_name = "TEXT")]
    gateway: Option<String>,
    /// Filter by text in the reason
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// Filter by reason code, such as wrong_passcode
    #[arg(long, value_name = "CODE", value_parser = reason_code)]
    reason_code: Option<ReasonCode>,
    /// Show only allowed sign-ins
    #[arg(long, conflicts_with = "refused")]
    accepted: bool,
    /// Show only sign-ins that were not allowed
    #[arg(long)]
    refused: bool,
    /// Show only offline sign-ins
    #[arg(long = "offline")]
    alone: bool,
    /// Show only directory emergency sign-ins and outage drills
    #[arg(long)]
    emergency: bool,
    /// Show only administrators' tests
    #[arg(long)]
    tests: bool,
    /// Show event confirmations, such as payment approvals, instead of sign-ins
    #[arg(long)]
    events: bool,
    #[command(flatten)]
    file: CsvArgs,
    /// Stream new sign-ins until you press Ctrl-C
    #[arg(long, conflicts_with_all = ["csv", "excel"])]
    follow: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(args: &AttemptsArgs) -> Done {
    let query = args.query();
    if query.since.zip(query.until).is_some_and(|(since, until)| since >= until) {
        return Err(Failure::new("--since must be earlier than --until; add a date to each"));
    }
    note_ticket(&args.node);
    let node = Connection::open(&args.node)?;
    let mut page = match args.since {
        Some(_) => all(&node, &query)?,
        None => latest(&node, &query, args.limit)?,
    };
    note_start("sign-in log", &page, query.since);
    if let Some(dialect) = args.file.dialect() {
        return print_file(dialect, page.items);
    }
    if !args.follow {
        return args.format.print(&page.items, |attempts| match args.events {
            true => events(attempts),
            false => listing(attempts),
        });
    }
    loop {
        for attempt in &page.items {
            match args.format.format {
                Format::Json => print_json_line(attempt)?,
                Format::Table => print_line(&format!(
                    "{}  {}  {}  {}  {}: {}{}",
                    attempt.number,
                    attempt.time,
                    attempt.username,
                    application(attempt),
                    attempt.result().label(),
                    reason(attempt),
                    gateway_note(attempt)
                ))?,
            }
        }
        let query = AttemptQuery {
            from: Some(page.end),
            wait_seconds: Some(WAIT_SECONDS_MAX),
            ..query.clone()
        };
        page = node.call(ListAttempts { query })?;
    }
}

impl AttemptsArgs {
    fn query(&self) -> AttemptQuery {
        AttemptQuery {
            user: self.user.clone(),
            since: self.since.map(|time| time.start),
            until: self.until.map(|time| time.end),
            client: self.client.clone(),
            application: self.application.clone(),
            remote: self.remote.clone(),
            gateway: self.gateway.clone(),
            reason: self.reason.clone(),
            reason_code: self.reason_code,
            accepted: (self.accepted || self.refused).then_some(self.accepted),
            events: self.events,
            alone: self.alone,
            emergency: self.emergency,
            tests: self.tests.then_some(true),
            ..AttemptQuery::default()
        }
    }
}

fn reason_code(text: &str) -> Result<ReasonCode, &'static str> {
    let known = ReasonCode::ALL.iter().find(|code| code.as_str() == text);
    known
        .copied()
        .ok_or("unknown reason code; to view the reason_code of each sign-in, use --format json")
}

/// Requests pages, the latest first, until there are `limit` attempts.
fn latest(
    node: &Connection,
    query: &AttemptQuery,
    limit: usize,
) -> Result<Records<AttemptView>, Failure> {
    let read = |before, limit| {
        let query = AttemptQuery { before, limit: Some(limit), ..query.clone() };
        node.call(ListAttempts { query })
    };
    let mut whole = read(None, limit)?;
    let mut was_full = whole.items.len() == PAGE_MAX;
    while let Some(oldest) = whole.items.first().filter(|_| was_full && whole.items.len() < limit) {
        let page = read(Some(oldest.number), limit - whole.items.len())?;
        was_full = page.items.len() == PAGE_MAX;
        whole.items.splice(..0, page.items);
    }
    Ok(whole)
}

fn all(node: &Connection, query: &AttemptQuery) -> Result<Records<AttemptView>, Failure> {
    all_records(|from| {
        let query = AttemptQuery { from: Some(from), limit: Some(PAGE_MAX), ..query.clone() };
        node.call(ListAttempts { query })
    })
}

pub fn print_file(dialect: Dialect, attempts: Vec<AttemptView>) -> Done {
    let headings = [
        "number",
        "time",
        "username",
        "client",
        "application",
        "remote",
        "accepted",
        "continued",
        "reason",
        "request",
        "text",
        "basis",
        "advice",
        "alone_at",
        "objection",
        "reason_code",
        "node",
        "reason_label",
        "application_note",
        "gateway_name",
        "gateway_address",
        "gateway_nas_address",
    ];
    let row = |attempt: AttemptView| {
        let label = attempt.reason_label().to_owned();
        let note = attempt.application_note();
        let gateway = attempt.gateway.unwrap_or_default();
        let (site, objection) = attempt.alone.map(|it| (it.site, it.objection)).unwrap_or_default();
        [
            Cell::Number(attempt.number),
            Cell::Time(attempt.time),
            Cell::Text(attempt.username),
            Cell::Text(attempt.client),
            Cell::Text(attempt.application),
            Cell::Text(attempt.remote),
            Cell::Bool(attempt.accepted),
            Cell::Bool(attempt.continued),
            Cell::Text(attempt.reason),
            Cell::Text(attempt.request),
            Cell::Text(attempt.text),
            Cell::Text(attempt.basis),
            Cell::Text(attempt.advice),
            Cell::Text(site),
            Cell::Text(objection.unwrap_or_default()),
            Cell::Text(attempt.reason_code.map(|code| code.to_string()).unwrap_or_default()),
            attempt.node.map_or(Cell::Text(String::new()), Cell::Number),
            Cell::Text(label),
            Cell::Text(note),
            Cell::Text(gateway.name.unwrap_or_default()),
            Cell::Text(gateway.address),
            Cell::Text(gateway.nas_address.unwrap_or_default()),
        ]
    };
    print_records(dialect, headings, attempts.into_iter().map(row))
}

pub fn listing(attempts: &[AttemptView]) -> Listing {
    let headings =
        &["NUMBER", "TIME", "USER", "APPLICATION", "SOURCE", "GATEWAY", "NODE", "RESULT", "REASON"];
    let mut table = table(headings).sparing(&["NODE", "NUMBER", "GATEWAY", "SOURCE"]);
    for attempt in attempts {
        table.add_row([
            attempt.number.to_string(),
            attempt.time.clone(),
            attempt.username.clone(),
            application(attempt),
            attempt.remote.clone(),
            attempt.gateway.as_ref().map(|gateway| gateway.label.clone()).unwrap_or_default(),
            attempt.node_name.clone().or(attempt.node.map(|id| id.to_string())).unwrap_or_default(),
            attempt.result().label().to_owned(),
            reason(attempt),
        ]);
    }
    table
}

fn events(attempts: &[AttemptView]) -> Listing {
    let mut table = table(&["NUMBER", "TIME", "USER", "APPLICATION", "EVENT", "RESULT"])
        .sparing(&["NUMBER", "APPLICATION"]);
    for event in attempts {
        table.add_row([
            event.number.to_string(),
            event.time.clone(),
            event.username.clone(),
            application(event),
            event.text.clone(),
            if event.accepted { "confirmed" } else { event.reason.as_str() }.to_owned(),
        ]);
    }
    table
}

fn application(attempt: &AttemptView) -> String {
    let is_test_of_none = attempt.test.is_some() && attempt.client_kind.is_none();
    attempt.with_note(if is_test_of_none { &attempt.application } else { &attempt.client })
}

fn gateway_note(attempt: &AttemptView) -> String {
    attempt.gateway.as_ref().map(|it| format!("  gateway {}", it.label)).unwrap_or_default()
}

fn reason(attempt: &AttemptView) -> String {
    let notes = attempt.method_name.clone().into_iter();
    let notes = notes.chain(attempt.alone.as_ref().map(|alone| alone.summary()));
    notes.fold(attempt.reason_label().to_owned(), |label, note| format!("{label} ({note})"))
}
