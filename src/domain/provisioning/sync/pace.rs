//! Makes long work give way to logins.
//!
//! A batch holds up every entry behind it, and takes a processor. So the work pauses after each
//! step, for longer the more logins there are. On a quiet cluster it runs at full speed.

use std::time::Duration;

use tokio::time::{Instant, sleep};
use watchword_cluster::Cluster;

/// How much longer the pause gets for each login since the last step.
const PAUSE_PER_LOGIN: Duration = Duration::from_millis(2);
/// How many times as long as its step a pause is at most, so that the work always goes on.
const PAUSE_FACTOR_MAX: u32 = 5;
/// The longest pause. A step that has waited for a slow disk has not kept anybody else busy.
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The pace of one piece of work.
pub(super) struct Pace<'a> {
    cluster: &'a Cluster,
    /// How many logins the cluster had decided when the last step ended.
    logins: u64,
}

impl<'a> Pace<'a> {
    pub(super) fn new(cluster: &'a Cluster) -> Self {
        Self { cluster, logins: logins(cluster) }
    }

    /// Pauses after a step that began at `began`.
    pub(super) async fn give_way(&mut self, began: Instant) {
        let before = std::mem::replace(&mut self.logins, logins(self.cluster));
        let pause = pause(began.elapsed(), self.logins.saturating_sub(before));
        if !pause.is_zero() {
            sleep(pause).await;
        }
    }
}

fn logins(cluster: &Cluster) -> u64 {
    cluster.look(|state| state.attempts().next())
}

fn pause(step: Duration, logins: u64) -> Duration {
    let wanted = PAUSE_PER_LOGIN.saturating_mul(u32::try_from(logins).unwrap_or(u32::MAX));
    wanted.min(step.saturating_mul(PAUSE_FACTOR_MAX)).min(PAUSE_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pause_grows_with_the_logins_but_never_stops_the_work() {
        let ms = Duration::from_millis;
        assert_eq!([0, 3, 10_000].map(|logins| pause(ms(20), logins)), [ms(0), ms(6), ms(100)]);
        assert_eq!(pause(ms(5_000), u64::MAX), PAUSE_MAX);
    }
}
