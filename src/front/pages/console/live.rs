//! Parts of pages that follow the nodes, by server-sent events.
//!
//! Each event has the whole part. So a stream has no state: when its node dies, the browser asks the load
//! balancer again, and the next node goes on without a gap.

use std::convert::Infallible;
use std::time::Duration;

use axum::Extension;
use axum::http::header::HeaderName;
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};
use tokio_util::sync::CancellationToken;

use super::desk::Desk;
use super::{node, person, sign_ins};
use crate::nodes::Problem;

/// A part changes at most once in this time, so that people can read it.
pub(super) const PAUSE: Duration = Duration::from_secs(1);
/// How long a node waits for something to happen before it is asked again, in seconds.
pub(super) const WAIT_SECONDS: u64 = 20;

/// Makes the part. With the mark that came with the part before, it first waits for a change.
type Make = for<'a> fn(&'a Desk, Option<u64>) -> BoxFuture<'a, Result<(String, u64), Problem>>;

type Stop = Extension<CancellationToken>;

pub(super) async fn sign_ins(Extension(stop): Stop, desk: Desk) -> Response {
    stream(desk, stop, |desk, end| {
        Box::pin(async move {
            if let Some(end) = end {
                sign_ins::wait(desk, end).await?;
            }
            let latest = sign_ins::latest(desk, &desk.query).await?;
            Ok((
                sign_ins::table(desk, &latest.items, desk.query.has("brief")).to_string(),
                latest.end,
            ))
        })
    })
}

/// Clocks and contacts change without an entry in the log, so this does not wait for one.
pub(super) async fn nodes(Extension(stop): Stop, desk: Desk) -> Response {
    stream(desk, stop, |desk, _| {
        node::table(desk, desk.query.has("brief")).map(|table| Ok((table?.to_string(), 0))).boxed()
    })
}

pub(super) async fn verification(Extension(stop): Stop, desk: Desk) -> Response {
    stream(desk, stop, |desk, before| {
        let (name, id) = (desk.query.get("user"), desk.query.get("verification"));
        let card = person::verification(desk, name, id, before.map_or(0, |_| WAIT_SECONDS));
        card.map(|card| Ok((card?.to_string(), 0))).boxed()
    })
}

/// Sends the part whenever it has changed. Ends when the nodes refuse: the session may have ended.
fn stream(desk: Desk, stop: CancellationToken, make: Make) -> Response {
    let events = futures::stream::unfold(
        (desk, None, String::new()),
        move |(desk, mut mark, shown)| async move {
            loop {
                if mark.is_some() {
                    tokio::time::sleep(PAUSE).await;
                }
                let (part, next) = make(&desk, mark).await.ok()?;
                mark = Some(next);
                if part != shown {
                    return Some((
                        Ok::<_, Infallible>(Event::default().data(&part)),
                        (desk, mark, part),
                    ));
                }
            }
        },
    );
    let events =
        Sse::new(events.take_until(stop.cancelled_owned())).keep_alive(KeepAlive::default());
    // Otherwise nginx holds the events back.
    ([(HeaderName::from_static("x-accel-buffering"), "no")], events).into_response()
}
