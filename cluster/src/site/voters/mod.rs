//! Who should vote.
//!
//! For each number of voters, the nodes are taken in the order of [`seniority`], but no more from
//! one site than the others could do without. The sets that result are compared: first by their
//! [`Weakness`], then by whether their majority is near, then by how many nodes may fail.
//!
//! The aim is to survive the loss of any *one* site. To survive two, the votes would have to leave
//! the data centres for the branches.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use watchword_core::limits::VOTERS_MAX;
use watchword_core::node::VotePolicy;

use super::distance::to_majority;
use super::{NodeFacts, Place};
use crate::raft_types::NodeId;

/// A sole voter would hold the only copy of what it has answered. So up to this many nodes vote,
/// even if fewer would survive the loss of one more site.
const VOTERS_MIN: usize = 3;
/// A distance is far if it is more than twice another one, and this much.
const MARGIN: Duration = Duration::from_millis(20);

/// How firmly the present voters hold their votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tenure {
    /// They keep them, unless they must not vote any more.
    Fixed,
    /// They win ties. Those that are down count as dead.
    Firm,
    /// The same, but they also give way to nodes that are much nearer.
    Loose,
}

/// The nodes that should vote. A learner is considered only if it is up. `None` if no full node can.
pub(crate) fn choose(nodes: &[NodeFacts], tenure: Tenure) -> Option<BTreeSet<NodeId>> {
    let is_eligible =
        |node: &&NodeFacts| node.vote != VotePolicy::Never && (node.is_voter || node.is_up);
    let mut ranked: Vec<_> = nodes.iter().filter(is_eligible).collect();
    ranked.sort_by_cached_key(|node| seniority(node, nodes, tenure));
    let election = Election { ranked, tenure };
    let first = &election.ranked.first()?.place;
    let chosen = match election.ranked.iter().all(|node| node.place == *first && !node.is_witness) {
        // There is nothing to balance, so all vote that can.
        true => election.fill(VOTERS_MAX, Some(first)),
        false => election.best()?,
    };
    is_valid(&chosen).then(|| chosen.iter().map(|node| node.id).collect())
}

/// The order in which nodes get a vote: less is earlier.
fn seniority(node: &NodeFacts, all: &[NodeFacts], tenure: Tenure) -> impl Ord + use<> {
    // A witness was set up for its vote. But beside a full node, that one is the better voter.
    let has_neighbour = || all.iter().any(|other| !other.is_witness && other.place == node.place);
    let kind = match node.is_witness {
        true if has_neighbour() => 2,
        true => 0,
        false => 1,
    };
    let distance = node.leader_distance.unwrap_or(Duration::MAX);
    let claim = match tenure {
        Tenure::Fixed | Tenure::Firm => (!node.is_voter, distance),
        Tenure::Loose if node.is_voter => (false, distance),
        Tenure::Loose => (false, far_from(distance)),
    };
    (
        (node.vote != VotePolicy::Always, !has_seat(node, tenure)),
        (!node.is_up, kind, node.is_outbound_only),
        (Reverse(node.priority), !node.is_preferred),
        (!node.is_leader, claim, node.id),
    )
}

/// Whether `node` votes wherever it stands.
fn has_seat(node: &NodeFacts, tenure: Tenure) -> bool {
    node.vote == VotePolicy::Always || (tenure == Tenure::Fixed && node.is_voter)
}

fn far_from(distance: Duration) -> Duration {
    distance.saturating_mul(2).saturating_add(MARGIN)
}

/// Voters, in the order of their seniority.
type Voters<'a> = Vec<&'a NodeFacts>;

/// What is wrong with a set of voters, the worst first: less is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Weakness {
    /// Nodes that should always vote, and voters that should stay, which are left out.
    missing_seats: (usize, usize),
    missing_copies: usize,
    lacks_quorum: bool,
    /// Sites that the others cannot do without, even when all are up. This comes before the present
    /// state: a site that had a majority could commit alone, and lose it all in a fire.
    vital_sites: usize,
    /// Sites that the others cannot do without now.
    vital_sites_now: usize,
    /// If one site must have the majority, it should be the preferred one.
    preferred_site_is_minority: bool,
}

/// The nodes that can vote, in the order of their seniority.
struct Election<'a> {
    ranked: Voters<'a>,
    tenure: Tenure,
}

impl<'a> Election<'a> {
    fn best(&self) -> Option<Voters<'a>> {
        let mut sets = self.proposals();
        let least = sets.iter().map(|set| self.weakness(set)).min()?;
        sets.retain(|set| self.weakness(set) == least);
        let limit = far_from(sets.iter().map(|set| majority_distance(set)).min()?);
        let seats = self.ranked.iter().filter(|node| node.is_voter).count();
        // More voters are not worth a far majority. It takes more to give seats up than to add them.
        sets.retain(|set| match self.tenure {
            _ if set.len() > seats => majority_distance(set) <= limit,
            Tenure::Fixed | Tenure::Firm => true,
            Tenure::Loose => majority_distance(set) <= limit.saturating_mul(2),
        });
        sets.into_iter().min_by_key(|set| {
            let spare = count(set, |node| node.is_up).checked_sub(quorum(set));
            let spare_when_well = set.len() - quorum(set);
            // A witness takes the place of a full node only if any site may be lost then.
            let idle_witnesses = count(set, |node| node.is_witness && least.vital_sites > 0);
            (Reverse((spare, spare_when_well)), set.len(), idle_witnesses, self.positions(set))
        })
    }

    /// The sets that are worth comparing: the present one, and those of each size in which no site,
    /// or one site, may have a majority.
    fn proposals(&self) -> Vec<Voters<'a>> {
        let is_shared = |place: &&Place| count(&self.ranked, |node| node.place == **place) > 1;
        let places: BTreeSet<_> = self.ranked.iter().map(|node| &node.place).collect();
        let mut sets: Vec<Voters<'a>> =
            vec![self.ranked.iter().copied().filter(|node| node.is_voter).collect()];
        for main in places.into_iter().filter(is_shared).map(Some).chain([None]) {
            sets.extend((1..=VOTERS_MAX).map(|size| self.fill(size, main)));
        }
        sets.retain(|set| is_valid(set));
        sets
    }

    /// Takes up to `size` nodes. Only the site `main` may have half of that or more.
    fn fill(&self, size: usize, main: Option<&Place>) -> Voters<'a> {
        let minority = (size - 1) / 2;
        let mut set = Voters::new();
        for &node in &self.ranked {
            if set.len() == size {
                break;
            }
            let site_has_room = main == Some(&node.place)
                || count(&set, |other| other.place == node.place) < minority.max(1);
            // Two such nodes cannot reach each other, and so could not elect a leader.
            let is_reached = !node.is_outbound_only || count(&set, |it| it.is_outbound_only) == 0;
            let fits = has_seat(node, self.tenure) || (site_has_room && is_reached);
            if fits && (!node.is_witness || count(&set, |other| other.is_witness) < minority) {
                set.push(node);
            }
        }
        set
    }

    fn weakness(&self, set: &[&NodeFacts]) -> Weakness {
        let missing =
            |is_due: fn(&NodeFacts) -> bool| count(&self.ranked, is_due) - count(set, is_due);
        let dropped = if self.tenure == Tenure::Fixed { missing(|node| node.is_voter) } else { 0 };
        Weakness {
            missing_seats: (missing(|node| node.vote == VotePolicy::Always), dropped),
            missing_copies: VOTERS_MIN.saturating_sub(set.len()),
            lacks_quorum: count(set, |node| node.is_up) < quorum(set),
            vital_sites: vital_sites(set, |_| true),
            vital_sites_now: vital_sites(set, |node| node.is_up),
            preferred_site_is_minority: count(set, |node| node.is_preferred) < quorum(set),
        }
    }

    /// Where the nodes of `set` stand in the order of seniority.
    fn positions(&self, set: &[&NodeFacts]) -> Vec<Option<usize>> {
        let position = |node: &&NodeFacts| self.ranked.iter().position(|it| it.id == node.id);
        set.iter().map(position).collect()
    }
}

/// Witnesses must be fewer than half: a full node must hold what is committed, and must be able to
/// go on without them.
fn is_valid(set: &[&NodeFacts]) -> bool {
    count(set, |node| node.is_witness) * 2 < set.len() && set.len() <= VOTERS_MAX
}

/// The number of sites without which the voters that `answer` are no majority.
pub(super) fn vital_sites(set: &[&NodeFacts], answers: fn(&NodeFacts) -> bool) -> usize {
    let places: BTreeSet<_> = set.iter().filter(|node| answers(node)).map(|it| &it.place).collect();
    let left = |lost: &Place| count(set, |node| answers(node) && node.place != *lost);
    places.into_iter().filter(|lost| left(lost) < quorum(set)).count()
}

/// What a commit takes at the present leader.
fn majority_distance(set: &[&NodeFacts]) -> Duration {
    let distances = set.iter().filter(|node| node.is_up).filter_map(|node| node.leader_distance);
    to_majority(set.len(), distances.collect()).unwrap_or(Duration::MAX)
}

fn quorum(set: &[&NodeFacts]) -> usize {
    set.len() / 2 + 1
}

fn count(set: &[&NodeFacts], is_meant: impl Fn(&NodeFacts) -> bool) -> usize {
    set.iter().filter(|node| is_meant(node)).count()
}
