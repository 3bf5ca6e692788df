//! For which clients a session is enough, and what it never opens.

use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::client::{PORTAL, Source};
use watchword_core::command::{
    AddDirectory, BeginEnrolment, CorrectTime, EditClient, EndAccess, NewMethod, StepUp,
};
use watchword_core::limits::USER_WEB_SESSIONS_MAX;
use watchword_core::login::attempt::{Acceptance, Reason};
use watchword_core::time::Timestamp;
use watchword_core::{Refusal, State};

use super::*;
use crate::access::revocation::{edit, grant};

const ENOUGH: Option<Verdict> = Some(Verdict::Accepted(Acceptance::Session));
const OF_SESSION: FirstProof = FirstProof::Session { sid: SID };

fn end_of(replica: &Replica) -> Option<Timestamp> {
    replica.state.web_session(user_id(1), SID, replica.state.time())?.0.until
}

#[test]
fn a_session_counts_only_where_the_policy_takes_what_it_has_shown() {
    let mut replica = signed_in();
    assert_eq!(replica.by_session(WIKI), ENOUGH);
    assert_eq!(replica.by_session(CANTEEN), ENOUGH);
    assert_eq!(replica.by_session(VAULT), None, "she has shown no passkey");

    replica.change(&root(), AddDirectory(put_directory(1, "corp")));
    let (local, corp) = (Source::Local, Source::Directory(directory_id(1)));
    for (sources, expected) in
        [(vec![local, corp], ENOUGH), (vec![corp, local], None), (vec![corp], None)]
    {
        let first_factor = FirstFactor::Sources(sources.into());
        replica.change(&root(), EditClient(wiki_with(|it, _| it.first_factor = first_factor)));
        assert_eq!(replica.by_session(WIKI), expected);
    }
}

#[test]
fn what_has_replaced_a_second_factor_at_one_client_is_none_at_another() {
    let mut replica = company();
    let shown = (replica.password(), Proof::NotDemanded);
    assert_eq!(replica.open_web(CANTEEN, shown, 50, None), Applied::Done);
    assert_eq!(replica.by_session(WIKI), None);
}

#[test]
fn a_step_up_adds_a_factor_and_a_new_secret_but_no_time() {
    let mut replica = signed_in();
    replica.now += HOUR;
    let refused = Applied::Refused(Refusal::SignInUnknown);
    assert_eq!(replica.open_web(VAULT, (OF_SESSION, PASSKEY), 51, None), refused);
    assert_eq!(replica.open_web(VAULT, (OF_SESSION, PASSKEY), 51, Some(50)), Applied::Done);
    assert!(replica.state.valid_access(SID, replica.state.time()).is_none());
    assert_eq!(replica.by_session(VAULT), ENOUGH);
    assert_eq!(end_of(&replica), Some(Timestamp(START + 12 * HOUR)));

    // The password gives it its whole time again, but the passkey does not look as fresh as that.
    let shown = (replica.password(), Proof::NotDemanded);
    assert_eq!(replica.open_web(CANTEEN, shown, 52, Some(51)), Applied::Done);
    assert_eq!(end_of(&replica), Some(Timestamp(START + 13 * HOUR)));
    assert_eq!(replica.by_session(VAULT), None);
}

#[test]
fn a_client_can_limit_the_age_of_a_second_factor() {
    let mut replica = signed_in();
    replica.change(&root(), EditClient(wiki_with(|_, it| it.second_factor_ms = Some(HOUR))));
    replica.now += HOUR - 1;
    assert_eq!(replica.by_session(WIKI), ENOUGH);
    replica.now += 1;
    assert_eq!(replica.by_session(WIKI), None);
    assert_eq!(replica.by_session(CANTEEN), ENOUGH);
    replica.now = START + 12 * HOUR;
    assert_eq!(replica.by_session(CANTEEN), None);
}

#[test]
fn only_the_groups_of_a_web_application_get_in() {
    let mut replica = signed_in();
    replica.change(&root(), EditClient(wiki_with(|_, it| it.groups = ["sales".into()].into())));
    let outsider = Verdict::Refused(Reason::NotInGroup);
    assert_eq!(replica.by_session(WIKI), Some(outsider));
    assert_eq!(replica.verdict(replica.claim_at(WIKI, (replica.password(), PASSKEY))), outsider);
    replica.change(&root(), edit(1, |it| it.groups = Some(["sales".into()].into())));
    assert_eq!(replica.by_session(WIKI), ENOUGH);
}

#[test]
fn a_session_is_no_proof_for_another_user_or_another_kind_of_client() {
    let mut replica = signed_in();
    replica.change(&root(), new_user(2, "bob", vec![hotp_device(3)]));
    replica.change(&root(), AddClient(put_program(5)));
    let shown = (OF_SESSION, Proof::Session { sid: SID });
    let (user, username) = (Some(user_id(2)), "bob".into());
    let client_revision = replica.state.client(PORTAL).expect("the portal").revision;
    for claim in [
        LoginClaim { user, username, ..replica.claim_at(WIKI, shown) },
        replica.claim_at(5, shown),
        replica.claim_at(5, (OF_SESSION, PASSKEY)),
        LoginClaim { asker: Asker::Client(PORTAL), client_revision, ..replica.claim_at(5, shown) },
    ] {
        assert_eq!(replica.apply(Command::from(claim.clone())), Applied::Stale, "{claim:?}");
    }
}

#[test]
fn a_session_for_web_applications_uses_no_role_and_changes_no_method() {
    let mut replica = signed_in();
    replica.change(&root(), grant(1, "owner", &[]));
    assert_eq!(replica.by_session(WIKI), ENOUGH);
    let (user, session) = (user_id(1), SID);
    let alice = Actor::Session { user, session };
    for permission in Permission::ALL {
        assert!(replica.state.check_permission(&alice, permission, None).is_err());
    }
    let method = NewMethod::Device(hotp_device(20));
    let add = replica.signed(&alice, BeginEnrolment { user, session, method, replaces: vec![] });
    assert_eq!(replica.apply(add), Applied::Refused(Refusal::SecondFactorNeeded));
    let step_up = StepUp { session, attempt: 0 };
    assert_eq!(replica.apply(step_up.into()), Applied::Refused(Refusal::AccessUnknown));
}

#[test]
fn a_role_for_some_groups_gives_no_mail_address_that_applications_learn() {
    let mut replica = Replica::with_alice();
    replica.change(&root(), edit(1, |it| it.groups = Some(["branch".into()].into())));
    replica.change(&root(), new_user(2, "bob", vec![hotp_device(3)]));
    replica.change(&root(), grant(2, "administrator", &["branch"]));
    let bob = Actor::Administrator { user: user_id(2), through: "".into() };
    let mail = |address: &str| edit(1, |it| it.mail = Some(address.into()));
    replica.change(&bob, mail("alice@example.org"));

    replica.change(&root(), AddClient(usual(WIKI)));
    let taken = replica.signed(&bob, mail("jo@example.org"));
    let refused = replica.apply(taken);
    assert!(matches!(refused, Applied::Refused(_)), "{refused:?}");
    // A form sends the address back unchanged.
    replica.change(&bob, mail("alice@example.org"));
    replica.change(&root(), mail("jo@example.org"));
}

#[test]
fn the_oldest_of_too_many_sessions_ends_and_none_at_the_portal() {
    let mut replica = company();
    replica.sign_in(PORTAL, 40);
    let most = u8::try_from(USER_WEB_SESSIONS_MAX).expect("they are few");
    for n in 50..=50 + most {
        replica.now += 1;
        assert_eq!(replica.open_web(WIKI, (replica.password(), PASSKEY), n, None), Applied::Done);
    }
    let is_open = |n| replica.state.valid_access(access_id(n), replica.state.time()).is_some();
    assert_eq!([40, 50, 51].map(is_open), [true, false, true]);
}

#[test]
fn a_session_that_has_ended_while_a_clock_ran_ahead_does_not_come_back() {
    let mut replica = signed_in();
    replica.sign_in(PORTAL, 40);
    assert_eq!(replica.open_web(WIKI, (replica.password(), PASSKEY), 51, None), Applied::Done);
    replica.now = START + HOUR / 2;
    for access in [SID, access_id(40)] {
        assert_eq!(replica.apply(EndAccess { access }.into()), Applied::Done);
    }
    assert_eq!(replica.open_web(WIKI, (replica.password(), PASSKEY), 52, None), Applied::Done);
    replica.now = START + 1_000;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    let is_open = |n| replica.state.valid_access(access_id(n), replica.state.time()).is_some();
    // Nobody knows when the factors of the last one were shown.
    assert_eq!([40, 50, 51, 52].map(is_open), [false, false, true, false]);
}

#[test]
fn web_applications_wait_for_the_upgrade_and_sessions_outlast_a_snapshot() {
    let refused = Applied::Refused(Refusal::FeatureDisabled(3));
    assert_eq!(Replica::with_alice_at(2).apply(AddClient(usual(WIKI)).into()), refused);

    let mut replica = signed_in();
    let bytes = replica.state.encode().expect("it encodes");
    replica.state = State::decode(&bytes).expect("it decodes");
    assert_eq!(replica.state.encode().expect("it encodes"), bytes);
    assert_eq!((replica.by_session(WIKI), replica.by_session(VAULT)), (ENOUGH, None));
}
