//! Codes that open the console of a node that is cut off, for reading.
//!
//! Nobody can sign in at such a node, because no passcode can be used up there. But root on its host
//! can read its last state anyway, and can pass that right on to a browser. A code exists only in
//! this node's memory, and ends with the outage for which it was made.

use std::sync::{Mutex, MutexGuard, PoisonError};

use watchword_base::clock;
use watchword_core::access::actor::Actor;
use watchword_core::time::Timestamp;

use super::{SESSION_MS, digest};
use crate::Caller;

/// Random bytes of a code: 16 letters and digits.
pub const CODE_BYTES: usize = 10;

/// The codes that this node has made.
#[derive(Default)]
pub struct ConsoleCodes(Mutex<Vec<IssuedCode>>);

pub struct IssuedCode {
    digest: [u8; 32],
    /// Who has made it. Its holder reads under this name.
    actor: Actor,
    /// Tells this outage from a later one.
    cut_off_since: Timestamp,
    expires: Timestamp,
}

impl ConsoleCodes {
    /// Lets the holder of `code` read as `actor` during the outage since `cut_off_since`. Returns when
    /// the code expires.
    pub fn add(&self, code: &str, actor: Actor, cut_off_since: Timestamp) -> Timestamp {
        let now = clock::now();
        let expires = now.plus_ms(SESSION_MS);
        let mut codes = self.lock();
        codes.retain(|code| code.cut_off_since == cut_off_since && now < code.expires);
        codes.push(IssuedCode { digest: digest(code), actor, cut_off_since, expires });
        expires
    }

    fn lock(&self) -> MutexGuard<'_, Vec<IssuedCode>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Caller {
    /// Who shows this code, without its hyphens. It counts only in a request that accepts the last
    /// state, and such a request only reads.
    pub(crate) fn holder_of_console_code(&self, code: &str) -> Option<Actor> {
        let outage = self.cluster.cut_off_since().filter(|_| self.freshness.state_age.is_some());
        let is_valid =
            |code: &IssuedCode| outage == Some(code.cut_off_since) && clock::now() < code.expires;
        let (codes, shown) = (self.console_codes.lock(), digest(code));
        codes.iter().find(|code| code.digest == shown && is_valid(code)).map(|it| it.actor.clone())
    }
}
