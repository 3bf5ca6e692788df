//! `join --witness`, and the slips around it.

use std::fs;

use watchword_keys::pki::{PrivateKey, Token};
use watchword_node::join::AdmissionChannel;
use watchword_proto::JoinRequest;

use super::{founder, runtime};
use crate::cluster::init::{make_data, obstruct_store};
use crate::harness::{Directory, free_port};

#[test]
fn no_request_gets_a_data_key_with_the_token_of_a_witness() {
    let first = founder(Directory::for_peers());
    let token: Token = first.token(&["--witness", "--uses", "2"]).parse().expect("a token");
    let [key, other] = [(); 2].map(|()| PrivateKey::generate().expect("a key"));
    let ask = async |key: &PrivateKey, port: u16, is_witness: bool| {
        let door = AdmissionChannel::knock(&first.directory().peers(), &token).await;
        let (door, public_key) = (door.expect("it opens"), key.public_key());
        let request = JoinRequest {
            address: format!("127.0.0.1:{port}"),
            proof: door.claim(&public_key).prove(key).expect("signed").into(),
            public_key: public_key.into(),
            votes: true,
            ..JoinRequest::default()
        };
        if is_witness { door.ask_as_witness(request).await } else { door.ask(request).await }
    };
    let ports = [(); 2].map(|()| free_port().port());
    runtime().block_on(async {
        for _ in 0..2 {
            let answer = ask(&key, ports[0], true).await.expect("it is admitted");
            assert_eq!((answer.node, answer.data_keys.len()), (2, 0));
        }
        for (key, port) in [&key, &other].into_iter().zip(ports) {
            let refused = ask(key, port, false).await.map(drop).expect_err("it is refused");
            assert!(refused.message().contains("is only for a witness"), "{refused}");
        }
    });
}

#[test]
#[ignore = "slow"]
fn each_slip_in_the_join_of_a_witness_is_explained_and_costs_no_token() {
    let first = founder(Directory::for_peers());
    let (peers, token) = (first.directory().peers(), first.token(&["--witness"]));
    let as_full = ["join", &peers, "--token", &token, "--no-serve"];
    let as_witness = [&as_full[..], &["--witness"]].concat();

    let full = Directory::for_peers();
    let refused = full.cli(&as_witness).refused();
    assert!(refused.contains("remove [radius] from its configuration file"), "{refused}");
    let refused = full.cli(&as_full).refused();
    assert!(refused.contains("add --witness"), "{refused}");
    assert!(!full.path("data/keyring.json").exists());

    let directory = Directory::for_witness();
    let refused = directory.cli(&as_full).refused();
    assert!(refused.contains("only a witness can omit it"), "{refused}");
    directory.cli(&[&as_witness[..], &["--learner"]].concat()).misused();

    // The package's file has this section.
    let file = fs::read_to_string(directory.config()).expect("its file");
    directory.write_file("watchword.toml", &format!("{file}\n[key]\nkey_file = 'data.key'\n"));
    fs::remove_dir(directory.path("data")).expect("nothing is in it yet");
    make_data(&directory);
    let before_the_store = obstruct_store(&directory);
    directory.cli(&as_witness).refused();
    before_the_store.clear();
    let refused = directory.cli(&as_full).refused();
    assert!(refused.contains("was started with --witness"), "{refused}");
    directory.cli(&as_witness).done();
    for secret in ["data.key", "data/keyring.json", "data/join.key"] {
        assert!(!directory.path(secret).exists(), "{secret}");
    }

    let witness = directory.serve_witness().ready();
    let through_witness = ["join", &witness.directory.peers(), "--token", &first.token(&[])];
    let refused = full.cli(&through_witness).refused();
    assert!(refused.contains("specify the address of a full node"), "{refused}");
}
