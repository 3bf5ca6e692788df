//! The lines of the security check, compared with what the log really accepts.
//!
//! The comparison does not ask the rules who needs no second factor. It proposes every claim that a node could
//! make, and wants a line for each that is accepted without one.

use std::cell::RefCell;
use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};
use watchword_core::access::role::UserScope;
use watchword_core::client::{
    CONSOLE, ClientPolicy, Exemptions, FOR_EVER, FirstFactor, PORTAL, RememberRule, Scope, Source,
};
use watchword_core::command::{
    AddClient, AddDevice, AddDirectory, EditClient, Finding, FirstProof, GrantBypass, InviteApp,
    IssueAccessPass, LoginClaim, Proof, PutClient,
};
use watchword_core::factor::Factor;
use watchword_core::id::ClientId;
use watchword_core::login::access::gap::{Cover, Exception, Gap, GapLine};
use watchword_core::login::attempt::{Acceptance, Asker, Attempt, Exemption, Verdict};
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command, Entry, State};

use super::browser::{DIGEST, passkey_device, remember};
use super::impact::{ADDRESSES, company, configuration, device, gateway, person};
use super::old_server::passing_on;
use crate::access::revocation::edit;
use crate::common::*;
use crate::ldap::burst::{approved, shares_approval};
use crate::web::put_web;

const USERS: [u8; 4] = [1, 2, 3, 4];
/// Clients 1 and 2 are those of [`company`].
const MOVING: u8 = 3;
const REMEMBERING: u8 = 4;
const WEB: u8 = 5;
const BY_DIRECTORY: u8 = 6;
const WEB_SESSION: u8 = 51;

/// The users who have got something from the help desk.
#[derive(Clone, Debug)]
struct Help {
    bypasses: Vec<u8>,
    passes: Vec<u8>,
    invitations: Vec<u8>,
}

fn help() -> impl Strategy<Value = Help> {
    let some = || subsequence(USERS.to_vec(), 0..=2);
    (some(), some(), some()).prop_map(|(bypasses, passes, invitations)| Help {
        bypasses,
        passes,
        invitations,
    })
}

/// Adds the clients that need more than rules. User 1 becomes Alice, who has signed in at three of them.
fn extend(replica: &mut Replica, own: &ClientPolicy) {
    let (own, local) =
        (ClientPolicy { shared: None, ..own.clone() }, ClientPolicy::new(FirstFactor::local()));
    let moving = ClientPolicy {
        old_server: passing_on().old_server,
        require_user_match: true,
        exemptions: Exemptions { unenrolled_until: None, ..own.exemptions },
        ..own.clone()
    };
    let remembering = Some(RememberRule { for_ms: DAY_MS, scope: Scope::Client });
    let first_factor = FirstFactor::Sources([Source::Directory(directory_id(1))].into());
    let exemptions = Exemptions { unenrolled_until: Some(FOR_EVER), ..Exemptions::default() };
    let policy = ClientPolicy { remember_browser_ms: DAY_MS, exemptions, ..local.clone() };
    let portal = PutClient { id: PORTAL, name: "portal".into(), policy, ..put_program(0) };
    let mut changes: Vec<Command> = vec![
        AddDirectory(put_target(1, "old")).into(),
        AddClient(gateway(MOVING, moving)).into(),
        AddClient(gateway(REMEMBERING, ClientPolicy { remembering, ..local.clone() })).into(),
        AddClient(put_web(WEB, local)).into(),
        AddClient(gateway(BY_DIRECTORY, ClientPolicy { first_factor, ..own })).into(),
        EditClient(portal).into(),
        edit(1, |it| (it.name, it.enabled) = (UserName::canonical("alice").ok(), Some(true))),
    ];
    for device in [hotp_device(1), codes_device(2), questions_device(3), passkey_device(4)] {
        changes.push(AddDevice { user: Some(user_id(1)), device }.into());
    }
    for change in changes {
        assert_eq!(replica.apply(change.clone()), Applied::Done, "{change:?}");
    }
    replica.log_in(client_id(REMEMBERING));
    replica.sign_in(client_id(WEB), WEB_SESSION);
    let session = replica.sign_in(PORTAL, 50);
    replica.change(&session, remember(1, 50));
}

/// Some of it is refused, for example for a disabled user.
fn give(replica: &mut Replica, help: &Help) {
    let for_ms = 3_600_000;
    for user in help.bypasses.iter().copied().map(user_id) {
        replica
            .apply(GrantBypass { user, reason: "lost".into(), by: "desk".into(), for_ms }.into());
    }
    for &n in &help.passes {
        let (user, digest, reason, by) = (user_id(n), [n; 32], "lost".into(), "desk".into());
        replica.apply(IssueAccessPass { user, digest, for_ms, uses: 1, reason, by }.into());
    }
    for &n in &help.invitations {
        let (user, digest, by) = (user_id(n), [n; 32], "desk".into());
        replica.apply(
            InviteApp {
                digest,
                user,
                by,
                for_ms,
                replaces: None,
                chooses_password: false,
                seed: None,
                email: None,
            }
            .into(),
        );
    }
}

/// One of each kind, with the secrets of user `n`.
fn proofs(state: &State, n: u8) -> Vec<Proof> {
    let bypass = state.user(user_id(n)).and_then(|user| user.bypass.as_ref());
    let directory = directory_id(1);
    let revision = state.directory(directory).expect("added").revision;
    let exemptions =
        [Exemption::Disabled, Exemption::Undelivered, Exemption::Unenrolled, Exemption::User];
    let others = [
        Proof::Passcode { device: device_id(device(n, Factor::Hotp)), moving_factor: 0 },
        Proof::Approved { device: device_id(device(n, Factor::Call)) },
        Proof::Texted { passcode: [3; 16] },
        Proof::Recovery { device: device_id(2), code: [1; 32] },
        Proof::Answered { device: device_id(3) },
        Proof::Passkey { device: device_id(4), counter: 0 },
        Proof::Session { sid: access_id(WEB_SESSION) },
        Proof::Bypass { revision: bypass.map_or(0, |bypass| bypass.revision) },
        Proof::UnknownUser,
        Proof::NotDemanded,
        Proof::TrustedNetwork,
        Proof::Remembered,
        Proof::OutOfReach,
        Proof::Browser { digest: DIGEST },
        Proof::Invited { code: [n; 32] },
        Proof::AccessPass { digest: [n; 32] },
        Proof::OldServer { directory, revision },
    ];
    exemptions.map(Proof::Exempt).into_iter().chain(others).collect()
}

/// Whether it comes from one of the user's own methods.
fn is_second_factor(proof: Proof) -> bool {
    match proof {
        Proof::Invited { .. } | Proof::AccessPass { .. } => false,
        Proof::Session { .. } => true,
        other => other.is_shown(),
    }
}

/// The attempt, if the log accepts `second` from user `n`, who need not exist.
fn accepted(
    replica: &Replica,
    client: ClientId,
    n: u8,
    address: &str,
    second: Proof,
) -> Option<Attempt> {
    let (mut state, directory) = (replica.state.clone(), directory_id(1));
    let user = replica.state.user(user_id(n));
    let first = if client == client_id(BY_DIRECTORY) || matches!(second, Proof::OldServer { .. }) {
        FirstProof::Directory { directory, revision: state.directory(directory)?.revision }
    } else {
        FirstProof::Password { revision: user?.password.as_ref()?.revision }
    };
    let claim = LoginClaim {
        asker: Asker::Client(client),
        client_revision: state.client(client).expect("added").revision,
        username: user.map_or_else(|| "stranger".into(), |user| user.name.text()),
        user: user.map(|_| user_id(n)),
        remote: address.into(),
        ..conclude(u64::MAX, Finding::proven(first, second))
    };
    let entry = Entry { time: Timestamp(replica.now), command: claim.into() };
    let Applied::Concluded(decision) = state.apply(replica.index() + 1, &entry) else {
        return None;
    };
    let attempt = state.attempts().get(decision.attempt).expect("recorded");
    matches!(attempt.verdict, Verdict::Accepted(_)).then(|| attempt.clone())
}

/// Asserts that one of the `lines` of `state` covers `attempt` and applies to its user. Returns that gap.
fn assert_covered(state: &State, lines: &[GapLine], attempt: &Attempt) -> Gap {
    let Some(Cover::Gap(gap)) = state.cover(attempt) else { panic!("no gap for {attempt:?}") };
    assert!(lines.iter().any(|line| line.gap == gap), "no line for {gap:?}: {lines:?}");
    let user = attempt.user.map(|id| (id, &**state.user(id).expect("a user")));
    assert!(gap.applies_to(state, user, attempt.time), "{gap:?} is not for {attempt:?}");
    gap
}

#[test]
#[ignore = "slow"]
fn each_sign_in_without_a_second_factor_is_covered_by_a_line() {
    let people = prop::collection::vec(person(), USERS.len());
    let cases = (configuration(), people, any::<bool>(), help(), select(ADDRESSES.to_vec()));
    let (bases, gaps) = (RefCell::new(BTreeSet::new()), RefCell::new(BTreeSet::new()));
    // The cases are always the same, because the end of the test depends on which there are.
    let rng = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let mut runner = TestRunner::new_with_rng(ProptestConfig::with_cases(100), rng);
    let outcome = runner.run(&cases, |(configuration, people, has_provider, help, address)| {
        let own = configuration.0.clone();
        let mut replica = company(configuration, &people, has_provider);
        extend(&mut replica, &own);
        give(&mut replica, &help);
        let (state, now) = (&replica.state, Timestamp(replica.now));
        let lines = state.gaps(&UserScope::Everybody, now);
        for line in &lines {
            let users = state.users_after(None).map(|(id, user)| Some((id, &**user)));
            let users = users.filter(|user| line.gap.applies_to(state, *user, now));
            prop_assert_eq!(line.users, users.count() as u64, "{:?}", line);
        }
        for client in (1..=BY_DIRECTORY).map(client_id).chain([PORTAL, CONSOLE]) {
            for n in USERS.into_iter().chain([9]) {
                for proof in proofs(state, n) {
                    let Some(attempt) = accepted(&replica, client, n, address, proof) else {
                        continue;
                    };
                    if is_second_factor(proof) {
                        prop_assert_eq!(state.cover(&attempt), Some(Cover::SecondFactor));
                    } else if let Verdict::Accepted(by) = attempt.verdict {
                        gaps.borrow_mut().insert(assert_covered(state, &lines, &attempt));
                        bases.borrow_mut().insert(by.name());
                    }
                }
            }
        }
        Ok(())
    });
    outcome.unwrap_or_else(|failure| panic!("{failure}"));

    let all = [
        Acceptance::Bypass,
        Acceptance::UnknownUser,
        Acceptance::FirstFactor,
        Acceptance::TrustedNetwork,
        Acceptance::Remembered,
        Acceptance::Exempt(Exemption::Disabled),
        Acceptance::Exempt(Exemption::Undelivered),
        Acceptance::Exempt(Exemption::Unenrolled),
        Acceptance::Exempt(Exemption::User),
        Acceptance::Invited,
        Acceptance::Browser,
        Acceptance::OldServer,
        Acceptance::AccessPass,
    ];
    assert_eq!(bases.into_inner(), BTreeSet::from(all.map(Acceptance::name)));
    let gaps = gaps.into_inner();
    assert!(gaps.iter().any(|gap| matches!(gap, Gap::Rule(_, Exception::PasswordOnly))));
    assert!(gaps.iter().any(|gap| matches!(gap, Gap::Rule(_, Exception::Group(_)))));
}

/// No claim leads to this: `apply` itself shares the answer.
#[test]
fn a_bind_that_shares_an_approval_is_covered_by_a_line() {
    let replica = approved();
    assert!(shares_approval(replica.clone()));
    let state = &replica.state;
    let first = state.attempts().get(0).expect("the approved bind");
    assert_eq!(state.cover(first), Some(Cover::SecondFactor));
    let shared = Attempt { verdict: Verdict::Accepted(Acceptance::Burst), ..first.clone() };
    assert_covered(state, &state.gaps(&UserScope::Everybody, first.time), &shared);
}
