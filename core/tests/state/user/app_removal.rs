//! Apps that remove themselves.

use watchword_core::client::CONSOLE;
use watchword_core::command::{AddDevice, RemoveApp};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::login::access::policy::exempts;
use watchword_core::login::attempt::Exemption;
use watchword_core::user::notice::NoticeKind;
use watchword_core::{Applied, Command, Refusal};

use crate::access::revocation::{grant, root};
use crate::change::refuses;
use crate::common::*;
use crate::login::challenge::{activate, invite, with_app};

fn remove(device: u8, even_if_last: bool) -> Command {
    RemoveApp { device: device_id(device), even_if_last }.into()
}

/// Alice has nothing but an app (device 9).
fn with_only_an_app(level: u32) -> Replica {
    let mut replica = Replica::at_level(level);
    replica.allow_code_alone();
    for command in [new_user(1, "alice", Vec::new()), invite(1), activate(1, 9)] {
        assert_eq!(replica.apply(command), Applied::Done);
    }
    replica
}

#[test]
fn an_app_that_removes_itself_ends_the_sessions_and_its_person_is_told() {
    let mut replica = with_app();
    replica.change(&root(), grant(1, "owner", &[]));
    replica.sign_in(CONSOLE, 50);
    let is_open = |replica: &Replica| {
        replica.state.valid_access(access_id(50), replica.state.time()).is_some()
    };
    assert!(is_open(&replica));
    refuses(&mut replica, remove(1, true), Refusal::DeviceUnknown);
    assert_eq!(replica.apply(remove(9, false)), Applied::Done);
    assert!(replica.state.device(device_id(9)).is_none() && !is_open(&replica));
    let (_, notice) = replica.state.notices().unsent().last().expect("a notice");
    assert!(matches!(notice.news, NoticeKind::Removed { .. }), "{notice:?}");
}

#[test]
fn the_last_app_removes_itself_only_after_a_warning_and_exempts_nobody() {
    let mut replica = with_only_an_app(FEATURE_LEVEL);
    refuses(&mut replica, remove(9, false), Refusal::LastMethod);
    assert_eq!(replica.apply(remove(9, true)), Applied::Done);
    let alice = replica.state.user(user_id(1)).expect("Alice");
    assert!(alice.devices.is_empty());
    assert!(!exempts(None, alice, replica.state.time(), Exemption::Unenrolled));
}

#[test]
fn no_app_shuts_its_owner_out_by_removing_itself() {
    let mut replica = with_only_an_app(FEATURE_LEVEL);
    replica.change(&root(), grant(1, "owner", &[]));
    refuses(&mut replica, remove(9, true), Refusal::OwnersShutOut);
    replica.change(&root(), AddDevice { user: Some(user_id(1)), device: totp_device(20) });
    assert_eq!(replica.apply(remove(9, false)), Applied::Done);
}

#[test]
fn no_app_removes_itself_before_the_upgrade_is_finished() {
    refuses(&mut with_only_an_app(2), remove(9, true), Refusal::FeatureDisabled(3));
}
