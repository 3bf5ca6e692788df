//! The page of the gateways: their latest request at each site, and the drills.

use std::time::Duration;

use watchword_api::{
    DrillVerdict, FaultDomain, ForgetGateway, GatewayQuery, GatewayView, GatewaysView, ListDrills,
    ListGateways, ShowApplication, SightingView, StartDrill,
};
use watchword_base::clock::in_words;
use watchword_sign_in::PageResult;

use super::{PAGE, ROWS_MAX, drill, more_rows, risk_notice, tabs, verdict_cell};
use crate::console::application;
use crate::console::component::{Action, Card, Cell, Table, Text, Tone, View, counted, figure};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// An application with more gateways gets one row for all of them.
const SINGLE_ROWS_MAX: usize = 5;
const DAY_SECONDS: u64 = 24 * 60 * 60;

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let only = cx.query.text("application");
    let query = GatewayQuery { application: only.clone() };
    let (listed, drills) =
        futures::try_join!(cx.call(ListGateways { query }), cx.call(ListDrills {}))?;
    let running = drills.first().filter(|drill| drill.ended.is_none());
    let may_start = cx.may::<StartDrill>() && running.is_none() && listed.domains.len() > 1;
    let start =
        Action::link("Start failover drill", "nodes/gateways/start").first().when(may_start);
    let risks = listed.risks.iter().map(|risk| {
        let first = risk.stranded.gateways.first().filter(|_| cx.may::<ShowApplication>());
        let page = first.map(|gateway| application::page_of(&gateway.application));
        page.into_iter()
            .fold(risk_notice(risk), |text, page| text.link("Show the addresses to add", page))
    });
    let full = listed.is_full.then(|| {
        Text::notice(
            Tone::Warn,
            "Too many gateways.",
            "New gateways are not recorded until others are removed.",
        )
    });
    let single = (listed.domains.len() < 2)
        .then(|| Text::quiet("Gateway failover requires at least two nodes."));
    let view = View::new("Cluster")
        .offering(start)
        .with(tabs(PAGE))
        .with_all(running.map(drill::running_notice))
        .with_all(risks)
        .with_all(full)
        .with_all(single);
    cx.show(match only {
        Some(name) => view.with(application_card(&cx, &name, listed)),
        None => view.with(overview_card(&listed)).with(drill::list_card(&drills)),
    })
}

pub(super) async fn forget(cx: ConsoleRequest) -> PageResult {
    let application = cx.form().get("application").to_owned();
    let page = page_of(&application);
    cx.call(ForgetGateway { application, address: cx.form().get("address").to_owned() }).await?;
    cx.done(&page, "Gateway removed. It is listed again when it sends a request.")
}

fn page_of(application: &str) -> String {
    address(PAGE, [("application", application)])
}

fn overview_card(listed: &GatewaysView) -> Card {
    let applications = listed.gateways.chunk_by(|one, other| one.application == other.application);
    let rows = applications.flat_map(|gateways| match gateways {
        [first, ..] if gateways.len() > SINGLE_ROWS_MAX => {
            vec![summary_row(&first.application, gateways, &listed.domains)]
        }
        _ => gateways.iter().map(|gateway| row(gateway, &listed.domains)).collect(),
    });
    let rows: Vec<_> = rows.collect();
    let more = more_rows(rows.len(), "To list all of them, run: watchword gateway list");
    Card::new("Last request at each site or node")
        .with(table(&listed.domains, None, rows))
        .with_all(more)
}

/// The gateways of one application, those that have used the fewest sites first.
fn application_card(cx: &ConsoleRequest, name: &str, mut listed: GatewaysView) -> Card {
    let domains = &listed.domains;
    listed
        .gateways
        .sort_by_cached_key(|gateway| domains.iter().filter_map(|it| gateway.seen_in(it)).count());
    let rows = listed.gateways.iter().take(ROWS_MAX).map(|gateway| {
        let forget = Action::post("Remove", "nodes/gateways/forget")
            .field("application", name)
            .field("address", &gateway.address)
            .about(&gateway.address);
        row(gateway, domains)
            .into_iter()
            .chain([Cell::actions(forget.when(cx.may::<ForgetGateway>()))])
            .collect()
    });
    Card::new(format!("Gateways of {name}"))
        .offering([Action::link("All gateways", PAGE)])
        .with(table(domains, Some("Actions"), rows.collect()))
        .with_all(more_rows(
            listed.gateways.len(),
            "To list all of them, run: watchword gateway list",
        ))
}

fn table(domains: &[FaultDomain], last: Option<&str>, rows: Vec<Vec<Cell>>) -> Table {
    let names = domains.iter().map(|domain| domain.name.as_str());
    let columns: Vec<_> =
        ["Gateway"].into_iter().chain(names).chain(["Last drill"]).chain(last).collect();
    Table::new(&columns, rows.into_iter().take(ROWS_MAX))
        .otherwise("No RADIUS requests in the last 30 days.")
}

fn row(gateway: &GatewayView, domains: &[FaultDomain]) -> Vec<Cell> {
    let shared = if gateway.is_shared { " (shared by several devices)" } else { "" };
    let name = Cell::text(&gateway.application)
        .to(page_of(&gateway.application))
        .note(format!("{}{shared}", gateway.address));
    let has_second = domains.iter().filter_map(|domain| gateway.seen_in(domain)).count() > 1;
    let seen = domains.iter().map(|domain| match gateway.seen_in(domain) {
        Some(sighting) => Cell::pill(Tone::Good, &age(sighting)).labelled(),
        None => Cell::pill(if has_second { Tone::Plain } else { Tone::Warn }, "Never").labelled(),
    });
    [name]
        .into_iter()
        .chain(seen)
        .chain([gateway
            .last_drill
            .as_ref()
            .map_or_else(no_drill, |result| verdict_cell(result).to(drill::page_of(result.drill)))])
        .collect()
}

fn summary_row(application: &str, gateways: &[GatewayView], domains: &[FaultDomain]) -> Vec<Cell> {
    let hosts = |count: usize| counted(count as u64, "host", "hosts");
    let name = Cell::text(application).to(page_of(application)).note(hosts(gateways.len()));
    let seen = domains.iter().map(|domain| {
        let count = gateways.iter().filter_map(|gateway| gateway.seen_in(domain)).count();
        Cell::pill(if count == 0 { Tone::Warn } else { Tone::Good }, &hosts(count)).labelled()
    });
    let count = |verdicts: &[DrillVerdict]| {
        gateways
            .iter()
            .filter_map(|it| it.last_drill.as_ref())
            .filter(|it| verdicts.contains(&it.verdict))
            .count()
    };
    let failed = count(&[DrillVerdict::DidNotFailOver]);
    let passed = count(&[DrillVerdict::FailedOver, DrillVerdict::Unaffected]);
    let counts = [
        (Tone::Bad, failed, "did not fail over"),
        (Tone::Plain, gateways.len() - failed - passed, "not tested"),
        (Tone::Good, passed, "passed"),
    ];
    let mut counts = counts
        .into_iter()
        .filter(|(_, count, _)| *count > 0)
        .map(|(tone, count, what)| (tone, format!("{} {what}", figure(count as u64))));
    let worst =
        counts.next().map_or_else(no_drill, |(tone, text)| Cell::pill(tone, &text).labelled());
    let others = counts.map(|(_, text)| text).collect::<Vec<_>>().join(", ");
    [name].into_iter().chain(seen).chain([worst.note(others)]).collect()
}

fn no_drill() -> Cell {
    Cell::pill(Tone::Plain, "Not tested").labelled()
}

fn age(sighting: &SightingView) -> String {
    match sighting.age_seconds {
        0..60 => "Just now".to_owned(),
        seconds @ 60..DAY_SECONDS => format!("{} ago", in_words(Duration::from_secs(seconds))),
        seconds => format!("{} ago", counted(seconds / DAY_SECONDS, "day", "days")),
    }
}
