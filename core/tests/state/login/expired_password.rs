//! A password that must be changed lets nobody in, and is changed only by a login that has shown
//! everything else.

use watchword_core::client::PORTAL;
use watchword_core::command::{
    BlockUser, ChangeUser, Decision, Finding, FirstProof, GrantBypass, LoginClaim, NewPassword,
    Proof, RenewPassword, RevokeDevice, UserChange,
};
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::sealed::Sealed;
use watchword_core::user::Password;
use watchword_core::{Applied, Command};

use crate::common::*;

const MUST_CHANGE: Verdict = Verdict::Refused(Reason::PasswordMustChange);

fn set_temporary() -> Command {
    let password = NewPassword { is_temporary: true, ..NewPassword::new(Sealed::new(b"given")) };
    let change = UserChange { password: Some(Some(password)), ..UserChange::default() };
    ChangeUser { user: user_id(1), change }.into()
}

/// Alice, who has tokens and a temporary password.
fn with_temporary() -> Replica {
    let mut replica = Replica::with_alice();
    assert_eq!(replica.apply(set_temporary()), Applied::Done);
    replica
}

fn password(replica: &Replica) -> Box<Password> {
    replica.state.user(user_id(1)).and_then(|alice| alice.password.clone()).expect("a password")
}

fn token(counter: u64) -> Proof {
    Proof::Passcode { device: device_id(1), moving_factor: counter }
}

fn sign_in(replica: &mut Replica, request: u64, asker: Asker, second: Proof) -> Decision {
    let first = FirstProof::Password { revision: password(replica).revision };
    replica.decide(LoginClaim { asker, ..conclude(request, Finding::proven(first, second)) })
}

/// Answers the attempt `refused` with a new password.
fn renew(replica: &mut Replica, request: u64, refused: Decision) -> Verdict {
    let attempt = replica.state.attempts().get(refused.attempt).expect("it is kept");
    let claim = LoginClaim {
        asker: attempt.asker,
        challenge: Some(ChallengeRef::of_renewal(attempt)),
        ..conclude(request, Finding::Failed(Reason::ChallengeExpired))
    };
    let password = Some(NewPassword::new(Sealed::new(&request.to_be_bytes())));
    match replica.apply(RenewPassword { claim, password }.into()) {
        Applied::Concluded(decision) => decision.verdict,
        other => panic!("no decision but {other:?}"),
    }
}

#[test]
fn a_temporary_password_lets_nobody_in_until_it_is_replaced_once() {
    let (mut replica, portal) = (with_temporary(), Asker::Client(PORTAL));
    let refused = sign_in(&mut replica, 1, portal, token(0));
    assert_eq!(refused.verdict, MUST_CHANGE);
    let again = sign_in(&mut replica, 2, portal, token(0));
    assert_eq!(again.verdict, Verdict::Refused(Reason::PasscodeUsed));
    assert_eq!(sign_in(&mut replica, 3, Asker::AdminTest, token(1)).verdict, MUST_CHANGE);

    let accepted = Verdict::Accepted(Acceptance::Passcode(device_id(1)));
    assert_eq!(renew(&mut replica, 4, refused), accepted);
    let chosen = password(&replica);
    assert!(!chosen.is_temporary);
    assert_eq!(renew(&mut replica, 4, refused), accepted, "a copy of the request");
    assert_eq!(renew(&mut replica, 5, refused), Verdict::Refused(Reason::ChallengeAnswered));
    assert_eq!(password(&replica), chosen);
    let later = sign_in(&mut replica, 6, portal, token(1));
    assert_eq!(
        later.verdict,
        Verdict::Refused(Reason::PasscodeUsed),
        "the counter never goes back"
    );
}

#[test]
fn what_only_replaces_a_second_factor_changes_no_password() {
    let mut replica = with_temporary();
    let (reason, by) = ("token at home".into(), "test".into());
    let bypass = GrantBypass { user: user_id(1), reason, by, for_ms: 300_000 };
    assert_eq!(replica.apply(bypass.into()), Applied::Done);
    let second = Proof::Bypass { revision: replica.index() };
    let refused = sign_in(&mut replica, 1, Asker::Client(PORTAL), second);
    assert_eq!(refused.verdict, MUST_CHANGE);
    assert_eq!(renew(&mut replica, 2, refused), Verdict::Refused(Reason::ChallengeExpired));
    assert!(password(&replica).is_temporary);
}

#[test]
fn a_new_password_counts_only_while_all_that_its_login_has_shown_does() {
    let (reason, by) = ("left".into(), "test".into());
    let meanwhile: [Option<Command>; 4] = [
        Some(BlockUser { user: user_id(1), reason, by, for_ms: None }.into()),
        Some(RevokeDevice { device: device_id(1) }.into()),
        Some(set_temporary()),
        None,
    ];
    for change in meanwhile {
        let mut replica = with_temporary();
        let refused = sign_in(&mut replica, 1, Asker::Client(PORTAL), token(0));
        match change.clone() {
            Some(change) => assert_eq!(replica.apply(change), Applied::Done),
            None => replica.now += 600_000,
        }
        assert!(matches!(renew(&mut replica, 2, refused), Verdict::Refused(_)), "{change:?}");
        assert!(password(&replica).is_temporary, "{change:?}");
    }
}

#[test]
fn a_second_factor_from_before_a_block_changes_no_password() {
    let mut replica = with_temporary();
    let refused = sign_in(&mut replica, 1, Asker::Client(PORTAL), token(0));
    crate::login::challenge::block_and_unblock(&mut replica);
    assert_eq!(renew(&mut replica, 2, refused), Verdict::Refused(Reason::ChallengeExpired));
    assert!(password(&replica).is_temporary);
}
