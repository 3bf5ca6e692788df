//! After a long gap no held privilege works, and only the review releases one.

use proptest::prelude::*;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::Grant;
use watchword_core::command::{
    AddClient, Checkpoint, DeleteUser, FinishReview, GrantGroupRoles, NameReviewer, RestoreUser,
    TakeOverKey,
};
use watchword_core::gap::review::ReviewItem;
use watchword_core::history::record::Record;
use watchword_core::id::GroupId;
use watchword_core::time::DAY_MS;
use watchword_core::{Applied, Command, Refusal};

use crate::access::revocation::{depose, edit, grant, root};
use crate::common::*;

const MARA: u8 = 1;
const OLGA: u8 = 2;
const TOM: u8 = 3;
const DESK: u8 = 4;
const KEY: u8 = 42;

fn user(n: u8) -> Actor {
    Actor::Administrator { user: user_id(n), through: "".into() }
}

fn key() -> Actor {
    Actor::Application { client: client_id(41), key: access_id(KEY) }
}

fn desk_group(replica: &Replica) -> GroupId {
    replica.state.group_by_name("desk").expect("a group").0
}

fn desk_role(replica: &Replica) -> Command {
    let grants = vec![Grant { role: "helpdesk".into(), groups: [].into(), via: None }];
    GrantGroupRoles { group: desk_group(replica), grants }.into()
}

fn join_desk(n: u8) -> Command {
    edit(n, |it| it.groups = Some(["desk".into()].into()))
}

/// Two owners, an administrator who owns a key, and a help desk by group.
fn office() -> Replica {
    let mut replica = Replica::default();
    for (n, name) in [(MARA, "mara"), (OLGA, "olga"), (TOM, "tom"), (DESK, "desk")] {
        replica.change(&root(), new_user(n, name, vec![hotp_device(n)]));
    }
    for command in [
        grant(MARA, "owner", &[]),
        grant(OLGA, "owner", &[]),
        grant(TOM, "administrator", &[]),
        join_desk(DESK),
        AddClient(put_program(41)).into(),
    ] {
        replica.change(&root(), command);
    }
    replica.change(&root(), desk_role(&replica));
    let permissions = vec![Permission::LogUsersIn, Permission::EditUsers];
    replica.change(&user(TOM), new_key(KEY, 41, permissions));
    replica
}

fn allowed(replica: &Replica, actor: &Actor) -> Vec<Permission> {
    Permission::ALL.into_iter().filter(|it| replica.state.check_some(actor, *it).is_ok()).collect()
}

fn of_an_owner() -> Vec<Permission> {
    allowed(&office(), &user(MARA))
}

fn finish(replica: &Replica, keep: Vec<ReviewItem>) -> FinishReview {
    FinishReview { version: replica.state.review_version(), keep }
}

/// Something that root, time or another gap does during a review.
fn act(replica: &mut Replica, action: u8, n: u8) {
    let command = match action {
        0 => depose(n),
        1 => grant(n, "owner", &[]),
        2 => join_desk(n),
        3 => desk_role(replica),
        4 => DeleteUser { user: user_id(n) }.into(),
        5 => RestoreUser { user: user_id(n), name: None }.into(),
        6 => TakeOverKey { key: access_id(KEY) }.into(),
        7 => return replica.short_gap(),
        8 => return replica.long_gap(),
        _ => {
            replica.now += 100 * DAY_MS;
            replica.apply(Checkpoint.into());
            return;
        }
    };
    replica.apply(replica.signed(&root(), command));
}

proptest! {
    #[test]
    fn no_held_privilege_works_whatever_happens_during_the_review(
        actions in prop::collection::vec((0..10u8, MARA..=DESK), 0..12),
    ) {
        let mut replica = office();
        replica.long_gap();
        for (action, n) in actions {
            act(&mut replica, action, n);
            for n in MARA..=DESK {
                prop_assert_eq!(allowed(&replica, &user(n)), []);
            }
            prop_assert_eq!(allowed(&replica, &key()), [Permission::LogUsersIn]);
        }
    }

    #[test]
    fn review_keeps_exactly_what_is_chosen(keeps: [bool; 4]) {
        let mut replica = office();
        let holders = [
            (ReviewItem::UserRoles(user_id(OLGA)), user(OLGA)),
            (ReviewItem::UserRoles(user_id(TOM)), user(TOM)),
            (ReviewItem::GroupRoles(desk_group(&replica)), user(DESK)),
            (ReviewItem::Key(access_id(KEY)), key()),
        ];
        let before = replica.clone();
        replica.long_gap();
        replica.change(&root(), NameReviewer { user: user_id(MARA) });
        let keep = holders.iter().zip(keeps).filter(|(_, keeps)| *keeps).map(|((item, _), _)| *item);
        replica.change(&user(MARA), finish(&replica, keep.collect()));
        prop_assert_eq!(allowed(&replica, &user(MARA)), of_an_owner());
        for ((_, actor), is_kept) in holders.iter().zip(keeps) {
            let expected = match (is_kept, keeps) {
                (false, _) => Vec::new(),
                // Its owner has lost his role.
                (true, [_, false, ..]) if *actor == key() => vec![Permission::LogUsersIn],
                (true, _) => allowed(&before, actor),
            };
            prop_assert_eq!(allowed(&replica, actor), expected);
        }
    }
}

#[test]
fn short_gap_holds_nothing() {
    let mut replica = office();
    replica.short_gap();
    assert_eq!(allowed(&replica, &user(OLGA)), of_an_owner());
    assert!(allowed(&replica, &key()).contains(&Permission::EditUsers));
    let nothing = replica.signed(&root(), finish(&replica, Vec::new()));
    assert_eq!(replica.apply(nothing), Applied::Refused(Refusal::NoOpenReview));
}

#[test]
fn only_root_names_the_one_owner() {
    let mut replica = office();
    replica.long_gap();
    let name = |n| NameReviewer { user: user_id(n) };
    let refused = Applied::Refused(Refusal::ReviewerNotOwner("tom".into()));
    assert_eq!(replica.apply(replica.signed(&root(), name(TOM))), refused);
    replica.change(&root(), name(MARA));
    let by_mara = replica.signed(&user(MARA), name(OLGA));
    assert!(matches!(replica.apply(by_mara), Applied::Refused(Refusal::NotPermitted(_))));
    replica.change(&root(), name(OLGA));
    assert_eq!(allowed(&replica, &user(MARA)), []);
    assert_eq!(allowed(&replica, &user(OLGA)), of_an_owner());
}

#[test]
fn second_long_gap_needs_its_own_look() {
    let mut replica = office();
    replica.long_gap();
    replica.change(&root(), NameReviewer { user: user_id(MARA) });
    let seen = finish(&replica, replica.state.review_items());
    replica.long_gap();
    assert_eq!(allowed(&replica, &user(MARA)), []);
    assert_eq!(replica.state.gaps_under_review().len(), 2);
    let outdated = replica.signed(&root(), seen);
    assert_eq!(replica.apply(outdated), Applied::Refused(Refusal::ChangedMeanwhile));
}

#[test]
fn review_that_would_revoke_all_owners_changes_nothing() {
    let mut replica = office();
    replica.long_gap();
    let items = replica.state.review_items();
    let none = replica.signed(&root(), finish(&replica, Vec::new()));
    assert_eq!(replica.apply(none), Applied::Refused(Refusal::LastOwner));
    assert_eq!(replica.state.review_items(), items);
}

#[test]
fn root_reviews_a_cluster_without_owners_and_each_revocation_is_audited() {
    let mut replica = Replica::with_alice();
    replica.change(&root(), grant(1, "helpdesk", &[]));
    replica.long_gap();
    replica.state.take_records();
    replica.change(&root(), finish(&replica, Vec::new()));
    let records = replica.state.take_records().into_iter();
    let actions = records.filter_map(|it| match Record::decode(&it.bytes) {
        Ok(Record::Event(event)) => Some(event.action),
        _ => None,
    });
    assert_eq!(actions.collect::<Vec<_>>(), ["admin.set", "restore_review.finish"]);
    assert!(!replica.state.is_under_review() && replica.state.grants(user_id(1)).is_empty());
}
