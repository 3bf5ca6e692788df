//! From the nodes' measurements to logins a second.
//!
//! Each limit is Little's law: what a node does for `n` logins at once, and in the time `t` for each, it
//! does for `n / t` logins a second.

use std::time::Duration;

use watchword_api::{CapacityKind, CapacityLimit};
use watchword_auth::NodeSpeed;
use watchword_core::id::DirectoryId;

/// A login at a busy node takes about so many times the processor time of a rehearsed decision. The
/// rest is the front, the sockets, Raft, the store, the archive, caches that miss, and a core that waits
/// while entries are applied. To check this, compare the estimate with `watchword bench radius`.
const WHOLE_LOGIN: u32 = 12;
/// Entries are written and applied one after the other, so further cores may add little. No benchmark
/// has had more than these.
const CORES_MAX: u64 = 2;
/// The logins that a node hands to the log as one batch. It may have several batches under way.
const BATCH: u64 = 1_024;

/// What logins need besides the log and the processor.
pub(super) struct Workload {
    /// The share of them whose password a node hashes.
    pub(super) hashed_percent: u64,
    /// The directories that they ask, each with its name and how many a node asks it at once.
    pub(super) directories: Vec<(DirectoryId, String, u64)>,
}

/// The limits, the lowest first, and the names of the directories that no node has timed.
pub(super) fn limits(work: &Workload, nodes: &[NodeSpeed]) -> (Vec<CapacityLimit>, Vec<String>) {
    let (mut limits, mut untimed) = (Vec::new(), Vec::new());
    if work.hashed_percent > 0 {
        let hashing = |node: &NodeSpeed| (node.cores, Some(node.comparison));
        limits.extend(limit(CapacityKind::Passwords, work.hashed_percent, nodes, hashing));
    }
    for (id, name, at_once) in &work.directories {
        let asking = |node: &NodeSpeed| {
            let timed = node.directories.iter().find(|(timed, _)| timed == id);
            (*at_once, timed.map(|(_, time)| *time))
        };
        match limit(CapacityKind::Directory, 100, nodes, asking) {
            Some(limit) => limits.push(CapacityLimit { directory: Some(name.clone()), ..limit }),
            None => untimed.push(name.clone()),
        }
    }
    limits.extend(limit(CapacityKind::Log, 100, nodes, |node| (BATCH, node.commit)));
    let deciding = |node: &NodeSpeed| {
        (node.cores.min(CORES_MAX), Some(node.decision.saturating_mul(WHOLE_LOGIN)))
    };
    // Each node applies each login, so the slowest sets the pace.
    let shared =
        |limit: CapacityLimit| CapacityLimit { per_second: limit.per_second_at_one_node, ..limit };
    limits.extend(limit(CapacityKind::Processor, 100, nodes, deciding).map(shared));
    limits.sort_by_key(|limit| limit.per_second);
    (limits, untimed)
}

/// A limit that each node has for itself. `measured` says for how many logins at once, and how long it
/// takes. A node that has not timed it counts like the slowest. `None`: no node has.
fn limit(
    kind: CapacityKind,
    percent: u64,
    nodes: &[NodeSpeed],
    measured: impl Fn(&NodeSpeed) -> (u64, Option<Duration>),
) -> Option<CapacityLimit> {
    let slowest = nodes.iter().filter_map(|node| measured(node).1).max()?;
    let rates = nodes.iter().map(|node| {
        let (at_once, time) = measured(node);
        let microseconds = time.unwrap_or(slowest).as_micros();
        let microseconds = u64::try_from(microseconds).unwrap_or(u64::MAX).max(1);
        (at_once.saturating_mul(100_000_000) / percent / microseconds, microseconds, at_once)
    });
    let rates: Vec<_> = rates.collect();
    let &(lowest, microseconds, at_once) = rates.iter().min()?;
    Some(CapacityLimit {
        kind,
        directory: None,
        per_second: two_digits(rates.iter().map(|(rate, ..)| rate).sum()),
        per_second_at_one_node: two_digits(lowest),
        microseconds,
        at_once,
        percent,
    })
}

/// More digits would claim a precision that the estimate does not have.
fn two_digits(number: u64) -> u64 {
    let unit = 10_u64.pow(number.max(10).ilog10() - 1);
    number / unit * unit
}

#[cfg(test)]
mod tests {
    use CapacityKind::{Directory, Log, Passwords, Processor};

    use super::*;

    const CORP: DirectoryId = DirectoryId([1; 16]);

    /// A node of two cores that has had logins, and one of eight that has had none.
    fn nodes() -> [NodeSpeed; 2] {
        let (ms, decision) = (Duration::from_millis, Duration::from_micros(120) / WHOLE_LOGIN);
        let idle = NodeSpeed { cores: 8, decision, comparison: ms(30), ..NodeSpeed::default() };
        let directories = vec![(CORP, ms(100))];
        [NodeSpeed { cores: 2, commit: Some(ms(200)), directories, ..idle.clone() }, idle]
    }

    fn rates(work: &Workload) -> Vec<(CapacityKind, u64, u64)> {
        let limits = limits(work, &nodes()).0.into_iter();
        limits.map(|limit| (limit.kind, limit.per_second, limit.per_second_at_one_node)).collect()
    }

    #[test]
    fn nodes_add_up_except_for_the_work_that_each_must_do() {
        let work = Workload { hashed_percent: 100, directories: vec![(CORP, "corp".into(), 4)] };
        assert_eq!(
            rates(&work),
            [
                (Directory, 80, 40),
                (Passwords, 330, 66),
                (Log, 10_000, 5_100),
                (Processor, 16_000, 16_000)
            ]
        );
    }

    #[test]
    fn passwords_count_as_far_as_logins_need_them() {
        let lowest = |hashed_percent| rates(&Workload { hashed_percent, directories: vec![] })[0];
        assert_eq!([lowest(10), lowest(0)], [(Passwords, 3_300, 660), (Log, 10_000, 5_100)]);
    }

    #[test]
    fn what_nobody_has_measured_is_not_guessed() {
        let directories = vec![(DirectoryId([2; 16]), "new".into(), 256)];
        let work = Workload { hashed_percent: 100, directories };
        assert_eq!(limits(&work, &nodes()).1, ["new"]);
        assert!(limits(&work, &[]).0.is_empty());
    }
}
