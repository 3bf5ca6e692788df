//! The place where faults act: which hosts a nemesis may hit, and how long it waits for evidence.
//!
//! Faults may overlap, unless one prevents the end of another: no fault may start a node that
//! another fault has stopped. So a fault claims its nodes and clocks, and releases them in its
//! `stop`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};

use super::System;
use crate::lab::{Disk, Lab, process};
use crate::rng::Rng;
use crate::wait;

/// How long a nemesis waits for the effect of a fault.
const PROOF: Duration = Duration::from_secs(5);

/// Something that only one fault at a time may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Resource {
    /// The node and the disk of a host.
    Node(usize),
    /// The clock of a host.
    Clock(usize),
}

/// The target of a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// The leader.
    Leader,
    /// Any one node.
    One,
    /// As many as the cluster can lose.
    Minority,
    /// One more than the cluster can lose.
    Majority,
    /// All nodes.
    All,
}

/// The laboratory with the cluster in it.
pub struct Field<'a> {
    /// The laboratory.
    pub lab: &'a Lab,
    /// The cluster.
    pub system: &'a dyn System,
    /// Whether the clients have yet to make enough tries. A nemesis with a plan then adds faults,
    /// and a schedule is played again.
    pub needs_more: &'a (dyn Fn() -> bool + Sync),
    /// The claimed resources, and whether the member there may be lost.
    claims: Mutex<BTreeMap<Resource, bool>>,
    /// The hosts without power.
    dark: Mutex<BTreeSet<usize>>,
    /// A nemesis holds this while it waits for many nodes. Otherwise two of them could each get
    /// some nodes and wait for ever.
    gathering: Mutex<()>,
}

impl<'a> Field<'a> {
    /// Makes a field without faults.
    pub fn new(lab: &'a Lab, system: &'a dyn System) -> Self {
        Self {
            lab,
            system,
            needs_more: &|| false,
            claims: Mutex::default(),
            dark: Mutex::default(),
            gathering: Mutex::default(),
        }
    }

    /// Claims `resource` for one fault. Returns `false` if another fault has it.
    pub fn claim(&self, resource: Resource) -> bool {
        let mut claims = self.claims();
        let is_free = !claims.contains_key(&resource);
        if is_free {
            claims.insert(resource, false);
        }
        is_free
    }

    /// Claims the clock of `host` for one fault. Returns `false` if another fault has it, or if too
    /// few clocks would stay right: the cluster trusts the majority of the clocks, and guarantees
    /// nothing if that is wrong.
    pub fn claim_clock(&self, host: usize) -> bool {
        let mut claims = self.claims();
        let wrong = claims.keys().filter(|one| matches!(one, Resource::Clock(_))).count();
        let is_free = wrong < Target::Minority.size(self.lab.hosts())
            && !claims.contains_key(&Resource::Clock(host));
        if is_free {
            claims.insert(Resource::Clock(host), false);
        }
        is_free
    }

    /// Releases a claim.
    pub fn release(&self, resource: Resource) {
        self.claims().remove(&resource);
    }

    /// Claims running nodes as `target` demands, and waits some time if other faults have them. For
    /// a majority, or for all, it claims either enough nodes or none. Returns an empty list if
    /// there is no node to hit.
    pub fn claim_nodes(&self, target: Target, rng: &mut Rng) -> Vec<usize> {
        let wanted = target.size(self.lab.hosts());
        let is_large = matches!(target, Target::Majority | Target::All);
        let _gathering = is_large.then(|| locked(&self.gathering));
        let mut claimed = Vec::new();
        wait::holds(target.timeout(), || {
            let mut running: Vec<_> =
                (0..self.lab.hosts()).filter(|host| self.runs(*host)).collect();
            rng.shuffle(&mut running);
            if target == Target::Leader {
                let leader = self.system.leader();
                running.retain(|host| leader == Some(*host));
            }
            let free = running.into_iter().filter(|host| self.claim(Resource::Node(*host)));
            claimed.extend(free.take(wanted - claimed.len()));
            claimed.len() == wanted
        });
        if target.hit(claimed.len(), self.lab.hosts()) == 0 {
            claimed.drain(..).for_each(|host| self.release(Resource::Node(host)));
        }
        claimed.sort_unstable();
        claimed
    }

    /// Claims a member whose data or vote may be lost: a majority must be ready without it, and
    /// without the members that were claimed before for this reason. `None` if there is no such
    /// member, or no node says who the members are.
    pub fn claim_expendable(&self, rng: &mut Rng) -> Option<usize> {
        let mut members = self.system.members().ok()?;
        let voters = members.len();
        rng.shuffle(&mut members);
        let ready: BTreeSet<_> =
            (members.iter().copied()).filter(|host| self.system.is_ready(*host)).collect();
        members.retain(|host| self.runs(*host));
        let mut claims = self.claims();
        let is_spared = |host: &usize| claims.get(&Resource::Node(*host)) != Some(&true);
        let stay: Vec<_> = ready.into_iter().filter(is_spared).collect();
        let free = |host: &usize| {
            let others = stay.iter().filter(|other| *other != host).count();
            others > voters / 2 && !claims.contains_key(&Resource::Node(*host))
        };
        let host = members.iter().copied().find(free)?;
        claims.insert(Resource::Node(host), true);
        Some(host)
    }

    /// Cuts the power of hosts, all at the same moment, until it is
    /// [restored](Self::restore_power).
    ///
    /// # Errors
    /// When the kernel refuses. Even then none of the nodes runs any more.
    pub fn cut_power(&self, hosts: &[usize]) -> Result<()> {
        // Without power no node runs. So none may react to what its disk or the other nodes still
        // say during the cut.
        let mut result = self.halt(hosts);
        for host in hosts {
            // If the power was cut before, the disk has already lost its unsynced data.
            if result.is_ok() && self.dark().insert(*host) {
                result = self.lab.disk(*host).and_then(Disk::cut);
            }
        }
        for host in hosts {
            result = result.and(self.system.kill(*host));
        }
        result
    }

    /// Stops the nodes of hosts for good. Afterwards they can only be killed.
    ///
    /// # Errors
    /// When one does not stop.
    pub fn halt(&self, hosts: &[usize]) -> Result<()> {
        hosts.iter().filter_map(|host| self.system.pid(*host)).try_for_each(process::halt)
    }

    /// Restores the power of hosts, and returns how many journals had to be recovered. It skips
    /// hosts that have power.
    ///
    /// # Errors
    /// The first failure. The other hosts are tried, too, and those that fail stay without power.
    pub fn restore_power(&self, hosts: &[usize]) -> Result<u64> {
        let mut recovered = Ok(0);
        for host in hosts.iter().filter(|host| self.dark().contains(host)) {
            let mounted = self.lab.disk(*host).and_then(Disk::remount);
            let mounted = mounted.with_context(|| format!("the disk of {}", self.name(*host)));
            if mounted.is_ok() {
                self.dark().remove(host);
            }
            recovered = recovered.and_then(|count: u64| Ok(count + u64::from(mounted?)));
        }
        recovered
    }

    /// Starts nodes and releases the claims on them, even if they do not start.
    ///
    /// # Errors
    /// The first failure. The other nodes are started, too.
    pub fn restart(&self, hosts: &[usize]) -> Result<()> {
        let mut result = Ok(());
        for host in hosts {
            let started = self.system.start(*host);
            self.release(Resource::Node(*host));
            let started = started.with_context(|| format!("starting {}", self.name(*host)));
            result = result.and(started);
        }
        result
    }

    /// Waits until `count` is above 0, but not longer than a fault may take; returns the count.
    pub fn proof(&self, mut count: impl FnMut() -> u64) -> u64 {
        let mut seen = 0;
        wait::holds(PROOF, || {
            seen = count();
            seen > 0
        });
        seen
    }

    /// Like [`System::take_end`], after the node's disk has been repaired. A node needs a moment to
    /// act on a write that failed just before, so this waits for its end.
    ///
    /// # Errors
    /// When it cannot be killed.
    pub fn await_end(&self, host: usize) -> Result<bool> {
        wait::holds(PROOF, || self.system.pid(host).is_none());
        self.system.take_end(host)
    }

    /// Returns the name of a host in histories.
    pub fn name(&self, host: usize) -> String {
        self.lab.name(host).map_or_else(|_| format!("#{host}"), str::to_owned)
    }

    /// Returns the names of hosts in histories.
    pub fn names(&self, hosts: &[usize]) -> Vec<String> {
        hosts.iter().map(|host| self.name(*host)).collect()
    }

    fn runs(&self, host: usize) -> bool {
        self.system.pid(host).is_some()
    }

    fn dark(&self) -> MutexGuard<'_, BTreeSet<usize>> {
        locked(&self.dark)
    }

    fn claims(&self) -> MutexGuard<'_, BTreeMap<Resource, bool>> {
        locked(&self.claims)
    }
}

/// If a nemesis panics, it leaves nothing half done here, so the lock is still usable.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Target {
    /// How long to wait for a claim. Faults last some seconds.
    fn timeout(self) -> Duration {
        match self {
            Self::Leader | Self::One | Self::Minority => Duration::from_secs(5),
            Self::Majority | Self::All => Duration::from_secs(15),
        }
    }

    /// Returns how many of the `hit` nodes count. If the target is a majority or all, fewer nodes
    /// would be another fault, so none counts.
    pub(super) fn hit(self, hit: usize, hosts: usize) -> u64 {
        let is_whole = match self {
            Self::Leader | Self::One | Self::Minority => true,
            Self::Majority | Self::All => hit >= self.size(hosts),
        };
        if is_whole { hit as u64 } else { 0 }
    }

    /// Returns how many of `hosts` nodes this target has.
    fn size(self, hosts: usize) -> usize {
        match self {
            Self::Leader | Self::One => 1,
            Self::Minority => (hosts.saturating_sub(1) / 2).max(1),
            Self::Majority => hosts / 2 + 1,
            Self::All => hosts,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_minority_leaves_a_majority_and_a_majority_does_not() {
        for hosts in [3, 4, 5, 7] {
            let majority = hosts / 2 + 1;
            assert!(hosts - Target::Minority.size(hosts) >= majority);
            assert!(hosts - Target::Majority.size(hosts) < majority);
            assert_eq!(Target::All.hit(hosts - 1, hosts), 0);
            assert_eq!(Target::All.hit(hosts, hosts), hosts as u64);
            assert_eq!(Target::Minority.hit(1, hosts), 1);
        }
    }
}
