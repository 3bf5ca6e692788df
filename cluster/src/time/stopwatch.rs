//! Advances the state's measured time by this node's monotonic clock, which a wrong date does not move.
//! [`watchword_core::history::retention`] says what it is for.

use std::time::Duration;

use openraft::type_config::TypeConfigExt;
use watchword_base::clock::in_ms;
use watchword_core::command::AdvanceMeasuredTime;
use watchword_core::limits::MEASURED_TIME_STEP_MS;
use watchword_core::time::Timestamp;

use crate::Cluster;
use crate::raft_types::{Instant, TypeConfig};

/// How long the leader waits for its entry.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Runs on every node, so that a change of leader loses no time.
pub(crate) struct Stopwatch {
    /// The measured time in the state, and when this node first saw that value.
    reading: Timestamp,
    started: Instant,
}

impl Stopwatch {
    pub(crate) fn new() -> Self {
        Self { reading: Timestamp(0), started: TypeConfig::now() }
    }

    /// Starts again if the measured time has advanced.
    pub(crate) fn follow(&mut self, cluster: &Cluster) {
        let reading = cluster.look(|state| state.history().measured());
        if reading != self.reading {
            self.reading = reading;
            self.started = TypeConfig::now();
        }
    }

    /// Proposes the time that has passed, if that is due. For the leader.
    pub(crate) async fn report(&self, cluster: &Cluster) {
        let elapsed_ms = in_ms(TypeConfig::now() - self.started);
        if elapsed_ms < MEASURED_TIME_STEP_MS || cluster.look(|it| it.is_outdated()) {
            return;
        }
        let command = AdvanceMeasuredTime { to: self.reading.plus_ms(elapsed_ms) };
        if let Ok(Err(error)) = TypeConfig::timeout(TIMEOUT, cluster.propose(command.into())).await
        {
            tracing::debug!(%error, "cannot advance the measured time; will retry");
        }
    }
}
