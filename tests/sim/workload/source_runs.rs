//! Runs of a source that overlap at any nodes, as those of a deposed leader and its successor do.
//!
//! Each run reports another version of the same people, in two batches. They swap names from one
//! version to the next, and one of them has left.

use std::rc::Rc;
use std::time::Duration;

use anyhow::ensure;
use tokio::time::{sleep, timeout};
use watchword_cluster::Cluster;
use watchword_core::Applied;
use watchword_core::access::actor::Actor;
use watchword_core::command::{AddSource, BatchFence, EndRun, PutSource, SyncPeople};
use watchword_core::id::{ClientId, ObjectId, SourceId};
use watchword_core::sync::{Presence, RunReport, SourceKind, SourcePerson, SyncSource};
use watchword_core::user::Profile;
use watchword_core::user::name_index::FullName;

use crate::environment::distance::patience;
use crate::environment::host::Host;
use crate::workload::nas::RunFlags;

/// The source.
pub(crate) const SOURCE: SourceId = SourceId([0x5c; 16]);
/// How long a run may take.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Adds the source. It is a SCIM source, so that the nodes start no runs by themselves.
pub(crate) async fn add_source(cluster: &Cluster) -> anyhow::Result<()> {
    let source = SyncSource::new("staff".into(), SourceKind::Scim { client: ClientId(SOURCE.0) });
    let applied = cluster.propose(AddSource(PutSource { id: SOURCE, source }).into()).await?;
    ensure!(applied == Applied::Done, "{applied:?}");
    Ok(())
}

/// Starts two runs at a time, again and again. The invariant `whole_run` looks at what comes of it.
pub(crate) async fn run(
    hosts: Rc<Vec<Rc<Host>>>,
    flags: Rc<RunFlags>,
    seed: u64,
) -> turmoil::Result {
    let mut random = fastrand::Rng::with_seed(seed);
    loop {
        sleep(Duration::from_millis(random.u64(500..2_000))).await;
        let running: Vec<_> =
            hosts.iter().filter(|host| host.running.borrow().is_some()).cloned().collect();
        if running.is_empty() || flags.is_over.get() {
            continue;
        }
        let runs = [0, random.u64(0..30)].map(|delay_ms| {
            let (host, version) = (running[random.usize(0..running.len())].clone(), random.u64(..));
            async move {
                sleep(Duration::from_millis(delay_ms)).await;
                host.run(move |node| report(node.cluster, version)).await
            }
        });
        // Either may be superseded, or never answered.
        drop(timeout(patience(TIMEOUT), futures::future::join_all(runs)).await);
    }
}

/// Makes one run, whose cursor is the version. `None`: it has not come to its end.
async fn report(cluster: Cluster, version: u64) -> Option<()> {
    let run = cluster.state().source_status(SOURCE)?.ticket(version);
    let node = cluster.status().node_id;
    for numbers in [[0, 1], [2, 3]] {
        let batch = SyncPeople {
            source: SOURCE,
            fence: BatchFence::Run(run),
            actor: Actor::Node(node),
            seed: u128::from(version).to_be_bytes(),
            people: numbers
                .into_iter()
                .map(|number| person(number, version))
                .collect::<Option<_>>()?,
            leavers_to_come: 0,
            turnover_to_come: Vec::new(),
        };
        let Ok(Applied::Synchronised(_)) = cluster.propose(batch.into()).await else { return None };
    }
    let cursor = Some(version.to_string().into_bytes().into());
    let end = EndRun { source: SOURCE, run, node, report: RunReport::default(), cursor };
    cluster.propose(end.into()).await.ok().map(drop)
}

/// A person whose full name is the version.
fn person(number: u8, version: u64) -> Option<SourcePerson> {
    let place = u64::from(number).wrapping_add(version) % 4;
    let presence = if place == 0 { Presence::Gone } else { Presence::Active };
    Some(SourcePerson {
        names: vec![FullName::canonical(&format!("staff{place}")).ok()?],
        profile: Profile { full_name: version.to_string().into(), ..Profile::default() },
        ..SourcePerson::new(ObjectId([number; 16]), presence)
    })
}
