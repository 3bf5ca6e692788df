//! Why sign-ins fail: the causes, and the facts behind them.

use watchword_api::{
    CauseCode, CauseView, DIAGNOSIS_MINUTES, DependencyView, Diagnose, DiagnosedUser,
    DiagnosisQuery, DiagnosisView, GatewayTraffic, HealthLevel, NodeTraffic, ReasonTally,
    RequestCounts, ShowUser,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, CardColumns, Cell, Field, Form, Stack, Table, Text, Tone, sentence,
};
use crate::console::people::person;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;
use crate::console::{audit, remedy};

pub(in crate::console) const PAGE: &str = "sign-ins/diagnose";
const PERIODS: [(&str, &str); 4] = [
    ("2", "Last 2 minutes"),
    ("5", "Last 5 minutes"),
    ("15", "Last 15 minutes"),
    ("20", "Last 20 minutes"),
];

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let fields = [
        Field::text("user", "User (optional)"),
        Field::choice("minutes", "Time range", PERIODS).value(DIAGNOSIS_MINUTES.to_string()),
    ];
    let view = super::heading(&cx, PAGE).with(Form::filter(&cx, fields).button("Diagnose"));
    let diagnosis = match load(&cx).await {
        Ok(diagnosis) => diagnosis,
        Err(error) => {
            let reason = sentence(&error.into_form_error()?);
            return cx.show(view.with(Text::notice(Tone::Warn, "", reason)));
        }
    };
    let all_clear = diagnosis.causes.is_empty();
    let all_clear = all_clear.then(|| Text::notice(Tone::Plain, &diagnosis.summary, ""));
    let wide = [
        diagnosis.user.as_ref().and_then(|user| sign_ins(&cx, user)),
        gateways(&diagnosis),
        card("Nodes", &["Node", "Allowed", "Denied", "Unanswered"], &diagnosis.nodes, node),
        card("Failure reasons", &["Reason", "Requests", "Result"], &diagnosis.reasons, reason),
    ];
    let narrow = [
        card("Dependencies", &["Dependency", "Status"], &diagnosis.dependencies, dependency),
        changes(&diagnosis),
    ];
    let view = view
        .with_all(all_clear)
        .with_all(diagnosis.causes.iter().map(|one| cause(&cx, one)))
        .with_all(diagnosis.totals().map(Text::quiet));
    cx.show(view.with(CardColumns {
        wide: wide.into_iter().flatten().collect(),
        narrow: narrow.into_iter().flatten().collect(),
    }))
}

async fn load(cx: &ConsoleRequest) -> Result<DiagnosisView, PageError> {
    let minutes = cx.query.optional_parsed("minutes")?;
    cx.call(Diagnose { query: DiagnosisQuery { user: cx.query.text("user"), minutes } }).await
}

fn cause(cx: &ConsoleRequest, cause: &CauseView) -> Stack {
    let notice = Text::notice(tone_of(cause.code), &cause.text, cause.details.join(" "));
    let notice = match cause.change {
        Some(number) => notice.link("View change", audit::page_of(number)),
        None => notice,
    };
    let action = cause.remedy.as_ref().and_then(|remedy| remedy::action(cx, remedy));
    Stack::default().with(notice).with_all(action.map(|action| Actions::small([action])))
}

/// A warning, if sign-ins may well continue in spite of the cause.
fn tone_of(code: CauseCode) -> Tone {
    use CauseCode::*;
    match code {
        NodeDown | NodeNotReady | NodeOverloaded | DirectoryPartial | OutagePlanActive
        | GatewaySilent | UserNoRequest => Tone::Warn,
        _ => Tone::Bad,
    }
}

/// `None`: it would have no rows.
fn card<T>(title: &str, columns: &[&str], rows: &[T], row: fn(&T) -> Vec<Cell>) -> Option<Card> {
    (!rows.is_empty()).then(|| Card::new(title).with(Table::new(columns, rows.iter().map(row))))
}

fn sign_ins(cx: &ConsoleRequest, user: &DiagnosedUser) -> Option<Card> {
    let link = Action::link("View user", person::page_of(&user.name));
    let link = link.when(user.exists && cx.may::<ShowUser>());
    if link.is_none() && user.sign_ins.is_empty() {
        return None;
    }
    let oldest_first: Vec<_> = user.sign_ins.iter().rev().cloned().collect();
    let table = super::table_of_user(&oldest_first).otherwise("No sign-ins in this time range.");
    Some(Card::new(format!("Sign-ins of {}", user.name)).offering(link).with(table))
}

fn gateways(diagnosis: &DiagnosisView) -> Option<Card> {
    let mut rows: Vec<_> = diagnosis.gateways.iter().map(gateway).collect();
    if let Some(others) = &diagnosis.other_gateways {
        let status = Cell::pill(Tone::of(others.failing == 0), &others.status());
        let mut row = counted_row(Cell::text(others.label()), others.counts);
        row.push(status);
        rows.push(row);
    }
    let columns = ["Gateway", "Allowed", "Denied", "Unanswered", "Status"];
    (!rows.is_empty()).then(|| Card::new("Gateways").with(Table::new(&columns, rows)))
}

fn gateway(gateway: &GatewayTraffic) -> Vec<Cell> {
    let note = if gateway.name == gateway.address {
        gateway.application.clone()
    } else {
        format!("{}, {}", gateway.application, gateway.address)
    };
    let log = address(super::PAGE, [("gateway", gateway.address.as_str())]);
    let mut row = counted_row(Cell::text(&gateway.name).to(log).note(note), gateway.counts);
    row.push(status(gateway.health, &gateway.status, &gateway.note));
    row
}

fn node(node: &NodeTraffic) -> Vec<Cell> {
    let name = Cell::text(&node.name);
    match node.counts {
        Some(counts) => counted_row(name, counts),
        None => [name].into_iter().chain(["Unknown"; 3].map(Cell::text)).collect(),
    }
}

fn counted_row(name: Cell, counts: RequestCounts) -> Vec<Cell> {
    let figures = [counts.allowed, counts.denied, counts.unanswered].map(Cell::number);
    [name].into_iter().chain(figures).collect()
}

fn reason(reason: &ReasonTally) -> Vec<Cell> {
    let label = Cell::text(&reason.label);
    let count = Cell::number(reason.count);
    if reason.dropped {
        return vec![label, count, Cell::pill(Tone::Warn, "Dropped")];
    }
    let log = address(super::PAGE, [("code", reason.code.as_str()), ("hours", "1")]);
    vec![label.to(log), count, Cell::pill(Tone::Plain, "Denied")]
}

fn dependency(dependency: &DependencyView) -> Vec<Cell> {
    let name = Cell::text(dependency.label()).note(&dependency.note);
    vec![name, status(dependency.health, &dependency.status, "")]
}

fn status(health: HealthLevel, words: &str, note: &str) -> Cell {
    let tone = match health {
        HealthLevel::Bad => Tone::Bad,
        HealthLevel::Warning => Tone::Warn,
        HealthLevel::Good => Tone::Good,
    };
    Cell::pill(tone, words).note(note)
}

/// `None`: the administrator may not read the audit log.
fn changes(diagnosis: &DiagnosisView) -> Option<Card> {
    let rows = diagnosis.changes.as_ref()?.iter().map(|change| vec![audit::headline(change)]);
    let table = Table::new(&["Change"], rows).otherwise("No recent changes.");
    Some(Card::new("Recent changes").with(table))
}
