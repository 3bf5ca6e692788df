//! The addresses of nodes: members try a new one before it is recorded, and find each other again
//! when all have moved.

use serde_json::Value;
use watchword_radius::packet::Code;

use crate::cluster::faults::login;
use crate::cluster::membership::copied;
use crate::harness::{Directory, Node, free_port, with_alice};

/// Returns the addresses of the members as `node` knows them, in the order of their ids.
fn addresses(node: &Node) -> Vec<String> {
    let members = node.cli(&["members", "--format", "json"]).json();
    let address = |one: &Value| one["address"].as_str().expect("an address").to_owned();
    members.as_array().expect("a list").iter().map(address).collect()
}

/// If wrong addresses were recorded for several nodes, one after the other, the nodes could not
/// reach each other any more.
#[test]
fn an_address_at_which_the_node_does_not_answer_is_refused() {
    let nodes = with_alice(Node::three());
    let recorded = addresses(&nodes[0]);
    let nobody = free_port().to_string();
    // This is the address of the first node, with another name for the host.
    let others = nodes.each_ref().map(|node| {
        let (_, port) = recorded[0].rsplit_once(':').expect("a port");
        assert!(node.directory().peers().starts_with("127.0.0.1:"));
        format!("localhost:{port}")
    });
    for (id, asked) in (1..).zip(&nodes) {
        let number = id.to_string();
        let edit = |address: &str| {
            asked.cli(&["members", "edit", &number, "--address", address]).refused()
        };
        let refused = edit(&nobody);
        assert!(refused.contains(&nobody) && refused.contains("cannot reach"), "{refused}");
        // At the port for metrics something answers, but it is not a node.
        let refused = edit(&asked.metrics.to_string());
        assert!(refused.contains("cannot reach"), "{refused}");
        if id > 1 {
            let refused = edit(&others[0]);
            assert!(refused.contains("the address belongs to node 1"), "{refused}");
        }
    }
    assert_eq!(addresses(&nodes[1]), recorded);
    // The node itself answers at another name of its host.
    let (_, port) = recorded[2].rsplit_once(':').expect("a port");
    let renamed = format!("localhost:{port}");
    nodes[0].cli(&["members", "edit", "3", "--address", &renamed]).done();
    assert_eq!(addresses(&nodes[2])[2], renamed);
    assert_eq!(login(&nodes[2], 0), Code::AccessAccept);
}

#[test]
fn a_node_that_has_moved_is_found_at_its_new_address() {
    let [first, second, third] = with_alice(Node::three());
    let third = third.kill();
    let before = third.peers();
    let address = third.move_peers();
    let third = third.start_by(|command| command);
    // Only the other nodes can know the reason.
    let why = format!("cannot reach this node at {before}: ");
    third.wait_for_status("why it hears nothing", |status| {
        status["not_ready"].as_str().is_some_and(|reason| reason.contains(&why))
    });
    first.cli(&["members", "edit", "3", "--address", &address]).done();
    let third = third.ready();
    second.wait_for_status("all is well", |status| status["ready"] == true);
    assert_eq!(login(&third, 0), Code::AccessAccept);
}

/// When the copy starts, it prints the command that records its address. That command is for nodes
/// that have moved, so the cluster must refuse it here.
#[test]
fn a_copy_of_a_running_node_does_not_get_its_place() {
    let [first, second, third] = with_alice(Node::three());
    second.wait_for_first_backups();
    let stopped = second.kill();
    let copy = copied(&stopped);
    let second = stopped.serve();
    let address = copy.peers();
    let _copy = copy.start_by(|command| command);
    let refused = first.cli(&["members", "edit", "2", "--address", &address]).refused();
    assert!(refused.contains("two processes are running as node 2"), "{refused}");
    assert_eq!(addresses(&third)[1], second.directory().peers());
    assert_eq!(login(&second, 0), Code::AccessAccept);
}

#[test]
fn nodes_that_have_all_moved_find_each_other_by_their_files() {
    let moved = with_alice(Node::three()).map(Node::kill);
    let new = moved.each_ref().map(Directory::move_peers);
    let nodes = moved.map(|directory| directory.searching(&new).start_by(|command| command));
    let nodes = nodes.map(Node::ready);
    assert_eq!(login(&nodes[1], 0), Code::AccessAccept);
    // The nodes record each other's new addresses, so nobody has to search any more.
    nodes[0].wait_for_status("the record is right", |_| addresses(&nodes[2]) == new);
}

#[test]
fn nodes_that_have_changed_places_are_recorded_so() {
    let [first, second, third] = with_alice(Node::three());
    let [second, third] = [second, third].map(Node::kill);
    let places = [second.peers(), third.peers()];
    second.move_peers_to(&places[1]);
    third.move_peers_to(&places[0]);
    // Whichever node leads must find the other two, and that may be the first.
    first.directory().search(&places);
    first.process().signal("HUP");
    let nodes = [second, third]
        .map(|directory| directory.searching(&places).start_by(|command| command).ready());
    let changed = [places[1].clone(), places[0].clone()];
    first.wait_for_status("the record is right", |_| addresses(&nodes[0])[1..] == changed);
    assert_eq!(login(&nodes[1], 0), Code::AccessAccept);
}
