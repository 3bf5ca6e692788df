//! Keeps the node's own files up to date while it runs. It renews the node's certificate before it
//! expires, or if its dates are wrong, and it updates the keyring when the cluster changes its data
//! key.
//!
//! Both tasks rewrite the identity file, so one loop does both. After each step, the node could
//! start with the files as they are.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;
use watchword_admin::cluster::member::certify_self;
use watchword_cluster::Cluster;
use watchword_core::data_key::DataKeys;
use watchword_core::time::Timestamp;

use crate::{NodeError, credentials};
use watchword_admin::Admin;
use watchword_base::error_chain::chain;
use watchword_keys::identity::Identity;
use watchword_keys::pki::{self, PrivateKey};
use watchword_keys::{KeyError, Keyring};

/// How often the node checks which data keys the cluster uses. Until it has followed a change, the
/// cluster refuses secrets that it seals under the earlier key; challenges under that key still
/// open. Administration does not depend on this interval: it checks the keys itself.
const KEY_LOOK: Duration = Duration::from_millis(250);
/// A minute, counted in checks of the data keys: the pause between two checks of the certificate,
/// and the pause after a failure.
const MINUTE: u64 = 4 * 60;

/// The task that keeps the files.
pub(crate) struct Renewal {
    /// The directory of the files.
    pub(crate) data_dir: PathBuf,
    /// The node's identity.
    pub(crate) identity: Identity,
    /// The replica.
    pub(crate) cluster: Cluster,
    /// The data keys.
    pub(crate) keys: Arc<Keyring>,
    /// Signs certificates.
    pub(crate) admin: Admin,
}

impl Renewal {
    /// Keeps the files until `stop`.
    pub(crate) async fn keep(mut self, stop: CancellationToken) {
        let mut look = tokio::time::interval(KEY_LOOK);
        let (mut resume_at, mut renewal_look_at) = (0, 0);
        for turn in 0_u64.. {
            tokio::select! {
                () = stop.cancelled() => return,
                _ = look.tick() => {}
            }
            // Use only a clock that was compared with the other nodes: it decides how long they
            // accept the certificate.
            if turn >= renewal_look_at
                && let Ok(now) = self.cluster.time()
            {
                self.look_at_certificate(now);
                renewal_look_at = turn + MINUTE;
            }
            if turn < resume_at {
                continue;
            }
            if let Err(error) = self.look_at_keys().await {
                tracing::error!(error = chain(&error), "cannot update the keyring");
                resume_at = turn + MINUTE;
            }
        }
    }

    /// Follows the cluster's data keys, and removes those that are not needed any more from the
    /// keyring file.
    async fn look_at_keys(&mut self) -> Result<(), NodeError> {
        let in_force = self.cluster.look(|state| *state.data_keys());
        self.keys.follow(&in_force)?;
        if !self.keys.has_retired(&in_force) {
            return Ok(());
        }
        // The log must keep the entry that retired the keys, also after a crash or after `recover`.
        // If the log ended before it, its secrets would be sealed under deleted keys. So a snapshot
        // must include that entry first.
        if self.cluster.snapshot().await? < in_force.revision {
            // The replica has not processed that entry yet. Try again at the next check.
            return Ok(());
        }
        // By now the log has the authority's key, so the founder does not need its own copy.
        self.identity.authority_key = None;
        self.identity.save(&self.data_dir, &self.keys)?;
        self.retire(in_force).await?;
        tracing::info!("deleted the old data keys");
        Ok(())
    }

    /// Removes the retired keys from the file, on a blocking thread: with a passphrase, argon2
    /// takes long.
    async fn retire(&self, in_force: DataKeys) -> Result<(), KeyError> {
        let keys = self.keys.clone();
        let retired = tokio::task::spawn_blocking(move || keys.retire(&in_force));
        retired.await.map_err(|_| KeyError::Seal)?
    }

    fn look_at_certificate(&mut self, now: Timestamp) {
        if pki::is_recent(&self.identity.certificate, &self.identity.authority, now) {
            return;
        }
        match self.renewed(now) {
            Ok(new) => {
                tracing::info!("the node's certificate was renewed");
                self.identity = new;
            }
            Err(error) => {
                tracing::error!(error = chain(&error), "cannot renew the node's certificate");
            }
        }
    }

    /// Makes a new certificate, saves it, and starts to use it. The key stays, because the node's
    /// signatures of the history are checked against the key in the record of nodes.
    fn renewed(&self, now: Timestamp) -> Result<Identity, NodeError> {
        let old = &self.identity;
        let key = PrivateKey::from_pkcs8(old.key.pkcs8())?;
        let certificate = certify_self(&self.admin, old.node, &key.public_key(), now)?;
        let identity = Identity {
            node: old.node,
            cluster: old.cluster,
            authority: old.authority.clone(),
            certificate: certificate.into(),
            key,
            certified: now,
            epoch: old.epoch,
            authority_key: old.authority_key.clone(),
        };
        identity.save(&self.data_dir, &self.keys)?;
        self.cluster.renew(credentials(&identity))?;
        Ok(identity)
    }
}
