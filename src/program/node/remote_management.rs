//! Does what other members ask this node to do: a gRPC service on the peer port.

use tonic::{Request, Response, Status};
use watchword_proto::Frame;
use watchword_proto::management_server::{Management, ManagementServer};

use watchword_admin::{Admin, Caller};

struct ManagementService(Admin);

/// Adds the gRPC service to `routes`.
pub(crate) fn beside(routes: tonic::service::Routes, admin: Admin) -> tonic::service::Routes {
    routes.add_service(ManagementServer::new(ManagementService(admin)))
}

#[tonic::async_trait]
impl Management for ManagementService {
    async fn ask(&self, request: Request<Frame>) -> Result<Response<Frame>, Status> {
        let caller = match request.extensions().get::<Caller>() {
            Some(&Caller::Node(node)) if self.0.is_full_member(node) => node,
            _ => return Err(Status::permission_denied("for members only")),
        };
        let answer = self.0.serve_peer(caller, &request.into_inner().data).await;
        Ok(Response::new(Frame { data: answer.into(), ..Frame::default() }))
    }
}
