//! Sign-ins over time, as bars between two axes and as a table.

use askama::Template;
use watchword_api::{DayCount, SignInCount};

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
    /// What a bar stands for, such as "day".
    step: &'static str,
    accepted: String,
    refused: String,
    width: usize,
    /// Paths of SVG. The refusals cover the lower part of the bars.
    bars: String,
    refusals: String,
    /// The bars without data. Empty: there are none.
    unknown: String,
    /// The labels of the vertical axis, each with its distance from the top, in percent.
    counts: [(u64, String); 3],
    times: Vec<TimeLabel>,
    table: Table,
}

/// A label below the middle of a bar.
struct TimeLabel {
    /// The distance from the left, in percent.
    percent: String,
    label: String,
}

/// Some consecutive days.
struct Bar<'a> {
    first_day: &'a str,
    /// `None`: none of them has data.
    sign_ins: Option<SignInCount>,
}

impl Chart {
    pub(crate) fn new(days: &[DayCount]) -> Self {
        // A bar for each day of a year would be too thin to see, and the table too heavy.
        let (step, length) = match days.len() {
            ..=100 => ("day", 1),
            101..=700 => ("7 days", 7),
            _ => ("30 days", 30),
        };
        let has_years = days.len() > 300;
        let bars: Vec<_> = days.rchunks(length).rev().map(Bar::of).collect();
        let counts = || bars.iter().filter_map(|bar| bar.sign_ins);
        let half = round_up(counts().map(|it| it.total()).max().unwrap_or(0).div_ceil(2));
        let path = |count: &dyn Fn(Option<SignInCount>) -> u64| {
            let counts = bars.iter().map(|bar| count(bar.sign_ins)).enumerate();
            let bar = |(place, count): (usize, u64)| {
                // One sign-in among thousands can still be seen.
                let height = (count * HEIGHT).div_ceil(2 * half);
                format!("M{}.5 {HEIGHT}v-{height}h{}v{height}z", place * PITCH, PITCH - 1)
            };
            counts.filter(|(_, count)| *count > 0).map(bar).collect()
        };
        let label = |(place, bar): (usize, &Bar<'_>)| {
            let permille = (2 * place + 1) * 500 / bars.len();
            TimeLabel {
                percent: format!("{}.{}", permille / 10, permille % 10),
                label: short_date(bar.first_day, has_years).unwrap_or_default(),
            }
        };
        let stride = bars.len().div_ceil(TIME_LABELS_MAX).max(1);
        let row = |bar: &Bar<'_>| {
            let cell =
                |count: Option<u64>| count.map_or_else(|| Cell::text("No data"), Cell::number);
            let (allowed, denied) = bar.sign_ins.map(|it| (it.allowed, it.denied)).unzip();
            vec![Cell::text(bar.first_day), cell(allowed), cell(denied)]
        };
        Self {
            step,
            accepted: figure(counts().map(|it| it.allowed).sum()),
            refused: figure(counts().map(|it| it.denied).sum()),
            width: bars.len().max(1) * PITCH,
            bars: path(&|count| count.map_or(0, |it| it.total())),
            refusals: path(&|count| count.map_or(0, |it| it.denied)),
            unknown: path(&|count| count.map_or(2 * half, |_| 0)),
            counts: [(0, short(2 * half)), (50, short(half)), (100, short(0))],
            times: bars.iter().enumerate().step_by(stride).map(label).collect(),
            table: Table::new(&["Period start", "Allowed", "Denied"], bars.iter().map(row)),
        }
    }
}

impl<'a> Bar<'a> {
    fn of(days: &'a [DayCount]) -> Self {
        let sum = |sum: SignInCount, day: SignInCount| SignInCount {
            allowed: sum.allowed + day.allowed,
            denied: sum.denied + day.denied,
            ..sum
        };
        let first_day = days.first().map_or("", |day| &day.date);
        Self { first_day, sign_ins: days.iter().filter_map(|day| day.sign_ins).reduce(sum) }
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

/// `31 Jan` or `Jan 2027`, from a day as the API writes it.
pub(super) fn short_date(moment: &str, has_years: bool) -> Option<String> {
    let month = MONTHS.get(moment.get(5..7)?.parse::<usize>().ok()?.checked_sub(1)?)?;
    Some(match has_years {
        true => format!("{month} {}", moment.get(..4)?),
        false => format!("{} {month}", moment.get(8..10)?.trim_start_matches('0')),
    })
}
