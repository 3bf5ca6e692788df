//! `attempts`: shows the latest logins.

use std::time::Duration;

use clap::Args;

use crate::cli::client::connection::Connection;
use crate::cli::terminal::output::{
    Format, FormatArgs, Listing, inert, print_csv, print_exactly, print_line, table,
};
use crate::cli::{Done, Failure, NodeArgs};
use watchword_admin::{AttemptView, AttemptsPage};
use watchword_base::clock;
use watchword_delivery::percent_encoded;

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword attempts --user jo\n  watchword attempts --follow\n  \
                  watchword attempts --since 30d --refused --csv > refused.csv"
)]
pub(crate) struct AttemptsArgs {
    /// Show only this user's logins
    #[arg(long)]
    user: Option<String>,
    /// How many of the latest logins to show
    #[arg(long, default_value_t = 20)]
    limit: usize,
    /// Show all logins of this period, such as 30d
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration, conflicts_with_all = ["limit", "follow"])]
    since: Option<Duration>,
    /// Show only logins at this client
    #[arg(long)]
    client: Option<String>,
    /// Show only logins with these words in the reason
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// Show only logins that were accepted
    #[arg(long, conflicts_with = "refused")]
    accepted: bool,
    /// Show only logins that were not accepted
    #[arg(long)]
    refused: bool,
    /// Show confirmations of events, such as payments, in place of logins
    #[arg(long)]
    events: bool,
    /// Print comma-separated rows for a spreadsheet
    #[arg(long, conflicts_with_all = ["format", "follow"])]
    csv: bool,
    /// Print each new login, until Ctrl-C
    #[arg(long)]
    follow: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(crate) fn run(args: &AttemptsArgs) -> Done {
    let mut node = Connection::open(&args.node)?;
    let wanted = args.wanted();
    let mut page: AttemptsPage = match args.since {
        Some(_) => all(&mut node, &wanted)?,
        None => latest(&mut node, args.limit, &wanted)?,
    };
    if args.csv {
        let inert = |attempt: AttemptView| AttemptView {
            username: inert(attempt.username),
            remote: inert(attempt.remote),
            text: inert(attempt.text),
            ..attempt
        };
        return print_csv(page.attempts.into_iter().map(inert));
    }
    if !args.follow {
        return args.format.print(&page.attempts, |attempts| match args.events {
            true => events(attempts),
            false => listing(attempts),
        });
    }
    loop {
        for attempt in &page.attempts {
            match args.format.format {
                Format::Json => print_exactly(&serde_json::to_string(attempt)?)?,
                Format::Table => print_line(&format!(
                    "{}  {}  {}  {}  {}: {}",
                    attempt.number,
                    attempt.time,
                    attempt.username,
                    attempt.client,
                    verdict(attempt),
                    attempt.reason
                ))?,
            }
        }
        let next = page.next;
        page = node.get(&format!("/v1/attempts?from={next}&wait_seconds=30{wanted}"))?;
    }
}

impl AttemptsArgs {
    /// The parameters of the request that select logins.
    fn wanted(&self) -> String {
        let user = self.user.as_ref().map(|user| format!("&user={}", percent_encoded(user)));
        let since = self
            .since
            .map(|time| format!("&since={}", clock::now().0.saturating_sub(clock::in_ms(time))));
        let accepted =
            (self.accepted || self.refused).then(|| format!("&accepted={}", self.accepted));
        let client = self.client.as_ref().map(|name| format!("&client={}", percent_encoded(name)));
        let reason = self.reason.as_ref().map(|text| format!("&reason={}", percent_encoded(text)));
        let events = self.events.then(|| "&events=true".to_owned());
        [user, since, accepted, client, reason, events].into_iter().flatten().collect()
    }
}

/// Requests pages, the latest first, until there are `limit` attempts.
fn latest(node: &mut Connection, limit: usize, wanted: &str) -> Result<AttemptsPage, Failure> {
    let mut whole: AttemptsPage = node.get(&format!("/v1/attempts?limit={limit}{wanted}"))?;
    let mut was_full = whole.attempts.len() == AttemptsPage::MAX;
    while let Some(oldest) =
        whole.attempts.first().filter(|_| was_full && whole.attempts.len() < limit)
    {
        let (before, rest) = (oldest.number, limit - whole.attempts.len());
        let page: AttemptsPage =
            node.get(&format!("/v1/attempts?limit={rest}&before={before}{wanted}"))?;
        was_full = page.attempts.len() == AttemptsPage::MAX;
        whole.attempts.splice(..0, page.attempts);
    }
    Ok(whole)
}

/// Requests all pages, and joins them.
fn all(node: &mut Connection, wanted: &str) -> Result<AttemptsPage, Failure> {
    let mut whole = AttemptsPage { attempts: Vec::new(), next: 0, is_full: false, missing: 0 };
    loop {
        let next = whole.next;
        let page: AttemptsPage =
            node.get(&format!("/v1/attempts?from={next}&limit={}{wanted}", AttemptsPage::MAX))?;
        if page.attempts.is_empty() {
            return Ok(whole);
        }
        whole.attempts.extend(page.attempts);
        whole.next = page.next;
    }
}

fn listing(attempts: &[AttemptView]) -> Listing {
    let mut table = table(&["NUMBER", "TIME", "USER", "CLIENT", "FROM", "VERDICT", "REASON"])
        .sparing(&["NUMBER", "FROM"]);
    for attempt in attempts {
        table.add_row([
            attempt.number.to_string(),
            attempt.time.clone(),
            attempt.username.clone(),
            attempt.client.clone(),
            attempt.remote.clone(),
            verdict(attempt).to_owned(),
            attempt.reason.clone(),
        ]);
    }
    table
}

fn events(attempts: &[AttemptView]) -> Listing {
    let mut table = table(&["NUMBER", "TIME", "USER", "CLIENT", "EVENT", "ANSWER"])
        .sparing(&["NUMBER", "CLIENT"]);
    for event in attempts {
        table.add_row([
            event.number.to_string(),
            event.time.clone(),
            event.username.clone(),
            event.client.clone(),
            event.text.clone(),
            if event.accepted { "confirmed" } else { event.reason.as_str() }.to_owned(),
        ]);
    }
    table
}

fn verdict(attempt: &AttemptView) -> &'static str {
    match attempt {
        AttemptView { accepted: true, .. } => "accepted",
        AttemptView { continued: true, .. } => "continued",
        _ => "refused",
    }
}
