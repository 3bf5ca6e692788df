//! Refuses a document whose tokens would take far more memory or time than its text.

use std::cell::Cell;

use super::element::Element;
use super::{PskcError, privacyidea};

/// Rounds of PBKDF2 for all keys of an import together: some seconds.
pub(super) const ROUNDS_MAX: u32 = 10_000_000;
/// Files that were joined.
const CONTAINERS_MAX: usize = 100;
/// Tokens of all containers, also the bad ones.
const TOKENS_MAX: usize = 120_000;
/// Keys of one package. The schema allows one, and each searches the package.
const PACKAGE_KEYS_MAX: usize = 100;
/// The text that describes a device with several keys. Each of its tokens gets a copy.
const SHARED_BYTES_MAX: usize = 512;

/// The rounds of PBKDF2 that an import has used, in all its files and containers.
#[derive(Default)]
pub(crate) struct RoundBudget(Cell<u32>);

impl RoundBudget {
    /// Takes `rounds` from the budget, before they are computed.
    pub(super) fn spend(&self, rounds: u32) -> Result<(), PskcError> {
        self.0.set(self.0.get().saturating_add(rounds));
        at_most(self.0.get() as usize, ROUNDS_MAX as usize, "PBKDF2 iterations in one import")
    }
}

/// Checks the containers of a document, before any token is made of them.
pub(super) fn check(containers: &[Element<'_>]) -> Result<(), PskcError> {
    at_most(containers.len(), CONTAINERS_MAX, "KeyContainer elements")?;
    let mut tokens = 0;
    for &container in containers {
        tokens += count_tokens(container)?;
    }
    at_most(tokens, TOKENS_MAX, "tokens")
}

fn count_tokens(container: Element<'_>) -> Result<usize, PskcError> {
    // In this dialect the values belong to the package, so a second key would copy all of them.
    let keys_max = if container.name() == privacyidea::CONTAINER { 1 } else { PACKAGE_KEYS_MAX };
    let mut tokens = 0;
    for package in container.children().filter(|one| one.is("KeyPackage")) {
        let keys = package.children().filter(|one| one.is("Key")).count();
        at_most(keys, keys_max, "keys in one KeyPackage")?;
        if keys > 1
            && let Some(info) = package.child("DeviceInfo")
        {
            let bytes = info.children().map(|one| one.trimmed_text().len()).sum();
            at_most(bytes, SHARED_BYTES_MAX, "bytes in a DeviceInfo with several keys")?;
        }
        tokens += keys.max(1);
    }
    Ok(tokens)
}

fn at_most(count: usize, limit: usize, what: &'static str) -> Result<(), PskcError> {
    if count > limit { Err(PskcError::TooLarge(limit, what)) } else { Ok(()) }
}
