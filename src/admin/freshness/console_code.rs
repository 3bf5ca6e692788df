//! Codes that open the console of a node that is cut off, for reading.
//!
//! Nobody can sign in at such a node, because no passcode can be used up there. But root on its host
//! can read its last state anyway, and can pass that right on to a browser. A code exists only in
//! this node's memory, and ends with the outage for which it was made.

use std::sync::{Mutex, MutexGuard, PoisonError};

use data_encoding::BASE32_NOPAD;
use watchword_api::{self as api, ConsoleCode};
use watchword_auth::in_groups;
use watchword_base::{clock, compiled_here, random};
use watchword_core::access::actor::Actor;
use watchword_core::time::Timestamp;

use crate::access::{SESSION_MS, digest};
use crate::{Admin, AdminError, Handler, Repetition};

/// Random bytes of a code: 16 letters and digits.
const CODE_BYTES: usize = 10;

/// The codes that this node has made.
#[derive(Default)]
pub(crate) struct ConsoleCodes(Mutex<Vec<IssuedCode>>);

struct IssuedCode {
    digest: [u8; 32],
    /// Who has made it. Its holder reads under this name.
    actor: Actor,
    /// Tells this outage from a later one.
    cut_off_since: Timestamp,
    expires: Timestamp,
}

impl ConsoleCodes {
    fn lock(&self) -> MutexGuard<'_, Vec<IssuedCode>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[compiled_here]
impl Handler<api::AddConsoleCode> for Admin {
    async fn handle(&self, _: api::AddConsoleCode) -> Result<ConsoleCode, AdminError> {
        let Some(cut_off_since) = self.cluster.cut_off_since() else {
            let reason = "this node is connected to the cluster, so no console code is required; sign in as \
             usual, and if that fails, run: watchword status";
            return Err(AdminError::Conflict(reason.to_owned()));
        };
        let code = BASE32_NOPAD.encode(&random::bytes::<CODE_BYTES>()?);
        let (now, actor) = (clock::now(), self.context.actor.clone());
        let expires = now.plus_ms(SESSION_MS);
        let mut codes = self.console_codes.lock();
        codes.retain(|code| code.cut_off_since == cut_off_since && now < code.expires);
        codes.push(IssuedCode { digest: digest(&code), actor, cut_off_since, expires });
        Ok(ConsoleCode { code: in_groups(&code), expires: clock::rfc3339(expires) })
    }

    fn repetition(_: &api::AddConsoleCode) -> Repetition {
        Repetition::Anew
    }
}

impl Admin {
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
