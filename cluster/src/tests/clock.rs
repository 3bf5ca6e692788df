//! A cluster starts after it was off for days. Times are simulated.

use std::time::Duration;

use tokio::time::sleep;
use watchword_core::node::VotePolicy;

use super::company::{Company, Process, address, until};

/// Confirms the time on `node` alone. Voter 1 has the shortest log, and node 4 is a learner.
async fn accept_after_three_days(node: usize) {
    let mut company = Company::of(3).await;
    let learner = company.join(4, [&address(4), &address(4)], VotePolicy::Never).await;
    learner.decides(1).await;
    company.main.push(learner);
    company.main[0].stop().await;
    let has_next_leader = || {
        let status = company.main[1].cluster.status();
        status.is_ready() && status.leader != Some(1)
    };
    until("another node leads", has_next_leader).await;
    company.main[1].decides(2).await;
    for process in &company.main[1..] {
        process.stop().await;
    }

    company.clocks_ahead = Duration::from_secs(3 * 24 * 60 * 60);
    let mut nodes = Vec::new();
    for stopped in &company.main {
        nodes.push(company.restart(stopped).await);
    }
    sleep(Duration::from_secs(10)).await;
    let doubts = |it: &Process| it.cluster.unfit().is_some_and(|why| why.contains("--accept"));
    assert!(nodes.iter().all(doubts));

    nodes[node - 1].cluster.accept_time().await.expect("accepted");
    until("all are ready", || nodes.iter().all(|it| it.cluster.status().is_ready())).await;
}

#[tokio::test(start_paused = true)]
async fn the_time_is_accepted_on_a_voter_that_cannot_win_an_election() {
    accept_after_three_days(1).await;
}

#[tokio::test(start_paused = true)]
async fn the_time_is_accepted_on_a_learner() {
    accept_after_three_days(4).await;
}
