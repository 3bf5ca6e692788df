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
            "No groups are selected, so an outage at {site} affects TOTP passcodes for all \
             users, including users at other sites. Select only the groups that work at this \
             site."
        )
    });
    let empty = empty.into_iter().map(|group| {
        format!(
            "Group {group:?} has no members. Check the spelling. Group names are case-sensitive."
        )
    });
    let shared = shared.into_iter().map(|(other, count)| {
        let who = if count == 1 { "1 user is".to_owned() } else { format!("{count} users are") };
        format!(
            "{who} also covered by {other}. A TOTP method can be used offline at only one site, \
             and stays assigned to its current site."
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
            "Users cannot sign in to {} in offline mode, which supports only RADIUS, LDAP and \
             API sign-ins.",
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
            "Primary authentication uses {}. In offline mode, this requires a directory server \
             at the site.",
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
            format!("The deputy node ({name}) is not responding. It will acquire its lease when it \
             reconnects.")
        }),
        (votes * 2 > status.voters.len()).then(|| {
            format!(
                "{site} has a majority of the voters, so it keeps quorum when disconnected and \
                 does not need a deputy node."
            )
        }),
        has_neighbours.then(|| {
            format!("In offline mode, only {name} processes sign-ins at {site}. Add it to every gateway \
             at that site.")
        }),
    ];
    warnings.into_iter().flatten().collect()
}
