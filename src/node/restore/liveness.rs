//! Finds out whether the cluster that is to be restored still runs. Two would accept the same passcodes.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use rustls::pki_types::PrivateKeyDer;
use tokio::time::{sleep, timeout};
use watchword_base::clock;
use watchword_cluster::{Credentials, Member, Transport, node_name};
use watchword_core::State;
use watchword_core::node::NodeId;
use watchword_keys::pki::PrivateKey;

use super::{RestoreRefusal, open_authority};
use crate::NodeError;

/// An id that no node has.
const VISITOR: NodeId = 0;
/// How long a node may take for a handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(3);
/// A running node adds to its journal more often than this.
const SILENCE: Duration = Duration::from_secs(7);

/// Refuses if any full node of the cluster answers at the address of one of `lost`. This only shakes hands,
/// so it stops no node.
pub(super) async fn refuse_answering_nodes(
    state: &State,
    data_keys: &[u8],
    lost: &[Member],
) -> Result<(), NodeError> {
    let (cluster, authority) = open_authority(state, data_keys)?;
    let key = PrivateKey::generate()?;
    let transport = Transport::new(Credentials {
        cluster,
        node: VISITOR,
        authority: authority.certificate().clone(),
        certificate: authority.certify(
            &node_name(cluster, VISITOR),
            &key.public_key(),
            clock::now(),
        )?,
        key: PrivateKeyDer::Pkcs8(key.pkcs8().to_vec().into()),
    })?;
    let asking = lost.iter().map(async |Member { address, .. }| {
        let node = timeout(HANDSHAKE_TIMEOUT, transport.identify(address)).await.ok()?.ok()?;
        Some(format!("node {node} answers at {address}"))
    });
    let mut answers: Vec<_> =
        futures::future::join_all(asking).await.into_iter().flatten().collect();
    answers.sort();
    answers.dedup();
    if answers.is_empty() {
        return Ok(());
    }
    Err(RestoreRefusal::NodeAnswers(answers.join(", ")).into())
}

/// The lengths of the journals before a replay.
pub(super) struct JournalWatch {
    lengths: Vec<(PathBuf, u64)>,
    /// The latest change of any, since 1970.
    modified: Duration,
}

impl JournalWatch {
    pub(super) fn begin<'a>(journals: impl Iterator<Item = &'a Path>) -> Self {
        let mut watch = Self { lengths: Vec::new(), modified: Duration::ZERO };
        for path in journals {
            let Ok(file) = fs::metadata(path) else { continue };
            let modified =
                file.modified().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
            watch.modified = watch.modified.max(modified.unwrap_or_default());
            watch.lengths.push((path.to_owned(), file.len()));
        }
        watch
    }

    /// Refuses if one has grown. After a recent change, this first waits for the next.
    pub(super) async fn refuse_growth(&self) -> Result<(), RestoreRefusal> {
        let age = Duration::from_millis(clock::now().0).saturating_sub(self.modified);
        sleep(SILENCE.saturating_sub(age)).await;
        for (path, length) in &self.lengths {
            if fs::metadata(path).is_ok_and(|file| file.len() > *length) {
                return Err(RestoreRefusal::JournalGrows(path.clone()));
            }
        }
        Ok(())
    }
}
