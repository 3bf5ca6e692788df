//! What administrators can do on the host of a witness: see how it is, and drain it.
//!
//! A witness has neither the state nor the keys, so it has no services.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use watchword_admin_kit::{AdminError, Result};
use watchword_api::{DrainView, StatusView};
use watchword_base::compiled_here;
use watchword_cluster::Cluster;

use super::member::drain;
use super::status::{file_system_bytes, replica_status};

/// The administration of a witness. Clones share it.
#[derive(Clone, Debug)]
pub struct WitnessAdmin {
    cluster: Cluster,
    data_dir: Arc<Path>,
}

impl WitnessAdmin {
    /// Administration of the witness that has this replica in `data_dir`.
    pub fn new(cluster: Cluster, data_dir: PathBuf) -> Self {
        Self { cluster, data_dir: data_dir.into() }
    }

    /// The condition of the witness, and of the cluster as far as it knows.
    pub fn status(&self) -> StatusView {
        replica_status(&self.cluster, Some(&self.data_dir))
    }

    /// The size of the data directory's file system, if it can be read.
    pub fn disk_size_bytes(&self) -> Option<u64> {
        file_system_bytes(&self.data_dir)
    }

    /// Takes the witness out of service, or puts it back. It still votes, as any drained node does.
    /// The answer tells whether it may be stopped.
    ///
    /// # Errors
    /// When it was removed, or leads and cannot hand over.
    #[compiled_here]
    pub async fn drain(&self, is_drained: bool) -> Result<DrainView> {
        drain(&self.cluster, is_drained).await
    }

    /// The answer to every other operation.
    pub fn refusal() -> AdminError {
        AdminError::Conflict(
            "this node is a witness: it cannot read data and supports only `status` and \
             `drain`; run the command on a full node"
                .to_owned(),
        )
    }
}
