//! SHA-256 for the whole product.
//!
//! AWS-LC computes it, because its assembly is fast even on processors without instructions for
//! SHA. This crate uses nothing of that library but hashes and MACs.

use arrayvec::ArrayVec;
use aws_lc_rs::digest::{self, Context, SHA256};

/// The SHA-256 of `bytes`. Unlike [`Sha256`], it does not allocate.
pub fn sha256(bytes: impl AsRef<[u8]>) -> [u8; 32] {
    to_array(&digest::digest(&SHA256, bytes.as_ref()))
}

/// The SHA-256 of `parts`, one after the other. It does not allocate if they are short.
pub fn sha256_of(parts: &[&[u8]]) -> [u8; 32] {
    let mut joined = ArrayVec::<u8, 256>::new();
    match parts.iter().try_for_each(|part| joined.try_extend_from_slice(part)) {
        Ok(()) => sha256(&joined),
        Err(_) => parts.iter().fold(Sha256::new(), Sha256::chain_update).finalize(),
    }
}

/// The SHA-256 of bytes that come in parts.
#[derive(Clone)]
pub struct Sha256(Context);

impl Sha256 {
    /// Begins with no bytes.
    pub fn new() -> Self {
        Self(Context::new(&SHA256))
    }

    /// Adds `bytes`.
    pub fn update(&mut self, bytes: impl AsRef<[u8]>) {
        self.0.update(bytes.as_ref());
    }

    /// Adds `bytes`, in a chain of calls.
    #[must_use]
    pub fn chain_update(mut self, bytes: impl AsRef<[u8]>) -> Self {
        self.update(bytes);
        self
    }

    /// The hash of all parts.
    pub fn finalize(self) -> [u8; 32] {
        to_array(&self.0.finish())
    }
}

impl Default for Sha256 {
    fn default() -> Self {
        Self::new()
    }
}

fn to_array(digest: &digest::Digest) -> [u8; 32] {
    let mut bytes = [0; 32];
    bytes.copy_from_slice(digest.as_ref());
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first example of FIPS 180-2.
    #[test]
    fn the_whole_and_its_parts_have_the_published_hash() {
        let hash = sha256("abc");
        assert_eq!(hash[..16], 0xba78_16bf_8f01_cfea_4141_40de_5dae_2223_u128.to_be_bytes());
        assert_eq!(hash[16..], 0xb003_61a3_9617_7a9c_b410_ff61_f200_15ad_u128.to_be_bytes());
        assert_eq!(Sha256::new().chain_update("a").chain_update("bc").finalize(), hash);
        assert_eq!(sha256_of(&[b"a", b"bc"]), hash);
        assert_eq!(sha256_of(&[&[7; 200], &[7; 100]]), sha256([7; 300]));
    }
}
