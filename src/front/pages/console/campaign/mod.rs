//! Campaigns, which move groups of users to a goal by a deadline.

mod detail;
mod form;

use axum::extract::Path;
use axum::routing::{get, post};
use watchword_api::{
    AddCampaign, CampaignState, CampaignView, EditCampaign, EditUser, LetterEffect, LetterRequest,
    ListCampaigns, MemberFilter, NoFields, OutboxStatus, PrintLetters, RemindCampaign,
    RemoveCampaign, ShowCampaign, UserCampaign, UserView, percent_done,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Form, Table, Text, Tone, View, headcount};
use crate::console::people::person::PersonRecord;
use crate::console::shared::download;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::{address, segment};

const LIST: &str = "campaigns";
const LETTERS: &str = "campaigns/letters";

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/campaigns", ListCampaigns::NEEDS, get(list)),
        Route::new("/campaigns/add", AddCampaign::NEEDS, get_or_post(form::add)),
        Route::new("/campaigns/letters", PrintLetters::NEEDS, post(letters)),
        Route::new("/campaigns/named/{name}", ShowCampaign::NEEDS, get(detail::show)),
        Route::new("/campaigns/named/{name}/edit", EditCampaign::NEEDS, get_or_post(form::edit)),
        Route::new("/campaigns/named/{name}/remind", RemindCampaign::NEEDS, get_or_post(remind)),
        Route::new("/campaigns/named/{name}/remove", RemoveCampaign::NEEDS, get_or_post(remove)),
    ]
}

pub(super) fn page_of(name: &str) -> String {
    format!("{LIST}/named/{}", segment(name))
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let campaigns = cx.call(ListCampaigns {}).await?;
    let row = |campaign: &CampaignView| {
        vec![
            Cell::text(&campaign.name).to(page_of(&campaign.name)).note(campaign.task.summary()),
            Cell::text(members(campaign)),
            state(campaign),
            Cell::time(&campaign.deadline_date),
            progress(campaign),
            count(campaign, MemberFilter::Remaining),
            count(campaign, MemberFilter::LosingAccess),
        ]
    };
    let columns =
        ["Name", "Groups", "Status", "Deadline", "Done", "Remaining", "Would lose access"];
    let table = Table::new(&columns, campaigns.iter().map(row))
        .otherwise(
            "No campaigns yet. Add one to enrol a department, or to move users away from SMS.",
        )
        .sortable(&cx);
    let add =
        Action::link("Add campaign", "campaigns/add").first().when(cx.may_for_all::<AddCampaign>());
    let view = View::new("Campaigns")
        .lead("A campaign invites users, reminds them and enforces a deadline.");
    cx.show(view.offering(add).with(Card::of(table)))
}

/// The campaigns that are under way, for the overview.
pub(super) async fn overview_card(cx: &ConsoleRequest) -> Result<Option<Card>, PageError> {
    let Some(mut open) = cx.call_if_allowed(ListCampaigns {}).await? else { return Ok(None) };
    open.retain(|it| matches!(it.state, CampaignState::Active | CampaignState::Overdue));
    let row = |campaign: &CampaignView| {
        let deadline = format!("Deadline: {}", campaign.deadline_date);
        let name = Cell::text(&campaign.name).to(page_of(&campaign.name)).note(deadline);
        vec![name, progress(campaign), count(campaign, MemberFilter::Remaining)]
    };
    let table = Table::new(&["Name", "Done", "Remaining"], open.iter().map(row));
    Ok((!open.is_empty()).then(|| Card::new("Campaigns").with(table)))
}

/// Where a user stands in each campaign.
pub(super) fn user_card(cx: &ConsoleRequest, person: &PersonRecord) -> Option<Card> {
    let user = &person.user;
    let rows = user.campaigns.iter().map(|campaign| {
        let name = Cell::text(&campaign.name).to(page_of(&campaign.name));
        if campaign.done {
            return vec![name, Cell::pill(Tone::Good, "done"), Cell::default()];
        }
        let letter = offered_letter(cx, campaign).map(|effect| {
            let is_lost = effect == LetterEffect::ReplacesLetter;
            letter_button(
                if is_lost { "Replace letter" } else { "Download letter" },
                &campaign.name,
            )
            .field("user", &user.username)
            .about(format!("for {}", campaign.name))
        });
        vec![
            name.note(last_contact(user, campaign)),
            Cell::pill(Tone::Warn, "remaining").note(email_problem(campaign)),
            Cell::actions(letter),
        ]
    });
    let table = Table::new(&["Campaign", "Status", "Actions"], rows);
    let hint = user.campaigns.iter().find_map(|it| letter_hint(offered_letter(cx, it)?));
    let card = Card::new("Campaigns").with(table).with_all(hint.map(Text::quiet));
    (!user.campaigns.is_empty()).then_some(card)
}

fn offered_letter(cx: &ConsoleRequest, campaign: &UserCampaign) -> Option<LetterEffect> {
    let effect = campaign.letter.filter(|_| cx.may::<PrintLetters>())?;
    (effect != LetterEffect::GuestCode || cx.may::<EditUser>()).then_some(effect)
}

fn letter_hint(effect: LetterEffect) -> Option<&'static str> {
    match effect {
        LetterEffect::SameCode => None,
        LetterEffect::GuestCode => Some("The letter lets its holder choose this guest's password."),
        LetterEffect::ReplacesLetter => {
            Some("Replacing the letter revokes its code, and the link in earlier emails.")
        }
        LetterEffect::ReplacesInvitation => {
            Some("The letter has a new code, which revokes this user's current invitation.")
        }
    }
}

/// How the campaign has last reached `user`.
fn last_contact(user: &UserView, campaign: &UserCampaign) -> String {
    match (&campaign.emailed, &campaign.printed) {
        (emailed, Some(printed)) if emailed.as_ref() < Some(printed) => {
            format!("Letter, {printed}")
        }
        (Some(emailed), _) => format!("Email, {emailed}"),
        (None, _) if user.mail.is_empty() => "No email address".to_owned(),
        (None, _) => "No contact yet".to_owned(),
    }
}

/// Why the latest email has not arrived. Empty if a mail server has accepted it.
pub(super) fn email_problem(campaign: &UserCampaign) -> String {
    let status = match campaign.email_status {
        _ if campaign.email_rejected => "Email rejected",
        Some(OutboxStatus::Waiting) => "Email waiting",
        Some(OutboxStatus::Deferred) => "Email deferred",
        Some(OutboxStatus::Failed) => "Email not confirmed",
        None => return String::new(),
    };
    match &campaign.email_reason {
        Some(reason) => format!("{status}: {reason}"),
        None => status.to_owned(),
    }
}

fn letter_button(label: &str, campaign: &str) -> Action {
    Action::post(label, LETTERS).field("campaign", campaign)
}

fn members(campaign: &CampaignView) -> String {
    let groups = campaign.groups.join(", ");
    match (groups.is_empty(), campaign.has_other_groups) {
        (true, false) => "All users".to_owned(),
        (true, true) => "Groups outside your role".to_owned(),
        (false, false) => groups,
        (false, true) => format!("{groups}, and groups outside your role"),
    }
}

/// The list of some of the campaign's users. `more` narrows it further.
fn users_page(campaign: &CampaignView, filter: MemberFilter, more: &[(&str, &str)]) -> String {
    let query = [("campaign", &*campaign.name), ("progress", filter.as_str())];
    address("people", query.into_iter().chain(more.iter().copied()))
}

fn count(campaign: &CampaignView, filter: MemberFilter) -> Cell {
    Cell::number(campaign.count(filter)).to(users_page(campaign, filter, &[]))
}

fn state(campaign: &CampaignView) -> Cell {
    let tone = match campaign.state {
        CampaignState::Scheduled | CampaignState::Active => Tone::Plain,
        CampaignState::Overdue => Tone::Warn,
        CampaignState::Completed => Tone::Good,
    };
    Cell::pill(tone, campaign.state.as_str())
}

fn progress(campaign: &CampaignView) -> Cell {
    percent_done(campaign.done, campaign.remaining)
        .map_or_else(|| Cell::text("No users"), Cell::percent)
}

async fn remind(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let campaign = cx.call(ShowCampaign { name: name.clone() }).await?;
    let page = page_of(&name);
    let recipients = headcount(campaign.emailed);
    let who = Text::new(format!("The reminder goes to {recipients}."))
        .link("View users", users_page(&campaign, MemberFilter::Emailed, &[]));
    let duration = campaign.sending.as_ref().map(|sending| Text::new(sending.summary()));
    let card =
        Card::of(who).with_all(duration).with(Form::new(&cx, "Send reminder", []).back(&page));
    cx.ask(View::new(format!("Send a reminder for {name}?")).with(card), async {
        cx.call(RemindCampaign { name: name.clone(), body: NoFields {} }).await?;
        cx.done(&page, &format!("A reminder is being sent to {recipients}."))
    })
    .await
}

async fn letters(cx: ConsoleRequest) -> PageResult {
    let name = cx.form().get("campaign").to_owned();
    let body = LetterRequest { users: cx.form().ticked("user") };
    let letters = cx.call(PrintLetters { name, body }).await?;
    Ok(download::file("letters.html", "text/html; charset=utf-8", letters.html))
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let what = "Its emails and prompts will stop, and the codes in its emails and letters will be \
                revoked. Methods that it has retired will be accepted again.";
    let page = page_of(&name);
    cx.remove((&name, RemoveCampaign { name: name.clone() }), what, (&page, LIST)).await
}
