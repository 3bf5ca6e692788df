//! The share of users who are done, over time, as an area and as a table.

use askama::Template;
use watchword_api::{CampaignProgress, percent_done};

use super::chart::short_date;
use super::{Cell, Table};

#[derive(Template)]
#[template(path = "console/progress_chart.html")]
pub(crate) struct ProgressChart {
    /// A path of SVG: one unit for each day, and 100 units high.
    area: String,
    days: usize,
    first_day: String,
    last_day: String,
    table: Table,
}

impl ProgressChart {
    /// `None`: there are no days yet.
    pub(crate) fn new(days: &[CampaignProgress]) -> Option<Self> {
        let percent = |day: &CampaignProgress| percent_done(day.done, day.remaining).unwrap_or(0);
        let steps: String = days.iter().map(|day| format!("V{}h1", 100 - percent(day))).collect();
        let row = |day: &CampaignProgress| {
            vec![Cell::time(&day.label), Cell::number(day.done), Cell::number(day.remaining)]
        };
        Some(Self {
            area: format!("M0 100{steps}V100z"),
            days: days.len(),
            first_day: short_date(&days.first()?.label, false)?,
            last_day: short_date(&days.last()?.label, false)?,
            table: Table::new(&["Day", "Done", "Remaining"], days.iter().map(row)),
        })
    }
}
