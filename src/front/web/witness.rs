//! What a witness serves at its own Unix socket: its status, and drains.
//!
//! Every other request gets a refusal that says where to send it.

use axum::Router;
use axum::extract::State;
use watchword_admin::WitnessAdmin;
use watchword_api::{DrainThisNode, DrainView, Operation, SDK_PATH, ShowStatus, StatusView};

use super::error::{ApiError, ApiResult};
use super::request::Json;
use super::route::{Routes, get, post};
use super::socket::BODIES;

/// All routes of the socket.
pub fn router(witness: WitnessAdmin) -> Router {
    let routes = Routes::new()
        .route(ShowStatus::DECLARATION.path, get(status))
        .route(DrainThisNode::DECLARATION.path, post(drain))
        .into_router()
        .with_state(witness);
    let routes = Router::new().nest(SDK_PATH, routes);
    // A client hears the refusal only after it has sent its whole body.
    BODIES.limit(routes.fallback(async || ApiError::from(WitnessAdmin::refusal())))
}

async fn status(State(witness): State<WitnessAdmin>) -> Json<StatusView> {
    Json(witness.status())
}

async fn drain(
    State(witness): State<WitnessAdmin>,
    Json(is_drained): Json<bool>,
) -> ApiResult<Json<DrainView>> {
    Ok(Json(witness.drain(is_drained).await?))
}
