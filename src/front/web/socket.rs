//! What a node serves at its own Unix socket: the API, and its local operations.
//!
//! Every process that can open the socket may do everything. The socket is in the data directory, with
//! mode 0600.

use axum::Router;
use watchword_admin::Admin;
use watchword_api::{Declaration, SDK_PATH};

use super::route::BodyLimits;
use super::{dispatch, sdk};

/// A batch of imported rows is the largest body.
pub(super) const BODIES: BodyLimits = BodyLimits { bytes_max: 8 * 1024 * 1024, timeout: None };

/// All routes of the socket.
pub fn router(admin: Admin) -> Router {
    let local = dispatch::router(admin.clone(), dispatch::routes(Declaration::is_local));
    BODIES.of(local).nest_service(SDK_PATH, sdk::router(admin))
}
