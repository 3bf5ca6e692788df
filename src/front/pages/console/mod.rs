//! The console: administrators and help desks see what is going on, and do what is next.
//!
//! A handler asks the API, and puts a page together from [`part`]s. The nodes check each permission. The
//! console only leaves out what they would refuse.

mod administrator;
mod application;
mod audit;
mod bulk;
mod desk;
mod directory;
mod download;
mod help;
mod import;
mod live;
mod node;
mod overview;
mod part;
mod people;
mod person;
mod provider;
mod record;
mod report;
mod setting;
mod sign_ins;

use axum::routing::{MethodFilter, MethodRouter, get, on, post};
use axum::{Extension, Router};
pub(crate) use part::sentence;
use tokio_util::sync::CancellationToken;

use crate::page::Shown;
use crate::visitor::Visitor;
use crate::{Nodes, Site, sign_in};

/// Where the console is, at each node.
pub const CONSOLE_PATH: &str = "/admin";

/// Longest form, in bytes: the preview of an import carries its file.
pub const CONSOLE_FORM_BYTES_MAX: usize = import::FILE_BYTES_MAX * 3 / 2;

/// The sections, each with its path and the permission that it needs.
const SECTIONS: [(&str, &str, Option<&str>); 11] = [
    ("Overview", "", None),
    ("People", "people", Some("users.see")),
    ("Sign-ins", "sign-ins", Some("logins.see")),
    ("Reports", "reports", Some("users.see")),
    ("Applications", "applications", Some("clients.see")),
    ("Directories", "directories", Some("directories.see")),
    ("Texts and calls", "providers", Some("providers.see")),
    ("Settings", "settings", Some("settings.see")),
    ("Nodes", "nodes", Some("nodes.see")),
    ("Administrators", "administrators", Some("administrators.see")),
    ("Audit", "audit", Some("changes.see")),
];

/// The permission that a route needs, as an extension of its requests.
#[derive(Clone, Copy)]
struct Needs(&'static str);

/// The pages, to be served below [`CONSOLE_PATH`]. Live views end with `stop`.
pub fn console(nodes: Nodes, stop: CancellationToken) -> Router {
    let pages = Router::new().route("/", get(overview::show)).route("/sign-in", get(ask_who));
    let pages = routes().into_iter().fold(pages, |pages, (path, needs, handler)| {
        pages.route(path, handler.layer(Extension(Needs(needs))))
    });
    Site::new(CONSOLE_PATH, nodes).serve(pages.layer(Extension(stop)))
}

/// Each page with the permission that it needs. A name stands behind a fixed word, so that nobody can be
/// called like a page.
fn routes() -> Vec<(&'static str, &'static str, MethodRouter<Site>)> {
    // A page that shows a form, and takes it.
    const FORM: MethodFilter = MethodFilter::GET.or(MethodFilter::POST);
    vec![
        ("/people", "users.see", get(people::list)),
        ("/people/export", "users.see", get(people::export)),
        ("/people/bulk", "users.help", post(bulk::act)),
        ("/people/add", "users.edit", on(FORM, record::add)),
        ("/people/import", "users.edit", on(FORM, import::import)),
        ("/people/named/{name}", "users.see", get(person::show)),
        ("/people/named/{name}/help", "users.help", post(help::act)),
        ("/people/named/{name}/bypass", "users.help", on(FORM, help::bypass)),
        ("/people/named/{name}/block", "users.help", on(FORM, help::block)),
        ("/people/named/{name}/replace", "users.help", on(FORM, help::replace_phone)),
        ("/people/named/{name}/resync", "users.help", on(FORM, help::resync)),
        ("/people/named/{name}/remove", "users.help", on(FORM, help::remove_method)),
        ("/people/named/{name}/token", "users.help", on(FORM, help::give_token)),
        ("/people/named/{name}/phone", "users.edit", on(FORM, record::add_phone)),
        ("/people/named/{name}/pin", "users.edit", on(FORM, record::new_pin)),
        ("/people/named/{name}/edit", "users.edit", on(FORM, record::edit)),
        ("/people/named/{name}/delete", "users.edit", on(FORM, record::delete)),
        ("/sign-ins", "logins.see", get(sign_ins::list)),
        ("/sign-ins/export", "logins.see", get(sign_ins::export)),
        ("/reports", "users.see", get(report::list)),
        ("/reports/enrolment", "users.see", get(report::enrolment)),
        ("/reports/usage", "logins.see", get(report::usage)),
        ("/reports/delivery", "logins.see", get(report::delivery)),
        ("/applications", "clients.see", get(application::list)),
        ("/applications/add", "clients.edit", on(FORM, application::add)),
        ("/applications/named/{name}", "clients.see", get(application::show)),
        ("/applications/named/{name}/test", "users.help", on(FORM, application::test)),
        ("/applications/named/{name}/edit", "clients.edit", on(FORM, application::edit)),
        ("/applications/named/{name}/key", "clients.edit", on(FORM, application::add_key)),
        ("/applications/named/{name}/remove", "clients.edit", on(FORM, application::remove)),
        ("/applications/remove-key", "clients.edit", on(FORM, application::remove_key)),
        ("/directories", "directories.see", get(directory::list)),
        ("/directories/add", "directories.edit", on(FORM, directory::add)),
        ("/directories/named/{name}", "directories.see", on(FORM, directory::show)),
        ("/directories/named/{name}/edit", "directories.edit", on(FORM, directory::edit)),
        ("/directories/named/{name}/remove", "directories.edit", on(FORM, directory::remove)),
        ("/providers", "providers.see", get(provider::list)),
        ("/providers/add", "providers.edit", on(FORM, provider::add)),
        ("/providers/named/{name}/test", "providers.edit", on(FORM, provider::test)),
        ("/providers/named/{name}/remove", "providers.edit", on(FORM, provider::remove)),
        ("/settings", "settings.see", get(setting::list)),
        ("/settings/history", "settings.see", get(setting::history)),
        ("/settings/change", "settings.edit", on(FORM, setting::change)),
        ("/settings/roll-back", "settings.edit", on(FORM, setting::roll_back)),
        ("/nodes", "nodes.see", get(node::list)),
        ("/nodes/act", "nodes.edit", post(node::act)),
        ("/nodes/remove", "nodes.edit", on(FORM, node::remove)),
        ("/administrators", "administrators.see", get(administrator::list)),
        ("/administrators/add", "administrators.edit", on(FORM, administrator::add)),
        ("/administrators/remove", "administrators.edit", on(FORM, administrator::remove)),
        ("/audit", "changes.see", get(audit::list)),
        ("/audit/export", "changes.see", get(audit::export)),
        ("/audit/verify", "changes.see", get(audit::verify)),
        ("/live/sign-ins", "logins.see", get(live::sign_ins)),
        ("/live/nodes", "nodes.see", get(live::nodes)),
        ("/live/verification", "users.help", get(live::verification)),
    ]
}

/// The path of each page behind [`CONSOLE_PATH`], with the permission that it needs.
pub fn console_pages() -> impl Iterator<Item = (&'static str, &'static str)> {
    routes().into_iter().map(|(path, needs, _)| (path, needs))
}

async fn ask_who(visitor: Visitor) -> Shown {
    sign_in::ask(visitor.page().await, "")
}
