//! Creates clusters: certifies nodes, gives them the data keys, and has them
//! admitted.

use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use argon2::{Algorithm, Argon2, Params, PasswordHasher, Version};
use data_encoding::HEXLOWER;
use rustls::ServerConfig;
use rustls::pki_types::PrivateKeyDer;
use sha2::{Digest, Sha256};
use tokio::time::sleep;
use watchword_base::clock;
use watchword_cluster::create_in_memory_from;
use watchword_core::command::{AdmitNode, CreateToken, EnableFeature, Found};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::id::TokenId;
use watchword_core::node::{Authority as Replicated, FOUNDER, NodeId};
use watchword_core::{Applied, State};
use watchword_keys::config::KeySource;
use watchword_keys::pki::{Authority, PrivateKey};
use watchword_keys::{Keyring, Owner};

use crate::host::{CLUSTER, Host, Identity};
use crate::maintenance::Backup;

/// The join token for all nodes.
const TOKEN: TokenId = TokenId([1; 16]);

/// The authority that certifies nodes, and the data keys that the nodes get.
pub struct ClusterSetup {
    /// The feature level with which the cluster is founded: the newest, unless a test lowers it.
    pub feature_level: u32,
    authority: Authority,
    authority_key: PrivateKey,
    keys: Keyring,
    data_keys: Vec<u8>,
    /// The parent of the nodes' directories.
    dir: PathBuf,
    appointed: Cell<u32>,
}

impl ClusterSetup {
    /// Makes a new authority and data key. It keeps their files in `dir`, which nothing else may
    /// use: a random name would depend on the names that others have drawn.
    ///
    /// # Errors
    /// When the files cannot be written.
    pub fn new(dir: &Path) -> anyhow::Result<Self> {
        let (authority, authority_key) = Authority::create(CLUSTER)?;
        let source = KeySource::File(dir.join("data.key"));
        let keys = Keyring::create(dir, &source)?;
        let in_force = *State::default().data_keys();
        let data_keys = keys.export(&in_force)?.to_vec();
        let (dir, appointed) = (dir.to_owned(), Cell::new(0));
        Ok(Self {
            feature_level: FEATURE_LEVEL,
            authority,
            authority_key,
            keys,
            data_keys,
            dir,
            appointed,
        })
    }

    /// Makes the node on `host` node `node` of the cluster.
    ///
    /// # Errors
    /// When the node's files cannot be written.
    pub fn appoint(&self, host: &Host, node: NodeId) -> anyhow::Result<()> {
        host.identity.replace(Some(Rc::new(self.identity(node, &self.data_keys)?)));
        Ok(())
    }

    /// Makes the empty `host` the first node of a cluster that is restored from `backup`.
    ///
    /// # Errors
    /// When its disk is not empty, or its files cannot be written.
    pub async fn restore(&self, host: &Host, backup: Backup) -> anyhow::Result<()> {
        let identity = self.identity(FOUNDER, &backup.data_keys)?;
        let found = self.founding(&identity.keyring()?, host.address())?;
        let state = State::decode(&backup.state)?.restored(clock::now(), &found);
        let disk = host.disk.borrow().clone();
        create_in_memory_from(&disk, FOUNDER, host.address(), backup.index, &state).await?;
        host.identity.replace(Some(Rc::new(identity)));
        Ok(())
    }

    fn identity(&self, node: NodeId, data_keys: &[u8]) -> anyhow::Result<Identity> {
        let key = PrivateKey::generate()?;
        self.appointed.set(self.appointed.get() + 1);
        let dir = self.dir.join(format!("identity-{}", self.appointed.get()));
        Identity::new(node, key, &self.authority, data_keys, dir)
    }

    /// The TLS configuration of providers and directories. The nodes recognise its certificate by
    /// the [`fingerprint`](Self::fingerprint).
    ///
    /// # Errors
    /// When TLS cannot use it.
    pub fn tls_config(&self) -> anyhow::Result<Arc<ServerConfig>> {
        let chain = vec![self.authority.certificate().clone()];
        let key = PrivateKeyDer::Pkcs8(self.authority_key.pkcs8().to_vec().into());
        Ok(Arc::new(ServerConfig::builder().with_no_client_auth().with_single_cert(chain, key)?))
    }

    /// Returns the SHA-256 digest of that certificate, in hexadecimal.
    pub fn fingerprint(&self) -> String {
        HEXLOWER.encode(&Sha256::digest(self.authority.certificate()))
    }

    /// Makes the first entry of the log.
    fn founding(&self, keys: &Keyring, address: String) -> anyhow::Result<Found> {
        let sealed = keys.seal(Owner::AuthorityKey(CLUSTER), self.authority_key.pkcs8())?;
        Ok(Found {
            authority: Replicated {
                cluster: CLUSTER,
                certificate: self.authority.certificate().to_vec().into(),
                key: sealed,
            },
            address: address.into(),
            public_key: PrivateKey::generate()?.public_key().into(),
        })
    }

    /// Creates the cluster on `founder`. Others may join from then on.
    ///
    /// # Errors
    /// When the founder does not start, or refuses.
    pub async fn found(&self, founder: &Host) -> anyhow::Result<()> {
        let found = self.founding(&self.keys, founder.address())?;
        wait_until(|| founder.running.borrow().is_some()).await?;
        let level = self.feature_level;
        let made = founder.run(async move |node| {
            node.admin.found(found).await?;
            ensure!(node.cluster.propose(EnableFeature { level }.into()).await? == Applied::Done);
            let token = CreateToken {
                token: TOKEN,
                public_key: [100].into(),
                for_ms: 24 * 60 * 60 * 1000,
                uses: 60,
                for_witness: false,
            }
            .into();
            ensure!(node.cluster.propose(token).await? == Applied::Done);
            Ok(())
        });
        made.await.context("the founder runs")?
    }
}

/// Admits the node that will run on `host`; returns its id. `None`: the outcome is unknown, so ask
/// again.
///
/// # Errors
/// When it is refused.
pub async fn admit(at: &Host, host: &Host, start: u64) -> anyhow::Result<Option<NodeId>> {
    let address = host.address();
    // This key is the same in every try, so that a repeated request gets the id that the first one
    // got.
    let public_key: Arc<[u8]> =
        format!("key of {} after {start} starts", host.name).as_bytes().into();
    let admitted = at.run(async move |node| {
        let admit = AdmitNode::new(TOKEN, address.into(), public_key);
        node.cluster.propose(admit.into()).await
    });
    match admitted.await {
        Some(Ok(Applied::Admitted(node))) => Ok(Some(node)),
        Some(Ok(Applied::Refused(refusal))) => bail!("a node is not admitted: {refusal}"),
        _ => Ok(None),
    }
}

/// Waits until `is_so` returns `true`.
///
/// # Errors
/// When that takes more than 20 s.
pub async fn wait_until(mut is_so: impl FnMut() -> bool) -> anyhow::Result<()> {
    for _ in 0..5_000 {
        if is_so() {
            return Ok(());
        }
        sleep(Duration::from_millis(4)).await;
    }
    bail!("it does not come about within 20 s")
}

/// Returns a hash that takes next to no time to check.
///
/// # Errors
/// When argon2 does not take the password.
pub fn cheap_hash(password: &str) -> anyhow::Result<String> {
    let params = Params::new(8, 1, 1, None).map_err(anyhow::Error::msg)?;
    let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, params);
    let hash = argon2.hash_password_with_salt(password.as_bytes(), b"salt of no matter");
    Ok(hash.map_err(|error| anyhow::anyhow!("{error}"))?.to_string())
}
