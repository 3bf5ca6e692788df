//! Joins a cluster with a token.
//!
//! The token holds the hash of the cluster's authority. So the node can tell the cluster from an
//! impostor before it shows anything. The cluster answers with an id, a certificate and, unless the
//! node is a witness, the data key. The node writes these down before it creates the store. If a join
//! is interrupted, the same command with the same token continues it, and the node gets the same id.
//!
//! The key with which the node asks is removed when the store is there. That tells an interrupted
//! join from a node that has lost its store (`setup_stage.rs`).

use std::path::{Path, PathBuf};

use watchword_cluster::Cluster;
use watchword_core::Refusal;
use watchword_core::id::ClusterId;
use watchword_proto::{JoinAnswer, JoinRequest};

use crate::config::{Config, PeersConfig};
use crate::setup_stage::{self, SetupCommand, Stage, StageError};
use crate::{Naming, NodeError, Witness};
use watchword_base::clock;
use watchword_base::connect::is_address;
use watchword_base::host;
use watchword_keys::config::KeySource;
use watchword_keys::identity::{Identity, IdentityError};
use watchword_keys::pki::{PkiError, PrivateKey, Token};
use watchword_keys::{KeyError, Keyring};

mod admission_client;

pub use admission_client::{AdmissionChannel, ConnectError};

/// What the new node wants to be.
#[derive(Clone, Debug, Default)]
pub struct JoinOptions {
    /// Its name and its site.
    pub naming: Naming,
    /// Whether it never votes.
    pub is_learner: bool,
    /// Whether it is a witness.
    pub is_witness: bool,
}

/// Why the node could not join.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// No node can be created in this directory.
    #[error(transparent)]
    Stage(#[from] StageError),
    /// There is a node, as `init` makes one by mistake.
    #[error(
        "{0} already contains a node from another cluster, possibly created by `watchword \
         init`; if it is no longer needed, stop it, empty {0} and run the command again"
    )]
    OtherCluster(PathBuf),
    /// The text is no address.
    #[error("invalid node address {0:?}; use HOST:PORT, such as node1.example.org:7400")]
    Address(String),
    /// The name or the site is not allowed.
    #[error(transparent)]
    Naming(#[from] Refusal),
    /// Nothing answers at the address, or not the cluster of the token.
    #[error("cannot join through {address}")]
    Connect {
        /// The address.
        address: String,
        /// The reason.
        source: ConnectError,
    },
    /// An attempt that was cut off has left keys that the cluster no longer uses.
    #[error(
        "{0} contains a data encryption key that is outdated or belongs to another cluster; \
         empty the directory and join again"
    )]
    OtherKeys(PathBuf),
    /// An attempt that was cut off was for the other kind of node.
    #[error(
        "{} contains an incomplete join that was started {flag} --witness; rerun the original \
         command, or empty the directory",
        .data_dir.display()
    )]
    OtherRole {
        /// The directory.
        data_dir: PathBuf,
        /// `with` or `without`.
        flag: &'static str,
    },
    /// The token is of another cluster than the file names.
    #[error(
        "the join token is for cluster {found}, but [node] cluster is {pinned}; this node has not \
         joined, so remove its entry from that cluster with: watchword remove {node}"
    )]
    NotPinned {
        /// The cluster that has answered.
        found: ClusterId,
        /// The one in the file.
        pinned: ClusterId,
        /// The id that the node was given.
        node: u64,
    },
    /// The cluster refused.
    #[error("join request rejected: {0}")]
    Refused(String),
    /// The cluster's answer is invalid.
    #[error("invalid response from the cluster")]
    Answer,
    /// The token is invalid, or no key can be made.
    #[error(transparent)]
    Pki(#[from] PkiError),
    /// A key file cannot be used.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The identity cannot be written.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The node cannot be made.
    #[error(transparent)]
    Node(#[from] NodeError),
}

/// Joins the cluster that answers at `address`; afterwards the node can be started.
///
/// # Errors
/// When it cannot; the same command may be given again.
pub async fn join(
    config: &Config,
    address: &str,
    token: &Token,
    options: &JoinOptions,
) -> Result<(), JoinError> {
    options.naming.check()?;
    if !is_address(address) {
        return Err(JoinError::Address(address.to_owned()));
    }
    crate::prepare_data_dir(config)?;
    let data_dir = &config.data_dir;
    let stage =
        Stage::begin(data_dir, SetupCommand::Join).map_err(|error| told_apart(error, token))?;
    let is_witness = options.is_witness;
    if Identity::exists(data_dir) && Identity::is_witness_in(data_dir) != is_witness {
        let flag = if is_witness { "without" } else { "with" };
        return Err(JoinError::OtherRole { data_dir: data_dir.clone(), flag });
    }
    if let Stage::Made(_) = stage {
        // Nothing else was left to do.
        return Ok(Stage::finish(data_dir)?);
    }
    let source = match is_witness {
        true => Witness::check_config(config).map(|()| None).map_err(NodeError::from)?,
        false => Some(crate::key_source(config)?),
    };
    // The identity is the last that is written before the store.
    if !Identity::exists(data_dir) {
        let key = join_key(data_dir)?;
        let answer = ask(address, token, &key, &config.peers, options).await?;
        let identity = identity(&answer, key)?;
        if let Some(pinned) = config.node.cluster.filter(|pinned| *pinned != identity.cluster) {
            return Err(JoinError::NotPinned {
                found: identity.cluster,
                pinned,
                node: identity.node,
            });
        }
        let voters = answer.voters.iter().map(|voter| (voter.node, voter.address.clone()));
        Cluster::save_contacts(data_dir, voters).map_err(NodeError::from)?;
        match &source {
            Some(source) => identity.save(data_dir, &adopt_keys(data_dir, source, &answer)?)?,
            None => identity.save_witness(data_dir)?,
        }
    }
    let replica = match &source {
        Some(source) => {
            crate::options(config, &Identity::load(data_dir, &Keyring::load(data_dir, source)?)?)?
        }
        None => crate::witness::options(config, &Identity::load_witness(data_dir)?)?,
    };
    Cluster::create_empty(&replica).await.map_err(NodeError::from)?;
    Ok(Stage::finish(data_dir)?)
}

/// The identity that `answer` gives to the holder of `key`.
fn identity(answer: &JoinAnswer, key: PrivateKey) -> Result<Identity, JoinError> {
    let cluster = <[u8; 16]>::try_from(&answer.cluster[..]).map_err(|_| JoinError::Answer)?;
    Ok(Identity {
        node: answer.node,
        cluster: ClusterId(cluster),
        authority: answer.authority.to_vec().into(),
        certificate: answer.certificate.to_vec().into(),
        key,
        certified: clock::now(),
        epoch: answer.epoch,
        authority_key: None,
    })
}

/// Writes the data keys of `answer` into a keyring, unless an earlier attempt has.
fn adopt_keys(
    data_dir: &Path,
    source: &KeySource,
    answer: &JoinAnswer,
) -> Result<Keyring, JoinError> {
    let keys = match Keyring::adopt(data_dir, source, &answer.data_keys) {
        Err(KeyError::Exists(_)) => Keyring::load(data_dir, source)?,
        keys => keys?,
    };
    // The data key may have been replaced since an attempt that was cut off.
    match keys.holds(&answer.data_keys)? {
        true => Ok(keys),
        false => Err(JoinError::OtherKeys(data_dir.to_owned())),
    }
}

/// Returns the error for a directory that has a node already. If that node belongs to the cluster
/// of `token`, the operator only has to run it.
fn told_apart(error: StageError, token: &Token) -> JoinError {
    let is_other = |data_dir: &Path| {
        Identity::certificates_in(data_dir).is_ok_and(|[_, authority]| !token.is_of(&authority))
    };
    match error {
        StageError::Made(data_dir) if is_other(&data_dir) => JoinError::OtherCluster(data_dir),
        error => error.into(),
    }
}

/// Returns the key for the node's certificate. If the join is run again, this is the same key.
fn join_key(data_dir: &Path) -> Result<PrivateKey, JoinError> {
    let path = setup_stage::join_key(data_dir);
    if path.exists() {
        return Ok(PrivateKey::from_pkcs8(&watchword_keys::read_private(&path)?)?);
    }
    let key = PrivateKey::generate()?;
    watchword_keys::replace_private(&path, key.pkcs8())?;
    Ok(key)
}

/// Asks the cluster at `address` to admit the node that holds `key`.
async fn ask(
    address: &str,
    token: &Token,
    key: &PrivateKey,
    peers: &PeersConfig,
    options: &JoinOptions,
) -> Result<JoinAnswer, JoinError> {
    let door = AdmissionChannel::knock(address, token).await.map_err(|source| match source {
        ConnectError::Pki(error) => JoinError::Pki(error),
        source => JoinError::Connect { address: address.to_owned(), source },
    })?;
    let public_key = key.public_key();
    let proof = door.claim(&public_key).prove(key)?;
    let Naming { name, site } = &options.naming;
    let request = JoinRequest {
        address: peers.advertised(),
        outbound_only: peers.outbound_only,
        public_key: public_key.into(),
        votes: !options.is_learner,
        proof: proof.into(),
        name: name.clone().unwrap_or_default(),
        host_name: host::name(),
        site: site.clone().unwrap_or_default(),
    };
    let answer = match options.is_witness {
        true => door.ask_as_witness(request).await,
        false => door.ask(request).await,
    };
    let answer = answer.map_err(|status| JoinError::Refused(status.message().to_owned()))?;
    if token.is_of(&answer.authority) { Ok(answer) } else { Err(JoinError::Answer) }
}
