//! The arithmetic of MS-CHAPv2 (RFC 2759 section 8) and of the keys that follow from it (RFC 3079
//! section 3).
//!
//! All of it depends on the NT hash, an MD4 digest without salt. An attacker who has the hash can
//! log in by MS-CHAP without the password. So the hash, its digest and the keys are wiped when they
//! are dropped, and are never printed.

use std::fmt;

use des::Des;
use des::cipher::{Array, BlockCipherEncrypt, KeyInit};
use md4::Md4;
use sha1::{Digest, Sha1};
use subtle::ConstantTimeEq;
use zeroize::Zeroizing;

/// Octets of either challenge.
pub const CHALLENGE_BYTES: usize = 16;
/// Octets of an NT-Response.
pub const NT_RESPONSE_BYTES: usize = 24;
/// Octets of an NT hash, of its digest, and of a key of 128 bits.
pub const HASH_BYTES: usize = 16;
const DES_BLOCK_BYTES: usize = 8;
const DES_KEY_BYTES: usize = 7;
const SHA1_BYTES: usize = 20;

/// RFC 2759 section 8.7.
const MAGIC_1: &[u8] = b"Magic server to client signing constant";
const MAGIC_2: &[u8] = b"Pad to make it do more than one iteration";
/// RFC 3079 section 3.4: the constants for the master key, and for each direction from the server's
/// side.
const MASTER_KEY: &[u8] = b"This is the MPPE Master Key";
const SERVER_RECEIVES: &[u8] =
    b"On the client side, this is the send key; on the server side, it is the receive key.";
const SERVER_SENDS: &[u8] =
    b"On the client side, this is the receive key; on the server side, it is the send key.";
/// RFC 3079 section 3.4: the padding of the hashes to the size of a block of SHA-1.
const PAD_1: [u8; 40] = [0; 40];
const PAD_2: [u8; 40] = [0xf2; 40];

/// The MD4 digest of a password in UTF-16 (RFC 2759 section 8.3). For a login by MS-CHAP, it is as
/// good as the password itself.
#[derive(Clone, PartialEq, Eq)]
pub struct NtHash(Zeroizing<[u8; HASH_BYTES]>);

impl NtHash {
    /// The hash of a password. RFC 2759 section 8.3 allows 256 characters, but this takes any
    /// length.
    pub fn of(password: &str) -> Self {
        let mut bytes = Zeroizing::new(Vec::with_capacity(2 * password.len()));
        password.encode_utf16().for_each(|unit| bytes.extend_from_slice(&unit.to_le_bytes()));
        Self(Zeroizing::new(Md4::digest(&bytes[..]).into()))
    }

    /// A stored hash of 16 bytes.
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        Some(Self(Zeroizing::new(bytes.try_into().ok()?)))
    }

    /// The bytes. The caller must seal them before it stores them.
    pub fn as_bytes(&self) -> &[u8; HASH_BYTES] {
        &self.0
    }

    /// The digest from which the keys and the server's own response are made.
    pub fn session_key(&self) -> SessionKey {
        SessionKey(Zeroizing::new(Md4::digest(&self.0[..]).into()))
    }

    /// ChallengeResponse (RFC 2759 section 8.5) to the challenge of 8 bytes, which
    /// [`challenge_hash`] makes from both sides' challenges.
    pub(super) fn respond(
        &self,
        challenge: &[u8; DES_BLOCK_BYTES],
    ) -> Zeroizing<[u8; NT_RESPONSE_BYTES]> {
        let mut padded = Zeroizing::new([0; 3 * DES_KEY_BYTES]);
        padded.iter_mut().zip(self.0.iter()).for_each(|(to, from)| *to = *from);
        let mut response = Zeroizing::new([0; NT_RESPONSE_BYTES]);
        let (blocks, _) = response.as_chunks_mut::<DES_BLOCK_BYTES>();
        let (keys, _) = padded.as_chunks::<DES_KEY_BYTES>();
        for (block, key) in blocks.iter_mut().zip(keys) {
            *block = *challenge;
            Des::new(&Array(*with_parity(key))).encrypt_block((block).into());
        }
        response
    }
}

impl fmt::Debug for NtHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NtHash(..)")
    }
}

/// The digest of an NT hash (PasswordHashHash). A domain controller returns it as the user session
/// key when it has checked a response. It cannot answer a challenge, but the keys of every session
/// are made from it.
#[derive(Clone, PartialEq, Eq)]
pub struct SessionKey(Zeroizing<[u8; HASH_BYTES]>);

impl SessionKey {
    /// A digest of 16 bytes that another server has returned.
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        Some(Self(Zeroizing::new(bytes.try_into().ok()?)))
    }

    /// GenerateAuthenticatorResponse (RFC 2759 section 8.7): proves to the user that the server
    /// knows the password.
    pub(super) fn authenticate(
        &self,
        nt_response: &[u8; NT_RESPONSE_BYTES],
        challenge: &[u8; DES_BLOCK_BYTES],
    ) -> [u8; SHA1_BYTES] {
        let inner = Sha1::new().chain_update(&self.0[..]).chain_update(nt_response);
        let inner = inner.chain_update(MAGIC_1).finalize();
        let outer = Sha1::new().chain_update(inner).chain_update(challenge);
        outer.chain_update(MAGIC_2).finalize().into()
    }

    /// The keys of 128 bits with which a session begins (RFC 3079 section 3.4, GetMasterKey and
    /// GetAsymmetricStartKey).
    pub(super) fn start_keys(&self, nt_response: &[u8; NT_RESPONSE_BYTES]) -> StartKeys {
        let master = Sha1::new().chain_update(&self.0[..]).chain_update(nt_response);
        let master = shortened(master.chain_update(MASTER_KEY));
        let of = |direction: &[u8]| {
            let key = Sha1::new().chain_update(&master[..]).chain_update(PAD_1);
            shortened(key.chain_update(direction).chain_update(PAD_2))
        };
        StartKeys { send: of(SERVER_SENDS), receive: of(SERVER_RECEIVES) }
    }
}

impl fmt::Debug for SessionKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SessionKey(..)")
    }
}

/// The keys of one session. The directions are those of the server, which is the NAS here.
pub(super) struct StartKeys {
    pub(super) send: Zeroizing<[u8; HASH_BYTES]>,
    pub(super) receive: Zeroizing<[u8; HASH_BYTES]>,
}

/// ChallengeHash (RFC 2759 section 8.2): makes one challenge from both sides' challenges and the
/// name. It uses the name as the client has sent it, but without a domain before it.
pub(super) fn challenge_hash(
    peer: &[u8; CHALLENGE_BYTES],
    server: &[u8; CHALLENGE_BYTES],
    user_name: impl AsRef<[u8]>,
) -> [u8; DES_BLOCK_BYTES] {
    let name = user_name.as_ref().rsplit(|byte| *byte == b'\\').next().unwrap_or_default();
    let digest: [u8; SHA1_BYTES] =
        Sha1::new().chain_update(peer).chain_update(server).chain_update(name).finalize().into();
    std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default())
}

/// Whether two responses are equal, in a time that does not depend on where they differ.
pub(super) fn is_same(one: &[u8; NT_RESPONSE_BYTES], other: &[u8; NT_RESPONSE_BYTES]) -> bool {
    bool::from(one.ct_eq(other))
}

/// The first 16 bytes of a digest, which are a key.
fn shortened(hash: Sha1) -> Zeroizing<[u8; HASH_BYTES]> {
    let digest = Zeroizing::new(<[u8; SHA1_BYTES]>::from(hash.finalize()));
    Zeroizing::new(std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default()))
}

/// Spreads 56 bits over the bytes of a DES key (RFC 2759 section 8.6). DES ignores the bits of
/// parity, which stay zero.
fn with_parity(key: &[u8; DES_KEY_BYTES]) -> Zeroizing<[u8; DES_BLOCK_BYTES]> {
    let bits = key.iter().fold(0_u64, |bits, byte| bits << 8 | u64::from(*byte));
    Zeroizing::new(std::array::from_fn(|at| ((bits >> (7 * (7 - at)) & 0x7f) << 1) as u8))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mschap::tests::{NT_RESPONSE, PEER, SERVER, bytes};

    /// RFC 2759 section 9.2 and RFC 3079 section 3.5.3.
    #[test]
    fn the_examples_of_the_rfcs_hold() {
        let hash = NtHash::of("clientPass");
        assert_eq!(hash.as_bytes(), &bytes("44ebba8d5312b8d611474411f56989ae"));
        let challenge = challenge_hash(&bytes(PEER), &bytes(SERVER), "User");
        assert_eq!(challenge, bytes("d02e4386bce91226"));
        let response = bytes(NT_RESPONSE);
        assert_eq!(*hash.respond(&challenge), response);
        let key = hash.session_key();
        assert_eq!(*key.0, bytes("41c00c584bd2d91c4017a2a12fa59f3f"));
        assert_eq!(
            key.authenticate(&response, &challenge),
            bytes::<20>("407a5589115fd0d6209f510fe9c04566932cda56")
        );
        let keys = key.start_keys(&response);
        assert_eq!(*keys.send, bytes("8b7cdc149b993a1ba118cb153f56dccb"));
        assert_ne!(keys.send, keys.receive);
    }

    #[test]
    fn a_domain_in_front_is_no_part_of_the_name() {
        let of = |name| challenge_hash(&bytes(PEER), &bytes(SERVER), name);
        assert_eq!(of("LAB\\User"), of("User"));
        assert_ne!(of("User@lab"), of("User"));
        assert_ne!(of("user"), of("User"), "it is hashed as it was sent");
    }

    #[test]
    fn nothing_secret_is_printed() {
        let hash = NtHash::of("clientPass");
        assert_eq!(format!("{hash:?} {:?}", hash.session_key()), "NtHash(..) SessionKey(..)");
        assert_eq!((NtHash::parse(&[0; 15]), SessionKey::parse(&[0; 17])), (None, None));
    }
}
