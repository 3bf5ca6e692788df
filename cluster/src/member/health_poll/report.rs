//! What a member says about itself.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use watchword_core::format::{FEATURE_LEVEL, Format};
use watchword_core::time::Timestamp;
use watchword_proto::Frame;

use super::checkpoints::Digest;
use crate::Cluster;
use crate::peer::client;
use crate::raft_types::NodeId;
use crate::site::distance::Distances;
use crate::speed::Speed;
use crate::status::Role;
use crate::witness::store::{Holdings, SealedStore};

/// The report of a member about itself.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct HealthReport {
    pub(crate) version: String,
    pub(crate) instance: u64,
    pub(crate) role: Role,
    /// Whether it would lead.
    pub(crate) stands: bool,
    pub(crate) term: u64,
    pub(crate) applied: u64,
    pub(crate) clock: Timestamp,
    /// Index and digest of the state at the latest checkpoints.
    pub(crate) checkpoints: Vec<(u64, Digest)>,
}

/// The part of a member's answer that the first release does not send. The form of the report
/// itself cannot change, because that release reads it.
#[derive(Clone, Debug, Default)]
pub(super) struct ReportExtension {
    /// The highest feature level that it understands.
    pub(super) feature_level: u32,
    /// Why it is not ready; empty if it is. `None` if it runs the first release, which does not say
    /// it.
    pub(super) not_ready: Option<String>,
    /// Whether an administrator has taken it out of service.
    pub(super) drained: bool,
    /// Why it does not reach this node; empty if it does.
    pub(super) unreached: String,
    /// What it holds, if it is a witness.
    pub(super) holdings: Holdings,
    /// Whether it can only connect outwards.
    pub(super) outbound_only: bool,
    pub(super) distances: Distances,
    pub(super) speed: Speed,
    /// The number that stands for its alerts.
    pub(super) alerts: Option<u32>,
    /// All of this as a roster passes it on.
    pub(super) relayed: Frame,
}

impl ReportExtension {
    /// Takes the extension out of a member's answer.
    pub(super) fn read(answer: Frame) -> Self {
        Self {
            relayed: Frame {
                data: Bytes::new(),
                unreached: String::new(),
                question: None,
                roster: None,
                time_confirmed: false,
                ..Speed::relayed(answer.clone())
            },
            alerts: answer.alerts,
            distances: Distances::read(&answer),
            speed: Speed::read(&answer),
            holdings: Holdings::read(&answer),
            // The first release does not send its feature level.
            feature_level: answer.feature_level.max(Format::OLDEST.level()),
            not_ready: answer.not_ready,
            drained: answer.drained,
            unreached: answer.unreached,
            outbound_only: answer.outbound_only,
        }
    }
}

impl Cluster {
    /// Tells the other members that this node's alerts have changed. The number must be the same
    /// for the same alerts, and zero for none.
    pub fn set_alerts(&self, fingerprint: u32) {
        self.inner.survey.alerts.store(fingerprint, Ordering::Relaxed);
    }

    /// Returns this node's report for the member `asker`, with the digests after `checkpoint`, and
    /// the part that the first release does not send.
    pub(super) fn report_for(
        &self,
        asker: NodeId,
        checkpoint: u64,
    ) -> Result<Frame, tonic::Status> {
        let status = self.status();
        let report = HealthReport {
            version: self.inner.version.to_owned(),
            instance: self.inner.instance,
            stands: status.cannot_lead().is_none(),
            role: status.role,
            term: status.term,
            applied: status.applied.unwrap_or(0),
            clock: self.inner.survey.time.shown(),
            checkpoints: match self.inner.network.kinds().is_witness(asker) {
                true => Vec::new(),
                false => self.inner.survey.checkpoints.after(checkpoint),
            },
        };
        let holdings = self.inner.sealed_store.as_ref().map(SealedStore::holdings);
        let frame = holdings.unwrap_or_default().write(client::frame(&report)?);
        Ok(Frame {
            feature_level: FEATURE_LEVEL,
            not_ready: Some(status.unready().unwrap_or_default()),
            drained: status.drained,
            alerts: Some(self.inner.survey.alerts.load(Ordering::Relaxed)),
            outbound_only: status.outbound_only,
            time_confirmed: self.inner.survey.time.is_confirmed(),
            unreached: self.inner.network.connection_error(asker).unwrap_or_default(),
            ..self.own_distances(&status).write(self.own_speed().write(frame))
        })
    }
}
