//! Moves all calls at the peer port to the main runtime, except those of Raft and the health poll.
//!
//! The others may read the state, and would block Raft's [runtime](crate::runtime) while an entry is applied.

use std::convert::Infallible;
use std::task::{Context, Poll};

use futures::FutureExt;
use futures::future::{BoxFuture, Either};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tower_service::Service;

use crate::runtime::Runtimes;
use crate::witness::allow_list::{CheckedRoutes, SERVICE};

/// The calls that stay on Raft's runtime.
const RAFT_CALLS: [&str; 8] =
    ["Append", "AppendOne", "Vote", "PreVote", "TransferLeader", "Propose", "ReadIndex", "Survey"];

/// The services of the peer port, each on its runtime.
#[derive(Clone)]
pub(crate) struct Dispatch {
    pub(crate) routes: CheckedRoutes,
    pub(crate) runtimes: Runtimes,
}

impl Service<Request<Body>> for Dispatch {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Either<
        <CheckedRoutes as Service<Request<Body>>>::Future,
        BoxFuture<'static, Result<Response<Body>, Infallible>>,
    >;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.routes.poll_ready(cx)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let method = request.uri().path().strip_prefix(SERVICE);
        let stays = method.is_some_and(|method| RAFT_CALLS.contains(&method));
        let call = self.routes.call(request);
        if stays {
            return Either::Left(call);
        }
        let answer = self.runtimes.on_main(call).map(|answer| {
            answer.unwrap_or_else(|error| Ok(Status::internal(error.to_string()).into_http()))
        });
        Either::Right(answer.boxed())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_raft_call_is_in_the_protocol() {
        let protocol = include_str!("../../../proto/proto/peer.proto");
        for call in RAFT_CALLS {
            assert!(protocol.contains(&format!("rpc {call}(")), "{call}");
        }
    }
}
