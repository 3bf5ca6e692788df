//! Checks what a user shows in the login itself: one file for each factor.

mod attestation;
pub(crate) mod credential_split;
mod first_passkey;
mod guess;
pub(crate) mod imported_pin;
pub(crate) mod method_order;
pub(crate) mod new_password;
pub(crate) mod passcode;
pub(crate) mod passkey;
pub(crate) mod passkey_site;
pub(crate) mod password;
pub(crate) mod password_cache;
pub(crate) mod password_keeper;
pub(crate) mod password_strength;
pub(crate) mod pin;
mod repeated_input;
mod sms_passcode;

use std::sync::{Arc, OnceLock};

use watchword_keys::Keyring;

use crate::logins::NodeParts;
use crate::{Decider, PagePorts, PasswordVerifierPool};

/// Verifies and hashes single factors. Which ones a login needs is not its concern.
pub struct Factors {
    decider: Decider,
    keys: Arc<Keyring>,
    passwords: PasswordVerifierPool,
    page_ports: Arc<OnceLock<PagePorts>>,
}

impl Factors {
    pub(crate) fn new(node: &NodeParts, decider: &Decider) -> Self {
        Self {
            decider: decider.clone(),
            keys: node.keys.clone(),
            passwords: node.passwords.clone(),
            page_ports: node.page_ports.clone(),
        }
    }
}
