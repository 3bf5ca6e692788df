//! The people of a source who need a look: waiting leavers and members, entries that were passed
//! over, and users who were linked.

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{
    AffectedPeople, AffectedPerson, ApproveLeavers, LeaverApproval, ListLinked, ListPassedOver,
    ListWaitingLeavers, ShowSource, WaitingLeavers, WaitingMembers,
};
use watchword_sign_in::PageResult;

use crate::console::component::{
    Action, Card, Cell, Field, Form, Table, Text, Tone, View, capital, counted, figure, headcount,
};
use crate::console::people::person;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::source::page_of;
use crate::console::source::status::relink_notice;

/// The most rows of a page.
const ROWS_MAX: usize = 200;
/// The most groups whose waiting members a page names.
const GROUPS_MAX: usize = 20;

pub(super) fn routes() -> Vec<Route> {
    let (waiting, passed_over) = (get_or_post(waiting), get(passed_over));
    vec![
        Route::new("/directories/source/{name}/waiting", ListWaitingLeavers::NEEDS, waiting),
        Route::new("/directories/source/{name}/passed-over", ListPassedOver::NEEDS, passed_over),
        Route::new("/directories/source/{name}/linked", ListLinked::NEEDS, get(linked)),
    ]
}

async fn waiting(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let waiting = cx.call(ListWaitingLeavers { name: name.clone() }).await?;
    let source = cx.call(ShowSource { name: name.clone() }).await?.record;
    let (command, words) = (format!("waiting {name}"), ApprovalWords::of(&waiting));
    let WaitingLeavers { leavers, groups, version } = waiting;
    let is_pending = leavers.count > 0 || !groups.is_empty();
    let approval = (is_pending && cx.may::<ApproveLeavers>()).then(|| {
        let form = Form::new(&cx, &words.button, [Field::hidden("version", version)]);
        Card::of(Text::new(words.effect)).with(form.dangerous())
    });
    let view = view(words.title, words.lead, &name)
        .with_all(relink_notice(&cx, &source))
        .with_all(approval)
        .with_all((leavers.count > 0 || !is_pending).then(|| list(&leavers, true, &command)))
        .with_all(member_cards(&groups, &command));
    cx.ask(view, async {
        let body = LeaverApproval { version: cx.form().get("version").into() };
        cx.call(ApproveLeavers { name: name.clone(), body }).await?;
        cx.done(&page_of(&name), words.news)
    })
    .await
}

/// What the approval page says. It depends on whether leavers wait, or memberships, or both.
struct ApprovalWords {
    title: &'static str,
    lead: &'static str,
    effect: &'static str,
    button: String,
    news: &'static str,
}

impl ApprovalWords {
    fn of(waiting: &WaitingLeavers) -> Self {
        let (leavers, members) = (waiting.leavers.count as u64, waiting.membership_count() as u64);
        let (people, memberships) =
            (headcount(leavers), counted(members, "membership", "memberships"));
        match (leavers, members) {
            (_, 0) => Self {
                title: "Pending deprovisioning",
                lead: "The directory no longer shows these users. They can sign in for up to a day, without \
                       their roles.",
                effect: "To approve deprovisioning, disable these users. Their methods are kept until \
                         the users are deleted. If they are listed in error, correct the directory or \
                         the sync rules.",
                button: format!("Disable {people}"),
                news: "Users disabled.",
            },
            (0, _) => Self {
                title: "Pending membership removals",
                lead: "These users have lost the access and roles of these groups, but keep their stricter \
                       policies until an administrator approves the removal.",
                effect: "The stricter policies of these groups no longer apply to the users. If they are \
                         listed in error, add them to the groups again in the sync source.",
                button: format!("Remove {memberships}"),
                news: "Memberships removed.",
            },
            _ => Self {
                title: "Pending deprovisioning and membership removals",
                lead: "The directory no longer shows the users in the first list. The others keep the stricter \
                       policies of their former groups until an administrator approves the changes.",
                effect: "The users in the first list are disabled, and keep their methods until they \
                         are deleted. The others are removed from the groups shown. If users are \
                         listed in error, correct the sync source or the sync rules.",
                button: format!("Disable {people} and remove {memberships}"),
                news: "Users disabled and memberships removed.",
            },
        }
    }
}

/// A card for each of the first groups whose members wait, and one that counts those of the others.
fn member_cards(groups: &[WaitingMembers], command: &str) -> Vec<Card> {
    let (named, others) = groups.split_at(groups.len().min(GROUPS_MAX));
    let card = |group: &WaitingMembers| {
        let title = format!("Remove {} from {}", headcount(group.members.count as u64), group.name);
        let missing = group.missing.then(|| {
            let what = "If it was re-created, link the group to its successor before you approve.";
            Text::notice(Tone::Warn, "This group no longer exists in the sync source.", what)
        });
        let (table, more) = rows(&group.members, ROWS_MAX / named.len(), true, command);
        Card::new(title).with_all(missing).with(table).with_all(more)
    };
    let row = |group: &WaitingMembers| {
        vec![Cell::text(&group.name), Cell::number(group.members.count as u64)]
    };
    let others = (!others.is_empty()).then(|| {
        Card::new("Other groups")
            .with(Text::quiet(format!("To list the users, run: watchword sync {command}")))
            .with(Table::new(&["Group", "Members to remove"], others.iter().map(row)))
    });
    named.iter().map(card).chain(others).collect()
}

async fn passed_over(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let people = cx.call(ListPassedOver { name: name.clone() }).await?;
    let view = view(
        "Skipped users",
        "Fix these entries in the source directory. They will be retried during the next sync.",
        &name,
    );
    cx.show(view.with(list(&people, false, &format!("skipped {name}"))))
}

async fn linked(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let people = cx.call(ListLinked { name: name.clone() }).await?;
    let lead = "These existing users were matched by username. To undo an incorrect match, unlink the \
         user on their details page.";
    cx.show(view("Linked users", lead, &name).with(list(&people, true, &format!("linked {name}"))))
}

fn view(title: &str, lead: &str, source: &str) -> View {
    View::new(title)
        .lead(lead)
        .offering([Action::link(format!("Back to {source}"), page_of(source))])
}

/// `command` lists more of them, behind `watchword sync`.
fn list(all: &AffectedPeople, are_users: bool, command: &str) -> Card {
    let (table, more) = rows(all, ROWS_MAX, are_users, command);
    Card::of(table).with_all(more)
}

/// A table of the first `max`, and what to say about the others.
fn rows(all: &AffectedPeople, max: usize, are_users: bool, command: &str) -> (Table, Option<Text>) {
    let row = |one: &AffectedPerson| {
        let page = are_users.then(|| person::page_of(&one.username));
        vec![
            Cell::text(&one.username).to(page).note(&one.full_name),
            Cell::text(capital(&one.detail)),
        ]
    };
    let shown = all.people.len().min(max);
    let more = (all.count > shown).then(|| {
        let count = figure(all.count as u64);
        Text::quiet(format!(
            "Showing {shown} of {count}. To see more, run: watchword sync {command}"
        ))
    });
    (Table::new(&["Name", "Details"], all.people.iter().take(shown).map(row)), more)
}
