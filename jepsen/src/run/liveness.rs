//! What must be true again after the faults.
//!
//! A cluster that loses nothing, but never serves again, is useless. So a clock starts when the
//! faults are over, while the run still repairs everything. It stops when every node is ready, all
//! nodes vote, and each has served a new write. Then all nodes must reach the same state.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use serde_json::json;

use crate::checker::{Finding, Validity};
use crate::db::{Db, Position, Timing};
use crate::history::{Event, Kind, NEMESIS};
use crate::nemesis::{Field, System, schedule};
use crate::wait;
use crate::workload::Stage;

/// How long clients continue to use a cluster that is healthy again.
const CALM: Duration = Duration::from_secs(5);
/// How often a node that ends at once is started again, and the pause before.
const RESTARTS_MAX: usize = 3;
const RESTART_PAUSE: Duration = Duration::from_secs(1);
/// How long the nodes may still write entries after the clients have stopped.
const SETTLING_MAX: Duration = Duration::from_secs(300);

/// Records that the faults are over, and that the repair begins.
pub(super) fn begin_healing(stage: &Stage<'_>) -> Instant {
    stage.recorder.record(Event::new(NEMESIS, Kind::Info, crate::fault::HEAL));
    Instant::now()
}

/// Repairs everything that is still broken, and waits until the cluster is healthy. The clients
/// continue meanwhile.
pub(super) fn heal(
    stage: &Stage<'_>,
    field: &Field<'_>,
    begun: Instant,
    timeout: Duration,
) -> Finding {
    let finding = recovered("healed", stage, make_right(field), begun, timeout);
    stage.phase.wait(CALM);
    finding
}

/// Does the same after all nodes lost their power.
pub(super) fn come_back(stage: &Stage<'_>, field: &Field<'_>, timeout: Duration) -> Finding {
    // No client asks any more. So there is no first answer to wait for, and no `heal` from which to
    // count.
    let begun = Instant::now();
    recovered("came back", stage, make_right(field), begun, timeout)
}

/// Repairs everything. If a node does not start, this tries again a few times, as a service manager
/// does.
fn make_right(field: &Field<'_>) -> Result<()> {
    let mut made_right = schedule::heal(field);
    for _ in 0..RESTARTS_MAX {
        if made_right.is_err() {
            wait::pause(RESTART_PAUSE);
            made_right = schedule::heal(field);
        }
    }
    made_right
}

fn recovered(
    name: &str,
    stage: &Stage<'_>,
    made_right: Result<()>,
    begun: Instant,
    timeout: Duration,
) -> Finding {
    let right = made_right.and_then(|()| {
        // A node that catches up makes progress. The entries that clients add from now on do not
        // count, or a node that never gets ready would be waited for without end.
        let newest = applied(stage.db).max();
        let progress = || applied(stage.db).map(|index| Some(index).min(newest)).min();
        wait::while_progressing(timeout, progress, || is_right(stage))
    });
    let right = right.and_then(|()| fresh_writes(name, stage));
    let seconds = begun.elapsed().as_secs_f64();
    match right {
        Ok(()) => {
            let summary = format!(
                "all {} nodes were ready, voted and served a fresh write {seconds:.1} s after",
                stage.db.size()
            );
            Finding::harness(name, Validity::Valid, summary)
                .figure("seconds", (seconds * 10.0).round() / 10.0)
        }
        Err(error) => Finding::harness(name, Validity::Invalid, format!("{error:#}")),
    }
}

/// The last entry that each node has applied; 0 for a node that does not answer.
fn applied(db: &Db) -> impl Iterator<Item = u64> {
    (0..db.size()).map(|host| db.applied(host).unwrap_or(0))
}

/// Checks that all nodes vote and are ready.
fn is_right(stage: &Stage<'_>) -> Result<()> {
    let db = stage.db;
    (0..db.hosts()).try_for_each(|host| db.ready(host))?;
    let voters = db.members()?.len();
    if voters != db.hosts() {
        bail!("{voters} of {} nodes vote", db.hosts());
    }
    Ok(())
}

/// Adds a user at each node.
fn fresh_writes(name: &str, stage: &Stage<'_>) -> Result<()> {
    for host in 0..stage.db.size() {
        let node = stage.db.name(host);
        let user = format!("fresh-{}-{node}", name.replace(' ', "-"));
        let written = stage.db.admin(host)?.without_timeout().run(&["user", "add", &user])?;
        if let Some(error) = written.error() {
            bail!("{node} serves no write: {error}");
        }
    }
    Ok(())
}

/// Checks that no node ended, or refused to start or to stop, except because of a fault.
pub(super) fn undisturbed(db: &Db) -> Finding {
    let surprises = db.surprises();
    let validity = if surprises.is_empty() { Validity::Valid } else { Validity::Invalid };
    let summary = match validity {
        Validity::Valid => "no node ended by itself, all stores opened, and all stopped".to_owned(),
        _ => surprises.join("; "),
    };
    Finding::harness("nodes", validity, summary)
}

/// Waits until all nodes have the same state at the same index, and have also found that
/// themselves. Records the digest of each node.
pub(super) fn compare(stage: &Stage<'_>, timeout: Duration) -> Finding {
    let equal = settle(stage.db, timeout).and_then(|index| {
        compare_lists(stage, index, timeout)?;
        Ok(index)
    });
    let positions = stage.db.positions();
    let differs = positions.iter().flatten().find_map(|position| position.differs_at);
    match (equal, differs) {
        (_, Some(index)) => {
            let summary = format!("the cluster itself saw states differ at entry {index}");
            Finding::harness("equal", Validity::Invalid, summary)
        }
        (Err(error), None) => Finding::harness("equal", Validity::Invalid, format!("{error:#}")),
        (Ok(index), None) => {
            let summary = format!("all nodes hold the same at entry {index}");
            Finding::harness("equal", Validity::Valid, summary)
        }
    }
}

/// Waits until all nodes have applied the same entries. Returns the index of the last.
fn settle(db: &Db, timeout: Duration) -> Result<u64> {
    // Logins that nobody has answered still end by entries of their own. A cluster that never
    // stops writing must not be waited for without end.
    let begun = Instant::now();
    let progress = || (begun.elapsed() < SETTLING_MAX).then(|| applied(db).sum::<u64>());
    wait::while_progressing(timeout, progress, || common_index(db))
}

fn common_index(db: &Db) -> Result<u64> {
    let positions: Vec<Position> = db.positions().into_iter().collect::<Result<_>>()?;
    let index = positions.first().context("there is no node")?.index;
    for (host, position) in positions.iter().enumerate() {
        let node = db.name(host);
        if position.index != index {
            bail!("{node} is at entry {}, {} at {index}", position.index, db.name(0));
        }
        // The product's own comparison covers everything that a node has. No client writes any
        // more, so the last entry is such a comparison. By default it comes only once a minute, too
        // late to wait.
        if db.timing() == Timing::Hurried && position.equal_at < Some(index) {
            bail!("{node} has not seen that all are equal at entry {index}");
        }
    }
    Ok(index)
}

/// Waits until all nodes list the same, and records the digests that it has read last.
fn compare_lists(stage: &Stage<'_>, index: u64, timeout: Duration) -> Result<()> {
    let mut digests: Vec<String> = Vec::new();
    let equal = wait::until(timeout, || {
        digests = stage.db.digests().into_iter().collect::<Result<_>>()?;
        ensure!(digests.windows(2).all(|pair| pair.first() == pair.last()), "{digests:?} differ");
        Ok(())
    });
    let process = stage.recorder.new_process();
    for (host, digest) in digests.iter().enumerate() {
        let event = Event {
            node: Some(stage.db.name(host).to_owned()),
            via: Some("cli".to_owned()),
            ..Event::new(process, Kind::Invoke, "digest")
        };
        let begun = stage.recorder.record(event);
        let value = json!({ "index": index, "digest": digest });
        stage.recorder.record(Event { value, ..begun.completed(Kind::Ok) });
    }
    equal
}
