//! Does what other members ask this node to do: a gRPC service on the peer port.

use std::sync::Arc;

use tonic::service::Routes;
use watchword_admin::Admin;
use watchword_auth::Logins;
use watchword_cluster::Cluster;
use watchword_front_radius::handler::RadiusHandler;

/// Adds the gRPC service to `routes`.
pub(crate) fn beside(
    routes: Routes,
    cluster: &Cluster,
    admin: Admin,
    logins: Logins,
    radius: Arc<RadiusHandler>,
) -> Routes {
    cluster.with_management(routes, move |caller, request| {
        let (admin, radius) = (admin.clone(), radius.clone());
        let note = logins.serve_peer(&request);
        async move {
            if note.is_some() {
                return note;
            }
            match radius.serve_peer(&request).await {
                Some(answer) => Some(answer),
                None => Some(admin.serve_peer(caller, &request).await),
            }
        }
    })
}
