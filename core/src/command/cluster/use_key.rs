//! Begins a rotation of the data key. The key itself is never in the log, not even sealed.

use std::collections::BTreeSet;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::receipt::EarlierKeys;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal, ScheduleBackups};
use crate::data_key::DataKeys;
use crate::limits::REPETITION_MS;
use crate::mutant::Mutant;
use crate::node::NodeId;
use crate::sealed::{KeyId, Sealed};
use crate::state::State;
use crate::user::enrolment::Enrolments;

/// Makes another data key the current one. Secrets that are sealed under the earlier key are refused
/// from then on.
///
/// All full nodes of the cluster must hold it, and nobody else: a node that joined meanwhile could
/// open nothing, and neither a removed node nor a witness may know it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UseKey {
    /// The key.
    pub key: KeyId,
    /// Its number: one more than that of the key before.
    pub generation: u64,
    /// The nodes that have the key.
    pub holders: Vec<NodeId>,
    /// The request keys of earlier data keys, sealed under this one: see [`EarlierKeys`].
    pub request_keys: Vec<Sealed>,
    /// The key of the [fingerprints](crate::fingerprint), sealed under this one.
    pub fingerprint_key: Option<Sealed>,
    /// A generated recovery key, sealed under this one. Both change in one entry: backups hold the data key
    /// under the recovery key, and the log holds the recovery key under the data key. So a thief of both would
    /// learn whichever changed first.
    pub recovery_key: Option<Sealed>,
}

impl UseKey {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for UseKey {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { key, generation, ref holders, ref request_keys, ref fingerprint_key, .. } =
            *self;
        let keys = state.data_keys;
        if !keys.is_settled {
            return Err(Refusal::RotationUnfinished);
        }
        if generation != keys.generation.saturating_add(1) || keys.current == Some(key) {
            return Err(Refusal::DataKeyReplaced);
        }
        let present: BTreeSet<NodeId> = state.nodes.full().map(|(id, _)| id).collect();
        let holders = holders.iter().copied().collect();
        let mut differing = present.symmetric_difference(&holders);
        if let Some(&node) = differing.next() {
            return Err(Refusal::NodesChanged(node));
        }
        // The node has read the state before the upgrade was finished.
        if fingerprint_key.is_none() && !state.fingerprints.tokens.is_empty() {
            return Err(Refusal::ChangedMeanwhile);
        }
        if let Some(recovery_key) = &self.recovery_key {
            let schedule = state.backup_schedule().ok_or(Refusal::ChangedMeanwhile)?;
            ScheduleBackups {
                every_hours: schedule.every_hours,
                keep: schedule.keep,
                passphrase: Some(recovery_key.clone()),
                is_generated: true,
            }
            .apply(state, at)?;
        }
        state.fingerprints.key.clone_from(fingerprint_key);
        // Nobody seals these again. Their users begin anew.
        state.enrolments = Enrolments::default();
        if state.rules().invites_to_portal {
            state.void_invitations(at.now);
        }
        if !request_keys.is_empty() && !Mutant::ForgetEarlierKeys.is_active() {
            // A receipt lasts ten minutes from its answer, which may come ten minutes from now.
            let until = at.now.plus_ms(2 * REPETITION_MS);
            state.receipts.earlier = EarlierKeys { keys: request_keys.clone(), until };
        }
        state.data_keys =
            DataKeys { current: Some(key), generation, is_settled: false, revision: at.index };
        Ok(())
    }
}

impl Audited for UseKey {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        if self.recovery_key.is_some() {
            state.check_permission(actor, ScheduleBackups::PERMISSION, None)?;
        }
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "rekey.begin"
    }

    fn subject(&self, _: &State) -> Subject {
        let target =
            if self.recovery_key.is_some() { Target::BackupSchedule } else { Target::Cluster };
        Subject::new("", target)
    }
}
