//! Sign-ins over time, as bars between two axes and as a table.

use askama::Template;
use watchword_api::PeriodCount;

use crate::console::component::{Cell, Table, figure};

/// The height of the picture, and the room for one bar.
const HEIGHT: u64 = 100;
const PITCH: usize = 5;
/// More labels would touch each other on a phone.
const TIME_LABELS_MAX: usize = 4;
const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

#[derive(Template)]
#[template(path = "console/chart.html")]
pub(crate) struct Chart {
    /// What a bar stands for, such as "hour".
    step: &'static str,
    accepted: String,
    refused: String,
    width: usize,
    /// Paths of SVG. The refusals cover the lower part of the bars.
    bars: String,
    refusals: String,
    /// The labels of the vertical axis, each with its distance from the top, in percent.
    counts: [(u64, String); 3],
    times: Vec<TimeLabel>,
    table: Table,
}

/// A label below the middle of a bar.
struct TimeLabel {
    /// The distance from the left, in percent.
    percent: String,
    since: String,
    label: String,
}

impl Chart {
    pub(crate) fn new(periods: &[PeriodCount], is_daily: bool) -> Self {
        // A bar for each day of a year would be too thin to see, and the table too heavy.
        let (step, length) = match periods.len() {
            _ if !is_daily => ("hour", 1),
            ..=100 => ("day", 1),
            101..=700 => ("7 days", 7),
            _ => ("30 days", 30),
        };
        let has_years = periods.len() > 300;
        let periods: Vec<_> = periods.rchunks(length).rev().map(sum).collect();
        let all = |period: &PeriodCount| period.accepted + period.refused;
        let half = round_up(periods.iter().map(all).max().unwrap_or(0).div_ceil(2));
        let path = |count: &dyn Fn(&PeriodCount) -> u64| {
            let bars = periods.iter().enumerate().filter(|(_, period)| count(period) > 0);
            let bar = |(place, period)| {
                // One sign-in among thousands can still be seen.
                let height = (count(period) * HEIGHT).div_ceil(2 * half);
                format!("M{}.5 {HEIGHT}v-{height}h{}v{height}z", place * PITCH, PITCH - 1)
            };
            bars.map(bar).collect()
        };
        let label = |(place, period): (usize, &PeriodCount)| {
            let permille = (2 * place + 1) * 500 / periods.len();
            TimeLabel {
                percent: format!("{}.{}", permille / 10, permille % 10),
                since: period.since.clone(),
                label: short_time(&period.since, is_daily, has_years).unwrap_or_default(),
            }
        };
        let stride = periods.len().div_ceil(TIME_LABELS_MAX).max(1);
        let row = |one: &PeriodCount| {
            let when = if is_daily { one.since.get(..10).unwrap_or_default() } else { &one.since };
            vec![Cell::text(when), Cell::number(one.accepted), Cell::number(one.refused)]
        };
        Self {
            step,
            accepted: figure(periods.iter().map(|period| period.accepted).sum()),
            refused: figure(periods.iter().map(|period| period.refused).sum()),
            width: periods.len().max(1) * PITCH,
            bars: path(&all),
            refusals: path(&|period| period.refused),
            counts: [(0, short(2 * half)), (50, short(half)), (100, short(0))],
            times: periods.iter().enumerate().step_by(stride).map(label).collect(),
            table: Table::new(&["Period start", "Allowed", "Denied"], periods.iter().map(row)),
        }
    }
}

fn sum(periods: &[PeriodCount]) -> PeriodCount {
    PeriodCount {
        since: periods.first().map(|first| first.since.clone()).unwrap_or_default(),
        accepted: periods.iter().map(|period| period.accepted).sum(),
        refused: periods.iter().map(|period| period.refused).sum(),
        ..PeriodCount::default()
    }
}

/// The next number that has only zeros behind its first digit; 1 at least.
fn round_up(count: u64) -> u64 {
    let unit = 10_u64.pow(count.max(1).ilog10());
    count.max(1).div_ceil(unit) * unit
}

/// A round number in the little room beside the bars.
fn short(count: u64) -> String {
    match count {
        ..10_000 => figure(count),
        _ if count.is_multiple_of(1_000_000) => format!("{}M", count / 1_000_000),
        _ => format!("{}k", figure(count / 1_000)),
    }
}

/// `14:00`, `31 Jan` or `Jan 2027`, from a moment as the API writes it.
fn short_time(moment: &str, is_daily: bool, has_years: bool) -> Option<String> {
    if !is_daily {
        return moment.get(11..16).map(str::to_owned);
    }
    let month = MONTHS.get(moment.get(5..7)?.parse::<usize>().ok()?.checked_sub(1)?)?;
    Some(match has_years {
        true => format!("{month} {}", moment.get(..4)?),
        false => format!("{} {month}", moment.get(8..10)?.trim_start_matches('0')),
    })
}
