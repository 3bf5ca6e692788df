//! `recover` lets this node continue alone, if the cluster does not continue elsewhere. `restore`
//! asks in the same way whether the backed-up cluster still runs.

use std::path::PathBuf;
use std::sync::Arc;

use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use watchword_cluster::{
    Credentials, Member, Options, RunningNode, SurvivingStore, Transport, node_name, running_nodes,
};
use watchword_core::State;
use watchword_core::node::NodeId;

use super::{NodeError, identity, options};
use crate::config::Config;
use watchword_base::clock;
use watchword_base::clock::rfc3339;
use watchword_keys::pki::{Authority, PrivateKey};
use watchword_keys::{Keyring, Owner};

/// Other nodes decide, so this node must not.
#[derive(Debug, thiserror::Error)]
pub enum RecoverRefusal {
    /// The majority is there.
    #[error(
        "recovery is not needed: {0} can still process sign-ins; start this node: watchword serve"
    )]
    Quorum(String),
    /// This node would complete a majority with a witness, whose log nobody can compare or recover.
    #[error(
        "recovery is not needed: this node and the reachable nodes form a quorum, and the \
         witness (node {0}) may have sign-ins and changes that this node is missing; start this \
         node: watchword serve. If sign-ins do not resume, stop the witness and run this \
         command again"
    )]
    WitnessQuorum(NodeId),
    /// Another survivor has continued alone before.
    #[error(
        "node {node} was already recovered{since}; to use its data, empty {data_dir} and rejoin \
         this node: watchword join {address}"
    )]
    Alone {
        /// The node.
        node: u64,
        /// Its address.
        address: String,
        /// The time at which it began, if the node says so.
        since: String,
        /// The directory of this node.
        data_dir: PathBuf,
    },
}

/// What the operator must know before `recover`.
pub struct Remains {
    /// The data of this node.
    pub store: SurvivingStore,
    /// Warnings about the other nodes that answer.
    pub warnings: Vec<String>,
    /// The nodes that could not be asked. They may be lost, or only cut off.
    pub silent: Vec<NodeId>,
}

/// Reads the data of this node, and asks the other nodes. Changes nothing.
///
/// # Errors
/// When there is no node, it runs, its store is damaged, or the cluster continues without it.
pub async fn remains(config: &Config) -> Result<Remains, NodeError> {
    let (identity, _) = identity(config).await?;
    let store = watchword_cluster::remains(&config.data_dir, identity.node).await?;
    let options = options(config, &identity)?;
    let found = running_nodes(&options, &store.others, &config.peers.search).await;
    let answers = |id: &NodeId| found.iter().any(|one| one.node == *id && one.answer.is_ok());
    let silent = store.others.iter().map(|other| other.id).filter(|id| !answers(id)).collect();
    let witness = witness_of_majority(identity.node, &store.voters, &found);
    let warnings = check_no_rival(config, options.epoch, found)?;
    match witness {
        Some(witness) => Err(RecoverRefusal::WitnessQuorum(witness).into()),
        None => Ok(Remains { store, warnings, silent }),
    }
}

/// A witness that votes and answers, if `me` and the nodes that answer are a majority of `voters`.
fn witness_of_majority(me: NodeId, voters: &[NodeId], found: &[RunningNode]) -> Option<NodeId> {
    let answering = || found.iter().filter(|one| one.answer.is_ok() && voters.contains(&one.node));
    let votes = answering().count() + usize::from(voters.contains(&me));
    let witness = answering().find(|one| one.is_witness)?;
    (votes * 2 > voters.len()).then_some(witness.node)
}

/// Fails if the cluster continues elsewhere. Otherwise returns what the operator must know about
/// the nodes that answer.
fn check_no_rival(
    config: &Config,
    epoch: u64,
    found: Vec<RunningNode>,
) -> Result<Vec<String>, RecoverRefusal> {
    let (mut deciding, mut warnings) = (Vec::new(), Vec::new());
    for RunningNode { node, address, is_witness, answer } in found {
        match answer {
            Ok(other) if other.alone_since.is_some() || other.epoch > epoch => {
                let since = other.alone_since.map(|since| format!(" at {}", rfc3339(since)));
                let (since, data_dir) = (since.unwrap_or_default(), config.data_dir.clone());
                return Err(RecoverRefusal::Alone { node, address, since, data_dir });
            }
            Ok(other) if other.decides => deciding.push(format!("node {node} at {address}")),
            Ok(_) if is_witness => warnings.push(format!(
                "the witness (node {node}) is running at {address} and may have sign-ins and \
                 changes that this node is missing: they will be lost unless you restore quorum \
                 instead"
            )),
            Ok(_) => warnings.push(format!(
                "node {node} is running at {address} and will stop when it detects the \
                 recovery; empty its data directory and rejoin it"
            )),
            Err(reason) => warnings.push(format!(
                "{address}, the address of node {node}, is reachable but cannot be queried \
                 ({reason}): make sure that node {node} is not running"
            )),
        }
    }
    if deciding.is_empty() {
        Ok(warnings)
    } else {
        Err(RecoverRefusal::Quorum(deciding.join(" and ")))
    }
}

/// The nodes of a backed-up cluster that still run, as far as they answer. They and the restored
/// cluster do not know of each other.
///
/// # Errors
/// When the backup's authority cannot be used.
pub(super) async fn still_running(
    config: &Config,
    keys: &Keyring,
    state: &State,
) -> Result<Vec<String>, NodeError> {
    let Some(authority) = state.nodes().authority() else { return Ok(Vec::new()) };
    let (cluster, now) = (authority.cluster, clock::now());
    let certificate: CertificateDer<'static> = authority.certificate.to_vec().into();
    let signer = keys.open(Owner::AuthorityKey(cluster), &authority.key)?;
    let signer = Authority::open(cluster, certificate.clone(), &signer)?;
    // The certificate of a node that never existed. That is enough to get an answer.
    let key = PrivateKey::generate()?;
    let credentials = Credentials {
        cluster,
        node: VISITOR,
        authority: certificate,
        certificate: signer.certify(&node_name(cluster, VISITOR), &key.public_key(), now)?,
        key: PrivateKeyDer::Pkcs8(key.pkcs8().to_vec().into()),
    };
    let options = Options {
        transport: Some(Transport::new(credentials)?),
        epoch: state.nodes().epoch(),
        ..Options::new(config.data_dir.clone(), VISITOR, Arc::new(clock::now))
    };
    let members = state.nodes().present();
    let members: Vec<_> =
        members.map(|(id, node)| Member { id, address: node.address.to_string() }).collect();
    let found = running_nodes(&options, &members, &[]).await;
    let running = found.into_iter().filter(|found| found.answer.is_ok());
    Ok(running.map(|found| format!("node {} at {}", found.node, found.address)).collect())
}

/// An id that no node has.
const VISITOR: NodeId = 0;

/// Makes this node, which must be stopped, the only one of its cluster.
///
/// # Errors
/// As [`remains`], or when the store cannot be written.
pub async fn recover(config: &Config) -> Result<(), NodeError> {
    let (identity, _) = identity(config).await?;
    Ok(watchword_cluster::recover(&config.data_dir, identity.node, clock::now()).await?)
}

#[cfg(test)]
mod tests {
    use watchword_cluster::RecoveryStatus;

    use super::*;

    const WITNESS: NodeId = 3;

    fn running(node: NodeId) -> RunningNode {
        let answer = Ok(RecoveryStatus { epoch: 0, decides: false, alone_since: None });
        RunningNode { node, address: String::new(), is_witness: node == WITNESS, answer }
    }

    #[test]
    fn a_witness_stands_in_the_way_only_while_it_is_part_of_a_majority() {
        let found = |voters: &[NodeId], answering: &[NodeId]| {
            let answering: Vec<_> = answering.iter().copied().map(running).collect();
            witness_of_majority(2, voters, &answering)
        };
        assert_eq!(found(&[1, 2, 3], &[3]), Some(WITNESS));
        assert_eq!(found(&[1, 2, 3, 4, 5], &[3, 4]), Some(WITNESS));
        assert_eq!(found(&[1, 2, 3, 4, 5], &[3]), None, "too few");
        assert_eq!(found(&[1, 3, 4], &[3]), None, "this node has no vote");
        assert_eq!(found(&[1, 2], &[1, 3]), None, "the witness has no vote");
        assert_eq!(found(&[1, 2, 3], &[1]), None, "the witness is silent");
    }
}
