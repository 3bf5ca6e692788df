//! How many sign-ins a second the cluster can take, what limits that, and its busiest minute.

use watchword_api::{CapacityKind, CapacityLimit, HeadroomView, ShowHeadroom, listed};
use watchword_sign_in::PageResult;

use super::{members, title};
use crate::console::component::{Card, Cell, Facts, Table, Text, Tone, View, counted, figure};
use crate::console::report::still_counting;
use crate::console::shared::request::ConsoleRequest;

const LEFT_OUT: &str = "Actual capacity may differ from this estimate by a factor of two. The estimate does not \
 account for directory or provider capacity, slow network links, or the overhead of EAP, the \
 REST API and web applications. It assumes that each node runs on a dedicated host.";

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let (headroom, members) = futures::try_join!(cx.call(ShowHeadroom {}), members(&cx))?;
    let view = View::new("Capacity");
    let Some(lowest) = headroom.limits.first() else {
        let why = "This node is disconnected, or no node is ready for sign-ins.";
        let notice = Text::notice(Tone::Warn, "No estimate available.", why);
        return cx.show(view.with(notice).with(busiest_minute(&headroom)));
    };
    let left_out = members.iter().filter(|it| headroom.nodes_left_out.contains(&it.node));
    let left_out = left_out.map(|member| {
        let why = "The node is not ready, is not responding, or runs an earlier version.";
        Text::notice(Tone::Warn, format!("{} is excluded from the estimate.", title(member)), why)
    });
    let asks_directory = !headroom.untimed_directories.is_empty()
        || headroom.limits.iter().any(|limit| limit.kind == CapacityKind::Directory);
    let lead = format!(
        "This cluster can handle {} {} per second{}.",
        if asks_directory { "up to" } else { "about" },
        counted(lowest.per_second, "sign-in", "sign-ins"),
        if asks_directory { ", depending on directory performance" } else { "" },
    );
    cx.show(
        view.lead(lead).with_all(left_out).with(busiest_minute(&headroom)).with(limits(&headroom)),
    )
}

fn busiest_minute(headroom: &HeadroomView) -> Card {
    let card = Card::new(format!(
        "Peak sign-ins per minute (last {})",
        counted(headroom.days, "day", "days")
    ));
    let Some(minute) = &headroom.busiest_minute else {
        let nobody = Text::new("No sign-ins in this period.");
        return card.with(if headroom.is_complete { nobody } else { still_counting() });
    };
    let rate = match minute.logins {
        ..60 => "Less than 1 per second".to_owned(),
        logins => format!("About {} per second", figure((logins + 30) / 60)),
    };
    let used = headroom.limits.first().map(|lowest| {
        let percent = match minute.logins * 100 / (lowest.per_second.max(1) * 60) {
            0 => "Under 1".to_owned(),
            percent => figure(percent),
        };
        ("Load", Cell::text(format!("{percent}% of current capacity")))
    });
    let facts = [
        ("Time", Cell::time(&minute.since)),
        (
            "Sign-ins",
            Cell::text(figure(minute.logins)).note(format!("{rate}, including denied sign-ins")),
        ),
    ];
    let facts = facts.into_iter().chain(used).map(|(name, cell)| (name.to_owned(), cell));
    card.with(Facts::of_cells(facts))
}

fn limits(headroom: &HeadroomView) -> Card {
    let is_single = headroom.nodes.len() == 1;
    let row = |limit: &CapacityLimit| {
        let (name, basis) = describe(limit);
        let mut cells = vec![Cell::text(name).note(basis), Cell::number(limit.per_second)];
        cells.extend((!is_single).then(|| Cell::number(limit.per_second_at_one_node)));
        cells
    };
    let columns: &[&str] = match is_single {
        true => &["Limit", "Sign-ins"],
        false => &["Limit", "All nodes", "Slowest node"],
    };
    let untimed = (!headroom.untimed_directories.is_empty()).then(|| {
        let names = listed(&headroom.untimed_directories, "and");
        Text::new(format!(
            "No performance data for {names}. Data is available after the first password \
             verification since node startup."
        ))
    });
    Card::new("Limits (sign-ins per second)")
        .with(Table::new(columns, headroom.limits.iter().map(row)))
        .with_all(untimed)
        .with_all((!is_single).then(|| {
            Text::quiet("Many gateways send all requests to the primary server unless it is unavailable. In \
             that case, the limit for the slowest node applies.")
        }))
        .with(Text::quiet(LEFT_OUT))
}

/// What a limit is called, and what was measured for it.
fn describe(limit: &CapacityLimit) -> (String, String) {
    let (time, at_once) = (time(limit.microseconds), figure(limit.at_once));
    let cores = counted(limit.at_once, "core", "cores");
    match limit.kind {
        CapacityKind::Passwords => {
            let share = match limit.percent {
                100 => String::new(),
                percent => format!(", for the {percent}% of users with a local password"),
            };
            let basis = format!(
                "{time} per password on {cores}{share}. Add cores or nodes to raise this limit."
            );
            ("Password hashing".to_owned(), basis)
        }
        CapacityKind::Directory => (
            format!("Directory {}", limit.directory.as_deref().unwrap_or_default()),
            format!(
                "Response time is {time}, with up to {at_once} concurrent requests per node. \
                 The directory's own limit may be much lower."
            ),
        ),
        CapacityKind::Log => (
            "Disk and network latency".to_owned(),
            format!("Quorum commit time is {time}, with up to {at_once} concurrent sign-ins."),
        ),
        CapacityKind::Processor => (
            "CPU".to_owned(),
            format!(
                "About {time} per passcode sign-in on {cores}. Faster cores raise this limit, \
                 but additional nodes do not."
            ),
        ),
    }
}

fn time(microseconds: u64) -> String {
    match microseconds {
        ..1_000 => format!("{microseconds}\u{a0}µs"),
        1_000..10_000 => format!("{}.{}\u{a0}ms", microseconds / 1_000, microseconds % 1_000 / 100),
        _ => format!("{}\u{a0}ms", figure(microseconds / 1_000)),
    }
}
