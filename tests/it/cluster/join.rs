//! Joining: which nodes are admitted, and what happens if a join is interrupted.

use std::fs;

use tokio::runtime::{Builder, Runtime};
use tonic::Code;
use watchword_base::port_reservation::ReservedPort;
use watchword_keys::pki::{PrivateKey, Token};
use watchword_node::join::AdmissionChannel;
use watchword_proto::{JoinAnswer, JoinRequest};

use crate::cluster::init::{Obstacle, make_data, obstruct_store};
use crate::harness::{Directory, Node};

/// A first node that others can join.
fn founder() -> Node {
    let directory = Directory::for_peers();
    directory.cli(&["init"]).done();
    directory.serve()
}

/// Joins while an obstacle is at the place of the store. So the node is admitted, but has no store
/// yet.
fn admitted(first: &Node, token: &str) -> Directory {
    let joiner = Directory::for_peers();
    make_data(&joiner);
    let before_the_store = obstruct_store(&joiner);
    joiner.cli(&["join", &first.directory().peers(), "--token", token, "--no-serve"]).refused();
    before_the_store.clear();
    joiner
}

fn runtime() -> Runtime {
    Builder::new_current_thread().enable_all().build().expect("a runtime")
}

/// Asks for admission as the node with `public_key`. The proof is made for this connection.
async fn ask(
    first: &Node,
    token: &Token,
    public_key: &[u8],
    prove: impl FnOnce(&AdmissionChannel) -> Vec<u8>,
) -> Result<JoinAnswer, (Code, String)> {
    let door = AdmissionChannel::knock(&first.directory().peers(), token).await.expect("it opens");
    let request = JoinRequest {
        address: "127.0.0.1:1".to_owned(),
        public_key: public_key.to_vec().into(),
        votes: true,
        proof: prove(&door).into(),
        ..JoinRequest::default()
    };
    door.ask(request).await.map_err(|status| (status.code(), status.message().to_owned()))
}

#[test]
fn who_does_not_hold_a_members_key_gets_nothing_in_its_place() {
    let first = founder();
    let used_up = first.token(&["--uses", "1"]);
    let joiner = admitted(&first, &used_up);
    let key = fs::read(joiner.path("data/join.key")).expect("its key");
    let key = PrivateKey::from_pkcs8(&key).expect("a key");
    let public_key = key.public_key();
    let _second = joiner.join(&first, &used_up);
    first.wait_for_voters(2);

    let other = PrivateKey::generate().expect("a key");
    let token: Token = used_up.parse().expect("a token");
    let another: Token = first.token(&[]).parse().expect("a token");
    runtime().block_on(async {
        let elsewhere =
            AdmissionChannel::knock(&first.directory().peers(), &token).await.expect("it opens");
        let replayed = elsewhere.claim(&public_key).prove(&key).expect("signed");
        let by_other =
            |door: &AdmissionChannel| door.claim(&public_key).prove(&other).expect("signed");
        let by_node =
            |door: &AdmissionChannel| door.claim(&public_key).prove(&key).expect("signed");
        let refused = [
            ask(&first, &token, &public_key, |_| Vec::new()).await,
            ask(&first, &token, &public_key, by_other).await,
            ask(&first, &token, &public_key, |_| replayed).await,
        ];
        for refused in refused {
            let (code, reason) = refused.expect_err("the key is not held");
            assert_eq!(code, Code::FailedPrecondition);
            assert!(reason.contains("did not prove possession"), "{reason}");
        }
        first.process().wait_for_error("that somebody was refused", |line| {
            (line.contains("a node was not admitted") && line.contains("did not prove possession"))
                .then_some(())
        });
        let refused = ask(&first, &another, &public_key, by_node).await;
        let (_, reason) = refused.expect_err("not the token that admitted it");
        assert!(reason.contains("node 2 already joined with this key"), "{reason}");
        let repeated = ask(&first, &token, &public_key, by_node).await;
        assert_eq!(repeated.expect("token and key are the node's own").node, 2);
    });
}

#[test]
fn a_join_that_is_cut_off_anywhere_ends_as_the_same_node() {
    let first = founder();
    let token = first.token(&["--uses", "1"]);
    let peers = first.directory().peers();
    let joiner = Directory::for_peers();
    make_data(&joiner);
    let join = ["join", &peers, "--token", &token, "--no-serve"];
    // Nobody answers there. The new node has made its key, but the cluster does not know it yet.
    joiner.cli(&["join", "127.0.0.1:1", "--token", &token, "--no-serve"]).refused();
    let key = fs::read(joiner.path("data/join.key")).expect("its key");
    // From now on the node is admitted, and the token is used up.
    let obstacles = [
        Obstacle::Nameless(joiner.path("data/keyring.json")),
        Obstacle::Nameless(joiner.path("data/identity.json")),
        obstruct_store(&joiner),
    ];
    let last = obstacles.len() - 1;
    for (number, obstacle) in obstacles.into_iter().enumerate() {
        // Each obstacle stops the command before it reaches the next one.
        obstacle.stop(&joiner, &join);
        assert_eq!(joiner.path("data/identity.json").exists(), number == last);
        assert_eq!(fs::read(joiner.path("data/join.key")).expect("its key"), key);
        let cut_off = joiner.cli(&["serve"]).refused();
        assert!(cut_off.contains("`watchword join` did not finish"), "{cut_off}");
        let other = joiner.cli(&["init"]).refused();
        assert!(other.contains("`watchword join` did not finish"), "{other}");
        obstacle.clear();
    }
    joiner.cli(&join).done();
    assert!(!joiner.path("data/join.key").exists());
    // If the join is interrupted at its very end, only its key is left over. The same command
    // removes the key, and so does a start of the node.
    for _ in 0..2 {
        joiner.write_file("data/join.key", "a key that is left over");
        joiner.cli(&join).done();
        assert!(!joiner.path("data/join.key").exists());
    }
    joiner.write_file("data/join.key", "a key that is left over");
    let left_over = ["data/join.key", "data/join.key.new", "data/.join.key.a1b2c3.unfinished"];
    let [_, halves @ ..] = left_over;
    for half in halves {
        joiner.write_file(half, "and half of one");
    }
    let joiner = joiner.serve();
    for left_over in left_over {
        assert!(!joiner.directory().path(left_over).exists(), "no key lies about in the clear");
    }
    first.wait_for_voters(2);
    let members = first.cli(&["members", "--format", "json"]).json();
    let ids: Vec<_> = members.as_array().expect("a list").iter().map(|one| &one["node"]).collect();
    assert_eq!(ids, [1, 2], "it is one node");
    let known = joiner.cli(&["join", &peers, "--token", &token]).refused();
    assert!(known.contains("a node already exists in"), "{known}");
}

#[test]
fn a_node_that_the_others_cannot_find_is_not_admitted() {
    let first = founder();
    let token = first.token(&["--uses", "1"]);
    let joiner = Directory::for_peers();
    let file = fs::read_to_string(joiner.config()).expect("its file");
    // Nobody could find the node at this address. The command refuses it before it asks the
    // cluster.
    let advertise = "[peers]\nadvertise = \"127.0.0.1:0\"\n";
    joiner.write_file("watchword.toml", &file.replacen("[peers]\n", advertise, 1));
    let join = ["join", &first.directory().peers(), "--token", &token, "--no-serve"];
    let refused = joiner.cli(&join).refused();
    assert!(refused.contains("[peers] advertise"), "{refused}");
    // The token still works.
    joiner.write_file("watchword.toml", &file);
    joiner.cli(&join).done();
}

#[test]
fn a_node_that_nobody_can_connect_to_joins_and_works() {
    let first = founder();
    let token = first.token(&["--uses", "1"]);
    let branch = Directory::for_peers();
    let file = fs::read_to_string(branch.config()).expect("its file");
    // Nothing listens there, and no key says so.
    let closed = ReservedPort::any().expect("a port");
    let advertise = format!("[peers]\nadvertise = \"{}\"\n", closed.address());
    branch.write_file("watchword.toml", &file.replacen("[peers]\n", &advertise, 1));
    branch.cli(&["join", &first.directory().peers(), "--token", &token, "--no-serve"]).done();
    let branch = branch.serve();
    branch.cli(&["user", "add", "alice"]).done();
    assert!(first.cli(&["user", "list"]).done().contains("alice"));
}

#[test]
fn a_cluster_that_was_made_by_mistake_is_told_from_the_one_to_join() {
    let first = founder();
    let token = first.token(&["--uses", "2"]);
    let peers = first.directory().peers();
    let join = ["join", &peers, "--token", &token, "--no-serve"];
    let joiner = Directory::for_peers();
    let missing = joiner.cli(&["members"]).refused();
    assert!(missing.contains("create one with `watchword init` or `watchword join`"), "{missing}");
    joiner.cli(&["init"]).done();
    let refused = joiner.cli(&join).refused();
    assert!(refused.contains("from another cluster") && refused.contains("empty"), "{refused}");
    joiner.wipe();
    joiner.cli(&join).done();
    let again = joiner.cli(&join).refused();
    assert!(again.contains("to start it, run: watchword serve"), "{again}");
}

#[test]
fn a_node_that_has_lost_its_store_does_not_come_back_under_its_id() {
    let first = founder();
    let token = first.token(&["--uses", "2"]);
    let second = Directory::for_peers().join(&first, &token);
    first.wait_for_voters(2);
    let second = second.kill();
    fs::remove_dir_all(second.path("data/raft")).expect("removed");
    let peers = first.directory().peers();
    let join = ["join", &peers, "--token", &token];
    for command in [&join[..], &["serve"], &["init"], &["recover"]] {
        let refused = second.cli(command).refused();
        assert!(refused.contains("the data store of node 2 is missing"), "{refused}");
        assert!(refused.contains("watchword replace 2 --yes"), "{refused}");
        assert!(!second.path("data/raft").exists(), "{command:?} has made another");
    }
    let checked = second.cli(&["check"]);
    assert!(checked.stdout.contains("the data store of node 2 is missing"), "{checked}");
}
