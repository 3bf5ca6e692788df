//! What an administrator should know about the terms of a site: what will not work, and what may be
//! a mistake.

use std::collections::{BTreeMap, BTreeSet};

use watchword_api::listed;
use watchword_cluster::Status;
use watchword_core::alone::Terms;
use watchword_core::client::Source;
use watchword_core::node::NodeId;
use watchword_core::state::State;

use super::is_at;
use super::view::{name_of, site_of};

/// Counts the users whom `terms` cover, and finds the warnings. This looks at all users.
pub(super) fn review(
    state: &State,
    status: &Status,
    deputy: NodeId,
    terms: &Terms,
) -> (usize, Vec<String>) {
    let (users, mut warnings) = of_users(state, &site_of(state, deputy), terms);
    warnings.extend(of_clients(state, terms));
    warnings.extend(of_nodes(state, status, deputy));
    (users, warnings)
}

fn of_users(state: &State, site: &str, terms: &Terms) -> (usize, Vec<String>) {
    let others = state.leases().iter().filter(|(deputy, _)| !state.nodes().is_removed(*deputy));
    let others: Vec<_> = others
        .filter_map(|(deputy, lease)| Some((site_of(state, deputy), lease.terms.as_ref()?)))
        .filter(|(other, _)| other != site)
        .collect();
    let (mut count, mut empty) = (0, terms.groups.iter().collect::<BTreeSet<_>>());
    let mut shared: BTreeMap<&str, usize> = BTreeMap::new();
    for (_, user) in state.users_after(None).filter(|(_, user)| terms.cover_user(user)) {
        count += 1;
        empty.retain(|group| !user.profile.groups.contains(group));
        for (other, _) in others.iter().filter(|(_, terms)| terms.cover_user(user)) {
            *shared.entry(other).or_default() += 1;
        }
    }
    let everybody = terms.groups.is_empty().then(|| {
        format!(
            "No group is named, so everybody's time-based codes depend on {site}, also those of people \
             who work elsewhere. Name the groups of the people who work there."
        )
    });
    let empty = empty.into_iter().map(|group| {
        format!(
            "Nobody is in the group {group:?}. Check its spelling; upper and lower case differ."
        )
    });
    let shared = shared.into_iter().map(|(other, count)| {
        let who = if count == 1 { "1 person is".to_owned() } else { format!("{count} people are") };
        format!(
            "{who} also covered by {other}. A time-based code works alone at one site only, and stays \
             with the site that has it now."
        )
    });
    (count, everybody.into_iter().chain(empty).chain(shared).collect())
}

fn of_clients(state: &State, terms: &Terms) -> Vec<String> {
    let (served, others): (Vec<_>, Vec<_>) =
        state.clients().partition(|(id, _)| terms.cover_client(state, *id));
    let mut warnings = Vec::new();
    if terms.clients.is_empty() && !others.is_empty() {
        let names: BTreeSet<_> = others.iter().map(|(_, client)| &client.name).collect();
        warnings.push(format!(
            "Nobody can sign in to {} at a site that is alone: it serves only RADIUS, LDAP and the \
             API's logins.",
            listed(names, "or")
        ));
    }
    let sources = served.iter().flat_map(|(_, client)| client.policy.first_factor.sources());
    let directories: BTreeSet<_> = sources
        .filter_map(|source| match source {
            Source::Directory(id) => state.directory(*id).map(|directory| &directory.name),
            Source::Local => None,
        })
        .collect();
    if !directories.is_empty() {
        warnings.push(format!(
            "Passwords are checked at {}. During a cut, that works only with a server at the site.",
            listed(directories, "and")
        ));
    }
    warnings
}

fn of_nodes(state: &State, status: &Status, deputy: NodeId) -> Vec<String> {
    let (site, name) = (site_of(state, deputy), name_of(state, deputy));
    let is_here = |id: NodeId| state.nodes().get(id).is_some_and(|node| is_at(node, &site));
    let votes = status.voters.iter().filter(|voter| is_here(voter.id)).count();
    let has_neighbours = state.nodes().full().any(|(id, _)| id != deputy && is_here(id));
    let warnings = [
        (!status.up.contains(&deputy)).then(|| {
            format!("The deputy, {name}, does not answer. It takes its lease when it is back.")
        }),
        (votes * 2 > status.voters.len()).then(|| {
            format!(
                "{site} has most of the votes, so it goes on without a deputy when it is cut off."
            )
        }),
        has_neighbours.then(|| {
            format!("During a cut, only {name} answers at {site}. Enter it in each gateway there.")
        }),
    ];
    warnings.into_iter().flatten().collect()
}
