//! The user that most tests begin with.

use super::{HotpKey, Node};

pub const KEY: HotpKey = HotpKey("GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ");
pub const PASSWORD: &str = "correct horse";

/// A node with one client, which has checked the password itself, and alice.
pub fn node_for_passcodes() -> Node {
    let node = Node::start();
    add_alice(&node);
    node
}

/// Adds a client that has checked the password, and alice.
pub fn with_alice(nodes: [Node; 3]) -> [Node; 3] {
    add_alice(&nodes[0]);
    nodes
}

fn add_alice(node: &Node) {
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    node.import(&format!("username,hotp_key\nalice,{}\n", KEY.0));
}
