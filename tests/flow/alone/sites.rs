//! Two branches, each with its own people.

use crate::alone::*;
use crate::harness::{Accepted, Asked, Outcome as _, Rejected, texts};

#[test]
#[ignore = "slow"]
fn two_sites_are_alone_at_once_and_a_person_changes_from_one_to_the_other() {
    let mut placements = ["Frankfurt", "Frankfurt", "Lisbon", "Oslo"].map(Placement::at);
    placements[3].vote = VotePolicy::Never;
    flow_of(&placements, async |at| {
        let it = Branch::set_up(at).await;
        let (head, oslo, oslo_vpn) = (&it.head, it.head.node(3), it.head_vpn.at(3));
        head.edit_user("alice", |it| it.groups = texts(&["lisbon"])).await.done();
        let ole = head.user("ole").with_password(PASSWORD).with_totp().in_groups(&["oslo"]).await;
        allow(head, &it.deputy, terms(&["lisbon"])).await;
        allow(head, &oslo, terms(&["oslo"])).await;
        let at_oslo = async |name: &str, step: u64| {
            let user = if name == "ole" { &ole } else { &it.alice };
            quick_login(&oslo_vpn, name, &user.both(step)).await
        };
        oslo.cut_off();
        it.cut().await;
        until_alone(&oslo).await;
        let step = it.odd().await;
        assert_eq!(at_oslo("alice", step).await, None);
        assert_eq!(at_oslo("nobody", step).await, None);
        assert_eq!(at_oslo("ole", step).await, Some(Accepted));
        assert_eq!(it.at_branch(step).await, Some(Accepted));

        // Only Oslo hears that Alice has moved.
        head.edit_user("alice", |it| it.groups = texts(&["oslo"])).await.done();
        oslo.reconnect();
        until_back(&oslo).await;
        head.wait(seconds(6)).await;
        oslo.cut_off();
        until_alone(&oslo).await;
        let step = it.odd().await;
        assert_eq!(at_oslo("alice", step).await, Some(Rejected));
        assert_eq!(it.at_head(step).await, Asked);
        assert_eq!(it.at_branch(step).await, Some(Accepted));

        oslo.reconnect();
        it.heal().await;
        until_back(&oslo).await;
        let tokens = || oslo.look(|state| state.leases().token_count(oslo.node_id()));
        until("Oslo has her token", || tokens() == 2).await;
        oslo.cut_off();
        until_alone(&oslo).await;
        assert_eq!(at_oslo("alice", step).await, Some(Rejected));
        assert_eq!(at_oslo("alice", it.odd().await).await, Some(Accepted));
    });
}
