//! Sources: the directories and SCIM clients that people come from.
//!
//! A change that affects people is a draft until somebody has seen its [`preview`]. Drafts are in
//! addresses and forms, so any node can go on with one.

mod affected;
mod draft;
mod groups;
mod limits;
mod link;
mod namesakes;
mod preview;
mod rule;
mod scim;
mod settings;
mod status;
mod user_attribute;

use axum::extract::Path;
use axum::routing::{get, post};
use watchword_api::{
    EditSource, ListSources, RemoveSource, RunSource, RunSpec, ShowSource, SourceEdit, SourceView,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::Cell;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::segment;

pub(super) use status::live_status;

pub(super) fn routes() -> Vec<Route> {
    let own = vec![
        Route::new("/directories/source/{name}", ShowSource::NEEDS, get(status::show)),
        Route::new("/directories/source/{name}/act", RunSource::NEEDS, post(act)),
        Route::new("/directories/source/{name}/remove", RemoveSource::NEEDS, get_or_post(remove)),
    ];
    let files = [
        rule::routes,
        preview::routes,
        settings::routes,
        affected::routes,
        link::routes,
        namesakes::routes,
        scim::routes,
    ];
    own.into_iter().chain(files.into_iter().flat_map(|routes| routes())).collect()
}

pub(super) fn page_of(name: &str) -> String {
    format!("directories/source/{}", segment(name))
}

/// The name of the source that reads this directory.
pub(super) async fn of_directory(
    cx: &ConsoleRequest,
    directory: &str,
) -> Result<Option<String>, PageError> {
    let sources = cx.call(ListSources {}).await?;
    Ok(sources.into_iter().find(|source| reads(source, directory)).map(|source| source.name))
}

pub(super) fn reads(source: &SourceView, directory: &str) -> bool {
    source.directory.as_ref().is_some_and(|it| it.name == directory)
}

/// The state of the sync, its users, and the time of its last run, for the list of directories.
pub(super) fn cells(source: Option<&SourceView>) -> [Cell; 3] {
    let Some(source) = source else { return Default::default() };
    [
        status::pill(source).labelled(),
        Cell::number(source.people as u64).to(page_of(&source.name)),
        source.last_run.as_ref().map(|run| Cell::text(&run.ended)).unwrap_or_default(),
    ]
}

pub(super) fn product(source: &SourceView) -> &str {
    let Some(directory) = &source.directory else { return "SCIM" };
    let known = settings::PRESETS.into_iter().find(|(preset, _)| *preset == directory.preset);
    known.map_or(&directory.preset, |(_, name)| name)
}

/// What takes one click, because it can be taken back or would soon happen anyway.
async fn act(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let news = match cx.form().get("act") {
        act @ ("run" | "full") => {
            let body = RunSpec { full: act == "full", background: true, ..RunSpec::default() };
            cx.call(RunSource { name, body }).await?;
            "Sync started."
        }
        act @ ("pause" | "resume") => {
            let is_pause = act == "pause";
            let body = SourceEdit { paused: Some(is_pause), ..SourceEdit::default() };
            cx.call(EditSource { name, body }).await?;
            if is_pause { "Sync paused." } else { "Sync resumed." }
        }
        _ => return Err(PageError::refused("Unknown action.")),
    };
    cx.done(&page, news)
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let what = "Synced users and their methods will be kept, but you must manage them manually and they \
     will no longer be deprovisioned automatically. The sync rules will be permanently deleted.";
    cx.remove((&name, RemoveSource { name: name.clone() }), what, (&page, "directories")).await
}
