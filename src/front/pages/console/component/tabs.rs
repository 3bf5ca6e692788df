//! Links between the pages that share a heading.

use askama::Template;

/// A row of links, one of which is the page itself.
#[derive(Template)]
#[template(path = "console/tabs.html")]
pub(crate) struct Tabs {
    /// What a screen reader calls them.
    name: &'static str,
    /// Each with its label, its page, and whether it is the open one.
    tabs: Vec<(String, String, bool)>,
}

impl Tabs {
    pub(crate) fn new(
        name: &'static str,
        tabs: impl Iterator<Item = (impl Into<String>, String)>,
        open: &str,
    ) -> Self {
        let tabs = tabs.map(|(label, page)| {
            let is_open = page == open;
            (label.into(), page, is_open)
        });
        Self { name, tabs: tabs.collect() }
    }
}
