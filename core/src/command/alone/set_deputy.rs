//! Allows a site to go on alone, or ends that.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::alone::{JournalPlace, Lease, Terms};
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::{check_count, check_text};
use crate::command::{Apply, Countable, Moment, Refusal, Text, Violation};
use crate::limits::{ALONE_HOURS, CLIENTS_MAX, USER_GROUPS_MAX};
use crate::node::NodeId;
use crate::state::State;

/// Makes a node the deputy of its site, in place of any other. The node then takes its lease itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetDeputy {
    /// The node.
    pub node: NodeId,
    /// What it may decide alone. `None` ends that, as soon as the node hears of it or its lease lapses.
    pub terms: Option<Terms>,
}

impl SetDeputy {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for SetDeputy {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let id = self.node;
        let Some(terms) = &self.terms else {
            let lease = state.leases.of_mut(id);
            lease.ok_or_else(|| invalid(format!("node {id} is not a deputy node")))?.terms = None;
            return Ok(());
        };
        let site = site_of(state, id)?;
        check_terms(state, terms)?;
        check_groups(state, &site, terms)?;
        let neighbours = state.nodes.iter().filter(|(_, node)| node.site.as_ref() == Some(&site));
        for other in neighbours.map(|(other, _)| other).collect::<Vec<_>>() {
            state.leases.of_mut(other).into_iter().for_each(|lease| lease.terms = None);
        }
        // What the node has decided under an earlier lease was handed in before that ended.
        let handed_in = JournalPlace { revision: at.index, number: 0 };
        let new = || Lease { revision: at.index, handed_in, ..Lease::default() };
        let lease = state.leases.of(id).cloned().unwrap_or_else(new);
        state.leases.by_deputy.insert(id, Arc::new(Lease { terms: Some(terms.clone()), ..lease }));
        Ok(())
    }
}

/// The site of a node that can be a deputy.
fn site_of(state: &State, id: NodeId) -> Result<Arc<str>, Refusal> {
    let node = state.nodes.get(id).ok_or(Refusal::NodeUnknown(id))?;
    if node.removed.is_some() {
        return Err(Refusal::NodeRemoved(id));
    }
    if node.is_witness {
        return Err(invalid(format!("node {id} is a witness and cannot process sign-ins")));
    }
    node.site.clone().ok_or_else(|| invalid(format!("node {id} has no site; assign one first")))
}

impl Terms {
    /// Checks for how long the site may stay in offline mode.
    ///
    /// # Errors
    /// When that is out of range.
    pub fn check_hours(&self) -> Result<(), Violation> {
        if ALONE_HOURS.contains(&self.hours) {
            return Ok(());
        }
        let (min, max) = ALONE_HOURS.into_inner();
        Err(Violation::new(
            "hours",
            format!("the offline mode duration must be between {min} and {max} hours"),
        ))
    }
}

fn check_terms(state: &State, terms: &Terms) -> Result<(), Refusal> {
    terms.check_hours().map_err(|violation| invalid(violation.reason))?;
    check_count(terms.clients.len(), CLIENTS_MAX, Countable::Clients)?;
    check_count(terms.groups.len(), USER_GROUPS_MAX, Countable::Groups)?;
    terms.groups.iter().try_for_each(|group| check_text(group, true, Text::Profile))?;
    for &id in terms.clients.iter() {
        let name = &state.client(id).ok_or(Refusal::ClientUnknown)?.name;
        if !terms.cover_client(state, id) {
            return Err(invalid(format!(
                "{name} requires the cluster; offline mode supports only RADIUS, LDAP and REST \
                 API sign-ins"
            )));
        }
    }
    Ok(())
}

/// A token has one deputy at most, so another site would refuse all its passcodes.
fn check_groups(state: &State, site: &Arc<str>, terms: &Terms) -> Result<(), Refusal> {
    for (deputy, lease) in state.leases.iter() {
        let node = state.nodes.get(deputy).filter(|node| node.removed.is_none());
        let other = node.and_then(|node| node.site.as_ref()).filter(|other| *other != site);
        let Some((other, Terms { groups, .. })) = other.zip(lease.terms.as_ref()) else { continue };
        let shared = match terms.groups.iter().find(|group| groups.contains(group)) {
            Some(group) => format!("the group {group}"),
            None if groups.is_empty() => "all users".to_owned(),
            None if terms.groups.is_empty() => "some of these users".to_owned(),
            None => continue,
        };
        return Err(invalid(format!(
            "offline mode at site {other} already covers {shared}; a user can belong to only \
             one site, so assign different groups to each site"
        )));
    }
    Ok(())
}

fn invalid(why: String) -> Refusal {
    Refusal::LeaseInvalid(why.into())
}

impl Audited for SetDeputy {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        if self.terms.is_some() { "site.allow_alone" } else { "site.forbid_alone" }
    }

    fn subject(&self, state: &State) -> Subject {
        let site = state.nodes.get(self.node).and_then(|node| node.site.as_deref());
        Subject::new(site.unwrap_or_default(), Target::Lease(self.node))
    }
}
