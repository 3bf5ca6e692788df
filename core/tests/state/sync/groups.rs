//! Groups that are mirrored from a source, and the brake on losing their members.

use watchword_core::access::permission::Permission;
use watchword_core::client::{ClientPolicy, SecondFactor};
use watchword_core::command::{
    AddGroup, EnableFeature, LinkGroup, PutRole, PutScimGroup, RemoveScimGroup, SyncGroups,
};
use watchword_core::factor::Factor;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::group::GroupOrigin;
use watchword_core::id::GroupId;
use watchword_core::limits::LEAVER_WINDOW_MS;
use watchword_core::sync::{ScimRecord, Turnover};
use watchword_core::{Command, Refusal};

use super::*;
use crate::access::revocation::{bypass, grant};
use crate::change::refuses;
use crate::group::{give_role, names, put_in};

const VPN: u16 = 901;
const FINANCE: u16 = 902;
const CLOUD: SourceId = SourceId([3; 16]);

fn origin(n: u16, name: &str) -> GroupOrigin {
    let dn = format!("cn={name},dc=corp").into();
    GroupOrigin { source: CORP, object: object(n), name: name.into(), dn, is_missing: false }
}

fn members(numbers: impl IntoIterator<Item = u16>, of: &[u16]) -> Vec<SourcePerson> {
    let member_of: Vec<_> = of.iter().map(|&group| object(group)).collect();
    let people = crowd(numbers).into_iter();
    people.map(|person| SourcePerson { member_of: member_of.clone(), ..person }).collect()
}

/// Client 7 is limited to VPN-Users, which has `count` members. All of them are in Finance, too.
fn with_members(count: u16) -> Replica {
    let mut replica = with_sources();
    for (n, name) in [(VPN, "VPN-Users"), (FINANCE, "Finance")] {
        let (id, origin) = (GroupId(object(n).0), Some(origin(n, name)));
        replica.change(&root(), AddGroup { id, name: name.into(), origin });
    }
    replica.limit_vpn("VPN-Users");
    replica.run(members(1..=count, &[VPN, FINANCE]));
    replica
}

impl Replica {
    fn limit_vpn(&mut self, group: &str) {
        let policy =
            ClientPolicy { allowed_groups: names(&[group]), ..policy(FirstFactor::None, true) };
        self.change(&root(), AddClient(put_client(7, "vpn", "10.0.0.0/8", policy)));
    }

    fn may_use_vpn(&self, n: u16) -> bool {
        self.state.client(client_id(7)).expect("the VPN").is_open_to(&self.linked(n).1)
    }

    fn sync_groups(&mut self, groups: Vec<GroupOrigin>) {
        let sync = SyncGroups { source: CORP, run: self.ticket(CORP), node: 1, groups };
        assert_eq!(self.apply(sync.into()), Applied::Done);
    }

    /// What client 8 allows person `n`.
    fn methods_of(&self, n: u16) -> SecondFactor {
        let wiki = self.state.client(client_id(8)).expect("the wiki");
        wiki.policy.second_factor_for(&self.linked(n).1).clone()
    }

    fn waiting(&self) -> usize {
        self.state.waiting_departures(CORP).count()
    }
}

#[test]
fn memberships_add_up_with_those_of_rules_and_of_administrators() {
    let mut replica = with_sources();
    replica.change(&root(), new_user(1, "p1", Vec::new()));
    let id = GroupId([1; 16]);
    replica.change(
        &root(),
        AddGroup { id, name: "VPN-Users".into(), origin: Some(origin(VPN, "VPN-Users")) },
    );
    refuses(&mut replica, put_in(1, &["VPN-Users"]), Refusal::GroupSynced("VPN-Users".into()));
    let report = |of: &[u16]| {
        let mut person = members([1], of).remove(0);
        person.profile.groups = names(&["staff"]);
        vec![person]
    };
    replica.run(report(&[VPN, 999]));
    replica.change(&root(), put_in(1, &["VPN-Users", "pilot", "staff"]));
    let what = "this user's membership in \"staff\"".into();
    let owned = Refusal::OwnedBySource { name: "corp".into(), what };
    refuses(&mut replica, put_in(1, &["VPN-Users", "pilot"]), owned);

    assert_eq!(replica.run(report(&[VPN])), [SyncEffect::Unchanged]);
    assert_eq!(replica.run(report(&[])), [SyncEffect::Changed]);
    assert_eq!(replica.linked(1).1.profile.groups, names(&["pilot", "staff"]));
    replica.change(&root(), put_in(1, &["staff"]));
    assert_eq!(replica.groups(), [("VPN-Users", 0), ("pilot", 0), ("staff", 1)]);
}

#[test]
fn a_user_can_be_in_a_thousand_groups() {
    let mut replica = with_sources();
    let all: Vec<_> = (1_000..2_000).collect();
    for &n in &all {
        let name = format!("group {n}");
        let (id, origin) = (GroupId(object(n).0), Some(origin(n, &name)));
        assert_eq!(replica.apply(AddGroup { id, name: name.into(), origin }.into()), Applied::Done);
    }
    replica.limit_vpn("group 1999");
    assert_eq!(replica.run(members([1], &all)), [SyncEffect::Added]);
    assert!(replica.may_use_vpn(1));
}

#[test]
fn a_renamed_group_keeps_its_access_and_its_successor_gets_none() {
    let mut replica = with_members(1);
    replica.sync_groups(vec![origin(VPN, "Remote")]);
    assert_eq!(replica.groups(), [("Finance", 1), ("Remote", 1)]);
    assert!(replica.may_use_vpn(1));
    replica.sync_groups(vec![origin(VPN, "Finance")]);
    assert_eq!(replica.groups(), [("Finance", 1), ("Finance (corp)", 1)]);

    replica.sync_groups(vec![GroupOrigin { is_missing: true, ..origin(VPN, "Remote") }]);
    let name = replica.state.free_group_name(CORP, &"Remote".into());
    replica.change(
        &root(),
        AddGroup { id: GroupId([9; 16]), name, origin: Some(origin(903, "Remote")) },
    );
    replica.run(members(1..=2, &[903]));
    assert!(!replica.may_use_vpn(1) && !replica.may_use_vpn(2));

    replica.change(
        &root(),
        LinkGroup { group: replica.group_id("Remote"), origin: origin(903, "Remote") },
    );
    replica.run(members(1..=2, &[903]));
    assert_eq!(replica.groups(), [("Finance", 0), ("Remote", 2)]);
    assert!(replica.may_use_vpn(2));
}

#[test]
fn any_number_of_removed_members_lose_access_and_role_at_once() {
    for count in [1, 2, 40] {
        let mut replica = with_members(count);
        replica.change(&root(), give_role(replica.group_id("VPN-Users"), "helpdesk", &[]));
        replica.run(members(1..=count, &[FINANCE]));
        assert!(replica.waiting() == 0 && !replica.may_use_vpn(count));
        assert_eq!(replica.state.administrators().count(), 0);
    }
}

#[test]
fn after_a_mass_loss_only_the_stricter_policy_waits_for_approval_or_return() {
    let mut replica = with_members(40);
    replica.override_methods(&[("VPN-Users", only(Factor::Hotp))]);
    assert_eq!(
        replica.clone().run(members(1..=8, &[FINANCE])),
        [SyncEffect::Changed; 8],
        "a fifth"
    );
    let run = replica.ticket(CORP);
    let later = vec![(replica.group_id("VPN-Users"), Turnover { joins: 0, departures: 4 })];
    for (leaving, turnover_to_come) in [(1..=5, later), (6..=9, Vec::new())] {
        let batch = replica.batch(CORP, run, members(leaving, &[FINANCE]));
        replica.outcomes(SyncPeople { turnover_to_come, ..batch });
    }
    assert_eq!(replica.apply(end_run(CORP, run, None)), Applied::Done);
    replica.sweep(CORP);
    assert!(replica.waiting() == 9 && !replica.may_use_vpn(1));
    assert_eq!(replica.methods_of(1), only(Factor::Hotp));
    let again = replica.state.forecast(
        CORP,
        replica.state.source(CORP).expect("corp"),
        &members([1], &[FINANCE])[0],
    );
    assert!(!again.needs_entry, "later runs leave them alone");

    replica.run(members([1], &[VPN, FINANCE]));
    replica.approve(CORP, replica.state.waiting_version(CORP));
    assert_eq!(replica.groups(), [("Finance", 40), ("VPN-Users", 32)]);
    assert!(replica.waiting() == 0 && replica.may_use_vpn(1) && !replica.may_use_vpn(2));
    assert_eq!(replica.methods_of(2), SecondFactor::Any);
}

#[test]
fn small_losses_add_up_within_an_hour() {
    let mut replica = with_members(10);
    replica.override_methods(&[("VPN-Users", only(Factor::Hotp))]);
    (1..=5).for_each(|n| drop(replica.run(members([n], &[FINANCE]))));
    let mut later = replica.clone();
    later.now += LEAVER_WINDOW_MS;
    for (replica, waiting) in [(&mut replica, 6), (&mut later, 0)] {
        replica.run(members([6], &[FINANCE]));
        assert_eq!(replica.waiting(), waiting);
    }
}

#[test]
fn a_small_group_that_is_read_as_empty_waits_but_one_that_changes_hands_does_not() {
    let mut replica = with_members(3);
    replica.override_methods(&[("VPN-Users", only(Factor::Hotp))]);
    let mut swapped = replica.clone();
    replica.run(members(1..=3, &[FINANCE]));
    assert_eq!(replica.waiting(), 3);
    swapped.run([members(1..=3, &[FINANCE]), members([4], &[VPN])].concat());
    assert_eq!(swapped.groups(), [("Finance", 3), ("VPN-Users", 1)]);
    assert_eq!(swapped.waiting(), 0);
}

#[test]
fn converting_the_group_of_a_rule_keeps_its_access() {
    let mut replica = with_sources();
    replica.edit_source(|it| {
        it.rules = [SyncRule { groups: names(&["staff", "vpn"]), ..SyncRule::default() }].into()
    });
    replica.limit_vpn("vpn");
    replica.change(
        &root(),
        LinkGroup { group: replica.group_id("vpn"), origin: origin(VPN, "VPN-Users") },
    );
    assert_eq!(replica.state.source(CORP).expect("corp").rules[0].groups, names(&["staff"]));
    replica.run(members([1], &[VPN]));
    replica.sync_groups(vec![origin(VPN, "Remote")]);
    assert_eq!(
        replica.groups(),
        [("staff", 0), ("vpn", 1)],
        "an administrator has chosen its name"
    );
    assert!(replica.may_use_vpn(1));
}

#[test]
fn a_linked_group_keeps_nobody_whom_its_directory_does_not_have() {
    let mut replica = with_sources();
    replica.change(&root(), new_user(1, "p1", Vec::new()));
    replica.change(&root(), new_user(2, "dan", Vec::new()));
    replica.run(members([1], &[]));
    replica.change(&root(), put_in(1, &["vpn"]));
    replica.change(&root(), put_in(2, &["vpn"]));
    let link = LinkGroup { group: replica.group_id("vpn"), origin: origin(VPN, "VPN-Users") };
    let refused = replica.apply(link.clone().into());
    assert!(matches!(refused, Applied::Refused(it) if it.to_string().contains("remove dan")));

    replica.change(&root(), put_in(2, &[]));
    replica.change(&root(), link);
    replica.run(members([1], &[]));
    assert_eq!(replica.groups(), [("vpn", 0)]);
}

#[test]
fn only_an_owner_lets_a_rule_give_a_group_that_has_a_role() {
    let mut replica = with_sources();
    replica.change(&root(), new_user(1, "alice", Vec::new()));
    replica.change(&root(), grant(1, "administrator", &[]));
    let id = GroupId([1; 16]);
    replica.change(&root(), AddGroup { id, name: "desk".into(), origin: None });
    replica.change(&root(), give_role(id, "helpdesk", &[]));
    let alice = Actor::Administrator { user: user_id(1), through: "".into() };
    let rule = SyncRule { groups: names(&["desk"]), ..SyncRule::default() };
    let edit = replica.signed(&alice, replica.edited(CORP, |it| it.rules = [rule].into()));
    let refusal = Refusal::NotPermitted(Permission::EditAdministrators);
    assert_eq!(replica.apply(edit), Applied::Refused(refusal));
}

#[test]
fn linking_a_user_does_not_extend_the_account() {
    let mut replica = with_sources();
    let end = Some(replica.state.time());
    let Command::AddUser(mut user) = new_user(1, "p1", Vec::new()) else { panic!("a new user") };
    user.profile.valid_until = end;
    replica.change(&root(), Command::AddUser(user));
    replica.run(members([1], &[]));
    assert!(replica.state.link(user_id(1)).is_none());

    let mut ending = members([1], &[]);
    ending[0].profile.valid_until = end;
    replica.run(ending);
    assert_eq!(replica.linked(1).0, user_id(1));
}

#[test]
fn a_source_gives_a_role_only_to_those_who_have_it() {
    let mut replica = with_members(1);
    replica.change(&root(), give_role(replica.group_id("Finance"), "administrator", &[]));
    assert_eq!(replica.state.administrators().count(), 1);
    let permissions = vec![Permission::EditDirectories, Permission::EditUsers];
    replica.change(&root(), PutRole { name: "sources".into(), permissions });
    replica.change(&root(), new_user(1, "alice", Vec::new()));
    replica.change(&root(), grant(1, "sources", &[]));
    let alice = Actor::Administrator { user: user_id(1), through: "".into() };
    let edit = replica.signed(&alice, replica.edited(CORP, |it| it.rules = [].into()));
    assert!(matches!(replica.apply(edit), Applied::Refused(Refusal::NotPermitted(_))));

    let member = replica.linked(1).0;
    replica.change(&root(), new_user(2, "bob", Vec::new()));
    replica.change(&Actor::Administrator { user: member, through: "".into() }, bypass(2));
    replica.run(members([1], &[VPN]));
    assert_eq!(replica.state.grants(member), []);
    let bob = replica.state.user(user_id(2)).expect("bob");
    assert_eq!(bob.bypass, None, "what a member has issued ends with the role");
}

fn add_cloud(replica: &mut Replica) {
    let source = SyncSource::new("cloud".into(), SourceKind::Scim { client: client_id(41) });
    replica.change(&root(), AddSource(PutSource { id: CLOUD, source }));
}

fn put_group(n: u16, name: &str) -> PutScimGroup {
    PutScimGroup { source: CLOUD, id: object(n), name: name.into(), external_id: "".into() }
}

fn scim_member(n: u16, of: &[u16]) -> SourcePerson {
    let scim =
        ScimRecord { groups: of.iter().map(|&it| object(it)).collect(), ..ScimRecord::default() };
    SourcePerson { scim: Some(scim.into()), ..person_of("cloud", n, &format!("c{n}")) }
}

#[test]
fn a_scim_group_gets_no_access_by_the_name_of_another() {
    let mut replica = with_members(1);
    add_cloud(&mut replica);
    replica.change(&root(), put_group(1, "VPN-Users"));
    replica.run_source(CLOUD, vec![scim_member(2, &[1])]);
    assert_eq!(replica.linked(2).1.profile.groups, names(&["VPN-Users (cloud)"]));
    replica.change(&root(), put_group(1, "Guests"));
    assert_eq!(replica.linked(2).1.profile.groups, names(&["Guests"]));
}

#[test]
fn a_scim_group_takes_a_name_that_waits_for_it_but_not_that_of_a_deleted_one() {
    let mut replica = Replica::default();
    add_cloud(&mut replica);
    replica.limit_vpn("Remote");
    replica.change(&root(), put_group(1, "Remote"));
    replica.run_source(CLOUD, vec![scim_member(1, &[1])]);
    assert!(replica.may_use_vpn(1));
    replica.run_source(CLOUD, vec![scim_member(1, &[])]);
    replica.change(&root(), RemoveScimGroup { source: CLOUD, id: object(1) });
    replica.change(&root(), put_group(2, "Remote"));
    replica.run_source(CLOUD, vec![scim_member(1, &[2])]);
    assert_eq!(replica.groups(), [("Remote", 0), ("Remote (cloud)", 1)]);
}

#[test]
fn after_an_upgrade_scim_groups_still_share_their_names() {
    let mut replica = Replica::with_alice_at(3);
    add_cloud(&mut replica);
    replica.change(&root(), put_in(1, &["staff"]));
    replica.change(&root(), put_group(1, "staff"));
    replica.change(&root(), put_group(2, "guests"));
    let mut as_released = scim_member(1, &[1, 2]);
    as_released.profile.groups = names(&["guests", "staff"]);
    replica.run_source(CLOUD, vec![as_released]);
    replica.change(&root(), EnableFeature { level: FEATURE_LEVEL });

    assert_eq!(replica.run_source(CLOUD, vec![scim_member(1, &[1, 2])]), [SyncEffect::Unchanged]);
    let sources: Vec<_> = replica.state.groups().map(|(_, it)| (it.members, it.source())).collect();
    assert_eq!(sources, [(1, Some(CLOUD)), (2, None)]);
}

/// Client 7 is limited to Finance, which the SCIM client has sent with two members.
fn with_scim_group() -> Replica {
    let mut replica = Replica::default();
    add_cloud(&mut replica);
    replica.change(&root(), put_group(1, "Finance"));
    replica.limit_vpn("Finance");
    replica.run_source(CLOUD, vec![scim_member(1, &[1]), scim_member(2, &[1])]);
    replica
}

#[test]
fn a_limited_scim_client_does_not_regain_a_group_by_renaming_it() {
    let mut replica = with_scim_group();
    let limit = replica.edited(CLOUD, |it| it.limits.groups = Some(names(&["Partners"])));
    replica.change(&root(), limit);
    replica.change(&root(), put_group(1, "Partners"));
    replica.run_source(CLOUD, vec![scim_member(1, &[1]), scim_member(2, &[1])]);
    assert_eq!(replica.groups(), [("Finance", 0), ("Partners", 2)]);
    assert!(!replica.may_use_vpn(1));
}

#[test]
fn a_local_member_does_not_hide_that_a_scim_group_is_emptied() {
    let mut replica = with_scim_group();
    replica.override_methods(&[("Finance", only(Factor::Hotp))]);
    replica.change(&root(), new_user(9, "dan", Vec::new()));
    replica.change(&root(), put_in(9, &["Finance"]));
    replica.run_source(CLOUD, vec![scim_member(1, &[]), scim_member(2, &[])]);
    assert_eq!(replica.state.waiting_departures(CLOUD).count(), 2);
}

fn only(factor: Factor) -> SecondFactor {
    SecondFactor::Only([factor].into())
}

impl Replica {
    /// Adds client 8, which allows any method, except to the members of these groups.
    fn override_methods(&mut self, overrides: &[(&str, SecondFactor)]) {
        let overrides = overrides.iter().map(|(group, methods)| ((*group).into(), methods.clone()));
        let policy = ClientPolicy {
            second_factor_of: overrides.collect(),
            ..ClientPolicy::new(FirstFactor::local())
        };
        self.change(&root(), AddClient(put_client(8, "wiki", "192.0.2.0/24", policy)));
    }
}

/// The directory no longer has Finance, which has a stricter policy and one member.
fn with_missing_strict_group(level: u32) -> Replica {
    let mut replica = add_sources(Replica::at_level(level));
    let group = origin(FINANCE, "Finance");
    let add =
        AddGroup { id: GroupId([1; 16]), name: "Finance".into(), origin: Some(group.clone()) };
    replica.change(&root(), add);
    replica.override_methods(&[("Finance", only(Factor::Hotp))]);
    replica.run(members([1], &[FINANCE]));
    replica.sync_groups(vec![GroupOrigin { is_missing: true, ..group }]);
    replica
}

#[test]
fn only_member_of_a_missing_strict_group_keeps_its_policy_until_approval_or_link() {
    let mut replica = with_missing_strict_group(FEATURE_LEVEL);
    replica.run(members([1], &[]));
    // A full sync releases those who are below the threshold.
    replica.edit_source(|it| it.rules = [SyncRule::default(), SyncRule::default()].into());
    replica.run(members([1], &[]));
    replica.sweep(CORP);
    assert_eq!((replica.waiting(), replica.groups()), (1, vec![("Finance", 0)]));
    assert_eq!(replica.methods_of(1), only(Factor::Hotp));

    let mut approved = replica.clone();
    approved.approve(CORP, approved.state.waiting_version(CORP));
    assert_eq!(approved.methods_of(1), SecondFactor::Any);

    let group = replica.group_id("Finance");
    replica.change(&root(), LinkGroup { group, origin: origin(903, "Finance") });
    replica.run(members([1], &[903]));
    assert_eq!((replica.waiting(), replica.groups()), (0, vec![("Finance", 1)]));
}

#[test]
fn at_level_4_only_the_proposer_holds_the_member_of_a_missing_strict_group() {
    for (turnover, waiting) in [(Turnover::default(), 0), (Turnover::OVER_ANY_LIMIT, 1)] {
        let mut replica = with_missing_strict_group(4);
        let batch = replica.batch(CORP, replica.ticket(CORP), members([1], &[]));
        let turnover_to_come = vec![(replica.group_id("Finance"), turnover)];
        replica.outcomes(SyncPeople { turnover_to_come, ..batch });
        assert_eq!(replica.waiting(), waiting);
    }
}

#[test]
fn strict_group_that_is_emptied_member_by_member_keeps_its_policy_for_all() {
    let mut replica = with_members(3);
    replica.override_methods(&[("Finance", only(Factor::Hotp))]);
    replica.run(members([1], &[VPN]));
    assert_eq!(replica.methods_of(1), SecondFactor::Any, "an ordinary move");
    replica.run(members([2], &[VPN]));
    replica.run(members([3], &[VPN]));
    assert_eq!(replica.groups(), [("Finance", 0), ("VPN-Users", 3)]);

    // Neither a new name of the group nor a leave of the user ends the hold.
    replica.sync_groups(vec![origin(FINANCE, "Treasury")]);
    replica.run(gone([2]));
    replica.run(members(1..=3, &[VPN]));
    for n in 1..=3 {
        assert_eq!(replica.methods_of(n), only(Factor::Hotp), "{n}");
    }
}

#[test]
fn held_group_never_allows_more() {
    let mut replica = with_members(1);
    // Finance is stricter than the default, but weaker than the group that the user stays in.
    let both = SecondFactor::Only([Factor::Hotp, Factor::Totp].into());
    replica.override_methods(&[("Finance", both), ("VPN-Users", only(Factor::Hotp))]);
    replica.run(members([1], &[VPN]));
    assert_eq!((replica.waiting(), replica.methods_of(1)), (1, only(Factor::Hotp)));
}

#[test]
fn linked_user_keeps_her_local_groups_and_their_policy() {
    for presence in [Presence::Active, Presence::Disabled] {
        let mut replica = with_sources();
        replica.change(&root(), new_user(1, "p1", Vec::new()));
        replica.change(&root(), put_in(1, &["app-only", "vpn"]));
        replica.limit_vpn("vpn");
        replica.override_methods(&[("app-only", only(Factor::Totp))]);
        let mut report = person(1, "p1");
        report.profile.groups = names(&["staff"]);
        replica.run(vec![SourcePerson { presence, ..report.clone() }]);
        replica.run(vec![report]);
        assert_eq!(replica.linked(1).1.profile.groups, names(&["app-only", "staff", "vpn"]));
        assert!(replica.may_use_vpn(1));
        assert_eq!(replica.methods_of(1), only(Factor::Totp));
        replica.change(&root(), put_in(1, &["staff"]));
    }
}

#[test]
fn scim_group_takes_over_a_stricter_local_group_but_no_weaker_one() {
    let overrides = [
        ("admins", only(Factor::Passkey)),
        // It takes precedence over the stricter rule for finance.
        ("staff", SecondFactor::Any),
        ("finance", only(Factor::Hotp)),
        ("quiz", only(Factor::Questions)),
        ("kiosk", SecondFactor::None),
    ];
    let fed = |level, allowed: Option<&[&str]>, name: &str| {
        let mut replica = Replica::at_level(level);
        add_cloud(&mut replica);
        replica.override_methods(&overrides);
        let limit = replica.edited(CLOUD, |it| it.limits.groups = allowed.map(names));
        replica.change(&root(), limit);
        replica.change(&root(), put_group(1, name));
        replica.run_source(CLOUD, vec![scim_member(1, &[1])]);
        replica.linked(1).1.profile.groups.join(", ")
    };
    assert_eq!(fed(FEATURE_LEVEL, None, "admins"), "admins");
    for name in ["staff", "quiz", "kiosk"] {
        assert_eq!(fed(FEATURE_LEVEL, None, name), format!("{name} (cloud)"));
    }
    assert_eq!(fed(FEATURE_LEVEL, Some(&["kiosk"]), "kiosk"), "kiosk", "it is approved");
    assert_eq!(fed(4, None, "kiosk"), "kiosk", "as 1.0 applies it");
}
