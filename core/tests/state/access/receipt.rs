//! Receipts: the log decides whether a request repeats an earlier one, and which answer counts.

use watchword_core::access::receipt::KeptAnswer;
use watchword_core::command::{ErasePerson, KeepAnswer, OpenRequest};
use watchword_core::limits::REPETITION_MS;
use watchword_core::sealed::{KeyId, Sealed};
use watchword_core::{Applied, Command, Refusal, State};

use crate::change::refuses;
use crate::common::*;

fn open(request: u64, nonce: u8) -> Command {
    OpenRequest { request: request_id(request), key: KeyId([1; 4]), nonce: [nonce; 16] }.into()
}

fn keep(request: u64, nonce: u8, about: Option<u8>, answer: &[u8]) -> Command {
    let (request, about) = (request_id(request), about.map(user_id));
    KeepAnswer { request, nonce: [nonce; 16], about, answer: Sealed::new(answer) }.into()
}

fn kept(answer: &[u8]) -> KeptAnswer {
    KeptAnswer::Sealed { about: None, answer: Sealed::new(answer) }
}

/// Applies `commands`. Returns the nonce and the answer of `request`, as a snapshot has them.
fn after(replica: &mut Replica, commands: Vec<Command>, request: u64) -> (u8, KeptAnswer) {
    for command in commands {
        assert_eq!(replica.apply(command), Applied::Done);
    }
    let state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    let receipt = state.receipts().get(request_id(request)).expect("a receipt");
    (receipt.nonce[0], receipt.answer.clone())
}

#[test]
fn the_first_answer_is_kept_for_ten_minutes_and_then_the_request_is_new() {
    let mut replica = Replica::default();
    assert_eq!(after(&mut replica, vec![open(1, 1), open(1, 2)], 1), (1, KeptAnswer::Missing));
    replica.now += REPETITION_MS - 1;
    let both = vec![keep(1, 1, None, b"first"), keep(1, 1, None, b"second")];
    assert_eq!(after(&mut replica, both, 1), (1, kept(b"first")));
    replica.now += REPETITION_MS - 1;
    assert_eq!(after(&mut replica, vec![open(1, 3)], 1), (1, kept(b"first")));
    replica.now += 1;
    let late = vec![open(1, 4), keep(1, 1, None, b"of the earlier request")];
    assert_eq!(after(&mut replica, late, 1), (4, KeptAnswer::Missing));
}

#[test]
fn an_erasure_drops_the_answers_that_show_the_person_and_no_others() {
    let mut replica = Replica::with_alice();
    let mut commands = vec![open(1, 1), open(2, 1), open(3, 1)];
    commands.extend([keep(1, 1, Some(1), b"alice"), keep(2, 1, None, b"other")]);
    commands.extend([ErasePerson { user: user_id(1) }.into(), keep(3, 1, Some(1), b"alice")]);
    assert_eq!(after(&mut replica, commands, 1).1, KeptAnswer::Erased);
    assert_eq!(after(&mut replica, Vec::new(), 2).1, kept(b"other"));
    assert_eq!(after(&mut replica, Vec::new(), 3).1, KeptAnswer::Erased);
}

#[test]
fn no_request_begins_under_an_earlier_data_key_or_feature_level() {
    let mut replica = Replica::default();
    assert_eq!(replica.apply(use_key(2, 1, &[])), Applied::Done);
    refuses(&mut replica, open(1, 1), Refusal::DataKeyReplaced);
    refuses(&mut Replica::at_level(2), open(1, 1), Refusal::FeatureDisabled(3));
}
