//! The nodes are far apart, and nobody has configured that. Times here are simulated ones.

use std::cell::Cell;
use std::time::Duration;

use tokio::time::Instant;
use watchword_api as api;

use crate::harness::{Accepted, Nas, Scene, User, flow_of_three, text};

const NAMES: [&str; 2] = ["alice", "bob"];

/// Three sites, and a user at each of the two that are asked at a time.
struct Sites {
    at: Scene,
    vpn: Nas,
    /// The users, each with the next counter of the token.
    users: [(User, Cell<u64>); 2],
    round_trip: Duration,
}

impl Sites {
    async fn new(at: Scene, round_trips_ms: [u64; 3]) -> Self {
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        let users = [at.user(NAMES[0]).with_hotp().await, at.user(NAMES[1]).with_hotp().await];
        // The longer the log, the longer a new leader could search for the end of a follower's.
        at.lengthen_log(1_000).await;
        at.spread(round_trips_ms).await;
        let round_trip = Duration::from_millis(round_trips_ms.into_iter().max().unwrap_or(0));
        Self { at, vpn, users: users.map(|user| (user, Cell::new(0))), round_trip }
    }

    /// Cuts the power of `node` while it leads and users log in at the others. Each request is sent
    /// only once.
    async fn lose(&self, node: usize) {
        self.at.node(node).lead().await;
        let is_dead = Cell::new(false);
        let kill = async {
            self.at.wait(self.round_trip * 3).await;
            self.at.node(node).kill().await;
            is_dead.set(true);
        };
        let logins = |user: usize| self.longest_login(user, (node + 1 + user) % 3, &is_dead);
        let (one, other, ()) = tokio::join!(logins(0), logins(1), kill);
        // Without entries, only the answers to its heartbeats show the new leader its quorum.
        self.at.wait(Duration::from_secs(3)).await;
        let later = logins(0).await;
        let bound = Duration::from_millis(1_200) + self.round_trip * 10;
        let waits = [one, other, later];
        assert!(waits.iter().all(|wait| *wait <= bound), "without node {node}: {waits:?}");
    }

    /// Logs a user in at `node` again and again, the last time after the death. Returns the longest
    /// wait.
    async fn longest_login(&self, user: usize, node: usize, is_dead: &Cell<bool>) -> Duration {
        let (name, (user, counter)) = (NAMES[user], &self.users[user]);
        let mut longest = Duration::ZERO;
        loop {
            let (is_last, begun) = (is_dead.get(), Instant::now());
            let passcode = user.passcode(counter.replace(counter.get() + 1));
            assert_eq!(self.vpn.at(node).login(name, &passcode).await, Accepted);
            longest = longest.max(begun.elapsed());
            if is_last {
                return longest;
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn any_two_of_three_sites_decide_logins() {
    // The two that are left are farthest apart.
    flow_of_three(async |at| Sites::new(at, [20, 80, 150]).await.lose(0).await);
}

#[test]
#[ignore = "slow"]
fn nodes_connect_over_a_satellite_and_show_the_round_trip() {
    flow_of_three(async |at| {
        at.spread([600, 600, 600]).await;
        let far = at.node(2);
        far.restart().await;
        at.wait(Duration::from_secs(4)).await;
        // This is a fresh read, so it needs the leader and its quorum.
        let query = api::MemberQuery { known: false };
        let members = far.perform(api::ListMembers { query }).await.expect("it is answered");
        let found: Vec<_> = members.iter().map(|member| member.round_trip_ms).collect();
        assert!(matches!(found[..], [Some(600..650), Some(600..650), Some(0)]), "{found:?}");
    });
}

#[test]
#[ignore = "slow"]
fn each_site_in_turn_is_lost_and_no_login_waits_long() {
    for round_trips_ms in [[20, 80, 150], [300; 3], [600; 3], [10, 600, 600]] {
        flow_of_three(async move |at| {
            let sites = Sites::new(at, round_trips_ms).await;
            for node in 0..3 {
                sites.lose(node).await;
                sites.at.node(node).restart().await;
            }
        });
    }
}
