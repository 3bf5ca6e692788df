//! Whether a process may resume the lease of an earlier one, and an administrator's confirmation that it may.

use std::time::Duration;

use watchword_base::{clock, compiled_here};
use watchword_core::alone::Lease;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use crate::Deputy;
use crate::alone::lease_file::{LeaseRecord, Resumed};

impl Deputy {
    /// The terms on which this process resumes `lease`, or why it does not.
    pub(super) fn resume_lease(
        &self,
        state: &State,
        lease: &Lease,
        record: &LeaseRecord,
        now: Timestamp,
    ) -> Result<Resumed, String> {
        let uptime = self.started.get().map_or(Duration::ZERO, |started| started.elapsed());
        let started = Timestamp(now.0.saturating_sub(clock::in_ms(uptime)));
        let tolerance_ms = state.settings().clock_error_seconds_max() * 1_000;
        record.resume(lease, started, now, tolerance_ms).map_err(|doubt| {
            format!(
                "the node was restarted, and {doubt}; if its clock is correct and its data was not \
                 restored from a copy, run on its host: watchword site resume"
            )
        })
    }

    /// Takes an administrator's word that this node's disk is current and its clock is correct.
    ///
    /// # Errors
    /// Says why the confirmation would change nothing.
    #[compiled_here]
    pub async fn confirm_resume(&self) -> Result<(), String> {
        let Some(obstacle) = self.deputy_status().obstacle else {
            return Err("this node is not waiting for a confirmation".to_owned());
        };
        let replica = self.decider.replica();
        let state = replica.state();
        let file = &self.lease_file;
        let (Some(lease), Ok(now), Ok(record)) =
            (state.leases().of(self.decider.node()), replica.offline_time(), file.record().await)
        else {
            return Err(obstacle);
        };
        // A confirmation removes only the doubts about the disk and the clock.
        if self.resume_lease(&state, lease, &record, now).err().as_ref() != Some(&obstacle) {
            return Err(obstacle);
        }
        let length = Duration::from_millis(lease.terms.as_ref().map_or(0, |it| it.length_ms()));
        let confirmed = file.update(|record| record.confirm(lease, length, now)).await;
        confirmed.map_err(|error| format!("cannot write the lease file: {error}"))
    }
}
