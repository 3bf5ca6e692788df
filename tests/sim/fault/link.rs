//! The faults of the links between hosts. Faults may overlap: the end of one does not end another.
//!
//! [`Links`] counts the faults of each link, and sets the simulated link by those that are left. A
//! cut overrides all others: a link that is cut neither holds messages nor loses some of them.

use std::collections::BTreeMap;
use std::time::Duration;

use turmoil::Sim;

use crate::environment::distance::Route;
use crate::environment::net::LATENCY_MIN;

/// How often a lossy link fails, for each message.
const FAIL_RATE: f64 = 0.02;

/// One direction of a link: the sender's and the receiver's host.
pub(crate) type Direction = (String, String);

/// A fault of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkFault {
    /// No message gets through.
    Cut,
    /// Messages are held back, in both directions.
    Held,
    /// Some messages are lost, in both directions.
    Lossy,
    /// A message takes up to this time, in both directions.
    Slow(Duration),
}

/// The links of all hosts.
pub(crate) struct Links {
    /// The longest time of a message on a link without faults, besides the distance.
    latency: Duration,
    /// The links by their two hosts, in order.
    links: BTreeMap<Direction, Link>,
}

#[derive(Default)]
struct Link {
    /// Faults of the direction from the first host to the second, and of the other direction.
    cuts: [usize; 2],
    held: usize,
    lossy: usize,
    slow: Vec<Duration>,
    /// The time of a message for the distance alone.
    delay: Duration,
    /// When a fault last began or ended.
    changed_at: Duration,
}

impl Links {
    /// Makes links without faults.
    pub(crate) fn new(latency: Duration) -> Self {
        Self { latency, links: BTreeMap::new() }
    }

    /// Lays `route` between two hosts.
    pub(crate) fn lay(&mut self, sim: &mut Sim<'_>, ends: Direction, route: Route) {
        route.lay(sim, &ends.0, &ends.1);
        self.change(sim, &[ends], |link, _| link.delay = route.round_trip / 2);
    }

    /// Whether the link between two hosts has carried every message since the time `since`.
    pub(crate) fn is_sound(&self, one: &str, other: &str, since: Duration) -> bool {
        let ends = (one.min(other).to_owned(), one.max(other).to_owned());
        self.links.get(&ends).is_none_or(|link| {
            link.changed_at <= since && (link.cuts, link.held, link.lossy) == ([0, 0], 0, 0)
        })
    }

    /// Adds `link_fault` to links.
    pub(crate) fn link_fault(
        &mut self,
        sim: &mut Sim<'_>,
        ways: &[Direction],
        link_fault: LinkFault,
    ) {
        self.change(sim, ways, |link, direction| match link_fault {
            LinkFault::Cut => link.cuts[direction] += 1,
            LinkFault::Held => link.held += 1,
            LinkFault::Lossy => link.lossy += 1,
            LinkFault::Slow(latency) => link.slow.push(latency),
        });
    }

    /// Removes `link_fault`, which [`Self::link_fault`] added to the same links.
    pub(crate) fn mend(&mut self, sim: &mut Sim<'_>, ways: &[Direction], link_fault: LinkFault) {
        self.change(sim, ways, |link, direction| match link_fault {
            LinkFault::Cut => link.cuts[direction] -= 1,
            LinkFault::Held => link.held -= 1,
            LinkFault::Lossy => link.lossy -= 1,
            LinkFault::Slow(latency) => {
                let position = link.slow.iter().position(|one| *one == latency);
                position.map(|position| link.slow.swap_remove(position));
            }
        });
    }

    fn change(&mut self, sim: &mut Sim<'_>, ways: &[Direction], change: impl Fn(&mut Link, usize)) {
        for (from, to) in ways {
            let (ends, direction) = match from < to {
                true => ((from.clone(), to.clone()), 0),
                false => ((to.clone(), from.clone()), 1),
            };
            let link = self.links.entry(ends.clone()).or_default();
            change(link, direction);
            link.changed_at = sim.elapsed();
            link.tell(sim, (&ends.0, &ends.1), self.latency);
        }
    }
}

impl Link {
    /// Sets the simulated link to the faults of this one.
    fn tell(&self, sim: &mut Sim<'_>, (one, other): (&str, &str), latency: Duration) {
        let is_cut = self.cuts.iter().any(|cuts| *cuts > 0);
        if self.held > 0 && !is_cut {
            sim.hold(one, other);
        } else {
            // First remove all faults in both directions; then add those that are left.
            sim.release(one, other);
            if self.cuts[0] > 0 {
                sim.partition_oneway(one, other);
            }
            if self.cuts[1] > 0 {
                sim.partition_oneway(other, one);
            }
        }
        let fails = self.lossy > 0 && self.held == 0 && !is_cut;
        sim.set_link_fail_rate(one, other, if fails { FAIL_RATE } else { 0.0 });
        let slowest = self.slow.iter().max().map_or(latency, |slow| latency.max(*slow));
        sim.set_link_latency(one, other, self.delay + LATENCY_MIN);
        sim.set_link_max_message_latency(one, other, self.delay + slowest);
    }
}

/// Returns all links between two groups, in both directions.
pub(crate) fn between(one: &[String], other: &[String]) -> Vec<Direction> {
    [towards(one, other), towards(other, one)].concat()
}

/// Returns all links from one group to another.
pub(crate) fn towards(from: &[String], to: &[String]) -> Vec<Direction> {
    let ways = from.iter().flat_map(|from| to.iter().map(move |to| (from.clone(), to.clone())));
    ways.collect()
}
