//! Lists and reports as CSV files for Excel.

use std::io;

use axum::body::Body;
use axum::response::Response;
use futures::StreamExt;
use futures::future::BoxFuture;
use watchword_api::{PAGE_MAX, Records};
use watchword_base::output::csv;
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::Table;
use crate::console::shared::download;
use crate::console::shared::request::ConsoleRequest;

/// Rows that are asked for at once.
pub(in crate::console) const ROWS: usize = PAGE_MAX;

/// A part of a long list, and where the next one begins.
pub(in crate::console) type CsvChunk<C> = (Table, Option<C>);

/// Gets a part of a long list: the first, or the one that begins there.
type ReadChunk<C> = fn(&ConsoleRequest, Option<C>) -> BoxFuture<'_, Result<CsvChunk<C>, PageError>>;

/// A file with one table.
pub(in crate::console) fn table(name: &str, table: &Table) -> PageResult {
    Ok(file(name, table.csv(true).map_err(PageError::internal)?.into()))
}

/// A file whose rows the command line exports, too.
pub(in crate::console) fn cells(
    name: &str,
    headings: &[&str],
    rows: &[Vec<csv::Cell>],
) -> PageResult {
    Ok(file(
        name,
        csv::write(csv::Dialect::Excel, headings, rows).map_err(PageError::internal)?.into(),
    ))
}

/// A file with a list of any length. If a later part cannot be had, the download fails, so that
/// nobody takes it for whole.
pub(in crate::console) async fn list<C: Send + 'static>(
    cx: ConsoleRequest,
    name: &str,
    chunk: ReadChunk<C>,
) -> PageResult {
    let (first, next) = chunk(&cx, None).await?;
    let first = first.csv(true);
    let rest = futures::stream::try_unfold((cx, next), move |(cx, next)| async move {
        let Some(next) = next else { return Ok(None) };
        let (rows, next) = chunk(&cx, Some(next))
            .await
            .map_err(|_| io::Error::other("the export is incomplete"))?;
        Ok(Some((rows.csv(false)?, (cx, next))))
    });
    Ok(file(name, Body::from_stream(futures::stream::iter([first]).chain(rest))))
}

/// Refuses records that may have gaps: nobody must take a file of them for whole.
pub(in crate::console) fn complete<T>(records: Records<T>) -> Result<Records<T>, PageError> {
    if records.missing > 0 {
        let why = "This node is still replicating the logs from other nodes. Try again later.";
        return Err(PageError::refused(why.to_owned()));
    }
    Ok(records)
}

fn file(name: &str, content: Body) -> Response {
    download::file(&format!("{name}.csv"), "text/csv; charset=utf-16", content)
}
