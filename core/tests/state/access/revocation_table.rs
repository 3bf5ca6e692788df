//! The manual's table of what ends early. This tries each cell.

use watchword_core::access::actor::Actor;
use watchword_core::client::{
    CONSOLE, ClientPolicy, FirstFactor, PORTAL, RememberRule, Scope, SecondFactor,
};
use watchword_core::command::{
    AddClient, BeginEnrolment, DisownLogin, EditClient, EndSessions, NewMethod, NewPassword,
    PutClient, RedeemLogin, RevokeDevice,
};
use watchword_core::factor::Factor;
use watchword_core::login::memory::redemption::Redemption;
use watchword_core::sealed::Sealed;
use watchword_core::{Applied, Command, State};

use super::revocation::{block, bypass, edit, root};
use crate::common::*;
use crate::ldap::burst::{approved, shares_approval};
use crate::login::browser::remember;
use crate::login::challenge::{approve_early, invite};
use crate::web::put_web;

const MANUAL: &str = include_str!("../../../../docs/reference/roles.md");
const VPN: u8 = 11;
const WIKI: u8 = 12;
/// The session in which Alice acts, one that a thief may have, and one for web applications.
const OWN: u8 = 50;
const OTHER: u8 = 51;
const WEB: u8 = 52;

fn portal(policy: ClientPolicy) -> Command {
    EditClient(PutClient { id: PORTAL, name: "portal".into(), policy, ..put_program(0) }).into()
}

/// Alice has each kind of grant. Also returns the number of her sign-in at the VPN.
fn with_all_grants() -> (Replica, u64) {
    let mut replica = approved();
    let usual = ClientPolicy::new(FirstFactor::local());
    let remembering = Some(RememberRule { for_ms: 3_600_000, scope: Scope::Client });
    let vpn = ClientPolicy { remembering, ..usual.clone() };
    for command in [
        AddClient(put_client(VPN, "gateway", "192.0.2.0/24", vpn)).into(),
        AddClient(put_web(WIKI, usual.clone())).into(),
        portal(ClientPolicy { remember_browser_ms: 86_400_000, ..usual }),
        edit(1, |it| it.mail = Some("alcie@example.org".into())),
    ] {
        replica.change(&root(), command);
    }
    let alice = replica.sign_in(PORTAL, OWN);
    replica.sign_in(CONSOLE, OTHER);
    replica.sign_in(client_id(WIKI), WEB);
    let attempt = replica.log_in(client_id(VPN));
    let (user, session, method) = (user_id(1), access_id(OWN), NewMethod::App([8; 32]));
    replica.change(&alice, BeginEnrolment { user, session, method, replaces: Vec::new() });
    replica.change(&alice, remember(1, OWN));
    approve_early(&mut replica);
    replica.change(&root(), invite(7));
    replica.change(&root(), bypass(1));
    (replica, attempt)
}

fn cause(event: &str, replica: &mut Replica) {
    let user = user_id(1);
    let command = match event {
        "blocked, disabled or deleted" => {
            replica.change(&root(), block(1));
            unblock(1)
        }
        "signed out everywhere" => EndSessions { user }.into(),
        "fraud reported" => {
            let session = access_id(OWN);
            let report = DisownLogin { user, session, reason: "sign-in 0".into() };
            replica.change(&Actor::Session { user, session }, report);
            assert!(has_session(replica, OWN));
            return;
        }
        "new password" => {
            edit(1, |it| it.password = Some(Some(NewPassword::new(Sealed::new(b"new")))))
        }
        "method removed" => RevokeDevice { device: device_id(2) }.into(),
        "new email address" => edit(1, |it| it.mail = Some("alice@example.org".into())),
        other => panic!("no event {other:?}"),
    };
    replica.change(&root(), command);
}

fn has_session(replica: &Replica, n: u8) -> bool {
    replica.state.valid_access(access_id(n), replica.state.time()).is_some()
}

fn has(grant: &str, replica: &Replica, attempt: u64, generation: u64) -> bool {
    let (state, user, now) = (&replica.state, user_id(1), replica.state.time());
    match grant {
        "console or portal session" => has_session(replica, OTHER),
        "web session and its tokens" => has_session(replica, WEB),
        "remembered browser" => state.browsers_of(user, now).next().is_some(),
        "remembered sign-in" => state.recent_logins().iter().next().is_some(),
        "LDAP burst" => shares_approval(replica.clone()),
        "unused approval" => state.open_challenges().iter().any(|it| it.approved.is_some()),
        "bound LDAP connection, unredeemed sign-in" => {
            let redemption = Redemption { attempt, sign_in: request_id(1), request: request_id(1) };
            let redeem = RedeemLogin { client: client_id(VPN), user: Some(user), redemption };
            replica.clone().apply(redeem.into()) == Applied::Done
        }
        "sign-in that waits for a code" => state.ticket_generation(user) == generation,
        "unfinished enrolment" => state.enrolments().of_user(user).next().is_some(),
        "invitation" => state.activations().invites(user, now),
        "one-time bypass" => state.user(user).expect("Alice").bypass_at(now).is_some(),
        other => panic!("no grant {other:?}"),
    }
}

#[test]
fn each_grant_ends_or_stays_as_the_manual_says() {
    let lines = MANUAL.lines().skip_while(|line| !line.starts_with("| grant |"));
    let rows: Vec<Vec<_>> = lines
        .take_while(|line| line.starts_with('|'))
        .map(|line| line.trim_matches('|').split('|').map(str::trim).collect())
        .collect();
    let [events, _, grants @ ..] = &rows[..] else { panic!("the manual has no table") };
    assert_eq!((events.len(), grants.len()), (7, 11));
    let (before, attempt) = with_all_grants();
    let generation = before.state.ticket_generation(user_id(1));
    let mut wrong = Vec::new();
    for (column, event) in events.iter().enumerate().skip(1) {
        let mut after = before.clone();
        cause(event, &mut after);
        after.state = State::decode(&after.state.encode().expect("encodes")).expect("decodes");
        for row in grants {
            assert!(has(row[0], &before, attempt, generation), "Alice has no {}", row[0]);
            let found = if has(row[0], &after, attempt, generation) { "stays" } else { "ends" };
            if found != row[column] {
                wrong.push(format!("{event}: the {} {found}", row[0]));
            }
        }
    }
    assert_eq!(wrong, [""; 0]);
}

#[test]
fn a_session_ends_when_its_method_is_no_longer_accepted() {
    for (factor, stays) in [(Factor::Hotp, true), (Factor::Totp, false)] {
        let mut replica = Replica::with_alice();
        replica.sign_in(PORTAL, OWN);
        replica.sign_in(CONSOLE, OTHER);
        let second_factor = SecondFactor::Only([factor].into());
        let policy = ClientPolicy { second_factor, ..ClientPolicy::new(FirstFactor::local()) };
        replica.change(&root(), portal(policy));
        assert_eq!([OWN, OTHER].map(|n| has_session(&replica, n)), [stays, true], "{factor:?}");
    }
}
