//! Refuses a document whose tokens would take far more memory or time than its text.

use super::PskcError;
use super::element::Element;

/// Files that were joined. The key of each may take seconds to derive.
const CONTAINERS_MAX: usize = 100;
/// Tokens of all containers, also the bad ones.
const TOKENS_MAX: usize = 200_000;
/// Keys of one package. The schema allows one, and each searches the package.
const PACKAGE_KEYS_MAX: usize = 100;
/// The text that describes a device with several keys. Each of its tokens gets a copy.
const SHARED_BYTES_MAX: usize = 512;

/// Checks the containers of a document, before any token is made of them.
pub(super) fn check(containers: &[&Element]) -> Result<(), PskcError> {
    at_most(containers.len(), CONTAINERS_MAX, "KeyContainer elements")?;
    let children = containers.iter().flat_map(|container| &container.children);
    let mut tokens = 0;
    for package in children.filter(|one| one.is("KeyPackage")) {
        let keys = package.children.iter().filter(|one| one.is("Key")).count();
        at_most(keys, PACKAGE_KEYS_MAX, "keys in one KeyPackage")?;
        if keys > 1
            && let Some(info) = package.child("DeviceInfo")
        {
            let bytes = info.children.iter().map(|one| one.text.trim().len()).sum();
            at_most(bytes, SHARED_BYTES_MAX, "bytes in a DeviceInfo with several keys")?;
        }
        tokens += keys.max(1);
    }
    at_most(tokens, TOKENS_MAX, "tokens")
}

fn at_most(count: usize, limit: usize, what: &'static str) -> Result<(), PskcError> {
    if count > limit { Err(PskcError::TooLarge(limit, what)) } else { Ok(()) }
}
