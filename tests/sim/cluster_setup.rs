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
use watchword_admin::cluster::member;
use watchword_base::clock;
use watchword_cluster::create_in_memory_from;
use watchword_core::command::{AdmitNode, CreateToken, EditNode, EnableFeature, Found, NodeChange};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::gap::{Gap, GapCause};
use watchword_core::id::TokenId;
use watchword_core::node::{Authority as Replicated, FOUNDER, NodeId, VotePolicy};
use watchword_core::restore::Restoration;
use watchword_core::{Applied, State};
use watchword_keys::certificate::provider;
use watchword_keys::config::KeySource;
use watchword_keys::pki::{Authority, PrivateKey};
use watchword_keys::{Keyring, Owner};

use crate::environment::host::{CLUSTER, Host, Identity};
use crate::maintenance::Backup;

/// The join token for all full nodes.
const TOKEN: TokenId = TokenId([1; 16]);
/// The join token for witnesses.
const WITNESS_TOKEN: TokenId = TokenId([2; 16]);

/// Where a node stands, and what it is there.
#[derive(Clone, Copy, Debug, Default)]
pub struct Placement {
    /// Its site.
    pub site: Option<&'static str>,
    /// Whether it votes.
    pub vote: VotePolicy,
    /// Whether it is a witness.
    pub is_witness: bool,
}

impl Placement {
    /// A full node at `site`.
    pub const fn at(site: &'static str) -> Self {
        Self { site: Some(site), vote: VotePolicy::Automatic, is_witness: false }
    }

    /// A witness at `site`.
    pub const fn witness(site: &'static str) -> Self {
        Self { is_witness: true, ..Self::at(site) }
    }
}

/// The authority that certifies nodes, and the data keys that the nodes get.
pub struct ClusterSetup {
    /// The feature level with which the cluster is founded: the newest, unless a test lowers it.
    pub feature_level: u32,
    authority: Authority,
    authority_key: PrivateKey,
    keys: Keyring,
    data_keys: Vec<u8>,
    /// The parent of the nodes' directories.
    pub(crate) dir: PathBuf,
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

    /// Makes the node on `host` the witness `node` of the cluster.
    ///
    /// # Errors
    /// When it cannot be certified.
    pub fn appoint_witness(&self, host: &Host, node: NodeId) -> anyhow::Result<()> {
        let dir = self.dir.join(format!("witness-{node}"));
        let identity = Identity::witness(node, PrivateKey::generate()?, &self.authority, dir)?;
        host.identity.replace(Some(Rc::new(identity)));
        Ok(())
    }

    /// Makes the empty `host` the first node of a cluster that is restored from `backup`.
    ///
    /// # Errors
    /// When its disk is not empty, or its files cannot be written.
    pub async fn restore(&self, host: &Host, backup: Backup) -> anyhow::Result<()> {
        let identity = self.identity(FOUNDER, &backup.data_keys)?;
        let found = self.founding(&identity.keyring()?, host.address())?;
        let mut saved = State::decode(&backup.state)?;
        let gap = Gap {
            cause: GapCause::Restore,
            last_known: backup.time.max(saved.time()),
            stopped_at: Some(clock::now()),
            noticed: clock::now(),
            doubts: Vec::new(),
            source: "backup".into(),
        };
        let restoration = Restoration {
            restored_to: clock::rfc3339(saved.time()).into(),
            gap,
            node: FOUNDER,
            address: found.address,
            public_key: found.public_key,
            authority: Some(found.authority),
            epoch_seen: 0,
        };
        saved.keep_history_from(u64::MAX);
        let mut state = saved.restored(backup.index, &restoration);
        state.take_records();
        state.keep_history_from(u64::MAX);
        let disk = host.disk.borrow().clone();
        let no_logs = &mut std::iter::empty();
        create_in_memory_from(&disk, FOUNDER, host.address(), backup.index, &state, no_logs)
            .await?;
        host.identity.replace(Some(Rc::new(identity)));
        Ok(())
    }

    pub(crate) fn identity(&self, node: NodeId, data_keys: &[u8]) -> anyhow::Result<Identity> {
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
        let builder = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()?;
        Ok(Arc::new(builder.with_no_client_auth().with_single_cert(chain, key)?))
    }

    /// Returns that certificate in PEM.
    pub fn certificate(&self) -> String {
        watchword_keys::certificate::pem("CERTIFICATE", self.authority.certificate())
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
            member::found(&node.admin, found).await?;
            ensure!(node.cluster.propose(EnableFeature { level }.into()).await? == Applied::Done);
            ensure!(node.cluster.propose(join_token(TOKEN).into()).await? == Applied::Done);
            Ok(())
        });
        made.await.context("the founder runs")?
    }
}

/// Makes the command that creates one of the two join tokens.
fn join_token(token: TokenId) -> CreateToken {
    let for_witness = token == WITNESS_TOKEN;
    let public_key = [100 + u8::from(for_witness)].into();
    CreateToken { token, public_key, for_ms: 24 * 60 * 60 * 1000, uses: 60, for_witness }
}

/// Gives the node on `founder` the site and the vote of `placement`.
///
/// # Errors
/// When it does not run, or refuses.
pub async fn place_founder(founder: &Host, placement: Placement) -> anyhow::Result<()> {
    let (site, vote) = (placement.site.map(Into::into), Some(placement.vote));
    let edit =
        EditNode { node: FOUNDER, change: NodeChange { site, vote, ..NodeChange::default() } };
    let edited = founder.run(async move |node| node.cluster.propose(edit.into()).await);
    ensure!(edited.await.context("the founder runs")?? == Applied::Done);
    Ok(())
}

/// Admits the node that will run on `host`; returns its id. `None`: the outcome is unknown, so ask
/// again.
///
/// # Errors
/// When it is refused.
pub async fn admit(at: &Host, host: &Host, start: u64) -> anyhow::Result<Option<NodeId>> {
    admit_as(at, host, start, Placement::default()).await
}

/// The same for a node that has a site or a fixed vote, or is a witness.
///
/// # Errors
/// When it is refused.
pub async fn admit_as(
    at: &Host,
    host: &Host,
    start: u64,
    placement: Placement,
) -> anyhow::Result<Option<NodeId>> {
    let Placement { site, vote, is_witness } = placement;
    let address = host.address();
    // This key is the same in every try, so that a repeated request gets the id that the first one
    // got.
    let public_key: Arc<[u8]> =
        format!("key of {} after {start} starts", host.name).as_bytes().into();
    let admitted = at.run(async move |node| {
        if is_witness && node.cluster.look(|state| state.nodes().token(WITNESS_TOKEN).is_none()) {
            node.cluster.propose(join_token(WITNESS_TOKEN).into()).await?;
        }
        let token = if is_witness { WITNESS_TOKEN } else { TOKEN };
        let admit = AdmitNode::new(token, address.into(), public_key);
        let admit = AdmitNode { site: site.map(Into::into), vote, is_witness, ..admit };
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
