//! The page of a source: how it stands, its rules and its last run.

use axum::extract::Path;
use watchword_api::{
    EditSource, ListChanges, ListUsers, PreviewSource, RenewScimToken, RuleView, RunView,
    SourceState, SourceView,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, CardColumns, Cell, Count, Counters, Facts, Live, OrderedItem,
    OrderedList, Stack, Text, Tone, View, capital, counted, figure, headcount, sentence,
};
use crate::console::directory;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;
use crate::console::source::draft::SourceDraft;
use crate::console::source::{groups, link, product, rule, user_attribute};

pub(super) async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let draft = SourceDraft::load(&cx, &name).await?;
    let directory = draft.source.directory.as_ref();
    let tabs = directory
        .map(|it| crate::console::directory::tabs(&it.name, &name, &super::page_of(&name)));
    let view = View::new(draft.name()).lead(product(&draft.source)).with_all(tabs);
    let status = status(&cx, &draft);
    cx.show(match draft.order.is_changed() {
        true => view.with(status),
        false => view.with(Live::new(address("source", [("name", &*name)]), status)),
    })
}

/// The part of the page that follows the nodes, and whether a run is under way.
pub(crate) async fn live_status(
    cx: &ConsoleRequest,
    name: &str,
) -> Result<(String, bool), PageError> {
    let draft = SourceDraft::load(cx, name).await?;
    Ok((status(cx, &draft).to_string(), draft.source.state == SourceState::Running))
}

pub(super) fn pill(source: &SourceView) -> Cell {
    let (tone, text) = match source.state {
        SourceState::Paused => (Tone::Warn, "paused"),
        SourceState::Waiting => (Tone::Warn, "approval required"),
        SourceState::Failing => (Tone::Bad, "failing"),
        SourceState::Running => (Tone::Plain, "running"),
        SourceState::New => (Tone::Plain, "not started"),
        SourceState::Ok => (Tone::Good, "up to date"),
    };
    Cell::pill(tone, text)
}

fn status(cx: &ConsoleRequest, draft: &SourceDraft) -> Stack {
    let has_counts = !draft.is_new() && cx.may::<ListUsers>();
    let narrow = [last_run(cx, draft), Some(settings(cx, draft)), user_attribute::card(cx, draft)];
    let narrow = narrow.into_iter().flatten().collect();
    let wide = [rules(cx, draft)].into_iter().chain(groups::card(cx, &draft.source)).collect();
    Stack::default()
        .with_all(findings(cx, draft))
        .with_all(has_counts.then(|| counts(draft)))
        .with(CardColumns { wide, narrow })
}

/// What needs attention, each with the next step.
fn findings(cx: &ConsoleRequest, draft: &SourceDraft) -> Vec<Text> {
    let source = &draft.source;
    let mut findings = Vec::new();
    if source.waiting > 0 {
        let who = counted(source.waiting as u64, "user is", "users are");
        let what = "The directory no longer shows them. Their roles are suspended, and they will be \
                    disabled within a day.";
        let notice = Text::notice(Tone::Warn, format!("{who} pending deprovisioning."), what);
        findings.push(match cx.may::<PreviewSource>() {
            true => notice.link("Review users", draft.page("/waiting")),
            false => notice,
        });
    }
    if source.waiting_memberships > 0 {
        let count = source.waiting_memberships as u64;
        let which = counted(count, "group membership is", "group memberships are");
        let what = "The former members keep the group's stricter policy until an administrator approves it.";
        let mut notice = Text::notice(Tone::Warn, format!("{which} pending removal."), what);
        if cx.may::<PreviewSource>() {
            notice = notice.link("Review memberships", draft.page("/waiting"));
        }
        findings.push(notice);
    }
    findings.extend(relink_notice(cx, source));
    findings.extend(link::notice(cx, source));
    if let Some(failure) = source.last_run.as_ref().and_then(|run| run.failure.as_ref()) {
        let what = match &source.failing_since {
            Some(since) => format!("Sync has been failing since {since}."),
            None => "The last sync failed.".to_owned(),
        };
        let why = format!(
            "{} No users are deprovisioned as a result of this failure.",
            sentence(failure)
        );
        let notice = Text::notice(Tone::Bad, what, why);
        findings.push(match &source.directory {
            Some(it) => notice.link("View directory", directory::page_of(&it.name)),
            None => notice,
        });
    }
    if let Some(saved) = &source.restored_from {
        let what = format!(
            "Because a backup was restored, users who were deprovisioned after {saved} can sign in \
         again."
        );
        let advice = match source.directory {
            Some(_) => "The next successful sync will disable them.",
            None => {
                "Restart provisioning for all users in your identity provider, and block any users \
             that were deleted there."
            }
        };
        findings.push(Text::notice(Tone::Bad, what, advice));
    }
    if source.paused {
        let what =
            "Users are not added or updated, and users removed from the source can still sign in.";
        findings.push(Text::notice(Tone::Warn, "Sync is paused.", what));
    }
    if source.state == SourceState::Running {
        findings.push(Text::notice(Tone::Plain, "Sync in progress.", ""));
    }
    if draft.is_new() {
        let what = "Add all sync rules first. Only the initial sync links existing users without a confirmation.";
        findings.push(Text::notice(Tone::Plain, "The initial sync has not run yet.", what));
    }
    findings
}

/// Warns against an approval while those who wait have new entries.
pub(super) fn relink_notice(cx: &ConsoleRequest, source: &SourceView) -> Option<Text> {
    source.recreated?;
    let what = "New entries have the usernames of users pending deprovisioning. If they are the same \
                people, relink them. Otherwise they must register their methods again.";
    let notice = Text::notice(Tone::Warn, "Accounts may have been re-created.", what);
    Some(if cx.may::<EditSource>() {
        notice.link("Preview relinking", format!("{}/relink", super::page_of(&source.name)))
    } else {
        notice
    })
}

fn counts(draft: &SourceDraft) -> Counters {
    let source = &draft.source;
    let people = |status| address("people", [("source", &*source.name), ("status", status)]);
    let word = |count: usize, one, many| if count == 1 { one } else { many };
    let all = [
        (
            source.people,
            word(source.people, "user", "users"),
            "from this sync source",
            people("synced"),
        ),
        (source.leavers, "deprovisioned", "disabled by sync", people("deprovisioned")),
        (source.waiting, "pending deprovisioning", "approval required", draft.page("/waiting")),
        (source.passed_over, "skipped", "view reasons", draft.page("/passed-over")),
    ];
    let count = |(count, label, note, to): (usize, _, &str, _)| Count {
        figure: figure(count as u64),
        label,
        note: note.to_owned(),
        to,
    };
    Counters { counts: all.into_iter().map(count).collect() }
}

fn rules(cx: &ConsoleRequest, draft: &SourceDraft) -> Card {
    let (views, is_changed) = (draft.rule_views(), draft.order.is_changed());
    let item = |(number, view): (usize, &&RuleView)| {
        let people = headcount(view.people as u64);
        let people = (!is_changed && !draft.is_new() && !view.rule.exclude).then_some(people);
        let notes: Vec<_> = people.into_iter().chain(rule::what_they_get(&view.rule)).collect();
        let edit = draft.page_in("/rule", &draft.order, Some(number));
        OrderedItem { title: rule::title(&view.rule), note: notes.join(" · "), edit }
    };
    let list = OrderedList::new((1..).zip(&views).map(item));
    let hint = Text::quiet(match views.is_empty() {
        true => "No sync rules. Users are not synced until you add a rule.",
        false => "Rules are evaluated in order. The first rule that matches a user applies.",
    });
    if !cx.may::<EditSource>() {
        return Card::new("Sync rules").with(hint).with(list);
    }
    let list = list.changeable(&draft.order, |order| draft.page_in("", order, None));
    let add = Action::link("Add rule", draft.page_in("/rule", &draft.order, None));
    let card = Card::new("Sync rules").offering([add]).with(hint).with(list);
    let preview = |label| Action::post(label, draft.page_in("/preview", &draft.order, None));
    if is_changed {
        let discard = Action::link("Discard", draft.page(""));
        card.with(Text::notice(
            Tone::Warn,
            "You have unsaved changes.",
            "Preview the affected users before saving.",
        ))
        .with(Actions::new([preview("Preview changes").first(), discard]))
    } else if draft.is_new() && !views.is_empty() {
        card.with(Actions::new([preview("Preview initial sync").first()]))
    } else {
        card
    }
}

fn button(draft: &SourceDraft, label: &str, act: &str) -> Action {
    Action::post(label, draft.page("/act")).field("act", act)
}

fn last_run(cx: &ConsoleRequest, draft: &SourceDraft) -> Option<Card> {
    let source = &draft.source;
    if source.directory.is_none() || draft.is_new() {
        return None;
    }
    let may_run = cx.may::<EditSource>() && !source.paused;
    let actions = [
        button(draft, "Sync now", "run").when(may_run),
        button(draft, "Run full sync", "full").when(may_run),
        Action::link("Linked users", draft.page("/linked")).when(cx.may::<PreviewSource>()),
        Action::link("Resolve namesakes", draft.page("/namesakes"))
            .when(cx.may::<watchword_api::RenameEntries>()),
        Action::link("Sync history", address("audit", [("action", "source.run")]))
            .when(cx.may::<ListChanges>()),
    ];
    let run = source.last_run.as_ref();
    let notes = run.into_iter().flat_map(|run| [&run.read].into_iter().chain(&run.notes));
    let notes = notes.filter(|note| !note.is_empty()).map(|note| Text::quiet(sentence(note)));
    let card = Card::new("Last sync").with_all(run.map(run_facts)).with_all(notes);
    Some(card.with(Actions::small(actions.into_iter().flatten())))
}

fn run_facts(run: &RunView) -> Facts {
    Facts::new([("Finished", run.ended.clone()), ("Result", capital(&run.summary()))])
}

fn settings(cx: &ConsoleRequest, draft: &SourceDraft) -> Card {
    let source = &draft.source;
    let interval = source.directory.as_ref().map(|it| match it.interval_seconds {
        60 => "Every minute".to_owned(),
        seconds if seconds % 60 == 0 => format!("Every {} minutes", seconds / 60),
        seconds => format!("Every {seconds} seconds"),
    });
    let limit = counted(source.leaver_limit.into(), "user", "users");
    let deletion = match source.delete_after_days {
        0 => "Never".to_owned(),
        days => format!("After {}", counted(days.into(), "day", "days")),
    };
    let limits = source.limits.clone().unwrap_or_default();
    let domains =
        if limits.domains.is_empty() { "Any".to_owned() } else { limits.domains.join(", ") };
    let groups = match limits.groups.as_deref() {
        _ if source.directory.is_some() => String::new(),
        None => "Any".to_owned(),
        Some([]) => "None".to_owned(),
        Some(groups) => groups.join(", "),
    };
    let facts = Facts::new([
        ("Schedule", interval.unwrap_or_default()),
        ("Deletion threshold", limit),
        ("Delete deprovisioned users", deletion),
        ("Link by username", if source.links_existing { "Yes" } else { "No" }.to_owned()),
        ("Allowed domains", domains),
        ("Allowed groups", groups),
    ]);
    let has_token = source.directory.is_none() && cx.may::<RenewScimToken>();
    let is_unchecked = source.directory.is_none() && source.restored_from.is_some();
    let actions = [
        button(draft, "Mark deprovisioning as reviewed", "run")
            .when(is_unchecked && !source.paused),
        Some(Action::link("Edit", draft.page("/settings")).about("sync settings")),
        button(draft, "Pause sync", "pause").when(!source.paused && !draft.is_new()),
        button(draft, "Resume sync", "resume").when(source.paused),
        Action::link("Generate new token", draft.page("/token")).when(has_token),
        Some(Action::link("Remove sync source", draft.page("/remove")).dangerous()),
    ];
    let actions = actions.into_iter().flatten().filter(|_| cx.may::<EditSource>());
    Card::new("Settings").with(facts).with(Actions::small(actions))
}
