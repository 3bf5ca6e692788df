//! What a deputy may decide on its fork, besides time-based passcodes.

use watchword_core::client::{CONSOLE, PORTAL};
use watchword_core::command::{
    AddDevice, AnswerChallenge, ChallengeReport, Checkpoint, FirstProof, Proof, StartChallenge,
};
use watchword_core::id::ChallengeId;
use watchword_core::login::attempt::Exemption;
use watchword_core::login::challenge::open_challenge::Approval;
use watchword_core::user::device::Contact;

use super::*;
use crate::access::revocation::{block, bypass, set};
use crate::login::browser::passkey_device;
use crate::login::challenge::open;

/// Alice also has a phone that replies (10), one that is called (11), a passkey (12), recovery codes
/// (13) and questions (14).
fn with_every_device() -> Replica {
    let mut cluster = leased();
    let phones = [phone_device(10, Contact::Reply), phone_device(11, Contact::Call)];
    let others = [passkey_device(12), codes_device(13), questions_device(14)];
    for device in phones.into_iter().chain(others) {
        done(&mut cluster, AddDevice { user: Some(user_id(1)), device });
    }
    cluster
}

fn prove(side: &mut Replica, second: Proof) -> Outcome {
    decide(side, Finding::proven(FirstProof::Client, second))
}

/// Asks Alice in her app, by challenge `n`.
pub(super) fn ask(side: &mut Replica, n: u8) {
    let unanswered = claim(side, Finding::Failed(Reason::Unanswered));
    let opened = side.apply(StartChallenge { unanswered, ..open(n, n) }.into());
    assert!(matches!(opened, Applied::Opened(_)), "{opened:?}");
}

pub(super) fn answer(n: u8, answer: ChallengeReport) -> Command {
    AnswerChallenge { challenge: ChallengeId([n; 16]), answer, sms: None }.into()
}

#[test]
fn a_deputy_refuses_whatever_the_cluster_may_have_used_up_and_counts_no_failure() {
    let mut cluster = with_every_device();
    done(&mut cluster, bypass(1));
    let revision = cluster.index();
    let mut fork = alone(&cluster);
    let good_at_the_cluster = [
        Proof::Passcode { device: device_id(1), moving_factor: 1 },
        Proof::Recovery { device: device_id(13), code: [1; 32] },
        Proof::Approved { device: device_id(10) },
        Proof::Bypass { revision },
    ];
    let others = [
        Proof::Answered { device: device_id(14) },
        Proof::Invited { code: [1; 32] },
        Proof::Browser { digest: [1; 32] },
        Proof::Session { sid: access_id(1) },
        Proof::OldServer { directory: directory_id(1), revision },
        Proof::Exempt(Exemption::Unenrolled),
        Proof::Exempt(Exemption::Undelivered),
        Proof::Exempt(Exemption::Disabled),
        Proof::OutOfReach,
        Proof::UnknownUser,
    ];
    for second in good_at_the_cluster.into_iter().chain(others) {
        assert_eq!(prove(&mut fork, second), refused(Reason::NeedsCluster), "{second:?}");
    }
    assert_eq!(passcode_failures(&fork), 0);
    done(&mut cluster, journal_of(&mut fork));
    for second in good_at_the_cluster {
        assert!(matches!(prove(&mut cluster, second), Some(Verdict::Accepted(_))), "{second:?}");
    }
}

#[test]
fn a_deputy_accepts_the_app_a_call_and_a_passkey() {
    let mut fork = alone(&with_every_device());
    let [app, phone, passkey] = [9, 11, 12].map(device_id);
    for (second, by) in [
        (Proof::Approved { device: app }, Acceptance::Approved(app)),
        (Proof::Approved { device: phone }, Acceptance::Called(phone)),
        (Proof::Passkey { device: passkey, counter: 1 }, Acceptance::Passkey(passkey)),
    ] {
        assert_eq!(prove(&mut fork, second), Some(Verdict::Accepted(by)));
    }
}

#[test]
fn an_approval_counts_only_on_the_side_that_has_asked_for_it() {
    let mut cluster = leased();
    ask(&mut cluster, 1);
    let mut fork = alone(&cluster);
    ask(&mut fork, 2);
    let approval = ChallengeReport::Approved(Approval { device: device_id(9), pin: None });
    refuses(&mut fork, answer(1, approval), Refusal::ChallengeUnknown);
    refuses(&mut cluster, answer(2, approval), Refusal::ChallengeUnknown);
    for (side, n) in [(&mut cluster, 1), (&mut fork, 2)] {
        let Applied::Concluded(decision) = side.apply(answer(n, approval)) else {
            panic!("login {n} is not decided")
        };
        assert_eq!(decision.verdict, Verdict::Accepted(Acceptance::Approved(device_id(9))));
    }
}

#[test]
fn a_deputy_locks_after_five_guesses_or_after_fewer_if_the_cluster_would() {
    for (key, wrong, locked) in [
        ("lockout.passcode_failures", Reason::PasscodeWrong, Reason::PasscodeLocked),
        ("lockout.password_failures", Reason::PasswordWrong, Reason::PasswordLocked),
    ] {
        for (limit, guesses) in [("10", 5), ("3", 3), ("0", 12)] {
            let mut cluster = leased();
            done(&mut cluster, set(key, limit));
            let (mut fork, step) = (alone(&cluster), odd(&cluster));
            for _ in 0..guesses {
                assert_eq!(decide(&mut fork, Finding::Failed(wrong)), refused(wrong));
            }
            let alice = fork.state.user(user_id(1)).expect("alice");
            let lock =
                watchword_core::login::access::policy::admit(alice, fork.state.time(), false).err();
            assert_eq!(lock, (limit != "0").then_some(locked), "{key} = {limit}");
            // This client checks the password itself.
            let expected =
                if lock == Some(Reason::PasscodeLocked) { refused(locked) } else { ACCEPTED };
            assert_eq!(show(&mut fork, step, None), expected, "{key} = {limit}");
        }
    }
}

#[test]
fn a_second_fork_knows_what_the_first_has_not_handed_in() {
    let cluster = leased();
    let (mut first, step) = (alone(&cluster), odd(&cluster));
    assert_eq!(show(&mut first, step, None), ACCEPTED);
    for _ in 0..4 {
        decide(&mut first, Finding::Failed(Reason::PasscodeWrong));
    }
    let journal = journal_of(&mut first);
    let mut handed_in = cluster.clone();
    done(&mut handed_in, journal.clone());
    // The deputy may not know whether the cluster has got the journal.
    for seen in [cluster, handed_in] {
        let mut second = alone_with(&seen, |it| it.journal = journal.entries.clone());
        assert_eq!(second.state.take_journal(), []);
        assert_eq!((show(&mut second, step, None), passcode_failures(&second)), (USED, 4));
    }
}

#[test]
fn a_deputy_decides_only_for_the_people_and_clients_of_its_terms() {
    let mut cluster = leased();
    let wiki = put_client(2, "wiki", "192.0.2.2/32", policy(FirstFactor::None, true));
    done(&mut cluster, AddClient(wiki));
    let only_vpn = Terms { clients: [client_id(1)].into(), ..terms("lisbon") };
    done(&mut cluster, SetDeputy { node: LISBON, terms: Some(only_vpn) });
    let (mut fork, step) = (alone(&cluster), odd(&cluster));
    let clients = [client_id(2), PORTAL, CONSOLE].map(Asker::Client);
    for asker in clients.into_iter().chain([Asker::AdminTest, Asker::HelpDesk]) {
        let client = asker.client().and_then(|id| fork.state.client(id));
        let client_revision = client.map_or(0, |client| client.revision);
        let login = LoginClaim { asker, client_revision, ..claim(&fork, passcode(2, step)) };
        assert_eq!(outcome(&mut fork, login), None, "{asker:?}");
    }
    assert_eq!(show(&mut fork, step, None), ACCEPTED);

    done(&mut cluster, move_alice("oslo"));
    assert_eq!(show(&mut alone(&cluster), step, None), None);
}

#[test]
fn nothing_but_logins_changes_a_fork() {
    let mut fork = alone(&leased());
    let renewal = renewal(&fork, LISBON, HOLDER).into();
    for command in [block(1), bypass(1), forbid(LISBON).into(), renewal, Checkpoint.into()] {
        is_invalid(&mut fork, command, "changes are not possible in offline mode");
    }
}
