//! Age and erasure reach all that the state knows of a person, and a login has one result.

use watchword_core::access::actor::Actor;
use watchword_core::client::PORTAL;
use watchword_core::command::{
    AnswerChallenge, BlockUser, ChallengeReport, Change, Checkpoint, ContactFailure, DeleteUser,
    ErasePerson, Finding, FirstProof, FollowUp, HoldReply, LoginClaim, NewDevice, OpenSession,
    Proof, StartChallenge,
};
use watchword_core::history::record::Record;
use watchword_core::id::ChallengeId;
use watchword_core::limits::CHALLENGE_MS_MAX;
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::sha256::sha256;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::{Applied, State};

use crate::access::revocation::set;
use crate::common::*;
use crate::login::challenge::{open, with_app};

/// Those of `texts` that a snapshot, and so a backup, holds.
fn held<'a>(state: &State, texts: &[&'a str]) -> Vec<&'a str> {
    let bytes = state.encode().expect("encodes");
    let is_held = |text: &&str| bytes.windows(text.len()).any(|part| part == text.as_bytes());
    texts.iter().copied().filter(is_held).collect()
}

#[test]
fn what_is_older_than_the_history_is_named_nowhere_in_the_state() {
    let mut replica = Replica::with_alice();
    replica.apply(set("audit.days", "0"));
    // They fill a block of attempts, and begin the next.
    for login in 0..70 {
        let remote = "203.0.113.77".into();
        replica.decide(LoginClaim { remote, ..conclude(login, passcode(1, login)) });
    }
    let (user, reason, by) = (user_id(1), "laptop stolen".into(), "test".into());
    replica.apply(BlockUser { user, reason, by, for_ms: None }.into());
    assert_eq!(replica.apply(DeleteUser { user }.into()), Applied::Done);
    let texts = ["alice", "203.0.113.77", "laptop stolen"];
    replica.pass_days(90);
    assert_eq!(held(&replica.state, &texts), texts);
    assert_eq!(replica.state.history().first(), 0);

    // Nobody logs in meanwhile.
    replica.pass_days(1);
    assert_eq!(held(&replica.state, &texts), [""; 0]);
    let copy = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    assert_eq!((copy.history().first(), copy.attempts().expired()), (copy.history().next(), 70));
    let replayed = replica.verdict(conclude(69, passcode(1, 69)));
    assert_eq!(replayed, Verdict::Refused(Reason::RequestReplayed), "its request is still known");
}

#[test]
fn a_backup_holds_nothing_that_has_expired_also_before_the_upgrade_is_finished() {
    let mut replica = Replica::with_alice_at(2);
    replica.decide(LoginClaim { remote: "203.0.113.77".into(), ..conclude(0, passcode(1, 0)) });
    replica.now += 91 * DAY_MS;
    replica.decide(LoginClaim { remote: "203.0.113.78".into(), ..conclude(1, passcode(1, 1)) });
    let texts = ["203.0.113.77", "203.0.113.78"];
    assert_eq!(held(&replica.state, &texts), texts, "as a node of the release has it");
    assert_eq!(held(&replica.state.for_backup(), &texts), ["203.0.113.78"]);
}

#[test]
fn a_segment_expires_by_its_own_age_however_late_the_next_one_begins() {
    let mut replica = Replica::with_alice();
    replica.decide(conclude(0, passcode(1, 0)));
    replica.pass_days(100);
    replica.decide(conclude(1, passcode(1, 1)));
    assert_eq!(replica.state.history().first_whole(), 1);
}

#[test]
fn an_erasure_reaches_what_a_deletion_has_left() {
    let mut replica = Replica::default();
    let token = NewDevice { label: "her key ring".into(), ..numbered(1, "S1") };
    replica.apply(new_user(1, "alice", vec![token]));
    let revision = replica.state.user(user_id(1)).and_then(|user| user.password.as_ref());
    let first = FirstProof::Password { revision: revision.expect("a password").revision };
    let second = Proof::Passcode { device: device_id(1), moving_factor: 0 };
    let login =
        LoginClaim { asker: Asker::Client(PORTAL), ..conclude(0, Finding::proven(first, second)) };
    let attempt = replica.decide(login).attempt;
    let (id, user, from) = (access_id(1), user_id(1), "203.0.113.77".into());
    let session = OpenSession {
        id,
        digest: [1; 32],
        user,
        attempt,
        from,
        for_ms: 3_600_000,
        client: PORTAL,
        replaces: None,
    };
    assert_eq!(replica.apply(session.into()), Applied::Done);
    assert_eq!(replica.apply(HoldReply(held_reply(0, b"her department")).into()), Applied::Done);
    let texts = ["alice", "her key ring", "203.0.113.77", "her department"];
    assert_eq!(held(&replica.state, &texts), texts);
    replica.apply(DeleteUser { user: user_id(1) }.into());
    replica.apply(ErasePerson { user: user_id(1) }.into());
    assert_eq!(held(&replica.state, &texts), [""; 0]);
}

/// The verdicts of the attempts that are no steps.
fn results(replica: &Replica) -> Vec<Verdict> {
    let attempts = replica.state.attempts().iter_from(0);
    let results = attempts.filter(|(number, _)| !replica.state.went_on(*number));
    results.map(|(_, attempt)| attempt.verdict).collect()
}

/// Request 1 has found nobody who takes its text. Returns the question for a passcode.
fn undelivered(replica: &mut Replica, passcode: bool) -> Option<ChallengeRef> {
    let mut start = open(1, 1);
    start.unanswered.follow_up = FollowUp { new_pin: true, passcode, other_claim: false };
    assert!(matches!(replica.apply(start.into()), Applied::Opened(_)));
    let answer = ChallengeReport::Unreached(ContactFailure::Undelivered);
    replica.apply(AnswerChallenge { challenge: ChallengeId([1; 16]), answer, sms: None }.into());
    let expires = Timestamp(replica.now + 120_000);
    Some(ChallengeRef { id: ChallengeRef::going_on_from(request_id(1)), expires })
}

fn much_later(replica: &mut Replica) {
    replica.now += CHALLENGE_MS_MAX;
    replica.apply(Checkpoint.into());
}

#[test]
fn a_login_that_goes_on_to_a_passcode_has_one_result() {
    let refused = Verdict::Refused(Reason::Undelivered);
    let mut without_token = with_app();
    undelivered(&mut without_token, false);
    assert_eq!(results(&without_token), [refused]);

    let mut replica = with_app();
    let challenge = undelivered(&mut replica, true);
    replica.apply(Checkpoint.into());
    assert_eq!(results(&replica), [], "the user is being asked");
    let (mut silent, mut choosing) = (replica.clone(), replica.clone());

    replica.decide(LoginClaim { challenge, ..conclude(2, passcode(1, 0)) });
    much_later(&mut replica);
    assert_eq!(results(&replica), [Verdict::Accepted(Acceptance::Passcode(device_id(1)))]);

    silent.state = State::decode(&silent.state.encode().expect("encodes")).expect("decodes");
    much_later(&mut silent);
    much_later(&mut silent);
    assert_eq!(results(&silent), [refused]);

    let other_way = open(2, 2);
    let unanswered = LoginClaim { challenge, ..other_way.unanswered };
    choosing.apply(StartChallenge { unanswered, ..other_way }.into());
    let answer = ChallengeReport::Declined(device_id(9));
    choosing.apply(AnswerChallenge { challenge: ChallengeId([2; 16]), answer, sms: None }.into());
    much_later(&mut choosing);
    assert_eq!(results(&choosing), [Verdict::Refused(Reason::Declined)]);
}

#[test]
fn the_record_of_a_new_user_has_no_empty_failure_counters_from_level_3_on() {
    for (level, counters) in [(2, 6), (3, 0)] {
        let mut replica = Replica::at_level(level);
        let (request, actor, from) = (request_id(1), Actor::Node(1), "".into());
        let command = Box::new(new_user(1, "alice", vec![hotp_device(1)]));
        let change = Change {
            request,
            since: 0,
            actor,
            from,
            command,
            origin: Default::default(),
            file: None,
            job: None,
            ticket: None,
        };
        let before = replica.state.history().digest();
        replica.state.take_records();
        assert_eq!(replica.apply(change.into()), Applied::Done);
        let bytes = replica.state.take_records().remove(0).bytes;
        assert_eq!(replica.state.history().digest(), before.after(&bytes), "as a reader has it");
        let Ok(Record::Event(event)) = Record::decode(&bytes) else { panic!("no event") };
        let count = |name: &str| event.changes.iter().filter(|it| it.field.contains(name)).count();
        assert_eq!((count("_lockout."), count("devices")), (counters, 1));
    }
}

#[test]
fn a_state_with_many_logins_is_encoded_in_short_pieces() {
    let mut replica = Replica::with_alice();
    for login in 0..4_000 {
        replica.decide(conclude(login, passcode(1, login)));
    }
    let mut pieces = Vec::new();
    replica.state.encode_into(&mut |piece| pieces.push(piece.to_vec())).expect("encodes");
    assert!(pieces.len() > 2 && pieces.iter().all(|piece| piece.len() < 70_000));
    let copy = State::decode(&pieces.concat()).expect("decodes");
    assert_eq!(copy.digest().expect("encodes"), sha256(pieces.concat()));
}
