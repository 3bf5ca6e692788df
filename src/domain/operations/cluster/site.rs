//! Which losses the cluster survives, in words: for the status and for the alert.

use std::collections::BTreeSet;
use std::time::Duration;

use watchword_api::{
    AlertCode, AlertView, SiteAdvice, SiteAdviceKind, SiteView, SurvivalView, listed,
};
use watchword_base::clock::in_ms;
use watchword_cluster::{Advice, SiteSurvival, Survival};
use watchword_core::node::{NodeId, Nodes, VotePolicy};

/// `survival` as shown. `None` if this node knows no nodes yet.
pub(super) fn view(survival: &Survival, nodes: &Nodes, voters: &[NodeId]) -> Option<SurvivalView> {
    let ms = |time: Option<Duration>| time.map(in_ms);
    let site = |site: &SiteSurvival| SiteView {
        name: site.name.as_deref().map(Into::into),
        nodes: site.nodes.clone(),
        votes: site.nodes.iter().filter(|node| voters.contains(node)).count(),
        has_full_node: site.nodes.iter().any(|node| !nodes.is_witness(*node)),
        is_preferred: site.is_preferred,
        is_up: site.is_up,
        others_go_on: site.others_go_on,
        goes_on_alone: site.goes_on_alone,
        leader_round_trip_ms: ms(site.leader_distance),
        login_ms: ms(site.login_time),
    };
    (!survival.sites.is_empty()).then(|| SurvivalView {
        has_quorum: survival.has_quorum,
        survives_any_site: survival.survives_any_site(),
        sites: survival.sites.iter().map(site).collect(),
        advice: survival.advice.as_ref().map(|it| advice(it, nodes, survival.has_quorum)),
    })
}

fn advice(advice: &Advice, nodes: &Nodes, has_quorum: bool) -> SiteAdvice {
    let (kind, meant) = match advice {
        Advice::BringBack(meant) => (SiteAdviceKind::BringBack, meant.clone()),
        Advice::Wait => (SiteAdviceKind::Wait, Vec::new()),
        Advice::NameSites(meant) => (SiteAdviceKind::NameSites, meant.clone()),
        Advice::ReleaseVotes(meant) => (SiteAdviceKind::ReleaseVotes, meant.clone()),
        Advice::AcceptConnections(meant) => (SiteAdviceKind::AcceptConnections, meant.clone()),
        Advice::AddSite => (SiteAdviceKind::AddSite, Vec::new()),
        Advice::AddWitness => (SiteAdviceKind::AddWitness, Vec::new()),
    };
    let label = |id: &NodeId| match nodes.get(*id).and_then(|node| node.name.as_deref()) {
        Some(name) => name.to_owned(),
        None => format!("node {id}"),
    };
    let who = listed(meant.iter().map(label), "and");
    let them = if meant.len() == 1 { "it" } else { "them" };
    let text = match kind {
        SiteAdviceKind::BringBack if has_quorum => {
            format!("bring {who} back online, or replace {them}")
        }
        SiteAdviceKind::BringBack => {
            format!("check the network connection to {who}, or start {them}")
        }
        SiteAdviceKind::Wait => {
            "wait for the votes to be rebalanced automatically when the nodes are ready".to_owned()
        }
        SiteAdviceKind::NameSites => format!("assign {who} to a site"),
        // A branch that must never vote is the rule, and a witness is the usual third vote.
        SiteAdviceKind::ReleaseVotes if lacks_only_witness(nodes) => {
            format!("set voting to automatic for {who}, or add a witness at a third site")
        }
        SiteAdviceKind::ReleaseVotes => format!("set voting to automatic for {who}"),
        SiteAdviceKind::AcceptConnections => format!(
            "allow inbound connections to {who} from the other nodes; only one voter can be \
             outbound-only"
        ),
        SiteAdviceKind::AddSite => {
            "add a node at a second site and a witness at a third site".to_owned()
        }
        SiteAdviceKind::AddWitness => "add a witness at a third site".to_owned(),
    };
    SiteAdvice { kind, nodes: meant, text }
}

/// Whether the nodes of two sites may vote, as the cluster decides, and there is no witness.
fn lacks_only_witness(nodes: &Nodes) -> bool {
    let able = nodes.present().filter(|(_, node)| node.may_lead());
    let sites: BTreeSet<_> = able.map(|(_, node)| node.site.as_deref()).collect();
    sites.len() == 2
        && nodes.present().all(|(_, node)| !node.is_witness && node.vote != VotePolicy::Always)
}

/// The alert that the loss of a site would stop all logins.
///
/// A company with one site cannot help that, and an alert that never ends hides the others. So there
/// is none unless nodes at two sites may vote.
pub fn alert(survival: &SurvivalView, nodes: &Nodes) -> Option<AlertView> {
    let may_vote = |id: &NodeId| nodes.get(*id).is_some_and(|node| node.vote != VotePolicy::Never);
    let voting = survival.sites.iter().filter(|site| site.nodes.iter().any(may_vote)).count();
    if survival.survives_any_site || !survival.has_quorum || !survival.has_sites() || voting < 2 {
        return None;
    }
    let vital: Vec<_> = survival.vital_sites().map(SiteView::label).collect();
    let advice = survival.advice.as_ref().map(|advice| format!(": {}", advice.text));
    let text = format!(
        "If {} fails, users cannot sign in{}.",
        listed(&vital, "or"),
        advice.unwrap_or_default()
    );
    Some(AlertCode::NoSiteRedundancy.about(vital.join(", "), text))
}
