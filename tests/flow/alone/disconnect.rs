//! A session that a deputy has opened in offline mode.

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
