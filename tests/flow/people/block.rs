//! A block ends only at an end that somebody has given.

use watchword_api::{self as api, BlockSpec, UpgradeEnd, UserState, UserView};

use crate::harness::{Outcome as _, Scene, days, flow, flow_at_both_levels, minutes};

async fn block(at: &Scene, user: &str, reason: &str, for_days: Option<u64>) -> UserView {
    let seconds = for_days.map(|count| days(count).as_secs());
    let body = BlockSpec { reason: reason.to_owned(), seconds, until_unblocked: false };
    at.perform(api::BlockUser { user: user.to_owned(), body }).await.done()
}

async fn has_end(at: &Scene, user: &str) -> bool {
    at.view(user).await.restrictions[0].until.is_some()
}

#[test]
fn block_without_an_end_lasts_and_no_shorter_block_replaces_it() {
    flow_at_both_levels(async |at| {
        at.user("jo").await;
        block(&at, "jo", "left the company", None).await;
        let detail = block(&at, "jo", "lost phone", Some(1)).await.state_detail.expect("a block");
        assert!(detail.ends_with("left the company; lost phone"), "{detail}");
        assert!(!has_end(&at, "jo").await);
    });
}

#[test]
fn user_is_blocked_until_the_latest_end_in_any_order() {
    flow(async |at| {
        let orders = [[1, 2, 3], [3, 2, 1], [2, 3, 1], [3, 1, 3]];
        for (number, order) in orders.iter().enumerate() {
            let user = format!("user{number}");
            at.user(&user).await;
            for length in order {
                block(&at, &user, "suspended", Some(*length)).await;
            }
        }
        for (time, state) in
            [(days(3) - minutes(5), UserState::Blocked), (minutes(10), UserState::Enabled)]
        {
            at.pass(time).await;
            for number in 0..orders.len() {
                assert_eq!(at.view(&format!("user{number}")).await.state, state, "{number}");
            }
        }
    });
}

#[test]
fn upgrade_removes_the_former_default_end_and_keeps_chosen_ones() {
    flow_at_both_levels(async |at| {
        for (user, length) in [("default", 90), ("deleted", 90), ("month", 30), ("year", 365)] {
            at.user(user).await;
            block(&at, user, "left the company", Some(length)).await;
        }
        at.perform(api::DeleteUser { user: "deleted".to_owned(), query: Default::default() })
            .await
            .done();
        let was_upgraded = at.is_upgraded();
        if !was_upgraded {
            assert_eq!(at.look(|state| state.users_with_default_block_end().len()), 1);
            at.perform(api::FinishUpgrade { body: UpgradeEnd::default() }).await.done();
        }
        let body = api::RestoreSpec { username: None };
        at.perform(api::RestoreUser { user: "deleted".to_owned(), body }).await.done();
        for (user, ends) in
            [("default", was_upgraded), ("deleted", was_upgraded), ("month", true), ("year", true)]
        {
            assert_eq!(has_end(&at, user).await, ends, "{user}");
        }
    });
}
