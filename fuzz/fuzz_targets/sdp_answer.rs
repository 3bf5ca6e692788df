//! What a telephone exchange says a call is made of.
#![no_main]

use libfuzzer_sys::fuzz_target;
use watchword_delivery::sip::sdp;

fuzz_target!(|bytes: &[u8]| {
    let _ = sdp::answer(bytes);
});
