//! What the state keeps for a SCIM client, and what its key may do.

use watchword_core::Refusal;
use watchword_core::access::permission::Permission;
use watchword_core::command::{
    EndAccess, PutRole, PutScimGroup, RemoveClient, RemoveScimGroup, RemoveSource, RequestRun,
};
use watchword_core::sync::ScimRecord;

use super::*;
use crate::access::revocation::grant;
use crate::change::refuses;

const CLOUD: SourceId = SourceId([3; 16]);

fn client(n: u8) -> Actor {
    Actor::Application { client: client_id(n), key: access_id(n) }
}

/// The source `cloud` belongs to client 41. Client 42 has the same permission, and no source.
fn with_cloud() -> Replica {
    let mut replica = with_sources();
    let source = SyncSource::new("cloud".into(), SourceKind::Scim { client: client_id(41) });
    replica.change(&root(), AddSource(PutSource { id: CLOUD, source }));
    replica.change(&root(), AddClient(put_program(42)));
    for n in [41, 42] {
        replica.change(&root(), new_key(n, n, vec![Permission::Provision]));
    }
    replica
}

fn user(n: u16, name: &str, presence: Presence) -> SourcePerson {
    let scim = ScimRecord {
        external_id: format!("x{n}").into(),
        attributes: format!("{presence:?}").into(),
        groups: [object(900)].into(),
        is_deleted: false,
    };
    SourcePerson { presence, dn: "".into(), scim: Some(scim.into()), ..person_of("cloud", n, name) }
}

fn request(replica: &Replica, source: SourceId, actor: Actor, person: SourcePerson) -> SyncPeople {
    let fence =
        BatchFence::Revision(replica.state.source_status(source).expect("a source").revision);
    SyncPeople { fence, actor, ..replica.batch(source, replica.ticket(source), vec![person]) }
}

fn send(replica: &mut Replica, person: SourcePerson) -> SyncEffect {
    let request = request(replica, CLOUD, client(41), person);
    replica.outcomes(request)[0].effect
}

#[test]
fn a_key_speaks_only_for_its_own_source() {
    let mut replica = with_cloud();
    for (source, actor) in [(CLOUD, client(42)), (CORP, client(41))] {
        let batch = request(&replica, source, actor, user(1, "ann", Presence::Active));
        refuses(&mut replica, batch.into(), Refusal::NotPermitted(Permission::EditDirectories));
    }
    replica.run(vec![person(1, "ann")]);
    replica.run(gone([1]));
    assert_eq!(send(&mut replica, user(1, "ann", Presence::Active)), SyncEffect::PassedOver);

    let remove = RemoveClient { client: client_id(41) };
    refuses(&mut replica, remove.into(), Refusal::UsedBySource("cloud".into()));
    replica.change(&root(), RemoveSource { source: CLOUD });
    assert!(replica.state.accesses().get(access_id(41)).is_none());
}

#[test]
fn single_requests_disable_at_once_and_read_back_what_they_sent() {
    let mut replica = with_cloud();
    let all = |presence| (1..=6).map(move |n| user(n, &format!("p{n}"), presence));
    for person in all(Presence::Active) {
        assert_eq!(send(&mut replica, person), SyncEffect::Added);
    }
    let effects: Vec<_> = all(Presence::Disabled).map(|it| send(&mut replica, it)).collect();
    assert_eq!(effects, [SyncEffect::Left; 6]);
    let leaver = replica.linked(6).1;
    let scim = leaver.link.and_then(|link| link.scim.clone()).expect("a record");
    assert_eq!((leaver.enabled, &*scim.attributes), (false, "Disabled"));
}

#[test]
fn an_inactive_newcomer_is_a_disabled_user_whom_the_brake_does_not_count() {
    let mut replica = with_cloud();
    for n in 1..=6 {
        let inactive = user(n, &format!("p{n}"), Presence::Disabled);
        assert_eq!(send(&mut replica, inactive), SyncEffect::Added);
    }
    assert_eq!(replica.enabled_count(), 0);
    assert_eq!(send(&mut replica, user(1, "p1", Presence::Active)), SyncEffect::Returned);
    assert_eq!(send(&mut replica, user(1, "old-p1", Presence::Disabled)), SyncEffect::Left);
    let id = replica.linked(1).0;
    assert_eq!(replica.holder("old-p1"), Some(id));
    let found = replica.state.users_by_external_id(CLOUD, "x1");
    assert_eq!(found.iter().map(|(id, _)| *id).collect::<Vec<_>>(), [id]);
    assert_eq!(replica.state.scim_members(CLOUD, object(900)).count(), 6);
}

#[test]
fn a_name_in_use_refuses_a_rename_but_never_keeps_a_leaver_enabled() {
    let mut replica = with_cloud();
    send(&mut replica, user(1, "ann", Presence::Active));
    send(&mut replica, user(2, "bob", Presence::Active));
    assert_eq!(send(&mut replica, user(3, "ann", Presence::Active)), SyncEffect::PassedOver);
    assert_eq!(replica.problems(CLOUD), [], "the client was told, and nothing could clear it");
    assert_eq!(send(&mut replica, user(2, "ann", Presence::Active)), SyncEffect::PassedOver);
    assert_eq!(send(&mut replica, user(2, "ann", Presence::Disabled)), SyncEffect::Left);
    assert_eq!(replica.holder("ann"), Some(replica.linked(1).0));
}

#[test]
fn a_group_has_a_name_of_its_own_in_any_case() {
    let mut replica = with_cloud();
    let put = |n, name: &str| {
        let (name, external_id) = (name.into(), "".into());
        Command::from(PutScimGroup { source: CLOUD, id: object(n), name, external_id })
    };
    replica.change(&client(41), put(1, "Équipe"));
    replica.change(&client(41), put(1, "ÉQUIPE"));
    refuses(&mut replica, put(2, "équipe"), Refusal::GroupExists("équipe".into()));
    let remove = || Command::from(RemoveScimGroup { source: CLOUD, id: object(1) });
    replica.change(&client(41), remove());
    refuses(&mut replica, remove(), Refusal::GroupUnknown);
}

#[test]
fn only_users_who_were_there_before_the_source_are_linked() {
    let mut replica = with_cloud();
    replica.apply(new_user(1, "ann", Vec::new()));
    replica.now += 1;
    replica.apply(new_user(2, "bob", Vec::new()));
    for (n, name, effect) in [(1, "ann", SyncEffect::Linked), (2, "bob", SyncEffect::PassedOver)] {
        let mut person = user(n, name, Presence::Active);
        person.names.truncate(1);
        assert_eq!(send(&mut replica, person), effect);
    }
}

#[test]
fn an_administrator_of_sources_renews_their_tokens_and_no_other_keys() {
    let mut replica = with_cloud();
    let permissions = vec![Permission::EditDirectories, Permission::EditUsers];
    replica.change(&root(), PutRole { name: "sources".into(), permissions });
    replica.change(&root(), new_user(1, "alice", Vec::new()));
    replica.change(&root(), grant(1, "sources", &[]));
    let alice = Actor::Administrator { user: user_id(1), through: "".into() };
    replica.change(&alice, new_key(43, 41, vec![Permission::Provision]));
    replica.change(&alice, EndAccess { access: access_id(41) });
    for change in [
        Command::from(new_key(44, 41, vec![Permission::Provision, Permission::SeeUsers])),
        new_key(44, 42, vec![Permission::Provision]).into(),
        EndAccess { access: access_id(42) }.into(),
    ] {
        let signed = replica.signed(&alice, change);
        refuses(&mut replica, signed, Refusal::NotPermitted(Permission::EditClients));
    }
}

#[test]
fn a_renamed_leaver_keeps_the_old_names_while_unknown_users_pass() {
    let mut replica = with_cloud();
    replica.begin_roll_out();
    send(&mut replica, user(1, "ann", Presence::Active));
    let leaver = Some(replica.linked(1).0);
    for effect in [SyncEffect::Left, SyncEffect::Unchanged] {
        assert_eq!(send(&mut replica, user(1, "old-ann", Presence::Disabled)), effect);
        for name in ["ann", "ann@cloud.example", "old-ann"] {
            assert_eq!(replica.holder(name), leaver, "{name}");
        }
    }
    assert_eq!(send(&mut replica, user(2, "ann", Presence::Active)), SyncEffect::Added);
    assert_eq!(replica.holder("ann"), Some(replica.linked(2).0));
}

#[test]
fn only_an_administrator_ends_the_doubt_about_restored_scim_users() {
    let mut replica = with_cloud();
    send(&mut replica, user(1, "ann", Presence::Active));
    let saved = replica.state.time();
    replica.now += DAY_MS;
    replica.state = restored_now(replica.state.clone(), replica.now);
    let doubts = |replica: &Replica| {
        [CLOUD, CORP].map(|id| replica.state.source_status(id).expect("a source").restored_from)
    };
    replica.run_source(CLOUD, Vec::new());
    assert_eq!(doubts(&replica), [Some(saved), None]);
    replica.change(
        &root(),
        RequestRun {
            source: CLOUD,
            is_full: false,
            linking: None,
            relinking: watchword_core::sync::Linking::Off,
        },
    );
    assert_eq!(doubts(&replica), [None, None]);
}
