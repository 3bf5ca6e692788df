//! Each call of the protocol between nodes is tried from a witness, and at one.

use hyper_util::rt::TokioIo;
use tonic::client::Grpc;
use tonic::transport::{Endpoint, Uri};
use tonic::{Code, Request, Status};
use tonic_prost::ProstCodec;
use watchword_keys::identity::Identity;
use watchword_proto::Frame;

use crate::cluster::certificate_dates::opened;
use crate::witness::{connect, runtime, two_and_a_witness, witness_identity};

const PROTOCOL: &str = include_str!("../../../proto/proto/peer.proto");
/// Raft's calls and the survey.
const BOTH_WAYS: [&str; 6] = ["Append", "AppendOne", "SealedSnapshot", "Vote", "PreVote", "Survey"];

/// Returns the service and the name of each call, so that a new call is tried, too.
fn calls() -> Vec<(&'static str, &'static str)> {
    let (mut service, mut calls) = ("", Vec::new());
    for line in PROTOCOL.lines() {
        match line.trim().split([' ', '(']).collect::<Vec<_>>()[..] {
            ["service", name, ..] => service = name,
            ["rpc", name, ..] => calls.push((service, name)),
            _ => {}
        }
    }
    calls
}

/// A connection that is handed out once.
struct Connected<T>(Option<T>);

impl<T> tower_service::Service<Uri> for Connected<T> {
    type Response = TokioIo<T>;
    type Error = &'static str;
    type Future = std::future::Ready<Result<TokioIo<T>, &'static str>>;

    fn poll_ready(
        &mut self,
        _: &mut std::task::Context<'_>,
    ) -> std::task::Poll<Result<(), Self::Error>> {
        std::task::Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: Uri) -> Self::Future {
        std::future::ready(self.0.take().map(TokioIo::new).ok_or("the connection has ended"))
    }
}

/// Makes a call with an empty message, as the node `from`.
async fn call(from: &Identity, to: &Identity, address: &str, path: &str) -> Result<(), Status> {
    let stream = connect(from, to, address).await.expect("a connection");
    let endpoint = Endpoint::from_static("http://peer");
    let channel = endpoint.connect_with_connector(Connected(Some(stream))).await;
    let mut client = Grpc::new(channel.expect("HTTP/2"));
    client.ready().await.expect("it is ready");
    let mut request = Request::new(Frame::default());
    request.metadata_mut().insert("watchword-epoch", from.epoch.into());
    let codec = ProstCodec::<Frame, Frame>::default();
    client.unary(request, path.parse().expect("a path"), codec).await.map(drop)
}

/// Returns the calls that are not refused for the sake of a witness.
async fn allowed(from: &Identity, to: &Identity, address: &str) -> Vec<&'static str> {
    let (mut allowed, mut refused) = (Vec::new(), Vec::new());
    for (service, name) in calls() {
        match call(from, to, address, &format!("/watchword.peer.v1.{service}/{name}")).await {
            Err(status)
                if status.code() == Code::PermissionDenied
                    && status.message().contains("witness") =>
            {
                refused.push(name);
            }
            _ => allowed.push(name),
        }
    }
    println!("from node {} to node {}: refused {refused:?}", from.node, to.node);
    allowed.sort_unstable();
    allowed
}

fn both_ways_and(call: &'static str) -> Vec<&'static str> {
    let known = calls().into_iter().map(|(_, name)| name);
    let mut all: Vec<_> = known.filter(|name| BOTH_WAYS.contains(name)).chain([call]).collect();
    all.sort_unstable();
    all
}

#[test]
#[ignore = "slow"]
fn each_call_that_a_witness_must_not_make_or_get_is_refused() {
    let ([first, second], witness) = two_and_a_witness();
    let [full, other] = [&first, &second].map(|node| opened(node.directory()).0);
    let (at_full, at_witness) = (first.directory().peers(), witness.directory.peers());
    let witness = witness_identity(&witness.directory);
    runtime().block_on(async {
        assert_eq!(allowed(&witness, &full, &at_full).await, both_ways_and("TransferLeader"));
        assert_eq!(allowed(&full, &witness, &at_witness).await, both_ways_and("GoesOn"));
        // Control: the same calls pass between full nodes.
        assert_eq!(allowed(&other, &full, &at_full).await.len(), calls().len());
    });
}
