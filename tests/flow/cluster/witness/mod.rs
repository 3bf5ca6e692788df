//! Two sites and a witness.

mod rekey;
mod site_loss;

use watchword_radius::packet::Code;

use crate::harness::{Nas, Placement, Question, Scene, User, flow_of, text};

/// One node at each of two sites, a witness, and a user.
struct TwoSites {
    /// The node that leads at the start.
    frankfurt: Scene,
    dublin: Scene,
    witness: Scene,
    vpn: Nas,
    alice: User,
}

fn flow_with_witness(test: impl AsyncFnOnce(TwoSites) + Send + 'static) {
    let placements =
        [Placement::at("Frankfurt"), Placement::at("Dublin"), Placement::witness("Helsinki")];
    flow_of(&placements, async move |at| {
        assert_eq!(at.replica_status().voters.len(), 3, "{:?}", at.replica_status());
        at.lead().await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        let alice = at.user("alice").with_hotp().await;
        test(TwoSites { dublin: at.node(1), witness: at.node(2), frankfurt: at, vpn, alice }).await;
    });
}

impl TwoSites {
    /// Logs in at `node` with the passcode for `counter`. It asks until it gets an answer, as a
    /// gateway does.
    async fn login(&self, node: &Scene, counter: u64) -> Code {
        let vpn = self.vpn.at(node.number());
        let sent = vpn.sealed(&Question::login("alice", &self.alice.passcode(counter)));
        vpn.ask_again(&sent).await.code
    }
}
