//! Dictionaries, and attributes written with them: what is shown reads back as the same bytes.
//!
//! The input is a dictionary, an attribute as text and bytes of attributes, with zero bytes between.

#![no_main]

use libfuzzer_sys::fuzz_target;
use watchword_radius::dictionary::Dictionary;

fuzz_target!(|input: &[u8]| {
    let mut parts = input.splitn(3, |byte| *byte == 0);
    let mut next = || parts.next().unwrap_or_default();
    let (text, pair, bytes) = (next(), next(), next());
    let text = String::from_utf8_lossy(text);
    let Ok((dictionary, _)) = Dictionary::read([("fuzz", &*text)]) else { return };
    if let Ok(read) = dictionary.parse(&String::from_utf8_lossy(pair)) {
        check(&dictionary, &read);
    }
    check(&dictionary, bytes);
});

fn check(dictionary: &Dictionary, bytes: &[u8]) {
    let show = |bytes: &[u8]| -> Vec<String> {
        dictionary.show(bytes).iter().map(ToString::to_string).collect()
    };
    let shown = show(bytes);
    let read = |text: &String| {
        dictionary.parse(text).unwrap_or_else(|error| panic!("{text} does not read back: {error}"))
    };
    let again: Vec<u8> = shown.iter().flat_map(read).collect();
    assert_eq!(show(&again), shown);
}
