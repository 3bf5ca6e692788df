//! The leader or a connection fails, and the nodes continue.

use watchword_api as api;

use crate::harness::flow_of_three;

#[test]
fn whoever_asks_a_leader_that_falls_silent_is_answered_by_way_of_the_next_one() {
    flow_of_three(async |at| {
        let leader = at.leader();
        let other = at.nodes().into_iter().find(|node| node.number() != leader.number());
        // The other node asks the leader before it can know that the leader does not answer.
        leader.fall_silent();
        assert_eq!(other.expect("another").catch_up().await, Ok(()));
    });
}

#[test]
fn a_node_behind_a_stale_connection_is_not_taken_for_silent() {
    flow_of_three(async |at| {
        at.lead().await;
        let (one, other) = (at.node(1), at.node(2));
        one.break_connections_to(&other).await;
        let body = api::RekeySpec::step(true);
        one.perform(api::ReplaceDataKey { body }).await.expect("all nodes get the new key");

        one.break_connections_to(&other).await;
        one.perform(api::ShowNode { id: 3 }).await.expect("the other node answers");
    });
}

#[test]
fn a_transfer_to_the_leader_changes_nothing() {
    flow_of_three(async |at| {
        at.lead().await;
        let leader = Some(at.node_id());
        let body = api::LeaderView { leader };
        let answer = at.perform(api::TransferLeadership { body }).await.expect("it leads");
        assert_eq!(answer.leader, leader);
    });
}
