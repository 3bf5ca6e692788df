//! How many sign-ins a second the cluster can take, what limits that, and its busiest minute.

use watchword_api::{CapacityKind, CapacityLimit, HeadroomView, ShowHeadroom, listed};
use watchword_sign_in::PageResult;

use super::{members, title};
use crate::console::component::{Card, Cell, Facts, Table, Text, Tone, View, counted, figure};
use crate::console::report::still_counting;
use crate::console::shared::request::ConsoleRequest;

const LEFT_OUT: &str = "This is an estimate, and may be off by a factor of two. It leaves out what the servers of a \
    directory or a provider can take, slow links, and the further work for EAP, the API and web applications. It holds \
    only if each node has a host of its own, which other programs do not keep busy.";

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let (headroom, members) = futures::try_join!(cx.call(ShowHeadroom {}), members(&cx))?;
    let view = View::new("Headroom");
    let Some(lowest) = headroom.limits.first() else {
        let why = "This node is cut off, or no node is ready for sign-ins.";
        let notice = Text::notice(Tone::Warn, "There is no estimate now.", why);
        return cx.show(view.with(notice).with(busiest_minute(&headroom)));
    };
    let left_out = members.iter().filter(|it| headroom.nodes_left_out.contains(&it.node));
    let left_out = left_out.map(|member| {
        let why = "It is not ready for sign-ins, does not answer, or runs an earlier release.";
        Text::notice(Tone::Warn, format!("{} is not counted.", title(member)), why)
    });
    let asks_directory = !headroom.untimed_directories.is_empty()
        || headroom.limits.iter().any(|limit| limit.kind == CapacityKind::Directory);
    let lead = format!(
        "This cluster can take {} {} a second{}.",
        if asks_directory { "at most" } else { "about" },
        counted(lowest.per_second, "sign-in", "sign-ins"),
        if asks_directory { ", and fewer if its directories cannot keep up" } else { "" },
    );
    cx.show(
        view.lead(lead).with_all(left_out).with(busiest_minute(&headroom)).with(limits(&headroom)),
    )
}

fn busiest_minute(headroom: &HeadroomView) -> Card {
    let card =
        Card::new(format!("Busiest minute of the last {}", counted(headroom.days, "day", "days")));
    let Some(minute) = &headroom.busiest_minute else {
        let nobody = Text::new("Nobody has signed in.");
        return card.with(if headroom.is_complete { nobody } else { still_counting() });
    };
    let rate = match minute.logins {
        ..60 => "Less than one a second".to_owned(),
        logins => format!("About {} a second", figure((logins + 30) / 60)),
    };
    let used = headroom.limits.first().map(|lowest| {
        let percent = match minute.logins * 100 / (lowest.per_second.max(1) * 60) {
            0 => "Under 1".to_owned(),
            percent => figure(percent),
        };
        ("Load", Cell::text(format!("{percent}\u{a0}% of what the cluster can take now")))
    });
    let facts = [
        ("When", Cell::time(&minute.since)),
        (
            "Sign-ins",
            Cell::text(figure(minute.logins)).note(format!("{rate}, accepted or refused")),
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
            "Not timed yet: {names}. No node has had a password checked there since it started."
        ))
    });
    Card::new("Limits, in sign-ins a second")
        .with(Table::new(columns, headroom.limits.iter().map(row)))
        .with_all(untimed)
        .with_all((!is_single).then(|| {
            Text::quiet("Many gateways ask only their first server while it answers. Then the figure for the slowest node counts.")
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
                percent => format!(", for the {percent}\u{a0}% of people who have one here"),
            };
            let basis = format!("{time} each on {cores}{share}. More cores or nodes raise it.");
            ("Hashing passwords".to_owned(), basis)
        }
        CapacityKind::Directory => (
            format!("Directory {}", limit.directory.as_deref().unwrap_or_default()),
            format!(
                "It answers in {time}, and a node asks for {at_once} people at once. Its own limit may be far lower."
            ),
        ),
        CapacityKind::Log => (
            "Disks and distance".to_owned(),
            format!(
                "A majority of the nodes stores a sign-in in {time}, and takes {at_once} at once."
            ),
        ),
        CapacityKind::Processor => (
            "Processor".to_owned(),
            format!(
                "About {time} for a sign-in with a code, on {cores}. Faster cores raise it; more nodes do not."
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
