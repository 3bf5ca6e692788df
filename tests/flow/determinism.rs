//! A run follows from its seed alone.

use std::thread;

use watchword_keys::pki::PrivateKey;
use watchword_sim::environment::entropy;

/// Returns a new key and a signature, made under `seed`.
fn key_and_signature(seed: u64) -> (Vec<u8>, Vec<u8>) {
    let made = thread::spawn(move || {
        entropy::simulate(seed);
        let key = PrivateKey::generate().expect("a key");
        (key.pkcs8().to_vec(), key.sign(b"history").expect("a signature"))
    });
    made.join().expect("no panic")
}

#[test]
fn keys_and_signatures_follow_from_the_seed() {
    assert_eq!(key_and_signature(1), key_and_signature(1));
    assert_ne!(key_and_signature(1), key_and_signature(2));
}
