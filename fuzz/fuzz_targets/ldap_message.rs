//! What an LDAP server sends: messages are told apart from everything else, and none is longer than allowed.

#![no_main]

use libfuzzer_sys::fuzz_target;
use watchword_directory::control::{DirSyncEnd, SyncDone, SyncNews};
use watchword_directory::message::{MESSAGE_BYTES_MAX, check, length};
use watchword_directory::response::ResponseMessage;

fuzz_target!(|bytes: &[u8]| {
    let _ = check(bytes);
    // The values of controls are decoded later, by those who have asked for them.
    let _ = (DirSyncEnd::decode(bytes), SyncDone::decode(bytes), SyncNews::of_entry(bytes));
    if let Some(SyncNews::Changed(ids)) = SyncNews::of_info(bytes) {
        assert!(16 * ids.len() <= bytes.len());
    }
    let mut rest = bytes;
    while let Ok(Some(length)) = length(rest) {
        assert!((2..=MESSAGE_BYTES_MAX.min(rest.len())).contains(&length));
        let (message, behind) = rest.split_at(length);
        // The library panics at a malformed entry, which `decode` must not give it.
        let _ = ResponseMessage::decode(message);
        rest = behind;
    }
});
