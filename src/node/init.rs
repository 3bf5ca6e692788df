//! The first node of a new cluster.
//!
//! If a step is interrupted, the same command continues from there. A mark, written before
//! everything else, distinguishes such an unfinished node from one that has lost its store
//! (`setup_stage.rs`).

use std::sync::Arc;

use tokio_util::sync::CancellationToken;
use watchword_admin::NodeSetup;
use watchword_admin::backup::writer::start_default_backups;
use watchword_admin::cluster::member;
use watchword_admin::cluster::member::name_founder;
use watchword_admin::cluster::upgrade::enable_newest;
use watchword_api::{self as api, NewToken, OwnerLinkView, TokenSpec};
use watchword_cluster::{Cluster, node_name};
use watchword_core::command::Found;
use watchword_core::id::ClusterId;
use watchword_core::node::{self as replicated, FOUNDER};

use super::{Naming, NodeError, key_source, open_keys, options, prepare_data_dir};
use crate::config::Config;
use crate::setup_stage::{SetupCommand, Stage};
use watchword_admin::{Admin, AdminError};
use watchword_auth::{Backends, Logins};
use watchword_base::clock;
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
    start_default_backups(&admin).await?;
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

/// Handles a keyring that could not be made, most often because of what `[key]` names. Nothing was
/// begun, so this removes the mark again.
pub(super) fn undo_setup(config: &Config, error: KeyError) -> Result<Keyring, NodeError> {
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
