//! Fresh reads at a leader whose quorum is far away, under simulated time.

use std::time::Duration;

use tokio::time::sleep;
use watchword_core::node::VotePolicy;

use super::company::{Company, Process, address, until};
use super::slow_link::FAR;
use crate::ReadError;

/// The round trip of the slow link is 40 ms. Its rate adds a little.
const ONE_TRIP_MAX: Duration = Duration::from_millis(50);

/// A leader, and the far voter without which it has no quorum.
async fn far_apart() -> (Company, Process) {
    let company = Company::of(1).await;
    let far = company.join(2, [FAR, FAR], VotePolicy::Automatic).await;
    company.until_voters(2).await;
    far.decides(1).await;
    until("the first node leads", || far.cluster.status().leader == Some(1)).await;
    (company, far)
}

#[tokio::test(start_paused = true)]
async fn a_read_does_not_wait_for_the_heartbeat_of_an_earlier_one() {
    let (company, _far) = far_apart().await;
    let leader = &company.main[0].cluster;
    let applied = *leader.changes().borrow();
    let read_after = async |ms| {
        sleep(Duration::from_millis(ms)).await;
        let begun = tokio::time::Instant::now();
        assert!(leader.read_index().await.expect("confirmed") >= applied);
        begun.elapsed()
    };
    let took = <[Duration; 3]>::from(tokio::join!(read_after(0), read_after(5), read_after(25)));
    assert!(took.iter().all(|took| *took < ONE_TRIP_MAX), "{took:?}");
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_has_just_lost_its_far_quorum_confirms_no_read() {
    let (company, _far) = far_apart().await;
    company.link.mute(&address(1));
    let read = company.main[0].cluster.read_index().await;
    assert!(matches!(read, Err(ReadError::NoQuorum | ReadError::NoLeader)), "{read:?}");
}
