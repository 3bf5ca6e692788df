//! Existing users who may be people of a source, and the decision about them.

use axum::extract::Path;
use watchword_api::{
    DecideLinks, LinkCandidateView, LinkDecisionSpec, ListLinkCandidates, SourceView,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, Form, Text, Tone, View, counted, figure};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::source::page_of;

/// The most pairs of a page. Their ids must fit into a form.
const PAIRS_MAX: usize = 5_000;

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("/directories/source/{name}/link", DecideLinks::NEEDS, get_or_post(decide))]
}

/// Leads to the page while users wait.
pub(super) fn notice(cx: &ConsoleRequest, source: &SourceView) -> Option<Text> {
    if source.link_candidates == 0 {
        return None;
    }
    let who = counted(source.link_candidates as u64, "user is", "users are");
    let why = "The source has a user with a matching name, but nothing proves that it is the same person.";
    let notice = Text::notice(Tone::Warn, format!("{who} waiting to be linked."), why);
    if !cx.may::<DecideLinks>() {
        return Some(notice);
    }
    Some(notice.link("Review links", format!("{}/link", page_of(&source.name))))
}

async fn decide(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let pairs = cx.call(ListLinkCandidates { name: name.clone() }).await?;
    let lead = "A linked user in the source gets the existing user's methods, password, groups and roles. \
                Check that each pair is the same person. Only an owner can link an administrator.";
    let view =
        View::new(format!("Link users from {name}")).lead(lead).with(card(&cx, &pairs, &page));
    cx.ask(view, async {
        let candidates: Vec<_> = cx.form().all("pairs").map(str::to_owned).collect();
        if candidates.is_empty() {
            return Err(PageError::refused("select at least one user").in_field("pairs"));
        }
        let same_user = cx.form().get("decision") == "link";
        let body = LinkDecisionSpec { candidates, same_user };
        cx.call(DecideLinks { name: name.clone(), body }).await?;
        cx.done(&page, if same_user { "Links confirmed." } else { "Links rejected." })
    })
    .await
}

fn card(cx: &ConsoleRequest, all: &[LinkCandidateView], back: &str) -> Card {
    if all.is_empty() {
        return Card::of(Text::new("No users are waiting to be linked."));
    }
    let shown = all.get(..PAIRS_MAX).unwrap_or(all);
    // An oversight must pass on no role, and no account to a stranger.
    let plain = shown.iter().filter(|it| it.roles.is_empty() && !it.full_names_differ);
    let selected: Vec<_> = plain.map(|it| &*it.id).collect();
    let options = shown.iter().map(|pair| (pair.id.clone(), label(pair), note(pair)));
    let decisions =
        [("link", "Same person: link the users"), ("reject", "Different people: do not link")];
    let fields = [
        Field::ticks("pairs", "Users", options).value(selected.join("\n")),
        Field::radios("decision", "Decision", decisions).value("link"),
    ];
    let more = (all.len() > shown.len()).then(|| {
        Text::quiet(format!(
            "Showing {} of {}.",
            figure(shown.len() as u64),
            figure(all.len() as u64)
        ))
    });
    Card::of(Form::new(cx, "Confirm decision", fields).back(back)).with_all(more)
}

fn label(pair: &LinkCandidateView) -> String {
    let existing = named(&pair.username, &pair.full_name);
    format!("{existing} is {}", named(&pair.source_username, &pair.source_full_name))
}

fn named(username: &str, full_name: &str) -> String {
    if full_name.is_empty() { username.to_owned() } else { format!("{username} ({full_name})") }
}

fn note(pair: &LinkCandidateView) -> String {
    let mut notes: Vec<_> = pair.roles.iter().map(|role| format!("has the {role} role")).collect();
    if pair.full_names_differ {
        notes.push("full names differ".to_owned());
    }
    if pair.deprovisioned {
        notes.push("deprovisioned".to_owned());
    }
    if !pair.entry.is_empty() {
        notes.push(pair.entry.clone());
    }
    notes.join(" · ")
}
