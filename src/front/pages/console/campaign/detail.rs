//! The page of one campaign: its progress, and who remains.

use axum::extract::Path;
use watchword_api::{
    ApplicationLoss, CampaignProgress, CampaignState, CampaignView, EditCampaign, LETTERS_MAX,
    ListUsers, MemberFilter, PrintLetters, RemindCampaign, RemoveCampaign, ShowCampaign,
    UserFilter, UserView, percent_done,
};
use watchword_sign_in::PageResult;

use super::{
    count, email_problem, last_contact, letter_button, members, page_of, state, users_page,
};
use crate::console::component::{
    Action, Card, CardColumns, Cell, Count, Counters, Facts, ProgressChart, Table, Text, Tone,
    View, counted, figure, sentence,
};
use crate::console::people::person;
use crate::console::shared::request::ConsoleRequest;

/// Remaining users on this page.
const USERS_SHOWN: usize = 10;
const CONTACTS: [MemberFilter; 5] = [
    MemberFilter::Emailed,
    MemberFilter::EmailRejected,
    MemberFilter::NoEmail,
    MemberFilter::NeedsLetter,
    MemberFilter::HasLetter,
];

pub(super) async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let campaign = cx.call(ShowCampaign { name }).await?;
    let query = UserFilter {
        campaign: Some(campaign.name.clone()),
        progress: Some(MemberFilter::Remaining),
        limit: Some(USERS_SHOWN),
        ..UserFilter::default()
    };
    let remaining = cx.call(ListUsers { query }).await?.items;
    let chart = ProgressChart::new(&campaign.by_day);
    let wide = [
        chart.map(|chart| Card::new("Progress").with(chart)),
        Some(remaining_card(&campaign, &remaining)),
    ];
    let losers = |loss: &ApplicationLoss| {
        Some(users_page(&campaign, MemberFilter::LosingAccess, &[("losing", &loss.application)]))
    };
    let narrow = [
        Some(contact_card(&campaign)),
        group_card(&campaign),
        loss_card(&campaign, losers),
        Some(schedule_card(&campaign)),
    ];
    let view = View::new(&campaign.name)
        .state(state(&campaign))
        .lead(format!("{}. Scope: {}.", campaign.task.summary(), members(&campaign)))
        .offering(actions(&cx, &campaign))
        .with_all(warnings(&campaign))
        .with(counters(&campaign));
    cx.show(view.with(CardColumns {
        wide: wide.into_iter().flatten().collect(),
        narrow: narrow.into_iter().flatten().collect(),
    }))
}

pub(super) fn warnings(campaign: &CampaignView) -> impl Iterator<Item = Text> {
    campaign.warnings.iter().map(|warning| Text::notice(Tone::Warn, "", sentence(warning)))
}

fn actions(cx: &ConsoleRequest, campaign: &CampaignView) -> impl Iterator<Item = Action> {
    let page = page_of(&campaign.name);
    let has_started = campaign.state != CampaignState::Scheduled;
    let can_remind = has_started && campaign.emailed > 0 && campaign.sending.is_some();
    let letters = match (campaign.needing_letter, campaign.letter_copies) {
        (0, 0) => None,
        (0, _) => Some("Download letters again"),
        _ => Some("Download letters"),
    };
    let actions = [
        Action::link("Send reminder", format!("{page}/remind"))
            .first()
            .when(can_remind && cx.may_for_all::<RemindCampaign>()),
        letters
            .filter(|_| has_started && !campaign.lacks_public_url && cx.may::<PrintLetters>())
            .map(|label| letter_button(label, &campaign.name)),
        Action::link("Edit", format!("{page}/edit")).when(cx.may_for_all::<EditCampaign>()),
        Action::link("Remove", format!("{page}/remove"))
            .dangerous()
            .when(cx.may_for_all::<RemoveCampaign>()),
    ];
    actions.into_iter().flatten()
}

fn counters(campaign: &CampaignView) -> Counters {
    let count = |filter: MemberFilter, label, note: String| Count {
        figure: figure(campaign.count(filter)),
        label,
        note,
        to: users_page(campaign, filter, &[]),
    };
    let plain = |filter: MemberFilter, note| count(filter, filter.label(), note);
    let total = figure(campaign.done + campaign.remaining);
    let share = percent_done(campaign.done, campaign.remaining);
    let share = share.map(|percent| format!("{percent} % of {total}"));
    let (losing, when) = match campaign.state {
        CampaignState::Scheduled | CampaignState::Active => {
            ("Would lose access", "At the deadline")
        }
        CampaignState::Overdue | CampaignState::Completed => ("Lost access", "Since the deadline"),
    };
    let emails = format!("{} sent", counted(campaign.emails_sent, "email", "emails"));
    Counters {
        counts: vec![
            plain(MemberFilter::Done, share.unwrap_or_default()),
            plain(MemberFilter::Remaining, emails),
            plain(MemberFilter::Unable, "Not without an administrator".to_owned()),
            count(MemberFilter::LosingAccess, losing, when.to_owned()),
        ],
    }
}

fn remaining_card(campaign: &CampaignView, users: &[UserView]) -> Card {
    let row = |user: &UserView| {
        let own = user.campaigns.iter().find(|it| it.name == campaign.name)?;
        Some(vec![
            Cell::text(person::shown_name(user)).to(person::page_of(&user.username)),
            Cell::text(last_contact(user, own)).note(email_problem(own)),
            Cell::number(own.skips.into()),
            user.last_sign_in.as_deref().map(Cell::day).unwrap_or_default(),
        ])
    };
    let columns = ["Name", "Last contact", "Prompts skipped", "Last sign-in"];
    let table = Table::new(&columns, users.iter().filter_map(row)).otherwise("No users remain.");
    let all = Action::link("View all", users_page(campaign, MemberFilter::Remaining, &[]));
    Card::new("Remaining users")
        .offering(all.about("remaining users").when(!users.is_empty()))
        .with(table)
}

/// How the remaining users are reached.
fn contact_card(campaign: &CampaignView) -> Card {
    let row = |filter: MemberFilter| vec![Cell::text(filter.label()), count(campaign, filter)];
    let downloads = (campaign.needing_letter > LETTERS_MAX as u64)
        .then(|| Text::quiet(format!("Each download has {LETTERS_MAX} letters.")));
    let outbox = Action::link("View outbox", "outbox");
    Card::new("Emails and letters")
        .offering([outbox])
        .with(Table::new(&["Contact", "Users"], CONTACTS.map(row)))
        .with_all(sending(campaign).map(Text::quiet))
        .with_all(downloads)
}

pub(super) fn sending(campaign: &CampaignView) -> Option<String> {
    let sending = campaign.sending.as_ref().filter(|sending| !sending.is_empty())?;
    Some(format!("Users are emailed at the start, and for each reminder. {}", sending.summary()))
}

fn group_card(campaign: &CampaignView) -> Option<Card> {
    let row = |group: &CampaignProgress| {
        let page = |filter| users_page(campaign, filter, &[("group", &group.label)]);
        vec![
            Cell::text(&group.label),
            Cell::number(group.done).to(page(MemberFilter::Done)),
            Cell::number(group.remaining).to(page(MemberFilter::Remaining)),
        ]
    };
    let table = Table::new(&["Group", "Done", "Remaining"], campaign.by_group.iter().map(row));
    (!campaign.by_group.is_empty()).then(|| Card::new("By group").with(table))
}

/// `list` gives the page with the users of a loss. A campaign that is not saved has none.
pub(super) fn loss_card(
    campaign: &CampaignView,
    list: impl Fn(&ApplicationLoss) -> Option<String>,
) -> Option<Card> {
    let row = |loss: &ApplicationLoss| {
        vec![Cell::text(&loss.application), Cell::number(loss.users).to(list(loss))]
    };
    let table = Table::new(&["Application", "Users"], campaign.losses.iter().map(row));
    (!campaign.losses.is_empty()).then(|| Card::new("Loss of access").with(table))
}

fn schedule_card(campaign: &CampaignView) -> Card {
    let task = &campaign.task;
    let reminders = match campaign.reminder_days {
        0 => "None".to_owned(),
        1 => "Daily".to_owned(),
        days => format!("Every {days} days"),
    };
    Card::new("Schedule").with(Facts::new([
        ("Start", task.starts.clone()),
        ("Reminders", reminders),
        ("Grace period at", campaign.grace_applications.join(", ")),
        ("Deadline", task.deadline.clone()),
        ("From the deadline", campaign.consequence()),
        ("Message", task.message.clone()),
    ]))
}
