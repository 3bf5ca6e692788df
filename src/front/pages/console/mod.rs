//! The console: administrators and help desks see what is going on, and do what is next.
//!
//! A handler asks the API, and puts a page together from [`component`]s. The nodes check each
//! permission. The console only leaves out what they would refuse.

mod administrator;
mod alerts;
mod application;
mod audit;
mod backup;
mod campaign;
mod certificate;
mod component;
mod cut_off;
mod destination;
mod directory;
mod gateway;
mod group;
mod impact;
mod kept_revocations;
mod mail;
mod maintenance;
mod manual;
mod node;
mod overview;
mod own_account;
mod people;
mod policy;
mod provider;
mod recording;
mod remedy;
mod reply;
mod report;
mod restore_review;
mod search;
mod security;
mod setting;
mod setup;
mod shared;
mod sign_ins;
mod source;
mod token;

use axum::extract::{DefaultBodyLimit, Request};
use axum::http::Method;
use axum::middleware::{Next, from_fn};
use axum::response::Response;
use axum::routing::{get, post};
use axum::{Extension, Router};
use tokio_util::sync::CancellationToken;
use watchword_sign_in::{NodeApi, Site, keep_alive};

pub use self::audit::text as audit_text;
pub use self::own_account::beside_portal;
use crate::console::people::{account, bulk, help_desk, import, person};
use crate::console::shared::profile::Console;
use crate::console::shared::route::{Route, ShowsAlerts};
use crate::console::shared::{download, live};

/// Where the console is, at each node.
pub const CONSOLE_PATH: &str = "/admin";

/// Longest form without a file, in bytes.
pub const CONSOLE_FORM_BYTES_MAX: usize = 384 * 1024;
/// Longest form with a file, in bytes.
pub const CONSOLE_UPLOAD_BYTES_MAX: usize =
    watchword_api::IMPORT_BYTES_MAX + CONSOLE_FORM_BYTES_MAX;

/// The pages, to be served below [`CONSOLE_PATH`]. Live views end with `stop`.
pub fn console(nodes: NodeApi, stop: CancellationToken) -> Router {
    let pages = Router::new()
        .route("/", get(overview::show).layer(Extension(ShowsAlerts)))
        .route("/live/overview", get(live::headline))
        .route("/own-account", post(own_account::open))
        .route("/sign-in", get(cut_off::sign_in_page))
        .route("/first-owner", get(setup::first_owner::ask).post(setup::first_owner::make))
        .route("/sign-in/code", post(cut_off::take_code));
    let pages = routes().fold(pages, |pages, route| route.add_to(pages));
    Site::new(&Console, nodes)
        .serve(pages.layer(Extension(stop)))
        .merge(manual::router())
        .layer(from_fn(outlast_proxies))
        .layer(DefaultBodyLimit::max(CONSOLE_UPLOAD_BYTES_MAX))
}

/// A form may test a call or change thousands of people, and some pages read the whole log.
async fn outlast_proxies(request: Request, next: Next) -> Response {
    let path = request.uri().path();
    let is_action = request.method() == Method::POST
        && !path.starts_with("/sign-")
        && path != "/own-account"
        && !download::FORM_PATHS.contains(&path);
    let is_file = request.uri().query().is_some_and(|query| query.contains("csv="));
    let reads_log =
        ["/audit/verify", "/audit/review", "/reports/evidence"].contains(&path) && !is_file;
    match is_action || reads_log {
        true => keep_alive(request, next).await,
        false => next.run(request).await,
    }
}

/// The path of each page behind [`CONSOLE_PATH`], with the permission that it needs.
pub fn console_pages() -> impl Iterator<Item = (&'static str, &'static str)> {
    routes().map(|route| (route.path, route.needs.name()))
}

/// Each file lists its own pages.
fn routes() -> impl Iterator<Item = Route> {
    let files = [
        people::list::routes,
        bulk::routes,
        import::routes,
        people::job::routes,
        person::routes,
        help_desk::routes,
        people::verification::routes,
        people::access_pass::routes,
        people::recovery_request::routes,
        account::routes,
        people::deleted::routes,
        people::personal_data::routes,
        people::rare_changes::routes,
        people::browsers::routes,
        people::access::routes,
        people::exemption::routes,
        people::guesses::routes,
        people::memberships::routes,
        people::entra::routes,
        people::annotation::routes,
        people::name_list::routes,
        campaign::routes,
        group::routes,
        sign_ins::routes,
        alerts::routes,
        report::routes,
        security::routes,
        application::routes,
        policy::routes,
        policy::passkey_root::routes,
        reply::routes,
        directory::routes,
        source::routes,
        provider::routes,
        setting::routes,
        setup::routes,
        mail::routes,
        node::routes,
        gateway::routes,
        certificate::routes,
        recording::routes,
        maintenance::routes,
        backup::routes,
        kept_revocations::routes,
        restore_review::routes,
        token::routes,
        administrator::routes,
        audit::routes,
        live::routes,
    ];
    files.into_iter().flat_map(|routes| routes())
}
