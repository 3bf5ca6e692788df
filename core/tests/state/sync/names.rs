//! Who gets a name that several people want.

use super::*;

#[test]
fn a_renamed_person_stays_the_same_user() {
    let mut replica = with_people(vec![person(1, "asmith")]);
    let id = replica.linked(1).0;
    assert_eq!(replica.run(vec![person(1, "ajones")]), [SyncEffect::Changed]);
    assert_eq!(replica.linked(1).1.name.as_str(), "ajones");
    assert_eq!((replica.holder("ajones"), replica.holder("asmith")), (Some(id), None));
}

#[test]
fn people_can_swap_their_names_in_one_batch_or_in_several() {
    let rotated = || vec![person(1, "bob"), person(2, "cy"), person(3, "ann")];
    for size in [3, 1] {
        let mut replica = with_people(vec![person(1, "ann"), person(2, "bob"), person(3, "cy")]);
        let ids = [1, 2, 3].map(|n| Some(replica.linked(n).0));
        for batch in rotated().chunks(size) {
            replica.run(batch.to_vec());
        }
        // The next run reads the listed people again.
        let listed = replica.problems(CORP);
        assert_eq!(listed.len(), if size == 3 { 0 } else { 2 }, "{listed:?}");
        let is_listed = |person: &SourcePerson| listed.iter().any(|(id, _)| *id == person.object);
        replica.run(rotated().into_iter().filter(is_listed).collect());
        assert_eq!(["bob", "cy", "ann"].map(|name| replica.holder(name)), ids, "{size}");
        assert_eq!([1, 2, 3].map(|n| replica.linked(n).1.name.to_string()), ["bob", "cy", "ann"]);
        assert_eq!(replica.problems(CORP), []);
    }
}

#[test]
fn a_person_whose_new_name_is_taken_keeps_the_old_one() {
    let mut replica = with_people(vec![person(1, "ann"), person(2, "bob")]);
    replica.run(vec![person(1, "bob")]);
    assert_eq!(
        ["ann", "bob"].map(|it| replica.holder(it)),
        [1, 2].map(|n| Some(replica.linked(n).0))
    );
    assert_eq!(replica.problems(CORP), [(object(1), PersonProblem::NameTaken("corp\\bob".into()))]);
}

#[test]
fn a_newcomer_with_a_leavers_name_inherits_nothing() {
    let mut replica = with_people(vec![with_phones(person(1, "ann"), &["+4915100000001"])]);
    let effects = replica.run([vec![person(2, "ann")], gone([1])].concat());
    assert_eq!(effects, [SyncEffect::Added, SyncEffect::Left]);
    let ((old, leaver), (new, newcomer)) = (replica.linked(1), replica.linked(2));
    assert_ne!(old, new);
    assert_eq!((newcomer.name.as_str(), newcomer.devices.len()), ("ann", 0));
    assert_eq!(replica.holder("ann@corp.example"), Some(new));
    assert!(leaver.name.as_str().starts_with("ann~"), "{}", leaver.name);
    assert_eq!(replica.holder(leaver.name.as_str()), Some(old));

    assert_eq!(replica.run(vec![person(1, "ann2")]), [SyncEffect::Returned]);
    assert_eq!(replica.holder("ann2"), Some(old));
}

#[test]
fn a_rebuilt_directory_replaces_nobody_while_the_brake_holds() {
    let mut replica = with_people(crowd(1..=6));
    let rebuilt: Vec<_> = (1..=6).map(|n| person(100 + n, &format!("p{n}"))).collect();
    let effects = replica.run([rebuilt, vanished(1..=6)].concat());
    assert_eq!(effects, [[SyncEffect::PassedOver; 6], [SyncEffect::Waiting; 6]].concat());
    assert_eq!(replica.holder("p1"), Some(replica.linked(1).0));
    assert!(matches!(replica.problems(CORP)[0].1, PersonProblem::WaitingNamesake(_)));
}

#[test]
fn two_people_with_one_mail_address_both_arrive() {
    let team = |n, name| with_mail(person(n, name), "team@corp.example");
    let mut replica = with_sources();
    assert_eq!(replica.run(vec![team(1, "ann"), team(2, "bob")]), [SyncEffect::Added; 2]);
    assert_eq!(&*replica.linked(2).1.profile.mail, "team@corp.example");
    let shared = PersonProblem::MailShared("team@corp.example".into());
    assert_eq!(replica.problems(CORP), [(object(2), shared)]);
    replica.run(vec![person(1, "ann"), team(2, "bob")]);
    assert_eq!(replica.holder("team@corp.example"), Some(replica.linked(2).0));
    assert_eq!(replica.problems(CORP), []);
}

#[test]
fn a_mail_address_never_takes_somebodys_name_or_makes_it_ambiguous() {
    for mail in ["john@corp.example", "john@brown.example"] {
        let (john, other) = (person(1, "john"), with_mail(person(2, "jbrown"), mail));
        for people in [vec![john.clone(), other.clone()], vec![other, john]] {
            let replica = with_people(people);
            let (id, user) = replica.linked(1);
            assert_eq!((replica.holder("john"), user.name.as_str()), (Some(id), "john"), "{mail}");
            assert_eq!(
                replica.problems(CORP),
                [(object(2), PersonProblem::MailShared(mail.into()))]
            );
        }
    }
}

#[test]
fn namesakes_of_two_domains_are_two_users() {
    let mut replica = with_people(vec![person(1, "ann")]);
    assert_eq!(replica.run_source(LAB, vec![person_of("lab", 2, "ann")]), [SyncEffect::Added]);
    let ids = [1, 2].map(|n| Some(replica.linked(n).0));
    assert_eq!(["CORP\\ann", "ann@lab.example"].map(|name| replica.holder(name)), ids);
    assert_eq!(replica.holder("ann"), None);
    assert_eq!(replica.run(vec![person(1, "ann")]), [SyncEffect::Unchanged]);
}

#[test]
fn a_mere_mail_address_links_no_account_in_entra() {
    use watchword_core::web::{EntraAccount, EntraMatch};

    let replica =
        with_people(vec![with_mail(person(1, "ann"), "admin@corp.example"), person(2, "jo")]);
    let (ann, jo) = (replica.linked(1).0, replica.linked(2).0);
    assert_eq!(replica.holder("admin@corp.example"), Some(ann));
    let guid = "aaaaaaaa-0000-1111-2222-bbbbbbbbbbbb";
    let account = EntraAccount { tenant: guid.into(), object: guid.into() };
    for (upn, expected) in [
        ("admin@corp.example", EntraMatch::Unknown),
        ("ann@corp.example", EntraMatch::ByName(ann)),
        // This one is both.
        ("jo@corp.example", EntraMatch::ByName(jo)),
    ] {
        assert_eq!(replica.state.entra_match(&account, Some(upn)), expected, "{upn}");
    }
}

#[test]
fn an_email_address_does_not_tell_namesakes_apart_under_another_spelling() {
    let mut replica = with_people(vec![with_mail(person(1, "ann"), "ann@club.example")]);
    replica.run_source(LAB, vec![person_of("lab", 2, "ann")]);
    assert_eq!(replica.holder("ann@club.example"), Some(replica.linked(1).0));
    assert_eq!(replica.holder("CLUB\\ann"), None);
}

#[test]
fn neither_a_upn_nor_an_email_address_is_the_account_name() {
    let mut paul = with_mail(person(1, "pberg"), "boss@corp");
    paul.names[2] = FullName::canonical("paul.berg@example.com").expect("a name");
    let account = with_people(vec![paul]).linked(1).1.account_name();
    assert_eq!(account, FullName::canonical("CORP\\pberg").ok());
}
