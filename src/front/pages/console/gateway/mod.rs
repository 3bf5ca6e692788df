//! RADIUS gateways: which sites they use, failover drills, and users' connections.

mod block;
pub(super) mod connection;
mod coverage;
mod disconnects;
pub(super) mod drill;

use axum::routing::{get, post};
use watchword_api::{
    ApproveDisconnects, BlockGateway, DisconnectUser, DrillVerdict, ForgetGateway,
    GatewayResultView, GatewayRisk, ListDisconnects, ListGateways, ShowDrill, StartDrill,
    StopDrill, UnblockGateway,
};

use crate::console::component::{Cell, Tabs, Text, Tone, capital, sentence};
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

/// The page of the gateways.
pub(super) const PAGE: &str = "nodes/gateways";
/// The page of the disconnects that wait or have failed.
pub(super) const DISCONNECTS: &str = "applications/disconnects";

/// The rows of a table of gateways. An export has them all.
const ROWS_MAX: usize = 500;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/nodes/gateways", ListGateways::NEEDS, get(coverage::show)),
        Route::new("/nodes/gateways/forget", ForgetGateway::NEEDS, post(coverage::forget)),
        Route::new("/nodes/gateways/block", BlockGateway::NEEDS, get_or_post(block::block)),
        Route::new("/nodes/gateways/unblock", UnblockGateway::NEEDS, post(block::unblock)),
        Route::new("/nodes/gateways/drill", ShowDrill::NEEDS, get(drill::show)),
        Route::new("/nodes/gateways/export", ShowDrill::NEEDS, get(drill::export)),
        Route::new("/nodes/gateways/start", StartDrill::NEEDS, get_or_post(drill::start)),
        Route::new("/nodes/gateways/stop", StopDrill::NEEDS, post(drill::stop)),
        Route::new("/applications/disconnects", ListDisconnects::NEEDS, get(disconnects::show)),
        Route::new(
            "/applications/disconnects/review",
            ApproveDisconnects::NEEDS,
            post(disconnects::review),
        ),
        Route::new(
            "/people/named/{name}/disconnect",
            DisconnectUser::NEEDS,
            post(connection::disconnect),
        ),
    ]
}

/// The page of one application's gateways.
pub(super) fn page_of(application: &str) -> String {
    address(PAGE, [("application", application)])
}

/// The tabs of the cluster's pages, with the one that is `open`.
pub(super) fn tabs(open: &str) -> Tabs {
    let tabs = [("Nodes and sites", "nodes"), ("Gateway failover", PAGE)];
    Tabs::new("Cluster", tabs.into_iter().map(|(label, page)| (label, page.to_owned())), open)
}

/// The warning about gateways that depend on one site or node.
pub(super) fn risk_notice(risk: &GatewayRisk) -> Text {
    let has = if risk.stranded.count == 1 { "It has" } else { "They have" };
    Text::notice(
        Tone::Warn,
        sentence(&risk.warning()),
        format!("{has} only ever contacted {}.", risk.domain.as_deref().unwrap_or("removed nodes")),
    )
}

fn verdict_cell(result: &GatewayResultView) -> Cell {
    let tone = match result.verdict {
        DrillVerdict::DidNotFailOver => Tone::Bad,
        DrillVerdict::FailedOver if result.caveat().is_some() => Tone::Warn,
        DrillVerdict::FailedOver | DrillVerdict::Unaffected => Tone::Good,
        DrillVerdict::Inconclusive | DrillVerdict::SentNothing => Tone::Plain,
    };
    Cell::pill(tone, &result.label()).note(capital(result.note())).labelled()
}

/// Says that a table shows only the first of so many gateways.
fn more_rows(total: usize, where_else: &str) -> Option<Text> {
    (total > ROWS_MAX)
        .then(|| Text::quiet(format!("Showing {ROWS_MAX} of {total} gateways. {where_else}")))
}
