//! An application's latest requests as they arrive, and why one was dropped or refused.

use askama::Template;
use axum::extract::Path;
use watchword_api::{
    AttemptView, ClientEdit, ClientProtocol, ClientType, ClientView, EditApplication,
    LatestRequests, LdapClientChange, ListGateways, PrivacyIdeaChange, RadiusChange, RequestEvent,
    RequestEventKind, ShowLatestRequests, listed,
};
use watchword_base::sender;
use watchword_sign_in::{PageError, PageResult};

use crate::console::application::{application, page_of};
use crate::console::component::{Action, Actions, Card, Live, Stack, Text, Tone};
use crate::console::gateway;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// Says how the part is kept up to date without script.
#[derive(Template)]
#[template(path = "console/reload_hint.html")]
struct ReloadHint;

/// The card around a [`part`]. `is_new`: nobody has signed in there yet.
pub(super) fn card(client: &ClientView, part: Stack, is_new: bool) -> Card {
    let live = Live::once(address("requests", [("name", &*client.name)]), part);
    Card::new(if is_new { "Verify your setup" } else { "Latest request" })
        .with(live)
        .with(ReloadHint)
}

/// The part for the application that the address of a stream names.
pub(in crate::console) async fn live_requests(cx: &ConsoleRequest) -> Result<Stack, PageError> {
    part(cx, &application(cx, cx.query.get("name")).await?).await
}

pub(super) async fn part(cx: &ConsoleRequest, client: &ClientView) -> Result<Stack, PageError> {
    Ok(described(cx, client, cx.call(ShowLatestRequests { name: client.name.clone() }).await?))
}

/// Stands for a [`part`] that could not be made.
pub(super) fn unknown() -> Stack {
    Stack::default().with(Text::quiet("Recent requests could not be loaded."))
}

pub(super) fn described(cx: &ConsoleRequest, client: &ClientView, latest: LatestRequests) -> Stack {
    let lagging = latest.previous_secret_warning();
    let LatestRequests { events, mut login, silent_nodes, .. } = latest;
    let (past, present): (Vec<_>, Vec<_>) = events.into_iter().partition(|event| event.is_past);
    let mut part = Stack::default();
    if let Some((until, what)) = client.old_secret_until.as_ref().zip(lagging) {
        let advice = format!("Enter the new secret there before {until}.");
        let mut notice = Text::notice(Tone::Warn, what, advice);
        if client.kind == ClientType::Radius && cx.may::<ListGateways>() {
            notice = notice.link("View gateways", gateway::page_of(&client.name));
        }
        part = part.with(notice);
    }
    if login.is_none() && present.is_empty() && past.is_empty() {
        let advice = "Sign in to the application with a test account. If no request appears, check the \
         addresses you configured and your firewall rules.";
        part = part.with(Text::notice(Tone::Plain, "No requests in the last 10 minutes.", advice));
    }
    for event in &present {
        // The latest comes first. A slow answer only adds to its sign-in.
        let is_later = |login: &mut AttemptView| {
            login.time > event.time || event.kind == RequestEventKind::Slow
        };
        part = part.with_all(login.take_if(is_later).as_ref().map(result));
        let text = format!("Recorded at {} on node {}. {}", event.time, event.node, event.advice);
        part = part.with(Text::notice(tone(event.kind), &event.summary, text));
        part = part.with_all(remedy(cx, client, event).map(|action| Actions::small([action])));
    }
    let past = past.iter().map(|event| {
        Text::quiet(format!(
            "Earlier event at {} on node {}: {}",
            event.time, event.node, event.summary
        ))
    });
    let silent = (!silent_nodes.is_empty()).then(|| {
        let nodes = listed(silent_nodes.iter().map(|node| format!("node {node}")), "and");
        Text::quiet(format!("No response from {nodes}. Some requests may not be shown."))
    });
    part.with_all(login.as_ref().map(result)).with_all(past).with_all(silent)
}

/// A sign-in, in the words of the list of sign-ins.
fn result(login: &AttemptView) -> Text {
    let AttemptView { username, time, .. } = login;
    let (reason, advice) = (login.reason_label(), login.next_step.as_str());
    match login.accepted {
        true => Text::notice(
            Tone::Good,
            format!("{username} signed in successfully."),
            format!("Allowed at {time}: {reason}."),
        ),
        false => Text::notice(
            Tone::Bad,
            format!("{reason}."),
            format!(
                "The request was received, but {username} was denied access at {time}. {advice}"
            ),
        ),
    }
}

fn tone(kind: RequestEventKind) -> Tone {
    match kind {
        RequestEventKind::Waiting
        | RequestEventKind::Challenged
        | RequestEventKind::Answered
        | RequestEventKind::Slow => Tone::Plain,
        RequestEventKind::UnknownAddress
        | RequestEventKind::WrongSecret
        | RequestEventKind::TimedOut
        | RequestEventKind::Dropped => Tone::Warn,
    }
}

/// The button that mends what an event reports, if there is one.
fn remedy(cx: &ConsoleRequest, client: &ClientView, event: &RequestEvent) -> Option<Action> {
    let page = page_of(&client.name);
    let action = match (event.kind, client.kind) {
        (RequestEventKind::UnknownAddress, _) => {
            Action::post(format!("Add {}", event.from), format!("{page}/address"))
                .field("address", &event.from)
        }
        (RequestEventKind::WrongSecret, ClientType::Radius) => {
            Action::link("Rotate secret", format!("{page}/secret"))
        }
        (RequestEventKind::TimedOut, _) => Action::link("Change timeout", format!("{page}/edit")),
        _ => return None,
    };
    action.when(cx.may::<EditApplication>())
}

/// Adds the address of a dropped request to the application.
pub(super) async fn add_address(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (client, new) = (application(&cx, &name).await?, cx.form().get("address"));
    let mut addresses = client.known_by;
    if addresses.iter().all(|known| sender::range(known) != sender::range(new)) {
        addresses.push(new.to_owned());
    }
    let addresses = Some(addresses);
    let protocol = match client.kind {
        ClientType::Radius => {
            ClientProtocol::Radius(RadiusChange { addresses, ..Default::default() })
        }
        ClientType::Ldap => {
            ClientProtocol::Ldap(LdapClientChange { addresses, ..Default::default() })
        }
        ClientType::PrivacyIdea => ClientProtocol::PrivacyIdea(PrivacyIdeaChange { addresses }),
        ClientType::Radsec
        | ClientType::Sdk
        | ClientType::Adfs
        | ClientType::Oidc
        | ClientType::Entra
        | ClientType::Saml
        | ClientType::ForwardAuth => {
            return Err(PageError::refused(format!("{name} is not identified by IP address")));
        }
    };
    let body = ClientEdit { protocol: Some(protocol), ..ClientEdit::default() };
    cx.call(EditApplication { name: name.clone(), body }).await?;
    cx.done(&page_of(&name), &format!("{new} added. Try signing in again."))
}
