//! Does what other members ask this node to do: a gRPC service on the peer port.

use std::sync::Arc;

use tonic::service::Routes;
use watchword_admin::Admin;
use watchword_auth::{Logins, PeerRequest};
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
        let (admin, logins, radius) = (admin.clone(), logins.clone(), radius.clone());
        async move {
            match PeerRequest::read(&request) {
                PeerRequest::Note(question) => logins.deputy.answer_note(question).await,
                PeerRequest::EapRound(round) => radius.answer_forwarded(round).await,
                PeerRequest::Directory(work) => {
                    logins.verifier.answer_directory_request(work).await
                }
                PeerRequest::Management(task) => admin.serve_peer(caller, task).await,
            }
        }
    })
}
