//! The calls that a witness may make and get.
//!
//! Both ends check each call by its path, below all services. So a call that is added later is
//! refused until somebody lists it here. The caller's check keeps data from a witness; the
//! receiver's check limits what a witness can do.

use std::convert::Infallible;
use std::task::{Context, Poll};

use futures::StreamExt;
use futures::future::{Either, Ready, ready};
use http_body_util::{BodyStream, StreamBody};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::service::Routes;
use tonic::transport::Channel;
use tower_service::Service;

use super::kind::{NodeKind, ProvedKinds};
use crate::peer::transport::Caller;
use crate::raft_types::NodeId;

/// The path of each call on the list begins so.
pub(crate) const SERVICE: &str = "/watchword.peer.v1.Peer/";

/// Whether a node of the kind `from` may call `path` at one of the kind `to`.
fn check(path: &str, from: NodeKind, to: NodeKind) -> Result<(), Status> {
    let is_allowed = match path.strip_prefix(SERVICE) {
        Some("Append" | "AppendOne" | "SealedSnapshot" | "Vote" | "PreVote" | "Survey") => true,
        // Nobody makes a witness lead.
        Some("TransferLeader") => to == NodeKind::Full,
        // A witness must learn of a `recover`, but never goes on alone itself.
        Some("GoesOn") => from == NodeKind::Full,
        _ => from == NodeKind::Full && to == NodeKind::Full,
    };
    if is_allowed {
        return Ok(());
    }
    Err(Status::permission_denied(format!(
        "{path} is not allowed for a witness, which only stores data and votes"
    )))
}

/// The answer of a service `S`, or a refusal in its place.
type Checked<S> = Either<
    <S as Service<Request<Body>>>::Future,
    Ready<Result<Response<Body>, <S as Service<Request<Body>>>::Error>>,
>;

/// The services of the peer port, behind the list.
#[derive(Clone)]
pub(crate) struct CheckedRoutes {
    pub(crate) routes: Routes,
    pub(crate) own_kind: NodeKind,
}

impl Service<Request<Body>> for CheckedRoutes {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Checked<Routes>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Service::<Request<Body>>::poll_ready(&mut self.routes, cx)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let from = match request.extensions().get::<Caller>() {
            // Each service checks by itself what a token allows.
            Some(Caller::Node(_) | Caller::Token(_)) => NodeKind::Full,
            Some(Caller::Witness(_)) | None => NodeKind::Witness,
        };
        match check(request.uri().path(), from, self.own_kind) {
            Ok(()) => Either::Left(self.routes.call(request)),
            Err(refusal) => Either::Right(ready(Ok(refusal.into_http()))),
        }
    }
}

/// The connection to one peer, behind the list.
#[derive(Clone)]
pub(crate) struct CheckedChannel {
    pub(crate) channel: Channel,
    pub(crate) own_kind: NodeKind,
    pub(crate) peer: NodeId,
    pub(crate) kinds: ProvedKinds,
}

impl Service<Request<Body>> for CheckedChannel {
    type Response = Response<Body>;
    type Error = tonic::transport::Error;
    type Future = Checked<Channel>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        self.channel.poll_ready(cx)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let (from, peer, proved) = (self.own_kind, self.peer, self.kinds.of(self.peer));
        if let Err(refusal) = check(request.uri().path(), from, proved.unwrap_or(NodeKind::Full)) {
            return Either::Right(ready(Ok(refusal.into_http())));
        }
        if proved.is_some() {
            return Either::Left(self.channel.call(request));
        }
        // There was no connection yet. The content of the call is read only when there is one, and
        // then the peer has shown its certificate.
        let (path, kinds) = (request.uri().path().to_owned(), self.kinds.clone());
        let to = move || kinds.of(peer).unwrap_or(NodeKind::Witness);
        let checked = |body: Body| {
            let frames = BodyStream::new(body);
            Body::new(StreamBody::new(frames.map(move |frame| check(&path, from, to()).and(frame))))
        };
        Either::Left(self.channel.call(request.map(checked)))
    }
}

#[cfg(test)]
mod tests {
    use super::NodeKind::{Full, Witness};
    use super::*;

    #[test]
    fn a_call_that_is_not_listed_is_for_full_nodes_alone() {
        for path in [
            "/watchword.peer.v1.Peer/AddedLater",
            "/watchword.peer.v1.Management/Survey",
            "/watchword.peer.v1.Peer/Survey/../Propose",
            "/",
        ] {
            assert!(check(path, Full, Full).is_ok(), "{path}");
            for (from, to) in [(Full, Witness), (Witness, Full), (Witness, Witness)] {
                assert!(check(path, from, to).is_err(), "{path} from {from:?} to {to:?}");
            }
        }
    }
}
