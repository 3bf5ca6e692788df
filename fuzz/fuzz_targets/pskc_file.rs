//! Makers' files of tokens, in the clear and under a password.
#![no_main]

use watchword_import::{PskcSecret, read_pskc};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|bytes: &[u8]| {
    let Ok(text) = std::str::from_utf8(bytes) else { return };
    let _ = read_pskc(text, None);
    let _ = read_pskc(text, Some(PskcSecret::Key(&[0x12; 16])));
});
