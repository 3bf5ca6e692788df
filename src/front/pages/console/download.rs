//! Lists and reports as CSV files.

use std::io;

use axum::body::Body;
use axum::http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use futures::StreamExt;

use super::desk::Desk;
use super::part::Table;
use crate::nodes::Problem;
use crate::page::Shown;

/// Rows that are asked for at once.
pub(super) const ROWS: &str = "1000";

/// A part of a long list, and where the next one begins.
pub(super) type Piece = (Table, Option<String>);

/// A file with one table.
pub(super) fn table(name: &str, table: &Table) -> Shown {
    Ok(file(name, table.csv(true).map_err(Problem::broken)?.into()))
}

/// A file with a list of any length. `piece` gets a part of it: the first, or the one that begins there.
/// If a later part cannot be had, the download fails, so that nobody takes it for whole.
pub(super) async fn list(
    desk: Desk,
    name: &str,
    piece: for<'a> fn(&'a Desk, &'a str) -> futures::future::BoxFuture<'a, Result<Piece, Problem>>,
) -> Shown {
    let (first, next) = piece(&desk, "").await?;
    let first = first.csv(true).map_err(io::Error::other);
    let rest = futures::stream::try_unfold((desk, next), move |(desk, next)| async move {
        let Some(next) = next else { return Ok(None) };
        let (rows, next) =
            piece(&desk, &next).await.map_err(|_| io::Error::other("the list is cut off"))?;
        Ok(Some((rows.csv(false)?, (desk, next))))
    });
    Ok(file(name, Body::from_stream(futures::stream::iter([first]).chain(rest))))
}

fn file(name: &str, content: Body) -> Response {
    let disposition = format!("attachment; filename=\"{name}.csv\"");
    let headers = [
        (CONTENT_TYPE, "text/csv; charset=utf-8"),
        (CONTENT_DISPOSITION, &disposition),
        (CACHE_CONTROL, "no-store"),
    ];
    (headers, content).into_response()
}
