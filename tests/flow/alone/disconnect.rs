//! Gateways and their sessions in offline mode.

use std::time::Duration;

use watchword_api as api;

use super::flow_with_deputy;
use crate::harness::{Accepted, Outcome as _, text};

#[test]
#[ignore = "slow"]
fn user_who_was_blocked_during_the_cut_is_disconnected_after_it() {
    flow_with_deputy(async |branch| {
        branch.head.edit_client("vpn", |it| it.disconnect = text("standard")).await.done();
        branch.cut().await;
        let body = api::BlockSpec { reason: "lost".to_owned(), ..Default::default() };
        branch.head.perform(api::BlockUser { user: "alice".to_owned(), body }).await.done();
        assert_eq!(branch.at_branch(branch.odd().await).await, Some(Accepted));
        branch.heal().await;
        branch.head.wait(Duration::from_secs(3)).await;
        let senders: Vec<_> =
            branch.head.disconnect_ports().take().iter().map(|request| request.node).collect();
        assert_eq!(senders, [branch.deputy.number()]);
    });
}

#[test]
#[ignore = "slow"]
fn gateway_that_was_blocked_before_the_cut_gets_no_offline_sign_in() {
    flow_with_deputy(async |branch| {
        let address = branch.branch_vpn.address().to_owned();
        branch
            .head
            .perform(api::BlockGateway { application: "vpn".to_owned(), address })
            .await
            .done();
        branch.head.settle().await;
        branch.cut().await;
        assert_eq!(branch.at_branch(branch.odd().await).await, None);
        assert_ne!(branch.deputy.dropped("gateway_blocked"), 0);
    });
}
