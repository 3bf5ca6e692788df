//! Which losses the cluster survives, and what would make it survive more.
//!
//! This goes by the voters and by who is up *now*. A learner that would step in later does not
//! count: that takes a majority, which the loss of a site may have ended.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use watchword_core::node::VotePolicy;

use super::voters::{Tenure, choose, vital_sites};
use super::{NodeFacts, Place};
use crate::Cluster;
use crate::raft_types::NodeId;
use crate::status::spare;

/// What the loss of each site would mean now.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Survival {
    /// The sites by name, then the full nodes without a site, then each witness without one.
    pub sites: Vec<SiteSurvival>,
    /// Whether a majority of the voters is up. If not, this node may just be cut off.
    pub has_quorum: bool,
    /// What to do next. `None` if any one site may be lost, and all full nodes have a site.
    pub advice: Option<Advice>,
}

/// One site, and what happens without it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SiteSurvival {
    /// Its name. `None` for nodes that have no site.
    pub name: Option<Arc<str>>,
    /// Its nodes, by id.
    pub nodes: Vec<NodeId>,
    /// Whether it is the preferred site.
    pub is_preferred: bool,
    /// Whether one of its nodes is up.
    pub is_up: bool,
    /// Whether logins go on elsewhere if it is lost or cut off.
    pub others_go_on: bool,
    /// Whether its own logins go on if it is cut off: it has a majority by itself.
    pub goes_on_alone: bool,
    /// The round trip from its nearest node to the leader.
    pub leader_distance: Option<Duration>,
    /// The time that a passcode spends on the network there: to the leader, and from there to a
    /// majority. `None` if that is not known, or if no full node is up there.
    pub login_time: Option<Duration>,
}

/// What would let the cluster survive the loss of any one site.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Advice {
    /// These nodes are down, and are needed. Start them, or replace them.
    BringBack(Vec<NodeId>),
    /// Nothing: the leader moves the votes as soon as the nodes are ready.
    Wait,
    /// These full nodes have no site, so nobody knows what they are lost with. Give them one.
    NameSites(Vec<NodeId>),
    /// These nodes always or never vote, and that is in the way. Set their vote to automatic.
    ReleaseVotes(Vec<NodeId>),
    /// Only one voter may connect outwards only, and these nodes do. Let the others connect to one.
    AcceptConnections(Vec<NodeId>),
    /// All full nodes stand at one site. Add a full node at a second site, and a witness at a third.
    AddSite,
    /// There are two sites. Add a witness, or a full node, at a third.
    AddWitness,
}

impl Cluster {
    /// What the loss of each site would mean, as far as this node knows. It asks nobody. A witness
    /// knows no sites.
    pub fn survival(&self) -> Survival {
        let status = self.status();
        Survival::of(&self.node_facts(&self.state(), &status), &status.configurations)
    }
}

impl Survival {
    /// Whether logins go on if any one site is lost.
    pub fn survives_any_site(&self) -> bool {
        self.has_quorum && self.sites.iter().all(|site| site.others_go_on)
    }

    /// `configurations` are the sets of voters of which a decision needs a majority each.
    fn of(nodes: &[NodeFacts], configurations: &[BTreeSet<NodeId>]) -> Self {
        let decides = |answers: &dyn Fn(&NodeFacts) -> bool| {
            let up = nodes.iter().filter(|node| node.is_up && answers(node));
            let up = up.map(|node| node.id).collect();
            !configurations.is_empty() && configurations.iter().all(|it| spare(it, &up).is_some())
        };
        let commit = nodes.iter().find(|node| node.is_leader).and_then(|it| it.majority_distance);
        let mut places = BTreeMap::<&Place, Vec<&NodeFacts>>::new();
        nodes.iter().for_each(|node| places.entry(&node.place).or_default().push(node));
        let site = |(place, there): (&Place, Vec<&NodeFacts>)| {
            let up = || there.iter().filter(|node| node.is_up);
            let way =
                up().filter(|node| !node.is_witness).filter_map(|it| it.leader_distance).min();
            SiteSurvival {
                name: match place {
                    Place::Site(name) => Some(name.clone()),
                    Place::Unnamed | Place::Witness(_) => None,
                },
                nodes: there.iter().map(|node| node.id).collect(),
                is_preferred: there.iter().any(|node| node.is_preferred),
                is_up: up().next().is_some(),
                others_go_on: decides(&|node| node.place != *place),
                goes_on_alone: decides(&|node| node.place == *place),
                leader_distance: up().filter_map(|node| node.leader_distance).min(),
                login_time: way.zip(commit).map(|(way, commit)| way + commit),
            }
        };
        let sites = places.into_iter().map(site).collect();
        let survival = Self { sites, has_quorum: decides(&|_| true), advice: None };
        let advice = match survival.survives_any_site() {
            _ if nodes.is_empty() => None,
            true => name_sites(nodes),
            false => Some(remedy(nodes, survival.has_quorum)),
        };
        Self { advice, ..survival }
    }
}

/// The least that would let the cluster survive the loss of any site.
fn remedy(nodes: &[NodeFacts], has_quorum: bool) -> Advice {
    let down = ids(nodes, |node| node.is_voter && !node.is_up);
    if !down.is_empty() && (!has_quorum || would_survive(nodes, |_| {})) {
        return Advice::BringBack(down);
    }
    let voters = well_voters(nodes, |_| {});
    if survives(&voters) {
        let is_needed = |node: &NodeFacts| voters.iter().any(|voter| voter.id == node.id);
        let down = ids(nodes, |node| !node.is_up && is_needed(node));
        return if down.is_empty() { Advice::Wait } else { Advice::BringBack(down) };
    }
    if let Some(advice) = name_sites(nodes).filter(|_| nodes.len() > 1) {
        return advice;
    }
    let released = well_voters(nodes, |node| node.vote = VotePolicy::Automatic);
    if survives(&released) {
        let votes = |node: &NodeFacts| released.iter().any(|voter| voter.id == node.id);
        return Advice::ReleaseVotes(ids(nodes, |node| match node.vote {
            VotePolicy::Automatic => false,
            VotePolicy::Always => !votes(node),
            VotePolicy::Never => votes(node),
        }));
    }
    if would_survive(nodes, |node| node.is_outbound_only = false) {
        return Advice::AcceptConnections(ids(nodes, |node| node.is_outbound_only));
    }
    let full = nodes.iter().filter(|node| !node.is_witness);
    match full.map(|node| &node.place).collect::<BTreeSet<_>>().len() {
        0 | 1 => Advice::AddSite,
        _ => Advice::AddWitness,
    }
}

fn name_sites(nodes: &[NodeFacts]) -> Option<Advice> {
    let unnamed = ids(nodes, |node| node.place == Place::Unnamed);
    (!unnamed.is_empty()).then_some(Advice::NameSites(unnamed))
}

fn would_survive(nodes: &[NodeFacts], change: fn(&mut NodeFacts)) -> bool {
    survives(&well_voters(nodes, change))
}

/// The nodes that would vote if all were up, after `change` to each.
fn well_voters(nodes: &[NodeFacts], change: fn(&mut NodeFacts)) -> Vec<NodeFacts> {
    let mut well: Vec<_> = nodes.iter().map(|it| NodeFacts { is_up: true, ..it.clone() }).collect();
    well.iter_mut().for_each(change);
    let chosen = choose(&well, Tenure::Firm).unwrap_or_default();
    well.retain(|node| chosen.contains(&node.id));
    well
}

fn survives(voters: &[NodeFacts]) -> bool {
    !voters.is_empty() && vital_sites(&Vec::from_iter(voters), |_| true) == 0
}

fn ids(nodes: &[NodeFacts], is_meant: impl Fn(&NodeFacts) -> bool) -> Vec<NodeId> {
    nodes.iter().filter(|node| is_meant(node)).map(|node| node.id).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::site::nodes;

    fn survival_of(nodes: &[NodeFacts]) -> Survival {
        Survival::of(nodes, &[BTreeSet::from_iter(ids(nodes, |node| node.is_voter))])
    }

    /// The sites whose loss stops all logins, and the advice.
    fn found(words: &str) -> (String, Option<Advice>) {
        let Survival { sites, advice, .. } = survival_of(&nodes(words));
        let vital = sites.iter().filter(|site| !site.others_go_on);
        (vital.map(|site| site.name.as_deref().unwrap_or("_")).collect(), advice)
    }

    #[test]
    fn it_names_the_sites_whose_loss_stops_logins_and_what_to_do() {
        for (words, vital, advice) in [
            ("AL A* B* B* Cw* D", "", None),
            ("AL B* _w*", "", None),
            ("_L", "_", Some(Advice::AddSite)),
            ("_L _* _*", "_", Some(Advice::NameSites(vec![1, 2, 3]))),
            ("_L B* Cw*", "", Some(Advice::NameSites(vec![1]))),
            ("AL A* A*", "A", Some(Advice::AddSite)),
            ("AL A* Cw*", "A", Some(Advice::AddSite)),
            ("AL A* B*", "A", Some(Advice::AddWitness)),
            ("AL B*", "AB", Some(Advice::AddWitness)),
            ("AL A* B* Aw", "A", Some(Advice::AddWitness)),
            ("AL A* B* Cw", "A", Some(Advice::Wait)),
            ("AL A* B* Cw!", "A", Some(Advice::BringBack(vec![4]))),
            ("AL A*! B* B* Cw*", "B", Some(Advice::BringBack(vec![2]))),
            ("AL B* Cw*!", "AB", Some(Advice::BringBack(vec![3]))),
            ("A* B*! B*!", "AB", Some(Advice::BringBack(vec![2, 3]))),
            ("AL A* B* C-", "A", Some(Advice::ReleaseVotes(vec![4]))),
            ("AL+ A*+ B* Cw", "A", Some(Advice::ReleaseVotes(vec![2]))),
            ("AL B*o Co", "AB", Some(Advice::AcceptConnections(vec![2, 3]))),
        ] {
            assert_eq!(found(words), (vital.to_owned(), advice), "{words}");
        }
    }

    #[test]
    fn only_a_site_with_a_majority_goes_on_alone() {
        let alone = |words| {
            Vec::from_iter(survival_of(&nodes(words)).sites.iter().map(|site| site.goes_on_alone))
        };
        assert_eq!(alone("AL A* B*"), [true, false]);
        assert_eq!(alone("AL A*! B*"), [false, false]);
        assert_eq!(alone("AL A* B* B* Cw*"), [false; 3]);
    }

    #[test]
    fn in_the_middle_of_a_change_both_sets_of_voters_count() {
        let nodes = nodes("AL A* B* Cw*");
        let (old, new) = (BTreeSet::from([1, 2, 3]), BTreeSet::from([1, 3, 4]));
        assert!(!Survival::of(&nodes, &[old, new.clone()]).survives_any_site());
        assert!(Survival::of(&nodes, &[new]).survives_any_site());
    }

    #[test]
    fn a_login_takes_the_way_to_the_leader_and_on_to_a_majority() {
        let mut nodes = nodes("AL B*@24 B@30 Cw*@11 D!@44");
        nodes[0].majority_distance = Some(Duration::from_millis(11));
        let sites = survival_of(&nodes).sites;
        let ms = Vec::from_iter(sites.iter().map(|site| Some(site.login_time?.as_millis())));
        assert_eq!(ms, [Some(11), Some(35), None, None]);
    }
}
