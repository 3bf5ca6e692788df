//! The first node of a new cluster: empty, or with the content of a backup.
//!
//! If a step is interrupted, the same command continues from there. A mark, written before
//! everything else, distinguishes such an unfinished node from one that has lost its store
//! (`setup_stage.rs`).

use std::sync::Arc;

use tokio_util::sync::CancellationToken;
use watchword_admin::NodeSetup;
use watchword_admin::cluster::member;
use watchword_admin::cluster::member::name_founder;
use watchword_admin::cluster::upgrade::enable_newest;
use watchword_api::{self as api, NewToken, OwnerLinkView, TokenSpec};
use watchword_cluster::{Cluster, SavedSegment, node_name};
use watchword_core::State;
use watchword_core::command::Found;
use watchword_core::id::ClusterId;
use watchword_core::node::{self as replicated, FOUNDER};

use super::recover::still_running;
use super::{Naming, NodeError, key_source, open_keys, options, prepare_data_dir};
use crate::config::Config;
use crate::setup_stage::{SetupCommand, Stage, StageError};
use watchword_admin::saved_logs::SavedLogs;
use watchword_admin::{Admin, AdminError};
use watchword_auth::{Backends, Logins};
use watchword_backup::backup_file::Backup;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_base::host;
use watchword_base::random;
use watchword_keys::identity::Identity;
use watchword_keys::pki::{Authority, PkiError, PrivateKey};
use watchword_keys::{KeyError, Keyring, Owner};

/// The token that comes with a new cluster: enough for three nodes.
const FIRST_TOKEN: TokenSpec = TokenSpec { seconds: 3600, uses: 2, witness: false };

/// The secrets with which a new cluster gets its next nodes and its first owner.
pub struct NewCluster {
    /// Admits two more nodes.
    pub token: NewToken,
    /// Only for a node that makes its own certificate, as with the package's file. People who have
    /// written their own file may want no such way in.
    pub link: Option<OwnerLinkView>,
}

/// Makes the first node of a new cluster: its data directory, data key, authority and log; and a
/// token for the next nodes.
///
/// # Errors
/// When there is a cluster already, or something cannot be made. Then the same command continues
/// where it was interrupted.
pub async fn init(config: &Config, naming: &Naming) -> Result<NewCluster, NodeError> {
    create(config, naming, |admin| first_secrets(config, admin)).await
}

/// The same without a token and a link, which nobody would read.
pub(super) async fn quietly(config: &Config, naming: &Naming) -> Result<(), NodeError> {
    create(config, naming, |_| std::future::ready(Ok(()))).await
}

/// Makes the first node, and calls `then` while it runs.
async fn create<T, F: Future<Output = Result<T, NodeError>>>(
    config: &Config,
    naming: &Naming,
    then: impl FnOnce(Admin) -> F,
) -> Result<T, NodeError> {
    naming.check().map_err(AdminError::from)?;
    prepare_data_dir(config)?;
    let source = key_source(config)?;
    let stage = Stage::begin(&config.data_dir, SetupCommand::Init)?;
    let keys = match Keyring::create(&config.data_dir, &source) {
        Err(KeyError::Exists(_)) => open_keys(config, &source).await?,
        created => created.or_else(|error| undo_setup(config, error))?,
    };
    let identity = own_identity(config, &keys, stage)?;
    let options = options(config, &identity)?;
    let cluster = match stage {
        Stage::Made(_) => Cluster::open(options).await?,
        Stage::Empty | Stage::Begun(_) => {
            Cluster::create(options, config.peers.advertised()).await?
        }
    };
    let new = match first_entries(config, naming, &identity, &cluster, Arc::new(keys)).await {
        Ok(admin) => then(admin).await,
        Err(error) => Err(error),
    };
    let closed = cluster.shutdown().await;
    let new = new?;
    closed?;
    Stage::finish(&config.data_dir)?;
    Ok(new)
}

/// Founds the cluster in its log.
async fn first_entries(
    config: &Config,
    naming: &Naming,
    identity: &Identity,
    cluster: &Cluster,
    keys: Arc<Keyring>,
) -> Result<Admin, NodeError> {
    let reach = Backends::new(&keys, None, None);
    let logins = Logins::new(cluster.clone(), keys.clone(), reach.clone());
    let admin = Admin::new(
        cluster.clone(),
        keys,
        reach,
        logins,
        NodeSetup::default(),
        CancellationToken::new(),
    );
    found(config, identity, &admin).await?;
    enable_newest(&admin).await?;
    name_founder(&admin, naming.name.as_deref(), &host::name(), naming.site.as_deref()).await?;
    Ok(admin)
}

async fn first_secrets(config: &Config, admin: Admin) -> Result<NewCluster, NodeError> {
    let token = admin.call(api::AddJoinToken { body: FIRST_TOKEN }).await?;
    let link = match config.https.as_ref().is_some_and(|https| https.certificate_file.is_none()) {
        true => Some(admin.call(api::AddOwnerLink {}).await?),
        false => None,
    };
    Ok(NewCluster { token, link })
}

/// The logs that a restored cluster begins with.
pub struct RestoredLogs {
    /// The logs of the backup.
    pub saved: SavedLogs,
    /// The first record from which on they are intact.
    pub first: u64,
}

/// Makes the first node of a new cluster from a backup. Returns the state that it begins with, and
/// the nodes of the backed-up cluster that still run.
///
/// # Errors
/// When there is a node already, or something cannot be made. Then the same command continues where
/// it was interrupted.
pub async fn restore(
    config: &Config,
    backup: Backup,
    logs: Option<RestoredLogs>,
    naming: &Naming,
) -> Result<(State, Vec<String>), NodeError> {
    naming.check().map_err(AdminError::from)?;
    prepare_data_dir(config)?;
    let source = key_source(config)?;
    let stage = Stage::begin(&config.data_dir, SetupCommand::Restore)?;
    if let Stage::Made(_) = stage {
        return Err(StageError::Made(config.data_dir.clone()).into());
    }
    let Backup { header, data_keys, state } = backup;
    let keys = match Keyring::adopt(&config.data_dir, &source, &data_keys) {
        Err(KeyError::Exists(path)) => {
            let keys = open_keys(config, &source).await?;
            if !keys.holds(&data_keys)? {
                return Err(KeyError::Exists(path).into());
            }
            keys
        }
        adopted => adopted.or_else(|error| undo_setup(config, error))?,
    };
    // A backup that was taken while the data key was replaced has two keys. The new cluster
    // finishes the replacement.
    keys.follow(state.data_keys())?;
    let identity = own_identity(config, &keys, stage)?;
    // With the same cluster id, other nodes would take this node for the earlier one, which has
    // forgotten its votes and entries.
    let is_of = |authority: &Arc<replicated::Authority>| authority.cluster == identity.cluster;
    if state.nodes().authority().is_some_and(is_of) {
        return Err(NodeError::SameCluster(config.data_dir.clone()));
    }
    let found = founding(config, &identity).ok_or(NodeError::NotFounder)?;
    let still_running = still_running(config, &keys, &state).await.unwrap_or_else(|error| {
        tracing::warn!(
            error = chain(&error),
            "cannot check whether the backup's cluster is still running"
        );
        Vec::new()
    });
    let gap = watchword_core::gap::Gap {
        cause: watchword_core::gap::GapCause::Restore,
        last_known: state.time(),
        stopped_at: None,
        noticed: clock::now(),
        doubts: Vec::new(),
        source: "backup".into(),
    };
    let mut state = state;
    let mut logs = logs.map(|it| it.saved.restore(it.first, &mut state, &keys)).transpose()?;
    if logs.is_none() {
        state.keep_history_from(u64::MAX);
    }
    let restoration = watchword_core::restore::Restoration {
        gap,
        restored_to: header.created.as_str().into(),
        node: FOUNDER,
        address: found.address,
        public_key: found.public_key,
        authority: Some(found.authority),
        epoch_seen: 0,
    };
    let mut state = state.restored(header.index, &restoration);
    let (name, site) = (naming.name.as_deref(), naming.site.as_deref());
    state.name_restored_node(FOUNDER, name, &host::name(), site).map_err(AdminError::from)?;
    let (address, node) = (config.peers.advertised(), identity.node);
    let saved = logs.take().into_iter().flatten();
    let records = state.take_records();
    let first = records.first().map(|record| record.number);
    let records = records.into_iter().map(|record| record.bytes).collect();
    let last = first.map(|first| Ok(SavedSegment { first, records }));
    let mut segments = saved.chain(last);
    let data_dir = &config.data_dir;
    watchword_cluster::create_from(data_dir, node, address, header.index, &state, &mut segments)
        .await?;
    Stage::finish(&config.data_dir)?;
    Ok((state, still_running))
}

/// Handles a keyring that could not be made, most often because of what `[key]` names. Nothing was
/// begun, so this removes the mark again.
fn undo_setup(config: &Config, error: KeyError) -> Result<Keyring, NodeError> {
    if !Keyring::exists(&config.data_dir) {
        Stage::finish(&config.data_dir)?;
    }
    Err(error.into())
}

/// Returns the identity in the data directory. If there is neither an identity nor a store, first
/// makes a new founder's identity.
fn own_identity(config: &Config, keys: &Keyring, stage: Stage) -> Result<Identity, NodeError> {
    let is_made = matches!(stage, Stage::Made(_));
    if !is_made && !Identity::exists(&config.data_dir) {
        new_identity(keys)?.save(&config.data_dir, keys)?;
    }
    Ok(Identity::load(&config.data_dir, keys)?)
}

/// Makes the identity of a founder, with a new authority.
fn new_identity(keys: &Keyring) -> Result<Identity, NodeError> {
    let now = clock::now();
    let cluster = ClusterId(random::bytes().map_err(PkiError::from)?);
    let (authority, authority_key) = Authority::create(cluster)?;
    let sealed = keys.seal(Owner::AuthorityKey(cluster), authority_key.pkcs8())?;
    let key = PrivateKey::generate()?;
    let name = node_name(cluster, FOUNDER);
    Ok(Identity {
        node: FOUNDER,
        cluster,
        authority: authority.certificate().clone(),
        certificate: authority.certify(&name, &key.public_key(), now)?,
        key,
        certified: now,
        epoch: 0,
        authority_key: Some(sealed),
    })
}

/// Writes into the log what only the founder knows, unless it is there.
pub(super) async fn found(
    config: &Config,
    identity: &Identity,
    admin: &Admin,
) -> Result<(), NodeError> {
    match founding(config, identity) {
        Some(found) => Ok(member::found(admin, found).await?),
        None => Ok(()),
    }
}

/// The data that only the founder has.
fn founding(config: &Config, identity: &Identity) -> Option<Found> {
    Some(Found {
        authority: replicated::Authority {
            cluster: identity.cluster,
            certificate: identity.authority.to_vec().into(),
            key: identity.authority_key.clone()?,
        },
        address: config.peers.advertised().into(),
        public_key: identity.key.public_key().into(),
    })
}
