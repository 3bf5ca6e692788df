//! What a bench prints, and whether the server passed.

use std::path::Path;
use std::time::Duration;

use comfy_table::{CellAlignment, Table, presets};
use serde::Serialize;
use watchword_cli::terminal::output::{counted, print_exactly, print_note};

use super::generator::{Outcome, rate};
use super::users::{MovingFactor, Users};
use super::{BenchError, Format};

/// One run, as it is printed. Scripts depend on the names in the JSON output.
#[derive(Debug, Serialize)]
struct Row {
    in_flight: u32,
    /// The duration of the measurement.
    seconds: f64,
    /// Logins that were measured; the counts below add up to it.
    logins: u64,
    accepts: u64,
    rejects: u64,
    challenges: u64,
    /// Logins without a reply to any copy of their request.
    timeouts: u64,
    /// Copies of requests.
    retransmissions: u64,
    wrong_replies: u64,
    /// Correct replies that came too late or twice.
    extra_replies: u64,
    /// How often the server's host has reported a closed port.
    unreachable: u64,
    overloaded: u64,
    /// Verified replies per second.
    per_second: f64,
    latency_us: Latency,
    /// The longest time in which no login was accepted.
    longest_gap_ms: f64,
    /// Logins before the measurement.
    warm_up_logins: u64,
    /// How many more users the run would have needed.
    users_short: Option<u64>,
}

/// Microseconds; null when nothing was measured.
#[derive(Debug, Serialize)]
struct Latency {
    p50: Option<f64>,
    p90: Option<f64>,
    p99: Option<f64>,
    #[serde(rename = "p99.9")]
    p999: Option<f64>,
    max: Option<f64>,
}

impl Row {
    fn new(outcome: &Outcome) -> Self {
        let Outcome { in_flight, tally, measured, longest_gap, users_short } = outcome;
        let counts = tally.measured;
        let quantile = |permille| tally.latency.quantile(permille).map(microseconds);
        Self {
            in_flight: *in_flight,
            seconds: (measured.as_secs_f64() * 1_000.0).round() / 1_000.0,
            logins: counts.logins(),
            accepts: counts.accepts,
            rejects: counts.rejects,
            challenges: counts.challenges,
            timeouts: counts.unknown,
            retransmissions: counts.retransmissions,
            wrong_replies: tally.wrong,
            extra_replies: tally.extra,
            unreachable: tally.unreachable,
            overloaded: tally.measured.overloaded,
            per_second: (rate(tally.replies_in_window, *measured) * 10.0).round() / 10.0,
            latency_us: Latency {
                p50: quantile(500),
                p90: quantile(900),
                p99: quantile(990),
                p999: quantile(999),
                max: tally.latency.max().map(microseconds),
            },
            longest_gap_ms: microseconds(*longest_gap) / 1_000.0,
            warm_up_logins: tally.warm_up.logins(),
            users_short: *users_short,
        }
    }
}

fn microseconds(latency: Duration) -> f64 {
    (latency.as_nanos() as f64 / 100.0).round() / 10.0
}

/// Prints all runs to standard output.
pub(super) fn print(outcomes: &[Outcome], format: Format) -> Result<(), BenchError> {
    let rows: Vec<Row> = outcomes.iter().map(Row::new).collect();
    let text = match format {
        Format::Table => table(&rows),
        Format::Json => {
            let runs = serde_json::json!({ "runs": rows });
            format!("{runs:#}")
        }
    };
    print_exactly(&text).map_err(|failure| BenchError::Output(std::io::Error::other(failure.0)))
}

fn table(rows: &[Row]) -> String {
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    table.set_header([
        "IN FLIGHT",
        "LOGINS",
        "ACCEPTED",
        "REJECTED",
        "CHALLENGED",
        "TIMEOUTS",
        "RESENT",
        "WRONG",
        "PER SECOND",
        "P50",
        "P90",
        "P99",
        "P99.9",
        "MAX",
        "LONGEST GAP",
    ]);
    for row in rows {
        let latency = &row.latency_us;
        let latencies = [latency.p50, latency.p90, latency.p99, latency.p999, latency.max];
        let counts = [
            u64::from(row.in_flight),
            row.logins,
            row.accepts,
            row.rejects,
            row.challenges,
            row.timeouts,
            row.retransmissions,
            row.wrong_replies,
        ];
        let cells = counts.iter().map(u64::to_string);
        let cells = cells.chain([format!("{:.0}", row.per_second)]);
        let times = latencies.into_iter().chain([Some(row.longest_gap_ms * 1_000.0)]);
        table.add_row(cells.chain(times.map(milliseconds)));
    }
    for column in table.column_iter_mut() {
        column.set_cell_alignment(CellAlignment::Right);
        column.set_padding((0, 2));
    }
    table.trim_fmt()
}

fn milliseconds(microseconds: Option<f64>) -> String {
    microseconds.map_or_else(|| "-".to_owned(), |us| format!("{:.3} ms", us / 1_000.0))
}

/// Prints notes that the figures do not show to standard error.
pub(super) fn print_notes(outcomes: &[Outcome]) {
    for Outcome { in_flight, tally, measured, users_short, .. } in outcomes {
        if let Some(more) = users_short {
            print_note(&format!(
                "{in_flight} in flight: all users for this time step were used after {:.1} s; \
                 the test needs about {}",
                measured.as_secs_f64(),
                counted(*more, "more user")
            ));
        }
        if tally.measured.overloaded > 0 {
            print_note(&format!(
                "{in_flight} in flight: the server rejected {} as overloaded; they count as timeouts",
                counted(tally.measured.overloaded, "sign-in")
            ));
        }
        if tally.rejected_repeats > 0 {
            print_note(&format!(
                "{in_flight} in flight: the server rejected {} that repeated a recent one by \
                 chance; this is not an error",
                counted(tally.rejected_repeats, "passcode")
            ));
        }
        if tally.unreachable > 0 && tally.measured.replies() > 0 {
            print_note(&format!(
                "{in_flight} in flight: the server port was intermittently unreachable"
            ));
        }
    }
}

/// Fails if the server has made a mistake.
///
/// # Errors
/// One line with the first reason.
pub(super) fn verdict(
    outcomes: &[Outcome],
    users: &Users,
    counters: &Path,
) -> Result<(), BenchError> {
    let sum = |part: fn(&Outcome) -> u64| outcomes.iter().map(part).sum::<u64>();
    let fail = |text| Err(BenchError::Verdict(text));
    let logins = sum(|run| run.tally.warm_up.logins() + run.tally.measured.logins());
    let wrong = sum(|run| run.tally.wrong);
    if wrong > 0 {
        let reason = outcomes.iter().find_map(|run| run.tally.first_wrong).unwrap_or("unknown");
        let replies = if wrong == 1 { "response" } else { "responses" };
        return fail(format!("{wrong} invalid {replies}; first error: {reason}"));
    }
    let rejects = sum(|run| run.tally.warm_up.rejects + run.tally.measured.rejects)
        - sum(|run| run.tally.rejected_repeats);
    if rejects > 0 {
        let first = outcomes.iter().find_map(|run| run.tally.first_reject);
        let user = first.and_then(|login| users.all.get(login.user as usize));
        let (name, factor) = (user.map_or("", |user| &user.name), first.map(|l| l.moving_factor));
        let what = match users.moving {
            MovingFactor::Counter => "counter",
            MovingFactor::Step { .. } => "time step",
        };
        return fail(format!(
            "{rejects} of {logins} valid passcodes were rejected; first rejection: user \
             {name:?}, {what} {} (if the server was reset, delete {})",
            factor.unwrap_or_default(),
            counters.display()
        ));
    }
    let replies = sum(|run| run.tally.warm_up.replies() + run.tally.measured.replies());
    if replies == 0 && logins > 0 {
        let unreachable = sum(|run| run.tally.unreachable) > 0;
        let hint = if unreachable {
            "the port is unreachable"
        } else {
            "check the shared secret, this client's address and the server's log"
        };
        return fail(format!("the server did not respond: {hint}"));
    }
    let accepts = sum(|run| run.tally.warm_up.accepts + run.tally.measured.accepts);
    if accepts == 0 && replies > 0 {
        return fail(format!("all {replies} valid passcodes were challenged instead of accepted"));
    }
    Ok(())
}
