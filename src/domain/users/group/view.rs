//! Groups as shown. The configuration is read once for all of them, so a list of thousands stays quick.

use std::collections::BTreeMap;
use std::sync::Arc;

use watchword_admin_kit::directory::uuid;
use watchword_api::{
    EntryName, GroupExemptionView, GroupOriginView, GroupSupplierView, GroupUseKind, GroupUseView,
    GroupView, Permission, SourceType,
};
use watchword_base::clock::{self, rfc3339};
use watchword_core::access::actor::Actor;
use watchword_core::client::Expiring;
use watchword_core::group::{Group, GroupOrigin, GroupUse};
use watchword_core::id::{ClientId, GroupId};
use watchword_core::state::State;

use crate::role::grant_view;
use crate::search::group_count::Headcounts;

/// Lists by the name of a group.
type ByGroup<T> = BTreeMap<Arc<str>, Vec<T>>;

/// What one caller may know about all groups. Its functions block.
pub(super) struct GroupViews<'a> {
    state: &'a State,
    /// `None`: nobody has asked for the enrolled members, and the records have all else.
    counts: Option<Headcounts>,
    shows_roles: bool,
    uses: ByGroup<GroupUseView>,
    exemptions: ByGroup<GroupExemptionView>,
    suppliers: ByGroup<GroupSupplierView>,
    waiting: BTreeMap<GroupId, u32>,
}

impl<'a> GroupViews<'a> {
    pub(super) fn new(state: &'a State, actor: &Actor, counts: Option<Headcounts>) -> Self {
        let may = |permission: Permission| state.check_permission(actor, permission, None).is_ok();
        let mut uses = ByGroup::<GroupUseView>::new();
        let mut places = state.group_uses();
        places.sort_unstable();
        places.dedup();
        for (group, place) in places.into_iter().filter(|(_, place)| may(needed_for(place))) {
            uses.entry(group).or_default().push(use_view(state, &place));
        }
        for places in uses.values_mut() {
            places.sort_by(|one, other| one.description.cmp(&other.description));
        }
        let (shows_clients, shows_sources) =
            (may(Permission::SeeClients), may(Permission::SeeDirectories));
        Self {
            state,
            counts,
            shows_roles: may(Permission::SeeAdministrators),
            uses,
            exemptions: if shows_clients { exemptions(state) } else { ByGroup::new() },
            suppliers: if shows_sources { suppliers(state) } else { ByGroup::new() },
            waiting: state.sources().flat_map(|(id, _)| state.waiting_by_group(id)).collect(),
        }
    }

    /// The names of all groups, in any order.
    pub(super) fn names(&self) -> Vec<&str> {
        self.state.groups().map(|(_, group)| &*group.name).collect()
    }

    /// The group with this name. One without a record is shown as local.
    pub(super) fn of(&self, name: &str) -> GroupView {
        let (id, record) = self.state.group_by_name(name).unzip();
        let count = self.counts.as_ref().map(|all| all.get(name).copied().unwrap_or_default());
        let recorded = record.map(|group| u64::from(group.members));
        let grants = record.filter(|_| self.shows_roles).map(|group| &*group.grants);
        let waiting = id.and_then(|id| self.waiting.get(&id)).copied().unwrap_or_default();
        GroupView {
            id: id.map(|id| id.to_string()),
            name: name.to_owned(),
            origin: record.and_then(|group| origin_view(self.state, group)),
            members: recorded.or(count.map(|count| count.members)).unwrap_or_default(),
            enrolled: count.map(|count| count.enrolled),
            waiting: waiting.into(),
            roles: grants.unwrap_or_default().iter().map(grant_view).collect(),
            exemptions: self.exemptions.get(name).cloned().unwrap_or_default(),
            uses: self.uses.get(name).cloned().unwrap_or_default(),
            given_by: self.suppliers.get(name).cloned().unwrap_or_default(),
        }
    }
}

fn origin_view(state: &State, group: &Group) -> Option<GroupOriginView> {
    let GroupOrigin { source, object, name, dn, is_missing } = group.origin.as_ref()?;
    let (kind, id) = if state.is_directory_group(group) {
        (SourceType::Directory, uuid(*object))
    } else {
        (SourceType::Scim, object.to_string())
    };
    Some(GroupOriginView {
        source: state.source(*source)?.name.to_string(),
        kind,
        id,
        name: name.to_string(),
        dn: dn.to_string(),
        missing: *is_missing,
    })
}

/// The permission to see a place.
fn needed_for(place: &GroupUse) -> Permission {
    match place {
        GroupUse::Allowed(_)
        | GroupUse::Override(_)
        | GroupUse::ReplyRule(_)
        | GroupUse::Policy(_)
        | GroupUse::Key(_) => Permission::SeeClients,
        GroupUse::Administrator(_) | GroupUse::GroupRole(_) => Permission::SeeAdministrators,
        GroupUse::Deputy(_) => Permission::SeeNodes,
        GroupUse::Setting(_) => Permission::SeeSettings,
        GroupUse::Source(_) => Permission::SeeDirectories,
        GroupUse::Campaign(_) => Permission::SeeUsers,
    }
}

fn use_view(state: &State, place: &GroupUse) -> GroupUseView {
    let client = |id: ClientId| state.client(id).map(|client| client.name.to_string());
    let (kind, name) = match *place {
        GroupUse::Allowed(id) => (GroupUseKind::Allowed, client(id)),
        GroupUse::Override(id) => (GroupUseKind::Override, client(id)),
        GroupUse::ReplyRule(id) => (GroupUseKind::ReplyRule, client(id)),
        GroupUse::Policy(id) => {
            (GroupUseKind::Policy, state.policy(id).map(|policy| policy.name.to_string()))
        }
        GroupUse::Campaign(id) => {
            (GroupUseKind::Campaign, state.campaign(id).map(|it| it.name.to_string()))
        }
        GroupUse::Administrator(id) => {
            (GroupUseKind::Administrator, Some(state.own_name(id).to_string()))
        }
        GroupUse::GroupRole(id) => {
            (GroupUseKind::GroupRole, state.group(id).map(|group| group.name.to_string()))
        }
        GroupUse::Key(_) => (GroupUseKind::Key, None),
        GroupUse::Deputy(_) => (GroupUseKind::Deputy, None),
        GroupUse::Setting(ref key) => (GroupUseKind::Setting, Some(key.to_string())),
        GroupUse::Source(id) => {
            (GroupUseKind::Source, state.source(id).map(|source| source.name.to_string()))
        }
    };
    GroupUseView { kind, name, description: state.describe_use(place) }
}

/// An application has a copy of its shared policy's rules, so this covers shared policies, too.
fn exemptions(state: &State) -> ByGroup<GroupExemptionView> {
    let now = clock::now().max(state.time());
    let mut all = ByGroup::<GroupExemptionView>::new();
    for (_, client) in state.clients() {
        let rules = client.policy.rules().at(now);
        for (group, _) in rules.second_factor_of.iter() {
            let exemption = Expiring::Group(group.clone());
            if rules.has(&exemption) {
                let application = client.name.to_string();
                let until = rules.end_of(&exemption).map(rfc3339);
                all.entry(group.clone())
                    .or_default()
                    .push(GroupExemptionView { application, until });
            }
        }
    }
    all
}

fn suppliers(state: &State) -> ByGroup<GroupSupplierView> {
    let mut all = ByGroup::<GroupSupplierView>::new();
    for (id, source) in state.sources() {
        let mut add = |given: &Arc<str>, rule: Option<usize>, group: Option<EntryName>| {
            let supplier = GroupSupplierView { source: source.name.to_string(), rule, group };
            all.entry(given.clone()).or_default().push(supplier);
        };
        for (number, rule) in (1..).zip(source.rules.iter()) {
            let group = rule.group.as_ref();
            let group = group.filter(|_| rule.container.is_none() && rule.filter.is_empty());
            let group =
                group.map(|it| EntryName { name: it.name.to_string(), id: it.id.map(uuid) });
            rule.groups.iter().for_each(|given| add(given, Some(number), group.clone()));
        }
        for (object, sent) in state.scim_groups(id) {
            let fed = sent.feeds.and_then(|fed| state.group(fed));
            if let Some(fed) = fed.filter(|_| state.group_by_origin(id, object).is_none()) {
                add(&fed.name, None, Some(EntryName::named(&*sent.name)));
            }
        }
    }
    all
}
