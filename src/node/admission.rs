//! Accepts new nodes that have a join token: a gRPC service on the peer port.
//!
//! The transport has already checked the token. [`admit`] checks that the node holds the
//! private key for the public key in its request.

use tonic::{Request, Response, Status};
use watchword_admin::cluster::member::JoinSpec;
use watchword_admin::cluster::member::admit;
use watchword_cluster::Caller;
use watchword_proto::admission_server::{Admission, AdmissionServer};
use watchword_proto::{Contact, JoinAnswer, JoinRequest};

use watchword_admin::{Admin, AdminError};
use watchword_base::error_chain::chain;

/// Longest request, in bytes.
const REQUEST_BYTES_MAX: usize = 64 * 1024;

struct AdmissionService(Admin);

/// Returns the gRPC service.
pub fn routes(admin: Admin) -> tonic::service::Routes {
    let service =
        AdmissionServer::new(AdmissionService(admin)).max_decoding_message_size(REQUEST_BYTES_MAX);
    tonic::service::Routes::new(service)
}

#[tonic::async_trait]
impl Admission for AdmissionService {
    async fn join(&self, request: Request<JoinRequest>) -> Result<Response<JoinAnswer>, Status> {
        self.admit(request, false).await
    }

    async fn join_as_witness(
        &self,
        request: Request<JoinRequest>,
    ) -> Result<Response<JoinAnswer>, Status> {
        self.admit(request, true).await
    }
}

impl AdmissionService {
    async fn admit(
        &self,
        request: Request<JoinRequest>,
        is_witness: bool,
    ) -> Result<Response<JoinAnswer>, Status> {
        let caller = request.extensions().get::<Caller>().copied();
        let caller = caller
            .ok_or_else(|| Status::unauthenticated("no certificate or join token was presented"))?;
        let request = request.into_inner();
        let given = |text: String| Some(text).filter(|text| !text.is_empty());
        let spec = JoinSpec {
            address: request.address,
            public_key: request.public_key.into(),
            votes: request.votes,
            proof: request.proof.into(),
            name: given(request.name),
            host_name: given(request.host_name),
            site: given(request.site),
            is_witness,
            outbound_only: request.outbound_only,
        };
        let admitted = admit(&self.0, caller, spec).await.map_err(|error| {
            tracing::warn!(error = chain(&error), "a node was not admitted");
            refused(&error)
        })?;
        let contact = |(node, address)| Contact { node, address };
        Ok(Response::new(JoinAnswer {
            node: admitted.node,
            cluster: admitted.authority.cluster.0.to_vec().into(),
            authority: admitted.authority.certificate.to_vec().into(),
            certificate: admitted.certificate.into(),
            data_keys: admitted.data_keys.to_vec().into(),
            epoch: admitted.epoch,
            knows_sites: true,
            voters: admitted.voters.into_iter().map(contact).collect(),
        }))
    }
}

fn refused(error: &AdminError) -> Status {
    let text = chain(error);
    match error {
        AdminError::Refused(_) | AdminError::Invalid(_) => Status::failed_precondition(text),
        AdminError::Propose(_) | AdminError::Read(_) => Status::unavailable(text),
        _ => Status::internal(text),
    }
}
