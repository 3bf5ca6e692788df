//! Offers connections to the voters that do not reach this node.
//!
//! A node does that from its join until every voter has reached it at its address, and then never
//! again: later, a node that is not at its address may be a copy. An operator can turn it on for
//! good.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{fs, io};

use openraft::alias::JoinHandleOf;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use tokio::sync::watch;
use watchword_base::error_chain::chain;

use super::leader_search;
use super::link::{Request, Signal, timed_out};
use crate::Cluster;
use crate::open::failed;
use crate::options::Options;
use crate::peer::listener::Door;
use crate::peer::socket::BoxedStream;
use crate::raft_types::{NodeId, TypeConfig};
use crate::storage::{self, OpenError};

/// Time between two pings while all is well. NAT forgets a silent connection after some minutes.
pub(super) const PING_PERIOD: Duration = Duration::from_secs(60);
/// Time after which a voter and this node check again whether the offers are needed.
pub(super) const RETRY_ADDRESS: Duration = Duration::from_secs(600);
/// Time between two attempts to connect to a voter while all else is well.
const RETRY_VOTER: Duration = Duration::from_secs(10);
/// Time between two looks at the cluster. If this node is not reached, it pings and connects so
/// often.
const TICK: Duration = Duration::from_millis(500);

/// The file with the voters at the time of the join: one line for each, with id and address. It
/// exists until all voters have reached this node.
const CONTACTS: &str = "contacts";

/// Members by id, with their addresses.
pub(super) type Addresses = BTreeMap<NodeId, String>;

/// Why this node offers connections.
#[derive(Clone)]
pub(crate) struct Offering {
    /// Where to offer them before the log names the voters.
    contacts: Addresses,
    /// The file of the contacts, if it decides whether to offer.
    file: Option<PathBuf>,
}

impl Cluster {
    /// Saves the `voters` and their addresses for a node that has just been admitted. Its log is
    /// empty, so it would not know where to offer connections.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn save_contacts(
        data_dir: &Path,
        voters: impl IntoIterator<Item = (NodeId, String)>,
    ) -> Result<(), OpenError> {
        let lines = voters.into_iter().map(|(id, address)| format!("{id} {address}\n"));
        storage::mark(&data_dir.join(CONTACTS), &lines.collect::<String>())
            .map_err(failed(data_dir))
    }
}

impl Offering {
    /// Returns `None` for a node that makes no offers.
    pub(crate) fn load(options: &Options) -> io::Result<Option<Self>> {
        let file = options.data_dir.join(CONTACTS);
        let contact = |line: &str| {
            let contact = line.split_once(' ');
            let contact =
                contact.and_then(|(id, address)| Some((id.parse().ok()?, address.into())));
            contact.ok_or_else(|| io::Error::other(format!("{} is damaged", file.display())))
        };
        let contacts: Addresses = match fs::read_to_string(&file) {
            Ok(text) => text.lines().map(contact).collect::<io::Result<_>>()?,
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Err(_) if options.outbound_only => Addresses::new(),
            Err(_) => return Ok(None),
        };
        Ok(Some(Self { contacts, file: (!options.outbound_only).then_some(file) }))
    }

    /// Keeps an offer open at each member that may call this node, as long as any needs it.
    pub(crate) async fn keep(self, door: &Door) {
        let cluster = &door.cluster;
        let mut tasks: BTreeMap<(NodeId, String), Task> = BTreeMap::new();
        let (found, leaders) = watch::channel(Addresses::new());
        let search = leader_search::keep(door.clone(), self.contacts.clone(), found);
        let _search = Task(TypeConfig::spawn(search));
        while cluster.fault().is_none() {
            let known = callers(cluster);
            let mut callers = known.clone().unwrap_or_else(|| self.contacts.clone());
            callers.extend(leaders.borrow().clone());
            tasks.retain(|(node, address), _| callers.get(node) == Some(address));
            for caller in callers {
                tasks.entry(caller).or_insert_with_key(|(node, address)| {
                    let task = offer_to(door.clone(), *node, address.clone(), self.file.is_none());
                    Task(TypeConfig::spawn(task))
                });
            }
            let is_there = |node: &NodeId| tasks.keys().any(|(caller, _)| caller == node);
            cluster.inner.holders.all().retain(is_there);
            if let Some(file) = &self.file
                && known.is_some()
                && tasks.values().all(|task| task.0.is_finished())
            {
                return forget(file);
            }
            TypeConfig::sleep(TICK).await;
        }
    }
}

/// The full nodes that hold an offer of this node because they do not reach it. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Holders(Arc<Mutex<BTreeSet<NodeId>>>);

impl Holders {
    /// Whether there is any.
    pub(crate) fn exist(&self) -> bool {
        !self.all().is_empty()
    }

    fn all(&self) -> MutexGuard<'_, BTreeSet<NodeId>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A task that ends when this is dropped.
struct Task(JoinHandleOf<TypeConfig, ()>);

impl Drop for Task {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// The other members that call this node by themselves: the voters, and all if this node leads.
/// `None` while its log ends before its own admission.
pub(super) fn callers(cluster: &Cluster) -> Option<Addresses> {
    let me = cluster.inner.node_id;
    let metrics = cluster.inner.raft.server_metrics().borrow_watched().clone();
    let membership = metrics.membership_config.membership();
    membership.get_node(&me)?;
    let leads = metrics.current_leader == Some(me);
    let calls = |id: NodeId| id != me && (leads || membership.voter_ids().any(|voter| voter == id));
    let callers = membership.nodes().filter(|(id, _)| calls(**id));
    Some(callers.map(|(id, node)| (*id, node.addr.clone())).collect())
}

fn forget(file: &Path) {
    if let Err(error) = fs::remove_file(file)
        && error.kind() != io::ErrorKind::NotFound
    {
        tracing::warn!(%error, "cannot remove {}", file.display());
    }
}

/// How an offer has ended.
enum End {
    Taken(BoxedStream),
    Needless,
    Duplicate,
}

/// Offers one connection after the other to `node`. Returns when `node` needs none, unless this
/// node offers them `for_good`.
async fn offer_to(door: Door, node: NodeId, address: String, for_good: bool) {
    let cluster = &door.cluster;
    loop {
        match offer(&door, node, &address).await {
            Ok(End::Taken(stream)) => door.admit_offered(stream),
            Ok(End::Needless) => {
                cluster.inner.holders.all().remove(&node);
                if !for_good {
                    return;
                }
                pause(cluster, RETRY_ADDRESS).await;
            }
            Ok(End::Duplicate) => {
                cluster.inner.survey.note_duplicate(&address);
                // To return would say that `node` reaches this process.
                return std::future::pending().await;
            }
            Err(error) => {
                tracing::debug!(node, error = chain(&error), "cannot offer a connection");
                pause(cluster, RETRY_VOTER).await;
            }
        }
    }
}

/// Offers one connection, and keeps it alive until `node` takes or declines it.
async fn offer(door: &Door, node: NodeId, address: &str) -> io::Result<End> {
    let (cluster, timeout) = (&door.cluster, door.cluster.timeouts().to_connect());
    let mut link = match door.link_to(node, address).await {
        Err(error) if is_older_release(&error) => return Ok(End::Needless),
        secured => secured?,
    };
    let is_witness = cluster.is_witness(node);
    link.ask(Request::Offer { instance: cluster.inner.instance }).await?;
    let mut has_pinged = false;
    loop {
        let silence = async {
            if has_pinged {
                TypeConfig::sleep(timeout).await;
            } else {
                pause(cluster, PING_PERIOD).await;
            }
        };
        let signal = tokio::select! {
            biased;
            signal = link.receive() => Some(signal?),
            () = silence => None,
        };
        match signal {
            None if has_pinged => return Err(timed_out(())),
            None => {
                link.send(Signal::Ping).await?;
                has_pinged = true;
            }
            Some(Signal::Pong) => has_pinged = false,
            // What a witness says has no effect on this node's place in the cluster.
            Some(Signal::Parked) if is_witness => {}
            Some(Signal::Parked) => {
                cluster.inner.holders.all().insert(node);
            }
            Some(Signal::Take) => return link.release().await.map(End::Taken),
            Some(Signal::Needless) => return Ok(End::Needless),
            Some(Signal::Duplicate) if !is_witness => return Ok(End::Duplicate),
            Some(other) => return Err(other.unexpected()),
        }
    }
}

/// Whether the handshake has failed because the other node knows no offers.
fn is_older_release(error: &io::Error) -> bool {
    let alert = rustls::AlertDescription::NoApplicationProtocol;
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref::<rustls::Error>());
    cause == Some(&rustls::Error::AlertReceived(alert))
}

/// Waits for `time`, or only for a moment if a member does not reach this node.
async fn pause(cluster: &Cluster, time: Duration) {
    let end = TypeConfig::now() + time;
    loop {
        TypeConfig::sleep(TICK).await;
        let is_in_contact = cluster.in_contact(&cluster.inner.raft.metrics().borrow_watched());
        if !is_in_contact || cluster.inner.survey.unreached().is_some() || TypeConfig::now() >= end
        {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::time::Timestamp;

    use super::*;

    #[test]
    fn a_node_offers_from_its_join_until_it_was_reached_or_because_it_is_told_to() {
        let dir = tempfile::tempdir().expect("a directory");
        let mut options = Options::new(dir.path(), 4, Arc::new(|| Timestamp(0)));
        let load = |options: &Options| Offering::load(options).expect("readable");
        assert!(load(&options).is_none());

        let contacts = Addresses::from([(1, "one:7400".into()), (2, "[::1]:7400".into())]);
        Cluster::save_contacts(dir.path(), contacts.clone()).expect("saved");
        let joined = load(&options).expect("it offers");
        assert_eq!(joined.contacts, contacts);
        forget(&joined.file.expect("the file decides"));
        assert!(load(&options).is_none());

        options.outbound_only = true;
        assert!(load(&options).is_some_and(|told| told.file.is_none()));
        fs::write(dir.path().join(CONTACTS), "one").expect("written");
        assert!(Offering::load(&options).is_err());
    }
}
