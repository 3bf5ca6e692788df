//! The page of the gateways: their secrets, their latest request at each site, and the drills.

use std::time::Duration;

use watchword_api::{
    BlockGateway, DrillVerdict, FaultDomain, ForgetGateway, GatewayQuery, GatewaySecret,
    GatewayView, GatewaysView, ListDrills, ListGateways, ShowApplication, SightingView, StartDrill,
    UnblockGateway,
};
use watchword_base::clock::in_words;
use watchword_sign_in::PageResult;

use super::{PAGE, ROWS_MAX, block, drill, more_rows, page_of, risk_notice, tabs, verdict_cell};
use crate::console::application;
use crate::console::component::{
    Action, Card, Cell, Field, Form, Table, Text, Tone, View, counted, figure,
};
use crate::console::shared::request::ConsoleRequest;

/// An application with more gateways gets one row for all of them.
const SINGLE_ROWS_MAX: usize = 5;
const DAY_SECONDS: u64 = 24 * 60 * 60;

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let only = cx.query.text("application");
    let query = GatewayQuery {
        application: only.clone(),
        search: cx.query.text("search"),
        secret: cx.query.optional_choice("secret")?,
    };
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

/// The gateways of one application: the failing and blocked ones first, then those without the current secret,
/// then those that reach the fewest sites.
fn application_card(cx: &ConsoleRequest, name: &str, mut listed: GatewaysView) -> Card {
    let domains = &listed.domains;
    listed.gateways.sort_by_cached_key(|gateway| {
        let reached = domains.iter().filter(|it| gateway.can_reach(it)).count();
        let is_working = gateway.fault.is_none() && !gateway.is_blocked;
        (is_working, gateway.secret == Some(GatewaySecret::Current), reached)
    });
    let rows =
        listed.gateways.iter().take(ROWS_MAX).map(|gateway| {
            row(gateway, domains).into_iter().chain([actions(cx, gateway)]).collect()
        });
    let secrets = GatewaySecret::ALL.map(|it| (it.as_str(), secret_label(it)));
    let filter = [
        Field::hidden("application", name),
        Field::text("search", "Name or IP address"),
        Field::choice("secret", "Shared secret", [("", "All")].into_iter().chain(secrets)),
    ];
    let mut table = table(domains, Some("Actions"), rows.collect());
    if cx.query.text("search").or(cx.query.text("secret")).is_some() {
        table = table.otherwise("No matching gateways.");
    }
    let block = block::link("Block gateway", name, None).when(cx.may::<BlockGateway>());
    Card::new(format!("Gateways of {name}"))
        .offering(block.into_iter().chain([Action::link("All gateways", PAGE)]))
        .with(Form::filter(cx, filter))
        .with(table)
        .with_all(more_rows(
            listed.gateways.len(),
            "To list all of them, run: watchword gateway list",
        ))
}

fn actions(cx: &ConsoleRequest, gateway: &GatewayView) -> Cell {
    let GatewayView { application, address, .. } = gateway;
    let post = |label: &str, to: &str| {
        Action::post(label, to).field("application", application).field("address", address)
    };
    let actions = if gateway.is_blocked {
        [post("Unblock", "nodes/gateways/unblock").when(cx.may::<UnblockGateway>()), None]
    } else {
        [
            block::link("Block", application, Some(address)).when(cx.may::<BlockGateway>()),
            post("Remove", "nodes/gateways/forget").when(cx.may::<ForgetGateway>()),
        ]
    };
    Cell::actions(actions.into_iter().flatten().map(|action| action.about(address)))
}

fn table(domains: &[FaultDomain], last: Option<&str>, rows: Vec<Vec<Cell>>) -> Table {
    let names = domains.iter().map(|domain| domain.name.as_str());
    let columns: Vec<_> = ["Gateway", "Alert", "Shared secret"]
        .into_iter()
        .chain(names)
        .chain(["Last drill"])
        .chain(last)
        .collect();
    Table::new(&columns, rows.into_iter().take(ROWS_MAX))
        .otherwise("No RADIUS requests in the last 30 days.")
}

fn row(gateway: &GatewayView, domains: &[FaultDomain]) -> Vec<Cell> {
    let shared = if gateway.is_shared { " (shared by several devices)" } else { "" };
    let own_name = gateway.name.as_ref().map(|name| format!("{name}, ")).unwrap_or_default();
    let name = Cell::text(&gateway.application)
        .to(page_of(&gateway.application))
        .note(format!("{own_name}{}{shared}", gateway.address));
    let secret = match gateway.secret {
        _ if gateway.is_blocked => Cell::pill(Tone::Bad, "Blocked"),
        Some(secret) => secret_pill(secret, secret_label(secret)),
        None => Cell::text("Certificate"),
    };
    let has_second = domains.iter().filter(|domain| gateway.can_reach(domain)).count() > 1;
    let seen = domains.iter().map(|domain| match gateway.seen_in(domain) {
        Some(sighting) => Cell::pill(Tone::Good, &age(sighting)).labelled(),
        None if gateway.can_reach(domain) => {
            Cell::pill(Tone::Plain, &format!("Via {}", gateway.via.join(", "))).labelled()
        }
        None => Cell::pill(if has_second { Tone::Plain } else { Tone::Warn }, "Never").labelled(),
    });
    [name, fault_cell(gateway), secret.labelled()]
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
        let count = gateways.iter().filter(|gateway| gateway.can_reach(domain)).count();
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
    let secrets = secret_summary(gateways).labelled();
    let faults = match gateways.iter().filter(|it| it.fault.is_some()).count() {
        0 => Cell::text(""),
        failing => {
            Cell::pill(Tone::Bad, &format!("{} failing", hosts(failing))).to(page_of(application))
        }
    };
    [name, faults, secrets].into_iter().chain(seen).chain([worst.note(others)]).collect()
}

fn fault_cell(gateway: &GatewayView) -> Cell {
    match &gateway.fault {
        Some(fault) => Cell::pill(Tone::Bad, fault.code.title()),
        None => Cell::text(""),
    }
}

/// The most worrying secret among `gateways`, and whether some are blocked.
fn secret_summary(gateways: &[GatewayView]) -> Cell {
    use GatewaySecret::{Current, Invalid, Previous, Unknown};
    let has = |secret| gateways.iter().any(|it| !it.is_blocked && it.secret == Some(secret));
    let cell = match [Invalid, Previous, Unknown, Current].into_iter().find(|&it| has(it)) {
        Some(Current) => secret_pill(Current, "All current"),
        Some(secret) => {
            secret_pill(secret, &format!("Some {}", secret_label(secret).to_lowercase()))
        }
        None => Cell::text(""),
    };
    cell.note(if gateways.iter().any(|it| it.is_blocked) { "Some blocked" } else { "" })
}

fn secret_pill(secret: GatewaySecret, label: &str) -> Cell {
    let tone = match secret {
        GatewaySecret::Current => Tone::Good,
        GatewaySecret::Previous => Tone::Warn,
        GatewaySecret::Unknown => Tone::Plain,
        GatewaySecret::Invalid => Tone::Bad,
    };
    Cell::pill(tone, label)
}

fn secret_label(secret: GatewaySecret) -> &'static str {
    match secret {
        GatewaySecret::Current => "Current",
        GatewaySecret::Previous => "Previous",
        GatewaySecret::Unknown => "Unknown",
        GatewaySecret::Invalid => "Expired or revoked",
    }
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
