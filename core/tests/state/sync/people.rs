//! Adding, changing and linking people, and what other commands may still do to them.

use watchword_core::Refusal;
use watchword_core::command::{
    ChangeNames, DeleteUser, EnableFeature, ErasePerson, RemoveDirectory, RemoveSource, UnlinkUser,
};
use watchword_core::language::Language;
use watchword_core::user::Method;
use watchword_core::user::name::UserName;

use super::*;
use crate::access::revocation::{block, edit, grant};
use crate::change::refuses;

/// Alice (user 1) was here first, and is linked to person 1.
fn with_linked_alice() -> Replica {
    let mut replica = with_sources();
    replica.apply(new_user(1, "alice", vec![hotp_device(1)]));
    assert_eq!(replica.run(vec![person(1, "alice")]), [SyncEffect::Linked]);
    replica
}

#[test]
fn a_person_becomes_one_user_with_all_names_and_a_record_of_her_own() {
    let mut replica = with_sources();
    replica.take_events();
    let mut ann = with_mail(person(1, "ann"), "Ann.Smith@mail.example");
    ann.profile.groups = ["vpn".into(), "staff".into()].into();
    let effects = replica.run(vec![ann, person(2, "Łukasz"), person(3, "山田")]);
    assert_eq!(effects, [SyncEffect::Added; 3]);
    let (id, user) = replica.linked(1);
    for name in ["ann", "CORP\\Ann", "ann@corp.example", "ann.smith@mail.example"] {
        assert_eq!(replica.holder(name), Some(id), "{name}");
    }
    assert_eq!((user.name.as_str(), user.profile.groups.join(" ")), ("ann", "staff vpn".into()));
    let events = replica.take_events();
    let recorded: Vec<_> = events.iter().map(|it| (it.action.as_str(), it.user)).collect();
    let added = |n| ("user.add", Some(replica.linked(n).0));
    assert_eq!(recorded, [added(1), added(2), added(3), ("source.run", None)]);
}

#[test]
fn a_forecast_names_the_fields_and_an_unchanged_person_needs_no_entry() {
    let ann = || with_phones(person(1, "ann"), &["+4915100000001"]);
    let replica = with_people(vec![ann()]);
    let source = replica.state.source(CORP).expect("a source");
    let forecast = |person: SourcePerson| {
        let forecast = replica.state.forecast(CORP, source, &person);
        (forecast.effect, forecast.fields, forecast.needs_entry)
    };
    assert_eq!(forecast(ann()), (SyncEffect::Unchanged, vec![], false));
    let changed = with_mail(with_phones(ann(), &[]), "a@mail.example");
    assert_eq!(forecast(changed), (SyncEffect::Changed, vec!["aliases", "mail", "phones"], true));
    let other_rule = SourcePerson { rule: Some(1), ..ann() };
    assert_eq!(forecast(other_rule), (SyncEffect::Unchanged, vec![], true));
    let disabled = |person| SourcePerson { presence: Presence::Disabled, ..person };
    assert_eq!(forecast(disabled(ann())), (SyncEffect::Left, vec![], true));
    assert_eq!(forecast(disabled(person(2, "bob"))), (SyncEffect::Unchanged, vec![], false));
}

#[test]
fn a_bad_entry_stops_nobody_and_is_listed_until_it_is_corrected() {
    let mut bad = person(1, "ann");
    bad.profile.full_name = "a\nb".into();
    let unreadable = SourcePerson {
        remark: "the entry has no username".into(),
        ..SourcePerson::new(object(3), Presence::Unreadable)
    };
    let mut replica = with_sources();
    let effects = replica.run(vec![bad, person(2, "bob"), unreadable]);
    assert_eq!(effects, [SyncEffect::PassedOver, SyncEffect::Added, SyncEffect::PassedOver]);
    replica.run(Vec::new());
    let problems = replica.problems(CORP);
    assert_eq!(problems.len(), 2, "{problems:?}");
    assert_eq!(problems[1].1.to_string(), "the entry has no username");
    replica.run([vec![person(1, "ann")], gone([3])].concat());
    assert_eq!((replica.problems(CORP), replica.state.user_count()), (vec![], 2));
}

#[test]
fn existing_users_are_linked_at_the_first_run_only() {
    let mut replica = with_sources();
    replica.apply(new_user(1, "alice", vec![hotp_device(1)]));
    replica.apply(new_user(2, "bob", vec![hotp_device(2)]));
    // A run that finds nobody, perhaps because of a wrong filter, is not the first.
    replica.run(Vec::new());
    assert_eq!(replica.run(vec![person(1, "alice")]), [SyncEffect::Linked]);
    let (id, alice) = replica.linked(1);
    assert_eq!((id, alice.devices.len(), alice.password.is_some()), (user_id(1), 1, true));
    assert!(alice.link.is_some_and(|link| link.was_local));

    assert_eq!(replica.run(vec![person(2, "bob")]), [SyncEffect::PassedOver]);
    assert!(matches!(replica.problems(CORP)[..], [(_, PersonProblem::LocalNamesake(_))]));
    assert!(replica.state.link(user_id(2)).is_none());
    replica.edit_source(|source| source.linking = Linking::Users);
    assert_eq!(replica.run(vec![person(2, "bob")]), [SyncEffect::Linked]);
}

#[test]
fn only_somebody_who_may_change_administrators_lets_a_source_link_them() {
    let mut replica = with_sources();
    for command in [new_user(1, "alice", Vec::new()), grant(1, "administrator", &[])] {
        replica.change(&root(), command);
    }
    assert_eq!(replica.run(vec![person(1, "alice")]), [SyncEffect::PassedOver]);
    let alice = Actor::Administrator { user: user_id(1), through: "".into() };
    assert_eq!(Linking::widest(&replica.state, &alice), Linking::Users);
    for linking in [Linking::Users, Linking::Everybody] {
        let confirm = replica.decision(CORP, LinkDecision::Link(linking));
        let by_alice = replica.apply(replica.signed(&alice, confirm));
        assert!(matches!(by_alice, Applied::Refused(Refusal::NotPermitted(_))), "{by_alice:?}");
    }
    replica.edit_source(|source| source.linking = Linking::Everybody);
    assert_eq!(replica.run(vec![person(1, "alice")]), [SyncEffect::PassedOver]);
    replica.confirm_links(CORP);

    let offer =
        SourcePerson { invites: true, ..with_phones(person(1, "alice"), &["+4915100000001"]) };
    assert_eq!(replica.run(vec![offer]), [SyncEffect::Linked]);
    assert!(replica.linked(1).1.devices.is_empty(), "a source gives an administrator no method");
    assert_eq!(replica.state.invitations_due(CORP).count(), 0);
}

#[test]
fn a_person_who_moves_to_another_domain_keeps_everything() {
    for leaves_first in [false, true] {
        let mut replica = with_linked_alice();
        let moved = || vec![person_of("lab", 1, "asmith")];
        if !leaves_first {
            // Each run reads the people on this list again.
            replica.run_source(LAB, moved());
            assert_eq!(replica.problems(LAB).len(), 1);
        }
        assert_eq!(replica.run(gone([1])), [SyncEffect::Left]);
        assert_eq!(replica.run_source(LAB, moved()), [SyncEffect::Returned]);
        assert_eq!(replica.problems(LAB), []);
        assert_eq!(replica.run(gone([1])), [SyncEffect::Unchanged]);
        let (id, user) = replica.linked(1);
        assert_eq!((id, user.enabled, user.devices.len()), (user_id(1), true, 1));
        assert_eq!((replica.holder("LAB\\asmith"), replica.holder("alice")), (Some(id), None));
        assert_eq!([CORP, LAB].map(|source| replica.state.linked_count(source)), [0, 1]);
    }
}

#[test]
fn another_directory_cannot_claim_a_person_whom_the_first_still_has() {
    let mut replica = with_linked_alice();
    let before = replica.linked(1);
    for claim in [person(1, "alice"), person_of("lab", 1, "mallory")] {
        let claim = with_phones(claim, &["+4915100000001"]);
        assert_eq!(replica.run_source(LAB, vec![claim]), [SyncEffect::PassedOver]);
        assert_eq!(replica.problems(LAB), [(object(1), PersonProblem::OtherSource("corp".into()))]);
        assert_eq!(replica.linked(1), before);
    }
}

#[test]
fn what_the_source_owns_is_read_only_until_the_user_is_unlinked() {
    let user = user_id(1);
    let alias = FullName::canonical("ali").expect("a name");
    for change in [
        edit(1, |it| it.name = UserName::canonical("alicia").ok()),
        edit(1, |it| it.full_name = Some("Alice".into())),
        edit(1, |it| it.mail = Some("".into())),
        edit(1, |it| it.valid_until = Some(Some(Timestamp(START + DAY_MS)))),
        edit(1, |it| it.enabled = Some(false)),
        ChangeNames { user, add: vec![alias], remove: Vec::new() }.into(),
        DeleteUser { user }.into(),
        ErasePerson { user }.into(),
    ] {
        let mut replica = with_linked_alice();
        let before = replica.state.digest().expect("digest");
        let applied = replica.apply(change.clone());
        let Applied::Refused(Refusal::OwnedBySource { name, .. }) = &applied else {
            panic!("{change:?}: {applied:?}")
        };
        assert_eq!((&**name, replica.state.digest().expect("digest")), ("corp", before));
        replica.change(&root(), UnlinkUser { user });
        replica.change(&root(), change);
    }
    let mut replica = with_linked_alice();
    replica.change(&root(), edit(1, |it| it.mail = Some("alice@corp.example".into())));
    replica.change(&root(), block(1));
    replica.run(gone([1]));
    let enabled = replica.apply(edit(1, |it| it.enabled = Some(true)));
    assert!(matches!(enabled, Applied::Refused(Refusal::OwnedBySource { .. })), "{enabled:?}");
    replica.change(&root(), ErasePerson { user });
    assert_eq!((replica.state.linked_count(CORP), replica.state.leaver_count(CORP)), (0, 0));
}

#[test]
fn a_language_and_a_method_that_the_user_has_chosen_stay() {
    let mut replica = with_linked_alice();
    let language = |letters: &str| Some(letters.parse::<Language>().expect("a language"));
    let report = |replica: &mut Replica, letters: &str, method| {
        let mut alice = SourcePerson { method: Some(method), ..person(1, "alice") };
        alice.profile.language = language(letters);
        replica.run(vec![alice]);
        let alice = replica.linked(1).1;
        (alice.profile.language, alice.method)
    };
    assert_eq!(report(&mut replica, "de", Method::Text), (language("de"), Some(Method::Text)));
    replica.change(&root(), edit(1, |it| it.method = Some(Some(Method::App))));
    assert_eq!(report(&mut replica, "fr", Method::Call), (language("fr"), Some(Method::App)));
}

#[test]
fn removing_a_source_loses_nobody() {
    let mut replica = with_people(crowd(1..=3));
    replica.run(gone([3]));
    let remove_directory = || Command::from(RemoveDirectory { directory: directory_id(1) });
    refuses(&mut replica, remove_directory(), Refusal::UsedBySource("corp".into()));
    replica.change(&root(), RemoveSource { source: CORP });
    replica.change(&root(), remove_directory());
    assert_eq!((replica.state.user_count(), replica.enabled_count()), (3, 2));
    for (_, user) in replica.state.users_after(None) {
        assert!(user.link.is_none());
        assert_eq!(user.block.is_some(), !user.enabled, "only the leaver is blocked");
    }
}

#[test]
fn a_source_is_checked_and_needs_the_open_feature_level() {
    let mut replica = Replica::at_level(2);
    replica.change(&root(), AddDirectory(put_directory(1, "corp")));
    replica.change(&root(), AddDirectory(put_target(2, "radius")));
    let add = |source| Command::from(AddSource(PutSource { id: CORP, source }));
    refuses(&mut replica, add(directory_source(1, "corp")), Refusal::FeatureDisabled(3));
    replica.change(&root(), EnableFeature { level: 3 });
    refuses(&mut replica, add(directory_source(9, "corp")), Refusal::DirectoryUnknown);
    let rule = SyncRule { phones: ["mobile)(".into()].into(), ..SyncRule::default() };
    for (source, words) in [
        (directory_source(2, "corp"), "cannot be searched"),
        (SyncSource { interval_seconds: 59, ..directory_source(1, "corp") }, "60 to 86400"),
        (SyncSource { leaver_limit: 1_000, ..directory_source(1, "corp") }, "999"),
        (SyncSource { rules: [rule].into(), ..directory_source(1, "corp") }, "attribute"),
    ] {
        let applied = replica.apply(add(source));
        let is_said = matches!(&applied, Applied::Refused(why) if why.to_string().contains(words));
        assert!(is_said, "{words}: {applied:?}");
    }
}
