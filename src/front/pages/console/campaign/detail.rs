//! The page of one campaign: its progress, and who remains.

use axum::extract::Path;
use watchword_api::{
    ApplicationLoss, CampaignProgress, CampaignState, CampaignView, EditCampaign, LETTERS_MAX,
    ListUsers, MemberFilter, PrintLetters, RemindCampaign, RemoveCampaign, ShowCampaign,
    UserCampaign, UserFilter, UserView, percent_done,
};
use watchword_sign_in::PageResult;

use super::{letter_button, members, page_of, progress, state};
use crate::console::component::{
    Action, Card, CardColumns, Cell, Count, Counters, Facts, ProgressChart, Table, Text, Tone,
    View, counted, figure, sentence,
};
use crate::console::people::person;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// Remaining users on this page.
const USERS_SHOWN: usize = 10;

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
    let narrow = [group_card(&campaign), loss_card(&campaign), Some(schedule_card(&campaign))];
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
    let has_recipients = has_started && campaign.remaining > campaign.without_email;
    let needs_letters = has_started && campaign.without_email > 0;
    let actions = [
        Action::post("Send reminder", format!("{page}/remind"))
            .first()
            .when(has_recipients && cx.may::<RemindCampaign>()),
        letter_button("Download letters", &campaign.name)
            .when(needs_letters && cx.may::<PrintLetters>()),
        Action::link("Edit", format!("{page}/edit")).when(cx.may::<EditCampaign>()),
        Action::link("Remove", format!("{page}/remove"))
            .dangerous()
            .when(cx.may::<RemoveCampaign>()),
    ];
    actions.into_iter().flatten()
}

fn users_page(campaign: &CampaignView, filter: MemberFilter, group: &str) -> String {
    let query = [("campaign", &*campaign.name), ("progress", filter.as_str()), ("group", group)];
    address("people", query)
}

fn counters(campaign: &CampaignView) -> Counters {
    let count = |users: u64, label, note: String, filter| Count {
        figure: figure(users),
        label,
        note,
        to: users_page(campaign, filter, ""),
    };
    let total = figure(campaign.done + campaign.remaining);
    let share = percent_done(campaign.done, campaign.remaining);
    let share = share.map(|percent| format!("{percent} % of {total}"));
    let letters = if campaign.without_email > LETTERS_MAX as u64 {
        format!("Each download has {LETTERS_MAX} letters")
    } else {
        "They need a printed letter".to_owned()
    };
    let (losing, when) = match campaign.state {
        CampaignState::Scheduled | CampaignState::Active => {
            ("Would lose access", "At the deadline")
        }
        CampaignState::Overdue | CampaignState::Completed => ("Lost access", "Since the deadline"),
    };
    let emails = format!("{} sent", counted(campaign.emails_sent, "email", "emails"));
    Counters {
        counts: vec![
            count(campaign.done, "Done", share.unwrap_or_default(), MemberFilter::Done),
            count(campaign.remaining, "Remaining", emails, MemberFilter::Remaining),
            count(campaign.without_email, "No email address", letters, MemberFilter::NoEmail),
            count(campaign.losing_access, losing, when.to_owned(), MemberFilter::LosingAccess),
        ],
    }
}

fn remaining_card(campaign: &CampaignView, users: &[UserView]) -> Card {
    let row = |user: &UserView| {
        let own = user.campaigns.iter().find(|it| it.name == campaign.name)?;
        Some(vec![
            Cell::text(person::shown_name(user)).to(person::page_of(&user.username)),
            Cell::text(last_contact(user, own)),
            Cell::number(own.skips.into()),
            user.last_sign_in.as_deref().map(Cell::day).unwrap_or_default(),
        ])
    };
    let columns = ["Name", "Last contact", "Prompts skipped", "Last sign-in"];
    let table = Table::new(&columns, users.iter().filter_map(row)).otherwise("No users remain.");
    let all = Action::link("View all", users_page(campaign, MemberFilter::Remaining, ""));
    Card::new("Remaining users")
        .offering(all.about("remaining users").when(!users.is_empty()))
        .with(table)
}

/// How the campaign has last reached `user`.
pub(super) fn last_contact(user: &UserView, campaign: &UserCampaign) -> String {
    match (&campaign.emailed, &campaign.printed) {
        (emailed, Some(printed)) if emailed.as_ref() < Some(printed) => {
            format!("Letter, {printed}")
        }
        (Some(emailed), _) if campaign.email_rejected => format!("Email rejected, {emailed}"),
        (Some(emailed), _) => format!("Email, {emailed}"),
        (None, _) if user.mail.is_empty() => "No email address".to_owned(),
        (None, _) => "None yet".to_owned(),
    }
}

fn group_card(campaign: &CampaignView) -> Option<Card> {
    let row = |group: &CampaignProgress| {
        let page = users_page(campaign, MemberFilter::Remaining, &group.label);
        vec![Cell::text(&group.label).to(page), progress(group.done, group.remaining)]
    };
    let table = Table::new(&["Group", "Done"], campaign.by_group.iter().map(row));
    (!campaign.by_group.is_empty()).then(|| Card::new("By group").with(table))
}

pub(super) fn loss_card(campaign: &CampaignView) -> Option<Card> {
    let row =
        |loss: &ApplicationLoss| vec![Cell::text(&loss.application), Cell::number(loss.users)];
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
