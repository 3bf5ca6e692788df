//! Reminders follow a mailed invitation until its person has enrolled.

use watchword_core::Refusal;
use watchword_core::access::role::Grant;
use watchword_core::command::{
    AddDevice, BlockUser, ChangeUser, ClaimReminder, GrantRoles, InviteApp, InvitePeople,
    NewPassword, RevokeDevice, StartReminders, UserChange, WithdrawInvitation,
};
use watchword_core::sealed::Sealed;
use watchword_core::state::State;

use super::*;
use crate::access::revocation::{depose, edit, grant, set};
use crate::login::challenge::activate;

fn invite(user: UserId, code: u8, days: u64) -> InviteApp {
    InviteApp {
        digest: [code; 32],
        user,
        by: "desk".into(),
        for_ms: days * DAY_MS,
        replaces: None,
        chooses_password: false,
        seed: None,
        email: None,
    }
}

fn note_mailed(replica: &mut Replica, code: u8, days: u64) {
    let mailed = StartReminders { codes: vec![([code; 32], [code; 16])], for_ms: days * DAY_MS };
    assert_eq!(replica.apply(mailed.into()), Applied::Done);
}

/// Ten people, of whom the first was mailed the code 1 for 30 days.
fn with_invited() -> (Replica, UserId) {
    let mut replica = with_people(crowd(1..=10));
    replica.allow_code_alone();
    let user = replica.linked(1).0;
    replica.change(&root(), set_password(user));
    replica.change(&root(), invite(user, 1, 30));
    note_mailed(&mut replica, 1, 30);
    (replica, user)
}

/// Lets `user` sign in to the portal.
fn set_password(user: UserId) -> ChangeUser {
    let password = Some(Some(NewPassword::new(Sealed::new(b"hash"))));
    ChangeUser { user, change: UserChange { password, ..UserChange::default() } }
}

/// Whether an app would take this code now, without the password.
fn activates(replica: &Replica, code: u8) -> bool {
    replica.clone().apply(activate(code, 9)) == Applied::Done
}

/// Whether a node may send a reminder with this code now.
fn claim(replica: &mut Replica, user: UserId, code: u8) -> bool {
    let claim = ClaimReminder { user, node: 1, digest: [code; 32], seed: [code; 16] };
    match replica.apply(claim.into()) {
        Applied::Done => true,
        refused => {
            assert_eq!(refused, Applied::Refused(Refusal::NoChange));
            false
        }
    }
}

/// The days on which a reminder with the code 1 goes out, of the next `count`.
fn reminded_on(replica: &mut Replica, user: UserId, count: u64) -> Vec<u64> {
    let mut days = Vec::new();
    for day in 1..=count {
        replica.now += DAY_MS;
        days.extend(claim(replica, user, 1).then_some(day));
    }
    days
}

#[test]
fn a_reminder_is_claimed_once() {
    let (mut replica, user) = with_invited();
    replica.now += 7 * DAY_MS;
    assert!(replica.state.reminders_due(Timestamp(replica.now)).eq([user]), "nobody else");
    assert!(claim(&mut replica, user, 1));
    // The next leader has only the snapshot.
    replica.state = State::decode(&replica.state.encode().expect("encoded")).expect("decoded");
    assert!(!claim(&mut replica, user, 1));
    assert_eq!(reminded_on(&mut replica, user, 15), [7, 14]);
}

#[test]
fn reminders_come_more_often_as_a_period_of_grace_ends() {
    let (mut replica, user) = with_invited();
    let mut policy = policy(FirstFactor::None, true);
    policy.exemptions.unenrolled_until = Some(Timestamp(replica.now + 21 * DAY_MS));
    replica.change(&root(), AddClient(put_client(7, "vpn", "10.0.0.0/8", policy)));
    let grace = replica.state.grace_of(&replica.linked(1).1, Timestamp(replica.now));
    assert_eq!(grace.expect("a period of grace").applications, [Arc::<str>::from("vpn")]);
    assert_eq!(reminded_on(&mut replica, user, 28), [7, 14, 18, 20, 27]);
}

#[test]
fn a_reminder_ends_no_link_early_and_replaces_one_that_has_expired() {
    let (mut replica, user) = with_invited();
    replica.now += 29 * DAY_MS;
    assert!(!claim(&mut replica, user, 2), "the first link still works");
    replica.now += DAY_MS - 1_000;
    assert!(!claim(&mut replica, user, 1), "it would be of no use");
    replica.now += 1_000;
    assert!(claim(&mut replica, user, 2));
    let new = replica.state.activations().of_user(user, Timestamp(replica.now)).expect("a code");
    assert_eq!((new.digest, new.expires), ([2; 32], Timestamp(replica.now + 30 * DAY_MS)));
}

#[test]
fn nobody_is_reminded_who_has_left_or_is_blocked() {
    let ways_out: [fn(&mut Replica, UserId); 3] = [
        |replica, _| assert_eq!(replica.run(gone([1])), [SyncEffect::Left]),
        // These leavers are still enabled, until somebody approves.
        |replica, _| assert_eq!(replica.run(vanished(1..=6)), [SyncEffect::Waiting; 6]),
        |replica, user| {
            let (reason, by) = ("laptop stolen".into(), "desk".into());
            replica.change(&root(), BlockUser { user, reason, by, for_ms: None });
        },
    ];
    for way_out in ways_out {
        let (mut replica, user) = with_invited();
        way_out(&mut replica, user);
        assert_eq!(reminded_on(&mut replica, user, 40), [0; 0]);
    }
}

#[test]
fn a_method_a_withdrawal_or_the_setting_ends_the_reminders() {
    let ends: [fn(UserId) -> Command; 3] = [
        |user| AddDevice { user: Some(user), device: hotp_device(9) }.into(),
        |user| WithdrawInvitation { user }.into(),
        |_| set("reminder.days", "0"),
    ];
    for end in ends {
        let (mut replica, user) = with_invited();
        replica.change(&root(), end(user));
        assert_eq!(reminded_on(&mut replica, user, 40), [0; 0]);
    }
}

#[test]
fn no_reminder_makes_a_code_that_its_issuer_could_not_make() {
    let (mut replica, user) = (Replica::default(), user_id(1));
    for (n, name) in [(1, "alice"), (2, "desk")] {
        replica.apply(new_user(n, name, Vec::new()));
    }
    replica.change(&root(), edit(1, |it| it.mail = Some("alice@example.org".into())));
    replica.change(&root(), grant(2, "helpdesk", &[]));
    let desk = Actor::Administrator { user: user_id(2), through: "".into() };
    replica.change(&desk, invite(user, 1, 1));
    note_mailed(&mut replica, 1, 1);
    replica.now += 7 * DAY_MS;
    assert!(claim(&mut replica.clone(), user, 2));
    replica.change(&root(), depose(2));
    assert!(!claim(&mut replica, user, 2));
    replica.change(&root(), grant(2, "helpdesk", &[]));
    assert!(!claim(&mut replica, user, 2), "nothing comes back with the role");
}

/// A token and a role for `user`, each with the change that takes it away again.
fn method_and_role(user: UserId) -> [[Command; 2]; 2] {
    let grants = vec![Grant { role: "helpdesk".into(), groups: [].into(), via: None }];
    [
        [
            AddDevice { user: Some(user), device: hotp_device(9) }.into(),
            RevokeDevice { device: device_id(9) }.into(),
        ],
        [GrantRoles { user, grants }.into(), GrantRoles { user, grants: Vec::new() }.into()],
    ]
}

#[test]
fn reminders_do_not_come_back_when_a_method_or_a_role_is_gone() {
    let (replica, user) = with_invited();
    for [give, take] in method_and_role(user) {
        let mut replica = replica.clone();
        replica.change(&root(), give);
        replica.now += 400 * DAY_MS;
        replica.change(&root(), take);
        assert!(!claim(&mut replica, user, 2));
    }
}

#[test]
fn a_method_or_a_role_ends_a_code_that_no_administrator_has_asked_for() {
    let (asked_for, user) = with_invited();
    let mut of_reminder = asked_for.clone();
    of_reminder.now += 30 * DAY_MS;
    assert!(claim(&mut of_reminder, user, 2));
    let mut of_source = with_people(vec![SourcePerson { invites: true, ..person(1, "jo") }]);
    let jo = of_source.linked(1).0;
    let codes = vec![(jo, [1; 32])];
    let invited = InvitePeople { source: CORP, node: 1, codes, for_ms: 30 * DAY_MS };
    assert_eq!(of_source.apply(invited.into()), Applied::Done);
    note_mailed(&mut of_source, 1, 30);
    for (replica, user, stays) in
        [(asked_for, user, true), (of_reminder, user, false), (of_source, jo, false)]
    {
        let has_code = |it: &Replica| it.state.activations().invites(user, Timestamp(it.now));
        assert!(has_code(&replica));
        for [give, _] in method_and_role(user) {
            let mut replica = replica.clone();
            replica.change(&root(), give);
            assert_eq!(has_code(&replica), stays);
        }
    }
}

#[test]
fn a_reminder_goes_only_to_the_address_that_was_invited() {
    let (mut replica, user) = with_invited();
    replica.run(vec![with_mail(person(1, "p1"), "other@corp.example")]);
    assert_eq!(reminded_on(&mut replica, user, 10), [0; 0]);
    replica.change(&root(), invite(user, 1, 30));
    note_mailed(&mut replica, 1, 30);
    assert_eq!(reminded_on(&mut replica, user, 10), [7]);
}

#[test]
fn an_invitation_lasts_up_to_30_days_once_the_upgrade_is_finished() {
    for (mut replica, days) in [(Replica::with_alice_at(2), 1), (Replica::with_alice(), 30)] {
        assert_eq!(replica.apply(invite(user_id(1), 1, days).into()), Applied::Done);
        let refused = Applied::Refused(Refusal::ActivationTooLong);
        assert_eq!(replica.apply(invite(user_id(1), 2, days + 1).into()), refused);
    }
}

#[test]
fn a_code_that_lies_in_a_mailbox_needs_the_password() {
    let (mut replica, user) = with_invited();
    replica.now += DAY_MS - 1;
    assert!(activates(&replica, 1), "as long as a release lets a code last");
    replica.now += 1;
    replica.state = State::decode(&replica.state.encode().expect("encoded")).expect("decoded");
    assert!(!activates(&replica, 1));
    assert!(replica.state.activations().invites(user, Timestamp(replica.now)), "for the portal");
    replica.now += 29 * DAY_MS;
    assert!(claim(&mut replica, user, 2) && !activates(&replica, 2), "that of a reminder");
}

#[test]
fn the_code_of_a_source_needs_the_password_if_the_portal_can_check_one() {
    for has_password in [true, false] {
        let mut replica = with_people(vec![SourcePerson { invites: true, ..person(1, "jo") }]);
        replica.allow_code_alone();
        let jo = replica.linked(1).0;
        if has_password {
            replica.change(&root(), set_password(jo));
        }
        let codes = vec![(jo, [1; 32])];
        let invited = InvitePeople { source: CORP, node: 1, codes, for_ms: 30 * DAY_MS };
        assert_eq!(replica.apply(invited.into()), Applied::Done);
        assert_eq!(activates(&replica, 1), !has_password);
    }
}

#[test]
fn reminders_repeat_a_link_to_the_app_but_never_make_one() {
    let mut replica = with_people(crowd([1]));
    replica.allow_code_alone();
    let user = replica.linked(1).0;
    replica.change(&root(), invite(user, 1, 20));
    note_mailed(&mut replica, 1, 20);
    assert_eq!(reminded_on(&mut replica, user, 14), [7, 14]);
    assert!(activates(&replica, 1) && replica.state.is_reminded(user), "the last one is mailed");
    assert_eq!(reminded_on(&mut replica, user, 40), [0; 0]);
    replica.change(&root(), set_password(user));
    assert!(claim(&mut replica, user, 2) && !activates(&replica, 2));
}

#[test]
fn correction_ends_a_mailed_link_and_makes_its_reminder_due() {
    for is_mailed_ahead in [false, true] {
        let (mut replica, user) = with_invited();
        replica.jump_ahead();
        if is_mailed_ahead {
            replica.change(&root(), invite(user, 2, 30));
            note_mailed(&mut replica, 2, 30);
        }
        replica.correct_time();
        assert!(!replica.has_time_ahead());
        assert!(!replica.state.activations().invites(user, replica.state.time()));
        assert!(claim(&mut replica, user, 3));
    }
}
