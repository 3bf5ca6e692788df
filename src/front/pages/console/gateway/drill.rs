//! Starts a failover drill, and shows and exports results.

use watchword_api::{
    DRILL_MS, DrillSpec, DrillView, GatewayResultView, ListDrills, ListMembers, MemberQuery,
    MemberView, ShowDrill, StartDrill, StopDrill,
};
use watchword_sign_in::{PageError, PageResult};

use super::{PAGE, ROWS_MAX, more_rows, verdict_cell};
use crate::console::component::{
    Action, Actions, Card, Cell, Facts, Field, Form, Live, Stack, Table, Text, Tone, View, capital,
    duration, figure,
};
use crate::console::shared::csv_export;
use crate::console::shared::form_data::parse_number;
use crate::console::shared::request::ConsoleRequest;

/// These come before the values of the choice, so that a site may be called like a number.
const SITE: &str = "site ";
const NODE: &str = "node ";

pub(super) async fn start(cx: ConsoleRequest) -> PageResult {
    let members = cx.call(ListMembers { query: MemberQuery::default() }).await?;
    let options = targets(&members);
    let fields = [
        Field::choice(
            "target",
            "Site or node to silence",
            options.iter().map(|(value, label)| (value.as_str(), label.as_str())),
        )
        .hint("Select the one that your gateways try first.")
        .sent_as(&["site", "node"]),
        Field::number("minutes", "Duration", 1..=DRILL_MS.end() / 60_000, "minutes")
            .hint("Only gateways with a sign-in during this time are tested.")
            .value("10"),
    ];
    let view = View::new("Start failover drill").lead(
        "The selected nodes ignore RADIUS sign-ins, but keep their vote. A gateway that does not fail over \
         loses about one sign-in, and is then answered again. The drill ends early if any node fails.",
    );
    cx.ask(view.with(Card::of(Form::new(&cx, "Start drill", fields).back(PAGE))), async {
        let target = cx.form().get("target");
        let body = DrillSpec {
            node: target.strip_prefix(NODE).map(parse_number).transpose()?,
            site: target.strip_prefix(SITE).map(str::to_owned),
            seconds: cx.form().number("minutes")?.saturating_mul(60),
        };
        let drill = cx.call(StartDrill { body }).await?;
        cx.done(&page_of(drill.id), "Failover drill started.")
    })
    .await
}

pub(super) async fn stop(cx: ConsoleRequest) -> PageResult {
    let drill = cx.call(StopDrill {}).await?;
    cx.done(&page_of(drill.id), "Failover drill stopped.")
}

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let id = cx.query.number("drill")?;
    let drill = cx.call(ShowDrill { id }).await?;
    let export = Action::link("Export", format!("nodes/gateways/export?drill={id}"));
    let view = View::new(format!("Failover drill {id}"))
        .offering([Action::link("Back to gateways", PAGE), export]);
    let part = results(&cx, &drill);
    cx.show(if drill.ended.is_some() {
        view.with(part)
    } else {
        view.with(Live::new(format!("drill?drill={id}"), part))
    })
}

/// One drill as a file, or all of them.
pub(super) async fn export(cx: ConsoleRequest) -> PageResult {
    let ids = match cx.query.optional_number("drill")? {
        Some(id) => vec![id],
        None => cx.call(ListDrills {}).await?.iter().map(|drill| drill.id).collect(),
    };
    let mut rows = Vec::new();
    for id in ids {
        rows.extend(cx.call(ShowDrill { id }).await?.csv_rows().map(Vec::from));
    }
    csv_export::cells("drills", &DrillView::CSV_HEADINGS, &rows)
}

/// The part of a drill's page that changes while it runs.
pub(in crate::console) async fn live_part(cx: &ConsoleRequest) -> Result<Stack, PageError> {
    Ok(results(cx, &cx.call(ShowDrill { id: cx.query.number("drill")? }).await?))
}

pub(in crate::console) fn running_notice(drill: &DrillView) -> Text {
    let text = format!("{} ignores RADIUS sign-ins until {}.", drill.silenced, drill.until);
    Text::notice(Tone::Plain, "A failover drill is running.", text)
        .link("View progress", page_of(drill.id))
}

pub(super) fn list_card(drills: &[DrillView]) -> Card {
    let row = |drill: &DrillView| {
        let is_usual = drill.ending == Some(watchword_api::DrillEnding::Completed);
        vec![
            Cell::text(&drill.started).to(page_of(drill.id)),
            Cell::text(&drill.silenced),
            Cell::text(duration(drill.seconds * 1000)).note(if is_usual {
                String::new()
            } else {
                capital(&drill.status())
            }),
            Cell::text(capital(&drill.summary())),
            Cell::number(drill.delayed_sign_ins),
            Cell::number(drill.failed_sign_ins),
        ]
    };
    let columns = ["Date", "Silenced", "Duration", "Result", "Delayed sign-ins", "Failed sign-ins"];
    let table = Table::new(&columns, drills.iter().map(row))
        .otherwise("No drills yet. Only a drill proves that a gateway fails over.");
    Card::new("Drills")
        .offering(Action::link("Export", "nodes/gateways/export").when(!drills.is_empty()))
        .with(table)
}

pub(super) fn page_of(id: u64) -> String {
    format!("nodes/gateways/drill?drill={id}")
}

/// The sites, if there are several, and then the nodes: each with its value and its label.
fn targets(members: &[MemberView]) -> Vec<(String, String)> {
    let nodes = || members.iter().filter(|member| !member.is_witness);
    let mut sites: Vec<_> = nodes().filter_map(|member| member.site.as_deref()).collect();
    sites.sort_unstable();
    sites.dedup();
    sites.retain(|site| nodes().any(|member| member.site.as_deref() != Some(site)));
    let sites = sites.into_iter().map(|site| (format!("{SITE}{site}"), format!("Site: {site}")));
    sites
        .chain(
            nodes().map(|member| {
                (format!("{NODE}{}", member.node), format!("Node: {}", member.label()))
            }),
        )
        .collect()
}

fn results(cx: &ConsoleRequest, drill: &DrillView) -> Stack {
    let interrupted = drill.interrupted_sign_ins;
    let unfinished = if drill.ended.is_some() {
        "Sign-ins still waiting at the end"
    } else {
        "Waiting sign-ins"
    };
    let facts = Facts::new([
        ("Silenced", drill.silenced.clone()),
        ("Started", drill.started.clone()),
        ("Duration", duration(drill.seconds * 1000)),
        ("Status", capital(&drill.status())),
        ("Result", capital(&drill.summary())),
        ("Delayed sign-ins", figure(drill.delayed_sign_ins)),
        ("Failed sign-ins", figure(drill.failed_sign_ins)),
        (unfinished, if interrupted == 0 { String::new() } else { figure(interrupted) }),
    ]);
    let stop = Action::post("Stop drill", "nodes/gateways/stop")
        .when(drill.ended.is_none() && cx.may::<StopDrill>());
    let row = |result: &GatewayResultView| {
        vec![
            Cell::text(&result.application).note(&result.address),
            verdict_cell(result),
            Cell::number(result.delayed_sign_ins),
            Cell::number(result.failed_sign_ins),
        ]
    };
    let columns = ["Gateway", "Result", "Delayed sign-ins", "Failed sign-ins"];
    let table = Table::new(&columns, drill.gateways.iter().take(ROWS_MAX).map(row))
        .otherwise("No gateways.");
    Stack::default().with(Card::of(facts).with_all(stop.map(|stop| Actions::new([stop])))).with(
        Card::new("Gateways")
            .with(table)
            .with_all(more_rows(drill.gateways.len(), "The export has all of them.")),
    )
}
