//! Which existing account a source's person gets.

use proptest::prelude::*;
use watchword_core::Refusal;
use watchword_core::command::{ChangeNames, UnlinkUser};
use watchword_core::sync::ScimRecord;

use super::*;
use crate::access::revocation::{edit, grant};
use crate::change::refuses;

const CLOUD: SourceId = SourceId([3; 16]);
const UUID: &str = "a1b2c3d4-0000-4abc-8def-abcdefabcdef";

fn name(text: &str) -> FullName {
    FullName::canonical(text).expect("a name")
}

/// The local user max (1) has a token, and was there before the SCIM source.
fn with_max() -> Replica {
    let mut replica = with_sources();
    replica.change(&root(), new_user(1, "max", vec![hotp_device(1)]));
    let source = SyncSource::new("cloud".into(), SourceKind::Scim { client: client_id(41) });
    replica.change(&root(), AddSource(PutSource { id: CLOUD, source }));
    replica
}

fn add_alias(replica: &mut Replica, alias: &str) {
    let add = ChangeNames { user: user_id(1), add: vec![name(alias)], remove: Vec::new() };
    replica.change(&root(), add);
}

fn sent(n: u16, username: &str, external_id: &str, presence: Presence) -> Vec<SourcePerson> {
    let scim = ScimRecord { external_id: external_id.into(), ..ScimRecord::default() };
    let names = vec![name(username)];
    vec![SourcePerson { names, scim: Some(scim.into()), ..SourcePerson::new(object(n), presence) }]
}

fn is_max_linked(replica: &Replica) -> bool {
    replica.state.link(user_id(1)).is_some()
}

#[test]
fn name_with_another_domain_links_only_the_confirmed_pair() {
    let mut replica = with_max();
    let partner = |n, id| sent(n, "max@partner.example", id, Presence::Active);
    assert_eq!(replica.run_source(CLOUD, partner(1, "7")), [SyncEffect::PassedOver]);
    let shown = replica.decision(CLOUD, LinkDecision::Link(Linking::Users));

    let mut swapped = replica.clone();
    swapped.run_source(CLOUD, sent(2, "max@other.example", "7", Presence::Active));
    refuses(&mut swapped, shown.clone().into(), Refusal::ChangedMeanwhile);

    replica.change(&root(), shown);
    assert_eq!(replica.clone().run_source(CLOUD, partner(2, "8")), [SyncEffect::PassedOver]);
    let mut promoted = replica.clone();
    promoted.change(&root(), grant(1, "helpdesk", &[]));
    assert_eq!(promoted.run_source(CLOUD, partner(2, "7")), [SyncEffect::PassedOver]);
    assert_eq!(promoted.state.link_candidates(CLOUD).count(), 1, "an owner is asked");
    assert_eq!(replica.run_source(CLOUD, partner(2, "7")), [SyncEffect::Linked]);
}

#[test]
fn email_address_links_nobody() {
    let mut replica = with_max();
    add_alias(&mut replica, "boss@corp.example");
    let mallory = with_mail(person(1, "mallory"), "boss@corp.example");
    assert_eq!(replica.clone().run(vec![mallory]), [SyncEffect::Added]);

    replica.change(&root(), edit(1, |it| it.mail = Some("boss@corp.example".into())));
    replica.run_source(CLOUD, sent(1, "boss@corp.example", "7", Presence::Active));
    assert!(!is_max_linked(&replica));
}

#[test]
fn second_domain_does_not_link_by_the_account_name() {
    let mut replica = with_max();
    replica.run(crowd([1]));
    assert_eq!(replica.run_source(LAB, vec![person_of("lab", 2, "max")]), [SyncEffect::PassedOver]);
    assert_eq!(replica.state.link_candidates(LAB).count(), 1);
}

#[test]
fn waiting_pair_shows_the_present_name_of_its_person() {
    let mut replica = with_max();
    replica.run(crowd([1]));
    for domain in ["lab", "plant"] {
        replica.run_source(LAB, vec![person_of(domain, 2, "max")]);
        let (_, pair) = replica.state.link_candidates(LAB).next().expect("a pair");
        assert!(pair.name.contains(domain), "{pair:?}");
    }
}

#[test]
fn former_leaver_is_linked_only_after_a_confirmation() {
    let mut replica = with_max();
    replica.run(vec![person(1, "max")]);
    replica.run(gone([1]));
    replica.change(&root(), UnlinkUser { user: user_id(1) });
    replica.change(&root(), unblock(1));
    replica.change(&root(), edit(1, |it| it.enabled = Some(true)));
    replica.edit_source(|source| source.linking = Linking::Users);
    assert_eq!(replica.run(vec![person(2, "max")]), [SyncEffect::PassedOver]);
    replica.confirm_links(CORP);
    assert_eq!(replica.run(vec![person(2, "max")]), [SyncEffect::Linked]);
}

#[test]
fn scim_leaver_returns_by_itself_only_with_a_permanent_id() {
    for (id, is_permanent) in [
        (UUID, true),
        ("00ujl29uabcdefghijk7", true),
        ("E4711", true),
        ("", false),
        ("Max", false),
        ("mmiller2", false),
        ("4711@example.org", false),
    ] {
        let mut replica = with_max();
        replica.run_source(CLOUD, sent(1, "max", id, Presence::Active));
        for _ in 0..2 {
            replica.run_source(CLOUD, sent(1, "max", id, Presence::Disabled));
            replica.run_source(CLOUD, sent(1, "max", id, Presence::Active));
            assert_eq!(replica.linked(1).1.enabled, is_permanent, "{id}");
            replica.confirm_links(CLOUD);
            replica.run_source(CLOUD, sent(1, "max", id, Presence::Active));
            assert!(replica.linked(1).1.enabled, "{id}");
        }
    }
}

#[test]
fn id_that_a_leaver_gets_later_proves_nothing() {
    let mut replica = with_max();
    replica.run_source(CLOUD, sent(1, "max", "", Presence::Active));
    replica.run_source(CLOUD, sent(1, "max", "", Presence::Disabled));
    for presence in [Presence::Disabled, Presence::Active, Presence::Active] {
        replica.run_source(CLOUD, sent(1, "max", UUID, presence));
        assert!(!replica.linked(1).1.enabled);
    }
}

#[test]
fn new_entry_that_looks_like_a_leaver_waits_for_a_decision() {
    let called = |n, full_name: &str| {
        let mut person = person(n, "max");
        person.profile.full_name = full_name.into();
        vec![person]
    };
    let mut replica = with_max();
    replica.run(called(1, "Max Miller"));
    replica.run(gone([1]));
    replica.now += 30 * DAY_MS;
    assert_eq!(replica.clone().run(called(2, "Maxine Moore")), [SyncEffect::Added]);
    assert_eq!(replica.run(called(2, "Max Miller")), [SyncEffect::PassedOver]);

    let mut rejected = replica.clone();
    rejected.change(&root(), rejected.decision(CORP, LinkDecision::Separate));
    assert_eq!(rejected.run(called(2, "Max Miller")), [SyncEffect::Added]);
    assert!(rejected.linked(2).1.devices.is_empty());

    replica.confirm_links(CORP);
    assert_eq!(replica.run(called(2, "Max Miller")), [SyncEffect::Linked]);
    let (id, max) = replica.linked(2);
    assert_eq!((id, max.enabled, max.devices.len()), (user_id(1), true, 1));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn scim_user_is_linked_exactly_if_the_whole_username_is_the_same(
        alias in prop::option::of("max@(corp|lab)\\.example"),
        username in "(max|mia)(@(corp|lab)\\.example|@corp)?",
        mail in "max@(corp|lab)\\.example",
        has_role in any::<bool>(),
    ) {
        let mut replica = with_max();
        if let Some(alias) = &alias {
            add_alias(&mut replica, alias);
        }
        if has_role {
            replica.change(&root(), grant(1, "helpdesk", &[]));
        }
        let person = sent(1, &username, UUID, Presence::Active).remove(0);
        replica.run_source(CLOUD, vec![with_mail(person, &mail)]);
        let is_same = username == alias.as_deref().unwrap_or("max");
        prop_assert_eq!(is_max_linked(&replica), is_same && !has_role);
    }
}
