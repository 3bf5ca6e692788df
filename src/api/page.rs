//! Lists that come in pages.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Operation;

/// Items on one page at most.
pub const PAGE_MAX: usize = 1_000;
/// Items on a page unless the caller asks for another number.
const PAGE_DEFAULT: usize = 100;

/// The size of a page for the `limit` of a query.
pub fn page_size(limit: Option<usize>) -> usize {
    limit.unwrap_or(PAGE_DEFAULT).clamp(1, PAGE_MAX)
}

/// Selects a page of a list.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PageQuery {
    /// The `next` of the page before.
    pub after: Option<String>,
    /// How many records at most: 1 to 1,000. Another number counts as the nearest of these.
    pub limit: Option<usize>,
}

/// A list, or one page of it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "{T}List")]
pub struct Page<T> {
    /// The records.
    pub items: Vec<T>,
    /// Where the next page begins: send it as `after`. `null`: there is no further page.
    pub next: Option<String>,
    /// How many records all pages have together, if the node has counted them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<usize>,
}

/// Records of a history, oldest first.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "{T}Records")]
pub struct Records<T> {
    /// The records.
    pub items: Vec<T>,
    /// Where the next page begins: send it as `from`. `null`: these are the latest.
    pub next: Option<u64>,
    /// Where the records begin that are still to come: send it as `from` with `wait_seconds`, to
    /// any node, to follow them without gaps or repeats.
    pub end: u64,
    /// How many records this node is still fetching from others. Some may be missing here.
    pub missing: u64,
    /// From this time on the log is complete. Earlier records have expired, or were never made.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub complete_since: Option<String>,
}

/// An operation that answers with a [`Page`].
pub trait Paged: Operation<Answer = Page<Self::Item>> {
    /// What it lists.
    type Item;

    /// The fields `after` and `limit` of its query.
    fn cursor(&mut self) -> (&mut Option<String>, &mut Option<usize>);
}

/// Has `call` read page after page, until there are `at_most` items or the list ends.
///
/// # Errors
/// The first error of `call`.
pub async fn collect_pages<O: Paged, E, F: Future<Output = Result<Page<O::Item>, E>>>(
    mut operation: O,
    at_most: usize,
    call: impl Fn(O) -> F,
) -> Result<Page<O::Item>, E> {
    let mut items = Vec::new();
    loop {
        *operation.cursor().1 = Some(page_size(Some(at_most - items.len())));
        let page = call(operation.clone()).await?;
        items.extend(page.items);
        if page.next.is_none() || items.len() >= at_most {
            items.truncate(at_most);
            return Ok(Page { items, ..page });
        }
        *operation.cursor().0 = page.next;
    }
}
