//! What has happened to the users of a job since it was prepared.
//!
//! A record cannot tell that somebody was enabled and disabled again. The history can.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use watchword_cluster::{HistoryError, Order};
use watchword_core::history::record::{FieldChange, Record};
use watchword_core::id::UserId;

use super::Jobs;
use super::step::{Step, UserStep, left};
use super::store::{Job, SharedJob};
use crate::AdminError;

/// The changed fields of each user whom a job will enable, disable or regroup.
pub(super) type LaterChanges = BTreeMap<UserId, Vec<FieldChange>>;

impl Jobs {
    pub(super) async fn later_changes(&self, job: &SharedJob) -> Result<LaterChanges, AdminError> {
        let (first, mut later) = {
            let job = job.lock();
            (job.first_record, switched_users(&job))
        };
        if later.is_empty() {
            return Ok(later);
        }
        let state = self.replica.cluster.read_archived().await?;
        let (records, cluster) = (first..state.history().next(), self.replica.cluster.clone());
        if cluster.lacks_history(&records) {
            return Err(left("this node is still downloading the audit log; try again later"));
        }
        let read = watchword_cluster::off_thread(move || {
            let see = |_: u64, record: Record| {
                if let Record::Event(event) = record
                    && let Some(changes) = event.user.and_then(|user| later.get_mut(&user))
                {
                    changes.extend_from_slice(&event.changes);
                }
                ControlFlow::Continue(())
            };
            cluster.visit_some_history(records, Order::OldestFirst, None, |_login| false, see)?;
            Ok::<_, HistoryError>(later)
        });
        Ok(read.await.map_err(|_| AdminError::UnexpectedResult)??)
    }
}

fn switched_users(job: &Job) -> LaterChanges {
    let switched = |step: &Step| match step {
        Step::Change(user, UserStep::Edit(edit)) if edit.enabled.is_some() || edit.regroups() => {
            Some((*user, Vec::new()))
        }
        _ => None,
    };
    job.items.iter().flat_map(|item| &item.steps).filter_map(switched).collect()
}
