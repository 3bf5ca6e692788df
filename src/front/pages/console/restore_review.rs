//! "Review the restore": an owner checks for leavers, and says which held privileges stay.

use std::time::Duration;

use watchword_api::{
    self as api, AlertCode, AlertView, FinishRestoreReview, HeldItem, HeldKind, LeaverCheck,
    RestoreGap, RestoreReview, ReviewDecision, ReviewedSource, ShowRestoreReview, UnconfirmedUser,
};
use watchword_base::clock::in_words;
use watchword_sign_in::PageResult;

use crate::console::component::{
    Action, Card, Cell, Field, Figures, Form, Stack, Table, Text, Tone, View, counted, figure,
    sentence,
};
use crate::console::people::person;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::{alerts, kept_revocations, source};

pub(super) const PAGE: &str = "backups/review";
const TITLE: &str = "Review the restore";

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("/backups/review", ShowRestoreReview::NEEDS, get_or_post(review)).with_alerts()]
}

/// What an administrator whose roles are held sees in place of each page.
pub(super) fn held_role() -> View {
    View::new("Your role is on hold").with(Text::new(
        "Watchword was restored, and recent changes may be missing. Administrator roles are on hold \
         until an owner has reviewed the restore. You can still sign in to your applications.",
    ))
    .with(Text::new(
        "If you are the owner who will review it, run this on a node: \
         watchword restore-review owner USERNAME",
    ))
}

async fn review(cx: ConsoleRequest) -> PageResult {
    let (review, alerts) = futures::try_join!(cx.call(ShowRestoreReview {}), alerts::current(&cx))?;
    if !review.open {
        return cx.show(View::new(TITLE).with(Text::new("No restore needs a review.")));
    }
    let view = View::new(TITLE)
        .with(summary(&review))
        .with_all(kept_revocations::card(&review))
        .with(leavers(&cx, &review))
        .with(privileges(&cx, &review))
        .with(other_changes(&review, &alerts))
        .with(finish_form(&cx, &review));
    cx.ask(view, async {
        let form = cx.form();
        if !form.has("confirmed") {
            return confirm(&cx, &review);
        }
        let keep = Some(form.all("name").map(str::to_owned).collect());
        let body = ReviewDecision { keep, keep_all: false, version: Some(form.number("version")?) };
        let finished = cx.call(FinishRestoreReview { body }).await?;
        let news = format!(
            "Review finished: {} kept, {} revoked.",
            finished.kept.len(),
            finished.revoked.len()
        );
        cx.done("", &news)
    })
    .await
}

fn summary(review: &RestoreReview) -> Stack {
    let warnings: Vec<_> = review.gaps.iter().map(RestoreGap::warning).collect();
    let notice = Text::notice(
        Tone::Warn,
        warnings.join(" "),
        "Users can sign in. TOTP passcodes are denied for the first six minutes, and HOTP tokens must \
         skip some. Roles, administrative API keys and new enrolments are on hold until you finish \
         this review.",
    );
    let seconds = review.gaps.iter().map(|gap| gap.seconds).sum();
    // The whole words do not fit into a card on a phone.
    let length = in_words(Duration::from_secs(seconds));
    let length = length.replace("seconds", "s").replace("minutes", "min");
    let figures = vec![
        (length, "Possible gap"),
        (figure(review.items.len() as u64), "Roles and keys to confirm"),
        (figure(review.signed_in), "Users signed in since"),
    ];
    let origin = |gap: &RestoreGap| {
        let stop = if gap.stop_stated {
            format!("Watchword is stated to have stopped at {}.", gap.until)
        } else {
            "Nobody stated when Watchword stopped.".to_owned()
        };
        let doubts: Vec<_> = gap.doubts.iter().map(|doubt| sentence(doubt)).collect();
        Text::quiet(format!(
            "{} from {}. {stop} {}",
            gap.cause_name(),
            gap.source,
            doubts.join(" ")
        ))
    };
    Stack::default().with(notice).with(Figures { figures }).with_all(review.gaps.iter().map(origin))
}

fn leavers(cx: &ConsoleRequest, review: &RestoreReview) -> Card {
    let source_row = |source: &ReviewedSource| {
        let (status, note) = source.status();
        let tone = if source.check == LeaverCheck::Synced { Tone::Good } else { Tone::Warn };
        vec![
            Cell::text(source.label()).to(source.name.as_deref().map(source::page_of)),
            Cell::number(source.users),
            Cell::number(source.signed_in),
            Cell::pill(tone, &status).note(note),
        ]
    };
    let user_row = |user: &UnconfirmedUser| {
        let page = person::page_of(&user.username);
        let block = Action::link("Block", format!("{page}/block")).about(&user.username);
        let may_block = cx.may::<api::BlockUser>() && user.username != cx.caller.name;
        vec![
            Cell::text(&user.username).to(page).note(&user.full_name),
            Cell::text(user.source.as_deref().unwrap_or("Local")),
            Cell::time(&user.signed_in),
            if user.denied {
                Cell::pill(Tone::Bad, "Blocked or disabled")
            } else {
                Cell::actions(block.when(may_block))
            },
        ]
    };
    let sources = review.sources.iter().map(source_row);
    let card = Card::new("1. Check for leavers")
        .with(Table::new(&["Source", "Users", "Signed in since", "Status"], sources));
    if review.unconfirmed_users.is_empty() {
        return card;
    }
    let users = review.unconfirmed_users.iter().map(user_row);
    card.with(Text::new(
        "These users have signed in since, and no sync has confirmed them. Block anyone who left \
         during the gap.",
    ))
    .with(Table::new(&["User", "Source", "Last sign-in", "Actions"], users))
}

fn privileges(cx: &ConsoleRequest, review: &RestoreReview) -> Card {
    let row = |item: &HeldItem| {
        let choice = if item.always_kept {
            Cell::pill(Tone::Good, "Kept")
        } else {
            Cell::tick(&item.id, item.holder(), is_kept(cx, item))
        };
        let permissions = match item.kind {
            HeldKind::LegacyServer => "Signs in users who have no method here".to_owned(),
            _ => item.permissions.join(", "),
        };
        let used = match (&item.last_used, item.kind) {
            (Some(time), HeldKind::ApiKey) => Cell::day(time),
            (Some(time), _) => Cell::time(time),
            (None, _) => Cell::text("Unknown"),
        };
        vec![choice, Cell::text(item.holder()).note(&item.detail), Cell::text(permissions), used]
    };
    let columns = ["Select", "Holder", "Permission", "Last used before the gap"];
    Card::new("2. Confirm roles and API keys")
        .with(Text::quiet("Anything that you leave unselected is revoked."))
        .with(Table::new(&columns, review.items.iter().map(row)).otherwise("There are none."))
}

fn other_changes(review: &RestoreReview, alerts: &[AlertView]) -> Card {
    let mismatches = alerts.iter().filter(|it| it.code == Some(AlertCode::SharedSecretMismatch));
    let mut secrets = vec!["The old secret works again."];
    secrets.extend(mismatches.map(|alert| alert.text.as_str()));
    let row = |question: &str, note: &str, link: String, page: &str| {
        vec![Cell::text(question).note(note), Cell::text(link).to(page.to_owned())]
    };
    let rows = [
        row(
            "Did you replace an application’s secret?",
            &secrets.join(" "),
            counted(review.applications, "application", "applications"),
            "applications",
        ),
        row(
            "Did you block a gateway?",
            "It is served again. Block it, and rotate its application’s secret.",
            "View gateways".to_owned(),
            "nodes/gateways",
        ),
        row(
            "Did you revoke a key for sign-ins, SCIM or a mirror?",
            "It works again, because such keys are not on hold.",
            "View API keys".to_owned(),
            "applications",
        ),
        row(
            "Did you end an exemption?",
            "It applies again. So does a grace period, also for users who enrolled during the gap.",
            counted(review.exemptions, "exemption", "exemptions"),
            "security",
        ),
        row(
            "Did you remove a method, or reset a password?",
            "The old one works again. Users who enrolled during the gap need an invitation.",
            "View users".to_owned(),
            "people",
        ),
    ];
    Card::new("3. Repeat other changes").with(Table::new(&["During the gap", "Actions"], rows))
}

fn finish_form(cx: &ConsoleRequest, review: &RestoreReview) -> Form {
    let version = Field::hidden("version", review.version.to_string());
    Form::next_step(cx, "Finish review", [version]).for_table()
}

/// Says what the ticks mean, because an empty box revokes.
fn confirm(cx: &ConsoleRequest, review: &RestoreReview) -> PageResult {
    let (kept, revoked): (Vec<_>, Vec<_>) = review.items.iter().partition(|it| is_kept(cx, it));
    let mut fields: Vec<_> = kept.iter().map(|item| Field::hidden("name", &item.id)).collect();
    fields.push(Field::hidden("version", cx.form().get("version")));
    fields.push(Field::hidden("confirmed", "yes"));
    let row = |item: &&HeldItem| {
        vec![Cell::text(item.holder()).note(&item.detail), Cell::text(item.permissions.join(", "))]
    };
    let table = Table::new(&["To be revoked", "Permission"], revoked.iter().map(row));
    let text =
        format!("{} will be kept, and {} revoked. All holds end.", kept.len(), revoked.len());
    let later = counted(review.kept_revocations, "later revocation", "later revocations");
    let later = Text::new(format!("{later} can then no longer be undone here."));
    let card = Card::of(Text::new(text))
        .with_all((review.kept_revocations > 0).then_some(later))
        .with(table.otherwise("Nothing will be revoked."))
        .with(Form::next_step(cx, "Finish review", fields).back(PAGE));
    cx.show(View::new("Finish the review?").with(card))
}

fn is_kept(cx: &ConsoleRequest, item: &HeldItem) -> bool {
    item.always_kept || cx.form().all("name").any(|id| id == item.id)
}
