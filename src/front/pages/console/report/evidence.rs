//! The evidence report, to print or to export.

use watchword_api::{EditSettings, EvidenceQuery, EvidenceReport, EvidenceSection, ShowEvidence};
use watchword_base::output::csv;
use watchword_sign_in::PageResult;

use super::period;
use crate::console::component::{
    Action, Card, Cell, Chart, Form, Table, Text, Tone, View, sentence,
};
use crate::console::setting;
use crate::console::shared::csv_export;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// The rows of a section on the page. The file has all.
const ROWS_MAX: usize = 1_000;
const USUAL_PERIOD: &str = "last-quarter";

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let filter = Form::filter(&cx, period::fields(&cx.query, USUAL_PERIOD));
    let chosen = match period::chosen(&cx.query, USUAL_PERIOD) {
        Ok(chosen) => chosen,
        Err(mistake) => {
            return cx.show(View::new("Evidence report").with(filter.marking(Some(&mistake))));
        }
    };
    let found = cx.call(ShowEvidence { query: EvidenceQuery { period: Some(chosen) } }).await;
    if cx.query.has("csv") {
        let rows: Vec<_> = found?.csv_rows().into_iter().map(Vec::from).collect();
        return csv_export::cells("evidence", &EvidenceReport::CSV_HEADINGS, &rows);
    }
    let report = match found {
        Ok(report) => report,
        Err(error) => {
            let reason = Text::notice(Tone::Bad, "", sentence(&error.into_form_error()?));
            return cx.show(View::new("Evidence report").with(filter).with(reason));
        }
    };
    let actions = [
        Action::link("Schedule email", setting::page_of("report.mail"))
            .when(cx.may::<EditSettings>()),
        Some(Action::link(
            "Export",
            address(&cx.path, cx.query.only(&period::PARAMETERS).chain([("csv", "yes")])),
        )),
    ];
    let mut cards = report.sections().into_iter().map(card);
    let chart = report.usage.sign_ins.map(|_| Chart::new(&report.usage.days));
    let sign_ins = cards.next().map(|card| card.with_all(chart));
    let view =
        View::new(report.title()).lead(report.subtitle()).offering(actions.into_iter().flatten());
    cx.show(view.with(filter).with_all(sign_ins).with_all(cards))
}

fn card(section: EvidenceSection) -> Card {
    let cell = |cell| match cell {
        csv::Cell::Number(number) | csv::Cell::Percent(number) => Cell::number(number),
        csv::Cell::Text(text) | csv::Cell::Time(text) => Cell::text(text),
        csv::Cell::Bool(is_so) => Cell::text(is_so.to_string()),
    };
    let rows = section
        .rows
        .iter()
        .take(ROWS_MAX)
        .map(|row| section.cells(row).into_iter().map(cell).collect());
    let more = (section.rows.len() > ROWS_MAX).then(|| {
        Text::quiet(format!(
            "Showing the first {ROWS_MAX} rows. Export the report to see all {}.",
            section.rows.len()
        ))
    });
    Card::new(section.title)
        .with_all(section.note.as_ref().map(|note| Text::notice(Tone::Warn, "", note)))
        .with(Table::new(&section.headings(), rows).otherwise(section.otherwise))
        .with_all(more)
}
