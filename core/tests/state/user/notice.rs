//! People hear of their own and others' changes to their accounts, and can object for a week.

use watchword_core::command::{
    AddDevice, AddProvider, AssignDevice, DisputeChange, GrantBypass, LoseDevice, NewPassword,
    Recover, ReplaceCodes, RevokeDevice,
};
use watchword_core::directory::Trust;
use watchword_core::id::UserId;
use watchword_core::limits::{NOTICES_MAX, USER_NOTICES_MAX};
use watchword_core::sealed::Sealed;
use watchword_core::user::name::UserName;
use watchword_core::user::notice::NoticeKind;
use watchword_core::{Applied, Command, State};

use crate::access::revocation::{bypass, edit, root, set};
use crate::common::*;
use crate::login::challenge::{activate, invite};

const MAIL: &str = "alice@example.org";

/// Alice with a mail address, and a mail server.
fn reachable() -> Replica {
    let mut replica = Replica::with_alice();
    replica.change(&root(), AddProvider(put_provider(3, "mail", smtp(Trust::System))));
    replica.change(&root(), edit(1, |it| it.mail = Some(MAIL.into())));
    replica
}

/// What the latest entry tells Alice, according to a snapshot.
fn news(replica: &Replica) -> Vec<NoticeKind> {
    let state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    let Some(notice) = state.notices().get(replica.index()) else { return Vec::new() };
    assert_eq!((notice.user, &*notice.mail, notice.is_sent), (user_id(1), MAIL, false));
    notice.all_news().cloned().collect()
}

fn added(device: u8, label: &str) -> NoticeKind {
    NoticeKind::Added { device: device_id(device), label: label.into() }
}

fn removed(label: &str) -> NoticeKind {
    NoticeKind::Removed { label: label.into() }
}

fn add_token(device: u8) -> Command {
    AddDevice { user: Some(user_id(1)), device: hotp_device(device) }.into()
}

#[test]
fn a_person_hears_of_every_change_that_somebody_else_makes() {
    let user = user_id(1);
    let assign = |user| Command::from(AssignDevice { device: device_id(20), user });
    let codes = |sheet| Command::from(ReplaceCodes { user, device: codes_device(sheet) });
    let withdraw = GrantBypass { user, reason: "withdrawn".into(), by: "test".into(), for_ms: 0 };
    let take_over = edit(1, |it| {
        it.password = Some(Some(NewPassword::new(Sealed::new(b"another"))));
        it.name = UserName::canonical("mallory").ok();
        it.mail = Some("mallory@example.org".into());
    });
    let renamed = NoticeKind::Renamed { name: "mallory".into() };
    let mut replica = reachable();
    for (change, expected) in [
        (bypass(1), vec![NoticeKind::Bypass]),
        (withdraw.into(), vec![]),
        (add_token(8), vec![added(8, "token")]),
        (RevokeDevice { device: device_id(8) }.into(), vec![removed("token")]),
        (LoseDevice { device: device_id(2) }.into(), vec![removed("token")]),
        (AddDevice { user: None, device: numbered(20, "23087") }.into(), vec![]),
        (assign(Some(user)), vec![added(20, "23087")]),
        (assign(None), vec![removed("23087")]),
        (codes(12), vec![added(12, "token")]),
        (codes(13), vec![added(13, "token")]),
        (edit(1, |it| it.pin = Some(Some(new_pin()))), vec![NoticeKind::Pin]),
        (edit(1, |it| it.pin = Some(None)), vec![NoticeKind::PinRemoved]),
        (edit(1, |it| it.full_name = Some("Alice Smith".into())), vec![]),
        (edit(1, |it| it.forget_nt_hash = true), vec![]),
        (take_over, vec![NoticeKind::Password, renamed, NoticeKind::Mail]),
    ] {
        replica.change(&root(), change.clone());
        assert_eq!(news(&replica), expected, "{change:?}");
    }
}

#[test]
fn a_person_hears_of_a_phone_that_an_invitation_has_enrolled_and_can_object() {
    let mut replica = reachable();
    replica.allow_code_alone();
    replica.change(&root(), invite(7));
    assert_eq!(replica.apply(activate(7, 9)), Applied::Done);
    assert_eq!(news(&replica), [added(9, "phone")]);
    let notice = replica.index();
    assert_eq!(replica.apply(DisputeChange { notice }.into()), Applied::Done);
    assert!(replica.state.device(device_id(9)).is_none());
}

#[test]
fn nobody_is_told_during_a_migration() {
    let mut replica = reachable();
    replica.change(&root(), set("notify.changes_by_others", "0"));
    replica.change(&root(), add_token(8));
    assert_eq!(news(&replica), []);
}

#[test]
fn further_changes_neither_end_the_first_link_nor_hide_a_method() {
    let mut replica = reachable();
    let notice = replica.index() + 1;
    for step in 0..2 * USER_NOTICES_MAX {
        replica.change(&root(), if step == USER_NOTICES_MAX { add_token(8) } else { bypass(1) });
    }
    assert_eq!(replica.state.notices().unsent().count(), USER_NOTICES_MAX);
    assert_eq!(replica.apply(DisputeChange { notice }.into()), Applied::Done);
    assert!(replica.state.device(device_id(8)).is_none());
}

#[test]
fn a_link_fits_no_other_change_at_the_same_log_index() {
    let mut backup = reachable();
    backup.change(&root(), new_user(2, "kim", Vec::new()));
    backup.change(&root(), edit(2, |it| it.mail = Some("kim@example.org".into())));
    let Command::Found(mut founding) = found() else { panic!("a founding") };
    assert_eq!(backup.apply(founding.clone().into()), Applied::Done);
    // The log goes on from the backup with one entry, and then with a bypass.
    let link = |mut replica: Replica, between: Command, user, later_ms: u64| {
        replica.now += later_ms;
        replica.apply(between);
        replica.change(&root(), bypass(user));
        let binding = replica.state.link_binding(replica.index()).expect("a notice");
        (replica.index(), binding)
    };
    let (nothing, recover) = (|| unblock(2), || Command::from(Recover { node: 1 }));
    let (index, sent) = link(backup.clone(), nothing(), 1, 1_000);
    founding.authority.cluster = watchword_core::id::ClusterId([8; 16]);
    let mut restoration = restoration(&backup.state, START + 1, Some(backup.state.time()));
    restoration.authority = Some(founding.authority);
    let state = backup.state.clone().restored(0, &restoration);
    let restored = Replica { state, ..backup.clone() };
    for (what, (same, other)) in [
        ("another cluster", link(restored, nothing(), 1, 1_000)),
        ("another person", link(backup.clone(), recover(), 2, 1_000)),
        ("another change", link(backup.clone(), recover(), 1, 2_000)),
    ] {
        assert_eq!(same, index, "{what}");
        assert_ne!(other, sent, "{what}");
    }
}

#[test]
#[ignore = "slow"]
fn a_link_lasts_a_week_however_many_notices_others_get() {
    let mut replica = reachable();
    replica.change(&root(), bypass(1));
    let notice = replica.index();
    for number in 0..NOTICES_MAX.div_ceil(USER_NOTICES_MAX) {
        let Command::AddUser(mut other) = new_user(0, &format!("user{number}"), Vec::new()) else {
            panic!("a user");
        };
        let user = UserId((number as u128).to_be_bytes());
        (other.id, other.profile.mail) = (user, "other@example.org".into());
        assert_eq!(replica.apply(other.into()), Applied::Done);
        for _ in 0..USER_NOTICES_MAX {
            let grant = GrantBypass { user, reason: "a".into(), by: "b".into(), for_ms: 60_000 };
            assert_eq!(replica.apply(replica.signed(&root(), grant)), Applied::Done);
        }
        replica.state.take_records();
    }
    assert!(replica.state.notices().unsent().count() >= NOTICES_MAX);
    assert_eq!(replica.apply(DisputeChange { notice }.into()), Applied::Done);
}
