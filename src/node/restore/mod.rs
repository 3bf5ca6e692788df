//! Makes the first node of a cluster from its backups.
//!
//! [`SavedCluster::load`] replays them, and changes nothing. [`restore`] then makes sure that the cluster does
//! not run elsewhere, closes the gap, and writes the node. If that is interrupted, the same command begins anew.

mod liveness;
mod new_keys;
mod rehearsal;
mod saved_cluster;

use std::path::PathBuf;

pub use new_keys::ReplacedKeys;
pub(crate) use rehearsal::cut_off_network;
pub use rehearsal::rehearsal_config;
pub use saved_cluster::{GoBack, SavedCluster};
use watchword_admin::AdminError;
use watchword_admin::saved_logs::LogError;
use watchword_base::clock::{self, rfc3339};
use watchword_base::{host, random};
use watchword_cluster::{Member, node_name};
use watchword_core::gap::Gap;
use watchword_core::id::ClusterId;
use watchword_core::node::{self as replicated, NodeId};
use watchword_core::restore::{Restoration, restored_node_id};
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::{Refusal, State};
use watchword_keys::identity::Identity;
use watchword_keys::pki::{Authority, PkiError, PrivateKey};
use watchword_keys::{KeyError, Keyring, Owner};

use crate::config::Config;
use crate::init::undo_setup;
use crate::setup_stage::{SetupCommand, Stage, StageError};
use crate::{Naming, NodeError, key_source, prepare_data_dir};

/// More entries than a gap can hide. Tokens and links name the index that has issued them.
const INDEX_LEAP: u64 = 10_000_000;
/// A node that an earlier restore or recovery has removed so recently may still return, in milliseconds.
const RETURNING_MS: u64 = 90 * DAY_MS;

/// As whom the restored cluster continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoredIdentity {
    /// As the same cluster. It stops its old nodes if they return.
    Same,
    /// With a new id and CA, as releases up to 1.1 did.
    NewAuthority,
    /// With all keys replaced, after a compromise.
    NewKeys,
    /// As a copy that is cut off. The cluster itself may go on.
    Rehearsal,
}

/// The result of a restore.
pub struct Restored {
    /// The state that the node begins with.
    pub state: State,
    /// Its id.
    pub node: NodeId,
    /// What [`RestoredIdentity::NewKeys`] has replaced.
    pub replaced: Option<ReplacedKeys>,
}

/// Why a restore is refused or has failed.
#[derive(Debug, thiserror::Error)]
pub enum RestoreRefusal {
    /// The backups cannot be used.
    #[error(transparent)]
    Backups(#[from] watchword_backup::RestoreError),
    /// Their logs cannot be used.
    #[error(transparent)]
    Logs(#[from] LogError),
    /// With an earlier clock, passcodes that were already used would be valid again.
    #[error(
        "this host's clock shows {}, but the backup contains timestamps up to {}; fix the clock, or \
         add --accept-clock if it is correct", rfc3339(*.now), rfc3339(*.saved)
    )]
    Clock {
        /// The clock.
        now: Timestamp,
        /// The state's time.
        saved: Timestamp,
    },
    /// Old data cannot be brought to the newest level.
    #[error("cannot upgrade the data in the backup")]
    Upgrade(#[source] Refusal),
    /// Two clusters would accept the same passcodes.
    #[error(
        "the cluster is still running: {0}; stop all its nodes first, or to test the backup, use \
         --rehearse"
    )]
    NodeAnswers(String),
    /// The same, seen in the folder.
    #[error(
        "the cluster is still running: a node is writing {0}; stop all its nodes first, or to test \
         the backup, use --rehearse"
    )]
    JournalGrows(PathBuf),
    /// The keys cannot be replaced.
    #[error(transparent)]
    NewKeys(#[from] new_keys::ReplaceKeysError),
    /// A rehearsal cannot be cut off.
    #[error("cannot disconnect the rehearsal from the network: {0}")]
    Isolation(String),
}

/// Refuses a data directory that has a node, and makes one that is missing.
///
/// # Errors
/// When `restore` could not use it.
pub fn prepare(config: &Config, naming: &Naming) -> Result<(), NodeError> {
    naming.check().map_err(AdminError::from)?;
    prepare_data_dir(config)?;
    key_source(config)?;
    match Stage::of(&config.data_dir)? {
        Stage::Made(_) => Err(StageError::Made(config.data_dir.clone()).into()),
        Stage::Empty | Stage::Begun(_) => Ok(()),
    }
}

/// Makes a node from `saved`, which has missed `gap`, in a data directory that is [prepared](prepare).
///
/// # Errors
/// When the cluster still runs, or something cannot be made.
pub async fn restore(
    config: &Config,
    saved: SavedCluster,
    gap: Gap,
    kind: RestoredIdentity,
    naming: &Naming,
) -> Result<Restored, NodeError> {
    let data_keys = Keyring::export_from(&saved.data_keys, saved.state().data_keys())?;
    let lost = lost_nodes(saved.state(), gap.noticed);
    if kind != RestoredIdentity::Rehearsal {
        liveness::refuse_answering_nodes(saved.state(), &data_keys, &lost).await?;
        saved.journals.refuse_growth().await?;
    }
    let keys = adopt_keys(config, &data_keys)?;
    let SavedCluster { mut logs, highest, restored_to, has_gone_back, .. } = saved;
    let known_nodes = logs.state.nodes().iter().map(|(id, _)| id);
    let node = restored_node_id(known_nodes.fold(highest.node, NodeId::max));
    let key = PrivateKey::generate()?;
    let restoration = Restoration {
        gap,
        restored_to: rfc3339(restored_to).into(),
        node,
        address: config.peers.advertised().into(),
        public_key: key.public_key().into(),
        authority: match kind {
            RestoredIdentity::Same => None,
            _ => Some(new_authority(&keys)?),
        },
        epoch_seen: highest.epoch,
    };
    let mut index = highest.index + INDEX_LEAP;
    logs.state = std::mem::take(&mut logs.state).restored(index, &restoration);
    let (name, site) = (naming.name.as_deref(), naming.site.as_deref());
    logs.state.name_restored_node(node, name, &host::name(), site).map_err(AdminError::from)?;
    let mut replaced = None;
    if kind == RestoredIdentity::NewKeys {
        let new = new_keys::replace_keys(&mut logs.state, &mut index, &keys);
        replaced = Some(new.map_err(RestoreRefusal::from)?);
    } else if has_gone_back {
        // The earlier state may have its secrets under an earlier data key.
        new_keys::finish_rotation(&mut logs.state, &mut index, &keys)
            .map_err(RestoreRefusal::from)?;
    }
    logs.add_new_records().map_err(RestoreRefusal::from)?;
    let state = logs.state.clone();
    let data_dir = &config.data_dir;
    identity(&state, &keys, node, key)?.save(data_dir, &keys)?;
    if kind == RestoredIdentity::Same {
        watchword_cluster::note_lost_nodes(data_dir, restoration.gap.noticed, lost)?;
    }
    let address = config.peers.advertised();
    let mut segments = logs.into_segments(&keys)?;
    watchword_cluster::create_from(data_dir, node, address, index, &state, &mut segments).await?;
    Stage::finish(data_dir)?;
    Ok(Restored { state, node, replaced })
}

/// The full nodes that may still have a quorum among themselves.
fn lost_nodes(state: &State, now: Timestamp) -> Vec<Member> {
    let may_return = state.nodes().iter().filter(|(_, node)| {
        !node.is_witness && node.removed.is_none_or(|removed| now.ms_since(removed) < RETURNING_MS)
    });
    may_return.map(|(id, node)| Member { id, address: node.address.to_string() }).collect()
}

/// Marks the directory, and writes the keyring. An interrupted restore may have left other keys.
fn adopt_keys(config: &Config, data_keys: &[u8]) -> Result<Keyring, NodeError> {
    let source = key_source(config)?;
    if let Stage::Made(_) = Stage::begin(&config.data_dir, SetupCommand::Restore)? {
        return Err(StageError::Made(config.data_dir.clone()).into());
    }
    Identity::discard(&config.data_dir)?;
    Keyring::discard(&config.data_dir)?;
    Keyring::adopt(&config.data_dir, &source, data_keys).or_else(|error| undo_setup(config, error))
}

fn new_authority(keys: &Keyring) -> Result<replicated::Authority, NodeError> {
    let cluster = ClusterId(random::bytes().map_err(PkiError::from)?);
    let (authority, key) = Authority::create(cluster)?;
    Ok(replicated::Authority {
        cluster,
        certificate: authority.certificate().to_vec().into(),
        key: keys.seal(Owner::AuthorityKey(cluster), key.pkcs8())?,
    })
}

fn identity(
    state: &State,
    keys: &Keyring,
    node: NodeId,
    key: PrivateKey,
) -> Result<Identity, NodeError> {
    let (cluster, authority) = open_authority(state, &keys.export(state.data_keys())?)?;
    let now = clock::now();
    Ok(Identity {
        node,
        cluster,
        authority: authority.certificate().clone(),
        certificate: authority.certify(&node_name(cluster, node), &key.public_key(), now)?,
        key,
        certified: now,
        epoch: state.nodes().epoch(),
        authority_key: None,
    })
}

/// The CA of `state`, whose data keys are exported in `data_keys`.
fn open_authority(state: &State, data_keys: &[u8]) -> Result<(ClusterId, Authority), NodeError> {
    let saved = state.nodes().authority().ok_or(KeyError::DoesNotOpen)?;
    let key =
        Keyring::open_with_exported(data_keys, Owner::AuthorityKey(saved.cluster), &saved.key)?;
    Ok((saved.cluster, Authority::open(saved.cluster, saved.certificate.to_vec().into(), &key)?))
}
