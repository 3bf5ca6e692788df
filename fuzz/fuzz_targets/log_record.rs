//! What a log or a snapshot may hold: any bytes decode or are refused, and what decodes is stable.
//!
//! The bytes that come back need not be the ones that went in (an integer has more than one
//! encoding), but from then on nothing may change. An entry that decodes is also applied, because
//! `State::apply` is total.

#![no_main]

use libfuzzer_sys::fuzz_target;
use watchword_core::format::Format;
use watchword_core::{Entry, State};

fuzz_target!(|bytes: &[u8]| {
    if let Ok(entry) = Entry::decode(bytes) {
        for format in [Format::of_bytes(bytes).expect("it has a format"), Format::NEWEST] {
            let again = entry.encode(format).expect("what decoded encodes");
            assert_eq!(Entry::decode(&again).expect("decodes"), entry);
        }
        let mut state = State::default();
        state.apply(1, &entry);
        check_state(&state);
    }
    if let Ok(state) = State::decode(bytes) {
        check_state(&state);
    }
});

fn check_state(state: &State) {
    let bytes = state.encode().expect("a state encodes");
    let same = State::decode(&bytes).expect("what was encoded decodes");
    assert_eq!(same.encode().expect("a state encodes"), bytes);
}
