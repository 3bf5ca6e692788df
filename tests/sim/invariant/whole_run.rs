//! When a run of a source has ended, its people are as that run has reported them. No batch of
//! another run came in between, or afterwards.

use watchword_core::sync::Standing;

use super::{Invariant, Moment};
use crate::workload::source_runs::SOURCE;

pub(crate) struct WholeRun;

impl Invariant for WholeRun {
    fn name(&self) -> &'static str {
        "runs of a source do not mix"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for seen in moment.nodes.iter().filter(|seen| seen.has_applied) {
            let ended = seen.state.source_status(SOURCE).filter(|status| status.run.is_none());
            let Some(cursor) = ended.and_then(|status| status.cursor.as_deref()) else { continue };
            for (_, user) in seen.state.linked_users(SOURCE) {
                let is_present =
                    user.link.as_ref().is_some_and(|it| it.standing == Standing::Present);
                if is_present && user.profile.full_name.as_bytes() != cursor {
                    return Err(format!(
                        "at node {}, {} is from run {}, but run {} has ended last",
                        seen.node,
                        user.name,
                        user.profile.full_name,
                        String::from_utf8_lossy(cursor)
                    ));
                }
            }
        }
        Ok(())
    }
}
