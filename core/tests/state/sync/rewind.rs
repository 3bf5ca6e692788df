//! Users of a source across `restore --until`.

use watchword_core::command::{AddDevice, DeleteUser, UnlinkUser};

use super::*;

#[test]
fn later_leaver_stays_disabled_until_the_source_or_an_owner_says_otherwise() {
    let mut replica = with_people(crowd(1..=2));
    replica.rewind_after(|it| _ = it.run(gone([1])));
    assert!(replica.linked(1).1.is_leaver() && replica.enabled_count() == 1);
    assert_eq!(replica.clone().run(crowd([1])), [SyncEffect::Returned]);
    replica.reinstate_all();
    assert!(!replica.linked(1).1.is_leaver() && replica.enabled_count() == 2);
}

#[test]
fn deleted_user_returns_with_link_and_methods_after_the_source_has_added_the_person_again() {
    let mut replica = with_people(crowd([1]));
    let (user, _) = replica.linked(1);
    replica.change(&root(), AddDevice { user: Some(user), device: hotp_device(1) });
    replica.rewind_after(|replica| {
        replica.change(&root(), UnlinkUser { user });
        replica.change(&root(), DeleteUser { user });
    });
    assert_eq!(replica.run(crowd([1])), [SyncEffect::Added]);
    replica.reinstate_all();
    let (id, record) = replica.linked(1);
    assert_eq!((id, &*record.devices), (user, &[device_id(1)][..]));
    assert_eq!(replica.state.user_count(), 1);
}
