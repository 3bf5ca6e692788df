//! What operators do to a whole cluster: replace its data key, and back it up.

use anyhow::Context;
use watchword_admin::AdminError;
use watchword_api::{RekeySpec, ReplaceDataKey};
use watchword_keys::{Owner, RecoveryKey};

use crate::environment::host::Handles;

/// What a backup holds. Its file is left out: the passphrase takes long, and decides nothing.
pub struct Backup {
    pub(crate) state: Vec<u8>,
    pub(crate) data_keys: Vec<u8>,
    pub(crate) index: u64,
    /// When it was taken.
    pub(crate) time: watchword_core::time::Timestamp,
}

impl Backup {
    /// What `restore --until` makes of it, if `earlier` is the state at that time.
    ///
    /// # Errors
    /// When its state is damaged.
    pub fn rewound(self, earlier: watchword_core::State) -> anyhow::Result<Self> {
        let last = watchword_core::State::decode(&self.state)?;
        Ok(Self { state: last.rewound(earlier).encode()?, ..self })
    }
}

impl Handles {
    /// Backs the cluster up, for [`ClusterSetup::restore`](crate::cluster_setup::ClusterSetup::restore).
    ///
    /// # Errors
    /// When this node can read no fresh state.
    pub async fn backup(self) -> anyhow::Result<Backup> {
        let state = self.cluster.read().await?;
        let index = *self.cluster.changes().borrow();
        let data_keys = self.keys.export(state.data_keys())?.to_vec();
        Ok(Backup { state: state.encode()?, data_keys, index, time: watchword_base::clock::now() })
    }

    /// The current recovery key, as an owner has saved it.
    ///
    /// # Errors
    /// When backups are off.
    pub fn recovery_key(&self) -> anyhow::Result<RecoveryKey> {
        let state = self.cluster.state();
        let sealed = &state.backup_schedule().context("backups are off")?.passphrase;
        Ok(RecoveryKey::from_passphrase(&self.keys.open(Owner::BackupPassphrase, sealed)?))
    }

    /// Replaces the data key, or finishes a replacement that has begun.
    ///
    /// # Errors
    /// When a node does not answer.
    pub async fn rekey(self) -> Result<(), AdminError> {
        let mut begin = true;
        while !self.admin.call(ReplaceDataKey { body: RekeySpec::step(begin) }).await?.is_finished {
            begin = false;
        }
        Ok(())
    }

    /// Takes the earlier data keys out of this node's keyring, as `watchword serve` does after a
    /// replacement. From its next start on, the node does not have them.
    ///
    /// # Errors
    /// When this node can read no fresh state, or not write its keyring.
    pub async fn retire_keys(self) -> Result<(), AdminError> {
        Ok(self.keys.retire(self.cluster.read().await?.data_keys())?)
    }
}
