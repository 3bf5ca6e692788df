//! Finds the hashes that stand for no PIN.
//!
//! privacyIDEA also hashes the empty PIN. Taken for a PIN, such a hash would lock its user out.

use std::collections::BTreeSet;

use watchword_admin_kit::{AdminError, Result};
use watchword_api::{EntryOutcome, EntryReport};
use watchword_auth::{check_hash, is_hash_of_nothing};
use watchword_import::token_file::{Pin, TokenFile};

/// Hashes that a preview tries. Each takes about half a second.
pub(super) const PREVIEW_HASHES_MAX: usize = 10;

/// The hashes of the entries that would be added.
pub(super) fn hashes<'a>(file: &'a TokenFile, reports: &[EntryReport]) -> Vec<&'a str> {
    let added =
        file.entries.iter().zip(reports).filter(|(_, it)| it.outcome == EntryOutcome::Added);
    let hashes = added.filter_map(|(entry, _)| match entry.pin.as_ref()? {
        Pin::Argon2(hash) => Some(hash.as_str()),
        Pin::Clear(_) | Pin::Unusable(_) => None,
    });
    hashes.filter(|hash| check_hash(hash).is_ok()).collect()
}

/// Those of the empty PIN. It leaves half of the cores to the logins.
pub(super) fn among<'a>(hashes: &[&'a str]) -> Result<BTreeSet<&'a str>> {
    let threads = std::thread::available_parallelism().map_or(1, usize::from).div_ceil(2);
    let try_all = |share: &[&'a str]| {
        let mut empty = Vec::new();
        for &hash in share {
            if is_hash_of_nothing(hash)? {
                empty.push(hash);
            }
        }
        Ok::<_, AdminError>(empty)
    };
    std::thread::scope(|scope| {
        let shares = hashes.chunks(hashes.len().div_ceil(threads).max(1));
        let running: Vec<_> = shares.map(|share| scope.spawn(move || try_all(share))).collect();
        let mut empty = BTreeSet::new();
        for thread in running {
            empty.extend(thread.join().map_err(|_| AdminError::UnexpectedResult)??);
        }
        Ok(empty)
    })
}
