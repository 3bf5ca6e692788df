//! Two full nodes and a witness of the previous release are upgraded, rolled back and upgraded for
//! good, while users sign in. In each mixed state, leadership moves in both directions.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::mpsc;
use std::thread;

use crate::cluster::upgrade::{
    PASSCODES, USERS, comparing, go_on, log_in, released_program, replace,
};
use crate::harness::{Directory, KEY, Node, Witness, program};

const WORKERS: usize = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Leadership {
    leader: u64,
    term: u64,
}

impl Leadership {
    /// Waits until both full nodes follow the same leader.
    fn of(nodes: &[Node]) -> Self {
        let status = nodes[0].cli(&["status", "--format", "json"]).json();
        let leader = status["leader"].as_u64().expect("a leader");
        let term = status["term"].as_u64().expect("a term");
        nodes[1]
            .wait_for_status("the same leader", |it| it["leader"] == leader && it["term"] == term);
        Self { leader, term }
    }

    /// The other full node leads, after one election.
    fn handed_over(self) -> Self {
        Self { leader: 3 - self.leader, term: self.term + 1 }
    }
}

fn transfer_there_and_back(nodes: &[Node]) {
    for _ in 0..2 {
        let before = Leadership::of(nodes);
        let expected = before.handed_over();
        nodes[before.leader as usize - 1].cli(&["transfer", &expected.leader.to_string()]).done();
        nodes[0].wait_for_status("the successor", |it| it["leader"] == expected.leader);
        assert_eq!(Leadership::of(nodes), expected);
        println!("  {before:?} -> {expected:?}");
    }
}

/// Any campaign of the drained node or the witness would show as another term.
fn replace_full_node(nodes: &mut Vec<Node>, id: u64, program: &Path) {
    let before = Leadership::of(nodes);
    replace(nodes, id as usize - 1, program);
    let expected = if before.leader == id { before.handed_over() } else { before };
    assert_eq!(Leadership::of(nodes), expected);
    println!("node {id} runs {}", program.display());
}

fn replace_witness(nodes: &[Node], witness: Witness, program: &Path) -> Witness {
    let before = Leadership::of(nodes);
    let (directory, _) = witness.stop();
    let witness = directory.with_release(program).serve_witness().ready();
    nodes.iter().for_each(|node| node.wait_for_voters(3));
    assert_eq!(Leadership::of(nodes), before);
    println!("the witness runs {}", program.display());
    witness
}

#[test]
fn leadership_moves_in_one_term_while_nodes_are_upgraded_beside_a_witness() {
    let Some(released) = released_program() else { return };
    let directory = comparing(Directory::for_peers()).with_release(&released);
    directory.cli(&["init"]).done();
    let first = directory.serve();
    let directory = comparing(Directory::for_peers()).with_release(&released);
    let second = directory.join(&first, &first.token(&[]));
    let mut witness = Directory::for_witness().with_release(&released).join_as_witness(&first, &[]);
    let mut nodes = vec![first, second];
    nodes.iter().for_each(|node| node.wait_for_voters(3));
    nodes[0].add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    let rows = (0..WORKERS * USERS).map(|user| format!("user{user},{}\n", KEY.0));
    nodes[0].import(&format!("username,hotp_key\n{}", rows.collect::<String>()));

    let servers: Vec<SocketAddr> = nodes.iter().map(|node| node.radius).collect();
    let passcodes = KEY.passcodes(0, PASSCODES);
    let (done, sign_ins) = mpsc::channel();
    let (count, _witness) = thread::scope(|scope| {
        // The workers end when this is dropped, also after a failure.
        let sign_ins = sign_ins;
        let spawn = |worker| {
            let done = done.clone();
            let servers = &servers;
            let passcodes = &passcodes;
            scope.spawn(move || log_in(worker, servers, passcodes, &done))
        };
        let workers: Vec<_> = (0..WORKERS).map(spawn).collect();
        for program in [Path::new(program()), &released, Path::new(program())] {
            go_on(&sign_ins);
            replace_full_node(&mut nodes, 1, program);
            transfer_there_and_back(&nodes);
            witness = replace_witness(&nodes, witness, program);
            transfer_there_and_back(&nodes);
            go_on(&sign_ins);
            replace_full_node(&mut nodes, 2, program);
        }
        go_on(&sign_ins);
        let upgrade = nodes[0].cli(&["upgrade", "--finish", "--format", "json"]).json();
        assert_eq!(upgrade["feature_level"], upgrade["newest"]);
        println!("the upgrade is finished");
        transfer_there_and_back(&nodes);
        go_on(&sign_ins);
        drop(sign_ins);
        let counts = workers.into_iter().map(|worker| worker.join().expect("no sign-in fails"));
        (counts.sum::<u64>(), witness)
    });
    for node in &nodes {
        node.wait_for_status("all sign-ins", |status| status["attempts"] == 2 * count);
    }
    println!("{count} sign-ins, each passcode sent to two nodes and accepted once");
}
