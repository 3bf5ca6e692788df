//! Sign-ins and coverage for any period.

use std::cmp::Reverse;

use watchword_api::{
    ApplicationCount, GroupQuery, ListApplications, ListGroups, MethodCoverage, PeriodQuery,
    PeriodReport, ReasonCode, ShowApplication, ShowPeriodReport,
};
use watchword_sign_in::{PageError, PageResult};

use super::{generated, period, share};
use crate::console::application;
use crate::console::component::{
    Action, Card, CardColumns, Cell, Chart, Field, Figures, Form, Shares, Table, Text, Tone, View,
    figure, sentence,
};
use crate::console::shared::csv_export;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

const USUAL_PERIOD: &str = "30d";

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let chosen = match period::chosen(&cx.query, USUAL_PERIOD) {
        Ok(chosen) => chosen,
        Err(mistake) => {
            return cx.show(View::new("Usage").with(filter(&cx).await?.marking(Some(&mistake))));
        }
    };
    let application = cx.query.text("application");
    let group = cx.query.text("group");
    let found = cx
        .call(ShowPeriodReport {
            query: PeriodQuery { period: Some(chosen.clone()), application, group },
        })
        .await;
    if cx.query.has("csv") {
        let rows: Vec<_> = found?.csv_rows().into_iter().map(Vec::from).collect();
        return csv_export::cells("usage", &PeriodReport::CSV_HEADINGS, &rows);
    }
    let filter = filter(&cx).await?;
    let report = match found {
        Ok(report) => report,
        Err(error) => {
            let reason = Text::notice(Tone::Bad, "", sentence(&error.into_form_error()?));
            return cx.show(View::new("Usage").with(filter).with(reason));
        }
    };
    let selection =
        cx.query.only(&["application", "group"]).chain([("period", &*chosen), ("csv", "yes")]);
    let period = &report.period;
    let view = View::new(format!("Usage: {}", report.title()))
        .lead(format!(
            "{} to {}, in the time zone {}. {}",
            period.first_day,
            period.last_day,
            period.time_zone,
            generated()
        ))
        .offering([Action::link("Export", address(&cx.path, selection))])
        .with(filter)
        .with_all(report.missing_note().map(|note| Text::notice(Tone::Warn, "", note)));
    let Some(all) = report.sign_ins else { return cx.show(view) };
    let figures = [
        Some((all.allowed, "allowed sign-ins")),
        Some((all.without_mfa, "of those without MFA")),
        Some((all.denied, "denied sign-ins")),
        all.users.map(|users| (users, "distinct users")),
    ];
    let figures =
        figures.into_iter().flatten().map(|(count, label)| (figure(count), label)).collect();
    let by_application =
        applications(&cx, &report.applications).otherwise("No sign-ins in this period.");
    let coverage = report
        .coverage
        .as_ref()
        .map(|it| Card::new("MFA coverage at the end of the period").with(coverage(it)));
    let columns = CardColumns {
        wide: [Card::new("By application").with(by_application)]
            .into_iter()
            .chain(coverage)
            .collect(),
        narrow: vec![
            Card::new("By method")
                .with(by_code(&report, "Method", all.allowed, |code| code.failed_at().is_none())),
            Card::new("By denial reason")
                .with(by_code(&report, "Reason", all.denied, |code| code.failed_at().is_some())),
        ],
    };
    cx.show(
        view.with(Figures { figures })
            .with(Card::new("By day").with(Chart::new(&report.days)))
            .with(columns),
    )
}

async fn filter(cx: &ConsoleRequest) -> Result<Form, PageError> {
    let (applications, groups) = futures::try_join!(
        cx.call_if_allowed(ListApplications {}),
        cx.call_if_allowed(ListGroups { query: GroupQuery::default() }),
    )?;
    let choice = |name, label, names: Vec<String>| {
        let other = cx.query.given(name).filter(|given| names.iter().all(|it| it != given));
        let names = names.iter().map(String::as_str).chain(other);
        Field::choice(name, label, [("", "All")].into_iter().chain(names.map(|it| (it, it))))
    };
    let applications = applications.map(|all| {
        choice("application", "Application", all.into_iter().map(|it| it.name).collect())
    });
    let groups = groups
        .map(|page| choice("group", "Group", page.items.into_iter().map(|it| it.name).collect()));
    Ok(Form::filter(
        cx,
        period::fields(&cx.query, USUAL_PERIOD).into_iter().chain(applications).chain(groups),
    ))
}

pub(in crate::console) fn applications(cx: &ConsoleRequest, all: &[ApplicationCount]) -> Table {
    let row = |one: &ApplicationCount| {
        let page = (cx.may::<ShowApplication>() && !one.is_deleted)
            .then(|| application::page_of(&one.name));
        let total = one.sign_ins.total();
        vec![
            Cell::text(&one.name).to(page).aside(if one.is_deleted { "deleted" } else { "" }),
            Cell::number(total),
            share(one.sign_ins.denied, total),
        ]
    };
    Table::new(&["Name", "Sign-ins", "Denied"], all.iter().map(row))
}

pub(in crate::console) fn coverage(coverage: &MethodCoverage) -> Shares {
    Shares::new("Strongest method of each enabled user", coverage.rows())
}

fn by_code(
    report: &PeriodReport,
    heading: &str,
    total: u64,
    is_listed: fn(ReasonCode) -> bool,
) -> Table {
    let mut codes: Vec<_> =
        report.reason_codes.iter().filter(|(code, _)| is_listed(**code)).collect();
    codes.sort_by_key(|(_, count)| Reverse(**count));
    let row = |(code, &count): (&ReasonCode, &u64)| {
        vec![Cell::text(code.label()), Cell::number(count), share(count, total)]
    };
    Table::new(&[heading, "Sign-ins", "Percentage"], codes.into_iter().map(row))
        .otherwise("None in this period.")
}
