//! Groups as records: their names, their members and their roles.

use std::sync::Arc;

use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::Grant;
use watchword_core::alone::Terms;
use watchword_core::client::reply_rule::ReplyRule;
use watchword_core::client::{
    ClientPolicy, Expiring, Expiry, FirstFactor, PolicyRules, SecondFactor, SharedPolicy,
};
use watchword_core::command::{
    AddClient, AddDirectory, AddGroup, AddKey, AddSource, AdmitNode, ClientFields, DeleteUser,
    EnableFeature, GrantGroupRoles, PutPolicy, PutRole, PutSource, RemoveGroup, RemoveRole,
    RenameGroup, SetDeputy,
};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::id::{GroupId, PolicyId, SourceId};
use watchword_core::sync::{DirectoryPreset, DirectorySource, SourceKind, SyncRule, SyncSource};
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::{Command, Refusal, State};

use crate::access::revocation::{bypass, depose, edit, grant, root, set};
use crate::change::refuses;
use crate::common::*;
use crate::web::put_web;

pub(crate) fn names(names: &[&str]) -> Arc<[Arc<str>]> {
    names.iter().map(|&name| name.into()).collect()
}

pub(crate) fn put_in(user: u8, groups: &[&str]) -> Command {
    edit(user, |it| it.groups = Some(names(groups)))
}

pub(crate) fn give_role(group: GroupId, role: &str, covers: &[&str]) -> Command {
    let grants = vec![Grant { role: role.into(), groups: names(covers), via: None }];
    GrantGroupRoles { group, grants }.into()
}

impl Replica {
    #[track_caller]
    pub(crate) fn group_id(&self, name: &str) -> GroupId {
        self.state.group_by_name(name).expect("a group").0
    }

    /// Each group with the number of its members.
    pub(crate) fn groups(&self) -> Vec<(&str, u32)> {
        for (_, group) in self.state.groups() {
            let users = self.state.users_after(None).filter(|(_, user)| user.is_in(&group.name));
            let mut members: Vec<_> = users.map(|(id, _)| id).collect();
            members.sort_unstable();
            let indexed: Vec<_> = self.state.members_of(&group.name).map(|(id, _)| id).collect();
            assert_eq!(indexed, members, "the index of {}", group.name);
        }
        self.state.groups().map(|(_, group)| (&*group.name, group.members)).collect()
    }
}

/// Alice and Bob, and one of each thing that can name the group `old-name`.
fn with_every_use() -> Replica {
    let mut replica = Replica::with_alice();
    let (old, desk) = (names(&["old-name"]), GroupId([1; 16]));
    let rules = PolicyRules {
        second_factor_of: [("old-name".into(), SecondFactor::None)].into(),
        expiries: [Expiry {
            of: Expiring::Group("old-name".into()),
            until: Timestamp(START + DAY_MS),
        }]
        .into(),
        ..PolicyRules::default()
    };
    let local = ClientPolicy::new(FirstFactor::local());
    let mut vpn = put_client(
        1,
        "vpn",
        "10.0.0.1/32",
        ClientPolicy { allowed_groups: old.clone(), ..rules.to_policy() },
    );
    let rule = ReplyRule { group: Some("old-name".into()), attributes: [11, 3, b'x'].into() };
    radius_fields(&mut vpn).reply.rules = [rule].into();
    let shared = ClientPolicy { shared: Some(PolicyId([1; 16])), ..local.clone() };
    let mut wiki = put_web(2, local);
    let ClientFields::Web(web) = &mut wiki.fields else { panic!("a web application") };
    web.groups = old.clone();
    let kind = SourceKind::Directory(DirectorySource::new(
        directory_id(1),
        DirectoryPreset::ActiveDirectory,
    ));
    let source = SyncSource {
        rules: [SyncRule { groups: old.clone(), ..SyncRule::default() }].into(),
        ..SyncSource::new("corp".into(), kind)
    };
    replica.apply(found());
    replica.apply(create_token(1, 1));
    let node = AdmitNode::new(token_id(1), "n2:7400".into(), public_key(2));
    replica.apply(AdmitNode { site: Some("Lisbon".into()), ..node }.into());
    for change in [
        new_user(2, "bob", Vec::new()),
        put_in(1, &["a", "old-name", "p"]),
        put_in(2, &["old-name"]),
        PutPolicy { id: PolicyId([1; 16]), policy: SharedPolicy { name: "remote".into(), rules } }
            .into(),
        AddClient(vpn).into(),
        AddClient(wiki).into(),
        AddClient(put_client(3, "wifi", "10.0.0.3/32", shared)).into(),
        AddClient(put_program(4)).into(),
        AddKey { groups: old.to_vec(), ..new_key(4, 4, vec![Permission::SeeUsers]) }.into(),
        grant(2, "helpdesk", &["old-name"]),
        AddGroup { id: desk, name: "desk".into(), origin: None }.into(),
        give_role(desk, "auditor", &["old-name"]),
        put_in(2, &["desk", "old-name"]),
        SetDeputy { node: 2, terms: Some(Terms { hours: 1, clients: [].into(), groups: old }) }
            .into(),
        set("portal.open:old-name", "0"),
        AddDirectory(put_directory(1, "corp")).into(),
        AddSource(PutSource { id: SourceId([1; 16]), source }).into(),
    ] {
        replica.change(&root(), change);
    }
    replica
}

#[test]
fn a_rename_reaches_everything_that_names_the_group() {
    let mut replica = with_every_use();
    let (group, uses) = (replica.group_id("old-name"), replica.state.uses_of_group("old-name"));
    assert_eq!(uses.len(), 11, "{uses:?}");
    replica.change(&root(), RenameGroup { group, name: "zoo".into() });
    assert_eq!(replica.state.uses_of_group("zoo").len(), uses.len());
    let alice = replica.state.user(user_id(1)).expect("alice");
    assert_eq!(alice.profile.groups, names(&["a", "p", "zoo"]));
    assert!(replica.state.clients().all(|(_, client)| client.is_open_to(alice)));

    // Until then, the register of roles and exemptions has the names of their time.
    let mut later = replica.clone();
    later.pass_days(402);
    let bytes = later.state.encode().expect("encodes");
    let left = bytes.windows(8).filter(|part| part == b"old-name").count();
    assert_eq!(left, 1, "only the history of the settings has the old name");

    replica.change(&root(), put_in(1, &["old-name"]));
    assert_eq!(replica.state.uses_of_group("old-name"), [], "a namesake gets nothing");
    let taken = RenameGroup { group, name: "old-name".into() };
    refuses(&mut replica, taken.into(), Refusal::GroupExists("old-name".into()));
}

#[test]
fn a_group_is_removed_only_when_nothing_refers_to_it() {
    let mut replica = with_every_use();
    for (name, by) in [("old-name", "application \"vpn\""), ("desk", "its role \"auditor\"")] {
        let remove = RemoveGroup { group: replica.group_id(name), only_if_empty: false };
        refuses(
            &mut replica,
            remove.into(),
            Refusal::GroupInUse { name: name.into(), by: by.into() },
        );
    }
    let unless_joined = RemoveGroup::if_empty(&replica.state, replica.group_id("p"));
    let refusal = Refusal::GroupInUse { name: "p".into(), by: "its members".into() };
    refuses(&mut replica, unless_joined.into(), refusal);
    replica.change(&root(), RemoveGroup { group: replica.group_id("p"), only_if_empty: false });
    let alice = replica.state.user(user_id(1)).expect("alice");
    assert_eq!(alice.profile.groups, names(&["a", "old-name"]));
}

#[test]
fn an_upgrade_gives_each_name_a_record_and_counts_follow_the_users() {
    let mut replica = Replica::with_alice_at(3);
    replica.change(&root(), new_user(2, "bob", Vec::new()));
    replica.change(&root(), put_in(1, &["lab", "staff"]));
    replica.change(&root(), put_in(2, &["staff"]));
    replica.change(&root(), set("portal.open:guests", "0"));
    assert_eq!(replica.groups(), []);
    replica.change(&root(), EnableFeature { level: FEATURE_LEVEL });
    assert_eq!(replica.groups(), [("guests", 0), ("lab", 1), ("staff", 2)]);

    replica.state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    replica.change(&root(), edit(2, |it| it.enabled = Some(false)));
    replica.change(&root(), put_in(2, &["lab", "new"]));
    assert_eq!(replica.groups(), [("guests", 0), ("lab", 1), ("new", 0), ("staff", 1)]);
    replica.change(&root(), edit(2, |it| it.enabled = Some(true)));
    replica.change(&root(), DeleteUser { user: user_id(1) });
    assert_eq!(replica.groups(), [("guests", 0), ("lab", 1), ("new", 1), ("staff", 0)]);
}

fn administrator(n: u8) -> Actor {
    Actor::Administrator { user: user_id(n), through: "".into() }
}

#[test]
fn members_have_the_role_of_their_group_while_they_are_members() {
    let mut replica = Replica::with_alice();
    replica.change(&root(), new_user(2, "bob", Vec::new()));
    replica.change(&root(), put_in(2, &["desk"]));
    replica.change(&root(), give_role(replica.group_id("desk"), "helpdesk", &[]));
    replica.change(&root(), grant(2, "auditor", &[]));
    replica.change(&root(), depose(2));
    replica.change(&administrator(2), bypass(1));

    replica.change(&root(), put_in(2, &[]));
    assert_eq!(replica.state.administrators().count(), 0);
    let alice = replica.state.user(user_id(1)).expect("alice");
    assert_eq!(alice.bypass, None, "what he has issued ends with his role");
}

#[test]
fn no_group_makes_an_owner_and_only_an_owner_adds_to_a_group_with_a_role() {
    let mut replica = Replica::with_alice();
    let (desk, keeper) = (GroupId([1; 16]), |permission| PutRole {
        name: "keeper".into(),
        permissions: vec![permission],
    });
    replica.change(&root(), AddGroup { id: desk, name: "desk".into(), origin: None });
    refuses(&mut replica, give_role(desk, "owner", &[]), Refusal::RoleNotForGroups("owner".into()));
    replica.change(&root(), keeper(Permission::SeeUsers));
    replica.change(&root(), give_role(desk, "keeper", &[]));
    refuses(
        &mut replica,
        keeper(Permission::BackUp).into(),
        Refusal::RoleNotForGroups("keeper".into()),
    );
    refuses(
        &mut replica,
        RemoveRole { name: "keeper".into() }.into(),
        Refusal::RoleInUse("keeper".into()),
    );

    replica.change(&root(), new_user(2, "bob", Vec::new()));
    replica.change(&root(), grant(2, "administrator", &[]));
    let Command::AddUser(mut eve) = new_user(3, "eve", Vec::new()) else { panic!("a user") };
    eve.profile.groups = names(&["desk"]);
    for change in [put_in(1, &["desk"]), eve.into(), give_role(desk, "auditor", &[])] {
        let change = replica.signed(&administrator(2), change);
        refuses(&mut replica, change, Refusal::NotPermitted(Permission::EditAdministrators));
    }
}
