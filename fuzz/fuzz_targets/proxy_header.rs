//! The header of the PROXY protocol.

#![no_main]

use libfuzzer_sys::fuzz_target;
use watchword_base::balancer::header::{self, Header};

fuzz_target!(|all: &[u8]| {
    let whole = header::read(all);
    let Ok(Header::Whole { bytes, .. }) = whole else { return };
    assert!(bytes <= header::BYTES_MAX);
    assert_eq!(header::read(&all[..bytes]), whole, "the payload does not matter");
    // A reader of a stream takes as many bytes as it is told.
    let mut taken = 0;
    while let Ok(Header::Incomplete(more)) = header::read(&all[..taken]) {
        assert!(more > 0);
        taken += more;
    }
    assert_eq!(taken, bytes, "it takes none of the payload");
});
