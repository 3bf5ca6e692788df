//! Groups: their list, each group's page, and the forms that change them.

mod application;
mod detail;
mod edit;
mod link;
mod list;
mod role;
mod sync;

use watchword_api::{GroupView, ShowGroup};
use watchword_sign_in::PageError;

use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::{address, segment};

pub(super) fn routes() -> Vec<Route> {
    let files = [
        list::routes,
        detail::routes,
        edit::routes,
        application::routes,
        sync::routes,
        link::routes,
        role::routes,
    ];
    files.into_iter().flat_map(|routes| routes()).collect()
}

pub(super) fn page_of(name: &str) -> String {
    format!("groups/named/{}", segment(name))
}

/// The page that links the group `name` to a group of `source`. `entry` preselects one by its id.
fn link_page(name: &str, source: &str, entry: &str) -> String {
    address(&format!("{}/link", page_of(name)), [("source", source), ("group", entry)])
}

async fn load(cx: &ConsoleRequest, name: &str) -> Result<GroupView, PageError> {
    cx.call(ShowGroup { name: name.to_owned() }).await
}
