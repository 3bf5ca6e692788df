//! How the rows of a table are sorted. The address of the page holds that: `?sort=name&order=desc`.

use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// The parameters that sort a list.
pub(crate) const SORTING: [&str; 2] = ["sort", "order"];

/// The heading of a column by which a table can be sorted.
pub(super) struct SortLink {
    /// The same page, sorted by this column. If it is so already, backwards.
    pub(super) to: String,
    /// The value for `aria-sort`, if the table is sorted by this column.
    pub(super) order: Option<&'static str>,
}

impl SortLink {
    pub(super) fn new(cx: &ConsoleRequest, key: &str) -> Self {
        let order = (cx.query.get("sort") == key)
            .then(|| if is_descending(&cx.query) { "descending" } else { "ascending" });
        // Another order begins with the first page.
        let kept = cx.query.pairs().filter(|(name, _)| !SORTING.contains(name) && *name != "after");
        let next = [("sort", key), ("order", if order == Some("ascending") { "desc" } else { "" })];
        Self { to: address(&cx.path, kept.chain(next)), order }
    }
}

/// Whether an address asks for a list backwards.
pub(crate) fn is_descending(query: &FormData) -> bool {
    query.get("order") == "desc"
}
