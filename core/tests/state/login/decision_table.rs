//! The table in docs/develop/sign-in-checks.md that says what is checked when a login is accepted.
//! This tries each cell.
//!
//! A node has found that a login is right, in one of the ways that the rows name. Then something
//! changes, as the columns say. Only then the node's entry is applied.

use std::collections::BTreeMap;

use watchword_core::client::{
    ClientPolicy, ExemptionScope, Exemptions, FirstFactor, PORTAL, RememberRule, Scope,
    SecondFactor, Source, UserExemption,
};
use watchword_core::command::{
    AddClient, AddDevice, AddDirectory, BlockUser, ChangeUser, ClientFields, DeleteUser,
    EditClient, EditDirectory, ExemptUser, Finding, FirstProof, GrantBypass, IssueAccessPass,
    LoginClaim, NewPassword, NewPin, PinLogin, Proof, PutClient, RenewPin, RevokeAccessPass,
    RevokeDevice, StartChallenge, UserChange,
};
use watchword_core::factor::Factor;
use watchword_core::id::ChallengeId;
use watchword_core::login::attempt::{Asker, Exemption, Reason, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::challenge::open_challenge::ChallengeMethod;
use watchword_core::sealed::Sealed;
use watchword_core::time::Timestamp;
use watchword_core::user::device::Contact;
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command, Refusal};

use crate::access::revocation::root;
use crate::common::*;
use crate::login::browser::{DIGEST, passkey_device, remember};
use crate::login::challenge::{activate, invite};
use crate::login::old_server::passing_on;
use crate::web::put_web;

const TABLE: &str = include_str!("../../../../docs/develop/sign-in-checks.md");
const CLIENT: u8 = 7;
/// The rows that need a page. Their client is the portal, which has no secret.
const AT_PAGE: [&str; 2] = ["a remembered browser", "a passkey alone"];
/// The row whose client is a web application. It sends no request itself, so no secret counts there.
const SESSION: &str = "a session";
/// The row whose directory is the old server.
const OLD_SERVER: &str = "the old server";

/// A login that would be accepted now.
struct Login {
    replica: Replica,
    claimed: LoginClaim,
    put: PutClient,
}

/// The client's policy for each row. By default it demands a local password and any second factor.
fn policy_of(row: &str) -> ClientPolicy {
    let local = ClientPolicy::new(FirstFactor::local());
    let exempt = |exemptions| ClientPolicy { exemptions, ..local.clone() };
    match row {
        "answers to questions" => {
            ClientPolicy { second_factor: SecondFactor::Only([Factor::Questions].into()), ..local }
        }
        "an earlier login" => ClientPolicy {
            remembering: Some(RememberRule { for_ms: 3_600_000, scope: Scope::User }),
            ..local
        },
        "a trusted network" => {
            let trusted_networks = ["192.0.2.0/24".parse().expect("a range")].into();
            ClientPolicy { trusted_networks, ..local }
        }
        "a remembered browser" => ClientPolicy { remember_browser_ms: 3_600_000, ..local },
        "a passkey alone" => ClientPolicy { passkey_alone: true, ..local },
        "nothing demanded" => ClientPolicy { second_factor: SecondFactor::None, ..local },
        "an unknown name" => ClientPolicy { require_user_match: false, ..corp() },
        "exempt: disabled" => exempt(Exemptions { disabled: true, ..Exemptions::default() }),
        "exempt: not enrolled" => exempt(Exemptions {
            unenrolled_until: Some(Timestamp(START + 3_600_000)),
            ..Exemptions::default()
        }),
        "exempt: out of reach" => exempt(Exemptions { undelivered: true, ..Exemptions::default() }),
        OLD_SERVER => passing_on(),
        _ => local,
    }
}

fn corp() -> ClientPolicy {
    ClientPolicy::new(FirstFactor::Sources([Source::Directory(directory_id(1))].into()))
}

/// A login with the first factor, and with the second one or its replacement. `None`: no
/// client can be like that.
fn login(row: &str, column: &str) -> Option<Login> {
    let is_vouched = column == "name not signed";
    let mut replica = Replica::with_alice();
    if row == OLD_SERVER {
        replica = Replica::default();
        replica.apply(new_user(1, "alice", Vec::new()));
    }
    let added = if row == OLD_SERVER { put_target(1, "corp") } else { put_directory(1, "corp") };
    assert_eq!(replica.apply(AddDirectory(added).into()), Applied::Done);
    let directory = replica.index();
    let mut policy = policy_of(row);
    if is_vouched {
        policy.first_factor = FirstFactor::None;
    }
    let put = match AT_PAGE.contains(&row) {
        // The portal cannot be limited to groups.
        true if column == "not in its groups" => put_web(CLIENT, policy),
        true => PutClient { id: PORTAL, name: "portal".into(), policy, ..put_program(CLIENT) },
        false if row == SESSION => put_web(CLIENT, policy),
        false => put_client(CLIENT, "vpn", "10.0.0.0/8", policy),
    };
    let client = put.id;
    let store: Command = match client {
        PORTAL => EditClient(put.clone()).into(),
        _ => AddClient(put.clone()).into(),
    };
    match replica.apply(store) {
        Applied::Done => {}
        Applied::Refused(Refusal::NothingDemanded | Refusal::PortalNeedsPassword) => return None,
        Applied::Refused(Refusal::WebInvalid(_)) if is_vouched => return None,
        other => panic!("the client is not stored: {other:?}"),
    }
    let enrol = |replica: &mut Replica, device| {
        let add = AddDevice { user: Some(user_id(1)), device }.into();
        assert_eq!(replica.apply(add), Applied::Done);
    };
    let lose_tokens = |replica: &mut Replica| {
        for n in [1, 2] {
            replica.apply(RevokeDevice { device: device_id(n) }.into());
        }
    };
    let first = |replica: &Replica| match (row, is_vouched) {
        (_, true) => FirstProof::Client,
        (SESSION, _) => FirstProof::Session { sid: access_id(50) },
        ("an unknown name" | OLD_SERVER, _) => {
            FirstProof::Directory { directory: directory_id(1), revision: directory }
        }
        _ => {
            let alice = replica.state.user(user_id(1)).expect("alice");
            let revision = alice.password.as_ref().expect("one").revision;
            match row {
                "a passkey alone" => FirstProof::Passkey { source: Source::Local, revision },
                _ => FirstProof::Password { revision },
            }
        }
    };
    let claim = |replica: &Replica, request: u64, finding| LoginClaim {
        asker: Asker::Client(client),
        client_revision: replica.state.client(client).expect("added").revision,
        remote: "192.0.2.9".into(),
        is_remote_signed: !is_vouched,
        ..conclude(request, finding)
    };
    let token = Proof::Passcode { device: device_id(1), moving_factor: 0 };
    let mut challenge = None;
    let second = match row {
        "a token's passcode" => token,
        "an answer in the app" => {
            replica.allow_code_alone();
            replica.apply(invite(1));
            assert_eq!(replica.apply(activate(1, 9)), Applied::Done);
            Proof::Approved { device: device_id(9) }
        }
        "a texted passcode" => {
            enrol(&mut replica, phone_device(10, Contact::Text));
            let open = StartChallenge {
                explanation: None,
                id: ChallengeId([3; 16]),
                unanswered: claim(&replica, 90, Finding::Failed(Reason::Unanswered)),
                first: first(&replica),
                asked: ChallengeMethod::Text {
                    phone: device_id(10),
                    passcode: [3; 16],
                    is_due: true,
                },
                mark: [3; 16],
                received: Timestamp(START),
                for_ms: 60_000,
                exempts_undelivered: false,
            };
            let Applied::Opened(opened) = replica.apply(Command::StartChallenge(open)) else {
                panic!("nobody is asked");
            };
            challenge = Some(ChallengeRef { id: opened.id, expires: opened.expires });
            Proof::Texted { passcode: [3; 16] }
        }
        "a recovery code" => {
            enrol(&mut replica, codes_device(12));
            Proof::Recovery { device: device_id(12), code: [1; 32] }
        }
        "answers to questions" => {
            enrol(&mut replica, questions_device(15));
            Proof::Answered { device: device_id(15) }
        }
        "a bypass" => {
            replica.apply(
                GrantBypass {
                    user: user_id(1),
                    reason: "forgot".into(),
                    by: "test".into(),
                    for_ms: 3_600_000,
                }
                .into(),
            );
            Proof::Bypass { revision: replica.index() }
        }
        "a temporary access pass" => {
            let (user, digest, reason, by) = (user_id(1), [7; 32], "lost".into(), "test".into());
            replica.change(
                &root(),
                IssueAccessPass { user, digest, for_ms: 3_600_000, uses: 1, reason, by },
            );
            Proof::AccessPass { digest }
        }
        "an earlier login" => {
            let shown = claim(&replica, 91, Finding::proven(first(&replica), token));
            assert!(matches!(replica.verdict(shown), Verdict::Accepted(_)));
            Proof::Remembered
        }
        "a remembered browser" => {
            let session = replica.sign_in(client, 50);
            replica.change(&session, remember(1, 50));
            Proof::Browser { digest: DIGEST }
        }
        SESSION => {
            replica.sign_in(client, 50);
            Proof::Session { sid: access_id(50) }
        }
        "a passkey alone" => {
            enrol(&mut replica, passkey_device(9));
            challenge =
                Some(ChallengeRef { id: ChallengeId([3; 16]), expires: Timestamp(START + 60_000) });
            Proof::Passkey { device: device_id(9), counter: 0 }
        }
        "a trusted network" => Proof::TrustedNetwork,
        "nothing demanded" => Proof::NotDemanded,
        "an unknown name" => Proof::UnknownUser,
        "exempt: disabled" => {
            let change = UserChange { enabled: Some(false), ..UserChange::default() };
            replica.apply(ChangeUser { user: user_id(1), change }.into());
            Proof::Exempt(Exemption::Disabled)
        }
        "exempt: not enrolled" => {
            replica.apply(DeleteUser { user: user_id(1) }.into());
            replica.apply(new_user(1, "alice", Vec::new()));
            Proof::Exempt(Exemption::Unenrolled)
        }
        "exempt: this user" => {
            let exemption = Some(UserExemption { until: None, reason: "".into(), by: "".into() });
            let scope = ExemptionScope::Client(client);
            replica.change(&root(), ExemptUser { user: user_id(1), scope, exemption });
            Proof::Exempt(Exemption::User)
        }
        OLD_SERVER => Proof::OldServer { directory: directory_id(1), revision: directory },
        "exempt: out of reach" => {
            lose_tokens(&mut replica);
            enrol(&mut replica, phone_device(10, Contact::Text));
            Proof::OutOfReach
        }
        "a new PIN" => return Some(renewed(replica, put, &claim, first)),
        other => panic!("no row {other:?}"),
    };
    let finding = Finding::proven(first(&replica), second);
    let mut claimed = LoginClaim { challenge, ..claim(&replica, 99, finding) };
    if row == "an unknown name" {
        claimed = LoginClaim { user: None, username: "mallory".into(), ..claimed };
    }
    Some(Login { replica, claimed, put })
}

/// Everything was right except for a temporary PIN, and the user has chosen another.
fn renewed(
    mut replica: Replica,
    put: PutClient,
    claim: &dyn Fn(&Replica, u64, Finding) -> LoginClaim,
    first: impl Fn(&Replica) -> FirstProof,
) -> Login {
    let pin = Some(Some(NewPin { is_temporary: true, ..new_pin() }));
    let change = UserChange { pin, ..UserChange::default() };
    replica.apply(ChangeUser { user: user_id(1), change }.into());
    let old = replica.index();
    let second = Proof::Passcode { device: device_id(1), moving_factor: 0 };
    let finding = Finding::Proven { first: first(&replica), second, pin: Some(old) };
    let shown = claim(&replica, 91, finding);
    let refused = replica.decide(shown);
    assert_eq!(refused.verdict, Verdict::Refused(Reason::PinExpired));
    let shown_by = PinLogin::Attempt(refused.attempt);
    let renew = RenewPin { user: user_id(1), old, shown_by, pin: new_pin() }.into();
    assert_eq!(replica.apply(renew), Applied::Done);
    let earlier = replica.state.attempts().get(refused.attempt).expect("recorded");
    let challenge = Some(ChallengeRef::of_renewal(earlier));
    let finding = Finding::Renewed { attempt: refused.attempt, pin: replica.index() };
    let claimed = LoginClaim { challenge, ..claim(&replica, 99, finding) };
    Login { replica, claimed, put }
}

/// The change before the entry comes.
fn change(column: &str, login: &mut Login) {
    let user = user_id(1);
    let change = |change| ChangeUser { user, change }.into();
    let edit = |login: &Login, policy: ClientPolicy| {
        EditClient(PutClient { policy, ..login.put.clone() }).into()
    };
    let policy = login.put.policy.clone();
    let commands = match column {
        "nothing" => Vec::new(),
        "user blocked" => {
            vec![BlockUser { user, reason: "lost".into(), by: "test".into(), for_ms: None }.into()]
        }
        "name is another's" => {
            let name = UserName::canonical("alicia").expect("a name");
            let renamed = UserChange { name: Some(name), ..UserChange::default() };
            let name = if login.claimed.user.is_some() { "alice" } else { "mallory" };
            vec![change(renamed), new_user(2, name, Vec::new())]
        }
        "password changed" => {
            let password =
                NewPassword { is_temporary: false, hash: Sealed::new(b"another"), nt_hash: None };
            let password = UserChange { password: Some(Some(password)), ..UserChange::default() };
            vec![change(password), EditDirectory(put_target(1, "corp")).into()]
        }
        "client asks others" => {
            let other = match policy.first_factor == FirstFactor::local() {
                true => corp().first_factor,
                false => FirstFactor::local(),
            };
            vec![edit(login, ClientPolicy { first_factor: other, ..policy })]
        }
        "client takes another factor" => {
            let second_factor = SecondFactor::Only([Factor::Call].into());
            vec![edit(login, ClientPolicy { second_factor, ..policy })]
        }
        "it was taken back" => {
            let devices =
                [1, 2, 9, 10, 12, 15].map(|n| RevokeDevice { device: device_id(n) }.into());
            let withdrawn =
                GrantBypass { user, reason: "found".into(), by: "test".into(), for_ms: 0 }.into();
            login.replica.apply(RevokeAccessPass { user }.into());
            let plain = ClientPolicy::new(policy.first_factor);
            let scope = ExemptionScope::Client(login.put.id);
            let unexempted = ExemptUser { user, scope, exemption: None }.into();
            devices.into_iter().chain([withdrawn, unexempted, edit(login, plain)]).collect()
        }
        "not in its groups" => {
            let mut put = login.put.clone();
            match &mut put.fields {
                ClientFields::Web(web) => web.groups = ["vpn".into()].into(),
                _ => put.policy.allowed_groups = ["vpn".into()].into(),
            }
            vec![EditClient(put).into()]
        }
        "network denied" => {
            let denied_networks = ["192.0.2.8/30".parse().expect("a range")].into();
            vec![edit(login, ClientPolicy { denied_networks, ..policy })]
        }
        "client's secret replaced" => {
            let mut put = login.put.clone();
            radius_fields(&mut put).secret = Sealed::new(b"another");
            vec![EditClient(put).into()]
        }
        other => panic!("no column {other:?}"),
    };
    for command in commands {
        // Sessions end with the envelope that each change of an administrator has.
        let has_session = login.replica.state.web_sessions(user, Timestamp(START)).next().is_some();
        let command = if has_session { login.replica.signed(&root(), command) } else { command };
        login.replica.apply(command);
    }
}

/// Returns the outcome of the login, in the words of the table.
fn outcome(mut login: Login) -> &'static str {
    match login.replica.apply(Command::from(login.claimed)) {
        Applied::Concluded(decision) => match decision.verdict {
            Verdict::Accepted(_) => "accepted",
            Verdict::Refused(_) => "refused",
        },
        Applied::Stale => "anew",
        other => panic!("no decision but {other:?}"),
    }
}

#[test]
fn each_cell_of_the_table_says_what_happens() {
    let table = TABLE.lines().skip_while(|line| !line.starts_with("| shown, or standing in |"));
    let cells = |line: &str| -> Vec<String> {
        let cells = line.trim().trim_matches('|').split('|');
        cells.map(|cell| cell.trim().to_owned()).collect()
    };
    let mut lines = table.take_while(|line| line.starts_with('|')).map(cells);
    let columns = lines.next().expect("docs/develop/sign-in-checks.md has the table");
    let mut tried = BTreeMap::new();
    let mut wrong = Vec::new();
    for row in lines.skip(1) {
        let [name, expected @ ..] = row.as_slice() else { panic!("an empty row") };
        for (column, expected) in columns[1..].iter().zip(expected) {
            let is_vouched = column == "name not signed";
            let has_no_secret = column == "client's secret replaced"
                && (AT_PAGE.contains(&name.as_str()) || name == SESSION);
            let found =
                login(name, column).filter(|_| !has_no_secret).map_or("–", |mut login| {
                    if !is_vouched {
                        change(column, &mut login);
                    }
                    outcome(login)
                });
            *tried.entry(found).or_insert(0) += 1;
            if found != expected {
                wrong.push(format!("{name} | {column}: {found}, and not {expected}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(tried["accepted"] > 14 && tried["refused"] > 14 && tried["anew"] > 14, "{tried:?}");
}
