//! Everything that names a group, besides its members. A new field with the name of a group belongs in
//! [`State::group_uses`], [`State::rename_group`] and [`Command::groups_referred_to`].

use std::sync::Arc;

use crate::access::Holder;
use crate::access::role::Grant;
use crate::client::{Client, ClientKind, PolicyRules};
use crate::command::{AddClient, ClientFields, Command, EditClient, GrantGroupRoles, GrantRoles};
use crate::id::{AccessId, CampaignId, ClientId, GroupId, PolicyId, SourceId, UserId};
use crate::node::NodeId;
use crate::rewind::{UserLoss, Withheld};
use crate::settings::Settings;
use crate::state::State;

/// Something that names a group.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GroupUse {
    /// A client admits only the members of some groups.
    Allowed(ClientId),
    /// A client's own policy demands another second factor of its members.
    Override(ClientId),
    /// A shared policy does that.
    Policy(PolicyId),
    /// A client's accepts carry attributes for its members.
    ReplyRule(ClientId),
    /// A role of this administrator covers only its members.
    Administrator(UserId),
    /// A role of this group covers only its members.
    GroupRole(GroupId),
    /// A key of a program covers only its members.
    Key(AccessId),
    /// This deputy may decide alone for its members.
    Deputy(NodeId),
    /// The setting with this key is for its members.
    Setting(Arc<str>),
    /// A rule of a source gives it, or the source's limits allow it.
    Source(SourceId),
    /// A campaign covers its members.
    Campaign(CampaignId),
}

impl State {
    /// Each name of a group in the configuration, with the place that has it.
    pub fn group_uses(&self) -> Vec<(Arc<str>, GroupUse)> {
        let mut uses = Vec::new();
        let mut add = |names: &mut dyn Iterator<Item = &Arc<str>>, place: GroupUse| {
            uses.extend(names.map(|name| (name.clone(), place.clone())));
        };
        for (id, client) in self.clients() {
            add(&mut client.allowed_groups().iter(), GroupUse::Allowed(id));
            add(&mut reply_groups(client), GroupUse::ReplyRule(id));
            if client.policy.shared.is_none() {
                let overrides = client.policy.second_factor_of.iter();
                add(&mut overrides.map(|(group, _)| group), GroupUse::Override(id));
            }
        }
        for (id, policy) in self.policies() {
            let overrides = policy.rules.second_factor_of.iter();
            add(&mut overrides.map(|(group, _)| group), GroupUse::Policy(id));
        }
        for (id, grants) in self.administrators() {
            let own = grants.iter().filter(|grant| grant.via.is_none());
            add(&mut own.flat_map(|grant| grant.groups.iter()), GroupUse::Administrator(id));
        }
        for (&id, group) in self.groups.records.iter().filter(|(_, it)| !it.grants.is_empty()) {
            add(&mut group.grants.iter().flat_map(|it| it.groups.iter()), GroupUse::GroupRole(id));
        }
        for (id, access) in self.accesses.iter() {
            if let Holder::Application { groups, .. } = &access.holder {
                add(&mut groups.iter(), GroupUse::Key(id));
            }
        }
        for (&deputy, lease) in self.leases.by_deputy.iter() {
            add(&mut lease.terms.iter().flat_map(|it| it.groups.iter()), GroupUse::Deputy(deputy));
        }
        for (key, group) in self.settings.by_group() {
            add(&mut [&Arc::from(group)].into_iter(), GroupUse::Setting(key.clone()));
        }
        for (id, source) in self.sources() {
            add(&mut source.group_names(), GroupUse::Source(id));
        }
        for (id, campaign) in self.campaigns() {
            add(&mut campaign.groups.iter(), GroupUse::Campaign(id));
        }
        uses
    }

    /// What names the group with this name.
    pub fn uses_of_group(&self, name: &str) -> Vec<GroupUse> {
        let uses = self.group_uses().into_iter().filter(|(group, _)| **group == *name);
        let mut places: Vec<_> = uses.map(|(_, place)| place).collect();
        places.dedup();
        places
    }

    /// Gives each group in the configuration a record.
    pub(crate) fn register_named_groups(&mut self) {
        if self.rules().has_groups {
            for (name, _) in self.group_uses() {
                self.register_group(&name);
            }
        }
    }

    /// Renames a group wherever it is named, in the entry `index`. `new` must be free.
    pub(crate) fn rename_group(&mut self, index: u64, id: GroupId, new: &Arc<str>) {
        let Some(old) = self.group(id).map(|group| group.name.clone()) else { return };
        let rename = Rename { old: &old, new };
        for place in self.uses_of_group(&old) {
            self.rename_at(index, &place, rename);
        }
        // These have copies of what a shared policy or a group says.
        let copies = self.clients().filter(|(_, client)| {
            client.policy.second_factor_of.iter().any(|(group, _)| *group == old)
        });
        for client in copies.map(|(client, _)| client).collect::<Vec<_>>() {
            self.rename_at(index, &GroupUse::Override(client), rename);
        }
        for user in self.administrators().map(|(user, _)| user).collect::<Vec<_>>() {
            self.rename_at(index, &GroupUse::Administrator(user), rename);
        }
        for member in self.members_of(&old).map(|(member, _)| member).collect::<Vec<_>>() {
            if let Some(user) = self.user_mut(member) {
                rename.in_set(&mut user.profile.groups);
            }
            if self.link(member).is_some_and(|link| link.local_groups.contains(&old)) {
                self.change_link(member, |link| rename.in_set(&mut link.local_groups));
            }
        }
        self.rename_in_withheld(&old, new);
        self.groups.change(id, |group| group.name = new.clone());
        self.follow_in_holds(id);
    }

    /// Renames a group in the copies that the review of a restore can give back.
    pub(crate) fn rename_in_withheld(&mut self, old: &Arc<str>, new: &Arc<str>) {
        let rename = Rename { old, new };
        for (id, mut client) in self.withheld.clients.clone() {
            rename.in_client(Arc::make_mut(&mut client));
            self.withheld.clients.insert(id, client);
        }
        for (id, item) in self.withheld.items.clone() {
            let mut renamed = Withheld::clone(&item);
            rename.in_withheld(&mut renamed);
            if renamed != *item {
                self.withheld.items.insert(id, Arc::new(renamed));
            }
        }
    }

    fn rename_at(&mut self, index: u64, place: &GroupUse, rename: Rename<'_>) {
        match *place {
            GroupUse::Allowed(id) | GroupUse::Override(id) | GroupUse::ReplyRule(id) => {
                self.revise_client(index, id, |client| rename.in_client(client));
            }
            GroupUse::Policy(id) => {
                if let Some(policy) = self.policies.get_mut(&id).map(Arc::make_mut) {
                    rename.in_rules(&mut policy.rules);
                }
            }
            GroupUse::Administrator(id) => {
                self.administrators.get_mut(&id).into_iter().for_each(|it| rename.in_grants(it));
            }
            GroupUse::GroupRole(id) => {
                self.groups.change(id, |it| rename.in_grants(&mut it.grants))
            }
            GroupUse::Key(id) => {
                self.accesses.key_groups_mut(id).into_iter().for_each(|it| rename.in_set(it));
            }
            GroupUse::Deputy(id) => {
                if let Some(terms) = self.leases.of_mut(id).and_then(|lease| lease.terms.as_mut()) {
                    rename.in_set(&mut terms.groups);
                }
            }
            GroupUse::Campaign(id) => {
                if let Some(campaign) = self.campaigns.records.get_mut(&id).map(Arc::make_mut) {
                    rename.in_set(&mut campaign.groups);
                }
            }
            GroupUse::Setting(ref key) => self.settings.move_to_group(key, rename.new),
            GroupUse::Source(id) => {
                let Some(record) = self.sources.record_mut(id) else { return };
                let source = Arc::make_mut(&mut record.source);
                let rules = Arc::make_mut(&mut source.rules).iter_mut().map(|it| &mut it.groups);
                rules.chain(&mut source.limits.groups).for_each(|names| rename.in_set(names));
                // Reports that are under way have the old name.
                record.status.note_change(index, false);
            }
        }
    }
}

impl Command {
    /// The groups whose members it treats specially. It puts nobody into them.
    pub fn groups_referred_to(&self) -> Vec<&str> {
        let mut names: Vec<&Arc<str>> = Vec::new();
        match self {
            Self::IfUnchanged(guarded) => return guarded.command.groups_referred_to(),
            Self::ChangeSettings(edit) => {
                let set = edit.changes.iter().filter(|(_, value)| value.is_some());
                return set.filter_map(|(key, _)| Settings::group_of(key)).collect();
            }
            Self::AddClient(AddClient(put)) | Self::EditClient(EditClient(put)) => {
                names.extend(put.policy.allowed_groups.iter());
                names.extend(put.policy.second_factor_of.iter().map(|(group, _)| group));
                let rules = put.fields.reply().into_iter().flat_map(|reply| reply.rules.iter());
                names.extend(rules.filter_map(|rule| rule.group.as_ref()));
                if let ClientFields::Web(web) = &put.fields {
                    names.extend(web.groups.iter());
                }
            }
            Self::PutPolicy(put) => {
                names.extend(put.policy.rules.second_factor_of.iter().map(|(group, _)| group));
            }
            Self::GrantRoles(GrantRoles { grants, .. })
            | Self::GrantGroupRoles(GrantGroupRoles { grants, .. }) => {
                names.extend(grants.iter().flat_map(|grant| grant.groups.iter()));
            }
            Self::AddKey(key) => names.extend(&key.groups),
            Self::SetDeputy(set) => names.extend(set.terms.iter().flat_map(|it| it.groups.iter())),
            Self::PutCampaign(put) => names.extend(put.campaign.groups.iter()),
            _ => {}
        }
        names.into_iter().map(|name| &**name).collect()
    }
}

fn reply_groups(client: &Client) -> impl Iterator<Item = &Arc<str>> {
    let rules = client.kind.reply().into_iter().flat_map(|reply| reply.rules.iter());
    rules.filter_map(|rule| rule.group.as_ref())
}

#[derive(Clone, Copy)]
struct Rename<'a> {
    old: &'a Arc<str>,
    new: &'a Arc<str>,
}

impl Rename<'_> {
    fn apply(self, name: &mut Arc<str>) {
        if name == self.old {
            name.clone_from(self.new);
        }
    }

    /// The order of such a list means nothing, and some must stay sorted.
    fn in_set(self, names: &mut Arc<[Arc<str>]>) {
        if names.contains(self.old) {
            let mut renamed = names.to_vec();
            renamed.iter_mut().for_each(|name| self.apply(name));
            renamed.sort_unstable();
            renamed.dedup();
            *names = renamed.into();
        }
    }

    fn in_grants(self, grants: &mut Arc<[Grant]>) {
        let grants = Arc::make_mut(grants);
        grants.iter_mut().for_each(|grant| self.in_set(&mut grant.groups));
        grants.sort_unstable();
    }

    fn in_rules(self, rules: &mut PolicyRules) {
        rules.group_names_mut().for_each(|name| self.apply(name));
    }

    fn in_withheld(self, item: &mut Withheld) {
        match item {
            Withheld::Setting(key, _) => {
                if let Some((switch, group)) = key.split_once(':')
                    && Settings::group_of(key).is_some()
                    && *group == **self.old
                {
                    *key = format!("{switch}:{}", self.new).into();
                }
            }
            Withheld::Policy(_, rules) => self.in_rules(rules),
            Withheld::ApplicationRules(_, client) => self.in_client(client),
            Withheld::Campaign(_, campaign) => self.in_set(&mut campaign.groups),
            Withheld::GroupRole(_, grant) | Withheld::User(_, UserLoss::Role(grant)) => {
                self.in_set(&mut grant.groups);
            }
            Withheld::Key(_, key) => {
                if let Holder::Application { groups, .. } = &mut key.holder {
                    self.in_set(groups);
                }
            }
            Withheld::User(_, UserLoss::Deleted(Some(link))) => {
                self.in_set(&mut Arc::make_mut(link).local_groups);
            }
            Withheld::Application(_)
            | Withheld::Source(_)
            | Withheld::Role(..)
            | Withheld::Token(_)
            | Withheld::Gateway(_)
            | Withheld::User(..) => {}
        }
    }

    fn in_client(self, client: &mut Client) {
        let mut rules = client.policy.rules();
        self.in_rules(&mut rules);
        client.policy.set_rules(rules);
        self.in_set(&mut client.policy.allowed_groups);
        if let ClientKind::Web(web) = &mut client.kind {
            self.in_set(&mut web.groups);
        }
        if let Some(reply) = client.kind.reply_mut() {
            let rules = Arc::make_mut(&mut reply.rules).iter_mut();
            rules.filter_map(|rule| rule.group.as_mut()).for_each(|name| self.apply(name));
        }
    }
}
