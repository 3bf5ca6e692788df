//! The sites of a cluster, and which losses it survives.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::node::NodeId;

use crate::state_word::state_words;
use crate::wording::listed;

/// What the loss of each site would mean now, as far as the asked node knows.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SurvivalView {
    /// Whether a majority of the voters answers. If not, the asked node may just be cut off.
    pub has_quorum: bool,
    /// Whether logins go on if any one site is lost.
    pub survives_any_site: bool,
    /// The sites by name. The full nodes without a site count as one more site, and so does each
    /// witness without one.
    pub sites: Vec<SiteView>,
    /// What to do so that any one site may be lost.
    pub advice: Option<SiteAdvice>,
}

impl SurvivalView {
    /// Whether any node has a site.
    pub fn has_sites(&self) -> bool {
        self.sites.iter().any(|site| site.name.is_some())
    }

    /// The sites whose loss would stop all logins.
    pub fn vital_sites(&self) -> impl Iterator<Item = &SiteView> {
        self.sites.iter().filter(|site| !site.others_go_on)
    }

    /// Says which losses are survived: "logins stop if Frankfurt fails". `logins` is the reader's
    /// word for them; the console says "sign-ins".
    pub fn summary(&self, logins: &str) -> String {
        match &self.sites[..] {
            _ if !self.has_quorum => {
                format!("no quorum: the cluster cannot process {logins} on this node")
            }
            _ if self.survives_any_site => {
                format!("{logins} remain available if any single site fails")
            }
            [SiteView { name: None, .. }] => {
                format!(
                    "no sites are configured, so all nodes are treated as one site: {logins} \
                     are unavailable if it fails"
                )
            }
            _ => {
                let vital = listed(self.vital_sites().map(SiteView::label), "or");
                format!("{logins} are unavailable if {vital} fails")
            }
        }
    }
}

/// A site, and what happens without it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SiteView {
    /// Its name; `null` for nodes that have no site.
    pub name: Option<String>,
    /// The ids of its nodes.
    pub nodes: Vec<NodeId>,
    /// How many of them vote, up or down.
    pub votes: usize,
    /// Whether it has a node that answers clients, and not only a witness.
    pub has_full_node: bool,
    /// Whether its nodes lead whenever they can.
    pub is_preferred: bool,
    /// Whether one of its nodes answers.
    pub is_up: bool,
    /// Whether logins go on elsewhere if it is lost or cut off.
    pub others_go_on: bool,
    /// Whether its own logins go on if it is cut off.
    pub goes_on_alone: bool,
    /// Milliseconds of the round trip from its nearest node to the leader, if that is known.
    pub leader_round_trip_ms: Option<u64>,
    /// Milliseconds that a passcode spends between the nodes, if a client asks at this site.
    pub login_ms: Option<u64>,
}

impl SiteView {
    /// What a sentence calls it.
    pub fn label(&self) -> String {
        match (&self.name, &self.nodes[..]) {
            (Some(name), _) => name.clone(),
            (None, [witness]) if !self.has_full_node => format!("the witness (node {witness})"),
            (None, _) => "the unnamed site".to_owned(),
        }
    }
}

/// What an administrator should do next.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SiteAdvice {
    /// `bring back`, `wait`, `name sites`, `release votes`, `accept connections`, `add site` or
    /// `add witness`.
    pub kind: SiteAdviceKind,
    /// The ids of the nodes that it concerns.
    pub nodes: Vec<NodeId>,
    /// The same for people.
    pub text: String,
}

state_words! {
    /// What would let the cluster survive the loss of any one site.
    SiteAdviceKind {
        /// Start or replace nodes that are down.
        BringBack = "bring back",
        /// Nothing: the leader is about to move the votes.
        Wait = "wait",
        /// Give nodes their sites.
        NameSites = "name sites",
        /// Let the cluster decide whether these nodes vote.
        ReleaseVotes = "release votes",
        /// Let the others connect to a node that only connects outwards.
        AcceptConnections = "accept connections",
        /// Add a full node at a second site, and a witness at a third.
        AddSite = "add site",
        /// Add a witness at a third site.
        AddWitness = "add witness",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn site(name: Option<&str>, others_go_on: bool) -> SiteView {
        SiteView {
            name: name.map(Into::into),
            nodes: vec![3],
            votes: 1,
            has_full_node: true,
            is_preferred: false,
            is_up: true,
            others_go_on,
            goes_on_alone: false,
            leader_round_trip_ms: None,
            login_ms: None,
        }
    }

    fn summary(sites: &[SiteView]) -> String {
        let survives_any_site = sites.iter().all(|site| site.others_go_on);
        SurvivalView { has_quorum: true, survives_any_site, sites: sites.to_vec(), advice: None }
            .summary("logins")
    }

    #[test]
    fn the_summary_names_each_site_whose_loss_stops_logins() {
        let (dublin, frankfurt) = (site(Some("Dublin"), true), site(Some("Frankfurt"), false));
        assert_eq!(
            summary(&[dublin, frankfurt.clone()]),
            "logins are unavailable if Frankfurt fails"
        );
        let witness = SiteView { has_full_node: false, ..site(None, false) };
        assert_eq!(
            summary(&[frankfurt, site(None, false), witness]),
            "logins are unavailable if Frankfurt, the unnamed site or the witness (node 3) fails"
        );
        assert!(summary(&[site(None, false)]).starts_with("no sites are configured"));
    }
}
