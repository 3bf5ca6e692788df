//! What `restore` and `recover` ask and say about the time that they may have lost.

use std::time::Duration;

use clap::Args;
use watchword_base::clock::{self, in_words, parse_rfc3339, rfc3339};
use watchword_cli::Failure;
use watchword_cli::terminal::confirm::{ask, can_ask};
use watchword_cli::terminal::output::print_note;
use watchword_core::gap::Gap;
use watchword_core::time::Timestamp;

/// By so much the operator's watch may differ from this host's clock, in milliseconds.
const CLOCK_SLACK_MS: u64 = 60_000;

#[derive(Args)]
pub(crate) struct StopArgs {
    /// When the last node stopped, such as 2027-01-31T09:30:00+01:00, or `now`. If this is more than a
    /// minute after the last known change, or is not given, an owner must review the gap
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub(super) stopped_at: Option<Timestamp>,
}

impl StopArgs {
    /// When the cluster has stopped, as far as the operator knows.
    pub(super) fn read(&self, last_known: Timestamp) -> Result<Option<Timestamp>, Failure> {
        if let Some(stop) = self.stopped_at {
            let stop = check_stop(stop, last_known);
            return stop.map(Some).map_err(|why| Failure::new(format!("--stopped-at: {why}")));
        }
        if !can_ask() {
            return Ok(None);
        }
        print_note(&format!("The data is complete up to {}.", rfc3339(last_known)));
        loop {
            let answer =
                ask("When did Watchword stop? Enter the time, or nothing if it is unknown: ")?;
            if answer.trim().is_empty() {
                return Ok(None);
            }
            match parse_time(&answer).and_then(|stop| check_stop(stop, last_known)) {
                Ok(time) => return Ok(Some(time)),
                Err(problem) => print_note(&problem),
            }
        }
    }
}

/// A stop before the last change would hide the whole gap.
fn check_stop(stop: Timestamp, last_known: Timestamp) -> Result<Timestamp, String> {
    if stop.plus_ms(CLOCK_SLACK_MS) < last_known {
        return Err(format!(
            "Watchword was still running at {}; check the time zone, or give no time",
            rfc3339(last_known)
        ));
    }
    Ok(stop)
}

/// A moment in the past. Without a zone, it could be hours off.
pub(super) fn parse_time(text: &str) -> Result<Timestamp, String> {
    let now = clock::now();
    if text.trim() == "now" {
        return Ok(now);
    }
    let Some(time) = parse_rfc3339(text) else {
        return Err(format!(
            "expected a time with seconds and a time zone, such as {}",
            rfc3339(now)
        ));
    };
    if time > now.plus_ms(CLOCK_SLACK_MS) {
        return Err(format!("that is in the future; this host's clock shows {}", rfc3339(now)));
    }
    Ok(time)
}

/// What the operator must know about `gap`, as lines.
pub(super) fn describe(gap: &Gap) -> Vec<String> {
    let mut lines: Vec<String> =
        gap.doubts.iter().map(|doubt| format!("WARNING: {doubt}.")).collect();
    let since = rfc3339(gap.last_known);
    let length = |stop: Timestamp| in_words(Duration::from_millis(stop.ms_since(gap.last_known)));
    lines.push(match gap.stopped_at {
        Some(stop) if !gap.is_long() => {
            format!("The gap is short ({}), so it needs no review.", length(stop))
        }
        Some(stop) if stop > gap.last_known => {
            format!(
                "The gap is long: changes in the {} after {since} may be missing.",
                length(stop)
            )
        }
        Some(_) => format!("The gap is long: changes after {since} may be missing."),
        None => format!(
            "The gap is long: changes after {since} may be missing, because the time of the stop \
             is unknown."
        ),
    });
    if gap.is_long() {
        lines.push(
            "Roles, administrative API keys and new enrolments are on hold until \
             the gap is reviewed; after the start, run: watchword restore-review show"
                .to_owned(),
        );
    }
    lines.push("Sessions, bypasses, invitations and recovery codes were revoked.".to_owned());
    lines
}
