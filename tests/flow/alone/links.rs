//! Links that are neither whole nor broken.

use crate::alone::*;
use crate::harness::{Accepted, Asked, Rejected};

#[test]
#[ignore = "slow"]
fn a_link_that_flaps_lets_no_passcode_in_twice() {
    // Seconds for which the link is down, and then up.
    const FLAPS: [(u64, u64); 5] = [(3, 2), (9, 3), (4, 4), (2, 16), (9, 2)];
    flow_with_deputy(async |it| {
        let names: Vec<_> = (0..2 * FLAPS.len()).map(|n| format!("user{n}")).collect();
        let mut users = Vec::new();
        for name in &names {
            users.push(it.head.user(name).with_password(PASSWORD).with_totp().await);
        }
        until_leased(&it.deputy).await;
        // After each change, one more user begins to try.
        let step = it.odd().await;
        let mut sent = Vec::new();
        let phases = FLAPS.iter().flat_map(|&(down, up)| [(true, down), (false, up)]);
        for (phase, (is_down, length)) in phases.enumerate() {
            if is_down {
                it.deputy.cut_off()
            } else {
                it.deputy.reconnect()
            }
            it.head.wait(seconds(length)).await;
            for (name, user) in names[..=phase].iter().zip(&users) {
                for vpn in [&it.head_vpn, &it.branch_vpn] {
                    sent.push((name, vpn.send(&Question::login(name, &user.both(step)))));
                }
            }
            it.head.wait(Duration::from_millis(10)).await;
        }
        until_back(&it.deputy).await;
        let mut accepted = Vec::new();
        for (name, sent) in &sent {
            let answer = it.head_vpn.receive_within(Duration::ZERO, sent).await;
            accepted.extend(answer.filter(|answer| answer.code == Accepted).map(|_| *name));
        }
        assert!(accepted.len() >= FLAPS.len() && !handed_in(&it.head).is_empty());
        for (name, user) in names.iter().zip(&users) {
            let later = usize::from(it.head_vpn.login(name, &user.both(step)).await == Accepted);
            let during = accepted.iter().filter(|one| **one == name).count();
            assert!(during + later <= 1, "{name}: {during} and {later} times");
        }
    });
}

#[test]
#[ignore = "slow"]
fn stalls_that_would_not_make_a_deputy_go_alone_do_not_keep_it_alone() {
    flow_with_deputy(async |it| {
        it.cut().await;
        for _ in 0..4 {
            it.deputy.reconnect();
            it.head.wait(seconds(7)).await;
            it.deputy.cut_off();
            it.head.wait(seconds(4)).await;
        }
        assert_eq!(it.deputy.deputy_status().alone, None);
    });
}

#[test]
#[ignore = "slow"]
fn a_link_that_works_in_one_direction_is_a_cut() {
    flow_with_deputy(async |it| {
        for cut in [Scene::cut_outwards, Scene::cut_inwards] {
            cut(&it.deputy);
            until_alone(&it.deputy).await;
            let (even, odd) = (it.even().await, it.odd().await);
            assert_eq!(it.at_head(odd).await, Asked);
            assert_eq!(it.at_head(even).await, Accepted);
            assert_eq!(it.at_branch(even).await, Some(Asked));
            assert_eq!(it.at_branch(odd).await, Some(Accepted));
            it.heal().await;
            assert_eq!(it.at_head(odd).await, Rejected);
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_deputy_that_is_reached_again_gives_no_note_while_it_still_decides() {
    flow_with_deputy(async |it| {
        it.cut().await;
        let step = it.odd().await;
        it.deputy.reconnect();
        until("the link works", || it.deputy.replica_status().is_ready()).await;
        assert_eq!(it.at_branch(step).await, Some(Accepted));
        assert!(it.deputy.deputy_status().alone.is_some());
        while it.deputy.deputy_status().alone.is_some() {
            assert_ne!(it.at_head(step).await, Accepted);
            it.head.wait(seconds(1)).await;
        }
        until_back(&it.deputy).await;
        assert_eq!(it.at_head(step).await, Rejected);
        assert_eq!(it.at_head(it.odd().await).await, Accepted);
    });
}
