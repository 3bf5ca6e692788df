//! Parts of pages that follow the nodes, by server-sent events.
//!
//! Each event has the whole part. So a stream has no state: when its node dies, the browser asks
//! the load balancer again, and the next node goes on without a gap.
//!
//! While nothing changes, a stream says now and then that it is alive. So the script can tell a quiet
//! cluster from a node that has gone silent.

use std::convert::Infallible;
use std::time::Duration;

use axum::Extension;
use axum::http::header::HeaderName;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};
use tokio_util::sync::CancellationToken;
use watchword_api::{ListAttempts, ListMembers, ShowSource, ShowVerification, WAIT_SECONDS_MAX};
use watchword_base::output;
use watchword_sign_in::PageError;

use crate::console::component::{Text, sentence};
use crate::console::people::verification::progress;
use crate::console::people::{help_call, job};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::{node, sign_ins, source};

/// A part changes at most once in this time, so that people can read it.
pub(in crate::console) const PAUSE: Duration = Duration::from_secs(1);

/// The further pause for a source that is not running: the nodes count its people each time.
const IDLE_SOURCE_PAUSE: Duration = Duration::from_secs(3);

/// The further pause for the headline: for it, each node is asked how it is.
const HEADLINE_PAUSE: Duration = Duration::from_secs(1);

/// A stream is never silent for longer. `SILENCE_MS` in `console.js` is more than twice this.
const HEARTBEAT: Duration = Duration::from_secs(4);

/// Makes the part. With the mark that came with the part before, it first waits for a change.
type MakePart =
    for<'a> fn(&'a ConsoleRequest, Option<u64>) -> BoxFuture<'a, Result<(String, u64), PageError>>;

type Stop = Extension<CancellationToken>;

pub(in crate::console) fn routes() -> Vec<Route> {
    vec![
        Route::new("/live/sign-ins", ListAttempts::NEEDS, get(sign_ins)),
        Route::new("/live/alerts", watchword_api::ListAlerts::NEEDS, get(alerts)),
        Route::new("/live/nodes", ListMembers::NEEDS, get(nodes)),
        Route::new("/live/drill", watchword_api::ShowDrill::NEEDS, get(drill)),
        Route::new("/live/joining", ListMembers::NEEDS, get(joining)),
        Route::new("/live/setup", watchword_api::ShowSetup::NEEDS, get(setup_list)),
        Route::new("/live/certificate", watchword_api::ShowCertificate::NEEDS, get(certificate)),
        Route::new("/live/requests", watchword_api::ShowLatestRequests::NEEDS, get(requests)),
        Route::new("/live/source", ShowSource::NEEDS, get(source)),
        Route::new("/live/job", watchword_api::ShowJob::NEEDS, get(job)),
        Route::new("/live/verification", ShowVerification::NEEDS, get(verification)),
        Route::new("/live/help-call", ShowVerification::NEEDS, get(call)),
    ]
}

/// Each role has its own headline, so this needs no permission.
pub(in crate::console) async fn headline(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, before| {
        Box::pin(async move {
            if before.is_some() {
                tokio::time::sleep(HEADLINE_PAUSE).await;
            }
            Ok((crate::console::overview::live_headline(cx).await?.to_string(), 0))
        })
    })
}

async fn alerts(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, before| {
        Box::pin(async move {
            if before.is_some() {
                tokio::time::sleep(HEADLINE_PAUSE).await;
            }
            Ok((crate::console::alerts::table(cx).await?.to_string(), 0))
        })
    })
}

async fn drill(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, before| {
        Box::pin(async move {
            if before.is_some() {
                tokio::time::sleep(HEADLINE_PAUSE).await;
            }
            Ok((crate::console::gateway::drill::live_part(cx).await?.to_string(), 0))
        })
    })
}

async fn sign_ins(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, end| {
        Box::pin(async move {
            if let Some(end) = end {
                sign_ins::wait(cx, end).await?;
            }
            let latest = sign_ins::latest(cx, &cx.query).await?;
            Ok((sign_ins::table(cx, &latest.items, cx.query.has("brief")).to_string(), latest.end))
        })
    })
}

/// Clocks and contacts change without an entry in the log, so this does not wait for one.
async fn nodes(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, _| {
        Box::pin(async move {
            let part = match cx.query.has("brief") {
                true => node::table(cx).await?,
                false => node::live_part(cx).await?.1,
            };
            Ok((part.to_string(), 0))
        })
    })
}

async fn certificate(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, _| {
        Box::pin(
            async move { Ok((crate::console::certificate::live_part(cx).await?.1.to_string(), 0)) },
        )
    })
}

async fn joining(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, _| {
        Box::pin(async move {
            Ok((node::arrivals(cx, cx.query.number("after")?).await?.to_string(), 0))
        })
    })
}

async fn setup_list(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, _| {
        Box::pin(async move { Ok((crate::console::setup::live_part(cx).await?.to_string(), 0)) })
    })
}

/// Dropped requests leave no entry in the log, so this does not wait for one.
async fn requests(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, _| {
        Box::pin(async move {
            Ok((crate::console::application::live_requests(cx).await?.to_string(), 0))
        })
    })
}

async fn source(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, was_running| {
        Box::pin(async move {
            if was_running == Some(0) {
                tokio::time::sleep(IDLE_SOURCE_PAUSE).await;
            }
            let (part, is_running) = source::live_status(cx, cx.query.get("name")).await?;
            Ok((part, u64::from(is_running)))
        })
    })
}

async fn job(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, was_active| {
        Box::pin(async move {
            if was_active == Some(0) {
                tokio::time::sleep(IDLE_SOURCE_PAUSE).await;
            }
            let (part, is_active) = job::live_part(cx, cx.query.get("id")).await?;
            Ok((part, u64::from(is_active)))
        })
    })
}

async fn verification(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, before| {
        let (name, id) = (cx.query.get("user"), cx.query.get("verification"));
        let card = progress(cx, name, id, before.map_or(0, |_| WAIT_SECONDS_MAX));
        card.map(|card| Ok((card?.to_string(), 0))).boxed()
    })
}

async fn call(Extension(stop): Stop, cx: ConsoleRequest) -> Response {
    stream(cx, stop, |cx, before| {
        let wait = before.map_or(0, |_| WAIT_SECONDS_MAX);
        let card = help_call::progress(cx, cx.query.get("user"), wait);
        card.map(|card| Ok((card?.to_string(), 0))).boxed()
    })
}

/// Says that the part is old, if it is. The page around it may have been made before the outage.
fn with_age(cx: &ConsoleRequest, part: String) -> String {
    match cx.visitor.state_age() {
        Some(_) => {
            format!(
                "{}{part}",
                Text::quiet("This node is disconnected. Showing its last known state.")
            )
        }
        None => part,
    }
}

/// Sends the part whenever it has changed. Ends when the nodes refuse: the session may have ended.
fn stream(cx: ConsoleRequest, stop: CancellationToken, make: MakePart) -> Response {
    let events =
        futures::stream::unfold(Some((cx, None, String::new())), move |going| async move {
            let (cx, mut mark, shown) = going?;
            loop {
                if mark.is_some() {
                    tokio::time::sleep(PAUSE).await;
                }
                // No entry says that a node is in contact again, so an old part does not wait.
                let since = mark.filter(|_| cx.visitor.state_age().is_none());
                cx.visitor.begin_new_page();
                let (part, next) = match make(&cx, since).await {
                    Ok(made) => made,
                    // Otherwise the page would blame the connection.
                    Err(PageError::NotFound(why) | PageError::Refused { reason: why, .. }) => {
                        let why = Text::new(sentence(&why)).to_string();
                        return Some((
                            Event::default().event("refused").data(output::html(&why)),
                            None,
                        ));
                    }
                    Err(PageError::SignedOut | PageError::StepUp | PageError::Unavailable) => {
                        return None;
                    }
                };
                let part = with_age(&cx, part);
                mark = Some(next);
                if part != shown {
                    return Some((
                        Event::default().data(output::html(&part)),
                        Some((cx, mark, part)),
                    ));
                }
            }
        });
    let events = events.map(Ok::<_, Infallible>);
    // Browsers hide comments from scripts, and drop an event that has no data.
    let alive =
        KeepAlive::new().interval(HEARTBEAT).event(Event::default().event("alive").data("1"));
    let events = Sse::new(events.take_until(stop.cancelled_owned())).keep_alive(alive);
    // Otherwise nginx holds the events back.
    ([(HeaderName::from_static("x-accel-buffering"), "no")], events).into_response()
}
