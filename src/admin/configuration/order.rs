//! Says which steps of a plan must wait for others.
//!
//! Sign-ins continue between the steps, and an apply can be interrupted after any of them. So no step may
//! combine the old and the new configuration into access that neither allows.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ipnet::IpNet;
use serde_json::Value;
use watchword_api::{ClientType, ConfigurationSpec};
use watchword_base::sender;
use watchword_core::client::{Client, ClientKind};
use watchword_core::id::PolicyId;
use watchword_core::state::State;

use super::section::{Records, Section};
use crate::access::owner::Transition;
use crate::client::kind_of;

/// The applications as they will be in the end.
pub(super) struct Order<'a> {
    targets: BTreeMap<&'a str, Target<'a>>,
    /// Old and new ranges that lie within a wider one. Without its own application, a host there belongs
    /// to that of the wider range.
    nested: Vec<Range>,
}

/// How far the plan has come.
#[derive(Default)]
pub(super) struct Progress {
    /// Shared policies that must change, and still have their old rules.
    pub(super) pending_policies: Vec<PolicyId>,
    pub(super) changed_policies: Vec<PolicyId>,
    /// Listed applications whose step is still to come.
    pub(super) pending_applications: BTreeSet<String>,
}

struct Target<'a> {
    policy: Option<&'a str>,
    groups: Vec<Arc<str>>,
    ranges: Vec<Range>,
}

#[derive(Clone, Copy, PartialEq)]
struct Range {
    protocol: ClientType,
    network: IpNet,
}

impl<'a> Order<'a> {
    pub(super) fn new(start: &'a Records<'_>, wanted: &'a ConfigurationSpec) -> Self {
        let listed = wanted.configuration.get(Section::Applications.name());
        let deletes = wanted.delete && listed.is_some();
        let (mut targets, mut ranges) = (BTreeMap::new(), Vec::new());
        for (_, client) in start.state.clients() {
            ranges.extend(ranges_of(client));
            if !(deletes && start.is_removable(Section::Applications, &client.name)) {
                targets.insert(&*client.name, Target::unchanged(&start.state, client));
            }
        }
        for (name, given) in listed.into_iter().flatten() {
            let mut target = Target::read(given);
            ranges.extend(&target.ranges);
            // A record without addresses keeps the stored ones.
            if let Some(old) = targets.remove(name.as_str()).filter(|_| target.ranges.is_empty()) {
                target.ranges = old.ranges;
            }
            targets.insert(name, target);
        }
        let is_subnet = |it: &Range| it.network.prefix_len() < it.network.max_prefix_len();
        let subnets: Vec<_> = ranges.iter().copied().filter(is_subnet).collect();
        ranges.retain(|range| subnets.iter().any(|it| it != range && it.contains(*range)));
        Self { targets, nested: ranges }
    }

    /// An application that has yet to leave the policy `name`, or to shut out some users or hosts.
    pub(super) fn delaying_application<'s>(&self, state: &'s State, name: &str) -> Option<&'s str> {
        let (id, _) = state.policy_by_name(name)?;
        let delays = |client: &&Client| {
            self.targets.get(&*client.name).is_none_or(|target| {
                target.policy != Some(name)
                    || !covers(&target.groups, client.allowed_groups())
                    || !covers_ranges(&target.ranges, client)
                    || self.has_leaving_hosts(state, client)
            })
        };
        state.clients_with_policy(id).map(|(_, it)| it).find(delays).map(|it| &*it.name)
    }

    /// Whether `step`, which changes the application `name`, comes too early.
    pub(super) fn delays_application(
        &self,
        name: &str,
        step: &Transition,
        progress: &Progress,
    ) -> bool {
        let old = step.before.client_by_name(name).map(|(_, it)| it);
        let new = step.after.client_by_name(name).map(|(_, it)| it);
        if let Some(new) = new {
            let changes_rules = old.is_some_and(|old| old.policy != new.policy);
            if mixes_rules(old, new, progress)
                || (changes_rules && self.has_leaving_hosts(&step.after, new))
            {
                return true;
            }
        }
        let has_final_rules = |owner: &str| {
            let policy = step.after.client_by_name(owner).and_then(|(_, it)| it.policy.shared);
            (owner == name || !progress.pending_applications.contains(owner))
                && policy.is_none_or(|id| !progress.pending_policies.contains(&id))
        };
        // A host may only pass to its final application, and only when that has its final rules.
        self.nested_in(old.into_iter().chain(new)).any(|range| {
            let (before, wanted) = (range.owners_in(&step.before), self.final_owners(range));
            let mut gainers =
                range.owners_in(&step.after).into_iter().filter(|it| !before.contains(it));
            gainers.any(|it| !(wanted.contains(&it) && has_final_rules(it)))
        })
    }

    /// Whether `client` answers a nested range that another application will take over. Those hosts
    /// must never get its new rules.
    fn has_leaving_hosts(&self, state: &State, client: &Client) -> bool {
        let name = &*client.name;
        self.nested_in([client]).any(|range| {
            range.owners_in(state).contains(&name) && !self.final_owners(range).contains(&name)
        })
    }

    fn nested_in<'c>(
        &self,
        clients: impl IntoIterator<Item = &'c Client>,
    ) -> impl Iterator<Item = Range> {
        let own: Vec<_> = clients.into_iter().flat_map(ranges_of).collect();
        self.nested.iter().copied().filter(move |it| own.iter().any(|own| own.contains(*it)))
    }

    fn final_owners(&self, range: Range) -> Vec<&'a str> {
        range.owners(self.targets.iter().map(|(name, it)| (*name, it.ranges.iter().copied())))
    }
}

impl<'a> Target<'a> {
    fn unchanged(state: &'a State, client: &Client) -> Self {
        Self {
            policy: client.policy.shared.and_then(|id| state.policy(id)).map(|it| &*it.name),
            groups: client.allowed_groups().to_vec(),
            ranges: ranges_of(client).collect(),
        }
    }

    /// Skips invalid values: the record's own step reports them.
    fn read(given: &'a Value) -> Self {
        let texts = |pointer: &str| {
            let items = given.pointer(pointer).and_then(Value::as_array).into_iter().flatten();
            items.filter_map(Value::as_str).map(str::trim)
        };
        let ranges = [ClientType::Radius, ClientType::Ldap].into_iter().flat_map(|protocol| {
            let all = texts(&format!("/protocol/{protocol}/addresses")).filter_map(sender::range);
            all.map(move |network| Range { protocol, network: network.trunc() })
        });
        let groups = texts("/policy/allowed_groups").chain(texts("/policy/groups"));
        Self {
            policy: given.pointer("/policy/shared_policy").and_then(Value::as_str).map(str::trim),
            groups: groups.map(Arc::from).collect(),
            ranges: ranges.collect(),
        }
    }
}

impl Range {
    fn contains(self, other: Self) -> bool {
        self.protocol == other.protocol && self.network.contains(&other.network)
    }

    fn owners_in(self, state: &State) -> Vec<&str> {
        self.owners(state.clients().map(|(_, it)| (&*it.name, ranges_of(it))))
    }

    /// The applications with the narrowest range around this one.
    fn owners<'n>(
        self,
        applications: impl Iterator<Item = (&'n str, impl Iterator<Item = Self>)>,
    ) -> Vec<&'n str> {
        let mut by_prefix = BTreeMap::<_, Vec<_>>::new();
        for (name, ranges) in applications {
            for range in ranges.filter(|it| it.contains(self)) {
                by_prefix.entry(range.network.prefix_len()).or_default().push(name);
            }
        }
        by_prefix.into_values().next_back().unwrap_or_default()
    }
}

/// The ranges by which a front chooses this application.
fn ranges_of(client: &Client) -> impl Iterator<Item = Range> {
    let networks: &[IpNet] = match &client.kind {
        ClientKind::Radius(radius) => &radius.addresses,
        ClientKind::Ldap(ldap) => &ldap.addresses,
        ClientKind::Radsec(_)
        | ClientKind::Sdk
        | ClientKind::PrivacyIdea(_)
        | ClientKind::Adfs(_)
        | ClientKind::Web(_) => &[],
    };
    networks.iter().map(|&network| Range { protocol: kind_of(&client.kind), network })
}

/// Whether changing `old` to `new` now would pair it with the wrong version of its shared policy.
fn mixes_rules(old: Option<&Client>, new: &Client, progress: &Progress) -> bool {
    let Some(id) = new.policy.shared else { return false };
    let is_pending = progress.pending_policies.contains(&id);
    let Some(old) = old.filter(|old| old.policy.shared == Some(id)) else { return is_pending };
    if old.policy.first_factor != new.policy.first_factor {
        // No order is safe for these two changes.
        return is_pending || progress.changed_policies.contains(&id);
    }
    let gains_users = !covers(old.allowed_groups(), new.allowed_groups());
    is_pending && (gains_users || !covers_ranges(&Vec::from_iter(ranges_of(old)), new))
}

/// Whether each range of `narrow` lies within one of `wide`.
fn covers_ranges(wide: &[Range], narrow: &Client) -> bool {
    ranges_of(narrow).all(|range| wide.iter().any(|it| it.contains(range)))
}

/// Whether the allowed groups `wide` admit all users that `narrow` admit. An empty list admits all.
fn covers(wide: &[Arc<str>], narrow: &[Arc<str>]) -> bool {
    wide.is_empty() || (!narrow.is_empty() && narrow.iter().all(|group| wide.contains(group)))
}
