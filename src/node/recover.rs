//! `recover` lets this node continue alone, if the cluster does not continue elsewhere.

use std::path::PathBuf;
use std::time::Duration;

use tokio::time::timeout;
use watchword_admin::backup::writer::read_journals;
use watchword_backup::journal::Position;
use watchword_backup::{Folder, FolderThread};
use watchword_base::clock::rfc3339;
use watchword_cluster::{RunningNode, SurvivingStore, running_nodes};
use watchword_core::gap::Gap;
use watchword_core::node::NodeId;
use watchword_core::time::Timestamp;
use watchword_keys::Keyring;

use super::{NodeError, declare_move, identity, options};
use crate::config::Config;

/// How long the backup folder may take to answer.
const FOLDER_TIMEOUT: Duration = Duration::from_secs(10);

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
    /// A restore would lose less.
    #[error(
        "the backups in {folder} have changes up to {until} that this node is missing; move its \
         data directory away and run: watchword restore {folder} --lost-nodes all"
    )]
    BackupsAhead {
        /// The backup folder.
        folder: PathBuf,
        /// The time of those changes.
        until: String,
    },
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
    /// This node has everything up to this time.
    pub last_known: Timestamp,
}

/// Reads the data of this node, and asks the other nodes. Changes nothing.
///
/// # Errors
/// When there is no node, it runs, its store is damaged, or the cluster continues without it.
pub async fn remains(config: &Config) -> Result<Remains, NodeError> {
    let (identity, keys) = identity(config).await?;
    let store = watchword_cluster::remains(&config.data_dir, identity.node).await?;
    let options = options(config, &identity)?;
    let found = running_nodes(&options, &store.others, &config.peers.search).await;
    let answers = |id: &NodeId| found.iter().any(|one| one.node == *id && one.answer.is_ok());
    let silent = store.others.iter().map(|other| other.id).filter(|id| !answers(id)).collect();
    let witness = witness_of_majority(identity.node, &store.voters, &found);
    let mut warnings = check_no_rival(config, options.epoch, found)?;
    if let Some(witness) = witness {
        return Err(RecoverRefusal::WitnessQuorum(witness).into());
    }
    let last_known = compare_with_backups(config, &keys, &store, &mut warnings).await?;
    Ok(Remains { store, warnings, silent, last_known })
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

/// Refuses if the backup folder has changes that `store` lacks. Otherwise returns the time up to which the
/// store is complete.
pub(crate) async fn compare_with_backups(
    config: &Config,
    keys: &Keyring,
    store: &SurvivingStore,
    warnings: &mut Vec<String>,
) -> Result<Timestamp, RecoverRefusal> {
    let folder = config.backup_folder();
    let own = Position::of(store.last.0, &store.state);
    let thread = FolderThread::new(Folder::at(folder.clone()));
    let reading =
        timeout(FOLDER_TIMEOUT, read_journals(&thread, &store.state, keys, |_| true)).await;
    let spans =
        reading.unwrap_or_else(|_| Err("it is not responding".to_owned())).unwrap_or_else(|why| {
            warnings
                .push(format!("the backups in {} may have later changes: {why}", folder.display()));
            Vec::new()
        });
    let mut complete_until = own.time;
    for end in spans.into_iter().map(|(_, span)| span.end) {
        let Position { epoch, index, records, digest, time } = end.position;
        if (epoch, records, digest) == (own.epoch, own.records, own.digest) {
            complete_until = complete_until.max(end.complete_until);
        } else if (epoch, records) >= (own.epoch, own.records)
            || (epoch == own.epoch && index >= own.index)
        {
            return Err(RecoverRefusal::BackupsAhead { folder, until: rfc3339(time) });
        }
    }
    Ok(complete_until)
}

/// Makes this node, which must be stopped, the only one of its cluster, and closes `gap`.
///
/// # Errors
/// As [`remains`], or when the store cannot be written.
pub async fn recover(config: &Config, gap: Gap) -> Result<(), NodeError> {
    let (identity, _) = identity(config).await?;
    watchword_cluster::recover(&config.data_dir, identity.node, gap).await?;
    // The gap covers it if the directory is a copy.
    declare_move(config)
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
