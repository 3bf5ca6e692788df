//! Codes and refresh tokens count once, and tokens end with what they rest on.

use watchword_core::command::{
    CorrectTime, DeleteUser, EditClient, EndAccess, EndClientSession, EndSessions, EnterClient,
    NewClientSession, NewPassword, Recover, RedeemLogin, RefreshTokens, RemoveClient, RevokeDevice,
};
use watchword_core::limits::REDEEM_MS;
use watchword_core::login::memory::redemption::Redemption;
use watchword_core::sealed::Sealed;
use watchword_core::time::Timestamp;
use watchword_core::user::name::UserName;
use watchword_core::web::{Assurance, Tokens};
use watchword_core::{Refusal, State};

use super::*;
use crate::access::revocation::{block, edit};

/// The client sessions that end with their session, and that do not.
pub(super) const ONLINE: u8 = 60;
pub(super) const OFFLINE: u8 = 61;

fn tokens(n: u8) -> Tokens {
    Tokens { access: [n; 32], access_until: Timestamp(START + HOUR), refresh: Some([n; 32]) }
}

/// Redeems Alice's `attempt` at `client` for the client session `n`.
pub(super) fn enter(client: u8, attempt: u64, n: u8) -> EnterClient {
    let request = request_id(n.into());
    let redemption = Redemption { attempt, sign_in: request, request };
    let login = RedeemLogin { client: client_id(client), user: Some(user_id(1)), redemption };
    let (time, factor) = (Timestamp(START), Some(Factor::Hotp));
    let assurance = Assurance { sid: SID, time, has_password: true, factor };
    let (id, scope, wants_offline) = (access_id(n), "openid".into(), n == OFFLINE);
    let grant = NewClientSession { id, scope, wants_offline, tokens: tokens(n) };
    EnterClient { login, assurance, grant: Some(grant) }
}

/// Alice has entered the wiki twice.
fn entered() -> Replica {
    let mut replica = signed_in();
    replica.by_session(WIKI);
    for (attempt, n) in [(0, ONLINE), (1, OFFLINE)] {
        assert_eq!(replica.apply(enter(WIKI, attempt, n).into()), Applied::Done);
    }
    assert_eq!(valid(&replica.state), [true, true]);
    replica
}

fn valid(state: &State) -> [bool; 2] {
    [ONLINE, OFFLINE].map(|n| state.valid_client_session(access_id(n), state.time()).is_some())
}

fn refresh(client: u8, shown: u8, new: u8) -> Command {
    let (session, client) = (access_id(ONLINE), client_id(client));
    RefreshTokens { session, client, shown: [shown; 32], tokens: tokens(new) }.into()
}

#[test]
fn a_login_opens_one_client_session_at_its_own_client_while_its_session_lasts() {
    let (mut replica, refused) = (signed_in(), Applied::Refused(Refusal::NotRedeemable));
    assert_eq!(replica.apply(enter(CANTEEN, 0, ONLINE).into()), refused);
    let for_sales = EditClient(wiki_with(|_, it| it.groups = ["sales".into()].into()));
    for change in [EndAccess { access: SID }.into(), block(1), for_sales.into()] {
        let mut replica = replica.clone();
        replica.change(&root(), change.clone());
        assert_eq!(replica.apply(enter(WIKI, 0, ONLINE).into()), refused, "{change:?}");
    }
    let mut late = replica.clone();
    late.now += REDEEM_MS;
    assert_eq!(late.apply(enter(WIKI, 0, ONLINE).into()), refused);

    for _copy in 0..2 {
        assert_eq!(replica.apply(enter(WIKI, 0, ONLINE).into()), Applied::Done);
    }
    let used = Applied::Refused(Refusal::RedeemedAlready);
    assert_eq!(replica.apply(enter(WIKI, 0, OFFLINE).into()), used);
    assert_eq!(valid(&replica.state), [true, false]);
}

#[test]
fn a_code_that_was_held_back_gets_no_tokens_under_a_stricter_policy() {
    let refused = Applied::Refused(Refusal::NotRedeemable);
    let passkeys = SecondFactor::Only([Factor::Passkey].into());
    let mut replica = company();
    let shown = (replica.password(), Proof::NotDemanded);
    assert_eq!(replica.open_web(CANTEEN, shown, 50, None), Applied::Done);
    assert_eq!(replica.clone().apply(enter(CANTEEN, 0, ONLINE).into()), Applied::Done);
    let stricter = put_web(CANTEEN, ClientPolicy::new(FirstFactor::local()));
    replica.change(&root(), EditClient(stricter));
    assert_eq!(replica.apply(enter(CANTEEN, 0, ONLINE).into()), refused);

    // She has shown her token in the first login, and only her session in the second.
    let mut replica = signed_in();
    replica.by_session(WIKI);
    let wiki = wiki_with(|it, _| it.second_factor_of = [("finance".into(), passkeys)].into());
    replica.change(&root(), EditClient(wiki));
    let mut moved = replica.clone();
    moved.change(&root(), edit(1, |it| it.groups = Some(["finance".into()].into())));
    for (attempt, n) in [(0, ONLINE), (1, OFFLINE)] {
        assert_eq!(moved.apply(enter(WIKI, attempt, n).into()), refused);
        assert_eq!(replica.apply(enter(WIKI, attempt, n).into()), Applied::Done);
    }
}

#[test]
fn a_refresh_token_counts_once_and_only_for_its_client() {
    let mut replica = entered();
    let unknown = Applied::Refused(Refusal::AccessUnknown);
    assert_eq!(replica.apply(refresh(CANTEEN, ONLINE, 70)), unknown);
    for _copy in 0..2 {
        assert_eq!(replica.apply(refresh(WIKI, ONLINE, 70)), Applied::Done);
    }
    let used = Applied::Refused(Refusal::RedeemedAlready);
    assert_eq!(replica.apply(refresh(WIKI, ONLINE, 71)), used);
    assert_eq!(replica.apply(refresh(WIKI, 70, 72)), Applied::Done);
    let end = EndClientSession { session: access_id(ONLINE) };
    assert_eq!(replica.apply(end.into()), Applied::Done);
    assert_eq!(replica.apply(refresh(WIKI, 72, 73)), unknown);
}

/// The first refresh once more. Its proposer derives the same tokens, but dates them later.
fn repeat() -> Command {
    let tokens = Tokens { access_until: Timestamp(START + 2 * HOUR), ..tokens(70) };
    let (session, client) = (access_id(ONLINE), client_id(WIKI));
    RefreshTokens { session, client, shown: [ONLINE; 32], tokens }.into()
}

#[test]
fn a_refresh_is_repeated_only_in_its_grace_period_and_that_changes_nothing() {
    let used = Applied::Refused(Refusal::RedeemedAlready);
    let mut strict = entered();
    assert_eq!(strict.apply(refresh(WIKI, ONLINE, 70)), Applied::Done);
    assert_eq!(strict.apply(repeat()), used);

    let mut replica = entered();
    let wiki = wiki_with(|_, web| oidc_of(web).refresh_repeat_seconds = 10);
    replica.change(&root(), EditClient(wiki));
    assert_eq!(replica.apply(refresh(WIKI, ONLINE, 70)), Applied::Done);
    replica.state =
        State::decode(&replica.state.encode().expect("it encodes")).expect("it decodes");
    let held = |state: &State| state.valid_client_session(access_id(ONLINE), state.time()).cloned();
    let before = held(&replica.state);
    replica.now += 9_999;
    assert_eq!(replica.apply(repeat()), Applied::Done);
    assert_eq!(held(&replica.state), before, "a repeat extends nothing");
    assert_eq!(replica.apply(refresh(WIKI, ONLINE, 71)), used, "the chain does not fork");

    let mut overtaken = replica.clone();
    assert_eq!(overtaken.apply(refresh(WIKI, 70, 72)), Applied::Done);
    assert_eq!(overtaken.apply(repeat()), used);
    replica.now += 1;
    assert_eq!(replica.apply(repeat()), used);
}

#[test]
fn tokens_of_web_applications_end_for_good_when_somebody_else_may_have_them() {
    let (replica, user) = (entered(), user_id(1));
    let password = NewPassword::new(Sealed::new(b"another"));
    let endings: [Command; 9] = [
        block(1),
        edit(1, |it| it.enabled = Some(false)),
        edit(1, |it| it.password = Some(Some(password))),
        // She has shown device 1, but a thief may have shown another.
        RevokeDevice { device: device_id(2) }.into(),
        EndSessions { user }.into(),
        DeleteUser { user }.into(),
        EditClient(wiki_with(|it, _| it.number_matching ^= true)).into(),
        EditClient(wiki_with(|_, it| it.second_factor_ms = Some(HOUR))).into(),
        RemoveClient { client: client_id(WIKI) }.into(),
    ];
    for ending in endings {
        let mut replica = replica.clone();
        replica.change(&root(), ending.clone());
        assert_eq!(replica.state.client_sessions().iter().count(), 0, "{ending:?}");
    }
}

#[test]
fn only_offline_access_outlasts_its_session() {
    let mut replica = entered();
    let bytes = replica.state.encode().expect("it encodes");
    let shown = (FirstProof::Session { sid: SID }, PASSKEY);
    assert_eq!(replica.open_web(VAULT, shown, 51, Some(50)), Applied::Done);
    assert_eq!(valid(&replica.state), [true, true], "a step-up ends nothing");
    assert_eq!(replica.apply(EndAccess { access: access_id(51) }.into()), Applied::Done);
    assert_eq!(valid(&replica.state), [false, true]);

    let later = State::decode(&bytes).expect("it decodes");
    for (hours, expected) in [(11, [true, true]), (12, [false, true]), (100, [false, false])] {
        let now = Timestamp(START + hours * HOUR);
        let counts = |n| later.valid_client_session(access_id(n), now).is_some();
        assert_eq!([ONLINE, OFFLINE].map(counts), expected, "after {hours} hours");
    }
}

#[test]
fn somebody_else_who_signs_in_at_the_browser_signs_its_user_out() {
    let mut replica = entered();
    replica.change(&root(), new_user(2, "bob", vec![passkey_device(8)]));
    let (user, bob) = (user_id(2), replica.state.user(user_id(2)).expect("bob"));
    let first = FirstProof::Password { revision: bob.password.as_ref().expect("one").revision };
    let claim = replica.claim_at(CANTEEN, (first, Proof::NotDemanded));
    let login = replica.decide(LoginClaim { user: Some(user), username: "bob".into(), ..claim });
    let session = OpenSession { user, ..open(CANTEEN, login.attempt, 51, Some(50)) };
    assert_eq!(replica.apply(session.into()), Applied::Done);
    assert_eq!((valid(&replica.state), replica.by_session(WIKI)), ([false, true], None));
    let (_, his) = replica.state.web_sessions(user, replica.state.time()).next().expect("one");
    assert_eq!((his.sid, his.factors.len()), (access_id(51), 0), "he inherits nothing");
}

#[test]
fn tokens_follow_the_groups_of_their_user_but_not_the_name() {
    let mut replica = company();
    let wiki = wiki_with(|policy, web| {
        let passkeys = SecondFactor::Only([Factor::Passkey].into());
        policy.second_factor_of = [("finance".into(), passkeys)].into();
        web.groups = ["sales".into(), "finance".into()].into();
    });
    let move_to = |group: &str| edit(1, |it| it.groups = Some([group.into()].into()));
    replica.change(&root(), EditClient(wiki));
    replica.change(&root(), move_to("sales"));
    assert_eq!(replica.open_web(WIKI, (replica.password(), TOKEN), 50, None), Applied::Done);
    assert_eq!(replica.apply(enter(WIKI, 0, ONLINE).into()), Applied::Done);
    let name = UserName::canonical("alicia").expect("a name");
    replica.change(&root(), edit(1, |it| it.name = Some(name)));
    assert_eq!(valid(&replica.state), [true, false]);
    for group in ["finance", "kitchen"] {
        replica.change(&root(), move_to(group));
        assert_eq!(valid(&replica.state), [false, false], "{group}");
    }
}

#[test]
fn no_token_outlives_lost_entries_or_was_dated_by_a_wrong_clock() {
    let mut replica = entered();
    let restored = restored_now(replica.state.clone(), replica.now);
    assert_eq!(valid(&restored), [false, false]);
    assert_eq!(restored.web_sessions(user_id(1), restored.time()).count(), 0);
    assert_eq!(replica.apply(Recover { node: 1 }.into()), Applied::Done);
    assert_eq!((valid(&replica.state), replica.by_session(WIKI)), ([false, false], None));

    let mut replica = signed_in();
    assert_eq!(replica.apply(enter(WIKI, 0, ONLINE).into()), Applied::Done);
    replica.now = START + HOUR;
    replica.by_session(WIKI);
    assert_eq!(replica.apply(enter(WIKI, 1, OFFLINE).into()), Applied::Done);
    replica.now = START + 1_000;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    assert_eq!(valid(&replica.state), [true, false]);
}

#[test]
fn sign_in_that_was_redeemed_before_the_clock_jumped_stays_redeemed() {
    let redeem = |attempt, n| Command::from(enter(WIKI, attempt, n).login);
    let mut replica = signed_in();
    assert_eq!(replica.apply(redeem(0, 1)), Applied::Done);
    replica.jump_ahead();
    let redeemed = replica.decide(replica.claim_at(WIKI, (replica.password(), PASSKEY)));
    let waiting = replica.decide(replica.claim_at(WIKI, (replica.password(), PASSKEY)));
    assert_eq!(replica.apply(redeem(redeemed.attempt, 2)), Applied::Done);
    replica.correct_time();
    assert_eq!(replica.apply(redeem(0, 3)), Applied::Refused(Refusal::RedeemedAlready));
    assert_eq!(replica.apply(redeem(waiting.attempt, 4)), Applied::Done);
}
