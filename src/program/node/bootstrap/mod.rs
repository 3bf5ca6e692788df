//! `serve` with a section `[bootstrap]`: a node without data founds or joins a cluster before it starts.
//!
//! [`watchword_bootstrap`] decides which. The work is that of `init` and `join`.

use std::time::Duration;

use tokio::net::TcpListener;
use watchword_base::connect;
use watchword_base::error_chain::chain;
use watchword_bootstrap::{Applicant, Invitation, Peer, Secret, Step};
use watchword_keys::pki::PkiError;
use watchword_keys::read_private;

use super::setup_stage::{self, SetupCommand, Stage};
use super::{Naming, NodeError, StartupHealth, init, key_source, prepare_data_dir};
use crate::config::{BootstrapConfig, Config};
use crate::join::{self, JoinError, JoinOptions};

mod member;

pub(super) use member::Member;

const PAUSE: Duration = Duration::from_millis(500);
/// Each try to join leaves a token and an entry in the audit log.
const PAUSE_AFTER_JOIN: Duration = Duration::from_secs(10);
/// What the health check says meanwhile. The log has the reason.
const WAITING: &str = "waiting for the peers to form a cluster";

/// Returns when the node has data. It does nothing without a section `[bootstrap]`.
///
/// # Errors
/// When something on this host is wrong. It waits for whatever depends on other nodes.
pub(crate) async fn create_node(
    config: &Config,
    health: &mut StartupHealth,
) -> Result<(), JoinError> {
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
    key_source(config)?;
    let applicant = Applicant::new(peer(config, section)?).map_err(PkiError::from)?;
    let address = config.peers.listen;
    let listener = TcpListener::bind(address).await.map_err(|source| NodeError::Bind {
        what: "peers",
        address: address.to_string(),
        source,
    })?;
    health.report(config.metrics.listen, WAITING).await;
    // A task, because creating the node blocks this one at times.
    let answering = tokio::spawn(applicant.clone().serve(listener));
    let created = follow_steps(config, &naming, &applicant).await;
    answering.abort();
    // The node needs the port next.
    drop(answering.await);
    created
}

/// This node among its peers.
pub(crate) fn peer(config: &Config, section: &BootstrapConfig) -> Result<Peer, NodeError> {
    let path = &section.secret_file;
    let secret = Secret::parse(&read_private(path)?)
        .map_err(|source| NodeError::BootstrapSecret { path: path.clone(), source })?;
    let (address, peers) = (config.peers.advertised(), section.peers.clone());
    Ok(Peer { address, peers, secret, dial: connect::over_tcp() })
}

async fn follow_steps(
    config: &Config,
    naming: &Naming,
    applicant: &Applicant,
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
            tracing::warn!(reason, "{WAITING}");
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
    let options = JoinOptions { naming, is_learner, is_witness: false };
    join::join(config, via, &token.parse()?, &options).await
}
