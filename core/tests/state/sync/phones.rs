//! Phones from a source, and those that people have proved.

use watchword_core::command::{AddProvider, RevokeDevice};
use watchword_core::directory::Trust;
use watchword_core::user::notice::NoticeKind;

use super::*;
use crate::access::revocation::grant;
use crate::user::self_service::with_proved_phone;
use crate::web::signed_in;

const FIRST: &str = "+4915100000001";
const SECOND: &str = "+4915100000002";
const THIRD: &str = "+4915100000003";
/// The number of `phone_device`.
const OWN: &str = "+493012345678";

fn numbers(replica: &Replica, n: u16) -> Vec<String> {
    let user = replica.linked(n).1;
    let phones = replica.state.devices_of(&user).filter_map(|(_, device)| device.phone());
    phones.map(|phone| phone.number.to_string()).collect()
}

#[test]
fn each_person_of_a_batch_hears_of_a_changed_number_at_the_old_one() {
    let report = |numbers: &[&str]| -> Vec<_> {
        crowd(1..=3).into_iter().map(|person| with_phones(person, numbers)).collect()
    };
    let mut replica = with_sources();
    replica.change(&root(), AddProvider(put_provider(3, "mail", smtp(Trust::System))));
    replica.run(report(&[FIRST]));
    assert_eq!(replica.state.notices().unsent().count(), 0, "a new user hears nothing");
    replica.run(report(&[SECOND]));
    // Later entries must not overwrite these notices.
    replica.change(&root(), RevokeDevice { device: replica.linked(1).1.devices[0] });
    let notices: Vec<_> = replica.state.notices().unsent().map(|(_, notice)| notice).collect();
    let users: Vec<_> = notices.iter().map(|notice| notice.user).collect();
    assert_eq!(users, [1, 2, 3, 1].map(|n| replica.linked(n).0));
    let news: Vec<_> = notices[0].all_news().collect();
    assert!(matches!(news[..], [NoticeKind::Added { .. }, NoticeKind::Removed { .. }]), "{news:?}");
    assert_eq!(
        (notices[0].phones.join(" "), numbers(&replica, 2)),
        (FIRST.into(), vec![SECOND.into()])
    );
}

#[test]
fn phones_keep_the_order_of_the_source_and_a_revoked_one_does_not_come_back() {
    let report = |numbers: &[&str]| vec![with_phones(person(1, "ann"), numbers)];
    let mut replica = with_people(report(&[FIRST, SECOND]));
    replica.run(report(&[THIRD, SECOND]));
    assert_eq!(numbers(&replica, 1), [THIRD, SECOND]);
    replica.run(vec![SourcePerson { phones: None, ..person(1, "ann") }]);
    replica.change(&root(), RevokeDevice { device: replica.linked(1).1.devices[0] });
    assert_eq!(replica.run(report(&[THIRD, SECOND])), [SyncEffect::Unchanged]);
    assert_eq!(numbers(&replica, 1), [SECOND]);
}

#[test]
fn an_imported_number_follows_the_source_that_has_the_same() {
    let mut replica = with_sources();
    replica.apply(new_user(1, "alice", vec![phone_device(1, Contact::Text)]));
    for number in [OWN, FIRST] {
        replica.run(vec![with_phones(person(1, "alice"), &[number])]);
        assert_eq!(numbers(&replica, 1), [number]);
    }
}

#[test]
fn a_number_that_the_source_takes_away_signs_its_user_out_of_web_applications() {
    let mut replica = add_sources(signed_in());
    for (number, sessions) in [(FIRST, 1), (FIRST, 1), (SECOND, 0)] {
        replica.run(vec![with_phones(person(1, "alice"), &[number])]);
        assert_eq!(numbers(&replica, 1), [number]);
        assert_eq!(replica.state.web_sessions(user_id(1), replica.state.time()).count(), sessions);
    }
}

#[test]
fn a_number_that_was_proved_in_the_portal_is_not_overwritten() {
    let mut replica = add_sources(with_proved_phone());
    for wanted in [&[FIRST][..], &[OWN], &[SECOND], &[]] {
        replica.run(vec![with_phones(person(1, "alice"), wanted)]);
        assert_eq!(numbers(&replica, 1), [OWN], "{wanted:?}");
    }
}

#[test]
fn an_administrator_loses_an_outdated_phone_unless_it_is_the_last_method() {
    let report = |numbers: &[&str]| vec![with_phones(person(1, "alice"), numbers)];
    let mut replica = with_sources();
    replica.apply(new_user(1, "alice", Vec::new()));
    replica.run(report(&[FIRST, SECOND]));
    replica.change(&root(), grant(1, "administrator", &[]));

    assert_eq!(replica.run(report(&[THIRD, SECOND])), [SyncEffect::Changed]);
    assert_eq!(numbers(&replica, 1), [SECOND]);
    assert_eq!(replica.problems(CORP), []);
    replica.run(report(&[THIRD]));
    assert_eq!(numbers(&replica, 1), [SECOND]);
    assert_eq!(replica.problems(CORP), [(object(1), PersonProblem::OutdatedPhone)]);
}
