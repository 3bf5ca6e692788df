//! `serve` with a section `[bootstrap]`: a node without data founds or joins a cluster before it starts.
//!
//! [`watchword_bootstrap`] decides which. The work is that of `init` and `join`.

use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use tokio::net::TcpListener;
use watchword_base::error_chain::chain;
use watchword_base::{clock, connect};
use watchword_bootstrap::{Applicant, Invitation, Peer, Role, Secret, Step, WitnessPeer};
use watchword_keys::SecretFile;
use watchword_keys::pki::PkiError;

use super::setup_stage::{self, SetupCommand, Stage};
use super::{Naming, NodeError, StartupHealth, Witness, init, key_source, prepare_data_dir};
use crate::config::{BootstrapConfig, Config};
use crate::join::{self, JoinError, JoinOptions};

mod member;

pub(super) use member::Member;

const PAUSE: Duration = Duration::from_millis(500);
/// Each try to join leaves a token and an entry in the audit log.
const PAUSE_AFTER_JOIN: Duration = Duration::from_secs(10);
/// What the health check says meanwhile. The log has the reason.
const WAITING: &str = "waiting for the peers to form a cluster";
const WAITING_TO_JOIN: &str = "this node has no data, and waits to join its cluster";

/// Returns when the node has data. It does nothing without a section `[bootstrap]`.
///
/// # Errors
/// When something on this host is wrong. It waits for whatever depends on other nodes.
pub async fn create_node(config: &Config, health: &mut StartupHealth) -> Result<(), JoinError> {
    let Some(section) = &config.bootstrap else { return Ok(()) };
    let naming = Naming::configured(config);
    prepare_data_dir(config)?;
    let _lock = setup_stage::lock(&config.data_dir)?;
    match Stage::of(&config.data_dir)? {
        Stage::Made(Some(SetupCommand::Init)) => return Ok(init::quietly(config, &naming).await?),
        // The start reports an interrupted restore.
        Stage::Made(_) | Stage::Begun(SetupCommand::Restore) => return Ok(()),
        Stage::Empty | Stage::Begun(SetupCommand::Init | SetupCommand::Join) => {}
    }
    // Better now than after the cluster has removed the former node.
    naming.check()?;
    if config.node.witness {
        Witness::check_config(config).map_err(NodeError::from)?;
    } else {
        key_source(config)?;
    }
    let peer = peer(config, section)?;
    let waiting = if peer.role == Role::MayCreate { WAITING } else { WAITING_TO_JOIN };
    let applicant = Applicant::new(peer).map_err(PkiError::from)?;
    let address = config.peers.listen;
    let listener = TcpListener::bind(address).await.map_err(|source| NodeError::Bind {
        what: "peers",
        address: address.to_string(),
        source,
    })?;
    health.report(config.metrics.listen, waiting).await;
    // A task, because creating the node blocks this one at times.
    let answering = tokio::spawn(applicant.clone().serve(listener));
    let created = follow_steps(config, &naming, &applicant, waiting).await;
    answering.abort();
    // The node needs the port next.
    drop(answering.await);
    created
}

/// This node among its peers.
pub fn peer(config: &Config, section: &BootstrapConfig) -> Result<Peer, NodeError> {
    let full_secret = section.secret_file.as_deref().map(read_secret).transpose()?;
    let witness_secret = section.witness_secret_file.as_deref().map(read_secret).transpose()?;
    let (secret, witness_secret) = match (full_secret, witness_secret) {
        (Some(full), witness) if witness.as_ref() != Some(&full) => (full, witness),
        (None, Some(witness)) => (witness, None),
        _ => return Err(NodeError::SameSecrets),
    };
    let witness = section.witness.clone().zip(witness_secret);
    let role = if config.node.witness {
        Role::Witness
    } else {
        reason_to_join_only(config).map_or(Role::MayCreate, Role::JoinOnly)
    };
    Ok(Peer {
        address: config.peers.advertised(),
        peers: section.peers.clone(),
        secret,
        dial: connect::over_tcp(),
        role,
        cluster: config.node.cluster,
        witness: witness.map(|(address, secret)| WitnessPeer { address, secret }),
    })
}

/// Why the file forbids this node to create a cluster.
pub fn reason_to_join_only(config: &Config) -> Option<String> {
    if let Some(id) = config.node.cluster {
        return Some(format!("[node] cluster is {id}"));
    }
    if config.node.witness || config.node.is_learner() {
        return Some("[node] makes it a witness or a learner".to_owned());
    }
    let section = config.bootstrap.as_ref()?;
    if section.join_only {
        return Some("[bootstrap] join_only is set".to_owned());
    }
    let now = UNIX_EPOCH + Duration::from_millis(clock::now().0);
    let until = humantime::format_rfc3339_seconds(section.create_until.filter(|it| *it < now)?);
    Some(format!("it started after [bootstrap] create_until ({until})"))
}

fn read_secret(path: &Path) -> Result<Secret, NodeError> {
    Secret::parse(&SecretFile::read(path)?.key_material())
        .map_err(|source| NodeError::BootstrapSecret { path: path.to_owned(), source })
}

async fn follow_steps(
    config: &Config,
    naming: &Naming,
    applicant: &Applicant,
    waiting: &str,
) -> Result<(), JoinError> {
    let mut logged = String::new();
    loop {
        Stage::discard_begun(&config.data_dir)?;
        let (reason, pause) = match applicant.next_step().await.map_err(PkiError::from)? {
            Step::Found => {
                tracing::info!("all peers are empty; creating a new cluster");
                return Ok(init::quietly(config, naming).await?);
            }
            Step::Join { via, invitation } => {
                tracing::info!(via, "joining the cluster");
                match join_by(config, naming, &via, invitation).await {
                    Err(error @ (JoinError::Connect { .. } | JoinError::Refused(_))) => {
                        (chain(&error), PAUSE_AFTER_JOIN)
                    }
                    joined => return joined,
                }
            }
            Step::Wait(reason) => (reason, PAUSE),
        };
        if reason != logged {
            tracing::warn!(reason, "{waiting}");
            logged = reason;
        }
        tokio::time::sleep(pause).await;
    }
}

async fn join_by(
    config: &Config,
    naming: &Naming,
    via: &str,
    Invitation { token, name, site, is_learner }: Invitation,
) -> Result<(), JoinError> {
    let naming = naming.clone().or(Naming { name, site });
    let is_learner = if config.node.vote.is_some() { config.node.is_learner() } else { is_learner };
    let options = JoinOptions { naming, is_learner, is_witness: config.node.witness };
    join::join(config, via, &token.parse()?, &options).await
}
