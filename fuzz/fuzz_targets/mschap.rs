//! What a client sends instead of a password: MS-CHAPv2 is read or not, and what is said about it is well formed.

#![no_main]

use libfuzzer_sys::fuzz_target;
use watchword_radius::mschap::{ErrorCode, Login, NtHash, MschapRequest};
use watchword_radius::relay::attributes;
use watchword_radius::vendor::microsoft_in;

fuzz_target!(|bytes: &[u8]| {
    let Some(sent) = MschapRequest::read(microsoft_in(attributes(bytes))) else { return };
    let (login, hash) = (sent.login(), NtHash::of("password"));
    let right = Login::respond(login.ident, login.challenge, login.peer_challenge, "nobody", &hash);
    assert_eq!(login.answers("nobody", &hash), *login == right);
    let key = hash.session_key();
    for (said, count) in [
        (login.success("LAB\\nobody", &key), 5),
        (login.error(ErrorCode::PasswordExpired, [0; 16]), 1),
    ] {
        assert_eq!(microsoft_in(attributes(&said)).count(), count);
        // Nothing that a server says can be taken for what a client sends.
        assert!(MschapRequest::read(microsoft_in(attributes(&said))).is_none());
    }
});
