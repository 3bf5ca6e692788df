//! Campaigns, which move groups of users to a goal by a deadline.

mod detail;
mod form;

use axum::extract::Path;
use axum::routing::{get, post};
use watchword_api::{
    AddCampaign, CampaignState, CampaignView, EditCampaign, LetterRequest, ListCampaigns, NoFields,
    PrintLetters, RemindCampaign, RemoveCampaign, ShowCampaign, percent_done,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Table, Text, Tone, View, figure, headcount};
use crate::console::people::person::PersonRecord;
use crate::console::shared::download;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::segment;

const LIST: &str = "campaigns";
const LETTERS: &str = "campaigns/letters";

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/campaigns", ListCampaigns::NEEDS, get(list)),
        Route::new("/campaigns/add", AddCampaign::NEEDS, get_or_post(form::add)),
        Route::new("/campaigns/letters", PrintLetters::NEEDS, post(letters)),
        Route::new("/campaigns/named/{name}", ShowCampaign::NEEDS, get(detail::show)),
        Route::new("/campaigns/named/{name}/edit", EditCampaign::NEEDS, get_or_post(form::edit)),
        Route::new("/campaigns/named/{name}/remind", RemindCampaign::NEEDS, post(remind)),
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
            progress(campaign.done, campaign.remaining),
            Cell::number(campaign.losing_access),
        ]
    };
    let columns = ["Name", "Groups", "Status", "Deadline", "Done", "Would lose access"];
    let table = Table::new(&columns, campaigns.iter().map(row))
        .otherwise(
            "No campaigns yet. Add one to enrol a department, or to move users away from SMS.",
        )
        .sortable(&cx);
    let add = Action::link("Add campaign", "campaigns/add").first().when(cx.may::<AddCampaign>());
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
        vec![name, progress(campaign.done, campaign.remaining)]
    };
    let table = Table::new(&["Name", "Done"], open.iter().map(row));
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
        let letter = letter_button("Download letter", &campaign.name)
            .field("user", &user.username)
            .about(format!("for {}", campaign.name));
        vec![
            name.note(detail::last_contact(user, campaign)),
            Cell::pill(Tone::Warn, "remaining"),
            Cell::actions(letter.when(cx.may::<PrintLetters>())),
        ]
    });
    let table = Table::new(&["Campaign", "Status", "Actions"], rows);
    let has_letter = user.campaigns.iter().any(|it| !it.done && it.printed.is_some());
    let hint =
        has_letter.then(|| Text::quiet("A new letter revokes the code in the previous one."));
    (!user.campaigns.is_empty()).then(|| Card::new("Campaigns").with(table).with_all(hint))
}

fn letter_button(label: &str, campaign: &str) -> Action {
    Action::post(label, LETTERS).field("campaign", campaign)
}

fn members(campaign: &CampaignView) -> String {
    if campaign.groups.is_empty() { "All users".to_owned() } else { campaign.groups.join(", ") }
}

fn state(campaign: &CampaignView) -> Cell {
    let tone = match campaign.state {
        CampaignState::Scheduled | CampaignState::Active => Tone::Plain,
        CampaignState::Overdue => Tone::Warn,
        CampaignState::Completed => Tone::Good,
    };
    Cell::pill(tone, campaign.state.as_str())
}

fn progress(done: u64, remaining: u64) -> Cell {
    let total = done + remaining;
    match percent_done(done, remaining) {
        Some(percent) => {
            Cell::percent(percent).note(format!("{} of {}", figure(done), figure(total)))
        }
        None => Cell::text("No users"),
    }
}

async fn remind(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let campaign = cx.call(ShowCampaign { name: name.clone() }).await?;
    let recipients = headcount(campaign.remaining.saturating_sub(campaign.without_email));
    cx.call(RemindCampaign { name: name.clone(), body: NoFields {} }).await?;
    cx.done(&page_of(&name), &format!("A reminder is being sent to {recipients}."))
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
