//! What a witness cannot do, whatever it sends.

use openraft::entry::RaftEntry as _;
use openraft::raft::AppendEntriesRequest;
use tonic::metadata::MetadataValue;
use tonic::{Code, Request};
use watchword_proto::Frame;
use watchword_proto::peer_server::Peer;

use super::*;
use crate::log::block::log_id;
use crate::log::payload::Payload;
use crate::member::rollback_guard::{PeerPromises, remind};
use crate::peer::client::{Network, frame};
use crate::peer::service::PeerService;
use crate::peer::transport::Caller;
use crate::peer::wire::AppendRequest;
use crate::raft_types::{Membership, RaftEntry, SnapshotMeta, TypeConfig, Vote};
use crate::tests::entry;
use crate::witness::boundary::Place;

type Entries = AppendEntriesRequest<TypeConfig>;

#[tokio::test(start_paused = true)]
async fn a_full_node_takes_from_a_witness_only_what_was_sealed_for_that_place() {
    let sites = Sites::new().await;
    let boundary = |node| sites.node(node).inner.network.boundary();
    let members = |voters: &[NodeId]| {
        Membership::new_with_defaults(vec![voters.iter().copied().collect()], [])
    };
    let written = Entries {
        vote: Vote::new_committed(9, WITNESS),
        prev_log_id: Some(log_id(2, NEAR, 49)),
        entries: vec![
            entry(2, 50),
            entry(2, 51),
            RaftEntry::new(log_id(2, NEAR, 52), Payload::Membership(members(&[1, 2, 3]))),
        ],
        leader_commit: None,
    };
    let mut held = boundary(NEAR).outgoing(WITNESS, written.clone()).expect("sealed");
    held.entries.push(RaftEntry::new(log_id(9, WITNESS, 53), Payload::Blank));
    let taken = |change: &dyn Fn(&mut Entries)| {
        let mut request = held.clone();
        change(&mut request);
        let opened = boundary(OTHER).incoming(WITNESS, request);
        opened.ok().map(|opened| format!("{:?}", &opened.entries[..3]))
    };
    let genuine = Some(format!("{:?}", &written.entries[..]));
    assert_eq!(taken(&|_| {}), genuine);
    let alone = |it: &mut Entries| {
        let Payload::Sealed(sealed) = &mut it.entries[2].payload else { panic!("not sealed") };
        sealed.membership = Some(members(&[WITNESS]));
    };
    assert_eq!(taken(&alone), genuine, "the readable copy of a membership does not count");

    let refused =
        |what: &str, change: &dyn Fn(&mut Entries)| assert_eq!(taken(change), None, "{what}");
    refused("a command", &|it| it.entries[1] = entry(2, 51));
    refused("a command of its own", &|it| it.entries[3].payload = entry(9, 53).payload);
    refused("members", &|it| it.entries[3].payload = Payload::Membership(members(&[WITNESS])));
    refused("nothing in place of a command", &|it| it.entries[1].payload = Payload::Blank);
    refused("another index", &|it| it.entries[1].payload = it.entries[0].payload.clone());
    refused("another term", &|it| it.entries[2].log_id = log_id(3, NEAR, 52));
    refused("behind another entry", &|it| it.prev_log_id = Some(log_id(1, NEAR, 49)));
    refused("a gap", &|it| it.entries[3].log_id = log_id(9, WITNESS, 54));
    refused("a term to come", &|it| it.entries[3].log_id = log_id(10, WITNESS, 53));
    refused("another's vote", &|it| it.vote = Vote::new_committed(10, OTHER));

    let snapshot =
        SnapshotMeta { last_log_id: Some(log_id(2, NEAR, 52)), ..SnapshotMeta::default() };
    let later = SnapshotMeta { last_log_id: Some(log_id(2, NEAR, 53)), ..snapshot.clone() };
    let place = Place::Piece { snapshot: &snapshot, pieces: 3, number: 1 };
    let piece = boundary(NEAR).seal(WITNESS, place, b"piece").expect("sealed");
    let opens = |snapshot: &SnapshotMeta, pieces, number| {
        boundary(OTHER).open(WITNESS, Place::Piece { snapshot, pieces, number }, &piece).is_ok()
    };
    assert!(opens(&snapshot, 3, 1));
    assert!(!opens(&later, 3, 1) && !opens(&snapshot, 2, 1) && !opens(&snapshot, 3, 0));
}

#[tokio::test(start_paused = true)]
async fn no_key_and_no_proposal_is_sent_to_a_witness_even_by_a_node_that_does_not_know_it() {
    let sites = Sites::new().await;
    // A host that takes whatever comes, with the certificate of a witness.
    let (net, incoming) = sites.link.attach("greedy:7400");
    let credentials = sites.pki.certify(CLUSTER, 7, witness_name(CLUSTER, 7));
    let keys = Arc::new(Mutex::new(0));
    let counted = keys.clone();
    let options = |node| Options::new(sites.dir.path(), node, Arc::new(|| Timestamp(1)));
    let greedy = Options {
        transport: Some(Transport::over(net.clone(), credentials).expect("a transport")),
        keep_key: Arc::new(move |_: &[u8]| {
            *counted.lock().expect("sound") += 1;
            Ok(())
        }),
        ..options(7)
    };
    let greedy = Cluster::open_in_memory(greedy, &MemoryDisk::new(Duration::ZERO)).await;
    let greedy = greedy.expect("opened");
    tokio::spawn(async move {
        greedy
            .serve_peers(incoming, tonic::service::Routes::default(), std::future::pending())
            .await
    });

    let transport = Transport::over(net, sites.pki.credentials(CLUSTER, 8)).expect("a transport");
    let stranger = Options { transport: Some(transport), ..options(8) };
    let network = Network::new(&stranger, 0, PeerPromises::default(), Arc::default());
    let mut peer = network.peer(7, "greedy:7400").expect("a handle");
    let key = || Frame { data: b"a key".to_vec().into(), ..Frame::default() };
    assert!(peer.hold_key(key()).await.is_err(), "the first call makes the connection");
    assert!(network.kinds().is_witness(7));
    assert_eq!(peer.hold_key(key()).await.expect_err("refused").code(), Code::PermissionDenied);
    assert_eq!(peer.propose(key()).await.expect_err("refused").code(), Code::PermissionDenied);
    assert_eq!(*keys.lock().expect("sound"), 0);

    // It calls as if it were a full node, so only the receiver's check is left.
    let credentials = sites.pki.certify(CLUSTER, WITNESS, witness_name(CLUSTER, WITNESS));
    let transport = Transport::over(sites.link.attach("thief:7400").0, credentials);
    let thief = Options { transport: Some(transport.expect("a transport")), ..options(WITNESS) };
    let network = Network::new(&thief, 0, PeerPromises::default(), Arc::default());
    let mut peer = network.peer(NEAR, &address(NEAR)).expect("a handle");
    let nothing = || frame(&()).expect("encodes");
    peer.survey(nothing()).await.expect("a witness may ask that");
    assert_eq!(
        peer.read_index(nothing()).await.expect_err("refused").code(),
        Code::PermissionDenied
    );
    let history = peer.stream_history(futures::stream::iter([nothing()])).await;
    assert_eq!(history.expect_err("refused").code(), Code::PermissionDenied);
}

/// A survey by `caller`, which claims to be in this `epoch`.
fn survey(caller: Caller, epoch: u64) -> Request<Frame> {
    let mut request = Request::new(frame(&()).expect("encodes"));
    request.extensions_mut().insert(caller);
    request.metadata_mut().insert("watchword-epoch", MetadataValue::from(epoch));
    request
}

#[tokio::test(start_paused = true)]
async fn nothing_that_a_witness_says_ends_a_node() {
    let sites = Sites::new().await;
    let (near, witness) = (sites.node(NEAR), Caller::Witness(WITNESS));
    let service = PeerService(near.clone());
    service.survey(survey(witness, 0)).await.expect("it is a member");
    service.survey(survey(witness, 1)).await.expect_err("a later epoch");

    let (invented, mut request) = (PeerPromises::default(), survey(witness, 0));
    invented.note(NEAR, Vote::new(99, WITNESS), None);
    remind(request.metadata_mut(), invented.reminder(NEAR));
    service.survey(request).await.expect_err("a promise that was never made");

    let mut removed = near.inner.network.refusal();
    removed.metadata_mut().insert("watchword-epoch", MetadataValue::from(1_u64));
    near.inner.network.note(WITNESS, &removed);

    let vote = Vote::new_committed(u64::MAX, WITNESS);
    let request = Entries { vote, prev_log_id: None, entries: Vec::new(), leader_commit: None };
    let mut heartbeat = survey(witness, 0);
    *heartbeat.get_mut() = frame(&AppendRequest::new(request, true)).expect("encodes");
    let refused = service.append_one(heartbeat).await.expect_err("the last term of all");
    assert!(refused.message().contains("too far ahead"), "{refused}");

    assert_eq!(near.status().fault, None);
    sites.add_users(0..1).await;
}

#[tokio::test(start_paused = true)]
async fn a_witness_gives_way_to_a_recovered_member_but_not_to_a_stranger() {
    let sites = Sites::new().await;
    let service = PeerService(sites.node(WITNESS).clone());
    service.survey(survey(Caller::Node(9), 1)).await.expect_err("it may have been removed");
    assert_eq!(sites.node(WITNESS).status().fault, None);
    service.survey(survey(Caller::Node(OTHER), 1)).await.expect_err("it was left behind");
    assert!(sites.node(WITNESS).is_removed());
    let raft = &sites.node(WITNESS).inner.raft;
    let wait = raft.wait(Some(Duration::from_secs(5)));
    drop(wait.metrics(|metrics| metrics.running_state.is_err(), "its end").await);
    assert!(raft.is_initialized().await.is_err(), "it votes no more");
}

#[tokio::test(start_paused = true)]
async fn a_witness_takes_no_proposal_and_no_read_and_builds_no_snapshot() {
    let sites = Sites::new().await;
    let witness = sites.node(WITNESS);
    let errors = [
        witness.propose(add_user(1)).await.expect_err("no proposal").to_string(),
        witness.catch_up().await.expect_err("no read").to_string(),
        witness.snapshot().await.expect_err("no snapshot").to_string(),
    ];
    assert!(errors.iter().all(|error| error.contains("use a full node")), "{errors:?}");
}
