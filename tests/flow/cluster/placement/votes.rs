//! Votes are spread over the sites, and move when a node is dead or an administrator says so.

use std::collections::BTreeSet;

use watchword_api::{MemberEdit, MemberVote};
use watchword_cluster::{Advice, Role, Survival};
use watchword_core::node::NodeId;

use super::{becomes, edit, seconds};
use crate::harness::{Accepted, Placement, Scene, flow_of, flow_of_three, text};

async fn set_vote(at: &Scene, id: NodeId, vote: MemberVote) {
    edit(at, id, MemberEdit { vote: Some(vote), ..MemberEdit::default() }).await;
}

/// The sets of voters that this node knows: two in the middle of a change.
fn voters(at: &Scene) -> Vec<BTreeSet<NodeId>> {
    at.replica_status().configurations
}

fn only(ids: &[NodeId]) -> Vec<BTreeSet<NodeId>> {
    vec![ids.iter().copied().collect()]
}

async fn voters_become(at: &Scene, ids: &[NodeId]) {
    becomes(at, || voters(at), only(ids)).await;
}

#[test]
fn the_leader_loses_its_vote_and_gets_it_back() {
    flow_of_three(async |at| {
        set_vote(&at, 1, MemberVote::Never).await;
        voters_become(&at, &[2, 3]).await;
        at.settle().await;
        assert_eq!(at.replica_status().role, Role::Learner);
        set_vote(&at, 1, MemberVote::Automatic).await;
        voters_become(&at, &[1, 2, 3]).await;
    });
}

/// One node for each letter, at the site with that name. `w` is a witness at a site of its own.
fn layout(letters: &str) -> Vec<Placement> {
    let place = |letter| match letter {
        'a' => Placement::at("a"),
        'b' => Placement::at("b"),
        _ => Placement::witness("c"),
    };
    letters.chars().map(place).collect()
}

async fn survival(at: &Scene) -> Survival {
    at.run(async |node| node.cluster.survival()).await
}

#[test]
#[ignore = "slow"]
fn logins_go_on_without_the_bigger_site() {
    flow_of(&layout("aaabbw"), async |at| {
        voters_become(&at, &[1, 2, 4, 5, 6]).await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        let alice = at.user("alice").with_hotp().await;
        let other = at.node(3);
        let well = survival(&other).await;
        assert!(well.survives_any_site() && well.advice.is_none(), "{well:?}");
        assert!(well.sites[..2].iter().all(|site| site.login_time.is_some()), "{well:?}");
        for node in 0..3 {
            at.node(node).kill().await;
        }
        at.wait(seconds(8)).await;
        assert_eq!(vpn.at(3).login("alice", &alice.passcode(0)).await, Accepted);
        let left = survival(&other).await;
        let go_on: Vec<_> = left.sites.iter().map(|site| site.others_go_on).collect();
        assert_eq!(go_on, [true, false, false]);
        assert_eq!(left.advice, Some(Advice::BringBack(vec![1, 2])));
    });
}

#[test]
#[ignore = "slow"]
fn a_learner_steps_in_for_a_voter_that_stays_dead() {
    flow_of(&layout("aaabbw"), async |at| {
        voters_become(&at, &[1, 2, 4, 5, 6]).await;
        at.set("cluster.dead_voter_seconds", "10").await;
        at.node(1).kill().await;
        at.wait(seconds(10)).await;
        assert_eq!(voters(&at), only(&[1, 2, 4, 5, 6]), "it may be restarting");
        voters_become(&at, &[1, 3, 4, 5, 6]).await;
        assert!(survival(&at).await.survives_any_site());
        at.node(1).restart().await;
        at.wait(seconds(5)).await;
        assert_eq!(voters(&at.node(1)), only(&[1, 3, 4, 5, 6]));
    });
}

#[test]
#[ignore = "slow"]
fn without_a_learner_fewer_nodes_vote_until_the_dead_one_is_back() {
    flow_of(&layout("aabbw"), async |at| {
        voters_become(&at, &[1, 2, 3, 4, 5]).await;
        at.set("cluster.dead_voter_seconds", "1").await;
        at.node(1).kill().await;
        becomes(&at, || at.replica_status().voters.len(), 3).await;
        assert!(survival(&at).await.survives_any_site());
        at.node(1).restart().await;
        voters_become(&at, &[1, 2, 3, 4, 5]).await;
    });
}

#[test]
#[ignore = "slow"]
fn a_site_gains_no_majority_while_the_other_is_dead() {
    flow_of(&layout("aabw"), async |at| {
        voters_become(&at, &[1, 3, 4]).await;
        at.set("cluster.dead_voter_seconds", "1").await;
        at.node(2).kill().await;
        at.wait(seconds(15)).await;
        assert_eq!(voters(&at), only(&[1, 3, 4]));
    });
}

#[test]
#[ignore = "slow"]
fn a_voter_keeps_its_vote_while_the_quorum_needs_it() {
    flow_of_three(async |at| {
        at.node(2).kill().await;
        set_vote(&at, 2, MemberVote::Never).await;
        at.wait(seconds(8)).await;
        assert_eq!(voters(&at), only(&[1, 2, 3]));
        at.node(2).restart().await;
        voters_become(&at, &[1, 3]).await;
    });
}

#[test]
#[ignore = "slow"]
fn the_only_voter_passes_its_vote_on() {
    flow_of_three(async |at| {
        set_vote(&at, 2, MemberVote::Never).await;
        set_vote(&at, 3, MemberVote::Never).await;
        voters_become(&at, &[1]).await;
        at.node(2).kill().await;
        set_vote(&at, 3, MemberVote::Always).await;
        set_vote(&at, 1, MemberVote::Never).await;
        at.wait(seconds(3)).await;
        assert_eq!(voters(&at), only(&[1]), "a dead node gets no vote");
        at.node(2).restart().await;
        voters_become(&at, &[3]).await;
    });
}
