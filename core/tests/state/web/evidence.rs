//! A grant works for as long as its reason holds, and never comes back.

use watchword_core::State;
use watchword_core::access::role::UserScope;
use watchword_core::client::{
    CONSOLE, ExemptionScope, Expiring, Expiry, FOR_EVER, RememberRule, Scope, UserExemption,
};
use watchword_core::command::{
    CorrectTime, EditClient, EndLapsedGrants, ExemptUser, GrantBypass, IssueAccessPass,
    RefreshTokens, RevokeAccessPass,
};
use watchword_core::login::access::gap::Gap;
use watchword_core::login::attempt::Exemption;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::web::Tokens;

use super::client_session::{OFFLINE, enter};
use super::*;
use crate::access::revocation::{edit, grant, set};

const OFFICE: &str = "192.0.2.7";
/// When the temporary reasons of these tests end.
const END: Timestamp = Timestamp(START + 2 * HOUR);

/// The wiki with a back-channel logout URI, after `change`.
fn wiki(change: impl FnOnce(&mut ClientPolicy, &mut WebClient)) -> Command {
    let put = wiki_with(|policy, web| {
        oidc_of(web).backchannel_logout_uri = "https://app.example.org/logout".into();
        oidc_of(web).offline_ms = 365 * DAY_MS;
        change(policy, web);
    });
    EditClient(put).into()
}

fn trusting_office(until: Timestamp) -> Command {
    wiki(|policy, _| {
        let network = "192.0.2.0/24".parse().expect("a network");
        policy.trusted_networks = [network].into();
        policy.expiries = [Expiry { of: Expiring::TrustedNetwork(network), until }].into();
    })
}

fn exempting_unenrolled(until: Timestamp) -> Command {
    wiki(|policy, _| policy.exemptions.unenrolled_until = Some(until))
}

fn exempting_alice(until: Timestamp) -> Command {
    let exemption = UserExemption { until: Some(until), reason: "kiosk".into(), by: "test".into() };
    let scope = ExemptionScope::Client(client_id(WIKI));
    ExemptUser { user: user_id(1), scope, exemption: Some(exemption) }.into()
}

fn pass(for_ms: u64) -> Command {
    let reason = "phone lost".into();
    IssueAccessPass {
        user: user_id(1),
        digest: [7; 32],
        for_ms,
        uses: 1,
        reason,
        by: "test".into(),
    }
    .into()
}

fn bypass(for_ms: u64) -> Command {
    GrantBypass { user: user_id(1), reason: "phone lost".into(), by: "test".into(), for_ms }.into()
}

fn in_groups(groups: &[&str]) -> Command {
    edit(1, |it| it.groups = Some(groups.iter().map(|&group| group.into()).collect()))
}

/// Alice signs in to the wiki from the office, and it gets an offline token.
fn get_token(replica: &mut Replica, second: Proof) {
    let claim = replica.claim_at(WIKI, (replica.password(), second));
    let decision = replica.decide(LoginClaim { remote: OFFICE.into(), ..claim });
    assert!(matches!(decision.verdict, Verdict::Accepted(_)), "{second:?}: {decision:?}");
    assert_eq!(replica.apply(open(WIKI, decision.attempt, 50, None).into()), Applied::Done);
    assert_eq!(replica.apply(enter(WIKI, decision.attempt, OFFLINE).into()), Applied::Done);
    // Evidence must outlast a restart.
    replica.state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
}

fn works(replica: &Replica) -> bool {
    replica.state.valid_client_session(access_id(OFFLINE), Timestamp(replica.now)).is_some()
}

/// Does what the leader does once a minute.
fn sweep(replica: &mut Replica) {
    let lapsed = replica.state.lapsed_grants(Timestamp(replica.now));
    let users = lapsed.map(|grant| grant.user).collect();
    assert_eq!(replica.apply(EndLapsedGrants(users).into()), Applied::Done);
    assert_eq!(replica.state.lapsed_grants(Timestamp(replica.now)).count(), 0);
}

#[track_caller]
fn assert_ended(replica: &Replica, case: &str) {
    assert_eq!(replica.state.client_sessions().iter().count(), 0, "{case}");
    assert_eq!(replica.state.logouts().pending_count(), 1, "{case}");
}

/// A token from each reason that lasts until [`END`], with a change that gives the same reason again.
fn temporary_tokens() -> Vec<(&'static str, Replica, Command)> {
    let later = END.plus_ms(HOUR);
    let token = |name, mut replica: Replica, reason: Command, second: Option<Proof>, again| {
        replica.change(&root(), wiki(|_, _| {}));
        replica.change(&root(), reason);
        let bypass = replica.state.user(user_id(1)).and_then(|user| user.bypass.clone());
        let second = second.or(bypass.map(|it| Proof::Bypass { revision: it.revision }));
        get_token(&mut replica, second.expect("a waiver"));
        (name, replica, again)
    };
    let mut newcomer = Replica::at_level(watchword_core::format::FEATURE_LEVEL);
    newcomer.change(&root(), new_user(1, "alice", Vec::new()));
    newcomer.change(&root(), AddClient(usual(WIKI)));
    let network = Some(Proof::TrustedNetwork);
    let unenrolled = Some(Proof::Exempt(Exemption::Unenrolled));
    let exempt = Some(Proof::Exempt(Exemption::User));
    let by_pass = Some(Proof::AccessPass { digest: [7; 32] });
    vec![
        token("network", company(), trusting_office(END), network, trusting_office(later)),
        token(
            "unenrolled",
            newcomer,
            exempting_unenrolled(END),
            unenrolled,
            exempting_unenrolled(later),
        ),
        token("exempt user", company(), exempting_alice(END), exempt, exempting_alice(later)),
        token("pass", company(), pass(2 * HOUR), by_pass, pass(HOUR)),
        token("bypass", company(), bypass(2 * HOUR), None, bypass(HOUR)),
    ]
}

#[test]
fn a_token_ends_with_its_temporary_reason_and_a_new_one_does_not_revive_it() {
    for (case, mut replica, again) in temporary_tokens() {
        replica.now = END.0 - 1;
        sweep(&mut replica);
        assert!(works(&replica), "{case}");
        replica.now = END.0;
        assert!(!works(&replica), "{case}");

        let mut renewed = replica.clone();
        renewed.change(&root(), again);
        assert_ended(&renewed, case);
        sweep(&mut replica);
        assert_ended(&replica, case);
    }
}

#[test]
fn a_used_pass_or_bypass_is_shown_until_it_is_revoked_or_replaced() {
    let user = user_id(1);
    let is_shown = |replica: &Replica, gap: &Gap| {
        let lines = replica.state.gaps(&UserScope::Everybody, Timestamp(replica.now));
        lines.iter().any(|line| line.gap == *gap)
    };
    for (case, mut replica, replacement) in temporary_tokens() {
        let (gap, revocation) = match case {
            "pass" => (Gap::AccessPass(user), RevokeAccessPass { user }.into()),
            "bypass" => (Gap::Bypass(user), bypass(0)),
            _ => continue,
        };
        assert!(is_shown(&replica, &gap), "{case}");
        let mut replaced = replica.clone();
        replaced.change(&root(), replacement);
        assert_ended(&replaced, case);
        replica.change(&root(), revocation);
        assert_ended(&replica, case);
        assert!(!is_shown(&replica, &gap), "{case}");
    }
}

#[test]
fn a_policy_change_ends_only_the_tokens_that_it_would_not_issue() {
    let only =
        |factor| wiki(|policy, _| policy.second_factor = SecondFactor::Only([factor].into()));
    let denying = |network: &str| {
        wiki(|policy, _| policy.denied_networks = [network.parse().expect("a network")].into())
    };
    let mut signed_in = company();
    signed_in.change(&root(), trusting_office(END));
    get_token(&mut signed_in, TOKEN);
    for (change, stays) in [
        (only(Factor::Hotp), true),
        (wiki(|policy, _| policy.second_factor = SecondFactor::None), true),
        (denying("198.51.100.0/24"), true),
        (only(Factor::Passkey), false),
        (denying("192.0.2.0/24"), false),
    ] {
        let mut replica = signed_in.clone();
        replica.change(&root(), change.clone());
        replica.change(&root(), wiki(|_, _| {}));
        assert_eq!(works(&replica), stays, "{change:?}");
    }
    signed_in.now = END.0;
    sweep(&mut signed_in);
    assert!(works(&signed_in), "she did not rely on the network that has expired");
}

#[test]
fn remembered_sign_in_is_not_redeemed_under_a_stricter_policy() {
    let passkeys = SecondFactor::Only([Factor::Passkey].into());
    let remembering = |second_factor: &SecondFactor| {
        wiki(|policy, _| {
            policy.remembering = Some(RememberRule { for_ms: HOUR, scope: Scope::User });
            policy.second_factor = second_factor.clone();
            policy.second_factor_of = [("admins".into(), passkeys.clone())].into();
        })
    };
    let mut held = company();
    held.change(&root(), remembering(&SecondFactor::Any));
    let claim = held.claim_at(WIKI, (held.password(), TOKEN));
    assert!(matches!(held.verdict(claim), Verdict::Accepted(_)));
    let claim = held.claim_at(WIKI, (held.password(), Proof::Remembered));
    let attempt = held.decide(claim).attempt;
    assert_eq!(held.apply(open(WIKI, attempt, 50, None).into()), Applied::Done);
    held.state = State::decode(&held.state.encode().expect("encodes")).expect("decodes");
    for (change, is_redeemed) in [
        (in_groups(&["sales"]), true),
        (in_groups(&["admins"]), false),
        (remembering(&passkeys), false),
    ] {
        let mut replica = held.clone();
        replica.change(&root(), change.clone());
        let applied = replica.apply(enter(WIKI, attempt, OFFLINE).into());
        assert_eq!(applied == Applied::Done, is_redeemed, "{change:?}");
    }
}

#[test]
fn rejoining_a_group_revives_no_token() {
    let mut replica = company();
    replica.change(&root(), in_groups(&["sales"]));
    replica.change(&root(), wiki(|_, web| web.groups = ["sales".into(), "legal".into()].into()));
    get_token(&mut replica, TOKEN);
    replica.change(&root(), in_groups(&["legal"]));
    assert!(works(&replica));
    replica.change(&root(), in_groups(&[]));
    replica.change(&root(), in_groups(&["legal"]));
    assert_ended(&replica, "rejoined");
}

fn refresh_for_40_days(replica: &mut Replica) {
    for day in OFFLINE..OFFLINE + 40 {
        replica.now += DAY_MS;
        let access_until = Timestamp(replica.now + HOUR);
        let tokens = Tokens { access: [day + 1; 32], access_until, refresh: Some([day + 1; 32]) };
        let session = access_id(OFFLINE);
        let refresh = RefreshTokens { session, client: client_id(WIKI), shown: [day; 32], tokens };
        assert_eq!(replica.apply(refresh.into()), Applied::Done, "day {day}");
    }
}

#[test]
fn clock_correction_at_level_four_keeps_a_token_that_is_in_use() {
    let mut replica = Replica::at_level(4);
    replica.change(&root(), new_user(1, "alice", Vec::new()));
    replica.change(&root(), AddClient(usual(WIKI)));
    replica.change(&root(), exempting_unenrolled(FOR_EVER));
    replica.change(&root(), set("user.inactive_days", "30"));
    get_token(&mut replica, Proof::Exempt(Exemption::Unenrolled));
    refresh_for_40_days(&mut replica);
    replica.now -= 2 * HOUR;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    assert!(works(&replica));
}

#[test]
fn refreshing_is_activity_and_inactivity_ends_tokens_and_roles() {
    let mut replica = company();
    for change in [wiki(|_, _| {}), set("user.inactive_days", "30"), grant(1, "helpdesk", &[])] {
        replica.change(&root(), change);
    }
    get_token(&mut replica, TOKEN);
    refresh_for_40_days(&mut replica);
    assert!(replica.state.is_admitted(user_id(1)));

    replica.now += 31 * DAY_MS;
    assert!(!works(&replica));
    for revival in [unblock(1), set("user.inactive_days", "0")] {
        let mut replica = replica.clone();
        replica.change(&root(), revival);
        assert_ended(&replica, "enabled again");
    }
    sweep(&mut replica);
    assert_ended(&replica, "inactive");
    assert!(!replica.state.is_admitted(user_id(1)));
}

#[test]
fn joining_a_group_that_requires_a_passkey_ends_a_console_session_with_a_token() {
    let mut replica = company();
    let console = replica.state.client(CONSOLE).expect("the console");
    let mut stricter = PutClient::of(CONSOLE, console);
    let passkeys = SecondFactor::Only([Factor::Passkey].into());
    stricter.policy.second_factor_of = [("admins".into(), passkeys)].into();
    replica.change(&root(), grant(1, "administrator", &[]));
    replica.sign_in(CONSOLE, 50);
    let is_open = |it: &Replica| it.state.valid_access(SID, Timestamp(it.now)).is_some();

    replica.change(&root(), EditClient(stricter));
    assert!(is_open(&replica));
    replica.change(&root(), in_groups(&["admins"]));
    replica.change(&root(), in_groups(&[]));
    assert!(!is_open(&replica));
}
