//! Sign-ins over time, as bars and as a table.

use askama::Template;
use watchword_api::PeriodCount;

use crate::console::component::{Cell, Prose, Table, figure};

/// The height of the picture, and the room for one bar.
const HEIGHT: u64 = 100;
const PITCH: usize = 5;

#[derive(Template)]
#[template(path = "console/chart.html")]
pub(crate) struct Chart {
    /// "hour" or "day".
    step: &'static str,
    accepted: String,
    refused: String,
    highest: String,
    width: usize,
    /// Paths of SVG. The refusals cover the lower part of the bars.
    bars: String,
    refusals: String,
    labels: Vec<String>,
    table: Table,
}

impl Chart {
    pub(crate) fn new(periods: &[PeriodCount], is_daily: bool) -> Self {
        let all = |period: &PeriodCount| period.accepted + period.refused;
        let highest = periods.iter().map(all).max().unwrap_or(0);
        let path = |count: &dyn Fn(&PeriodCount) -> u64| {
            let bars = periods.iter().enumerate().filter(|(_, period)| count(period) > 0);
            let bar = |(place, period)| {
                // One sign-in among thousands can still be seen.
                let height = (count(period) * HEIGHT).div_ceil(highest);
                format!("M{} {HEIGHT}v-{height}h{}v{height}z", place * PITCH, PITCH - 1)
            };
            bars.map(bar).collect()
        };
        let when = |period: &PeriodCount| match is_daily {
            true => period.since.chars().take(10).collect(),
            false => period.since.clone(),
        };
        let row = |one: &PeriodCount| {
            vec![Cell::text(when(one)), Cell::number(one.accepted), Cell::number(one.refused)]
        };
        Self {
            step: if is_daily { "day" } else { "hour" },
            accepted: figure(periods.iter().map(|period| period.accepted).sum()),
            refused: figure(periods.iter().map(|period| period.refused).sum()),
            highest: figure(highest),
            width: periods.len().max(1) * PITCH,
            bars: path(&all),
            refusals: path(&|period| period.refused),
            labels: periods.first().map(when).into_iter().chain(["now".to_owned()]).collect(),
            table: Table::new(&["From", "Accepted", "Refused"], periods.iter().map(row)),
        }
    }
}
